// TableOutput turns a sorted stream of entries into finished, durable tables of
// one level, which a VersionEdit can then add. MergePart does this for the
// entries of an iterator.
//
// A table ends only between two user keys, so the versions of a key are never
// in two tables of a level. It ends
// - at the target size, towards which values in blob files count;
// - where a table of the level below the output (a *grandparent*) ends, if the
//   new table has at least half its target size (`boundary_divisor`). Then
//   later compactions overlap fewer tables;
// - before it overlaps grandparents of more than ten times the target size,
//   because one day it will have to be merged with all of them;
// - if its range deletes would need too much memory;
// - around a range in which reads skip many tombstones (table_cuts.h).
//
// Range deletes are cut where one table ends and the next one begins. So those
// of a table cover no key of another table. The keys between two tables belong
// to the first one. A table may have range deletes and no entries.
//
// Durability: Finish syncs every file, and its caller the directory. Before
//   that, and after any error, the destructor removes every file made (P9).
// Checks: before tables are handed out, their order and the number of their
//   entries are checked, in release builds too. Wrong tables must not be
//   installed.
// Threads: thread-compatible.
#ifndef LISSOM_DB_OUTPUT_TABLE_OUTPUT_H_
#define LISSOM_DB_OUTPUT_TABLE_OUTPUT_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/data_files/table_file.h"
#include "db/output/blob_output.h"
#include "db/output/entry_filter.h"
#include "db/output/expiry_profile.h"
#include "db/output/limited_file.h"
#include "db/output/table_cuts.h"
#include "db/output/value_rules.h"
#include "db/version/version.h"
#include "lissom/options.h"
#include "table/format/table_ends.h"
#include "table/internal_iterator.h"
#include "table/properties.h"
#include "table/range_delete/range_delete_stream.h"
#include "table/range_delete/range_deletes.h"
#include "table/range_delete/range_deletes_builder.h"
#include "table/table_builder.h"

