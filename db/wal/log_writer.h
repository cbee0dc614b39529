// LogWriter appends records to a log.
//
//   Create (Add+ Write | Sync)* Close?
//
// Add collects records, and Write appends all of them to the file at once. So a
// group of writers needs only one system call. After an error every later call
// returns the same error, and the log must be abandoned.
// Threads: thread-compatible.
#ifndef LISSOM_DB_WAL_LOG_WRITER_H_
#define LISSOM_DB_WAL_LOG_WRITER_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/wal/log_format.h"
#include "lissom/file_system.h"

namespace lissom {

class LogWriter {
 public:
  // Creates the file `path` and writes its header, but does not sync it.
  // `expected_size` is the probable length of the finished log. Unless it is 0,
  // disk space is reserved in advance, little at first and more as the log
  // grows. Then few syncs have to write a new length. The unused space reads as
  // zeros, which LogReader ignores; Close removes it.
  static absl::StatusOr<std::unique_ptr<LogWriter>> Create(
      FileSystem& file_system, const std::string& path, const LogHeader& header,
      uint64_t expected_size);
  ~LogWriter();

  // Sets `expected_size`, but reserves nothing before the next Write.
  void ExpectSize(uint64_t bytes);

  // Lets the file store later records through a mapping (Options::map_wal).
  void AllowMapping();
  // Starts the write-back of the file whenever it has grown by `bytes`. 0:
  // never.
  void WriteBackEvery(uint64_t bytes);

  // Collects a record. Copies the payload, unless it is large (above 64 KiB):
  // then it must live until Write. `mark` is the newest mark that is known. It
  // is written only if it differs from the last one written, or if that one is
  // at least 32 KiB back.
  void Add(const LogRecord& record, const SyncMark& mark);

  // Notes that a sequence which the next record skips has changed no key. The
  // record says how many of its last skipped sequences are such ones.
  void NoteKeyless(SequenceNumber sequence);

  // Appends all collected records with one call of the file. Allocates no
  // memory once the buffers have grown.
  absl::Status Write();

  // Makes everything written durable, but not the file's name.
  absl::Status Sync();
  // Does the same for the first `size` bytes, which must have been written. If
  // MayAppendDuringSync() is true, another thread may call Add and Write
  // meanwhile. Therefore a failure does not affect later calls: the caller must
  // abandon the log.
  absl::Status SyncUpTo(uint64_t size);
  bool MayAppendDuringSync() const;

  // Removes the reserved space after the records, makes all durable, closes the
  // file, and frees the buffer. If all records are durable already, other
  // threads may ask for the header and the sizes meanwhile.
  absl::Status Close();
  bool closed() const;  // Has Close succeeded?

  uint64_t size() const;  // Bytes written: the offset of the next record.
  uint64_t collected_size() const;  // The same with the collected records.
  uint64_t synced_size() const;     // Bytes known to be durable.
  // A hash of all records written, in their order. LogReader::chain_hash must
  // be the same after the last record.
  uint64_t chain_hash() const;
  const LogHeader& header() const;

 private:
  struct Rep;
  explicit LogWriter(std::unique_ptr<Rep> rep);
  std::unique_ptr<Rep> rep_;
};

}  // namespace lissom

#endif  // LISSOM_DB_WAL_LOG_WRITER_H_
