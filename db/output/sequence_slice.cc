#include "db/output/sequence_slice.h"

#include <string_view>
#include <utility>

namespace lissom {
namespace {

class SliceIterator final : public InternalIterator {
 public:
  SliceIterator(SequenceSlice slice, std::unique_ptr<InternalIterator> all)
      : slice_(slice), all_(std::move(all)) {}

  void SeekToFirst() override {
    all_->SeekToFirst();
    SkipForward();
  }
  void SeekToLast() override {
    all_->SeekToLast();
    SkipBackward();
  }
  void Seek(const InternalKeyView& target) override {
    all_->Seek(target);
    SkipForward();
  }
  void SeekForPrev(const InternalKeyView& target) override {
    all_->SeekForPrev(target);
    SkipBackward();
  }
  void Next() override {
    all_->Next();
    SkipForward();
  }
  void Prev() override {
    all_->Prev();
    SkipBackward();
  }

  bool Valid() const override { return all_->Valid(); }
  InternalKeyView key() const override { return all_->key(); }
  std::string_view value() const override { return all_->value(); }
  absl::Status status() const override { return all_->status(); }
  absl::Status LoadValue(std::string_view* value) override {
    return all_->LoadValue(value);
  }

 private:
  bool IsOutside() const {
    return all_->Valid() && !slice_.Contains(all_->key().sequence());
  }
  void SkipForward() {
    while (IsOutside()) all_->Next();
  }
  void SkipBackward() {
    while (IsOutside()) all_->Prev();
  }

  const SequenceSlice slice_;
  const std::unique_ptr<InternalIterator> all_;
};

}  // namespace

std::unique_ptr<InternalIterator> OnlySlice(
    SequenceSlice slice, std::unique_ptr<InternalIterator> entries) {
  if (slice.first == 0 && slice.last == kMaxSequence) return entries;
  return std::make_unique<SliceIterator>(slice, std::move(entries));
}

}  // namespace lissom
