#include "db/read_only/follower_state.h"

#include <algorithm>
#include <string>

#include "db/open/data_files.h"
#include "db/read_only/followed_memtables.h"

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

ReadOnlyState FollowerState::ToCopy() const {
  ReadOnlyState state;
  std::vector<std::string> kept;
  for (const std::shared_ptr<const ShownTree>& shown : *trees) {
    ReadOnlyTree& tree =
        shown->source->family == 0 ? state : state.families.emplace_back();
    tree = static_cast<const ReadOnlyTree&>(*shown);
    if (shown->is_growing) {
      tree.memtables.front() =
          SliceOf(*tree.memtables.front(), *tree.source, 0, last_sequence);
    }
    for (const auto& [number, pin] : tree.kept->pins) {
      if (pin == nullptr) continue;
      const DataFile file = {.number = number, .is_blob = pin->is_blob};
      kept.push_back(file.PathIn(tree.source->directory));
    }
  }
  state.unreadable = unreadable;
  state.last_sequence = last_sequence;
  state.files = BesideWriterFiles::WithKeptTables(files, kept);
  state.manifest = *manifest;
  return state;
}

}  // namespace lissom
