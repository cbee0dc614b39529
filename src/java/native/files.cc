// The natives for checkpoints, tables to ingest, and the feed.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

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

struct JavaTableWriter : rocksdb_sstfilewriter_t {
  std::string path_without_keys = {};  // Of the open file, until it gets one.
};

JavaTableWriter* NewTableWriter(const rocksdb_options_t* options) {
  return new JavaTableWriter{{*options}};
}

// The engine removes an unfinished file. But one without keys cannot be
// finished, and programs such as SOFAJRaft expect that it stays, empty.
void EndTable(JavaTableWriter& writer) {
  FileSystem& files = *writer.options.files;
  const std::string path = std::exchange(writer.path_without_keys, {});
  const bool stays = !path.empty() && files.GetFileInfo(path).ok();
  writer.file.reset();
  // A close reports no error. The program then finds no file.
  if (stays) files.Create(path, {}).IgnoreError();
}

void BeginTable(JavaTableWriter* writer, const char* path) {
  EndTable(*writer);
  c::SstfilewriterOpen(writer, path);
  writer->path_without_keys = path;
}

void FreeTableWriter(JavaTableWriter* writer) {
  const std::unique_ptr<JavaTableWriter> owned(writer);
  EndTable(*owned);
}

// A value without data makes it a deletion.
void AddToTable(JavaTableWriter* writer, std::string_view key,
                std::string_view value) {
  writer->path_without_keys.clear();
  writer->options.order.TryKey(key);
  if (value.data() == nullptr) return c::SstfilewriterDelete(writer, key);
  c::SstfilewriterPut(writer, key, value);
}

uint64_t SizeOfTable(rocksdb_sstfilewriter_t* writer) {
  uint64_t size = 0;
  c::SstfilewriterFileSize(writer, &size);
  return size;
}

const Natives kTableNatives(
    "SstFileWriter",
    {Native<NewTableWriter>("create"), Native<FreeTableWriter>("free"),
     Native<BeginTable>("begin"), Native<AddToTable>("append"),
     Native<c::SstfilewriterFinish>("complete"), Native<SizeOfTable>("size")});

jbyteArray BatchOfFeed(rocksdb_wal_iterator_t* feed) {
  return feed->batch.has_value() ? NewByteArray(feed->batch->bytes()) : nullptr;
}

const Natives kFeedNatives("WalIterator",
                           {Native<c::GetUpdatesSince>("create"),
                            Native<Delete<rocksdb_wal_iterator_t>>("free"),
                            Native<c::WalIterNext>("advance"),
                            Native<BatchOfFeed>("read")});

}  // namespace
}  // namespace lissom::java
