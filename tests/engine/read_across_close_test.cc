// A read is under way while its database is closed and the next owner opens it
// and removes the tables that the read needs. The read ends with the right
// answer or with kCancelled; a missing file is no damage then.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::read_across_close_test {
namespace {

constexpr char kPath[] = "/db";

// Calls `before_table` once, before it opens the next table for a read.
class PausingFileSystem final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    if (context.kind == IoContext::Kind::kTable && before_table) {
      std::exchange(before_table, nullptr)();
    }
    return ForwardingFileSystem::OpenForRead(path, context);
  }

  std::function<void()> before_table;
};

class ReadAcrossClose : public testing::Test {
 protected:
  ReadAcrossClose()
      : base_(std::make_shared<MemoryFileSystem>(
            MemoryFileSystem::Options{.record_operations = false})),
        files_(std::make_shared<PausingFileSystem>(base_)) {
    // One table, which no reader of db_ has opened yet.
    Write(*Open(base_), "old");
    db_ = Open(files_);
    tables_ = Tables();
    EXPECT_FALSE(tables_.empty());
    files_->before_table = [this] { ReplaceAllTables(); };
  }
  ~ReadAcrossClose() override {
    EXPECT_FALSE(files_->before_table) << "the read opened no table";
  }

  static std::unique_ptr<DB> Open(std::shared_ptr<FileSystem> files) {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::move(files);
    options.executor = std::make_shared<SimulatedExecutor>(1);
    options.info_log = std::make_shared<NullLogger>();
    auto db = DB::Open(options, kPath);
    EXPECT_OK(db);
    return *std::move(db);
  }

  static void Write(DB& db, std::string_view value) {
    for (const char* key : {"a", "b", "c"}) {
      EXPECT_OK(db.Put({}, key, value));
    }
    EXPECT_OK(db.CompactRange({}, std::nullopt, std::nullopt));
  }

  std::vector<std::string> Tables() const {
    std::vector<std::string> names = *base_->ListDirectory(kPath);
    std::erase_if(names, [](const std::string& name) {
      return name.find(".sst") == std::string::npos;
    });
    return names;
  }

  void ReplaceAllTables() {
    EXPECT_OK(db_->Close());
    const std::unique_ptr<DB> next = Open(base_);
    Write(*next, "new");
    EXPECT_OK(next->Close());
    const std::vector<std::string> now = Tables();
    for (const std::string& name : tables_) {
      EXPECT_EQ(std::count(now.begin(), now.end(), name), 0) << name;
    }
  }

  const std::shared_ptr<FileSystem> base_;
  const std::shared_ptr<PausingFileSystem> files_;
  std::unique_ptr<DB> db_;
  std::vector<std::string> tables_;
};

TEST_F(ReadAcrossClose, GetIsCancelled) {
  std::string value;
  const absl::Status status = db_->Get({}, "b", &value);
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
}

TEST_F(ReadAcrossClose, GetOfAPinnedValueIsCancelled) {
  PinnedValue value;
  const absl::Status status = db_->Get({}, "b", &value);
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
}

TEST_F(ReadAcrossClose, MultiGetIsCancelled) {
  const std::string_view keys[] = {"a", "b"};
  PinnedValue values[2];
  absl::Status statuses[2];
  db_->MultiGet({}, keys, values, statuses);
  for (const absl::Status& status : statuses) {
    EXPECT_TRUE(absl::IsCancelled(status)) << status;
  }
}

TEST_F(ReadAcrossClose, ASeekIsCancelled) {
  const auto it = db_->NewIterator();
  it->Seek("b");
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(absl::IsCancelled(it->status())) << it->status();
}

TEST_F(ReadAcrossClose, ApproximateSizesIsCancelled) {
  const KeyRange ranges[] = {{"aa", "bb"}};
  const auto sizes = db_->ApproximateSizes(ranges);
  EXPECT_TRUE(absl::IsCancelled(sizes.status())) << sizes.status();
}

TEST_F(ReadAcrossClose, VerifyChecksumsIsCancelled) {
  const absl::Status status = db_->VerifyChecksums();
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
}

}  // namespace
}  // namespace lissom::read_across_close_test
