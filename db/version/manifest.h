// Reads and writes manifests and CURRENT, the file that names the valid
// manifest. db/FORMAT.md describes the bytes.
//
//   CURRENT ---> MANIFEST-000003:  edit 1 (everything), edit 2, edit 3, ...
//
// An edit takes effect when it has been synced, and it says how far the
// manifest was synced before it. So an invalid edit is damage if a valid one
// follows it. An invalid edit at the end of the file was never acknowledged,
// unless the name of a file says otherwise (synced_edit.h).
#ifndef LISSOM_DB_VERSION_MANIFEST_H_
#define LISSOM_DB_VERSION_MANIFEST_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/version_edit.h"
#include "db/wal/log_writer.h"
#include "lissom/file_system.h"

namespace lissom {

// What the manifest says of the database as a whole.
struct ManifestBasics {
  Features features = 0;  // That the database uses.
  std::string comparator;
  FileId database_id;
  uint64_t restored_from = 0;  // See VersionEdit.
  uint64_t min_log_number = 0;
  uint64_t next_file_number = 1;
  SequenceNumber flushed_sequence = 0;
  SequenceNumber last_sequence = 0;
  std::optional<SequenceNumber> reserved_sequence;  // See VersionEdit.
  uint32_t last_family = 0;     // The largest id that a family ever had.
  ExpiryTime expired_time = 0;  // See VersionEdit.
  std::vector<ExpiryJump> expiry_jumps;
};

// The state that the manifest describes. It does not include the changes in the
// logs.
struct ManifestState : ManifestBasics {
  uint64_t manifest_number = 0;
  std::vector<VersionEdit::LogCreated> logs;  // At or above min_log_number.
  std::vector<VersionEdit::LogClosed> closed_logs;  // From a clean Close.
  std::vector<VersionEdit::Family> families;        // By id.
  // By id, too. Replay skips the changes of these families up to their
  // sequences.
  std::vector<VersionEdit::FlushedFamily> flushed_families;
  std::vector<VersionEdit::NewTable> tables;
  BlobDeletions blob_deletions = {};  // It may name files that are gone.
  RemainsByFile blob_remains = {};    // Complete for each file that it names.
  // Only ReadManifest sets these: the id of the manifest, where its last valid
  // edit ends (PinState sets that, too), and how many edits it has.
  FileId manifest_id = {};
  uint64_t manifest_bytes = 0;
  uint64_t manifest_edits = 0;
  bool is_torn = false;  // Invalid bytes follow the last valid edit.
  // That of the last edit. `logs` omits the missing WALs from this number on.
  uint64_t first_empty_log = 0;
  bool may_be_copy() const { return first_empty_log != 0; }
  // The sequences of the edits that create or drop column families, ascending.
  std::vector<SequenceNumber> family_sequences = {};
  // Files of a user in the directory have these numbers, so no new file gets
  // them. They are not stored.
  std::set<uint64_t> foreign_numbers = {};

  uint64_t NewFileNumber() {
    while (foreign_numbers.contains(next_file_number)) ++next_file_number;
    return next_file_number++;
  }
};

inline ExpiredTimes ExpiredTimesOf(const ManifestBasics& state) {
  return {.oldest = state.expired_time, .jumps = state.expiry_jumps};
}
// Returns the sequence up to which the tables of a family contain all its
// changes.
SequenceNumber FlushedSequence(const ManifestState& state, uint32_t family);
// Returns the name of the operator that the merge operands of a family are for.
// Empty: it never had any.
std::string MergeOperatorOf(const ManifestState& state, uint32_t family = 0);

// Everything that the edits say, except which tables there are. A value type.
class ManifestNumbers {
 public:
  // Applies `edit`. kDataLoss, without file and offset: the edit cannot follow
  // the earlier ones (a number decreases, a log is created twice, ...).
  // kUnimplemented: a table needs a feature that this version does not have.
  // After an error the object must not be used any more.
  absl::Status Apply(const VersionEdit& edit);

  // Applies an edit in three steps, so that this object changes only when the
  // edit is durable, and the families that the edit does not name cost nothing:
  //
  //   part = PartFor(edit); part.Apply(edit); Adopt(edit, std::move(part));
  //
  // The part is a copy without these other families. Adopt throws no exception.
  ManifestNumbers PartFor(const VersionEdit& edit) const;
  void Adopt(const VersionEdit& edit, ManifestNumbers part);

  // Lets `edit` renew the reserved sequences early, or release them at Close.
  void UpdateReservation(VersionEdit& edit) const;

  const ManifestBasics& basics() const { return basics_; }
  // Of the families whose tables are, or were, ahead of flushed_sequence.
  const std::map<uint32_t, SequenceNumber>& flushed_families() const {
    return flushed_families_;
  }
  // Did a family with this id exist that has been dropped?
  bool WasDropped(uint32_t family) const {
    return family <= basics_.last_family && !HasFamily(family);
  }
  // Have the edits set a comparator and an id? The first edit must set both.
  bool complete() const {
    return common_.has_comparator && common_.has_database_id;
  }

  // Returns the state without the tables and the manifest's own number. It has
  // no blob_remains either, because they are complete only after all edits.
  ManifestState ToState() const;
  const RemainsByFile& blob_remains() const { return blob_remains_; }

