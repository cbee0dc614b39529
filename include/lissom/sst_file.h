// SstFileWriter writes sorted changes to a table file, without a database.
// DB::IngestExternalFiles then makes the file part of a database in one step.
//
//   auto writer = lissom::SstFileWriter::Create(options, "/data/part1.sst");
//   (*writer)->Put("a", "1");  // Check each status.
//   (*writer)->Put("b", "2");
//   (*writer)->Finish();
//
// Errors: a call that returns kInvalidArgument has changed nothing, and the
//   writer can go on. After any other error the file is removed, and all later
//   calls return that error. Calls after Finish return kFailedPrecondition.
// Memory: about a fiftieth of the file, and all range deletes.
// Threads: one thread at a time may use a writer. In a forked child its calls
//   return kFailedPrecondition, and its destructor leaves the file alone.
//
// DB::IngestExternalFiles works as follows. Up to max_background_jobs threads
// copy and check the files while writes go on; the rate limiter does not apply.
// Writes then wait for three syncs: two of the log, and one of the manifest,
// which lists the tables.
//
// Each file goes to the deepest level of the LSM tree that is above all the
// data it overlaps. For a file that overlaps existing tables, that is usually
// level 0. This can take extra work:
//
// - The family is flushed first if a file goes to level 0, or if a memtable has
//   a change in the file's key range. A memtable over 1 MiB is flushed while
//   writes go on, at most twice. During the final flush, writes in the key
//   range of a file or of replace wait, and so do new locks there. The metrics
//   count these stalls as kIngestion.
// - Writes to other keys go on during that flush, also with no_slowdown.
// - If level 0 is close to level0_slowdown_writes_trigger, the ingestion waits
//   for a compaction, so as not to slow writes down.
// - If more than 64 files would go to level 0, they go to empty levels instead.
//   If existing tables prevent that, the key range is compacted first, even
//   while automatic compactions are paused.
//
// An ingested file that is larger than the free space is trimmed: step by step,
// its first keys move into new tables, and a hole in the file frees their
// space. The steps wait while an iterator, a checkpoint, a read-only database
// or a link of your own still needs those bytes. They do not begin if the
// family compresses so much less than the file that the new tables would fill
// the disk. LOG gives the reason, and a refused put names the size of the
// table. Until the last step, the rest of the file has only one copy of its
// dictionary.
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
  // Creates the file. Of `options` it uses file_system, comparator, block_size,
  // filter_policy, prefix_extractor and the last element of compression. The
  // comparator must be that of the column family that will get the file.
  // All values are stored in the file, whatever min_blob_size says.
  // kAlreadyExists: `path` exists. kInvalidArgument: an option is wrong, or the
  // directory does not exist.
  static absl::StatusOr<std::unique_ptr<SstFileWriter>> Create(
      const Options& options, const std::string& path);

  // Removes the file, unless Finish has succeeded.
  virtual ~SstFileWriter() = default;

  // Adds a value. Its key must come after the key of the last Put or Delete, in
  // the order of the comparator. It expires only with
  // IngestOptions::apply_expire_after.
  // kInvalidArgument: the key is out of order, or the key or the value is over
  // its limit (WriteBatch).
  virtual absl::Status Put(std::string_view key, std::string_view value) = 0;
  // Adds the deletion of a key. The order and the errors are those of Put.
  virtual absl::Status Delete(std::string_view key) = 0;

  // Deletes the keys in [begin, end) that the database has before it gets the
  // file. The puts of this file stay, whenever they were added. Ranges may come
  // in any order, and overlap. kInvalidArgument: `end` is before `begin`.
  virtual absl::Status DeleteRange(std::string_view begin,
                                   std::string_view end) = 0;

  // Completes the file, and makes it and its name durable. kInvalidArgument: it
  // has no changes.
  virtual absl::Status Finish() = 0;

  // Returns the size of the file. Before Finish it is an estimate.
  virtual uint64_t FileSize() const = 0;
};

}  // namespace lissom

#endif  // LISSOM_SST_FILE_H_
