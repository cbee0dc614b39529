// These functions compare the options of a writable open with what recovery has
// found. The checks refuse the open, and the others write to the info log.
#ifndef LISSOM_DB_OPEN_OPTION_CHECKS_H_
#define LISSOM_DB_OPEN_OPTION_CHECKS_H_

#include <string>

#include "absl/status/status.h"
#include "db/open/recovery.h"
#include "db/options/saved_options.h"
#include "lissom/options.h"

namespace lissom {

// Nothing else would tell a program that it has left out a filter. The
// manifest does so for comparators and merge operators.
absl::Status CheckFilters(const Options& options, const SavedOptions& saved,
                          const std::string& directory,
                          const RecoveredState& state);

// A family has either values with expiry or a merge operator.
absl::Status CheckExpiry(const Options& options, const std::string& directory,
                         const RecoveredState& state);

// `unread_options` says why `saved` is empty, or is OK.
void LogChangedSettings(const Options& options, const SavedOptions& saved,
                        const absl::Status& unread_options,
                        const RecoveredState& state);

// The new manifest starts from `manifest`, so this can lower its time.
void CompareWithClock(const Options& options, ManifestState& manifest);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OPTION_CHECKS_H_
