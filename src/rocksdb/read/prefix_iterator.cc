#include "src/rocksdb/read/prefix_iterator.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "src/rocksdb/read/iterator_layers.h"

namespace lissom::rocksdb_c {
namespace {

// Returns whether an iterator that is made later for a prefix shows the same
// keys. A compaction filter changes them even under a snapshot.
bool MayNarrow(const rocksdb_options_t& options, bool is_tailing) {
  const bool has_filter =
      options.filter.has_value() || options.filter_factory != nullptr;
  return options.order.compare == nullptr && (is_tailing || !has_filter);
}

class PrefixIterator final : public Iterator {
 public:
  PrefixIterator(DB& db, std::shared_ptr<const Family> family,
                 ReadOptions options, std::shared_ptr<const Snapshot> snapshot,
                 bool is_tailing, std::unique_ptr<Iterator> whole)
      : db_(db),
        family_(std::move(family)),
        options_(std::move(options)),
        snapshot_(std::move(snapshot)),
        is_tailing_(is_tailing),
        may_narrow_(MayNarrow(family_->options, is_tailing)),
        whole_(std::move(whole)) {
    if (may_narrow_ && snapshot_ == nullptr && !is_tailing) {
      snapshot_ = db.GetSnapshot();  // After Close, the next call says so.
      may_narrow_ = snapshot_ != nullptr;
    }
    options_.snapshot = snapshot_.get();
    if (whole_ == nullptr) Check(Make(whole_));
    current_ = whole_.get();
    if (!may_narrow_) snapshot_.reset();
  }
  ~PrefixIterator() override {
    // lissom takes an unread error for a mistake.
    if (whole_ != nullptr) whole_->status().IgnoreError();
    if (narrow_ != nullptr) narrow_->status().IgnoreError();
  }

  void SeekToFirst() override {
    current_ = whole_.get();
    current_->SeekToFirst();
    BeginAtEnd(options_.iterate_lower_bound);
  }
  void SeekToLast() override {
    current_ = whole_.get();
    current_->SeekToLast();
    BeginAtEnd(options_.iterate_upper_bound);
  }
  // The target may be a key of the iterator that Choose replaces.
  void Seek(std::string_view target) override {
    const std::unique_ptr<Iterator> replaced = Choose(target);
    current_->Seek(target);
    Settle();
  }
  void SeekForPrev(std::string_view target) override {
    const std::unique_ptr<Iterator> replaced = Choose(target);
    current_->SeekForPrev(target);
    Settle();
  }
  void Next() override {
    current_->Next();
    Settle();
  }
  void Prev() override {
    current_->Prev();
    Settle();
  }
  bool Valid() const override { return is_valid_; }
  std::string_view key() const override { return current_->key(); }
  std::string_view value() override { return current_->value(); }
  absl::Status PrepareValue() override { return current_->PrepareValue(); }
  absl::Status status() const override { return current_->status(); }
  absl::Status Refresh() override {
    return absl::UnimplementedError("a refresh makes a new iterator");
  }

 private:
  absl::Status Make(std::unique_ptr<Iterator>& made) const {
    made = db_.NewIterator(options_, family_->handle);
    absl::Status status = made->status();
    if (is_tailing_) {
      made = WithLaterWrites(std::move(made), db_, *family_->comparator);
    }
    return status;
  }

  // Takes the prefix of `target`, and the iterator that is best for it. Returns
  // one that is no longer needed, or null.
  std::unique_ptr<Iterator> Choose(std::string_view target) {
    const std::optional<std::string_view> prefix = PrefixOf(target);
    prefix_ = prefix;
    current_ = whole_.get();
    // If the extractor returns other bytes than the first ones of the key, then
    // keys may have this prefix without beginning with it.
    if (!may_narrow_ || !prefix || prefix->data() != target.data()) {
      return nullptr;
    }
    std::unique_ptr<Iterator> other;
    if (narrow_ == nullptr || options_.prefix != prefix_) {
      if (narrow_ != nullptr) narrow_->status().IgnoreError();
      other = std::move(narrow_);
      options_.prefix = prefix_;
      // The family may have been dropped, but whole_ can still read it.
      if (!Make(narrow_).ok()) narrow_.reset();
    }
    if (narrow_ != nullptr) current_ = narrow_.get();
    return other;
  }

  std::optional<std::string_view> PrefixOf(std::string_view key) const {
    return family_->options.prefix_extractor->PrefixOf(key);
  }
  void BeginAtEnd(const std::optional<std::string>& bound) {
    if (current_->Valid()) prefix_ = PrefixOf(bound ? *bound : key());
    Settle();
  }
  void Settle() {
    is_valid_ = current_->Valid() && (!prefix_ || PrefixOf(key()) == prefix_);
  }

  DB& db_;
  const std::shared_ptr<const Family> family_;
  ReadOptions options_;                       // Its prefix is that of narrow_.
  std::shared_ptr<const Snapshot> snapshot_;  // May be null.
  const bool is_tailing_;
  bool may_narrow_;
  std::unique_ptr<Iterator> whole_;    // It has no prefix.
  std::unique_ptr<Iterator> narrow_;   // May be null.
  Iterator* current_ = nullptr;        // One of these two.
  std::optional<std::string> prefix_;  // nullopt: the seek's key has none.
  bool is_valid_ = false;
};

}  // namespace

std::unique_ptr<Iterator> WithinPrefix(DB& db,
                                       std::shared_ptr<const Family> family,
                                       const ReadOptions& options,
                                       std::shared_ptr<const Snapshot> snapshot,
                                       bool is_tailing,
                                       std::unique_ptr<Iterator> whole) {
  return std::make_unique<PrefixIterator>(db, std::move(family), options,
                                          std::move(snapshot), is_tailing,
                                          std::move(whole));
}

}  // namespace lissom::rocksdb_c
