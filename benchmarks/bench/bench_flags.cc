#include "benchmarks/bench/bench_flags.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "benchmarks/bench/db_bench_names.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

constexpr uint64_t kMaxCount = uint64_t{1} << 40;
constexpr uint64_t kMaxBytes = uint64_t{1} << 46;
constexpr uint64_t kMaxSeconds = uint64_t{366} * 24 * 3600;
constexpr uint64_t kMaxFiles = uint64_t{1} << 30;

std::vector<Flag> WorkFlags(Flags& f) {
  Settings& run = f.run;
  return {
      {"benchmarks", &f.benchmarks, 1, 0,
       "comma-separated workloads, run in this order; NAME[X5-W2]: 5 times, "
       "after 2 to warm up"},
      {"db", &f.db, 1, 0, "the database's directory"},
      {"use_existing_db", &f.use_existing_db, 0, 1,
       "use the existing database in --db; workloads that recreate it are "
       "skipped"},
      {"num", &run.num, 1, kMaxCount, "keys, and operations of each thread"},
      {"reads", &run.reads, 0, kMaxCount,
       "operations of a reading thread; -1: num"},
      {"writes", &run.writes, 0, kMaxCount,
       "operations of a writing thread; -1: num"},
      {"deletes", &run.deletes, 0, kMaxCount,
       "operations of a deleting thread; -1: num"},
      {"duration", &run.duration, 0, kMaxSeconds,
       "seconds that workloads with random keys take, instead of a count; 0: "
       "the count"},
      {"ops_between_duration_checks", &run.ops_between_duration_checks, 1,
       kMaxCount, "operations between checks of the clock"},
      {"threads", &f.threads, 1, 256,
       "threads that run the workload concurrently"},
      {"seed", &f.seed, 0, UINT64_MAX,
       "random seed of keys and values; 0: a new seed each time"},
      {"key_size", &run.key_size, 8, 1 << 20, "bytes, at least 8"},
      {"value_size", &run.value_size, 0, uint64_t{1} << 30, "bytes"},
      {"compression_ratio", &run.compression_ratio, 0, 1,
       "compressed size of a value as a fraction of its size"},
      {"batch_size", &run.batch_size, 1, 1 << 20,
       "changes per write, or keys per MultiGet"},
      {"seek_nexts", &run.seek_nexts, 0, kMaxCount,
       "moves after each seek of seekrandom"},
      {"reverse_iterator", &run.reverse_iterator, 0, 1,
       "those moves go backwards"},
      {"readwritepercent", &run.readwritepercent, 0, 100,
       "percentage of reads in readrandomwriterandom"},
      {"transaction_db", &run.transaction_db, 0, 1,
       "randomtransaction uses locks"},
      {"optimistic_transaction_db", &run.optimistic_transaction_db, 0, 1,
       "randomtransaction uses optimistic transactions"},
      {"transaction_sets", &run.transaction_sets, 1, 9999,
       "keys that each transaction of randomtransaction changes"},
      {"benchmark_write_rate_limit", &run.write_rate_limit, 0, kMaxBytes,
       "bytes of keys and values per second that all threads write; 0: no "
       "limit"},
      {"benchmark_read_rate_limit", &run.read_rate_limit, 0, kMaxCount,
       "operations per second that all threads read; 0: no limit"},
      {"sync", &run.sync, 0, 1, "make every write durable"},
      {"disable_wal", &f.disable_wal, 0, 1, "write without the WAL"},
      {"verify_checksum", &f.verify_checksum, 0, 1,
       "verify blocks that are read"},
  };
}

