#include "table/merging_iterator.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <typeinfo>
#include <utility>

#include "util/check.h"

namespace lissom {
namespace {

class MergingIterator final : public InternalIterator {
 public:
  MergingIterator(KeyOrder order,
                  std::vector<std::unique_ptr<InternalIterator>> iterators)
      : order_(std::move(order)) {
    sources_.reserve(iterators.size());
    for (std::unique_ptr<InternalIterator>& iterator : iterators) {
      LISSOM_DCHECK(iterator != nullptr);
      sources_.emplace_back(std::move(iterator));
    }
    heap_.reserve(sources_.size());
  }

  void SeekToFirst() override {
    Position(kForward, [](EntryCursor& it) { it.SeekToFirst(); });
  }
  void SeekToLast() override {
    Position(kBackward, [](EntryCursor& it) { it.SeekToLast(); });
  }
  void Seek(const InternalKeyView& target) override {
    for (int step = 0; step < kSeekSteps; ++step) {
      for (Source& source : sources_) {
        if (!source.cursor.PrepareSeek(target, step)) [[unlikely]] {
          return Fail(source.cursor.status());
        }
      }
    }
    Position(kForward, [&](EntryCursor& it) { it.EndSeek(target); });
  }
  void SeekForPrev(const InternalKeyView& target) override {
    Position(kBackward, [&](EntryCursor& it) { it.SeekForPrev(target); });
  }

  void Next() override {
    LISSOM_DCHECK(Valid());
    if (direction_ != kForward && !Turn(kForward)) return;
    heap_[0]->cursor.Next();
    Advanced<kForward>();
  }
  void Prev() override {
    LISSOM_DCHECK(Valid());
    if (direction_ != kBackward && !Turn(kBackward)) return;
    heap_[0]->cursor.Prev();
    Advanced<kBackward>();
  }

  size_t source() const { return IndexOf(*heap_[0]); }

  // See SkipSources.
  bool Skip(size_t first, const InternalKeyView& target, bool forward) {
    LISSOM_DCHECK(Valid());
    if (forward != (direction_ == kForward)) return false;
    heap_.clear();
    prefix_words_ = 0;
    for (Source& source : sources_) {
      if (IndexOf(source) >= first && source.cursor.Valid()) {
        const int c = order_.Compare(source.key(), target);
        if (forward && c < 0) source.cursor.Seek(target);
        if (!forward && c > 0) source.cursor.SeekForPrev(target);
      }
      if (Load(source)) {
        heap_.push_back(&source);
      } else if (!status_.ok()) {
        return true;
      }
    }
    BuildHeap(direction_);
    return true;
  }

  bool Valid() const override { return !heap_.empty(); }
  InternalKeyView key() const override { return heap_[0]->key(); }
  std::string_view value() const override { return heap_[0]->cursor.value(); }
  absl::Status status() const override { return status_; }
  absl::Status LoadValue(std::string_view* value) override {
    return heap_[0]->cursor.LoadValue(value);
  }
  const CompressedValue* compressed_value() const override {
    return heap_[0]->cursor.compressed_value();
  }

  bool Current(InternalEntry* entry) const override {
    if (heap_.empty()) return false;
    *entry = heap_[0]->cursor.entry();
    return true;
  }
  bool NextEntry(InternalEntry* entry) override {
    MergingIterator::Next();
    return MergingIterator::Current(entry);
  }
  bool PrevEntry(InternalEntry* entry) override {
    MergingIterator::Prev();
    return MergingIterator::Current(entry);
  }
  LentCursor Lend(bool forward) override {
    LISSOM_DCHECK(forward == (direction_ == kForward));
    LentCursor lent = heap_[0]->cursor.Lend(forward);
    if (runner_up_ != nullptr) {
      lent.LimitTo(order_, runner_up_->key().user_key, forward);
    }
    return lent;
  }

 private:
  enum Direction { kForward, kBackward };

  static constexpr size_t kMaxPrefixWords = 4;
  static constexpr uint32_t kChangesBetweenPrefixes = 1024;

  struct Source {
    explicit Source(std::unique_ptr<InternalIterator> iterator)
        : cursor(std::move(iterator)) {}
    const InternalKeyView& key() const { return cursor.key(); }

