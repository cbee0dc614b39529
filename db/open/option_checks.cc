#include "db/open/option_checks.h"

#include <cstdint>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/family/family.h"
#include "db/options/family_options.h"
#include "lissom/clock.h"
#include "table/format/internal_key.h"
#include "util/error.h"
#include "util/strings.h"

namespace lissom {

absl::Status CheckFilters(const Options& options, const SavedOptions& saved,
                          const std::string& directory,
                          const RecoveredState& state) {
  if (!options.use_saved_options) return absl::OkStatus();
  for (const auto& [id, source] : state.sources) {
    const std::string name(FamilyNameOf(*source));
    for (const SavedOptions::Change& change : saved.ChangesIn(options, name)) {
      if (change.name != kFilterOption || change.now != "none") continue;
      return absl::InvalidArgumentError(
          absl::StrCat(directory, ": column family ", Escape(name),
                       " was last used with a compaction filter; pass the "
                       "filter again, or open once without use_saved_options"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckExpiry(const Options& options, const std::string& directory,
                         const RecoveredState& state) {
  std::set<uint32_t> expiring;
  for (const VersionEdit::NewTable& entry : state.manifest.tables) {
    if (entry.table.first_expiry != 0) expiring.insert(entry.table.family);
  }
  for (const TableMetadata& table : state.tables) {
    if (table.first_expiry != 0) expiring.insert(table.family);
  }
  for (const auto& [id, source] : state.sources) {
    if (!expiring.contains(id) ||
        FamilyOptionsOf(options, source->family_name).merge_operator ==
            nullptr) {
      continue;
    }
    return MismatchError(
        {.kind = ErrorKind::kMergeOperator,
         .file = directory,
         .family = source->family_name},
        absl::StrCat(
            "column family ", Escape(FamilyNameOf(*source)),
            " has values with an expiry, but is opened with a merge operator"));
  }
  return absl::OkStatus();
}

void LogChangedSettings(const Options& options, const SavedOptions& saved,
                        const absl::Status& unread_options,
                        const RecoveredState& state) {
  if (!unread_options.ok()) {
    options.info_log->Log(LogLevel::kWarning,
                          absl::StrCat("all saved options are dropped: ",
                                       PlainText(unread_options)));
  }
  for (const auto& [id, source] : state.sources) {
    const std::string name(FamilyNameOf(*source));
    if (options.use_saved_options && !saved.Has(name)) {
      options.info_log->Log(LogLevel::kWarning,
                            absl::StrCat("column family ", Escape(name),
                                         " has no saved options"));
    }
    for (const SavedOptions::Change& change : saved.ChangesIn(options, name)) {
      options.info_log->Log(
          ChangesResults(change.name) ? LogLevel::kWarning : LogLevel::kInfo,
          absl::StrCat("column family ", Escape(name), " changes its saved ",
                       ToAbsl(change.name), " = ", change.saved, " to ",
                       change.now));
    }
  }
}

void CompareWithClock(const Options& options, ManifestState& manifest) {
  if (manifest.expired_time == 0) return;
  const absl::Time now = options.clock->Now();
  const absl::Duration lead = FromExpiryTime(manifest.expired_time) - now;
  // Either way one time is then right for all values.
  if (lead <= absl::ZeroDuration() || options.reset_expiry_time) {
    manifest.expiry_jumps.clear();
  }
  if (lead <= absl::ZeroDuration()) return;
  if (options.reset_expiry_time) manifest.expired_time = ToExpiryTime(now);
  options.info_log->Log(
      LogLevel::kWarning,
      absl::StrCat("the clock is ", absl::FormatDuration(lead),
                   " behind a time at which values have expired; ",
                   options.reset_expiry_time ? "that time is reset"
                                             : "see reset_expiry_time"));
}

}  // namespace lissom
