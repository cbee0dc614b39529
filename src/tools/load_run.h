// LoadRun is how `load` and `import` store a large input. It collects puts in
// memory, in any order, sorts them, writes a table for each column family, and
// has the database ingest these. So the puts need neither a log nor a memtable,
// and sorted input needs no compaction.
//
// The tables are written in the directory of the database, under names that the
// next Open removes. So a kill leaves nothing behind.
//
// Thread-compatible. One database has at most one LoadRun at a time.
#ifndef LISSOM_SRC_TOOLS_LOAD_RUN_H_
#define LISSOM_SRC_TOOLS_LOAD_RUN_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "table/format/internal_key.h"

namespace lissom::tools {

class LoadRun {
 public:
  // The first bytes of an input are written as batches. So a database that gets
  // only small inputs still opens with releases that have no ingestion.
  static constexpr uint64_t kSmallInputBytes = uint64_t{16} << 20;
  static constexpr size_t kFullBytes = size_t{32} << 20;

  // False: the family asks for blob files or lets values expire, which a run
  // cannot provide. Automatic blob files would only save later rewrites.
  static bool Suits(const DB& db, const ColumnFamily& family) {
    const absl::StatusOr<ColumnFamilyOptions> options = db.GetOptions(family);
    return options.ok() &&
           (options->min_blob_size == 0 ||
            options->min_blob_size == Options::kAutoBlobSize) &&
           options->expire_after == absl::ZeroDuration();
  }

  // `db` is in `directory`, and outlives the run.
  LoadRun(DB& db, std::string directory,
          std::shared_ptr<FileSystem> files = FileSystem::Posix())
      : db_(db), directory_(std::move(directory)), files_(std::move(files)) {}

  // A later put of the same key replaces this one. Requires: the key and the
  // value are within the limits of WriteBatch.
  void Put(const ColumnFamily& family, std::string_view key,
           std::string_view value);
  uint64_t count() const { return count_; }  // Of the puts.
  bool is_full() const {
    return bytes_.size() + count_ * sizeof(Entry) >= kFullBytes;
  }
  void Clear();

  // Gets some keys of a family, in its order. All puts of a key are in one
  // call.
  using VisitKeys =
      std::function<void(const ColumnFamily&, std::vector<std::string> keys)>;
  // Stores all puts durably, or none. Before that `visit` gets their keys,
  // unless it is null. Afterwards the run is empty, also after an error.
  absl::Status Ingest(const VisitKeys& visit = nullptr);

 private:
  struct Entry {
    size_t at = 0;  // Of the key in bytes_. The value follows it.
    uint32_t key_size = 0;
    uint32_t value_size = 0;
    uint64_t head = 0;  // Decides most comparisons of Sort without the key.
  };
  struct Part {
    ColumnFamily family;
    std::vector<Entry> entries;
  };

  std::string_view KeyOf(const Entry& entry) const {
    return {bytes_.data() + entry.at, entry.key_size};
  }
  void Sort(const KeyOrder& order, std::vector<Entry>& entries) const;
  absl::Status WriteTable(Part& part, const std::string& path);
  void Visit(const Part& part, const VisitKeys& visit) const;

  DB& db_;
  const std::string directory_;
  const std::shared_ptr<FileSystem> files_;
  std::string bytes_;
  std::map<uint32_t, Part> parts_;  // By the id of the family.
  uint64_t count_ = 0;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_LOAD_RUN_H_
