// StagedTables brings the files of one ingestion into the directory of the
// database, under the names of new tables:
//
//   Inspect: the ends of the sources --> Stage: link or copy, sync, check
//       --> Release: the manifest owns them --> RemoveSources, if they move
//
// It checks the link or the copy, not the source. So the database gets the
// bytes that were checked, even if the source is replaced meanwhile.
//
// A compaction needs as much free space as its tables take. So a file that is
// huge for its disk is split while it is copied: later it might not fit twice.
//
// Owns: the new files, until Release. The destructor removes them.
// Threads: thread-compatible. Stage uses free threads of the executor, and each
//   of them has at most two files open.
#ifndef LISSOM_DB_INGEST_STAGED_TABLES_H_
#define LISSOM_DB_INGEST_STAGED_TABLES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/core/db_deps.h"
#include "db/family/family.h"
#include "db/ingest/external_file.h"
#include "lissom/options.h"

namespace lissom {

// What one ingestion adds to one column family.
struct IngestPart {
  std::shared_ptr<Family> family = nullptr;
  std::vector<KeyRange> replace = {};  // None of them is empty.
  std::vector<std::string> paths = {};
  // The write times in the values of a file (external_file.h) are removed, and
  // decide their expiry.
  bool uses_write_times = false;
  bool has_puts = false;              // Set by Inspect.
  size_t files_with_write_times = 0;  // Set by Inspect, if they are used.
  ExpiryTime expiry = 0;  // Not 0: the files are rewritten with this expiry.
  // Set by Stage: a file with the range deletes of `replace`, if there are any,
  // and then one for each path. Only their keys and sequences are of use.
  std::vector<TableMetadata> files = {};
  // The new tables: one for each of `files`, or its pieces. They have no
  // sequences yet.
  std::vector<TableMetadata> tables = {};
  std::vector<size_t> file_of_table = {};  // Indexes into `files`.
};

class StagedTables {
 public:
  // `deps` and `parts` outlive this object.
  StagedTables(const DbDeps& deps, std::span<IngestPart> parts, bool move);
  ~StagedTables();
  StagedTables(const StagedTables&) = delete;
  StagedTables& operator=(const StagedTables&) = delete;

  // Refuses most wrong files before anything is written. Returns the bytes of
  // the files that contain puts. The errors of this function and the next are
  // those of DB::IngestExternalFiles.
  absl::StatusOr<uint64_t> Inspect();
  // Afterwards the tables and their names are durable. Call it once. Several
  // threads may call `on_written` with the bytes that a copy has added.
  absl::Status Stage(absl::FunctionRef<void(uint64_t bytes)> on_written);
  // Is a table of this size huge for its disk? Requires: Inspect was called.
  bool IsHuge(uint64_t bytes) const;
  // Has Stage split a file that it could have copied as it is?
  bool has_split() const;
  // Removes the tables. Stage may be called again, and then splits no file.
  void BeginAgainWithoutSplits();
  // A manifest may name the tables from now on.
  void Release() { files_.clear(); }
  // A failure is only reported in the log. Throws no exception.
  void RemoveSources() const;

 private:
  using MayGoOn = absl::FunctionRef<absl::Status()>;

  struct File {
    IngestPart* part = nullptr;
    const std::string* source = nullptr;  // Null: the table of `replace`.
    // Marked in advance, so that the numbers follow the paths. 0: it is used.
    uint64_t next_number = 0;
    std::vector<uint64_t> numbers = {};  // Of its tables that may exist.
    std::optional<TableMetadata> whole = std::nullopt;  // If it was rewritten.
    std::vector<TableMetadata> tables = {};
    PutExpiry expiry = {};
  };

  struct Source {
    uint64_t put_bytes = 0;        // Its size, or 0 if it has no put.
    bool has_write_times = false;  // False if its part does not use them.
  };

  absl::StatusOr<Source> InspectFile(const std::string& path,
                                     const IngestPart& part) const;
  absl::Status StageFile(File& file, MayGoOn may_go_on);
  absl::Status MakeTables(File& file, MayGoOn may_go_on);
  absl::StatusOr<uint64_t> NewNumber();  // Its mark is not durable yet.
  // Returns the path of one more table of `file`, whose mark is durable.
  absl::StatusOr<std::string> NextPath(File& file);
  // Does the database have a table with this number?
  absl::StatusOr<bool> OwnsTable(uint64_t number) const;
  void RemoveTables(File& file);
  absl::Status WriteReplace(const IngestPart& part, const std::string& to);
  // `bytes`: the size of the source.
  absl::Status Rewrite(File& file, uint64_t bytes, MayGoOn may_go_on);
  absl::Status CheckFits(const std::string& from, uint64_t size) const;
  // False: this file system cannot do it, and `to` does not exist.
  absl::StatusOr<bool> Link(const std::string& from, const std::string& to);
  absl::Status Copy(const std::string& from, const std::string& to,
                    MayGoOn may_go_on);

  const DbDeps& deps_;
  FileSystem& file_system_;
  std::shared_ptr<FileSystem> copies_;  // Writes them, during Stage.
  const std::span<IngestPart> parts_;
  const bool move_;
  std::vector<File> files_;
  uint64_t max_table_bytes_ = UINT64_MAX;  // As in SpaceBudget.
  bool may_split_ = true;
};

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_STAGED_TABLES_H_
