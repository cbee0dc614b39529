// Checkpoints, databases with a TTL, and the use of memory.
#pragma once

#include <rocksdb/lissom/common.h>

namespace ROCKSDB_NAMESPACE {

// Makes copies of an open database that can be opened themselves.
class Checkpoint final {
#include <rocksdb/lissom/Checkpoint.inc>
  // The caller deletes the result.
  static Status Create(DB* db, Checkpoint** checkpoint) {
    char* error = nullptr;
    auto* const made =
        rocksdb_checkpoint_object_create(db->LissomHandle(), &error);
    *checkpoint = error == nullptr ? new Checkpoint(made, {}) : nullptr;
    return lissom_c::StatusOf(error);
  }
  // The caller deletes the result.
  Status ExportColumnFamily(ColumnFamilyHandle* family, const std::string& path,
                            ExportImportFilesMetaData** result) {
    char* error = nullptr;
    auto* const made = rocksdb_checkpoint_export_column_family(
        handle_.get(), lissom_c::In(family), path.c_str(), &error);
    if (error != nullptr) return lissom_c::StatusOf(error);
    const auto owner =
        lissom_c::Own(made, rocksdb_export_import_files_metadata_destroy);
    auto metadata = std::make_unique<ExportImportFilesMetaData>();
    metadata->db_comparator_name = family->GetComparator()->Name();
    lissom_c::AppendLiveFiles(
        rocksdb_export_import_files_metadata_get_files(made), metadata->files);
    *result = metadata.release();
    return Status::OK();
  }
};

// Its compactions remove the values that are older than a number of seconds. A
// TTL of 0 or less keeps all values.
class DBWithTTL final : public DB {
 public:
  static Status Open(const DBOptions& options, const std::string& path,
                     const Descriptors& families, Families* handles,
                     lissom_c::Opened<DBWithTTL> db,
                     const std::vector<int32_t>& ttls, bool read_only = false) {
    if (ttls.size() != families.size()) {
      return Status::InvalidArgument("each column family needs one TTL");
    }
    if (read_only) {
      return OpenWith(options, path, families, handles, db, true,
                      rocksdb_cpp_open_ttl_reader);
    }
    return OpenWith(options, path, families, handles, db, false,
                    rocksdb_open_column_families_with_ttl, ttls.data());
  }
  static Status Open(const Options& options, const std::string& path,
                     lissom_c::Opened<DBWithTTL> db, int32_t ttl = 0,
                     bool read_only = false) {
    return Open(options, path, OnlyDefault(options), nullptr, db, {ttl},
                read_only);
  }
  Status CreateColumnFamilyWithTtl(const ColumnFamilyOptions& options,
                                   const std::string& name, Family** family,
                                   int ttl) {
    return CreateFamily(options, name, family, ttl);
  }

 private:
  friend class DB;
  DBWithTTL() = default;
};

class MemoryUtil {
 public:
  enum UsageType : int {
    kMemTableTotal,
    kMemTableUnFlushed,
    kTableReadersTotal,
    kCacheTotal,
    kNumUsageTypes
  };

  template <typename Pointer = DB*>
  static Status GetApproximateMemoryUsageByType(
      const std::vector<Pointer>& databases,
      const std::unordered_set<const Cache*>& caches,
      std::map<UsageType, uint64_t>* usage) {
    const auto all = lissom_c::Own(rocksdb_memory_consumers_create(),
                                   rocksdb_memory_consumers_destroy);
    for (const Pointer& db : databases) {
      rocksdb_memory_consumers_add_db(all.get(), db->LissomHandle());
    }
    for (const Cache* const cache : caches) {
      if (cache)
        rocksdb_memory_consumers_add_cache(all.get(), cache->LissomHandle());
    }
    char* error = nullptr;
    auto* const sums =
        rocksdb_approximate_memory_usage_create(all.get(), &error);
    if (error != nullptr) return lissom_c::StatusOf(error);
    const auto owner =
        lissom_c::Own(sums, rocksdb_approximate_memory_usage_destroy);
    *usage = {
        {kMemTableTotal,
         rocksdb_approximate_memory_usage_get_mem_table_total(sums)},
        {kMemTableUnFlushed,
         rocksdb_approximate_memory_usage_get_mem_table_unflushed(sums)},
        {kTableReadersTotal,
         rocksdb_approximate_memory_usage_get_mem_table_readers_total(sums)},
        {kCacheTotal, rocksdb_approximate_memory_usage_get_cache_total(sums)}};
    return Status::OK();
  }
};

}  // namespace ROCKSDB_NAMESPACE
