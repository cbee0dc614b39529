// FamilyRegistry has the column families of a writable database, and dropped
// ones that iterators or handles may still use. Writers find a family without a
// lock, in an immutable FamilySet. Finding, adding or dropping one family does
// not visit the others.
//
// Threads: only the leader of the writes changes the families, and holds the
//   database's mutex meanwhile. So the leader may use all() at any time, and
//   other threads while they hold the mutex.
// Owns: the Keyspaces, even those of families whose handles outlive it.
#ifndef LISSOM_DB_FAMILY_FAMILY_REGISTRY_H_
#define LISSOM_DB_FAMILY_FAMILY_REGISTRY_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "db/db_mutex.h"
#include "db/family/family.h"
#include "db/family/family_set.h"
#include "db/family/keyspace.h"
#include "util/threads/published.h"
#include "util/threads/sync_point.h"

namespace lissom {

// For example those whose memtables are sealed together.
using Keyspaces = std::vector<Keyspace*>;

class FamilyRegistry {
 public:
  using List = std::list<std::shared_ptr<Family>>;
  using ByName = std::map<std::string_view, List::iterator>;
  // A family is created or dropped. This has all the memory that Apply needs.
  struct Change {
    Ref<const FamilySet> next;
    List added = {};
    ByName added_names = {};
    const Family* dropped = nullptr;
  };

  // Adds `default_family`. The other arguments are those of its Keyspace.
  FamilyRegistry(std::shared_ptr<Family> default_family, KeyspaceDeps deps,
                 Ref<const Memtable> memtable);
  ~FamilyRegistry();

  // The family with the id 0, which is never dropped. Thread-safe.
  Family& default_family() const { return default_family_; }
  Keyspace& default_keyspace() const { return default_family_.keyspace(); }
  // Was BeginClose called, or is this the copy in a forked child?
  bool closed() const { return !mark_.open(); }
  void BeginClose() { mark_.Close(); }  // Reads work until CloseReaders.

  // Has any family had expire_after since the database was opened?
  // Thread-safe. Relaxed: it is set before the family is published.
  bool may_expire() const {
    return may_expire_.load(std::memory_order_relaxed);
  }

  // Requires: the caller is inside an EpochGuard.
  const FamilySet& current() const { return *by_id_.current(); }
  // The families in the order of their ids. Requires, like the functions up to
  // Dropping: the caller is the leader, or holds the mutex.
  const List& all() const { return all_; }
  // Null: there is no such family.
  Family* Find(uint32_t id) const { return by_id_.owner()->Find(id); }
  std::shared_ptr<Family> FindShared(uint32_t id) const;
  Keyspace* KeyspaceOf(uint32_t id) const;
  std::shared_ptr<Family> FindByName(std::string_view name) const;
  // Both change nothing in the registry yet. An added family has the largest
  // id and a new name, and gets its Keyspace here.
  Change Adding(std::shared_ptr<Family> family, KeyspaceDeps deps,
                Ref<const Memtable> memtable = nullptr);
  Change Dropping(const Family& family) const;

  // Calls visit(family) for each family, the default one first.
  template <typename Visit>
  void ForEach(Visit visit) const LISSOM_DB_LOCKED {
    for (const auto& family : all_) {
      LISSOM_SYNC_POINT("FamilyRegistry:Visit");  // Tests count the visits.
      visit(family);
    }
  }
  // Does any(keyspace) return true for a family?
  template <typename Predicate>
  bool AnyKeyspace(Predicate any) const LISSOM_DB_LOCKED {
    return std::ranges::any_of(all_, [&](const auto& family) LISSOM_DB_LOCKED {
      LISSOM_SYNC_POINT("FamilyRegistry:Visit");
      return any(family->keyspace());
    });
  }
  // Makes reads of all families see the current version.
  void PublishViews() const LISSOM_DB_LOCKED;
  // If the readers are closed, so is that of a new family. Throws no exception.
  // Requires: no other Change was applied since this one was made.
  void Apply(Change change) LISSOM_DB_LOCKED;
  // Call this before Apply leaves `family` out.
  void NoteDropped(const std::shared_ptr<Family>& family) LISSOM_DB_LOCKED;
  // Those with these ids, including dropped ones that are still used.
  FamilySet::Families InUse(const std::set<uint32_t>& ids) const
      LISSOM_DB_LOCKED;
  // Later reads fail, also those of dropped families.
  void CloseReaders() LISSOM_DB_LOCKED;

  // For ReaderDeps::iterator_count of the families but the default one.
  SpreadCount& other_iterators() { return other_iterators_; }

  // Frees the replaced FamilySets and Views that no thread reads any more.
  void Reclaim() LISSOM_DB_UNLOCKED;

 private:
  DbMutex& mu_;
  Family& default_family_;
  OpenMark mark_;
  std::atomic<bool> may_expire_{false};
  // The same families three times. The names are those in the families.
  Published<FamilySet> by_id_;
  List all_;
  ByName by_name_;
  std::map<uint32_t, std::weak_ptr<Family>> dropped_ ABSL_GUARDED_BY(db_mutex);
  // At this size the families that are gone are removed from dropped_.
  size_t max_dropped_ ABSL_GUARDED_BY(db_mutex) = 0;
  // The families that have replaced Views, each with the count of all
  // replacements up to its last one.
  std::map<uint32_t, uint64_t> unreclaimed_ ABSL_GUARDED_BY(db_mutex);
  uint64_t replaced_views_ ABSL_GUARDED_BY(db_mutex) = 0;
  SpreadCount other_iterators_;
};

}  // namespace lissom

#endif  // LISSOM_DB_FAMILY_FAMILY_REGISTRY_H_
