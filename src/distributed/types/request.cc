#include "src/distributed/types/request.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "src/distributed/types/excerpt.h"
#include "src/distributed/types/replies.h"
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

// Below this size a pass over the value costs too little to be avoided.
constexpr size_t kMinCostlyBytes = 4096;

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

// Returns null if the next command is malformed.
const Command* ReadKnownCommand(Decoder* decoder, ArgumentList* args) {
  if (!ReadCommand(decoder, args)) return nullptr;
  const Command* const command = Find(*args);
  return command != nullptr && FitsArity(command->arity, args->size())
             ? command
             : nullptr;
}

bool IsPipeline(std::string_view request) {
  return request.starts_with(static_cast<char>(resp::Protocol::kResp2)) ||
         request.starts_with(static_cast<char>(resp::Protocol::kResp3));
}

// How many times less than a pass over the value a command costs.
uint64_t DiscountOf(const Command& command) {
  if (command.Has(kInPlace)) return 1024;
  return command.Has(kAtStart) ? 8 : 1;
}

// Runs requests on one key until they have become costly.
class RequestRun {
 public:
  RequestRun(std::span<const std::string_view> requests, Key& key)
      : later_(requests), key_(key) {}

  size_t RunAll(std::span<std::string> replies) {
    size_t count = 0;
    do {
      const std::string_view request = later_.front();
      later_ = later_.subspan(1);
      RunOne(request, &replies[count++]);
    } while (!later_.empty() && MayGoOn());
    CloseExcerpt();
    return count;
  }

 private:
  bool MayGoOn() const {
    return !key_.needs_value() && work_ < kMaxRequestWork &&
           reply_bytes_ < kEnoughReplyBytes;
  }
  void RunOne(std::string_view request, std::string* reply);
  void RunAllOrNothing(Writer& out);
  // Returns false if the next command is malformed.
  bool RunNext(Writer& out);
  // Makes an excerpt for the next commands if that is worth it.
  void OpenExcerpt();
  void CloseExcerpt();

  std::span<const std::string_view> later_;  // The requests after this one.
  Key& key_;
  Decoder decoder_{std::string_view()};  // The rest of this request.
  bool is_transaction_ = false;
  uint64_t work_ = 0;
  size_t reply_bytes_ = 0;
  size_t planned_ = 0;  // OpenExcerpt has seen so many of the next commands.
  std::unique_ptr<Excerpt> excerpt_;  // For these. Null: they run on key_.
};

void RequestRun::RunOne(std::string_view request, std::string* reply) {
  decoder_ = Decoder(request);
  uint8_t form = 0;
  const bool has_form = decoder_.ReadByte(&form);
  const auto protocol = static_cast<resp::Protocol>(form & ~kTransactionForm);
  Writer out(reply, protocol);
  if (!has_form || (protocol != resp::Protocol::kResp2 && !out.is_resp3())) {
    return out.Error(kMalformedRequest);
  }
  is_transaction_ = (form & kTransactionForm) != 0;
  if (is_transaction_) return RunAllOrNothing(out);
  do {
    if (!RunNext(out)) return out.Error(kMalformedRequest);
  } while (!decoder_.empty() && MayGoOn());
}

void RequestRun::RunAllOrNothing(Writer& out) {
  size_t count = 0;
  ArgumentList args;
  for (Decoder counter = decoder_; ReadCommand(&counter, &args);) ++count;
  const size_t start = out.size();
  const uint64_t max_work = work_ + kMaxTransactionWork;
  Key before = key_;
  const auto undo = [&](std::string_view error) {
    excerpt_ = nullptr;
    planned_ = 0;
    key_ = std::move(before);
    out.Truncate(start);
    out.Error(error);
  };
  out.Array(count);
  while (!decoder_.empty()) {
    if (!RunNext(out)) return undo(kMalformedRequest);
    if (key_.needs_value()) return;
    if (work_ > max_work) {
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

bool RequestRun::RunNext(Writer& out) {
  // An excerpt has few entries, so its large ones are only moved.
  constexpr uint64_t kDiscountOfExcerpt = 8;
  if (planned_ == 0 && key_.size() >= kMinCostlyBytes) OpenExcerpt();
  ArgumentList args;
  const Command* const command = ReadKnownCommand(&decoder_, &args);
  if (command == nullptr) return false;
  Key& key = excerpt_ == nullptr ? key_ : excerpt_->key();
  const size_t size_before = key.size();
  const size_t start = out.size();
  Run(*command, key, args, out);
  reply_bytes_ += out.size() - start;
  uint64_t cost = std::max(size_before, key.size());
  if (command->Has(kCostly)) {
    cost *= kWorkOfSorting;
  } else if (excerpt_ != nullptr) {
    cost /= kDiscountOfExcerpt;
  } else if (cost >= kMinCostlyBytes && !is_transaction_) {
    cost /= DiscountOf(*command);
  }
  work_ += cost;
  if (planned_ > 0 && (--planned_ == 0 || !key.exists())) CloseExcerpt();
  return true;
}

void RequestRun::OpenExcerpt() {
  constexpr size_t kMinCommands = 3;
  constexpr size_t kMaxNames = 4096;  // Each command passes them.
  Decoder ahead = decoder_;
  auto next_request = is_transaction_ ? later_.end() : later_.begin();
  std::vector<std::string_view> names;
  size_t bytes = key_.size();
  for (ArgumentList args; names.size() < kMaxNames; ++planned_) {
    if (ahead.empty() && planned_ > 0 && next_request != later_.end() &&
        IsPipeline(*next_request)) {
      ahead = Decoder((next_request++)->substr(1));
    }
    const Command* const command = ReadKnownCommand(&ahead, &args);
    if (command == nullptr || !Excerpt::Suits(*command, key_.type())) break;
    bytes += Excerpt::MaxGrowth(*command, args);
    if (bytes > cluster::kMaxValueBytes) break;
    names.insert(names.end(), args.begin() + 2, args.end());
  }
  if (planned_ >= kMinCommands) excerpt_ = Excerpt::Of(key_, names);
}

void RequestRun::CloseExcerpt() {
  planned_ = 0;
  if (excerpt_ == nullptr) return;
  work_ += 2 * key_.size();
  excerpt_->PutBack();
  excerpt_ = nullptr;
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

size_t CountPipelined(std::string_view request) {
  if (!IsPipeline(request)) return 0;
  Decoder decoder(request.substr(1));
  size_t count = 0;
  for (ArgumentList args; ReadCommand(&decoder, &args);) ++count;
  return count;
}

size_t RunRequest(std::span<const std::string_view> requests, Key& key,
                  std::span<std::string> replies) {
  return RequestRun(requests, key).RunAll(replies);
}

void RunRequest(std::string_view request, Key& key, std::string* reply) {
  RunRequest({&request, 1}, key, {reply, 1});
}

}  // namespace lissom::commands
