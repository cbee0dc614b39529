// BoundedIterator iterates over a table whose file has entries before the
// table's first key. It hides those entries, which a compaction has replaced.
//
// Threads: thread-compatible. The table reader must outlive it.
#ifndef LISSOM_TABLE_BOUNDED_ITERATOR_H_
#define LISSOM_TABLE_BOUNDED_ITERATOR_H_

#include <string_view>

#include "absl/status/status.h"
#include "table/internal_iterator.h"
#include "table/table_iterator.h"

namespace lissom {

class BoundedIterator final : public InternalIterator {
 public:
  // The bytes of `first_key` must outlive the iterator.
  BoundedIterator(const TableIndex& index, const TableReadOptions& options,
                  std::string_view first_key)
      : order_(index.fetcher->order()),
        first_{first_key, kBeforeAllVersions},
        file_(index, options) {}

  void SeekToFirst() override { Seek(first_); }
  void SeekToLast() override {
    file_.SeekToLast();
    CheckBound();
  }
  void Seek(const InternalKeyView& target) override { SeekInSteps(target); }
  bool PrepareSeek(const InternalKeyView& target, int step) override {
    if (step == 0) seeks_first_ = order_.Compare(target, first_) < 0;
    is_before_ = false;
    return file_.PrepareSeek(seeks_first_ ? first_ : target, step);
  }
  void EndSeek(const InternalKeyView& target) override {
    file_.EndSeek(seeks_first_ ? first_ : target);
  }
  void SeekForPrev(const InternalKeyView& target) override {
    file_.SeekForPrev(target);
    CheckBound();
  }
  void Next() override { file_.Next(); }
  void Prev() override {
    file_.Prev();
    CheckBound();
  }

  bool Valid() const override { return !is_before_ && file_.Valid(); }
  InternalKeyView key() const override { return file_.key(); }
  std::string_view value() const override { return file_.value(); }
  absl::Status status() const override { return file_.status(); }
  absl::Status LoadValue(std::string_view* value) override {
    return file_.LoadValue(value);
  }
  const CompressedValue* compressed_value() const override {
    return file_.compressed_value();
  }
  bool Current(InternalEntry* entry) const override {
    return !is_before_ && file_.Current(entry);
  }
  bool NextEntry(InternalEntry* entry) override {
    return file_.NextEntry(entry);
  }
  // A cursor that moves backwards could pass the first key.
  LentCursor Lend(bool forward) override {
    return forward ? file_.Lend(forward) : LentCursor();
  }

 private:
  void CheckBound() {
    is_before_ = file_.Valid() && order_.Compare(file_.key(), first_) < 0;
  }

  const KeyOrder& order_;
  const InternalKeyView first_;
  TableIterator file_;
  bool seeks_first_ = false;  // The target of the last seek is before first_.
  bool is_before_ = false;    // file_ is at a hidden entry.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BOUNDED_ITERATOR_H_
