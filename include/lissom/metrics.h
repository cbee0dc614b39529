// Metrics are the numbers of an open database at one moment. They are a plain
// struct of plain values, which you can print, compare or send elsewhere.
// DB::GetProperty("lissom.stats") returns the same numbers as text.
//
// Counters begin at Open and only grow; gauges are current values. Latencies
// are sampled (DBOptions::statistics_level), so the count of a summary is the
// number of samples, not of calls. Each value is correct by itself, but the
// values are read one after the other, some microseconds apart. So in a busy
// database sums over several values may differ slightly from their total.
#ifndef LISSOM_METRICS_H_
#define LISSOM_METRICS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace lissom {

// Why a write waits, or is slowed down.
enum class StallCause : uint8_t {
  kMemtables,          // Too many memtables wait for their flush.
  kLevel0Files,        // Level 0 has too many tables.
  kPendingCompaction,  // Compactions are too far behind.
  kSpaceLimit,         // max_space_bytes is used up, or the disk is full.
};
inline constexpr size_t kStallCauses = 4;

// "memtables", "level0_files", ...: for messages, properties and events.
constexpr std::string_view StallCauseName(StallCause cause) {
  constexpr std::array<std::string_view, kStallCauses> kNames = {
      "memtables", "level0_files", "pending_compaction", "space_limit"};
  const auto index = static_cast<size_t>(cause);
  return index < kNames.size() ? kNames[index] : "unknown";
}

// Latencies in nanoseconds. Percentiles are at most 13 percent too high. All
// values are 0 if there is no sample.
struct LatencySummary {
  uint64_t count = 0;  // Samples.
  uint64_t p50 = 0;
  uint64_t p90 = 0;
  uint64_t p99 = 0;
  uint64_t p999 = 0;
  uint64_t max = 0;  // Of the samples.
};

// Waits with one cause. Every wait is counted, whatever the statistics level.
struct StallMetrics {
  uint64_t count = 0;   // Waits that have ended.
  uint64_t micros = 0;  // Their total time, over all writers.
  uint64_t p99_micros = 0;
  uint64_t max_micros = 0;
};

// The metrics of one level. Compactions count for the level they write to.
struct LevelMetrics {
  // Gauges.
  uint64_t tables = 0;
  uint64_t bytes = 0;         // Size of the files.
  uint64_t raw_bytes = 0;     // Keys and values, before compression.
  uint64_t target_bytes = 0;  // 0: it has no target, or should be empty.
  double score = 0;           // 1 and above: a compaction is due. 0 for the
                              // last level.

  // Counters.
  uint64_t get_hits = 0;       // Keys whose newest entry was found here.
  uint64_t compactions = 0;    // Merges into this level; level 0: also flushes.
  uint64_t moves = 0;          // Tables moved here without being rewritten.
  uint64_t read_bytes = 0;     // Input files, of both levels.
  uint64_t written_bytes = 0;  // Output files.
  uint64_t micros = 0;         // Time that flushes or compactions took.

  // Bytes of keys and values for each byte of file; 0 if the level is empty.
  double CompressionRatio() const;
};

struct Metrics {
  static constexpr size_t kLevels = 7;

  // --- Writes: counted when a batch is acknowledged.
  // Puts, deletes and merges. A DeleteRange counts once.
  uint64_t keys_written = 0;
  uint64_t batches_written = 0;
  uint64_t bytes_written = 0;  // Size of the batches, as written to the log.

  // --- Log: counted when the call to the file system has succeeded.
  uint64_t wal_writes = 0;  // Appends; each may contain many batches.
  uint64_t wal_bytes = 0;   // Appended, including the headers of records.
  uint64_t wal_syncs = 0;

  // --- Point reads: counted when the call returns.
  uint64_t gets = 0;           // Calls of Get.
  uint64_t multigets = 0;      // Calls of MultiGet.
  uint64_t multiget_keys = 0;  // Keys of these calls.
  // Keys of Get and MultiGet. Keys that are in neither count had an error.
  uint64_t keys_found = 0;
  uint64_t keys_not_found = 0;
  // Keys whose newest entry, possibly a tombstone, was in a memtable.
  // LevelMetrics::get_hits counts those whose newest entry was in a table.
  uint64_t memtable_hits = 0;
  // How often a filter ruled a key out, so that a table was not searched; and
  // how often a table was searched although it did not have the key.
  uint64_t filter_useful = 0;
  uint64_t filter_false_positives = 0;

