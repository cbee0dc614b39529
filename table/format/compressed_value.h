// CompressedValue is a view of a value that was compressed alone, and so can be
// copied from one table to another (packed/packed_block.h).
#ifndef LISSOM_TABLE_FORMAT_COMPRESSED_VALUE_H_
#define LISSOM_TABLE_FORMAT_COMPRESSED_VALUE_H_

#include <cstddef>
#include <string_view>

#include "table/format/internal_key.h"

namespace lissom {

class ValueDictionary;

struct CompressedValue {
  size_t size = 0;  // After decompression. 0: there is no such value.
  std::string_view bytes = {};
  const ValueDictionary* dictionary = nullptr;  // Null: `bytes` are zstd's.
  // Of a put with expiry, otherwise 0. It is not compressed.
  ExpiryTime expiry = 0;

  // What it takes in a data block.
  size_t raw_size() const { return size + (expiry != 0 ? kExpiryBytes : 0); }
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FORMAT_COMPRESSED_VALUE_H_
