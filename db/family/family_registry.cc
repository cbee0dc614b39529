#include "db/family/family_registry.h"

#include <utility>

#include "absl/time/time.h"

namespace lissom {

FamilyRegistry::FamilyRegistry(std::shared_ptr<Family> default_family,
                               KeyspaceDeps deps, Ref<const Memtable> memtable)
    : mu_(deps.mu), default_family_(*default_family) {
  by_id_.Publish(MakeRef<FamilySet>());
  Change change =
      Adding(std::move(default_family), std::move(deps), std::move(memtable));
  MutexLock lock(mu_);
  Apply(std::move(change));
}

FamilyRegistry::~FamilyRegistry() {
  for (const auto& family : all_) family->Release();
  for (const auto& [id, dropped] : dropped_) {
    if (const auto family = dropped.lock()) family->Release();
  }
}

std::shared_ptr<Family> FamilyRegistry::FindShared(uint32_t id) const {
  Family* const found = Find(id);
  return found == nullptr ? nullptr : found->shared_from_this();
}

std::shared_ptr<Family> FamilyRegistry::FindByName(
    std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : *found->second;
}

Keyspace* FamilyRegistry::KeyspaceOf(uint32_t id) const {
  Family* const found = Find(id);
  return found == nullptr ? nullptr : &found->keyspace();
}

void FamilyRegistry::PublishViews() const {
  ForEach([](const auto& family)
              LISSOM_DB_LOCKED { family->keyspace().PublishView(); });
}

FamilyRegistry::Change FamilyRegistry::Adding(std::shared_ptr<Family> family,
                                              KeyspaceDeps deps,
                                              Ref<const Memtable> memtable) {
  deps.before_new_view = [this, id = family->id] {
    mu_.AssertHeld();
    unreclaimed_[id] = ++replaced_views_;
  };
  Change change{.next = by_id_.owner()->With(family->id, family)};
  change.added.push_back(std::move(family));
  change.added_names.emplace(change.added.back()->name, change.added.begin());
  // Last, so that no Keyspace is left behind after an exception.
  change.added.back()->Own(
      std::make_unique<Keyspace>(std::move(deps), std::move(memtable)));
  return change;
}

FamilyRegistry::Change FamilyRegistry::Dropping(const Family& family) const {
  return {.next = by_id_.owner()->With(family.id, nullptr), .dropped = &family};
}

void FamilyRegistry::Apply(Change change) {
  if (change.dropped == nullptr &&
      change.added.back()->keyspace().options().expire_after !=
          absl::ZeroDuration()) {
    may_expire_.store(true, std::memory_order_relaxed);
  }
  by_id_.Publish(std::move(change.next));
  if (change.dropped != nullptr) {
    const auto named = by_name_.extract(change.dropped->name);
    all_.erase(named.mapped());
    return;
  }
  // Close may have begun meanwhile, and does not know the new family.
  if (default_family_.reader().closed()) change.added.back()->reader().Close();
  all_.splice(all_.end(), change.added);
  by_name_.merge(change.added_names);
}

void FamilyRegistry::NoteDropped(const std::shared_ptr<Family>& family) {
  if (dropped_.size() >= max_dropped_) {
    std::erase_if(dropped_,
                  [](const auto& other) { return other.second.expired(); });
    max_dropped_ = 2 * dropped_.size();
  }
  dropped_[family->id] = family;
}

FamilySet::Families FamilyRegistry::InUse(const std::set<uint32_t>& ids) const {
  FamilySet::Families families;
  families.reserve(ids.size());
  for (const uint32_t id : ids) {
    std::shared_ptr<Family> family = FindShared(id);
    if (const auto dropped = dropped_.find(id); dropped != dropped_.end()) {
      family = dropped->second.lock();
    }
    if (family != nullptr) families.push_back(std::move(family));
  }
  return families;
}

void FamilyRegistry::Reclaim() {
  by_id_.Reclaim();
  // The families stay in unreclaimed_ meanwhile. So another caller does not
  // return before their Views are freed, and an exception loses none.
  std::set<uint32_t> ids;
  FamilySet::Families families;
  uint64_t last;
  {
    MutexLock lock(mu_);
    if (unreclaimed_.empty()) return;
    for (const auto& [id, number] : unreclaimed_) ids.insert(id);
    families = InUse(ids);
    last = replaced_views_;
  }
  for (const std::shared_ptr<Family>& family : families) {
    if (!family->reader().Reclaim()) ids.erase(family->id);
  }
  MutexLock lock(mu_);
  for (const uint32_t id : ids) {
    const auto found = unreclaimed_.find(id);
    if (found == unreclaimed_.end() || found->second > last) continue;
    unreclaimed_.erase(found);
  }
}

void FamilyRegistry::CloseReaders() {
  ForEach([](const auto& family) { family->reader().Close(); });
  // Iterators may still read a dropped family.
  for (const auto& [id, dropped] : dropped_) {
    if (const auto family = dropped.lock()) family->reader().Close();
  }
}

}  // namespace lissom
