#include "src/rocksdb/options/options_text.h"

#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <type_traits>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/rocksdb/options/option_words.h"
#include "src/rocksdb/options/stock_operators.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

constexpr const char* kReverseOrder = "rocksdb.ReverseBytewiseComparator";

// Splits at each semicolon that is not in braces, and removes the outer braces.
std::vector<Assignment> Assignments(const std::string& text) {
  std::vector<Assignment> assignments;
  std::string part;
  int depth = 0;
  for (const char c : text + ";") {
    if (c == '}') --depth;
    const bool is_outer = depth == 0;
    if (c == '{') ++depth;
    if (!is_outer || (c != ';' && c != '{' && c != '}')) part += c;
    if (!is_outer || c != ';') continue;
    Assignment both = absl::StrSplit(part, absl::MaxSplits('=', 1));
    absl::StripAsciiWhitespace(&both.first);
    absl::StripAsciiWhitespace(&both.second);
    if (both != Assignment()) assignments.push_back(std::move(both));
    part.clear();
  }
  if (depth != 0) Reject("the braces of the options do not match");
  return assignments;
}

// Returns the fields of a value, which may be in braces.
std::vector<Assignment> FieldsOf(const std::string& value) {
  const bool has_braces = value.starts_with('{') && value.ends_with('}') &&
                          Assignments(value).size() == 1;
  return Assignments(has_braces ? value.substr(1, value.size() - 2) : value);
}

// An object is given by its id alone, or by fields with one that is its id.
// Returns an empty text if the value says that there is no object.
std::string IdOf(const std::string& value) {
  std::string id = value;
  if (absl::StrContains(value, '=')) {
    for (const Assignment& field : FieldsOf(value)) {
      if (field.first == "id") id = field.second;
    }
  }
  return id == "nullptr" || id == "null" ? "" : id;
}

// Takes a word of RocksDB, or a number that may end with K, M, G or T.
template <typename Number>
Number NumberOf(const Assignment& assignment) {
  absl::string_view text = assignment.second;
  if (const std::optional<int> value = ValueOfWord(assignment.second)) {
    return static_cast<Number>(*value);
  }
  if constexpr (std::is_floating_point_v<Number>) {
    double value = 0;
    if (absl::SimpleAtod(text, &value)) return value;
  } else {
    const size_t unit = std::string_view("KMGT").find(
        text.empty() ? ' ' : absl::ascii_toupper(text.back()));
    const size_t shift = unit == std::string_view::npos ? 0 : 10 * (unit + 1);
    text.remove_suffix(shift == 0 ? 0 : 1);
    std::conditional_t<std::is_signed_v<Number>, int64_t, uint64_t> digits = 0;
    Number value = 0;
    if (absl::SimpleAtoi(text, &digits) &&
        !__builtin_mul_overflow(digits, int64_t{1} << shift, &value)) {
      return value;
    }
  }
  Reject(assignment.first + " cannot be '" + assignment.second + "'");
}

// An option that is no setting of `table` must be one that only tunes.
template <typename Struct, typename Table>
void AssignSetting(const std::string& prefix, const Assignment& assignment,
                   const Table& table, Struct& settings,
                   rocksdb_options_t& options) {
  const std::string_view name = SettingNameOf(assignment.first);
  for (const auto& setting : table) {
    if (name != setting.name) continue;
    const auto assign = [&](auto member) {
      using Number = std::remove_reference_t<decltype(settings.*member)>;
      settings.*member = NumberOf<Number>(assignment);
    };
    return std::visit(assign, setting.member);
  }
  const std::string_view known = FindTuningOption(name);
  if (known.empty()) {
    Reject("lissom does not accept this option in an options string: " +
           assignment.first);
  }
  options.ignored_calls.insert(known);
  options.tuning_values[prefix + assignment.first] = assignment.second;
}

void AssignTableOption(const Assignment& assignment,
                       rocksdb_options_t& options) {
  rocksdb_block_based_table_options_t& table = options.table;
  const auto& [name, value] = assignment;
  const std::string id = IdOf(value);
  const std::vector<std::string> words = absl::StrSplit(id, ':');
  if (name == "block_cache" && id.empty()) {
    table.cache.reset();
  } else if (name == "block_cache") {
    std::string capacity = value;
    for (const Assignment& field : FieldsOf(value)) {
      if (field.first == "capacity") capacity = field.second;
    }
    table.cache = std::make_shared<Cache>(SizeOf({name, capacity}));
  } else if (name == "filter_policy" && words.size() >= 2) {
    table.filter.reset(
        FilterpolicyCreateBloom(NumberOf<double>({name, words[1]})));
  } else if (name == "filter_policy" && id.empty()) {
    table.filter.reset();
  } else if (name == "filter_policy") {
    options.ignored_calls.insert("filter_policy");  // It gives no size.
  } else if (name != "id") {
    AssignSetting("table_factory.", assignment, kBlockBasedOptionsSettings,
                  table, options);
  }
}

