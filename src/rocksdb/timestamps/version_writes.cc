#include "src/rocksdb/timestamps/version_writes.h"

#include <string>
#include <string_view>

#include "src/rocksdb/files/ingestion.h"
#include "src/rocksdb/timestamps/version_iterator.h"
#include "src/rocksdb/write/writes.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

void WriteVersion(rocksdb_t& handle, const rocksdb_writeoptions_t& options,
                  const rocksdb_column_family_handle_t* family,
                  const StampedKey& version, const MarkedValue& marked) {
  CheckTimestampSize(version.timestamp, handle.OrderOf(family).timestamp_bytes);
  PutStored(handle, options, family, StoredKey(version), StoredValue(marked),
            /*is_deletion=*/marked.kind != VersionKind::kValue);
}

// RocksDB silently leaves out a change with a wrong timestamp. Here the
// exception marks the batch.
void AddStamped(Batch& batch, const rocksdb_column_family_handle_t* family,
                Record record, std::string_view timestamp) {
  if (family == nullptr) Reject("a timestamp in a batch needs a column family");
  CheckTimestampSize(timestamp, family->family->options.order.timestamp_bytes);
  const std::string key = std::string(record.key).append(timestamp);
  record.family = family->family->handle.id();
  record.key = key;
  batch.Add(record);
}

void AddToFile(rocksdb_sstfilewriter_t* handle, const StampedKey& version,
               const MarkedValue& marked) {
  CheckTimestampSize(version.timestamp, handle->options.order.timestamp_bytes);
  Check(FileOf(handle).Put(StoredKey(version), StoredValue(marked)));
}

VersionKind VersionKindOf(Record::Kind kind) {
  switch (kind) {
    case Record::Kind::kMerge:
      RefuseWithTimestamps("a merge");
    case Record::Kind::kDeleteRange:
      RefuseWithTimestamps("a range delete");
    case Record::Kind::kDelete:
      return VersionKind::kDeletion;
    case Record::Kind::kSingleDelete:
      return VersionKind::kSingleDeletion;
    default:
      return VersionKind::kValue;
  }
}

}  // namespace

void AddVersion(const Record& record, const Family& family, WriteBatch& batch) {
  const VersionKind kind = VersionKindOf(record.kind);
  if (record.key.size() < family.options.order.timestamp_bytes) {
    Reject("a key in the batch is too short to end with a timestamp");
  }
  batch.Put(family.handle, StoredKey({record.key, {}}),
            StoredValue({kind, record.value}));
}

std::optional<Record> RecordOfVersion(const Record& stored) {
  if (stored.kind != Record::Kind::kPut || stored.key.size() <= 1) {
    return std::nullopt;
  }
  const MarkedValue marked = MarkedValueOf(stored.value);
  Record record = {Record::Kind::kPut, stored.family, stored.key, marked.value};
  record.key.remove_suffix(1);
  if (marked.kind == VersionKind::kDeletion) {
    record.kind = Record::Kind::kDelete;
  } else if (marked.kind == VersionKind::kSingleDeletion) {
    record.kind = Record::Kind::kSingleDelete;
  }
  return record;
}

void PutCfWithTs(rocksdb_t* handle, const rocksdb_writeoptions_t* options,
                 rocksdb_column_family_handle_t* family, std::string_view key,
                 std::string_view timestamp, std::string_view value) {
  WriteVersion(*handle, *options, family, {key, timestamp}, {.value = value});
}

void DeleteCfWithTs(rocksdb_t* handle, const rocksdb_writeoptions_t* options,
                    rocksdb_column_family_handle_t* family,
                    std::string_view key, std::string_view timestamp) {
  WriteVersion(*handle, *options, family, {key, timestamp},
               {VersionKind::kDeletion});
}

void SingledeleteCfWithTs(rocksdb_t* handle,
                          const rocksdb_writeoptions_t* options,
                          rocksdb_column_family_handle_t* family,
                          std::string_view key, std::string_view timestamp) {
  WriteVersion(*handle, *options, family, {key, timestamp},
               {VersionKind::kSingleDeletion});
}

void WritebatchPutCfWithTs(rocksdb_writebatch_t* handle,
                           rocksdb_column_family_handle_t* family,
                           std::string_view key, std::string_view timestamp,
                           std::string_view value) {
  AddStamped(*handle->batch, family, {.key = key, .value = value}, timestamp);
}

void WritebatchDeleteCfWithTs(rocksdb_writebatch_t* handle,
                              rocksdb_column_family_handle_t* family,
                              std::string_view key,
                              std::string_view timestamp) {
  AddStamped(*handle->batch, family,
             {.kind = Record::Kind::kDelete, .key = key}, timestamp);
}

void WritebatchSingledeleteCfWithTs(rocksdb_writebatch_t* handle,
                                    rocksdb_column_family_handle_t* family,
                                    std::string_view key,
                                    std::string_view timestamp) {
  AddStamped(*handle->batch, family,
             {.kind = Record::Kind::kSingleDelete, .key = key}, timestamp);
}

void WritebatchUpdateTimestamps(rocksdb_writebatch_t* handle,
                                std::string_view timestamp, void* state,
                                size_t (*size_of)(void*, uint32_t)) {
  handle->batch->SetTimestamps(timestamp, [&](uint32_t family) {
    const size_t size = size_of(state, family);
    if (size == SIZE_MAX) {
      throw Error("NotFound: the size of a family's timestamps is not known");
    }
    if (size != 0) CheckTimestampSize(timestamp, size);
    return size != 0;
  });
}

void SstfilewriterPutWithTs(rocksdb_sstfilewriter_t* handle,
                            std::string_view key, std::string_view timestamp,
                            std::string_view value) {
  AddToFile(handle, {key, timestamp}, {.value = value});
}

void SstfilewriterDeleteWithTs(rocksdb_sstfilewriter_t* handle,
                               std::string_view key,
                               std::string_view timestamp) {
  AddToFile(handle, {key, timestamp}, {VersionKind::kDeletion});
}

}  // namespace lissom::rocksdb_c
