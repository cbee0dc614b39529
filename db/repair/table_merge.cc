#include "db/repair/table_merge.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "db/data_files/blob_set.h"
#include "db/data_files/table_check.h"
#include "db/filename.h"
#include "db/version/level_iterator.h"
#include "table/merging_iterator.h"
#include "table/range_delete/range_delete_stream.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Tables of one origin that do not overlap, in the order of their keys.
struct SortedRun {
  std::vector<const SavedTable*> tables;
  Version::Level files;  // Of the same tables.
  // Where NextRangeDeletes is.
  size_t table = 0;
  size_t block = 0;
  Ref<const RangeDeleteBlock> ranges;

  SavedTable::From from() const { return tables.front()->from; }

  const SavedTable& TableWith(const KeyOrder& order,
                              std::string_view key) const {
    return **std::partition_point(tables.begin(), tables.end() - 1,
                                  [&](const SavedTable* its) {
                                    return its->meta.EndsBefore(order, key);
                                  });
  }

  // A source of RangeDeleteStream.
  absl::StatusOr<const RangeDeletes*> NextRangeDeletes() {
    for (; table < files.size(); ++table, block = 0) {
      if (files[table]->meta().range_deletes == 0) continue;
      LISSOM_ASSIGN_OR_RETURN(const TablePin pin,
                              files[table]->Pin(kWholeTable));
      if (block == pin->range_deletes().blocks()) continue;
      LISSOM_ASSIGN_OR_RETURN(ranges,
                              pin->range_deletes().Fetch(block++, kWholeTable));
      return &ranges->set;
    }
    return nullptr;
  }
};

class SavedTableMerger {
 public:
  // With `lowest`, all entries get the lowest sequence.
  SavedTableMerger(RepairJob& job, const std::vector<SavedTable>& tables,
                   const BlobSet& blobs, bool lowest)
      : job_(job),
        family_(tables.front().meta.family),
        order_(job.SourceOf(tables.front())->order),
        lowest_(lowest),
        deps_(job.OutputsOf(family_)),
        output_(deps_, LastLevelOptions(job.OptionsOf(family_), blobs)) {
    MakeRuns(tables);
  }