    EntryCursor cursor;
    uint64_t head = 0;  // Of the user key after the shared prefix.
  };

  size_t IndexOf(const Source& source) const {
    return static_cast<size_t>(&source - sources_.data());
  }

  // True if `a` is shown before `b` in this direction.
  template <Direction kDirection>
  bool Before(const Source& a, const Source& b) const {
    bool a_is_smaller;
    if (a.head != b.head) {
      a_is_smaller = a.head < b.head;
    } else {
      const int c = order_.CompareUser(a.key().user_key, b.key().user_key);
      const SequenceNumber of_a = a.key().sequence();
      const SequenceNumber of_b = b.key().sequence();
      a_is_smaller = c != 0 ? c < 0 : of_a != of_b ? of_a > of_b : &a < &b;
    }
    return a_is_smaller == (kDirection == kForward);
  }

  // Call this after a source has moved. It updates the head of the source and
  // the shared prefix. False: the source has no further entry in this
  // direction, or it failed, and status_ has the error. Every step calls it.
  [[gnu::always_inline]] bool Load(Source& source) {
    if (!source.cursor.Valid()) {
      absl::Status status = source.cursor.status();
      if (!status.ok()) Fail(std::move(status));
      return false;
    }
    const size_t shared = SharedWords(source.key().user_key, prefix_words_);
    if (shared < prefix_words_) SetPrefixWords(shared);
    SetHead(source);
    return true;
  }

  void SetHead(Source& source) const {
    std::string_view suffix = source.key().user_key;
    suffix.remove_prefix(prefix_words_ * sizeof(uint64_t));
    source.head = order_.Head(suffix);
  }

  void SetPrefixWords(size_t words) {
    prefix_words_ = words;
    for (Source* source : heap_) SetHead(*source);
  }

  // Returns how many words, up to `limit`, the key has in common with the
  // beginning of prefix_.
  size_t SharedWords(std::string_view key, size_t limit) const {
    limit = std::min(limit, key.size() / sizeof(uint64_t));
    for (size_t i = 0; i < limit; ++i) {
      if (WordAt(key, i) != prefix_[i]) return i;
    }
    return limit;
  }

  static uint64_t WordAt(std::string_view key, size_t index) {
    uint64_t word;
    std::memcpy(&word, key.data() + index * sizeof word, sizeof word);
    return word;
  }

  // Sets the prefix to the words that the current keys of all sources share.
  void ChoosePrefix() {
    if (heap_.empty() || !order_.has_heads()) return;
    const std::string_view first = heap_[0]->key().user_key;
    size_t words = std::min(kMaxPrefixWords, first.size() / sizeof(uint64_t));
    for (size_t i = 0; i < words; ++i) prefix_[i] = WordAt(first, i);
    for (const Source* source : heap_) {
      words = SharedWords(source->key().user_key, words);
    }
    SetPrefixWords(words);
  }

  void Fail(absl::Status status) {
    status_ = std::move(status);
    heap_.clear();
  }

  template <typename Move>
  void Position(Direction direction, Move move) {
    status_ = absl::OkStatus();
    heap_.clear();
    prefix_words_ = 0;
    for (Source& source : sources_) {
      move(source.cursor);
      if (Load(source)) {
        heap_.push_back(&source);
      } else if (!status_.ok()) {
        return;
      }
    }
    BuildHeap(direction);
  }

  // Changes the direction of a merge that is Valid(). The leader does not move,
  // so the merge stays at its entry. Every other source moves to the entry that
  // is next to the leader's key in the new direction. False: a source failed.
  bool Turn(Direction direction) {
    Source* const leader = heap_[0];
    const std::string_view key = leader->key().user_key;
    const SequenceNumber sequence = leader->key().sequence();
    heap_.clear();
    heap_.push_back(leader);
    prefix_words_ = 0;  // BuildHeap chooses a new prefix.
    for (Source& source : sources_) {
      if (&source == leader) continue;
      EntryCursor& it = source.cursor;
      direction == kForward
          ? it.Seek({key, SeekTrailer(sequence)})
          : it.SeekForPrev({key, PackTrailer(sequence, EntryKind::kDelete)});
      bool here = Load(source);
      // An equal key comes before or after the leader's key, depending on the
      // indexes of the two sources. If it is not in the new direction, skip it.
      const bool tie_is_behind = (&source < leader) == (direction == kForward);
      if (here && tie_is_behind && source.key().sequence() == sequence &&
          order_.IsSameKey(source.key().user_key, key)) {
        direction == kForward ? it.Next() : it.Prev();
        here = Load(source);
      }
      if (!status_.ok()) return false;
      if (here) heap_.push_back(&source);
    }
    BuildHeap(direction);
    if (heap_[0] != leader) {
      Fail(absl::DataLossError("the keys of a table are out of order"));
      return false;
    }
    return true;
  }