std::vector<Flag> DatabaseFlags(Flags& f) {
  return {
      {"memory_budget", &f.memory_budget, 4 << 20, kMaxBytes,
       "memory budget that all sizes derive from; -1: set each size "
       "separately"},
      {"write_buffer_size", &f.write_buffer_size, 0, kMaxBytes,
       "bytes of a memtable; -1: 64 MiB, or derived from --memory_budget"},
      {"max_write_buffer_number", &f.max_write_buffer_number, 2, 64,
       "memtables, the active one included; -1: 2"},
      {"memtablerep", &f.memtablerep, 0, 0,
       "how a memtable finds a key; vector means tree",
       "tree|skip_list|vector"},
      {"cache_size", &f.cache_size, 0, kMaxBytes,
       "bytes of the block cache; -1: none, as in db_bench; unset: 256 MiB, or "
       "what the budget leaves",
       "",
       /*minus_one=*/0},
      {"max_background_jobs", &f.max_background_jobs, 1, 256,
       "flushes and compactions at once"},
      {"max_background_flushes", &f.max_background_flushes, 0, 128,
       "with the next flag, replaces --max_background_jobs by their sum"},
      {"max_background_compactions", &f.max_background_compactions, 0, 128,
       "with the previous flag, replaces --max_background_jobs by their sum"},
      {"subcompactions", &f.subcompactions, 1, 64,
       "pieces of a large compaction that are merged in parallel"},
      {"block_size", &f.block_size, 512, 1 << 20,
       "bytes of a table's data block"},
      {"bloom_bits", &f.bloom_bits, 0, 64,
       "filter bits per key; 0 or -1: no filter, as in db_bench; unset: 10", "",
       /*minus_one=*/0},
      {"compression_type", &f.compression_type, 0, 0,
       "compression of all levels; default: auto, or zstd if a level or "
       "dictionary is given; frames: the same without packed values; snappy, "
       "lz4 and lz4hc mean default; zlib, bzip2 and xpress mean zstd at level "
       "3",
       "none|zstd|default|frames|snappy|lz4|lz4hc|zlib|bzip2|xpress"},
      {"compression_level", &f.compression_level, 0, Flags::kUsualLevel,
       "zstd level; 32767: -1, the fastest that is used"},
      {"min_level_to_compress", &f.min_level_to_compress, 0, 6,
       "levels above it are not compressed; -1: all are"},
      {"compression_max_dict_bytes", &f.compression_max_dict_bytes, 0,
       256 << 10, "size of a table's zstd dictionary"},
      {"ttl_seconds", &f.ttl_seconds, 0, UINT64_MAX,
       "entries older than this are compacted into the last level; 0: never"},
      {"target_file_size_base", &f.target_file_size_base, 0, kMaxBytes,
       "bytes of a table"},
      {"max_bytes_for_level_base", &f.max_bytes_for_level_base, 0, kMaxBytes,
       "bytes of the first level below 0"},
      {"max_bytes_for_level_multiplier", &f.max_bytes_for_level_multiplier, 1,
       1000, "how much larger the next level is"},
      {"level0_file_num_compaction_trigger",
       &f.level0_file_num_compaction_trigger, 0, kMaxFiles,
       "tables of level 0 that start a compaction"},
      {"level0_slowdown_writes_trigger", &f.level0_slowdown_writes_trigger, 0,
       kMaxFiles, "tables of level 0 at which writes are slowed down"},
      {"level0_stop_writes_trigger", &f.level0_stop_writes_trigger, 0,
       kMaxFiles, "tables of level 0 at which writes wait"},
      {"soft_pending_compaction_bytes_limit",
       &f.soft_pending_compaction_bytes_limit, 0, UINT64_MAX,
       "bytes yet to compact at which writes are slowed down; 0: no limit"},
      {"hard_pending_compaction_bytes_limit",
       &f.hard_pending_compaction_bytes_limit, 0, UINT64_MAX,
       "bytes yet to compact at which writes wait; 0: no limit"},
      {"disable_auto_compactions", &f.disable_auto_compactions, 0, 1,
       "compact only when a workload asks for it"},
      {"merge_operator", &f.merge_operator, 0, 0,
       "put keeps the newest operand, and max the largest; unset: the "
       "database's own, or max",
       "put|max"},
      {"wal_dir", &f.wal_dir, 0, 0,
       "must be on the file system of --db, where the WAL files are stored"},
      {"wal_bytes_per_sync", &f.wal_bytes_per_sync, 0, kMaxBytes,
       "bytes of WAL after which write-back starts; 0: never"},
      {"max_total_wal_size", &f.max_total_wal_size, 0, kMaxBytes,
       "WAL size that triggers a flush; 0: no limit"},
      {"map_wal", &f.map_wal, 0, 1, "write the WAL through a memory mapping"},
      {"use_direct_io_for_flush_and_compaction",
       &f.use_direct_io_for_flush_and_compaction, 0, 1,
       "write tables without the kernel's page cache"},
      {"mmap_read", &f.mmap_read, 0, 1, "read tables through memory mappings"},
      {"enable_blob_files", &f.enable_blob_files, 0, 1,
       "store values apart from their keys"},
      {"min_blob_size", &f.min_blob_size, 0, 1 << 30,
       "bytes of the smallest value that is stored apart; less than 16 means "
       "16"},
      {"blob_compression_type", &f.blob_compression_type, 0, 0,
       "must equal --compression_type"},
      {"num_column_families", &f.num_column_families, 1, 10000,
       "column families that the keys are divided among"},
      {"open_files", &f.open_files, 64, kMaxFiles,
       "files held open; -1: half of the process's limit"},
      {"rate_limiter_bytes_per_sec", &f.rate_limiter_bytes_per_sec, 0,
       uint64_t{1} << 50, "flushes and compactions write; 0: no limit"},
  };
}

