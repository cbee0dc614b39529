// Power cuts and failures while a log is created. Which logs a database creates
// is tested in log_set_test.
#include "db/files/new_log.h"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/wal/log_reader.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/version/version_set_testing.h"
#include "tests/support/expect_ok.h"

namespace lissom::new_log_test {
namespace {

constexpr SequenceNumber kLastSequence = 41;
constexpr size_t kBufferBytes = size_t{64} << 10;

class NewLogTest : public ::testing::Test {
 protected:
  const std::shared_ptr<MemoryFileSystem> disk_ = NewFileSystem();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  const TableSource source_ = *DepsOn(files_).source;
  const std::unique_ptr<VersionSet> versions_ = CreateNew(files_);
};

// Checks that all logs that the manifest names can be read, and returns how
// many there are.
size_t CountLogs(FileSystem& disk) {
  const auto manifest = ReadManifest(disk, kDirectory);
  EXPECT_OK(manifest);
  if (!manifest.ok()) return 0;
  for (const VersionEdit::LogCreated& named : manifest->logs) {
    const auto log =
        LogReader::Open(disk, WalFileName(kDirectory, named.number),
                        LogKind::kWal, named.number);
    EXPECT_OK(log);
    if (!log.ok()) continue;
    EXPECT_EQ((*log)->header().id, named.id);
    EXPECT_EQ((*log)->header().base_sequence, kLastSequence);
  }
  return manifest->logs.size();
}

TEST_F(NewLogTest, IsThereAfterAPowerCutIfTheManifestNamesIt) {
  const size_t before = disk_->operation_count();
  const auto log = CreateLog(source_, *versions_, kLastSequence, kBufferBytes);
  ASSERT_OK(log);
  ASSERT_OK(RegisterLog(*versions_, **log, kLastSequence));
  CrashReplayer replayer(*disk_);
  for (size_t n = before; n <= disk_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy : Policies(n)) {
      SCOPED_TRACE(absl::StrCat("after operation ", n, ", ", ToString(policy)));
      const size_t logs = CountLogs(*replayer.Image(policy));
      if (n == disk_->operation_count()) {
        EXPECT_EQ(logs, 1u);
      }
    }
  }
}

// Repeated attempts must not fill the disk.
TEST_F(NewLogTest, LeavesNoFileIfItCannotBeMadeDurable) {
  const std::vector<std::string> before = disk_->Files();
  for (const FileOp op : {FileOp::kCreate, FileOp::kAppend, FileOp::kSync,
                          FileOp::kSyncDirectory}) {
    SCOPED_TRACE(ToString(op));
    const uint64_t fault = files_->Arm({.op = op});
    EXPECT_EQ(CreateLog(source_, *versions_, kLastSequence, kBufferBytes)
                  .status()
                  .code(),
              absl::StatusCode::kInternal);
    EXPECT_EQ(files_->hits(fault), 1u);
    EXPECT_EQ(disk_->Files(), before);
  }
  EXPECT_OK(CreateLog(source_, *versions_, kLastSequence, kBufferBytes));
}

TEST_F(NewLogTest, StaysIfTheManifestMayNameIt) {
  files_->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kManifest});
  const auto log = CreateLog(source_, *versions_, kLastSequence, kBufferBytes);
  ASSERT_OK(log);
  EXPECT_EQ(RegisterLog(*versions_, **log, kLastSequence).code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(CountLogs(*disk_), 1u);
}

}  // namespace
}  // namespace lissom::new_log_test
