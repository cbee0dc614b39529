#include "db/control/metrics_reporter.h"

#include <vector>

#include "db/core/db_metrics.h"
#include "db/metrics/metrics_line.h"
#include "util/guarded.h"

namespace lissom {
namespace {

void AddMemtables(Keyspace& keyspace, Metrics* metrics) LISSOM_DB_LOCKED {
  for (const Ref<const Memtable>& memtable : keyspace.Memtables()) {
    metrics->memtable_bytes += memtable->memory_bytes();
    metrics->memtable_entries += memtable->entries();
    const uint64_t deletes = memtable->deletes();
    metrics->memtable_deletes += deletes;
    if (memtable.get() == keyspace.active().get()) {
      metrics->active_memtable_bytes += memtable->memory_bytes();
      metrics->active_memtable_entries += memtable->entries();
      metrics->active_memtable_deletes += deletes;
    }
    ++metrics->memtables;
  }
  metrics->running_compactions +=
      static_cast<uint64_t>(keyspace.compactions().running());
  if (keyspace.current_options().disable_auto_compactions) {
    ++metrics->paused_families;
  }
  metrics->flush_pending = metrics->flush_pending || !keyspace.sealed().empty();
  metrics->pending_compaction_bytes +=
      keyspace.compactions().PendingBytes(*keyspace.version());
}

}  // namespace

Metrics MetricsReporter::GetMetrics(const Family* only, bool with_counters) {
  Metrics metrics;
  std::vector<MeasuredTree> trees;
  {
    MutexLock lock(deps_.mu);
    metrics.running_flushes = static_cast<uint64_t>(deps_.flushes.running());
    metrics.compaction_pending = deps_.compactions.IsPending();
    metrics.writes_stopped = backpressure_.writes_stopped();
    metrics.wal_files = deps_.logs.count();
    metrics.kept_wal_bytes = deps_.logs.kept().bytes();
    const auto add = [&](const auto& family) LISSOM_DB_LOCKED {
      Keyspace& keyspace = family->keyspace();
      AddMemtables(keyspace, &metrics);
      const uint64_t rate = backpressure_.slowdown().DelayedRate(keyspace);
      uint64_t& lowest = metrics.delayed_write_rate;
      if (rate != 0 && (lowest == 0 || rate < lowest)) lowest = rate;
      trees.push_back({.version = keyspace.version(),
                       .options = keyspace.current_options(),
                       .cache = keyspace.source().cache});
    };
    if (only == nullptr) {
      deps_.families.ForEach(add);
    } else if (deps_.families.Find(only->id) != nullptr) {
      add(deps_.families.FindShared(only->id));
    }
  }
  // The family was dropped: its tree is empty.
  if (trees.empty()) {
    trees.push_back({.version = only->keyspace().version(),
                     .options = only->keyspace().options()});
  }
  AddTreeMetrics(trees, deps_.source, &metrics);
  AddReaderMetrics(deps_.snapshots, deps_.families.default_keyspace().reader(),
                   &metrics);
  metrics.open_iterators += deps_.families.other_iterators().Get();
  metrics.obsolete_bytes = deps_.versions.ObsoleteBytes();
  metrics.live_versions = deps_.versions.LiveVersions();
  metrics.min_log_number = deps_.versions.min_log_number();
  metrics.wal_file_bytes = deps_.writes.wal_bytes();
  metrics.writes_refused = !deps_.writes.latched().ok();
  metrics.open_transactions = submitter_.open_transactions().load();
  const LockTable::Usage usage = submitter_.locks().usage();
  metrics.transaction_locks = usage.locks;
  metrics.lock_bytes = usage.bytes;
  metrics.listener_events = deps_.events.queued();
  metrics.indexed_batch_bytes = batch_bytes_.load();
  if (with_counters) deps_.metrics.ReadInto(&metrics);
  return metrics;
}

void MetricsReporter::LogMetrics(bool closing) noexcept {
  // The program may become idle, and then its last line must show the growth.
  constexpr uint64_t kMinGrowth = uint64_t{1} << 20;
  const uint64_t obsolete = deps_.versions.ObsoleteBytes();
  const uint64_t logged =
      logged_obsolete_bytes_.load(std::memory_order_relaxed);
  if (!closing && obsolete < logged + logged / 4 + kMinGrowth) {
    const absl::Duration now = deps_.metrics.Now();
    int64_t next = next_metrics_.load(std::memory_order_relaxed);
    // Infinite: the clock has thrown an exception.
    if (now == absl::InfiniteDuration() ||
        absl::ToInt64Microseconds(now) < next ||
        !next_metrics_.compare_exchange_strong(
            next, absl::ToInt64Microseconds(now + kMetricsLineInterval),
            std::memory_order_relaxed)) {
      return;
    }
  }
  logged_obsolete_bytes_.store(obsolete, std::memory_order_relaxed);
  Quietly([this] {
    deps_.options.info_log->Log(
        LogLevel::kInfo,
        MetricsAsJson(GetMetrics(nullptr, /*with_counters=*/true),
                      deps_.options.clock->Now()));
  });
}

}  // namespace lissom
