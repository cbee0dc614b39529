#include "tests/src/distributed/cluster/sim/value_history.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace lissom::cluster::value_history_test {
namespace {

using Kind = ValueCall::Kind;

// A call that takes no time.
struct Step {
  int64_t at_ms;
  Kind kind;
  int64_t argument;
  std::vector<int64_t> answer;
  bool if_untouched = false;
};
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order of a row.
struct Case {
  const char* name;
  bool is_right;
  std::vector<Step> steps;
  ValueType type = ValueType::kString;
};

// Locks last for 1,000 ms, and clocks differ by 100 ms.
TEST(ValueHistory, TellsRightFromWrong) {
  const Step lock = {0, Kind::kLock, 7, {1}};
  const Step fetch = {1, Kind::kFetch, 0, {0}};
  const Step commit = {9, Kind::kSet, 8, {1}, true};
  const Case cases[] = {
      {"a lock ends a little early", true, {lock, {950, Kind::kLock, 8, {1}}}},
      {"a lock has two owners", false, {lock, {850, Kind::kLock, 8, {1}}}},
      {"a lock ends a little late", true, {lock, {1050, Kind::kRead, 0, {7}}}},
      {"a lock does not end", false, {lock, {1150, Kind::kRead, 0, {7}}}},
      {"an expired key returns",
       false,
       {lock, {950, Kind::kRead, 0, {0}}, {960, Kind::kRead, 0, {7}}}},
      {"a watched key is untouched", true, {fetch, commit}},
      {"a watched key was written and deleted",
       false,
       {fetch, {2, Kind::kSet, 5, {1}}, {3, Kind::kDelete, 0, {1}}, commit}},
      {"a list loses its order",
       false,
       {{1, Kind::kPush, 5, {1}},
        {2, Kind::kPush, 6, {2}},
        {3, Kind::kPop, 0, {6}}},
       ValueType::kList},
      {"a hash has two fields",
       true,
       {{1, Kind::kAddToField, 5, {5}}, {2, Kind::kRead, 0, {0, 5}}},
       ValueType::kHash}};
  for (const Case& each : cases) {
    ValueHistory history(each.type, 100);
    for (const Step& step : each.steps) {
      ValueCall call;
      call.kind = step.kind;
      call.argument = step.argument;
      call.ttl_ms = step.kind == Kind::kLock ? 1000 : 0;
      if (step.if_untouched) call.condition = Call::Condition::kIfUntouched;
      call.begin = 2 * step.at_ms;
      call.end = call.begin + 1;
      call.begin_ms = call.end_ms = step.at_ms;
      call.answer = step.answer;
      history.Add(std::move(call));
    }
    EXPECT_EQ(history.IsLinearizable(), each.is_right) << each.name;
  }
}

}  // namespace
}  // namespace lissom::cluster::value_history_test