namespace lissom {

// Everything that an output may use.
struct OutputDeps {
  const TableSource& source;  // File system, directory, order.
  std::function<uint64_t()> new_file_number;
  std::function<FileId()> new_file_id;
  // The wall clock, for the creation time of tables. Null: it is unknown.
  std::function<absl::Time()> now = nullptr;
  // Clock::ThreadCpuTime, for source.merge_speed. Null: nothing is measured.
  std::function<absl::Duration()> cpu_time = nullptr;
  // Called before bytes are appended to a table. Null: there is no limit.
  MayAppend may_append = nullptr;
  // Gets the path of each file that was made in vain and could not be removed.
  // May be null.
  std::function<void(const std::string& path)> on_unremoved = nullptr;
  // Gets the error of a merge operator that has failed. The merge operands were
  // kept. May be null.
  std::function<void(const absl::Status&)> on_merge_failure = nullptr;
  OnFrameCheckFailure on_frame_check_failure = nullptr;  // May be null.
  SpareThread spare_thread = {};
  bool direct_io = false;  // Options::use_direct_io_for_flush_and_compaction.
  // Replaced by tests.
  std::function<std::unique_ptr<TableBuilder>(TableBuilderOptions, std::string,
                                              std::unique_ptr<WritableFile>)>
      new_builder = TableBuilder::Create;
};

// The range deletes of a table are in memory until it is finished. So the
// tables of a compaction end when they have this many bytes of them.
inline constexpr size_t kMaxTableRangeBytes = size_t{1} << 20;

struct OutputOptions {
  size_t block_size = 4096;
  Compression compression = Compression::None();
  FilterPolicy filter_policy = FilterPolicy::Bloom(10);
  uint64_t target_bytes = UINT64_MAX;  // Of a table. UINT64_MAX: one table.
  // Another table begins when the range deletes have this many bytes, even if
  // there should be only one.
  size_t max_range_bytes = kMaxTableRangeBytes;
  Version::Level grandparents;  // Sorted, not overlapping; may be empty.
  // A table ends with a grandparent if it has target_bytes divided by this.
  uint64_t boundary_divisor = 2;
  // Written to the tables. Used until these are finished. Null: there are none.
  RangeDeleteStream* range_deletes = nullptr;
  // With range deletes: they may hide whole tables of this version (covers.h).
  // Null: that is not noted.
  std::shared_ptr<const Version> version = nullptr;
  // How far the smallest end of the first table and the largest end of the last
  // table may reach. nullopt: there is no limit, as in level 0.
  std::optional<EndLimit> smallest_limit;
  std::optional<EndLimit> largest_limit;
  IoContext::Priority priority = IoContext::Priority::kCompaction;
  // The creation time of the oldest entries, if it is known (TableMetadata). 0:
  // the entries are new, and the creation time is the present time.
  uint64_t creation_time = 0;
  const MergeOperator* merge_operator = nullptr;  // Outlives the output.
  // Put the new blocks into the block cache, too (cache_use.h).
  bool fill_cache = false;
  PrefixExtractor prefix_extractor = PrefixExtractor::None();
  // The tables that the same edit may remove, for repairs. Each new table names
  // all, and has the notes for the limit of its largest end. These may be null.
  std::vector<ReplacedTable> replaces = {};
  std::function<StepNotes(const EndLimit&)> step_notes = nullptr;
  BlobOutputOptions blobs = {};
  // Set to true if the output fails because it cannot adopt the WAL of `blobs`.
  bool* adoption_has_failed = nullptr;
  SequenceNumber common_sequence = 0;  // See raised_sequences.h. 0: none.
  bool is_bottommost = false;          // As in TableProperties.
  SequenceNumber second_half = 0;      // The same.
  std::optional<Packing> packing = std::nullopt;  // See job_packing.h.
  TableCuts cuts = {};
};

// Returns the options for tables of `level`.
OutputOptions OutputOptionsFor(const ColumnFamilyOptions& options, int level);
// Returns the compression for tables of `level`.
Compression CompressionOf(const ColumnFamilyOptions& options, int level);

// The maximum size of all grandparents that a table overlaps, together.
constexpr uint64_t MaxGrandparentBytes(uint64_t target_bytes) {
  constexpr uint64_t kFactor = 10;
  return target_bytes > UINT64_MAX / kFactor ? UINT64_MAX
                                             : kFactor * target_bytes;
}

struct OutputCounts {
  uint64_t entries_in = 0;
  uint64_t entries_out = 0;
  uint64_t shadowed = 0;             // Versions that no reader can see.
  uint64_t obsolete_tombstones = 0;  // Tombstones that hide nothing any more.
  uint64_t folded = 0;               // They are part of a newer version now.
  uint64_t bytes_written = 0;        // Sizes of the tables.
  uint64_t blob_bytes_written = 0;
  uint64_t blob_bytes_read = 0;
  // What ValueRules have done. These entries also count as written, or as
  // obsolete tombstones.
  uint64_t expired = 0;
  uint64_t filter_removed = 0;
  uint64_t filter_changed = 0;
  uint64_t not_filtered = 0;    // Because a snapshot sees them.
  ExpiryTime last_expired = 0;  // The latest time among the expired ones.

  void Add(const OutputCounts& part);
};

struct OutputResult {
  std::vector<TableMetadata> tables;  // In key order.
  OutputCounts counts;
  // If the merge has ended early: the first user key that it has not merged.
  std::optional<std::string> early_end = std::nullopt;
  // With BlobOutput::finds_remains: what the merge has left in blob files, and
  // the keys for which it has seen a delete or a range delete.
  RemainsByFile remains = {};
  BlobRemains deleted = {};
};

class TableOutput {
 public:
  // `deps` and everything that it refers to must outlive the output.
  TableOutput(const OutputDeps& deps, OutputOptions options);
  ~TableOutput();  // Removes its files, unless they were handed out.
  TableOutput(const TableOutput&) = delete;
  TableOutput& operator=(const TableOutput&) = delete;

