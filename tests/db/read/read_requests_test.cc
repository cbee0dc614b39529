// What reads of a database request from its files before they need it.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "table/blob_reference.h"
#include "tests/db/read/expiry_world.h"
#include "tests/support/open_db.h"
#include "util/forwarding_file_system.h"
#include "util/status_macros.h"

namespace lissom::read_requests_test {
namespace {

struct Counts {
  struct Range {
    const void* file;
    uint64_t begin;
    uint64_t end;
  };
  std::vector<Range> requests;
  uint64_t requested_bytes = 0;
  size_t waits = 0;  // Reads of bytes that were not requested.
};

class CountedFile final : public ForwardingRandomAccessFile {
 public:
  CountedFile(std::unique_ptr<RandomAccessFile> base, Counts& counts)
      : ForwardingRandomAccessFile(std::move(base)), counts_(counts) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    bool requested = false;
    for (const Counts::Range& range : counts_.requests) {
      requested |= range.file == this && range.begin <= offset &&
                   offset + size <= range.end;
    }
    if (!requested) ++counts_.waits;
    return base().Read(offset, size, scratch, context);
  }
  void ReadBatch(std::span<ReadRequest> requests,
                 const IoContext& context) const override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): only that one calls Read.
    RandomAccessFile::ReadBatch(requests, context);
  }
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext&) const override {
    counts_.requests.push_back({this, offset, offset + size});
    counts_.requested_bytes += size;
  }

 private:
  Counts& counts_;
};

struct CountedFiles final : ForwardingFileSystem {
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                            ForwardingFileSystem::OpenForRead(path, context));
    return std::make_unique<CountedFile>(
        std::move(file), path.ends_with(".blob") ? blobs : tables);
  }

  Counts blobs;
  Counts tables;
};

class ReadRequests : public ExpiryWorld {
 protected:
  static constexpr size_t kSize = 300;
  static constexpr uint64_t kRecord = kSize + kBlobFramingBytes;

  // The keys go to `files` tables and blob files in turn, which are open then.
  void Fill(int keys, int files, size_t size = kSize) {
    options_.min_blob_size = kSize;
    options_.block_cache_size = 0;
    options_.write_buffer_size = 16 << 20;
    options_.level0_file_num_compaction_trigger = 10;
    options_.file_system = counted_;
    db_ = OpenDb(options_);
    for (int file = 0; file < files; ++file) {
      for (int i = file; i < keys; i += files)
        Put(Key(i), std::string(size, 'v'));
      Flush();
      EXPECT_EQ(Get(Key(file)).size(), size);
    }
    blobs_ = {};
  }

  const std::shared_ptr<CountedFiles> counted_ =
      std::make_shared<CountedFiles>(std::make_shared<MemoryFileSystem>());
  Counts& blobs_ = counted_->blobs;
};

TEST_F(ReadRequests, AMultiGetRequestsTheValuesOfAllOtherFiles) {
  Fill(12, 3);
  std::vector<std::string> texts(6);
  for (int i = 0; i < 6; ++i) texts[i] = Key(i);
  const std::vector<std::string_view> keys(texts.begin(), texts.end());
  std::vector<PinnedValue> values(keys.size());
  std::vector<absl::Status> statuses(keys.size());
  db_->MultiGet({}, keys, values, statuses);
  for (const absl::Status& status : statuses) Ok(status);
  EXPECT_EQ(blobs_.requested_bytes, 4 * kRecord);
  EXPECT_EQ(blobs_.waits, 2u);  // The batch of the first file.
}

}  // namespace
}  // namespace lissom::read_requests_test
