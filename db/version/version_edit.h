// VersionEdit is a change from one version to the next, and a record of the
// manifest. It is encoded as fields of tag, length and bytes (db/FORMAT.md).
// One bit of the tag says whether a reader may skip a field that it does not
// know.
#ifndef LISSOM_DB_VERSION_VERSION_EDIT_H_
#define LISSOM_DB_VERSION_VERSION_EDIT_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "db/data_files/blob_set.h"
#include "db/version/expired_times.h"
#include "db/version/feature.h"

namespace lissom {

// The maximum file number; the minimum is 1. A larger number in a file is
// refused. So the counter never overflows, and there is a file name for every
// number.
inline constexpr uint64_t kMaxFileNumber = (uint64_t{1} << 62) - 1;
constexpr bool IsFileNumber(uint64_t number) {
  return number != 0 && number <= kMaxFileNumber;
}

// Sequence numbers are reserved and skipped in blocks of this size (FORMAT.md).
// They suffice for 2^28 crashes.
inline constexpr SequenceNumber kSequenceBlock = SequenceNumber{1} << 26;
constexpr SequenceNumber BlockAfter(SequenceNumber last) {
  return std::min(last + kSequenceBlock, kMaxSequence);
}

struct VersionEdit {
  // A WAL that exists and has a durable header. From then on it is kDataLoss if
  // the WAL is missing, until min_log_number is larger than its number.
  struct LogCreated {
    uint64_t number = 0;
    FileId id;
    friend bool operator==(const LogCreated&, const LogCreated&) = default;
  };
  // A WAL that was closed cleanly, with exactly this length and chain hash.
  struct LogClosed {
    uint64_t number = 0;
    uint64_t length = 0;
    uint64_t chain_hash = 0;
    friend bool operator==(const LogClosed&, const LogClosed&) = default;
  };
  struct NewTable {
    int level = 0;
    TableMetadata table;
    friend bool operator==(const NewTable&, const NewTable&) = default;
  };
  struct RemovedTable {
    int level = 0;
    uint64_t number = 0;
    uint32_t family = 0;
    friend bool operator==(const RemovedTable&, const RemovedTable&) = default;
  };

  // What the manifest says of a column family. An edit that has the id of an
  // existing family replaces its merge operator and its settings, as far as the
  // edit has them.
  struct Family {
    uint32_t id = 0;
    std::string name = {};        // Empty for the default family, which has
    std::string comparator = {};  // the id 0.
    // The name of the operator that its merge operands are for. Empty: it never
    // had any.
    std::string merge_operator = {};
    // Lines of options (db/options/saved_options.h). Unset: a release up to
    // 0.7.0 or a repair has described the family, so only OPTIONS has them.
    std::optional<std::string> settings = {};
    friend bool operator==(const Family&, const Family&) = default;
  };
  // The tables of a family contain all its changes up to this sequence.
  struct FlushedFamily {
    uint32_t id = 0;
    SequenceNumber sequence = 0;
    friend bool operator==(const FlushedFamily&,
                           const FlushedFamily&) = default;
  };

  // Features that the database uses from now on. A version that does not know
  // one of them refuses the database.
  Features needs = 0;
  std::optional<std::string> comparator;
  std::optional<FileId> database_id;
  // Identifies the backup from which a restore has made the database with this
  // id (db/backup/backup_file.h). 0: there is none.
  uint64_t restored_from = 0;
  // Logs below this number are not needed any more.
  std::optional<uint64_t> min_log_number;
  // All file numbers in use are below this.
  std::optional<uint64_t> next_file_number;
  // The tables contain every change up to this sequence, in all families. These
  // changes were in logs before min_log_number.
  std::optional<SequenceNumber> flushed_sequence;
  // Sequences up to this one may have been used, and are not used again.
  std::optional<SequenceNumber> last_sequence;
  // Writes that no file shows may have used the sequences below this one. 0:
  // the database was closed cleanly. It is in no edit if the last writer did
  // not reserve sequences.
  std::optional<SequenceNumber> reserved_sequence;
  std::vector<LogCreated> logs_created;
  std::vector<LogClosed> logs_closed;
  std::vector<Family> families;
  // These families and their tables are gone. Their ids are never used again.
  std::vector<uint32_t> dropped_families;
  // Families whose tables are ahead of flushed_sequence.
  std::vector<FlushedFamily> flushed_families;
  std::vector<RemovedTable> removed;
  std::vector<NewTable> added;
  BlobDeletions blob_deletions;  // The earliest time of all edits counts.
  RemainsByFile blob_remains;    // Those of all edits add up.
  // The latest time by which something was taken for expired. The largest
  // time of all edits counts. 0: this edit says nothing of it.
  ExpiryTime expired_time = 0;
  // Earlier times for newer values. Those of the edit that counts replace all
  // others.
  std::vector<ExpiryJump> expiry_jumps;
  // Only while a program holds the files to copy them, and otherwise 0: the
  // WALs from this number on have no record yet. If this is the last edit, the
  // directory may be such a copy. It may then lack these WALs, or have them
  // with records that belong to later edits.
  uint64_t first_empty_log = 0;
  // Not stored. No other file would show the loss of this edit, so VersionSet
  // notes in the directory that it was synced (synced_edit.h).
  bool needs_proof = false;

  // The largest sequence in the edit.
  SequenceNumber LargestSequence() const;
  // kExpiry if the edit has a time of expiry or a table with one, and else 0.
  Features FeaturesOfFields() const;

  std::string Encode() const;
  // kDataLoss, without file and offset: the bytes are malformed. The caller
  // adds the file and the offset. kUnimplemented: there is an unknown field
  // that must not be skipped, or a feature that this version does not have.
  static absl::StatusOr<VersionEdit> Decode(std::string_view bytes);

  friend bool operator==(const VersionEdit&, const VersionEdit&) = default;
};

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_VERSION_EDIT_H_
