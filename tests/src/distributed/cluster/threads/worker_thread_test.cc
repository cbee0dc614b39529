// The thread of one worker, with a transport and a clock that the test
// controls. This server is an owner of the key, and another one is its leader.
#include "src/distributed/cluster/threads/worker_thread.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <new>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/test_env.h"
#include "util/guarded.h"
#include "util/threads/sync_point.h"

namespace lissom::cluster::worker_thread_test {
namespace {

constexpr size_t kMebibyte = size_t{1} << 20;

// Keeps the calls that were handed on, the answers to those of others, and the
// remaining messages.
class FakeTransport final : public Transport {
 public:
  bool Send(ServerNumber to, std::vector<Message> messages) override {
    MutexLock lock(mu_);
    sending_ = true;
    changed_.SignalAll();
    while (held_) changed_.Wait(mu_);
    sending_ = false;
    if (failures_ > 0) {
      --failures_;
      return false;
    }
    for (Message& message : messages) {
      const bool is_call = std::holds_alternative<ClientCall>(message.body);
      const bool is_answer = std::holds_alternative<Refused>(message.body) ||
                             std::holds_alternative<ClientAnswer>(message.body);
      (is_call     ? calls_
       : is_answer ? answers_
                   : others_)
          .push_back({.to = to, .message = std::move(message)});
    }
    changed_.SignalAll();
    return true;
  }
  void Reconnect() override {}
  void SetServers(std::vector<Server>) override {}

  // The next Send finds no link.
  void FailOnce() {
    MutexLock lock(mu_);
    failures_ = 1;
  }
  // Send does not return before Release.
  void Hold() {
    MutexLock lock(mu_);
    held_ = true;
  }
  void AwaitSend() {
    MutexLock lock(mu_);
    while (!sending_) changed_.Wait(mu_);
  }
  void Release() {
    MutexLock lock(mu_);
    held_ = false;
    changed_.SignalAll();
  }
  Outgoing NextCall() { return TakeNext(&calls_); }
  Outgoing NextAnswer() { return TakeNext(&answers_); }
  // These two are for the remaining messages.
  template <typename Type>
  bool HasSent() {
    MutexLock lock(mu_);
    return std::any_of(others_.begin(), others_.end(), Is<Type>);
  }
  // Drops the messages before it.
  template <typename Type>
  Message NextTo(ServerNumber server) {
    while (true) {
      Outgoing next = TakeNext(&others_);
      if (next.to == server && Is<Type>(next)) return std::move(next.message);
    }
  }

 private:
  template <typename Type>
  static bool Is(const Outgoing& sent) {
    return std::holds_alternative<Type>(sent.message.body);
  }
  Outgoing TakeNext(std::deque<Outgoing>* messages) {
    MutexLock lock(mu_);
    while (messages->empty()) changed_.Wait(mu_);
    Outgoing next = std::move(messages->front());
    messages->pop_front();
    return next;
  }

  Mutex mu_;
  CondVar changed_;
  bool held_ ABSL_GUARDED_BY(mu_) = false;
  bool sending_ ABSL_GUARDED_BY(mu_) = false;
  int failures_ ABSL_GUARDED_BY(mu_) = 0;
  std::deque<Outgoing> calls_;    // Guarded by mu_, like the next two.
  std::deque<Outgoing> answers_;  // To calls of other servers.
  std::deque<Outgoing> others_;
};

class WaitingLogger final : public Logger {
 public:
  void Log(LogLevel, std::string_view line) override {
    MutexLock lock(mu_);
    if (lines_++ == 0) first_.set_value(std::string(line));
  }
  std::string First() { return first_.get_future().get(); }
  int lines() {
    MutexLock lock(mu_);
    return lines_;
  }

 private:
  Mutex mu_;
  int lines_ ABSL_GUARDED_BY(mu_) = 0;
  std::promise<std::string> first_;
};

class WorkerThreadTest : public testing::Test {
 protected:
  WorkerThreadTest() {
    db_ = OpenDatabase(files_);
    numbers_ = Numbers::Open(*db_, 1).value();
    const std::vector<ServerNumber>& owners =
        map_->partitions[partition_].owners();
    leader_ = owners[0];
    StartWorker();
  }

  static std::unique_ptr<DB> OpenDatabase(std::shared_ptr<FileSystem> files) {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::move(files);
    options.info_log = std::make_shared<NullLogger>();
    return DB::Open(options, "/db").value();
  }