std::vector<Flag> OutputFlags(Flags& f) {
  return {
      {"histogram", &f.run.histogram, 0, 1, "show percentiles of latency"},
      {"statistics", &f.statistics, 0, 1,
       "show the database's statistics at the end"},
      {"confidence_interval_only", &f.confidence_interval_only, 0, 1,
       "for repeated runs, show the 95% confidence interval instead of the "
       "mean"},
      {"stats_interval_seconds", &f.stats_interval_seconds, 0, kMaxSeconds,
       "seconds between two lines of progress on stderr; 0: none"},
      {"stats_per_interval", &f.stats_per_interval, 0, 1,
       "show the database's stats with them"},
      {"report_interval_seconds", &f.report_interval_seconds, 0, kMaxSeconds,
       "seconds between two lines of --report_file; 0: no report"},
      {"report_file", &f.report_file, 1, 0,
       "operations per second over time, as CSV"},
      {"output_format", &f.output_format, 0, 0,
       "json: one document, lissom_bench.schema.json", "text|json"},
  };
}

// A value is tolerated if it only tunes a part of RocksDB that lissom builds
// differently. It is rejected if it asks for another workload, another kind of
// I/O or compaction, or other guarantees.
std::vector<FixedFlag> FixedFlags() {
  constexpr std::string_view kAny = FixedFlag::kAnyValue;
  constexpr std::string_view kBlobCache =
      "values from blob files are cached in the block cache when they are read";
  constexpr std::string_view kBlobGarbage =
      "blob files are collected by their share of garbage";
  constexpr std::string_view kCacheTuning =
      "lissom's caches have no such setting";
  constexpr std::string_view kIndexes =
      "indexes and filters are charged to the cache";
  return {
      {"allow_concurrent_memtable_write", "true",
       "the writers of a large group insert at the same time", kAny},
      {"blob_cache_numshardbits", "", kBlobCache, kAny},
      {"blob_cache_size", "", kBlobCache, kAny},
      {"blob_file_size", "", "lissom chooses the size of blob files", kAny},
      {"blob_file_starting_level", "0", "flushes already write blob files"},
      {"blob_garbage_collection_age_cutoff", "", kBlobGarbage, kAny},
      {"blob_garbage_collection_force_threshold", "", kBlobGarbage, kAny},
      {"bytes_per_sync", "1048576",
       "tables are written back every 1 MiB while they are made, then synced "
       "as a whole",
       kAny},
      {"cache_high_pri_pool_ratio", "", kCacheTuning, kAny},
      {"cache_index_and_filter_blocks", "true", kIndexes, kAny},
      {"cache_low_pri_pool_ratio", "", kCacheTuning, kAny},
      {"cache_numshardbits", "", kCacheTuning, kAny},
      {"compaction_style", "0", "compactions are leveled"},
      {"delete_obsolete_files_period_micros", "0",
       "a file is deleted when it is no longer needed", kAny},
      {"enable_blob_garbage_collection", "true",
       "blob files are always collected"},
      {"enable_pipelined_write", "false",
       "a group is inserted before the next one is logged"},
      {"inplace_update_support", "false", "a memtable keeps every version"},
      {"level_compaction_dynamic_level_bytes", "true",
       "the levels' sizes derive from the last one's"},
      {"mmap_write", "false",
       "tables are written with system calls; --map_wal maps the WAL"},
      {"multiread_batched", "true",
       "multireadrandom reads each batch with one call"},
      {"num_levels", "7", "there are seven levels", "6 8"},
      {"num_multi_db", "0", "one database is measured"},
      {"paranoid_checks", "true", "checks are always on"},
      {"perf_level", "1", "no operation has counters of its own"},
      {"pin_l0_filter_and_index_blocks_in_cache", "", kIndexes, kAny},
      {"prefix_size", "0", "keys have no prefix"},
      {"prepopulate_blob_cache", "0", kBlobCache},
      {"readonly", "false", "the database is opened for writing"},
      {"stats_interval", "0",
       "progress is reported by --stats_interval_seconds", kAny},
      {"table_cache_numshardbits", "", kCacheTuning, kAny},
      {"unordered_write", "false", "writes become visible in their order"},
      {"use_blob_cache", "true", kBlobCache},
      {"use_direct_reads", "false",
       "files are read through the kernel's cache"},
      {"use_shared_block_and_blob_cache", "true", kBlobCache},
      {"use_tailing_iterator", "false", "there is no such iterator"},
  };
}

