#include "src/distributed/server/commands/usage_info.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "lissom/metrics.h"
#include "src/distributed/server/context/command_stats.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// Returns the lines NAME and NAME_human. Redis writes "512B" and "1.50M".
std::string SizeFields(const char* name, uint64_t bytes) {
  constexpr char kUnits[] = "BKMGTPE";
  auto amount = static_cast<double>(bytes);
  size_t unit = 0;
  for (; amount >= 1024; ++unit) amount /= 1024;
  return absl::StrFormat("%s:%d\r\n%s_human:%.*f%c\r\n", name, bytes, name,
                         unit == 0 ? 0 : 2, amount, kUnits[unit]);
}

}  // namespace

// used_memory is what the memory budget limits.
std::string MemorySection(const Invocation& call) {
  const Metrics engine = call.server.engine();
  return absl::StrCat(
      "# Memory\r\n",
      SizeFields("used_memory",
                 engine.memtable_bytes + engine.block_cache_usage +
                     engine.table_memory_bytes + engine.table_metadata_bytes),
      SizeFields("used_memory_rss", call.server.resident_bytes()),
      SizeFields("maxmemory", call.server.max_memory),
      "maxmemory_policy:noeviction\r\nlissom_memtable_bytes:",
      engine.memtable_bytes,
      "\r\nlissom_cache_bytes:", engine.block_cache_usage, "\r\n");
}

// The write-ahead log has the place of Redis's append-only file.
std::string PersistenceSection(const Invocation& call) {
  const Metrics engine = call.server.engine();
  return absl::StrCat(
      "# Persistence\r\nloading:0\r\nrdb_bgsave_in_progress:0\r\n"
      "aof_enabled:1\r\naof_rewrite_in_progress:0\r\naof_last_write_status:",
      engine.writes_refused ? "err" : "ok",
      "\r\naof_current_size:", engine.wal_file_bytes, "\r\n",
      SizeFields("lissom_used_disk",
                 engine.table_bytes + engine.blob_file_bytes +
                     engine.obsolete_bytes + engine.wal_file_bytes),
      SizeFields("lissom_max_disk", call.server.max_disk));
}

std::string StatsSection(const Invocation& call) {
  const CommandStats::Totals totals = call.server.stats->Read();
  uint64_t calls = 0;
  for (const CommandStats::Row& row : totals.rows) calls += row.calls;
  uint64_t errors = 0;
  for (const auto& [kind, count] : totals.errors) errors += count;
  return absl::StrCat("# Stats\r\ntotal_commands_processed:", calls,
                      "\r\ntotal_error_replies:", errors,
                      "\r\nevicted_keys:0\r\n");
}

std::string CommandStatsSection(const Invocation& call) {
  const CommandStats::Totals totals = call.server.stats->Read();
  std::string text = "# Commandstats\r\n";
  for (const CommandStats::Row& row : totals.rows) {
    const double each = row.calls == 0 ? 0
                                       : static_cast<double>(row.micros) /
                                             static_cast<double>(row.calls);
    absl::StrAppendFormat(&text,
                          "cmdstat_%s:calls=%d,usec=%d,usec_per_call=%.2f,"
                          "rejected_calls=%d,failed_calls=%d\r\n",
                          ToAbsl(row.command), row.calls, row.micros, each,
                          row.rejected, row.failed);
  }
  return text;
}

std::string ErrorStatsSection(const Invocation& call) {
  const CommandStats::Totals totals = call.server.stats->Read();
  std::string text = "# Errorstats\r\n";
  for (const auto& [kind, count] : totals.errors) {
    if (count == 0) continue;
    absl::StrAppend(&text, "errorstat_", kind, ":count=", count, "\r\n");
  }
  return text;
}

}  // namespace lissom::server
