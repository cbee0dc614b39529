#include "db/compaction/table_trim.h"

#include <memory>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "db/data_files/ingest_mark.h"
#include "db/filename.h"
#include "table/block/index_block.h"
#include "table/table_iterator.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr char kObstacleUrl[] = "lissom/table_trim.h#TrimObstacle";

absl::Status NoTrim(TrimObstacle why, absl::string_view text) {
  absl::Status status =
      absl::CancelledError(absl::StrCat("the table cannot be trimmed: ", text));
  status.SetPayload(
      kObstacleUrl,
      absl::Cord(why == TrimObstacle::kLasts ? "lasts" : "waits"));
  return status;
}

// A file system need not have holes and links.
absl::Status OrNoTrim(const absl::Status& status) {
  if (absl::IsUnavailable(status))
    return NoTrim(TrimObstacle::kWaitsForFiles, status.message());
  if (status.ok() || IsTransient(status)) return status;
  return NoTrim(TrimObstacle::kLasts, status.message());
}

}  // namespace

TrimObstacle TrimObstacleOf(const absl::Status& status) {
  const auto why = status.GetPayload(kObstacleUrl);
  return !why.has_value()  ? TrimObstacle::kNone
         : *why == "lasts" ? TrimObstacle::kLasts
                           : TrimObstacle::kWaitsForFiles;
}

absl::StatusOr<TrimEnd> BeginTrim(const OutputDeps& deps,
                                  const CompactionPlan& plan) {
  const TableMetadata& table = plan.inputs.front()->meta();
  const std::string path = TableFileName(deps.source.directory, table.number);
  LISSOM_ASSIGN_OR_RETURN(const TablePin reader,
                          plan.inputs.front()->Pin(kCompactionReads));
  // Before the first trim, a hole behind the end shows whether one is possible.
  const bool is_first = table.trimmed_bytes == 0;
  LISSOM_RETURN_IF_ERROR(OrNoTrim(deps.source.file_system->PunchHole(
      path, is_first ? table.file_size() : 0,
      is_first ? 1 : table.trimmed_bytes, kCompactionReads.io)));
  // The rest begins with a partition of the index.
  const TableIndex& index = reader->index();
  const KeyOrder& order = deps.source.order;
  const uint64_t begin = table.file_size() - table.size;
  uint32_t first = 0;
  uint64_t end = table.trimmed_bytes;
  for (uint32_t p = index.top->Find(table.smallest.view(), order) + 1;
       p < index.top->count(); ++p) {
    Ref<const IndexBlock> partition;
    LISSOM_RETURN_IF_ERROR(index.Partition(p, kCompactionReads, &partition));
    const uint64_t offset = partition->handle(0).offset;
    if (offset <= end)
      return CorruptionError(path, offset, "blocks out of order");
    if (end > begin && offset > begin + plan.input_bytes()) break;
    first = p;
    end = offset;
  }
  if (end <= begin)
    return NoTrim(TrimObstacle::kLasts, "it has too few blocks");
  // An ingested file has each key once, so its separators are behind them.
  const std::unique_ptr<InternalIterator> it =
      reader->NewIterator(kCompactionReads);
  it->Seek(index.top->separator(first - 1));
  LISSOM_RETURN_IF_ERROR(it->status());
  if (!it->Valid() || index.top->Find(it->key(), order) != first)
    return CorruptionError(path, end, "keys are not where the index says");
  if (end - begin > plan.budget)
    return NoTrim(TrimObstacle::kWaitsForFiles,
                  "the disk has no space for a part of it");
  return TrimEnd{std::string(it->key().user_key), end};
}

absl::Status LinkRest(const OutputDeps& deps, const CompactionPlan& plan,
                      const TrimEnd& end, uint64_t written_bytes,
                      TableMetadata& rest) {
  FileSystem& files = *deps.source.file_system;
  const std::string& directory = deps.source.directory;
  const TableMetadata& table = plan.inputs.front()->meta();
  const std::string path = TableFileName(directory, table.number);
  if (rest.number != table.number || rest.entries == 0)
    return CorruptionError(path, 0, "the table does not match the manifest");
  rest.size = table.file_size() - end.offset;
  rest.trimmed_bytes = end.offset;
  rest.compacted_bytes = rest.steps = 0;
  const double growth = static_cast<double>(written_bytes) /
                        static_cast<double>(table.size - rest.size);
  if ((growth - 1) * static_cast<double>(table.size) >
      static_cast<double>(plan.budget)) {
    return NoTrim(TrimObstacle::kLasts,
                  "with the family's compression it would fill the disk");
  }
  // Of tables with equal sequences, level 0 gives up the lowest numbers first.
  // So the new tables can leave it before the rest does.
  const absl::StatusOr<uint64_t> number =
      NewMarkedNumber(files, directory, deps.new_file_number);
  LISSOM_RETURN_IF_ERROR(OrNoTrim(number.status()));
  rest.number = *number;
  const std::string link = TableFileName(directory, rest.number);
  absl::Status linked;
  absl::Cleanup undo = [&] {
    if (absl::IsAlreadyExists(linked)) return;  // That file is not ours.
    Quietly([&] {
      const absl::Status removed = files.RemoveFile(link, kCompactionReads.io);
      if (!removed.ok() && deps.on_unremoved != nullptr)
        deps.on_unremoved(link);
    });
    UnmarkRemovedTables(files, directory, {&rest.number, 1});
  };
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
  linked = files.LinkFile(path, link, kCompactionReads.io);
  if (absl::IsAlreadyExists(linked)) {
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(IngestMarkFileName(directory, rest.number), {}));
  }
  LISSOM_RETURN_IF_ERROR(OrNoTrim(linked));
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
  LISSOM_SYNC_POINT("TableTrim:Linked");
  std::move(undo).Cancel();
  return absl::OkStatus();
}

}  // namespace lissom
