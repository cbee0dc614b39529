// The handles of an open database and of its column families. The handle of a
// database with transactions is also that of its base database.
//
// Threads: thread-safe. Only its callbacks may use a database while it is being
// closed.
#ifndef LISSOM_SRC_ROCKSDB_OPEN_DATABASE_H_
#define LISSOM_SRC_ROCKSDB_OPEN_DATABASE_H_

#include <rocksdb/c.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "lissom/db.h"
#include "src/rocksdb/files/known_tables.h"
#include "src/rocksdb/metrics/event_relay.h"
#include "src/rocksdb/metrics/stall_counter.h"
#include "src/rocksdb/open/order_guard.h"
#include "src/rocksdb/options/saved_options.h"
#include "src/rocksdb/options/translate_options.h"
#include "src/rocksdb/resources/memory.h"
#include "src/rocksdb/timestamps/history.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

// Programs destroy their column family handles before they close the database,
// while a compaction filter may still read through them. So the handles are
// kept here until the close, unless their family was dropped.
class DestroyedHandles {
 public:
  using Handle = std::unique_ptr<rocksdb_column_family_handle_t>;

  void Add(Handle handle);
  // Returns a handle of the default family for reuse, or null. Only that family
  // can have any number of handles.
  Handle TakeDefault();

 private:
  Mutex mu_;
  std::vector<Handle> of_default_ ABSL_GUARDED_BY(mu_);
  std::vector<Handle> of_others_ ABSL_GUARDED_BY(mu_);
};

struct Family {
  ColumnFamily handle;
  std::shared_ptr<const Comparator> comparator;
  rocksdb_options_t options;                   // As it was opened or created.
  std::shared_ptr<History> history = nullptr;  // Null without timestamps.
  std::weak_ptr<DestroyedHandles> destroyed_handles = {};  // Of its database.
};

// The column families that a program has opened or created, and not dropped.
class FamilyList {
 public:
  std::shared_ptr<const Family> Add(Family family);
  void Remove(uint32_t id);
  std::shared_ptr<const Family> Find(uint32_t id) const;  // Null: none.
  std::vector<std::shared_ptr<const Family>> All() const;
  // This also knows the families that were removed.
  bool HasTimestamps(uint32_t id) const;

 private:
  mutable Mutex mu_;
  std::map<uint32_t, std::shared_ptr<const Family>> by_id_ ABSL_GUARDED_BY(mu_);
  std::set<uint32_t> with_timestamps_ ABSL_GUARDED_BY(mu_);
};

// Lets a program forbid manual compactions, and stop those that are running.
class ManualCompactions {
 public:
  void Disable();
  void Enable();  // Undoes one Disable.
  std::stop_token Token() const;

 private:
  mutable Mutex mu_;
  int disabled_ ABSL_GUARDED_BY(mu_) = 0;
  std::stop_source source_ ABSL_GUARDED_BY(mu_);
};

// What the transactions of a database with locks share.
struct TransactionRegistry {
  std::atomic<int64_t>& LockCountOf(uint32_t family);
  // Throws if `keys` more locks would exceed max_locks. As in RocksDB, calls
  // that run at the same time may exceed the limit together.
  void CheckLockLimit(uint32_t family, size_t keys);

  int64_t max_locks = 0;  // In each column family. Not positive: no limit.
  Mutex mu;
  std::set<std::string> names ABSL_GUARDED_BY(mu);  // Of uncommitted ones.
  // The locked keys of each family. They are counted only if there is a limit.
  std::map<uint32_t, std::atomic<int64_t>> locks ABSL_GUARDED_BY(mu);
};

}  // namespace lissom::rocksdb_c

struct rocksdb_column_family_handle_t {
  std::shared_ptr<const lissom::rocksdb_c::Family> family;
  bool is_dropped = false;  // Through this handle.
};

struct rocksdb_t {
  virtual ~rocksdb_t();

