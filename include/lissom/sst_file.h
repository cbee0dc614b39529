// SstFileWriter writes sorted changes to an SSTable file, without a database.
// DB::IngestExternalFiles then adds the file to a database atomically.
//
//   auto writer = lissom::SstFileWriter::Create(options, "/data/part1.sst");
//   (*writer)->Put("a", "1");  // Check each status.
//   (*writer)->Put("b", "2");
//   (*writer)->Finish();
//
// Errors: a call that returns kInvalidArgument has changed nothing, and you can
// keep using the writer. After any other error the file is removed, and all
// later calls return that error. Calls after Finish return kFailedPrecondition.
// Memory: a writer needs about 2% of the file's size, plus all range deletes.
// Threads: only one thread at a time may use a writer. In a forked child, its
// calls return kFailedPrecondition, and its destructor leaves the file alone.
//
// DB::IngestExternalFiles works as follows. Up to max_background_jobs threads
// copy and verify the files while writes continue; the rate limiter does not
// apply. Writes then wait for three syncs: two of the WAL, and one of the
// manifest, which lists the tables.
//
// Each file is placed as deep in the LSM tree as possible, while staying above
// all existing data in its key range. For a file that overlaps existing tables,
// that is usually level 0. This can take extra work:
//
// - The column family is flushed first if a file goes to level 0, or if a
//   memtable has a change in the file's key range. If the memtable is larger
//   than 1 MiB, up to two flushes run first while all writes continue. During
//   the final flush, writes and new locks wait if they fall in the key range of
//   a file or in IngestOptions::replace. The metrics count these write stalls
//   as kIngestion.
// - Writes to other keys continue during that flush, even with no_slowdown.
// - If level 0 is close to level0_slowdown_writes_trigger, the ingestion waits
//   for a compaction, to avoid slowing down writes. As for writes, tables whose
//   compaction was postponed do not count (docs/compaction.md).
// - If more than 64 files would go to level 0, they go to empty levels instead.
//   If existing tables prevent that, the key range is compacted first, even
//   while automatic compactions are paused.
//
// An ingested file that is larger than the free disk space is trimmed in steps.
// Each step moves the file's first keys into new tables, and punches a hole in
// the file to free their space. The steps wait while an iterator, a checkpoint,
// a read-only database or one of your own hard links still needs those bytes.
// Trimming does not start if the family's compression is so much weaker than
// the file's that the new tables would fill the disk. The LOG file gives the
// reason, and the error of a rejected put states the size of the table. Between
// the first step and the last, the file has only one copy of its compression
// dictionary instead of two.
#ifndef LISSOM_SST_FILE_H_
#define LISSOM_SST_FILE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/export.h"
#include "lissom/options.h"

namespace lissom {

class LISSOM_EXPORT SstFileWriter {
 public:
  // Creates the file. The only options that it uses are file_system, file_mode,
  // clock, comparator, block_size, filter_policy, prefix_extractor and the last
  // element of compression. The comparator must match the column family that
  // will ingest the file. All values are stored in the file, regardless of
  // min_blob_size.
  //
  // The file may be in the directory of a database, which never removes it. If
  // its name looks like a table's, such as 000123.sst, the empty file
  // 000123.sst.unfinished exists beside it until Finish.
  // kAlreadyExists: `path` exists.
  // kInvalidArgument: an option is invalid, or the directory does not exist.
  static absl::StatusOr<std::unique_ptr<SstFileWriter>> Create(
      const Options& options, const std::string& path);

  // Removes the file, unless Finish has succeeded.
  virtual ~SstFileWriter() = default;

  // Adds a value. Its key must come after the key of the previous Put or
  // Delete, in the comparator's order. The value expires according to the
  // expire_after of the column family that ingests the file.
  // kInvalidArgument: the key is out of order, or the key or the value exceeds
  // its size limit (see WriteBatch).
  virtual absl::Status Put(std::string_view key, std::string_view value) = 0;
  // Adds the deletion of a key. It has the same ordering requirement and errors
  // as Put.
  virtual absl::Status Delete(std::string_view key) = 0;

  // Deletes the keys in [begin, end) that the database contains before it
  // ingests the file. Puts in this file are not affected, whether they were
  // added before or after this call. Ranges may be added in any order, and may
  // overlap.
  // kInvalidArgument: `end` is before `begin`.
  virtual absl::Status DeleteRange(std::string_view begin,
                                   std::string_view end) = 0;

  // Completes the file, and syncs both the file and its directory entry.
  // kInvalidArgument: no changes were added.
  virtual absl::Status Finish() = 0;

  // Returns the size of the file. Before Finish it is an estimate.
  virtual uint64_t FileSize() const = 0;
};

}  // namespace lissom

#endif  // LISSOM_SST_FILE_H_
