// One worker alone: messages are written by hand, and its answers compared. How
// workers work together is tested by anti_entropy_test.cc and
// tests/src/distributed/cluster/sim.
#include "src/distributed/cluster/worker/worker.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::worker_test {
namespace {

using Kind = Call::Kind;

constexpr Ballot kLow = {.epoch = 1, .round = 5, .server = 2, .start = 1};
constexpr Ballot kHigh = {.epoch = 1, .round = 9, .server = 3, .start = 1};

// A worker of one of three servers, which own all partitions together.
class WorkerTest : public testing::Test {
 protected:
  WorkerTest() {
    map_ = std::make_shared<const Map>(
        *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64}));
    partition_ = map_->PartitionOf(HashSlotOf("k"));
    const std::vector<ServerNumber>& owners =
        map_->partitions[partition_].owners();
    self_ = owners[0];
    second_ = owners[1];
    third_ = owners[2];
    Restart();
  }

  // What was committed stays.
  void Restart(bool has_links = true) {
    worker_.reset();
    store_ = std::make_unique<MapStore>(disk_);
    const WorkerOptions options = {
        .self = self_, .map = map_, .start = ++start_, .has_links = has_links};
    worker_ = std::make_unique<Worker>(*store_, options, 1);
  }

  Event EventOf(ServerNumber from, CallId call, Body body, Epoch epoch = 1) {
    return {.from = from,
            .message = {.partition = partition_,
                        .epoch = epoch,
                        .call = call,
                        .body = std::move(body)}};
  }
  // All that leaves after a turn with this one message.
  std::vector<Outgoing> Take(ServerNumber from, CallId call, Body body,
                             Epoch epoch = 1) {
    return Step({EventOf(from, call, std::move(body), epoch)});
  }
  std::vector<Outgoing> Wait(absl::Duration time) {
    now_ += time;
    return Step({});
  }
  // A client calls this server.
  std::vector<Outgoing> Submit(Kind kind,
                               absl::Duration timeout = absl::Seconds(2)) {
    return Step({EventOfCall(kind, timeout)});
  }
  Event EventOfCall(Kind kind, absl::Duration timeout = absl::Seconds(2)) {
    return EventOf(0, {0, ++calls_},
                   ClientCall{.call = {.kind = kind, .key = "k", .value = "v"},
                              .timeout = timeout});
  }
  // From now on `server` is the leader, as far as this worker knows.
  void Promote(ServerNumber server) {
    ++highest_.round;
    highest_.server = server;
    The<Done>(Take(server, {7, ++calls_}, Promise{highest_}));
  }
  // The answers of `witness` to the last probes: it does not hear the leader.
  std::vector<Event> SilenceSeenBy(ServerNumber witness) {
    std::vector<Event> answers;
    for (const Outgoing& probe : probes_) {
      if (probe.to != witness) continue;
      answers.push_back(
          EventOf(witness, probe.message.call,
                  Probed{.about = std::get<Probe>(probe.message.body).about,
                         .contact = Probed::Contact::kSilent,
                         .highest = highest_}));
      answers.back().message.sent = probe.message.sent;
    }
    return answers;
  }

  // The messages of one type.
  template <typename Type>
  static std::vector<Outgoing> Only(const std::vector<Outgoing>& all) {
    std::vector<Outgoing> found;
    for (const Outgoing& each : all) {
      if (std::holds_alternative<Type>(each.message.body))
        found.push_back(each);
    }
    return found;
  }
  // The one message of a type.
  template <typename Type>
  static Type The(const std::vector<Outgoing>& all) {
    const std::vector<Outgoing> found = Only<Type>(all);
    EXPECT_EQ(found.size(), 1u);
    return found.empty() ? Type() : std::get<Type>(found[0].message.body);
  }

  std::vector<Outgoing> Step(const std::vector<Event>& events,
                             const LinkChanges& links = {}) {
    Output output;
    worker_->Step(now_, events, links, &output);
    EXPECT_OK(store_->Commit());
    std::vector<Outgoing> all = output.requests;
    all.insert(all.end(), output.answers.begin(), output.answers.end());
    probes_ = Only<Probe>(all);
    // It begins to compare copies and to probe other servers by itself.
    std::erase_if(all, [](const Outgoing& each) {
      return std::holds_alternative<List>(each.message.body) ||
             std::holds_alternative<Probe>(each.message.body);
    });
    return all;
  }

  MapStore::Disk disk_;
  std::shared_ptr<const Map> map_;
  std::unique_ptr<MapStore> store_;
  std::unique_ptr<Worker> worker_;
  PartitionNumber partition_ = 0;
  ServerNumber self_ = 0;
  ServerNumber second_ = 0;
  ServerNumber third_ = 0;
  Time now_ = absl::Seconds(1);
  uint64_t start_ = 100;
  uint64_t calls_ = 0;
  Ballot highest_ = kHigh;
  std::vector<Outgoing> probes_;  // Those of the last step.
};