// Returns whether the flags name one of RocksDB's slow codecs, which lissom
// replaces with zstd at RocksDB's default level, as its C API does.
bool HasSlowCodec(const Flags& f) {
  return f.compression_type == "zlib" || f.compression_type == "bzip2" ||
         f.compression_type == "xpress";
}

// Returns the compression of the levels that are compressed.
Compression CodecOf(const Flags& f) {
  if (f.compression_type == "none") return Compression::None();
  const size_t dictionary = f.compression_max_dict_bytes;
  if (f.compression_level != Flags::kUsualLevel) {
    return Compression::Zstd(static_cast<int>(f.compression_level), dictionary);
  }
  if (HasSlowCodec(f)) return Compression::Zstd(3, dictionary);
  // Only zstd has a dictionary whose size can be set.
  if (f.compression_type == "zstd" || dictionary > 0) {
    return Compression::Zstd(-1, dictionary);
  }
  return f.compression_type == "frames" ? Compression::Frames()
                                        : Compression::Auto();
}

std::vector<Compression> CompressionOf(const Flags& f) {
  std::vector<Compression> levels(f.min_level_to_compress.value_or(0),
                                  Compression::None());
  levels.push_back(CodecOf(f));
  return levels;
}

void NoteCompression(Flags& f) {
  const std::string& type = f.compression_type;
  if (type == "none" || type == "default" || type == "frames") return;
  if (type == "zstd") {
    if (f.compression_level != Flags::kUsualLevel) return;
    f.notes.emplace_back(
        "--compression_type=zstd uses level -1; for RocksDB's default, add "
        "--compression_level=3");
    return;
  }
  const Compression codec = CodecOf(f);
  f.notes.push_back(
      absl::StrCat("--compression_type=", type, " is replaced by ",
                   codec == Compression::Auto()
                       ? "lissom's default compression"
                       : absl::StrCat("zstd at level ", codec.level())));
}

// Replaces the settings that lissom does not have with the nearest ones that it
// has, and adds a note for each.
void AdaptToLissom(Flags& f) {
  if (f.memtablerep == "vector") {
    f.notes.emplace_back("--memtablerep=vector is replaced by tree");
  }
  const auto limit = [&f](const char* name, uint64_t& trigger, uint64_t most) {
    if (trigger <= most) return;
    f.notes.push_back(absl::StrCat("--", name, "=", trigger,
                                   " is replaced by the maximum, ", most));
    trigger = most;
  };
  limit("level0_file_num_compaction_trigger",
        f.level0_file_num_compaction_trigger, 1000);
  limit("level0_slowdown_writes_trigger", f.level0_slowdown_writes_trigger,
        10000);
  limit("level0_stop_writes_trigger", f.level0_stop_writes_trigger, 10000);
  if (f.max_background_flushes.has_value() ||
      f.max_background_compactions.has_value()) {
    f.max_background_jobs =
        std::max<uint64_t>(f.max_background_flushes.value_or(1), 1) +
        std::max<uint64_t>(f.max_background_compactions.value_or(1), 1);
    f.notes.push_back(absl::StrCat(
        "--max_background_flushes and --max_background_compactions are "
        "replaced by --max_background_jobs=",
        f.max_background_jobs));
  }
}

// Returns the file system on which `path` is, or would be created.
std::optional<dev_t> FileSystemOf(const std::string& path) {
  std::error_code error;
  std::filesystem::path existing = std::filesystem::absolute(path, error);
  struct stat info = {};
  while (stat(existing.c_str(), &info) != 0) {
    if (!existing.has_relative_path()) return std::nullopt;
    existing = existing.parent_path();
  }
  return info.st_dev;
}

