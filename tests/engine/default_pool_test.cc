// Databases share the default pool, and do not hold each other up in it. Builds
// with checks size it as for two processors.
#include "lissom/default_pool.h"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/scheduling.h"
#include "tests/support/test_env.h"
#include "util/os/default_pool.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom::default_pool_test {
namespace {

#ifdef LISSOM_CHECKS

using Priority = Executor::Priority;

// A number for which threads can wait, unseen by the pool.
class Number {
 public:
  int Add(int more = 1) {
    MutexLock lock(mu_);
    changed_.SignalAll();
    return value_ += more;
  }
  int value() { return Add(0); }
  void AwaitAtLeast(int min) {
    MutexLock lock(mu_);
    while (value_ < min) changed_.Wait(mu_);
  }
  void AwaitAtMost(int max) {
    MutexLock lock(mu_);
    while (value_ > max) changed_.Wait(mu_);
  }

 private:
  Mutex mu_;
  CondVar changed_;
  int value_ ABSL_GUARDED_BY(mu_) = 0;
};

struct Blocker {
  void Block() {
    begun.Add();
    released.AwaitAtLeast(1);
  }
  Number begun;
  Number released;
};

// Calls `on_create` in each compaction, and `on_value` for each of its values.
struct CallingFilters final : CompactionFilterFactory {
  struct Calling final : CompactionFilter {
    explicit Calling(std::function<void()> given) : call(std::move(given)) {}
    Decision Filter(std::string_view, std::string_view, std::string*) override {
      call();
      return Decision::kKeep;
    }
    const std::function<void()> call;
  };

  explicit CallingFilters(
      std::function<void()> create, std::function<void()> value = [] {})
      : on_create(std::move(create)), on_value(std::move(value)) {}
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    on_create();
    return std::make_unique<Calling>(on_value);
  }
  const std::function<void()> on_create;
  const std::function<void()> on_value;
};

// Never grants a request of one kind.
struct ClosedLimiter final : RateLimiter {
  explicit ClosedLimiter(IoContext::Priority kind) : closed_for(kind) {}
  uint64_t MostBytes() const override { return 1 << 20; }
  bool Request(uint64_t, IoContext::Priority kind, Waiter& waiter) override {
    if (kind != closed_for) return true;
    waiting.Add();
    while (waiter.WaitFor(absl::Hours(1))) {
    }
    return false;
  }
  const IoContext::Priority closed_for;
  Number waiting;
  Number compactions;  // Those that have got their memory. See Limited.
};

struct AfterFlush final : EventListener {
  void OnFlushCompleted(const FlushEvent&) override { action(); }
  std::function<void()> action;
};

class DefaultPoolTest : public ::testing::Test {
 protected:
  DefaultPoolTest() {
    plain_.create_if_missing = true;
    plain_.info_log = std::make_shared<NullLogger>();
    plain_.resources = *ResourceManager::Create(size_t{256} << 20);
    plain_.write_buffer_size = size_t{64} << 10;
    plain_.level0_file_num_compaction_trigger = 2;
    blocked_ = plain_;
    // Its compactions block outside of the filter, as they do on a slow disk.
    static thread_local bool blocks = false;
    blocked_.compaction_filter_factory =
        std::make_shared<CallingFilters>([] { blocks = true; });
    SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [this] {
      if (std::exchange(blocks, false)) blocker_.Block();
    });
    SyncPoints::Set("ThreadPool:StartThread", [this] {
      if (const int now = threads_.Add(); now > max_threads_)
        max_threads_ = now;
    });
    SyncPoints::Set("ThreadPool:EndThread", [this] { threads_.Add(-1); });
  }
  ~DefaultPoolTest() override {
    blocker_.released.Add();
    dbs_.clear();
    threads_.AwaitAtMost(0);
    SyncPoints::ClearAll();
    EXPECT_OK(SetDefaultPoolThreads(Priority::kLow, 0));
  }

  static void AddTable(DB& db, bool wait = true) {
    ASSERT_OK(db.Put({}, "key", "value"));
    ASSERT_OK(db.Flush({.wait = wait}));
  }
  // With two tables a compaction is due.
  DB& Open(Options options, int tables = 2) {
    options.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    DB& db = *dbs_.emplace_back(OpenDb(options));
    for (int i = 0; i < tables; ++i) AddTable(db);
    return db;
  }
  static void ExpectCompacts(DB& db) {
    EXPECT_OK(db.WaitForIdle());
    EXPECT_EQ(db.GetMetrics().levels[0].tables, 0u);
  }

  static Options Limited(Options options,
                         const std::shared_ptr<ClosedLimiter>& limiter) {
    options.rate_limiter = limiter;
    options.compaction_filter_factory = std::make_shared<CallingFilters>(
        [limiter] { limiter->compactions.Add(); });
    return options;
  }

  Blocker blocker_;
  Options plain_;
  Options blocked_;
  Number threads_;
  std::atomic<int> max_threads_{0};
  std::vector<std::unique_ptr<DB>> dbs_;
};