  absl::StatusOr<std::vector<TableMetadata>> Run() {
    std::vector<std::unique_ptr<InternalIterator>> entries;
    std::vector<RangeDeleteStream::Source> ranges;
    for (SortedRun& run : runs_) {
      entries.push_back(NewLevelIterator(order_, run.files, kWholeTable));
      ranges.emplace_back([&run] { return run.NextRangeDeletes(); });
    }
    RangeDeleteStream range_deletes(order_, std::move(ranges), {});
    const std::unique_ptr<InternalIterator> it =
        NewMergingIterator(order_, std::move(entries));
    bool is_first = true;
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      const InternalKeyView key = it->key();
      if (std::exchange(is_first, false) ||
          order_.CompareUser(key.user_key, user_key_) != 0) {
        LISSOM_RETURN_IF_ERROR(EndKey());
        user_key_.assign(key.user_key);
        key_ = {.deleted_up_to = range_deletes.Newest(user_key_, kMaxSequence),
                .lost_value = LostValue()};
      }
      LISSOM_RETURN_IF_ERROR(Take(
          key, it->value(), runs_[runs_.size() == 1 ? 0 : SourceOfEntry(*it)]));
    }
    LISSOM_RETURN_IF_ERROR(it->status());
    LISSOM_RETURN_IF_ERROR(range_deletes.status());
    LISSOM_RETURN_IF_ERROR(EndKey());
    return output_.Finish(written_);
  }

 private:
  // What is known of the versions of the current key.
  struct KeyState {
    SequenceNumber deleted_up_to = 0;     // By a range delete.
    SequenceNumber lost_value = 0;        // A tombstone has taken its place.
    const SortedRun* last_run = nullptr;  // Of the last version.
    SequenceNumber last_sequence = 0;
    bool is_flushed = false;   // A table had a version.
    bool has_operand = false;  // The last version is in operand_.
    bool has_output = false;
    bool is_complete = false;  // Older versions do not show.
  };

  static OutputOptions LastLevelOptions(const ColumnFamilyOptions& family,
                                        const BlobSet& blobs) {
    OutputOptions options = OutputOptionsFor(family, Version::kLevels - 1);
    options.blobs.files = &blobs;
    return options;
  }

  // Runs of tables come before those of logs, so that they win ties.
  void MakeRuns(const std::vector<SavedTable>& tables) {
    std::vector<const SavedTable*> sorted;
    sorted.reserve(tables.size());
    for (const SavedTable& table : tables) sorted.push_back(&table);
    std::ranges::sort(sorted, [this](const SavedTable* a, const SavedTable* b) {
      if (a->from != b->from) return a->from < b->from;
      return order_.CompareUser(a->meta.smallest.user_key,
                                b->meta.smallest.user_key) < 0;
    });
    for (const SavedTable* const table : sorted) {
      auto run = std::ranges::find_if(runs_, [&](const SortedRun& its) {
        return its.from() == table->from &&
               its.tables.back()->meta.EndsBefore(
                   order_, table->meta.smallest.user_key);
      });
      if (run == runs_.end()) run = runs_.emplace(runs_.end());
      run->tables.push_back(table);
      run->files.push_back(
          std::make_shared<TableFile>(job_.SourceOf(*table), table->meta));
    }
  }

  absl::Status Take(const InternalKeyView& key, std::string_view value,
                    const SortedRun& run) {
    using From = SavedTable::From;
    // A flush writes all older changes of the key, too. They may be folded.
    if (run.from() == From::kLogs && key_.is_flushed) return absl::OkStatus();
    if (run.from() == From::kTable) key_.is_flushed = true;
    if (key_.last_run != nullptr && key.sequence() == key_.last_sequence) {
      if (!Supersedes(key, run)) return absl::OkStatus();
      key_.has_operand = false;
    } else if (key_.last_run != nullptr && key_.last_run != &run &&
               run.from() == From::kTable &&
               key_.last_run->TableWith(order_, user_key_).is_bottommost) {
      ReportOutdated(run.TableWith(order_, user_key_));
    }
    LISSOM_RETURN_IF_ERROR(WriteOperand());
    key_.last_run = &run;
    key_.last_sequence = key.sequence();
    if (key_.is_complete) return absl::OkStatus();
    if (key.sequence() <= key_.deleted_up_to ||
        key.kind() == EntryKind::kDelete) {
      key_.is_complete = true;
      if (key.sequence() == key_.lost_value &&
          key.sequence() > key_.deleted_up_to) {
        held_.clear();
      }
    } else if (key.kind() == EntryKind::kMerge) {
      key_.has_operand = true;
      operand_.assign(value);
    } else {
      key_.is_complete = true;
      return Write(key.kind(), value);
    }
    return absl::OkStatus();
  }

  // The last version had the same sequence. Does this one count instead? One of
  // them may be the result of folding the other with older operands. A value
  // hides those. Of two operands, the one in the older table is not folded.
  bool Supersedes(const InternalKeyView& key, const SortedRun& run) {
    if (run.from() != SavedTable::From::kTable) return false;
    bool is_older = false;
    if (key_.last_run->from() == SavedTable::From::kTable) {
      const SavedTable& table = run.TableWith(order_, user_key_);
      const SavedTable& other = key_.last_run->TableWith(order_, user_key_);
      is_older = table.original < other.original;
      ReportOutdated(is_older ? table : other);
    }
    return key_.has_operand && (key.kind() != EntryKind::kMerge || is_older);
  }

  void ReportOutdated(const SavedTable& table) {
    if (!reported_.insert(table.meta.number).second) return;
    job_.Hurt(HurtRange::Kind::kOlderValues, job_.NameOf(family_), table.meta,
              TableFileName(job_.directory(), table.original) +
                  ": a newer table has some of its changes, too");
  }

  absl::Status WriteOperand() {
    return std::exchange(key_.has_operand, false)
               ? Write(EntryKind::kMerge, operand_)
               : absl::OkStatus();
  }

  absl::Status Write(EntryKind kind, std::string_view value) {
    const uint64_t trailer =
        PackTrailer(lowest_ ? 1 : key_.last_sequence, kind);
    if (key_.lost_value == 0) return Output(trailer, value);
    held_.emplace_back(trailer, value);
    return absl::OkStatus();
  }

  absl::Status EndKey() {
    LISSOM_RETURN_IF_ERROR(WriteOperand());
    for (const auto& [trailer, value] : std::exchange(held_, {})) {
      LISSOM_RETURN_IF_ERROR(Output(trailer, value));
    }
    return absl::OkStatus();
  }

  absl::Status Output(uint64_t trailer, std::string_view value) {
    ++written_;
    return output_.Add({user_key_, trailer}, value,
                       /*may_cut=*/!std::exchange(key_.has_output, true));
  }

  // Returns the sequence of the current key's newest lost value, or 0.
  SequenceNumber LostValue() const {
    const auto family = job_.lost_values().find(family_);
    if (family == job_.lost_values().end()) return 0;
    const auto found = family->second.find(user_key_);
    return found == family->second.end() ? 0 : found->second;
  }

  RepairJob& job_;
  const uint32_t family_;
  const KeyOrder order_;
  const bool lowest_;
  const OutputDeps deps_;
  TableOutput output_;
  std::vector<SortedRun> runs_;
  std::string user_key_;
  KeyState key_;
  std::string operand_;
  // The versions above a lost value, until it is known whether they need it.
  std::vector<std::pair<uint64_t, std::string>> held_;
  uint64_t written_ = 0;
  std::set<uint64_t> reported_;
};

