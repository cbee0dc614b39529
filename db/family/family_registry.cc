#include "db/family/family_registry.h"

#include <utility>

namespace lissom {

FamilyRegistry::FamilyRegistry(std::shared_ptr<Family> default_family,
                               KeyspaceDeps deps, Ref<const Memtable> memtable)
    : mu_(deps.mu),
      default_family_(std::move(default_family)),
      default_keyspace_(std::move(deps), std::move(memtable)) {
  default_family_->Borrow(&default_keyspace_);
}

Family* FamilyRegistry::Find(uint32_t id) const {
  return id == 0 ? default_family_.get() : others_.owner()->Find(id);
}

Keyspace* FamilyRegistry::KeyspaceOf(uint32_t id) const {
  Family* const found = Find(id);
  return found == nullptr ? nullptr : &found->keyspace();
}

bool FamilyRegistry::AnySealed() const {
  return AnyKeyspace(
      [](const Keyspace& keyspace) { return !keyspace.sealed().empty(); });
}

bool FamilyRegistry::AnyFlushRequested() const {
  return AnyKeyspace(
      [](const Keyspace& keyspace) { return keyspace.flush_requested(); });
}

size_t FamilyRegistry::SealedBytes() const {
  size_t bytes = 0;
  ForEach([&bytes](const std::shared_ptr<Family>& family) {
    bytes += family->keyspace().sealed_bytes();
  });
  return bytes;
}

void FamilyRegistry::PublishViews() const {
  ForEach([](const auto& family) { family->keyspace().PublishView(); });
}

void FamilyRegistry::Replace(Ref<const FamilySet> others) {
  mu_.AssertHeld();
  others_.Publish(std::move(others));
  // Close may have begun meanwhile, and does not know a new family.
  if (closed()) ForEach([](const auto& family) { family->reader().Close(); });
}

void FamilyRegistry::NoteDropped(std::weak_ptr<Family> family) {
  mu_.AssertHeld();
  std::erase_if(dropped_, [](const auto& other) { return other.expired(); });
  dropped_.push_back(std::move(family));
}

void FamilyRegistry::CloseReaders() {
  mu_.AssertHeld();
  ForEach([](const auto& family) { family->reader().Close(); });
  // Iterators may still read a dropped family.
  for (const std::weak_ptr<Family>& dropped : dropped_) {
    if (const auto family = dropped.lock()) family->reader().Close();
  }
}

FamilySet::Families FamilyRegistry::InUse() const {
  FamilySet::Families families;
  MutexLock lock(mu_);
  ForEach([&](const auto& family) { families.push_back(family); });
  for (const std::weak_ptr<Family>& dropped : dropped_) {
    if (auto family = dropped.lock()) families.push_back(std::move(family));
  }
  return families;
}

}  // namespace lissom
