// With default options, a flush keeps large values that do not compress out of
// its table (docs/large-values.md). It adopts the WAL as their blob file, or
// copies them into a new one. promises_test checks the erasure from such files.
//
// The cases stay in one file because they all share its fixture, which has the
// simulated disk and the model. They also cover db/output/value_survey.cc.
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/wal/log_format.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/records.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::automatic_blob_test {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;
constexpr uint64_t kLargeDisk = uint64_t{1} << 40;
// A usual flush has so many keys with values of this size.
constexpr int kKeys = 100;
constexpr size_t kValueBytes = 4000;

// Where a flush has put its large values.
constexpr std::string_view kInTable = "the table";
constexpr std::string_view kCopied = "a copy";
constexpr std::string_view kAdopted = "the WAL";

using Content = std::map<std::string, std::string>;
using Names = std::set<std::string>;

std::string Key(int number) { return absl::StrCat("key", 1'000'000 + number); }

Content ContentOf(DB& db, const ReadOptions& options = {},
                  bool forward = true) {
  Content content;
  const std::unique_ptr<Iterator> it = db.NewIterator(options);
  for (forward ? it->SeekToFirst() : it->SeekToLast(); it->Valid();
       forward ? it->Next() : it->Prev()) {
    content.emplace(it->key(), it->value());
  }
  EXPECT_OK(it->status());
  return content;
}

Names BlobFilesOf(DB& db) {
  Names names;
  const std::vector<LiveTable> tables = db.GetLiveTables().value();
  for (const LiveTable& table : tables) {
    names.insert(table.blob_files.begin(), table.blob_files.end());
  }
  return names;
}

// The directory has exactly the tables and blob files that the database uses.
void ExpectNoLeftovers(DB& db, FileSystem& files) {
  ASSERT_OK(db.WaitForIdle());
  Names live = BlobFilesOf(db);
  const std::vector<LiveTable> tables = db.GetLiveTables().value();
  for (const LiveTable& table : tables) live.insert(table.file_name);
  Names found;
  const std::vector<std::string> names = files.ListDirectory("/db").value();
  for (const std::string& name : names) {
    if (name.ends_with(".sst") || name.ends_with(".blob")) found.insert(name);
  }
  EXPECT_EQ(found, live);
}

// A test can replace the way in which this file system makes hard links.
class OwnLinks final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    return link != nullptr ? link(from, to)
                           : base().LinkFile(from, to, context);
  }

  std::function<absl::Status(const std::string&, const std::string&)> link;
};

class NoFilters final : public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return nullptr;
  }
};

// Nothing is compacted unless a test asks for it.
class AutomaticBlobTest : public testing::Test {
 protected:
  AutomaticBlobTest() {
    options_.create_if_missing = true;
    options_.clock = clock_;
    options_.executor = executor_;
    options_.info_log = std::make_shared<NullLogger>();
    options_.random_seed = seed_ | 1;
    options_.memory_budget = 256 * kMiB;
    options_.write_buffer_size = 4 * kMiB;
    options_.merge_operator = MergeOperator::StringAppend(',');
    options_.disable_auto_compactions = true;
  }

