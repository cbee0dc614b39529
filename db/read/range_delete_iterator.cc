#include "db/read/range_delete_iterator.h"

#include <optional>
#include <utility>

#include "db/history/visibility.h"
#include "table/merging_iterator.h"
#include "util/check.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// After this many removed neighbours the iterator looks for the end of the
// range. Before that, stepping is faster than a seek in every source.
constexpr int kStepsBeforeSkip = 8;
// One move follows a range through so many blocks of range deletes. Then the
// caller gets an entry, and can stop at its bound.
constexpr int kMaxBlocksPerMove = 64;

class RangeDeleteIterator final : public InternalIterator {
 public:
  RangeDeleteIterator(std::unique_ptr<InternalIterator> merged,
                      ViewRangeDeletes range_deletes)
      : merged_(std::move(merged)), range_deletes_(std::move(range_deletes)) {}

  void SeekToFirst() override {
    merged_->SeekToFirst();
    Look();
  }
  void SeekToLast() override {
    merged_->SeekToLast();
    Look();
  }
  void Seek(const InternalKeyView& target) override {
    merged_->Seek(target);
    Look();
  }
  void SeekForPrev(const InternalKeyView& target) override {
    merged_->SeekForPrev(target);
    Look();
  }
  void Next() override { Move(/*forward=*/true); }
  void Prev() override { Move(/*forward=*/false); }

  bool Valid() const override { return valid_; }
  InternalKeyView key() const override { return entry_.key; }
  std::string_view value() const override { return entry_.value; }
  absl::Status status() const override {
    return status_.ok() ? merged_->status() : status_;
  }
  absl::Status LoadValue(std::string_view* value) override {
    return merged_->LoadValue(value);
  }

  // Between range deletes no entry has to be marked, so runs are possible.
  LentCursor Lend(bool forward) override {
    if (stretch_->newest != 0) return {};
    LentCursor lent = merged_->Lend(forward);
    const auto& end = forward ? stretch_->end : stretch_->begin;
    if (end.has_value()) lent.LimitTo(range_deletes_.order(), *end, forward);
    return lent;
  }

 private:
  // kBlock: the range as far as one block of range deletes has it.
  enum class Skipped { kNothing, kRange, kBlock };

  void Fail(absl::Status status) {
    valid_ = false;
    status_ = std::move(status);
  }

  // Takes the current entry of merged_, and finds out whether it is removed.
  void Look() {
    status_ = absl::OkStatus();
    valid_ = merged_->Current(&entry_);
    if (!valid_) return;
    const std::string_view key = entry_.key.user_key;
    if (!stretch_.has_value() ||
        !stretch_->Contains(range_deletes_.order(), key)) {
      absl::StatusOr<ViewRangeDeletes::Stretch> stretch =
          range_deletes_.Find(key);
      if (!stretch.ok()) return Fail(std::move(stretch).status());
      stretch_ = *std::move(stretch);
    }
    if (!Removes(stretch_->newest, entry_.key)) {
      removed_ = 0;
      return;
    }
    ++removed_;
    entry_.key.trailer =
        PackTrailer(entry_.key.sequence(), EntryKind::kRangeDelete);
  }

  void Move(bool forward) {
    LISSOM_DCHECK(valid_);
    if (removed_ > kStepsBeforeSkip) {
      removed_ = 0;
      const absl::StatusOr<Skipped> skipped = SkipRange(forward);
      if (!skipped.ok()) return Fail(skipped.status());
      if (*skipped == Skipped::kBlock) return SkipMoreBlocks(forward);
      if (*skipped == Skipped::kRange) return Look();
    }
    forward ? merged_->Next() : merged_->Prev();
    Look();
  }

  // How range deletes are stored must not add much to the entries that count
  // for max_skipped_entries.
  void SkipMoreBlocks(bool forward) {
    Look();
    for (int i = 1; i < kMaxBlocksPerMove && valid_ && removed_ > 0; ++i) {
      const absl::StatusOr<Skipped> skipped = SkipRange(forward);
      if (!skipped.ok()) return Fail(skipped.status());
      if (*skipped == Skipped::kNothing) return;
      removed_ = 0;
      Look();
      if (*skipped == Skipped::kRange) return;
    }
  }

  // Moves past the range that removes the current entry. Changes nothing if the
  // source of this entry may have newer ones there.
  absl::StatusOr<Skipped> SkipRange(bool forward) {
    const std::string_view key = entry_.key.user_key;
    const size_t holder = stretch_->source;
    const size_t source = SourceOfEntry(*merged_);
    size_t first = holder;  // The first source that has nothing in the range.
    LISSOM_ASSIGN_OR_RETURN(
        std::optional<ViewRangeDeletes::Covered> range,
        range_deletes_.CoveredAround(
            key, holder, range_deletes_.NewestChange(key, holder) - 1));
    if (!range.has_value()) {
      first = holder + 1;
      // Otherwise all entries of `holder` in the range would look for its ends,
      // one after the other and in vain.
      if (source < first) return Skipped::kNothing;
      LISSOM_ASSIGN_OR_RETURN(
          range, range_deletes_.CoveredAround(key, holder, /*above=*/0));
    }
    if (!range.has_value() || source < first ||
        !SkipSources(*merged_, first,
                     {forward ? range->end : range->begin, kBeforeAllVersions},
                     forward)) {
      return Skipped::kNothing;
    }
    const bool is_cut = forward ? range->end_is_cut : range->begin_is_cut;
    return is_cut ? Skipped::kBlock : Skipped::kRange;
  }

  const std::unique_ptr<InternalIterator> merged_;
  const ViewRangeDeletes range_deletes_;
  InternalEntry entry_;
  bool valid_ = false;
  absl::Status status_;  // Of range_deletes_.
  // Around the last entry.
  std::optional<ViewRangeDeletes::Stretch> stretch_;
  int removed_ = 0;  // The last entries that were removed, without a gap.
};

}  // namespace

std::unique_ptr<InternalIterator> NewRangeDeleteIterator(
    std::unique_ptr<InternalIterator> merged, ViewRangeDeletes range_deletes) {
  return std::make_unique<RangeDeleteIterator>(std::move(merged),
                                               std::move(range_deletes));
}

}  // namespace lissom
