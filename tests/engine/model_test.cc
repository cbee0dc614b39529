// The whole database against a model (model.h): random changes of random keys
// in three column families, with snapshots, iterators in both directions,
// reopens, power cuts, checkpoints and read-only databases in between. Families
// are dropped and created again under their names. Changes come in batches,
// transactions and ingested files; values expire, are filtered and go to blob
// files; followers, feeds, restored backups and repaired copies must show the
// same.
//
// Each history runs under several sets of options, and must give the same
// answers. crossings.h lists the combinations of features that must occur.
// LISSOM_SEED replays a run; LISSOM_SCALE sets its length.
#include "tests/engine/model.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/transaction.h"
#include "tests/engine/crossings.h"
#include "tests/engine/key_shapes.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/model_draws.h"
#include "tests/engine/model_packing.h"
#include "tests/engine/model_readers.h"
#include "tests/engine/model_reads.h"
#include "tests/engine/model_transactions.h"
#include "tests/engine/model_vanishing.h"
#include "tests/engine/modelled_db.h"
#include "tests/engine/option_sets.h"
#include "tests/support/expect_ok.h"
#include "tests/support/interrupted_compactions.h"
#include "tests/support/operations/copy_ways.h"
#include "tests/support/operations/new_options.h"
#include "tests/support/operations/operation_counts.h"
#include "tests/support/raising_small_jobs.h"
#include "tests/support/small_blob_limits.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom::model::model_test {
namespace {

// A history of keys of one shape, under one set of options.
class ModelTest : public testing::TestWithParam<std::tuple<int, OptionSet>> {
 protected:
  static constexpr size_t kRuns = size_t{3} * kKeyShapes;
  static constexpr size_t kUpkeepKinds = 18;
  static constexpr uint64_t kUpkeepEvery = 100;  // Steps.
  // So many steps have each kind of upkeep, and some reads after the last.
  static constexpr uint64_t kMinSteps = (kUpkeepKinds + 1) * kUpkeepEvery;

  static uint64_t Steps() { return Scaled(5500, kMinSteps); }

  // Tells which crossings were met, unless only some of the tests ran.
  static void TearDownTestSuite() {
    if (answers_.size() < kRuns) return;
    met_.Print();
    std::printf("%zu runs of %llu steps\n", kRuns,
                static_cast<unsigned long long>(Steps()));
    std::printf("%s", counts_.ToString().c_str());
    EXPECT_EQ(counts_.Missing(), "");
    EXPECT_THAT(met_.Missing(), testing::IsEmpty())
        << "no answer of these kinds was compared";
    for (const char* reader : {"reads", "power losses", "followers",
                               "checkpoints", "backups", "repairs"}) {
      std::printf("%d %s of trees with partial tables\n", partial_[reader],
                  reader);
      EXPECT_TRUE(partial_[reader] > 0 || !InterruptedCompactions::kHasEffect)
          << reader;
    }
  }

  void CountPartialTables(const char* reader, const char* path = "/db") {
    if (HasPartialTables(*db_.target().options.file_system, path))
      ++partial_[reader];
  }
  // Runs background work until a compaction has stopped halfway, if one does.
  void AwaitPartialTables() {
    for (int i = 0;
         i < 8 && !HasPartialTables(*db_.target().options.file_system, "/db");
         ++i)
      db_.RunTask();
  }

  // The same in all runs, so that their histories are the same.
  static uint64_t Seed() {
    static const uint64_t seed = TestSeed();
    return seed;
  }

  void IndexedBatchStep() {
    ReadOptions options;
    const uint64_t sequence = reads_.DrawSequence(&options);
    transactions_.UseIndexedBatch(options, sequence);
  }

  // --- Upkeep ---

  void Flush() { db_.Flush(); }
  void SyncWal() { db_.SyncWal(); }
  void FlushOne() { ASSERT_EQ(db_->Flush({}, DrawFamily()), absl::OkStatus()); }
  void WaitForIdle() { ASSERT_EQ(db_->WaitForIdle(), absl::OkStatus()); }

  void Compact() {
    const size_t f = random_.Uniform(kFamilies.size());
    db_.Compact(f, /*rewrite_last_level=*/random_.OneIn(2));
    reads_.CompareSnapshots(f);
  }