  // Begins with an empty disk and an empty model.
  void Create(uint64_t disk_bytes = kLargeDisk) {
    db_.reset();
    model_.clear();
    memory_ = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = records_operations_});
    disk_ = std::make_shared<SmallDisk>(disk_bytes, memory_);
    disk_->set_keeps_space(true);
    links_ = std::make_shared<OwnLinks>(disk_);
    faults_ = std::make_shared<FaultInjectionFileSystem>(links_);
    options_.file_system = faults_;
    Reopen();
  }
  void Reopen() {
    db_.reset();
    db_ = DB::Open(options_, "/db").value();
  }
  // Each flush is merged with the older tables at once.
  void CompactEagerly() {
    options_.disable_auto_compactions = false;
    options_.adaptive_compaction = false;
    options_.level0_file_num_compaction_trigger = 1;
  }

  // Returns a new value, which the model has from now on.
  const std::string& NewValue(int number, size_t bytes = kValueBytes) {
    return model_[Key(number)] = IncompressibleBytes(random_, bytes);
  }
  void Put(int first, int count = kKeys, size_t bytes = kValueBytes,
           const WriteOptions& options = {}) {
    for (int i = first; i < first + count; ++i) {
      ASSERT_OK(db_->Put(options, Key(i), NewValue(i, bytes)));
    }
  }
  void Delete(int number) {
    ASSERT_OK(db_->Delete({}, Key(number)));
    model_.erase(Key(number));
  }

  // Flushes, and returns where the newest table of the default family has its
  // large values.
  std::string_view Flush() {
    EXPECT_OK(db_->Flush());
    const std::vector<LiveTable> tables =
        db_->GetLiveTablesOf(db_->DefaultColumnFamily()).value();
    if (tables.empty()) return "nowhere";
    const LiveTable& newest =
        *std::ranges::max_element(tables, {}, &LiveTable::file_name);
    if (newest.blob_files.empty()) return kInTable;
    if (!newest.blob_files.back().ends_with(".sst")) return "a requested file";
    return BytesOf(newest.blob_files.back()).starts_with(kWalMagic) ? kAdopted
                                                                    : kCopied;
  }
  void Settle() {
    ASSERT_OK(db_->Flush());
    ASSERT_OK(db_->WaitForIdle());
  }
  std::string BytesOf(const std::string& name) const {
    return memory_->GetBytes("/db/" + name).value();
  }
  uint64_t AutomaticFiles() { return db_->GetMetrics().automatic_blob_files; }

  // Reads everything in each way, from the files.
  void ExpectContent(const Content& expected,
                     const Snapshot* snapshot = nullptr) {
    const ReadOptions options = {.snapshot = snapshot, .fill_cache = false};
    EXPECT_TRUE(ContentOf(*db_, options) == expected);
    EXPECT_TRUE(ContentOf(*db_, options, /*forward=*/false) == expected);
    std::vector<std::string_view> keys;
    keys.reserve(expected.size());
    for (const auto& entry : expected) keys.emplace_back(entry.first);
    std::vector<PinnedValue> values(keys.size());
    std::vector<absl::Status> statuses(keys.size());
    db_->MultiGet(options, keys, values, statuses);
    size_t i = 0;
    for (const auto& [key, value] : expected) {
      ASSERT_OK(statuses[i]) << key;
      ASSERT_TRUE(values[i++].view() == value) << key;
      std::string found;
      ASSERT_OK(db_->Get(options, key, &found)) << key;
      ASSERT_TRUE(found == value) << key;
    }
  }
  void ExpectIntact() {
    ExpectContent(model_);
    EXPECT_OK(db_->VerifyChecksums());
    ExpectNoLeftovers(*db_, *memory_);
    Reopen();
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }

  // Loads new keys in a scattered order with `files` flushes, and returns the
  // bytes that were written to all files for each byte of a value.
  double WriteAmplificationOfLoad(int files) {
    constexpr int kValues = 17;  // Of each flush.
    constexpr size_t kBytes = 16'000;
    options_.disable_auto_compactions = false;
    Create();
    for (int file = 0; file < files && !HasFailure(); ++file) {
      for (int i = 0; i < kValues; ++i) Put(i * files + file, 1, kBytes);
      Settle();
    }
    EXPECT_GT(db_->GetMetrics().compactions, 0u);
    EXPECT_OK(db_->VerifyChecksums());
    using Kind = IoContext::Kind;
    return static_cast<double>(faults_->bytes_appended(Kind::kWal) +
                               faults_->bytes_appended(Kind::kTable) +
                               faults_->bytes_appended(Kind::kManifest)) /
           static_cast<double>(model_.size() * kBytes);
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(seed_, clock_);
  bool records_operations_ = false;
  std::shared_ptr<MemoryFileSystem> memory_;
  std::shared_ptr<SmallDisk> disk_;
  std::shared_ptr<OwnLinks> links_;
  std::shared_ptr<FaultInjectionFileSystem> faults_;
  Options options_;
  Content model_;
  std::unique_ptr<DB> db_;
};

// --- Which flushes separate their values

TEST_F(AutomaticBlobTest, AFlushAdoptsAWalOfLargeValuesAndWritesNoneAgain) {
  Create();
  for (int flush = 0; flush < 3; ++flush) {
    Put(flush * kKeys, kKeys, kValueBytes, {.sync = flush == 1});
    EXPECT_EQ(Flush(), kAdopted) << flush;
  }
  uint64_t bytes = 0;
  for (const std::string& name : BlobFilesOf(*db_))
    bytes += BytesOf(name).size();
  const Metrics metrics = db_->GetMetrics();
  EXPECT_EQ(metrics.blob_files, 3u);
  EXPECT_EQ(metrics.automatic_blob_files, 3u);
  EXPECT_EQ(metrics.automatic_blob_file_bytes, bytes);
  EXPECT_EQ(metrics.blob_bytes_written, 0u);
  EXPECT_LT(faults_->bytes_appended(IoContext::Kind::kTable), bytes / 20);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AnAdoptedWalKeepsNoPreallocatedSpace) {
  for (const bool sync : {false, true}) {
    Create();
    Put(0, kKeys, kValueBytes, {.sync = sync});
    ASSERT_EQ(Flush(), kAdopted);
    const std::string name = *BlobFilesOf(*db_).begin();
    const uint64_t size = BytesOf(name).size();
    db_.reset();
    const uint64_t before = disk_->used();
    ASSERT_OK(disk_->RemoveFile("/db/" + name, {}));
    EXPECT_EQ(before - disk_->used(), size) << sync;
  }
}

