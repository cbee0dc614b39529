#include "src/rocksdb/read/iterator_layers.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "util/binding_iterator.h"

namespace lissom::rocksdb_c {
namespace {

// Passes all calls on.
class Layer : public BindingIterator {
 public:
  explicit Layer(std::unique_ptr<Iterator> below) : below_(std::move(below)) {}

  void SeekToFirst() override { below_->SeekToFirst(); }
  void SeekToLast() override { below_->SeekToLast(); }
  void Seek(std::string_view target) override { below_->Seek(target); }
  void SeekForPrev(std::string_view target) override {
    below_->SeekForPrev(target);
  }
  void Next() override { below_->Next(); }
  void Prev() override { below_->Prev(); }
  bool Valid() const override { return below_->Valid(); }
  std::string_view key() const override { return below_->key(); }
  std::string_view value() override { return below_->value(); }
  absl::Status PrepareValue() override { return below_->PrepareValue(); }
  absl::Status status() const override { return below_->status(); }
  absl::Status Refresh() override { return below_->Refresh(); }
  void SetBounds(const ReadOptions& options) override {
    Of(*below_).SetBounds(options);
  }

 protected:
  Iterator& below() const { return *below_; }
  // Moves to the nearest key after or before `from`. With `seeks` off, the
  // iterator below must be at `from` or at that nearest key.
  void Pass(const Comparator& order, const std::string& from, bool forward,
            bool seeks) {
    if (seeks) forward ? below_->Seek(from) : below_->SeekForPrev(from);
    if (below_->Valid() && order.Compare(below_->key(), from) == 0) {
      forward ? below_->Next() : below_->Prev();
    }
  }

 private:
  const std::unique_ptr<Iterator> below_;
};

class CountingIterator final : public Layer {
 public:
  CountingIterator(std::unique_ptr<Iterator> below,
                   std::shared_ptr<Statistics> statistics)
      : Layer(std::move(below)), statistics_(std::move(statistics)) {}
  ~CountingIterator() override { Report(); }

  void SeekToFirst() override {
    Layer::SeekToFirst();
    CountSeek();
  }
  void SeekToLast() override {
    Layer::SeekToLast();
    CountSeek();
  }
  void Seek(std::string_view target) override {
    Layer::Seek(target);
    CountSeek();
  }
  void SeekForPrev(std::string_view target) override {
    Layer::SeekForPrev(target);
    CountSeek();
  }
  void Next() override {
    Layer::Next();
    CountStep(nexts_);
  }
  void Prev() override {
    Layer::Prev();
    CountStep(prevs_);
  }

 private:
  void CountSeek() {
    if (Valid()) bytes_ += key().size() + value().size();
    Report();
  }
  void CountStep(uint64_t& steps) {
    ++steps;
    if (!Valid()) return Report();
    bytes_ += key().size() + value().size();
  }
  void Report() {
    ReadCounts& counts = statistics_->reads();
    if (bytes_ != 0) counts.iterator_bytes += std::exchange(bytes_, 0);
    if (nexts_ != 0) counts.nexts += std::exchange(nexts_, 0);
    if (prevs_ != 0) counts.prevs += std::exchange(prevs_, 0);
  }

  const std::shared_ptr<Statistics> statistics_;
  uint64_t bytes_ = 0;
  uint64_t nexts_ = 0;
  uint64_t prevs_ = 0;
};

class TailingIterator final : public Layer {
 public:
  TailingIterator(std::unique_ptr<Iterator> below, const DB& db,
                  const Comparator& order)
      : Layer(std::move(below)), db_(db), order_(order) {}

  void SeekToFirst() override {
    CatchUp();
    Layer::SeekToFirst();
  }
  void SeekToLast() override {
    CatchUp();
    Layer::SeekToLast();
  }
  // The target may be the current key, which a refresh releases.
  void Seek(std::string_view target) override {
    const std::string copy(target);
    CatchUp();
    Layer::Seek(copy);
  }
  void SeekForPrev(std::string_view target) override {
    const std::string copy(target);
    CatchUp();
    Layer::SeekForPrev(copy);
  }
  void Next() override { Step(true); }
  void Prev() override { Step(false); }

 private:
  // Returns whether the iterator below has lost its position.
  bool CatchUp() {
    const uint64_t latest = db_.LatestSequence();
    if (std::exchange(sequence_, latest) == latest) return false;
    Check(below().Refresh());
    return true;
  }
  void Step(bool forward) {
    const std::string from(key());
    Pass(order_, from, forward, CatchUp());
  }

  const DB& db_;
  const Comparator& order_;
  std::optional<uint64_t> sequence_;  // It shows at least this one.
};

// The iterator below is at the current key, or at its next one in the direction
// of the last move. So is the position in the batch, which is kept as a key
// because the batch may change between two moves. As in RocksDB, a scan does
// not show new keys that come before this position.
class BatchIterator final : public Layer {
 public:
  BatchIterator(std::unique_ptr<Iterator> below,
                std::shared_ptr<const Family> family,
                const ReadOptions& options, BatchIndex& index)
      : Layer(std::move(below)),
        family_(std::move(family)),
        lower_(options.iterate_lower_bound),
        upper_(options.iterate_upper_bound),
        index_(index) {}

