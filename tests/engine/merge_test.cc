// DB::Merge: against a std::map, with snapshots, iterators, reopens and
// compactions; operators that fail; wrong use. The model, crash and stress
// tests merge, too. Which versions are folded is tested in tests/db/history.
#include <functional>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/version/manifest.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/coding.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::merge_test {
namespace {

using absl::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string Number(uint64_t number) {
  std::string bytes;
  AppendFixed64(&bytes, number);
  return bytes;
}

// Appends with a comma, and does what the test wants before.
class Hooked final : public MergeOperator {
 public:
  explicit Hooked(std::string name) : name_(std::move(name)) {}

  bool FullMerge(const Input& input, std::string* result) const override {
    return (hook == nullptr || hook(input)) &&
           append_->FullMerge(input, result);
  }
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    return is_partial && append_->PartialMerge(key, operands, result);
  }
  std::string_view Name() const override { return name_; }
  std::vector<std::string> CompatibleNames() const override {
    return compatible;
  }

  std::function<bool(const Input&)> hook;  // False: the merge fails.
  bool is_partial = true;
  std::vector<std::string> compatible;

 private:
  const std::string name_;
  const std::shared_ptr<const MergeOperator> append_ = StringAppend(',');
};

class MergeTest : public testing::Test {
 protected:
  Options Common() {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.executor = std::make_shared<SimulatedExecutor>(1);
    options.info_log = std::make_shared<NullLogger>();
    options.write_buffer_size = size_t{64} << 10;
    options.merge_operator = merge_operator_;
    return options;
  }
  void Open() { Open(Common()); }
  void Open(const Options& options) {
    db_.reset();
    auto db = DB::Open(options, "/db");
    ASSERT_OK(db);
    db_ = *std::move(db);
  }
  absl::Status Merge(std::string_view key, std::string_view operand) {
    return db_->Merge({}, key, operand);
  }
  std::string Get(std::string_view key) {
    const absl::StatusOr<std::string> value = db_->Get(key);
    return value.ok() ? *value : value.status().ToString();
  }
  absl::Status CompactAll() {
    return db_->CompactRange({.rewrite_last_level = true}, std::nullopt,
                             std::nullopt);
  }
  ManifestState Manifest() {
    auto state = ReadManifest(*files_, "/db");
    EXPECT_OK(state);
    return state.value_or(ManifestState());
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<Hooked> merge_operator_ =
      std::make_shared<Hooked>("test.Append");
  std::unique_ptr<DB> db_;
};

// --- What a merge does ------------------------------------------------------

TEST_F(MergeTest, CountsWithoutReading) {
  Options options = Common();
  options.merge_operator = MergeOperator::UInt64Add();
  Open(options);
  for (int i = 1; i <= 100; ++i) {
    ASSERT_OK(Merge("hits", Number(static_cast<uint64_t>(i))));
    if (i % 30 == 0) {
      ASSERT_OK(db_->Flush());
    }
    if (i % 40 == 0) Open(options);
  }
  EXPECT_EQ(Get("hits"), Number(5050));
  ASSERT_OK(db_->Put({}, "hits", Number(7)));
  ASSERT_OK(Merge("hits", Number(1)));
  EXPECT_EQ(Get("hits"), Number(8));
  ASSERT_OK(db_->Delete({}, "hits"));
  ASSERT_OK(Merge("hits", Number(1)));
  EXPECT_EQ(Get("hits"), Number(1));
}

TEST_F(MergeTest, AnIteratorMayTurnAroundOnAMergedKey) {
  Open();
  for (const char* key : {"a", "b", "c"}) {
    ASSERT_OK(Merge(key, "1"));
    ASSERT_OK(Merge(key, "2"));
  }
  const auto it = db_->NewIterator();
  const auto shown = [&] {
    return it->Valid() ? absl::StrCat(std::string(it->key()), "=",
                                      std::string(it->value()))
                       : "end";
  };
  it->SeekToFirst();
  EXPECT_EQ(shown(), "a=1,2");
  it->Next();
  EXPECT_EQ(shown(), "b=1,2");
  it->Prev();
  EXPECT_EQ(shown(), "a=1,2");
  it->Next();
  it->Next();
  EXPECT_EQ(shown(), "c=1,2");
  it->Next();
  EXPECT_EQ(shown(), "end");
  it->SeekForPrev("b");
  EXPECT_EQ(shown(), "b=1,2");
  it->Next();
  EXPECT_EQ(shown(), "c=1,2");
  EXPECT_OK(it->status());
}

// A value that reads return without a copy lives longer than the database.
TEST_F(MergeTest, APinnedValueOutlivesTheDatabase) {
  Open();
  const std::string large(1000, 'v');
  ASSERT_OK(db_->Put({}, "k", large));
  ASSERT_OK(Merge("k", "end"));
  PinnedValue value;
  ASSERT_OK(db_->Get({}, "k", &value));
  db_.reset();
  EXPECT_EQ(value.view(), large + ",end");
}

// After a compaction nothing of the history is left: the value can be read
// without the operator.
TEST_F(MergeTest, ACompactionLeavesPlainValues) {
  Open();
  for (int i = 0; i < 10; ++i) {
    ASSERT_OK(Merge("k", absl::StrCat(i)));
    ASSERT_OK(db_->Flush());
  }
  ASSERT_OK(CompactAll());
  EXPECT_EQ(db_->GetMetrics().estimated_keys, 1u);
  db_.reset();
  Options options = Common();
  options.merge_operator = nullptr;
  auto reader = DB::OpenReadOnly(options, "/db");
  ASSERT_OK(reader);
  EXPECT_EQ((*reader)->Get("k").value_or("?"), "0,1,2,3,4,5,6,7,8,9");
}

// --- The manifest -----------------------------------------------------------

TEST_F(MergeTest, AnOperatorThatIsNotUsedMarksNothing) {
  Open();
  ASSERT_OK(db_->Put({}, "k", "1"));
  Open();
  EXPECT_EQ(Manifest().features, kCurrentFormat);
  EXPECT_EQ(MergeOperatorOf(Manifest()), "");
  Options options = Common();
  options.merge_operator = nullptr;
  Open(options);
  EXPECT_EQ(Get("k"), "1");
}

TEST_F(MergeTest, TheManifestNamesTheOperatorBeforeTheFirstMerge) {
  Open();
  ASSERT_OK(Merge("k", "1"));
  // The merge itself was not synced.
  const auto image = files_->CrashImageNow(CrashPolicy::SyncedOnly());
  const auto state = ReadManifest(*image, "/db");
  ASSERT_OK(state);
  EXPECT_EQ(state->features, kCurrentFormat | kMergeOperators);
  EXPECT_EQ(MergeOperatorOf(*state), "test.Append");
}

TEST_F(MergeTest, OpenNeedsTheSameOperatorOrACompatibleOne) {
  Open();
  ASSERT_OK(Merge("k", "1"));
  db_.reset();
  Options options = Common();
  options.merge_operator = nullptr;
  for (const char* opened : {"without a merge operator", "with lissom.Max"}) {
    const absl::Status status = DB::Open(options, "/db").status();
    EXPECT_EQ(status.code(), StatusCode::kInvalidArgument) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr("test.Append"));
    EXPECT_THAT(std::string(status.message()), HasSubstr(opened));
    ASSERT_TRUE(DetailOf(status).has_value());
    EXPECT_EQ(DetailOf(status)->kind, ErrorKind::kMergeOperator);
    options.merge_operator = MergeOperator::Max();
  }
  const auto successor = std::make_shared<Hooked>("test.Append2");
  successor->compatible = {"test.Append"};
  options.merge_operator = successor;
  Open(options);
  EXPECT_EQ(Get("k"), "1");
  EXPECT_EQ(MergeOperatorOf(Manifest()), "test.Append2")
      << "it may write operands that the first one does not understand";
  db_.reset();
  EXPECT_EQ(DB::Open(Common(), "/db").status().code(),
            StatusCode::kInvalidArgument);
}

