// FamilyManager changes what the manifest says of the column families: it
// creates and drops them, and names their merge operators before the first
// merge. The FamilyRegistry follows when the edit is durable.
//
// Creating and dropping take a sequence, and sync the logs before their edit.
// Otherwise a power cut could keep the new set of families, and lose earlier
// changes. If the edit fails, writes are refused.
//
// Threads: thread-safe, because each change is made as the leader of the
//   writes. The database's mutex must not be held.
#ifndef LISSOM_DB_FAMILY_FAMILY_MANAGER_H_
#define LISSOM_DB_FAMILY_FAMILY_MANAGER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/family/family.h"
#include "db/family/family_registry.h"
#include "db/keyspace/db_mutex.h"
#include "db/version/version_set.h"
#include "db/write/write_path.h"

namespace lissom {

struct FamilyManagerDeps {  // Everything that it may touch.
  const Options& options;
  const TableSource& source;  // Of the default family.
  DbMutex& mu;                // The database's.
  VersionSet& versions;
  WritePath& writes;
  FamilyRegistry& families;
  // Returns a Family of this database that has no Keyspace yet.
  std::function<std::shared_ptr<Family>(uint32_t id, std::string name)>
      new_family;
  // Returns what the Reader of a family may touch.
  std::function<ReaderDeps(std::shared_ptr<const TableSource>,
                           const ColumnFamilyOptions&)>
      reads_of;
  // Makes an edit durable.
  std::function<absl::Status(const VersionEdit&)> apply;
  // As WritePath::RunExclusive, at a moment when a family may be created or
  // dropped.
  std::function<absl::Status(absl::FunctionRef<absl::Status()>)> lead;
  // Called with the mutex held when the tables of a family are gone.
  std::function<void()> on_dropped;
  // Called without any lock after a family was created or dropped. It throws no
  // exception. May be null.
  std::function<void()> on_changed = nullptr;
};

class FamilyManager {
 public:
  explicit FamilyManager(FamilyManagerDeps deps)
      : deps_(std::move(deps)),
        mu_(deps_.mu),
        max_total_wal_size_(deps_.options.max_total_wal_size) {}

  // Adds the families that the manifest has, by id. Call it once, before the
  // first write.
  void AddExisting(std::vector<FamilyParts> existing);

  // DB::CreateColumnFamily and DB::DropColumnFamily.
  absl::StatusOr<ColumnFamily> Create(const ColumnFamilyOptions& options,
                                      std::string_view name);
  absl::Status Drop(Family& family);
  // As WritePathDeps::name_features.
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
  std::shared_ptr<Family> MakeFamily(FamilyParts parts);
  absl::Status CreateAsLeader(const std::shared_ptr<Family>& family);
  absl::Status DropAsLeader(Family& family);
  absl::Status InstallFamilies(const VersionEdit& edit,
                               FamilyRegistry::Change change);

  const FamilyManagerDeps deps_;
  DbMutex& mu_;
  uint64_t max_total_wal_size_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_FAMILY_FAMILY_MANAGER_H_
