#include "db/metrics/stats_text.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "db/metrics/metric_fields.h"
#include "util/strings.h"

namespace lissom {

std::string Counted(uint64_t count, const char* noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

namespace {

using internal::Ratio;
using Row = std::vector<std::string>;

// Formats rows as a table. The columns are two spaces apart. The first one is
// aligned to the left, the others to the right.
std::string TableText(const std::vector<Row>& rows) {
  std::vector<size_t> widths;
  for (const Row& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], row[i].size());
    }
  }
  std::string text;
  for (const Row& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      const std::string padding(widths[i] - row[i].size(), ' ');
      text += i == 0 ? row[i] + padding : "  " + padding + row[i];
    }
    text += '\n';
  }
  return text;
}

std::string Fixed(double value) { return absl::StrFormat("%.2f", value); }
std::string Percent(double part) {
  return absl::StrFormat("%.1f %%", part * 100);
}
std::string Number(uint64_t value) { return absl::StrCat(value); }
std::string MicrosText(uint64_t micros) {
  return DurationText(absl::Microseconds(micros));
}
std::string NanosText(uint64_t nanos) {
  return DurationText(absl::Nanoseconds(nanos));
}

// Is there anything to show for this level?
bool IsOfInterest(const LevelMetrics& level) {
  return level.tables > 0 || level.target_bytes > 0 || level.compactions > 0 ||
         level.moves > 0 || level.get_hits > 0;
}

std::string LevelTable(const Metrics& m) {
  std::vector<Row> rows = {{"level", "tables", "size", "target", "score",
                            "ratio", "get hits", "jobs", "moves", "read",
                            "written", "w-amp", "time"}};
  LevelMetrics sum;
  for (size_t i = 0; i < m.levels.size(); ++i) {
    const LevelMetrics& level = m.levels[i];
    sum.bytes += level.bytes;
    sum.get_hits += level.get_hits;
    sum.compactions += level.compactions;
    sum.moves += level.moves;
    sum.read_bytes += level.read_bytes;
    sum.written_bytes += level.written_bytes;
    sum.micros += level.micros;
    if (!IsOfInterest(level)) continue;
    rows.push_back(
        {absl::StrCat("L", i), Number(level.tables), BytesText(level.bytes),
         level.target_bytes == 0 ? "-" : BytesText(level.target_bytes),
         Fixed(level.score), Fixed(level.CompressionRatio()),
         Number(level.get_hits), Number(level.compactions), Number(level.moves),
         BytesText(level.read_bytes), BytesText(level.written_bytes),
         Fixed(Ratio(level.written_bytes, m.bytes_written)),
         MicrosText(level.micros)});
  }
  rows.push_back({"sum", Number(m.tables), BytesText(sum.bytes), "", "",
                  Fixed(m.CompressionRatio()), Number(sum.get_hits),
                  Number(sum.compactions), Number(sum.moves),
                  BytesText(sum.read_bytes), BytesText(sum.written_bytes),
                  Fixed(m.WriteAmplification()), MicrosText(sum.micros)});
  return TableText(rows);
}

std::string WritesText(const Metrics& m) {
  return absl::StrCat(
      "writes      ", Counted(m.keys_written, "key"), " in ", m.batches_written,
      m.batches_written == 1 ? " batch, " : " batches, ",
      BytesText(m.bytes_written), "\n", "log         ", BytesText(m.wal_bytes),
      " in ", Counted(m.wal_writes, "append"), ", ",
      Counted(m.wal_syncs, "sync"), "; ", BytesText(m.wal_file_bytes), " in ",
      Counted(m.wal_files, "file"), "\n", "amplified   write ",
      Fixed(m.WriteAmplification()), " (", Fixed(m.WriteAmplificationWithWal()),
      " with the log), space ", Fixed(m.SpaceAmplification()), "\n",
      "memtables   ", m.memtables, " with ", m.memtable_entries, " entries, ",
      BytesText(m.memtable_bytes), "\n");
}

std::string ReadsText(const Metrics& m) {
  const uint64_t passed_in_vain = m.filter_false_positives;
  return absl::StrCat(
      "reads       ", Counted(m.gets, "get"), ", ", m.multigets,
      " multigets of ", Counted(m.multiget_keys, "key"), "; ", m.keys_found,
      " found, ", m.keys_not_found, " not, ", m.memtable_hits,
      " decided in memtables\n", "filters     ", m.filter_useful,
      " tables ruled out, ", passed_in_vain, " searched in vain (",
      Percent(Ratio(passed_in_vain, passed_in_vain + m.filter_useful)), ")\n",
      "iterators   ", m.iterators_created, " made, ", m.open_iterators,
      " open; ", Counted(m.seeks, "seek"), ", ", Counted(m.nexts, "move"), "\n",
      "snapshots   ", m.snapshots,
      m.snapshots == 0
          ? ""
          : absl::StrCat(", oldest at ", m.oldest_snapshot_sequence),
      "\n", "cache       ", Percent(m.CacheHitRate()), " of ",
      m.block_cache_hits + m.block_cache_misses, " questions answered; ",
      BytesText(m.block_cache_usage), " of ", BytesText(m.block_cache_capacity),
      ", ", m.block_cache_evictions, " evicted\n", "tables      ",
      m.open_tables, " of ", m.tables, " open, ",
      BytesText(m.table_memory_bytes), " of memory; ",
      Counted(m.table_opens, "open"), " so far\n");
}