TEST_F(MergeTest, ACheckpointHasTheSameOperator) {
  Open();
  ASSERT_OK(Merge("k", "1"));
  ASSERT_OK(Merge("k", "2"));
  ASSERT_OK(db_->CreateCheckpoint({}, "/copy"));
  Options options = Common();
  options.merge_operator = nullptr;
  EXPECT_EQ(DB::Open(options, "/copy").status().code(),
            StatusCode::kInvalidArgument);
  const auto copy = DB::Open(Common(), "/copy");
  ASSERT_OK(copy);
  EXPECT_EQ((*copy)->Get("k").value_or("?"), "1,2");
}

// --- Wrong use --------------------------------------------------------------

TEST_F(MergeTest, WithoutAnOperatorTheWholeBatchIsRefused) {
  Options options = Common();
  options.merge_operator = nullptr;
  Open(options);
  const absl::Status status = Merge("k", "1");
  EXPECT_EQ(status.code(), StatusCode::kInvalidArgument) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("merge_operator"));
  WriteBatch batch;
  batch.Put("a", "1");
  batch.Merge("k", "1");
  EXPECT_EQ(db_->Write({}, batch).code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(db_->Write({}, *WriteBatch::FromData(batch.data())).code(),
            StatusCode::kInvalidArgument);
  EXPECT_TRUE(IsNotFound(db_->Get("a").status()));
  EXPECT_EQ(db_->LatestSequence(), 0u);
  EXPECT_OK(db_->Put({}, "a", "1")) << "writes go on";
}

