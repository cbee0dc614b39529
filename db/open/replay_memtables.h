// ReplayMemtables gets the changes that a replay of the logs finds, and puts
// them into memtables, one for each column family.
//
// The logs may have changes that the tables of a family already contain,
// because another family still needs these logs. Such changes are left out, and
// so are those of families that were dropped, and the markers of ingestions.
//
// Even an empty memtable needs some KiB. So the first changes of a family are
// only copied into a string, and thousands of families with few changes need no
// more memory than these changes.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_OPEN_REPLAY_MEMTABLES_H_
#define LISSOM_DB_OPEN_REPLAY_MEMTABLES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/batch/batch_format.h"
#include "db/data_files/table_file.h"
#include "db/memtable/memtable.h"
#include "db/version/manifest.h"
#include "db/version/version_builder.h"
#include "util/status_macros.h"

namespace lissom {

// Returns the order of a column family. Errors: the options do not fit it.
using OrderOfFamily =
    std::function<absl::StatusOr<KeyOrder>(const VersionEdit::Family&)>;

// Returns the sources of all families in `manifest`. `source` is that of the
// default one. If `order_of` is null, all families have its order.
absl::StatusOr<FamilySources> SourcesOfFamilies(
    const ManifestState& manifest,
    const std::shared_ptr<const TableSource>& source,
    const OrderOfFamily& order_of);

// Returns an empty memtable for the replayed changes of a family.
Ref<Memtable> NewReplayMemtable(const TableSource& source);
// Adds a change of any kind that memtables have.
void InsertReplayed(const BatchEntry& change, SequenceNumber sequence,
                    Memtable& memtable);

// Returns the largest id of a column family that the WALs may mention. The WALs
// in a copy of live files may be newer than its manifest.
inline uint32_t LastFamilyInLogs(const ManifestState& manifest) {
  return manifest.may_be_copy() ? UINT32_MAX : manifest.last_family;
}

// Calls visit(change, sequence) for each change of a batch that belongs in a
// memtable. kInvalidArgument: the batch is malformed, or it changes a column
// family with an id above `last_family`.
template <typename Visit>
absl::Status ForEachReplayedChange(std::string_view batch, SequenceNumber first,
                                   uint32_t last_family, Visit visit) {
  LISSOM_RETURN_IF_ERROR(ValidateBatch(batch));
  SequenceNumber sequence = first;
  return ForEachEntry(batch, [&](const BatchEntry& change) {
    if (change.family > last_family) {
      return absl::InvalidArgumentError(
          "write batch: it changes a column family that never existed");
    }
    if (change.kind != EntryKind::kIngestMarker) visit(change, sequence);
    ++sequence;
    return absl::OkStatus();
  });
}

class ReplayMemtables {
 public:
  struct Family {
    std::shared_ptr<const TableSource> source;
    SequenceNumber flushed = 0;  // The tables have the changes up to it.
    // At most one of these two has changes.
    std::string first_changes = {};
    Ref<Memtable> memtable = nullptr;
    // How much memory the changes use, without that of an empty memtable.
    size_t content_bytes = 0;
    size_t empty_bytes = 0;
  };

  // Writes a memtable of the family with this source to a table.
  using Write = std::function<absl::Status(const TableSource&,
                                           const Ref<const Memtable>&)>;

  // `sources` has all families of `manifest`.
  ReplayMemtables(const ManifestState& manifest, const FamilySources& sources,
                  Write write);

  // Adds the changes of a batch. kInvalidArgument: the batch is malformed, or
  // it changes a family that never existed.
  absl::Status Add(std::string_view batch, SequenceNumber first);

  // If the changes use more than `max_bytes`, flushes the families with the
  // most, as few as leave at most `kept_bytes`. It then visits each family.
  absl::Status Limit(size_t max_bytes, size_t kept_bytes);
  // Writes the changes of a family, if there are any. Later changes go to a new
  // memtable.
  absl::Status Flush(uint32_t id);
  absl::Status FlushAll();

 private:
  void AddChange(Family& family, const BatchEntry& change,
                 SequenceNumber sequence);

  const Write write_;
  std::map<uint32_t, Family> families_;  // By id.
  size_t content_bytes_ = 0;
  const uint32_t last_family_;  // Changes of later families are corruption.
};

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_REPLAY_MEMTABLES_H_
