#include "db/open/option_checks.h"

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/family/family.h"
#include "db/open/options_io.h"
#include "db/options/family_options.h"
#include "lissom/clock.h"
#include "table/format/internal_key.h"
#include "util/binding_filter.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {

absl::Status SettingsAtOpen::Read(const ManifestState& manifest) {
  absl::StatusOr<SavedOptions> saved =
      ReadSavedOptions(*options_.file_system, directory_, manifest);
  unread_ = saved.status();
  if (saved.ok()) {
    saved_ = *std::move(saved);
  } else {
    saved_.Adopt(manifest);
  }
  if (!options_.use_saved_options) {
    // After an I/O error the file may still be intact, so it must not be
    // replaced.
    return checks_ && !absl::IsDataLoss(unread_) ? unread_ : absl::OkStatus();
  }
  LISSOM_RETURN_IF_ERROR(unread_);
  absl::Status status = saved_.ApplyTo(given_);
  if (status.ok()) status = given_.Validate();
  if (status.ok()) return saved_.ApplyTo(options_);
  return absl::InvalidArgumentError(
      absl::StrCat(directory_, ": with its saved options: ", status.message()));
}

absl::StatusOr<KeyOrder> SettingsAtOpen::AddFamily(
    const VersionEdit::Family& family) {
  ColumnFamilyOptions& its = options_.column_families[family.name];
  if (!given_.column_families.contains(family.name)) {
    LISSOM_ASSIGN_OR_RETURN(its, saved_.OfUnlisted(given_, family));
  }
  NormalizeExpiry(its);
  LISSOM_RETURN_IF_ERROR(
      CheckMergeOperator(family, its.merge_operator.get(), directory_));
  return OrderOfSavedFamily(given_, directory_, family);
}

absl::Status SettingsAtOpen::Check(const RecoveredState& state) const {
  std::set<uint32_t> expiring;
  for (const VersionEdit::NewTable& entry : state.manifest.tables) {
    if (entry.table.first_expiry != 0) expiring.insert(entry.table.family);
  }
  for (const TableMetadata& table : state.tables) {
    if (table.first_expiry != 0) expiring.insert(table.family);
  }
  for (const auto& [id, source] : state.sources) {
    const std::string name = FamilyNameOf(*source);
    const bool expires = expiring.contains(id);
    if (expires && FamilyOptionsOf(options_, name).merge_operator != nullptr) {
      return MismatchError(
          {.kind = ErrorKind::kMergeOperator,
           .file = directory_,
           .family = name},
          absl::StrCat("column family ", Escape(name),
                       " has values with an expiry, but is opened with a "
                       "merge operator"));
    }
    if (!checks_) continue;
    LISSOM_RETURN_IF_ERROR(CheckKeepsFilter(name));
    // A family with operands has no expiry, even if an outdated file says so.
    if (!MergeOperatorOf(state.manifest, id).empty()) continue;
    LISSOM_RETURN_IF_ERROR(CheckKeepsExpiry(name, expires));
  }
  return absl::OkStatus();
}

// Nothing else would tell a program that it has left out a filter. The manifest
// does so for comparators and merge operators.
absl::Status SettingsAtOpen::CheckKeepsFilter(const std::string& name) const {
  const bool is_listed =
      name == kDefaultFamilyName || given_.column_families.contains(name);
  const ColumnFamilyOptions& its = FamilyOptionsOf(options_, name);
  // Only a binding has the filter of a TtlDB, and passes it at every open.
  if (!saved_.HasOwnFilter(name) || (is_listed && !given_.use_saved_options) ||
      its.compaction_filter_factory != nullptr ||
      its.expire_after == absl::Seconds(kWriteTimeShiftSeconds)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      directory_, ": column family ", Escape(name),
      " was last used with a compaction filter; pass the filter again in the "
      "family's options, or remove it by opening once with the family's "
      "options and without use_saved_options"));
}

absl::Status SettingsAtOpen::CheckKeepsExpiry(const std::string& name,
                                              bool has_expiring_values) const {
  if (FamilyOptionsOf(given_, name).expire_after != absl::ZeroDuration() ||
      FamilyOptionsOf(options_, name).expire_after != absl::ZeroDuration()) {
    return absl::OkStatus();
  }
  if (has_expiring_values && !unread_.ok() && !saved_.Has(name)) {
    // The corrupt file may have had an expire_after for this family.
    LISSOM_ASSIGN_OR_RETURN(
        const bool is_foreign,
        HasForeignOptionsFile(*options_.file_system, directory_));
    if (!is_foreign) return unread_;
  }
  const std::string saved = saved_.ExpiryOf(name);
  if (saved == "0") return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      directory_, ": column family ", Escape(name),
      " was last used with expire_after = ", saved,
      ", but is opened without it; to keep the expiry, pass expire_after again "
      "or set use_saved_options; to turn it off, open once with an infinite "
      "expire_after"));
}

void SettingsAtOpen::Record(ManifestState& manifest) const {
  std::vector<VersionEdit::Family>& families = manifest.families;
  if (families.empty() || families.front().id != 0) {
    families.emplace(families.begin());
  }
  for (VersionEdit::Family& family : families) {
    const ColumnFamilyOptions& its = FamilyOptionsOf(options_, family.name);
    family.settings = SettingsForManifest(family.id, its, options_);
    // From now on flushes and compactions may write operands of the present
    // operator, so its name replaces that of one that it is compatible with.
    if (!family.merge_operator.empty()) {
      family.merge_operator = its.merge_operator->Name();
    }
  }
}

void SettingsAtOpen::LogChanges(const RecoveredState& state) const {
  Logger& log = *options_.info_log;
  if (!unread_.ok()) {
    log.Log(LogLevel::kWarning,
            absl::StrCat("the options in the file are dropped: ",
                         PlainText(unread_)));
  }
  for (const auto& [id, source] : state.sources) {
    const std::string name = FamilyNameOf(*source);
    if (!saved_.Has(name) && (id != 0 || options_.use_saved_options)) {
      log.Log(LogLevel::kWarning, absl::StrCat("column family ", Escape(name),
                                               " has no saved options"));
    }
    for (const auto& change : saved_.ChangesIn(options_, name)) {
      log.Log(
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
