// SavedOptions are the settings in a text of Options::ToText. A setting is an
// option that belongs to the data, and not to the process that opens them: see
// DBOptions::use_saved_options. Unlike Options::FromText, this class accepts
// names of objects that only another program has, and options of newer
// releases.
//
// Threads: immutable.
#ifndef LISSOM_DB_OPTIONS_SAVED_OPTIONS_H_
#define LISSOM_DB_OPTIONS_SAVED_OPTIONS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/version_edit.h"
#include "lissom/options.h"

namespace lissom {

class SavedOptions {
 public:
  struct Change {
    std::string_view name;
    std::string saved;
    std::string now;
  };
  // Make objects in place of those that only another program has.
  struct StandIns {
    std::function<std::shared_ptr<CompactionFilterFactory>()> filter;
    std::function<std::shared_ptr<const MergeOperator>(std::string name)>
        merge_operator;
  };

  SavedOptions() = default;  // Nothing is saved.
  // kInvalidArgument: a line is malformed.
  static absl::StatusOr<SavedOptions> Parse(std::string_view text);

  // The default family has the name "default" in this class.
  bool Has(const std::string& family) const { return lines_.contains(family); }

  // Gives the saved value to each setting that is at its default, in the
  // default family and in those that `options` list. A setting stays as it is
  // if it names an object that `options` lack, unless `stand_ins` can make one.
  // kInvalidArgument, here and below: a saved value is malformed.
  absl::Status ApplyTo(Options& options,
                       const StandIns* stand_ins = nullptr) const;
  // Adds the saved families that `options` do not list, with their settings.
  absl::Status AddUnlisted(Options& options,
                           const StandIns* stand_ins = nullptr) const;

  // Returns the options of an existing family that `options` do not list. These
  // are its saved settings. If it has none, it is tuned like the default
  // family, but has no expiry and no compaction filter. The manifest's names of
  // the comparator and the merge operator take precedence, because the saved
  // ones may be older or missing.
  absl::StatusOr<ColumnFamilyOptions> OfUnlisted(
      const Options& options, const VersionEdit::Family& family) const;

  // The settings of a family in which `options` differ from the saved ones.
  // Those of the whole database count for the default family.
  std::vector<Change> ChangesIn(const Options& options,
                                const std::string& family) const;

  // Does any saved family give other results with `options` than it did?
  bool HasOtherResults(const Options& options) const;
  // Did the family have a compaction filter that it did not merely share with
  // the default family?
  bool HasOwnFilter(const std::string& family) const;
  // Returns the text of the family's saved expire_after, or "0".
  std::string ExpiryOf(const std::string& family) const;

 private:
  // Null: neither the family nor the default one has a line for the option.
  const std::string* Find(const std::string& family,
                          std::string_view name) const;
  // `top` is null except for the default family.
  absl::Status ApplyToFamily(const std::string& family, const Options& options,
                             ColumnFamilyOptions& its, DBOptions* top,
                             const StandIns* stand_ins) const;

  // The values by family and option.
  std::map<std::string, std::map<std::string, std::string, std::less<>>> lines_;
};

// Does the option of this name decide what reads return?
bool ChangesResults(std::string_view name);
// Would the family give other results if its saved settings were lost? The
// manifest has the name of its comparator in any case.
bool DependsOnSavedSettings(const ColumnFamilyOptions& family);
// Removes what makes that so.
ColumnFamilyOptions OnlyTuningOf(ColumnFamilyOptions family);

// The lines for those settings of one family that are not at their default.
std::string SettingsText(ColumnFamilyOptions options);

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_SAVED_OPTIONS_H_
