#include "src/rocksdb/options/option_words.h"

#include <rocksdb/c.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace lissom::rocksdb_c {
namespace {

constexpr std::pair<std::string_view, int> kWords[] = {
    {"false", 0},
    {"true", 1},
    {"kNoCompression", rocksdb_no_compression},
    {"kSnappyCompression", rocksdb_snappy_compression},
    {"kZlibCompression", rocksdb_zlib_compression},
    {"kBZip2Compression", rocksdb_bz2_compression},
    {"kLZ4Compression", rocksdb_lz4_compression},
    {"kLZ4HCCompression", rocksdb_lz4hc_compression},
    {"kXpressCompression", rocksdb_xpress_compression},
    {"kZSTD", rocksdb_zstd_compression},
    {"kDisableCompressionOption", 0xff},
    {"kCompactionStyleLevel", rocksdb_level_compaction},
    {"kCompactionStyleUniversal", rocksdb_universal_compaction},
    {"kCompactionStyleFIFO", rocksdb_fifo_compaction},
    {"kCompactionStyleNone", kNoCompactionStyle},
};

// The words of each list stand for 0, 1, 2 and so on.
constexpr std::string_view kEnumerations[][6] = {
    {"kByCompensatedSize", "kOldestLargestSeqFirst", "kOldestSmallestSeqFirst",
     "kMinOverlappingRatio", "kRoundRobin"},
    {"kTolerateCorruptedTailRecords", "kAbsoluteConsistency",
     "kPointInTimeRecovery", "kSkipAnyCorruptedRecords"},
    {"DEBUG_LEVEL", "INFO_LEVEL", "WARN_LEVEL", "ERROR_LEVEL", "FATAL_LEVEL",
     "HEADER_LEVEL"},
    {"NONE", "NORMAL", "SEQUENTIAL", "WILLNEED"},
    {"kDisable", "kFlushOnly"},
    {"kNoChecksum", "kCRC32c", "kxxHash", "kxxHash64", "kXXH3"},
    {"kBinarySearch", "kHashSearch", "kTwoLevelIndexSearch",
     "kBinarySearchWithFirstKey"},
    {"kDataBlockBinarySearch", "kDataBlockBinaryAndHash"},
    {"kBinary", "kInterpolation", "kAuto"},
};

constexpr std::pair<std::string_view, std::string_view> kSettingNames[] = {
    {"enable_blob_garbage_collection", "enable_blob_gc"},
    {"blob_garbage_collection_age_cutoff", "blob_gc_age_cutoff"},
    {"blob_garbage_collection_force_threshold", "blob_gc_force_threshold"},
    {"data_block_hash_table_util_ratio", "data_block_hash_ratio"},
};

constexpr std::string_view kTuningOptions[] = {
    "age_for_warm",
    "allow_2pc",
    "allow_data_in_errors",
    "allow_trivial_copy_when_change_temperature",
    "async_wal_precreate",
    "avoid_flush_during_recovery",
    "background_close_inactive_wals",
    "base_background_compactions",
    "best_efforts_recovery",
    "bgerror_resume_retry_interval",
    "blob_cache",
    "blob_compression_opts",
    "blob_direct_write_partition_strategy",
    "blob_direct_write_partitions",
    "blob_file_writable_file_max_buffer_size",
    "block_cache_compressed",
    "block_protection_bytes_per_key",
    "bottommost_file_compaction_delay",
    "bottommost_temperature",
    "cf_allow_ingest_behind",
    "check_flush_compaction_key_order",
    "compaction_options_universal",
    "compaction_verify_record_count",
    "compression_manager",
    "compression_options_auto_skip",
    "compression_options_auto_skip_min_sample_every",
    "compression_options_checksum",
    "compression_options_enabled",
    "compression_options_max_compressed_bytes_per_kb",
    "compression_options_strategy",
    "compression_options_window_bits",
    "daily_offpeak_time_utc",
    "db_host_id",
    "decouple_partitioned_filters",
    "default_temperature",
    "default_write_temperature",
    "delayed_write_rate",
    "detect_filter_construct_corruption",
    "enable_blob_direct_write",
    "enable_index_compression",
    "enable_thread_tracking",
    "enforce_single_del_contracts",
    "enforce_write_buffer_manager_during_recovery",
    "fail_if_no_udi_on_open",
    "fail_if_options_file_error",
    "fast_sst_open",
    "file_checksum_gen_factory",
    "file_temperature_age_thresholds",
    "flush_block_policy_factory",
    "flush_verify_memtable_count",
    "follower_catchup_retry_count",
    "follower_catchup_retry_wait_ms",
    "follower_refresh_catchup_period_ms",
    "force_consistency_checks",
    "ignore_max_compaction_bytes_for_input",
    "index_mode",
    "index_mode_explicit",
    "index_shortening",
    "initial_auto_readahead_size",
    "last_level_temperature",
    "level_compaction_dynamic_file_size",
    "log_readahead_size",
    "lowest_used_cache_tier",
    "max_auto_readahead_size",
    "max_bgerror_resume_count",
    "max_bytes_for_level_multiplier_additional",
    "max_compaction_trigger_wakeup_seconds",
    "max_manifest_space_amp_pct",
    "max_write_batch_group_size_bytes",
    "memtable",
    "memtable_batch_lookup_optimization",
    "memtable_factory",
    "memtable_insert_with_hint_prefix_extractor",
    "memtable_max_range_deletions",
    "memtable_protection_bytes_per_key",
    "memtable_verify_per_key_checksum_on_seek",
    "metadata_cache_options",
    "metadata_write_temperature",
    "min_tombstones_for_range_conversion",
    "mutex_hold_log_threshold_us",
    "new_table_reader_for_compaction_inputs",
    "num_file_reads_for_auto_readahead",
    "optimize_key_common_prefix",
    "optimize_manifest_for_recovery",
    "paranoid_memory_checks",
    "periodic_compaction_phase_recovery_percent",
    "persist_stats_to_disk",
    "plain_table_factory",
    "preclude_last_level_data_seconds",
    "prefix_seek_opt_in_only",
    "prepopulate_block_cache",
    "preserve_internal_time_seconds",
    "random_access_max_buffer_size",
    "rate_limiter",
    "rate_limiter_bytes_per_sec",
    "read_amp_bytes_per_bit",
    "read_io_executor_threads",
    "read_triggered_compaction_threshold",
    "remote_compaction_manifest_floor",
    "reserve_table_builder_memory",
    "reserve_table_reader_memory",
    "reuse_manifest_on_open",
    "sample_for_compression",
    "skip_log_error_on_recovery",
    "sst_partitioner_factory",
    "stats_history_buffer_size",
    "strict_bytes_per_sync",
    "strict_max_successive_merges",
    "super_block_alignment_size",
    "super_block_alignment_space_overhead_ratio",
    "table_factory",
    "table_properties_collectors",
    "target_file_size_is_upper_bound",
    "track_and_verify_wals",
    "track_options_file_number_in_manifest",
    "trivial_copy_buffer_size",
    "two_write_queues",
    "uncache_aggressiveness",
    "uniform_cv_threshold",
    "use_direct_io_for_compaction_reads",
    "use_session_tmp_dir_for_remote_compaction",
    "use_udi_as_primary_index",
    "user_defined_index_factory",
    "verify_compression",
    "verify_manifest_content_on_close",
    "verify_output_flags",
    "verify_sst_unique_id_in_manifest",
    "wal_dir",
    "wal_write_temperature",
    "write_thread_max_yield_usec",
    "write_thread_slow_yield_usec",
    // RocksDB still reads these, which its older versions have written.
    "allow_os_buffer",
    "compaction_measure_io_stats",
    "concurrent_prepare",
    "disableDataSync",
    "disable_data_sync",
    "expanded_compaction_factor",
    "experimental_allow_mempurge",
    "experimental_mempurge_policy",
    "filter_deletes",
    "hard_rate_limit",
    "index_per_partition",
    "max_grandparent_overlap_factor",
    "max_mem_compaction_level",
    "memtable_prefix_bloom_bits",
    "memtable_prefix_bloom_huge_page_tlb_size",
    "memtable_prefix_bloom_probes",
    "memtable_veirfy_per_key_checksum_on_seek",
    "min_partial_merge_operands",
    "preserve_deletes",
    "purge_redundant_kvs_while_flush",
    "rate_limit_delay_max_milliseconds",
    "seq_per_batch",
    "skip_table_builder_flush",
    "snap_refresh_nanos",
    "soft_rate_limit",
    "source_compaction_factor",
    "use_direct_writes",
    "verify_checksums_in_compaction",
};

}  // namespace

std::optional<int> ValueOfWord(std::string_view word) {
  if (word.empty()) return std::nullopt;
  for (const auto& [known, value] : kWords) {
    if (word == known) return value;
  }
  for (const auto& words : kEnumerations) {
    const auto* const found = std::ranges::find(words, word);
    if (found != std::end(words)) return static_cast<int>(found - words);
  }
  return std::nullopt;
}

std::string_view SettingNameOf(std::string_view name) {
  for (const auto& [in_text, of_setting] : kSettingNames) {
    if (name == in_text) return of_setting;
  }
  return name;
}

std::string TextNameOf(const std::string& name) {
  for (const auto& [in_text, of_setting] : kSettingNames) {
    if (!name.ends_with(of_setting)) continue;
    return name.substr(0, name.size() - of_setting.size()).append(in_text);
  }
  return name;
}

std::string_view FindTuningOption(std::string_view name) {
  const auto* const found = std::ranges::find(kTuningOptions, name);
  return found == std::end(kTuningOptions) ? std::string_view() : *found;
}

}  // namespace lissom::rocksdb_c
