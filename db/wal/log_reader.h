// LogReader reads the records of one log in order, and finds out where and how
// they end. A log that no longer changes is read with Next:
//
//   Open; Next until it returns false; then end(), and ScanForMark() if
//   anything follows the last record
//
// A log that another thread or process is still appending to is read with Peek.
// Peek does not examine the space after the last record, so its cost depends
// only on the records that it returns:
//
//   Open; MoveTo; Peek, Advance, Peek ... false; later: Extend, Peek ...
//
// The reader does not decide whether an invalid end is accepted as a torn tail.
// That depends on all logs together and on the recovery mode (db/open).
// Memory: one record, and a read buffer of up to 256 KiB. A length that goes
// beyond the end of the file makes a record invalid; no memory is allocated for
// it.
// Threads: thread-compatible.
#ifndef LISSOM_DB_WAL_LOG_READER_H_
#define LISSOM_DB_WAL_LOG_READER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/wal/log_format.h"
#include "lissom/file_system.h"
#include "util/check.h"

namespace lissom {

class LogReader {
 public:
  // Opens a log and verifies its header. I/O errors are returned unchanged.
  // kDataLoss: the file has no valid header of this kind and number. It is too
  // short or damaged, or it is another log under this name. kUnimplemented: a
  // newer format. A repair may pass a `header` to use instead of the file's.
  static absl::StatusOr<std::unique_ptr<LogReader>> Open(
      FileSystem& file_system, const std::string& path, LogKind kind,
      uint64_t number, std::string_view header = {});
  ~LogReader();

  const LogHeader& header() const { return header_; }
  const std::string& path() const;

  // Leaves out the records before `offset`, so chain_hash means nothing
  // afterwards. False: the file is shorter. Requires: a record ends there.
  bool MoveTo(uint64_t offset);

  // Returns true and the record at offset(), or false if there is no valid one
  // within the size that the file had at Open or Extend. The views in the
  // record live until the next call that reads the file.
  // An I/O error is returned as an error, never as an end. kUnimplemented: the
  // record has an unknown field that must not be skipped. kDataLoss: the
  // checksum of the record is right, but its fields are malformed. No power
  // loss produces such a record.
  absl::StatusOr<bool> Peek(LogRecord* record);
  // Moves behind that record. Requires: the last Peek returned true.
  void Advance();
  // Lets Peek see what was appended to the file since Open.
  absl::Status Extend();

  // Did the last Peek return false, and find other bytes than zeros?
  bool has_rest() const { return has_rest_; }
  // What proves that invalid bytes are corrupt, and not an unfinished record.
  enum class Proof {
    // A later record says that they were durable, or no crash leaves such
    // bytes.
    kAsInRecovery,
    kLaterRecord,  // Any later record. Power loss can leave these, too.
  };
  // Call this after Peek returned false. kDataLoss: the log is corrupt at
  // offset(). Cost: none without has_rest; else it may read the remaining file.
  absl::Status CheckRest(Proof proof);

  // Peek and Advance in one call. If it returns false, the log has ended,
  // whatever the end looks like, and the reader has examined that end.
  absl::StatusOr<bool> Next(LogRecord* record);

  // How the records end. Requires: Next returned false.
  struct End {
    enum class Kind {
      kClean,  // The file ends with the last record.
      kZeros,  // Only zeros follow: reserved or unwritten space.
      // The beginning of a record follows, and then the end of the file, or
      // only zeros. If ScanForMark finds a record after it, the record is not
      // incomplete: its length is damaged.
      kIncomplete,
      kBad,  // Anything else follows.
    };
    Kind kind = Kind::kClean;
    uint64_t offset = 0;  // Where the last valid record ends.
    bool has_invalid_bytes() const { return kind >= Kind::kIncomplete; }
  };
  const End& end() const {
    LISSOM_DCHECK(ended_);
    return end_;
  }