 private:
  absl::Status ApplyIdentity(const VersionEdit& edit);
  absl::Status ApplyCounters(const VersionEdit& edit);
  absl::Status ApplyLogs(const VersionEdit& edit);
  absl::Status ApplyFamilies(const VersionEdit& edit);
  absl::Status ApplyFamily(const VersionEdit::Family& family);
  void Forget(uint32_t family);
  bool HasFamily(uint32_t family) const {
    return family == 0 || families_.contains(family);
  }
  absl::Status CheckTable(const TableMetadata& table) const;

  // All but the basics and the column families.
  struct Common {
    bool has_comparator = false;
    bool has_database_id = false;
    // By number, at or above min_log_number.
    std::map<uint64_t, VersionEdit::LogCreated> logs;
    std::map<uint64_t, VersionEdit::LogClosed> closed_logs;
  };

  ManifestBasics basics_;
  Common common_;
  std::map<uint32_t, VersionEdit::Family> families_;  // By id.
  std::set<std::string> names_;                       // Of these families.
  // By family. Says nothing of a family once flushed_sequence has reached it.
  std::map<uint32_t, SequenceNumber> flushed_families_;
  BlobDeletions blob_deletions_;  // Adopt leaves these to the Versions.
  RemainsByFile blob_remains_;    // And these. Their ranges are in no order.
};

// Returns the edit that changes an empty database into `state`.
VersionEdit SnapshotOf(const ManifestState& state);

// Encodes `edit` as a record of a manifest, and decodes it again to check it.
// kInternal: a reader would refuse the record or misread it, so it must not be
// written.
absl::StatusOr<std::string> EncodeChecked(const VersionEdit& edit);

// Writes one manifest. After an error it must be abandoned.
// Threads: thread-compatible.
class ManifestWriter {
 public:
  // Creates a manifest without edits. Nothing is durable yet.
  static absl::StatusOr<std::unique_ptr<ManifestWriter>> Create(
      FileSystem& file_system, const std::string& directory, uint64_t number,
      const FileId& id);
  // Writes a new manifest with its first edit and makes it the valid one. It
  // makes the file durable, then its name, then CURRENT.
  // *switched becomes true as soon as CURRENT may name the new manifest. If an
  // error comes before that, the old manifest stays valid, and the new file is
  // removed if possible. After a later error either manifest may be valid, and
  // both files stay.
  static absl::StatusOr<std::unique_ptr<ManifestWriter>> Install(
      FileSystem& file_system, const std::string& directory, uint64_t number,
      const FileId& id, std::string_view first_edit, bool* switched = nullptr);

  // Appends an encoded edit and syncs it. After an error the edit may or may
  // not be in the manifest.
  absl::Status Append(std::string_view edit);
  absl::Status Close() { return log_->Close(); }

  uint64_t size() const { return log_->size(); }
  uint64_t number() const { return log_->header().number; }
  uint64_t edits() const { return last_ordinal_; }

 private:
  explicit ManifestWriter(std::unique_ptr<LogWriter> log);

  const std::unique_ptr<LogWriter> log_;
  uint64_t last_ordinal_ = 0;
};

// Reads CURRENT and the manifest that it names. Changes nothing. kDataLoss: one
// of them is missing, malformed or damaged, or the edits contradict each other
// (a table is added twice, a removed table is not there, ...). kUnimplemented:
// a newer version wrote the manifest.
absl::StatusOr<ManifestState> ReadManifest(FileSystem& file_system,
                                           const std::string& directory);

// Returns the number of the manifest that CURRENT names. Errors: the same.
absl::StatusOr<uint64_t> ReadCurrent(FileSystem& file_system,
                                     const std::string& directory);

// Returns the contents of CURRENT.
std::string FormatCurrent(uint64_t manifest_number);
// Returns the number of the manifest that `body` names. kDataLoss, with `path`
// and the offset of the first wrong byte: `body` is not what FormatCurrent
// returns. kDataLoss (kMissingFile): it says that this is an unfinished
// checkpoint.
absl::StatusOr<uint64_t> ParseCurrent(const std::string& path,
                                      std::string_view body);

// Durably marks the directory as an unfinished checkpoint, so that Open refuses
// it, and removes its CURRENT. The mark counts until CURRENT is valid.
absl::Status MarkUnfinishedCheckpoint(FileSystem& file_system,
                                      const std::string& directory);
// Does such a mark count? False also if CURRENT cannot be read.
bool IsUnfinishedCheckpoint(FileSystem& file_system,
                            const std::string& directory);

// Does CURRENT begin like one that lissom wrote? The rest may be damaged.
// RocksDB and LevelDB also have a file with this name. kDataLoss: CURRENT is
// missing or is not a file.
absl::StatusOr<bool> CurrentIsOurs(FileSystem& file_system,
                                   const std::string& directory);

// kInvalidArgument: CURRENT looks like one of RocksDB or LevelDB. Damage cannot
// make ours look like that, so the database belongs to another engine and must
// not be touched. Other errors: CURRENT could not be read. A missing or damaged
// CURRENT is OK here; later steps report it.
absl::Status RefuseOtherEngines(FileSystem& file_system,
                                const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_MANIFEST_H_