// A server forgets a nomination when it restarts, and then asks the first
// owner.
TEST_F(WorkerTest, PassesARequestForAntiEntropyOnToTheLeader) {
  Wait(absl::Seconds(1));
  Promote(second_);
  Take(third_, {7, ++calls_}, List());
  Output output;
  worker_->Step(now_ + absl::Seconds(2), {}, {}, &output);
  const std::vector<Outgoing> lists = Only<List>(output.requests);
  ASSERT_EQ(lists.size(), 1u);
  EXPECT_EQ(lists[0].to, second_);
  EXPECT_EQ(std::get<List>(lists[0].message.body).highest, highest_);
}

TEST_F(WorkerTest, AnOwnerKeepsItsPromiseAcrossARestart) {
  The<Done>(Take(second_, {7, 1}, Promise{kHigh}));
  Restart();
  const StrongRecord record = {.stamp = {kLow, 1}, .value = "v"};
  EXPECT_EQ(The<Refused>(Take(second_, {7, 2}, Write{"k", record})).promised,
            kHigh);
  EXPECT_EQ(The<Refused>(Take(second_, {7, 3}, Promise{kLow})).promised, kHigh);
  EXPECT_EQ(The<Refused>(Take(second_, {7, 4}, Read{"k", kLow})).promised,
            kHigh);
  // A read without a ballot asks for no promise.
  EXPECT_EQ(The<Found>(Take(second_, {7, 5}, Read{"k", {}})).record,
            StrongRecord());
}

TEST_F(WorkerTest, ALateCopyOfAWriteChangesNothing) {
  const StrongRecord first = {.stamp = {kLow, 1}, .value = "1"};
  const StrongRecord second = {.stamp = {kLow, 2}, .value = "2"};
  The<Done>(Take(second_, {7, 1}, Write{"k", first}));
  The<Done>(Take(second_, {7, 2}, Write{"k", second}));
  The<Done>(Take(second_, {7, 1}, Write{"k", first}));
  EXPECT_EQ(The<Found>(Take(second_, {7, 5}, Read{"k", {}})).record, second);
}

TEST_F(WorkerTest, MessagesOfAnotherEpochAreDropped) {
  EXPECT_TRUE(Take(second_, {7, 1}, Promise{kHigh}, /*epoch=*/2).empty());
  The<Refused>(Take(second_, {7, 1}, Promise{kHigh}, /*epoch=*/0));
  The<Done>(Take(second_, {7, 1}, Promise{kLow}));
}

// An owner that stored such a ballot would refuse everybody for ever.
TEST_F(WorkerTest, ABadMessageDoesNoLastingHarm) {
  Ballot other_epoch = kHigh;
  other_epoch.epoch = 2;
  Ballot no_owner = kHigh;
  no_owner.server = 4;
  Ballot absurd = kHigh;
  absurd.round = std::numeric_limits<uint64_t>::max();
  for (const Ballot& bad : {other_epoch, no_owner, absurd}) {
    const StrongRecord record = {.stamp = {bad, 1}, .value = "v"};
    const ClientCall request = {.call = {.key = "k", .value = ""},
                                .timeout = absl::Seconds(2),
                                .highest = bad};
    for (const Body& body :
         {Body(Promise{bad}), Body(Write{"k", record}), Body(Read{"k", bad}),
          Body(request), Body(Found{record, {}}), Body(Found{{}, bad}),
          Body(Refused{bad}), Body(List{.highest = bad}),
          Body(Copy{.ballot = bad, .records = {}}),
          Body(Copy{.ballot = kLow, .records = {{"k", record}}}),
          Body(Listed{.stamps = {{"k", record}}})}) {
      EXPECT_TRUE(Take(second_, {7, ++calls_}, body).empty());
    }
  }
  The<Done>(Take(second_, {7, ++calls_}, Promise{kHigh}));
}

