// LogTail reads a log that another thread or process is still appending to.
//
//   Open; MoveTo; Peek, Advance, Peek ... false; later: Extend, Peek ...
//
// Unlike LogReader it does not look at the space after the last record, and it
// never ends: a record that is not complete now may be complete later. So its
// cost depends only on the records that it returns.
// Memory: one record, or up to 256 KiB. Threads: thread-compatible.
#ifndef LISSOM_DB_WAL_LOG_TAIL_H_
#define LISSOM_DB_WAL_LOG_TAIL_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/wal/log_format.h"
#include "lissom/file_system.h"

namespace lissom {

class LogTail {
 public:
  // The position is at the first record. `file_system` must outlive the result.
  // The errors are those of LogReader::Open.
  static absl::StatusOr<std::unique_ptr<LogTail>> Open(FileSystem& file_system,
                                                       const std::string& path,
                                                       LogKind kind,
                                                       uint64_t number);

  const LogHeader& header() const { return header_; }
  const std::string& path() const { return path_; }
  uint64_t offset() const { return offset_; }  // The position.
  // False: the file is shorter. Requires: a record of this log ends there.
  bool MoveTo(uint64_t offset);

  // Returns true and the record at the position, or false if there is no valid
  // one within the size that the file had at Open or Extend. The views in the
  // record live until the next Peek. The errors are those of LogReader::Next.
  absl::StatusOr<bool> Peek(LogRecord* record);
  // Moves behind that record. Requires: the last Peek returned true.
  void Advance() { offset_ += record_bytes_; }
  // The LogBody::keyless of that record. Requires the same.
  uint64_t record_keyless() const { return record_keyless_; }
  absl::Status Extend();

  // Did the last Peek return false, and find other bytes than zeros?
  bool has_rest() const { return has_rest_; }
  // What shows that invalid bytes are damage, and not an unfinished record.
  enum class Proof {
    // A later record says that they were durable, or no crash leaves such
    // bytes.
    kAsInRecovery,
    kLaterRecord,  // Any later record. Power loss can leave these, too.
  };
  // Call this after Peek returned false. kDataLoss: the log is damaged at the
  // position. Cost: none without has_rest; else it may read the remaining file.
  absl::Status CheckRest(Proof proof);

 private:
  LogTail(FileSystem& file_system, std::string path,
          std::unique_ptr<RandomAccessFile> file)
      : file_system_(file_system),
        path_(std::move(path)),
        file_(std::move(file)) {}

  absl::StatusOr<std::string_view> Read(uint64_t bytes);
  absl::StatusOr<bool> TryRecord(LogRecord* record);
  absl::StatusOr<bool> IsCompleteNow();
  absl::Status SearchRest(Proof proof) const;

  static constexpr size_t kMinWindowBytes = size_t{4} << 10;

  FileSystem& file_system_;
  const std::string path_;
  const std::unique_ptr<RandomAccessFile> file_;
  LogHeader header_;
  uint32_t tag_word_ = 0;
  uint64_t size_ = 0;
  uint64_t offset_ = 0;
  uint64_t record_bytes_ = 0;
  uint64_t record_keyless_ = 0;
  bool has_rest_ = false;
  std::string buffer_;
  std::string_view window_;  // In buffer_: the bytes from window_offset_ on.
  uint64_t window_offset_ = 0;
  size_t next_window_bytes_ = kMinWindowBytes;
};

}  // namespace lissom

#endif  // LISSOM_DB_WAL_LOG_TAIL_H_
