#include "src/tools/report/live_data.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/data_files/blob_format.h"
#include "db/open/data_files.h"
#include "lissom/clock.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

using NewTable = VersionEdit::NewTable;

struct Sample {
  uint64_t keys = 0;
  uint64_t bytes = 0;      // Of the keys and their values.
  std::string first = {};  // The first key that was read.
  std::optional<std::string> next = std::nullopt;  // The first key not read.
};

// Reads from the first key within the bounds until `max_bytes` are reached.
absl::StatusOr<Sample> ReadFrom(DB& db, const ColumnFamily& family,
                                const ReadOptions& options,
                                uint64_t max_bytes) {
  Sample sample;
  const std::unique_ptr<Iterator> it = db.NewIterator(options, family);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    if (sample.bytes >= max_bytes) {
      sample.next = std::string(it->key());
      break;
    }
    LISSOM_RETURN_IF_ERROR(it->PrepareValue());
    if (sample.keys == 0) sample.first = it->key();
    ++sample.keys;
    sample.bytes += it->key().size() + it->value().size();
  }
  LISSOM_RETURN_IF_ERROR(it->status());
  return sample;
}

// Returns distinct keys in order, with about equal bytes of files between
// neighbours. The last one is the last key of all tables.
std::vector<std::string> Starts(std::span<const NewTable> tables,
                                const Comparator& order, size_t count) {
  std::vector<const TableMetadata*> sorted;
  const TableMetadata* last = &tables.front().table;
  uint64_t total = 0;
  for (const NewTable& table : tables) {
    sorted.push_back(&table.table);
    total += table.table.size + table.table.blob_bytes;
    if (order.Compare(last->largest.user_key, table.table.largest.user_key) <
        0) {
      last = &table.table;
    }
  }
  std::ranges::sort(
      sorted, [&order](const TableMetadata* a, const TableMetadata* b) {
        return order.Compare(a->smallest.user_key, b->smallest.user_key) < 0;
      });
  std::vector<std::string> starts;
  const uint64_t step = std::max<uint64_t>(total / count, 1);
  uint64_t passed = 0;
  uint64_t wanted = 0;
  for (const TableMetadata* table : sorted) {
    const bool is_new =
        starts.empty() ||
        order.Compare(starts.back(), table->smallest.user_key) < 0;
    if (passed >= wanted && is_new) {
      starts.push_back(table->smallest.user_key);
      wanted = passed + step;
    }
    passed += table->size + table->blob_bytes;
  }
  if (order.Compare(starts.back(), last->largest.user_key) < 0) {
    starts.push_back(last->largest.user_key);
  }
  return starts;
}

uint64_t Scaled(uint64_t value, double factor) {
  return static_cast<uint64_t>(std::round(static_cast<double>(value) * factor));
}

// Returns the bytes of values for each byte of the blob files among `all`. No
// metadata says it, so this reads the first records of some of the files, about
// `max_bytes` in all. The bytes of references are subtracted, because tables
// count them as values. Errors are left to the reads of the database.
// Automatic blob files are skipped, because their values do not compress.
double BlobCompressionRatio(const FamilyFiles& stored,
                            std::vector<DataFile> all, uint64_t max_bytes) {
  std::erase_if(all, [](const DataFile& file) {
    return !file.is_blob || file.is_automatic;
  });
  constexpr uint64_t kBytesOfFile = uint64_t{1} << 20;
  const size_t step = all.size() / (max_bytes / kBytesOfFile + 1) + 1;
  double values = 0;  // Both are scaled to the sizes of the files.
  double records = 0;
  uint64_t spent = 0;
  for (size_t i = 0; i < all.size() && spent <= max_bytes; i += step) {
    const std::string path = all[i].PathIn(stored.directory);
    const auto file = stored.files.OpenForRead(path, {});
    if (!file.ok()) continue;
    uint64_t raw = 0;
    uint64_t read = 0;
    const BlobFileInfo info = {all[i].number, all[i].size, all[i].id};
    CheckBlobFile({.file = **file, .path = path, .info = info}, nullptr,
                  [&](const BlobReference& record, std::string_view) {
                    std::string reference;
                    record.AppendTo(&reference);
                    raw += record.size -
                           std::min<size_t>(record.size, reference.size());
                    read += record.record_bytes();
                    return read < kBytesOfFile ? absl::OkStatus()
                                               : absl::CancelledError();
                  })
        .IgnoreError();
    if (read == 0) continue;
    spent += read;
    const auto size = static_cast<double>(info.size);
    records += size;
    values += size * static_cast<double>(raw) / static_cast<double>(read);
  }
  return records == 0 ? 1 : values / records;
}

// Estimates what is live in a database that is too large to be read.
class Sampler {
 public:
  // `file_share`: the bytes of files for each byte of keys and values.
  Sampler(DB& db, const ColumnFamily& family, double file_share)
      : db_(db), family_(family), file_share_(file_share) {}

