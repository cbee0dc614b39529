// VersionSet owns the current Version of each column family and the manifest
// that makes them durable.
//
// A change is durable before it is visible: Apply appends the edit to the
// manifest, syncs it, and only then makes the new Versions current. If a step
// fails, every later Apply fails with the same cause until Resume (P6), and
// reads continue with the old Versions.
//
// Cost: an edit takes time only for the families that it changes. A new
// manifest describes all of them, but is written only when the old one has
// doubled. Locks: apply_mu is held during the manifest's I/O. mu is taken after
// it, and no other lock is taken under mu. Threads: thread-safe once created.
#ifndef LISSOM_DB_VERSION_VERSION_SET_H_
#define LISSOM_DB_VERSION_VERSION_SET_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/manifest.h"
#include "db/version/version.h"
#include "db/version/version_edit.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom {

class VersionSet {
 public:
  struct Deps {
    std::shared_ptr<const TableSource>
        source;  // File system, directory, order.
    // The same for each family of `state` but the default one.
    std::vector<std::shared_ptr<const TableSource>> families = {};
    uint64_t random_seed = 0;  // For file ids.
    // When the manifest is larger than this, and more than twice as large as a
    // new one would be, a new manifest is written.
    uint64_t manifest_roll_bytes = uint64_t{1} << 20;
    bool reserves_sequences = false;  // Off: ReserveSequences does nothing.
  };

  // Creates a VersionSet with `state` and then `edit`. Writes a new manifest
  // with both (its number is state.next_file_number), syncs it, makes CURRENT
  // name it, and syncs the directory. Nothing has changed before CURRENT is
  // switched. A crash at any point leaves either the old or the new state.
  // *switched is true if CURRENT may have been switched. Only then are the
  // tables of `edit` needed.
  static absl::StatusOr<std::unique_ptr<VersionSet>> Create(
      Deps deps, const ManifestState& state, const VersionEdit& edit,
      bool* switched = nullptr);
  ~VersionSet();

  // See above. Checks the invariants of the new Version, and that each removed
  // table exists, in release builds too. Writes a new manifest if the old one
  // has become too large.
  // A family may be dropped while a job makes an edit for it. What the edit
  // says of this family is then left out, and its new tables become obsolete.
  absl::Status Apply(const VersionEdit& edit);

  // The manifest has the first and last keys of all tables that it has ever
  // listed. If one of these keys may be gone, this writes a new manifest; while
  // RecordEmptyLogsOf forbids that, a later edit does. It fails like Apply.
  absl::Status ForgetRemovedKeys();

  // Call this before an edit that creates the family of `source`.
  void AddFamily(std::shared_ptr<const TableSource> source);
  // The largest id that a family ever had.
  uint32_t last_family() const;

  // Continues after a failure. Writes a new manifest with the current Version
  // and `edit`, makes CURRENT name it, and accepts edits again. The edit that
  // failed never takes effect, even if it was durable, and the tables that it
  // would have added become obsolete.
  // After an error the VersionSet still refuses edits, and Resume can be called
  // again. *switched is false if the new files of `edit` may be deleted,
  // because no manifest can name them. kCancelled: the VersionSet is closed.
  absl::Status Resume(const VersionEdit& edit, bool* switched = nullptr);

  // Reads CURRENT and the manifest again. kDataLoss: the message says what is
  // damaged. Calls of Apply wait meanwhile.
  absl::Status VerifyManifest();

  // Returns the Version of a column family, or null if there is no such family.
  std::shared_ptr<const Version> current(uint32_t family = 0) const;
  // The current Version, and the sequence up to which it has all changes of the
  // family.
  struct Flushed {
    std::shared_ptr<const Version> version;  // Null: there is no such family.
    SequenceNumber sequence = 0;
  };
  Flushed flushed(uint32_t family = 0) const;
  // The tables that were removed from above `level`, and are still in use.
  Version::Level RetiredTablesAbove(uint32_t family, int level) const;
  // The sizes of all tables in the current Versions.
  uint64_t TableBytes() const;
  size_t TableCount() const;
  size_t FamilyCount() const;
  uint64_t ManifestBytes() const;
  uint64_t BlobFileBytes() const;  // Of their blob files.
  // Returns the families that got another Version, were created or were dropped
  // since the last call. The first call returns all. Throws no exception.
  std::set<uint32_t> TakeChangedFamilies();

  // What the manifest describes, and the Versions with the same tables. As long
  // as the caller holds the Versions, these tables and their blob files stay.
  struct Pinned {
    std::vector<std::shared_ptr<const Version>> versions;
    ManifestState state;
  };
  // Waits until a running Apply has ended.
  Pinned PinState() const;

  // Skips the foreign_numbers of the state with which it was created.
  uint64_t NewFileNumber();
  FileId NewFileId();
  // The features that the manifest names.
  Features features() const;
  uint64_t min_log_number() const;
  uint64_t manifest_number() const;

  // The number of Versions in use, including the current ones.
  size_t LiveVersions() const;
  // The bytes of tables and blob files that edits have removed, and that still
  // exist.
  uint64_t ObsoleteBytes() const;
  // The families of these files, including dropped ones.
  std::set<uint32_t> FamiliesWithObsoleteTables() const;
  // Returns the tables that edits have removed and that no Version in use has
  // any more. Each is returned once: the caller deletes the files.
  // *sources gets the source of each table, which has its column family. Null:
  // it is unknown, because the family was dropped before the table was
  // finished.
  std::vector<uint64_t> TakeObsoleteTables(
      std::vector<std::shared_ptr<const TableSource>>* sources = nullptr);
  // The same for blob files.
  std::vector<uint64_t> TakeObsoleteBlobFiles(bool automatic);
  // Returns the manifests that a newer one has replaced. Each is returned once.
  std::vector<uint64_t> TakeObsoleteManifests();

  // Later edits say that sequences up to this one may be in use, so that they
  // are not used again after a crash.
  void RaiseLastSequence(SequenceNumber sequence);
  // Returns a sequence of at least `needed`, up to which writes may go. It
  // seldom has to write an edit, because other edits renew the reservation.
  absl::StatusOr<SequenceNumber> ReserveSequences(SequenceNumber needed);

  // What the manifest says has expired.
  ExpiredTimes expired_times() const;
  // From now on each edit, and PinState, record what `now` returns, if that has
  // changed. `now` must not call the VersionSet.
  void RecordExpiredTimesOf(std::function<ExpiredTimes()> now);
  // The same for VersionEdit::first_empty_log. While `now` does not return 0,
  // only Resume writes a new manifest, because a program may be copying it.
  void RecordEmptyLogsOf(std::function<uint64_t()> now);
  // Writes an edit unless the last one has the present first_empty_log.
  absl::Status RecordEmptyLogs();

  // Syncs and closes the manifest. Returns the latched failure, if there is
  // one. After this, Apply returns kCancelled. Unless `last_edit_matters`,
  // damage to that edit will pass for a torn tail, which saves a sync.
  absl::Status Close(bool last_edit_matters = true);

 private:
  struct Rep;
  explicit VersionSet(Deps deps);

  std::unique_ptr<Rep> rep_;
};

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_VERSION_SET_H_
