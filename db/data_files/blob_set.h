// BlobSet has the blob files that the tables of one Version refer to, and says
// how much of each file is still in use.
//
// A record is *live* while a table refers to it, and *dead* from then on. A
// file without a live record is not in the set.
//
// Owns: its BlobFiles, shared with the sets of other Versions. A table does not
//   keep its blob files: a reader of references must hold the Version.
// Threads: immutable.
#ifndef LISSOM_DB_DATA_FILES_BLOB_SET_H_
#define LISSOM_DB_DATA_FILES_BLOB_SET_H_

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/data_files/blob_file.h"
#include "db/data_files/blob_remains.h"
#include "db/data_files/table_file.h"

namespace lissom {

// The files that may have deleted values, with the time of the oldest deletion
// in seconds since 1970. A time of 0 requests an immediate erasure.
using BlobDeletions = std::map<uint64_t, uint64_t>;

class BlobSet {
 public:
  struct Entry {
    uint64_t number = 0;
    std::shared_ptr<const BlobFile> file = nullptr;
    // Between the steps of a compaction two tables refer to the same records,
    // and these count twice.
    uint64_t live_bytes = 0;
    uint64_t deletion_time = kNoDeletion;  // See BlobDeletions.
    // Null unless may_have_remains().
    std::shared_ptr<const BlobRemains> remains = nullptr;

    uint64_t dead_bytes() const {
      const uint64_t records = file->info().size - kBlobHeaderBytes;
      return records > live_bytes ? records - live_bytes : 0;
    }
    // May it have keys or values that were deleted or overwritten? An
    // interrupted compaction of release 0.7.0 made records count twice, which
    // may hide dead bytes. So too many live bytes count as well.
    bool may_have_remains() const {
      return live_bytes != file->info().bytes_without_remains();
    }
  };
  using Tables = std::span<const TableMetadata* const>;

  // Returns the set after these tables were removed and those added. kInternal:
  // two tables describe one file differently. Cost: the files of the set, and
  // the uses of these tables.
  absl::StatusOr<BlobSet> With(const std::shared_ptr<const TableSource>& source,
                               Tables removed, Tables added,
                               const BlobDeletions* deletions = nullptr,
                               const RemainsByFile* remains = nullptr) const;

  bool empty() const { return files_.empty(); }
  const std::vector<Entry>& files() const { return files_; }  // By number.
  const Entry* Find(uint64_t number) const;                   // May be null.
  // Sums over all files.
  uint64_t file_bytes() const { return file_bytes_; }
  uint64_t live_bytes() const { return live_bytes_; }
  uint64_t dead_bytes() const { return dead_bytes_; }
  uint64_t oldest_deletion() const { return oldest_deletion_; }
  uint64_t oldest_remains() const { return oldest_remains_; }
  // The number and the size of the automatic files.
  uint64_t automatic_files() const { return automatic_files_; }
  uint64_t automatic_bytes() const { return automatic_bytes_; }

  // Returns the file of the reference. kDataLoss: it is not in the set, or has
  // no such place.
  absl::StatusOr<const BlobFile*> FileOf(const BlobReference& reference) const;

  // Gets any number of values, from the cache or else from their files. The
  // reads of open files overlap. Errors: those of FileOf and of BlobFile, for
  // each value by itself. Expiry is the caller's concern. Requires: the caller
  // is outside of any EpochGuard, unless options.cache_only is set.
  void Read(std::span<BlobRead> reads, const TableReadOptions& options) const;

 private:
  const BlobFile* TryCache(BlobRead& read) const;

  std::vector<Entry> files_;
  uint64_t file_bytes_ = 0;
  uint64_t live_bytes_ = 0;
  uint64_t dead_bytes_ = 0;
  uint64_t oldest_deletion_ = kNoDeletion;
  uint64_t oldest_remains_ = kNoDeletion;
  uint64_t automatic_files_ = 0;
  uint64_t automatic_bytes_ = 0;
};

// The error for a kBlobReference that BlobReference::Decode refuses.
absl::Status MalformedBlobReferenceError();

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_BLOB_SET_H_