  // Appends an entry. `may_cut`: a new table may begin here, because no entry
  // of the same user key came before. The value may go into a blob file
  // (blob_output.h). After an error the output must be destroyed.
  absl::Status Add(const InternalKeyView& key, std::string_view value,
                   bool may_cut);
  // The same for the current entry of `input`, whose value is still compressed.
  absl::Status AddCompressed(InternalKeyView key, const CompressedValue& value,
                             InternalIterator& input, bool may_cut);
  // Say that a snapshot is why an entry of the current key was kept, or was not
  // filtered.
  void NoteOldVersion(const InternalKeyView& key, std::string_view value,
                      const CompressedValue* compressed);
  void NoteUnfiltered(SequenceNumber sequence) {
    unfiltered_sequence_ = std::max(unfiltered_sequence_, sequence);
  }

  // Finishes the last table. From now on the caller owns the files, and makes
  // their names durable. If a VersionEdit that adds the tables fails, the files
  // must stay, because the edit may be durable.
  // kInternal: the tables are out of order, or do not have `entries` entries
  // together.
  absl::StatusOr<std::vector<TableMetadata>> Finish(uint64_t entries);

  // The same in two steps, for several outputs that are installed together or
  // not at all. The output owns the files until Release. With `end`, the range
  // deletes from that key on are left out.
  absl::StatusOr<std::vector<TableMetadata>> FinishTables(
      uint64_t entries, std::optional<std::string_view> end = std::nullopt);
  void Release() { finished_ = true; }

  size_t finished_tables() const { return tables_.size(); }
  // About what was written so far, by TableMetadata::weight.
  uint64_t weight() const;
  bool has_open_table() const { return builder_ != nullptr; }
  // Would a new table begin with this key? Requires: it is a new user key.
  bool IsFullBefore(std::string_view user_key);

  // Returns the CPU time of this thread, or zero if that is unknown.
  absl::Duration CpuTime() const;
  // Tells the family's MergeSpeed what the output has cost since `start`.
  void NoteSpeed(const OutputCounts& counts, absl::Duration start) const;

  BlobOutput& blobs() { return blobs_; }
  const KeyOrder& order() const { return deps_.source.order; }
  const MergeOperator* merge_operator() const {
    return options_.merge_operator;
  }
  void ReportMergeFailure(const absl::Status& failure) const {
    if (deps_.on_merge_failure != nullptr) deps_.on_merge_failure(failure);
  }

 private:
  absl::Status MoveOnTo(std::string_view user_key);
  absl::Status ApplyRareCuts(std::string_view user_key);
  absl::Status StartTable();
  // Creates a file with a new number, which it appends to `made`.
  absl::StatusOr<std::unique_ptr<WritableFile>> CreateFile(
      std::string (&name)(const std::string&, uint64_t),
      std::vector<uint64_t>& made);
  absl::StatusOr<std::unique_ptr<BlobWriter>> StartBlobFile();
  absl::StatusOr<BlobFileInfo> AdoptWal(const BlobReference& first_reference);
  void RemoveFiles(const std::vector<uint64_t>& numbers,
                   std::string (&name)(const std::string&, uint64_t));
  IoContext io() const {
    return {.kind = IoContext::Kind::kTable, .priority = options_.priority};
  }
  absl::Status AddUnusual(const InternalKeyView& key, std::string_view value,
                          SequenceNumber logged_sequence);
  void NoteExpiry(const InternalKeyView& key, std::string_view value);
  void NoteExpiry(ExpiryTime expiry, uint64_t bytes);
  absl::Status StartWithoutEntries(const RangeDeletes& range_deletes);
  absl::Status PassRangeDeletes(std::optional<std::string_view> user_key);
  // Ends the current table before `user_key`. nullopt: it is the last one.
  absl::Status FinishTable(std::optional<std::string_view> user_key);
  bool ShouldCutBefore(std::string_view user_key);
  bool IsLargeEnough(bool at_boundary);
  uint64_t CreationTime() const;
  absl::Status Check(uint64_t entries) const;

