// ComparedDb is a database together with its model: each change is made in
// both, and each answer is compared. A subclass chooses the options, and opens
// the database.
//
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_COMPARED_DB_H_
#define LISSOM_TESTS_ENGINE_COMPARED_DB_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/operation_counts.h"
#include "tests/support/operations/target.h"
#include "tests/support/operations/wall_clock.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/simulated_executor.h"
#include "util/hash.h"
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
  // With only one of them, the engine uses filters and hash indexes.
  bool EqualKeysHaveEqualBytes() const override { return is_reverse_; }

 private:
  const bool is_reverse_;
};

inline std::shared_ptr<const MergeOperator> OperatorOf(Merging merging) {
  switch (merging) {
    case Merging::kNone:
      return nullptr;
    case Merging::kAppend:
      return MergeOperator::StringAppend(',');
    case Merging::kMax:
      return MergeOperator::Max();
  }
  return nullptr;
}

class ComparedDb {
 public:
  // Both are borrowed.
  ComparedDb(CrossingCounts& met, OperationCounts& counts)
      : met_(met), counts_(counts) {
    model_.PassTime(wall_->Now());
  }
  virtual ~ComparedDb() = default;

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
  void Note(Facts facts) { met_.Note(facts | lasting_facts_); }
  Target target() { return {*db_, options_, "/scratch", counts_}; }
  WallClock& wall() { return *wall_; }

  // --- Changes

  // In these functions the field `family` of a change is its place in
  // kFamilies.

  // Adds a change to a model only.
  void AddTo(Model& model, BatchChange change) {
    const size_t f = change.family;
    if (&model == &model_) OnChange(change);
    switch (change.kind) {
      case BatchChange::Kind::kDelete:
        return model.Add(f, change.key, Kind::kDelete);
      case BatchChange::Kind::kRangeDelete:
        return model.DeleteRange(f, change.key, change.value);
      case BatchChange::Kind::kMerge:
        return model.Add(f, change.key, Kind::kMerge, std::move(change.value));
      case BatchChange::Kind::kPut:
        if (HasExpireAfter(f)) {
          change.expires_at = wall_->Now() + expire_after_[f];
        }
        break;
      case BatchChange::Kind::kExpiring:
        counts_.Add(OperationKind::kPutWithExpiry);
    }
    model.Add(f, change.key, Kind::kPut, std::move(change.value),
              change.expires_at);
  }
  bool HasExpireAfter(size_t f) const {
    return expire_after_[f] != absl::ZeroDuration();
  }

  // Adds a change to the batch and to the model. Write must follow.
  void Add(WriteBatch& batch, BatchChange change) {
    change.AddTo(batch, families_[change.family]);
    AddTo(model_, std::move(change));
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
    Add(batch, change);
    Write({.disable_wal = LogOf(change.key) == Log::kOff}, batch, way);
  }

  // Lets a second pass. The log is synced first, because the states that a
  // power cut may leave do not expire in the model.
  void PassTime() {
    SyncWal();
    wall_->Move(absl::Seconds(1));
    model_.PassTime(wall_->Now());
  }

  void SyncWal() {
    ASSERT_EQ(db_->SyncWal(), absl::OkStatus());
    model_.NoteDurable(Log::kOn);
  }
  // Calls CompactRange without bounds.
  virtual void Compact(size_t f, bool rewrite_last_level) = 0;

  // --- Answers. `reader` says who has asked.

  void Compare(const absl::Status& status, std::string_view value,
               const Answer& expected, Facts reader) {
    if (expected.value.has_value()) {
      ASSERT_OK(status);
      ASSERT_TRUE(value == *expected.value)
          << Difference(value, *expected.value);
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
      ASSERT_TRUE(expected.IsAt(it.key()))
          << Escape(it.key()) << " instead of " << Escape(expected.key());
      // Without this call value() loads the value.
      if (expected.value().size() % 2 == 0) {
        ASSERT_EQ(it.PrepareValue(), absl::OkStatus());
      }
      ASSERT_TRUE(it.value() == expected.value())
          << Escape(it.key()) << ": "
          << Difference(it.value(), expected.value());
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

 protected:
  // It is called for each change that the model is about to get.
  virtual void OnChange(const BatchChange& /*change*/) {}

  // Opens the database, and expects the column families that the model has.
  void OpenWith(const Options& options) {
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    ASSERT_OK(db);
    db_ = *std::move(db);
    model_.NoteOpen();
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      const auto family = db_->GetColumnFamily(kFamilies[f].name);
      ASSERT_EQ(family.ok(), model_.Exists(f)) << kFamilies[f].name;
      if (family.ok()) families_[f] = *family;
    }
  }

  CrossingCounts& met_;
  OperationCounts& counts_;
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<WallClock> wall_ = std::make_shared<WallClock>(clock_);
  std::array<absl::Duration, kFamilies.size()> expire_after_ = {};
  Facts lasting_facts_ = 0;  // They hold for all answers.
  Options options_;          // Of db_, with all its column families.
  SimulatedExecutor* executor_ = nullptr;  // Of db_.
  std::unique_ptr<DB> db_;
  std::vector<ColumnFamily> families_ =
      std::vector<ColumnFamily>(kFamilies.size());
  Model model_;

 private:
  // Values may be too large to print.
  static std::string Difference(std::string_view found,
                                std::string_view expected) {
    constexpr size_t kShownBytes = 150;
    return absl::StrCat(Escape(found, kShownBytes), " (", found.size(),
                        " bytes) instead of ", Escape(expected, kShownBytes),
                        " (", expected.size(), " bytes)");
  }

  uint64_t answers_ = 0;  // The hash of all values that were compared.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_COMPARED_DB_H_
