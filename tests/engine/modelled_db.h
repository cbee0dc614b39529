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
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/option_sets.h"
#include "tests/support/history.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/hash.h"
#include "util/manual_clock.h"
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

class ModelledDb {
 public:
  // `seed` is for the options and the order of background work. `met` is
  // borrowed.
  ModelledDb(OptionSet set, uint64_t seed, CrossingCounts& met)
      : set_(set), random_(seed), met_(met) {}

  DB* operator->() { return db_.get(); }
  Model& model() { return model_; }
  // As in kFamilies.
  const std::vector<ColumnFamily>& families() const { return families_; }
  void RunTask() { executor_->RunOne(); }
  uint64_t hash_of_answers() const { return answers_; }

  // --- Opening

  Options MakeOptions() {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.executor =
        std::make_shared<SimulatedExecutor>(random_.Next(), clock_);
    options.clock = clock_;
    options.info_log = std::make_shared<NullLogger>();
    options.random_seed = random_.Next() | 1;
    SetSizes(set_, random_, &options);
    options.comparator = OrderOf(0);
    options.merge_operator = OperatorOf(0);
    for (size_t f = 1; f < kFamilies.size(); ++f) {
      ColumnFamilyOptions& family = options.column_families[kFamilies[f].name];
      family = static_cast<const ColumnFamilyOptions&>(options);
      family.block_cache_size.reset();
      family.comparator = OrderOf(f);
      family.merge_operator = OperatorOf(f);
    }
    return options;
  }

  void Open() {
    const Options options = MakeOptions();
    executor_ = static_cast<SimulatedExecutor*>(options.executor.get());
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    ASSERT_TRUE(db.ok()) << db.status();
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
    const absl::StatusOr<ColumnFamily> family =
        db_->CreateColumnFamily(MakeOptions().column_families[name], name);
    ASSERT_TRUE(family.ok()) << family.status();
    families_[f] = *family;
  }

  void DropFamily(size_t f) {
    ASSERT_EQ(db_->DropColumnFamily(families_[f]), absl::OkStatus());
    model_.Drop(f);
  }

  // --- Changes

  // Adds a put, a merge or a delete to the batch and to the model. Write must
  // follow.
  void Change(WriteBatch& batch, size_t f, Kind kind, const std::string& key,
              std::string value) {
    if (kind == Kind::kPut) {
      batch.Put(families_[f], key, value);
    } else if (kind == Kind::kMerge) {
      batch.Merge(families_[f], key, value);
    } else {
      batch.Delete(families_[f], key);
    }
    model_.Add(f, key, kind, std::move(value));
  }
  void DeleteRange(WriteBatch& batch, size_t f, const std::string& begin,
                   const std::string& end) {
    batch.DeleteRange(families_[f], begin, end);
    model_.DeleteRange(f, begin, end);
  }

  // If the options refuse the write, it is written without them.
  void Write(const WriteOptions& options, const WriteBatch& batch) {
    absl::Status status = db_->Write(options, batch);
    if ((options.no_slowdown && absl::IsUnavailable(status)) ||
        (options.timeout != absl::InfiniteDuration() &&
         absl::IsDeadlineExceeded(status))) {
      // Nothing was written: otherwise its merges would come twice now.
      status = db_->Write(
          {.sync = options.sync, .disable_wal = options.disable_wal}, batch);
    }
    ASSERT_TRUE(status.ok()) << status;
    model_.EndWrite();
    if (options.sync) model_.NoteDurable(Log::kOn);
  }

  void Flush() {
    ASSERT_EQ(db_->Flush(), absl::OkStatus());
    NoteFlushed();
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
      ASSERT_TRUE(status.ok()) << status;
      ASSERT_EQ(value, *expected.value);
      answers_ = Hash64(value, answers_);
    } else {
      ASSERT_TRUE(IsNotFound(status)) << status;
      ASSERT_TRUE(status.message().empty());
    }
    met_.Note(expected.why | reader);
  }

  void Compare(Iterator& it, const Cursor& expected, Facts reader) {
    ASSERT_TRUE(it.status().ok()) << it.status();
    ASSERT_EQ(it.Valid(), expected.Valid());
    if (it.Valid()) {
      ASSERT_TRUE(it.key() == expected.key())
          << Escape(it.key()) << " instead of " << Escape(expected.key());
      ASSERT_EQ(it.value(), expected.value()) << Escape(it.key());
      answers_ = Hash64(it.value(), answers_);
    }
    for (const Facts why : expected.passed()) met_.Note(why | reader);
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
      EXPECT_TRUE(it->status().ok()) << it->status();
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
    Open();
    if (testing::Test::HasFatalFailure()) return;
    const States states = StatesOf(*db_);
    ASSERT_TRUE(model_.IsPossible(Log::kOn, states.logged));
    ASSERT_TRUE(model_.IsPossible(Log::kOff, states.unlogged));
    *has_all = states.logged == model_.present(Log::kOn);
    Restore();
  }

 private:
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
    Cursor wanted(model_, f, model_.now());
    it->SeekToFirst();
    wanted.SeekToFirst();
    while (it->Valid() || wanted.Valid()) {
      if (!wanted.Valid() ||
          (it->Valid() && model_.order(f)(it->key(), wanted.key()))) {
        Change(batch, f, Kind::kDelete, std::string(it->key()), "");
        it->Next();
        continue;
      }
      const bool is_there = it->Valid() && it->key() == wanted.key();
      if (!is_there || it->value() != wanted.value()) {
        Change(batch, f, Kind::kPut, wanted.key(), wanted.value());
      }
      if (is_there) it->Next();
      wanted.Next();
    }
    ASSERT_TRUE(it->status().ok()) << it->status();
  }

  const OptionSet set_;
  Random random_;
  CrossingCounts& met_;
  std::shared_ptr<MemoryFileSystem> files_ = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  SimulatedExecutor* executor_ = nullptr;  // Of db_.
  std::unique_ptr<DB> db_;
  std::vector<ColumnFamily> families_ =
      std::vector<ColumnFamily>(kFamilies.size());
  Model model_;
  uint64_t answers_ = 0;  // The hash of all values that were compared.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODELLED_DB_H_
