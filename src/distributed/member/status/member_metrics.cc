#include "src/distributed/member/status/member_metrics.h"

#include <cstddef>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "src/distributed/member/status/overview.h"

namespace lissom {
namespace {

using MetricType = PrometheusText::Type;

void WriteOwnMetrics(const Overview::Row& own, PrometheusText& out) {
  const cluster::Server& server = *own.server;
  out.Begin("lissom_server_info", MetricType::kGauge, "This server.");
  out.Add({{"server", absl::StrCat(server.number)},
           {"address", server.address},
           {"data_center", server.data_center},
           {"rack", server.rack}},
          1);
  out.Gauge("lissom_server_partitions", "Partitions that this server keeps.",
            own.partitions);
  const cluster::ServerReport& report = own.report;
  if (!report.is_known) return;
  out.Gauge("lissom_load_ratio", "The part of the time that workers are busy.",
            report.load_percent / 100.0);
  out.Gauge("lissom_hottest_partition_ratio",
            "The part of the load that is for the busiest partition.",
            report.hottest_percent / 100.0);
  out.Gauge("lissom_disk_used_ratio", "The part of the disk that is used.",
            report.disk_percent / 100.0);
  out.Gauge("lissom_partitions_to_repair",
            "Partitions of which this server may lack writes.",
            report.partitions_to_repair);
  out.Gauge("lissom_damaged_records",
            "Corrupt records that are waiting for repair.",
            report.damaged_records);
  out.Counter("lissom_conflicts_total",
              "Reads of eventual keys that have met siblings.",
              report.conflicts);
}

void WriteMapMetrics(const ClusterStatus& status, const Overview& overview,
                     PrometheusText& out) {
  const cluster::Map& map = *status.map;
  out.Gauge("lissom_map_version", "The version of the map.", map.version);
  out.Gauge("lissom_feature_level", "The feature level of the cluster.",
            map.level);
  out.Begin("lissom_servers", MetricType::kGauge, "Servers of the cluster.");
  out.Add({{"state", "up"}}, overview.servers.size() - overview.servers_down);
  out.Add({{"state", "down"}}, overview.servers_down);
  size_t idle_spares = 0;
  for (const Overview::Row& row : overview.servers) {
    if (row.server->IsIdleSpare() && !row.is_down) ++idle_spares;
  }
  out.Gauge("lissom_idle_spares", "Spares that are up and not in use.",
            idle_spares);
  // An autoscaler would take 0 for an order to remove all machines.
  if (status.servers_wanted != 0) {
    out.Gauge("lissom_servers_wanted", "How many servers the cluster needs.",
              status.servers_wanted);
  }
  constexpr const char* kStates[kPartitionStates] = {"whole", "moving",
                                                     "degraded", "no_majority"};
  out.Begin("lissom_partitions", MetricType::kGauge,
            "Partitions of the cluster.");
  for (size_t i = 0; i < kPartitionStates; ++i) {
    out.Add({{"state", kStates[i]}}, overview.partitions_by_state[i]);
  }
  out.Gauge("lissom_open_moves", "Copies that are not where they belong.",
            overview.open_moves);
  out.Gauge("lissom_running_moves", "Copies that servers are receiving.",
            overview.running_moves);
  out.Gauge("lissom_backup_running", "1 while a backup is being made.",
            map.backup.empty() ? 0 : 1);
}

void WriteAlarmMetrics(const ClusterStatus& status, PrometheusText& out) {
  out.Gauge("lissom_alarms", "Alarms that are raised.", status.alarms.size());
  std::map<std::string, size_t> by_name;
  for (const Alarm& alarm : status.alarms) ++by_name[alarm.name];
  out.Begin("lissom_alarm", MetricType::kGauge,
            "Alarms that are raised, by kind.");
  for (const auto& [name, count] : by_name) out.Add({{"name", name}}, count);
}

void WriteLargeKeys(Member& member, PrometheusText& out) {
  const int eventual_db = member.eventual_db().value_or(cluster::kNoEventualDb);
  out.Begin("lissom_large_key_bytes", MetricType::kGauge,
            "The largest keys of 1 MiB or more that were used in the last 10 "
            "minutes.");
  for (const cluster::LargeKeys::Named& key :
       member.keys().large_keys()->Largest()) {
    const int number =
        cluster::SwapEventual(static_cast<int>(key.database), eventual_db);
    out.Add({{"db", absl::StrCat(number)}, {"key", key.name}}, key.bytes);
  }
}

void WriteEngineCounters(const Metrics& engine, PrometheusText& out) {
  out.Counter("lissom_engine_keys_written_total", "Puts, deletes and merges.",
              engine.keys_written);
  out.Counter("lissom_engine_keys_read_total", "Keys of point reads.",
              engine.gets + engine.multiget_keys);
  out.Counter("lissom_engine_wal_bytes_total",
              "Bytes appended to the write-ahead log.", engine.wal_bytes);
  out.Counter("lissom_engine_wal_syncs_total", "Syncs of the write-ahead log.",
              engine.wal_syncs);
  out.Counter("lissom_engine_flush_bytes_total", "Bytes that flushes wrote.",
              engine.flush_bytes);
  out.Counter("lissom_engine_compaction_bytes_total",
              "Bytes that compactions wrote.", engine.compaction_written_bytes);
  out.Counter("lissom_engine_cache_hits_total", "Hits of the block cache.",
              engine.block_cache_hits);
  out.Counter("lissom_engine_cache_misses_total", "Misses of the block cache.",
              engine.block_cache_misses);
  out.Counter("lissom_engine_background_errors_total",
              "Flushes and compactions that failed.", engine.background_errors);
  out.Begin("lissom_engine_stall_seconds_total", MetricType::kCounter,
            "Time that writes have waited.");
  for (size_t i = 0; i < kStallCauses; ++i) {
    out.Add({{"cause", StallCauseName(static_cast<StallCause>(i))}},
            PrometheusText::Seconds(engine.stalls[i].micros));
  }
}

}  // namespace

void WriteMemberMetrics(Member& member, PrometheusText& out, bool passes_probe,
                        bool names_keys) {
  WriteClusterMetrics(StatusOf(member), out, passes_probe);
  out.Gauge("lissom_caught_up", "1 if it has the writes from before its start.",
            member.caught_up() ? 1 : 0);
  if (member.tls() != nullptr) {
    out.Gauge("lissom_certificate_expiry_timestamp_seconds",
              "When the certificate of this server expires.",
              absl::ToUnixSeconds(member.tls()->expires()));
  }
  if (names_keys) WriteLargeKeys(member, out);
  WriteEngineMetrics(member.EngineMetrics(), out);
}

void WriteClusterMetrics(const ClusterStatus& status, PrometheusText& out,
                         bool passes_probe) {
  out.Gauge("lissom_ready", "1 if this server can answer calls.",
            status.problem.empty() && passes_probe ? 1 : 0);
  out.Gauge("lissom_settled", "1 if one more server may fail or be stopped.",
            status.problem.empty() && status.to_do.empty() ? 1 : 0);
  WriteAlarmMetrics(status, out);
  if (status.map == nullptr) return;
  const Overview overview = OverviewOf(status);
  WriteMapMetrics(status, overview, out);
  if (const Overview::Row* const own = overview.Find(status.self)) {
    WriteOwnMetrics(*own, out);
  }
}

void WriteEngineMetrics(const Metrics& engine, PrometheusText& out) {
  WriteEngineCounters(engine, out);
  out.Begin("lissom_engine_memory_bytes", MetricType::kGauge,
            "Memory of the database.");
  out.Add({{"use", "memtables"}}, engine.memtable_bytes);
  out.Add({{"use", "cache"}}, engine.block_cache_usage);
  out.Add({{"use", "tables"}},
          engine.table_memory_bytes + engine.table_metadata_bytes);
  out.Begin("lissom_engine_disk_bytes", MetricType::kGauge,
            "Files of the database.");
  out.Add({{"use", "tables"}}, engine.table_bytes + engine.blob_file_bytes);
  out.Add({{"use", "obsolete"}}, engine.obsolete_bytes);
  out.Add({{"use", "wal"}}, engine.wal_file_bytes);
  out.Gauge("lissom_engine_live_bytes",
            "An estimate of the tables' size after a full compaction.",
            engine.estimated_live_bytes);
  out.Gauge("lissom_engine_pending_compaction_bytes",
            "An estimate of the bytes that compactions must rewrite.",
            engine.pending_compaction_bytes);
  out.Begin("lissom_engine_tables", MetricType::kGauge, "Tables, by level.");
  for (size_t i = 0; i < Metrics::kLevels; ++i) {
    out.Add({{"level", absl::StrCat(i)}}, engine.levels[i].tables);
  }
  out.Gauge("lissom_engine_writes_refused",
            "1 while the database rejects writes after a failure.",
            engine.writes_refused ? 1 : 0);
}

}  // namespace lissom