TEST_F(WorkerTest, AKeyOfAnotherPartitionIsNotTouched) {
  const StrongRecord record = {.stamp = {kHigh, 1}, .value = "v"};
  EXPECT_TRUE(Take(second_, {7, 1}, Write{"other", record}).empty());
  EXPECT_TRUE(Take(second_, {7, 2}, Read{"other", {}}).empty());
  const Copy copy = {.ballot = kHigh, .records = {{"other", record}}};
  EXPECT_TRUE(Take(second_, {7, 3}, copy).empty());
  EXPECT_TRUE(Take(second_, {7, 4}, List{.from = "other"}).empty());
  const uint32_t other_slot = map_->FirstSlotOf(partition_ + 1);
  for (const List::Level level : {List::Level::kBuckets, List::Level::kKeys}) {
    const List list = {.level = level, .parts = {other_slot}};
    EXPECT_TRUE(Take(second_, {7, 5}, list).empty());
  }
  EXPECT_TRUE(disk_.empty());
}

TEST_F(WorkerTest, ACopyNeedsABallotThatIsNotBelowThePromise) {
  The<Done>(Take(second_, {7, 1}, Promise{kHigh}));
  const StrongRecord record = {.stamp = {kLow, 1}, .value = "v"};
  const auto copy_under = [&](const Ballot& ballot) {
    return Take(second_, {7, ++calls_},
                Copy{.ballot = ballot, .records = {{"k", record}}});
  };
  EXPECT_EQ(The<Refused>(copy_under(kLow)).promised, kHigh);
  EXPECT_EQ(The<Found>(Take(second_, {7, 5}, Read{"k", {}})).record,
            StrongRecord());
  The<Done>(copy_under(kHigh));
  EXPECT_EQ(The<Found>(Take(second_, {7, 6}, Read{"k", {}})).record, record);
}

TEST_F(WorkerTest, AServerThatWaitsForRecordsDoesNotBecomeTheLeader) {
  auto map = std::make_shared<Map>(*map_);
  map->partitions[partition_] =
      PartitionMap(/*epoch=*/1, {{.server = second_}}, /*learners=*/{self_});
  map_ = map;
  Restart();
  EXPECT_EQ(Only<ClientCall>(Submit(Kind::kSet)).size(), 1u);
  Step({}, {.broken = {second_}});
  EXPECT_TRUE(Only<Promise>(Submit(Kind::kSet)).empty());
  // Another server believes that it should be.
  const ClientCall request = {
      .call = {.kind = Kind::kIncrement, .key = "k", .value = ""},
      .timeout = absl::Seconds(2),
      .take_over = true};
  The<Refused>(Take(third_, {7, 1}, request));
}

// So a leader that was replaced learns of it, and compares nothing.
TEST_F(WorkerTest, AListIsRefusedToWhoDoesNotKnowTheHighestBallot) {
  The<Done>(Take(second_, {7, 1}, Promise{kHigh}));
  EXPECT_EQ(The<Refused>(Take(second_, {7, 2}, List{.highest = kLow})).promised,
            kHigh);
  EXPECT_TRUE(The<Listed>(Take(second_, {7, 3}, List{.highest = kHigh})).known);
}

// What they were asked before is lost with the old link.
TEST_F(WorkerTest, OwnersAreAskedAgainWhenTheirLinkOpens) {
  const std::vector<Outgoing> promises = Only<Promise>(Submit(Kind::kSet));
  ASSERT_EQ(promises.size(), 2u);
  LinkChanges links;
  links.Gain(second_);
  const std::vector<Outgoing> again = Only<Promise>(Step({}, links));
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(again[0].to, second_);
  // Who has answered is not asked again.
  const std::vector<Outgoing> writes =
      Only<Write>(Take(second_, again[0].message.call, Done()));
  EXPECT_EQ(writes.size(), 2u);
  EXPECT_EQ(Step({}, links).size(), 1u);
}

