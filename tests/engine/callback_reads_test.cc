// Callbacks that read their own database while it closes, or while something
// else makes their reads fail.
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "lissom/merge_operator.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/latch.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"

namespace lissom::callback_reads_test {
namespace {

// Its filters remove the keys for which `removes` returns true.
struct Filters final : CompactionFilterFactory {
  struct Asking final : CompactionFilter {
    explicit Asking(const Filters& its) : factory(its) {}
    Decision Filter(std::string_view key, std::string_view,
                    std::string*) override {
      return factory.removes(key) ? Decision::kRemove : Decision::kKeep;
    }
    const Filters& factory;
  };
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    on_create();
    return std::make_unique<Asking>(*this);
  }

  std::function<void()> on_create = [] {};
  std::function<bool(std::string_view key)> removes = [](auto) {
    return false;
  };
};

struct FlushListener final : EventListener {
  void OnFlushCompleted(const FlushEvent&) override { on_flush(); }
  std::function<void()> on_flush;
};

struct Warnings final : Logger {
  void Log(LogLevel, std::string_view line) override {
    if (line.contains("filter was ignored")) ++count;
  }
  std::atomic<int> count = 0;
};

class CallbackReads : public testing::Test {
 protected:
  CallbackReads() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.info_log = warnings_;
    options_.compaction_filter_factory = filters_;
    options_.level0_file_num_compaction_trigger = 2;
  }

  // Opens a new database, whose family "meta" has one key in a table.
  void Create() {
    owner_.reset();
    ASSERT_OK(DB::Destroy(options_, "/db"));
    owner_ = OpenDb(options_);
    db_ = owner_.get();
    meta_ = db_->CreateColumnFamily({}, "meta").value();
    ASSERT_OK(db_->Put({}, meta_, "meta", "1"));
    ASSERT_OK(db_->Flush());
  }
  void AddTable() {
    for (const char* key : {"a", "b", "c"}) ASSERT_OK(db_->Put({}, key, ""));
    ASSERT_OK(db_->Flush());
  }
  std::string Keys() {
    std::string keys;
    EXPECT_OK(ForEach(*db_, {}, [&](std::string_view key, std::string_view) {
      keys += key;
      return true;
    }));
    return keys;
  }
  // The cache is empty afterwards, and only CompactRange compacts.
  void Reopen() {
    owner_.reset();
    Options options = options_;
    options.disable_auto_compactions = true;
    options.column_families["meta"].disable_auto_compactions = true;
    owner_ = OpenDb(options);
    db_ = owner_.get();
    meta_ = db_->GetColumnFamily("meta").value();
  }
  std::string KeysAfterReopen() {
    Reopen();
    return Keys();
  }
  std::string KeysAfterCompaction() {
    AddTable();
    EXPECT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    return Keys();
  }

  bool GetFinds() { return db_->Get(meta_, "meta").ok(); }
  bool ScanFinds() {
    const auto it = db_->NewIterator({}, meta_);
    it->SeekToFirst();
    return it->status().ok() && it->Valid();
  }
  bool AllReadsWork() {
    return GetFinds() && ScanFinds() && db_->GetSnapshot() != nullptr &&
           db_->GetOptions().ok();
  }
  void AwaitClose() {
    while (db_->SetOptions({}).ok()) std::this_thread::yield();
  }

  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>());
  const std::shared_ptr<Filters> filters_ = std::make_shared<Filters>();
  const std::shared_ptr<Warnings> warnings_ = std::make_shared<Warnings>();
  Options options_;
  ColumnFamily meta_;
  DB* db_ = nullptr;  // Unlike owner_, it stays set during the destructor.
  std::unique_ptr<DB> owner_;
};

TEST_F(CallbackReads, WorkInARunningCompactionDuringTheClose) {
  for (const bool calls_close : {false, true}) {
    Latch has_begun(1);
    std::atomic<int> calls = 0;
    filters_->removes = [&](std::string_view) {
      if (calls++ == 0) has_begun.count_down();
      AwaitClose();
      // A filter may also have another thread read for it.
      std::thread([this] { EXPECT_TRUE(AllReadsWork()); }).join();
      EXPECT_TRUE(absl::IsCancelled(db_->Put({}, "late", "")));
      return false;
    };
    Create();
    AddTable();
    AddTable();
    has_begun.wait();
    if (calls_close) {
      EXPECT_OK(db_->Close());
      EXPECT_TRUE(absl::IsCancelled(db_->Get(meta_, "meta").status()));
    }
    EXPECT_EQ(KeysAfterReopen(), "abc");
  }
}

