// Metrics are the numbers of an open database at one moment. They are a plain
// struct of plain values, which you can print, compare or send elsewhere.
// DB::GetProperty("lissom.stats") returns the same numbers as text.
//
// Counters begin at Open and only grow; gauges are current values. Latencies
// are sampled (DBOptions::statistics_level), so the count of a summary is the
// number of samples, not of calls. Each value is correct by itself, but the
// values are read one after the other, within some microseconds. So in a busy
// database sums over several values may differ slightly from their total.
#ifndef LISSOM_METRICS_H_
#define LISSOM_METRICS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "lissom/status.h"

namespace lissom {

// The number of values of StallCause.
inline constexpr size_t kStallCauses = 7;

// Returns the name that messages, properties and events give to a cause, such
// as "memtables" or "level0_files".
constexpr std::string_view StallCauseName(StallCause cause) {
  constexpr std::array<std::string_view, kStallCauses> kNames = {
      "memtables",   "level0_files", "pending_compaction",
      "space_limit", "manifest",     "ingestion",
      "resume"};
  const auto index = static_cast<size_t>(cause);
  return index < kNames.size() ? kNames[index] : "unknown";
}

// Latencies in nanoseconds. Percentiles are at most 13 percent too high. All
// values are 0 if there is no sample.
struct LatencySummary {
  uint64_t count = 0;  // The number of samples.
  uint64_t p50 = 0;    // The median.
  uint64_t p90 = 0;    // The 90th percentile.
  uint64_t p99 = 0;    // The 99th percentile.
  uint64_t p999 = 0;   // The 99.9th percentile.
  uint64_t max = 0;    // The largest sample.
  uint64_t min = 0;    // The smallest sample.
  uint64_t p95 = 0;    // The 95th percentile.
  uint64_t sum = 0;    // The sum of the samples.
  // An estimate of their standard deviation.
  uint64_t deviation = 0;
};

// Waits with one cause. Every wait is counted, whatever the statistics level.
struct StallMetrics {
  uint64_t count = 0;       // Waits that have ended.
  uint64_t micros = 0;      // Their total time, over all writers.
  uint64_t p99_micros = 0;  // The 99th percentile of their times.
  uint64_t max_micros = 0;  // The longest of them.
};

// The metrics of one level. Compactions count for the level they write to.
struct LevelMetrics {
  // --- Gauges.
  uint64_t tables = 0;     // The number of its tables.
  uint64_t bytes = 0;      // The size of their files.
  uint64_t raw_bytes = 0;  // Keys and values, before compression.
  // The size that it should have. 0: it has no target, or should be empty.
  uint64_t target_bytes = 0;
  // From 1 on, a compaction is due. It is 0 for the last level.
  double score = 0;

  // --- Counters.
  uint64_t get_hits = 0;       // Keys whose newest entry was found here.
  uint64_t compactions = 0;    // Merges into this level; level 0: also flushes.
  uint64_t moves = 0;          // Tables moved here without being rewritten.
  uint64_t read_bytes = 0;     // Input files, of both levels.
  uint64_t written_bytes = 0;  // Output files.
  uint64_t micros = 0;         // Time that flushes or compactions took.

  // Returns the bytes of keys and values for each byte of file, or 0 if the
  // level is empty.
  double CompressionRatio() const;
};

struct Metrics {
  static constexpr size_t kLevels = 7;  // The number of levels of a tree.

  // --- Writes: counted when a batch is acknowledged.
  // Puts, deletes and merges. A DeleteRange counts once.
  uint64_t keys_written = 0;
  uint64_t batches_written = 0;  // Batches; a single Put counts as one.
  uint64_t bytes_written = 0;    // Size of the batches, as written to the log.

  // --- Log: counted when the call to the file system has succeeded.
  uint64_t wal_writes = 0;  // Appends; each may contain many batches.
  uint64_t wal_bytes = 0;   // Appended, including the headers of records.
  uint64_t wal_syncs = 0;   // Syncs of a log.

  // --- Point reads: counted when the call returns.
  uint64_t gets = 0;           // Calls of Get.
  uint64_t multigets = 0;      // Calls of MultiGet.
  uint64_t multiget_keys = 0;  // Keys of these calls.
  uint64_t keys_found = 0;     // Keys that Get and MultiGet found.
  // Keys that do not exist. A key with another error is in neither count.
  uint64_t keys_not_found = 0;
  // Keys whose newest entry, possibly a tombstone, was in a memtable.
  // LevelMetrics::get_hits counts those whose newest entry was in a table.
  uint64_t memtable_hits = 0;
  // How often a filter ruled a key out, so that a table was not searched.
  uint64_t filter_useful = 0;
  // How often a table was searched although it did not have the key.
  uint64_t filter_false_positives = 0;