// The value has named fields, or only their values with colons between them.
// Returns those that `settings` lacks.
std::vector<Assignment> AssignCompression(const std::string& value,
                                          CompressionSettings& settings) {
  constexpr const char* kOrder[] = {"window_bits", "level", "strategy",
                                    "max_dict_bytes", "zstd_max_train_bytes"};
  std::vector<Assignment> fields;
  if (absl::StrContains(value, '=')) {
    fields = FieldsOf(value);
  } else {
    for (const absl::string_view number : absl::StrSplit(value, ':')) {
      if (fields.size() < std::size(kOrder)) {
        fields.emplace_back(kOrder[fields.size()], number);
      } else if (number == "true" || number == "false") {
        fields.emplace_back("enabled", number);
        break;
      }
    }
  }
  std::vector<Assignment> others;
  for (const Assignment& field : fields) {
    if (field.first == "level") {
      settings.level = NumberOf<int>(field);
    } else if (field.first == "max_dict_bytes") {
      settings.dictionary_bytes = NumberOf<int>(field);
    } else if (field.first == "enabled") {
      settings.enabled = field.second == "true" || field.second == "1";
    } else {
      others.push_back(field);
    }
  }
  return others;
}

void AddCompression(const std::string& name,
                    const CompressionSettings& settings,
                    std::vector<Assignment>& all) {
  if (settings.level != CompressionSettings().level) {
    all.emplace_back(name + ".level", TextOfNumber(settings.level));
  }
  if (settings.dictionary_bytes != 0) {
    all.emplace_back(name + ".max_dict_bytes",
                     TextOfNumber(settings.dictionary_bytes));
  }
  if (settings.enabled) all.emplace_back(name + ".enabled", "true");
}

void AssignFifoOption(const Assignment& field, rocksdb_options_t& options) {
  if (field.first == "ttl") return AssignOption(field, options);
  if (field.second.empty() && absl::ascii_isdigit(field.first[0])) {
    options.fifo.max_table_files_size =
        SizeOf({"compaction_options_fifo", field.first});
    return;
  }
  AssignSetting("compaction_options_fifo.", field,
                kFifoCompactionOptionsSettings, options.fifo, options);
}

// False: `id` is not that of a built-in extractor.
bool AssignPrefixExtractor(absl::string_view id, rocksdb_options_t& options) {
  const bool is_capped = absl::ConsumePrefix(&id, "capped:") ||
                         absl::ConsumePrefix(&id, "rocksdb.CappedPrefix.");
  rocksdb_slicetransform_t* extractor = nullptr;
  if (is_capped || absl::ConsumePrefix(&id, "fixed:") ||
      absl::ConsumePrefix(&id, "rocksdb.FixedPrefix.")) {
    extractor = SlicetransformCreateFixedPrefix(
        SizeOf({"prefix_extractor", std::string(id)}));
    extractor->is_capped = is_capped;
  } else if (id == "noop" || id == "rocksdb.Noop") {
    extractor = SlicetransformCreateNoop();
  } else if (!id.empty()) {
    return false;
  }
  OptionsSetPrefixExtractor(&options, extractor);
  return true;
}

// False: `name` is not an object that options may lack.
bool RemoveObject(const std::string& name, rocksdb_options_t& options) {
  if (name == "merge_operator") {
    options.merge_operator.reset();
  } else if (name == "compaction_filter") {
    options.filter.reset();
  } else if (name == "compaction_filter_factory") {
    options.filter_factory.reset();
  } else {
    return name == "wal_filter" || name == "listeners" ||
           name == "statistics" || name == "env";
  }
  return true;
}

// Assigns a built-in object, or none. False: `assignment` is something else.
bool AssignObject(const Assignment& assignment, rocksdb_options_t& options) {
  const std::string& name = assignment.first;
  const std::string id = IdOf(assignment.second);
  if (name == "prefix_extractor") return AssignPrefixExtractor(id, options);
  if (id.empty()) return RemoveObject(name, options);
  if (name == "merge_operator") {
    std::string delimiter = ",";
    for (const Assignment& field : FieldsOf(assignment.second)) {
      if (field.first == "delimiter") delimiter = field.second;
    }
    auto found = FindStockOperator(id, delimiter);
    if (found == nullptr) return false;
    options.merge_operator = std::move(found);
  } else if (name == "comparator" &&
             (id == Order().name || id == kReverseOrder)) {
    options.order = {.name = id};
  } else {
    return name == "table_factory" && id == "BlockBasedTable";
  }
  return true;
}

template <typename Struct, typename Table>
void AddSettings(const std::string& prefix, const Struct& settings,
                 const Table& table, std::vector<Assignment>& assignments) {
  for (const auto& setting : table) {
    if (setting.HasDefault(settings)) continue;
    assignments.emplace_back(prefix + setting.name, setting.Text(settings));
  }
}

