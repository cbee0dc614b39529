// The whole database against a model (model.h): random changes of random keys
// in three column families, with snapshots, iterators in both directions,
// reopens, power cuts, checkpoints and read-only databases in between. Families
// are dropped and created again under their names.
//
// Each history runs under several sets of options, and must give the same
// answers. crossings.h lists the combinations of features that must occur.
// LISSOM_SEED replays a run; LISSOM_SCALE shortens it.
#include "tests/engine/model.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/crossings.h"
#include "tests/engine/key_shapes.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/modelled_db.h"
#include "tests/engine/option_sets.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::model::model_test {
namespace {

constexpr size_t kPlain = 2;
static_assert(kFamilies[kPlain].merging == Merging::kNone);

// A history of keys of one shape, under one set of options.
class ModelTest : public testing::TestWithParam<std::tuple<int, OptionSet>> {
 protected:
  static constexpr size_t kRuns = 3 * kKeyShapes;

  // Tells which crossings were met, unless only some of the tests ran.
  static void TearDownTestSuite() {
    if (answers_.size() < kRuns) return;
    met_.Print();
    EXPECT_THAT(met_.Missing(), testing::IsEmpty())
        << "no answer of these kinds was compared";
  }

  // The same in all runs, so that their histories are the same.
  static uint64_t Seed() {
    static const uint64_t seed = TestSeed();
    return seed;
  }

  // --- Writes ---

  std::string DrawKey() {
    std::string key = MakeKey(shape_, random_);
    return random_.OneIn(6) ? std::string(kUnlogged) + key : key;
  }

  // Merges a new value, or puts it.
  void AddValue(WriteBatch& batch, size_t f, const std::string& key,
                bool merge) {
    std::string value(
        random_.OneIn(60) ? random_.Uniform(20000) : random_.Uniform(120),
        static_cast<char>('a' + random_.Uniform(26)));
    value += std::to_string(counter_++);
    db_.Change(batch, f, merge && f != kPlain ? Kind::kMerge : Kind::kPut, key,
               std::move(value));
  }

  // Deletes the keys from `begin` on, mostly a few.
  void AddRangeDelete(WriteBatch& batch, size_t f, const std::string& begin) {
    std::string end = model().KeyAfter(f, begin, 1 + random_.Uniform(20));
    if (random_.OneIn(20)) end = DrawKey();
    // Keys with a log and others must not be in one range.
    const auto side = [](std::string_view key) {
      return LogOf(key) == Log::kOff ? 0 : key < kUnlogged ? -1 : 1;
    };
    if (side(begin) != side(end) || model().order(f)(end, begin)) end = begin;
    db_.DeleteRange(batch, f, begin, end);
  }

  void WriteStep() {
    WriteOptions options;
    options.disable_wal = random_.OneIn(6);
    options.sync = !options.disable_wal && random_.OneIn(50);
    options.no_slowdown = random_.OneIn(5);
    if (random_.OneIn(5)) {
      options.timeout = absl::Microseconds(random_.Uniform(2000));
    }
    WriteBatch batch;
    for (uint64_t i = random_.OneIn(8) ? random_.Uniform(30) : 1; i > 0; --i) {
      const size_t f = random_.Uniform(kFamilies.size());
      std::string key = MakeKey(shape_, random_);
      if (options.disable_wal) key.insert(0, kUnlogged);
      if (random_.OneIn(40)) {
        AddRangeDelete(batch, f, key);
        if (random_.OneIn(2)) continue;
        AddValue(batch, f, key, random_.OneIn(2));  // It stays.
      } else if (random_.OneIn(4)) {
        db_.Change(batch, f, Kind::kDelete, key, "");
      } else {
        AddValue(batch, f, key, random_.OneIn(3));
      }
    }
    db_.Write(options, batch);
  }

  // --- Reads ---

  // The present, or the moment of one of the snapshots.
  uint64_t DrawMoment(ReadOptions* options) {
    if (pinned_.empty() || random_.OneIn(2)) return model().now();
    const Pinned& pinned = pinned_[random_.Uniform(pinned_.size())];
    options->snapshot = pinned.snapshot.get();
    return pinned.moment;
  }