  // --- Iterators.
  uint64_t iterators_created = 0;  // Iterators that were made.
  uint64_t seeks = 0;  // Seek, SeekForPrev, SeekToFirst, SeekToLast.
  uint64_t nexts = 0;  // Next and Prev.
  // Iterators that were destroyed with an error that the program had not read:
  // it may have taken the end of the scan for the end of the data. This is a
  // bug of the program (lissom/iterator.h).
  uint64_t unread_iterator_errors = 0;

  // --- Background work: counted when a job's result is installed.
  uint64_t flushes = 0;                // Flushes that have succeeded.
  uint64_t flush_bytes = 0;            // Size of the tables written.
  uint64_t compactions = 0;            // Compactions, without moves of tables.
  uint64_t compaction_read_bytes = 0;  // Size of their inputs.
  uint64_t compaction_written_bytes = 0;  // Size of their new tables.
  uint64_t compaction_entries_in = 0;     // Entries that they read.
  uint64_t compaction_entries_out = 0;    // Entries that they wrote.
  // Entries that no read could see any more, or that were merged into others.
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

  // --- Block cache: the lookups of compactions are not counted.
  // Lookups that found their block. Those of other databases that share the
  // cache do not count.
  uint64_t block_cache_hits = 0;
  uint64_t block_cache_misses = 0;     // Lookups that did not.
  uint64_t block_cache_evictions = 0;  // Blocks removed to make room.
  uint64_t block_cache_usage = 0;      // Gauge: the bytes in use.
  uint64_t block_cache_capacity = 0;   // Gauge: the bytes that it may use.
  uint64_t table_opens = 0;            // How often a table was opened.

  // --- Gauges.
  // Memory of the active memtables, which take the writes.
  uint64_t active_memtable_bytes = 0;
  uint64_t active_memtable_entries = 0;  // Their entries.
  uint64_t memtable_bytes = 0;           // Memory of all memtables.
  uint64_t memtable_entries = 0;         // Entries of all memtables.
  uint64_t memtables = 0;                // Their number, with the active ones.
  uint64_t open_iterators = 0;           // Iterators that exist.
  uint64_t snapshots = 0;                // Snapshots that exist.
  // The sequence number of the oldest snapshot. 0: there is none.
  uint64_t oldest_snapshot_sequence = 0;
  uint64_t running_flushes = 0;      // Flushes at this moment.
  uint64_t running_compactions = 0;  // Compactions at this moment.
  // An estimate of the bytes that compactions must rewrite until no level is
  // above its target.
  uint64_t pending_compaction_bytes = 0;
  uint64_t tables = 0;       // The number of current tables.
  uint64_t table_bytes = 0;  // Size of all current tables.
  // Range deletes in tables. One may be divided into several pieces.
  uint64_t range_deletes = 0;
  uint64_t obsolete_bytes = 0;  // Size of tables that only old readers need.
  // An estimate of how large all tables and blob files would be after a full
  // compaction.
  uint64_t estimated_live_bytes = 0;
  uint64_t estimated_keys = 0;  // An estimate of the keys, also in memtables.
  uint64_t open_tables = 0;     // Tables whose files are open.
  // Memory for indexes and filters of open tables that is not in the cache, and
  // for dictionaries.
  uint64_t table_memory_bytes = 0;
  // Memory for what the manifest says of each table, open or not.
  uint64_t table_metadata_bytes = 0;
  uint64_t wal_files = 0;           // The number of write-ahead logs.
  uint64_t wal_file_bytes = 0;      // Their size, without reserved space.
  uint64_t min_log_number = 0;      // The oldest log that is still needed.
  uint64_t live_versions = 0;       // The states of the tree that are in use.
  uint64_t base_level = 0;          // The level that level 0 is compacted into.
  bool flush_pending = false;       // A memtable waits for or is in its flush.
  bool compaction_pending = false;  // A compaction waits for a thread.
  bool writes_stopped = false;      // Writes wait at this moment.
  // The bytes a second to which writes are slowed down. 0: they are not.
  uint64_t delayed_write_rate = 0;
  // Writes are refused after a failure, until DB::Resume.
  bool writes_refused = false;

  std::array<LevelMetrics, kLevels> levels;  // Element n is for level n.
  // The waits of writes, with a StallCause as the index; see stall().
  std::array<StallMetrics, kStallCauses> stalls;

