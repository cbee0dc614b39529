// Metrics holds the statistics of an open database at one moment. It is a plain
// struct of plain values, which you can print, compare or export.
// DB::GetProperty("lissom.stats") returns the same numbers as text.
//
// Counters start at Open and only increase; gauges are current values.
// Latencies are sampled (DBOptions::statistics_level), so the count in a
// summary is the number of samples, not the number of calls. Each value is
// accurate, but the values are read one after the other, within a few
// microseconds. In a busy database, the sum of several values may therefore
// differ slightly from the reported total.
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

// Returns the name of a write stall cause as it appears in messages, properties
// and events, such as "memtables" or "level0_files".
constexpr std::string_view StallCauseName(StallCause cause) {
  constexpr std::array<std::string_view, kStallCauses> kNames = {
      "memtables",   "level0_files", "pending_compaction",
      "space_limit", "manifest",     "ingestion",
      "resume"};
  const auto index = static_cast<size_t>(cause);
  return index < kNames.size() ? kNames[index] : "unknown";
}

// A summary of latencies, in nanoseconds. Percentiles are overestimated by at
// most 13%. All values are 0 if there are no samples.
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

// The write stalls that have one particular cause. Every stall is counted,
// regardless of the statistics level.
struct StallMetrics {
  uint64_t count = 0;       // The number of stalls that have ended.
  uint64_t micros = 0;      // Their total duration, summed over all writers.
  uint64_t p99_micros = 0;  // The 99th percentile of their durations.
  uint64_t max_micros = 0;  // The longest of them.
};

// The metrics of one level of the LSM tree. A compaction is counted in the
// level that it writes to. All sizes include blob files: a level has the
// values to which its tables refer, with their stored size.
struct LevelMetrics {
  // --- Gauges.
  uint64_t tables = 0;     // The number of its SSTables.
  uint64_t bytes = 0;      // The size of their files.
  uint64_t raw_bytes = 0;  // Keys and values, before compression.
  // The level's target size, or 0 if it has no target or should be empty.
  uint64_t target_bytes = 0;
  // The compaction score. A compaction is due when it is 1 or more, but
  // may be postponed (docs/compaction.md). It is 0 for the last level.
  double score = 0;

  // --- Counters.
  uint64_t get_hits = 0;  // Keys whose newest entry was found here.
  // Compactions into this level. For level 0, this includes flushes.
  uint64_t compactions = 0;
  uint64_t moves = 0;          // Tables moved here without being rewritten.
  uint64_t read_bytes = 0;     // The size of the input files, from both levels.
  uint64_t written_bytes = 0;  // The size of the output files.
  uint64_t micros = 0;         // Time that flushes or compactions took.

  // Returns the uncompressed size of the keys and values divided by the size of
  // the files, or 0 if the level is empty.
  double CompressionRatio() const;
};

struct Metrics {
  static constexpr size_t kLevels = 7;  // The number of levels in the LSM tree.

  // --- Writes: counted when a batch is acknowledged.
  // Puts, deletes and merges. A DeleteRange counts once.
  uint64_t keys_written = 0;
  uint64_t batches_written = 0;  // Batches; a single Put counts as one.
  uint64_t bytes_written = 0;    // Size of the batches, as written to the WAL.

  // --- WAL: counted when the call to the file system has succeeded.
  uint64_t wal_writes = 0;  // Appends; each may contain many batches.
  uint64_t wal_bytes = 0;   // Bytes appended, including record headers.
  uint64_t wal_syncs = 0;   // Syncs of a WAL file.

  // --- Point reads: counted when the call returns.
  uint64_t gets = 0;           // Calls to Get.
  uint64_t multigets = 0;      // Calls to MultiGet.
  uint64_t multiget_keys = 0;  // Keys requested by these calls.
  uint64_t keys_found = 0;     // Keys that Get and MultiGet found.
  // Keys that were not found. A key whose read fails with another error counts
  // neither as found nor as not found.
  uint64_t keys_not_found = 0;
  // Keys whose newest entry, possibly a tombstone, was in a memtable.
  // LevelMetrics::get_hits counts those whose newest entry was in a table.
  uint64_t memtable_hits = 0;
  // How often a Bloom filter ruled out a key, so that an SSTable was not
  // searched.
  uint64_t filter_useful = 0;
  // How often an SSTable was searched although it did not contain the key.
  uint64_t filter_false_positives = 0;

  // --- Iterators.
  uint64_t iterators_created = 0;  // Iterators that were created.
  uint64_t seeks = 0;  // Seek, SeekForPrev, SeekToFirst, SeekToLast.
  uint64_t nexts = 0;  // Next and Prev.
  // Iterators that were destroyed with an error that the program had not read.
  // This is a bug in the program, which may have mistaken the failed scan for
  // the end of the data (lissom/iterator.h).
  uint64_t unread_iterator_errors = 0;

