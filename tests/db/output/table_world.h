// TableWorld: a directory in memory with real tables in it, for tests of the
// rooms that make tables.
#ifndef LISSOM_TESTS_DB_OUTPUT_TABLE_WORLD_H_
#define LISSOM_TESTS_DB_OUTPUT_TABLE_WORLD_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "db/filename.h"
#include "db/output/table_output.h"
#include "db/version/level_iterator.h"
#include "db/version/version.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/db/output/failing_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/table/vector_iterator.h"
#include "util/memory/block_cache.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom {

// Writes all of `input`, which has so many `entries`, with the steps of a job.
inline absl::StatusOr<OutputResult> MergeAll(
    const TableSource& source, InternalIterator& input, uint64_t entries,
    EntryFilter& filter, TableOutput& output,
    std::function<bool()> cancelled = nullptr) {
  LISSOM_ASSIGN_OR_RETURN(OutputResult result,
                          MergePart({.entries = input,
                                     .begin = std::nullopt,
                                     .end = std::nullopt,
                                     .cancelled = std::move(cancelled)},
                                    filter, output));
  LISSOM_RETURN_IF_ERROR(CheckEntriesRead(result.counts.entries_in, entries));
  LISSOM_RETURN_IF_ERROR(source.file_system->SyncDirectory(source.directory));
  output.Release();
  return result;
}

class TableWorld {
 public:
  explicit TableWorld(
      std::shared_ptr<const Comparator> comparator = BytewiseComparator())
      : source_(std::make_shared<TableSource>(
            TableSource{failing_, "/db", KeyOrder(std::move(comparator)),
                        std::make_shared<BlockCache>(1 << 20)})) {
    EXPECT_OK(disk_->CreateDirectory("/db"));
    EXPECT_OK(disk_->SyncDirectory("/"));
  }

  MemoryFileSystem& disk() { return *disk_; }
  FailingFileSystem& failing() { return *failing_; }
  const TableSource& source() const { return *source_; }
  const KeyOrder& order() const { return source_->order; }

  uint64_t NewFileNumber() { return next_number_++; }
  FileId NewFileId() { return random_.NextFileId(); }
  OutputDeps Deps() {
    return {.source = *source_,
            .new_file_number = [this] { return NewFileNumber(); },
            .new_file_id = [this] { return NewFileId(); }};
  }

  // A new TableFile: with no reader yet.
  std::shared_ptr<const TableFile> Open(const TableMetadata& table) const {
    return std::make_shared<TableFile>(source_, table);
  }

  // A table of these entries, which must not be empty.
  std::shared_ptr<const TableFile> Make(const std::vector<TestEntry>& entries,
                                        const ColumnFamilyOptions& options,
                                        int level = 0) {
    Version::Level made = MakeLevel(entries, options, level, UINT64_MAX);
    EXPECT_EQ(made.size(), 1u);
    return made.at(0);
  }
  // Tables of these changes, cut at `target_bytes`.
  Version::Level MakeLevel(const std::vector<TestEntry>& changes,
                           const ColumnFamilyOptions& options, int level,
                           uint64_t target_bytes) {
    std::vector<TestEntry> entries;
    std::vector<RangeDelete> ranges;
    for (const TestEntry& e : changes) {
      if (e.key.view().kind() == EntryKind::kRangeDelete) {
        ranges.push_back({{e.key.user_key, e.value}, e.key.view().sequence()});
      } else {
        entries.push_back(e);
      }
    }
    VectorIterator input(order(), entries);
    OutputOptions output_options = OutputOptionsFor(options, level);
    output_options.target_bytes = target_bytes;
    if (target_bytes == UINT64_MAX) output_options.max_range_bytes = SIZE_MAX;
    const RangeDeletes set = RangeDeletes::Build(order(), ranges, {});
    RangeDeleteStream stream(set);
    if (!ranges.empty()) output_options.range_deletes = &stream;
    const OutputDeps deps = Deps();
    TableOutput output(deps, output_options);
    EntryFilter keep_all(KeyOrder(BytewiseComparator()), {0},
                         nullptr);  // Everything is above "now".
    auto result =
        MergeAll(deps.source, input, entries.size(), keep_all, output);
    EXPECT_OK(result);
    Version::Level level_tables;
    for (const TableMetadata& table : result.value().tables) {
      level_tables.push_back(Open(table));
    }
    return level_tables;
  }

