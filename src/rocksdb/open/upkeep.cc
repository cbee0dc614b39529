// The functions that flush and compact, and that hold such work back.
#include "src/rocksdb/open/upkeep.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>

#include "db/bindings.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/written.h"
#include "util/threads/background_thread.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom::rocksdb_c {
namespace {

bool IsCanceled(const unsigned char* flag) {
  return flag != nullptr && __atomic_load_n(flag, __ATOMIC_RELAXED) != 0;
}

// Requests a stop when a program sets its flag. The program may write the flag
// without calling the library, so a thread has to poll it.
class CancelWatcher {
 public:
  CancelWatcher(const unsigned char* flag, std::stop_source& stop)
      : thread_(StartBackgroundThread("lissom-cancel", [this, flag, &stop] {
          if (!AwaitFlag(flag)) return;
          stop.request_stop();
          LISSOM_SYNC_POINT("CancelWatcher:Stopped");
        })) {}
  ~CancelWatcher() {
    {
      const MutexLock lock(mu_);
      has_ended_ = true;
      ended_.Signal();
    }
    thread_.join();
  }
  CancelWatcher(const CancelWatcher&) = delete;
  CancelWatcher& operator=(const CancelWatcher&) = delete;

 private:
  bool AwaitFlag(const unsigned char* flag) {
    const MutexLock lock(mu_);
    while (!has_ended_ && !IsCanceled(flag)) {
      ended_.WaitFor(mu_, absl::Milliseconds(5));
    }
    return !has_ended_;
  }

  Mutex mu_;
  CondVar ended_;
  bool has_ended_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

}  // namespace

void FlushCf(rocksdb_t* handle, const rocksdb_flushoptions_t* options,
             rocksdb_column_family_handle_t* family) {
  handle->ExpectFlush(family, FlushReason::kManual);
  Check(handle->db->Flush({.wait = options->wait != 0},
                          handle->HandleOf(family)));
  handle->NoteNewTables();
  if (options->wait != 0) handle->AwaitListeners();
}

void FlushCfs(rocksdb_t* handle, const rocksdb_flushoptions_t* options,
              rocksdb_column_family_handle_t** families, int count) {
  // The first flush may take other families along.
  for (int i = 0; i < count; ++i) {
    handle->ExpectFlush(families[i], FlushReason::kManual);
  }
  for (int i = 0; i < count; ++i) FlushCf(handle, options, families[i]);
}

// lissom has no buffer for its log, so only the sync is left to do.
void FlushWal(rocksdb_t* handle, unsigned char syncs) {
  if (syncs != 0) Check(handle->db->SyncWal());
}

absl::Status CompactRange(rocksdb_t* handle,
                          rocksdb_column_family_handle_t* family,
                          bool rewrites_last_level, std::string_view begin,
                          std::string_view end, const unsigned char* canceled) {
  constexpr char kCanceled[] = "Result incomplete: Manual compaction paused";
  if (IsCanceled(canceled)) throw Error(kCanceled);
  std::stop_source stop;
  const std::stop_callback when_disabled(handle->manual_compactions.Token(),
                                         [&stop] { stop.request_stop(); });
  std::optional<CancelWatcher> watcher;
  if (canceled != nullptr) watcher.emplace(canceled, stop);
  const CompactRangeOptions options = {
      .stop = stop.get_token(), .rewrite_last_level = rewrites_last_level};
  std::optional<std::string> first;
  std::optional<std::string> last;
  if (begin.data() != nullptr) first = begin;
  if (end.data() != nullptr) last = end;
  if (const auto& history = handle->FamilyOf(family)->history) {
    if (first.has_value()) first = history->order().Before(begin);
    if (last.has_value()) last = history->order().After(end);
  }
  handle->ExpectFlush(family, FlushReason::kManualCompaction);
  absl::Status status =
      handle->db->CompactRange(options, handle->HandleOf(family), first, last);
  handle->NoteNewTables();
  handle->AwaitListeners();
  if (absl::IsCancelled(status) && IsCanceled(canceled)) throw Error(kCanceled);
  return status;
}

void CompactRangeCfOpt(rocksdb_t* handle,
                       rocksdb_column_family_handle_t* family,
                       rocksdb_compactoptions_t* given, std::string_view begin,
                       std::string_view end) {
  constexpr int kForce = 2;  // Of bottommost_level_compaction, and higher ones.
  const bool forces =
      given != nullptr && given->bottommost_level_compaction >= kForce;
  const std::shared_ptr<History>& history = handle->FamilyOf(family)->history;
  if (given != nullptr && !given->cutoff.empty() && history != nullptr) {
    // As in RocksDB, nothing happens if there is also a range, if manual
    // compactions are disabled, or if the cutoff is rejected.
    if (begin.data() != nullptr || end.data() != nullptr ||
        handle->manual_compactions.Token().stop_requested()) {
      return;
    }
    IncreaseFullHistoryTsLow(handle, family, given->cutoff);
  }
  // The function has no way to return an error. A compaction that fails is in
  // LOG, and changes no key.
  CompactRange(handle, family, forces, begin, end).IgnoreError();
}

void DisableManualCompaction(rocksdb_t* handle) {
  handle->manual_compactions.Disable();
}

void EnableManualCompaction(rocksdb_t* handle) {
  handle->manual_compactions.Enable();
}

void DisableFileDeletions(rocksdb_t* handle) {
  if (!bindings::HoldFiles(*handle->db)) {
    Refuse("Not supported operation in read only mode");
  }
}

// Until RocksDB 8 the second argument was the flag `force`, which ends all
// holds. It is an odd number if it is set, and a pointer never is. No error is
// reported, because its place is not known.
void EnableFileDeletions(rocksdb_t* handle, char** error_or_force) {
  bindings::ReleaseFiles(*handle->db,
                         reinterpret_cast<uintptr_t>(error_or_force) % 2 != 0);
}

// Flushes go on, so the database still accepts writes. Errors do not matter:
// compactions then only continue until the database is closed.
void CancelAllBackgroundWork(rocksdb_t* handle, unsigned char waits) {
  handle->manual_compactions.Disable();
  for (const auto& family : handle->families.All()) {
    handle->db
        ->SetOptions(family->handle, {{"disable_auto_compactions", "true"}})
        .IgnoreError();
  }
  // RocksDB saves writes without the WAL here, even if it is not to wait, so
  // programs exit without closing the database. A failed flush is in LOG.
  if (handle->flushes_at_shutdown) handle->db->Flush().IgnoreError();
  if (waits != 0) handle->db->WaitForIdle().IgnoreError();
}

void WaitForCompact(rocksdb_t* handle,
                    rocksdb_wait_for_compact_options_t* options) {
  if (options->flush != 0) Check(handle->db->Flush());
  const auto micros = static_cast<double>(options->timeout);
  Check(bindings::WaitForIdle(*handle->db, micros == 0
                                               ? absl::InfiniteDuration()
                                               : absl::Microseconds(micros)));
  handle->NoteNewTables();
  handle->AwaitListeners();
  if (options->close_db == 0) return;
  handle->SettleSavedOptions();
  Check(handle->db->Close());
}

}  // namespace lissom::rocksdb_c