  // A compaction with a filter, in both families that have one.
  void Filter() {
    const std::optional<uint64_t> newest = reads_.newest_snapshot();
    for (const size_t f : {size_t{0}, kPlain}) {
      vanishing_.Filter(f, newest);
      reads_.CompareSnapshots(f);
    }
    vanishing_.FilterBesideTransaction();
  }

  // Unless the set of options asks for other blob files, the second flush
  // adopts its WAL.
  void FlushLargeValues() {
    const size_t f = random_.Uniform(2);
    if (!db_.always_has_blobs() && !db_.packs())
      ASSERT_OK(
          db_->SetOptions(db_.families()[f], {{"min_blob_size", "auto"}}));
    db_.Flush();
    draws_.WriteLargeValues(f);
    db_.Flush();
  }

  void SetOptions() {
    const bool pause = random_.OneIn(2) || !std::exchange(has_paused_, true);
    for (const ColumnFamily& family : db_.families()) {
      ASSERT_EQ(SetRandomOptions(db_.target(), family, random_, pause),
                absl::OkStatus());
      db_.KeepBlobsOn(family);
      db_.KeepPackingOn(family);
    }
    db_.NotePaused(pause);
  }

  void Reopen() {
    reads_.ReleaseSnapshots();
    db_.Close();
    db_.set_expire_after(absl::Seconds(random_.OneIn(3) ? 5 : 0));
    if (!HasFatalFailure()) db_.Open();
  }

  // Random reads could miss the packed table that Run has just made.
  void ReopenAndCompare() {
    Reopen();
    if (!db_.packs() || HasFatalFailure()) return;
    db_.CompareAll(db_.target().db, model().now(), random_.OneIn(2), 0);
  }

  // A copy has the present state, and no later write.
  template <CopyWay kWay>
  void CompareCopy() {
    constexpr Facts kCopies[] = {kInCheckpoint, kRestored, kRepaired,
                                 kWithoutManifest};
    Facts reader = kCopies[static_cast<size_t>(kWay)];
    if (kWay == CopyWay::kCheckpoint) {
      const auto copied = db_->CreateCheckpoint({}, "/copy");
      ASSERT_OK(copied);
      ASSERT_EQ(*copied, db_->LatestSequence());
      counts_.Add(OperationKind::kCheckpoint);
    } else {
      ASSERT_EQ(CopyBy(kWay, db_.target(), "/copy"), absl::OkStatus());
    }
    constexpr const char* kReaders[] = {"checkpoints", "backups", "repairs",
                                        "repairs"};
    CountPartialTables(kReaders[static_cast<size_t>(kWay)], "/copy");
    db_.NoteFlushed();
    const uint64_t sequence = model().now();
    draws_.Write();
    const bool read_only = random_.OneIn(2);
    const Options options = db_.MakeOptions();
    const auto copy = read_only ? DB::OpenReadOnly(options, "/copy")
                                : DB::Open(options, "/copy");
    ASSERT_OK(copy);
    if (read_only) reader |= kReadOnly;
    if (reads_.newest_snapshot().has_value()) reader |= kBesideSnapshot;
    // That copy was compacted, and so has no packed values.
    if (kWay == CopyWay::kRepairFromTables && db_.packs()) reader = 0;
    db_.CompareAll(**copy, sequence, random_.OneIn(2), reader);
    ASSERT_EQ((*copy)->Close(), absl::OkStatus());
    ASSERT_EQ(RemoveCopy(kWay, options, "/copy"), absl::OkStatus());
  }

  void CompareReadOnly() { readers_.CompareReadOnly(); }
  void Follow() {
    vanishing_.Expire();
    readers_.Follow();
    CountPartialTables("followers");
  }
  void ReadFeed() { readers_.ReadFeed(); }

  // A family has either a merge operator or expiry.
  void RefuseMerge() {
    WriteBatch batch;
    for (const ColumnFamily& family : db_.families()) {
      batch.Put(family, draws_.Key(), "refused");
    }
    WriteBatch expiring = batch;
    batch.Merge(db_.families()[kPlain], draws_.Key(), "refused");
    expiring.PutWithExpiry(draws_.Key(), "refused", db_.wall().Now());
    for (const WriteBatch* refused : {&batch, &expiring}) {
      const absl::Status status = db_->Write({}, *refused);
      ASSERT_TRUE(absl::IsInvalidArgument(status)) << status;
    }
    met_.Note(kMergeRefused | kExpiryRefused);
  }