// A line for each of these features that is in use.
std::string FeaturesText(const Metrics& m) {
  std::string text;
  if (m.paused_families > 0) {
    absl::StrAppend(&text, "paused      compactions of ", m.paused_families,
                    " of the column families\n");
  }
  if (m.entries_expired + m.expired_tables_removed > 0) {
    absl::StrAppend(&text, "expired     ", Counted(m.entries_expired, "value"),
                    " and ", Counted(m.expired_tables_removed, "whole table"),
                    "\n");
  }
  if (m.entries_filtered + m.values_changed_by_filter > 0) {
    absl::StrAppend(&text, "filtered    ", Counted(m.entries_filtered, "value"),
                    " removed, ", m.values_changed_by_filter, " changed\n");
  }
  if (m.values_not_filtered > 0) {
    absl::StrAppend(&text, "unfiltered  ",
                    Counted(m.values_not_filtered, "value"),
                    ", because of snapshots\n");
  }
  if (m.blob_files + m.blob_bytes_written > 0) {
    absl::StrAppend(&text, "blobs       ", BytesText(m.blob_file_bytes), " in ",
                    Counted(m.blob_files, "file"), ", ",
                    BytesText(m.dead_blob_bytes), " dead; ",
                    BytesText(m.blob_bytes_written), " written, ",
                    BytesText(m.blob_bytes_read), " read\n");
  }
  if (m.ingestions > 0) {
    absl::StrAppend(&text, "ingested    ", Counted(m.ingested_tables, "table"),
                    ", ", BytesText(m.ingested_bytes), "\n");
  }
  if (m.transactions_committed + m.transaction_conflicts + m.deadlocks +
          m.lock_timeouts + m.open_transactions >
      0) {
    absl::StrAppend(
        &text, "commits     ", Counted(m.transactions_committed, "transaction"),
        "; ", Counted(m.transaction_conflicts, "conflict"), ", ",
        Counted(m.deadlocks, "deadlock"), ", ",
        Counted(m.lock_timeouts, "timeout"), "; ", m.open_transactions,
        " open, with ", Counted(m.transaction_locks, "lock"), "\n");
  }
  return text;
}

std::string BackgroundText(const Metrics& m) {
  return absl::StrCat(
      "flushes     ", m.flushes, ", ", BytesText(m.flush_bytes), "; ",
      m.running_flushes, " running\n", "compactions ", m.compactions, ", ",
      BytesText(m.compaction_read_bytes), " read, ",
      BytesText(m.compaction_written_bytes), " written, ",
      m.compaction_entries_dropped, " of ", m.compaction_entries_in,
      " entries dropped; ", m.running_compactions, " running, ",
      BytesText(m.pending_compaction_bytes), " pending\n",
      m.rate_limited_bytes == 0
          ? ""
          : absl::StrCat("limited     ", BytesText(m.rate_limited_bytes),
                         ", which waited ",
                         MicrosText(m.rate_limit_wait_micros), "\n"),
      FeaturesText(m), "errors      ", m.background_errors,
      " of background jobs",
      m.unread_iterator_errors == 0
          ? ""
          : absl::StrCat(", ", m.unread_iterator_errors,
                         " of iterators that nobody read"),
      m.merge_failures == 0
          ? ""
          : absl::StrCat(", ", m.merge_failures, " of merge operators"),
      m.frame_check_failures == 0
          ? ""
          : absl::StrCat(", ", m.frame_check_failures, " of the frame encoder"),
      m.writes_refused ? "; writes are refused" : "",
      m.writes_stopped ? "; writes are stopped" : "",
      m.delayed_write_rate != 0
          ? absl::StrCat("; writes are slowed down to ",
                         BytesText(m.delayed_write_rate), "/s")
          : "",
      "\n");
}

std::string LatenciesText(const Metrics& m) {
  std::vector<Row> rows = {
      {"latency", "samples", "p50", "p90", "p99", "p99.9", "max"}};
  for (const TimedOperation& operation : kTimedOperations) {
    const LatencySummary& latency = m.*operation.member;
    if (latency.count == 0) continue;
    rows.push_back({operation.label, Number(latency.count),
                    NanosText(latency.p50), NanosText(latency.p90),
                    NanosText(latency.p99), NanosText(latency.p999),
                    NanosText(latency.max)});
  }
  return rows.size() == 1 ? "latency: no samples\n" : TableText(rows);
}

// Returns the width of a bar for `bytes`. A bar for `largest` has the whole
// `width`.
size_t BarWidth(uint64_t bytes, uint64_t largest, size_t width) {
  if (bytes == 0) return 0;
  // Below 64 KiB the scale is nearly linear, so that a few bytes do not get a
  // wide bar.
  const auto size = [](uint64_t b) {
    return std::log1p(static_cast<double>(b) / (64 << 10));
  };
  const double part = size(bytes) / size(largest);
  const double bar = std::round(part * static_cast<double>(width));
  return std::clamp(static_cast<size_t>(bar), size_t{1}, width);
}

