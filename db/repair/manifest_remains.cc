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

// The sum of the edits of one manifest, as far as they can be read.
struct EditPrefix {
  ManifestNumbers numbers;
  uint64_t edits = 0;
  uint64_t bytes = 0;
  std::map<uint64_t, VersionEdit::NewTable> tables;
  std::set<uint64_t> removed;
  BlobDeletions blob_deletions;
};

// kDataLoss: it has stopped before the end of the file.
absl::Status ReadEditPrefix(FileSystem& files, const std::string& directory,
                            uint64_t number, EditPrefix& sum) {
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<LogReader> reader,
      LogReader::Open(files, ManifestFileName(directory, number),
                      LogKind::kManifest, number));
  for (LogRecord record;; ++sum.edits) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader->Next(&record));
    if (!more) break;
    if (record.ordinal != sum.edits + 1)
      return absl::DataLossError("an edit is missing");
    LISSOM_ASSIGN_OR_RETURN(const VersionEdit edit,
                            VersionEdit::Decode(record.payload));
    ManifestNumbers part = sum.numbers.PartFor(edit);
    LISSOM_RETURN_IF_ERROR(part.Apply(edit));
    sum.numbers.Adopt(edit, std::move(part));
    for (const VersionEdit::RemovedTable& table : edit.removed) {
      sum.tables.erase(table.number);
      sum.removed.insert(table.number);
    }
    for (const VersionEdit::NewTable& entry : edit.added) {
      sum.tables[entry.table.number] = entry;
      sum.removed.erase(entry.table.number);  // It has only moved.
    }
    for (const auto& [file, time] : edit.blob_deletions) {
      auto& known = sum.blob_deletions.try_emplace(file, time).first->second;
      known = std::min(known, time);
    }
    sum.bytes = reader->offset();
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(directory));
  return sum.edits >= SyncedEditIn(names, number) &&
                 reader->end().kind == LogReader::End::Kind::kClean
             ? absl::OkStatus()
             : absl::DataLossError("the end of the manifest is invalid");
}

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
    EditPrefix sum;
    const absl::Status read = ReadEditPrefix(files, directory, number, sum);
    if (!absl::IsDataLoss(read)) LISSOM_RETURN_IF_ERROR(read);
    if (!sum.numbers.complete()) continue;
    remains.has_state = true;
    remains.state = sum.numbers.ToState();
    remains.state.blob_deletions = std::move(sum.blob_deletions);
    remains.removed = std::move(sum.removed);
    for (auto& [table, entry] : sum.tables) {
      if (sum.numbers.WasDropped(entry.table.family)) {
        remains.removed.insert(table);
      } else {
        remains.state.tables.push_back(std::move(entry));
      }
    }
    remains.state.manifest_edits = sum.edits;
    remains.state.manifest_bytes = sum.bytes;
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
