// BesideWriterFiles is the file system of a read-only database. Another process
// may write to the same directory meanwhile. This file system changes nothing,
// and shows each log as it was at one moment.
//
// Logs (WALs and manifests) are only appended to, either into preallocated
// zeros or beyond the end of the file. To freeze a log, this class reads its
// size, and then searches from the end for the last byte that is not zero. All
// bytes before that one were written earlier, so they do not change any more.
// All bytes after it are shown as zeros. If the writer is appending a record at
// that time, the record looks like a torn tail, whatever happens while the file
// is read.
//
// Freeze the newest log first. What it says about older logs (sync marks, the
// sequence at which it begins) is then also true for their frozen content.
//
// Blob files are opened as tables, and all that is said of tables here is true
// for them.
//
// Threads: call Freeze and Forget before other threads use the object. The
// other functions are thread-safe.
#ifndef LISSOM_DB_OPEN_BESIDE_WRITER_FILES_H_
#define LISSOM_DB_OPEN_BESIDE_WRITER_FILES_H_

#include <map>
#include <memory>
#include <string>

#include "lissom/file_system.h"
#include "util/os/read_only_file_system.h"
#include "util/threads/mutex.h"

namespace lissom {

class BesideWriterFiles final : public ReadOnlyFileSystem {
 public:
  explicit BesideWriterFiles(std::shared_ptr<FileSystem> base);

  // Freezes the file: later calls of OpenForRead show it as it is now. Returns
  // how many of its bytes are written; the rest is preallocated zeros.
  absl::StatusOr<uint64_t> Freeze(const std::string& path,
                                  const IoContext& context);
  // Forgets the frozen content of all files. Files that are already open keep
  // it.
  void Forget();
  // Returns the file of a table that is open, or null. It stays readable when
  // the writer removes the table.
  std::shared_ptr<const RandomAccessFile> KeptTable(
      const std::string& path) const;

  // If a log was not frozen before, it is frozen only for the returned file.
  // kUnavailable (kMissingFile): a table is gone; the writer may have removed
  // it.
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override;

 private:
  class FrozenFile;
  class SharedHandle;

  void NoteTable(const std::string& path,
                 const std::shared_ptr<const RandomAccessFile>& table);

  std::map<std::string, std::shared_ptr<const FrozenFile>> frozen_;
  mutable Mutex mu_;  // No other lock is taken under it.
  std::multimap<std::string, std::weak_ptr<const RandomAccessFile>> kept_
      ABSL_GUARDED_BY(mu_);
  // At this size the closed tables are removed from kept_.
  size_t max_kept_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_BESIDE_WRITER_FILES_H_
