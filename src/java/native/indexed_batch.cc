// The natives of WriteBatchWithIndex, and of the iterator over its records.
#include <cstdint>
#include <memory>
#include <string_view>

#include "src/java/native/arguments.h"
#include "src/java/native/fields.h"
#include "src/rocksdb/handles.h"

namespace lissom::java {
namespace {

void AddToIndexedBatch(rocksdb_writebatch_wi_t* handle, int kind,
                       uint32_t family, std::string_view key,
                       std::string_view value) try {
  handle->batch->Add({static_cast<c::Record::Kind>(kind), family, key, value});
} catch (...) {
  handle->mark = c::Mark();  // Java gets the error, so the batch can go on.
  throw;
}

// `order` may be null.
rocksdb_writebatch_wi_t* NewIndexedBatch(rocksdb_options_t* order) {
  std::unique_ptr<rocksdb_writebatch_wi_t, void (*)(rocksdb_writebatch_wi_t*)>
      batch(c::WritebatchWiCreate(0, 0), c::WritebatchWiDestroy);
  if (order != nullptr) {
    batch->index->KeysOf(
        0, c::NewComparator(order->order, std::make_shared<c::Refusal>()));
  }
  return batch.release();
}

void LimitIndexedBatch(rocksdb_writebatch_wi_t* handle, size_t bytes) {
  handle->batch->set_max_bytes(bytes);
}

size_t SizeOfIndexedBatch(rocksdb_writebatch_wi_t* handle) {
  return handle->batch->bytes().size();
}

jbyteArray BytesOfIndexedBatch(rocksdb_writebatch_wi_t* handle) {
  return NewByteArray(handle->batch->bytes());
}

// Without a database it reads only the batch.
jbyteArray GetInIndexedBatch(rocksdb_writebatch_wi_t* handle,
                             rocksdb_t* database,
                             const rocksdb_readoptions_t* options,
                             rocksdb_column_family_handle_t* family,
                             std::string_view key, Room* room) {
  size_t size = 0;
  const std::unique_ptr<char, void (*)(void*)> found(
      database == nullptr
          ? c::WritebatchWiGetFromBatchCf(handle, nullptr, family, key, &size)
          : c::WritebatchWiGetFromBatchAndDbCf(handle, database, options,
                                               family, key, &size),
      c::Free);
  return found ? room->Give({found.get(), size}) : room->GiveNothing();
}

const Natives kIndexedBatchNatives(
    "WriteBatchWithIndex",
    {Native<NewIndexedBatch>("create"), Native<c::WritebatchWiDestroy>("free"),
     Native<AddToIndexedBatch>("append"), Native<LimitIndexedBatch>("limit"),
     Native<SizeOfIndexedBatch>("size"), Native<BytesOfIndexedBatch>("bytes"),
     Native<GetInIndexedBatch>("lookUp"),
     Native<c::WritebatchCount>("countRecords"),
     Native<c::WritebatchClear>("removeAll"),
     Native<c::WritebatchSetSavePoint>("save"),
     Native<c::WritebatchRollbackToSavePoint>("revert"),
     Native<c::WritebatchPopSavePoint>("pop"),
     Native<c::WritebatchWiCreateIteratorWithBaseCfReadopts>("putOver")});

// The family that an iterator shows. Java keeps its position, as a key.
struct IndexedFamily {
  uint32_t id = 0;
  std::shared_ptr<c::Refusal> refusal = std::make_shared<c::Refusal>();
  std::shared_ptr<const Comparator> comparator = BytewiseComparator();
};

// Without a family the order is that of `fallback`, which may be null, too.
IndexedFamily* NewIndexedFamily(rocksdb_column_family_handle_t* family,
                                rocksdb_options_t* fallback) {
  IndexedFamily made = {.id = family ? family->family->handle.id() : 0};
  if (const auto* options = family ? &family->family->options : fallback) {
    made.comparator = c::NewComparator(options->order, made.refusal);
  }
  return new IndexedFamily(made);
}

// Finds the nearest key in one direction: from the edge if `from` has no data.
// Returns the kind, key and value of each of its records, the oldest first.
Fields FindRecords(rocksdb_writebatch_wi_t* handle, IndexedFamily* family,
                   std::string_view from, bool forward, bool inclusive) {
  const auto& keys = handle->index->KeysOf(family->id, family->comparator);
  auto at = forward ? keys.begin() : keys.end();
  if (from.data() != nullptr) {
    at = forward == inclusive ? keys.lower_bound(from) : keys.upper_bound(from);
  }
  if (const char* const text = *family->refusal) throw c::Error(text);
  Fields fields;
  if (at == (forward ? keys.end() : keys.begin())) return fields;
  if (!forward) --at;
  for (size_t offset : at->second) {
    const c::Record record = handle->batch->Read(offset);
    AddFields(fields, static_cast<int>(record.kind), record.key, record.value);
  }
  return fields;
}

const Natives kBatchRecordNatives("WBWIRocksIterator",
                                  {Native<NewIndexedFamily>("create"),
                                   Native<Delete<IndexedFamily>>("free"),
                                   Native<FindRecords>("find")});

}  // namespace
}  // namespace lissom::java