// A WAL on another device would change the result of every write workload.
absl::Status CheckWalDirectory(Flags& f) {
  if (f.wal_dir.empty() || f.wal_dir == f.db) return absl::OkStatus();
  if (FileSystemOf(f.wal_dir) != FileSystemOf(f.db)) {
    return absl::InvalidArgumentError(
        "--wal_dir must be on the same file system as --db, because lissom "
        "stores its WAL files in the database directory");
  }
  f.notes.emplace_back(
      "--wal_dir has no effect: the WAL files are in --db, on the same file "
      "system");
  return absl::OkStatus();
}

absl::Status CheckFlagsFor(std::string_view workload, const Flags& f) {
  if (workload == "compact0" && f.disable_auto_compactions) {
    return absl::InvalidArgumentError(
        "compact0 does not work with --disable_auto_compactions");
  }
  if (workload != "randomtransaction") return absl::OkStatus();
  if (!f.run.transaction_db && !f.run.optimistic_transaction_db) {
    return absl::InvalidArgumentError(
        "randomtransaction needs --transaction_db or "
        "--optimistic_transaction_db");
  }
  if (f.run.sync) {
    return absl::InvalidArgumentError(
        "randomtransaction does not work with --sync");
  }
  return absl::OkStatus();
}

void SetSizes(const Flags& f, Options* options) {
  options->memory_budget = f.memory_budget;
  options->write_buffer_size = f.write_buffer_size;
  options->block_cache_size = f.cache_size;
  if (!f.memory_budget.has_value()) {
    options->write_buffer_size = f.write_buffer_size.value_or(64 << 20);
    options->block_cache_size = f.cache_size.value_or(256 << 20);
  }
  options->max_write_buffer_number =
      static_cast<int>(f.max_write_buffer_number.value_or(2));
}

}  // namespace

FlagTable TableOf(Flags& flags) {
  FlagTable table{.program = "lissom_bench",
                  .flags = WorkFlags(flags),
                  .fixed = FixedFlags(),
                  .foreign = kDbBenchNames,
                  .foreign_program = "db_bench"};
  for (const std::vector<Flag>& part :
       {DatabaseFlags(flags), OutputFlags(flags)}) {
    table.flags.insert(table.flags.end(), part.begin(), part.end());
  }
  return table;
}

absl::Status ParseFlags(int argc, const char* const* argv, Flags* flags) {
  LISSOM_RETURN_IF_ERROR(TableOf(*flags).Parse(argc, argv, &flags->notes));
  if (flags->run.sync && flags->disable_wal) {
    return absl::InvalidArgumentError(
        "--sync and --disable_wal contradict each other");
  }
  if (flags->report_interval_seconds == 0 && !flags->report_file.empty()) {
    return absl::InvalidArgumentError(
        "--report_file needs --report_interval_seconds: without it nothing is "
        "reported");
  }
  if (flags->report_interval_seconds > 0 && flags->report_file.empty()) {
    flags->report_file = "report.csv";
  }
  if (flags->min_level_to_compress.value_or(0) > 0 &&
      flags->compression_type == "none") {
    return absl::InvalidArgumentError(
        "--min_level_to_compress needs --compression_type");
  }
  if (flags->compression_type == "none" &&
      (flags->compression_level != Flags::kUsualLevel ||
       flags->compression_max_dict_bytes > 0)) {
    return absl::InvalidArgumentError(absl::StrCat(
        flags->compression_max_dict_bytes > 0 ? "--compression_max_dict_bytes"
                                              : "--compression_level",
        " needs --compression_type=zstd or default"));
  }
  if (flags->min_blob_size > 0 && !flags->enable_blob_files) {
    return absl::InvalidArgumentError(
        "--min_blob_size needs --enable_blob_files");
  }
  if (!flags->blob_compression_type.empty() &&
      !absl::EqualsIgnoreCase(flags->blob_compression_type,
                              flags->compression_type)) {
    return absl::InvalidArgumentError(
        "--blob_compression_type must equal --compression_type, because lissom "
        "has one setting for both");
  }
  if (flags->stats_per_interval > 0 && flags->stats_interval_seconds == 0) {
    return absl::InvalidArgumentError(
        "--stats_per_interval needs --stats_interval_seconds");
  }
  if (flags->run.transaction_db && flags->run.optimistic_transaction_db) {
    return absl::InvalidArgumentError(
        "--transaction_db and --optimistic_transaction_db contradict each "
        "other");
  }
  if (flags->run.transaction_db) {
    flags->notes.emplace_back(
        "--transaction_db commits each transaction in one step, whereas "
        "db_bench "
        "prepares most of them and rolls 5% back");
  }
  LISSOM_RETURN_IF_ERROR(CheckWalDirectory(*flags));
  NoteCompression(*flags);
  AdaptToLissom(*flags);
  return DatabaseOf(*flags).status();
}