TEST_F(DefaultPoolTest, MoreDatabasesHaveNoMoreThreads) {
  for (const size_t count : {size_t{30}, size_t{300}}) {
    while (dbs_.size() < count) Open(plain_);
    for (const auto& db : dbs_) ExpectCompacts(*db);
    EXPECT_LE(max_threads_, 6) << count;
  }
}

TEST_F(DefaultPoolTest, TheLastUserJoinsTheThreads) {
  auto first = JoinDefaultPool(2, {});
  auto last = JoinDefaultPool(2, {});
  first->Schedule(Priority::kLow, [] {});
  first.reset();
  EXPECT_EQ(threads_.value(), 1);
  last.reset();
  EXPECT_EQ(threads_.value(), 0);
}

TEST_F(DefaultPoolTest, ATimerRunsWhileTheOnlyThreadIsBlocked) {
  Number step;
  const auto blocked = JoinDefaultPool(2, {});
  const auto other = JoinDefaultPool(2, {});
  blocked->Schedule(Priority::kHigh, [&] {
    step.Add();
    step.AwaitAtLeast(2);
  });
  step.AwaitAtLeast(1);
  other->ScheduleAfter(absl::Milliseconds(1), Priority::kHigh,
                       [&] { step.Add(); });
  step.AwaitAtLeast(2);
}

TEST_F(DefaultPoolTest, OneDatabaseCannotTakeAllThreads) {
  const auto large = JoinDefaultPool(16, {});
  for (int i = 0; i < 40; ++i) {
    large->Schedule(i % 2 == 0 ? Priority::kLow : Priority::kHigh,
                    [this] { blocker_.Block(); });
  }
  blocker_.begun.AwaitAtLeast(16);
  ExpectCompacts(Open(plain_));
  EXPECT_EQ(blocker_.begun.value(), 16);
  blocker_.released.Add();
  threads_.AwaitAtMost(3);  // One of each kind stays.
}

TEST_F(DefaultPoolTest, FlushesListenersAndCloseWaitForNoOtherCompaction) {
  Open(blocked_);
  Open(blocked_);
  blocker_.begun.AwaitAtLeast(2);
  Number events;
  const auto listener = std::make_shared<AfterFlush>();
  listener->action = [&events] { events.Add(); };
  plain_.listeners = {listener};
  DB& db = Open(plain_);
  events.AwaitAtLeast(2);
  EXPECT_EQ(db.GetMetrics().levels[0].tables, 2u);
  EXPECT_OK(db.Close());
  dbs_.pop_back();
}

TEST_F(DefaultPoolTest, APausedDatabaseIsIdleWhileOthersCompact) {
  Open(blocked_);
  Open(blocked_);
  blocker_.begun.AwaitAtLeast(2);
  DB& db = Open(plain_, /*tables=*/3);
  EXPECT_TRUE(db.GetMetrics().compaction_pending);
  ASSERT_OK(db.SetOptions({{"disable_auto_compactions", "true"}}));
  EXPECT_OK(db.WaitForIdle());
  EXPECT_FALSE(db.GetMetrics().compaction_pending);
  ASSERT_OK(db.SetOptions({{"disable_auto_compactions", "false"}}));
  blocker_.released.Add();
  ExpectCompacts(db);
}

