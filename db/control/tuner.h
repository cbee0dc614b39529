// Tuner changes the options of an open database, saves them, and says which
// options it has now.
//
// A change is parsed, checked and made in one hold of the database's mutex, so
// it is all or nothing, and two calls cannot combine into options that are not
// valid. It does not join the queue of writes: it must work while writes are
// stalled, because it may be what ends the stall. The next leader takes the new
// limits over (FamilyManager::SetWriteLimits).
//
// A changed setting then goes into the manifest (db/options/saved_options.h),
// and all options into their copy, the file OPTIONS. A failure of either step
// does not fail the call. It is logged, and the next change, Resume and Close
// try again.
//
// The copy has a section for each column family, so writing it after each of n
// changes would take n * n bytes. With more than 16 families, a timer therefore
// writes it a second after the first change.
//
// Threads: thread-safe. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_TUNER_H_
#define LISSOM_DB_CONTROL_TUNER_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/control/family_manager.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/job_output.h"
#include "db/options/given_options.h"
#include "db/version/version_edit.h"
#include "lissom/db.h"

namespace lissom {

class Tuner {
 public:
  using Changes = std::map<std::string, std::string>;

  // `given`: the options as the user has passed them.
  Tuner(const DbDeps& deps, FamilyManager& family_manager, Options given);

  // As in lissom/db.h.
  absl::Status SetOptions(const Family& family, const Changes& changes);
  Options GetOptions();
  // For the file OPTIONS, also that of a checkpoint.
  Options OptionsToSave();

  // These throw no exception. SaveNow writes what is not saved yet, after Open
  // or Resume, and Close does the same while the manifest is still open.
  void SaveNow() { Save(When::kNow); }
  void Close() { Save(When::kAtClose); }
  void NoteFamilies();  // A column family was created or dropped.
  void NoteRestart() LISSOM_DB_LOCKED;  // The error state is about to end.

 private:
  enum class When : uint8_t { kSoon, kNow, kAtClose };

  // Sets the current values of the DBOptions that can change.
  void ReadLimits(DBOptions& options) const LISSOM_DB_LOCKED;
  // The options of the family, with the settings of the whole database.
  Options Current(const Family& family) const LISSOM_DB_LOCKED;
  // Returns the current options of the family with the changes, if it may have
  // them.
  absl::StatusOr<Options> Changed(
      const Family& family, const Changes& changes) const LISSOM_DB_LOCKED;
  // Throws no exception.
  void Apply(const Family& family, Options options) LISSOM_DB_LOCKED;
  void Save(When when);
  void SetTimer() LISSOM_DB_LOCKED;
  // These two require that this thread has set is_saving_.
  absl::Status RecordSettings();
  absl::Status WriteCopy();

  const DbDeps deps_;
  FamilyManager& family_manager_;
  const GivenOptions given_;
  // The families whose settings differ from those in the manifest, by id.
  std::map<uint32_t, VersionEdit::Family> unrecorded_ ABSL_GUARDED_BY(db_mutex);
  bool is_copy_stale_ ABSL_GUARDED_BY(db_mutex) = true;
  // One thread at a time saves, so that the newest settings are written last.
  bool is_saving_ ABSL_GUARDED_BY(db_mutex) = false;
  bool has_timer_ ABSL_GUARDED_BY(db_mutex) = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_TUNER_H_
