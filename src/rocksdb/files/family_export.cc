// Writes an export, and implements the functions of its metadata.
#include "src/rocksdb/files/family_export.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "lissom/sst_file.h"
#include "src/rocksdb/files/backups.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"
#include "util/paths.h"
#include "util/random.h"

namespace lissom::rocksdb_c {
namespace {

// Writes a snapshot of one column family into a directory that exists.
class FamilyExporter {
 public:
  FamilyExporter(const rocksdb_t& handle, const Family& family,
                 rocksdb_livefiles_t& files)
      : db_(*handle.db),
        family_(family.handle),
        is_read_only_(handle.saved_options == nullptr),
        snapshot_(db_.GetSnapshot()),
        files_(files) {
    static_cast<ColumnFamilyOptions&>(options_) =
        Check(db_.GetOptions(family_));
    options_.file_system = handle.files;
    if (snapshot_ == nullptr) throw std::bad_alloc();
  }

  void Run() {
    // Iterators do not report expiry times, so each key must be looked up,
    // which is only fast if its block is in the cache. A family with expiring
    // values can be opened with a merge operator only for reading.
    const bool may_expire = options_.merge_operator == nullptr || is_read_only_;
    ReadOptions read;
    read.snapshot = snapshot_.get();
    read.fill_cache = may_expire;
    const std::unique_ptr<Iterator> it = db_.NewIterator(read, family_);
    std::optional<File> file;
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      if (may_expire && !IsLasting(read, it->key())) continue;
      if (!file.has_value()) file = Begin();
      Add(*file, it->key(), it->value());
      if (file->writer->FileSize() < options_.target_file_size_base) continue;
      Finish(*file);
      file.reset();
    }
    Check(it->status());
    if (file.has_value()) Finish(*file);
  }

 private:
  struct File {
    std::unique_ptr<SstFileWriter> writer;
    LiveTable table;
  };

  // Returns false if a compaction filter has removed the key, which it may do
  // in spite of the snapshot. Throws if the value expires.
  bool IsLasting(const ReadOptions& read, std::string_view key) {
    const absl::StatusOr<absl::Time> expiry = db_.GetExpiry(read, family_, key);
    if (absl::IsNotFound(expiry.status())) return false;
    Check(expiry.status());
    if (*expiry == absl::InfiniteFuture()) return true;
    Refuse("the export of values with a TTL. Create a checkpoint instead");
  }

  File Begin() {
    // Programs assume that a file's name stands for its bytes, and upload each
    // name once. So different exports must not use the same numbers.
    const uint64_t number = Random(SystemSeed()).Next() >> 1;
    File file;
    file.table.file_name = absl::StrCat("/", number, ".sst");
    file.table.level = Metrics::kLevels - 1;
    file.table.smallest_sequence = snapshot_->sequence();
    file.table.largest_sequence = snapshot_->sequence();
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
  const bool is_read_only_;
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
