// ModelledDb is a database together with its model: each change is made in
// both, and each answer is compared.
//
// After a power cut it checks what is left, and writes again what was lost. So
// a history goes on in the same way whatever the options are.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODELLED_DB_H_
#define LISSOM_TESTS_ENGINE_MODELLED_DB_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/option_sets.h"
#include "tests/support/expect_ok.h"
#include "tests/support/history.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/operation_counts.h"
#include "tests/support/operations/target.h"
#include "tests/support/operations/wall_clock.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/hash.h"
#include "util/os/manual_clock.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::model {

// An order that the engine does not know.
class OwnOrder final : public Comparator {
 public:
  explicit OwnOrder(bool is_reverse) : is_reverse_(is_reverse) {}
  int Compare(std::string_view a, std::string_view b) const override {
    return is_reverse_ ? b.compare(a) : a.compare(b);
  }
  std::string_view Name() const override {
    return is_reverse_ ? "test.OwnReverse" : "test.Own";
  }

 private:
  const bool is_reverse_;
};

// It keeps all values, except while it has a rule. That is for CompactRange,
// unless `is_automatic`.
class RuleFilter final : public CompactionFilter,
                         public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(const Context& context) override {
    if (rule == nullptr || context.manual == is_automatic) return nullptr;
    return std::make_unique<RuleFilter>(*this);
  }
  Decision Filter(std::string_view key, std::string_view value,
                  std::string* new_value) override {
    return rule(key, value, new_value);
  }
  bool IgnoresSnapshots() const override { return ignores_snapshots; }

  bool ignores_snapshots = false;
  bool is_automatic = false;
  std::function<Decision(std::string_view, std::string_view, std::string*)>
      rule;
};

class ModelledDb {
 public:
  // `seed` is for the options and the order of background work. The others are
  // borrowed.
  ModelledDb(OptionSet set, uint64_t seed, CrossingCounts& met,
             OperationCounts& counts)
      : set_(set), random_(seed), met_(met), counts_(counts) {
    model_.PassTime(wall_->Now());
  }

  DB* operator->() { return db_.get(); }
  Model& model() { return model_; }
  // As in kFamilies.
  const std::vector<ColumnFamily>& families() const { return families_; }
  void RunTask() { executor_->RunOne(); }
  // A job that has failed is tried again only after a pause.
  void RetryJobs() {
    clock_->Advance(absl::Minutes(5));
    while (executor_->RunOne()) {
    }
  }
  uint64_t hash_of_answers() const { return answers_; }
  void Note(Facts facts) { met_.Note(facts | is_paused_); }
  Target target() { return {*db_, options_, "/scratch", counts_}; }
  WallClock& wall() { return *wall_; }
  RuleFilter& filter() { return *filter_; }  // Of all families but the second.
  void NotePaused(bool is_paused) {
    is_paused_ = is_paused ? kPaused : Facts{0};
  }

  // Under the other sets of options, only SetOptions turns blob files on.
  bool always_has_blobs() const { return set_ == OptionSet::kDrawn; }
  void KeepBlobsOn(const ColumnFamily& family) {
    if (!always_has_blobs()) return;
    ASSERT_EQ(db_->SetOptions(
                  family, {{"min_blob_size", std::to_string(DrawBlobSize())}}),
              absl::OkStatus());
  }

  bool packs() const { return set_ == OptionSet::kPacked; }
  // Only a database that packs is on this disk. It has room until a test takes
  // that away.
  SmallDisk& disk() { return *disk_; }
  static constexpr uint64_t kDiskBytes = uint64_t{1} << 40;
  void KeepPackingOn(const ColumnFamily& family) {
    if (!packs()) return;
    ASSERT_OK(db_->SetOptions(
        family, {{"target_file_size_base", "1M"},
                 {"write_buffer_size", "4M"},
                 {"min_blob_size", std::to_string(kPackedBlobBytes)}}));
  }

  // --- Opening

