// The natives for checkpoints, tables to ingest, and the feed.
#include <cstdint>
#include <string_view>

#include "src/java/native/arguments.h"
#include "src/rocksdb/handles.h"

namespace lissom::java {
namespace {

void WriteCheckpoint(rocksdb_t* database, const char* path) {
  database->CheckComparators();
  rocksdb_checkpoint_t checkpoint = {database};
  c::CheckpointCreate(&checkpoint, path, 0);
  database->CheckComparators();
}

const Natives kCheckpointNatives("Checkpoint",
                                 {Native<WriteCheckpoint>("write")});

// A value without data makes it a deletion.
void AddToTable(rocksdb_sstfilewriter_t* writer, std::string_view key,
                std::string_view value) {
  writer->options.order.TryKey(key);
  if (value.data() == nullptr) return c::SstfilewriterDelete(writer, key);
  c::SstfilewriterPut(writer, key, value);
}

uint64_t SizeOfTable(rocksdb_sstfilewriter_t* writer) {
  uint64_t size = 0;
  c::SstfilewriterFileSize(writer, &size);
  return size;
}

const Natives kTableNatives("SstFileWriter",
                            {Native<c::SstfilewriterCreate>("create"),
                             Native<Delete<rocksdb_sstfilewriter_t>>("free"),
                             Native<c::SstfilewriterOpen>("begin"),
                             Native<AddToTable>("append"),
                             Native<c::SstfilewriterFinish>("complete"),
                             Native<SizeOfTable>("size")});

jbyteArray BatchOfFeed(rocksdb_wal_iterator_t* feed) {
  return feed->batch.has_value() ? NewByteArray(feed->batch->bytes()) : nullptr;
}

const Natives kFeedNatives("TransactionLogIterator",
                           {Native<c::GetUpdatesSince>("create"),
                            Native<Delete<rocksdb_wal_iterator_t>>("free"),
                            Native<c::WalIterNext>("advance"),
                            Native<BatchOfFeed>("read")});

}  // namespace
}  // namespace lissom::java