  void GetStep() {
    ReadOptions options;
    const uint64_t moment = DrawMoment(&options);
    options.fill_cache = !random_.OneIn(4);
    const std::string key = DrawKey();
    SCOPED_TRACE(Escape(key));
    if (random_.OneIn(8)) return MultiGetStep(options, moment, key);
    const size_t f = random_.Uniform(kFamilies.size());
    const ColumnFamily& family = db_.families()[f];
    std::string value;
    absl::Status status;
    if (random_.OneIn(2)) {
      status = db_->Get(options, family, key, &value);
    } else {
      PinnedValue pinned;
      status = db_->Get(options, family, key, &pinned);
      value = pinned.ToString();
    }
    const size_t other = (f + 1) % kFamilies.size();
    Facts reader = 0;
    if (model().Get(other, key, moment).value.has_value()) {
      reader = kInOtherFamily;
    }
    db_.Compare(status, value, model().Get(f, key, moment), reader);
  }

  // Gets the key from all families.
  void MultiGetStep(const ReadOptions& options, uint64_t moment,
                    const std::string& key) {
    const std::vector<std::string_view> keys(kFamilies.size(), key);
    std::vector<PinnedValue> values(kFamilies.size());
    std::vector<absl::Status> statuses(kFamilies.size());
    db_->MultiGet(options, db_.families(), keys, values, statuses);
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      db_.Compare(statuses[f], values[f].view(), model().Get(f, key, moment),
                  kOverFamilies);
    }
  }

  // Moves an iterator at random, and compares each position.
  void WalkStep() {
    ReadOptions options;
    const uint64_t moment = DrawMoment(&options);
    const size_t f = random_.Uniform(kFamilies.size());
    if (random_.OneIn(3)) options.iterate_lower_bound = DrawKey();
    if (random_.OneIn(3)) options.iterate_upper_bound = DrawKey();
    std::unique_ptr<Iterator> it;
    Facts reader = kByIterator;
    if (random_.OneIn(3)) {
      auto iterators = db_->NewIterators(options, db_.families());
      ASSERT_TRUE(iterators.ok()) << iterators.status();
      it = std::move((*iterators)[f]);
      reader |= kOverFamilies;
    } else {
      it = db_->NewIterator(options, db_.families()[f]);
    }
    Cursor expected(model(), f, moment, options);
    if (random_.OneIn(4)) WriteStep();  // The iterator does not show it.
    for (uint64_t moves = random_.OneIn(20) ? 1000 : 12;
         moves > 0 && !HasFatalFailure(); --moves) {
      Move(*it, expected);
      db_.Compare(*it, expected, reader);
    }
  }

  // Moves both in the same way.
  void Move(Iterator& it, Cursor& expected) {
    const uint64_t move = random_.Uniform(expected.Valid() ? 20 : 4);
    if (move == 0) {
      it.SeekToFirst();
      expected.SeekToFirst();
    } else if (move == 1) {
      it.SeekToLast();
      expected.SeekToLast();
    } else if (move < 4) {
      const std::string target = DrawKey();
      move == 2 ? it.Seek(target) : it.SeekForPrev(target);
      move == 2 ? expected.Seek(target) : expected.SeekForPrev(target);
    } else {
      move < 12 ? it.Next() : it.Prev();
      move < 12 ? expected.Next() : expected.Prev();
    }
  }

  void SnapshotStep() {
    if (pinned_.size() < 4 && random_.OneIn(2)) {
      pinned_.push_back({db_->GetSnapshot(), model().now()});
    } else if (!pinned_.empty()) {
      pinned_.erase(pinned_.begin() +
                    static_cast<ptrdiff_t>(random_.Uniform(pinned_.size())));
    }
    model().KeepFrom(pinned_.empty() ? model().now() : pinned_.front().moment);
  }

  // --- Upkeep ---

