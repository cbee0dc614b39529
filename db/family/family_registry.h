// FamilyRegistry has the column families of a writable database: the default
// one, the others, and dropped ones that iterators or handles may still use.
//
// The Keyspace of the default family is a member, so that its reads and writes
// take the shortest way. The others are in an immutable FamilySet, which
// writers read without a lock.
//
// Threads: only the leader of the writes replaces the FamilySet, and holds the
//   database's mutex meanwhile. So the leader may use others() at any time, and
//   other threads while they hold the mutex.
#ifndef LISSOM_DB_FAMILY_FAMILY_REGISTRY_H_
#define LISSOM_DB_FAMILY_FAMILY_REGISTRY_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "db/family/family.h"
#include "db/keyspace/keyspace.h"
#include "util/mutex.h"
#include "util/published.h"

namespace lissom {

// For example those whose memtables are sealed together.
using Keyspaces = std::vector<Keyspace*>;

class FamilyRegistry {
 public:
  // Makes the Keyspace of `default_family`, whose active memtable is
  // `memtable`.
  // Call Replace next: there are no other families until then.
  FamilyRegistry(std::shared_ptr<Family> default_family, KeyspaceDeps deps,
                 Ref<const Memtable> memtable);

  Family& default_family() const { return *default_family_; }
  Keyspace& default_keyspace() { return default_keyspace_; }
  // Was CloseReaders called, or is this the copy in a forked child?
  bool closed() { return default_keyspace_.reader().closed(); }

  // The other families. Requires: the caller is inside an EpochGuard.
  const FamilySet& current() const { return *others_.current(); }
  // Requires, like the next two: the caller is the leader, or holds the mutex.
  const FamilySet::Families& others() const { return others_.owner()->all(); }
  // Null: there is no such family.
  Family* Find(uint32_t id) const;
  Keyspace* KeyspaceOf(uint32_t id) const;

  // Calls visit(family) for each family, the default one first. Requires, like
  // the functions up to CloseReaders: the mutex is held.
  template <typename Visit>
  void ForEach(Visit visit) const {
    mu_.AssertHeld();
    visit(default_family_);
    for (const auto& family : others()) visit(family);
  }
  // Does any(keyspace) return true for a family?
  template <typename Predicate>
  bool AnyKeyspace(Predicate any) const {
    bool found = false;
    ForEach([&](const std::shared_ptr<Family>& family) {
      found = found || any(family->keyspace());
    });
    return found;
  }
  bool AnySealed() const;
  bool AnyFlushRequested() const;
  // Of the sealed memtables of all families.
  size_t SealedBytes() const;
  // Makes reads of all families see the current version.
  void PublishViews() const;
  // Makes `others` the current ones. If the readers are closed, so are theirs.
  void Replace(Ref<const FamilySet> others);
  // Call this before Replace leaves `family` out.
  void NoteDropped(std::weak_ptr<Family> family);
  // Later reads fail, also those of dropped families.
  void CloseReaders();

  // All families, and dropped ones that are still used. Requires, like the next
  // one: the mutex is not held.
  FamilySet::Families InUse() const;
  // Frees the replaced FamilySets that no writer reads any more.
  void Reclaim() { others_.Reclaim(); }

 private:
  Mutex& mu_;
  const std::shared_ptr<Family> default_family_;
  Keyspace default_keyspace_;
  Published<FamilySet> others_;
  std::vector<std::weak_ptr<Family>> dropped_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_FAMILY_FAMILY_REGISTRY_H_
