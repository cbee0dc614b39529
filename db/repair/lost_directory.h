// LostDirectory is where one repair keeps the files that it takes out of the
// database, and where it prepares the new ones. It exchanges the two so that a
// repair can be interrupted at any point.
//
//   lost/000001/new   new tables, manifest, CURRENT and REPORT, all durable
//   CURRENT           says "unfinished repair": the point of no return
//   lost/000001       gets REPORT, and the old files that it names
//   the database      gets the new files, CURRENT last; `new` is removed
//
// Before the second step the database is as it was. From then on Open refuses
// it, so it removes no file, and the next repair does the remaining steps.
//
// REPORT has one line for each range and each moved file. Tabs separate the
// fields, which have the escapes of C. A key is in quotes, and "no limit" is -.
//   lost | older values | unconfirmed, family, first key, last key, reason
//   moved, name
// Destroy reads it, too (db/open/destroy.cc).
//
// Threads: thread-compatible. Requires: the database is locked.
#ifndef LISSOM_DB_REPAIR_LOST_DIRECTORY_H_
#define LISSOM_DB_REPAIR_LOST_DIRECTORY_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"
#include "lissom/repair.h"

namespace lissom {

class LostDirectory {
 public:
  // What has become of the last repair.
  enum class Last {
    kEnded,       // Or there was none, or it changed nothing.
    kUnfinished,  // Finish must be called.
    kUnreported,  // It is done, but its caller may not have got the report.
  };

  LostDirectory(FileSystem& files, std::string database)
      : files_(files), database_(std::move(database)) {}

  // Call this first. It only reads.
  absl::StatusOr<Last> Inspect();

  // Makes the directory for the new files of another repair, and returns it.
  absl::StatusOr<std::string> Begin();
  // Removes that directory again, unless the point of no return may be past.
  void Abandon();
  // Goes to the point of no return. `state` has the number of its manifest.
  absl::Status Commit(const ManifestState& state, const FileId& manifest_id,
                      const RepairReport& report);
  // Does all remaining steps.
  absl::StatusOr<RepairReport> Finish();
  // Does only the last one.
  absl::StatusOr<RepairReport> Report();

 private:
  std::string Root() const { return database_ + "/lost"; }
  std::string Path() const;
  std::string NewPath() const { return Path() + "/new"; }
  absl::Status ReplaceCurrent(std::string_view body);
  absl::Status LinkIfThere(const std::string& from, const std::string& to);
  absl::Status Copy(const std::string& from, const std::string& to);
  absl::Status RemoveNew();
  absl::StatusOr<RepairReport> ReadReport();

  FileSystem& files_;
  const std::string database_;
  uint64_t number_ = 0;       // Of the last repair, and after Begin of this.
  bool is_reusable_ = false;  // The last repair has changed nothing.
  bool may_abandon_ = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_LOST_DIRECTORY_H_
