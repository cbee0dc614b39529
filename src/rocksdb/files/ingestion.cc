#include "src/rocksdb/files/ingestion.h"

#include <string>
#include <utility>
#include <vector>

#include "db/bindings.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// With some options RocksDB fails if the files overlap other keys. Returns the
// text of its error, or null.
const char* ErrorForOverlaps(const rocksdb_ingestexternalfileoptions_t& options,
                             const IngestOverlaps& overlaps) {
  if (overlaps.memtables && options.allow_blocking_flush == 0) {
    return "Invalid argument: External file requires flush, but "
           "allow_blocking_flush is off";
  }
  if (!overlaps.each_other && !overlaps.memtables && !overlaps.tables) {
    return nullptr;
  }
  if (options.fail_if_not_bottommost_level != 0) {
    return "Operation failed. Try again.: Files cannot be ingested to Lmax, "
           "because they overlap other keys";
  }
  if (options.allow_global_seqno == 0) {
    return "Invalid argument: Global seqno is required, but disabled: the "
           "files overlap other keys, and allow_global_seqno is off";
  }
  return nullptr;
}

}  // namespace

SstFileWriter& FileOf(const rocksdb_sstfilewriter_t* handle) {
  if (handle->file == nullptr) Reject("the writer has no open file");
  if (const char* const text = *handle->refusal) throw Error(text);
  return *handle->file;
}

rocksdb_sstfilewriter_t* SstfilewriterCreate(
    const rocksdb_envoptions_t* /*env*/, const rocksdb_options_t* options) {
  return new rocksdb_sstfilewriter_t{*options};
}

void SstfilewriterOpen(rocksdb_sstfilewriter_t* handle, const char* path) {
  handle->file.reset();
  Options options;
  static_cast<ColumnFamilyOptions&>(options) =
      TranslateFamily({"default", &handle->options}, handle->refusal);
  options.file_system =
      WithFileMode(handle->options.files, /*must_be_valid=*/false);
  FileSystem& files = *options.file_system;
  CreateParents(files, path);
  // RocksDB replaces a file, and programs often create one to get its name.
  if (Exists(files, path)) Check(files.RemoveFile(path, {}));
  handle->file = Check(SstFileWriter::Create(options, path));
}

void SstfilewriterPut(rocksdb_sstfilewriter_t* handle, std::string_view key,
                      std::string_view value) {
  handle->options.order.TryKey(key);
  Check(FileOf(handle).Put(key, value));
}

void SstfilewriterDelete(rocksdb_sstfilewriter_t* handle,
                         std::string_view key) {
  handle->options.order.TryKey(key);
  Check(FileOf(handle).Delete(key));
}

void SstfilewriterDeleteRange(rocksdb_sstfilewriter_t* handle,
                              std::string_view begin, std::string_view end) {
  if (handle->options.order.has_timestamps) {
    RefuseWithTimestamps("a range delete");
  }
  Check(FileOf(handle).DeleteRange(begin, end));
}

void SstfilewriterFinish(rocksdb_sstfilewriter_t* handle) {
  Check(FileOf(handle).Finish());
}

void SstfilewriterFileSize(rocksdb_sstfilewriter_t* handle, uint64_t* size) {
  *size = handle->file == nullptr ? 0 : handle->file->FileSize();
}

void IngestExternalFileCf(rocksdb_t* handle,
                          rocksdb_column_family_handle_t* family,
                          const char* const* paths, size_t count,
                          const rocksdb_ingestexternalfileoptions_t* options) {
  handle->CheckRefusal();
  CheckSettings(*options, kIngestexternalfileoptionsSettings);
  std::vector<std::pair<ColumnFamily, std::string>> files(count);
  for (size_t i = 0; i < count; ++i) {
    files[i] = {handle->HandleOf(family), paths[i]};
  }
  if (handle->file_manager != nullptr) handle->file_manager->CheckSpace();
  handle->ExpectFlush(family, FlushReason::kIngestion);
  const char* error = nullptr;
  IngestRules rules = {.uses_write_times = handle->is_ttl_db};
  if (options->allow_blocking_flush == 0 || options->allow_global_seqno == 0 ||
      options->fail_if_not_bottommost_level != 0) {
    rules.check_overlaps = [&](const IngestOverlaps& overlaps) {
      error = ErrorForOverlaps(*options, overlaps);
      return error == nullptr ? absl::OkStatus() : absl::AbortedError(error);
    };
  }
  const absl::Status status = bindings::Ingest(
      *handle->db, {.move_files = options->move_files != 0}, files, rules);
  if (error != nullptr) throw Error(error);
  Check(status);
  handle->NoteNewTables();
  handle->AwaitListeners();
}

}  // namespace lissom::rocksdb_c
