#include "src/distributed/cluster/calls/call_rules.h"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/cluster/calls/token.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// Redis accepts only what it would print itself: no spaces, plus sign or
// leading zeros.
std::optional<int64_t> ParseInteger(std::string_view text) {
  int64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto result = std::from_chars(text.data(), end, number);
  if (result.ec != std::errc() || result.ptr != end ||
      std::to_string(number) != text) {
    return std::nullopt;
  }
  return number;
}

absl::StatusOr<Reply> ApplyIncrement(KeyState& key) {
  if (key.type() != ValueType::kString) {
    return absl::FailedPreconditionError(
        "the key has a value that is not a string");
  }
  const std::optional<int64_t> number =
      ParseInteger(key.exists() ? key.bytes() : "0");
  if (!number.has_value()) {
    return absl::FailedPreconditionError(
        "value is not an integer or out of range");
  }
  if (*number == std::numeric_limits<int64_t>::max()) {
    return absl::FailedPreconditionError(
        "increment or decrement would overflow");
  }
  key.Update(ValueType::kString, std::to_string(*number + 1));
  return Reply{.number = *number + 1};
}

bool IsMet(const Call& call, KeyState& key) {
  switch (call.condition) {
    case Call::Condition::kNone:
    case Call::Condition::kIfUntouched:
    case Call::Condition::kIfSame:
      return true;
    case Call::Condition::kIfAbsent:
      return !key.exists();
    case Call::Condition::kIfPresent:
      return key.exists();
    case Call::Condition::kIfEqual:
      return key.exists() && key.type() == ValueType::kString &&
             key.bytes() == call.expected;
  }
  return false;
}

Reply ApplySet(const Call& call, KeyState& key) {
  if (!IsMet(call, key)) return {.number = 0};
  key.Overwrite(call.type, call.value);
  key.SetExpiry(call.expiry_ms);
  return {.number = 1};
}

Reply ApplyDelete(const Call& call, KeyState& key) {
  const bool existed = key.exists();
  key.Delete();
  return {.number = existed || HasToken(call) ? 1 : 0};
}

Reply ApplyGet(KeyState& key) {
  Reply reply = {.type = key.type(), .expiry_ms = key.expiry_ms()};
  if (key.exists()) reply.value.emplace(key.bytes());
  return reply;
}

// A kRead runs on a view of the key, so that no request can make it write.
absl::StatusOr<Reply> ApplyRequest(const Call& call, KeyState& key,
                                   RunRequest run_request) {
  if (run_request == nullptr) {
    return absl::FailedPreconditionError("this server runs no requests");
  }
  Reply reply;
  std::string* const bytes = &reply.value.emplace();
  const std::string_view request = call.value;
  if (call.kind == Call::Kind::kWrite) {
    run_request({&request, 1}, key, {bytes, 1});
    return reply;
  }
  StrongRecordView record = {.expiry_ms = key.expiry_ms(), .type = key.type()};
  if (key.exists()) record.value = key.bytes();
  KeyState view(record, key.context());
  key.NextSeed();  // The view has taken this one.
  run_request({&request, 1}, view, {bytes, 1});
  return reply;
}

absl::Status CheckPart(const char* what, const std::string& part, size_t max) {
  if (part.size() <= max) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the ", what, " has ", part.size(), " bytes, and at most ",
                   max, " are allowed"));
}

// Only the KeyPages of a worker can, so the server has none at present.
absl::Status CannotListError() {
  return absl::UnavailableError(
      "a server whose database takes no writes cannot list keys");
}

}  // namespace

absl::Status CheckSize(const Call& call) {
  const bool is_request =
      call.kind == Call::Kind::kRead || call.kind == Call::Kind::kWrite;
  LISSOM_RETURN_IF_ERROR(CheckPart("key", call.key, kMaxKeyBytes));
  LISSOM_RETURN_IF_ERROR(
      is_request ? CheckPart("request", call.value, kMaxRequestBytes)
                 : CheckPart("value", call.value, kMaxValueBytes));
  LISSOM_RETURN_IF_ERROR(
      CheckPart("expected value", call.expected, kMaxValueBytes));
  if (!call.context.has_value()) return absl::OkStatus();
  return CheckPart("context", *call.context, kMaxValueBytes);
}

absl::Status CheckForm(const Call& call, int copies) {
  if (call.kind == Call::Kind::kList) return CannotListError();
  LISSOM_RETURN_IF_ERROR(CheckSize(call));
  LISSOM_RETURN_IF_ERROR(CheckEventual(call, static_cast<size_t>(copies)));
  if (static_cast<int>(call.database) >= kDatabaseCount) {
    return absl::InvalidArgumentError("there is no such database");
  }
  if (call.type > ValueType::kHash) {
    return absl::InvalidArgumentError("there is no such type of value");
  }
  if (call.kind != Call::Kind::kFetch && (call.watches || call.reserves)) {
    return absl::InvalidArgumentError("only a fetch watches or reserves a key");
  }
  if (!HasToken(call)) return absl::OkStatus();
  if (call.only_reads() || call.kind == Call::Kind::kIncrement) {
    return absl::InvalidArgumentError("this command takes no token");
  }
  if (!DecodeToken(call.expected).has_value()) {
    return absl::InvalidArgumentError("the token is damaged");
  }
  return absl::OkStatus();
}

absl::StatusOr<Reply> Apply(const Call& call, KeyState& key,
                            RunRequest run_request) {
  switch (call.kind) {
    case Call::Kind::kGet:
    case Call::Kind::kFetch:
      return ApplyGet(key);
    case Call::Kind::kSet:
      return ApplySet(call, key);
    case Call::Kind::kDelete:
      return ApplyDelete(call, key);
    case Call::Kind::kIncrement:
      return ApplyIncrement(key);
    case Call::Kind::kRead:
    case Call::Kind::kWrite:
      return ApplyRequest(call, key, run_request);
    case Call::Kind::kList:
      return CannotListError();
    case Call::Kind::kOffer:
      break;
  }
  return absl::InternalError("unknown command");
}

std::vector<std::string> ApplyRequests(std::span<const Call* const> calls,
                                       KeyState& key, RunRequest run_request) {
  std::vector<std::string_view> requests;
  requests.reserve(calls.size());
  for (const Call* const call : calls) {
    requests.emplace_back(call->value);
  }
  std::vector<std::string> replies(requests.size());
  replies.resize(run_request(requests, key, replies));
  return replies;
}

absl::Status WithDamage(absl::Status error, const absl::Status& own,
                        ServerNumber self, const PartitionMap& partition) {
  if (!absl::IsDataLoss(own) || !absl::IsUnavailable(error) ||
      ReasonOf(error) != Reason::kNone)
    return error;
  if (partition.owners().size() == 1) {
    return NotWritten(absl::StrCat(
        "the only copy is damaged: ", own.message(),
        ". Restore a backup, or save the rest with --restore --accept-loss"));
  }
  return NotWritten(absl::StrCat(
      CauseOf(error), ", and the copy of server ", self,
      " is damaged: ", own.message(),
      ". Start the others, and then this one with --rejoin ", self));
}

}  // namespace lissom::cluster