TEST_F(WorkerTest, ASetTakesOneRoundOnceTheBallotIsPromised) {
  const std::vector<Outgoing> promises = Only<Promise>(Submit(Kind::kSet));
  ASSERT_EQ(promises.size(), 2u);
  std::vector<Outgoing> writes =
      Only<Write>(Take(second_, promises[0].message.call, Done()));
  ASSERT_EQ(writes.size(), 2u);
  const ClientAnswer answer =
      The<ClientAnswer>(Take(third_, writes[0].message.call, Done()));
  EXPECT_EQ(answer.reply->number, 1);

  writes = Only<Write>(Submit(Kind::kSet));
  EXPECT_EQ(writes.size(), 2u);
}

// Copies of it would only make the link slower, and the owners look silent.
TEST_F(WorkerTest, ALargeWriteIsNotSentAgainWhileItMayBeUnderWay) {
  const CallId promise = Only<Promise>(Submit(Kind::kSet))[0].message.call;
  std::vector<Outgoing> out = Take(second_, promise, Done());
  The<ClientAnswer>(Take(second_, Only<Write>(out)[0].message.call, Done()));

  Event large = EventOfCall(Kind::kSet);
  std::get<ClientCall>(large.message.body).call.value.resize(kMaxValueBytes);
  EXPECT_EQ(Only<Write>(Step({large})).size(), 2u);
  EXPECT_TRUE(Wait(absl::Seconds(1)).empty());
  EXPECT_EQ(Only<Write>(Wait(absl::Milliseconds(101))).size(), 2u);
}

// Its own copy is that of an older write then, and must not be used (B4).
TEST_F(WorkerTest, ALeaderThatCouldNotStoreAWriteAsksTheOthersForIt) {
  const CallId promise = Only<Promise>(Submit(Kind::kSet))[0].message.call;
  std::vector<Outgoing> out = Take(second_, promise, Done());
  The<ClientAnswer>(Take(second_, Only<Write>(out)[0].message.call, Done()));

  store_->FailReads(true);
  const CallId write = Only<Write>(Submit(Kind::kSet))[0].message.call;
  EXPECT_TRUE(Take(second_, write, Done()).empty());
  The<ClientAnswer>(Take(third_, write, Done()));

  store_->FailReads(false);
  out = Submit(Kind::kDelete);
  EXPECT_EQ(Only<Read>(out).size(), 2u);
  EXPECT_TRUE(Only<Write>(out).empty());
}

// Requests leave before a turn is durable, so the leader's own promise must not
// be the one that completes the majority.
TEST_F(WorkerTest, ALeaderCountsNoPromiseOfItsOwnBeforeThatIsDurable) {
  store_->FailReads(true);
  const CallId promise = Only<Promise>(Submit(Kind::kSet))[0].message.call;
  EXPECT_TRUE(Take(second_, promise, Done()).empty());
  store_->FailReads(false);
  const std::vector<Outgoing> again = Wait(absl::Milliseconds(100));
  EXPECT_EQ(Only<Promise>(again).size(), 2u);
  EXPECT_TRUE(Only<Write>(again).empty());
  EXPECT_EQ(Only<Write>(Take(second_, promise, Done())).size(), 2u);
}

// Otherwise a client with a short timeout would stop the writes of all others.
TEST_F(WorkerTest, AnImpatientCallerDoesNotCostTheBallot) {
  const CallId promise = Only<Promise>(Submit(Kind::kSet))[0].message.call;
  std::vector<Outgoing> out = Take(second_, promise, Done());
  The<ClientAnswer>(Take(second_, Only<Write>(out)[0].message.call, Done()));

  out = Submit(Kind::kSet, /*timeout=*/absl::Milliseconds(5));
  const absl::Status status =
      The<ClientAnswer>(Wait(absl::Milliseconds(5))).reply.status();
  EXPECT_TRUE(absl::IsUnknown(status)) << status;
  Take(second_, Only<Write>(out)[0].message.call, Done());
  EXPECT_EQ(Only<Write>(Submit(Kind::kSet)).size(), 2u);
}

