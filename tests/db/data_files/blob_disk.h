// Blob files in memory, without a database, for the tests of the classes that
// write and read them.
#ifndef LISSOM_TESTS_DB_DATA_FILES_BLOB_DISK_H_
#define LISSOM_TESTS_DB_DATA_FILES_BLOB_DISK_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/data_files/blob_writer.h"
#include "db/data_files/table_file.h"
#include "db/filename.h"
#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "lissom/status.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "table/format/blob_reference.h"
#include "tests/support/expect_ok.h"
#include "util/memory/block_cache.h"

namespace lissom::blob_disk {

struct WrittenBlobs {
  std::string path;
  BlobFileInfo info = {};
  std::vector<BlobReference> references = {};  // One for each value.

  // That of a table which refers to all values.
  BlobUse use() const { return {info, info.size - kBlobHeaderBytes}; }
};

inline std::string Encoded(const BlobReference& reference) {
  std::string bytes;
  reference.AppendTo(&bytes);
  return bytes;
}

inline TableMetadata TableWith(std::vector<BlobUse> uses) {
  TableMetadata table;
  table.blob_bytes = BlobBytesOf(uses);
  table.blob_files = std::move(uses);
  return table;
}

inline ErrorDetail DetailIn(const absl::Status& status) {
  return DetailOf(status).value_or(ErrorDetail{});
}

class BlobDiskTest : public ::testing::Test {
 protected:
  BlobDiskTest() { EXPECT_OK(disk_->CreateDirectory("/db")); }

  // Replaces the file, if there is one. Each file gets a new id.
  std::unique_ptr<BlobWriter> NewWriter(
      uint64_t number, const Compression& compression = Compression::None()) {
    const std::string path = BlobFileName("/db", number);
    disk_->RemoveFile(path, {}).IgnoreError();  // Usually there is none.
    return std::make_unique<BlobWriter>(faulty_->Create(path, {}).value(),
                                        number, FileId{1, ++last_id_},
                                        compression, IoContext());
  }

  WrittenBlobs Write(uint64_t number, const std::vector<std::string>& values,
                     const Compression& compression = Compression::None()) {
    WrittenBlobs written = {.path = BlobFileName("/db", number)};
    const std::unique_ptr<BlobWriter> writer = NewWriter(number, compression);
    for (const std::string& value : values) {
      written.references.push_back(writer->Add(value).value());
    }
    EXPECT_OK(writer->Finish());
    written.info = writer->info();
    return written;
  }

  // Flips a bit in the first stored byte of the value.
  void Damage(const BlobReference& reference) {
    EXPECT_OK(disk_->FlipBit(BlobFileName("/db", reference.file),
                             8 * (reference.offset + kBlobSizesBytes)));
  }

  std::shared_ptr<const TableSource> NewSource(
      const OpenTableLimits& limits = {}) const {
    return std::make_shared<const TableSource>(
        TableSource{.file_system = faulty_,
                    .directory = "/db",
                    .order = KeyOrder(BytewiseComparator()),
                    .cache = std::make_shared<BlockCache>(1 << 20),
                    .open_tables = std::make_shared<OpenTables>(limits)});
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> faulty_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  const std::shared_ptr<const TableSource> source_ = NewSource();

 private:
  uint64_t last_id_ = 0;
};

}  // namespace lissom::blob_disk

#endif  // LISSOM_TESTS_DB_DATA_FILES_BLOB_DISK_H_