  WorkerThread::Parts Parts() {
    return {.db = *db_,
            .numbers = *numbers_,
            .clock = clock_,
            .log = log_,
            .transport = transport_,
            .newest_link = newest_link_,
            .map = map_,
            .self = map_->partitions[partition_].owners()[1],
            .on_caught_up = [](const CaughtUp&) {},
            .on_newer_map =
                [this](const Output::NewerMap& newer) {
                  newer_map_.set_value(newer.version);
                }};
  }
  // Ends the earlier one.
  void StartWorker() {
    worker_ = std::make_unique<WorkerThread>(Parts(), /*seed=*/1);
    worker_->GainLink(leader_);
  }

  // The worker's thread calls `on_answer` first, if there is one.
  std::future<absl::StatusOr<Reply>> Submit(
      absl::Duration timeout, std::string value = "",
      const std::function<void()>& on_answer = nullptr,
      Call::Kind kind = Call::Kind::kSet) {
    auto promise = std::make_shared<std::promise<absl::StatusOr<Reply>>>();
    worker_->Submit(partition_,
                    {.kind = kind, .key = "k", .value = std::move(value)},
                    timeout, [promise, on_answer](absl::StatusOr<Reply> reply) {
                      if (on_answer != nullptr) on_answer();
                      promise->set_value(std::move(reply));
                    });
    return promise->get_future();
  }
  void Receive(CallId call, Body body) {
    worker_->Receive(leader_, newest_link_,
                     {{.partition = partition_,
                       .epoch = map_->partitions[partition_].epoch(),
                       .call = call,
                       .body = std::move(body)}});
  }
  // The worker is in the midst of a turn until Release.
  void KeepBusy() {
    transport_.Hold();
    Submit(absl::Hours(1));
    transport_.AwaitSend();
  }

  const std::shared_ptr<const Map> map_ = std::make_shared<const Map>(
      *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64}));
  const PartitionNumber partition_ = map_->PartitionOf(HashSlotOf("k"));
  ServerNumber leader_ = 0;
  ManualClock clock_;
  WaitingLogger log_;
  FakeTransport transport_;
  std::atomic<uint64_t> newest_link_{1};
  std::promise<uint64_t> newer_map_;  // The worker has heard of it.
  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  std::unique_ptr<DB> db_;
  std::unique_ptr<Numbers> numbers_;
  std::unique_ptr<WorkerThread> worker_;  // Ends first.
};

TEST_F(WorkerThreadTest, ACallThatFindsNoLinkIsForwardedOnAgain) {
  transport_.FailOnce();
  std::future<absl::StatusOr<Reply>> reply = Submit(absl::Seconds(2));
  const Outgoing call = transport_.NextCall();
  EXPECT_EQ(call.to, leader_);
  Receive(call.message.call, ClientAnswer{Reply{.number = 1}});
  EXPECT_EQ(reply.get()->number, 1);
}

TEST_F(WorkerThreadTest, TimeoutBeginsWhenTheCallArrives) {
  KeepBusy();
  std::future<absl::StatusOr<Reply>> late = Submit(absl::Seconds(1));
  std::future<absl::StatusOr<Reply>> patient = Submit(absl::Seconds(4));
  clock_.Advance(absl::Seconds(2));
  Receive({1, 1}, Done());  // Otherwise the leader would count as silent.
  transport_.Release();
  const absl::Status status = late.get().status();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  transport_.NextCall();  // The one that kept the worker busy.
  const Message message = transport_.NextCall().message;
  EXPECT_LE(std::get<ClientCall>(message.body).timeout, absl::Seconds(2));
  Receive(message.call, ClientAnswer{Reply{.number = 1}});
  EXPECT_EQ(patient.get()->number, 1);
}

// Otherwise the call would end as "unknown". A turn takes fewer events.
TEST_F(WorkerThreadTest, WhatCameBeforeALinkBrokeIsTakenFirst) {
  std::future<absl::StatusOr<Reply>> reply = Submit(absl::Hours(1));
  const CallId call = transport_.NextCall().message.call;
  KeepBusy();
  for (int i = 0; i < 300; ++i) Receive({1, 1}, Done());
  Receive(call, ClientAnswer{Reply{.number = 1}});
  worker_->LoseLink(leader_);
  transport_.Release();
  const absl::StatusOr<Reply> answer = reply.get();
  ASSERT_OK(answer);
  EXPECT_EQ(answer->number, 1);
}