// Otherwise each of them would be sent again for ever while a majority is down.
TEST_F(WorkerTest, AWriteEndsSoonAfterItsCaller) {
  const CallId promise = Only<Promise>(Submit(Kind::kSet))[0].message.call;
  const std::vector<Outgoing> out = Take(second_, promise, Done());
  ASSERT_EQ(Only<Write>(out).size(), 2u);
  const absl::Status status =
      The<ClientAnswer>(Wait(absl::Seconds(2))).reply.status();
  EXPECT_TRUE(absl::IsUnknown(status)) << status;
  Wait(absl::Seconds(1));
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(Wait(absl::Seconds(1)).empty());
  }
}

// Another server takes the partition while a write is under way (B6).
class RefusedWriteTest : public WorkerTest {
 protected:
  // Returns what leaves when the worker has a ballot again, and has read the
  // key: `found` is what the second owner has now.
  std::vector<Outgoing> RefuseAndFind(Kind kind, const StrongRecord& found) {
    const CallId promise = Only<Promise>(Submit(kind))[0].message.call;
    std::vector<Outgoing> out = Take(second_, promise, Done());
    if (kind == Kind::kIncrement) {  // It reads the present value first.
      out = Take(second_, Only<Read>(out)[0].message.call, Found());
    }
    Ballot other = kHigh;
    other.server = third_;
    out = Take(third_, Only<Write>(out)[0].message.call, Refused{other});
    EXPECT_TRUE(out.empty());
    out = Wait(absl::Milliseconds(10));
    out = Take(second_, Only<Promise>(out)[0].message.call, Done());
    return Take(second_, Only<Read>(out)[0].message.call, Found{found, {}});
  }

  const StrongRecord later_ = {.stamp = {kHigh, 1}, .value = "5"};
};

TEST_F(RefusedWriteTest, IsWrittenAgainIfNothingCameBetween) {
  for (const Kind kind : {Kind::kSet, Kind::kIncrement}) {
    const std::vector<Outgoing> writes =
        Only<Write>(RefuseAndFind(kind, StrongRecord()));
    ASSERT_EQ(writes.size(), 2u);
    const ClientAnswer answer =
        The<ClientAnswer>(Take(second_, writes[0].message.call, Done()));
    EXPECT_EQ(answer.reply->number, 1);
    disk_.clear();
    Restart();
  }
}

// Usually that is its own value, which the next leader has settled.
TEST_F(RefusedWriteTest, IsWrittenAgainIfTheKeyHasItsValue) {
  const StrongRecord settled = {.stamp = {kHigh, 1}, .value = "v"};
  EXPECT_EQ(Only<Write>(RefuseAndFind(Kind::kSet, settled)).size(), 2u);
}

TEST_F(RefusedWriteTest, IsUnknownIfALaterWriteCame) {
  for (const Kind kind : {Kind::kSet, Kind::kIncrement}) {
    const std::vector<Outgoing> out = RefuseAndFind(kind, later_);
    EXPECT_TRUE(Only<Write>(out).empty());
    const absl::Status status = The<ClientAnswer>(out).reply.status();
    EXPECT_TRUE(absl::IsUnknown(status)) << status;
    disk_.clear();
    Restart();
  }
}

TEST_F(WorkerTest, AReadAnswersWhatAMajorityHoldsUnderOneStamp) {
  const StrongRecord half_written = {.stamp = {kHigh, 1}, .value = "new"};
  const StrongRecord done = {.stamp = {kLow, 1}, .value = "old"};
  The<Done>(Take(second_, {7, 1}, Write{"k", done}));
  const std::vector<Outgoing> reads = Only<Read>(Submit(Kind::kGet));
  ASSERT_EQ(reads.size(), 2u);
  const CallId call = reads[0].message.call;
  EXPECT_TRUE(Take(second_, call, Found{half_written, {}}).empty());
  EXPECT_EQ(The<ClientAnswer>(Take(third_, call, Found{done, {}})).reply->value,
            "old");
}

TEST_F(WorkerTest, ARestartedLeaderTakesANewBallot) {
  const Ballot first =
      std::get<Promise>(Only<Promise>(Submit(Kind::kSet))[0].message.body)
          .ballot;
  disk_.clear();  // As if it had been killed before the commit.
  Restart();
  const Ballot second =
      std::get<Promise>(Only<Promise>(Submit(Kind::kSet))[0].message.body)
          .ballot;
  EXPECT_NE(first, second);
}

