#include "src/cluster/calls/call_rules.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::cluster::call_rules_test {
namespace {

using Condition = Command::Condition;
using Kind = Command::Kind;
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

Outcome ApplyTo(const Command& command, const StrongRecord& present) {
  KeyState key(ViewOf(present), {.now_ms = 100});
  absl::StatusOr<Reply> reply = Apply(command, key, Append);
  const bool writes = key.changed();
  return {std::move(reply), writes, std::move(key).ToRecord()};
}
Outcome ApplyToValue(const Command& command,
                     const std::optional<std::string>& value) {
  return ApplyTo(command, {.stamp = {}, .value = value});
}
bool IsBlind(const Command& command) {
  KeyState key = KeyState::Unknown({});
  return Apply(command, key, Append).ok() && !key.needs_value();
}

Outcome Set(Condition condition, const std::optional<std::string>& present) {
  return ApplyToValue(
      {.kind = Kind::kSet, .condition = condition, .key = "k", .value = "new"},
      present);
}

TEST(Command, SetKeepsItsCondition) {
  EXPECT_EQ(Set(Condition::kNone, "old").record.value, "new");
  EXPECT_EQ(Set(Condition::kIfAbsent, kAbsent).record.value, "new");
  EXPECT_EQ(Set(Condition::kIfPresent, "old").record.value, "new");
  for (const Outcome& refused : {Set(Condition::kIfAbsent, "old"),
                                 Set(Condition::kIfPresent, kAbsent)}) {
    EXPECT_FALSE(refused.writes);
    EXPECT_EQ(refused.reply->number, 0);
  }
}

TEST(Command, SetComparesTheWholeValue) {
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
TEST(Command, OnlyASetWithoutAConditionIsBlind) {
  Command command = {.kind = Kind::kSet, .key = "k", .value = "v"};
  EXPECT_TRUE(IsBlind(command));
  for (const Condition condition :
       {Condition::kIfAbsent, Condition::kIfPresent, Condition::kIfEqual}) {
    command.condition = condition;
    EXPECT_FALSE(IsBlind(command));
  }
}

TEST(Command, DeleteCountsKeys) {
  const Command command = {.kind = Kind::kDelete, .key = "k", .value = ""};
  EXPECT_TRUE(ApplyToValue(command, "old").writes);
  EXPECT_EQ(ApplyToValue(command, "old").record.value, std::nullopt);
  EXPECT_EQ(ApplyToValue(command, "old").reply->number, 1);
  EXPECT_FALSE(ApplyToValue(command, kAbsent).writes);
  EXPECT_EQ(ApplyToValue(command, kAbsent).reply->number, 0);
}

TEST(Command, IncrementTakesWhatRedisTakes) {
  const Command command = {.kind = Kind::kIncrement, .key = "k", .value = ""};
  EXPECT_EQ(ApplyToValue(command, kAbsent).record.value, "1");
  EXPECT_EQ(ApplyToValue(command, "-1").reply->number, 0);
  for (const char* text :
       {"", " 1", "1 ", "+1", "01", "-0", "1.0", "x", "9223372036854775808"}) {
    const Outcome outcome = ApplyToValue(command, text);
    EXPECT_FALSE(outcome.writes) << text;
    EXPECT_TRUE(absl::IsFailedPrecondition(outcome.reply.status())) << text;
  }
  EXPECT_THAT(std::string(ApplyToValue(command, "9223372036854775807")
                              .reply.status()
                              .message()),
              HasSubstr("overflow"));
}

TEST(Command, KnowsTypesAndExpiry) {
  const StrongRecord list = {{}, "1", 200, ValueType::kList};
  Command command = {.kind = Kind::kIncrement, .key = "k", .value = "v"};
  EXPECT_EQ(ApplyTo(command, {{}, "1", 200}).record,
            (StrongRecord{{}, "2", 200}));
  EXPECT_EQ(ApplyTo(command, {{}, "1", 99}).record, (StrongRecord{{}, "1"}));
  EXPECT_TRUE(
      absl::IsFailedPrecondition(ApplyTo(command, list).reply.status()));
  command.kind = Kind::kGet;
  EXPECT_EQ(*ApplyTo(command, list).reply,
            (Reply{.value = "1", .type = ValueType::kList, .expiry_ms = 200}));
  command.kind = Kind::kSet;
  EXPECT_EQ(ApplyTo(command, list).record, (StrongRecord{{}, "v"}));
  command.condition = Condition::kIfEqual;
  command.expected = "1";
  EXPECT_FALSE(ApplyTo(command, list).writes);
}

TEST(Command, ARequestChangesTheKeyOnlyInAWrite) {
  for (const Kind kind : {Kind::kRead, Kind::kWrite}) {
    const Outcome outcome =
        ApplyToValue({.kind = kind, .key = "k", .value = "b"}, "a");
    EXPECT_EQ(outcome.reply->value, "2");
    EXPECT_EQ(outcome.record.value, kind == Kind::kWrite ? "ab" : "a");
  }
}

TEST(Command, AllThatIsNewNamesItsLevel) {
  std::vector<Command> commands(8);
  commands[0].kind = Kind::kRead;
  commands[1].kind = Kind::kWrite;
  commands[2].kind = Kind::kFetch;
  commands[3].condition = Condition::kIfSame;
  commands[4].database = Database{2};
  commands[5].type = ValueType::kSet;
  commands[6].expiry_ms = 1;
  commands[7].any_replica = true;
  for (const Command& command : commands) {
    EXPECT_THAT(CheckLevel(command, kFirstLevel).ToString(),
                ContainsRegex("^FAILED_PRECONDITION: .* feature level 2"));
    EXPECT_TRUE(CheckLevel(command, kSecondLevel).ok());
  }
}

TEST(Command, ImpossibleOnesAreRefused) {
  std::vector<Command> commands(5);
  commands[0].database = Database{kDatabaseCount};
  commands[1].reserves = true;
  commands[2].condition = Condition::kIfSame;
  commands[3].condition = Condition::kIfUntouched;
  commands[3].kind = Kind::kSet;
  commands[4].database = Database::kEventual;
  commands[4].kind = Kind::kWrite;
  for (const Command& command : commands) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckForm(command, 3)));
  }
}

TEST(Command, KeysAndValuesHaveLimits) {
  const std::string key(kMaxKeyBytes, 'k');
  const std::string value(kMaxValueBytes, 'v');
  EXPECT_TRUE(CheckSize({.kind = Kind::kSet, .key = key, .value = value}).ok());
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
