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
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/wal/log_format.h"
#include "lissom/file_system.h"

namespace lissom {

class LogWriter {
 public:
  // Says whether the file must not be longer than its records at the moment.
  // It may be null.
  using IsExact = std::function<bool()>;

  // Creates the file `path` and writes its header, but does not sync it.
  // `expected_size` is the probable length of the finished log. Unless it is 0,
  // disk space is reserved in advance, little at first and more as the log
  // grows. Then few syncs have to write a new length. The unused space reads as
  // zeros, which LogReader ignores; Close removes it.
  static absl::StatusOr<std::unique_ptr<LogWriter>> Create(
      FileSystem& file_system, const std::string& path, const LogHeader& header,
      uint64_t expected_size, IsExact is_exact = nullptr);

  // Sets `expected_size`, but reserves nothing before the next Write.
  void ExpectSize(uint64_t bytes) { expected_size_ = bytes; }

  // No space is reserved while `is_exact` returns true.
  void KeepExactWhile(IsExact is_exact) { is_exact_ = std::move(is_exact); }
  // Removes the reserved space after the records, without a sync.
  absl::Status Trim();

  // Lets the file store later records through a mapping (Options::map_wal).
  void AllowMapping() { file_->AllowMapping(); }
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
  bool MayAppendDuringSync() const { return file_->MayAppendDuringSync(); }

  // Removes the reserved space after the records, makes all durable, closes the
  // file, and frees the buffer. If all records are durable already, other
  // threads may ask for the header and the sizes meanwhile.
  absl::Status Close();
  bool closed() const { return file_ == nullptr; }  // Has Close succeeded?

  // Bytes written: the offset of the next record. Then the same with the
  // collected records.
  uint64_t size() const { return size_; }
  uint64_t collected_size() const {
    return size_ + buffered_ + borrowed_bytes_;
  }
  uint64_t synced_size() const { return synced_size_; }  // Known to be durable.
  // A hash of all records written, in their order. LogReader::chain_hash must
  // be the same after the last record.
  uint64_t chain_hash() const { return written_chain_; }
  const LogHeader& header() const { return header_; }

 private:
  // A payload that was not copied. In the file it follows the first `position`
  // bytes of buffer_.
  struct Borrowed {
    size_t position;
    std::string_view payload;
  };

  LogWriter(const LogHeader& header, std::unique_ptr<WritableFile> file);
  bool HasRoomFor(size_t copied) const;
  bool IsDue(const SyncMark& mark) const;
  char* EncodeHead(char* head, char* to, uint64_t ordinal,
                   uint64_t payload_bytes) const;
  void SetChecksum(char* head, uint64_t checksum);
  absl::Status WriteHeader();
  // Add itself collects the usual record, which is small and has only a
  // payload. This function collects all others.
  void CollectAny(const LogRecord& record, const SyncMark& mark);
  void AllocateFor(uint64_t end);
  void GrowBuffer(size_t more);
  char* EncodeMark(char* to, const SyncMark& mark, uint64_t offset);
  char* EncodeSkipped(char* to, const LogRecord& record) const;
  // Collects a payload without copying it: `a` and `b`, which may be empty,
  // follow `own`, the end of the buffer. Returns the checksum of all three.
  uint64_t Borrow(std::string_view own, std::string_view a, std::string_view b,
                  uint64_t offset);
  absl::Status AppendPieces();
  absl::Status CloseFile();

  const LogHeader header_;
  const uint32_t tag_word_ = LogTagWord(header_.id);
  const IoContext context_ = LogIoContext(header_.kind);
  std::unique_ptr<WritableFile> file_;

  absl::Status status_;  // The first error; every later call returns it.
  uint64_t size_ = 0;
  uint64_t synced_size_ = 0;
  uint64_t chain_ = 0;  // Of the written and the collected records.
  uint64_t written_chain_ = 0;

  // The size of the file with the reserved space. Appends beyond it make the
  // file longer.
  uint64_t allocated_ = 0;
  uint64_t expected_size_ = 0;  // 0: no space is reserved.
  bool has_reserved_ = false;   // Or has tried to.
  IsExact is_exact_;
  uint64_t write_back_bytes_ = 0;
  uint64_t next_write_back_ = UINT64_MAX;  // The size at which it is due.

  // The collected records. The buffer and the vectors keep their capacity.
  std::unique_ptr<char[]> buffer_;
  size_t capacity_ = 0;
  size_t buffered_ = 0;
  std::vector<Borrowed> borrowed_;
  uint64_t borrowed_bytes_ = 0;
  std::vector<std::string_view> pieces_;

  SyncMark last_mark_;
  uint64_t last_mark_offset_ = 0;

  // The last run of sequences that NoteKeyless got. The end is not in it.
  SequenceNumber keyless_begin_ = 0;
  SequenceNumber keyless_end_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_WAL_LOG_WRITER_H_
