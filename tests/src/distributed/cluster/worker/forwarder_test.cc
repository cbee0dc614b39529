// What a forwarder does with the refusals of full disks. The simulator tests
// the rest.
#include "src/distributed/cluster/worker/forwarder.h"

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster::forwarder_test {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(2);

struct Outcome {
  absl::Status status;
  Time time;
  int writes = 0;
};

// Forwards a put to servers that answer with `refusal` until `space_comes`.
Outcome ForwardPut(const absl::Status& refusal, Time space_comes) {
  const auto map = std::make_shared<Map>(
      *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64}));
  const Call put = {.kind = Call::Kind::kSet, .key = "k", .value = "v"};
  Forwarder forwarder(1, map, CallId());
  LinkChanges links = {.opened = {2, 3}};
  std::vector<Event> events = {
      {.from = 0,
       .message = {.partition = map->PartitionOf(put.slot()),
                   .call = {.number = 1},
                   .body = ClientCall{.call = put, .timeout = kTimeout}}}};
  int writes = 0;
  for (Time now; now <= kTimeout; now += absl::Milliseconds(10)) {
    Output output;
    forwarder.Step(now, std::exchange(events, {}), std::exchange(links, {}),
                   &output);
    if (!output.answers.empty()) {
      const auto& body = output.answers[0].message.body;
      return {std::get<ClientAnswer>(body).reply.status(), now, writes};
    }
    for (const Outgoing& request : output.requests) {
      const bool has_space = now >= space_comes;
      if (has_space) ++writes;
      Message answer = request.message;
      answer.epoch = 1;
      answer.body = has_space ? ClientAnswer{Reply()} : ClientAnswer{refusal};
      events.push_back({.from = request.to, .message = std::move(answer)});
    }
  }
  return {absl::InternalError("the put has not ended"), kTimeout, writes};
}

TEST(Forwarder, APutIsWrittenOnceIfSpaceComesBeforeItsTimeout) {
  const Outcome outcome = ForwardPut(FullDiskRefusal(2, /*expects_space=*/true),
                                     absl::Milliseconds(1500));
  EXPECT_EQ(outcome.status, absl::OkStatus());
  EXPECT_EQ(outcome.writes, 1);
}

TEST(Forwarder, APutGetsTheRefusalIfSpaceComesTooLate) {
  const absl::Status refusal = FullDiskRefusal(2, /*expects_space=*/true);
  const Outcome outcome = ForwardPut(refusal, kTimeout);
  EXPECT_EQ(outcome.status, refusal);
  EXPECT_GT(outcome.time, absl::Milliseconds(1500));
  EXPECT_EQ(outcome.writes, 0);
}

TEST(Forwarder, APutDoesNotWaitForADiskThatStaysFull) {
  const Outcome outcome = ForwardPut(FullDiskRefusal(2), kTimeout);
  EXPECT_EQ(outcome.status, FullDiskRefusal(2));
  EXPECT_LT(outcome.time, kSpaceRetryWait);
}

}  // namespace
}  // namespace lissom::cluster::forwarder_test
