#include "src/tools/cli/saved_options.h"

#include <memory>
#include <string_view>
#include <utility>

#include "db/open/options_io.h"
#include "db/options/saved_options.h"
#include "db/options/saved_text.h"
#include "lissom/compaction_filter.h"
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

}  // namespace

absl::StatusOr<std::optional<Options>> SavedSettings(
    FileSystem& files, const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const SavedOptions saved,
                          ReadSavedOptions(files, directory));
  std::optional<Options> options;
  if (!saved.Has("default")) return options;
  const SavedOptions::StandIns stand_ins = {
      .filter = [] { return std::make_shared<AbsentFilter>(); },
      .merge_operator =
          [](std::string name) {
            return std::make_shared<AbsentOperator>(std::move(name));
          }};
  LISSOM_RETURN_IF_ERROR(saved.ApplyTo(options.emplace(), &stand_ins));
  LISSOM_RETURN_IF_ERROR(saved.AddUnlisted(*options, &stand_ins));
  LISSOM_RETURN_IF_ERROR(options->Validate());
  return options;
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
