// SourceFiles are the files of a database of RocksDB or LevelDB, as they were
// at one moment. It only reads them.
//
// Immutable.
#ifndef LISSOM_SRC_TOOLS_IMPORT_SOURCE_FILES_H_
#define LISSOM_SRC_TOOLS_IMPORT_SOURCE_FILES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/tools/import/recorded_options.h"
#include "src/tools/import/source_logs.h"

namespace lissom::tools {

// Gets what the user must know although the import goes on.
using TakeNote = std::function<void(const std::string&)>;

// Reads the OPTIONS files in `directory`.
absl::StatusOr<RecordedOptions> ReadRecordedOptions(
    const std::string& directory);

class SourceFiles {
 public:
  // Finds the files, and checks the manifest and the WALs. These are in
  // `wal_directory`; without one, where the database has them.
  // kFailedPrecondition: there is no such database, it is in use, or its WALs
  // cannot be found. kDataLoss: a log is damaged.
  static absl::StatusOr<SourceFiles> Read(
      const std::string& directory,
      const std::optional<std::string>& wal_directory, const TakeNote& note);

  const RecordedOptions& options() const { return options_; }
  const SourceManifest& manifest() const { return manifest_; }
  const SourceWals& wals() const { return wal_content_; }
  // The oldest version of RocksDB that is sure to understand the database.
  RocksDbVersion needed_version() const;
  bool is_leveldb() const {
    return !options_.present && !has_identity_ && !manifest_.has_rocksdb_fields;
  }

  // Makes the same database in the new directory `path`: tables are symbolic
  // links, and other files are copies. A library may create and remove files
  // there. LevelDB does, because it cannot open a database only for reading.
  absl::Status Mirror(const std::string& path) const;

  // kFailedPrecondition: the files have changed since Read.
  absl::Status CheckUnchanged() const;

 private:
  SourceFiles() = default;
  absl::Status ReadNames();
  absl::Status FindWals(const std::optional<std::string>& given,
                        const TakeNote& note);
  absl::Status CheckLogs(const TakeNote& note);
  uint64_t Fingerprint() const;

  std::string directory_;
  std::string wal_directory_;
  std::string manifest_name_;
  std::vector<std::string> tables_;  // Their names, and those of blob files.
  std::map<uint64_t, std::string> wals_;  // Their names, by number.
  bool has_identity_ = false;
  bool has_lock_ = false;  // A checkpoint has none until it is written to.
  RecordedOptions options_;
  SourceManifest manifest_;
  SourceWals wal_content_;
  uint64_t fingerprint_ = 0;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_SOURCE_FILES_H_
