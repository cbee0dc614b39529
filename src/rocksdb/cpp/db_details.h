// The less common functions of DB. names.txt declares them.
#pragma once

#include <rocksdb/lissom/db.h>

namespace ROCKSDB_NAMESPACE {

// --- Background work and options

// Only compactions are paused. Flushes continue.
inline Status DB::PauseBackgroundWork() {
  const std::lock_guard<std::mutex> lock(pause_mutex_);
  ++pauses_;
  return lissom_c::Call(rocksdb_cpp_pause, db_, true);
}

inline Status DB::ContinueBackgroundWork() {
  const std::lock_guard<std::mutex> lock(pause_mutex_);
  if (pauses_ == 0) return Status::InvalidArgument("no work is paused");
  if (--pauses_ != 0) return Status::OK();
  return lissom_c::Call(rocksdb_cpp_pause, db_, false);
}

inline Status DB::EnableAutoCompaction(const Families& families) {
  Status status;
  for (Family* const family : families) {
    status.UpdateIfOk(
        SetOptions(family, {{"disable_auto_compactions", "false"}}));
  }
  return status;
}

inline Status DB::SetDBOptions(const lissom_c::OptionMap& changes) {
  const std::lock_guard<std::mutex> lock(mutex_);
  DBOptions changed;
  Status status = GetDBOptionsFromMap(options_, changes, &changed);
  if (status.ok())
    status = lissom_c::Call(rocksdb_cpp_set_db_options, db_,
                            lissom_c::Joined(changes, ";").c_str());
  if (status.ok()) static_cast<lissom_c::DatabaseFields&>(options_) = changed;
  return status;
}

// --- Files

inline Status DB::IngestExternalFile(ColumnFamilyHandle* family,
                                     const std::vector<std::string>& paths,
                                     const IngestExternalFileOptions& options) {
  std::vector<const char*> names;
  names.reserve(paths.size());
  for (const std::string& path : paths) names.push_back(path.c_str());
  return lissom_c::Call(rocksdb_ingest_external_file_cf, db_,
                        lissom_c::In(family), names.data(), names.size(),
                        lissom_c::NewHandle(options).get());
}

inline Status DB::CreateColumnFamilyWithImport(
    const ColumnFamilyOptions& options, const std::string& name,
    const ImportColumnFamilyOptions& importing,
    const ExportImportFilesMetaData& metadata, Family** handle) {
  *handle = nullptr;
  Status status;
  const auto translated = lissom_c::HandleOf(GetDBOptions(), options, status);
  if (!status.ok()) return status;
  const auto all = lissom_c::Own(rocksdb_export_import_files_metadata_create(),
                                 rocksdb_export_import_files_metadata_destroy);
  rocksdb_export_import_files_metadata_set_db_comparator_name(
      all.get(), metadata.db_comparator_name.c_str());
  auto* const files = lissom_c::Created(rocksdb_livefiles_create());
  for (const LiveFileMetaData& its : metadata.files) {
    auto* const file = lissom_c::Created(rocksdb_livefile_create());
    rocksdb_livefile_set_name(file, its.name.c_str());
    rocksdb_livefile_set_directory(file, its.db_path.c_str());
    rocksdb_livefiles_add(files, file);
  }
  rocksdb_export_import_files_metadata_set_files(all.get(), files);
  char* error = nullptr;
  auto* const made = rocksdb_create_column_family_with_import(
      db_, translated.get(), name.c_str(), lissom_c::NewHandle(importing).get(),
      all.get(), &error);
  if (error == nullptr) *handle = NewFamily(made, {name, options});
  return lissom_c::StatusOf(error);
}

// The list includes the WAL files.
inline Status DB::GetLiveFiles(std::vector<std::string>& names,
                               uint64_t* manifest_bytes, bool flush) {
  lissom_c::Records records;
  Status status =
      lissom_c::Call(rocksdb_cpp_files_to_copy, db_, flush, records.sink());
  if (!status.ok()) return status;
  auto list = lissom_c::FieldsOf<lissom_c::FileList>(records[0]);
  names = std::move(list.names);
  *manifest_bytes = list.manifest_bytes;
  return status;
}

// A null bound is open.
inline Status DeleteFilesInRange(DB* db, ColumnFamilyHandle* family,
                                 const Slice* begin, const Slice* end,
                                 bool include_end = true) {
  return lissom_c::Call(rocksdb_cpp_delete_tables, db->LissomHandle(),
                        lissom_c::In(family), lissom_c::BoundOf(begin),
                        lissom_c::BoundOf(end), include_end);
}
inline Status DeleteFilesInRanges(DB* db, ColumnFamilyHandle* family,
                                  const RangePtr* ranges, size_t count,
                                  bool include_end = true) {
  Status status;
  for (size_t i = 0; i < count && status.ok(); ++i) {
    status = DeleteFilesInRange(db, family, ranges[i].start, ranges[i].limit,
                                include_end);
  }
  return status;
}

// --- Information

inline Status DB::GetApproximateSizes(const SizeApproximationOptions& options,
                                      ColumnFamilyHandle* of,
                                      const Range* ranges, int count,
                                      uint64_t* sizes) {
  if (!options.include_files && !options.include_memtables) {
    return Status::InvalidArgument("neither files nor memtables are included");
  }
  Status status;
  for (int i = 0; i < count && status.ok(); ++i) {
    const rocksdb_slice_t begin = lissom_c::BoundOf(&ranges[i].start);
    const rocksdb_slice_t end = lissom_c::BoundOf(&ranges[i].limit);
    uint64_t entries = sizes[i] = 0;
    if (options.include_files) {
      status = lissom_c::Call(rocksdb_cpp_size_in_tables, db_, lissom_c::In(of),
                              begin, end, sizes + i);
    }
    if (options.include_memtables && status.ok()) {
      status =
          lissom_c::Call(rocksdb_cpp_size_in_memtables, db_, lissom_c::In(of),
                         begin, end, &entries, sizes + i);
    }
  }
  return status;
}

inline Status DB::GetApproximateSizes(ColumnFamilyHandle* family,
                                      const Range* ranges, int count,
                                      uint64_t* sizes, uint8_t flags) {
  return GetApproximateSizes(
      {(flags & INCLUDE_MEMTABLES) != 0, (flags & INCLUDE_FILES) != 0}, family,
      ranges, count, sizes);
}

inline void DB::GetApproximateMemTableStats(ColumnFamilyHandle* family,
                                            const Range& range, uint64_t* count,
                                            uint64_t* size) {
  *count = *size = 0;
  lissom_c::Call(rocksdb_cpp_size_in_memtables, db_, lissom_c::In(family),
                 lissom_c::BoundOf(&range.start),
                 lissom_c::BoundOf(&range.limit), count, size);
}

namespace lissom_c {

inline Status DescribeTables(rocksdb_t* db, ColumnFamilyHandle* family,
                             const Slice* begin, const Slice* end,
                             TablePropertiesCollection& result) {
  Records tables;
  Status status = Call(rocksdb_cpp_describe_tables, db, In(family),
                       BoundOf(begin), BoundOf(end), tables.sink());
  for (Texts& table : tables) {
    result[table["path"]] =
        std::make_shared<TableProperties>(FieldsOf<TableProperties>(table));
  }
  return status;
}

}  // namespace lissom_c

inline Status DB::GetPropertiesOfAllTables(ColumnFamilyHandle* family,
                                           TablePropertiesCollection* result) {
  return lissom_c::DescribeTables(db_, family, nullptr, nullptr, *result);
}

inline Status DB::GetPropertiesOfTablesInRange(
    ColumnFamilyHandle* of, const Range* ranges, size_t count,
    TablePropertiesCollection* result) {
  Status status;
  for (size_t i = 0; i < count && status.ok(); ++i) {
    status = lissom_c::DescribeTables(db_, of, &ranges[i].start,
                                      &ranges[i].limit, *result);
  }
  return status;
}

inline bool DB::GetMapProperty(ColumnFamilyHandle* family, const Slice& name,
                               lissom_c::Texts* value) {
  lissom_c::Records records;
  lissom_c::Call(rocksdb_cpp_map_property, db_, lissom_c::In(family),
                 name.ToString().c_str(), records.sink());
  *value = records.empty() ? lissom_c::Texts() : records[0];
  return !records.empty();
}

inline Status DB::GetDbIdentity(std::string& identity) const {
  size_t size = 0;
  char* const text = rocksdb_get_db_identity(db_, &size);
  if (text == nullptr) return Status::IOError("the identity cannot be read");
  identity = lissom_c::TakeText(text, &size);
  return Status::OK();
}

inline void DB::GetAllColumnFamilyMetaData(
    std::vector<ColumnFamilyMetaData>* result) {
  lissom_c::Records families;
  lissom_c::Call(rocksdb_cpp_list_families, db_, families.sink());
  for (lissom_c::Texts& family : families) {
    result->push_back(lissom_c::MetaDataOf(db_, family["name"]));
  }
}

}  // namespace ROCKSDB_NAMESPACE
