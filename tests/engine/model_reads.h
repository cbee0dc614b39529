// ReadSteps are the steps of a history that read the database, either in its
// present state or at one of a few snapshots.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_READS_H_
#define LISSOM_TESTS_ENGINE_MODEL_READS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/compared_db.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_common_draws.h"
#include "tests/engine/model_cursor.h"
#include "tests/support/expect_ok.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::model {

class ReadSteps {
 public:
  // All are borrowed.
  ReadSteps(ComparedDb& db, CommonDraws& draws, Random& random)
      : db_(db), draws_(draws), random_(random) {}

  // Return the sequence of a snapshot, or nullopt if there is none.
  std::optional<uint64_t> oldest_snapshot() const {
    if (pinned_.empty()) return std::nullopt;
    return pinned_.front().sequence;
  }
  std::optional<uint64_t> newest_snapshot() const {
    if (pinned_.empty()) return std::nullopt;
    return pinned_.back().sequence;
  }
  void TakeSnapshot() {
    pinned_.push_back({db_->GetSnapshot(), model().now()});
  }
  void ReleaseSnapshots() { pinned_.clear(); }

  // The present, or the sequence of one of the snapshots.
  uint64_t DrawSequence(ReadOptions* options) {
    if (pinned_.empty() || random_.OneIn(2)) return model().now();
    const Pinned& pinned = pinned_[random_.Uniform(pinned_.size())];
    options->snapshot = pinned.snapshot.get();
    return pinned.sequence;
  }

  void GetStep() {
    ReadOptions options;
    const uint64_t sequence = DrawSequence(&options);
    options.fill_cache = !random_.OneIn(4);
    const size_t f = random_.Uniform(kFamilies.size());
    const std::string key = draws_.KeyIn(f);
    SCOPED_TRACE(Escape(key));
    if (random_.OneIn(8)) return MultiGetStep(options, sequence, key);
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
    if (model().Get(other, key, sequence).value.has_value()) {
      reader = kInOtherFamily;
    }
    db_.Compare(status, value, model().Get(f, key, sequence), reader);
  }

  // Moves an iterator at random, and compares each position.
  void WalkStep() {
    ReadOptions options;
    const uint64_t sequence = DrawSequence(&options);
    const size_t f = random_.Uniform(kFamilies.size());
    Facts reader = draws_.Narrow(f, &options);
    std::unique_ptr<Iterator> it;
    if (!options.prefix.has_value() && random_.OneIn(3)) {
      auto iterators = db_->NewIterators(options, db_.families());
      ASSERT_OK(iterators);
      it = std::move((*iterators)[f]);
      reader |= kOverFamilies;
    } else {
      it = db_->NewIterator(options, db_.families()[f]);
    }
    const Cursor expected(model(), f, sequence, options);
    if (random_.OneIn(4)) draws_.Write();  // The iterator does not show it.
    draws_.Walk(*it, expected, reader);
  }

  // Takes or releases a snapshot.
  void SnapshotStep() {
    if (pinned_.size() < 4 && random_.OneIn(2)) {
      TakeSnapshot();
    } else if (!pinned_.empty()) {
      pinned_.erase(pinned_.begin() +
                    static_cast<ptrdiff_t>(random_.Uniform(pinned_.size())));
    }
    model().KeepFrom(pinned_.empty() ? model().now()
                                     : pinned_.front().sequence);
  }

  // Reads the whole family at each snapshot.
  void CompareSnapshots(size_t f) {
    for (const Pinned& pinned : pinned_) {
      const std::unique_ptr<Iterator> it = db_->NewIterator(
          {.snapshot = pinned.snapshot.get()}, db_.families()[f]);
      db_.CompareAll(*it, Cursor(model(), f, pinned.sequence), random_.OneIn(2),
                     kByIterator);
    }
  }

 private:
  struct Pinned {
    std::unique_ptr<const Snapshot> snapshot;
    uint64_t sequence;
  };

  Model& model() { return db_.model(); }

  // Gets the key from all families, and up to nine other keys.
  void MultiGetStep(const ReadOptions& options, uint64_t sequence,
                    const std::string& key) {
    const size_t count = kFamilies.size() + random_.Uniform(10);
    std::vector<std::string> keys(count, key);
    std::vector<ColumnFamily> families(count);
    for (size_t i = 0; i < count; ++i) {
      const size_t f = i % kFamilies.size();
      families[i] = db_.families()[f];
      if (i != f) keys[i] = draws_.KeyIn(f);
    }
    const std::vector<std::string_view> views(keys.begin(), keys.end());
    std::vector<PinnedValue> values(count);
    std::vector<absl::Status> statuses(count);
    db_->MultiGet(options, families, views, values, statuses);
    for (size_t i = 0; i < count; ++i) {
      db_.Compare(statuses[i], values[i].view(),
                  model().Get(i % kFamilies.size(), keys[i], sequence),
                  kOverFamilies);
    }
  }

  ComparedDb& db_;
  CommonDraws& draws_;
  Random& random_;
  std::vector<Pinned> pinned_;  // Oldest first.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_READS_H_
