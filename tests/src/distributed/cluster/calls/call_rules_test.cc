#include "src/distributed/cluster/calls/call_rules.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::call_rules_test {
namespace {

using Condition = Call::Condition;
using Kind = Call::Kind;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;

const std::optional<std::string> kAbsent;

// Appends the request to the value, and answers with the size of that.
size_t Append(std::span<const std::string_view> requests, KeyState& key,
              std::span<std::string> replies) {
  replies[0] +=
      std::to_string(key.Edit(ValueType::kString).append(requests[0]).size());
  return 1;
}

struct Outcome {
  absl::StatusOr<Reply> reply;
  bool writes = false;
  StrongRecord record;
};

Outcome ApplyTo(const Call& call, const StrongRecord& present) {
  KeyState key(ViewOf(present), {.now_ms = 100});
  absl::StatusOr<Reply> reply = Apply(call, key, Append);
  const bool writes = key.changed();
  return {std::move(reply), writes, std::move(key).ToRecord()};
}
Outcome ApplyToValue(const Call& call,
                     const std::optional<std::string>& value) {
  return ApplyTo(call, {.stamp = {}, .value = value});
}
bool IsBlind(const Call& call) {
  KeyState key = KeyState::Unknown({});
  return Apply(call, key, Append).ok() && !key.needs_value();
}

Outcome Set(Condition condition, const std::optional<std::string>& present) {
  return ApplyToValue(
      {.kind = Kind::kSet, .condition = condition, .key = "k", .value = "new"},
      present);
}

TEST(Call, SetKeepsItsCondition) {
  EXPECT_EQ(Set(Condition::kNone, "old").record.value, "new");
  EXPECT_EQ(Set(Condition::kIfAbsent, kAbsent).record.value, "new");
  EXPECT_EQ(Set(Condition::kIfPresent, "old").record.value, "new");
  for (const Outcome& refused : {Set(Condition::kIfAbsent, "old"),
                                 Set(Condition::kIfPresent, kAbsent)}) {
    EXPECT_FALSE(refused.writes);
    EXPECT_EQ(refused.reply->number, 0);
  }
}

TEST(Call, SetComparesTheWholeValue) {
  const auto set = [](const std::string& expected,
                      const std::optional<std::string>& present) {
    return ApplyToValue({.kind = Kind::kSet,
                         .condition = Condition::kIfEqual,
                         .key = "k",
                         .value = "new",
                         .expected = expected},
                        present);
  };
  EXPECT_EQ(set("old", "old").record.value, "new");
  EXPECT_EQ(set("old", "old").reply->number, 1);
  EXPECT_EQ(set("", "").record.value, "new");
  for (const Outcome& refused :
       {set("old", "older"), set("old", ""), set("", kAbsent)}) {
    EXPECT_FALSE(refused.writes);
    EXPECT_EQ(refused.reply->number, 0);
  }
}

// Only a blind write may be repeated over a record that it has not seen.
TEST(Call, OnlyASetWithoutAConditionIsBlind) {
  Call call = {.kind = Kind::kSet, .key = "k", .value = "v"};
  EXPECT_TRUE(IsBlind(call));
  for (const Condition condition :
       {Condition::kIfAbsent, Condition::kIfPresent, Condition::kIfEqual}) {
    call.condition = condition;
    EXPECT_FALSE(IsBlind(call));
  }
}

TEST(Call, DeleteCountsKeys) {
  const Call call = {.kind = Kind::kDelete, .key = "k", .value = ""};
  EXPECT_TRUE(ApplyToValue(call, "old").writes);
  EXPECT_EQ(ApplyToValue(call, "old").record.value, std::nullopt);
  EXPECT_EQ(ApplyToValue(call, "old").reply->number, 1);
  EXPECT_FALSE(ApplyToValue(call, kAbsent).writes);
  EXPECT_EQ(ApplyToValue(call, kAbsent).reply->number, 0);
}

TEST(Call, IncrementTakesWhatRedisTakes) {
  const Call call = {.kind = Kind::kIncrement, .key = "k", .value = ""};
  EXPECT_EQ(ApplyToValue(call, kAbsent).record.value, "1");
  EXPECT_EQ(ApplyToValue(call, "-1").reply->number, 0);
  for (const char* text :
       {"", " 1", "1 ", "+1", "01", "-0", "1.0", "x", "9223372036854775808"}) {
    const Outcome outcome = ApplyToValue(call, text);
    EXPECT_FALSE(outcome.writes) << text;
    EXPECT_TRUE(absl::IsFailedPrecondition(outcome.reply.status())) << text;
  }
  EXPECT_THAT(
      std::string(
          ApplyToValue(call, "9223372036854775807").reply.status().message()),
      HasSubstr("overflow"));
}

TEST(Call, KnowsTypesAndExpiry) {
  const StrongRecord list = {{}, "1", 200, ValueType::kList};
  Call call = {.kind = Kind::kIncrement, .key = "k", .value = "v"};
  EXPECT_EQ(ApplyTo(call, {{}, "1", 200}).record, (StrongRecord{{}, "2", 200}));
  EXPECT_EQ(ApplyTo(call, {{}, "1", 99}).record, (StrongRecord{{}, "1"}));
  EXPECT_TRUE(absl::IsFailedPrecondition(ApplyTo(call, list).reply.status()));
  call.kind = Kind::kGet;
  EXPECT_EQ(*ApplyTo(call, list).reply,
            (Reply{.value = "1", .type = ValueType::kList, .expiry_ms = 200}));
  call.kind = Kind::kSet;
  EXPECT_EQ(ApplyTo(call, list).record, (StrongRecord{{}, "v"}));
  call.condition = Condition::kIfEqual;
  call.expected = "1";
  EXPECT_FALSE(ApplyTo(call, list).writes);
}

TEST(Call, ARequestChangesTheKeyOnlyInAWrite) {
  for (const Kind kind : {Kind::kRead, Kind::kWrite}) {
    const Outcome outcome =
        ApplyToValue({.kind = kind, .key = "k", .value = "b"}, "a");
    EXPECT_EQ(outcome.reply->value, "2");
    EXPECT_EQ(outcome.record.value, kind == Kind::kWrite ? "ab" : "a");
  }
}

TEST(Call, ImpossibleOnesAreRefused) {
  std::vector<Call> calls(5);
  calls[0].database = Database{kDatabaseCount};
  calls[1].reserves = true;
  calls[2].condition = Condition::kIfSame;
  calls[3].condition = Condition::kIfUntouched;
  calls[3].kind = Kind::kSet;
  calls[4].database = Database::kEventual;
  calls[4].kind = Kind::kWrite;
  for (const Call& call : calls) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckForm(call, 3)));
  }
}

TEST(Call, KeysAndValuesHaveLimits) {
  const std::string key(kMaxKeyBytes, 'k');
  const std::string value(kMaxValueBytes, 'v');
  EXPECT_OK(CheckSize({.kind = Kind::kSet, .key = key, .value = value}));
  EXPECT_TRUE(absl::IsInvalidArgument(
      CheckSize({.kind = Kind::kGet, .key = key + "k", .value = ""})));
  EXPECT_TRUE(absl::IsInvalidArgument(
      CheckSize({.kind = Kind::kSet, .key = "k", .value = value + "v"})));
  EXPECT_TRUE(absl::IsInvalidArgument(CheckSize(
      {.kind = Kind::kSet, .key = "k", .value = "", .expected = value + "v"})));
  EXPECT_TRUE(absl::IsInvalidArgument(CheckSize({.kind = Kind::kDelete,
                                                 .key = "k",
                                                 .value = "",
                                                 .context = value + "v"})));
}

}  // namespace
}  // namespace lissom::cluster::call_rules_test
