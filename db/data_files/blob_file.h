// BlobFile is a blob file of one or more Versions. It reads values, through the
// block cache. Its file exists at least as long as it does; it deletes nothing
// itself.
//
// The file is opened when it is needed. It counts as an open table, and is
// closed like one to make room (db/data_files/open_tables.h). So only Find may
// be called inside an EpochGuard.
//
// Errors: those of blob_format.h; kDataLoss (kMissingFile); kResourceExhausted
//   if there is no memory for a value; kUnavailable and kDeadlineExceeded if
//   the options forbid the I/O that is needed.
// Threads: thread-safe.
#ifndef LISSOM_DB_DATA_FILES_BLOB_FILE_H_
#define LISSOM_DB_DATA_FILES_BLOB_FILE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/data_files/blob_windows.h"
#include "db/data_files/open_tables.h"
#include "db/data_files/table_file.h"
#include "table/format/blob_reference.h"
#include "table/table_reader.h"
#include "util/memory/block_cache.h"
#include "util/threads/mutex.h"

namespace lissom {

// A value in memory. An uncompressed one is read from the file right into it.
// Immutable once it is shared. It may outlive the database.
class BlobValue final : public CachedBlock {
 public:
  std::string_view value() const { return {bytes() + kBlobSizesBytes, size_}; }
  size_t charge() const override;
  static void operator delete(BlobValue* value, std::destroying_delete_t);

 private:
  friend class BlobFile;

  // Has room for the record of a value of `size` bytes. Null: no memory.
  static Ref<BlobValue> Allocate(uint32_t size, BlockMemory& memory);
  BlobValue(uint32_t size, bool pooled) : size_(size), pooled_(pooled) {}
  char* bytes() { return reinterpret_cast<char*>(this + 1); }
  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }

  const uint32_t size_;
  const bool pooled_;  // It is in a BlockMemory.
};

// One of several values that are read together.
struct BlobRead {
  BlobReference reference = {};
  Ref<const BlobValue> value = nullptr;  // Set if `status` is OK.
  absl::Status status = {};
  bool from_file = false;  // False: it came from the cache, or not at all.
  // Not null: this is the only read of its call, and belongs to an iterator.
  BlobWindows* windows = nullptr;
  // The value enters the cache only if that has been full. Such a cache decides
  // by itself, and otherwise it would keep all that is read only once.
  bool is_first_scan = false;
};

class BlobFile {
 public:
  static constexpr size_t kMaxBatch = 32;

  BlobFile(std::shared_ptr<const TableSource> source, const BlobFileInfo& info);
  ~BlobFile();
  BlobFile(const BlobFile&) = delete;
  BlobFile& operator=(const BlobFile&) = delete;

  const BlobFileInfo& info() const { return info_; }
  const std::string& path() const { return path_; }
  const BlockCache& cache() const { return *source_->cache; }

  // Returns the value if it is in the cache, otherwise null. Counts a hit or a
  // miss. Requires: the caller is inside an EpochGuard, and takes a Ref if it
  // needs the value longer.
  const BlobValue* Find(const BlobReference& reference) const;
  // Reads up to kMaxBatch values from the file, without a look at the cache,
  // and puts them there if the options say so. Small values that follow each
  // other, both in `reads` and in the file, are read with one call.
  void Load(std::span<BlobRead* const> reads,
            const TableReadOptions& options) const;
  // Returns the value if `windows` has it uncompressed and intact. It lives
  // until their next call. Otherwise returns an empty view, and the caller uses
  // Load.
  std::string_view FindInWindows(const BlobReference& reference,
                                 BlobWindows& windows,
                                 const TableReadOptions& options) const;
  // Asks the file system to begin reading these bytes. Does nothing if the file
  // is not open, or if the options forbid I/O.
  void Prefetch(uint64_t offset, uint64_t size,
                const TableReadOptions& options) const;

  // Opens the file if it is not open, and keeps it open as long as the pin
  // lives. TablePin::blob_file() returns it.
  absl::StatusOr<TablePin> Pin(const TableReadOptions& options = {}) const;

  // Reads and checks every byte of the file. Calls `may_go_on` for each record,
  // and stops with its error.
  absl::Status Verify(const TableReadOptions& options,
                      absl::FunctionRef<absl::Status()> may_go_on) const;

 private:
  struct Loading;

  template <size_t kMaxReads>
  void LoadUpTo(std::span<BlobRead* const> reads,
                const TableReadOptions& options) const;
  TablePin PinOpen() const;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenFile(
      const IoContext& io) const;
  absl::Status Begin(const BlobReference& reference, Loading& loading,
                     ReadRequest& request) const;
  absl::Status Finish(const ReadRequest& request,
                      const TableReadOptions& options, Loading& loading) const;

  const std::shared_ptr<const TableSource> source_;
  const BlobFileInfo info_;
  const std::string path_;
  const uint64_t cache_key_;
  const CacheReservation share_;  // For this object.
  mutable Mutex mu_;  // Serialises opening. Taken before OpenTables::mu_.
  mutable TablePlace place_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_BLOB_FILE_H_
