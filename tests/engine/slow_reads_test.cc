// What reads, iterators and Open do when each file operation is slow.
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/bindings.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/merge_operator.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::slow_reads_test {
namespace {

// Only a test that fails waits this long.
constexpr std::chrono::seconds kTimeout{20};

enum class Call { kOpen, kRead, kPrefetch, kStat, kRemove, kMerge, kCompare };
using Hook = std::function<void(Call)>;

// Calls a hook before each operation on a table or a blob file. A batch of
// reads is one operation, because it waits for the disk once.
class HookedFiles final : public ForwardingFileSystem {
 public:
  explicit HookedFiles(const Hook& hook)
      : ForwardingFileSystem(std::make_shared<MemoryFileSystem>(
            MemoryFileSystem::Options{.record_operations = false})),
        hook_(hook) {}

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    if (IsData(path)) hook_(Call::kOpen);
    auto file = base().OpenForRead(path, context);
    if (!file.ok() || !IsData(path)) return file;
    return std::make_unique<File>(*std::move(file), hook_);
  }
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    if (IsData(path)) hook_(Call::kStat);
    return base().GetFileInfo(path);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    if (IsData(path)) hook_(Call::kRemove);
    return base().RemoveFile(path, context);
  }

 private:
  class File final : public ForwardingRandomAccessFile {
   public:
    File(std::unique_ptr<RandomAccessFile> base, const Hook& hook)
        : ForwardingRandomAccessFile(std::move(base)), hook_(hook) {}

    absl::StatusOr<std::string_view> Read(uint64_t offset, size_t size,
                                          char* scratch,
                                          const IoContext& io) const override {
      hook_(Call::kRead);
      return base().Read(offset, size, scratch, io);
    }
    void ReadBatch(std::span<ReadRequest> requests,
                   const IoContext& io) const override {
      hook_(Call::kRead);
      base().ReadBatch(requests, io);
    }
    void Prefetch(uint64_t, uint64_t, const IoContext&) const override {
      hook_(Call::kPrefetch);
    }

   private:
    const Hook& hook_;
  };

  static bool IsData(const std::string& path) {
    return path.ends_with(".sst") || path.ends_with(".blob");
  }

  const Hook& hook_;
};

class HookedAppend final : public MergeOperator {
 public:
  explicit HookedAppend(const Hook& hook) : hook_(hook) {}
  bool FullMerge(const Input& input, std::string* result) const override {
    hook_(Call::kMerge);
    result->assign(input.existing.value_or(""));
    for (const std::string_view operand : input.operands) *result += operand;
    return true;
  }
  std::string_view Name() const override { return "append"; }

 private:
  const Hook& hook_;
};

class HookedOrder final : public Comparator {
 public:
  explicit HookedOrder(const Hook& hook) : hook_(hook) {}
  int Compare(std::string_view a, std::string_view b) const override {
    hook_(Call::kCompare);
    return a.compare(b);
  }
  std::string_view Name() const override { return "hooked"; }

 private:
  const Hook& hook_;
};

