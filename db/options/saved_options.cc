#include "db/options/saved_options.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/options/family_options.h"
#include "db/options/option_field.h"
#include "db/options/option_values.h"
#include "db/options/saved_text.h"
#include "util/merge_operator.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

constexpr char kTopFamily[] = "default";
constexpr std::string_view kFilterOption = "compaction_filter_factory";
// Filters have no names. A family with this line had the same one as the
// default family.
constexpr char kSharesFilter[] = "shares_filter";

using SettingLines = std::map<std::string, std::string, std::less<>>;

// With those of `database`, unless that is null.
std::vector<OptionField> SettingsOf(ColumnFamilyOptions& family,
                                    DBOptions* database) {
  std::vector<OptionField> fields = FieldsOfFamily(family);
  std::erase_if(fields, [](const OptionField& field) {
    return field.name == "disable_auto_compactions" ||
           field.name == "block_cache_size" ||
           field.name == "write_buffer_size" ||
           field.name == "max_write_buffer_number";
  });
  if (database == nullptr) return fields;
  fields.push_back({"keep_wal_bytes", &database->keep_wal_bytes});
  fields.push_back({"max_space_bytes", &database->max_space_bytes});
  fields.push_back({"max_total_wal_size", &database->max_total_wal_size});
  return fields;
}

// The default value of each setting.
const SettingLines& DefaultSettings() {
  static const auto* const defaults = [] {
    Options unset;
    SettingLines lines;
    for (const OptionField& field : SettingsOf(unset, &unset)) {
      lines.emplace(field.name, field.Text());
    }
    return new SettingLines(std::move(lines));
  }();
  return *defaults;
}

const std::string& SettingIn(const SettingLines& lines, std::string_view name) {
  const auto line = lines.find(name);
  return (line != lines.end() ? line : DefaultSettings().find(name))->second;
}

bool IsDefaultSetting(std::string_view name, std::string_view value) {
  const auto line = DefaultSettings().find(name);
  return line != DefaultSettings().end() && line->second == value;
}

// False: the line is not NAME = VALUE.
bool AddSettingLine(std::string_view line, SettingLines& lines) {
  const size_t equals = line.find('=');
  if (equals == line.npos) return false;
  lines[std::string(WithoutBlanks(line.substr(0, equals)))] =
      WithoutBlanks(line.substr(equals + 1));
  return true;
}

bool NamesObject(std::string_view name) {
  return name == "comparator" || name == "merge_operator" ||
         name == kFilterOption;
}

// Nullopt: the line is not [family "NAME"].
std::optional<std::string> FamilyOfSection(std::string_view line) {
  constexpr std::string_view kStart = "[family ";
  if (!line.starts_with(kStart) || !line.ends_with(']')) return std::nullopt;
  line.remove_suffix(1);
  return ParseNameValue(line.substr(kStart.size()));
}

// Returns the default family's merge operator if it can stand in for the one
// with this name, or else the built-in one, or null.
std::shared_ptr<const MergeOperator> FindOperator(const Options& options,
                                                  std::string_view name) {
  const std::shared_ptr<const MergeOperator>& shared = options.merge_operator;
  return shared != nullptr && CanMerge(*shared, name)
             ? shared
             : FindStockMergeOperator(name);
}

}  // namespace

absl::StatusOr<SavedOptions> SavedOptions::Parse(std::string_view text) {
  SavedOptions saved;
  if (text.empty()) return saved;
  auto* section = &saved.lines_[kTopFamily];
  while (!text.empty()) {
    const std::string_view line = WithoutBlanks(TakeLine(text));
    if (line.empty() || line.starts_with('#')) continue;
    if (const std::optional<std::string> family = FamilyOfSection(line)) {
      section = &saved.lines_[*family];
      // An earlier section is of an earlier family with this name.
      if (*family != kTopFamily) section->clear();
    } else if (!AddSettingLine(line, *section)) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(line), "' is not NAME = VALUE"));
    }
  }
  // A section has only what differs from the lines before all sections.
  SettingLines& top = saved.lines_[kTopFamily];
  std::erase_if(top, [](const auto& line) {
    return !DefaultSettings().contains(line.first) ||
           IsDefaultSetting(line.first, line.second);
  });
  for (auto& [family, lines] : saved.lines_) {
    if (family == kTopFamily) continue;
    if (!lines.contains(kFilterOption)) lines[kSharesFilter] = "true";
    lines.insert(top.begin(), top.end());
  }
  return saved;
}

void SavedOptions::Adopt(const ManifestState& manifest) {
  for (const VersionEdit::Family& family : manifest.families) {
    if (!family.settings.has_value()) continue;
    lines_.try_emplace(kTopFamily);  // A checkpoint may have left it out.
    SettingLines& lines = lines_[family.id == 0 ? kTopFamily : family.name];
    lines.clear();
    for (std::string_view text = *family.settings; !text.empty();) {
      AddSettingLine(WithoutBlanks(TakeLine(text)), lines);
    }
  }
}

