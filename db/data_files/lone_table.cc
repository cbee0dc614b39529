#include "db/data_files/lone_table.h"

#include <string_view>
#include <utility>

#include "db/data_files/table_check.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// While it is valid, `entries_` is at the newest entry of its key.
class LoneTableIterator final : public Iterator {
 public:
  LoneTableIterator(KeyOrder order, std::shared_ptr<const TableReader> reader)
      : order_(std::move(order)),
        reader_(std::move(reader)),
        entries_(reader_->NewIterator({.auto_readahead = true})) {}

  void SeekToFirst() override {
    entries_->SeekToFirst();
    SettleForward();
  }
  void SeekToLast() override {
    entries_->SeekToLast();
    SettleBackward();
  }
  void Seek(std::string_view target) override {
    key_ = target;
    entries_->Seek({key_, kBeforeAllVersions});
    SettleForward();
  }
  void SeekForPrev(std::string_view target) override {
    key_ = target;
    entries_->SeekForPrev({key_, kAfterAllVersions});
    SettleBackward();
  }
  void Next() override {
    SkipKey();
    SettleForward();
  }
  void Prev() override {
    entries_->Prev();
    SettleBackward();
  }

  bool Valid() const override {
    return entries_->Valid() && Is(EntryKind::kPut);
  }
  std::string_view key() const override { return entries_->key().user_key; }
  std::string_view value() override { return entries_->value(); }
  absl::Status PrepareValue() override { return status(); }
  absl::Status status() const override {
    if (!entries_->Valid() || Is(EntryKind::kPut)) return entries_->status();
    return absl::UnimplementedError(
        "only its database can read this entry of the table, because it is a "
        "merge operand, is in a blob file, or expires");
  }
  absl::Status Refresh() override { return absl::OkStatus(); }

 private:
  bool Is(EntryKind kind) const { return entries_->key().kind() == kind; }
  void SkipKey() {
    key_ = key();
    while (entries_->Valid() && order_.IsSameKey(key(), key_)) entries_->Next();
  }
  void SettleForward() {
    while (entries_->Valid() && Is(EntryKind::kDelete)) SkipKey();
  }
  void SettleBackward() {
    for (; entries_->Valid(); entries_->Prev()) {
      key_ = key();
      entries_->Seek({key_, kBeforeAllVersions});
      if (!entries_->Valid() || !Is(EntryKind::kDelete)) return;
    }
  }

  const KeyOrder order_;
  const std::shared_ptr<const TableReader> reader_;
  const std::unique_ptr<InternalIterator> entries_;
  std::string key_;  // A copy of a key, which must survive a move.
};

}  // namespace

LoneTable::LoneTable(KeyOrder order, std::shared_ptr<const TableReader> reader,
                     uint64_t file_bytes)
    : order_(std::move(order)),
      reader_(std::move(reader)),
      file_bytes_(file_bytes) {}

absl::StatusOr<LoneTable> LoneTable::Open(
    FileSystem& file_system, const std::string& path,
    std::shared_ptr<const Comparator> comparator) {
  const KeyOrder order(std::move(comparator));
  LISSOM_ASSIGN_OR_RETURN(const TableIdentity identity,
                          ReadTableIdentity(file_system, path));
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                          file_system.OpenForRead(path, kWholeTable.io));
  // Without a cache, Verify reads every block from the file.
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<TableReader> reader,
      TableReader::Open({.order = order,
                         .cache = std::make_shared<BlockCache>(0),
                         .id = identity.id,
                         .file_size = identity.size},
                        path, std::move(file)));
  return LoneTable(order, std::move(reader), identity.size);
}

absl::StatusOr<uint64_t> LoneTable::CountRangeDeletes() const {
  const TableRangeDeletes& ranges = reader_->range_deletes();
  if (ranges.blocks() == 0) return 0;
  LISSOM_ASSIGN_OR_RETURN(const Ref<const RangeDeleteBlock> all,
                          ranges.FetchAll(kWholeTable));
  return TableRangeDeletes::CountOf(all->set, ranges.is_divided());
}

absl::Status LoneTable::Verify() const {
  return reader_->Verify(kWholeTable, [] { return absl::OkStatus(); });
}

std::unique_ptr<Iterator> LoneTable::NewIterator() const {
  return std::make_unique<LoneTableIterator>(order_, reader_);
}

}  // namespace lissom
