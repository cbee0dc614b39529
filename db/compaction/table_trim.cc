#include "db/compaction/table_trim.h"

#include <algorithm>
#include <memory>
#include <utility>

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

uint64_t ShareOf(uint64_t count, uint64_t part, uint64_t whole) {
  return static_cast<uint64_t>(static_cast<double>(count) *
                               static_cast<double>(part) /
                               static_cast<double>(whole));
}

}  // namespace

TableTrim::TableTrim(const OutputDeps& deps, const CompactionPlan& plan)
    : deps_(deps),
      plan_(plan),
      table_(plan.inputs.front()->meta()),
      path_(TableFileName(deps.source.directory, table_.number)),
      rest_(table_) {}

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
                      {&rest_.number, 1});
}

absl::StatusOr<std::string> TableTrim::Begin() {
  // Before the first trim, a hole behind the end shows whether one is possible.
  const bool is_first = table_.trimmed_bytes == 0;
  LISSOM_ASSIGN_OR_RETURN(const TablePin reader,
                          plan_.inputs.front()->Pin(kCompactionReads));
  LISSOM_RETURN_IF_ERROR(OrNoTrim(deps_.source.file_system->PunchHole(
      path_, is_first ? table_.size : 0, is_first ? 1 : table_.trimmed_bytes,
      kCompactionReads.io)));
  LISSOM_RETURN_IF_ERROR(ChooseRest(*reader.get()));
  if (table_.size - rest_.size > plan_.budget) {
    return NoTrim(Deferral::kTrimWaits,
                  "the disk has no space for a part of it");
  }
  return rest_.smallest.user_key;
}

// The rest begins with a partition of the index.
absl::Status TableTrim::ChooseRest(const TableReader& reader) {
  const TableIndex& index = reader.index();
  uint32_t first = 0;
  for (uint32_t p = 1; p < index.top->count(); ++p) {
    Ref<const IndexBlock> partition;
    LISSOM_RETURN_IF_ERROR(index.Partition(p, kCompactionReads, &partition));
    const uint64_t offset = partition->handle(0).offset;
    if (offset <= rest_.trimmed_bytes) {
      return CorruptionError(path_, offset, "blocks out of order");
    }
    if (p > 1 && offset - table_.trimmed_bytes > plan_.input_bytes()) break;
    first = p;
    rest_.trimmed_bytes = offset;
  }
  if (first == 0) return NoTrim(Deferral::kNoTrim, "it has too few blocks");
  rest_.size = table_.file_size() - rest_.trimmed_bytes;
  // An ingested file has each key once, so its separators are behind them.
  const std::unique_ptr<InternalIterator> it =
      reader.NewIterator(kCompactionReads);
  it->Seek(index.top->separator(first - 1));
  LISSOM_RETURN_IF_ERROR(it->status());
  if (!it->Valid() || index.top->Find(it->key(), deps_.source.order) != first) {
    return CorruptionError(path_, rest_.trimmed_bytes,
                           "keys are not where the index says");
  }
  rest_.smallest = InternalKey(it->key());
  return absl::OkStatus();
}

absl::StatusOr<TableMetadata> TableTrim::LinkRest(
    const OutputCounts& rewritten) {
  if (ShareOf(rewritten.bytes_written, table_.size, table_.size - rest_.size) >
      table_.size + plan_.budget) {
    return NoTrim(Deferral::kNoTrim,
                  "with the family's compression it would fill the disk");
  }
  if (rewritten.entries_in >= table_.entries) {
    return CorruptionError(path_, 0, "the table does not match the manifest");
  }
  rest_.entries -= rewritten.entries_in;
  rest_.tombstones = std::min(rest_.tombstones, rest_.entries);
  for (uint64_t* bytes : {&rest_.raw_key_bytes, &rest_.raw_value_bytes}) {
    *bytes = ShareOf(*bytes, rest_.size, table_.size);
  }
  rest_.covers.clear();
  // Of tables with equal sequences, level 0 gives up the lowest numbers first.
  // So the new tables can leave it before the rest does.
  FileSystem& files = *deps_.source.file_system;
  const std::string& directory = deps_.source.directory;
  const absl::StatusOr<uint64_t> number =
      NewMarkedNumber(files, directory, deps_.new_file_number);
  LISSOM_RETURN_IF_ERROR(OrNoTrim(number.status()));
  rest_.number = *number;
  link_ = TableFileName(directory, rest_.number);
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
  const absl::Status linked = files.LinkFile(path_, link_, kCompactionReads.io);
  if (absl::IsAlreadyExists(linked)) {  // That file is not ours.
    link_.clear();
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(IngestMarkFileName(directory, rest_.number), {}));
  }
  LISSOM_RETURN_IF_ERROR(OrNoTrim(linked));
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
  LISSOM_SYNC_POINT("TableTrim:Linked");
  return std::move(rest_);
}

}  // namespace lissom
