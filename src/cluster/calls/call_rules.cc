#include "src/cluster/calls/call_rules.h"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/cluster/calls/eventual_rules.h"
#include "src/cluster/calls/token.h"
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

bool IsMet(const Command& command, KeyState& key) {
  switch (command.condition) {
    case Command::Condition::kNone:
    case Command::Condition::kIfUntouched:
    case Command::Condition::kIfSame:
      return true;
    case Command::Condition::kIfAbsent:
      return !key.exists();
    case Command::Condition::kIfPresent:
      return key.exists();
    case Command::Condition::kIfEqual:
      return key.exists() && key.type() == ValueType::kString &&
             key.bytes() == command.expected;
  }
  return false;
}

Reply ApplySet(const Command& command, KeyState& key) {
  if (!IsMet(command, key)) return {.number = 0};
  key.Overwrite(command.type, command.value);
  key.SetExpiry(command.expiry_ms);
  return {.number = 1};
}

Reply ApplyDelete(const Command& command, KeyState& key) {
  const bool existed = key.exists();
  key.Delete();
  return {.number = existed || HasToken(command) ? 1 : 0};
}

Reply ApplyGet(KeyState& key) {
  Reply reply = {.type = key.type(), .expiry_ms = key.expiry_ms()};
  if (key.exists()) reply.value.emplace(key.bytes());
  return reply;
}

// A kRead runs on a view of the key, so that no request can make it write.
absl::StatusOr<Reply> ApplyRequest(const Command& command, KeyState& key,
                                   RunRequest run_request) {
  if (run_request == nullptr) {
    return absl::FailedPreconditionError("this server runs no requests");
  }
  Reply reply;
  std::string* const bytes = &reply.value.emplace();
  const std::string_view request = command.value;
  if (command.kind == Command::Kind::kWrite) {
    run_request({&request, 1}, key, {bytes, 1});
    return reply;
  }
  StrongRecordView record = {.expiry_ms = key.expiry_ms(), .type = key.type()};
  if (key.exists()) record.value = key.bytes();
  KeyState view(record, {.now_ms = key.now_ms(), .seed = key.NextSeed()});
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

// Returns the part of the command that the first level does not have; null:
// there is none.
const char* PartOfSecondLevel(const Command& command) {
  if (command.database > Database::kEventual) return "a database from 2 on";
  if (command.kind > Command::Kind::kIncrement) return "this command";
  if (HasToken(command)) return "this condition";
  if (command.type != ValueType::kString) return "this type of value";
  if (command.expiry_ms.has_value()) return "an expiry";
  if (command.any_replica) return "a read from one replica";
  return nullptr;
}

}  // namespace

absl::Status CheckSize(const Command& command) {
  const bool is_request = command.kind == Command::Kind::kRead ||
                          command.kind == Command::Kind::kWrite;
  LISSOM_RETURN_IF_ERROR(CheckPart("key", command.key, kMaxKeyBytes));
  LISSOM_RETURN_IF_ERROR(
      is_request ? CheckPart("request", command.value, kMaxRequestBytes)
                 : CheckPart("value", command.value, kMaxValueBytes));
  LISSOM_RETURN_IF_ERROR(
      CheckPart("expected value", command.expected, kMaxValueBytes));
  if (!command.context.has_value()) return absl::OkStatus();
  return CheckPart("context", *command.context, kMaxValueBytes);
}

absl::Status CheckForm(const Command& command, int copies) {
  if (command.kind == Command::Kind::kList) return CannotListError();
  LISSOM_RETURN_IF_ERROR(CheckSize(command));
  LISSOM_RETURN_IF_ERROR(CheckEventual(command, static_cast<size_t>(copies)));
  if (static_cast<int>(command.database) >= kDatabaseCount) {
    return absl::InvalidArgumentError("there is no such database");
  }
  if (command.type > ValueType::kHash) {
    return absl::InvalidArgumentError("there is no such type of value");
  }
  if (command.kind != Command::Kind::kFetch &&
      (command.watches || command.reserves)) {
    return absl::InvalidArgumentError("only a fetch watches or reserves a key");
  }
  if (!HasToken(command)) return absl::OkStatus();
  if (command.only_reads() || command.kind == Command::Kind::kIncrement) {
    return absl::InvalidArgumentError("this command takes no token");
  }
  if (!DecodeToken(command.expected).has_value()) {
    return absl::InvalidArgumentError("the token is damaged");
  }
  return absl::OkStatus();
}

absl::Status CheckLevel(const Command& command, FeatureLevel level) {
  if (level >= kSecondLevel) return absl::OkStatus();
  const char* const part = PartOfSecondLevel(command);
  if (part == nullptr) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      part, " needs feature level 2, which the cluster has not reached"));
}

absl::Status CheckCommand(const Command& command, const Map& map) {
  LISSOM_RETURN_IF_ERROR(CheckForm(command, map.copies));
  return CheckLevel(command, map.level);
}

absl::StatusOr<Reply> Apply(const Command& command, KeyState& key,
                            RunRequest run_request) {
  switch (command.kind) {
    case Command::Kind::kGet:
    case Command::Kind::kFetch:
      return ApplyGet(key);
    case Command::Kind::kSet:
      return ApplySet(command, key);
    case Command::Kind::kDelete:
      return ApplyDelete(command, key);
    case Command::Kind::kIncrement:
      return ApplyIncrement(key);
    case Command::Kind::kRead:
    case Command::Kind::kWrite:
      return ApplyRequest(command, key, run_request);
    case Command::Kind::kList:
      return CannotListError();
  }
  return absl::InternalError("unknown command");
}

std::vector<std::string> ApplyRequests(std::span<const Command* const> commands,
                                       KeyState& key, RunRequest run_request) {
  std::vector<std::string_view> requests;
  requests.reserve(commands.size());
  for (const Command* const command : commands) {
    requests.emplace_back(command->value);
  }
  std::vector<std::string> replies(requests.size());
  replies.resize(run_request(requests, key, replies));
  return replies;
}

}  // namespace lissom::cluster
