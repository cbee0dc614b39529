// Scans that wait for the disk bring the values of automatic blob files back
// into tables sooner than scans whose reads the kernel's cache answers.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/read/lost_time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "table/format/blob_reference.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"

namespace lissom::automatic_blob::scan_test {
namespace {

// Reports the offset of each read of the file with this name.
class WatchedReads final : public ForwardingFileSystem {
 public:
  WatchedReads(std::shared_ptr<FileSystem> files, std::string name)
      : ForwardingFileSystem(std::move(files)), name_(std::move(name)) {}

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    auto file = base().OpenForRead(path, context);
    if (!file.ok() || !path.ends_with(name_)) return file;
    return std::make_unique<File>(*std::move(file), *this);
  }

  std::function<void(uint64_t offset)> on_read;  // May be null.

 private:
  class File final : public RandomAccessFile {
   public:
    File(std::unique_ptr<RandomAccessFile> file, const WatchedReads& owner)
        : file_(std::move(file)), owner_(owner) {}

    absl::StatusOr<std::string_view> Read(
        uint64_t offset, size_t size, char* scratch,
        const IoContext& context) const override {
      if (owner_.on_read != nullptr) owner_.on_read(offset);
      return file_->Read(offset, size, scratch, context);
    }
    absl::StatusOr<uint64_t> Size() const override { return file_->Size(); }

   private:
    const std::unique_ptr<RandomAccessFile> file_;
    const WatchedReads& owner_;
  };

  const std::string name_;
};

class AutomaticBlobScanTest : public AutomaticBlobTest {
 protected:
  // Begins with one adopted file of about 5 MB. The sizes of its values vary,
  // because their offsets decide which reads are samples.
  void Load() {
    options_.write_buffer_size = 16 * kMiB;
    options_.disable_auto_compactions = false;
    Create();
    for (int i = 0; i < 1200; ++i) Put(i, 1, 4000 + random_.Uniform(1000));
    ASSERT_EQ(Flush(), kAdopted);
    const std::string name = *BlobFilesOf(*db_).begin();
    blob_file_ = std::stoull(name);
    options_.file_system = watched_ =
        std::make_shared<WatchedReads>(faults_, name);
    Reopen();
  }

  // Scans until the values have returned, while each read of a value takes
  // `read_time`. Returns how many of these reads were samples.
  uint64_t SamplesUntilValuesReturn(absl::Duration read_time) {
    uint64_t samples = 0;
    const auto on_read = [&](uint64_t offset) {
      clock_->Advance(read_time);
      if (IsBlobStepSample({.file = blob_file_, .offset = offset})) ++samples;
    };
    for (int scan = 0; scan < 100; ++scan) {
      const std::unique_ptr<Iterator> it =
          db_->NewIterator({.fill_cache = false});
      // The read of a seek is never a sample.
      for (it->SeekToFirst(); it->Valid();) {
        const uint64_t before = samples;
        watched_->on_read = on_read;
        it->Next();
        watched_->on_read = nullptr;
        if (samples == before) continue;
        while (executor_->RunOne()) {
        }
        EXPECT_OK(db_->WaitForIdle());
        if (AutomaticFiles() == 0) return samples;
      }
      EXPECT_OK(it->status());
    }
    ADD_FAILURE() << "the values have not returned";
    return samples;
  }

  uint64_t blob_file_ = 0;
  std::shared_ptr<WatchedReads> watched_;
};

TEST_F(AutomaticBlobScanTest, AReadOf20To200MicrosecondsIsChargedAsAWait) {
  const struct {
    int64_t read_micros;
    uint64_t charged_micros;
  } cases[] = {{19, 0}, {20, 20}, {100, 100}, {5000, 200}};
  for (const auto& each : cases) {
    SCOPED_TRACE(each.read_micros);
    ASSERT_NO_FATAL_FAILURE(Load());
    // In units of 25 ns, moving 8 bytes takes 1. A sample stands for 64 steps,
    // each of which loses one microsecond in addition to its wait.
    const uint64_t moving = db_->GetMetrics().automatic_blob_file_bytes / 8;
    const uint64_t sample = (1 + each.charged_micros) * 40 * 64;
    // A sample finds that those before it have lost as much as moving takes.
    EXPECT_EQ(SamplesUntilValuesReturn(absl::Microseconds(each.read_micros)),
              (moving + sample - 1) / sample + 1);
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
}

}  // namespace
}  // namespace lissom::automatic_blob::scan_test
