#include "src/cluster/calls/command.h"

#include <charconv>
#include <cstdint>
#include <limits>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// Redis accepts only what it would print itself: no spaces, plus sign or
// leading zeros.
std::optional<int64_t> ParseInteger(const std::string& text) {
  int64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto result = std::from_chars(text.data(), end, number);
  if (result.ec != std::errc() || result.ptr != end ||
      std::to_string(number) != text) {
    return std::nullopt;
  }
  return number;
}

Outcome Increment(const std::optional<std::string>& present) {
  const std::optional<int64_t> number = ParseInteger(present.value_or("0"));
  if (!number.has_value()) {
    return {.reply = absl::FailedPreconditionError(
                "value is not an integer or out of range")};
  }
  if (*number == std::numeric_limits<int64_t>::max()) {
    return {.reply = absl::FailedPreconditionError(
                "increment or decrement would overflow")};
  }
  return {.writes = true,
          .value = std::to_string(*number + 1),
          .reply = Reply{.number = *number + 1}};
}

bool IsMet(const Command& command, const std::optional<std::string>& present) {
  switch (command.condition) {
    case Command::Condition::kNone:
      return true;
    case Command::Condition::kIfAbsent:
      return !present.has_value();
    case Command::Condition::kIfPresent:
      return present.has_value();
    case Command::Condition::kIfEqual:
      return present == command.expected;
  }
  return false;
}

Outcome Set(const Command& command, const std::optional<std::string>& present) {
  if (!IsMet(command, present)) return {.reply = Reply{.number = 0}};
  return {.writes = true, .value = command.value, .reply = Reply{.number = 1}};
}

absl::Status CheckPart(const char* what, const std::string& part, size_t max) {
  if (part.size() <= max) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the ", what, " has ", part.size(), " bytes, and at most ",
                   max, " are allowed"));
}

}  // namespace

absl::Status CheckSize(const Command& command) {
  LISSOM_RETURN_IF_ERROR(CheckPart("key", command.key, kMaxKeyBytes));
  LISSOM_RETURN_IF_ERROR(CheckPart("value", command.value, kMaxValueBytes));
  LISSOM_RETURN_IF_ERROR(
      CheckPart("expected value", command.expected, kMaxValueBytes));
  if (!command.context.has_value()) return absl::OkStatus();
  return CheckPart("context", *command.context, kMaxValueBytes);
}

bool IsBlind(const Command& command) {
  return command.kind == Command::Kind::kSet &&
         command.condition == Command::Condition::kNone;
}

Outcome Apply(const Command& command,
              const std::optional<std::string>& present) {
  switch (command.kind) {
    case Command::Kind::kGet:
      return {.reply = Reply{.value = present}};
    case Command::Kind::kSet:
      return Set(command, present);
    case Command::Kind::kDelete:
      return {.writes = present.has_value(),
              .reply = Reply{.number = present.has_value() ? 1 : 0}};
    case Command::Kind::kIncrement:
      return Increment(present);
  }
  return {.reply = absl::InternalError("unknown command")};
}

}  // namespace lissom::cluster