  void Flush() { db_.Flush(); }
  void SyncWal() { db_.SyncWal(); }
  void FlushOne() { ASSERT_EQ(db_->Flush({}, DrawFamily()), absl::OkStatus()); }
  void WaitForIdle() { ASSERT_EQ(db_->WaitForIdle(), absl::OkStatus()); }

  // Afterwards the snapshots read the same as before.
  void Compact() {
    const size_t f = random_.Uniform(kFamilies.size());
    const ColumnFamily& family = db_.families()[f];
    const CompactRangeOptions options{.rewrite_last_level = random_.OneIn(2)};
    ASSERT_EQ(db_->CompactRange(options, family, {}, {}), absl::OkStatus());
    model().NoteCompacted(f);
    for (const Pinned& pinned : pinned_) {
      const std::unique_ptr<Iterator> it =
          db_->NewIterator({.snapshot = pinned.snapshot.get()}, family);
      db_.CompareAll(*it, Cursor(model(), f, pinned.moment), random_.OneIn(2),
                     kByIterator);
    }
  }

  void Reopen() {
    pinned_.clear();
    db_.Close();
    if (!HasFatalFailure()) db_.Open();
  }

  // Compares all keys of another database, which has the state of `moment`.
  void CompareAll(DB& other, uint64_t moment, Facts reader) {
    if (!pinned_.empty()) reader |= kBesideSnapshot;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      const auto family = other.GetColumnFamily(kFamilies[f].name);
      ASSERT_TRUE(family.ok()) << family.status();
      const std::unique_ptr<Iterator> it = other.NewIterator({}, *family);
      db_.CompareAll(*it, Cursor(model(), f, moment), random_.OneIn(2), reader);
    }
  }

  // A checkpoint has the present state, and no later write.
  void CompareCheckpoint() {
    const auto sequence = db_->CreateCheckpoint({}, "/copy");
    ASSERT_TRUE(sequence.ok()) << sequence.status();
    ASSERT_EQ(*sequence, db_->LatestSequence());
    db_.NoteFlushed();
    const uint64_t moment = model().now();
    WriteStep();
    const bool read_only = random_.OneIn(2);
    const Options options = db_.MakeOptions();
    const auto copy = read_only ? DB::OpenReadOnly(options, "/copy")
                                : DB::Open(options, "/copy");
    ASSERT_TRUE(copy.ok()) << copy.status();
    Facts reader = kInCheckpoint;
    if (read_only) reader |= kReadOnly;
    CompareAll(**copy, moment, reader);
    ASSERT_EQ((*copy)->Close(), absl::OkStatus());
    ASSERT_EQ(DB::Destroy(options, "/copy"), absl::OkStatus());
  }

  // A read-only database beside the writer lacks nothing, except for writes
  // without the log that were not flushed.
  void CompareReadOnly() {
    const bool is_flushed = random_.OneIn(2);
    if (is_flushed) db_.Flush();
    const auto reader = DB::OpenReadOnly(db_.MakeOptions(), "/db");
    ASSERT_TRUE(reader.ok()) << reader.status();
    if (is_flushed) return CompareAll(**reader, model().now(), kReadOnly);
    const ModelledDb::States states = ModelledDb::StatesOf(**reader);
    EXPECT_EQ(states.logged, model().present(Log::kOn));
    EXPECT_TRUE(model().IsPossible(Log::kOff, states.unlogged));
  }

  void RefuseMerge() {
    WriteBatch batch;
    for (const ColumnFamily& family : db_.families()) {
      batch.Put(family, DrawKey(), "refused");
    }
    batch.Merge(db_.families()[kPlain], DrawKey(), "refused");
    const absl::Status status = db_->Write({}, batch);
    ASSERT_TRUE(absl::IsInvalidArgument(status)) << status;
    met_.Note(kMergeRefused);
  }

  // Drops a family and creates it again under its name, perhaps with another
  // order. Between the two it must not come back.
  void RenewFamily() {
    const size_t f = 1 + random_.Uniform(kFamilies.size() - 1);
    WriteBatch batch;
    batch.Put("refused", "");
    batch.Put(db_.families()[f], "refused", "");
    std::unique_ptr<Iterator> it = db_->NewIterator({}, db_.families()[f]);
    const Cursor expected(model(), f, model().now());
    db_.DropFamily(f);
    if (HasFatalFailure()) return;
    db_.CompareAll(*it, expected, random_.OneIn(2),
                   kByIterator | kDroppedFamily);
    it.reset();
    if (random_.OneIn(2)) random_.OneIn(2) ? Reopen() : CutPower();
    if (HasFatalFailure()) return;
    db_.CreateFamily(f, /*is_reverse=*/random_.OneIn(4));
    const absl::Status status =
        db_->Write({}, *WriteBatch::FromData(batch.data()));
    ASSERT_TRUE(absl::IsFailedPrecondition(status)) << status;
    met_.Note(kDroppedRefused);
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
    pinned_.clear();
    std::array<std::string, kFamilies.size()> keys;
    WriteBatch batch;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      keys[f] = MakeKey(shape_, random_);
      if (model().Exists(f)) AddValue(batch, f, keys[f], /*merge=*/false);
    }
    db_.Write({}, batch);
    const bool flush = random_.OneIn(2);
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
      others[f] = MakeKey(shape_, random_);
      if (!model().Exists(f)) continue;
      AddRangeDelete(batch, f, keys[f]);
      AddValue(batch, f, others[f], /*merge=*/true);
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
    static constexpr std::array<Upkeep, 11> kAll = {
        &ModelTest::Flush,           &ModelTest::FlushOne,
        &ModelTest::SyncWal,         &ModelTest::WaitForIdle,
        &ModelTest::Compact,         &ModelTest::Reopen,
        &ModelTest::CutPower,        &ModelTest::CompareCheckpoint,
        &ModelTest::CompareReadOnly, &ModelTest::RefuseMerge,
        &ModelTest::RenewFamily};
    if (upkeep_.empty()) {
      for (size_t i = 0; i < kAll.size(); ++i) upkeep_.push_back(i);
    }
    std::swap(upkeep_[random_.Uniform(upkeep_.size())], upkeep_.back());
    const Upkeep next = kAll[upkeep_.back()];
    upkeep_.pop_back();
    (this->*next)();
  }

  void Step() {
    const uint64_t kind = random_.Uniform(100);
    if (kind < 55) {
      WriteStep();
    } else if (kind < 90) {
      GetStep();
    } else if (kind < 93) {
      WalkStep();
    } else if (kind < 96) {
      SnapshotStep();
    } else {
      db_.RunTask();
    }
  }

  void Run(uint64_t steps) {
    constexpr uint64_t kUpkeepEvery = 150;
    model().Create(0, /*is_reverse=*/random_.OneIn(4));
    db_.Open();
    for (size_t f = 1; f < kFamilies.size() && !HasFailure(); ++f) {
      db_.CreateFamily(f, /*is_reverse=*/random_.OneIn(4));
    }
    for (uint64_t i = 1; i <= steps && !HasFailure(); ++i) {
      SCOPED_TRACE(testing::Message() << "step " << i);
      i % kUpkeepEvery == 0 ? UpkeepStep() : Step();
    }
    pinned_.clear();
    if (!HasFailure()) db_.Close();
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
  static inline std::map<std::tuple<int, OptionSet>, uint64_t> answers_;

  struct Pinned {
    std::unique_ptr<const Snapshot> snapshot;
    uint64_t moment;
  };

  const KeyShape shape_ = static_cast<KeyShape>(std::get<0>(GetParam()));
  // The history is drawn from these numbers alone, and does not depend on what
  // the database does.
  Random random_{Seed() + static_cast<uint64_t>(shape_)};
  ModelledDb db_{std::get<1>(GetParam()), random_.Next(), met_};
  std::vector<Pinned> pinned_;  // Oldest first.
  std::vector<size_t> upkeep_;  // The kinds that are still to come.
  uint64_t counter_ = 0;        // Makes values differ.
};

TEST_P(ModelTest, AnswersLikeTheModel) {
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << Seed());
  Run(Scaled(9000, 2000));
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

}  // namespace
}  // namespace lissom::model::model_test
