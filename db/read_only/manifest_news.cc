#include "db/read_only/manifest_news.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/beside_writer_files.h"
#include "db/wal/log_reader.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

absl::StatusOr<std::optional<ManifestNews>> ReadOtherManifest(
    const std::shared_ptr<FileSystem>& files, const std::string& directory,
    const ManifestState& known) {
  BesideWriterFiles frozen(files);
  LISSOM_ASSIGN_OR_RETURN(ManifestState state, ReadManifest(frozen, directory));
  if (known.manifest_number != 0 &&
      (state.database_id != known.database_id ||
       state.comparator != known.comparator ||
       state.min_log_number < known.min_log_number ||
       state.flushed_sequence < known.flushed_sequence ||
       state.last_sequence < known.last_sequence)) {
    return ReplacedDatabaseError(directory);
  }
  ManifestNews news{.state = std::move(state), .is_whole = true};
  news.added.swap(news.state.tables);
  return std::optional(std::move(news));
}

// The sum of the edits that follow a known state.
struct EditSum {
  ManifestNumbers numbers;
  std::vector<VersionEdit::RemovedTable> removed;
  std::map<uint64_t, VersionEdit::NewTable> added;  // By number.
};

absl::Status AddEdit(std::string_view bytes, EditSum& sum) {
  LISSOM_ASSIGN_OR_RETURN(const VersionEdit edit, VersionEdit::Decode(bytes));
  LISSOM_RETURN_IF_ERROR(sum.numbers.Apply(edit));
  for (const VersionEdit::RemovedTable& table : edit.removed) {
    if (sum.added.erase(table.number) == 0) sum.removed.push_back(table);
  }
  for (const VersionEdit::NewTable& table : edit.added) {
    if (!sum.added.emplace(table.table.number, table).second) {
      return absl::DataLossError("a table is added twice");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<ManifestNews>> ReadNewEdits(
    LogReader& tail, const ManifestState& known) {
  EditSum sum;
  uint64_t edits = known.manifest_edits;
  for (LogRecord record;; tail.Advance()) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, tail.Peek(&record));
    if (!more) break;
    absl::Status status;
    if (edits == known.manifest_edits) {
      status = sum.numbers.Apply(SnapshotOf(known));
    }
    if (record.ordinal != ++edits) {
      status = absl::DataLossError("an edit is out of order");
    }
    if (status.ok()) status = AddEdit(record.payload, sum);
    if (absl::IsDataLoss(status)) {
      return CorruptionError(tail.path(), tail.offset(),
                             ToStd(status.message()));
    }
    LISSOM_RETURN_IF_ERROR(status);
  }
  LISSOM_RETURN_IF_ERROR(tail.CheckRest(LogReader::Proof::kLaterRecord));
  if (edits == known.manifest_edits) return std::optional<ManifestNews>();
  ManifestNews news{.state = sum.numbers.ToState(),
                    .removed = std::move(sum.removed)};
  for (auto& [number, table] : sum.added)
    news.added.push_back(std::move(table));
  news.state.manifest_number = known.manifest_number;
  news.state.manifest_id = known.manifest_id;
  news.state.manifest_bytes = tail.offset();
  news.state.manifest_edits = edits;
  return std::optional(std::move(news));
}

}  // namespace

absl::Status ReplacedDatabaseError(const std::string& directory) {
  return WithDetail(absl::FailedPreconditionError(absl::StrCat(
                        directory,
                        ": the database was removed, or replaced by another "
                        "one or by an older state; reopen it")),
                    {.file = directory});
}

absl::StatusOr<std::optional<ManifestNews>> ReadManifestNews(
    const std::shared_ptr<FileSystem>& files, const std::string& directory,
    const ManifestState& known) {
  if (known.manifest_number == 0) {
    return ReadOtherManifest(files, directory, known);
  }
  const absl::StatusOr<uint64_t> number = ReadCurrent(*files, directory);
  if (IsMissingFile(number.status())) return ReplacedDatabaseError(directory);
  LISSOM_RETURN_IF_ERROR(number.status());
  if (*number != known.manifest_number) {
    return ReadOtherManifest(files, directory, known);
  }
  // The file is opened by its name each time, so that another one is noticed.
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<LogReader> tail,
      LogReader::Open(*files, ManifestFileName(directory, *number),
                      LogKind::kManifest, *number));
  if (tail->header().id != known.manifest_id) {
    return ReadOtherManifest(files, directory, known);
  }
  if (!tail->MoveTo(known.manifest_bytes)) {
    return ReplacedDatabaseError(directory);
  }
  return ReadNewEdits(*tail, known);
}

}  // namespace lissom