  // All entries of tables that do not overlap, in order. Then their range
  // deletes.
  std::vector<TestEntry> Read(const Version::Level& tables) const {
    std::vector<TestEntry> entries;
    auto it = NewLevelIterator(order(), tables, TableReadOptions{});
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      entries.push_back({InternalKey(it->key()), std::string(it->value())});
    }
    EXPECT_OK(it->status());
    for (const auto& table : tables) AppendRangeDeletes(*table, &entries);
    return entries;
  }

 private:
  static void AppendRangeDeletes(const TableFile& table,
                                 std::vector<TestEntry>* changes) {
    if (table.meta().range_deletes == 0) return;
    const auto pin = table.Pin();
    ASSERT_OK(pin);
    std::vector<RangeDelete> ranges;
    const TableRangeDeletes& stored = (*pin)->range_deletes();
    const auto all = stored.FetchAll({});
    ASSERT_OK(all);
    (*all)->set.AppendTo(&ranges);
    const uint64_t count =
        stored.is_divided() ? (*all)->set.undivided_count() : ranges.size();
    // A partial table still counts those before its first key.
    EXPECT_TRUE(table.meta().is_partial()
                    ? count <= table.meta().range_deletes
                    : count == table.meta().range_deletes);
    for (const RangeDelete& range : ranges) {
      changes->push_back(RangeDeletion(std::string(range.keys.begin),
                                       std::string(range.keys.end),
                                       range.sequence));
    }
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FailingFileSystem> failing_ =
      std::make_shared<FailingFileSystem>(disk_);
  const std::shared_ptr<const TableSource> source_;
  Random random_{7};
  uint64_t next_number_ = 1;
};

// Does the change say something about the key?
inline bool Concerns(const KeyOrder& order, const TestEntry& change,
                     std::string_view key) {
  if (change.key.view().kind() != EntryKind::kRangeDelete) {
    return change.key.user_key == key;
  }
  return order.CompareUser(change.key.user_key, key) <= 0 &&
         order.CompareUser(key, change.value) < 0;
}

// What a reader at `sequence` gets of a key, given its history, oldest first.
// Merge operands are appended with a comma, as MergeOperator::StringAppend
// does.
inline std::optional<std::string> MergedAt(
    const std::vector<TestEntry>& history, std::string_view key,
    SequenceNumber sequence,
    const KeyOrder& order = KeyOrder(BytewiseComparator())) {
  std::optional<std::string> value;
  for (const TestEntry& e : history) {
    if (e.key.view().sequence() > sequence || !Concerns(order, e, key)) {
      continue;
    }
    const EntryKind kind = e.key.view().kind();
    if (kind == EntryKind::kMerge && value.has_value()) {
      *value += "," + e.value;
    } else if (kind == EntryKind::kDelete || kind == EntryKind::kRangeDelete) {
      value.reset();
    } else {
      value = e.value;
    }
  }
  return value;
}

// What a reader at `sequence` gets of a key, given changes in any order and
// without merge operands.
inline std::optional<std::string> ReadAt(
    const std::vector<std::vector<TestEntry>>& sources, std::string_view key,
    SequenceNumber sequence,
    const KeyOrder& order = KeyOrder(BytewiseComparator())) {
  const TestEntry* newest = nullptr;
  for (const std::vector<TestEntry>& changes : sources) {
    for (const TestEntry& e : changes) {
      if (e.key.view().sequence() > sequence || !Concerns(order, e, key)) {
        continue;
      }
      if (newest == nullptr || e.key.trailer > newest->key.trailer) newest = &e;
    }
  }
  if (newest == nullptr || newest->key.view().kind() != EntryKind::kPut) {
    return std::nullopt;
  }
  return newest->value;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_OUTPUT_TABLE_WORLD_H_
