// RetiredFiles lists the tables and blob files that no current Version has, and
// that are not deleted yet. A file may be deleted when nothing holds its
// TableFile or BlobFile any more. An iterator may still hold a TableFile when
// no Version does: it can hold only the tables of a level, and open one of them
// late.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_VERSION_RETIRED_FILES_H_
#define LISSOM_DB_VERSION_RETIRED_FILES_H_

#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "db/data_files/table_file.h"
#include "db/version/version_builder.h"
#include "db/version/version_edit.h"

namespace lissom {

class RetiredFiles {
 public:
  struct File {
    uint64_t number = 0;
    uint64_t bytes = 0;
    bool is_blob = false;
    std::weak_ptr<const void> object = {};
    // Null: the family was dropped before the file was finished.
    std::shared_ptr<const TableSource> source = nullptr;
    int level = 0;              // Of a table.
    bool is_automatic = false;  // Of a blob file.
  };

  // Returns the files of `old` that `edit` removes, or whose family it drops.
  // `next` has the Versions after it.
  static std::vector<File> RemovedBy(const VersionEdit& edit,
                                     const FamilyVersions& old,
                                     const FamilyVersions& next,
                                     const FamilySources& sources);
  // Adds all of them, or throws std::bad_alloc and adds none.
  void Add(std::vector<File> files);
  // Adds the new files of an edit that has not taken effect. Tables that it
  // only moved are still in the current Version, and are not obsolete.
  void AddOrphans(const VersionEdit& edit, const FamilySources& sources);

  // These three are about removed files, without orphans.
  Version::Level TablesInUseAbove(uint32_t family, int level) const;
  uint64_t bytes() const;
  std::set<uint32_t> families() const;

  // Returns each unused table, or each unused blob file that is `automatic` or
  // not, once.
  std::vector<uint64_t> TakeUnused(
      bool blobs, std::vector<std::shared_ptr<const TableSource>>* sources,
      bool automatic = false);

 private:
  std::vector<File> removed_;
  std::vector<File> orphans_;
};

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_RETIRED_FILES_H_
