#include "db/data_files/table_check.h"

#include <memory>
#include <utility>

#include "table/format/format.h"
#include "table/format/table_ends.h"
#include "table/table_builder.h"
#include "table/table_iterator.h"
#include "table/table_layout.h"
#include "table/table_reader.h"
#include "util/check.h"
#include "util/memory/block_cache.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Returns what the builder of the table has returned.
absl::StatusOr<TableSummary> SummaryOf(const TableReader& table, uint64_t size,
                                       const EntryCounts& counts) {
  const TableRangeDeletes& ranges = table.range_deletes();
  LISSOM_ASSIGN_OR_RETURN(const Ref<const RangeDeleteBlock> all,
                          ranges.FetchAll(kWholeTable));
  uint64_t range_bytes = 0;
  for (const BlockHandle& block : ranges.handles()) {
    range_bytes += EndOfBlock(block) - block.offset;
  }
  const IndexBlock& top = *table.index().top;
  const BlockHandle last = top.handle(top.count() - 1);
  const uint64_t tail_at = top.count() == 1 ? last.offset : EndOfBlock(last);
  return TableSummary{.file_size = size,
                      .tail_size = size - tail_at,
                      .range_deletes = TableRangeDeletes::CountOf(
                          all->set, ranges.is_divided()),
                      .range_delete_bytes = range_bytes,
                      .properties = table.properties(),
                      .counts = counts};
}

}  // namespace

absl::StatusOr<TableIdentity> ReadTableIdentity(FileSystem& file_system,
                                                const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          file_system.OpenForRead(path, kWholeTable.io));
  LISSOM_ASSIGN_OR_RETURN(const TableLayout layout,
                          TableLayout::Open(*file, path, kWholeTable.io));
  return TableIdentity{.id = layout.footer().id,
                       .size = layout.file_size(),
                       .properties = layout.properties()};
}

absl::StatusOr<TableMetadata> CheckTableFile(
    FileSystem& file_system, const std::string& path, const KeyOrder& order,
    const TableIdentity& identity,
    absl::FunctionRef<absl::Status()> may_go_on) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                          file_system.OpenForRead(path, kWholeTable.io));
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<TableReader> table,
      TableReader::Open({.order = order,
                         .cache = std::make_shared<BlockCache>(0),
                         .id = identity.id,
                         .file_size = identity.size,
                         .io = kWholeTable.io},
                        path, std::move(file)));
  LISSOM_ASSIGN_OR_RETURN(const EntryCounts counts,
                          table->VerifyAndCount(kWholeTable, may_go_on));
  LISSOM_ASSIGN_OR_RETURN(TableSummary summary,
                          SummaryOf(*table, identity.size, counts));
  TableMetadata metadata = TableMetadataOf(0, identity.id, std::move(summary));
  metadata.family = static_cast<uint32_t>(table->properties().family);
  return metadata;
}

void AssignSequence(SequenceNumber sequence, TableMetadata* table) {
  LISSOM_DCHECK(sequence >= SequencesOf(*table));
  const uint64_t shift = sequence - table->largest_sequence;  // May wrap.
  table->smallest_sequence += shift;
  table->largest_sequence = table->global_sequence = sequence;
  ShiftEnd(shift, &table->smallest);
  ShiftEnd(shift, &table->largest);
}

}  // namespace lissom
