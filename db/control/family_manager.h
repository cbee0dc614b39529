// FamilyManager changes what the manifest says of the column families: it
// creates and drops them, and names their merge operators before the first
// merge. The FamilyRegistry follows when the edit is durable.
//
// Creating and dropping take a sequence, and sync the logs before their edit.
// Otherwise a power cut could keep the new set of families, and lose earlier
// changes. If the edit fails, writes are refused.
//
// With begin_at_sequence_zero, a creation takes none while the last sequence is
// 0. No change precedes it then. Recovery, repairs and followers learn of a
// family only from the manifest, never from a gap in the sequences.
//
// Threads: thread-safe, because each change is made as the leader of the
//   writes. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_FAMILY_MANAGER_H_
#define LISSOM_DB_CONTROL_FAMILY_MANAGER_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/core/db_deps.h"
#include "db/family/family.h"

namespace lissom {

// Identifies a family in an edit, without its merge operator and its settings.
VersionEdit::Family DescriptionOf(const Family& family);

class FamilyManager {
 public:
  explicit FamilyManager(const DbDeps& deps)
      : deps_(deps), max_total_wal_size_(deps_.options.max_total_wal_size) {}

  // Adds the families that the manifest has, by id. Call it once, before the
  // first write.
  void AddExisting(std::vector<FamilyParts> existing);

  // DB::CreateColumnFamily and DB::DropColumnFamily.
  absl::StatusOr<ColumnFamily> Create(const ColumnFamilyOptions& options,
                                      std::string_view name);
  absl::Status Drop(Family& family);
  // As WriteOwner::NameFeatures.
  absl::Status NameFeatures(Features features,
                            std::span<const uint32_t> merged);

  // The current value of this option.
  uint64_t max_total_wal_size() const LISSOM_DB_LOCKED {
    return max_total_wal_size_;
  }
  void set_max_total_wal_size(uint64_t bytes) LISSOM_DB_LOCKED {
    max_total_wal_size_ = bytes;
  }
  // Gives the write path the current limits of the logs and of the default
  // family's memtable. Requires: the caller is the leader.
  void SetWriteLimits();

 private:
  FamilyRegistry::Change Adding(FamilyParts parts);
  absl::Status DropAsLeader(Family& family);
  absl::Status InstallFamilies(VersionEdit& edit,
                               FamilyRegistry::Change change);

  const DbDeps deps_;
  uint64_t max_total_wal_size_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_FAMILY_MANAGER_H_