TEST_F(MergeTest, KeysAndOperandsHaveTheLimitsOfPut) {
  Open();
  // The bytes of what is too large must not be read.
  const std::string_view key("", WriteBatch::kMaxKeyBytes + 1);
  const std::string_view operand("", WriteBatch::kMaxValueBytes + 1);
  EXPECT_EQ(Merge(key, "").code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(Merge("", operand).code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(db_->Merge({.sync = true, .disable_wal = true}, "", "").code(),
            StatusCode::kInvalidArgument);
  EXPECT_OK(Merge("", ""));
  EXPECT_EQ(Get(""), "");
  ASSERT_OK(db_->Close());
  EXPECT_EQ(Merge("k", "1").code(), StatusCode::kCancelled);
}

TEST_F(MergeTest, ReadOnlyWithoutTheOperatorOnlyMergedKeysFail) {
  Open();
  ASSERT_OK(db_->Put({}, "a", "1"));
  ASSERT_OK(Merge("b", "2"));
  ASSERT_OK(db_->Put({}, "c", "3"));
  for (const bool other : {false, true}) {
    Options options = Common();
    options.merge_operator = other ? MergeOperator::Max() : nullptr;
    auto reader = DB::OpenReadOnly(options, "/db");
    ASSERT_OK(reader);
    DB& db = **reader;
    EXPECT_EQ(db.Get("a").value_or("?"), "1");
    const absl::Status status = db.Get("b").status();
    EXPECT_EQ(status.code(), StatusCode::kInvalidArgument) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr("'b'"));
    const std::string_view keys[] = {"a", "b", "c"};
    std::vector<PinnedValue> values(3);
    std::vector<absl::Status> statuses(3);
    db.MultiGet({}, keys, values, statuses);
    EXPECT_EQ(values[0].view(), "1");
    EXPECT_EQ(statuses[1].code(), StatusCode::kInvalidArgument);
    EXPECT_EQ(values[2].view(), "3");
    const auto it = db.NewIterator();
    it->SeekToFirst();
    ASSERT_TRUE(it->Valid());
    it->Next();
    EXPECT_FALSE(it->Valid());
    EXPECT_EQ(it->status().code(), StatusCode::kInvalidArgument);
    it->Seek("c");
    EXPECT_TRUE(it->Valid()) << "the scan can go on behind the key";
    EXPECT_EQ(db.Merge({}, "a", "1").code(), StatusCode::kFailedPrecondition);
  }
}

#ifdef LISSOM_CHECKS
TEST_F(MergeTest, AFirstMergeWhileAReaderOpensNamesTheOperatorToo) {
  Open();
  SyncPoints::Set("ReadOnly:ManifestRead", [this] {
    SyncPoints::ClearAll();
    EXPECT_OK(Merge("k", "1"));
  });
  Options options = Common();
  options.merge_operator = MergeOperator::Max();
  const auto reader = DB::OpenReadOnly(options, "/db");
  SyncPoints::ClearAll();
  ASSERT_OK(reader);
  EXPECT_EQ((*reader)->Get("k").status().code(), StatusCode::kInvalidArgument)
      << "lissom.Max is not the operator of this database";
}
#endif  // LISSOM_CHECKS

// --- Operators that fail ----------------------------------------------------

class ErrorCounter final : public EventListener {
 public:
  void OnBackgroundError(const BackgroundErrorEvent& event) override {
    operations.push_back(event.operation);
  }
  std::vector<std::string> operations;
};

TEST_F(MergeTest, AFailingOperatorConcernsOnlyItsKey) {
  for (const bool throws : {false, true}) {
    SCOPED_TRACE(throws ? "throws" : "returns false");
    ASSERT_TRUE(db_ == nullptr || db_->Close().ok());
    db_.reset();
    ASSERT_OK(DB::Destroy(Common(), "/db"));
    bool is_bad = true;
    merge_operator_->is_partial = false;
    merge_operator_->hook = [&](const MergeOperator::Input& input) {
      if (!is_bad || input.key != "bad") return true;
      if (throws) throw std::runtime_error("mine");
      return false;
    };
    const auto errors = std::make_shared<ErrorCounter>();
    Options options = Common();
    options.listeners = {errors};
    Open(options);
    for (const char* key : {"a", "bad", "c"}) {
      ASSERT_OK(db_->Put({}, key, "1"));
      ASSERT_OK(Merge(key, "2"));
      ASSERT_OK(Merge(key, "3"));
    }
    for (int round = 0; round < 3; ++round) {
      EXPECT_EQ(Get("a"), "1,2,3");
      const absl::Status status = db_->Get("bad").status();
      EXPECT_EQ(status.code(), StatusCode::kInternal) << status;
      EXPECT_THAT(std::string(status.message()), HasSubstr("'bad'"));
      const auto it = db_->NewIterator();
      it->Seek("c");
      ASSERT_TRUE(it->Valid());
      EXPECT_EQ(it->value(), "1,2,3");
      it->Prev();
      EXPECT_EQ(it->status().code(), StatusCode::kInternal);
      // Flushes and compactions go on, and writes, too.
      ASSERT_OK(db_->Put({}, "d", absl::StrCat(round)));
      ASSERT_TRUE(round == 0 ? db_->Flush().ok() : CompactAll().ok());
    }
    EXPECT_OK(db_->WaitForIdle());
    EXPECT_GT(db_->GetMetrics().merge_failures, 0u);
    // Nothing was lost.
    is_bad = false;
    EXPECT_EQ(Get("bad"), "1,2,3");
    ASSERT_OK(CompactAll());
    EXPECT_EQ(Get("bad"), "1,2,3");
    ASSERT_OK(db_->Close());
    EXPECT_THAT(errors->operations, ElementsAre("merge")) << "once is enough";
    merge_operator_->hook = nullptr;
  }
}

// The message has only the beginning of a long key.
TEST_F(MergeTest, AScanCanGoOnBehindAKeyThatCannotBeMerged) {
  const std::string bad = "bad" + std::string(100, '\xff');
  merge_operator_->hook = [&](const MergeOperator::Input& input) {
    return input.key != bad;
  };
  Open();
  ASSERT_OK(db_->Put({}, "a", "1"));
  ASSERT_OK(Merge(bad, "1"));
  ASSERT_OK(db_->Put({}, "c", "1"));
  const auto it = db_->NewIterator();
  it->Seek("b");
  EXPECT_FALSE(it->Valid());
  const std::optional<ErrorDetail> detail = DetailOf(it->status());
  ASSERT_TRUE(detail.has_value()) << it->status();
  EXPECT_EQ(detail->key, bad);
  it->Seek(detail->key + '\0');
  ASSERT_TRUE(it->Valid()) << it->status();
  EXPECT_EQ(it->key(), "c");
}

// A write that failed is not there after Resume: it would count twice if the
// program tried again.
TEST_F(MergeTest, ResumeAppliesEachMergeOnce) {
  const auto faults = std::make_shared<FaultInjectionFileSystem>(files_);
  Options options = Common();
  options.file_system = faults;
  Open(options);
  ASSERT_OK(Merge("k", "1"));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(Merge("k", "2"));
  faults->Arm({.op = FileOp::kAppend, .path_contains = ".log"});
  EXPECT_EQ(Merge("k", "failed").code(), StatusCode::kInternal);
  faults->DisarmAll();
  ASSERT_OK(db_->Resume());
  ASSERT_OK(Merge("k", "3"));
  EXPECT_EQ(Get("k"), "1,2,3");
  Open(options);
  EXPECT_EQ(Get("k"), "1,2,3");
}

#ifdef LISSOM_CHECKS
// Resume has written the memtable to a table, and not replaced it yet. At this
// moment another job publishes the state for reads.
TEST_F(MergeTest, ReadsDuringResumeApplyEachMergeOnce) {
  const auto faults = std::make_shared<FaultInjectionFileSystem>(files_);
  const auto clock = std::make_shared<ManualClock>();
  const auto executor = std::make_shared<SimulatedExecutor>(1, clock);
  Options options = Common();
  options.file_system = faults;
  options.clock = clock;
  options.executor = executor;
  Open(options);
  for (const char* operand : {"1", "2"}) {
    ASSERT_OK(Merge("k", operand));
    ASSERT_OK(db_->Flush());
  }
  // There is no memory to show the result of this compaction. So the job that
  // removes the old tables does it a second later.
  SyncPoints::Set("CompactionManager:BeforeCompactionView",
                  [] { throw std::bad_alloc(); });
  const absl::Status compacted =
      db_->CompactRange({}, std::nullopt, std::nullopt);
  SyncPoints::ClearAll();
  ASSERT_OK(compacted);
  ASSERT_GT(db_->GetMetrics().obsolete_bytes, 0u);
  ASSERT_OK(Merge("k", "3"));
  faults->Arm({.op = FileOp::kAppend, .path_contains = ".log"});
  EXPECT_EQ(Merge("k", "failed").code(), StatusCode::kInternal);
  faults->DisarmAll();
  std::string value;
  SyncPoints::Set("ErrorHandler:BeforeRestart", [&] {
    clock->Advance(absl::Seconds(2));
    while (executor->RunOne()) {
    }
    const auto it = db_->NewIterator();
    it->SeekToFirst();
    if (it->Valid()) value = it->value();
  });
  EXPECT_OK(db_->Resume());
  SyncPoints::ClearAll();
  EXPECT_EQ(value, "1,2,3");
  EXPECT_EQ(Get("k"), "1,2,3");
}
#endif  // LISSOM_CHECKS

// The manifest cannot name the operator: the merge must not be in a log.
TEST_F(MergeTest, IfTheOperatorCannotBeNamedNothingIsMerged) {
  const auto faults = std::make_shared<FaultInjectionFileSystem>(files_);
  Options options = Common();
  options.file_system = faults;
  Open(options);
  ASSERT_OK(db_->Put({}, "k", "1"));
  faults->Arm({.op = FileOp::kSync, .path_contains = "MANIFEST"});
  EXPECT_EQ(Merge("k", "2").code(), StatusCode::kInternal);
  EXPECT_EQ(db_->Put({}, "k", "3").code(), StatusCode::kFailedPrecondition);
  faults->DisarmAll();
  ASSERT_OK(db_->Resume());
  EXPECT_EQ(Get("k"), "1");
  ASSERT_OK(Merge("k", "4"));
  EXPECT_EQ(Get("k"), "1,4");
  EXPECT_EQ(MergeOperatorOf(Manifest()), "test.Append");
}

// --- Against a map ----------------------------------------------------------

using Map = std::map<std::string, std::string, std::less<>>;

class MergeModelTest : public MergeTest {
 protected:
  void Change() {
    WriteBatch batch;
    for (uint64_t n = 1 + random_.Uniform(3); n > 0; --n) {
      const std::string key = Key();
      const std::string bytes = absl::StrCat(++changes_);
      const uint64_t kind = random_.Uniform(10);
      if (kind == 0) {
        batch.Delete(key);
        model_.erase(key);
      } else if (kind == 1) {
        batch.Put(key, bytes);
        model_[key] = bytes;
      } else {
        batch.Merge(key, bytes);
        const auto [it, is_new] = model_.emplace(key, bytes);
        if (!is_new) it->second += "," + bytes;
      }
    }
    ASSERT_OK(db_->Write({.disable_wal = random_.OneIn(10)}, batch));
  }

  std::string Key() { return absl::StrCat("key", random_.Uniform(20)); }

  void Check(const Snapshot* snapshot, const Map& expected) {
    const ReadOptions options{.snapshot = snapshot};
    std::vector<std::string> keys(20);
    for (size_t i = 0; i < keys.size(); ++i) keys[i] = absl::StrCat("key", i);
    const std::vector<std::string_view> views(keys.begin(), keys.end());
    std::vector<PinnedValue> values(keys.size());
    std::vector<absl::Status> statuses(keys.size());
    db_->MultiGet(options, views, values, statuses);
    for (size_t i = 0; i < keys.size(); ++i) {
      const auto it = expected.find(keys[i]);
      std::string value;
      const absl::Status status = db_->Get(options, keys[i], &value);
      ASSERT_EQ(status, statuses[i]);
      ASSERT_EQ(IsNotFound(status), it == expected.end()) << status;
      if (it == expected.end()) continue;
      ASSERT_OK(status);
      ASSERT_EQ(value, it->second) << keys[i];
      ASSERT_EQ(values[i].view(), it->second) << keys[i];
    }
    const auto it = db_->NewIterator(options);
    it->SeekToFirst();
    for (const auto& [key, value] : expected) {
      ASSERT_TRUE(it->Valid()) << it->status();
      ASSERT_EQ(it->key(), key);
      ASSERT_EQ(it->value(), value);
      it->Next();
    }
    ASSERT_FALSE(it->Valid());
    it->SeekToLast();
    for (auto entry = expected.rbegin(); entry != expected.rend(); ++entry) {
      ASSERT_TRUE(it->Valid()) << it->status();
      ASSERT_EQ(it->key(), entry->first);
      ASSERT_EQ(it->value(), entry->second);
      it->Prev();
    }
    ASSERT_FALSE(it->Valid());
    ASSERT_OK(it->status());
  }

  void Step() {
    const uint64_t kind = random_.Uniform(100);
    if (kind < 80) {
      Change();
    } else if (kind < 84) {
      ASSERT_OK(db_->Flush());
    } else if (kind < 86) {
      ASSERT_OK(CompactAll());
    } else if (kind < 88) {
      snapshots_.clear();
      merge_operator_->is_partial = random_.OneIn(2);
      Open();
    } else if (kind < 92) {
      if (snapshots_.size() == 3) snapshots_.erase(snapshots_.begin());
      snapshots_.emplace_back(db_->GetSnapshot(), model_);
    } else if (kind < 96 && !snapshots_.empty()) {
      const auto& [snapshot, model] =
          snapshots_[random_.Uniform(snapshots_.size())];
      Check(snapshot.get(), model);
    } else {
      Check(nullptr, model_);
    }
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  Map model_;
  uint64_t changes_ = 0;
  std::vector<std::pair<std::unique_ptr<const Snapshot>, Map>> snapshots_;
};

TEST_F(MergeModelTest, AnswersLikeAMap) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  Open();
  const uint64_t steps = Scaled(10'000, 500);
  for (uint64_t i = 0; i < steps && !HasFatalFailure(); ++i) {
    SCOPED_TRACE(absl::StrCat("step ", i));
    Step();
  }
  if (!HasFatalFailure()) Check(nullptr, model_);
  snapshots_.clear();
}

}  // namespace
}  // namespace lissom::merge_test