  void BuildHeap(Direction direction) {
    direction_ = direction;
    ChoosePrefix();
    if (direction == kForward) {
      for (size_t i = heap_.size() / 2; i-- > 0;) SiftDown<kForward>(i);
      FindRunnerUp<kForward>();
    } else {
      for (size_t i = heap_.size() / 2; i-- > 0;) SiftDown<kBackward>(i);
      FindRunnerUp<kBackward>();
    }
  }

  // Restores the heap after the leader has moved.
  template <Direction kDirection>
  void Advanced() {
    Source* const leader = heap_[0];
    if (Load(*leader)) {
      if (runner_up_ == nullptr || Before<kDirection>(*leader, *runner_up_)) {
        return;
      }
    } else {
      if (!status_.ok()) return;
      heap_[0] = heap_.back();
      heap_.pop_back();
    }
    if (++changes_of_leader_ % kChangesBetweenPrefixes == 0) ChoosePrefix();
    SiftDown<kDirection>(0);
    FindRunnerUp<kDirection>();
  }

  template <Direction kDirection>
  void SiftDown(size_t index) {
    const size_t size = heap_.size();
    if (index >= size) return;
    Source* const source = heap_[index];
    for (size_t child; (child = 2 * index + 1) < size; index = child) {
      if (child + 1 < size &&
          Before<kDirection>(*heap_[child + 1], *heap_[child])) {
        ++child;
      }
      if (Before<kDirection>(*source, *heap_[child])) break;
      heap_[index] = heap_[child];
    }
    heap_[index] = source;
  }

  template <Direction kDirection>
  void FindRunnerUp() {
    runner_up_ = heap_.size() < 2 ? nullptr : heap_[1];
    if (heap_.size() > 2 && Before<kDirection>(*heap_[2], *heap_[1])) {
      runner_up_ = heap_[2];
    }
  }

  const KeyOrder order_;
  std::vector<Source> sources_;  // Never resized: the heap points into it.
  // The sources that are at an entry. The first one is the leader. Empty after
  // an error.
  std::vector<Source*> heap_;
  // The source that comes right after the leader. Null: there is none.
  Source* runner_up_ = nullptr;
  Direction direction_ = kForward;
  // All current keys begin with the first prefix_words_ of these words, so
  // heads are taken after them: keys of one application often begin with the
  // same bytes. A key with another beginning shortens the prefix. After
  // kChangesBetweenPrefixes changes of the leader a new one is chosen.
  std::array<uint64_t, kMaxPrefixWords> prefix_{};
  size_t prefix_words_ = 0;
  uint32_t changes_of_leader_ = 0;
  absl::Status status_;
};

}  // namespace

std::unique_ptr<InternalIterator> NewMergingIterator(
    KeyOrder order, std::vector<std::unique_ptr<InternalIterator>> sources) {
  if (sources.size() == 1) return std::move(sources[0]);
  return std::make_unique<MergingIterator>(std::move(order),
                                           std::move(sources));
}

size_t SourceOfEntry(const InternalIterator& merged) {
  // If `merged` is no merge, it is the only source. Compactions ask for each
  // entry, and a dynamic_cast would be much slower.
  return typeid(merged) == typeid(MergingIterator)
             ? static_cast<const MergingIterator&>(merged).source()
             : 0;
}

bool SkipSources(InternalIterator& merged, size_t first,
                 const InternalKeyView& target, bool forward) {
  if (auto* const merge = dynamic_cast<MergingIterator*>(&merged)) {
    return merge->Skip(first, target, forward);
  }
  if (first == 0) forward ? merged.Seek(target) : merged.SeekForPrev(target);
  return true;
}

}  // namespace lissom