std::string BarLine(const std::string& name, uint64_t bytes, uint64_t largest,
                    const std::string& words) {
  constexpr size_t kWidth = 40;
  const size_t bar = BarWidth(bytes, largest, kWidth);
  const size_t left = (kWidth - bar) / 2;
  return absl::StrFormat("%-4s%s%s%s  %s\n", name, std::string(left, ' '),
                         std::string(bar, '#'),
                         std::string(kWidth - bar - left, ' '), words);
}

}  // namespace

std::string StatsText(const Metrics& metrics) {
  return absl::StrCat(LevelTable(metrics), "\n", WritesText(metrics),
                      ReadsText(metrics), BackgroundText(metrics), "\n",
                      StallsText(metrics), "\n", LatenciesText(metrics));
}

std::string LevelsText(const Metrics& metrics) {
  std::vector<Row> rows = {{"level", "files", "size"}};
  for (size_t i = 0; i < metrics.levels.size(); ++i) {
    rows.push_back({Number(i), Number(metrics.levels[i].tables),
                    BytesText(metrics.levels[i].bytes)});
  }
  return TableText(rows);
}

std::string StallsText(const Metrics& metrics) {
  std::vector<Row> rows = {{"stalls", "count", "total", "p99", "max"}};
  for (size_t i = 0; i < metrics.stalls.size(); ++i) {
    const StallMetrics& stall = metrics.stalls[i];
    if (stall.count == 0) continue;
    rows.push_back({std::string(StallCauseName(static_cast<StallCause>(i))),
                    Number(stall.count), MicrosText(stall.micros),
                    MicrosText(stall.p99_micros),
                    MicrosText(stall.max_micros)});
  }
  return rows.size() == 1 ? "stalls: none\n" : TableText(rows);
}

std::string ShapeText(const Metrics& metrics) {
  uint64_t largest = metrics.memtable_bytes;
  for (const LevelMetrics& level : metrics.levels) {
    largest = std::max(largest, level.bytes);
  }
  std::string text =
      BarLine("mem", metrics.memtable_bytes, largest,
              absl::StrCat(Counted(metrics.memtables, "memtable"), ", ",
                           BytesText(metrics.memtable_bytes)));
  for (size_t i = 0; i < metrics.levels.size(); ++i) {
    const LevelMetrics& level = metrics.levels[i];
    if (level.tables == 0 && level.target_bytes == 0) continue;
    std::string words = absl::StrCat(Counted(level.tables, "table"), ", ",
                                     BytesText(level.bytes));
    if (level.target_bytes > 0) {
      absl::StrAppend(&words, " of ", BytesText(level.target_bytes));
    }
    if (level.score >= 1) {
      absl::StrAppend(&words, ", due (", Fixed(level.score), ")");
    }
    text += BarLine(absl::StrCat("L", i), level.bytes, largest, words);
  }
  absl::StrAppend(&text, Counted(metrics.tables, "table"), ", ",
                  BytesText(metrics.table_bytes));
  if (metrics.blob_files > 0) {
    absl::StrAppend(&text, ", and ", Counted(metrics.blob_files, "blob file"),
                    ", ", BytesText(metrics.blob_file_bytes));
  }
  absl::StrAppend(&text, ", about ", BytesText(metrics.estimated_live_bytes),
                  " of it live, ", Counted(metrics.estimated_keys, "key"),
                  "\n");
  return text;
}

std::string TablesText(const Version& version) {
  std::string text;
  for (int level = 0; level < Version::kLevels; ++level) {
    if (version.level(level).empty()) continue;
    absl::StrAppend(&text, "level ", level, "\n");
    for (const auto& table : version.level(level)) {
      const TableMetadata& meta = table->meta();
      absl::StrAppend(&text, "  ", meta.number, ": ", BytesText(meta.size),
                      ", ", meta.entries, " entries, [",
                      Escape(meta.smallest.user_key), " .. ",
                      Escape(meta.largest.user_key), "]\n");
    }
  }
  return text;
}

std::string AggregatedText(const Version& version, int level) {
  uint64_t tables = 0;
  TableMetadata sum;
  const int first = level < 0 ? 0 : level;
  const int last = level < 0 ? Version::kLevels - 1 : level;
  for (int n = first; n <= last; ++n) {
    for (const auto& table : version.level(n)) {
      const TableMetadata& meta = table->meta();
      ++tables;
      sum.size += meta.size;
      sum.entries += meta.entries;
      sum.tombstones += meta.tombstones;
      sum.raw_key_bytes += meta.raw_key_bytes;
      sum.raw_value_bytes += meta.raw_value_bytes;
    }
  }
  return absl::StrCat(
      "tables=", tables, "; entries=", sum.entries,
      "; tombstones=", sum.tombstones, "; raw key bytes=", sum.raw_key_bytes,
      "; raw value bytes=", sum.raw_value_bytes, "; file bytes=", sum.size);
}

}  // namespace lissom
