// FollowerState is what a read-only database shows at one moment: its column
// families with their Views, and the sequence of its reads. The parts that a
// CatchUp does not change are shared with the state before it.
//
// Threads: immutable once it is published. A later CatchUp may add changes to
// the newest memtables, but these have later sequences.
#ifndef LISSOM_DB_READ_ONLY_FOLLOWER_STATE_H_
#define LISSOM_DB_READ_ONLY_FOLLOWER_STATE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "db/family/family.h"
#include "db/open/beside_writer_files.h"
#include "db/read/shown_state.h"
#include "db/read_only/table_keeper.h"
#include "db/version/manifest.h"

namespace lissom {

struct ShownTree : ReadOnlyTree {
  Ref<const View> view = nullptr;
  bool is_growing = false;  // Changes may be added to the newest memtable.
};
// By id, so the default family is the first.
using ShownTrees = std::vector<std::shared_ptr<const ShownTree>>;

// What the handles of the families refer to, except for the default one.
struct ShownFamilies {
  std::vector<std::shared_ptr<Family>> by_id;
  std::map<std::string_view, size_t> index_by_name;
  std::vector<std::weak_ptr<Family>> dropped;  // Handles may still exist.
};

// A column family that the options do not fit. It has no tree.
struct UnreadableFamily {
  VersionEdit::Family family;
  absl::Status reason;
};

class FollowerState final : public ShownState {
 public:
  SequenceNumber sequence() const override { return last_sequence; }
  const View* ViewOf(const TableSource& family) const override;
  // Null: there is no family with this id.
  const ShownTree* TreeOf(uint32_t family) const;

  SequenceNumber last_sequence = 0;
  std::shared_ptr<const ShownTrees> trees;
  std::shared_ptr<const ShownFamilies> families;
  std::vector<UnreadableFamily> unreadable;
  // Without its tables.
  std::shared_ptr<const ManifestState> manifest;
  std::shared_ptr<BesideWriterFiles> files;  // The file system of the sources.
  uint64_t wal_files = 0;
  uint64_t wal_bytes = 0;  // Without preallocated bytes.
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_FOLLOWER_STATE_H_
