// TableKeeper opens the tables and blob files of a read-only database, and
// keeps them open. An open file stays readable when the writer removes it.
//
// The pins belong to the Version, so a table stays open as long as a View, an
// iterator or a snapshot has it. All of them together stay within the limit.
// Threads: thread-compatible. Any thread may release a Version.
#ifndef LISSOM_DB_READ_ONLY_TABLE_KEEPER_H_
#define LISSOM_DB_READ_ONLY_TABLE_KEEPER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/data_files/open_tables.h"
#include "db/memtable/memtable.h"
#include "db/open/data_files.h"
#include "db/version/version.h"
#include "util/threads/mutex.h"

namespace lissom {

struct KeptVersion {
  struct Pin {
    mutable TablePin pin;  // Nothing reads it. The first Close releases it.
    std::shared_ptr<const void> ticket;  // See TableKeeper::ticket_.
    // The TableFile or BlobFile that is pinned. Another TableFile stands for
    // the file after each step of a compaction.
    const void* owner = nullptr;
  };

  std::shared_ptr<const Version> version;
  // Of all its tables and blob files, by number. Null: the file is not kept
  // open.
  std::map<uint64_t, std::shared_ptr<const Pin>> pins = {};
};

// The state of one column family.
struct ReadOnlyTree {
  std::shared_ptr<const TableSource> source;
  std::shared_ptr<const Version> version = nullptr;
  std::vector<Ref<const Memtable>> memtables = {};  // Newest first.
  std::string merge_operator = {};  // Its name; see MergeOperatorOf.
  std::shared_ptr<const KeptVersion> kept = nullptr;  // Its open tables.
};

class TableKeeper {
 public:
  // See ReadOnlyDeps::open_tables.
  TableKeeper(size_t max_tables, const OpenTableLimits& limits);

  // Checks that the new files of the trees exist, and opens as many as allowed:
  // upper levels first, blob files last. Sets `kept` of each tree, and makes
  // its `version` own the pins. The errors say that a file is gone. It uses up
  // to `threads` threads.
  absl::Status Keep(std::span<ReadOnlyTree* const> trees, size_t threads) const;

 private:
  struct File;

  // Sets the pin of the file, unless the file is not to be kept open.
  absl::Status KeepFile(const File& file, std::atomic<bool>& may_open) const;
  // Returns a copy of ticket_, or null if no further file may be kept open.
  std::shared_ptr<const void> TakeTicket(const OpenTables& tables) const;

  const size_t max_tables_;
  mutable Mutex mu_;  // Held while a ticket is taken.
  // Each pin has a copy, so its owners are one more than there are pins.
  const std::shared_ptr<const void> ticket_ = std::make_shared<int>();
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_TABLE_KEEPER_H_