absl::StatusOr<std::vector<Step>> StepsOf(const Flags& flags) {
  std::vector<Step> steps;
  const std::vector<std::string> names =
      absl::StrSplit(flags.benchmarks, ',', absl::SkipEmpty());
  steps.reserve(names.size());
  for (const std::string& name : names) {
    LISSOM_ASSIGN_OR_RETURN(const Step step, ParseStep(name));
    LISSOM_RETURN_IF_ERROR(CheckFlagsFor(step.workload->name, flags));
    steps.push_back(step);
  }
  if (steps.empty()) {
    return absl::InvalidArgumentError("--benchmarks names no workload");
  }
  return steps;
}

absl::StatusOr<LissomSettings> DatabaseOf(const Flags& f) {
  LissomSettings settings{.options = {},
                          .column_families = f.num_column_families,
                          .disable_wal = f.disable_wal,
                          .verify_checksums = f.verify_checksum};
  Options& options = settings.options;
  options.create_if_missing = !f.use_existing_db;
  SetSizes(f, &options);
  options.memtable_rep = f.memtablerep == "skip_list" ? MemtableRep::kSkipList
                                                      : MemtableRep::kTree;
  options.max_background_jobs = static_cast<int>(f.max_background_jobs);
  options.max_subcompactions = static_cast<int>(f.subcompactions);
  options.block_size = f.block_size;
  const uint64_t bits = f.bloom_bits.value_or(10);
  options.filter_policy = bits == 0
                              ? FilterPolicy::None()
                              : FilterPolicy::Bloom(static_cast<double>(bits));
  options.compression = CompressionOf(f);
  // db_bench's default stands for "never": so does all that is no real age.
  if (f.ttl_seconds <= kMaxSeconds) {
    options.ttl = absl::Seconds(static_cast<int64_t>(f.ttl_seconds));
  }
  options.target_file_size_base = f.target_file_size_base;
  options.max_bytes_for_level_base = f.max_bytes_for_level_base;
  options.max_bytes_for_level_multiplier = f.max_bytes_for_level_multiplier;
  options.level0_file_num_compaction_trigger =
      static_cast<int>(f.level0_file_num_compaction_trigger);
  options.level0_slowdown_writes_trigger =
      static_cast<int>(f.level0_slowdown_writes_trigger);
  options.level0_stop_writes_trigger =
      static_cast<int>(f.level0_stop_writes_trigger);
  options.hard_pending_compaction_bytes_limit =
      f.hard_pending_compaction_bytes_limit == 0
          ? UINT64_MAX
          : f.hard_pending_compaction_bytes_limit;
  options.soft_pending_compaction_bytes_limit =
      f.soft_pending_compaction_bytes_limit == 0
          ? options.hard_pending_compaction_bytes_limit
          : f.soft_pending_compaction_bytes_limit;
  options.disable_auto_compactions = f.disable_auto_compactions;
  options.wal_bytes_per_sync = f.wal_bytes_per_sync;
  options.max_total_wal_size = f.max_total_wal_size;
  options.map_wal = f.map_wal;
  options.use_direct_io_for_flush_and_compaction =
      f.use_direct_io_for_flush_and_compaction;
  options.map_tables = f.mmap_read;
  if (f.enable_blob_files) {
    options.min_blob_size = std::max<uint64_t>(f.min_blob_size, 16);
  }
  options.merge_operator =
      f.merge_operator == "put" ? NewPutOperator() : MergeOperator::Max();
  if (f.open_files.has_value()) {
    options.max_open_files = static_cast<int>(*f.open_files);
  }
  if (f.rate_limiter_bytes_per_sec > 0) {
    LISSOM_ASSIGN_OR_RETURN(
        options.rate_limiter,
        RateLimiter::NewTokenBucket(f.rate_limiter_bytes_per_sec));
  }
  LISSOM_RETURN_IF_ERROR(options.Validate());
  return settings;
}

}  // namespace lissom::bench
