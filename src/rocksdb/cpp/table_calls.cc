// The functions of object_calls.h that describe and read single tables.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "db/bindings.h"
#include "src/rocksdb/cpp/object_calls.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/replies.h"

struct LissomCppTable {
  lissom::bindings::LoneTable table;
  std::shared_ptr<const lissom::Comparator> order;
  std::shared_ptr<lissom::rocksdb_c::Refusal> refusal;  // Of `order`.
};

struct LissomCppCursor : LissomCppTable {
  std::unique_ptr<lissom::Iterator> entries;
};

namespace lissom::rocksdb_c {
namespace {

// `family` is null for a table without a database.
Reply DescribeTable(const bindings::LoneTable& table, const std::string& path,
                    const Order& order, const ColumnFamily* family) {
  constexpr uint64_t kTrailerBytes = 8;  // RocksDB counts them with each key.
  const auto& stored = table.properties();
  const uint64_t ranges = Check(table.CountRangeDeletes());
  // A file for ingestion that has only range deletes has a placeholder entry.
  const uint64_t unreal =
      stored.external && stored.largest_sequence == 1 && ranges != 0;
  uint64_t value_bytes = stored.raw_value_bytes;
  for (const auto& use : stored.blob_files) value_bytes += use.bytes;
  Reply reply;
  reply.Add("path", path)
      .Add("data_size", stored.data_bytes)
      .Add("index_size", table.file_bytes() - stored.data_bytes)
      .Add("raw_key_size",
           stored.raw_key_bytes + kTrailerBytes * stored.entries)
      .Add("raw_value_size", value_bytes)
      .Add("num_data_blocks", stored.data_blocks)
      .Add("num_entries", stored.entries - unreal + ranges)
      .Add("num_deletions", stored.tombstones - unreal + ranges)
      .Add("num_range_deletions", ranges)
      .Add("comparator_name", order.name)
      .Add("compression_name", stored.codec == decltype(stored.codec)::kNone
                                   ? "NoCompression"
                                   : "ZSTD");
  if (family != nullptr) {
    reply.Add("column_family_id", family->id())
        .Add("column_family_name", family->name());
  } else if (!stored.external) {
    reply.Add("column_family_id", stored.family)
        .Add("column_family_name",
             stored.family == 0 ? "default" : stored.family_name);
  }
  return reply;
}

Reply DescribeLiveTable(const rocksdb_t& db, const Family& family,
                        const std::string& path) {
  return DescribeTable(
      Check(bindings::LoneTable::Open(*db.files, path, family.comparator)),
      path, family.options.order, &family.handle);
}

// A compaction may remove a table before it is read. The tables are then listed
// again, and only the new ones are read.
void DescribeTables(const rocksdb_t& db, const Family& family,
                    std::string_view begin, std::string_view end,
                    LissomCppSink sink) {
  const auto is_outside = [&](const LiveTable& table) {
    const Comparator& order = *family.comparator;
    return (begin.data() && order.Compare(table.largest_key, begin) < 0) ||
           (end.data() && order.Compare(table.smallest_key, end) > 0);
  };
  std::map<std::string, Reply> known;
  std::string missing;
  for (bool is_complete = false; !is_complete;) {
    std::map<std::string, Reply> earlier = std::exchange(known, {});
    const std::string missed_before = missing;
    is_complete = true;
    for (const LiveTable& table :
         Check(db.db->GetLiveTablesOf(family.handle))) {
      const std::string path = db.path + "/" + table.file_name;
      if (is_outside(table) || known.insert(earlier.extract(path)).inserted) {
        continue;
      }
      try {
        known.emplace(path, DescribeLiveTable(db, family, path));
      } catch (const Error&) {
        if (path == missed_before) throw;  // It is still live.
        missing = path;
        is_complete = false;
      }
    }
  }
  for (const auto& [path, reply] : known) reply.Send(sink);
}

LissomCppTable* OpenTable(const rocksdb_options_t& options,
                          const std::string& path, LissomCppSink sink) {
  options.mark.Check();
  if (!Exists(*options.files, path)) {
    throw Error("IO error: No such file or directory: " + path);
  }
  const auto refusal = std::make_shared<Refusal>();
  const auto order = NewComparator(options.order, refusal);
  auto table = Check(bindings::LoneTable::Open(*options.files, path, order));
  DescribeTable(table, path, options.order, nullptr).Send(sink);
  return new LissomCppTable{std::move(table), order, refusal};
}

// A bound without data is open.
bool MoveCursor(const LissomCppCursor& cursor, LissomCppMove move,
                std::string_view target, std::string_view lower,
                std::string_view upper) {
  Iterator& entries = *cursor.entries;
  const auto is_low = [&](std::string_view key) {
    return lower.data() != nullptr && cursor.order->Compare(key, lower) < 0;
  };
  const auto is_high = [&](std::string_view key) {
    return upper.data() != nullptr && cursor.order->Compare(key, upper) >= 0;
  };
  const auto seek_to_last = [&] {
    if (upper.data() == nullptr) return entries.SeekToLast();
    entries.SeekForPrev(upper);
    if (entries.Valid() && is_high(entries.key())) entries.Prev();
  };
  switch (move) {
    case LissomCppMove::kFirst:
      lower.data() != nullptr ? entries.Seek(lower) : entries.SeekToFirst();
      break;
    case LissomCppMove::kLast:
      seek_to_last();
      break;
    case LissomCppMove::kSeek:
      entries.Seek(is_low(target) ? lower : target);
      break;
    case LissomCppMove::kSeekForPrev:
      is_high(target) ? seek_to_last() : entries.SeekForPrev(target);
      break;
    case LissomCppMove::kNext:
    case LissomCppMove::kPrev:
      if (!entries.Valid()) break;
      move == LissomCppMove::kNext ? entries.Next() : entries.Prev();
  }
  const bool is_valid =
      entries.Valid() && !is_low(entries.key()) && !is_high(entries.key());
  Check(entries.status());
  if (const char* const text = *cursor.refusal) throw Error(text);
  return is_valid;
}

}  // namespace
}  // namespace lissom::rocksdb_c

