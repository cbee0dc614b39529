// Classifies the files in a directory. A file with a name that the database
// could have given it, like 20270102.log, is either the database's own or
// foreign, and an own file is either needed or obsolete. Whatever removes,
// moves or replays the files that it finds acts on this result. These functions
// only read.
//
// A WAL, manifest, table or blob file is the database's own if the manifest
// names it, or if the database can have written both its bytes and its number.
// The less its bytes say, the closer its number must be to the file counter.
// A file of SstFileWriter that the manifest does not name is the database's
// only if it has a mark (db/data_files/ingest_mark.h). Any other file is not
// the database's if its id has another origin (db/data_files/file_origin.h).
#ifndef LISSOM_DB_OPEN_OWN_FILES_H_
#define LISSOM_DB_OPEN_OWN_FILES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "db/filename.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

// A number this far from all known ones is not taken for a database's. If
// failed jobs have used more, their leftovers stay until the counter is near.
inline constexpr uint64_t kMaxNumberGap = 10'000;

// True for these four types. The other names are lissom's, whatever their
// bytes.
bool MayBeOfUser(FileType type);

// What speaks for a file, from least to most.
enum class FileEvidence {
  kForeign,  // Neither lissom nor a crash leaves such bytes.
  kWriter,   // SstFileWriter writes or wrote it, and it was not ingested.
  kNone,     // It is empty or torn, or cannot be read.
  kFormat,   // It has lissom's format, but may be a copy.
  kProof,    // The manifest or a mark names it, or its header has its number.
};

struct FoundFile : ParsedFileName {
  std::string name;
  FileEvidence evidence = FileEvidence::kProof;
  bool is_needed = true;     // By the manifest that the caller has given.
  absl::Status unread = {};  // With an error here it must not be removed.
  FileId id = {};            // All zeros unless it was read from the file.
  // It has the name of a table and the header of a blob file or a WAL. False
  // if the manifest names it, because such a file is not read.
  bool is_automatic_blob = false;
};

struct FoundFiles {
  // These two are sorted by number.
  std::vector<FoundFile> own;
  std::vector<FoundFile> foreign;
  std::vector<std::string> other_names;  // Unknown to ParseFileName.
  uint64_t next_number = 0;    // Above all that the database has used.
  bool has_all_named = false;  // No file of the manifest is gone.

  // Returns the numbers of the WALs to replay, ascending.
  std::vector<uint64_t> NeededLogs() const;
  // Keeps `state` from giving out the number of any of these files.
  void ReserveNumbers(ManifestState& state) const;
  // Says that the foreign files are left alone. Requires: there is one.
  std::string DescribeForeign() const;
};

// Classifies all files in the directory. `manifest` is null if there is none,
// or if it cannot be read.
absl::StatusOr<FoundFiles> ScanDirectory(FileSystem& files,
                                         const std::string& directory,
                                         const ManifestState* manifest);

// Classifies `names`, which are in `directory`. `known` is what can be read of
// the manifest. Unless it `is_whole`, the files show how far the counter got,
// and unless it `has_marks`, files of SstFileWriter count as ingested tables.
absl::StatusOr<FoundFiles> SortOutFiles(FileSystem& files,
                                        const std::string& directory,
                                        const std::vector<std::string>& names,
                                        const ManifestState& known,
                                        bool is_whole, bool has_marks = true);
// Classifies `names` without a manifest.
absl::StatusOr<FoundFiles> SortOutFiles(FileSystem& files,
                                        const std::string& directory,
                                        const std::vector<std::string>& names);

// Returns NeededLogs, and examines no other files.
absl::StatusOr<std::vector<uint64_t>> ListNeededLogs(
    FileSystem& files, const std::string& directory,
    const ManifestState& manifest);

// For a file that would begin with `magic` and have `number` at offset 16, as
// logs and backups do. Damage to one of the two does not make it foreign.
// Stores the id of a log or blob file in *id, unless that is null.
absl::StatusOr<FileEvidence> EvidenceOfHeader(FileSystem& files,
                                              const std::string& path,
                                              std::string_view magic,
                                              uint64_t number,
                                              FileId* id = nullptr);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OWN_FILES_H_