  // Drops a family and creates it again under its name, perhaps with another
  // order. Between the two it must not come back.
  void RenewFamily() {
    const size_t f = 1 + renewals_++ % (kFamilies.size() - 1);
    const std::string key = draws_.LoggedKey();
    db_.Write(draws_.Value(f, key, /*special=*/false));
    const uint64_t sequence = model().now();
    std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    WriteBatch batch;
    batch.Put("refused", "");
    batch.Put(db_.families()[f], "refused", "");
    std::unique_ptr<Iterator> it = db_->NewIterator({}, db_.families()[f]);
    const Cursor expected(model(), f, model().now());
    const auto transaction = db_->BeginTransaction();
    ASSERT_EQ(transaction->Put("refused", ""), absl::OkStatus());
    ASSERT_EQ(transaction->Put(db_.families()[f], "refused", ""),
              absl::OkStatus());
    readers_.CatchUp();
    db_.DropFamily(f);
    if (HasFatalFailure()) return;
    const absl::Status committed = transaction->Commit();
    ASSERT_TRUE(absl::IsFailedPrecondition(committed)) << committed;
    met_.Note(kInTransaction | kDroppedRefused);
    db_.CompareAll(*it, expected, random_.OneIn(2),
                   kByIterator | kDroppedFamily);
    it.reset();
    if (renewals_ % 3 == 0) {
      snapshot.reset();
      random_.OneIn(2) ? Reopen() : CutPower();
    }
    if (HasFatalFailure()) return;
    db_.CreateFamily(f, /*is_reverse=*/random_.OneIn(4));
    const absl::Status status =
        db_->Write({}, *WriteBatch::FromData(batch.data()));
    ASSERT_TRUE(absl::IsFailedPrecondition(status)) << status;
    met_.Note(kDroppedRefused);
    db_.CompareKey({}, model().now(), f, key, 0);
    db_.Write(draws_.Value(f, key, /*special=*/true));
    if (snapshot != nullptr) {
      db_.CompareKey({.snapshot = snapshot.get()}, sequence, f, key, 0);
    }
    readers_.CompareFollower();
  }

  // A file replaces a value, and a snapshot lies between two merges into it.
  void IngestAndMerge() {
    const std::string key = draws_.LoggedKey();
    db_.Write(draws_.Value(0, key, /*special=*/false));
    WriteBatch batch;
    db_.Add(batch, draws_.RangeDelete(0, key));
    db_.Add(batch, draws_.Value(0, key, /*special=*/false));
    db_.Write({}, batch, WriteWay::kIngestion);
    db_.CompareKey({}, model().now(), 0, key, 0);
    db_.Write(draws_.Value(0, key, /*special=*/true));
    const uint64_t sequence = model().now();
    const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    db_.Write(draws_.Value(0, key, /*special=*/true));
    db_.Compact(0, /*rewrite_last_level=*/false);
    db_.CompareKey({.snapshot = snapshot.get()}, sequence, 0, key, 0);
    db_.CompareKey({}, model().now(), 0, key, 0);
  }

  // Just before the cut, a batch without the log changes keys whose other
  // changes are in the log. It is undone in all families, or in none.
  void CutPower() {
    const std::array<CrashPolicy, 4> policies = {
        CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
        CrashPolicy::RandomSubset(random_.Next()),
        CrashPolicy::Torn(random_.Next())};
    const CrashPolicy& policy = policies[random_.Uniform(policies.size())];
    SCOPED_TRACE(lissom::ToString(policy));
    reads_.ReleaseSnapshots();
    std::array<std::string, kFamilies.size()> keys;
    WriteBatch batch;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      keys[f] = draws_.LoggedKey();
      if (model().Exists(f))
        db_.Add(batch, draws_.Value(f, keys[f], /*special=*/false));
    }
    db_.Write({}, batch);
    const bool flush = cuts_++ % 3 == 0;
    if (flush) db_.SyncWal();
    if (policy.kind == CrashPolicy::Kind::kEverything) {
      model().NoteDurable(Log::kOn);
    }
    Facts facts = WriteWithoutLog(keys);
    if (flush) {  // One family, but that keeps the batch in all of them.
      ASSERT_EQ(db_->Flush({}, db_.families()[0]), absl::OkStatus());
      model().NoteDurable(Log::kOn);
      facts |= kKept;
    }
    bool has_all = false;
    CountPartialTables("power losses");
    db_.CutPower(policy, &has_all);
    if (!has_all) facts |= kUndone;
    met_.Note(facts);
  }

