#include "db/data_files/ingest_mark.h"

#include <memory>
#include <utility>
#include <vector>

#include "db/filename.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/whole_file.h"

namespace lissom {

absl::Status MarkAsIngested(FileSystem& files, const std::string& directory,
                            uint64_t number) {
  const absl::StatusOr<std::unique_ptr<WritableFile>> mark =
      files.Create(IngestMarkFileName(directory, number), {});
  if (mark.ok()) return (*mark)->Close();
  return absl::IsAlreadyExists(mark.status()) ? absl::OkStatus()
                                              : mark.status();
}

absl::StatusOr<uint64_t> NewMarkedNumber(
    FileSystem& files, const std::string& directory,
    absl::FunctionRef<uint64_t()> new_number) {
  while (true) {
    const uint64_t number = new_number();
    LISSOM_ASSIGN_OR_RETURN(
        const bool is_taken,
        FileExists(files, TableFileName(directory, number)));
    if (is_taken) continue;
    absl::Status status =
        Guarded([&] { return MarkAsIngested(files, directory, number); });
    if (status.ok()) return number;
    UnmarkRemovedTables(files, directory, {&number, 1});
    return status;
  }
}

void UnmarkRemovedTables(FileSystem& files, const std::string& directory,
                         std::span<const uint64_t> numbers) {
  Quietly([&] {
    std::vector<std::string> marks;
    for (const uint64_t number : numbers) {
      std::string mark = IngestMarkFileName(directory, number);
      if (!FileExists(files, mark).value_or(false)) continue;
      if (!FileExists(files, TableFileName(directory, number)).value_or(true)) {
        marks.push_back(std::move(mark));
      }
    }
    if (marks.empty() || !files.SyncDirectory(directory).ok()) return;
    for (const std::string& mark : marks) {
      files.RemoveFile(mark, {}).IgnoreError();  // The next Open removes it.
    }
  });
}

}  // namespace lissom