  Options MakeOptions() {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    if (packs()) options.file_system = disk_;
    options.executor =
        std::make_shared<SimulatedExecutor>(random_.Next(), clock_);
    options.clock = wall_;
    options.info_log = std::make_shared<NullLogger>();
    options.random_seed = random_.Next() | 1;
    SetSizes(set_, random_, &options);
    if (always_has_blobs()) options.min_blob_size = DrawBlobSize();
    options.comparator = OrderOf(0);
    options.merge_operator = OperatorOf(0);
    for (size_t f = 1; f < kFamilies.size(); ++f) {
      ColumnFamilyOptions& family = options.column_families[kFamilies[f].name];
      family = static_cast<const ColumnFamilyOptions&>(options);
      family.block_cache_size.reset();
      family.comparator = OrderOf(f);
      family.merge_operator = OperatorOf(f);
    }
    options.keep_wal_bytes = uint64_t{8} << 20;
    ColumnFamilyOptions& plain =
        options.column_families[kFamilies[kPlain].name];
    plain.expire_after = expire_after_;
    for (ColumnFamilyOptions* family :
         {&plain, static_cast<ColumnFamilyOptions*>(&options)}) {
      family->compaction_filter_factory = filter_;
      family->prefix_extractor = PrefixExtractor::FixedLength(
          random_.Uniform(random_.OneIn(2) ? 3 : 20));
    }
    return options;
  }

  // For the family kPlain. Requires: the database is closed.
  void set_expire_after(absl::Duration time) { expire_after_ = time; }