  // Searches everything after end().offset for valid records. Checksums depend
  // on the file and the offset, so all records that it finds are real. Returns
  // the largest mark among them; nullopt if no record has a mark. Raises
  // *largest_ordinal to the largest ordinal found, and sets *any_record to true
  // if there is a valid record.
  // Cost: linear in the size of the file, plus checksums over at most sixteen
  // times that size. Returns the errors of Next, and kDataLoss if this limit is
  // reached.
  absl::StatusOr<std::optional<SyncMark>> ScanForMark(uint64_t* largest_ordinal,
                                                      bool* any_record);

  // How many that call has found.
  uint64_t scanned_records() const { return scanned_records_; }

  // Returns whether a crash, or a writer that is still appending, can have left
  // the bytes at end().offset. If not, a record is corrupt. The rule is in
  // db/FORMAT.md. Cost and errors: as for ScanForMark, plus checksums over at
  // most 768 MiB. Requires: Next returned false.
  absl::StatusOr<bool> MayBeTorn();

  // For a repair: goes on to the first valid record after end().offset, so that
  // Next returns it. False: there is none. Cost and errors: as for ScanForMark,
  // for all calls together. Requires: Next returned false.
  absl::StatusOr<bool> SkipDamage();

  // The largest mark in the records that Next returned.
  std::optional<SyncMark> mark() const { return mark_; }
  // The mark in the last record that Next or Peek returned, if it has one.
  std::optional<SyncMark> record_mark() const { return last_body_.mark; }
  uint64_t record_keyless() const { return last_body_.keyless; }
  uint64_t chain_hash() const { return chain_; }  // Of the records so far.
  // Where the next record begins, if there is one. Read it before Next, to name
  // it in errors about the payload.
  uint64_t offset() const { return offset_; }

 private:
  class FileView;
  struct Scan;
  using Offsets = std::vector<uint64_t>;

  LogReader(std::unique_ptr<FileView> file, const DecodedLogHeader& decoded);
  std::string_view tag_bytes() const {
    return {reinterpret_cast<const char*>(&tag_word_), sizeof tag_word_};
  }
  absl::StatusOr<std::optional<uint64_t>> RecordSizeAt(uint64_t at);
  bool Verify(uint64_t at, std::string_view record, uint64_t* checksum) const;
  absl::Status Parse(uint64_t at, std::string_view record, LogBody* body) const;
  absl::StatusOr<bool> Decode();

  absl::StatusOr<uint64_t> EndOfNonZeros(uint64_t from);
  absl::Status Judge();
  absl::StatusOr<End::Kind> JudgeTail();
  absl::StatusOr<uint64_t> ScanRest(Scan* scan);
  absl::StatusOr<uint64_t> ScanWindow(uint64_t at, Scan* scan);
  absl::StatusOr<uint64_t> TryRecord(uint64_t at, Scan* scan);
  absl::StatusOr<std::optional<uint64_t>> FindNextRecord();

  absl::StatusOr<Offsets> FindUnwritten(uint64_t begin, uint64_t limit,
                                        bool holes);
  absl::StatusOr<bool> IsValidWithLength(uint64_t at, uint64_t body_bytes);
  absl::StatusOr<bool> MayLackBytes(uint64_t at, uint64_t size, bool holes);
  absl::StatusOr<bool> HasFlippedBit(uint64_t at, uint64_t size);
  absl::StatusOr<bool> IsCompleteNow();
  absl::Status SearchRest(Proof proof);

  const std::unique_ptr<FileView> file_;
  const LogHeader header_;
  const uint32_t tag_word_ = LogTagWord(header_.id);
  uint64_t offset_;  // Of the next record.
  uint64_t chain_;
  std::optional<SyncMark> mark_;
  // The last record that Peek has returned.
  LogBody last_body_;
  uint64_t last_size_ = 0;
  uint64_t last_checksum_ = 0;
  bool has_rest_ = false;
  bool ended_ = false;
  uint64_t scanned_records_ = 0;
  uint64_t skip_cost_ = 0;  // Of all calls of FindNextRecord together.
  End end_;
};

}  // namespace lissom

#endif  // LISSOM_DB_WAL_LOG_READER_H_