TEST_F(WorkerThreadTest, ReadsEndWithTheFailureOfTheServer) {
  std::future<absl::StatusOr<Reply>> read =
      Submit(absl::Hours(1), "", nullptr, Call::Kind::kGet);
  worker_->Fail(absl::DataLossError("an old copy"));
  EXPECT_EQ(read.get().status(), absl::DataLossError("an old copy"));
  EXPECT_TRUE(absl::IsDataLoss(Submit(absl::Hours(1)).get().status()));
}

TEST_F(WorkerThreadTest, SaysThatARecordCannotBeRead) {
  ASSERT_OK(db_->Put({}, RecordKey("k"), "damaged"));
  const List list = {.level = List::Level::kRecords,
                     .parts = {HashSlotOf("k")}};
  Receive({1, 1}, list);
  Receive({1, 2}, list);
  EXPECT_NE(log_.First().find("other servers cannot get copies of all keys"),
            std::string::npos);
  worker_->Stop();
  EXPECT_EQ(log_.lines(), 1);
}

TEST_F(WorkerThreadTest, AMessageOfANewerMapWaitsForIt) {
  auto next = std::make_shared<Map>(*map_);
  next->version = 2;
  next->partitions[partition_] =
      PartitionMap(/*epoch=*/2, map_->partitions[partition_].replicas());
  const CallId id = {1, 1};
  worker_->Receive(
      leader_, newest_link_,
      {{.partition = partition_,
        .epoch = 2,
        .call = id,
        .body = ClientCall{
            .call = {.kind = Call::Kind::kGet, .key = "k", .value = {}},
            .timeout = absl::Hours(1)}}});
  EXPECT_EQ(newer_map_.get_future().get(), 2u);
  worker_->Adopt(next);
  EXPECT_EQ(transport_.NextAnswer().message.call, id);
}

TEST_F(WorkerThreadTest, AServerThatStartsWithAFullDiskForwardsCalls) {
  worker_.reset();
  numbers_.reset();
  db_.reset();
  const auto faulty = std::make_shared<FaultInjectionFileSystem>(files_);
  db_ = OpenDatabase(faulty);
  numbers_ = Numbers::Open(*db_, 1).value();
  faulty->Arm({.op = FileOp::kAppend, .sticky = true});
  StartWorker();
  log_.First();    // The worker has ended.
  ++newest_link_;  // The links open again.
  std::future<absl::StatusOr<Reply>> reply = Submit(absl::Hours(1));
  Receive(transport_.NextCall().message.call, ClientAnswer{Reply{.number = 1}});
  EXPECT_EQ(reply.get()->number, 1);
}

// --- Answers and the sync ----------------------------------------------------

#ifdef LISSOM_CHECKS