TEST_F(WorkerTest, AWriteThatWasForwardedOnGoesToNobodyElse) {
  // The third server is the leader.
  The<Done>(Take(third_, {7, 1}, Promise{kHigh}));
  Ballot ballot = kHigh;
  ballot.server = third_;
  ballot.round = 10;
  The<Done>(Take(third_, {7, 2}, Promise{ballot}));
  const std::vector<Outgoing> forwarded = Submit(Kind::kIncrement);
  ASSERT_EQ(Only<ClientCall>(forwarded).size(), 1u);
  EXPECT_EQ(forwarded[0].to, third_);
  EXPECT_TRUE(Wait(absl::Seconds(1)).empty());
  const ClientAnswer answer = The<ClientAnswer>(Wait(absl::Seconds(1)));
  EXPECT_TRUE(absl::IsUnknown(answer.reply.status())) << answer.reply.status();
}

TEST_F(WorkerTest, ARefusedCallGoesToTheLeaderThatTheRefusalNames) {
  Ballot ballot = kHigh;
  ballot.server = third_;
  The<Done>(Take(third_, {7, 2}, Promise{ballot}));
  const std::vector<Outgoing> forwarded = Submit(Kind::kIncrement);
  ASSERT_EQ(forwarded.size(), 1u);
  ballot.server = second_;
  ballot.round += 1;
  const std::vector<Outgoing> again =
      Take(third_, forwarded[0].message.call, Refused{ballot});
  ASSERT_EQ(Only<ClientCall>(again).size(), 1u);
  EXPECT_EQ(again[0].to, second_);
}

// Its database may refuse writes, so it may never answer anything else.
TEST_F(WorkerTest, ACallThatAServerWithoutAWorkerRefusesGoesToAnother) {
  Promote(second_);
  const std::vector<Outgoing> calls = Only<ClientCall>(Submit(Kind::kSet));
  ASSERT_EQ(calls.size(), 1u);
  EXPECT_EQ(calls[0].to, second_);
  const Message refusal = Worker::RefusalWithoutWorker(calls[0].message);
  // This server is the next owner, and asks for the promises of a leader.
  Step({{.from = second_, .message = refusal}});
  EXPECT_FALSE(Only<Promise>(Step(SilenceSeenBy(third_))).empty());
}

TEST_F(WorkerTest, ACallThatCouldNotLeaveIsForwardedOnAgain) {
  Promote(third_);
  const std::vector<Outgoing> forwarded = Submit(Kind::kIncrement);
  ASSERT_EQ(Only<ClientCall>(forwarded).size(), 1u);
  const std::optional<Event> unsent =
      Worker::EventOfUnsent(self_, forwarded[0].message);
  ASSERT_TRUE(unsent.has_value());
  const std::vector<Outgoing> again = Step({*unsent});
  ASSERT_EQ(Only<ClientCall>(again).size(), 1u);
  EXPECT_EQ(again[0].to, third_);
  // Until there is a link, nothing is written.
  std::optional<Event> last = Worker::EventOfUnsent(self_, again[0].message);
  while (true) {
    now_ += absl::Milliseconds(10);
    const std::vector<Outgoing> out =
        last.has_value() ? Step({*last}) : Step({});
    last = std::nullopt;
    for (const Outgoing& each : Only<ClientCall>(out)) {
      last = Worker::EventOfUnsent(self_, each.message);
    }
    if (Only<ClientAnswer>(out).empty()) continue;
    const absl::Status status = The<ClientAnswer>(out).reply.status();
    EXPECT_TRUE(absl::IsUnavailable(status)) << status;
    break;
  }
}

TEST_F(WorkerTest, ABrokenLinkEndsWhatWasSentOnIt) {
  Promote(third_);
  ASSERT_EQ(Only<ClientCall>(Submit(Kind::kIncrement)).size(), 1u);
  const std::vector<Outgoing> out = Step({}, {.broken = {third_}});
  const absl::Status status = The<ClientAnswer>(out).reply.status();
  EXPECT_TRUE(absl::IsUnknown(status)) << status;
}