  void Open() {
    options_ = MakeOptions();
    is_paused_ = 0;
    executor_ = static_cast<SimulatedExecutor*>(options_.executor.get());
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options_, "/db");
    ASSERT_OK(db);
    db_ = *std::move(db);
    model_.NoteOpen();
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      const auto family = db_->GetColumnFamily(kFamilies[f].name);
      ASSERT_EQ(family.ok(), model_.Exists(f)) << kFamilies[f].name;
      if (family.ok()) families_[f] = *family;
    }
  }

  void Close() {
    ASSERT_EQ(db_->Close(), absl::OkStatus());
    NoteFlushed();
  }

  void CreateFamily(size_t f, bool is_reverse) {
    model_.Create(f, is_reverse);
    const std::string name = kFamilies[f].name;
    options_.column_families[name] = MakeOptions().column_families[name];
    const absl::StatusOr<ColumnFamily> family =
        db_->CreateColumnFamily(options_.column_families[name], name);
    ASSERT_OK(family);
    families_[f] = *family;
  }

  void DropFamily(size_t f) {
    ASSERT_EQ(db_->DropColumnFamily(families_[f]), absl::OkStatus());
    model_.Drop(f);
  }

  // --- Changes

  // In these functions the field `family` of a change is its place in
  // kFamilies.

  // Adds a change to a model only.
  void AddTo(Model& model, BatchChange change,
             WriteWay way = WriteWay::kBatch) {
    const size_t f = change.family;
    switch (change.kind) {
      case BatchChange::Kind::kDelete:
        return model.Add(f, change.key, Kind::kDelete);
      case BatchChange::Kind::kRangeDelete:
        return model.DeleteRange(f, change.key, change.value);
      case BatchChange::Kind::kMerge:
        return model.Add(f, change.key, Kind::kMerge, std::move(change.value));
      case BatchChange::Kind::kPut:
        if (HasExpireAfter(f) && way != WriteWay::kIngestion) {
          change.expires_at = wall_->Now() + expire_after_;
        }
        break;
      case BatchChange::Kind::kExpiring:
        counts_.Add(OperationKind::kPutWithExpiry);
    }
    model.Add(f, change.key, Kind::kPut, std::move(change.value),
              change.expires_at);
  }
  bool HasExpireAfter(size_t f) const {
    return f == kPlain && expire_after_ != absl::ZeroDuration();
  }

  // Adds a change to the batch and to the model. Write must follow.
  void Add(WriteBatch& batch, BatchChange change,
           WriteWay way = WriteWay::kBatch) {
    change.AddTo(batch, families_[change.family]);
    AddTo(model_, std::move(change), way);
  }

  // If the options refuse the write, it is written without them.
  void Write(const WriteOptions& options, const WriteBatch& batch,
             WriteWay way = WriteWay::kBatch) {
    absl::Status status = WriteBy(way, target(), options, batch);
    if ((options.no_slowdown && absl::IsUnavailable(status)) ||
        (options.timeout != absl::InfiniteDuration() &&
         absl::IsDeadlineExceeded(status))) {
      // Nothing was written: otherwise its merges would come twice now.
      status = WriteBy(
          way, target(),
          {.sync = options.sync, .disable_wal = options.disable_wal}, batch);
    }
    ASSERT_OK(status);
    const bool is_ingested = way == WriteWay::kIngestion;
    const bool is_committed =
        way == WriteWay::kOptimistic || way == WriteWay::kLocks;
    model_.EndWrite(is_ingested    ? kIngested
                    : is_committed ? kCommitted
                                   : Facts{0});
    if (options.sync || is_ingested) model_.NoteDurable(Log::kOn);
  }
  void Write(const BatchChange& change, WriteWay way = WriteWay::kBatch) {
    WriteBatch batch;
    Add(batch, change, way);
    Write({.disable_wal = LogOf(change.key) == Log::kOff}, batch, way);
  }

  // Lets a second pass. The log is synced first, because the states that a
  // power cut may leave do not expire in the model.
  void PassTime() {
    SyncWal();
    wall_->Move(absl::Seconds(1));
    model_.PassTime(wall_->Now());
  }

  void Compact(size_t f, bool rewrite_last_level) {
    ASSERT_EQ(db_->CompactRange({.rewrite_last_level = rewrite_last_level},
                                families_[f], {}, {}),
              absl::OkStatus());
    model_.NoteCompacted(f);
    if (always_has_blobs()) model_.NoteBlobFlush(f);
  }

  void Flush() {
    ASSERT_EQ(db_->Flush(), absl::OkStatus());
    NoteFlushed();
    for (size_t f = 0; f < kFamilies.size() && always_has_blobs(); ++f) {
      if (model_.Exists(f)) model_.NoteBlobFlush(f);
    }
  }
  void SyncWal() {
    ASSERT_EQ(db_->SyncWal(), absl::OkStatus());
    model_.NoteDurable(Log::kOn);
  }
  // A call has made everything durable, writes without the log, too.
  void NoteFlushed() {
    model_.NoteDurable(Log::kOn);
    model_.NoteDurable(Log::kOff);
  }

  // --- Answers. `reader` says who has asked.

  void Compare(const absl::Status& status, std::string_view value,
               const Answer& expected, Facts reader) {
    if (expected.value.has_value()) {
      ASSERT_OK(status);
      ASSERT_EQ(value, *expected.value);
      answers_ = Hash64(value, answers_);
    } else {
      ASSERT_TRUE(IsNotFound(status)) << status;
      ASSERT_TRUE(status.message().empty());
    }
    Note(expected.why | reader);
  }

  void Compare(Iterator& it, const Cursor& expected, Facts reader) {
    ASSERT_OK(it.status());
    ASSERT_EQ(it.Valid(), expected.Valid());
    if (it.Valid()) {
      ASSERT_TRUE(it.key() == expected.key())
          << Escape(it.key()) << " instead of " << Escape(expected.key());
      // Without this call value() loads the value.
      if (expected.value().size() % 2 == 0) {
        ASSERT_EQ(it.PrepareValue(), absl::OkStatus());
      }
      ASSERT_EQ(it.value(), expected.value()) << Escape(it.key());
      answers_ = Hash64(it.value(), answers_);
    }
    for (const Facts why : expected.passed()) Note(why | reader);
  }

  // Compares all keys, forwards or backwards.
  void CompareAll(Iterator& it, Cursor expected, bool forward, Facts reader) {
    forward ? it.SeekToFirst() : it.SeekToLast();
    forward ? expected.SeekToFirst() : expected.SeekToLast();
    Compare(it, expected, reader);
    while (expected.Valid() && !testing::Test::HasFatalFailure()) {
      forward ? it.Next() : it.Prev();
      forward ? expected.Next() : expected.Prev();
      Compare(it, expected, reader);
    }
  }

  // The same for all families of another database, which has the state of
  // `sequence`.
  void CompareAll(DB& other, uint64_t sequence, bool forward, Facts reader) {
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      const auto family = other.GetColumnFamily(kFamilies[f].name);
      ASSERT_OK(family);
      const std::unique_ptr<Iterator> it = other.NewIterator({}, *family);
      CompareAll(*it, Cursor(model_, f, sequence), forward, reader);
    }
  }

  // Reads a key and its expiry, now or at a snapshot of `sequence`.
  void CompareKey(const ReadOptions& options, uint64_t sequence, size_t f,
                  const std::string& key, Facts reader) {
    const Answer expected = model_.Get(f, key, sequence);
    const auto expiry = db_->GetExpiry(options, families_[f], key);
    Compare(expiry.status(), expected.value.value_or(""), expected, reader);
    ASSERT_EQ(expiry.value_or(absl::InfiniteFuture()), expected.expires_at);
    std::string value;
    const absl::Status status = db_->Get(options, families_[f], key, &value);
    Compare(status, value, expected, reader);
  }

  // The entries that a database has now: those whose changes have a log, and
  // the others.
  struct States {
    State logged{};
    State unlogged{};
  };
  static States StatesOf(DB& db) {
    States states;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      const auto family = db.GetColumnFamily(kFamilies[f].name);
      if (!family.ok()) continue;
      const std::unique_ptr<Iterator> it = db.NewIterator({}, *family);
      for (it->SeekToFirst(); it->Valid(); it->Next()) {
        State& state =
            LogOf(it->key()) == Log::kOn ? states.logged : states.unlogged;
        state[f] += History::EntryHash(it->key(), it->value());
      }
      EXPECT_OK(it->status());
    }
    return states;
  }

  // --- Power cuts

  // What is left must be a state of the history that has all that was durable.
  // *has_all: no change with a log was lost. Requires: no snapshot is used any
  // more.
  void CutPower(const CrashPolicy& policy, bool* has_all) {
    const std::shared_ptr<MemoryFileSystem> left =
        files_->CrashImageNow(policy);
    db_.reset();
    files_ = left;
    disk_ = std::make_shared<SmallDisk>(kDiskBytes, files_);
    Open();
    if (testing::Test::HasFatalFailure()) return;
    const States states = StatesOf(*db_);
    ASSERT_TRUE(model_.IsPossible(Log::kOn, states.logged));
    ASSERT_TRUE(model_.IsPossible(Log::kOff, states.unlogged));
    *has_all = states.logged == model_.present(Log::kOn);
    Restore();
  }

 private:
  size_t DrawBlobSize() { return kLargeValueBytes >> random_.Uniform(3); }

  std::shared_ptr<const Comparator> OrderOf(size_t f) const {
    const bool is_reverse = model_.Exists(f) && model_.order(f).is_reverse;
    if (set_ == OptionSet::kLarge && f == 1) {
      return std::make_shared<const OwnOrder>(is_reverse);
    }
    return is_reverse ? ReverseBytewiseComparator() : BytewiseComparator();
  }

  static std::shared_ptr<const MergeOperator> OperatorOf(size_t f) {
    switch (kFamilies[f].merging) {
      case Merging::kNone:
        return nullptr;
      case Merging::kAppend:
        return MergeOperator::StringAppend(',');
      case Merging::kMax:
        return MergeOperator::Max();
    }
    return nullptr;
  }

  // Makes the database hold again what the model has.
  void Restore() {
    WriteBatch batch;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      if (model_.Exists(f)) AddDifference(batch, f);
    }
    Write({}, batch);
    Flush();
  }

  void AddDifference(WriteBatch& batch, size_t f) {
    const std::unique_ptr<Iterator> it = db_->NewIterator({}, families_[f]);
    const auto id = static_cast<uint32_t>(f);
    Cursor wanted(model_, f, model_.now());
    it->SeekToFirst();
    wanted.SeekToFirst();
    while (it->Valid() || wanted.Valid()) {
      if (!wanted.Valid() ||
          (it->Valid() && model_.order(f)(it->key(), wanted.key()))) {
        Add(batch, {BatchChange::Kind::kDelete, id, std::string(it->key())});
        it->Next();
        continue;
      }
      const bool is_there = it->Valid() && it->key() == wanted.key();
      if (!is_there || it->value() != wanted.value()) {
        Add(batch, {f == kPlain ? BatchChange::Kind::kExpiring
                                : BatchChange::Kind::kPut,
                    id, wanted.key(), wanted.value(), wanted.expires_at()});
      }
      if (is_there) it->Next();
      wanted.Next();
    }
    ASSERT_OK(it->status());
  }

  const OptionSet set_;
  Random random_;
  CrossingCounts& met_;
  OperationCounts& counts_;
  std::shared_ptr<MemoryFileSystem> files_ = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(kDiskBytes, files_);
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<WallClock> wall_ = std::make_shared<WallClock>(clock_);
  const std::shared_ptr<RuleFilter> filter_ = std::make_shared<RuleFilter>();
  absl::Duration expire_after_ = absl::ZeroDuration();
  Facts is_paused_ = 0;
  Options options_;                        // Of db_.
  SimulatedExecutor* executor_ = nullptr;  // Of db_.
  std::unique_ptr<DB> db_;
  std::vector<ColumnFamily> families_ =
      std::vector<ColumnFamily>(kFamilies.size());
  Model model_;
  uint64_t answers_ = 0;  // The hash of all values that were compared.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODELLED_DB_H_