void AddObjects(const rocksdb_options_t& options,
                std::vector<Assignment>& all) {
  if (options.table.filter != nullptr) {
    all.emplace_back(
        "table_factory.filter_policy",
        "bloomfilter:" + TextOfNumber(options.table.filter->bits_per_key));
  }
  const rocksdb_slicetransform_t* const prefixes =
      options.prefix_extractor.get();
  if (prefixes != nullptr && prefixes->transform == nullptr) {
    const char* const kind = prefixes->is_capped ? "capped:" : "fixed:";
    all.emplace_back("prefix_extractor",
                     prefixes->length.has_value()
                         ? kind + TextOfNumber(*prefixes->length)
                         : "noop");
  }
  if (options.merge_operator != nullptr) {
    const std::string id = IdOfStockOperator(*options.merge_operator);
    if (!id.empty()) all.emplace_back("merge_operator", id);
  }
  if (options.order.name == kReverseOrder) {
    all.emplace_back("comparator", kReverseOrder);
  }
}

}  // namespace

std::vector<Assignment> SplitOptions(const std::string& text) {
  return FieldsOf(text);
}

size_t SizeOf(const Assignment& assignment) {
  return NumberOf<size_t>(assignment);
}

void AssignOption(const Assignment& assignment, rocksdb_options_t& options) {
  const auto& [name, value] = assignment;
  if (const size_t dot = name.find('.'); dot != std::string::npos) {
    // Only the fields of an inner struct need their braces again.
    const std::string field = name.substr(dot + 1);
    const bool is_struct = value.find('=') < value.find_first_of(";{");
    AssignOption({name.substr(0, dot),
                  field + "=" + (is_struct ? "{" + value + "}" : value)},
                 options);
  } else if (name == "block_based_table_factory" ||
             (name == "table_factory" && absl::StrContains(value, '='))) {
    for (const Assignment& field : FieldsOf(value)) {
      AssignTableOption(field, options);
    }
  } else if (name == "compaction_options_fifo") {
    for (const Assignment& field : FieldsOf(value)) {
      AssignFifoOption(field, options);
    }
  } else if (name == "compression_opts") {
    for (const auto& [field, its] :
         AssignCompression(value, options.of_all_levels)) {
      AssignOption({"compression_options_" + field, its}, options);
    }
  } else if (name == "bottommost_compression_opts") {
    AssignCompression(value, options.of_last_level);  // The others only tune.
  } else if (name == "compression_per_level") {
    options.compression_per_level.clear();
    for (const absl::string_view kind :
         absl::StrSplit(value, ':', absl::SkipEmpty())) {
      options.compression_per_level.push_back(
          NumberOf<int>({name, std::string(kind)}));
    }
  } else if (name == "disallow_memtable_writes") {
    if (NumberOf<int>(assignment) != 0) Refuse(name);
  } else if (name == "db_log_dir") {
    options.log_directory = value;
  } else if (!AssignObject(assignment, options)) {
    AssignSetting("", assignment, kOptionsSettings, options, options);
    if (name == "max_background_jobs") options.has_max_background_jobs = true;
    if (name == "max_subcompactions") options.has_max_subcompactions = true;
    if (name == "enable_blob_files") options.has_enable_blob_files = true;
    if (name == "min_blob_size") options.has_min_blob_size = true;
  }
}

std::vector<Assignment> AssignmentsOf(const rocksdb_options_t& options) {
  std::vector<Assignment> all;
  AddSettings("", options, kOptionsSettings, all);
  // AddSettings leaves out defaults, but these would then be derived.
  if (options.has_max_background_jobs && options.max_background_jobs == 2)
    all.emplace_back("max_background_jobs", "2");
  if (options.has_max_subcompactions && options.max_subcompactions == 1)
    all.emplace_back("max_subcompactions", "1");
  if (TurnsBlobFilesOff(options)) all.emplace_back("enable_blob_files", "0");
  AddSettings("table_factory.", options.table, kBlockBasedOptionsSettings, all);
  AddSettings("compaction_options_fifo.", options.fifo,
              kFifoCompactionOptionsSettings, all);
  AddObjects(options, all);
  if (!options.compression_per_level.empty()) {
    all.emplace_back("compression_per_level",
                     absl::StrJoin(options.compression_per_level, ":"));
  }
  AddCompression("compression_opts", options.of_all_levels, all);
  AddCompression("bottommost_compression_opts", options.of_last_level, all);
  if (!options.log_directory.empty()) {
    all.emplace_back("db_log_dir", options.log_directory);
  }
  if (options.saves_tuning_values) {
    all.insert(all.end(), options.tuning_values.begin(),
               options.tuning_values.end());
  }
  return all;
}

void GetOptionsFromString(const rocksdb_options_t* base, const char* text,
                          rocksdb_options_t* result) {
  rocksdb_options_t options = *base;
  for (const Assignment& assignment : FieldsOf(text)) {
    AssignOption(assignment, options);
  }
  *result = std::move(options);
}

}  // namespace lissom::rocksdb_c
