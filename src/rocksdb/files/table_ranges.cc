#include "src/rocksdb/files/table_ranges.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "db/bindings.h"
#include "src/rocksdb/metrics/live_files.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/upkeep.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

using TablesByName = std::map<std::string, LiveTable>;

TablesByName IndexByName(std::vector<LiveTable> listed) {
  TablesByName tables;
  for (LiveTable& table : listed) {
    const std::string name = table.file_name;
    tables.emplace(name, std::move(table));
  }
  return tables;
}

// Without automatic blob files, which are removed with their last table.
TablesByName TablesOfFamily(const DB& db, const Family& family) {
  return IndexByName(Check(db.GetLiveTablesOf(family.handle)));
}

// With automatic blob files, as programs see them.
TablesByName SstFilesOfFamily(const rocksdb_t& handle, const Family& family) {
  return IndexByName(Check(ListSstFiles(handle, &family.handle)));
}

std::string TableNameOf(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

KnownTables::Keys KeysOfTable(const LiveTable& table) {
  return {table.smallest_key, table.largest_key};
}

// The smallest range that contains some tables. Both ends are inclusive.
struct TableRange {
  TableRange(const Comparator& its_order, const KnownTables::Keys& keys)
      : order(its_order), first(keys.first), last(keys.last) {}

  void Add(const KnownTables::Keys& keys) {
    if (order.Compare(keys.first, first) < 0) first = keys.first;
    if (order.Compare(keys.last, last) > 0) last = keys.last;
  }
  bool Overlaps(const LiveTable& table) const {
    return order.Compare(table.smallest_key, last) <= 0 &&
           order.Compare(table.largest_key, first) >= 0;
  }

  const Comparator& order;
  std::string first;
  std::string last;
};

void ReportChanges(const std::string& directory, const TableRange& range,
                   const TablesByName& before, const TablesByName& after,
                   CompactionReport& report) {
  CompactionEvent& event = report.own_event;
  for (const auto& [name, table] : after) {
    // A new table in level 0 comes from a flush.
    if (before.contains(name) || table.level == 0) continue;
    if (!range.Overlaps(table)) continue;
    report.outputs.push_back(absl::StrCat(directory, "/", name));
    event.output_level = table.level;
    event.written_bytes += table.bytes;
    event.entries_out += table.entries;
  }
  event.start_level = Metrics::kLevels - 1;
  for (const auto& [name, table] : before) {
    if (after.contains(name) || !range.Overlaps(table)) continue;
    report.inputs.push_back(absl::StrCat(directory, "/", name));
    event.start_level = std::min(event.start_level, table.level);
    event.read_bytes += table.bytes;
    event.entries_in += table.entries;
    if (table.level == event.output_level) ++event.inputs_at_output_level;
  }
}

// Removes the tables for which `is_chosen`, as far as the engine can.
template <typename IsChosen>
void DeleteTables(const rocksdb_t& handle, const Family& family,
                  IsChosen is_chosen) {
  std::set<uint64_t> numbers;
  for (const auto& [name, table] : TablesOfFamily(*handle.db, family)) {
    if (is_chosen(table)) numbers.insert(std::stoull(name));
  }
  handle.CheckRefusal();
  if (numbers.empty()) return;
  Check(bindings::RemoveTables(*handle.db, family.handle, numbers));
  handle.NoteNewTables();
  handle.AwaitListeners();
}

}  // namespace

void DeleteTablesIn(rocksdb_t* handle, rocksdb_column_family_handle_t* family,
                    std::string_view begin, std::string_view end,
                    bool includes_end) {
  const Family& its = *handle->FamilyOf(family);
  if (handle->is_read_only) Refuse("Not supported operation in read only mode");
  if (its.options.order.has_timestamps) {
    Refuse("deleting the files of a column family with timestamps");
  }
  for (const std::string_view bound : {begin, end}) {
    if (bound.data() != nullptr) its.options.order.TryKey(bound);
  }
  const Comparator& order = *its.comparator;
  DeleteTables(*handle, its, [&](const LiveTable& table) {
    return table.level > 0 &&
           (begin.data() == nullptr ||
            order.Compare(begin, table.smallest_key) <= 0) &&
           (end.data() == nullptr ||
            order.Compare(table.largest_key, end) < (includes_end ? 1 : 0));
  });
}

void DeleteFileInRangeCf(rocksdb_t* handle,
                         rocksdb_column_family_handle_t* family,
                         std::string_view begin, std::string_view end) {
  DeleteTablesIn(handle, family, begin, end, /*includes_end=*/true);
}

// The function cannot return an error, so an unsupported call makes all later
// reads and writes fail.
void DeleteFile(rocksdb_t* handle, const char* name) {
  std::string_view wanted = name;
  if (wanted.starts_with('/')) wanted.remove_prefix(1);
  for (const auto& family : handle->families.All()) {
    if (!family->options.order.has_timestamps) {
      DeleteTables(*handle, *family, [&](const LiveTable& table) {
        return table.file_name == wanted;
      });
    } else if (TablesOfFamily(*handle->db, *family)
                   .contains(std::string(wanted))) {
      const char* no_error = nullptr;
      handle->refusal->compare_exchange_strong(
          no_error,
          "Not implemented: delete_file in a column family with timestamps. "
          "Close the database, and open it again");
    }
  }
}