namespace binding = lissom::rocksdb_c;

void rocksdb_cpp_describe_tables(rocksdb_t* db,
                                 rocksdb_column_family_handle_t* family,
                                 rocksdb_slice_t begin, rocksdb_slice_t end,
                                 LissomCppSink sink, char** error) {
  binding::Reporting(error, [&] {
    binding::DescribeTables(*db, *db->FamilyOf(family), binding::ViewOf(begin),
                            binding::ViewOf(end), sink);
  });
}

void rocksdb_cpp_describe_table(rocksdb_t* db, const char* family,
                                const char* path, LissomCppSink sink,
                                char** error) {
  binding::Reporting(error, [&] {
    const auto its =
        db->families.Find(binding::Check(db->db->GetColumnFamily(family)).id());
    if (its != nullptr) binding::DescribeLiveTable(*db, *its, path).Send(sink);
  });
}

LissomCppTable* rocksdb_cpp_open_table(const rocksdb_options_t* options,
                                       const char* path, LissomCppSink sink,
                                       char** error) {
  return binding::Reporting(
      error, [&] { return binding::OpenTable(*options, path, sink); });
}

void rocksdb_cpp_verify_table(const LissomCppTable* table, char** error) {
  binding::Reporting(error, [&] { binding::Check(table->table.Verify()); });
}

void rocksdb_cpp_close_table(LissomCppTable* table) { delete table; }

LissomCppCursor* rocksdb_cpp_create_cursor(const LissomCppTable* table) {
  return binding::Reporting(nullptr, [&] {
    return new LissomCppCursor{*table, table->table.NewIterator()};
  });
}

bool rocksdb_cpp_move_cursor(LissomCppCursor* cursor, LissomCppMove move,
                             rocksdb_slice_t target,
                             const rocksdb_slice_t* bounds,
                             rocksdb_slice_t* entry, char** error) {
  return binding::Reporting(error, [&] {
    if (!binding::MoveCursor(*cursor, move, binding::ViewOf(target),
                             binding::ViewOf(bounds[0]),
                             binding::ViewOf(bounds[1]))) {
      return false;
    }
    const std::string_view key = cursor->entries->key();
    const std::string_view value = cursor->entries->value();
    entry[0] = {key.data(), key.size()};
    entry[1] = {value.data(), value.size()};
    return true;
  });
}

void rocksdb_cpp_destroy_cursor(LissomCppCursor* cursor) { delete cursor; }