  // In these three, null stands for the default family.
  const std::shared_ptr<const lissom::rocksdb_c::Family>& FamilyOf(
      const rocksdb_column_family_handle_t* handle) const {
    return handle == nullptr ? default_family : handle->family;
  }
  const lissom::ColumnFamily& HandleOf(
      const rocksdb_column_family_handle_t* handle) const {
    return FamilyOf(handle)->handle;
  }
  const lissom::rocksdb_c::Order& OrderOf(
      const rocksdb_column_family_handle_t* handle) const {
    return FamilyOf(handle)->options.order;
  }
  // Call this after a read, and before a write.
  void CheckRefusal() const {
    const char* const text = refusal->load(std::memory_order_relaxed);
    if (text != nullptr) [[unlikely]] {
      ThrowRefusal(text);
    }
  }
  // Call this after a write, and after a copy of the database.
  void CheckComparators() const {
    const char* const text = refusal->load(std::memory_order_relaxed);
    if (text == lissom::rocksdb_c::kFailedComparator) [[unlikely]] {
      ThrowRefusal(text);
    }
  }
  [[noreturn]] static void ThrowRefusal(const char* text);

  // Call this when a call has changed the tables of a family.
  void NoteNewTables() const;
  // Call this before the database is copied or closed.
  void SettleSavedOptions() const {
    if (saved_options != nullptr) saved_options->Settle();
  }

  // As in EventRelay. Both do nothing without listeners.
  void ExpectFlush(const rocksdb_column_family_handle_t* family,
                   lissom::rocksdb_c::FlushReason reason) const {
    if (events != nullptr) events->ExpectFlush(HandleOf(family), reason);
  }
  void AwaitListeners() const {
    if (events != nullptr) events->AwaitListeners();
  }

  std::unique_ptr<lissom::DB> db;
  std::string path;
  std::shared_ptr<lissom::FileSystem> files;
  std::shared_ptr<const lissom::rocksdb_c::Family> default_family;
  lissom::rocksdb_c::FamilyList families;
  const std::shared_ptr<lissom::rocksdb_c::DestroyedHandles> destroyed_handles =
      std::make_shared<lissom::rocksdb_c::DestroyedHandles>();
  const std::shared_ptr<lissom::rocksdb_c::Refusal> refusal =
      std::make_shared<lissom::rocksdb_c::Refusal>();
  // It is set if the database runs more jobs than the program expects. Single
  // compaction filters of new families are then called one at a time.
  std::shared_ptr<lissom::Mutex> filter_mutex;
  bool flushes_at_shutdown = true;
  bool is_ttl_db = false;  // As in OpenRequest.
  bool is_read_only = false;
  bool has_transactions = false;
  // How long a plain write waits for locks. nullopt: there are none.
  std::optional<absl::Duration> lock_timeout;
  // Null if there are no locks.
  std::shared_ptr<lissom::rocksdb_c::TransactionRegistry> registry;
  // Writes must look at lock_timeout or at file_manager.
  bool has_write_rules = false;
  lissom::rocksdb_c::ManualCompactions manual_compactions;
  lissom::rocksdb_c::KnownTables known_tables;
  mutable lissom::rocksdb_c::CopyCount copies;
  std::shared_ptr<lissom::rocksdb_c::Statistics> statistics;     // May be null.
  std::shared_ptr<lissom::rocksdb_c::EventRelay> events;         // May be null.
  std::shared_ptr<lissom::rocksdb_c::FileManager> file_manager;  // May be null.
  // Only Java can read these counts, so this is null for other programs.
  std::shared_ptr<lissom::rocksdb_c::StallCounter> stalls;
  std::shared_ptr<lissom::rocksdb_c::MemoryShare> memory;
  // Null if the database is read-only.
  std::unique_ptr<lissom::rocksdb_c::SavedOptions> saved_options;

  lissom::Mutex options_mu;
  // For each family that rocksdb_set_options has changed.
  std::map<uint32_t, rocksdb_options_t> changed_options
      ABSL_GUARDED_BY(options_mu);
  // From the first family on whose comparator may throw.
  std::optional<lissom::rocksdb_c::OrderWatcher> order_watcher
      ABSL_GUARDED_BY(options_mu);
};

struct rocksdb_transactiondb_t final : rocksdb_t {
  absl::Duration transaction_lock_timeout;
};

struct rocksdb_optimistictransactiondb_t final : rocksdb_t {};

namespace lissom::rocksdb_c {

// RocksDB's timeouts are milliseconds, and negative if there is none.
absl::Duration TimeoutOf(int64_t milliseconds);

// Refuses a family that this kind of database cannot have.
void CheckSuits(const rocksdb_t& handle, const FamilyRequest& request);
// Adds a family of the engine to the list of `handle`.
std::shared_ptr<const Family> AddFamily(rocksdb_t& handle, Family family);
// Creates a family and adds it.
std::shared_ptr<const Family> CreateFamily(rocksdb_t& handle,
                                           const FamilyRequest& request);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPEN_DATABASE_H_