TEST_F(DefaultPoolTest, AProgramSetsTheThreadsWhileDatabasesAreOpen) {
  EXPECT_TRUE(
      absl::IsInvalidArgument(SetDefaultPoolThreads(Priority::kLow, -1)));
  for (const int threads : {1, 5}) {
    ASSERT_OK(SetDefaultPoolThreads(Priority::kLow, threads));
    blocker_.begun.AwaitAtLeast(dbs_.empty() ? 0 : threads);
    for (int i = 0; i < 8; ++i) Open(blocked_);
    blocker_.begun.AwaitAtLeast(threads);
    EXPECT_EQ(blocker_.begun.value(), threads);
  }
}

TEST_F(DefaultPoolTest, JobsThatWaitForTheirOwnLimitersHoldNobodyUp) {
  for (int i = 0; i < 10; ++i) {
    const auto limiter = std::make_shared<ClosedLimiter>(
        i % 2 == 0 ? IoContext::Priority::kFlush
                   : IoContext::Priority::kCompaction);
    Options options = plain_;
    options.rate_limiter = limiter;
    AddTable(Open(options, i % 2), /*wait=*/false);
    limiter->waiting.AwaitAtLeast(1);
  }
  ExpectCompacts(Open(plain_));
}

TEST_F(DefaultPoolTest, DatabasesWithOneLimiterDoNotNeedAThreadEach) {
  const auto limiter =
      std::make_shared<ClosedLimiter>(IoContext::Priority::kCompaction);
  Options options = plain_;
  options.rate_limiter = limiter;
  for (int i = 0; i < 30; ++i) Open(options);
  limiter->waiting.AwaitAtLeast(2);
  ExpectCompacts(Open(plain_));
  EXPECT_EQ(limiter->waiting.value(), 2);
  EXPECT_LE(max_threads_, 7);
}

TEST_F(DefaultPoolTest, LimitedCompactionsLeaveMemoryForTheOthers) {
  plain_.resources = *ResourceManager::Create(4 << 20);
  const auto limiter =
      std::make_shared<ClosedLimiter>(IoContext::Priority::kCompaction);
  Options options = plain_;
  options.rate_limiter = limiter;
  for (int i = 0; i < 5; ++i) Open(options);
  limiter->waiting.AwaitAtLeast(1);
  ExpectCompacts(Open(plain_));
  EXPECT_EQ(limiter->waiting.value(), 1) << "they still have a limit";
}

TEST_F(DefaultPoolTest, SlowLimitersLeaveMemoryForAFastOne) {
  Options slow = plain_;
  Options fast = plain_;
  slow.resources = fast.resources = *ResourceManager::Create(4 << 20);
  const auto add_slow = [&] {
    auto limiter =
        std::make_shared<ClosedLimiter>(IoContext::Priority::kCompaction);
    for (int i = 0; i < 3; ++i) Open(Limited(slow, limiter));
    return limiter;
  };
  for (int i = 0; i < 3; ++i) add_slow()->waiting.AwaitAtLeast(1);
  fast.rate_limiter =
      std::make_shared<ClosedLimiter>(IoContext::Priority::kForeground);
  ExpectCompacts(Open(fast));
  add_slow()->waiting.AwaitAtLeast(1);

  const auto fifth = add_slow();
  fifth->waiting.AwaitAtLeast(1);  // Its rate is being measured.
  for (int i = 0; i < 11; ++i) add_slow();
  ExpectCompacts(Open(plain_));
  DB& db = Open(fast);
  ExpectCompacts(db);
  EXPECT_OK(db.CompactRange({.rewrite_last_level = true}, {}, {}));
  EXPECT_EQ(fifth->compactions.value(), 0) << "the memory still has a limit";
  EXPECT_LE(max_threads_, 16 * 2 + 6) << "two for each limiter, as with memory";
  dbs_.erase(dbs_.begin(), dbs_.begin() + 3);
  fifth->compactions.AwaitAtLeast(1);
}