absl::Status SavedOptions::ApplyTo(Options& options,
                                   const StandIns* stand_ins) const {
  if (lines_.empty()) return absl::OkStatus();
  // First, because other families may share its objects.
  LISSOM_RETURN_IF_ERROR(
      ApplyToFamily(kTopFamily, options, options, &options, stand_ins));
  for (auto& [family, its] : options.column_families) {
    if (!Has(family)) continue;
    LISSOM_RETURN_IF_ERROR(
        ApplyToFamily(family, options, its, nullptr, stand_ins));
  }
  return absl::OkStatus();
}

absl::Status SavedOptions::AddUnlisted(Options& options,
                                       const StandIns* stand_ins) const {
  for (const auto& [family, section] : lines_) {
    if (family == kTopFamily) continue;
    const auto [added, is_new] = options.column_families.try_emplace(family);
    if (!is_new) continue;
    LISSOM_RETURN_IF_ERROR(
        ApplyToFamily(family, options, added->second, nullptr, stand_ins));
  }
  return absl::OkStatus();
}

absl::StatusOr<ColumnFamilyOptions> SavedOptions::OfUnlisted(
    const Options& options, const VersionEdit::Family& family) const {
  ColumnFamilyOptions its;
  if (Has(family.name)) {
    LISSOM_RETURN_IF_ERROR(
        ApplyToFamily(family.name, options, its, nullptr, nullptr));
    its.disable_auto_compactions =
        options.disable_auto_compactions && !options.use_saved_options;
  } else {
    its = OnlyTuningOf(static_cast<const ColumnFamilyOptions&>(options));
  }
  if (auto known = FindComparator(options, family.comparator)) {
    its.comparator = std::move(known);
  }
  if (!family.merge_operator.empty()) {
    its.merge_operator = FindOperator(options, family.merge_operator);
    its.expire_after = absl::ZeroDuration();
  }
  return its;
}

absl::Status SavedOptions::ApplyToFamily(const std::string& family,
                                         const Options& options,
                                         ColumnFamilyOptions& its,
                                         DBOptions* top,
                                         const StandIns* stand_ins) const {
  const SettingLines& lines = lines_.at(family);
  for (const OptionField& field : SettingsOf(its, top)) {
    const auto line = lines.find(field.name);
    if (line == lines.end() || !IsDefaultSetting(field.name, field.Text()))
      continue;
    const std::string& value = line->second;
    absl::Status status =
        field.Set(value, {.family = its, .database = options});
    if (status.ok()) continue;
    if (!NamesObject(field.name)) return status;
    if (field.name == kFilterOption) {
      if (!HasOwnFilter(family)) {
        its.compaction_filter_factory = options.compaction_filter_factory;
      } else if (stand_ins != nullptr) {
        its.compaction_filter_factory = stand_ins->filter();
      }
    } else if (field.name == "merge_operator") {
      // The operator may have a new name now.
      std::string name = ParseNameValue(value).value_or("");
      its.merge_operator = FindOperator(options, name);
      if (its.merge_operator == nullptr && stand_ins != nullptr) {
        its.merge_operator = stand_ins->merge_operator(std::move(name));
      }
    }
  }
  return absl::OkStatus();
}

std::vector<SavedOptions::Change> SavedOptions::ChangesIn(
    const Options& options, const std::string& family) const {
  std::vector<Change> changes;
  if (!Has(family)) return changes;
  DBOptions database = static_cast<const DBOptions&>(options);
  ColumnFamilyOptions its = FamilyOptionsOf(options, family);
  for (const OptionField& field :
       SettingsOf(its, family == kTopFamily ? &database : nullptr)) {
    const std::string& saved = SettingIn(lines_.at(family), field.name);
    std::string now = field.Text();
    if (saved == now) continue;
    changes.push_back(
        {.name = field.name, .saved = saved, .now = std::move(now)});
  }
  return changes;
}

bool SavedOptions::HasOwnFilter(const std::string& family) const {
  return Has(family) && !lines_.at(family).contains(kSharesFilter) &&
         SettingIn(lines_.at(family), kFilterOption) != "none";
}

std::string SavedOptions::ExpiryOf(const std::string& family) const {
  return Has(family) ? SettingIn(lines_.at(family), "expire_after") : "0";
}

bool ChangesResults(std::string_view name) {
  return NamesObject(name) || name == "expire_after";
}

ColumnFamilyOptions OnlyTuningOf(ColumnFamilyOptions family) {
  family.merge_operator = nullptr;
  family.compaction_filter_factory = nullptr;
  family.expire_after = absl::ZeroDuration();
  return family;
}

std::string SettingsText(ColumnFamilyOptions options, DBOptions* database) {
  std::string text;
  for (const OptionField& field : SettingsOf(options, database)) {
    const std::string value = field.Text();
    if (IsDefaultSetting(field.name, value)) continue;
    absl::StrAppend(&text, ToAbsl(field.name), " = ", value, "\n");
  }
  return text;
}

std::string SettingsForManifest(uint32_t id, const ColumnFamilyOptions& options,
                                const Options& database) {
  if (id == 0) {
    DBOptions limits = static_cast<const DBOptions&>(database);
    return SettingsText(options, &limits);
  }
  const auto& filter = options.compaction_filter_factory;
  return filter != nullptr && filter == database.compaction_filter_factory
             ? absl::StrCat(SettingsText(options), kSharesFilter, " = true\n")
             : SettingsText(options);
}

}  // namespace lissom