  // --- Background work: counted when a job's result is installed.
  uint64_t flushes = 0;                   // Flushes that have succeeded.
  uint64_t flush_bytes = 0;               // Size of the tables written.
  uint64_t compactions = 0;               // Compactions, excluding table moves.
  uint64_t compaction_read_bytes = 0;     // Size of their inputs.
  uint64_t compaction_written_bytes = 0;  // Size of their new tables.
  uint64_t compaction_entries_in = 0;     // Entries that they read.
  uint64_t compaction_entries_out = 0;    // Entries that they wrote.
  // Entries that were no longer visible to any read, or that were merged into
  // others.
  uint64_t compaction_entries_dropped = 0;
  uint64_t background_errors = 0;       // Failed background jobs.
  uint64_t rate_limited_bytes = 0;      // Written under a rate limiter.
  uint64_t rate_limit_wait_micros = 0;  // Total time spent waiting for it.
  // How often a merge operator has failed in a flush or a compaction. The merge
  // operands were kept, and reads of their key return the error.
  uint64_t merge_failures = 0;
  // Tables that were removed without being read, because DeleteRange had
  // removed everything in them.
  uint64_t hidden_tables_removed = 0;

  // --- Block cache: lookups by compactions are not counted.
  // Lookups that found their block in the cache. Lookups by other databases
  // that share the cache are not counted.
  uint64_t block_cache_hits = 0;
  uint64_t block_cache_misses = 0;     // Lookups that missed the cache.
  uint64_t block_cache_evictions = 0;  // Blocks removed to make room.
  uint64_t block_cache_usage = 0;      // Gauge: the bytes in use.
  uint64_t block_cache_capacity = 0;   // Gauge: the bytes that it may use.
  uint64_t table_opens = 0;            // How often a table was opened.

  // --- Gauges.
  // Memory used by the active memtables, which receive the writes.
  uint64_t active_memtable_bytes = 0;
  uint64_t active_memtable_entries = 0;  // Their entries.
  uint64_t memtable_bytes = 0;           // Memory of all memtables.
  uint64_t memtable_entries = 0;         // Entries of all memtables.
  // The number of memtables, including the active ones.
  uint64_t memtables = 0;
  uint64_t open_iterators = 0;  // Iterators that exist.
  uint64_t snapshots = 0;       // Snapshots that exist.
  // The sequence number of the oldest snapshot, or 0 if there is none.
  uint64_t oldest_snapshot_sequence = 0;
  uint64_t running_flushes = 0;      // Flushes in progress.
  uint64_t running_compactions = 0;  // Compactions in progress.
  // An estimate of the bytes that compactions must rewrite until no level is
  // above its target.
  uint64_t pending_compaction_bytes = 0;
  uint64_t tables = 0;       // The number of live SSTables.
  uint64_t table_bytes = 0;  // Size of all live SSTables.
  // Range deletes in SSTables. One range delete may be split into several
  // pieces.
  uint64_t range_deletes = 0;
  // The size of tables that compactions have replaced, but that iterators or
  // other reads still use.
  uint64_t obsolete_bytes = 0;
  // An estimate of how large all tables and blob files would be after a full
  // compaction.
  uint64_t estimated_live_bytes = 0;
  // An estimate of the number of keys, including the keys in memtables.
  uint64_t estimated_keys = 0;
  uint64_t open_tables = 0;  // Tables whose files are open.
  // Memory used outside the block cache by the indexes and filters of open
  // tables, plus the memory for dictionaries.
  uint64_t table_memory_bytes = 0;
  // Memory for the manifest's metadata about each table, open or not.
  uint64_t table_metadata_bytes = 0;
  uint64_t wal_files = 0;       // The number of WAL files.
  uint64_t wal_file_bytes = 0;  // Their size, excluding preallocated space.
  // The number of the oldest WAL file that is still needed.
  uint64_t min_log_number = 0;
  uint64_t live_versions = 0;  // The versions of the LSM tree in use.
  uint64_t base_level = 0;     // The level that level 0 is compacted into.
  // A memtable is waiting to be flushed, or is being flushed.
  bool flush_pending = false;
  bool compaction_pending = false;  // A compaction is waiting for a thread.
  bool writes_stopped = false;      // Writes are currently stalled.
  // The rate to which writes are slowed down, in bytes per second, or 0 if they
  // are not slowed down.
  uint64_t delayed_write_rate = 0;
  // Writes are being rejected after a failure, until DB::Resume.
  bool writes_refused = false;

  std::array<LevelMetrics, kLevels> levels;  // Element n is for level n.
  // The write stalls, indexed by StallCause; see stall().
  std::array<StallMetrics, kStallCauses> stalls;

  // --- Latencies.
  LatencySummary get_latency;       // The latency of a Get.
  LatencySummary multiget_latency;  // The latency of a whole MultiGet.
  // The latency of writing a batch. It includes waits in the write queue and
  // for flushes, but not waits for disk space.
  LatencySummary write_latency;
  LatencySummary seek_latency;        // The latency of an iterator seek.
  LatencySummary wal_sync_latency;    // The latency of a WAL sync.
  LatencySummary flush_latency;       // The duration of a flush.
  LatencySummary compaction_latency;  // The duration of a compaction.

