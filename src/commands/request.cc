#include "src/commands/request.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "src/commands/replies.h"
#include "util/coding.h"

namespace lissom::commands {
namespace {

constexpr uint8_t kTransactionForm = 4;

// A command costs about as much as the value has bytes, or far more if it
// sorts. These limits keep one request from holding up the other keys of its
// worker.
constexpr uint64_t kWorkOfSorting = 64;
constexpr uint64_t kMaxRequestWork = uint64_t{16} << 20;
constexpr uint64_t kMaxTransactionWork = uint64_t{1} << 30;
constexpr size_t kEnoughReplyBytes = size_t{1} << 20;

constexpr std::string_view kMalformedRequest =
    "ERR another server has sent a command that this one does not understand";

using ArgumentList = absl::InlinedVector<std::string_view, 8>;

bool ReadCommand(Decoder* decoder, ArgumentList* args) {
  uint64_t count = 0;
  if (!decoder->ReadVarint64(&count) || count == 0) return false;
  args->resize(0);  // Unlike clear(), it keeps the memory.
  for (std::string_view argument; count > 0; --count) {
    if (!decoder->ReadLengthPrefixed(&argument)) return false;
    args->push_back(argument);
  }
  return true;
}

// Runs the next command, and returns its cost; nullopt: it is malformed.
std::optional<uint64_t> RunNext(Decoder* decoder, Key& key, Writer& out) {
  ArgumentList args;
  if (!ReadCommand(decoder, &args)) return std::nullopt;
  const Command* const command = Find(args);
  if (command == nullptr || !FitsArity(command->arity, args.size())) {
    return std::nullopt;
  }
  const size_t size_before = key.size();
  Run(*command, key, args, out);
  const bool sorts = command->name.starts_with("sort") ||
                     command->name.ends_with("store") ||
                     command->read_keys != nullptr;
  return std::max(size_before, key.size()) * (sorts ? kWorkOfSorting : 1);
}

void RunPipeline(Decoder* decoder, Key& key, Writer& out) {
  const size_t start = out.size();
  uint64_t work = 0;
  do {
    const std::optional<uint64_t> cost = RunNext(decoder, key, out);
    if (!cost.has_value()) return out.Error(kMalformedRequest);
    work += *cost;
  } while (!decoder->empty() && !key.needs_value() && work < kMaxRequestWork &&
           out.size() - start < kEnoughReplyBytes);
}

void RunAllOrNothing(Decoder* decoder, Key& key, Writer& out) {
  size_t count = 0;
  ArgumentList args;
  for (Decoder counter = *decoder; ReadCommand(&counter, &args);) ++count;
  const size_t start = out.size();
  Key before = key;
  const auto undo = [&](std::string_view error) {
    key = std::move(before);
    out.Truncate(start);
    out.Error(error);
  };
  out.Array(count);
  for (uint64_t work = 0; !decoder->empty();) {
    const std::optional<uint64_t> cost = RunNext(decoder, key, out);
    if (!cost.has_value()) return undo(kMalformedRequest);
    if (key.needs_value()) return;
    work += *cost;
    if (work > kMaxTransactionWork) {
      return undo(
          "EXECABORT Transaction discarded because it would take too long: use "
          "fewer commands or a smaller value");
    }
    if (out.size() - start > kMaxCommandReplyBytes) {
      return undo(
          "EXECABORT Transaction discarded because its reply would be "
          "larger than 120 MiB");
    }
  }
}

}  // namespace

std::string NewRequest(resp::Protocol protocol, bool is_transaction) {
  const int form =
      static_cast<int>(protocol) + (is_transaction ? kTransactionForm : 0);
  return std::string(1, static_cast<char>(form));
}

void AppendCommand(Arguments args, std::string* request) {
  size_t bytes = VarintLength(args.size());
  for (const std::string_view argument : args) {
    bytes += VarintLength(argument.size()) + argument.size();
  }
  const size_t start = request->size();
  request->resize(start + bytes);
  char* to = EncodeVarint64(request->data() + start, args.size());
  for (const std::string_view argument : args) {
    to = std::copy(argument.begin(), argument.end(),
                   EncodeVarint64(to, argument.size()));
  }
}

void DropCommands(size_t count, std::string* request) {
  Decoder decoder(std::string_view(*request).substr(1));
  ArgumentList args;
  while (count > 0 && ReadCommand(&decoder, &args)) --count;
  request->erase(1, request->size() - 1 - decoder.rest().size());
}

void RunRequest(std::string_view request, Key& key, std::string* reply) {
  Decoder decoder(request);
  uint8_t form = 0;
  const bool has_form = decoder.ReadByte(&form);
  const auto protocol = static_cast<resp::Protocol>(form & ~kTransactionForm);
  Writer out(reply, protocol);
  if (!has_form || (protocol != resp::Protocol::kResp2 && !out.is_resp3())) {
    return out.Error(kMalformedRequest);
  }
  if ((form & kTransactionForm) != 0)
    return RunAllOrNothing(&decoder, key, out);
  RunPipeline(&decoder, key, out);
}

}  // namespace lissom::commands
