// The functions that take options as text, such as "ttl=60;use_fsync=true", or
// from a database.
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/rocksdb/database.h"
#include "src/rocksdb/directories.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

using Assignment = std::pair<std::string, std::string>;

constexpr std::pair<const char*, int> kWords[] = {
    {"false", 0},
    {"true", 1},
    {"kNoCompression", rocksdb_no_compression},
    {"kSnappyCompression", rocksdb_snappy_compression},
    {"kZlibCompression", rocksdb_zlib_compression},
    {"kBZip2Compression", rocksdb_bz2_compression},
    {"kLZ4Compression", rocksdb_lz4_compression},
    {"kLZ4HCCompression", rocksdb_lz4hc_compression},
    {"kZSTD", rocksdb_zstd_compression},
    {"kDisableCompressionOption", 0xff},
    {"kCompactionStyleLevel", rocksdb_level_compaction},
    {"kCompactionStyleUniversal", rocksdb_universal_compaction},
    {"kCompactionStyleFIFO", rocksdb_fifo_compaction},
};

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

// Takes a word of kWords, or a number that may end with K, M, G or T.
template <typename Number>
Number NumberOf(const Assignment& assignment) {
  absl::string_view text = assignment.second;
  for (const auto& [word, value] : kWords) {
    if (text == word) return static_cast<Number>(value);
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

template <typename Struct, typename Table>
void AssignSetting(const Assignment& assignment, const Table& table,
                   Struct& settings) {
  for (const auto& setting : table) {
    if (assignment.first != setting.name) continue;
    const auto assign = [&](auto member) {
      using Number = std::remove_reference_t<decltype(settings.*member)>;
      settings.*member = NumberOf<Number>(assignment);
    };
    return std::visit(assign, setting.member);
  }
  Reject("lissom cannot take this option from a text: " + assignment.first);
}

void AssignTableOption(const Assignment& assignment,
                       rocksdb_block_based_table_options_t& table) {
  const auto& [name, value] = assignment;
  const std::vector<std::string> words = absl::StrSplit(value, ':');
  if (name == "block_cache") {
    table.cache = std::make_shared<Cache>(NumberOf<size_t>(assignment));
  } else if (name == "filter_policy" && words.size() >= 2) {
    table.filter.reset(
        FilterpolicyCreateBloom(NumberOf<double>({name, words[1]})));
  } else {
    AssignSetting(assignment, kBlockBasedOptionsSettings, table);
  }
}

void AssignOption(const Assignment& assignment, rocksdb_options_t& options) {
  const auto& [name, value] = assignment;
  absl::string_view length = value;
  if (name == "block_based_table_factory") {
    for (const Assignment& inner : Assignments(value)) {
      AssignTableOption(inner, options.table);
    }
  } else if (name == "compression_per_level") {
    options.compression_per_level.clear();
    for (const absl::string_view kind : absl::StrSplit(value, ':')) {
      options.compression_per_level.push_back(
          NumberOf<int>({name, std::string(kind)}));
    }
  } else if (name == "prefix_extractor" &&
             (absl::ConsumePrefix(&length, "fixed:") ||
              absl::ConsumePrefix(&length, "rocksdb.FixedPrefix."))) {
    OptionsSetPrefixExtractor(
        &options, SlicetransformCreateFixedPrefix(
                      NumberOf<size_t>({name, std::string(length)})));
  } else if (name == "merge_operator" && value == "uint64add") {
    OptionsSetUint64AddMergeOperator(&options);
  } else {
    AssignSetting(assignment, kOptionsSettings, options);
  }
}

// Returns the values for DB::SetOptions by their names.
std::map<std::string, std::string> ValuesOf(const rocksdb_t& handle,
                                            const rocksdb_options_t& given) {
  const FamilyRequest families[] = {{"default", &given}};
  Options options = TranslateDatabase(given, families, handle.refusal);
  LimitMemtables(handle.max_memtable_bytes, options);
  std::map<std::string, std::string> values;
  const std::string text = options.ToText();
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    values.insert(Assignment(absl::StrSplit(line, absl::MaxSplits(" = ", 1))));
  }
  return values;
}

}  // namespace

void GetOptionsFromString(const rocksdb_options_t* base, const char* text,
                          rocksdb_options_t* result) {
  rocksdb_options_t options = *base;
  for (const Assignment& assignment : Assignments(text)) {
    AssignOption(assignment, options);
  }
  *result = std::move(options);
}

void SetOptionsCf(rocksdb_t* handle, rocksdb_column_family_handle_t* named,
                  int count, const char* const* names,
                  const char* const* values) {
  if (count <= 0) Reject("there is no option to set");
  const Family& family = *handle->FamilyOf(named);
  const std::lock_guard lock(handle->options_mu);
  rocksdb_options_t& current =
      handle->changed_options.try_emplace(family.handle.id(), family.options)
          .first->second;
  rocksdb_options_t changed = current;
  for (int i = 0; i < count; ++i) AssignOption({names[i], values[i]}, changed);
  if (changed.prefix_extractor != current.prefix_extractor) {
    Refuse("a new prefix_extractor for an open database");
  }
  std::map<std::string, std::string> changes = ValuesOf(*handle, changed);
  for (const auto& [name, value] : ValuesOf(*handle, current)) {
    if (changes[name] == value) changes.erase(name);
  }
  if (changes.contains("write_buffer_size") ||
      changes.contains("max_write_buffer_number")) {
    // Only both together are known to fit the memory.
    auto all = ValuesOf(*handle, changed);
    changes.insert(all.extract("write_buffer_size"));
    changes.insert(all.extract("max_write_buffer_number"));
  }
  if (!changes.empty()) Check(handle->db->SetOptions(family.handle, changes));
  current = std::move(changed);
}

// The database has saved lissom's options, not these. So the result has the
// defaults. If a family needs a comparator or a merge operator, the program
// must add it, or it cannot open the database.
void LoadLatestOptions(const char* path, rocksdb_env_t* env, bool /*lenient*/,
                       rocksdb_cache_t* cache, rocksdb_options_t** database,
                       size_t* count, char*** names,
                       rocksdb_options_t*** families) {
  *database = nullptr;
  *count = 0;
  *names = nullptr;
  *families = nullptr;
  auto common = std::make_unique<rocksdb_options_t>();
  OptionsSetEnv(common.get(), env);
  BlockBasedOptionsSetBlockCache(&common->table, cache);
  common->may_lack_prefix_extractor = true;
  Options options;
  options.file_system = common->files;
  const auto stored = DB::ListColumnFamilies(options, path);
  CheckOpened(stored.status(), *common->files, path);
  std::vector<std::unique_ptr<rocksdb_options_t>> each(stored->size());
  for (auto& its : each) its = std::make_unique<rocksdb_options_t>(*common);
  *names = CopyTexts(*stored, count);
  *families = ReleaseAll(each, count);
  *database = common.release();
}

void LoadLatestOptionsDestroy(rocksdb_options_t* database, char** names,
                              rocksdb_options_t** families, size_t count) {
  delete database;
  if (names != nullptr) ListColumnFamiliesDestroy(names, count);
  for (size_t i = 0; i < count && families != nullptr; ++i) delete families[i];
  Free(families);
}

}  // namespace lissom::rocksdb_c
