// KnownTables remembers the key ranges of SSTables for compact_files.
//
// RocksDB leaves the tables alone that lie below the output level or above the
// given files, so programs list their tables once, and then compact them in
// several calls. lissom compacts a key range through all levels, which may
// replace the tables of the later calls. Those calls then use the ranges here.
//
// A table is forgotten once a call has named it, or some time after 10,000
// other tables have been added. Threads: thread-safe.
#ifndef LISSOM_SRC_ROCKSDB_FILES_KNOWN_TABLES_H_
#define LISSOM_SRC_ROCKSDB_FILES_KNOWN_TABLES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "lissom/db.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

class KnownTables {
 public:
  struct Keys {  // Both are inclusive.
    std::string first;
    std::string last;
  };

  // Call this with all tables of the family before a compaction.
  void Add(uint32_t family, const std::map<std::string, LiveTable>& by_name) {
    constexpr size_t kFormerTables = 10000;
    const MutexLock lock(mu_);
    if (recent_.size() > by_name.size() + kFormerTables) {
      older_ = std::exchange(recent_, {});
    }
    for (const auto& [name, table] : by_name) {
      recent_[{family, name}] = {table.smallest_key, table.largest_key};
    }
  }

  std::optional<Keys> Find(uint32_t family, const std::string& name) const {
    const MutexLock lock(mu_);
    for (const Tables* const tables : {&recent_, &older_}) {
      const auto found = tables->find({family, name});
      if (found != tables->end()) return found->second;
    }
    return std::nullopt;
  }

  void Forget(uint32_t family, const std::string& name) {
    const MutexLock lock(mu_);
    recent_.erase({family, name});
    older_.erase({family, name});
  }

 private:
  using Tables = std::map<std::pair<uint32_t, std::string>, Keys>;

  mutable Mutex mu_;
  Tables recent_ ABSL_GUARDED_BY(mu_);
  Tables older_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_FILES_KNOWN_TABLES_H_