// The answer and the end of the link were noticed together.
TEST_F(WorkerTest, AnAnswerFromBeforeTheLinkBrokeCounts) {
  Promote(third_);
  const std::vector<Outgoing> forwarded = Submit(Kind::kIncrement);
  ASSERT_EQ(Only<ClientCall>(forwarded).size(), 1u);
  const ClientAnswer answer = {Reply{.number = 5}};
  const std::vector<Outgoing> out =
      Step({EventOf(third_, forwarded[0].message.call, answer)},
           {.broken = {third_}});
  EXPECT_EQ(The<ClientAnswer>(out), answer);
}

// It goes to the next owner, which is this one, and is not lost with the link.
TEST_F(WorkerTest, ANewCallDoesNotUseABrokenLink) {
  Promote(third_);
  const std::vector<Outgoing> out =
      Step({EventOfCall(Kind::kIncrement)}, {.broken = {third_}});
  EXPECT_TRUE(Only<ClientAnswer>(out).empty());
  EXPECT_TRUE(Only<ClientCall>(out).empty());
  EXPECT_EQ(Only<Promise>(Step(SilenceSeenBy(second_))).size(), 2u);
}

// A refusal names the third server, whose link breaks at the same time. The
// call has not left yet, so the next link may carry it.
TEST_F(WorkerTest, ACallThatHasNotLeftIsNotLostWithTheLink) {
  Promote(second_);
  const std::vector<Outgoing> forwarded = Submit(Kind::kIncrement);
  ASSERT_EQ(Only<ClientCall>(forwarded).size(), 1u);
  Ballot of_third = highest_;
  of_third.server = third_;
  ++of_third.round;
  const std::vector<Outgoing> out =
      Step({EventOf(second_, forwarded[0].message.call, Refused{of_third})},
           {.broken = {third_}, .opened = {third_}});
  EXPECT_TRUE(Only<ClientAnswer>(out).empty());
  ASSERT_EQ(Only<ClientCall>(out).size(), 1u);
  EXPECT_EQ(Only<ClientCall>(out)[0].to, third_);
}

// The second server has just started: its link is open, and the one to it is
// not.
TEST_F(WorkerTest, AnAnswerWaitsForALink) {
  Promote(third_);
  const ClientCall request = {
      .call = {.kind = Kind::kIncrement, .key = "k", .value = ""},
      .timeout = absl::Seconds(2)};
  EXPECT_TRUE(Step({EventOf(second_, {7, 100}, request)}, {.broken = {second_}})
                  .empty());
  EXPECT_TRUE(Wait(absl::Milliseconds(500)).empty());
  const std::vector<Outgoing> out = Step({}, {.opened = {second_}});
  The<Refused>(out);
  EXPECT_EQ(out[0].message.call, (CallId{7, 100}));
  // Nobody waits for ever.
  EXPECT_TRUE(Step({EventOf(second_, {7, 101}, request)}, {.broken = {second_}})
                  .empty());
  EXPECT_TRUE(Wait(absl::Seconds(2)).empty());
  EXPECT_TRUE(Step({}, {.opened = {second_}}).empty());
}

// This server has just started: it has a link from the second one, and none to
// it.
TEST_F(WorkerTest, AnAnswerWaitsForTheFirstLink) {
  Restart(/*has_links=*/false);
  Promote(third_);
  const ClientCall request = {
      .call = {.kind = Kind::kIncrement, .key = "k", .value = ""},
      .timeout = absl::Seconds(2)};
  EXPECT_TRUE(Take(second_, {7, 100}, request).empty());
  The<Refused>(Step({}, {.opened = {second_}}));
}

// A server refuses the links of a new one until it has the new map.
TEST_F(WorkerTest, ARefusedFirstLinkLeavesNoWriteInDoubt) {
  Restart(/*has_links=*/false);
  Promote(second_);
  EXPECT_TRUE(Only<ClientCall>(Submit(Kind::kIncrement)).empty());
  const LinkChanges second_attempt = {.broken = {second_}, .opened = {second_}};
  EXPECT_TRUE(Only<ClientAnswer>(Step({}, second_attempt)).empty());
  const std::vector<Outgoing> calls =
      Only<ClientCall>(Wait(absl::Milliseconds(25)));
  ASSERT_EQ(calls.size(), 1u);
  EXPECT_EQ(calls[0].to, second_);
}