  // Deletes a range from keys[f] on in each family f, and merges a value.
  // Returns what the batch has.
  Facts WriteWithoutLog(const std::array<std::string, kFamilies.size()>& keys) {
    WriteBatch batch;
    std::array<std::string, kFamilies.size()> others;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      others[f] = draws_.LoggedKey();
      if (!model().Exists(f)) continue;
      db_.Add(batch, draws_.RangeDelete(f, keys[f]));
      db_.Add(batch, draws_.Value(f, others[f], /*special=*/true));
    }
    db_.Write({.disable_wal = true}, batch);
    Facts facts = 0;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      if (!model().Exists(f)) continue;
      facts |= model().Get(f, keys[f], model().now()).why & kRangeDeleted;
      facts |= model().Get(f, others[f], model().now()).why & kMerged;
    }
    return facts;
  }

  const ColumnFamily& DrawFamily() {
    return db_.families()[random_.Uniform(kFamilies.size())];
  }

  // --- The history ---

  // Each kind comes once before any of them comes again.
  void UpkeepStep() {
    using Upkeep = void (ModelTest::*)();
    static constexpr std::array<Upkeep, kUpkeepKinds> kAll = {
        &ModelTest::Flush,
        &ModelTest::FlushOne,
        &ModelTest::SyncWal,
        &ModelTest::WaitForIdle,
        &ModelTest::Compact,
        &ModelTest::ReopenAndCompare,
        &ModelTest::CutPower,
        &ModelTest::CompareCopy<CopyWay::kCheckpoint>,
        &ModelTest::CompareReadOnly,
        &ModelTest::RefuseMerge,
        &ModelTest::RenewFamily,
        &ModelTest::Filter,
        &ModelTest::SetOptions,
        &ModelTest::Follow,
        &ModelTest::ReadFeed,
        &ModelTest::CompareCopy<CopyWay::kBackup>,
        &ModelTest::CompareCopy<CopyWay::kRepair>,
        &ModelTest::CompareCopy<CopyWay::kRepairFromTables>};
    if (upkeep_.empty()) {
      for (size_t i = 0; i < kAll.size(); ++i) upkeep_.push_back(i);
    }
    std::swap(upkeep_[random_.Uniform(upkeep_.size())], upkeep_.back());
    const Upkeep next = kAll[upkeep_.back()];
    upkeep_.pop_back();
    CountPartialTables("reads");
    AwaitPartialTables();
    (this->*next)();
  }

  void Step() {
    const uint64_t kind = random_.Uniform(100);
    if (kind < 55) {
      draws_.Write();
    } else if (kind < 57) {
      transactions_.UseTransaction();
    } else if (kind < 58) {
      random_.OneIn(2) ? IndexedBatchStep() : vanishing_.Expire();
    } else if (kind < 88) {
      reads_.GetStep();
    } else if (kind < 93) {
      reads_.WalkStep();
    } else if (kind < 96) {
      reads_.SnapshotStep();
    } else {
      db_.RunTask();
    }
  }

  void Run(uint64_t steps) {
    model().Create(0, /*is_reverse=*/random_.OneIn(4));
    db_.Open();
    for (size_t f = 1; f < kFamilies.size() && !HasFailure(); ++f) {
      db_.CreateFamily(f, /*is_reverse=*/random_.OneIn(4));
    }
    for (uint64_t i = 1; i <= steps && !HasFailure(); ++i) {
      SCOPED_TRACE(testing::Message() << "step " << i);
      // CompactRange makes frames, so packed tables must come again and again.
      // Each Step packs, too.
      if (db_.packs() && i % (2 * kUpkeepEvery) == kUpkeepEvery * 3 / 2) {
        packing_.Step();
      } else if (db_.packs() && i % (kUpkeepEvery / 2) == 0) {
        packing_.Pack(random_.Uniform(kFamilies.size()));
      }
      if (i % (4 * kUpkeepEvery) == kUpkeepEvery / 4) FlushLargeValues();
      i % kUpkeepEvery == 0 ? UpkeepStep() : Step();
      if (i != kUpkeepEvery - 1) continue;
      // So that all kinds of upkeep meet what these have left.
      for (const auto step : {&ModelTest::RenewFamily,
                              &ModelTest::IngestAndMerge, &ModelTest::Filter}) {
        if (!HasFailure()) (this->*step)();
      }
    }
    reads_.ReleaseSnapshots();
    if (HasFailure()) return;
    EXPECT_TRUE(!db_.always_has_blobs() || db_->GetMetrics().blob_files > 0);
    EXPECT_EQ(db_->VerifyChecksums(), absl::OkStatus());
    db_.Close();
  }

  // Under all sets of options the history has the same answers.
  void CompareWithOtherRuns() {
    answers_[GetParam()] = db_.hash_of_answers();
    const auto first =
        answers_.lower_bound({std::get<0>(GetParam()), OptionSet::kDrawn});
    EXPECT_EQ(db_.hash_of_answers(), first->second);
  }

  Model& model() { return db_.model(); }

  // Of all runs.
  static inline CrossingCounts met_;
  static inline OperationCounts counts_;
  static inline std::map<std::string, int> partial_;
  static inline std::map<std::tuple<int, OptionSet>, uint64_t> answers_;

  const KeyShape shape_ = static_cast<KeyShape>(std::get<0>(GetParam()));
  // The history is drawn from these numbers alone, and does not depend on what
  // the database does.
  Random random_{Seed() + static_cast<uint64_t>(shape_)};
  ModelledDb db_{std::get<1>(GetParam()), random_.Next(), met_, counts_};
  Draws draws_{db_, random_, shape_};
  ReadSteps reads_{db_, draws_, random_};
  TransactionSteps transactions_{db_, draws_, random_};
  VanishingSteps vanishing_{db_, draws_, random_};
  ReaderSteps readers_{db_, draws_, random_};
  PackingSteps packing_{db_, draws_, readers_, random_};
  std::vector<size_t> upkeep_;  // The kinds that are still to come.
  // Rare cases take turns, so that even short histories have all of them.
  size_t renewals_ = static_cast<size_t>(shape_);
  size_t cuts_ = renewals_;
  bool has_paused_ = false;
};

