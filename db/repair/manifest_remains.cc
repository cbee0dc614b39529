#include "db/repair/manifest_remains.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "db/filename.h"
#include "db/version/synced_edit.h"
#include "db/wal/log_reader.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Applies the edits of one manifest as far as they can be read.
class EditPrefix {
 public:
  // kDataLoss: it has stopped before the end of the file.
  absl::Status Read(FileSystem& files, const std::string& directory,
                    uint64_t number) {
    LISSOM_ASSIGN_OR_RETURN(
        const std::unique_ptr<LogReader> reader,
        LogReader::Open(files, ManifestFileName(directory, number),
                        LogKind::kManifest, number));
    LogRecord record;
    for (uint64_t ordinal = 1;; ++ordinal) {
      LISSOM_ASSIGN_OR_RETURN(const bool more, reader->Next(&record));
      if (!more) break;
      if (record.ordinal != ordinal)
        return absl::DataLossError("an edit is missing");
      LISSOM_ASSIGN_OR_RETURN(const VersionEdit edit,
                              VersionEdit::Decode(record.payload));
      LISSOM_RETURN_IF_ERROR(Apply(edit));
      edits_ = ordinal;
      bytes_ = reader->offset();
    }
    LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                            files.ListDirectory(directory));
    return edits_ >= SyncedEditIn(names, number) &&
                   reader->end().kind == LogReader::End::Kind::kClean
               ? absl::OkStatus()
               : absl::DataLossError("the end of the manifest is invalid");
  }

  bool has_state() const { return numbers_.complete(); }

  void MoveTo(ManifestRemains& remains) {
    remains.has_state = true;
    remains.state = numbers_.ToState();
    remains.state.manifest_edits = edits_;
    remains.state.manifest_bytes = bytes_;
    for (auto& [number, entry] : tables_) {
      if (numbers_.WasDropped(entry.table.family)) {
        removed_.insert(number);
      } else {
        remains.state.tables.push_back(std::move(entry));
      }
    }
    remains.removed = std::move(removed_);
  }

 private:
  absl::Status Apply(const VersionEdit& edit) {
    ManifestNumbers part = numbers_.PartFor(edit);
    LISSOM_RETURN_IF_ERROR(part.Apply(edit));
    numbers_.Adopt(edit, std::move(part));
    for (const VersionEdit::RemovedTable& table : edit.removed) {
      tables_.erase(table.number);
      removed_.insert(table.number);
    }
    for (const VersionEdit::NewTable& entry : edit.added) {
      tables_[entry.table.number] = entry;
      removed_.erase(entry.table.number);  // It has only moved.
    }
    return absl::OkStatus();
  }

  ManifestNumbers numbers_;
  uint64_t edits_ = 0;
  uint64_t bytes_ = 0;
  std::map<uint64_t, VersionEdit::NewTable> tables_;
  std::set<uint64_t> removed_;
};

}  // namespace

absl::StatusOr<ManifestRemains> ReadManifestRemains(
    FileSystem& files, const std::string& directory,
    const std::vector<uint64_t>& manifests) {
  const absl::StatusOr<ManifestState> whole = ReadManifest(files, directory);
  ManifestRemains remains = {.damage = whole.status()};
  const absl::StatusOr<uint64_t> current = ReadCurrent(files, directory);
  for (const absl::Status& status : {remains.damage, current.status()}) {
    if (!absl::IsDataLoss(status)) LISSOM_RETURN_IF_ERROR(status);
  }
  std::vector<uint64_t> candidates(manifests.rbegin(), manifests.rend());
  if (current.ok() && std::erase(candidates, *current) > 0) {
    candidates.insert(candidates.begin(), *current);
  }
  for (const uint64_t number : candidates) {
    EditPrefix edits;
    const absl::Status read = edits.Read(files, directory, number);
    if (!absl::IsDataLoss(read)) LISSOM_RETURN_IF_ERROR(read);
    if (!edits.has_state()) continue;
    edits.MoveTo(remains);
    remains.state.manifest_number = number;
    // A copy of live files does not need its empty WALs.
    if (whole.ok() && whole->manifest_number == number)
      remains.state.logs = whole->logs;
    remains.state.is_torn = !read.ok();
    remains.is_whole = current.ok() ? remains.damage.ok() && number == *current
                                    : read.ok() && number == manifests.back();
    break;
  }
  return remains;
}

}  // namespace lissom
