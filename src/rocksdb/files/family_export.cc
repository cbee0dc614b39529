// Writes an export, and implements the functions of its metadata.
#include "src/rocksdb/files/family_export.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "lissom/sst_file.h"
#include "src/rocksdb/files/backups.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"
#include "util/coding.h"
#include "util/paths.h"
#include "util/random.h"

namespace lissom::rocksdb_c {
namespace {

constexpr int64_t kSecondsPerDay = int64_t{24} * 3600;
// The files with expiring values overlap, and an ingestion accepts 64 such
// files. With this limit, two exports can always be imported together.
constexpr size_t kMaxExpiringFiles = 32;

// SstFileWriter recognises write times only if they all lie in the day before
// the time of its clock. This clock lets an export choose that day.
class StoppedClock final : public Clock {
 public:
  explicit StoppedClock(absl::Time time) : time_(time) {}
  absl::Time Now() override { return time_; }
  absl::Duration Monotonic() override { return absl::ZeroDuration(); }

 private:
  const absl::Time time_;
};

// Writes a snapshot of one column family into a directory that exists.
class FamilyExporter {
 public:
  FamilyExporter(const rocksdb_t& handle, const Family& family,
                 rocksdb_livefiles_t& files)
      : db_(*handle.db),
        family_(family.handle),
        snapshot_(db_.GetSnapshot()),
        files_(files) {
    static_cast<ColumnFamilyOptions&>(options_) =
        Check(db_.GetOptions(family_));
    options_.file_system = handle.files;
    if (snapshot_ == nullptr) throw std::bad_alloc();
  }

  void Run() {
    const std::set<int64_t> days = WriteValuesWithoutExpiry();
    if (!days.empty()) WriteExpiringValues(days);
  }

 private:
  struct File {
    std::unique_ptr<SstFileWriter> writer;
    LiveTable table;
  };

  // Returns the days of the write times of all other values.
  std::set<int64_t> WriteValuesWithoutExpiry() {
    std::set<int64_t> days;
    std::optional<File> file;
    Scan([&](Iterator& it, std::optional<int64_t> write_time) {
      if (write_time.has_value()) {
        days.insert(*write_time / kSecondsPerDay);
        return;
      }
      // With this time, no value is mistaken for one that has a write time.
      if (!file.has_value()) file = Begin(".sst", absl::InfinitePast());
      Add(*file, it.key(), it.value());
      if (file->writer->FileSize() < options_.target_file_size_base) return;
      Finish(*file);
      file.reset();
    });
    if (file.has_value()) Finish(*file);
    return days;
  }

  // Each day gets a file. If there are too many days, the values of several
  // days share the file of the last one, and so expire later, never earlier.
  void WriteExpiringValues(const std::set<int64_t>& days) {
    const size_t days_per_file = (days.size() - 1) / kMaxExpiringFiles + 1;
    std::map<int64_t, File> by_day;
    for (size_t later_days = days.size(); const int64_t day : days) {
      if (--later_days % days_per_file != 0) continue;
      by_day[day] = Begin(kExpiringSuffix,
                          absl::FromUnixSeconds((day + 1) * kSecondsPerDay));
    }
    std::string value;
    Scan([&](Iterator& it, std::optional<int64_t> write_time) {
      if (!write_time.has_value()) return;
      auto& [day, file] = *by_day.lower_bound(*write_time / kSecondsPerDay);
      const int64_t time = std::max(*write_time, day * kSecondsPerDay);
      value = it.value();
      AppendFixed32(&value, static_cast<uint32_t>(time));
      Add(file, it.key(), value);
    });
    for (auto& [day, file] : by_day) Finish(file);
  }

  // Calls `visit` for each entry, with its write time if it expires.
  template <typename Visit>
  void Scan(Visit visit) {
    // Iterators do not report expiry times, so each key must be looked up,
    // which is only fast if its block is in the cache.
    const bool may_expire = options_.merge_operator == nullptr;
    ReadOptions read;
    read.snapshot = snapshot_.get();
    read.fill_cache = may_expire;
    const std::unique_ptr<Iterator> it = db_.NewIterator(read, family_);
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      visit(*it, may_expire ? WriteTimeOf(read, it->key()) : std::nullopt);
    }
    Check(it->status());
  }

