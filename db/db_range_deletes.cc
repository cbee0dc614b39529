// What a database does for a write with range deletes, besides writing it.
#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/compaction/hidden_tables.h"
#include "db/db_impl.h"
#include "db/family/batch_checker.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// The tables of a column family that the range deletes of a batch hide.
struct TablesToFree {
  std::shared_ptr<const Version> version;  // Null: there is nothing to do.
  uint64_t log_number = 0;  // Of the memtable with the range deletes.
  // So each of these flushes frees at least as much as usual ones write.
  uint64_t worth_a_flush = 0;
  uint64_t bytes = 0;
  std::set<uint64_t> numbers;  // Of those that were looked at.

  bool is_enough() const { return bytes >= worth_a_flush; }
  // Adds those whose keys are all in the range. Tables under a cover wait for a
  // snapshot, and another flush would not help.
  void Add(const KeyRange& keys);
};

void TablesToFree::Add(const KeyRange& keys) {
  const KeyOrder& order = version->order();
  const KeySpan span = {
      .begin = keys.begin, .end = keys.end, .end_exclusive = true};
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : version->Overlapping(n, span)) {
      if (is_enough()) return;
      const TableMetadata& meta = table->meta();
      const bool is_within =
          order.CompareUser(keys.begin, meta.smallest.user_key) <= 0 &&
          meta.EndsBefore(order, keys.end);
      if (is_within && numbers.insert(meta.number).second &&
          CoverOf(*version, meta) == nullptr) {
        bytes += meta.size;
      }
    }
  }
}

}  // namespace

void DbImpl::FlushIfTablesAreHidden(const WriteBatch& batch) {
  std::map<uint32_t, TablesToFree> all;  // By column family.
  ForEachRange(batch, [&](uint32_t family, const KeyRange& keys) {
    const auto [at, is_new] = all.try_emplace(family);
    TablesToFree& tables = at->second;
    if (is_new) {
      // Nothing else is done under the lock: there may be many range deletes.
      MutexLock lock(mu_);
      const Keyspace* const keyspace = families_.KeyspaceOf(family);
      // Perhaps the family was dropped, or a flush has begun already.
      if (keyspace != nullptr && keyspace->active()) {
        tables.version = keyspace->version();
        tables.log_number = keyspace->active()->log_number();
        tables.worth_a_flush = *keyspace->options().write_buffer_size;
      }
    }
    if (tables.version != nullptr && !tables.is_enough()) tables.Add(keys);
    return absl::OkStatus();
  }).IgnoreError();  // The batch was read before.
  bool is_any_new = false;
  {
    MutexLock lock(mu_);
    for (const auto& [family, tables] : all) {
      if (tables.version == nullptr || !tables.is_enough()) continue;
      Keyspace* const keyspace = families_.KeyspaceOf(family);
      if (keyspace == nullptr || keyspace->flush_requested()) continue;
      keyspace->RequestFlush(tables.log_number);
      is_any_new = true;
    }
  }
  all.clear();  // The versions would keep the files of the tables.
  if (!is_any_new) return;
  const absl::Status scheduled = Guarded([this] {
    state_.Schedule(Executor::Priority::kHigh,
                    [this] { Quietly([this] { FlushRequested(); }); });
    return absl::OkStatus();
  });
  if (!scheduled.ok()) writes_->NeedRoom();  // The next leader does it.
}

Keyspaces DbImpl::RequestedKeyspaces() {
  Keyspaces requested;
  MutexLock lock(mu_);
  families_.ForEach([&](const std::shared_ptr<Family>& family) {
    mu_.AssertHeld();
    Keyspace* const keyspace = &family->keyspace();
    if (keyspace->flush_requested() && MaySeal({keyspace})) {
      requested.push_back(keyspace);
    }
  });
  return requested;
}

// This never queues for leadership: the leader may wait for a job that needs
// this thread. If there are writers in the queue, the next leader seals the
// memtables (MakeRoom). If none comes, the next attempt does. Without timers
// they wait for the next write.
void DbImpl::FlushRequested() {
  constexpr absl::Duration kDelay = absl::Milliseconds(100);
  if (!writes_->busy()) {
    writes_->TryRunExclusive([this]() -> absl::Status {
      LISSOM_RETURN_IF_ERROR(writes_->latched());
      const Keyspaces requested = RequestedKeyspaces();
      return requested.empty()
                 ? absl::OkStatus()
                 : sealer_.SealMemtables(requested, /*more=*/true);
    });
  }
  {
    MutexLock lock(mu_);
    // If writes are refused, Resume flushes all memtables.
    if (!writes_->latched().ok() || !families_.AnyFlushRequested()) {
      return;
    }
  }
  writes_->NeedRoom();
  state_.CallLater(kDelay, Executor::Priority::kHigh,
                   [this] { Quietly([this] { FlushRequested(); }); });
}

}  // namespace lissom