void CompactTables(rocksdb_t& handle, rocksdb_column_family_handle_t* family,
                   std::span<const std::string> names, int output_level,
                   CompactionReport& report, const unsigned char* canceled) {
  const Family& its = *handle.FamilyOf(family);
  if (its.options.order.has_timestamps) {
    Refuse("compact_files in a column family with timestamps");
  }
  if (names.empty()) Reject("A compaction must contain at least one file.");
  // Programs pass the levels of live files, which ignore num_levels.
  if (output_level < 0 ||
      output_level >= std::max<int>(its.options.num_levels, Metrics::kLevels)) {
    Reject(absl::StrCat("there is no output level ", output_level));
  }
  const TablesByName before = SstFilesOfFamily(handle, its);
  const uint32_t id = its.handle.id();
  handle.known_tables.Add(id, before);
  const auto keys_of = [&](const std::string& path) {
    if (auto keys = handle.known_tables.Find(id, TableNameOf(path))) {
      return *std::move(keys);
    }
    Reject("Specified compaction input file " + path + " does not exist");
  };
  TableRange range(*its.comparator, keys_of(names.front()));
  for (const std::string& name : names) range.Add(keys_of(name));
  const absl::Time start = absl::Now();
  Check(CompactRange(&handle, family, /*rewrites_last_level=*/true, range.first,
                     range.last, canceled));
  for (const std::string& name : names) {
    handle.known_tables.Forget(id, TableNameOf(name));
  }
  report.micros = absl::ToInt64Microseconds(absl::Now() - start);
  report.reason = 9;  // RocksDB's kManualCompaction.
  report.own_event = {.reason = "manual",
                      .output_level = output_level,
                      .family = std::string(its.handle.name()),
                      .family_id = its.handle.id()};
  report.inputs.clear();
  report.outputs.clear();
  ReportChanges(handle.path, range, before, SstFilesOfFamily(handle, its),
                report);
}

void ClipFamily(rocksdb_t* handle, rocksdb_column_family_handle_t* family,
                std::string_view begin, std::string_view end) {
  const Family& its = *handle->FamilyOf(family);
  const Comparator& order = *its.comparator;
  handle->CheckRefusal();
  if (its.options.order.has_timestamps) {
    Refuse("clipping a column family with timestamps");
  }
  its.options.order.TryKey(begin);
  its.options.order.TryKey(end);
  if (order.Compare(begin, end) > 0) Reject("the range ends before it begins");
  // A range delete needs both ends. After a flush, the tables know them.
  const rocksdb_flushoptions_t waits;
  FlushCf(handle, &waits, family);
  const TablesByName tables = TablesOfFamily(*handle->db, its);
  if (tables.empty()) return;
  TableRange all(order, KeysOfTable(tables.begin()->second));
  for (const auto& [name, table] : tables) all.Add(KeysOfTable(table));
  const bool clips_front = order.Compare(all.first, begin) < 0;
  const bool clips_back = order.Compare(end, all.last) <= 0;
  WriteBatch batch;
  if (clips_front) batch.DeleteRange(its.handle, all.first, begin);
  if (clips_back) {
    batch.DeleteRange(its.handle, end, all.last);
    batch.Delete(its.handle, all.last);
  }
  Check(handle->db->Write({}, batch));
  constexpr bool kRewrites = true;
  if (clips_front) Check(CompactRange(handle, family, kRewrites, {}, begin));
  if (clips_back) Check(CompactRange(handle, family, kRewrites, end, {}));
}

void CompactFilesCf(rocksdb_t* handle, rocksdb_column_family_handle_t* family,
                    const rocksdb_compaction_options_t* options,
                    const char* const* names, size_t count, int output_level,
                    int /*output_path_id*/, char*** outputs,
                    size_t* output_count, rocksdb_compactionjobinfo_t* info) {
  if (outputs != nullptr) *outputs = nullptr;
  if (output_count != nullptr) *output_count = 0;
  CompactionReport unused;
  auto& report =
      info == nullptr ? unused : *static_cast<CompactionReport*>(info);
  CompactTables(*handle, family, std::vector<std::string>(names, names + count),
                output_level, report,
                options == nullptr ? nullptr : options->canceled);
  if (outputs == nullptr || output_count == nullptr) return;
  *outputs = CopyTexts(report.outputs, output_count);
}

unsigned char* CompactionOptionsCanceledCreate() {
  return new unsigned char(0);
}

void CompactionOptionsCanceledSet(unsigned char* canceled,
                                  unsigned char value) {
  __atomic_store_n(canceled, value, __ATOMIC_RELAXED);
}

void CompactionOptionsSetCanceled(rocksdb_compaction_options_t* options,
                                  unsigned char* canceled) {
  options->canceled = canceled;
}

rocksdb_compactionjobinfo_t* CompactionjobinfoCreate() {
  return new CompactionReport;
}

void CompactionjobinfoDestroy(rocksdb_compactionjobinfo_t* info) {
  delete static_cast<CompactionReport*>(info);
}

}  // namespace lissom::rocksdb_c