  // --- Iterators.
  uint64_t iterators_created = 0;
  uint64_t seeks = 0;  // Seek, SeekForPrev, SeekToFirst, SeekToLast.
  uint64_t nexts = 0;  // Next and Prev.
  // Iterators that were destroyed with an error that the program had not read:
  // it may have taken the end of the scan for the end of the data. This is a
  // bug of the program (lissom/iterator.h).
  uint64_t unread_iterator_errors = 0;

  // --- Background work: counted when a job's result is installed.
  uint64_t flushes = 0;
  uint64_t flush_bytes = 0;  // Size of the tables written.
  uint64_t compactions = 0;  // Without moves.
  uint64_t compaction_read_bytes = 0;
  uint64_t compaction_written_bytes = 0;
  uint64_t compaction_entries_in = 0;
  uint64_t compaction_entries_out = 0;
  // No read could see them any more, or they were merged into others.
  uint64_t compaction_entries_dropped = 0;
  uint64_t background_errors = 0;       // Failed background jobs.
  uint64_t rate_limited_bytes = 0;      // Written under a rate limiter.
  uint64_t rate_limit_wait_micros = 0;  // Total time of waiting for it.
  // How often a merge operator has failed in a flush or a compaction. The merge
  // operands were kept, and reads of their key return the error.
  uint64_t merge_failures = 0;
  // Tables that were removed without being read, because DeleteRange had
  // removed everything in them.
  uint64_t hidden_tables_removed = 0;

  // --- Block cache. hits + misses = lookups, without those of compactions.
  uint64_t block_cache_hits = 0;
  uint64_t block_cache_misses = 0;
  uint64_t block_cache_evictions = 0;
  uint64_t block_cache_usage = 0;     // Gauge: bytes.
  uint64_t block_cache_capacity = 0;  // Gauge: bytes.
  uint64_t table_opens = 0;

  // --- Gauges.
  uint64_t active_memtable_bytes = 0;  // Memory of the active memtable.
  uint64_t active_memtable_entries = 0;
  uint64_t memtable_bytes = 0;    // Memory of all memtables.
  uint64_t memtable_entries = 0;  // Entries of all memtables.
  uint64_t memtables = 0;         // Including the active one.
  uint64_t open_iterators = 0;
  uint64_t snapshots = 0;
  uint64_t oldest_snapshot_sequence = 0;  // 0: there is none.
  uint64_t running_flushes = 0;
  uint64_t running_compactions = 0;
  // An estimate of the bytes that compactions must rewrite until no level is
  // above its target.
  uint64_t pending_compaction_bytes = 0;
  uint64_t tables = 0;
  uint64_t table_bytes = 0;     // Size of all current tables.
  uint64_t range_deletes = 0;   // In tables. They may be divided into pieces.
  uint64_t obsolete_bytes = 0;  // Size of tables that only old readers need.
  // An estimate of how large all tables and blob files would be after a full
  // compaction.
  uint64_t estimated_live_bytes = 0;
  uint64_t estimated_keys = 0;  // Including those in memtables.
  uint64_t open_tables = 0;
  // Memory for indexes and filters of open tables that is not in the cache.
  uint64_t table_memory_bytes = 0;
  // Memory for what the manifest says of each table, open or not.
  uint64_t table_metadata_bytes = 0;
  uint64_t wal_files = 0;
  uint64_t wal_file_bytes = 0;  // Without disk space reserved in advance.
  uint64_t min_log_number = 0;  // The oldest log that is still needed.
  uint64_t live_versions = 0;   // Versions of the tree that are still in use.
  uint64_t base_level = 0;      // The level that level 0 is compacted into.
  bool flush_pending = false;
  bool compaction_pending = false;
  bool writes_stopped = false;      // Writes wait at this moment.
  uint64_t delayed_write_rate = 0;  // Bytes a second; 0: not slowed down.
  bool writes_refused = false;      // After a failure, until DB::Resume.

  std::array<LevelMetrics, kLevels> levels;
  std::array<StallMetrics, kStallCauses> stalls;  // By StallCause.

  LatencySummary get_latency;
  LatencySummary multiget_latency;  // Of a whole call.
  // Of a batch. This includes its waits in the queue and for flushes, but not
  // its waits for disk space.
  LatencySummary write_latency;
  LatencySummary seek_latency;
  LatencySummary wal_sync_latency;
  LatencySummary flush_latency;
  LatencySummary compaction_latency;

