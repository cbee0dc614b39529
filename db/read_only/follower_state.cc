#include "db/read_only/follower_state.h"

#include <algorithm>

namespace lissom {

const ShownTree* FollowerState::TreeOf(uint32_t family) const {
  if (family == 0) return trees->front().get();
  const auto found = std::partition_point(
      trees->begin(), trees->end(),
      [family](const auto& tree) { return tree->source->family < family; });
  return found == trees->end() || (*found)->source->family != family
             ? nullptr
             : found->get();
}

const View* FollowerState::ViewOf(const TableSource& family) const {
  const ShownTree* const tree = TreeOf(family.family);
  // If the creation of a family has failed, the next one gets the same id.
  return tree == nullptr || tree->source.get() != &family ? nullptr
                                                          : tree->view.get();
}

}  // namespace lissom
