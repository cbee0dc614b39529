// It also tests update_groups.cc.
#include "src/distributed/types/update_call.h"

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/types/update_groups.h"
#include "tests/support/manual_clock.h"

namespace lissom::commands::update_call_test {
namespace {

using cluster::Call;
using cluster::KeyState;
using cluster::Reply;
using Function = std::function<absl::Status(KeyState&)>;

absl::Status AppendPlus(KeyState& key) {
  key.Edit(key.type()) += "+";
  return absl::OkStatus();
}
absl::Status OnlyLook(KeyState& /*key*/) { return absl::OkStatus(); }

// Runs an update against a leader whose answers to conditional calls are
// `answers`, with the last one repeated: y (met), n (not met) or u (unknown).
// Each call takes a second. Returns the calls and the result.
std::string Story(const std::string& answers, const Function& function,
                  int seconds = 100,
                  const std::optional<std::string>& watch = std::nullopt) {
  const auto clock = std::make_shared<ManualClock>();
  std::string story;
  size_t answered = 0;
  int fetches = 0;
  const auto submit = [&](const Call& call, absl::Duration /*timeout*/,
                          const UpdateCall::TakeResult& take) {
    clock->Advance(absl::Seconds(1));
    if (call.kind == Call::Kind::kFetch) {
      story += call.reserves ? "reserve " : "fetch ";
      return take(Reply{.value = "v",
                        .context = std::to_string(++fetches),
                        .type = cluster::ValueType::kList,
                        .expiry_ms = 70,
                        .time_ms = 50});
    }
    if (call.kind == Call::Kind::kSet) {
      EXPECT_EQ(call.type, cluster::ValueType::kList);
      EXPECT_EQ(call.expiry_ms, 70U);
    }
    story += call.kind == Call::Kind::kSet      ? "set:" + call.value
             : call.kind == Call::Kind::kDelete ? "delete"
                                                : "check";
    story += call.condition == Call::Condition::kIfSame ? "=" : "@";
    story += call.expected + " ";
    const char answer = answers[answered];
    if (answered + 1 < answers.size()) ++answered;
    if (answer == 'u') return take(absl::UnknownError(""));
    take(answer == 'y' ? Reply{.value = "", .number = 1} : Reply());
  };
  UpdateCall::Start(
      {.call = submit,
       .compute = [](const std::function<void()>& task) { task(); },
       .clock = clock},
      {.key = "k",
       .watch = watch,
       .function = function,
       .done =
           [&](const absl::Status& status) {
             story += absl::StatusCodeToString(status.code());
           }},
      absl::Seconds(seconds));
  return story;
}

TEST(UpdateCall, WritesOnlyWhatHasChangedAndNeverAgainAfterUnknown) {
  const Function remove = [](KeyState& key) {
    if (key.now_ms() == 50) key.Delete();
    return absl::OkStatus();
  };
  const Function fail = [](KeyState& key) {
    key.Delete();
    return absl::NotFoundError("");
  };
  const Function raise = [](KeyState& /*key*/) -> absl::Status {
    throw std::runtime_error("");
  };
  int runs = 0;
  const Function give_up = [&](KeyState& key) {
    return ++runs < 4 ? AppendPlus(key) : OnlyLook(key);
  };
  const std::string conflicts = "fetch set:v+=1 fetch set:v+=2 fetch set:v+=3 ";
  const std::pair<std::string, std::string> cases[] = {
      {Story("y", AppendPlus), "fetch set:v+=1 OK"},
      {Story("y", remove), "fetch delete=1 OK"},
      {Story("y", OnlyLook), "fetch OK"},
      {Story("y", fail), "fetch NOT_FOUND"},
      {Story("y", raise), "fetch INTERNAL"},
      {Story("nu", AppendPlus), "fetch set:v+=1 fetch set:v+=2 UNKNOWN"},
      {Story("nnny", AppendPlus), conflicts + "reserve set:v+=4 OK"},
      {Story("n", give_up), conflicts + "reserve check=4 OK"},
      {Story("n", AppendPlus, 3), "fetch set:v+=1 fetch UNAVAILABLE"},
      {Story("y", AppendPlus, 0), "UNAVAILABLE"},
      {Story("n", AppendPlus, 100, "w"), "fetch set:v+@w ABORTED"},
      {Story("n", OnlyLook, 100, "w"), "fetch check@w ABORTED"},
      {Story("y", OnlyLook, 100, "w"), "fetch check@w OK"},
  };
  for (const auto& [story, expected] : cases) EXPECT_EQ(story, expected);
}

TEST(UpdateGroups, UpdatesThatWaitShareOneReadAndOneWrite) {
  const auto clock = std::make_shared<ManualClock>();
  std::deque<std::pair<Call, UpdateCall::TakeResult>> calls;
  const UpdateCall::Parts parts = {
      .call =
          [&](Call call, absl::Duration /*timeout*/,
              UpdateCall::TakeResult take) {
            calls.emplace_back(std::move(call), std::move(take));
          },
      .compute = [](const std::function<void()>& task) { task(); },
      .clock = clock};
  const auto groups = std::make_shared<UpdateGroups>();
  std::string story;
  const auto start = [&](char name) {
    const auto append = [name](KeyState& key) {
      if (name != 'j') key.Edit(key.type()) += name;
      return name == 'c' ? absl::NotFoundError("") : absl::OkStatus();
    };
    const auto done = [&story, name](const absl::Status& status) {
      story += name + (":" + absl::StatusCodeToString(status.code()) + " ");
    };
    groups->Start(parts, {.key = "k", .function = append, .done = done},
                  absl::Seconds(10));
  };
  // The key is empty at each read, and the last write ends as unknown.
  const auto answer_all = [&] {
    for (; !calls.empty(); calls.pop_front()) {
      const Call& call = calls.front().first;
      story += call.kind == Call::Kind::kFetch ? "fetch " : call.value + " ";
      absl::StatusOr<Reply> result = Reply{.number = 1};
      if (call.value == "g") result = absl::UnknownError("");
      if (call.value.starts_with("i")) result = cluster::FullDiskRefusal(1);
      calls.front().second(result);
    }
    return std::exchange(story, "");
  };
  for (const char name : {'a', 'b', 'c', 'd'}) start(name);
  EXPECT_EQ(answer_all(), "fetch a a:OK fetch bd b:OK c:NOT_FOUND d:OK ");
  for (const char name : {'e', 'f'}) start(name);
  clock->Advance(absl::Seconds(9));
  start('g');
  EXPECT_EQ(answer_all(),
            "fetch e:UNAVAILABLE f:UNAVAILABLE fetch g g:UNKNOWN ");
  for (const char name : {'h', 'i', 'j'}) start(name);
  EXPECT_EQ(answer_all(), "fetch h h:OK fetch i i:UNAVAILABLE fetch j:OK ");
}

}  // namespace
}  // namespace lissom::commands::update_call_test
