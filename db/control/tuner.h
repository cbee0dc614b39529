// Tuner changes the options of an open database, and says which options it has
// now.
//
// A change is parsed, checked and made in one hold of the database's mutex, so
// it is all or nothing, and two calls cannot combine into options that are not
// valid. It does not join the queue of writes: it must work while writes are
// stalled, because it may be what ends the stall. The next leader takes the new
// limits over (FamilyManager::SetWriteLimits).
//
// Threads: thread-safe. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_TUNER_H_
#define LISSOM_DB_CONTROL_TUNER_H_

#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/control/family_manager.h"
#include "db/control/options_file.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/options/given_options.h"
#include "lissom/db.h"

namespace lissom {

using TunerDeps =
    DepsOn<part::Options, part::Directory, part::Space, part::Writes,
           part::State, part::Families, part::Cleaner, part::Compactions>;

class Tuner {
 public:
  using Changes = std::map<std::string, std::string>;

  // `given`: the options as the user has passed them.
  Tuner(const TunerDeps& deps, FamilyManager& family_manager, Options given);

  // As in lissom/db.h.
  absl::Status SetOptions(const Family& family, const Changes& changes);
  Options GetOptions();
  // Saves the options first if the family's results depend on them, so that no
  // crash leaves the family without them.
  absl::StatusOr<ColumnFamily> CreateFamily(const ColumnFamilyOptions& options,
                                            std::string_view name);
  // For the file OPTIONS, also that of a checkpoint.
  Options OptionsToSave();

  // A column family was created or dropped. Throws no exception.
  void NoteFamilies();
  OptionsFile& file() { return file_; }

 private:
  Options OptionsOfDatabase();  // With those of only the default family.
  Options WithGivenSizes(Options options) const;
  // Sets the current values of the DBOptions that can change.
  void ReadLimits(DBOptions& options) const LISSOM_DB_LOCKED;
  // Returns the current options of the family with the changes, if it may have
  // them.
  absl::StatusOr<Options> Changed(
      const Family& family, const Changes& changes) const LISSOM_DB_LOCKED;
  // Throws no exception.
  void Apply(const Family& family, Options options) LISSOM_DB_LOCKED;
  // Adds the family to announced_. False: the file can wait, because a family
  // that it does not name would give the same results.
  absl::StatusOr<bool> Announce(const std::string& name,
                                ColumnFamilyOptions sized);

  const TunerDeps deps_;
  FamilyManager& family_manager_;
  const GivenOptions given_;
  OptionsFile file_;
  // The families that CreateFamily is creating.
  std::map<std::string, ColumnFamilyOptions> announced_
      ABSL_GUARDED_BY(db_mutex);
  // May the file have a family whose results depend on its saved settings? It
  // may have been dropped, and a new one of its name must not get its options.
  bool has_saved_special_ ABSL_GUARDED_BY(db_mutex) = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_TUNER_H_
