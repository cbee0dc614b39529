// EventRelay passes the events of one database to a program's listeners, in
// RocksDB's terms.
//
// Callbacks get the handle of the database, so open it with holds_events.
// Events before Start then come only from a failed open, and are dropped.
// Threads: thread-safe. Callbacks run one at a time, and without a lock.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_EVENT_RELAY_H_
#define LISSOM_SRC_ROCKSDB_METRICS_EVENT_RELAY_H_

#include <rocksdb/c.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lissom/column_family.h"
#include "lissom/event_listener.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

// The numbers are RocksDB's.
enum class FlushReason : uint8_t {
  kIngestion = 3,
  kManualCompaction = 4,
  kFullMemtable = 6,
  kManual = 10,
};

class EventRelay final : public EventListener {
 public:
  using Listener = rocksdb_eventlistener_t;

  // `handle` must live until its database is closed.
  EventRelay(rocksdb_t& handle,
             std::vector<std::shared_ptr<const Listener>> listeners)
      : handle_(handle), listeners_(std::move(listeners)) {}

  // Call this once, when the handle is complete.
  void Start() noexcept;
  // Call this when the database is closed. It releases the listeners, because
  // a task of the engine may keep this object a little longer. A callback may
  // call it, and is then the last one.
  void End();
  // Says why the active memtable of `family` is about to be flushed.
  void ExpectFlush(const ColumnFamily& family, FlushReason reason);
  // Waits until the listeners have got the events so far. RocksDB calls them
  // within its jobs, so programs expect that after a call that waits for one.
  // A listener may be waiting for the caller, so this gives up after some
  // seconds. Inside a callback it returns at once.
  void AwaitListeners();

  void OnFlushBegin(const FlushEvent& event) override;
  void OnFlushCompleted(const FlushEvent& event) override;
  void OnCompactionBegin(const CompactionEvent& event) override;
  void OnCompactionCompleted(const CompactionEvent& event) override;
  void OnTableCreated(const TableEvent& event) override;
  void OnTableDeleted(const TableEvent& event) override;
  void OnStallConditionChanged(const StallEvent& event) override;
  void OnBackgroundError(const BackgroundErrorEvent& event) override;
  void OnResumed(const ResumedEvent& event) override;

 private:
  struct ExpectedFlush {
    uint32_t family;
    uint64_t sequence;  // The latest one at that time.
    FlushReason reason;
  };

  // Runs tell(event), if the handle can be used.
  template <typename Event, typename Tell>
  void Pass(const Event& event, Tell tell);
  template <typename Callback, typename... Arguments>
  void CallEach(Callback Listener::*callback, Arguments... arguments) const;
  rocksdb_flushjobinfo_t InfoOf(const FlushEvent& event);
  FlushReason ReasonOf(const FlushEvent& event);
  // The engine reports one stall condition for the whole database, whereas
  // RocksDB reports one for each column family. This looks up the current
  // conditions, and reports those that have changed.
  void ReportStalls();
  void ReportStall(const std::string& family, StallCondition now);

  rocksdb_t& handle_;
  std::vector<std::shared_ptr<const Listener>> listeners_;
  std::atomic<bool> has_handle_{false};  // From Start to End.

  // Only the thread that passes an event on uses these.
  StallEvent stall_;                                // The last one.
  std::map<std::string, StallCondition> reported_;  // Without the normal ones.
  std::pair<uint64_t, std::string> last_ingested_;  // The job and the file.

  Mutex mu_;
  CondVar cv_;  // passed_ has grown.
  bool is_passing_ ABSL_GUARDED_BY(mu_) = false;
  uint64_t passed_ ABSL_GUARDED_BY(mu_) = 0;   // As Metrics::listener_events.
  uint64_t flushes_ ABSL_GUARDED_BY(mu_) = 0;  // As Metrics::flushes.
  // The value of passed_ at which a wait gave up. Further ones do so at once.
  std::optional<uint64_t> stuck_at_ ABSL_GUARDED_BY(mu_);
  std::deque<ExpectedFlush> expected_ ABSL_GUARDED_BY(mu_);  // Newest first.
};

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_METRICS_EVENT_RELAY_H_