std::string Key(size_t i) { return absl::StrCat("key", 100'000 + i); }
std::string Value(size_t i) { return Key(i) + std::string(200, 'v'); }

// The arguments and results of a MultiGet of every `step`th key.
struct Batch {
  Batch(size_t count, size_t step) : values(count), statuses(count) {
    for (size_t i = 0; i < count; ++i) texts.push_back(Key(i * step));
    keys.assign(texts.begin(), texts.end());
  }
  void ExpectValues(size_t step, const std::string& suffix) const {
    for (size_t i = 0; i < keys.size(); ++i) {
      ASSERT_OK(statuses[i]);
      ASSERT_EQ(values[i].view(), Value(i * step) + suffix);
    }
  }

  std::vector<std::string> texts;
  std::vector<std::string_view> keys;
  std::vector<PinnedValue> values;
  std::vector<absl::Status> statuses;
};

class SlowReads : public testing::Test {
 protected:
  static constexpr size_t kKeys = 10'240;  // A table has several partitions.

  SlowReads() {
    options_.create_if_missing = true;
    options_.info_log = std::make_shared<NullLogger>();
    options_.executor = std::make_shared<SimulatedExecutor>(/*seed=*/1);
    options_.file_system = std::make_shared<MemoryFileSystem>();
    other_ = OpenDb(options_);
    options_.executor = std::make_shared<SimulatedExecutor>(/*seed=*/1);
    options_.file_system = std::make_shared<HookedFiles>(forward_);
    options_.merge_operator = std::make_shared<HookedAppend>(forward_);
    options_.compression = {Compression::None()};
    options_.block_cache_size = 0;
  }
  ~SlowReads() override { hook_ = nullptr; }

  void Reopen() {
    db_.reset();
    db_ = OpenDb(options_);
  }
  void Load(size_t keys) {
    for (size_t i = 0; i < keys; ++i) ASSERT_OK(db_->Put({}, Key(i), Value(i)));
    ASSERT_OK(db_->CompactRange({}, {}, {}));
    ASSERT_OK(db_->WaitForIdle());
  }
  // Adds a table with an operand for each key.
  void AddOperands(const std::string& operand) {
    for (size_t i = 0; i < kKeys; ++i)
      ASSERT_OK(db_->Merge({}, Key(i), operand));
    ASSERT_OK(db_->Flush());
  }

  // Does another database still free the tables that it has replaced? It runs
  // on a thread of its own, as it would while this one waits for the disk.
  bool OtherDatabaseFreesItsTables() {
    std::thread([this] {
      for (int i = 0; i < 2; ++i) {
        ASSERT_OK(other_->Put({}, "key", "value"));
        ASSERT_OK(other_->CompactRange({}, {}, {}));
      }
    }).join();
    return other_->GetMetrics().obsolete_bytes == 0;
  }

  int Count(Call kind, const std::function<void()>& run) {
    int count = 0;
    hook_ = [&](Call call) { count += call == kind ? 1 : 0; };
    run();
    hook_ = nullptr;
    return count;
  }

  Hook hook_;
  const Hook forward_ = [this](Call call) {
    if (hook_ != nullptr) hook_(call);
  };
  Options options_;
  std::unique_ptr<DB> other_;
  std::unique_ptr<DB> db_;
};

// The parameter says whether the values are in blob files.
class SlowReadsOfValues : public SlowReads,
                          public testing::WithParamInterface<bool> {
 protected:
  SlowReadsOfValues() {
    options_.min_blob_size = GetParam() ? 100 : 0;
    Reopen();
    Load(kKeys);
  }
};
INSTANTIATE_TEST_SUITE_P(InBlobFiles, SlowReadsOfValues, testing::Bool());

TEST_P(SlowReadsOfValues, HoldBackNothingOfAnotherDatabase) {
  // So many range deletes have blocks of their own.
  for (size_t i = 0; i < 2000; ++i) {
    ASSERT_OK(db_->DeleteRange({}, Key(i) + "a", Key(i) + "b"));
  }
  AddOperands("+");
  const std::map<std::string, std::function<void()>> reads = {
      {"Get",
       [&] { EXPECT_EQ(db_->Get(Key(7)).value_or(""), Value(7) + "+"); }},
      {"MultiGet",
       [&] {
         Batch batch(4, 3000);
         db_->MultiGet({}, batch.keys, batch.values, batch.statuses);
         batch.ExpectValues(3000, "+");
       }},
      {"iterator",
       [&] {
         const auto it = db_->NewIterator();
         it->Seek(Key(7));
         ASSERT_TRUE(it->Valid()) << it->status();
         EXPECT_EQ(it->value(), Value(7) + "+");
       }},
      {"transaction", [&] {
         Batch batch(4, 3000);
         db_->BeginTransaction()->MultiGet({}, batch.keys, batch.values,
                                           batch.statuses);
         batch.ExpectValues(3000, "+");
       }}};
  const auto check = [&](const std::string& name,
                         const std::function<void()>& read) {
    int calls = 0;
    int holding_back = 0;
    hook_ = [&](Call) {
      ++calls;
      if (!OtherDatabaseFreesItsTables()) ++holding_back;
    };
    read();
    hook_ = nullptr;
    EXPECT_GT(calls, 0) << name;
    EXPECT_EQ(holding_back, 0) << name;
  };
  for (const auto& [name, read] : reads) {
    Reopen();
    check(name + " of closed tables", read);
    check(name + " of open tables", read);
  }
  const auto transaction = db_->BeginTransaction();
  ASSERT_OK(db_->Put({}, "contended", "other"));
  ASSERT_OK(db_->Flush());
  check("conflict check", [&] {
    absl::Status status = transaction->Put("contended", "own");
    if (status.ok()) status = transaction->Commit();
    EXPECT_TRUE(absl::IsAborted(status)) << status;
  });
}

TEST_F(SlowReads, AMultiGetOfManyCachedKeysHoldsBackLittle) {
  options_.comparator = std::make_shared<HookedOrder>(forward_);
  Reopen();
  for (size_t i = 0; i < 4096; ++i) ASSERT_OK(db_->Put({}, Key(i), Value(i)));
  Batch batch(4096, 1);
  const auto read = [&] {
    db_->MultiGet({}, batch.keys, batch.values, batch.statuses);
  };
  const int comparisons = Count(Call::kCompare, read);
  ASSERT_GT(comparisons, 1);
  int made = 0;
  hook_ = [&](Call) {
    if (++made == 1) {
      EXPECT_FALSE(OtherDatabaseFreesItsTables());
    } else if (made == comparisons) {
      // This finds the tables of the first compactions unused, and replaces
      // none.
      std::thread([&] {
        const auto family = other_->CreateColumnFamily({}, "brief");
        ASSERT_OK(other_->DropColumnFamily(family.value()));
      }).join();
      EXPECT_EQ(other_->GetMetrics().obsolete_bytes, 0u);
    }
  };
  read();
  EXPECT_EQ(made, comparisons);
  batch.ExpectValues(1, "");
}

// A batch of 32 keys reads its partitions together, then its data blocks, and
// then its blobs.
constexpr int kWaitsPerTable = 3 * 512 / 32;

TEST_P(SlowReadsOfValues, OverlapInATransaction) {
  const auto transaction = db_->BeginTransaction();
  Batch batch(512, 20);
  const auto read = [&] {
    transaction->MultiGet({}, batch.keys, batch.values, batch.statuses);
  };
  read();  // Opens the files.
  EXPECT_LE(Count(Call::kRead, read), kWaitsPerTable);
  batch.ExpectValues(20, "");
  for (const std::string_view key : batch.keys) {
    ASSERT_OK(transaction->Merge(key, "+"));
  }
  EXPECT_LE(Count(Call::kRead, read), kWaitsPerTable);
  batch.ExpectValues(20, "+");
}

TEST_P(SlowReadsOfValues, OverlapUnderMergeOperands) {
  AddOperands("a");
  AddOperands("b");
  Batch batch(512, 20);
  const auto read = [&] {
    db_->MultiGet({}, batch.keys, batch.values, batch.statuses);
  };
  read();  // Opens the files.
  // The lookups of the three versions pass one, two and three tables.
  EXPECT_LE(Count(Call::kRead, read), (1 + 2 + 3) * kWaitsPerTable);
  batch.ExpectValues(20, "ab");
}

class SlowRemovals : public SlowReads {
 protected:
  // Returns an iterator that is the last user of a table.
  std::unique_ptr<Iterator> OldIterator() {
    Load(10);
    std::unique_ptr<Iterator> it = db_->NewIterator();
    Load(10);
    EXPECT_GT(db_->GetMetrics().obsolete_bytes, 0u);
    return it;
  }
};

TEST_F(SlowRemovals, AnIteratorLeavesThemToAJob) {
  Reopen();
  auto it = OldIterator();
  EXPECT_EQ(Count(Call::kRemove, [&] { EXPECT_OK(it->Refresh()); }), 0);
  EXPECT_GT(Count(Call::kRemove, [&] { EXPECT_OK(db_->WaitForIdle()); }), 0);
  Load(10);
  EXPECT_EQ(Count(Call::kRemove, [&] { it.reset(); }), 0);
  EXPECT_GT(Count(Call::kRemove, [&] { EXPECT_OK(db_->WaitForIdle()); }), 0);
  EXPECT_EQ(db_->GetMetrics().obsolete_bytes, 0u);
  it = OldIterator();
  it.reset();
  EXPECT_GT(Count(Call::kRemove, [&] { EXPECT_OK(db_->Close()); }), 0);
}

// The next call may need the space, and may not be allowed to wait.
TEST_F(SlowRemovals, NearTheSpaceLimitAnIteratorRemovesThemItself) {
  Reopen();
  auto it = OldIterator();
  ASSERT_OK(db_->SetOptions({{"max_space_bytes", "1M"}}));
  const std::string filler(size_t{64} << 10, 'x');
  for (int i = 0; i < 100 && db_->GetMetrics().delayed_write_rate == 0; ++i) {
    db_->Put({}, absl::StrCat("filler", i), filler).IgnoreError();
    ASSERT_OK(db_->Flush());
  }
  ASSERT_GT(db_->GetMetrics().delayed_write_rate, 0u);
  EXPECT_GT(Count(Call::kRemove, [&] { it.reset(); }), 0);
}

TEST_F(SlowRemovals, AnIteratorThatEndsDuringTheJobGetsAnotherOne) {
  Reopen();
  auto first = OldIterator();
  auto second = OldIterator();
  hook_ = [&](Call call) {
    if (call == Call::kRemove) second.reset();
  };
  first.reset();
  for (int i = 0; i < 2; ++i) ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(second, nullptr);
  EXPECT_EQ(db_->GetMetrics().obsolete_bytes, 0u);
}

TEST_F(SlowRemovals, DoNotDelayAFlush) {
  options_.executor = nullptr;
  Reopen();
  auto it = OldIterator();
  std::promise<void> removing;
  std::promise<void> flushed;
  std::atomic<bool> is_first = true;
  hook_ = [&](Call call) {
    if (call != Call::kRemove || !is_first.exchange(false)) return;
    removing.set_value();
    EXPECT_EQ(flushed.get_future().wait_for(kTimeout),
              std::future_status::ready);
  };
  it.reset();
  removing.get_future().wait();
  EXPECT_OK(db_->Put({}, "key", "value"));
  EXPECT_OK(db_->Flush());
  flushed.set_value();
  EXPECT_OK(db_->Close());
}

class SlowOpen : public SlowReads {
 protected:
  SlowOpen() {
    options_.block_cache_size = size_t{32} << 20;
    options_.target_file_size_base = size_t{16} << 10;
    Reopen();
    Load(kKeys);
    Load(kKeys);
    db_.reset();
    options_.executor = nullptr;
  }

  // Holds the calls of this kind until four have begun. Returns whether that
  // has happened.
  bool Overlaps(Call kind, const std::function<void()>& run) {
    std::atomic<int> begun = 0;
    std::promise<void> enough;
    const std::shared_future<void> released = enough.get_future();
    std::atomic<bool> timed_out = false;
    hook_ = [&](Call call) {
      if (call != kind || timed_out) return;
      if (++begun == 4) enough.set_value();
      if (released.wait_for(kTimeout) != std::future_status::ready)
        timed_out = true;
    };
    run();
    hook_ = nullptr;
    return begun >= 4 && !timed_out;
  }
};

TEST_F(SlowOpen, ChecksAndOpensSeveralTablesAtOnce) {
  EXPECT_TRUE(Overlaps(Call::kStat, [&] { Reopen(); }));
  EXPECT_TRUE(
      Overlaps(Call::kRead, [&] { EXPECT_OK(bindings::OpenAllTables(*db_)); }));
  EXPECT_EQ(db_->GetMetrics().open_tables, db_->GetLiveTables().value().size());
  EXPECT_TRUE(Overlaps(Call::kRead,
                       [&] { EXPECT_OK(DB::OpenReadOnly(options_, "/db")); }));
}

TEST_F(SlowOpen, StillChecksEveryTable) {
  FileSystem& files = *options_.file_system;
  const std::vector<std::string> names = files.ListDirectory("/db").value();
  int tables = 0;
  for (const std::string& name : names) {
    if (!name.ends_with(".sst")) continue;
    ++tables;
    ASSERT_OK(files.RenameFile("/db/" + name, "/away", {}));
    const absl::Status status = DB::Open(options_, "/db").status();
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_NE(status.ToString().find(name), std::string::npos) << status;
    ASSERT_OK(files.RenameFile("/away", "/db/" + name, {}));
  }
  EXPECT_GE(tables, 64);
}

}  // namespace
}  // namespace lissom::slow_reads_test