TEST_P(ModelTest, AnswersLikeTheModel) {
  const RaisingSmallJobs raising;
  const InterruptedCompactions interrupted;
  const SmallBlobLimits blobs;
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << Seed());
  Run(Steps());
  if (!db_.always_has_blobs()) blobs.ExpectAdoptionsAndMerges();
  if (!HasFailure()) CompareWithOtherRuns();
}

INSTANTIATE_TEST_SUITE_P(Histories, ModelTest,
                         testing::Combine(testing::Range(0, kKeyShapes),
                                          testing::Values(OptionSet::kDrawn,
                                                          OptionSet::kSmall,
                                                          OptionSet::kLarge)),
                         [](const auto& info) {
                           return std::string(
                                      ToString(std::get<1>(info.param))) +
                                  std::to_string(std::get<0>(info.param));
                         });

// A history with many larger values. Each kind of upkeep meets packed tables,
// and so do the steps of model_packing.h.
class PackedModelTest : public ModelTest {
 protected:
  static void TearDownTestSuite() {}
};

TEST_P(PackedModelTest, AnswersLikeTheModel) {
  const RaisingSmallJobs raising;
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << Seed());
  met_ = {};
  SyncPoints::Set("TableOutput:CopiesValue", [this] { packing_.NoteCopy(); });
  const absl::Cleanup clear = [] { SyncPoints::ClearAll(); };
  Run(Scaled(kMinSteps, kMinSteps));
  const CrossingCounts met = std::exchange(met_, {});
  if (HasFailure()) return;  // A history that has ended early lacks crossings.
  EXPECT_GT(packing_.copies(), 300u);
  EXPECT_THAT(met.MissingPacked(), testing::IsEmpty())
      << "no answer of these kinds was compared";
}

INSTANTIATE_TEST_SUITE_P(
    Histories, PackedModelTest,
    testing::Combine(testing::Values(static_cast<int>(KeyShape::kUser),
                                     static_cast<int>(KeyShape::kUrl)),
                     testing::Values(OptionSet::kPacked)));

}  // namespace
}  // namespace lissom::model::model_test
