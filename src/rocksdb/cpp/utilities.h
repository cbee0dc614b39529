// Checkpoints, and databases with a TTL.
#pragma once

#include <rocksdb/lissom/db.h>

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

}  // namespace ROCKSDB_NAMESPACE
