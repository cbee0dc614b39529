#include "table/key_prefix.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "table/table_iterator.h"
#include "table/table_reader.h"
#include "util/binding_comparator.h"

namespace lissom {
namespace {

class ReversePrefixIterator final : public InternalIterator {
 public:
  ReversePrefixIterator(std::unique_ptr<InternalIterator> source,
                        std::string_view prefix)
      : source_(std::move(source)),
        prefix_(prefix),
        successor_(PrefixSuccessor(prefix)) {}

  void SeekToFirst() override {
    if (!successor_.has_value()) return source_->SeekToFirst();
    source_->Seek({*successor_, kAfterAllVersions});
  }
  void SeekToLast() override {
    source_->SeekForPrev({prefix_, kAfterAllVersions});
  }
  void Seek(const InternalKeyView& target) override {
    const bool before =
        successor_.has_value() && target.user_key >= *successor_;
    before ? SeekToFirst() : source_->Seek(target);
  }
  void SeekForPrev(const InternalKeyView& target) override {
    target.user_key < prefix_ ? SeekToLast() : source_->SeekForPrev(target);
  }
  void Next() override { source_->Next(); }
  void Prev() override { source_->Prev(); }

  bool Valid() const override {
    return source_->Valid() && source_->key().user_key.starts_with(prefix_);
  }
  InternalKeyView key() const override { return source_->key(); }
  std::string_view value() const override { return source_->value(); }
  absl::Status status() const override { return source_->status(); }
  absl::Status LoadValue(std::string_view* value) override {
    return source_->LoadValue(value);
  }

 private:
  const std::unique_ptr<InternalIterator> source_;
  const std::string_view prefix_;
  const std::optional<std::string> successor_;
};

// Returns the first partition that may have a key with the prefix.
uint32_t FirstPartitionFor(const TableIndex& index, std::string_view prefix) {
  const KeyOrder& order = index.fetcher->order();
  if (!order.is_stock() || !IsReverseOrder(order)) {
    return index.top->Find({prefix, kBeforeAllVersions}, order);
  }
  const std::optional<std::string> successor = PrefixSuccessor(prefix);
  if (!successor.has_value()) return 0;
  return index.top->Find({*successor, kAfterAllVersions}, order);
}

}  // namespace

bool MayHavePrefix(const TableReader& table, std::string_view prefix,
                   const TableReadOptions& options) {
  const TableIndex& index = table.index();
  const KeyOrder& order = index.fetcher->order();
  uint64_t length = table.properties().prefix_length;
  std::string_view common = prefix;  // All keys of interest begin with it.
  if (!order.is_stock()) {
    common.remove_suffix(VersionBytesOf(order.comparator()));
    length = common.size();
  } else if (length == 0 || length > prefix.size()) {
    return true;
  }
  const uint64_t hash = PrefixHash(prefix.substr(0, length));
  // The keys of a partition may end before its separator. So the first key with
  // the prefix may be in the next partition, but in no later one.
  const uint32_t first = FirstPartitionFor(index, prefix);
  for (uint32_t p = first; p < std::min(first + 2, index.top->count()); ++p) {
    Ref<const IndexBlock> partition;
    if (!index.Partition(p, options, &partition).ok() ||
        partition->filter().MayContain(hash)) {
      return true;
    }
    const std::string_view separator = index.top->separator(p).user_key;
    if (!separator.starts_with(common) &&
        order.CompareUser(separator, prefix) > 0) {
      break;
    }
  }
  return false;
}

std::unique_ptr<InternalIterator> KeepToReversePrefix(
    std::unique_ptr<InternalIterator> source, std::string_view prefix) {
  return std::make_unique<ReversePrefixIterator>(std::move(source), prefix);
}

}  // namespace lissom