  // --- Expiry and filters: counted when a compaction's result is installed.
  uint64_t entries_expired = 0;  // Values that were removed as expired.
  // Tables that were removed without being read, because all their values had
  // expired.
  uint64_t expired_tables_removed = 0;
  uint64_t entries_filtered = 0;  // Values that a compaction filter removed.
  // Values that a compaction filter replaced.
  uint64_t values_changed_by_filter = 0;

  // --- Transactions: counted when the call returns.
  uint64_t transactions_committed = 0;  // Commits that have succeeded.
  uint64_t transaction_conflicts = 0;   // Calls that hit a conflict.
  uint64_t deadlocks = 0;               // Calls that would have deadlocked.
  uint64_t lock_timeouts = 0;           // Waits for a lock that timed out.
  uint64_t open_transactions = 0;       // Gauge: transactions in progress.
  uint64_t transaction_locks = 0;       // Gauge: locked keys and ranges.
  uint64_t lock_bytes = 0;              // Gauge: the memory of these locks.
  // Gauge: the memory of transactions and of indexed batches.
  uint64_t indexed_batch_bytes = 0;

  // --- Ingestion.
  uint64_t ingestions = 0;       // Successful calls to IngestExternalFiles.
  uint64_t ingested_tables = 0;  // The tables that they added.
  uint64_t ingested_bytes = 0;   // The size of these tables.

  uint64_t catch_ups = 0;  // Successful calls to CatchUp.
  // Gauge: the size of the WAL files that are kept only for GetUpdatesSince
  // (keep_wal_bytes).
  uint64_t kept_wal_bytes = 0;
  // How often a Bloom filter showed that an SSTable has no key with
  // ReadOptions::prefix.
  uint64_t prefix_filter_useful = 0;
  // Gauge: column families with disable_auto_compactions.
  uint64_t paused_families = 0;

  // --- Blob files (min_blob_size). Except in `levels`, the figures for tables
  // do not include them.
  // Written by flushes and compactions. A WAL that becomes a blob file is not
  // written again, and does not count.
  uint64_t blob_bytes_written = 0;
  uint64_t blob_bytes_read = 0;  // Read from files, also by compactions.
  uint64_t blob_files = 0;       // Gauge: the number of live blob files.
  uint64_t blob_file_bytes = 0;  // Gauge: their size.
  // Gauge: the bytes of their values to which no table refers.
  uint64_t dead_blob_bytes = 0;
  // Gauge: how many of the blob files are automatic, and so named like tables.
  uint64_t automatic_blob_files = 0;
  uint64_t automatic_blob_file_bytes = 0;  // Gauge: their size.

  // Values that a compaction did not pass to its filter, because they are
  // visible to a snapshot. They are counted when the compaction's result is
  // installed.
  uint64_t values_not_filtered = 0;

  // Blocks from flushes and compactions whose frames did not decode to the
  // original data, and that were stored without frames instead. No data is
  // lost, but this indicates a hardware fault or a bug in lissom. They are
  // counted when a table is finished.
  uint64_t frame_check_failures = 0;

  // The block_cache_hits for index partitions, which include the filters. A
  // small table keeps its index in memory while it is open, and needs no such
  // lookup.
  uint64_t index_cache_hits = 0;
  // The block_cache_misses for index partitions.
  uint64_t index_cache_misses = 0;
  uint64_t failed_table_opens = 0;  // The table_opens that have failed.
  // Gauge: the tombstones among active_memtable_entries.
  uint64_t active_memtable_deletes = 0;
  // Gauge: the tombstones among memtable_entries.
  uint64_t memtable_deletes = 0;
  // Events that were queued for listeners, except changes of the stall
  // condition. A listener that counts its calls can tell how far it is behind.
  uint64_t listener_events = 0;

  // Returns the write stalls with this cause.
  const StallMetrics& stall(StallCause cause) const {
    return stalls[static_cast<size_t>(cause)];
  }

  // Returns the bytes that flushes and compactions wrote to SSTables and blob
  // files, divided by the bytes of the written batches. The WAL is not
  // included; it adds about 1. The result is 0 before the first write. Files
  // that Open creates while it replays the WAL are not counted.
  double WriteAmplification() const;
  // Returns the write amplification including the WAL.
  double WriteAmplificationWithWal() const;
  // Estimates the size of the SSTables and blob files divided by the size of
  // the live data; 1 is ideal. The result is 0 if there are no tables.
  double SpaceAmplification() const;
  // Returns the uncompressed size of the keys and values divided by the size of
  // the SSTables, or 0 if there are no tables.
  double CompressionRatio() const;
  // Returns the fraction of lookups that hit the block cache, 0 to 1.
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