  const OutputDeps& deps_;
  const OutputOptions options_;
  std::shared_ptr<CacheFiller> filler_;    // For builder_, with fill_cache.
  std::unique_ptr<TableBuilder> builder_;  // Of the current table, or null.
  std::vector<uint64_t>
      numbers_;  // Of all tables; the last is the current one.
  FileId id_;    // Of the current table.
  std::vector<TableMetadata> tables_;        // Finished.
  RangeDeletesBuilder range_deletes_;        // Of the current table.
  std::unique_ptr<ExpiryProfile> expiries_;  // The same. Null: there are none.
  uint64_t old_version_bytes_ = 0;           // The same; see TableMetadata.
  SequenceNumber unfiltered_sequence_ = 0;
  uint64_t markers_ = 0;    // Entries that StartWithoutEntries has added.
  size_t grandparent_ = 0;  // The first that does not end before the last key.
  uint64_t grandparent_bytes_ = 0;  // Of those that the current table passed.
  // Until so many more bytes are added, the table is far from its target size.
  int64_t bytes_until_measured_ = 0;
  bool finished_ = false;
  // Smaller values of plain puts go right into the table.
  const size_t large_bytes_;
  std::vector<uint64_t> blob_numbers_;  // Of all new blob files.
  BlobOutput blobs_;
  TableCutter cutter_{deps_.source.order, options_.cuts};
  const bool has_rare_cuts_ =
      options_.range_deletes != nullptr || options_.cuts.any();
};

// What a merge has read from one of its sorted sources.
struct SourceCounts {
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  uint64_t merge_operands = 0;
  std::map<uint64_t, uint64_t> blob_bytes = {};  // By the number of the file.

  void Add(const SourceCounts& part);
  void Subtract(const TableMetadata& table);  // Requires: it was read.
};

// When a merge should end before its input does. It only ends between two user
// keys, and only while a table is open.
enum class EarlyEnd : uint8_t { kNo, kWhenTableIsFull, kAtNextKey };

// A part of the input of a merge, with the user keys in [begin, end). nullopt:
// there is no limit. The caller adds up the entries of all parts.
struct PartInput {
  InternalIterator& entries;
  std::optional<std::string_view> begin;
  std::optional<std::string_view> end;
  std::function<bool()> cancelled;  // Called now and then. May be null.
  ValueRules rules = {};
  bool keeps_compressed = false;  // As in the TableReadOptions of `entries`.
  // Called after `cancelled`, and for each new table. May be null.
  std::function<EarlyEnd()> early_end = nullptr;
  // kWhenTableIsFull applies only before this key.
  std::string_view last_early_end = {};
  // If not empty, it has an element for each source of `entries`
  // (SourceOfEntry), which counts what was read before the end.
  std::span<SourceCounts> sources = {};
};

// Writes the entries that `filter` keeps to `output`, and finishes its tables.
// The caller checks the number of entries read, syncs the directory, and calls
// Release of the output. An error of the input is returned, and never makes a
// table shorter. kCancelled: the job was cancelled. kInternal: entries were
// lost or out of order.
absl::StatusOr<OutputResult> MergePart(const PartInput& input,
                                       EntryFilter& filter,
                                       TableOutput& output);
// The two halves of MergePart. The second one finishes the last table.
absl::Status FeedPart(const PartInput& input, EntryFilter& filter,
                      TableOutput& output, OutputResult& result);
absl::Status FinishPart(TableOutput& output, OutputResult& result);
// kInternal: the inputs returned too few or too many entries.
absl::Status CheckEntriesRead(uint64_t read, uint64_t expected);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_TABLE_OUTPUT_H_