// Appends the result to `merged`.
absl::Status MergeInto(RepairJob& job, const std::vector<SavedTable>& tables,
                       SavedTable::From from, std::vector<SavedTable>& merged) {
  if (tables.empty()) return absl::OkStatus();
  const bool lowest = from == SavedTable::From::kIngested;
  std::vector<const TableMetadata*> all;
  all.reserve(tables.size());
  for (const SavedTable& table : tables) all.push_back(&table.meta);
  // New tables refer to the old blob files, too.
  LISSOM_ASSIGN_OR_RETURN(
      const BlobSet blobs,
      BlobSet().With(job.sources().at(all.front()->family), {}, all));
  LISSOM_ASSIGN_OR_RETURN(std::vector<TableMetadata> written,
                          SavedTableMerger(job, tables, blobs, lowest).Run());
  for (TableMetadata& table : written) {
    merged.push_back({.meta = std::move(table),
                      .level = Version::kLevels - 1,
                      .from = from,
                      .is_new = true});
  }
  for (const SavedTable& table : tables) {
    if (!table.is_new) continue;
    LISSOM_RETURN_IF_ERROR(job.files().RemoveFile(
        TableFileName(job.SourceOf(table)->directory, table.meta.number),
        kWholeTable.io));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<SavedTable>> MergeSavedTables(
    RepairJob& job, std::vector<SavedTable> tables) {
  using From = SavedTable::From;
  // Ingested files have made-up sequences, which only order them among
  // themselves. So they are merged first, into tables below all others.
  std::vector<SavedTable> ingested;
  std::vector<SavedTable> others;
  for (SavedTable& table : tables) {
    (table.from == From::kIngested ? ingested : others)
        .push_back(std::move(table));
  }
  LISSOM_RETURN_IF_ERROR(MergeInto(job, ingested, From::kIngested, others));
  std::vector<SavedTable> merged;
  LISSOM_RETURN_IF_ERROR(MergeInto(job, others, From::kTable, merged));
  return merged;
}

}  // namespace lissom
