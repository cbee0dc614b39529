// FamilySet has the column families of an open database by their ids. When a
// family is created or dropped, another FamilySet replaces it. Immutable.
//
// It is a tree with one level for each hexadecimal digit of an id, the lowest
// digit first. So the next FamilySet needs at most nine new nodes, however many
// families there are, and shares all others with this one.
#ifndef LISSOM_DB_FAMILY_FAMILY_SET_H_
#define LISSOM_DB_FAMILY_FAMILY_SET_H_

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "db/family/family.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class FamilySet final : public RefCounted {
 public:
  using Families = std::vector<std::shared_ptr<Family>>;

  // Null: there is no such family. The family lives as long as this object.
  Family* Find(uint32_t id) const {
    const FamilySet* node = this;
    for (; id != 0 && node != nullptr; id /= kChildren) {
      node = node->children_[id % kChildren].get();
    }
    return node == nullptr ? nullptr : node->family_.get();
  }

  // Returns a set in which `family` has this id. Null: no family has it.
  Ref<const FamilySet> With(uint32_t id, std::shared_ptr<Family> family) const;

 private:
  static constexpr uint32_t kChildren = 16;

  bool empty() const;

  std::shared_ptr<Family> family_;  // Its id ends at this node.
  std::array<Ref<const FamilySet>, kChildren> children_;
};

}  // namespace lissom

#endif  // LISSOM_DB_FAMILY_FAMILY_SET_H_