TEST_F(DefaultPoolTest, BlockedFiltersMakeRoomForOtherDatabases) {
  const auto block = [this] { blocker_.Block(); };
  for (const auto& filters : {std::make_shared<CallingFilters>(block),
                              std::make_shared<CallingFilters>([] {}, block)}) {
    Options options = plain_;
    options.compaction_filter_factory = filters;
    const int before = blocker_.begun.value();
    Open(options);
    Open(options);
    blocker_.begun.AwaitAtLeast(before + 2);
    EXPECT_OK(Open(plain_).CompactRange({}, {}, {}));
  }
}

#ifdef __linux__  // Other systems have one priority for the whole process.
TEST_F(DefaultPoolTest, ThreadsInheritFromTheOpenerAndNotFromAWriter) {
  const std::pair<int, int> of_opener = PriorityAndCpus();
  Open(plain_, /*tables=*/0);
  const auto shared = JoinDefaultPool(2, {});
  const auto own = Executor::NewThreadPool();
  RunOnOneCpu(19, [&] {
    const auto check = [&] {
      EXPECT_EQ(PriorityAndCpus(), of_opener);
      blocker_.Block();
    };
    shared->Schedule(Priority::kHigh, check);
    shared->Schedule(Priority::kLow, check);
    shared->for_listeners().Schedule(Priority::kLow, check);
    own->Schedule(Priority::kLow, check);
  });
  blocker_.begun.AwaitAtLeast(4);
  blocker_.released.Add();
}
#endif

// The small budget has room for one compaction, which is blocked.
TEST_F(DefaultPoolTest, CompactionsThatWaitForMemoryStopNoWrites) {
  Options small = plain_;
  blocked_.resources = small.resources = *ResourceManager::Create(4 << 20);
  small.level0_slowdown_writes_trigger = 3;
  Open(blocked_);
  blocker_.begun.AwaitAtLeast(1);
  for (int i = 0; i < 30; ++i) Open(small);
  ExpectCompacts(Open(plain_));
  ExpectCompacts(Open(small, /*tables=*/3));
  EXPECT_LE(max_threads_, 7);
}

// The pool does not see that the other listeners wait for the first one.
TEST_F(DefaultPoolTest, ListenersMayWaitForADatabaseUnderOneMutex) {
  constexpr int kDatabases = 8;
  DB& target = Open(plain_);
  Mutex mu;
  Number all_open, ended;
  const auto listener = std::make_shared<AfterFlush>();
  listener->action = [&] {
    MutexLock lock(mu);
    all_open.AwaitAtLeast(1);
    AddTable(target);
    EXPECT_OK(target.CompactRange({}, {}, {}));
    ended.Add();
  };
  plain_.listeners = {listener};
  for (int i = 0; i < kDatabases; ++i) Open(plain_, /*tables=*/1);
  all_open.Add();
  ended.AwaitAtLeast(kDatabases);
  dbs_.clear();
}

TEST_F(DefaultPoolTest, ListenersMayWaitForThoseOfOtherDatabases) {
  constexpr int kDatabases = 6;
  Number begun;
  const auto listener = std::make_shared<AfterFlush>();
  listener->action = [&] {
    begun.Add();
    begun.AwaitAtLeast(kDatabases);
  };
  plain_.listeners = {listener};
  for (int i = 0; i < kDatabases; ++i) Open(plain_, /*tables=*/1);
  begun.AwaitAtLeast(kDatabases);
  dbs_.clear();
}

TEST_F(DefaultPoolTest, BlockedListenersMakeRoomWithoutAnyOtherTaskOrTimer) {
  std::vector<std::shared_ptr<PoolExecutor>> all;
  for (int i = 1; i <= 5; ++i) {
    all.push_back(JoinDefaultPool(2, {}));
    all.back()->for_listeners().Schedule(Priority::kLow,
                                         [this] { blocker_.Block(); });
    blocker_.begun.AwaitAtLeast(i);
  }
  blocker_.released.Add();
}

#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::default_pool_test