template <typename Value>
bool IsReady(const std::future<Value>& future) {
  return future.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

// Takes the result of one call of CallAll.
class OneResult final : public ResultSink {
 public:
  void Take(std::vector<TaggedResult> results) override {
    reply_.set_value(std::move(results[0].reply));
  }
  std::future<absl::StatusOr<Reply>> reply() { return reply_.get_future(); }

 private:
  std::promise<absl::StatusOr<Reply>> reply_;
};

// What AnswerBeforeSync lets leave while the sync of a turn is held, and what
// it does not.
class AnswerBeforeSyncTest : public WorkerThreadTest {
 protected:
  using Future = std::future<absl::StatusOr<Reply>>;

  void TearDown() override {
    EndSync();
    worker_.reset();
    SyncPoints::ClearAll();
  }

  void Restart(WorkerThread::Parts parts) {
    worker_.reset();
    worker_ = std::make_unique<WorkerThread>(std::move(parts), /*seed=*/1);
  }
  // All that `send` gives the worker is in one turn, because it runs at the end
  // of the turn before.
  void InOneTurn(const std::function<void()>& send) {
    Submit(absl::ZeroDuration(), "", send).wait();
  }
  // The same. Returns when the sync of that turn has begun. It lasts until
  // EndSync.
  void HoldSyncOf(const std::function<void()>& send) {
    InOneTurn([this, &send] {
      SyncPoints::Set("WritePath:BeforeSync", [this] {
        MutexLock lock(mu_);
        syncs_ = true;
        changed_.SignalAll();
        while (!may_end_) changed_.Wait(mu_);
      });
      send();
    });
    MutexLock lock(mu_);
    while (!syncs_) changed_.Wait(mu_);
  }
  void EndSync() {
    MutexLock lock(mu_);
    may_end_ = true;
    changed_.SignalAll();
  }

  Future CallInOrder(Call::Kind kind, std::string value = "") {
    const auto sink = std::make_shared<OneResult>();
    Future reply = sink->reply();
    worker_->CallAll(
        {{.tag = {},
          .call = {.kind = kind, .key = "k", .value = std::move(value)},
          .timeout = absl::Hours(1),
          .alone = true}},
        sink);
    return reply;
  }
  // The leader sends a write, and then its answer to a forwarded call.
  void ReceiveWriteAndAnswer(CallId forwarded) {
    const Ballot ballot = {.epoch = map_->partitions[partition_].epoch(),
                           .round = 1,
                           .server = leader_,
                           .start = 1};
    Receive({1, 1},
            Write{.key = "k", .record = {.stamp = {ballot, 1}, .value = "v"}});
    Receive(forwarded, ClientAnswer{Reply{.number = 1}});
  }
  // Checks that a turn which also has `change` answers nothing early.
  void ExpectNoEarlyAnswerWith(const std::function<void()>& change) {
    Future reply = Submit(absl::Hours(1));
    const CallId call = transport_.NextCall().message.call;
    HoldSyncOf([&] {
      ReceiveWriteAndAnswer(call);
      change();
    });
    EXPECT_FALSE(IsReady(reply));
    EndSync();
    EXPECT_EQ(reply.get()->number, 1);
  }

 private:
  Mutex mu_;
  CondVar changed_;
  bool syncs_ ABSL_GUARDED_BY(mu_) = false;
  bool may_end_ ABSL_GUARDED_BY(mu_) = false;
};

// The leader has made the result durable, so it need not wait for this server.
TEST_F(AnswerBeforeSyncTest, AResultLeavesButNoAcknowledgementAndNoRead) {
  Future reply = Submit(absl::Hours(1));
  const CallId call = transport_.NextCall().message.call;
  HoldSyncOf([&] {
    ReceiveWriteAndAnswer(call);
    Receive({1, 2}, Read{.key = "k", .ballot = {}});
  });
  EXPECT_TRUE(IsReady(reply));
  ASSERT_FALSE(transport_.HasSent<Done>());
  ASSERT_FALSE(transport_.HasSent<Found>());
  EndSync();
  EXPECT_EQ(transport_.NextTo<Done>(leader_).call, (CallId{1, 1}));
  const Message found = transport_.NextTo<Found>(leader_);
  EXPECT_EQ(std::get<Found>(found.body).record.value, "v");
}

// This server leads. When its first write is done it stores the second one.
TEST_F(AnswerBeforeSyncTest, NothingLeavesIfAResultHasStoredSomething) {
  WorkerThread::Parts parts = Parts();
  std::swap(parts.self, leader_);  // Receive now speaks for the second owner.
  Restart(std::move(parts));
  worker_->GainLink(leader_);
  Future first = Submit(absl::Hours(1), "first");
  Receive(transport_.NextTo<Promise>(leader_).call, Done());
  const CallId write = transport_.NextTo<Write>(leader_).call;
  Future second = Submit(absl::Hours(1), "second");
  HoldSyncOf([&] { Receive(write, Done()); });
  EXPECT_FALSE(IsReady(first));
  EXPECT_FALSE(IsReady(second));
  EndSync();
  EXPECT_OK(first.get());
  Receive(transport_.NextTo<Write>(leader_).call, Done());
  EXPECT_OK(second.get());
}

TEST_F(AnswerBeforeSyncTest, NothingLeavesInATurnWithANewMap) {
  auto next = std::make_shared<Map>(*map_);
  ++next->version;
  ExpectNoEarlyAnswerWith([&] { worker_->Adopt(next); });
}

TEST_F(AnswerBeforeSyncTest, NothingLeavesInATurnWithAChangedLink) {
  const ServerNumber third = map_->partitions[partition_].owners()[2];
  ExpectNoEarlyAnswerWith([&] { worker_->GainLink(third); });
}

// Only OrderedCalls knows who waits for it.
TEST_F(AnswerBeforeSyncTest, TheResultOfAnOrderedCallIsNotLost) {
  Future reply = CallInOrder(Call::Kind::kSet);
  const CallId call = transport_.NextCall().message.call;
  HoldSyncOf([&] { ReceiveWriteAndAnswer(call); });
  EXPECT_FALSE(IsReady(reply));
  EndSync();
  InOneTurn([] {});
  ASSERT_TRUE(IsReady(reply));
  EXPECT_EQ(reply.get()->number, 1);
}

// There is no wait to save, so the answers of a turn leave together.
TEST_F(AnswerBeforeSyncTest, WithoutSyncsNothingLeavesBeforeTheCommit) {
  WorkerThread::Parts parts = Parts();
  parts.sync = false;
  Restart(std::move(parts));
  worker_->GainLink(leader_);
  absl::Status stored;
  Future reply = Submit(absl::Hours(1), "", [this, &stored] {
    std::string record;
    stored = db_->Get({}, RecordKey("k"), &record);
  });
  const CallId call = transport_.NextCall().message.call;
  InOneTurn([&] { ReceiveWriteAndAnswer(call); });
  reply.wait();
  EXPECT_EQ(stored, absl::OkStatus());
}

// Both usual and ordered calls end in the turn in which they begin.
TEST_F(AnswerBeforeSyncTest, ASingleServerAnswersNoWriteAndNoReadOfIt) {
  WorkerThread::Parts parts = Parts();
  parts.map = std::make_shared<const Map>(
      *FixedMap({.addresses = {"a"}, .copies = 1, .partitions = 64}));
  parts.self = 1;
  Restart(std::move(parts));
  ASSERT_OK(Submit(absl::Hours(1), "old").get());
  std::vector<Future> replies;
  HoldSyncOf([&] {
    replies.push_back(Submit(absl::Hours(1), "usual"));
    replies.push_back(Submit(absl::Hours(1), "", nullptr, Call::Kind::kGet));
    replies.push_back(CallInOrder(Call::Kind::kSet, "ordered"));
    replies.push_back(CallInOrder(Call::Kind::kGet));
  });
  for (const Future& reply : replies) EXPECT_FALSE(IsReady(reply));
  EndSync();
  EXPECT_OK(replies[0].get());
  EXPECT_EQ(replies[1].get()->value, "usual");
  EXPECT_OK(replies[2].get());
  EXPECT_EQ(replies[3].get()->value, "ordered");
}

#endif  // LISSOM_CHECKS

// --- A disk that hangs -------------------------------------------------------

class HangingDiskTest : public WorkerThreadTest {
 protected:
  ~HangingDiskTest() override { EndWorker(); }

  // Starts a worker that is in the midst of a turn, and does not end it.
  void StartBusyWorker() {
    EndWorker();
    const std::shared_ptr<Clock> clock(&clock_, [](Clock*) {});
    health_ = std::make_unique<HealthChecks>(
        clock, clock, [] {}, Rule::kNone);
    WorkerThread::Parts parts = Parts();
    health_->Adopt(map_, parts.self);
    health_->SetLinked(leader_, true);
    health_->Take(leader_, {.kind = HealthCheck::Kind::kAnswer,
                            .asked = clock_.Monotonic(),
                            .clock_asked = clock_.Monotonic(),
                            .wall_ms = absl::ToUnixMillis(clock_.Now())});
    bypass_ = std::make_unique<Bypass>(Bypass::Parts{.health = *health_,
                                                     .transport = transport_,
                                                     .self = parts.self,
                                                     .start = 1,
                                                     .wake = [] {}},
                                       map_);
    parts.health = health_.get();
    parts.bypass = bypass_.get();
    worker_ = std::make_unique<WorkerThread>(std::move(parts), /*seed=*/1);
    worker_->GainLink(leader_);
    KeepBusy();
  }
  void NoticeHang() {
    health_->NewStopwatch().Start();
    while (health_->slowness() != Slowness::kDiskHangs) {
      clock_.Advance(SlownessCheck::kInterval);
      health_->Step();
    }
  }
  void EndWorker() {
    transport_.Release();
    worker_.reset();
  }

  std::unique_ptr<HealthChecks> health_;
  std::unique_ptr<Bypass> bypass_;
};

// Each allocation of the first rescue fails in turn.
TEST_F(HangingDiskTest, EachRescuedCallEndsOnceEvenWithoutMemory) {
  for (long n = 0;; ++n) {
    StartBusyWorker();
    int answers = 0;
    auto late = Submit(absl::Seconds(1), "", [&answers] { ++answers; });
    auto patient = Submit(absl::Hours(1), "", [&answers] { ++answers; });
    NoticeHang();
    const bool has_failed = WithFailingAllocation(
        n, [this] { Quietly([this] { worker_->RescueCalls(); }); });
    worker_->RescueCalls();
    EXPECT_EQ(answers, bypass_->idle() ? 2 : 1) << n;
    EXPECT_TRUE(has_failed || !bypass_->idle());
    bypass_->End();
    EndWorker();
    ASSERT_EQ(answers, 2) << n;
    EXPECT_TRUE(absl::IsUnavailable(late.get().status())) << n;
    if (!has_failed) break;
  }
}

TEST_F(HangingDiskTest, ABypassThatRetiresKeepsItsCallsAndTakesNoNewOne) {
  StartBusyWorker();
  NoticeHang();
  auto earlier = Submit(absl::Hours(1));
  bypass_->Retire();
  worker_->Retire();
  EXPECT_TRUE(absl::IsCancelled(Submit(absl::Hours(1)).get().status()));
  EXPECT_FALSE(bypass_->idle());

  transport_.Release();
  bypass_->SetLinked(leader_, true);
  bypass_->Step();
  Message call = transport_.NextCall().message;
  while (!IsOfBypass(call.call)) call = transport_.NextCall().message;
  call.body = ClientAnswer{Reply{.number = 1}};
  bypass_->Receive(leader_, std::move(call));
  bypass_->Step();
  EXPECT_TRUE(bypass_->idle());
  EXPECT_EQ(earlier.get()->number, 1);
}

// --- Without memory ----------------------------------------------------------

TEST_F(WorkerThreadTest, AnAnswerNeedsNoMemory) {
  std::future<absl::StatusOr<Reply>> first =
      Submit(absl::Hours(1), "", [] { t_allocations_left = 0; });
  const CallId first_call = transport_.NextCall().message.call;
  std::future<absl::StatusOr<Reply>> second = Submit(absl::Hours(1));
  const CallId second_call = transport_.NextCall().message.call;
  KeepBusy();
  const std::string value(100, 'v');
  Receive(first_call, ClientAnswer{Reply{.number = 1}});
  Receive(second_call, ClientAnswer{Reply{.value = value}});
  transport_.Release();
  EXPECT_EQ(first.get()->number, 1);
  EXPECT_EQ(second.get()->value, value);
}

// Each allocation of the thread fails in turn, from the end of one call on.
TEST_F(WorkerThreadTest, WithoutMemoryCallsStillEnd) {
  for (long n = 0; n < 40; ++n) {
    StartWorker();
    Submit(absl::ZeroDuration(), "", [n] { t_allocations_left = n; }).wait();
    EXPECT_THAT(Submit(absl::ZeroDuration()).get().status().code(),
                ::testing::AnyOf(absl::StatusCode::kUnavailable,
                                 absl::StatusCode::kUnknown,
                                 absl::StatusCode::kResourceExhausted))
        << n;
  }
}

TEST_F(WorkerThreadTest, ACallbackThatThrowsKeepsNobodyWaiting) {
  Submit(absl::Hours(1), "", [] { throw std::bad_alloc(); });
  std::future<absl::StatusOr<Reply>> other = Submit(absl::Hours(1));
  worker_->Stop();
  EXPECT_THAT(other.get().status().code(),
              ::testing::AnyOf(absl::StatusCode::kUnknown,
                               absl::StatusCode::kCancelled));
}

// Answers with values, errors and questions fill it to a little less than its
// 64 MiB.
TEST_F(WorkerThreadTest, TheInboxHasALimitForAllKindsOfMessages) {
  KeepBusy();
  const std::string large(16 * kMebibyte, 'x');
  Receive({1, 1}, ClientAnswer{Reply{.value = large}});
  Receive({1, 2}, ClientAnswer{Reply{.value = large}});
  Receive({1, 3}, ClientAnswer{absl::UnknownError(large)});
  for (int i = 0; i < 15 * 16; ++i) {
    Receive({1, 4}, Read{.key = std::string(kMaxKeyBytes, 'k'), .ballot = {}});
  }
  const std::string value(2 * kMebibyte, 'v');
  std::future<absl::StatusOr<Reply>> reply = Submit(absl::Seconds(2), value);
  const auto refused = reply.wait_for(std::chrono::seconds(0));
  transport_.Release();
  ASSERT_EQ(refused, std::future_status::ready) << "the call was taken";
  EXPECT_TRUE(absl::IsUnavailable(reply.get().status()));
}

}  // namespace
}  // namespace lissom::cluster::worker_thread_test