TEST_F(CallbackReads, WorkInTheCompactionsThatCloseStarts) {
  options_.executor = std::make_shared<SimulatedExecutor>(1);
  options_.disable_auto_compactions = true;
  filters_->removes = [this](std::string_view key) {
    return !AllReadsWork() || key == "b";
  };
  Create();
  AddTable();
  AddTable();
  ASSERT_OK(db_->SetOptions({{"disable_auto_compactions", "false"}}));
  EXPECT_EQ(KeysAfterReopen(), "ac");
}

TEST_F(CallbackReads, WorkInAMergeOperatorDuringTheLastFlush) {
  struct Reading final : MergeOperator {
    bool FullMerge(const Input&, std::string* result) const override {
      *result = read() ? "found" : "failed";
      return true;
    }
    std::string_view Name() const override { return "Reading"; }
    std::function<bool()> read;
  };
  const auto reading = std::make_shared<Reading>();
  reading->read = [this] { return GetFinds(); };
  options_.merge_operator = reading;
  Create();
  ASSERT_OK(db_->Put({.disable_wal = true}, "a", ""));
  ASSERT_OK(db_->Merge({.disable_wal = true}, "a", ""));
  ASSERT_OK(db_->Close());
  reading->read = [] { return false; };
  ASSERT_EQ(KeysAfterReopen(), "a");
  EXPECT_EQ(db_->Get("a").value_or("?"), "found");
}

TEST_F(CallbackReads, WorkInAListenerDuringTheCloseWhichItMayJoin) {
  const auto listener = std::make_shared<FlushListener>();
  options_.listeners = {listener};
  for (const bool joins : {false, true}) {
    Latch has_begun(1);
    bool has_read = false;
    listener->on_flush = [&] {
      has_begun.count_down();
      AwaitClose();
      has_read = AllReadsWork();
      if (joins) {
        EXPECT_OK(db_->Close());
      }
    };
    Create();
    has_begun.wait();
    EXPECT_OK(db_->Close());
    EXPECT_TRUE(has_read) << joins;
  }
}

TEST_F(CallbackReads, OfADroppedFamilyCancelTheDecisionsFromThenOn) {
  for (const bool scans : {false, true}) {
    Latch has_begun(1);
    Latch is_dropped(1);
    bool is_missing = true;  // The filter reads once, at "b", and remembers it.
    filters_->removes = [&](std::string_view key) {
      if (key == "b" && !has_begun.try_wait()) {
        has_begun.count_down();
        is_dropped.wait();
        is_missing = scans ? !ScanFinds() : !GetFinds();
      }
      return is_missing;
    };
    Create();
    AddTable();
    AddTable();
    has_begun.wait();
    EXPECT_OK(db_->DropColumnFamily(meta_));
    is_dropped.count_down();
    EXPECT_OK(db_->WaitForIdle());
    EXPECT_EQ(Keys(), "bc") << scans;
    EXPECT_EQ(warnings_->count.exchange(0), 1);
    owner_.reset();
  }
}

TEST_F(CallbackReads, ThatFailInAFactoryCancelTheDecisionsOfItsFilter) {
  filters_->on_create = [this] { EXPECT_FALSE(GetFinds()); };
  filters_->removes = [](std::string_view) { return true; };
  Create();
  ASSERT_OK(db_->DropColumnFamily(meta_));
  EXPECT_EQ(KeysAfterCompaction(), "abc");
}

TEST_F(CallbackReads, ThatMeetAnIoErrorCancelTheDecision) {
  for (const bool scans : {false, true}) {
    filters_->removes = [&](std::string_view) {
      files_->Arm(
          {.op = FileOp::kRead, .path_contains = ".sst", .sticky = true});
      const bool is_found = scans ? ScanFinds() : GetFinds();
      files_->DisarmAll();
      EXPECT_FALSE(is_found);
      return !is_found;
    };
    Create();
    Reopen();
    EXPECT_EQ(KeysAfterCompaction(), "abc") << scans;
  }
}

TEST_F(CallbackReads, ThatFindNothingOrOnlyTryTheCacheCancelNothing) {
  filters_->removes = [this](std::string_view key) {
    std::string value;
    EXPECT_TRUE(absl::IsUnavailable(
        db_->Get({.read_tier = ReadTier::kCacheOnly}, meta_, "meta", &value)));
    return key != "b" && absl::IsNotFound(db_->Get(meta_, key).status());
  };
  Create();
  Reopen();
  EXPECT_EQ(KeysAfterCompaction(), "b");
  EXPECT_EQ(warnings_->count, 0);
}

}  // namespace
}  // namespace lissom::callback_reads_test
