// The spare copy of a table's dictionary for zstd. Without a dictionary no data
// block can be read, so the table has one at each end of the file.
//
// Older releases take any bytes between the blocks of such a table for damage.
// So the copy is inside the first data block, in parts of its zstd frame that
// decompress to nothing. table/FORMAT.md has the bytes. Tables of releases up
// to 0.4.0 have no copy.
#ifndef LISSOM_TABLE_BLOCK_SPARE_DICTIONARY_H_
#define LISSOM_TABLE_BLOCK_SPARE_DICTIONARY_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "table/block/block_dictionary.h"
#include "util/file_id.h"

namespace lissom {

// A spare dictionary ends within so many bytes from the beginning of its file.
inline constexpr size_t kMaxSpareDictionaryBytes = 5 * kMaxDictionaryBytes;

// Puts a copy of `dictionary` into *frame, the zstd frame of the first data
// block of the table `id`. That block has `raw_size` bytes. Returns false if
// there is no memory, or a table cannot have the result; *frame is then
// unspecified.
bool AddSpareDictionary(const FileId& id, std::string_view dictionary,
                        size_t raw_size, std::string* frame);

// About how many bytes that adds to the frame.
size_t SpareDictionaryBytes(std::string_view dictionary);

// Returns the dictionary in `front`, the first bytes of the table `id`. Accepts
// any bytes. nullopt: there is none, or it is damaged.
std::optional<std::string> SpareDictionaryIn(const FileId& id,
                                             std::string_view front);

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_SPARE_DICTIONARY_H_
