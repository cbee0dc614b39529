// TableLayout lists the blocks of a table file in the order of the file
// (table/FORMAT.md). It is for code that checks, copies or shows a whole file.
// It neither decompresses blocks nor compares keys, so it needs no comparator.
// It trusts nothing in the file.
//
// Errors: kDataLoss with the file and the offset if the file is corrupt or not
//   a table; kUnimplemented if it has a newer format; I/O errors.
// Threads: immutable. Borrows the file and its path.
#ifndef LISSOM_TABLE_TABLE_LAYOUT_H_
#define LISSOM_TABLE_TABLE_LAYOUT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "table/block/index_block.h"
#include "table/format/format.h"
#include "table/properties.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// Returns the offset after the trailer of the block.
inline uint64_t EndOfBlock(const BlockHandle& block) {
  return block.offset + block.stored_size + kBlockTrailerSize;
}

// The flags with which the index of divided range deletes begins.
inline constexpr uint64_t kIsRangeDeleteIndex = 1;
// `block` has the range deletes in the tail of a table, at the offset `limit`.
// If it is an index, this calls `add` with the first key and the handle of each
// block that it lists. Otherwise it does nothing.
Flaw ParseRangeDeleteIndex(
    std::string_view block, uint64_t limit,
    absl::FunctionRef<Flaw(std::string_view, const BlockHandle&)> add);

struct TableBlock {
  const char* kind;  // As table-dump shows it, such as "data".
  BlockHandle handle;
  // Its key in the index, if it is a data block or a partition.
  std::optional<std::string_view> separator = std::nullopt;
};

class TableLayout {
 public:
  using Visit = absl::FunctionRef<absl::Status(const TableBlock&)>;
  using OnBadIndex =
      absl::FunctionRef<absl::Status(const BlockHandle&, const absl::Status&)>;

  // Reads the footer and the properties. If an `id` is given, a table with a
  // different id counts as corrupt.
  static absl::StatusOr<TableLayout> Open(
      const RandomAccessFile& file, const std::string& path,
      const IoContext& io, const std::optional<FileId>& id = std::nullopt);

  uint64_t file_size() const { return footer_at_ + Footer::kSize; }
  const Footer& footer() const { return footer_; }
  std::string_view footer_bytes() const { return footer_bytes_; }
  const TableProperties& properties() const { return properties_; }

  // Calls `visit` for each block, and stops with its error. It reads only the
  // indexes. If it cannot read one, it calls `on_bad_index`, and if that
  // returns OK, it continues without the blocks which that index lists.
  absl::Status ForEachBlock(Visit visit, OnBadIndex on_bad_index) const;
  // Like ForEachBlock, but leaves out the blocks before the offset `begin`, and
  // fails unless the other blocks fill the file from there up to the footer.
  absl::Status ForEachBlockFrom(uint64_t begin, Visit visit) const;

  // Reads a block and its trailer, and verifies the checksum. If only the
  // checksum is wrong, *bytes are still set.
  absl::Status Read(const BlockHandle& block, std::string* bytes) const;

 private:
  TableLayout(const RandomAccessFile& file, const std::string& path,
              const IoContext& io)
      : file_(file), path_(path), io_(io) {}

  absl::Status ReadBytes(uint64_t offset, size_t size, std::string* to) const;
  absl::Status CheckPlace(const BlockHandle& block) const;
  // Null: the index cannot be read, and `on_bad_index` has returned OK.
  absl::StatusOr<Ref<const IndexBlock>> ReadIndex(
      const BlockHandle& block, OnBadIndex on_bad_index) const;
  absl::Status VisitRangeDeletes(Visit visit, OnBadIndex on_bad_index) const;
  static absl::Status VisitListed(const IndexBlock& index, const char* kind,
                                  Visit visit);

  const RandomAccessFile& file_;
  const std::string& path_;
  const IoContext io_;
  uint64_t footer_at_ = 0;
  std::string footer_bytes_;
  Footer footer_;
  TableProperties properties_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_TABLE_LAYOUT_H_
