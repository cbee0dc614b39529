// What tables know of values that are stored in blob files (db/data_files).
//
// The value of a kBlobReference entry is a BlobReference:
//
//   file, offset, stored size, size (varints)   [expiry (fixed64)]
//   file, offset, 0, size (varints)             checksum (fixed64)
//
// The second form is for a value in an adopted WAL.
//
// A table lists the files that its references name, in its properties and in
// the manifest. No other list of blob files is stored.
#ifndef LISSOM_TABLE_FORMAT_BLOB_REFERENCE_H_
#define LISSOM_TABLE_FORMAT_BLOB_REFERENCE_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/format/internal_key.h"
#include "util/file_id.h"

namespace lissom {

// A blob file is a header and then records. Each record has the stored bytes of
// one value between its two sizes and its checksum.
inline constexpr uint64_t kBlobHeaderBytes = 40;
inline constexpr uint64_t kBlobSizesBytes = 8;
inline constexpr uint64_t kBlobFramingBytes = kBlobSizesBytes + 8;

struct BlobReference {
  uint64_t file = 0;    // Its number.
  uint64_t offset = 0;  // Of the record.
  // Less than `size` if the value is compressed, otherwise equal to it.
  uint32_t stored_size = 0;
  uint32_t size = 0;      // Of the user's value.
  ExpiryTime expiry = 0;  // 0: the value was written without one.
  // In an adopted WAL, the record is only the value, and this is its checksum.
  std::optional<uint64_t> checksum = std::nullopt;

  uint64_t record_bytes() const {
    return checksum.has_value() ? size : stored_size + kBlobFramingBytes;
  }
  bool is_compressed() const { return stored_size != size; }
  // Can a writer have made these sizes? If so, it is safe to allocate them.
  bool HasValidSizes() const;

  void AppendTo(std::string* to) const;
  // False: the bytes are malformed.
  bool Decode(std::string_view bytes);
};

// The last two kinds are *automatic*: the user has not asked for them. They are
// named like tables, because programs for RocksDB expect no other data files.
enum class BlobKind : uint8_t {
  kRequested = 0,  // By min_blob_size.
  kAutomatic = 1,  // It has the same format.
  kAdopted = 2,    // A WAL that a flush has kept instead of copying its values.
};

// Identifies a finished blob file.
struct BlobFileInfo {
  uint64_t number = 0;
  uint64_t size = 0;
  FileId id = {};
  BlobKind kind = BlobKind::kRequested;
  // Of an adopted WAL whose flush has referred to each of its changes: the
  // bytes of these values. Otherwise 0.
  uint32_t value_bytes = 0;

  bool is_automatic() const { return kind != BlobKind::kRequested; }
  bool is_adopted() const { return kind == BlobKind::kAdopted; }
  // If tables refer to exactly so many of its bytes, it has nothing to erase.
  uint64_t bytes_without_remains() const {
    return is_adopted() ? value_bytes : size - kBlobHeaderBytes;
  }
  // Is the record within the file, and of its kind?
  bool Holds(const BlobReference& reference) const {
    return reference.offset >= kBlobHeaderBytes && reference.offset <= size &&
           reference.record_bytes() <= size - reference.offset &&
           reference.checksum.has_value() == is_adopted();
  }
  friend bool operator==(const BlobFileInfo&, const BlobFileInfo&) = default;
};

// A blob file that a table refers to. Lists of them ascend by number.
struct BlobUse {
  BlobFileInfo file = {};
  uint64_t bytes = 0;  // Of the records that the table refers to. Never 0.
  friend bool operator==(const BlobUse&, const BlobUse&) = default;
};

// Returns the index of the first use whose file has this number or a larger
// one; uses.size() if there is none.
size_t BlobUseIndex(std::span<const BlobUse> uses, uint64_t number);
// Null: the list does not have this file.
const BlobUse* FindBlobUse(std::span<const BlobUse> uses, uint64_t number);
// The sum of their `bytes`.
uint64_t BlobBytesOf(std::span<const BlobUse> uses);
// The same for those whose number is in `files`, which ascend.
uint64_t BlobBytesIn(std::span<const BlobUse> uses,
                     std::span<const uint64_t> files);

void AppendBlobUses(std::span<const BlobUse> uses, std::string* to);
// Appends to *uses. False: the bytes are malformed, or the list is empty.
bool DecodeBlobUses(std::string_view bytes, std::vector<BlobUse>* uses);

// Checks that the references of a table are exactly what its list says. If the
// list lacked a file, that file could be deleted. Thread-compatible.
class BlobUseCheck {
 public:
  explicit BlobUseCheck(std::span<const BlobUse> uses)
      : left_(uses.begin(), uses.end()) {}

  // False: the reference is malformed, or the list does not cover it.
  bool Add(std::string_view value);
  bool IsComplete() const { return BlobBytesOf(left_) == 0; }

 private:
  std::vector<BlobUse> left_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FORMAT_BLOB_REFERENCE_H_
