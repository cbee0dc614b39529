// SourceDb is a database that a StoreLibrary has opened, to be scanned.
//
// Errors have the library's text. kDataLoss: it has found damage, or misses a
// file. kFailedPrecondition: it does not support the compression of a table.
// kInternal: any other.
// Thread-compatible. The library and the merge rules must outlive it.
#ifndef LISSOM_SRC_TOOLS_IMPORT_SOURCE_DB_H_
#define LISSOM_SRC_TOOLS_IMPORT_SOURCE_DB_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/tools/import/merge_rule.h"
#include "src/tools/import/store_library.h"

namespace lissom::tools {

// The names of the two orders that SourceDb knows.
inline constexpr char kSourceBytewise[] = "leveldb.BytewiseComparator";
inline constexpr char kSourceReversed[] = "rocksdb.ReverseBytewiseComparator";

struct SourceFamily {
  std::string name;
  bool reversed = false;
  bool has_timestamps = false;  // See source_versions.h.
  MergeRule merge_rule;
};

class SourceDb {
 public:
  // Makes an empty database in the new directory `path`.
  static absl::Status CreateEmpty(const StoreLibrary& library,
                                  const std::string& path);

  // The names of the column families, "default" first.
  static absl::StatusOr<std::vector<std::string>> ListFamilies(
      const StoreLibrary& library, const std::string& path);

  // RocksDB holds what is in the WALs in memory. With `two_phase_commit` they
  // may contain transactions, of which it applies the committed ones.
  static absl::StatusOr<std::unique_ptr<SourceDb>> Open(
      const StoreLibrary& library, const std::string& path,
      std::vector<SourceFamily>& families, bool two_phase_commit);
  ~SourceDb();
  SourceDb(const SourceDb&) = delete;
  SourceDb& operator=(const SourceDb&) = delete;

  using Visit = absl::FunctionRef<absl::Status(std::string_view key,
                                               std::string_view value)>;

  // Calls `visit` for each entry of families[index], in order. Returns the
  // first error of the library, of the merge rule or of `visit`.
  // kFailedPrecondition: an entry has wide columns.
  absl::Status Scan(size_t index, Visit visit);

  // Scans a family with timestamps. `visit` gets the stored form of each
  // version. kFailedPrecondition: the family has merge operands, or a range
  // delete hides versions.
  absl::Status ScanVersions(size_t index, Visit visit);

 private:
  struct Merger;
  using Object = std::unique_ptr<void, StoreLibrary::Destroy*>;

  explicit SourceDb(const StoreLibrary& library);
  Object NewOptions() const;
  Object NewReadOptions() const;
  absl::Status ScanWith(const Object& read_options, size_t index, Visit visit);
  absl::Status OpenLevelDb(const std::string& path, const SourceFamily& family);
  absl::Status OpenRocksDb(const std::string& path,
                           std::vector<SourceFamily>& families,
                           const std::string& options_text);

  // Each object is destroyed before those above it, which it uses.
  const StoreLibrary& library_;
  const Object reversed_;
  std::vector<Object> version_orders_;
  std::vector<std::unique_ptr<Merger>> mergers_;  // By family; only of RocksDB.
  Object db_;
  std::vector<Object> handles_;  // By family; only of RocksDB.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_SOURCE_DB_H_
