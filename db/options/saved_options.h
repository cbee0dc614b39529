// SavedOptions are the settings of all column families of a database. A setting
// is an option that belongs to the data, and not to the process that opens it:
// see DBOptions::use_saved_options. Unlike Options::FromText, this class
// accepts names of objects that only another program has, and options of newer
// releases.
//
// The manifest has the settings of each family as lines of `name = value`,
// without those that are at their default. The edit that creates a family has
// them too, so no crash separates a family from its settings. The file OPTIONS
// counts only for families for which the manifest has none.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_OPTIONS_SAVED_OPTIONS_H_
#define LISSOM_DB_OPTIONS_SAVED_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/manifest.h"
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
  // Reads a text of Options::ToText. kInvalidArgument: a line is malformed.
  static absl::StatusOr<SavedOptions> Parse(std::string_view text);
  // Takes over the settings of each family for which the manifest has them.
  void Adopt(const ManifestState& manifest);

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

  // Did the family have a compaction filter that it did not merely share with
  // the default family?
  bool HasOwnFilter(const std::string& family) const;
  // Returns the text of the family's saved expire_after, or "0".
  std::string ExpiryOf(const std::string& family) const;

 private:
  // `top` is null except for the default family.
  absl::Status ApplyToFamily(const std::string& family, const Options& options,
                             ColumnFamilyOptions& its, DBOptions* top,
                             const StandIns* stand_ins) const;

  // The values by family and option. An option without one is at its default.
  std::map<std::string, std::map<std::string, std::string, std::less<>>> lines_;
};

// Does the option of this name decide what reads return?
bool ChangesResults(std::string_view name);
// Removes the merge operator, the compaction filter and the expiry.
ColumnFamilyOptions OnlyTuningOf(ColumnFamilyOptions family);

// The lines for those settings of one family that are not at their default.
// With a `database`, they include the settings of the whole database.
std::string SettingsText(ColumnFamilyOptions options,
                         DBOptions* database = nullptr);
// Returns VersionEdit::Family::settings for the family with this id and these
// options, which belongs to a database with the options `database`.
std::string SettingsForManifest(uint32_t id, const ColumnFamilyOptions& options,
                                const Options& database);

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_SAVED_OPTIONS_H_
