// ModelledDb is the ComparedDb of model_test. Its options come from an
// OptionSet, and change at every open.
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

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/compared_db.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/option_sets.h"
#include "tests/support/expect_ok.h"
#include "tests/support/history.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/operation_counts.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::model {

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

class ModelledDb final : public ComparedDb {
 public:
  // `seed` is for the options and the order of background work. The others are
  // borrowed.
  ModelledDb(OptionSet set, uint64_t seed, CrossingCounts& met,
             OperationCounts& counts)
      : ComparedDb(met, counts), set_(set), random_(seed) {}

  RuleFilter& filter() { return *filter_; }  // Of all families but the second.
  void NotePaused(bool is_paused) {
    lasting_facts_ = is_paused ? kPaused : Facts{0};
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
    options.merge_operator = OperatorOf(kFamilies[0].merging);
    for (size_t f = 1; f < kFamilies.size(); ++f) {
      ColumnFamilyOptions& family = options.column_families[kFamilies[f].name];
      family = static_cast<const ColumnFamilyOptions&>(options);
      family.block_cache_size.reset();
      family.comparator = OrderOf(f);
      family.merge_operator = OperatorOf(kFamilies[f].merging);
    }
    options.keep_wal_bytes = uint64_t{8} << 20;
    ColumnFamilyOptions& plain =
        options.column_families[kFamilies[kPlain].name];
    // Only an infinite duration turns a saved expiry off.
    plain.expire_after = HasExpireAfter(kPlain) ? expire_after_[kPlain]
                                                : absl::InfiniteDuration();
    for (ColumnFamilyOptions* family :
         {&plain, static_cast<ColumnFamilyOptions*>(&options)}) {
      family->compaction_filter_factory = filter_;
      family->prefix_extractor = PrefixExtractor::FixedLength(
          random_.Uniform(random_.OneIn(2) ? 3 : 20));
    }
    return options;
  }

  // For the family kPlain. Requires: the database is closed.
  void set_expire_after(absl::Duration time) { expire_after_[kPlain] = time; }

  void Open() {
    options_ = MakeOptions();
    lasting_facts_ = 0;
    executor_ = static_cast<SimulatedExecutor*>(options_.executor.get());
    OpenWith(options_);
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

  void Compact(size_t f, bool rewrite_last_level) override {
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
  // A call has made everything durable, writes without the log, too.
  void NoteFlushed() {
    model_.NoteDurable(Log::kOn);
    model_.NoteDurable(Log::kOff);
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
  std::shared_ptr<MemoryFileSystem> files_ = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(kDiskBytes, files_);
  const std::shared_ptr<RuleFilter> filter_ = std::make_shared<RuleFilter>();
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODELLED_DB_H_