  // --- Latencies.
  LatencySummary get_latency;       // Of a Get.
  LatencySummary multiget_latency;  // Of a whole MultiGet.
  // Of a batch. This includes its waits in the queue and for flushes, but not
  // its waits for disk space.
  LatencySummary write_latency;
  LatencySummary seek_latency;        // Of a seek of an iterator.
  LatencySummary wal_sync_latency;    // Of a sync of a write-ahead log.
  LatencySummary flush_latency;       // Of a flush.
  LatencySummary compaction_latency;  // Of a compaction.

  // --- Expiry and filters: counted when a compaction's result is installed.
  uint64_t entries_expired = 0;  // Values that were removed as expired.
  // Tables that were removed without being read, because all had expired.
  uint64_t expired_tables_removed = 0;
  uint64_t entries_filtered = 0;          // Values that a filter removed.
  uint64_t values_changed_by_filter = 0;  // Values that it replaced.

  // --- Transactions: counted when the call returns.
  uint64_t transactions_committed = 0;  // Commits that have succeeded.
  uint64_t transaction_conflicts = 0;   // Calls that met a conflict.
  uint64_t deadlocks = 0;               // Calls that would have deadlocked.
  uint64_t lock_timeouts = 0;           // Waits for a lock that timed out.
  uint64_t open_transactions = 0;       // Gauge: transactions under way.
  uint64_t transaction_locks = 0;       // Gauge: locked keys and ranges.
  uint64_t lock_bytes = 0;              // Gauge: their memory.
  // Gauge: the memory of transactions and of indexed batches.
  uint64_t indexed_batch_bytes = 0;

  // --- Ingestion.
  uint64_t ingestions = 0;       // Successful calls of IngestExternalFiles.
  uint64_t ingested_tables = 0;  // The tables that they added.
  uint64_t ingested_bytes = 0;   // The size of these tables.

  uint64_t catch_ups = 0;  // Successful calls of CatchUp.
  // Gauge: the size of the logs that stay only for GetUpdatesSince
  // (keep_wal_bytes).
  uint64_t kept_wal_bytes = 0;
  // How often a filter ruled ReadOptions::prefix out for a table.
  uint64_t prefix_filter_useful = 0;
  // Gauge: column families with disable_auto_compactions.
  uint64_t paused_families = 0;

  // --- Blob files (min_blob_size). The figures for tables do not include them.
  uint64_t blob_bytes_written = 0;  // Written by flushes and compactions.
  uint64_t blob_bytes_read = 0;     // Read from files, also by compactions.
  uint64_t blob_files = 0;          // Gauge: the number of current files.
  uint64_t blob_file_bytes = 0;     // Gauge: their size.
  // Gauge: the bytes of their values to which no table refers.
  uint64_t dead_blob_bytes = 0;

  // Values that a compaction has kept from its filter, because a snapshot sees
  // them. Counted when its result is installed.
  uint64_t values_not_filtered = 0;

  // Blocks of flushes and compactions whose frames did not decode to what was
  // written, and that were stored without frames instead. Nothing is lost, but
  // the hardware or lissom has a fault. Counted when a table is finished.
  uint64_t frame_check_failures = 0;

  // The block_cache_hits for parts of indexes, which include the filters. A
  // small table keeps its index while it is open, and needs no such lookup.
  uint64_t index_cache_hits = 0;
  uint64_t index_cache_misses = 0;  // The block_cache_misses for these parts.
  uint64_t failed_table_opens = 0;  // The table_opens that have failed.
  // Gauge: the tombstones among active_memtable_entries.
  uint64_t active_memtable_deletes = 0;
  uint64_t memtable_deletes = 0;  // Gauge: those among memtable_entries.
  // Events that were queued for listeners, except changes of the stall
  // condition. A listener that counts its calls can tell how far it is behind.
  uint64_t listener_events = 0;

  // Returns the waits of writes with this cause.
  const StallMetrics& stall(StallCause cause) const {
    return stalls[static_cast<size_t>(cause)];
  }

  // Returns the bytes that flushes and compactions wrote to tables and blob
  // files, for each byte of batches. The write-ahead log is not included; it
  // adds about 1. The result is 0 before the first write. Files that Open makes
  // from logs are not counted.
  double WriteAmplification() const;
  // Returns the write amplification including the write-ahead log.
  double WriteAmplificationWithWal() const;
  // Estimates the bytes of tables and blob files for each live byte: 1 is
  // ideal. The result is 0 if there are no tables.
  double SpaceAmplification() const;
  // Returns the bytes of keys and values for each byte of tables, or 0 if there
  // are no tables.
  double CompressionRatio() const;
  // Returns the share of lookups that the block cache could answer, 0 to 1.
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
