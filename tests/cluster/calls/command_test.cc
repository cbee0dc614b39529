#include "src/cluster/calls/command.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::cluster::command_test {
namespace {

using Condition = Command::Condition;
using Kind = Command::Kind;
using ::testing::HasSubstr;

const std::optional<std::string> kAbsent;

Outcome Set(Condition condition, const std::optional<std::string>& present) {
  return Apply(
      {.kind = Kind::kSet, .condition = condition, .key = "k", .value = "new"},
      present);
}

TEST(Command, SetKeepsItsCondition) {
  EXPECT_EQ(Set(Condition::kNone, "old").value, "new");
  EXPECT_EQ(Set(Condition::kIfAbsent, kAbsent).value, "new");
  EXPECT_EQ(Set(Condition::kIfPresent, "old").value, "new");
  for (const Outcome& refused : {Set(Condition::kIfAbsent, "old"),
                                 Set(Condition::kIfPresent, kAbsent)}) {
    EXPECT_FALSE(refused.writes);
    EXPECT_EQ(refused.reply->number, 0);
  }
}

TEST(Command, SetComparesTheWholeValue) {
  const auto set = [](const std::string& expected,
                      const std::optional<std::string>& present) {
    return Apply({.kind = Kind::kSet,
                  .condition = Condition::kIfEqual,
                  .key = "k",
                  .value = "new",
                  .expected = expected},
                 present);
  };
  EXPECT_EQ(set("old", "old").value, "new");
  EXPECT_EQ(set("old", "old").reply->number, 1);
  EXPECT_EQ(set("", "").value, "new");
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
  EXPECT_TRUE(Apply(command, "old").writes);
  EXPECT_EQ(Apply(command, "old").value, std::nullopt);
  EXPECT_EQ(Apply(command, "old").reply->number, 1);
  EXPECT_FALSE(Apply(command, kAbsent).writes);
  EXPECT_EQ(Apply(command, kAbsent).reply->number, 0);
}

TEST(Command, IncrementTakesWhatRedisTakes) {
  const Command command = {.kind = Kind::kIncrement, .key = "k", .value = ""};
  EXPECT_EQ(Apply(command, kAbsent).value, "1");
  EXPECT_EQ(Apply(command, "-1").reply->number, 0);
  for (const char* text :
       {"", " 1", "1 ", "+1", "01", "-0", "1.0", "x", "9223372036854775808"}) {
    const Outcome outcome = Apply(command, text);
    EXPECT_FALSE(outcome.writes) << text;
    EXPECT_TRUE(absl::IsFailedPrecondition(outcome.reply.status())) << text;
  }
  EXPECT_THAT(
      std::string(
          Apply(command, "9223372036854775807").reply.status().message()),
      HasSubstr("overflow"));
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
}  // namespace lissom::cluster::command_test