TEST_F(WorkerTest, AWriteDoesNotWaitForALinkThatNeverOpens) {
  Restart(/*has_links=*/false);
  Promote(second_);
  Step({}, {.opened = {third_}});
  EXPECT_TRUE(Only<Promise>(Submit(Kind::kIncrement)).empty());
  // The leader stays silent, so this server replaces it. The third one agrees
  // to everything.
  std::vector<Outgoing> out = Wait(2 * Peers::kMinTimeout);
  EXPECT_FALSE(SilenceSeenBy(third_).empty());
  for (int step = 0; step < 300 && Only<ClientAnswer>(out).empty(); ++step) {
    std::vector<Event> answers = SilenceSeenBy(third_);
    for (const Outgoing& each : out) {
      if (each.to != third_) continue;
      const bool reads = std::holds_alternative<Read>(each.message.body);
      answers.push_back(EventOf(third_, each.message.call,
                                reads ? Body(Found()) : Body(Done())));
    }
    now_ += absl::Milliseconds(10);
    out = Step(answers);
    EXPECT_TRUE(Only<ClientCall>(out).empty());
  }
  const ClientAnswer answer = The<ClientAnswer>(out);
  ASSERT_OK(answer.reply);
  EXPECT_EQ(answer.reply->number, 1);
}

TEST_F(WorkerTest, ACallWithoutTimeLeftIsNotBegun) {
  const absl::Status own =
      The<ClientAnswer>(Submit(Kind::kIncrement, absl::ZeroDuration()))
          .reply.status();
  EXPECT_TRUE(absl::IsUnavailable(own)) << own;
  const ClientCall request = {
      .call = {.kind = Kind::kIncrement, .key = "k", .value = ""},
      .timeout = absl::Milliseconds(-1)};
  const std::vector<Outgoing> out = Take(second_, {7, 1}, request);
  ASSERT_EQ(out.size(), 1u);
  EXPECT_EQ(out[0].to, second_);
  const absl::Status forwarded = The<ClientAnswer>(out).reply.status();
  EXPECT_TRUE(absl::IsUnavailable(forwarded)) << forwarded;
}

TEST_F(WorkerTest, ACallThatIsForwardedOnTwiceIsDoneOnce) {
  const ClientCall request = {
      .call = {.kind = Kind::kIncrement, .key = "k", .value = ""},
      .timeout = absl::Seconds(2)};
  EXPECT_FALSE(Take(second_, {7, 1}, request).empty());
  EXPECT_TRUE(Take(second_, {7, 1}, request).empty());
}

// It asked for promises, and was killed before it had stored its own. The
// others take it for the leader, and no other may refuse to be.
TEST_F(WorkerTest, AServerThatForgotItsBallotTakesItsCallsAllTheSame) {
  Ballot of_third = kLow;
  of_third.server = third_;
  The<Done>(Take(third_, {7, 1}, Promise{of_third}));
  Ballot forgotten = kHigh;
  forgotten.server = self_;
  const ClientCall request = {
      .call = {.kind = Kind::kIncrement, .key = "k", .value = ""},
      .timeout = absl::Seconds(2),
      .highest = forgotten};
  const std::vector<Outgoing> promises =
      Only<Promise>(Take(second_, {7, 2}, request));
  ASSERT_EQ(promises.size(), 2u);
  EXPECT_GT(std::get<Promise>(promises[0].message.body).ballot, forgotten);
}

TEST_F(WorkerTest, ATooLargeKeyIsRefusedAtOnce) {
  const Call call = {.key = std::string(100'000, 'k'), .value = ""};
  const ClientCall request = {.call = call, .timeout = absl::Seconds(2)};
  const ClientAnswer answer = The<ClientAnswer>(Take(0, {0, 1}, request));
  EXPECT_TRUE(absl::IsInvalidArgument(answer.reply.status()))
      << answer.reply.status();
}

TEST_F(WorkerTest, WithoutAMajorityAWriteCertainlyDidNothing) {
  EXPECT_FALSE(Submit(Kind::kSet).empty());
  const ClientAnswer answer = The<ClientAnswer>(Wait(absl::Seconds(2)));
  EXPECT_TRUE(absl::IsUnavailable(answer.reply.status()))
      << answer.reply.status();
}

}  // namespace
}  // namespace lissom::cluster::worker_test