TEST_F(AutomaticBlobTest, TextStaysInTheTable) {
  Create();
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_OK(db_->Put({}, Key(i), RandomRecord(random_, 0, kValueBytes)));
  }
  EXPECT_EQ(Flush(), kInTable);
}

TEST_F(AutomaticBlobTest, ValuesThatOnlyCompressTogetherStayInTheTable) {
  Create();
  const std::string value = IncompressibleBytes(random_, kValueBytes);
  for (int i = 0; i < kKeys; ++i) ASSERT_OK(db_->Put({}, Key(i), value));
  EXPECT_EQ(Flush(), kInTable);
}

// Pieces of the flush's sample that overlapped would seem to compress.
TEST_F(AutomaticBlobTest, AFewValuesAreSeparatedWhateverTheirSize) {
  Create();
  for (size_t count = 4; count <= 64; count += 4) {
    Put(0, static_cast<int>(count), 320'000 / count);
    EXPECT_EQ(Flush(), kAdopted) << count;
  }
}

TEST_F(AutomaticBlobTest, ValuesNeed1000BytesAndMustMakeUpMostOfTheFlush) {
  Create();
  Put(0, 400, 999);
  EXPECT_EQ(Flush(), kInTable);
  Put(0, 400, 1000);
  EXPECT_EQ(Flush(), kAdopted);
  Put(0, 50);  // These are less than 256 KiB.
  EXPECT_EQ(Flush(), kInTable);
  Put(0);
  Put(kKeys, 600, 900);
  EXPECT_EQ(Flush(), kInTable);
  Put(0);
  Put(kKeys, 100, 900);  // Too much of the WAL would be garbage.
  EXPECT_EQ(Flush(), kCopied);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, SomeOptionsPreventAdoptionOrSeparation) {
  const struct {
    void (*change)(Options&);
    std::string_view place;
  } cases[] = {
      {[](Options& o) { o.min_blob_size = 0; }, kInTable},
      {[](Options& o) { o.min_blob_size = 1000; }, "a requested file"},
      {[](Options& o) {
         o.compaction_filter_factory = std::make_shared<NoFilters>();
       },
       kInTable},
      {[](Options& o) { o.ttl = absl::Hours(1); }, kInTable},
      {[](Options& o) { o.max_space_bytes = kLargeDisk; }, kInTable},
      {[](Options& o) { o.keep_wal_bytes = kMiB; }, kCopied},
      {[](Options& o) { o.use_direct_io_for_flush_and_compaction = true; },
       kCopied}};
  const Options usual = options_;
  for (const auto& each : cases) {
    SCOPED_TRACE(&each - cases);
    options_ = usual;
    each.change(options_);
    Create();
    Put(0);
    EXPECT_EQ(Flush(), each.place);
    ExpectContent(model_);
  }
}

TEST_F(AutomaticBlobTest, SetOptionsTurnsSeparationOffAndOn) {
  Create();
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "0"}}));
  Put(0);
  EXPECT_EQ(Flush(), kInTable);
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "auto"}}));
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
}

TEST_F(AutomaticBlobTest, OnASmallDiskValuesStayInTheTable) {
  options_.write_buffer_size = kMiB;
  Create(5 * kMiB);
  Put(0);
  EXPECT_EQ(Flush(), kInTable);
}

TEST_F(AutomaticBlobTest, ValuesThatExpireStayInTheTable) {
  options_.merge_operator = nullptr;
  Create();
  const absl::Time expiry = clock_->Now() + absl::Hours(1);
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_OK(db_->PutWithExpiry({}, Key(i), NewValue(i), expiry));
  }
  EXPECT_EQ(Flush(), kInTable);
  // One of them does not keep the other values from being separated.
  ASSERT_OK(db_->PutWithExpiry({}, Key(0), NewValue(0), expiry));
  Put(1);
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_EQ(db_->GetExpiry({}, Key(0)).value_or(absl::InfinitePast()), expiry);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, ValuesWithoutAWalAreCopied) {
  Create();
  Put(0, kKeys, kValueBytes, {.disable_wal = true});
  EXPECT_EQ(Flush(), kCopied);
  EXPECT_GT(db_->GetMetrics().blob_bytes_written, kKeys * kValueBytes);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AFewValuesWithoutAWalStayInTheTableOfAnAdoption) {
  Create();
  Put(0);
  Put(kKeys, 2, kValueBytes, {.disable_wal = true});
  Put(kKeys + 2);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AWalWithChangesOfAnotherFamilyIsNotAdopted) {
  Create();
  const ColumnFamily other = db_->CreateColumnFamily({}, "other").value();
  Put(0, 1);
  ASSERT_OK(db_->Flush());
  Put(0);
  ASSERT_OK(db_->Delete({}, other, "key"));
  EXPECT_EQ(Flush(), kCopied);
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  // The other family can adopt a WAL too, once it has one to itself.
  const std::string value = IncompressibleBytes(random_, 300'000);
  const uint64_t copied = db_->GetMetrics().blob_bytes_written;
  ASSERT_OK(db_->Put({}, other, "key", value));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(db_->GetMetrics(other).value().automatic_blob_files, 1u);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, copied);
  EXPECT_TRUE(db_->Get(other, "key").value_or("") == value);
  ASSERT_OK(db_->DropColumnFamily(other));
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, OverwritesInTheMemtableCountAsGarbage) {
  Create();
  for (const auto& [overwritten, place] :
       {std::pair(5, kAdopted), std::pair(25, kCopied),
        std::pair(2 * kKeys, kInTable)}) {
    Put(0);
    for (int i = 0; i < overwritten; ++i) Put(i % kKeys, 1);
    EXPECT_EQ(Flush(), place) << overwritten;
    ExpectContent(model_);
  }
}

