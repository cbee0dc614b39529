// SavedOptions keeps what a program has set in the file `rocksdb-options` of a
// database, for rocksdb_load_latest_options. lissom's own file OPTIONS has only
// the translation.
//
//   line = checksum TAB subject (TAB name=value)... NEWLINE
//
// The subject is "database", or "family " and a name. A database with a TTL
// also has a line "ttl". The last line of a subject counts. Fields are escaped
// as in C. The checksum is FNV-1a of what follows its tab, in 16 hexadecimal
// digits.
//
// An open replaces the file in one step if it differs or cannot be read. The
// line "database" comes last then, so a file without it is damaged. Later
// changes are appended, so that many families take linear time. They go into
// zeros that were allocated before, and a line "length" has the size of such a
// file. So a file that has lost its end differs from one in which a crash has
// interrupted the last line. The close replaces the file again. If it cannot be
// written, the call that has changed the options still succeeds, and the next
// change or the close tries again.
//
// Threads: thread-safe. The database must be open for writing meanwhile.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_SAVED_OPTIONS_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_SAVED_OPTIONS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/file_system.h"
#include "src/rocksdb/options/translate_options.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

struct SavedOptionsPlace {
  std::string path() const { return directory + "/rocksdb-options"; }

  FileSystem& files;
  std::string directory;
};

class SavedOptions {
 public:
  SavedOptions(std::shared_ptr<FileSystem> files, const std::string& directory,
               const rocksdb_options_t& database,
               std::span<const FamilyRequest> families, bool is_ttl_db);
  ~SavedOptions() { Settle(); }

  void SetDatabase(const rocksdb_options_t& options);
  void SetFamily(std::string_view name, const rocksdb_options_t& options);
  void RemoveFamily(std::string_view name);
  // Replaces the file if it has space for more lines, or lacks a change.
  void Settle() noexcept;

 private:
  std::string AllLines() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Rewrite(bool with_space) noexcept ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::shared_ptr<FileSystem> files_;
  const SavedOptionsPlace place_;
  Mutex mu_;
  std::string database_line_ ABSL_GUARDED_BY(mu_);
  // By their subjects.
  std::map<std::string, std::string> family_lines_ ABSL_GUARDED_BY(mu_);
  // Null: the next change rewrites.
  std::unique_ptr<WritableFile> file_ ABSL_GUARDED_BY(mu_);
  // So does one beyond this size.
  size_t max_file_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool is_behind_ ABSL_GUARDED_BY(mu_) = false;
};

struct LoadedOptions {
  std::unique_ptr<rocksdb_options_t> database;
  std::vector<std::string> names;  // Of the families. They may have any bytes.
  std::vector<std::unique_ptr<rocksdb_options_t>> families = {};
};

// Returns copies of `base` with what the database in `path` has saved.
LoadedOptions LoadOptions(const char* path, const rocksdb_options_t& base,
                          bool lenient);

// Returns whether the file has the line "ttl". False if it cannot be read.
bool IsMarkedWithTtl(const SavedOptionsPlace& place);

// Returns whether there was a file.
bool RemoveSavedOptions(FileSystem& files, const std::string& directory);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_SAVED_OPTIONS_H_
