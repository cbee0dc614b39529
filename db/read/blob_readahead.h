// BlobReadahead asks the blob files for the values that a scan comes to next,
// so that the disk reads them together. It is for short scans and for
// files in no order: BlobWindows takes over in the sorted files of a long scan.
//
// It takes the references from the current block of the table that leads the
// merge. So it reads no block itself, but it also requests values that newer
// entries hide. For each table it looks ahead twice as many values as the scan
// has read of it, up to kMaxValues and kMaxBytes. A long scan of adopted WALs
// looks further, because they may have only a few of its values.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_READ_BLOB_READAHEAD_H_
#define LISSOM_DB_READ_BLOB_READAHEAD_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "db/data_files/blob_set.h"
#include "table/block/data_block.h"
#include "table/block/data_block_cursor.h"
#include "table/format/internal_key.h"
#include "table/table_reader.h"

namespace lissom {

class BlobReadahead {
 public:
  static constexpr uint32_t kMaxValues = 32;
  static constexpr uint64_t kMaxBytes = uint64_t{1} << 20;

  struct Scan {
    const BlobSet& files;
    const KeyOrder& order;
    const TableReadOptions& options;  // Nothing beyond its bounds is requested.
    BlobWindows& windows;             // What it has requested is left out.
    bool forward = true;
    bool is_at_adopted = false;  // The last value came from an adopted WAL.
  };

  // Call this when the scan has read a value from a file. Forwards `cursor` is
  // at that value, and backwards at the entry that comes next.
  void Advance(const Scan& scan, const DataBlockCursor& cursor);

 private:
  // How far the requests for one table have come. Positions count the entries
  // of the block in the direction of the scan. The pointers are only compared:
  // if an address is used again, some requests are missing or repeated.
  struct Source {
    const DataBlockCursor* cursor = nullptr;
    const DataBlock* block = nullptr;
    uint32_t reads = 0;
    uint32_t last = 0;       // The position at the last call.
    uint32_t requested = 0;  // The first position that was not looked at.
    uint32_t resume = 0;     // More is requested when the scan is here.
  };

  Source& SourceOf(const DataBlockCursor& cursor);
  bool IsInBounds(const Scan& scan, const DataBlock& block, uint32_t index);
  uint32_t Request(const Scan& scan, const Source& source, uint32_t from);

  std::array<Source, 16> sources_;
  size_t added_ = 0;  // A new source replaces the oldest one.
  std::string key_;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_BLOB_READAHEAD_H_
