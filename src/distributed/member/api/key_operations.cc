#include "src/distributed/member/api/key_operations.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/types/replies.h"
#include "src/distributed/types/request.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

using cluster::Call;
using cluster::Reply;
using cluster::ValueType;

constexpr absl::Duration kMaxTimeToLive =
    absl::Hours(int64_t{24} * 365 * 1'000'000);

Call RequestOf(Call::Kind kind, std::string_view key,
               std::initializer_list<std::string_view> args) {
  Call call = CallOf(kind, key);
  call.value = commands::NewRequest(resp::Protocol::kResp2);
  commands::AppendCommand({args.begin(), args.size()}, &call.value);
  return call;
}

// The text of a request's reply, which has one line.
absl::StatusOr<std::string_view> LineOfReply(const Reply& reply) {
  if (!reply.value.has_value() || reply.value->size() < 3) {
    return cluster::MaybeWritten("the reply is wrong");
  }
  const std::string_view all = *reply.value;
  const std::string_view line = all.substr(1, all.size() - 3);
  if (all[0] != '-') return line;
  // The first word is Redis's code for the error.
  return absl::FailedPreconditionError(ToAbsl(line.substr(line.find(' ') + 1)));
}

absl::StatusOr<int64_t> IntegerOfReply(const Reply& reply) {
  LISSOM_ASSIGN_OR_RETURN(const std::string_view line, LineOfReply(reply));
  const std::optional<int64_t> number = resp::ParseInteger(line);
  if (number.has_value()) return *number;
  return cluster::MaybeWritten("the reply is wrong");
}

absl::Status CheckIsString(ValueType type) {
  if (type == ValueType::kString) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the key has a ", ToAbsl(commands::NameOf(type)), ", not a string"));
}

absl::Status CheckValueBytes(size_t size) {
  if (size <= cluster::kMaxValueBytes) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the value has ", size, " bytes, and at most ",
                   cluster::kMaxValueBytes, " are allowed"));
}

absl::StatusOr<uint64_t> MillisecondsToLive(absl::Duration time) {
  if (time <= absl::ZeroDuration() || time > kMaxTimeToLive) {
    return absl::InvalidArgumentError(
        "the time to live must be positive and at most a million years, or "
        "infinite");
  }
  return static_cast<uint64_t>(
      absl::ToInt64Milliseconds(absl::Ceil(time, absl::Milliseconds(1))));
}

}  // namespace

Call CallOf(Call::Kind kind, std::string_view key, std::string_view value) {
  return {.kind = kind, .key = std::string(key), .value = std::string(value)};
}

absl::StatusOr<std::string> ResultOfGet(absl::StatusOr<Reply> reply) {
  if (!reply.ok()) return std::move(reply).status();
  if (!reply->value.has_value()) return absl::NotFoundError("");
  LISSOM_RETURN_IF_ERROR(CheckIsString(reply->type));
  return *std::move(reply->value);
}

absl::Status ResultOfWrite(absl::StatusOr<Reply> reply) {
  return std::move(reply).status();
}

Call PutIfCall(std::string_view key, std::optional<std::string_view> expected,
               std::string_view value) {
  Call call = CallOf(Call::Kind::kSet, key, value);
  call.condition = Call::Condition::kIfAbsent;
  if (expected.has_value()) {
    call.condition = Call::Condition::kIfEqual;
    call.expected = *expected;
  }
  return call;
}

absl::StatusOr<bool> ResultOfPutIf(absl::StatusOr<Reply> reply) {
  if (!reply.ok()) return std::move(reply).status();
  return reply->number == 1;
}

// It is a request, so that the time counts by the clock of the leader.
absl::StatusOr<Call> PutWithExpiryCall(std::string_view key,
                                       std::string_view value,
                                       absl::Duration time_to_live) {
  if (time_to_live == absl::InfiniteDuration()) {
    return CallOf(Call::Kind::kSet, key, value);
  }
  LISSOM_RETURN_IF_ERROR(CheckValueBytes(value.size()));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t ms, MillisecondsToLive(time_to_live));
  return RequestOf(Call::Kind::kWrite, key,
                   {"set", key, value, "px", std::to_string(ms)});
}

absl::Status ResultOfPutWithExpiry(absl::StatusOr<Reply> reply) {
  if (!reply.ok() || !reply->value.has_value())
    return std::move(reply).status();
  return LineOfReply(*reply).status();
}

Call TimeToLiveCall(std::string_view key) {
  return RequestOf(Call::Kind::kRead, key, {"pttl", key});
}

absl::StatusOr<absl::Duration> ResultOfTimeToLive(absl::StatusOr<Reply> reply) {
  if (!reply.ok()) return std::move(reply).status();
  LISSOM_ASSIGN_OR_RETURN(const int64_t ms, IntegerOfReply(*reply));
  if (ms == -2) return absl::NotFoundError("");
  return ms == -1 ? absl::InfiniteDuration() : absl::Milliseconds(ms);
}

Call IncrementCall(std::string_view key, int64_t amount) {
  if (amount == 1) return CallOf(Call::Kind::kIncrement, key);
  return RequestOf(Call::Kind::kWrite, key,
                   {"incrby", key, std::to_string(amount)});
}

absl::StatusOr<int64_t> ResultOfIncrement(absl::StatusOr<Reply> reply) {
  if (!reply.ok()) return std::move(reply).status();
  if (!reply->value.has_value()) return reply->number;
  return IntegerOfReply(*reply);
}

absl::Status ApplyUpdate(const Cluster::UpdateFunction& function,
                         cluster::KeyState& key) {
  LISSOM_RETURN_IF_ERROR(CheckIsString(key.type()));
  Cluster::Entry entry;
  if (key.exists()) entry.value.emplace(key.bytes());
  if (const std::optional<uint64_t> expiry_ms = key.expiry_ms()) {
    entry.time_to_live = absl::Milliseconds(
        static_cast<int64_t>(*expiry_ms - std::min(*expiry_ms, key.now_ms())));
  }
  const absl::Duration time_before = entry.time_to_live;
  LISSOM_RETURN_IF_ERROR(function(entry));

  const bool has_new_time = entry.time_to_live != time_before;
  if (!entry.value.has_value() ||
      (has_new_time && entry.time_to_live <= absl::ZeroDuration())) {
    key.Delete();
    return absl::OkStatus();
  }
  LISSOM_RETURN_IF_ERROR(CheckValueBytes(entry.value->size()));
  if (!key.exists() || key.bytes() != *entry.value) {
    key.Update(ValueType::kString, *std::move(entry.value));
  }
  if (!has_new_time) return absl::OkStatus();
  std::optional<uint64_t> expiry_ms;
  if (entry.time_to_live != absl::InfiniteDuration()) {
    LISSOM_ASSIGN_OR_RETURN(const uint64_t ms,
                            MillisecondsToLive(entry.time_to_live));
    expiry_ms = key.now_ms() + ms;
  }
  key.SetExpiry(expiry_ms);
  return absl::OkStatus();
}

}  // namespace lissom