  // Reads about `max_bytes` from each start on, and changes the bounds in
  // `options` for that. kDeadlineExceeded: its deadline has passed before a
  // live key was found.
  absl::StatusOr<Sample> Estimate(const std::vector<std::string>& starts,
                                  ReadOptions& options, uint64_t max_bytes) {
    Sample sum;
    for (size_t i = 0; i < starts.size(); ++i) {
      const bool is_last = i + 1 == starts.size();  // Then one key is left.
      options.iterate_lower_bound.emplace(starts[i]);
      options.iterate_upper_bound.reset();
      if (!is_last) options.iterate_upper_bound.emplace(starts[i + 1]);
      absl::StatusOr<Sample> gap = ReadFrom(db_, family_, options, max_bytes);
      if (absl::IsDeadlineExceeded(gap.status()) && sum.keys > 0) {
        LISSOM_RETURN_IF_ERROR(
            Extrapolate({starts.front(), starts[i]}, starts.back(), &sum));
        return sum;
      }
      LISSOM_RETURN_IF_ERROR(gap.status());
      // Each gap is scaled by itself, because the next one may be different: a
      // range delete can empty many of them.
      if (gap->next.has_value() && !is_last) {
        LISSOM_RETURN_IF_ERROR(
            Extrapolate({gap->first, *gap->next}, starts[i + 1], &*gap));
      }
      sum.keys += gap->keys;
      sum.bytes += gap->bytes;
    }
    return sum;
  }

 private:
  // `sample` has the live keys of the range `read`. Adds an estimate for those
  // between that range and `end`, assuming as many keys per byte of file.
  absl::Status Extrapolate(const KeyRange& read, std::string_view end,
                           Sample* sample) {
    const KeyRange ranges[] = {read, {read.begin, end}};
    LISSOM_ASSIGN_OR_RETURN(const std::vector<uint64_t> sizes,
                            db_.ApproximateSizes(family_, ranges));
    double part = static_cast<double>(sizes[0]);
    if (sizes[0] == 0) {  // It is less than a block, or only in memory.
      part = std::max(1.0, static_cast<double>(sample->bytes) * file_share_);
    }
    const double factor = std::max(1.0, static_cast<double>(sizes[1]) / part);
    sample->keys = Scaled(sample->keys, factor);
    sample->bytes = Scaled(sample->bytes, factor);
    return absl::OkStatus();
  }

  DB& db_;
  const ColumnFamily& family_;
  const double file_share_;
};

}  // namespace

double LiveData::DeadShare() const {
  if (file_bytes == 0) return 0;
  return 1 - static_cast<double>(bytes) / static_cast<double>(file_bytes);
}

absl::StatusOr<LiveData> MeasureLiveData(DB& db, const ColumnFamily& family,
                                         const Comparator& order,
                                         const FamilyFiles& stored,
                                         const LiveDataLimits& limits) {
  LiveData live;
  const std::span<const NewTable> tables = stored.tables;
  const std::vector<DataFile> all = DataFilesOf(tables);
  for (const DataFile& file : all) live.file_bytes += file.size;
  const double ratio = BlobCompressionRatio(stored, all, limits.file_bytes / 4);
  // Without the dead records of blob files.
  uint64_t used_bytes = (all.size() - tables.size()) * kBlobHeaderBytes;
  uint64_t raw_bytes = 0;  // Of the keys and values in these bytes.
  for (const NewTable& entry : tables) {
    const TableMetadata& table = entry.table;
    used_bytes += table.size + table.blob_bytes;
    uint64_t automatic = 0;
    for (const BlobUse& use : table.blob_files) {
      if (use.file.is_automatic()) automatic += use.bytes;
    }
    automatic = std::min(automatic, table.blob_bytes);
    raw_bytes += table.raw_key_bytes + table.raw_value_bytes + automatic +
                 Scaled(table.blob_bytes - automatic, ratio);
  }
  const double file_share = raw_bytes == 0 ? 0
                                           : static_cast<double>(used_bytes) /
                                                 static_cast<double>(raw_bytes);
  ReadOptions options;
  options.fill_cache = false;
  options.readahead_size = size_t{256} << 10;
  live.exact = live.file_bytes <= limits.file_bytes;
  Sample sum;
  if (live.exact) {
    LISSOM_ASSIGN_OR_RETURN(sum, ReadFrom(db, family, options, ~uint64_t{0}));
  } else {
    options.deadline = Clock::System()->Monotonic() + limits.time;
    const std::vector<std::string> starts =
        Starts(tables, order, limits.samples);
    const size_t gaps = std::max<size_t>(starts.size() - 1, 1);
    const uint64_t max_bytes = std::max<uint64_t>(limits.file_bytes / gaps, 1);
    LISSOM_ASSIGN_OR_RETURN(
        sum,
        Sampler(db, family, file_share).Estimate(starts, options, max_bytes));
  }
  live.keys = sum.keys;
  // Assume the average compression ratio.
  live.bytes =
      std::min({live.file_bytes, used_bytes, Scaled(sum.bytes, file_share)});
  return live;
}

std::string KeysText(const LiveData& live) {
  return absl::StrCat(live.exact ? "" : "about ", WithCommas(live.keys),
                      live.keys == 1 ? " key" : " keys");
}

}  // namespace lissom::tools
