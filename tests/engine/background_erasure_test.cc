// Erasure in the background: of what snapshots have kept from CompactRange, and
// of what old tombstones hide (docs/guide.md and docs/compaction.md).
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/logger.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"
#include "tests/support/records.h"
#include "util/threads/sync_point.h"

namespace lissom::background_erasure_test {
namespace {

using automatic_blob::BlobFilesOf;
using automatic_blob::Key;
using automatic_blob::kKeys;
using automatic_blob::kValueBytes;
using automatic_blob::Names;
using SnapshotPtr = std::unique_ptr<const Snapshot>;

constexpr absl::Duration kDay = absl::Hours(24);
constexpr int kVictim = 40;

enum class Place : uint8_t { kTable, kCopiedFile, kAdoptedWal, kRequestedFile };
enum class Removal : uint8_t { kDelete, kRangeDelete, kOverwrite };

// Counts the compactions that begin with the reason "erasure".
class ErasureLog final : public Logger {
 public:
  void Log(LogLevel /*level*/, std::string_view line) override {
    if (line.find("begins (erasure)") != std::string_view::npos) ++count;
  }
  int count = 0;
};

class BackgroundErasure : public automatic_blob::AutomaticBlobTest {
 protected:
  BackgroundErasure() {
    clock_->SetNow(absl::FromUnixSeconds(1'800'000'000));
    options_.disable_auto_compactions = false;
    options_.compact_when_idle = false;
    options_.info_log = log_;
  }

  void CreateFor(Place place) {
    place_ = place;
    if (place == Place::kTable) options_.min_blob_size = 0;
    if (place == Place::kRequestedFile) options_.min_blob_size = 256;
    Create();
  }
  // Flushes kKeys values from `first` on into their place.
  void Load(int first = 0) {
    Put(first, kKeys, kValueBytes,
        {.disable_wal = place_ == Place::kCopiedFile});
    constexpr std::string_view kPlaces[] = {
        automatic_blob::kInTable, automatic_blob::kCopied,
        automatic_blob::kAdopted, "a requested file"};
    ASSERT_EQ(Flush(), kPlaces[static_cast<size_t>(place_)]);
    RunDue();
  }
  // Returns a piece of the value that the key had.
  std::string Remove(int number, Removal removal = Removal::kDelete) {
    std::string secret = model_.at(Key(number)).substr(0, 32);
    if (removal == Removal::kOverwrite) {
      Put(number, 1);
    } else if (removal == Removal::kDelete) {
      Delete(number);
    } else {
      EXPECT_OK(db_->DeleteRange({}, Key(number), Key(number + 1)));
      model_.erase(Key(number));
    }
    return secret;
  }
  void CompactAll() {
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    RunDue();
  }
  void FlushAndRun() {
    ASSERT_OK(db_->Flush());
    RunDue();
  }

  // Runs only what has become due by itself.
  void RunDue() {
    for (int tasks = 0; executor_->RunOne(); ++tasks) ASSERT_LT(tasks, 10'000);
  }
  void Pass(absl::Duration time) {
    clock_->Advance(time);
    RunDue();
  }
  // Continues with the files that a crash has left.
  void OpenImage(std::shared_ptr<MemoryFileSystem> image) {
    db_.reset();
    options_.file_system = memory_ = std::move(image);
    Reopen();
    RunDue();
  }

  bool IsOnDisk(std::string_view secret) const {
    return std::ranges::any_of(memory_->Files(), [&](const std::string& path) {
      return path.starts_with("/db/") &&
             memory_->GetBytes(path)->find(secret) != std::string::npos;
    });
  }
  Names Tables() const {
    Names names;
    const std::vector<LiveTable> tables = db_->GetLiveTables().value();
    for (const LiveTable& table : tables) names.insert(table.file_name);
    return names;
  }
  static ptrdiff_t CountGone(const Names& before, const Names& after) {
    return std::ranges::count_if(
        before, [&](const std::string& name) { return !after.contains(name); });
  }

  const std::shared_ptr<ErasureLog> log_ = std::make_shared<ErasureLog>();
  Place place_ = Place::kTable;
};

class InEachPlace
    : public BackgroundErasure,
      public testing::WithParamInterface<std::tuple<Place, Removal>> {
 protected:
  void SetUp() override { CreateFor(std::get<Place>(GetParam())); }
  static Removal removal() { return std::get<Removal>(GetParam()); }

  // Runs the due tasks, and checks that a crash before any of them only delays
  // the erasure.
  void ExpectErasureDespiteCrashes(const std::string& secret) {
    ASSERT_OK(db_->SyncWal());
    std::vector<std::shared_ptr<MemoryFileSystem>> images;
    do {
      images.push_back(memory_->CrashImageNow(CrashPolicy::Everything()));
      ASSERT_LT(images.size(), 100u);
    } while (executor_->RunOne());
    EXPECT_FALSE(IsOnDisk(secret));
    ExpectIntact();
    for (const auto& image : images) {
      OpenImage(image);
      EXPECT_FALSE(IsOnDisk(secret));
      ExpectContent(model_);
    }
  }
};

INSTANTIATE_TEST_SUITE_P(
    , InEachPlace,
    testing::Combine(testing::Values(Place::kTable, Place::kCopiedFile,
                                     Place::kAdoptedWal, Place::kRequestedFile),
                     testing::Values(Removal::kDelete, Removal::kRangeDelete,
                                     Removal::kOverwrite)));

// --- What snapshots have kept from CompactRange

TEST_P(InEachPlace, TheReleaseOfASnapshotFinishesTheErasure) {
  for (const bool is_thorough : {true, false}) {
    Create();
    Load();
    SnapshotPtr snapshot = db_->GetSnapshot();
    const automatic_blob::Content seen = model_;
    const std::string secret = Remove(kVictim, removal());
    ASSERT_OK(db_->CompactRange({.rewrite_last_level = is_thorough},
                                Key(kVictim), Key(kVictim + 1)));
    Pass(kDay);
    ExpectContent(seen, snapshot.get());
    const Names tables = Tables();
    snapshot.reset();
    EXPECT_EQ(Tables(), tables);  // The release itself does none of the work.
    ASSERT_TRUE(IsOnDisk(secret));
    ExpectErasureDespiteCrashes(secret);
  }
}

TEST_P(InEachPlace, AnOrdinaryCompactionPassesTheErasureOn) {
  CompactEagerly();
  Reopen();
  Load();
  SnapshotPtr snapshot = db_->GetSnapshot();
  const std::string secret = Remove(kVictim, removal());
  ASSERT_OK(db_->CompactRange({}, Key(kVictim), Key(kVictim + 1)));
  const Names tables = Tables();
  Put(kVictim + 5, 1);
  const SnapshotPtr later = db_->GetSnapshot();  // It holds nothing erased.
  Put(kVictim + 6, 1);
  FlushAndRun();
  ASSERT_EQ(CountGone(tables, Tables()), std::ssize(tables));
  snapshot.reset();
  RunDue();
  EXPECT_FALSE(IsOnDisk(secret));
}

TEST_F(BackgroundErasure, IncludesATableThatTheCallHadNoOtherReasonToRewrite) {
  CompactEagerly();
  CreateFor(Place::kTable);
  Load();
  SnapshotPtr snapshot = db_->GetSnapshot();
  const std::string secret = Remove(kVictim, Removal::kOverwrite);
  FlushAndRun();
  CompactAll();
  const Names tables = Tables();
  CompactAll();
  EXPECT_EQ(Tables(), tables);
  snapshot.reset();
  RunDue();
  EXPECT_FALSE(IsOnDisk(secret));
  EXPECT_EQ(log_->count, 1);
}

TEST_F(BackgroundErasure, IncludesValuesThatHadExpired) {
  options_.merge_operator = nullptr;
  for (const Place place : {Place::kTable, Place::kRequestedFile}) {
    CreateFor(place);
    const std::string secret = IncompressibleBytes(random_, 1000);
    ASSERT_OK(db_->PutWithExpiry({}, "key", secret, clock_->Now() + kDay));
    Load();
    SnapshotPtr snapshot = db_->GetSnapshot();
    Pass(2 * kDay);
    CompactAll();
    Pass(kDay);
    ASSERT_TRUE(IsOnDisk(secret));
    snapshot.reset();
    Pass(absl::Seconds(10));
    EXPECT_FALSE(IsOnDisk(secret));
  }
}

TEST_F(BackgroundErasure, IncludesKeysInTheManifest) {
  CreateFor(Place::kTable);
  const std::string key = "the last key, which is a bound of its table";
  ASSERT_OK(db_->Put({}, key, "value"));
  Load();
  SnapshotPtr snapshot = db_->GetSnapshot();
  ASSERT_OK(db_->Delete({}, key));
  CompactAll();
  ASSERT_TRUE(IsOnDisk(key));
  snapshot.reset();
  RunDue();
  EXPECT_FALSE(IsOnDisk(key));
}

// An ordinary compaction could train a dictionary on the kept values, and also
// give it to a table that has none of them.
TEST_F(BackgroundErasure, KeptValuesGetIntoNoSharedDictionary) {
  constexpr int kRecords = 12'000;
  const std::string secret = "{address: 17 Wandering Albatross Lane}";
  CompactEagerly();
  options_.target_file_size_base = automatic_blob::kMiB;
  options_.write_buffer_size = 32 * automatic_blob::kMiB;
  Create();
  for (int i = 0; i < 1000; ++i)
    ASSERT_OK(db_->Put({}, Key(i), secret + RandomRecord(random_)));
  SnapshotPtr snapshot = db_->GetSnapshot();
  for (int i = 0; i < 1000; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  CompactAll();
  // These flushes are too small to train a dictionary themselves.
  ASSERT_OK(db_->SetOptions({{"disable_auto_compactions", "true"}}));
  for (int i = 999; i < kRecords; ++i) {
    ASSERT_OK(db_->Put({}, Key(i), RandomRecord(random_)));
    if (i % 500 == 0) FlushAndRun();
  }
  ASSERT_OK(db_->Put({}, Key(999), "overlaps the kept values"));
  ASSERT_OK(db_->Put({}, Key(kRecords), "overlaps all others"));
  FlushAndRun();
  ASSERT_OK(db_->SetOptions({{"disable_auto_compactions", "false"}}));
  RunDue();
  ASSERT_GT(Tables().size(), 1u);
  std::string kept;
  ASSERT_OK(db_->Get({.snapshot = snapshot.get()}, Key(0), &kept));
  ASSERT_TRUE(kept.starts_with(secret));
  snapshot.reset();
  RunDue();
  EXPECT_FALSE(IsOnDisk(secret.substr(10, 20)));
}

TEST_F(BackgroundErasure, DoesNotWaitForASnapshotThatNeverSawTheValue) {
  CreateFor(Place::kTable);
  const SnapshotPtr before_load = db_->GetSnapshot();
  Load();
  SnapshotPtr first = db_->GetSnapshot();
  const std::string of_both = Remove(kVictim);
  SnapshotPtr second = db_->GetSnapshot();
  const std::string of_second = Remove(kVictim + 1);
  CompactAll();
  first.reset();
  Pass(absl::Seconds(10));
  EXPECT_FALSE(IsOnDisk(of_both));
  EXPECT_TRUE(IsOnDisk(of_second));
  second.reset();
  Pass(absl::Seconds(10));
  EXPECT_FALSE(IsOnDisk(of_second));
}

TEST_F(BackgroundErasure, OlderSnapshotsThatDoNotSeeAValueDoNotKeepIt) {
  CreateFor(Place::kTable);
  std::vector<SnapshotPtr> older;
  for (int i = 0; i < 20; ++i) {
    Put(kVictim + 1, 1, 100);
    older.push_back(db_->GetSnapshot());
  }
  Put(kVictim, 1, 100);
  SnapshotPtr holder = db_->GetSnapshot();
  const std::string secret = Remove(kVictim, Removal::kOverwrite);
  CompactAll();
  ASSERT_TRUE(IsOnDisk(secret));
  holder.reset();
  Pass(absl::Minutes(1));
  EXPECT_FALSE(IsOnDisk(secret));
}

TEST_F(BackgroundErasure, SnapshotsThatEndTogetherCauseOneRewrite) {
  for (const int count : {20, 200}) {
    CreateFor(Place::kTable);
    Put(0, count, 100);
    std::vector<SnapshotPtr> snapshots;
    std::string secret;
    for (int i = 0; i < count; ++i) {
      snapshots.push_back(db_->GetSnapshot());
      secret = Remove(i, Removal::kOverwrite);
    }
    CompactAll();
    log_->count = 0;
    for (int left = count; left > 0; left -= count / 10) {
      snapshots.erase(snapshots.begin(), snapshots.begin() + count / 10);
      Pass(absl::Minutes(1));
    }
    EXPECT_FALSE(IsOnDisk(secret));
    EXPECT_LE(log_->count, 10);
  }
}

TEST_F(BackgroundErasure, NeedsACallOfCompactRangeOrAnOldTombstone) {
  CompactEagerly();
  CreateFor(Place::kAdoptedWal);
  Load();
  SnapshotPtr snapshot = db_->GetSnapshot();
  Remove(kVictim, Removal::kOverwrite);
  FlushAndRun();
  snapshot.reset();
  Pass(100 * kDay);
  EXPECT_EQ(log_->count, 0);
  EXPECT_EQ(executor_->timers(), 0u);
}

// --- Old tombstones

TEST_P(InEachPlace, ATombstoneIsCompactedAfter30Days) {
  Load();
  const std::string secret = Remove(kVictim, removal());
  FlushAndRun();
  Pass(29 * kDay);
  Reopen();
  RunDue();
  ASSERT_TRUE(IsOnDisk(secret));
  clock_->Advance(2 * kDay);
  if (removal() != Removal::kOverwrite) {
    ExpectErasureDespiteCrashes(secret);
    EXPECT_GT(log_->count, 0);
  } else {
    RunDue();
    EXPECT_EQ(log_->count, 0);
  }
}

TEST_F(BackgroundErasure, RewritesOnlyTheTablesBelowAnOldTombstone) {
  options_.target_file_size_base = 64 << 10;
  CreateFor(Place::kTable);
  Load();
  ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, nullptr, nullptr));
  const Names tables = Tables();
  ASSERT_GT(tables.size(), 4u);
  const std::string secret = Remove(kVictim);
  FlushAndRun();
  db_.reset();
  clock_->Advance(40 * kDay);
  Reopen();
  RunDue();
  EXPECT_FALSE(IsOnDisk(secret));
  EXPECT_EQ(CountGone(tables, Tables()), 1);
  Pass(kDay);
  EXPECT_EQ(executor_->timers(), 0u);
}

// The tombstone is gone long before it is old, so only the manifest knows.
TEST_F(BackgroundErasure, EmptiesOnlyTheBlobFileThatHasTheValue) {
  CompactEagerly();
  CreateFor(Place::kAdoptedWal);
  for (int file = 0; file < 3; ++file) Load(file * kKeys);
  const Names files = BlobFilesOf(*db_);
  const std::string secret = Remove(kVictim);
  FlushAndRun();
  ASSERT_EQ(db_->GetMetrics().levels[0].tables, 0u);
  for (int open = 0; open < 2; ++open) Reopen();
  const auto backups =
      BackupEngine::Open({.file_system = memory_}, "/backups").value();
  const uint64_t backup = backups->CreateBackup(*db_).value().id;
  Pass(29 * kDay);
  ASSERT_TRUE(IsOnDisk(secret));
  Pass(2 * kDay);
  EXPECT_FALSE(IsOnDisk(secret));
  EXPECT_EQ(CountGone(files, BlobFilesOf(*db_)), 1);

  db_.reset();
  ASSERT_OK(DB::Destroy(options_, "/db"));
  ASSERT_OK(backups->RestoreBackup(backup, "/db"));
  ASSERT_TRUE(IsOnDisk(secret));
  OpenImage(memory_);
  EXPECT_FALSE(IsOnDisk(secret));
  ExpectIntact();
}

TEST_F(BackgroundErasure, FindsValuesOfAnAdoptedWalToWhichNoTableRefers) {
  for (const bool is_small : {true, false}) {
    CreateFor(Place::kAdoptedWal);
    Put(kKeys, 1, is_small ? 100 : kValueBytes);
    std::string secret = is_small ? "" : Remove(kKeys);
    Load();
    if (is_small) secret = Remove(kKeys);
    FlushAndRun();
    ASSERT_TRUE(IsOnDisk(secret));
    Pass(31 * kDay);
    EXPECT_FALSE(IsOnDisk(secret));
    ExpectIntact();
  }
}

TEST_F(BackgroundErasure, FindsTheValuesOfATableThatWasRemovedUnread) {
  constexpr int kAll = 30 * kKeys;
  options_.write_buffer_size = 32 * automatic_blob::kMiB;
  options_.target_file_size_base = 512 << 10;
  CompactEagerly();
  Create();
  Put(0, kAll);
  FlushAndRun();
  ASSERT_OK(db_->Put({}, Key(kAll / 2), NewValue(kAll / 2)));
  FlushAndRun();  // This divides the table.
  const std::string secret = model_.at(Key(1));
  const std::vector<LiveTable> tables = db_->GetLiveTables().value();
  const std::string end =
      std::ranges::min(tables, {}, &LiveTable::largest_key).largest_key + "!";
  ASSERT_OK(db_->DeleteRange({}, Key(0), end));
  FlushAndRun();
  ASSERT_GT(db_->GetMetrics().hidden_tables_removed, 0u);
  ASSERT_TRUE(IsOnDisk(secret));
  Pass(31 * kDay);
  EXPECT_FALSE(IsOnDisk(secret));
}

TEST_F(BackgroundErasure, ANewTombstoneDoesNotGetTheAgeOfTheValuesAroundIt) {
  CompactEagerly();
  CreateFor(Place::kTable);
  Load();
  Pass(100 * kDay);
  SnapshotPtr snapshot = db_->GetSnapshot();
  const std::string secret = Remove(kVictim);
  FlushAndRun();
  snapshot.reset();
  Pass(29 * kDay);
  EXPECT_EQ(log_->count, 0);
  Pass(2 * kDay);
  EXPECT_FALSE(IsOnDisk(secret));
}

TEST_F(BackgroundErasure, TheOptionsChangeTheAgeOrTurnItOff) {
  for (const auto& [name, off, on] :
       {std::tuple("max_tombstone_age", "0", "9000h"),
        {"disable_auto_compactions", "true", "false"}}) {
    CreateFor(Place::kAdoptedWal);
    ASSERT_OK(db_->SetOptions({{name, off}}));
    Load();
    const std::string secret = Remove(kVictim);
    FlushAndRun();
    Pass(400 * kDay);
    EXPECT_TRUE(IsOnDisk(secret));
    ASSERT_OK(db_->SetOptions({{name, on}}));
    RunDue();
    EXPECT_FALSE(IsOnDisk(secret));
  }
}

// --- The worst cases

TEST_F(BackgroundErasure, ATombstoneThatMustStayIsNotDueAgain) {
  CreateFor(Place::kAdoptedWal);
  Load();
  SnapshotPtr snapshot = db_->GetSnapshot();
  const std::string secret = Remove(kVictim);
  FlushAndRun();
  for (int week = 0; week < 50; ++week) Pass(7 * kDay);
  EXPECT_EQ(log_->count, 1);
  snapshot.reset();
  RunDue();
  EXPECT_FALSE(IsOnDisk(secret));
}

// Each day's compaction meets the old tombstone, leaves dead bytes in a blob
// file, and keeps versions for a short snapshot. None of that may be due at
// once.
TEST_F(BackgroundErasure, ASnapshotOfMonthsCausesFewErasuresUnderWrites) {
  constexpr int kDays = 180;
  CompactEagerly();
  CreateFor(Place::kRequestedFile);
  Load();
  SnapshotPtr snapshot = db_->GetSnapshot();
  const std::string secret = Remove(kVictim);
  CompactAll();
  Put(kKeys, 2 * kDays);
  for (int day = 0; day < kDays; ++day) {
    Remove(kKeys + 2 * day);
    SnapshotPtr brief = db_->GetSnapshot();
    Remove(kKeys + 2 * day + 1);
    FlushAndRun();
    brief.reset();
    Pass(kDay);
  }
  EXPECT_LE(log_->count, 3 * kDays / 30);
  snapshot.reset();
  RunDue();
  EXPECT_FALSE(IsOnDisk(secret));
}

// One table refers to all files, and another file becomes due each day.
TEST_F(BackgroundErasure, BlobFilesThatBecomeDueInTurnAreEmptiedTogether) {
  constexpr int kFiles = 30;
  CompactEagerly();
  LoadInterleaved(kFiles);
  std::vector<std::string> secrets;
  for (int file = 0; file < kFiles; ++file) {
    secrets.push_back(Remove(kFiles + file));
    FlushAndRun();
    Pass(kDay - absl::Minutes(1));
  }
  ASSERT_EQ(log_->count, 0);
  for (const std::string& secret : secrets) {
    Pass(kDay);
    EXPECT_FALSE(IsOnDisk(secret));
  }
  EXPECT_LE(log_->count, 2);
}

TEST_F(BackgroundErasure, WaitsForDiskSpaceWithoutAnError) {
  CreateFor(Place::kTable);
  Put(0, 5 * kKeys);
  CompactAll();
  const std::string secret = Remove(kVictim);
  FlushAndRun();
  disk_->set_capacity(disk_->used() + 1000);
  Pass(31 * kDay);
  Pass(kDay);
  EXPECT_TRUE(IsOnDisk(secret));
  EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
  disk_->set_capacity(automatic_blob::kLargeDisk);
  ASSERT_OK(db_->Put({}, "a write", "measures the free space"));
  ASSERT_OK(db_->Flush());
  Pass(absl::Minutes(1));
  EXPECT_FALSE(IsOnDisk(secret));
}

#ifdef LISSOM_CHECKS
TEST_F(BackgroundErasure, ManyFamiliesWaitWithOneTimerAndNoSearches) {
  constexpr int kFamilies = 100;
  Create();
  for (int i = 0; i < kFamilies; ++i) {
    const ColumnFamily family = db_->CreateColumnFamily({}, Key(i)).value();
    ASSERT_OK(db_->Delete({}, family, "key"));
  }
  FlushAndRun();
  Pass(kDay);
  EXPECT_EQ(executor_->timers(), 1u);
  int searches = 0;
  SyncPoints::Set("CompactionScheduler:RunningBudget", [&] { ++searches; });
  for (int day = 0; day < 28; ++day) Pass(kDay);
  EXPECT_EQ(searches, 0);
  Pass(2 * kDay);
  SyncPoints::ClearAll();
  EXPECT_LE(searches, 20 * kFamilies);
  EXPECT_EQ(log_->count, kFamilies);
  EXPECT_TRUE(Tables().empty());
}
#endif

}  // namespace
}  // namespace lissom::background_erasure_test
