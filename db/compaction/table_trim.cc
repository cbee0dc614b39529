#include "db/compaction/table_trim.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "db/data_files/ingest_mark.h"
#include "db/filename.h"
#include "lissom/status.h"
#include "table/block/index_block.h"
#include "table/table_iterator.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

absl::Status NoTrim(Deferral why, absl::string_view text) {
  return Deferred(why, absl::StrCat("the table cannot be trimmed: ", text));
}

// A file system need not have holes and links.
absl::Status OrNoTrim(const absl::Status& status) {
  if (absl::IsUnavailable(status)) {
    return NoTrim(Deferral::kTrimWaits, status.message());
  }
  if (status.ok() || IsTransient(status)) return status;
  return NoTrim(Deferral::kNoTrim, status.message());
}

}  // namespace

TableTrim::TableTrim(const OutputDeps& deps, const CompactionPlan& plan)
    : deps_(deps),
      plan_(plan),
      table_(plan.inputs.front()->meta()),
      path_(TableFileName(deps.source.directory, table_.number)) {}

TableTrim::~TableTrim() {
  if (link_.empty()) return;
  Quietly([this] {
    const absl::Status removed =
        deps_.source.file_system->RemoveFile(link_, kCompactionReads.io);
    if (!removed.ok() && deps_.on_unremoved != nullptr) {
      deps_.on_unremoved(link_);
    }
  });
  UnmarkRemovedTables(*deps_.source.file_system, deps_.source.directory,
                      {&number_, 1});
}

absl::StatusOr<std::string> TableTrim::Begin() {
  // Before the first trim, a hole behind the end shows whether one is possible.
  const bool is_first = table_.trimmed_bytes == 0;
  LISSOM_ASSIGN_OR_RETURN(const TablePin reader,
                          plan_.inputs.front()->Pin(kCompactionReads));
  LISSOM_RETURN_IF_ERROR(OrNoTrim(deps_.source.file_system->PunchHole(
      path_, is_first ? table_.file_size() : 0,
      is_first ? 1 : table_.trimmed_bytes, kCompactionReads.io)));
  return ChooseRest(*reader.get());
}

// The rest begins with a partition of the index.
absl::StatusOr<std::string> TableTrim::ChooseRest(const TableReader& reader) {
  const TableIndex& index = reader.index();
  const KeyOrder& order = deps_.source.order;
  const uint64_t begin = table_.file_size() - table_.size;
  uint32_t first = 0;
  offset_ = table_.trimmed_bytes;
  for (uint32_t p = index.top->Find(table_.smallest.view(), order) + 1;
       p < index.top->count(); ++p) {
    Ref<const IndexBlock> partition;
    LISSOM_RETURN_IF_ERROR(index.Partition(p, kCompactionReads, &partition));
    const uint64_t offset = partition->handle(0).offset;
    if (offset <= offset_)
      return CorruptionError(path_, offset, "blocks out of order");
    if (offset_ > begin && offset > begin + plan_.input_bytes()) break;
    first = p;
    offset_ = offset;
  }
  if (offset_ <= begin)
    return NoTrim(Deferral::kNoTrim, "it has too few blocks");
  // An ingested file has each key once, so its separators are behind them.
  const std::unique_ptr<InternalIterator> it =
      reader.NewIterator(kCompactionReads);
  it->Seek(index.top->separator(first - 1));
  LISSOM_RETURN_IF_ERROR(it->status());
  if (!it->Valid() || index.top->Find(it->key(), order) != first)
    return CorruptionError(path_, offset_, "keys are not where the index says");
  if (offset_ - begin > plan_.budget)
    return NoTrim(Deferral::kTrimWaits,
                  "the disk has no space for a part of it");
  return std::string(it->key().user_key);
}

absl::Status TableTrim::LinkRest(uint64_t written_bytes, TableMetadata& rest) {
  if (rest.number != table_.number || rest.entries == 0)
    return CorruptionError(path_, 0, "the table does not match the manifest");
  rest.size = table_.file_size() - offset_;
  rest.trimmed_bytes = offset_;
  rest.compacted_bytes = rest.steps = 0;
  const double growth = static_cast<double>(written_bytes) /
                        static_cast<double>(table_.size - rest.size);
  if ((growth - 1) * static_cast<double>(table_.size) >
      static_cast<double>(plan_.budget)) {
    return NoTrim(Deferral::kNoTrim,
                  "with the family's compression it would fill the disk");
  }
  // Of tables with equal sequences, level 0 gives up the lowest numbers first.
  // So the new tables can leave it before the rest does.
  FileSystem& files = *deps_.source.file_system;
  const std::string& directory = deps_.source.directory;
  const absl::StatusOr<uint64_t> number =
      NewMarkedNumber(files, directory, deps_.new_file_number);
  LISSOM_RETURN_IF_ERROR(OrNoTrim(number.status()));
  rest.number = number_ = *number;
  link_ = TableFileName(directory, number_);
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
  const absl::Status linked = files.LinkFile(path_, link_, kCompactionReads.io);
  if (absl::IsAlreadyExists(linked)) {  // That file is not ours.
    link_.clear();
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(IngestMarkFileName(directory, number_), {}));
  }
  LISSOM_RETURN_IF_ERROR(OrNoTrim(linked));
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
  LISSOM_SYNC_POINT("TableTrim:Linked");
  return absl::OkStatus();
}

}  // namespace lissom