  std::optional<int64_t> WriteTimeOf(const ReadOptions& read,
                                     std::string_view key) {
    const absl::Time expiry = Check(db_.GetExpiry(read, family_, key));
    // The ingestion adds a second, so the expiry is rounded up.
    const int64_t time =
        absl::ToUnixSeconds(expiry - absl::Nanoseconds(1)) - kExportedLifetime;
    if (time > UINT32_MAX) return std::nullopt;  // Never, or after 2155.
    return std::max<int64_t>(time, 1);
  }

  File Begin(std::string_view suffix, absl::Time time) {
    // Programs assume that a file's name stands for its bytes, and upload each
    // name once. So different exports must not use the same numbers.
    const uint64_t number = Random(SystemSeed()).Next() >> 1;
    File file;
    file.table.file_name = absl::StrCat("/", number, std::string(suffix));
    file.table.level = Metrics::kLevels - 1;
    file.table.smallest_sequence = snapshot_->sequence();
    file.table.largest_sequence = snapshot_->sequence();
    options_.clock = std::make_shared<StoppedClock>(time);
    file.writer = Check(SstFileWriter::Create(
        options_, files_.directory + file.table.file_name));
    return file;
  }

  static void Add(File& file, std::string_view key, std::string_view value) {
    Check(file.writer->Put(key, value));
    if (file.table.entries++ == 0) file.table.smallest_key = key;
    file.table.largest_key = key;
  }

  void Finish(File& file) {
    Check(file.writer->Finish());
    file.table.bytes = file.writer->FileSize();
    files_.tables.push_back(std::move(file.table));
  }

  DB& db_;
  const ColumnFamily family_;
  const std::unique_ptr<const Snapshot> snapshot_;
  rocksdb_livefiles_t& files_;
  Options options_;
};

}  // namespace

rocksdb_export_import_files_metadata_t* CheckpointExportColumnFamily(
    rocksdb_checkpoint_t* checkpoint, rocksdb_column_family_handle_t* family,
    const char* path) {
  rocksdb_t& handle = *checkpoint->database;
  FileSystem& files = *handle.files;
  if (handle.OrderOf(family).has_timestamps) {
    Refuse("the export of a column family with timestamps");
  }
  const std::string directory = WithoutTrailingSlashes(path);
  if (directory.empty()) Reject("Specified export_dir invalid");
  if (Exists(files, directory)) {
    Reject("Specified export_dir exists: " + directory);
  }
  if (handle.saved_options != nullptr) {
    // As in RocksDB, what was exported is also durable in the database.
    const rocksdb_flushoptions_t waits;
    FlushCf(&handle, &waits, family);
  }
  auto metadata = std::make_unique<rocksdb_export_import_files_metadata_t>();
  metadata->comparator = handle.OrderOf(family).name;
  metadata->files.directory = directory;
  CreateParents(files, directory);
  Check(files.CreateDirectory(directory));
  absl::Cleanup remove = [&] {  // The caller gets the first error.
    for (const LiveTable& table : metadata->files.tables) {
      files.RemoveFile(directory + table.file_name, {}).IgnoreError();
    }
    files.RemoveDirectory(directory).IgnoreError();
  };
  FamilyExporter(handle, *handle.FamilyOf(family), metadata->files).Run();
  handle.CheckRefusal();
  Check(files.SyncDirectory(ParentOf(directory)));
  std::move(remove).Cancel();
  return metadata.release();
}

char* ExportImportFilesMetadataGetDbComparatorName(
    rocksdb_export_import_files_metadata_t* metadata) {
  return CopyText(metadata->comparator);
}

void ExportImportFilesMetadataSetDbComparatorName(
    rocksdb_export_import_files_metadata_t* metadata, const char* name) {
  metadata->comparator = name;
}

rocksdb_livefiles_t* ExportImportFilesMetadataGetFiles(
    rocksdb_export_import_files_metadata_t* metadata) {
  return new rocksdb_livefiles_t(metadata->files);
}

void ExportImportFilesMetadataSetFiles(
    rocksdb_export_import_files_metadata_t* metadata,
    rocksdb_livefiles_t* files) {
  const std::unique_ptr<rocksdb_livefiles_t> owned(files);
  metadata->files = std::move(*owned);
}

}  // namespace lissom::rocksdb_c