  // --- Expiry and filters: counted when a compaction's result is installed.
  uint64_t entries_expired = 0;
  // Tables that were removed without being read, because all had expired.
  uint64_t expired_tables_removed = 0;
  uint64_t entries_filtered = 0;  // Removed by a compaction filter.
  uint64_t values_changed_by_filter = 0;

  // --- Transactions: counted when the call returns.
  uint64_t transactions_committed = 0;
  uint64_t transaction_conflicts = 0;  // kAborted, but not for a deadlock.
  uint64_t deadlocks = 0;
  uint64_t lock_timeouts = 0;
  // Gauges.
  uint64_t open_transactions = 0;
  uint64_t transaction_locks = 0;    // Locked keys and ranges.
  uint64_t lock_bytes = 0;           // Their memory.
  uint64_t indexed_batch_bytes = 0;  // Memory of transactions and indexes.

  // --- Successful calls of IngestExternalFiles, and the files that they added.
  uint64_t ingestions = 0;
  uint64_t ingested_tables = 0;
  uint64_t ingested_bytes = 0;

  uint64_t catch_ups = 0;  // Successful calls of CatchUp.
  // Gauge: logs that stay only for GetUpdatesSince (keep_wal_bytes).
  uint64_t kept_wal_bytes = 0;
  // How often a filter ruled ReadOptions::prefix out for a table.
  uint64_t prefix_filter_useful = 0;
  // Gauge: column families with disable_auto_compactions.
  uint64_t paused_families = 0;

  // --- Blob files (min_blob_size). The figures for tables do not include them.
  uint64_t blob_bytes_written = 0;  // By flushes and compactions.
  uint64_t blob_bytes_read = 0;     // From the files, also by compactions.
  // Gauges, of the current files.
  uint64_t blob_files = 0;
  uint64_t blob_file_bytes = 0;
  uint64_t dead_blob_bytes = 0;  // Their values to which no table refers.

  // Values that a compaction has kept from its filter, because a snapshot sees
  // them. Counted when its result is installed.
  uint64_t values_not_filtered = 0;

  const StallMetrics& stall(StallCause cause) const {
    return stalls[static_cast<size_t>(cause)];
  }

  // Bytes that flushes and compactions wrote to tables and blob files, for
  // each byte of batches. The write-ahead log is not included; it adds about 1.
  // 0 before the first write. Files that Open makes from logs are not counted.
  double WriteAmplification() const;
  // The same, including the write-ahead log.
  double WriteAmplificationWithWal() const;
  // Bytes of tables and blob files for each live byte, an estimate: 1 is ideal.
  // 0 if there are no tables.
  double SpaceAmplification() const;
  // Bytes of keys and values for each byte of tables. 0 if there are no tables.
  double CompressionRatio() const;
  // The share of lookups that the block cache could answer: 0 to 1.
  double CacheHitRate() const;
};

// --- Definitions

namespace internal {
constexpr double Ratio(uint64_t part, uint64_t whole) {
  return whole == 0 ? 0
                    : static_cast<double>(part) / static_cast<double>(whole);
}
}  // namespace internal

inline double LevelMetrics::CompressionRatio() const {
  return internal::Ratio(raw_bytes, bytes);
}
inline double Metrics::WriteAmplification() const {
  return internal::Ratio(
      flush_bytes + compaction_written_bytes + blob_bytes_written,
      bytes_written);
}
inline double Metrics::WriteAmplificationWithWal() const {
  return internal::Ratio(
      wal_bytes + flush_bytes + compaction_written_bytes + blob_bytes_written,
      bytes_written);
}
inline double Metrics::SpaceAmplification() const {
  return internal::Ratio(table_bytes + blob_file_bytes, estimated_live_bytes);
}
inline double Metrics::CompressionRatio() const {
  uint64_t raw = 0;
  uint64_t stored = 0;
  for (const LevelMetrics& level : levels) {
    raw += level.raw_bytes;
    stored += level.bytes;
  }
  return internal::Ratio(raw, stored);
}
inline double Metrics::CacheHitRate() const {
  return internal::Ratio(block_cache_hits,
                         block_cache_hits + block_cache_misses);
}

}  // namespace lissom

#endif  // LISSOM_METRICS_H_