  void SeekToFirst() override {
    Layer::SeekToFirst();
    Settle(true, Keys().begin());
  }
  void SeekToLast() override {
    Layer::SeekToLast();
    Settle(false, Keys().end());
  }
  void Seek(std::string_view target) override {
    const Place place = Keys().lower_bound(target);
    Layer::Seek(target);
    Settle(true, place);
  }
  void SeekForPrev(std::string_view target) override {
    const Place place = Keys().upper_bound(target);
    Layer::SeekForPrev(target);
    Settle(false, place);
  }
  void Next() override {
    Pass(*family_->comparator, key_, true, !forward_);
    const BatchIndex::Keys& keys = Keys();
    if (!forward_ || changed_value_)
      return Settle(true, keys.upper_bound(key_));
    Settle(true, ahead_ ? keys.lower_bound(*ahead_) : keys.end());
  }
  void Prev() override {
    Pass(*family_->comparator, key_, false, forward_);
    const BatchIndex::Keys& keys = Keys();
    if (forward_ || changed_value_)
      return Settle(false, keys.lower_bound(key_));
    Settle(false, ahead_ ? keys.upper_bound(*ahead_) : keys.begin());
  }
  bool Valid() const override { return is_valid_; }
  std::string_view key() const override { return key_; }
  std::string_view value() override {
    return changed_value_.has_value() ? *changed_value_ : below().value();
  }

 private:
  // The keys of the batch that are ahead begin here in a forward move, and end
  // here in a backward one.
  using Place = BatchIndex::Keys::const_iterator;

  const BatchIndex::Keys& Keys() {
    return index_.KeysOf(family_->handle.id(), family_->comparator);
  }
  bool IsBefore(std::string_view a, std::string_view b) const {
    return family_->comparator->Compare(a, b) < 0;
  }

  // Returns the next entry of the batch within the bounds, or null.
  const BatchIndex::Keys::value_type* TakeEntry(const BatchIndex::Keys& keys,
                                                Place& place) const {
    if (place == (forward_ ? keys.end() : keys.begin())) return nullptr;
    const auto* const entry = forward_ ? &*place++ : &*--place;
    const bool is_low = lower_.has_value() && IsBefore(entry->first, *lower_);
    const bool is_high = upper_.has_value() && !IsBefore(entry->first, *upper_);
    if (forward_ ? is_high : is_low) return nullptr;
    if (!is_low && !is_high) return entry;
    place = keys.lower_bound(forward_ ? *lower_ : *upper_);
    return TakeEntry(keys, place);
  }

  // Finds the nearest key that has a value, below or in the batch.
  void Settle(bool forward, Place place) {
    const BatchIndex::Keys& keys = Keys();
    forward_ = forward;
    is_valid_ = false;
    changed_value_.reset();
    while (below().Valid() || below().status().ok()) {
      const auto* const entry = TakeEntry(keys, place);
      const bool has_below = below().Valid();
      if (entry == nullptr ||
          (has_below && (forward ? IsBefore(below().key(), entry->first)
                                 : IsBefore(entry->first, below().key())))) {
        if (has_below) key_ = below().key();
        is_valid_ = has_below;
        if (entry == nullptr) ahead_.reset();
        if (entry != nullptr) ahead_ = entry->first;
        return;
      }
      key_ = entry->first;
      std::optional<std::string_view> before;
      if (has_below && family_->comparator->Compare(below().key(), key_) == 0) {
        before = below().value();
      }
      changed_value_ =
          index_.ChangesAt(entry->second)
              .Apply(key_, before, family_->options.merge_operator.get());
      is_valid_ = changed_value_.has_value();
      if (is_valid_) return;
      Pass(*family_->comparator, key_, forward, false);
    }
  }

  const std::shared_ptr<const Family> family_;
  const std::optional<std::string>& lower_;
  const std::optional<std::string>& upper_;
  BatchIndex& index_;
  bool forward_ = true;
  bool is_valid_ = false;
  std::string key_;
  std::optional<std::string> ahead_;  // In the batch, if key_ is from below.
  std::optional<std::string> changed_value_;  // nullopt: it is the one below.
};

}  // namespace

std::unique_ptr<Iterator> WithLaterWrites(std::unique_ptr<Iterator> below,
                                          const DB& db,
                                          const Comparator& order) {
  return std::make_unique<TailingIterator>(std::move(below), db, order);
}

std::unique_ptr<Iterator> WithStatistics(
    std::unique_ptr<Iterator> below, std::shared_ptr<Statistics> statistics) {
  return std::make_unique<CountingIterator>(std::move(below),
                                            std::move(statistics));
}

std::unique_ptr<Iterator> WithBatch(std::unique_ptr<Iterator> below,
                                    std::shared_ptr<const Family> family,
                                    const ReadOptions& options,
                                    BatchIndex& index) {
  return std::make_unique<BatchIterator>(std::move(below), std::move(family),
                                         options, index);
}

}  // namespace lissom::rocksdb_c