TEST_F(AutomaticBlobTest, WithoutHardLinksValuesAreCopiedAndThreeTriesAreMade) {
  Create();
  int tries = 0;
  links_->link = [&tries](const std::string&, const std::string&) {
    ++tries;
    return absl::UnimplementedError("no hard links");
  };
  for (int flush = 0; flush < 5; ++flush) {
    Put(flush * kKeys);
    EXPECT_EQ(Flush(), kCopied) << flush;
  }
  links_->link = nullptr;
  EXPECT_EQ(tries, 3);
  EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AfterAFailedLinkValuesAreCopiedAndNoLinkStays) {
  Create();
  for (const auto effect : {Fault::Effect::kNothing, Fault::Effect::kDone}) {
    Put(0);
    const uint64_t fault =
        faults_->Arm({.op = FileOp::kLink, .effect = effect});
    EXPECT_EQ(Flush(), kCopied);
    EXPECT_EQ(faults_->hits(fault), 1u);
  }
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

// A file system that encrypts each kind of file with its own key does that.
TEST_F(AutomaticBlobTest, IfALinkHasOtherBytesValuesAreCopied) {
  Create();
  for (const size_t unchanged : {size_t{0}, kLogHeaderBytes + 100}) {
    links_->link = [this, unchanged](const std::string& from,
                                     const std::string& to) {
      std::string bytes = memory_->GetBytes(from).value();
      std::fill(bytes.begin() + static_cast<ptrdiff_t>(unchanged), bytes.end(),
                'x');
      return memory_->SetBytes(to, bytes);
    };
    Put(0);
    EXPECT_EQ(Flush(), kCopied) << unchanged;
  }
  links_->link = nullptr;
  ExpectIntact();
}

// --- The cost of a load

TEST_F(AutomaticBlobTest, ALoadWritesEachValueOnceHoweverManyFilesItHas) {
  for (const int files : {8, 80}) {
    EXPECT_LT(WriteAmplificationOfLoad(files), 1.1) << files;
    EXPECT_EQ(AutomaticFiles(), static_cast<uint64_t>(files));
  }
}

TEST_F(AutomaticBlobTest, ALoadWithMoreThan1024FilesMovesFewValues) {
  if (Scaled(100) <= 100) GTEST_SKIP() << "it needs 700 MB of memory";
  EXPECT_LT(WriteAmplificationOfLoad(1100), 2.0);
  EXPECT_TRUE(ContentOf(*db_) == model_);
}

// --- The places of the values in the WAL

TEST_F(AutomaticBlobTest, OtherEntriesOfABatchDoNotShiftItsValues) {
  Create();
  WriteBatch batch;
  for (int i = 0; i < 2 * kKeys; ++i) {
    if (random_.OneIn(3)) batch.PutLogData("a note");
    batch.Put(Key(i), NewValue(i, kValueBytes + random_.Uniform(100)));
    if (i % 50 == 10) {
      batch.Delete(Key(i - 1));
      model_.erase(Key(i - 1));
    } else if (i % 50 == 20) {
      batch.Merge(Key(i - 1), "operand");
      model_[Key(i - 1)] += ",operand";
    } else if (i % 100 == 30) {
      batch.Merge(Key(1000 + i), NewValue(1000 + i, 1500));
    } else if (i % 10 == 5) {
      batch.Put(Key(1000 + i), NewValue(1000 + i, 10));
    }
    if (!random_.OneIn(6)) continue;
    ASSERT_OK(db_->WriteAndClear({.sync = random_.OneIn(4)}, batch));
  }
  ASSERT_OK(db_->Write({}, batch));
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AWalWithARangeDeleteIsNotAdopted) {
  Create();
  Put(0);
  ASSERT_OK(db_->DeleteRange({}, Key(0), Key(1)));
  model_.erase(Key(0));
  EXPECT_EQ(Flush(), kCopied);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, SinglePutsOfAllSizesAreFoundInTheWal) {
  options_.write_buffer_size = 16 * kMiB;
  Create();
  int key = 0;
  for (size_t bytes = 512; bytes <= kMiB; bytes *= 2) {
    Put(key++, 1, bytes - 1);
    Put(key++, 1, bytes);
  }
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_LT(db_->GetMetrics().table_bytes, 10'000u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, TheValuesOfTransactionsAreFoundInTheWal) {
  using Concurrency = TransactionOptions::Concurrency;
  Create();
  for (const auto way : {Concurrency::kLocks, Concurrency::kOptimistic}) {
    const auto transaction = db_->BeginTransaction({.concurrency = way});
    for (int i = 0; i < kKeys; ++i) {
      std::string old;
      if (model_.contains(Key(i))) {
        ASSERT_OK(transaction->GetForUpdate({}, Key(i), &old));
        ASSERT_TRUE(old == model_[Key(i)]);
      }
      ASSERT_OK(transaction->Put(Key(i), NewValue(i)));
      ASSERT_OK(transaction->SetSavePoint());
      ASSERT_OK(transaction->Put(Key(i), old));
      ASSERT_OK(transaction->RollbackToSavePoint());
    }
    ASSERT_OK(transaction->Commit());
    EXPECT_EQ(Flush(), kAdopted);
  }
  ExpectIntact();
}

#ifdef LISSOM_CHECKS  // The test needs sync points.
TEST_F(AutomaticBlobTest, TheValuesOfConcurrentWritersAreFoundInTheWal) {
  constexpr int kFollowers = 4;
  options_.executor = nullptr;
  options_.clock = nullptr;
  Create();
  Put(0);
  std::vector<WriteBatch> batches(kFollowers);
  int key = kKeys;
  for (WriteBatch& batch : batches) {
    batch.PutLogData("a note");
    for (const size_t bytes : {3000u, 10u, 5000u}) {
      batch.Put(Key(key), NewValue(key, bytes));
      ++key;
    }
  }
  // The first write does not finish before the others wait as one group.
  std::atomic<bool> has_begun = false;
  std::atomic<int> joined = 0;
  std::vector<std::thread> threads;
  threads.reserve(kFollowers);
  SyncPoints::Set("WritePath:Joined", [&] {
    if (!has_begun) return;
    ++joined;
    joined.notify_all();
  });
  SyncPoints::Set("WritePath:Logged", [&] {
    if (has_begun.exchange(true)) return;
    for (const WriteBatch& batch : batches) {
      threads.emplace_back(
          [this, own = &batch] { EXPECT_OK(db_->Write({}, *own)); });
    }
    for (int seen = joined; seen < kFollowers; seen = joined) joined.wait(seen);
  });
  const uint64_t before = db_->GetMetrics().wal_writes;
  Put(key, 1);
  for (std::thread& thread : threads) thread.join();
  SyncPoints::ClearAll();
  EXPECT_LT(db_->GetMetrics().wal_writes - before, uint64_t{1 + kFollowers});
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_EQ(db_->GetLiveTables().value().at(0).blob_bytes,
            (kKeys + 1) * kValueBytes + size_t{kFollowers} * 8000);
  ExpectIntact();
}
#endif

TEST_F(AutomaticBlobTest, SnapshotsAndIteratorsKeepTheirValues) {
  Create();
  Put(0);
  const Content first = model_;
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  Put(0, 3);  // The same WAL has both versions of these keys.
  ASSERT_EQ(Flush(), kAdopted);
  const std::string last = model_.rbegin()->second;
  std::unique_ptr<Iterator> it = db_->NewIterator();
  Put(0);
  ASSERT_EQ(Flush(), kAdopted);
  ExpectContent(first, snapshot.get());
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(AutomaticFiles(), 0u);
  ExpectContent(first, snapshot.get());
  it->SeekToLast();
  ASSERT_TRUE(it->Valid()) << it->status();
  EXPECT_TRUE(it->value() == last);
  it.reset();
  snapshot.reset();
  ExpectIntact();
}

// --- Garbage collection, scans and CompactRange

TEST_F(AutomaticBlobTest, GarbageIsCollectedAbove15Percent) {
  CompactEagerly();
  Create();
  for (int file = 0; file < 4; ++file) {
    Put(file * kKeys);
    Settle();
  }
  const auto delete_percent = [this](int from, int to) {
    for (int i = 0; i < 4 * kKeys; ++i) {
      const int rank = i * 37 % 100;
      if (rank >= from && rank < to) Delete(i);
    }
    Settle();
    return db_->GetMetrics();
  };
  const Metrics below = delete_percent(0, 12);
  EXPECT_GT(below.dead_blob_bytes, below.blob_file_bytes / 10);
  EXPECT_EQ(below.blob_bytes_written, 0u);
  const Metrics above = delete_percent(12, 18);
  EXPECT_GT(above.blob_bytes_written, 0u);
  EXPECT_LE(above.dead_blob_bytes,
            (above.blob_file_bytes + above.table_bytes) * 15 / 100);
  EXPECT_EQ(above.automatic_blob_files, above.blob_files);
  EXPECT_LT(above.table_bytes, above.blob_file_bytes / 20);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, MuchGarbageSlowsWritesDownUntilItIsCollected) {
  constexpr int kFiles = 16;
  options_.write_buffer_size = kMiB;
  CompactEagerly();
  Create();
  for (int file = 0; file < kFiles; ++file) {
    Put(file * kKeys);
    Settle();
  }
  for (int i = 0; i < kFiles * kKeys; ++i) {
    if (i % 4 != 0) Delete(i);
  }
  uint64_t lowest_rate = UINT64_MAX;
  SyncPoints::Set("CompactionManager:BeforePick", [&] {
    const uint64_t rate = db_->GetMetrics().delayed_write_rate;
    if (rate != 0) lowest_rate = std::min(lowest_rate, rate);
  });
  Settle();
  SyncPoints::ClearAll();
  EXPECT_EQ(lowest_rate, 64 * kMiB);
  EXPECT_EQ(db_->GetMetrics().delayed_write_rate, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, Level0GoesDownOntoTablesThatHaveTheirValues) {
  options_.disable_auto_compactions = false;
  options_.adaptive_compaction = false;
  Create();
  Put(0, 4 * kKeys);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  const uint64_t bytes = db_->GetMetrics().table_bytes;
  for (int file = 0; file < 4; ++file) {
    for (int i = file; i < 4 * kKeys; i += 4) Put(i, 1);
    Settle();
  }
  EXPECT_EQ(AutomaticFiles(), 4u);
  EXPECT_LT(db_->GetMetrics().table_bytes, bytes / 10);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AnIdleDatabaseFreesOneFileThatIsMostlyDead) {
  CompactEagerly();
  Create();
  for (int file = 0; file < 16; ++file) {
    Put(file * kKeys, kKeys, 3 * kValueBytes);
    Settle();
  }
  for (int i = 10; i < kKeys; ++i) Delete(i);
  Settle();
  const uint64_t dead = db_->GetMetrics().dead_blob_bytes;
  EXPECT_GT(dead, 3 * kValueBytes * 90);
  for (int look = 0; look < 30; ++look) {
    clock_->Advance(absl::Seconds(5));
    while (executor_->RunOne()) {
    }
  }
  EXPECT_LT(db_->GetMetrics().dead_blob_bytes, dead / 4);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, WithLittleSpaceCompactRangeWritesEachValueOnce) {
  constexpr int kFiles = 24;
  Create();
  for (int file = 0; file < kFiles; ++file) {
    for (int i = 0; i < kKeys; ++i) Put(i * kFiles + file, 1);
    Settle();
  }
  const uint64_t bytes = db_->GetMetrics().blob_file_bytes;
  disk_->set_capacity(disk_->used() + bytes / 4);
  const uint64_t before = faults_->bytes_appended(IoContext::Kind::kTable);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_LT(faults_->bytes_appended(IoContext::Kind::kTable) - before,
            bytes + bytes / 4);
  EXPECT_EQ(db_->GetMetrics().dead_blob_bytes, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, DeletesFreeSpaceOnADiskThatAnotherProgramHasFilled) {
  constexpr int kFiles = 4;
  constexpr int kValues = 8 * kKeys;  // Of each file.
  CompactEagerly();
  Create();
  for (int file = 0; file < kFiles; ++file) {
    for (int i = 0; i < kValues; ++i) Put(i * kFiles + file, 1);
    Settle();
  }
  const uint64_t bytes = db_->GetMetrics().blob_file_bytes;
  disk_->set_capacity(disk_->used());
  for (int i = 0; i < kFiles * kValues / 5; ++i) Delete(i);
  Settle();
  EXPECT_LT(db_->GetMetrics().blob_file_bytes, bytes / 10 * 9);
  EXPECT_TRUE(ContentOf(*db_) == model_);
}

TEST_F(AutomaticBlobTest, ValuesReturnWhenTheFamilyGetsATtl) {
  CompactEagerly();
  Create();
  Put(0);
  EXPECT_EQ(Flush(), kAdopted);
  ASSERT_OK(db_->SetOptions({{"ttl", "24h"}}));
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(AutomaticFiles(), 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, RepeatedScansBringValuesBackIntoTablesOnce) {
  const auto load = [this](int first) {
    for (int i = first; i < first + 1000; ++i)
      Put(i, 1, 1000 + random_.Uniform(400));
    Settle();
  };
  const auto scan = [this] {
    EXPECT_TRUE(ContentOf(*db_, {.fill_cache = false}) == model_);
    EXPECT_OK(db_->WaitForIdle());
  };
  options_.disable_auto_compactions = false;
  Create();
  load(0);
  // These Gets read as many values as 20 scans, and about 5 scans are enough.
  for (int i = 0; i < 20'000; ++i) {
    std::string value;
    ASSERT_OK(db_->Get({.fill_cache = false}, Key(i % 1000), &value));
  }
  scan();
  ASSERT_EQ(AutomaticFiles(), 1u);
  for (int scans = 1; scans < 60 && AutomaticFiles() > 0; ++scans) scan();
  ASSERT_EQ(AutomaticFiles(), 0u);
  const uint64_t written = db_->GetMetrics().compaction_written_bytes;
  EXPECT_LT(written, 1'500'000u);
  for (int scans = 0; scans < 5; ++scans) scan();
  EXPECT_EQ(db_->GetMetrics().compaction_written_bytes, written);
  load(1000);
  EXPECT_EQ(AutomaticFiles(), 0u);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, ACompactRangeWithBoundsMovesNoValueAfterALoad) {
  Create();
  Put(0);
  ASSERT_EQ(Flush(), kAdopted);
  Put(kKeys, kKeys, kValueBytes, {.disable_wal = true});
  ASSERT_EQ(Flush(), kCopied);
  const Names files = BlobFilesOf(*db_);
  ASSERT_OK(db_->CompactRange({}, Key(50), Key(150)));
  EXPECT_EQ(BlobFilesOf(*db_), files);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_read, 0u);
  Put(2 * kKeys);
  EXPECT_NE(Flush(), kInTable);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, ErasureWithBoundsStopsSeparationUntilOneWithout) {
  Create();
  for (int file = 0; file < 2; ++file) {
    Put(file * kKeys);
    ASSERT_EQ(Flush(), kAdopted);
  }
  Put(7, 1);
  ASSERT_OK(db_->CompactRange({}, Key(7), Key(7)));
  EXPECT_EQ(AutomaticFiles(), 1u);  // The second file has nothing to erase.
  Put(2 * kKeys);
  EXPECT_EQ(Flush(), kInTable);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(AutomaticFiles(), 0u);
  Put(3 * kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

// --- Faults

TEST_F(AutomaticBlobTest, AWalWhoseSyncHasFailedIsNotAdopted) {
  Create();
  const std::vector<std::string> paths = memory_->Files();
  const auto wal = std::ranges::find_if(
      paths, [](const std::string& path) { return path.ends_with(".log"); });
  ASSERT_NE(wal, paths.end());
  Put(0);
  const uint64_t fault =
      faults_->Arm({.op = FileOp::kSync,
                    .path_contains = wal->substr(wal->rfind('/') + 1),
                    .on_hit = [this, path = *wal](const std::string&) {
                      EXPECT_OK(memory_->DropUnsynced(path));
                    }});
  const absl::Status flushed = db_->Flush();
  EXPECT_TRUE(absl::IsInternal(flushed) || absl::IsFailedPrecondition(flushed))
      << flushed;
  EXPECT_EQ(faults_->hits(fault), 1u);
  EXPECT_EQ(db_->Put({}, "key", "value").code(),
            absl::StatusCode::kFailedPrecondition);
  ExpectContent(model_);
  ASSERT_OK(db_->Resume());
  EXPECT_EQ(AutomaticFiles(), 0u);
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_EQ(faults_->uses_after_failed_sync(), 0u);
  options_.file_system = memory_ =
      memory_->CrashImageNow(CrashPolicy::SyncedOnly());
  Reopen();
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AFlushSucceedsIfTheDiskBecomesFullDuringIt) {
  for (const bool has_links : {true, false}) {
    Create();
    Put(0);
    links_->link = [this, has_links](const std::string& from,
                                     const std::string& to) {
      disk_->set_capacity(disk_->used());
      return has_links ? disk_->LinkFile(from, to, {})
                       : absl::UnimplementedError("no hard links");
    };
    ASSERT_OK(db_->Flush()) << has_links;
    links_->link = nullptr;
    disk_->set_capacity(kLargeDisk);
    ExpectIntact();
  }
}

TEST_F(AutomaticBlobTest, ADiskHoldsAsManyValuesAsWithTablesAndCanBeEmptied) {
  constexpr size_t kBytes = 6000;
  options_.write_buffer_size = kMiB / 2;
  options_.disable_auto_compactions = false;
  std::vector<int> accepted;
  for (const size_t min_blob_size : {size_t{0}, Options::kAutoBlobSize}) {
    options_.min_blob_size = min_blob_size;
    Create(40 * kMiB);
    int count = 0;
    absl::Status status;
    while ((status = db_->Put({}, Key(count), NewValue(count, kBytes))).ok())
      ++count;
    EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted) << status;
    model_.erase(Key(count));
    accepted.push_back(count);
    EXPECT_EQ(AutomaticFiles() > 0, min_blob_size != 0);
    // No file becomes dead as a whole.
    for (int i = 0; i < count; i += 2) Delete(i);
    Settle();
    Put(count, count / 4, kBytes);
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
  EXPECT_GE(accepted[1], accepted[0] * 9 / 10);
}

TEST_F(AutomaticBlobTest, AFlippedBitInAnAdoptedValueIsDataLoss) {
  Create();
  Put(0);
  ASSERT_EQ(Flush(), kAdopted);
  const std::string name = *BlobFilesOf(*db_).begin();
  const std::string key = Key(50);
  const size_t offset = BytesOf(name).find(model_[key]);
  ASSERT_NE(offset, std::string::npos);
  ASSERT_OK(memory_->FlipBit("/db/" + name,
                             8 * offset + random_.Uniform(8 * kValueBytes)));
  Reopen();
  constexpr auto kDataLoss = absl::StatusCode::kDataLoss;
  EXPECT_EQ(db_->Get(key).status().code(), kDataLoss);
  const std::string neighbour = Key(51);
  const std::string_view keys[] = {key, neighbour};
  PinnedValue values[2];
  absl::Status statuses[2];
  db_->MultiGet({}, keys, values, statuses);
  EXPECT_EQ(statuses[0].code(), kDataLoss);
  ASSERT_OK(statuses[1]);
  EXPECT_TRUE(values[1].view() == model_[neighbour]);
  const std::unique_ptr<Iterator> it = db_->NewIterator();
  it->Seek(key);
  EXPECT_EQ(it->status().code(), kDataLoss);
  EXPECT_EQ(db_->VerifyChecksums().code(), kDataLoss);
  // A compaction must not give the value a new checksum.
  EXPECT_EQ(db_->CompactRange({}, std::nullopt, std::nullopt).code(),
            kDataLoss);
  EXPECT_EQ(db_->Get(key).status().code(), kDataLoss);
}

// --- Crashes

class AutomaticBlobCrashTest : public AutomaticBlobTest {
 protected:
  // The state after a write, and the operations of the file system at which the
  // write had begun, had returned, and was known to be durable.
  struct State {
    Content content;
    size_t begun = 0;
    size_t acknowledged = 0;
    size_t durable = SIZE_MAX;
  };

  void WriteValues(int first, bool sync) {
    WriteBatch batch;
    for (int i = first; i < first + 6; ++i) {
      batch.Put(Key(i), NewValue(i, 16'000));
    }
    const size_t begun = memory_->operation_count();
    ASSERT_OK(db_->Write({.sync = sync}, batch));
    const size_t now = memory_->operation_count();
    states_.push_back({model_, begun, now, sync ? now : SIZE_MAX});
  }

  // The second flush leaves the first file 75% dead, so it is collected.
  void RunScript() {
    for (const int batches : {4, 3}) {
      for (int i = 0; i < batches; ++i) WriteValues(6 * i, /*sync=*/i == 1);
      ASSERT_OK(db_->Flush());
      states_.back().durable = memory_->operation_count();
      ASSERT_OK(db_->WaitForIdle());
    }
    ASSERT_EQ(faults_->count(FileOp::kLink), 2u);
    // Only the six values that the collection has moved were written twice.
    ASSERT_EQ(db_->GetMetrics().blob_bytes_written / 16'000, 6u);
    ASSERT_EQ(AutomaticFiles(), 2u);
  }

  void CheckImage(const CrashReplayer& replayer, const CrashPolicy& policy) {
    const size_t at = replayer.position();
    SCOPED_TRACE(
        absl::StrCat("crash after operation ", at, ", ", ToString(policy)));
    Options options = options_;
    options.file_system = replayer.Image(policy);
    const absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    ASSERT_OK(db);
    const Content found = ContentOf(**db);
    const bool is_kill = policy.kind == CrashPolicy::Kind::kEverything;
    bool is_possible = false;
    for (const State& state : states_) {
      // No earlier state is possible if this one must have survived.
      if ((is_kill ? state.acknowledged : state.durable) <= at)
        is_possible = false;
      if (state.begun <= at && state.content == found) is_possible = true;
    }
    EXPECT_TRUE(is_possible);
    ExpectNoLeftovers(**db, *options.file_system);
    EXPECT_OK((*db)->VerifyChecksums());
  }

  std::vector<State> states_ = std::vector<State>(1);
};

TEST_F(AutomaticBlobCrashTest, AnAdoptionAndACollectionSurviveEveryCrash) {
  records_operations_ = true;
  CompactEagerly();
  Create();
  faults_->ResetCounters();
  const size_t first = memory_->operation_count();
  ASSERT_NO_FATAL_FAILURE(RunScript());
  db_.reset();
  CrashReplayer replayer(*memory_);
  for (size_t at = first + seed_ % ScaledStride();
       at <= memory_->operation_count() && !HasFailure();
       at += ScaledStride()) {
    replayer.AdvanceTo(at);
    CheckImage(replayer, CrashPolicy::SyncedOnly());
    CheckImage(replayer, CrashPolicy::Everything());
    for (uint64_t i = 0; i < Scaled(1); ++i) {
      CheckImage(replayer, CrashPolicy::RandomSubset(random_.Next()));
      CheckImage(replayer, CrashPolicy::Torn(random_.Next()));
    }
  }
}

}  // namespace
}  // namespace lissom::automatic_blob_test
