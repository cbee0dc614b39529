#include "db/family/family_set.h"

#include <utility>

namespace lissom {

Ref<const FamilySet> FamilySet::With(uint32_t id,
                                     std::shared_ptr<Family> family) const {
  Ref<FamilySet> copy = MakeRef<FamilySet>();
  copy->family_ = family_;
  copy->children_ = children_;
  if (id == 0) {
    copy->family_ = std::move(family);
    return copy;
  }
  Ref<const FamilySet>& child = copy->children_[id % kChildren];
  if (!child) child = MakeRef<FamilySet>();
  child = child->With(id / kChildren, std::move(family));
  if (child->empty()) child.reset();
  return copy;
}

bool FamilySet::empty() const {
  for (const Ref<const FamilySet>& child : children_) {
    if (child) return false;
  }
  return family_ == nullptr;
}

}  // namespace lissom
