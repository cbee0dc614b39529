#include "db/read/verify_tables.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "db/data_files/table_check.h"
#include "db/filename.h"
#include "db/history/visibility.h"
#include "table/properties.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Are the covers true? Others would remove tables that are needed.
bool AreTrue(const std::vector<Cover>& covers, const RangeDeletes& ranges) {
  return std::all_of(covers.begin(), covers.end(), [&](const Cover& cover) {
    return cover.oldest > 0 && cover.newest == ranges.newest() &&
           ranges.LowestOver({cover.begin, cover.end}) >= cover.oldest;
  });
}

// Are the counts of a partial table those of the entries that it has left?
absl::StatusOr<bool> HasItsRest(const TableMetadata& said,
                                const TableReader& table) {
  uint64_t entries = 0;
  BlobUseCheck blobs(said.blob_files);
  const std::unique_ptr<InternalIterator> it = table.NewIterator(kWholeTable);
  for (it->SeekToFirst(); it->Valid(); it->Next(), ++entries) {
    if (IsApart(it->key().kind()) && !blobs.Add(it->value())) return false;
  }
  LISSOM_RETURN_IF_ERROR(it->status());
  return entries == said.entries && blobs.IsComplete();
}

// Does the table match what the manifest says about it?
absl::Status CompareWithManifest(const std::string& path,
                                 const TableMetadata& said,
                                 const TableReader& table,
                                 const EntryCounts& counts) {
  const TableProperties& found = table.properties();
  // The other properties are those of the whole file.
  if (said.is_partial()) {
    LISSOM_ASSIGN_OR_RETURN(const bool matches, HasItsRest(said, table));
    if (matches && said.largest == found.largest) return absl::OkStatus();
  } else if (said.trimmed_bytes != 0 && said.largest == found.largest) {
    return absl::OkStatus();
  }
  LISSOM_ASSIGN_OR_RETURN(const Ref<const RangeDeleteBlock> ranges,
                          table.range_deletes().FetchAll(kWholeTable));
  const uint64_t range_deletes = TableRangeDeletes::CountOf(
      ranges->set, table.range_deletes().is_divided());
  if (said.entries == found.entries && said.tombstones == found.tombstones &&
      said.range_deletes == range_deletes &&
      AreTrue(said.covers, ranges->set) && said.smallest == found.smallest &&
      said.largest == found.largest && said.blob_files == found.blob_files &&
      // A file of SstFileWriter does not know its family.
      (found.external || said.family == found.family) &&
      said.first_expiry == counts.first_expiry() &&
      said.last_expiry == counts.last_expiry() &&
      said.smallest_sequence == found.smallest_sequence &&
      said.largest_sequence == found.largest_sequence) {
    return absl::OkStatus();
  }
  return CorruptionError(path, 0, "the table does not match the manifest");
}

}  // namespace

absl::Status VerifyTables(const TableSource& source, const Version& version,
                          absl::FunctionRef<absl::Status()> may_go_on,
                          std::set<uint64_t>* gone) {
  // This cache has no room, so every block is read from its file.
  const auto no_cache = std::make_shared<BlockCache>(0);
  const auto note_if_gone = [gone](const absl::Status& status,
                                   uint64_t number) {
    if (gone == nullptr || !IsMissingFile(status)) return false;
    gone->insert(number);
    return true;
  };
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : version.level(level)) {
      LISSOM_RETURN_IF_ERROR(may_go_on());
      const absl::StatusOr<std::unique_ptr<TableReader>> opened =
          OpenTableReader(source, table->meta(), no_cache, /*cache_key=*/0,
                          kWholeTable.io);
      if (note_if_gone(opened.status(), table->meta().number)) continue;
      LISSOM_RETURN_IF_ERROR(opened.status());
      const TableReader* const reader = opened->get();
      LISSOM_ASSIGN_OR_RETURN(const EntryCounts counts,
                              reader->VerifyAndCount(kWholeTable, may_go_on));
      LISSOM_RETURN_IF_ERROR(CompareWithManifest(
          TableFileName(source.directory, table->meta().number), table->meta(),
          *reader, counts));
    }
  }
  for (const BlobSet::Entry& entry : version.blobs().files()) {
    absl::Status status = entry.file->Verify(kWholeTable, may_go_on);
    if (!status.ok() && !note_if_gone(status, entry.number)) return status;
  }
  return absl::OkStatus();
}

}  // namespace lissom
