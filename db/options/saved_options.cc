#include "db/options/saved_options.h"

#include <algorithm>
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
    const size_t equals = line.find('=');
    if (const std::optional<std::string> family = FamilyOfSection(line)) {
      section = &saved.lines_[*family];
      // An earlier section is of an earlier family with this name.
      if (*family != kTopFamily) section->clear();
    } else if (equals != line.npos) {
      (*section)[std::string(WithoutBlanks(line.substr(0, equals)))] =
          WithoutBlanks(line.substr(equals + 1));
    } else {
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(line), "' is not NAME = VALUE"));
    }
  }
  return saved;
}

const std::string* SavedOptions::Find(const std::string& family,
                                      std::string_view name) const {
  for (const auto* section : {&lines_.at(family), &lines_.at(kTopFamily)}) {
    const auto line = section->find(name);
    if (line != section->end()) return &line->second;
  }
  return nullptr;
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
  Options unset;
  const std::vector<OptionField> defaults = SettingsOf(unset, &unset);
  const std::vector<OptionField> fields = SettingsOf(its, top);
  for (size_t i = 0; i < fields.size(); ++i) {
    const OptionField& field = fields[i];
    const std::string* const value = Find(family, field.name);
    if (value == nullptr || field.Text() != defaults[i].Text()) continue;
    absl::Status status =
        field.Set(*value, {.family = its, .database = options});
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
      std::string name = ParseNameValue(*value).value_or("");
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
    const std::string* const saved = Find(family, field.name);
    std::string now = field.Text();
    if (saved == nullptr || *saved == now) continue;
    changes.push_back(
        {.name = field.name, .saved = *saved, .now = std::move(now)});
  }
  return changes;
}

bool SavedOptions::HasOtherResults(const Options& options) const {
  return std::ranges::any_of(lines_, [&](const auto& section) {
    return std::ranges::any_of(ChangesIn(options, section.first),
                               ChangesResults, &Change::name);
  });
}

// Filters have no names. A family without a line of its own had the same object
// as the default family.
bool SavedOptions::HasOwnFilter(const std::string& family) const {
  if (!Has(family)) return false;
  const auto& section = lines_.at(family);
  const auto line = section.find(kFilterOption);
  return line != section.end() && line->second != "none";
}

std::string SavedOptions::ExpiryOf(const std::string& family) const {
  const std::string* const value =
      Has(family) ? Find(family, "expire_after") : nullptr;
  return value == nullptr ? "0" : *value;
}

bool ChangesResults(std::string_view name) {
  return NamesObject(name) || name == "expire_after";
}

bool DependsOnSavedSettings(const ColumnFamilyOptions& family) {
  return family.merge_operator != nullptr ||
         family.compaction_filter_factory != nullptr ||
         family.expire_after != absl::ZeroDuration();
}

ColumnFamilyOptions OnlyTuningOf(ColumnFamilyOptions family) {
  family.merge_operator = nullptr;
  family.compaction_filter_factory = nullptr;
  family.expire_after = absl::ZeroDuration();
  return family;
}

std::string SettingsText(ColumnFamilyOptions options) {
  ColumnFamilyOptions unset;
  const std::vector<OptionField> defaults = SettingsOf(unset, nullptr);
  const std::vector<OptionField> fields = SettingsOf(options, nullptr);
  std::string text;
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::string value = fields[i].Text();
    if (value == defaults[i].Text()) continue;
    absl::StrAppend(&text, ToAbsl(fields[i].name), " = ", value, "\n");
  }
  return text;
}

}  // namespace lissom
