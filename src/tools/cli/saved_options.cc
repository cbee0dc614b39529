#include "src/tools/cli/saved_options.h"

#include <memory>
#include <string_view>
#include <utility>

#include "db/open/options_io.h"
#include "db/options/family_options.h"
#include "db/options/saved_options.h"
#include "db/options/saved_text.h"
#include "lissom/compaction_filter.h"
#include "lissom/comparator.h"
#include "lissom/merge_operator.h"
#include "util/merge_operator.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

class AbsentFilter final : public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return nullptr;
  }
};

// A family with operands never gets it, because the manifest names the real
// one.
class AbsentOperator final : public MergeOperator {
 public:
  explicit AbsentOperator(std::string name) : name_(std::move(name)) {}
  bool FullMerge(const Input&, std::string*) const override { return false; }
  std::string_view Name() const override { return name_; }

 private:
  const std::string name_;
};

absl::StatusOr<Options> OptionsOf(const SavedOptions& saved) {
  const SavedOptions::StandIns stand_ins = {
      .filter = [] { return std::make_shared<AbsentFilter>(); },
      .merge_operator =
          [](std::string name) {
            return std::make_shared<AbsentOperator>(std::move(name));
          }};
  Options options;
  LISSOM_RETURN_IF_ERROR(saved.ApplyTo(options, &stand_ins));
  LISSOM_RETURN_IF_ERROR(saved.AddUnlisted(options, &stand_ins));
  LISSOM_RETURN_IF_ERROR(options.Validate());
  return options;
}

// The manifest's names take precedence, because saved settings may be older.
void UseBuiltInObjects(const VersionEdit::Family& family,
                       ColumnFamilyOptions& options) {
  options.comparator = family.comparator == ReverseBytewiseComparator()->Name()
                           ? ReverseBytewiseComparator()
                           : BytewiseComparator();
  if (family.merge_operator.empty()) return;
  options.merge_operator = FindStockMergeOperator(family.merge_operator);
  options.expire_after = absl::ZeroDuration();
}

// Returns the ids of the families with blob files that are not automatic.
std::set<uint32_t> FamiliesWithBlobFiles(const ManifestState& manifest) {
  std::set<uint32_t> ids;
  for (const VersionEdit::NewTable& entry : manifest.tables) {
    for (const BlobUse& use : entry.table.blob_files) {
      if (!use.file.is_automatic()) ids.insert(entry.table.family);
    }
  }
  return ids;
}

}  // namespace

std::vector<VersionEdit::Family> FamiliesOf(const ManifestState& manifest) {
  std::vector<VersionEdit::Family> families = {
      {.name = "default",
       .comparator = manifest.comparator,
       .merge_operator = MergeOperatorOf(manifest)}};
  for (const VersionEdit::Family& family : manifest.families) {
    if (family.id != 0) families.push_back(family);
  }
  return families;
}

StoredOptions ReadStoredOptions(FileSystem& files, const std::string& directory,
                                const ManifestState& manifest) {
  const absl::StatusOr<SavedOptions> saved =
      ReadSavedOptions(files, directory, manifest);
  const absl::StatusOr<Options> read =
      saved.ok() ? OptionsOf(*saved) : saved.status();
  const Options settings = read.value_or(Options());
  StoredOptions stored = {.options = settings, .error = read.status()};
  stored.options.column_families.clear();  // OPTIONS may list dropped ones.
  const std::set<uint32_t> with_blob_files = FamiliesWithBlobFiles(manifest);
  for (const VersionEdit::Family& family : FamiliesOf(manifest)) {
    ColumnFamilyOptions& its =
        family.id == 0 ? stored.options
                       : stored.options.column_families[family.name];
    if (read.ok() && saved->Has(family.name)) {
      its = FamilyOptionsOf(settings, family.name);
    } else {
      its = OnlyTuningOf(static_cast<const ColumnFamilyOptions&>(settings));
      its.min_blob_size = Options::kAutoBlobSize;
      if (with_blob_files.contains(family.id)) {
        its.min_blob_size = kGuessedBlobSize;
        stored.guessed_blob_sizes.insert(family.name);
      }
    }
    UseBuiltInObjects(family, its);
    stored.merge_operators[family.name] = family.merge_operator;
  }
  return stored;
}

bool HasSavedSettings(FileSystem& files, const std::string& directory) {
  const absl::StatusOr<SavedOptions> saved = ReadSavedOptions(files, directory);
  return saved.ok() && saved->Has("default") && OptionsOf(*saved).ok();
}

std::string DumpedSettings(ColumnFamilyOptions options) {
  options.comparator = BytewiseComparator();
  options.compaction_filter_factory = nullptr;
  if (auto& merges = options.merge_operator; merges != nullptr)
    merges = FindStockMergeOperator(merges->Name());
  const std::string text = SettingsText(std::move(options));
  // A dump does not say which release has written it, so it needs the mark.
  return FromOldText(text) == text ? text
                                   : std::string(kAutoMark) + "\n" + text;
}

absl::StatusOr<ColumnFamilyOptions> SettingsOfDump(const std::string& text) {
  LISSOM_ASSIGN_OR_RETURN(const Options options,
                          Options::FromText(FromOldText(text)));
  return static_cast<const ColumnFamilyOptions&>(options);
}

}  // namespace lissom::tools
