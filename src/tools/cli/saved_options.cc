#include "src/tools/cli/saved_options.h"

#include <memory>
#include <utility>

#include "db/open/options_io.h"
#include "db/options/saved_options.h"
#include "lissom/compaction_filter.h"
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

}  // namespace

absl::StatusOr<std::optional<Options>> SavedSettings(
    FileSystem& files, const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const SavedOptions saved,
                          ReadSavedOptions(files, directory));
  std::optional<Options> options;
  if (!saved.Has("default")) return options;
  LISSOM_RETURN_IF_ERROR(saved.ApplyTo(
      options.emplace(), [] { return std::make_shared<AbsentFilter>(); }));
  LISSOM_RETURN_IF_ERROR(options->Validate());
  return options;
}

std::string DumpedSettings(ColumnFamilyOptions options) {
  options.comparator = BytewiseComparator();
  options.compaction_filter_factory = nullptr;
  return SettingsText(std::move(options));
}

absl::StatusOr<ColumnFamilyOptions> SettingsOfDump(const std::string& text) {
  LISSOM_ASSIGN_OR_RETURN(const Options options, Options::FromText(text));
  return static_cast<const ColumnFamilyOptions&>(options);
}

}  // namespace lissom::tools
