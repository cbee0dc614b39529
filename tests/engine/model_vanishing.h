// VanishingSteps are the steps of a history in which values go without a write:
// they expire, or a compaction filter removes them.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_VANISHING_H_
#define LISSOM_TESTS_ENGINE_MODEL_VANISHING_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/transaction.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/model_draws.h"
#include "tests/engine/modelled_db.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::model {

class VanishingSteps {
 public:
  // All are borrowed.
  VanishingSteps(ModelledDb& db, Draws& draws, Random& random)
      : db_(db), draws_(draws), random_(random) {}

  // A second passes, and a value expires with it. Afterwards the database has
  // taken the present time for over.
  void Expire() {
    const std::string key = draws_.LoggedKey();
    db_.Write({What::kExpiring, kPlain, key, "brief", InASecond()});
    const uint64_t sequence = db_.model().now();
    const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    const std::unique_ptr<Transaction> t = db_->BeginTransaction();
    db_.PassTime();
    if (random_.OneIn(4)) db_.Compact(kPlain, random_.OneIn(2));
    db_.CompareKey({}, db_.model().now(), kPlain, key, 0);
    db_.CompareKey({.snapshot = snapshot.get()}, sequence, kPlain, key, 0);
    db_.wall().Move(-absl::Hours(1));
    db_.CompareKey({}, db_.model().now(), kPlain, key, kClockBack);
    db_.wall().Move(absl::Hours(1));
    std::string value;
    ASSERT_EQ(t->GetForUpdate({}, db_.families()[kPlain], key, &value),
              absl::OkStatus());
    ASSERT_EQ(t->Commit(), absl::OkStatus());
    db_.Note(kNoConflict | kHidesExpiry);
  }

  // Compacts a family with a filter that removes and changes some values.
  // `snapshot` is the sequence of the newest one.
  void Filter(size_t f, std::optional<uint64_t> snapshot) {
    HideValues(f, /*expire=*/f == kPlain && !snapshot.has_value());
    db_.Flush();
    const Plan plan = MakePlan(f, snapshot);
    db_.filter().rule = [&](std::string_view key, std::string_view value,
                            std::string* new_value) {
      EXPECT_NE(value, kHidden) << Escape(key);
      const auto it = plan.find(key);
      // It may be asked about an older value, and about its own result.
      if (it == plan.end() || it->second.value != value) return Decision::kKeep;
      EXPECT_FALSE(it->second.is_in_snapshot) << Escape(key);
      *new_value = kChanged;
      return it->second.decision;
    };
    db_.Compact(f, /*rewrite_last_level=*/random_.OneIn(2));
    db_.filter().rule = nullptr;
    Model& model = db_.model();
    for (const auto& [key, planned] : plan) {
      if (planned.is_in_snapshot) continue;
      const Kind kind =
          planned.decision == Decision::kRemove ? Kind::kDelete : Kind::kPut;
      model.Add(f, key, kind, kChanged,
                model.Get(f, key, model.now()).expires_at);
      db_.target().counts.Add(OperationKind::kFiltered);
    }
    model.EndWrite(kFiltered);
    db_.NoteFlushed();
    db_.CompareAll(*db_->NewIterator({}, db_.families()[f]),
                   Cursor(model, f, model.now()), random_.OneIn(2), kByFilter);
  }

  // A transaction begins while the filter removes a key, and then changes it.
  // Unless the filter ignores snapshots, the key stays.
  void FilterBesideTransaction() {
    FilterBesideTransaction(/*ignores_snapshots=*/true);
    FilterBesideTransaction(/*ignores_snapshots=*/false);
  }
  void FilterBesideTransaction(bool ignores_snapshots) {
    db_.filter().ignores_snapshots = ignores_snapshots;
    const std::string key = draws_.LoggedKey();
    const BatchChange put = draws_.Value(0, key, /*special=*/false);
    db_.Write(put);
    db_.Flush();
    std::unique_ptr<Transaction> t;
    db_.filter().rule = [&](std::string_view, std::string_view value,
                            std::string*) {
      if (value != put.value) return Decision::kKeep;
      t = db_->BeginTransaction();
      return Decision::kRemove;
    };
    db_.Compact(0, /*rewrite_last_level=*/false);
    db_.filter().rule = nullptr;
    ASSERT_NE(t, nullptr) << "the filter was not asked about " << Escape(key);
    if (ignores_snapshots) {
      db_.model().Add(0, key, Kind::kDelete);
      db_.model().EndWrite(kFiltered);
    }
    db_.NoteFlushed();
    ASSERT_EQ(t->Merge(key, "after"), absl::OkStatus());
    ASSERT_EQ(t->Commit(), absl::OkStatus());
    db_.model().Add(0, key, Kind::kMerge, "after");
    db_.model().EndWrite(kCommitted);
    db_.CompareKey({}, db_.model().now(), 0, key, 0);
    db_.Note(kNoConflict | kFiltered);
  }

 private:
  using Decision = CompactionFilter::Decision;
  using What = BatchChange::Kind;
  static constexpr char kHidden[] = "hidden";  // No filter may see this value.
  static constexpr char kChanged[] = "changed";

  struct Planned {
    std::string value;
    Decision decision;
    bool is_in_snapshot;  // So the filter must not be asked.
  };
  using Plan = std::map<std::string, Planned, std::less<>>;

  absl::Time InASecond() { return db_.wall().Now() + absl::Seconds(1); }

  // Writes one value that a range delete covers, and one that expires. (A
  // filter may see that while a snapshot is older than the expiry.)
  void HideValues(size_t f, bool expire) {
    const BatchChange range = draws_.RangeDelete(f, draws_.LoggedKey());
    if (range.key != range.value) {
      WriteBatch batch;
      db_.Add(batch, {What::kPut, range.family, range.key, kHidden});
      db_.Add(batch, range);
      db_.Write({}, batch);
    }
    if (!expire) return;
    db_.Write(
        {What::kExpiring, kPlain, draws_.LoggedKey(), kHidden, InASecond()});
    db_.Flush();
    db_.PassTime();
  }

  Plan MakePlan(size_t f, std::optional<uint64_t> snapshot) {
    const Model& model = db_.model();
    Plan plan;
    for (const auto& [name, key] : model.family(f)->keys) {
      const Answer answer = model.Get(f, name, model.now());
      if (!answer.value.has_value() || !random_.OneIn(4)) continue;
      const Decision decision =
          random_.OneIn(2) ? Decision::kRemove : Decision::kChangeValue;
      const bool is_in_snapshot =
          snapshot.has_value() && key.versions.back().write <= *snapshot;
      // Operands above a snapshot may stay unfolded.
      if (snapshot.has_value() && !is_in_snapshot &&
          (answer.why & kMerged) != 0)
        continue;
      plan[name] = {*answer.value, decision, is_in_snapshot};
      db_.Note(answer.why | kByFilter |
               (is_in_snapshot ? kBesideSnapshot : Facts{0}));
    }
    return plan;
  }

  ModelledDb& db_;
  Draws& draws_;
  Random& random_;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_VANISHING_H_
