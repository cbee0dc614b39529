#include "src/rocksdb/options/translate_options.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/rocksdb/environment.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/options/option_words.h"
#include "src/rocksdb/options/options_text.h"
#include "src/rocksdb/resources/memory.h"
#include "src/rocksdb/timestamps/version_options.h"
#include "util/os/default_pool.h"
#include "util/os/processors.h"

namespace lissom::rocksdb_c {
namespace {

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;
constexpr size_t kGiB = 1024 * kMiB;
constexpr OptionsSettings kDefaults;
constexpr int kLevels = 7;

// For the options that RocksDB does not have.
bool IsVariableOn(const char* name, bool by_default) {
  const std::string text = ValueOfVariable(name);
  bool is_on = by_default;
  if (!text.empty() && !absl::SimpleAtob(text, &is_on)) {
    Reject(absl::StrCat(name, " cannot be '", text, "': give 0 or 1"));
  }
  return is_on;
}

Compression CompressionFor(int kind, const CompressionSettings& given) {
  if (kind == rocksdb_no_compression) return Compression::None();
  const size_t dictionary =
      given.dictionary_bytes <= 0
          ? 0
          : std::clamp(static_cast<size_t>(given.dictionary_bytes), kKiB,
                       256 * kKiB);
  // Programs choose these for the speed of their reads.
  const bool is_fast = kind == rocksdb_snappy_compression ||
                       kind == rocksdb_lz4_compression ||
                       kind == rocksdb_lz4hc_compression;
  if (is_fast && dictionary == 0) return Compression::Auto();
  const bool has_level = kind == rocksdb_zstd_compression &&
                         given.level != CompressionSettings().level;
  const int usual = is_fast ? -1 : 3;
  return Compression::Zstd(has_level ? std::clamp(given.level, -7, 22) : usual,
                           dictionary);
}

std::vector<Compression> CompressionOfLevels(const rocksdb_options_t& given,
                                             int base_level) {
  constexpr int kNotSet = 0xff;
  const int first = given.min_level_to_compress;
  const std::vector<int>& listed = given.compression_per_level;
  std::vector<Compression> levels;
  for (int level = 0; level < kLevels; ++level) {
    int kind = level < first ? rocksdb_no_compression : given.compression;
    if (!listed.empty()) {
      const int index = level == 0 ? 0 : std::max(level - base_level, 0) + 1;
      kind = listed[std::min(static_cast<size_t>(index), listed.size() - 1)];
    }
    const bool is_last = level == kLevels - 1;
    if (is_last && given.bottommost_compression != kNotSet) {
      kind = given.bottommost_compression;
    }
    levels.push_back(CompressionFor(kind, is_last && given.of_last_level.enabled
                                              ? given.of_last_level
                                              : given.of_all_levels));
  }
  while (levels.size() > 1 && levels.back() == levels[levels.size() - 2]) {
    levels.pop_back();
  }
  // The default means the same, but is no setting that a dump would carry.
  if (levels == std::vector{Compression::Auto()})
    levels = ColumnFamilyOptions().compression;
  return levels;
}

void TranslateTables(const rocksdb_options_t& given,
                     ColumnFamilyOptions& options) {
  options.block_size = std::clamp(given.table.block_size, size_t{512}, kMiB);
  options.compression = CompressionOfLevels(given, 1);
  if (given.table.filter != nullptr) {
    const double bits = given.table.filter->bits_per_key;
    options.filter_policy = bits >= 0.5
                                ? FilterPolicy::Bloom(std::clamp(bits, 1., 64.))
                                : FilterPolicy::None();
  }
  // As in RocksDB, filters have prefixes only if the program asks for both.
  const rocksdb_slicetransform_t* const prefixes = given.prefix_extractor.get();
  if (prefixes != nullptr && given.table.filter != nullptr &&
      given.order.compare == nullptr && prefixes->length <= kMiB) {
    options.prefix_extractor =
        PrefixExtractor::FixedLength(prefixes->length.value_or(0));
  }
  if (given.enable_blob_files != 0) {
    options.min_blob_size = std::clamp<uint64_t>(given.min_blob_size, 16, kGiB);
  } else if (TurnsBlobFilesOff(given)) {
    options.min_blob_size = 0;
  }
}

// Both of RocksDB's ages make compactions visit old tables.
absl::Duration AgeForCompaction(const rocksdb_options_t& given) {
  constexpr uint64_t kCentury = uint64_t{100} * 365 * 24 * 3600;
  uint64_t min_seconds = kCentury;
  // By default, RocksDB shows each value to a filter every 30 days.
  if ((given.filter.has_value() || given.filter_factory != nullptr) &&
      given.periodic_compaction_seconds > kCentury) {
    min_seconds = uint64_t{30} * 24 * 3600;
  }
  for (const uint64_t age : {given.ttl, given.periodic_compaction_seconds}) {
    if (age != 0) min_seconds = std::min(min_seconds, age);
  }
  return absl::Seconds(min_seconds == kCentury ? 0 : min_seconds);
}

void TranslateCompactions(const rocksdb_options_t& given,
                          ColumnFamilyOptions& options) {
  // RocksDB turns a trigger off with a negative number, and a limit with 0.
  const auto trigger = [](int tables, int min, int max) {
    return tables < 0 ? max : std::clamp(tables, min, max);
  };
  const auto limit = [](uint64_t bytes) {
    return bytes == 0 ? uint64_t{1} << 60 : bytes;
  };
  options.level0_file_num_compaction_trigger =
      trigger(given.level0_file_num_compaction_trigger, 1, 1000);
  options.level0_slowdown_writes_trigger =
      trigger(given.level0_slowdown_writes_trigger,
              options.level0_file_num_compaction_trigger, 10000);
  options.level0_stop_writes_trigger =
      trigger(given.level0_stop_writes_trigger,
              options.level0_file_num_compaction_trigger + 1, 10000);
  options.hard_pending_compaction_bytes_limit =
      limit(given.hard_pending_compaction_bytes_limit);
  options.soft_pending_compaction_bytes_limit =
      std::min(limit(given.soft_pending_compaction_bytes_limit),
               options.hard_pending_compaction_bytes_limit);
  options.target_file_size_base =
      std::clamp<uint64_t>(given.target_file_size_base, 16 * kKiB, 64 * kGiB);
  options.max_bytes_for_level_base = std::clamp<uint64_t>(
      given.max_bytes_for_level_base, 16 * kKiB, kGiB * kMiB);
  options.max_bytes_for_level_multiplier =
      std::clamp(given.max_bytes_for_level_multiplier, 2., 100.);
  // A program that chooses the shape of its tree gets it, as in RocksDB. One
  // whose tables must stay while it is idle does not want reads to replace
  // them.
  options.adaptive_compaction = IsVariableOn(
      kAdaptiveVariable, given.level0_file_num_compaction_trigger ==
                                 kDefaults.level0_file_num_compaction_trigger &&
                             given.max_bytes_for_level_multiplier ==
                                 kDefaults.max_bytes_for_level_multiplier &&
                             IsVariableOn(kIdleVariable, /*by_default=*/true));
  options.ttl = AgeForCompaction(given);
  if (given.ttl == 0) options.max_tombstone_age = absl::ZeroDuration();
  options.disable_auto_compactions = !CompactsAutomatically(given);
}

WalRecoveryMode RecoveryMode(int mode) {
  switch (mode) {
    // lissom skips no damaged record, so it reports the first one instead.
    case rocksdb_skip_any_corrupted_records_recovery:
    case rocksdb_tolerate_corrupted_tail_records_recovery:
      return WalRecoveryMode::kTornTailOnly;
    case rocksdb_absolute_consistency_recovery:
      return WalRecoveryMode::kAbsolute;
    case rocksdb_point_in_time_recovery:
      return WalRecoveryMode::kPointInTime;
    default:
      Refuse("wal_recovery_mode = " + std::to_string(mode));
  }
}

// ApplyWalTtl removes logs by their age, which files in memory do not have.
uint64_t KeptLogBytes(const rocksdb_options_t& given) {
  if (given.WAL_size_limit_MB != 0) {
    return std::min<uint64_t>(given.WAL_size_limit_MB, kGiB) * kMiB;
  }
  if (given.WAL_ttl_seconds == 0) return 0;
  return IsOfMachine(*given.files) ? kGiB * kMiB : kGiB;
}

// FIFO compaction deletes the oldest tables. It keeps them all only if it has
// no limit, and the default of `ttl` is a limit of 30 days.
void CheckCompactionStyle(const rocksdb_options_t& given) {
  constexpr uint64_t kNoLimit = kGiB * kMiB;
  if (given.compaction_style == rocksdb_level_compaction ||
      given.compaction_style == rocksdb_universal_compaction ||
      given.compaction_style == kNoCompactionStyle) {
    return;
  }
  const uint64_t limit = given.fifo.max_data_files_size != 0
                             ? given.fifo.max_data_files_size
                             : given.fifo.max_table_files_size;
  const auto is_set = [](uint64_t age) {
    return age != 0 && age < kDefaults.ttl;
  };
  if (given.compaction_style != rocksdb_fifo_compaction || limit < kNoLimit ||
      given.ttl == kDefaults.ttl || is_set(given.ttl) ||
      is_set(given.periodic_compaction_seconds)) {
    Refuse(
        "a compaction_style that is FIFO, with a limit on size or age. The "
        "default ttl of 30 days is such a limit");
  }
}

template <typename Struct, typename Table>
void AddIgnored(const Struct& settings, const Table& table,
                std::set<std::string>& names) {
  for (const auto& setting : table) {
    if (setting.use == Use::kIgnored && !setting.HasDefault(settings)) {
      names.insert(absl::StrCat(setting.name, ": ", setting.Text(settings)));
    }
  }
}

void AddIgnored(const rocksdb_options_t& given, std::set<std::string>& names) {
  AddIgnored(given, kOptionsSettings, names);
  AddIgnored(given.table, kBlockBasedOptionsSettings, names);
  for (const std::string_view call : given.ignored_calls) names.emplace(call);
  if (given.compaction_style == rocksdb_universal_compaction) {
    names.insert("compaction_style: universal");
  }
  if (given.compaction_style == rocksdb_fifo_compaction) {
    names.insert("compaction_style: FIFO, so old tables are never deleted");
  }
  if (given.wal_recovery_mode == rocksdb_skip_any_corrupted_records_recovery) {
    names.insert("wal_recovery_mode: a corrupt record is an error");
  }
}

void TranslateMessages(const rocksdb_options_t& given, DBOptions& options) {
  if (given.log_target.has_value()) {
    options.info_log = NewLogger(*given.log_target);
  }
  // RocksDB has one level below ours, and two above.
  options.info_log_level =
      static_cast<LogLevel>(std::clamp(given.info_log_level, 1, 3) - 1);
  // Its defaults, 1000 files of any size, would be no bound.
  const bool has_size = given.max_log_file_size != 0;
  if (has_size) options.max_log_file_size = given.max_log_file_size;
  if (has_size || given.keep_log_file_num != kDefaults.keep_log_file_num) {
    options.keep_log_file_num = static_cast<int>(
        std::clamp<size_t>(given.keep_log_file_num, 1, 1 << 30));
  }
}

// A single filter need not be thread-safe with RocksDB's default of two jobs.
int BackgroundJobsOf(const rocksdb_options_t& given,
                     std::span<const FamilyRequest> families) {
  const auto has_filter = [](const FamilyRequest& family) {
    return family.options->filter.has_value();
  };
  if (SetsThreads(given) || std::ranges::any_of(families, has_filter)) {
    const int64_t jobs = int64_t{given.max_background_compactions} +
                         std::max(given.max_background_flushes, 1);
    return static_cast<int>(std::clamp<int64_t>(
        std::max<int64_t>(jobs, given.max_background_jobs), 1, 256));
  }
  const std::string budget = ValueOfVariable(kMemoryVariable);
  return JobsWithin(
      budget.empty() ? AffordableBytes() : SizeOf({kMemoryVariable, budget}),
      DefaultBackgroundJobs(), DefaultBackgroundJobs());
}

}  // namespace

bool CompactsAutomatically(const rocksdb_options_t& given) {
  return given.disable_auto_compactions == 0 &&
         given.compaction_style != kNoCompactionStyle;
}

bool SetsThreads(const rocksdb_options_t& given) {
  return given.has_max_background_jobs ||
         given.max_background_compactions >= 0 ||
         given.max_background_flushes >= 0 || HasGivenCompactionThreads();
}

std::vector<CompressionStep> CompressionStepsOf(
    const rocksdb_options_t& given) {
  constexpr double kUnreachable = 1e18;
  std::vector<CompressionStep> steps = {
      {0, CompressionOfLevels(given, kLevels - 1)}};
  auto bytes = static_cast<double>(given.max_bytes_for_level_base);
  for (int base = kLevels - 2; base >= 1 && bytes < kUnreachable; --base) {
    std::vector<Compression> levels = CompressionOfLevels(given, base);
    if (levels != steps.back().compression) {
      steps.push_back({static_cast<uint64_t>(bytes) + 1, std::move(levels)});
    }
    bytes *= std::max(given.max_bytes_for_level_multiplier, 2.);
  }
  return steps;
}

ColumnFamilyOptions TranslateFamily(const FamilyRequest& family,
                                    const std::shared_ptr<Refusal>& refusal) {
  const rocksdb_options_t& given = *family.options;
  given.mark.Check();
  CheckCompactionStyle(given);
  ColumnFamilyOptions options;
  options.comparator =
      NewComparator(given.order, refusal, given.table.filter != nullptr);
  options.merge_operator = given.merge_operator;
  options.compaction_filter_factory = given.filter.has_value()
                                          ? NewFilterFactory(*given.filter)
                                          : given.filter_factory;
  options.write_buffer_size =
      std::clamp(given.write_buffer_size, kMinMemtableBytes, kMaxMemtableBytes);
  options.max_write_buffer_number =
      std::clamp(given.max_write_buffer_number, 2, kMaxMemtables);
  TranslateTables(given, options);
  TranslateCompactions(given, options);
  if (given.order.has_timestamps) TranslateTimestamps(family, options);
  return options;
}

Options TranslateDatabase(const rocksdb_options_t& given,
                          std::span<const FamilyRequest> families,
                          const std::shared_ptr<Refusal>& refusal) {
  given.mark.Check();
  Options options;
  for (const FamilyRequest& family : families) {
    ColumnFamilyOptions& its = family.name == "default"
                                   ? options
                                   : options.column_families[family.name];
    its = TranslateFamily(family, refusal);
  }
  options.create_if_missing = given.create_if_missing != 0;
  options.error_if_exists = given.error_if_exists != 0;
  options.begin_at_sequence_zero = true;
  options.compact_when_idle = IsVariableOn(kIdleVariable, /*by_default=*/true);
  options.map_wal = IsVariableOn(kMapWalVariable, /*by_default=*/false);
  options.wal_recovery_mode = RecoveryMode(given.wal_recovery_mode);
  options.keep_wal_bytes = KeptLogBytes(given);
  options.allow_fallocate = given.allow_fallocate != 0;
  options.wal_bytes_per_sync = given.wal_bytes_per_sync;
  options.use_direct_io_for_flush_and_compaction =
      given.use_direct_io_for_flush_and_compaction != 0;
  options.map_tables = given.allow_mmap_reads != 0;
  if (given.max_total_wal_size != 0) {
    options.max_total_wal_size =
        std::max<uint64_t>(given.max_total_wal_size, 64 * kKiB);
  }
  if (given.max_open_files >= 0) {
    options.max_open_files = std::clamp(given.max_open_files, 64, 1 << 30);
  }
  options.max_background_jobs = BackgroundJobsOf(given, families);
  if (given.has_max_subcompactions) {
    options.max_subcompactions =
        static_cast<int>(std::clamp(given.max_subcompactions, 1u, 64u));
  }
  options.file_system = given.files;
  options.rate_limiter = given.rate_limiter;
  TranslateMessages(given, options);
  if (given.statistics != nullptr &&
      given.statistics_level > rocksdb_statistics_level_except_timers) {
    options.statistics_level = StatisticsLevel::kAll;
  }
  return options;
}

std::vector<std::string> NotesOnOptions(
    const rocksdb_options_t& given, std::span<const FamilyRequest> families) {
  std::set<std::string> names;
  std::set<const rocksdb_options_t*> handles = {&given};
  for (const FamilyRequest& family : families) handles.insert(family.options);
  for (const rocksdb_options_t* handle : handles) AddIgnored(*handle, names);
  std::vector<std::string> lines;
  lines.reserve(names.size() + families.size());
  for (const std::string& name : names) {
    lines.push_back("This option of RocksDB is ignored: " + name);
  }
  // Several settings become this one. Its line ends as in RocksDB's LOG.
  for (const FamilyRequest& family : families) {
    const int64_t age = absl::ToInt64Seconds(AgeForCompaction(*family.options));
    if (age == 0 && family.options->ttl == kDefaults.ttl) continue;
    lines.push_back(
        "The family " + family.name +
        " compacts by age with Options.ttl: " + std::to_string(age));
  }
  return lines;
}

}  // namespace lissom::rocksdb_c
