// The part of a writable open that combines the program's options with the
// saved settings, and compares them with what recovery has found.
#ifndef LISSOM_DB_OPEN_OPTION_CHECKS_H_
#define LISSOM_DB_OPEN_OPTION_CHECKS_H_

#include <string>

#include "absl/status/status.h"
#include "db/open/recovery.h"
#include "db/options/saved_options.h"
#include "lissom/options.h"

namespace lissom {

// The saved settings during one writable open. They are applied where the
// program has asked for that or has not listed a column family, and no expiry
// is dropped by accident.
//
// Threads: thread-compatible. Requires: the directory is locked.
class SettingsAtOpen {
 public:
  // `options` are those of the open, which this object completes. See
  // BindingOptions::checks_saved_settings for `checks`.
  SettingsAtOpen(Options& options, Options& given, const std::string& directory,
                 bool checks)
      : options_(options),
        given_(given),
        directory_(directory),
        checks_(checks) {}

  // Reads the settings of an existing database. With use_saved_options it
  // applies them, also to `given`, the options as the program has passed them.
  absl::Status Read(const ManifestState& manifest);
  // Adds a family of the manifest to the options unless the program has listed
  // it, checks its comparator and its merge operator, and returns its order.
  absl::StatusOr<KeyOrder> AddFamily(const VersionEdit::Family& family);
  // Rejects options that do not fit the data, or that forget a saved setting.
  absl::Status Check(const RecoveredState& state) const;
  // Puts the settings of this open into the state that its new manifest starts
  // from, together with the present names of the merge operators.
  void Record(ManifestState& manifest) const;
  void LogChanges(const RecoveredState& state) const;

 private:
  absl::Status CheckKeepsFilter(const std::string& name) const;
  absl::Status CheckKeepsExpiry(const std::string& name,
                                bool has_expiring_values) const;

  Options& options_;
  Options& given_;
  const std::string& directory_;
  const bool checks_;
  SavedOptions saved_;
  absl::Status unread_;  // Why saved_ lacks the settings in OPTIONS.
};

// The new manifest starts from `manifest`, so this can lower its time.
void CompareWithClock(const Options& options, ManifestState& manifest);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OPTION_CHECKS_H_
