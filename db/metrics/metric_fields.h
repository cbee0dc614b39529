// These tables list every member of the structs in lissom/metrics.h, in their
// order. Code that treats all metrics alike loops over them, so a new metric
// needs only a row here. A test fails if a row is missing.
//
// All names are released. `lissom stats --json` uses the first of each row.
#ifndef LISSOM_DB_METRICS_METRIC_FIELDS_H_
#define LISSOM_DB_METRICS_METRIC_FIELDS_H_

#include <cstdint>
#include <optional>
#include <variant>

#include "db/metrics/metrics_recorder.h"
#include "lissom/metrics.h"

namespace lissom {

// A single value that the struct stores, or a ratio that it computes.
template <typename Struct>
struct MetricField {
  const char* name;
  std::variant<uint64_t Struct::*, bool Struct::*, double Struct::*,
               double (Struct::*)() const>
      member;
  // If it is set, MetricsRecorder copies this counter into the member.
  std::optional<Counter> counter = std::nullopt;
};

inline constexpr MetricField<Metrics> kMetricFields[] = {
    {"keys_written", &Metrics::keys_written, Counter::kKeysWritten},
    {"batches_written", &Metrics::batches_written, Counter::kBatchesWritten},
    {"bytes_written", &Metrics::bytes_written, Counter::kBytesWritten},
    {"wal_writes", &Metrics::wal_writes, Counter::kWalWrites},
    {"wal_bytes", &Metrics::wal_bytes, Counter::kWalBytes},
    {"wal_syncs", &Metrics::wal_syncs, Counter::kWalSyncs},
    {"gets", &Metrics::gets, Counter::kGets},
    {"multigets", &Metrics::multigets, Counter::kMultiGets},
    {"multiget_keys", &Metrics::multiget_keys, Counter::kMultiGetKeys},
    {"keys_found", &Metrics::keys_found, Counter::kKeysFound},
    {"keys_not_found", &Metrics::keys_not_found, Counter::kKeysNotFound},
    {"memtable_hits", &Metrics::memtable_hits, Counter::kMemtableHits},
    {"filter_useful", &Metrics::filter_useful, Counter::kFilterUseful},
    {"filter_false_positives", &Metrics::filter_false_positives,
     Counter::kFilterFalsePositives},
    {"iterators_created", &Metrics::iterators_created,
     Counter::kIteratorsCreated},
    {"seeks", &Metrics::seeks, Counter::kSeeks},
    {"nexts", &Metrics::nexts, Counter::kNexts},
    {"unread_iterator_errors", &Metrics::unread_iterator_errors,
     Counter::kUnreadIteratorErrors},
    {"flushes", &Metrics::flushes},
    {"flush_bytes", &Metrics::flush_bytes},
    {"compactions", &Metrics::compactions},
    {"compaction_read_bytes", &Metrics::compaction_read_bytes},
    {"compaction_written_bytes", &Metrics::compaction_written_bytes},
    {"compaction_entries_in", &Metrics::compaction_entries_in},
    {"compaction_entries_out", &Metrics::compaction_entries_out},
    {"compaction_entries_dropped", &Metrics::compaction_entries_dropped},
    {"background_errors", &Metrics::background_errors,
     Counter::kBackgroundErrors},
    {"rate_limited_bytes", &Metrics::rate_limited_bytes,
     Counter::kRateLimitedBytes},
    {"rate_limit_wait_micros", &Metrics::rate_limit_wait_micros,
     Counter::kRateLimitWaitMicros},
    {"merge_failures", &Metrics::merge_failures, Counter::kMergeFailures},
    {"hidden_tables_removed", &Metrics::hidden_tables_removed,
     Counter::kHiddenTablesRemoved},
    {"block_cache_hits", &Metrics::block_cache_hits},
    {"block_cache_misses", &Metrics::block_cache_misses},
    {"block_cache_evictions", &Metrics::block_cache_evictions},
    {"block_cache_usage", &Metrics::block_cache_usage},
    {"block_cache_capacity", &Metrics::block_cache_capacity},
    {"table_opens", &Metrics::table_opens},
    {"active_memtable_bytes", &Metrics::active_memtable_bytes},
    {"active_memtable_entries", &Metrics::active_memtable_entries},
    {"memtable_bytes", &Metrics::memtable_bytes},
    {"memtable_entries", &Metrics::memtable_entries},
    {"memtables", &Metrics::memtables},
    {"open_iterators", &Metrics::open_iterators},
    {"snapshots", &Metrics::snapshots},
    {"oldest_snapshot_sequence", &Metrics::oldest_snapshot_sequence},
    {"running_flushes", &Metrics::running_flushes},
    {"running_compactions", &Metrics::running_compactions},
    {"pending_compaction_bytes", &Metrics::pending_compaction_bytes},
    {"tables", &Metrics::tables},
    {"table_bytes", &Metrics::table_bytes},
    {"range_deletes", &Metrics::range_deletes},
    {"obsolete_bytes", &Metrics::obsolete_bytes},
    {"estimated_live_bytes", &Metrics::estimated_live_bytes},
    {"estimated_keys", &Metrics::estimated_keys},
    {"open_tables", &Metrics::open_tables},
    {"table_memory_bytes", &Metrics::table_memory_bytes},
    {"table_metadata_bytes", &Metrics::table_metadata_bytes},
    {"wal_files", &Metrics::wal_files},
    {"wal_file_bytes", &Metrics::wal_file_bytes},
    {"min_log_number", &Metrics::min_log_number},
    {"live_versions", &Metrics::live_versions},
    {"base_level", &Metrics::base_level},
    {"flush_pending", &Metrics::flush_pending},
    {"compaction_pending", &Metrics::compaction_pending},
    {"writes_stopped", &Metrics::writes_stopped},
    {"delayed_write_rate", &Metrics::delayed_write_rate},
    {"writes_refused", &Metrics::writes_refused},
    {"entries_expired", &Metrics::entries_expired, Counter::kEntriesExpired},
    {"expired_tables_removed", &Metrics::expired_tables_removed,
     Counter::kExpiredTablesRemoved},
    {"entries_filtered", &Metrics::entries_filtered, Counter::kEntriesFiltered},
    {"values_changed_by_filter", &Metrics::values_changed_by_filter,
     Counter::kValuesChangedByFilter},
    {"transactions_committed", &Metrics::transactions_committed,
     Counter::kTransactionsCommitted},
    {"transaction_conflicts", &Metrics::transaction_conflicts,
     Counter::kTransactionConflicts},
    {"deadlocks", &Metrics::deadlocks, Counter::kDeadlocks},
    {"lock_timeouts", &Metrics::lock_timeouts, Counter::kLockTimeouts},
    {"open_transactions", &Metrics::open_transactions},
    {"transaction_locks", &Metrics::transaction_locks},
    {"lock_bytes", &Metrics::lock_bytes},
    {"indexed_batch_bytes", &Metrics::indexed_batch_bytes},
    {"ingestions", &Metrics::ingestions, Counter::kIngestions},
    {"ingested_tables", &Metrics::ingested_tables, Counter::kIngestedTables},
    {"ingested_bytes", &Metrics::ingested_bytes, Counter::kIngestedBytes},
    {"catch_ups", &Metrics::catch_ups, Counter::kCatchUps},
    {"kept_wal_bytes", &Metrics::kept_wal_bytes},
    {"prefix_filter_useful", &Metrics::prefix_filter_useful,
     Counter::kPrefixFilterUseful},
    {"paused_families", &Metrics::paused_families},
    {"blob_bytes_written", &Metrics::blob_bytes_written,
     Counter::kBlobBytesWritten},
    {"blob_bytes_read", &Metrics::blob_bytes_read, Counter::kBlobBytesRead},
    {"blob_files", &Metrics::blob_files},
    {"blob_file_bytes", &Metrics::blob_file_bytes},
    {"dead_blob_bytes", &Metrics::dead_blob_bytes},
    {"automatic_blob_files", &Metrics::automatic_blob_files},
    {"automatic_blob_file_bytes", &Metrics::automatic_blob_file_bytes},
    {"values_not_filtered", &Metrics::values_not_filtered,
     Counter::kValuesNotFiltered},
    {"frame_check_failures", &Metrics::frame_check_failures,
     Counter::kFrameCheckFailures},
    {"index_cache_hits", &Metrics::index_cache_hits},
    {"index_cache_misses", &Metrics::index_cache_misses},
    {"failed_table_opens", &Metrics::failed_table_opens},
    {"active_memtable_deletes", &Metrics::active_memtable_deletes},
    {"memtable_deletes", &Metrics::memtable_deletes},
    {"listener_events", &Metrics::listener_events},
    {"write_amplification", &Metrics::WriteAmplification},
    {"write_amplification_with_wal", &Metrics::WriteAmplificationWithWal},
    {"space_amplification", &Metrics::SpaceAmplification},
    {"compression_ratio", &Metrics::CompressionRatio},
    {"cache_hit_rate", &Metrics::CacheHitRate},
};

inline constexpr MetricField<LevelMetrics> kLevelFields[] = {
    {"tables", &LevelMetrics::tables},
    {"bytes", &LevelMetrics::bytes},
    {"raw_bytes", &LevelMetrics::raw_bytes},
    {"target_bytes", &LevelMetrics::target_bytes},
    {"score", &LevelMetrics::score},
    {"get_hits", &LevelMetrics::get_hits},
    {"compactions", &LevelMetrics::compactions},
    {"moves", &LevelMetrics::moves},
    {"read_bytes", &LevelMetrics::read_bytes},
    {"written_bytes", &LevelMetrics::written_bytes},
    {"micros", &LevelMetrics::micros},
    {"compression_ratio", &LevelMetrics::CompressionRatio},
};

inline constexpr MetricField<StallMetrics> kStallFields[] = {
    {"count", &StallMetrics::count},
    {"micros", &StallMetrics::micros},
    {"p99_micros", &StallMetrics::p99_micros},
    {"max_micros", &StallMetrics::max_micros},
};

inline constexpr MetricField<LatencySummary> kLatencyFields[] = {
    {"count", &LatencySummary::count},
    {"p50", &LatencySummary::p50},
    {"p90", &LatencySummary::p90},
    {"p99", &LatencySummary::p99},
    {"p999", &LatencySummary::p999},
    {"max", &LatencySummary::max},
    {"min", &LatencySummary::min},
    {"p95", &LatencySummary::p95},
    {"sum", &LatencySummary::sum},
    {"deviation", &LatencySummary::deviation},
};

struct TimedOperation {
  const char* name;
  LatencySummary Metrics::* member;
  const char* label;  // For StatsText.
};

// The index is the Operation.
inline constexpr TimedOperation kTimedOperations[kOperations] = {
    {"get_latency", &Metrics::get_latency, "get"},
    {"multiget_latency", &Metrics::multiget_latency, "multiget"},
    {"write_latency", &Metrics::write_latency, "write"},
    {"seek_latency", &Metrics::seek_latency, "seek"},
    {"wal_sync_latency", &Metrics::wal_sync_latency, "log sync"},
    {"flush_latency", &Metrics::flush_latency, "flush"},
    {"compaction_latency", &Metrics::compaction_latency, "compaction"},
};

}  // namespace lissom

#endif  // LISSOM_DB_METRICS_METRIC_FIELDS_H_
