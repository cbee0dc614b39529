#include "src/rocksdb/read/prefix_iterator.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "util/binding_iterator.h"

namespace lissom::rocksdb_c {
namespace {

class PrefixIterator final : public BindingIterator {
 public:
  PrefixIterator(std::unique_ptr<Iterator> below,
                 std::shared_ptr<const Family> family, ReadOptions options)
      : owner_(std::move(below)),
        below_(Of(*owner_)),
        family_(std::move(family)),
        options_(std::move(options)) {}

  void SeekToFirst() override {
    Narrow(std::nullopt);
    below_.SeekToFirst();
    BeginAtEnd(options_.iterate_lower_bound);
  }
  void SeekToLast() override {
    Narrow(std::nullopt);
    below_.SeekToLast();
    BeginAtEnd(options_.iterate_upper_bound);
  }
  void Seek(std::string_view target) override {
    below_.Seek(TakeTarget(target));
    Settle();
  }
  void SeekForPrev(std::string_view target) override {
    below_.SeekForPrev(TakeTarget(target));
    Settle();
  }
  void Next() override {
    below_.Next();
    Settle();
  }
  void Prev() override {
    below_.Prev();
    Settle();
  }
  bool Valid() const override { return is_valid_; }
  std::string_view key() const override { return below_.key(); }
  std::string_view value() override { return below_.value(); }
  absl::Status PrepareValue() override { return below_.PrepareValue(); }
  absl::Status status() const override { return below_.status(); }
  absl::Status Refresh() override {
    return absl::UnimplementedError("a refresh makes a new iterator");
  }
  void SetBounds(const ReadOptions& options) override {
    is_valid_ = false;
    options_ = options;
    below_.SetBounds(options_);
  }

 private:
  void Narrow(std::optional<std::string_view> prefix) {
    if (options_.prefix == prefix) return;
    options_.prefix = prefix;
    below_.SetBounds(options_);
  }

  // Takes the prefix of `target`. Returns a copy of the target, because it may
  // be the current key, which Narrow releases.
  std::string_view TakeTarget(std::string_view target) {
    target = target_.assign(target);
    const std::optional<std::string_view> prefix = PrefixOf(target);
    prefix_ = prefix;
    // If the extractor returns other bytes than the first ones of the key, then
    // keys may have this prefix without beginning with it.
    const bool may_narrow = family_->options.order.compare == nullptr &&
                            prefix && prefix->data() == target.data();
    Narrow(may_narrow ? prefix : std::nullopt);
    return target;
  }

  std::optional<std::string_view> PrefixOf(std::string_view key) const {
    return family_->options.prefix_extractor->PrefixOf(key);
  }
  void BeginAtEnd(const std::optional<std::string>& bound) {
    if (below_.Valid()) prefix_ = PrefixOf(bound ? *bound : key());
    Settle();
  }
  void Settle() {
    is_valid_ = below_.Valid() && (!prefix_ || PrefixOf(key()) == prefix_);
  }

  const std::unique_ptr<Iterator> owner_;
  BindingIterator& below_;  // The same iterator.
  const std::shared_ptr<const Family> family_;
  ReadOptions options_;  // The bounds and the prefix of below_.
  std::string target_;
  std::optional<std::string> prefix_;  // nullopt: the seek's key has none.
  bool is_valid_ = false;
};

}  // namespace

std::unique_ptr<Iterator> WithinPrefix(std::unique_ptr<Iterator> below,
                                       std::shared_ptr<const Family> family,
                                       const ReadOptions& options) {
  return std::make_unique<PrefixIterator>(std::move(below), std::move(family),
                                          options);
}

}  // namespace lissom::rocksdb_c
