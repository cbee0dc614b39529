// WALs on the machine's files, with and without Options::map_wal.
#include <fcntl.h>
#include <sys/resource.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/update_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/support/in_child.h"
#include "tests/support/temporary_directory.h"
#include "util/os/posix_descriptor.h"
#include "util/os/posix_window.h"

namespace lissom::mapped_log_test {
namespace {

constexpr IoContext kWal{.kind = IoContext::Kind::kWal};
constexpr int kWrites = 1500;         // They fill several windows.
constexpr uint64_t kSpace = 4 << 20;  // It is enough for them.

std::string Contents(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(bytes).str();
}

// Mostly small, of every length; a few are too large for the mapping.
std::string Value(int i) {
  std::string value = absl::StrCat(i);
  value.resize(i % 700 == 200 ? 70'000 : 1 + i % 300 * 7,
               static_cast<char>(i | 1));
  return value;
}

// Returns how many writes were acknowledged before the first failure.
int Fill(DB& db) {
  int i = 0;
  while (i < kWrites && db.Put({}, absl::StrCat(i), Value(i)).ok()) ++i;
  return i;
}

// Returns how many of those writes are there, from the first one on.
int Found(DB& db) {
  int i = 0;
  while (db.Get(absl::StrCat(i)).value_or("missing") == Value(i)) ++i;
  return i;
}

class MappedLog : public testing::Test {
 protected:
  void SetUp() override {
    const Descriptor directory(::open(directory_.path().c_str(), O_RDONLY));
    if (!FileWindow::IsSafeFor(directory.get())) {
      GTEST_SKIP() << "files in " << directory_.path() << " are not mapped";
    }
    options_.create_if_missing = true;
    options_.memory_budget = 64 << 20;
    options_.map_wal = true;
  }

  std::string Path(const char* name) const {
    return absl::StrCat(directory_.path(), "/", name);
  }
  bool IsMapped() const {
    return Contents("/proc/self/maps").find(name_) != std::string::npos;
  }
  std::unique_ptr<DB> Open(const char* name) {
    return DB::Open(options_, Path(name)).value();
  }
  void CreateFile() {
    file_ = FileSystem::Posix()->Create(Path("f"), kWal).value();
    file_->AllowMapping();
  }
  void Append(int first, int end) {
    for (int i = first; i < end; ++i) {
      const std::string value = Value(i);
      const std::string_view piece = value;
      ASSERT_OK(file_->Append({&piece, 1}, kWal));
      appended_ += value;
    }
  }

  const std::string name_ = "lissom_mapped_log";
  const TemporaryDirectory directory_{name_};
  Options options_;
  std::unique_ptr<WritableFile> file_;
  std::string appended_;
};

TEST_F(MappedLog, OnlyReservedSpaceIsMapped) {
  CreateFile();
  Append(0, 100);
  EXPECT_FALSE(IsMapped());
  ASSERT_OK(file_->Allocate(1'000'001, kWal));
  Append(100, 800);
  EXPECT_TRUE(IsMapped());
  EXPECT_TRUE(Contents(Path("f")) ==
              appended_ + std::string(1'000'001 - appended_.size(), '\0'));
  Append(800, kWrites);
  EXPECT_FALSE(IsMapped());
  EXPECT_TRUE(Contents(Path("f")) == appended_);
}

// Allocate does this when the disk is full. A store would then raise SIGBUS.
TEST_F(MappedLog, AppendsContinueAfterTheSpaceWasGivenBack) {
  CreateFile();
  ASSERT_OK(file_->Allocate(kSpace, kWal));
  Append(0, 800);
  ASSERT_TRUE(IsMapped());
  ASSERT_OK(file_->TrimToSize(kWal));
  Append(800, kWrites);
  EXPECT_TRUE(Contents(Path("f")) == appended_);
}

TEST_F(MappedLog, AFileThatIsSyncedOftenIsNotMapped) {
  CreateFile();
  ASSERT_OK(file_->Allocate(kSpace, kWal));
  for (int i = 0; i < 800; i += 20) {
    ASSERT_OK(file_->Sync(kWal));
    Append(i, i + 20);
    EXPECT_FALSE(IsMapped());
  }
  Append(800, kWrites);
  EXPECT_TRUE(IsMapped());
  ASSERT_OK(file_->Close());
  EXPECT_FALSE(IsMapped());
  EXPECT_TRUE(Contents(Path("f")).starts_with(appended_));
}

TEST_F(MappedLog, TheOptionMapsEvenAShortLog) {
  const std::unique_ptr<DB> db = Open("db");
  for (int log = 0; log < 2; ++log) {
    ASSERT_OK(db->Put({}, "a", "b"));
    EXPECT_TRUE(IsMapped());
    ASSERT_OK(db->Flush());
  }
  ASSERT_OK(db->Close());
  EXPECT_FALSE(IsMapped());
}

// Programs such as rsync skip a file whose size and time have not changed.
TEST_F(MappedLog, ByDefaultEveryWriteChangesTheModificationTime) {
  options_.map_wal = Options().map_wal;
  const std::unique_ptr<DB> db = Open("db");
  std::filesystem::path log;
  for (const auto& file : std::filesystem::directory_iterator(Path("db"))) {
    if (file.path().extension() == ".log") log = file.path();
  }
  const auto long_ago =
      std::filesystem::last_write_time(log) - std::chrono::hours(1);
  for (int i = 0; i < 1000; ++i) {
    std::filesystem::last_write_time(log, long_ago);
    ASSERT_OK(db->Put({}, absl::StrCat(i), std::string(1000, 'v')));
    ASSERT_TRUE(std::filesystem::last_write_time(log) > long_ago) << i;
  }
  EXPECT_FALSE(IsMapped());
}

TEST_F(MappedLog, SmallWritesOfALongLogNeedFewCallsOfWrite) {
  const auto count_calls = [] {
    const std::string io = Contents("/proc/thread-self/io");
    const size_t at = io.find("syscw: ");
    return at == std::string::npos ? -1 : std::stoll(io.substr(at + 7));
  };
  if (count_calls() < 0) GTEST_SKIP() << "the kernel does not count calls";
  const std::unique_ptr<DB> db = Open("db");
  const auto put = [&](int count) {
    for (int i = 0; i < count; ++i) {
      ASSERT_OK(db->Put({}, absl::StrCat(i), std::string(100, 'v')));
    }
  };
  put(3000);
  const int64_t before = count_calls();
  put(10'000);
  EXPECT_LT(count_calls() - before, 30);
}

TEST_F(MappedLog, WritesContinueWhileAnotherThreadSyncs) {
  CreateFile();
  ASSERT_TRUE(file_->MayAppendDuringSync());
  ASSERT_OK(file_->Allocate(10 * kSpace, kWal));
  for (int round = 0; round < 10; ++round) {
    Append(0, 800);
    ASSERT_TRUE(IsMapped());
    std::thread syncer([&] { EXPECT_OK(file_->Sync(kWal)); });
    Append(800, kWrites);
    syncer.join();
  }
  ASSERT_OK(file_->TrimToSize(kWal));
  EXPECT_TRUE(Contents(Path("f")) == appended_);
}

TEST_F(MappedLog, WritesSurviveAKill) {
  const auto write_and_die = [&] {
    const std::unique_ptr<DB> db = Open("db");
    return Fill(*db) == kWrites && IsMapped() ? std::raise(SIGKILL) : 1;
  };
  ASSERT_EQ(InChild(write_and_die), -1);
  options_.map_wal = false;
  options_.wal_recovery_mode = WalRecoveryMode::kAbsolute;
  EXPECT_EQ(Found(*Open("db")), kWrites);
}

TEST_F(MappedLog, ALogThatCannotGrowFailsTheWriteAndLosesNothing) {
  const auto write_until_full = [&] {
    const std::unique_ptr<DB> db = Open("db");
    const rlimit limit = {.rlim_cur = 800'000, .rlim_max = 800'000};
    if (::setrlimit(RLIMIT_FSIZE, &limit) != 0) return 0;
    ::_exit(Fill(*db) / 10);  // Without closing the database.
  };
  const int acknowledged = 10 * InChild(write_until_full);
  EXPECT_GT(acknowledged, 300);
  EXPECT_LT(acknowledged, kWrites);
  EXPECT_GE(Found(*Open("db")), acknowledged);
}

TEST_F(MappedLog, ALimitOnFileSizesInsideTheWindowCausesNoSignal) {
  const auto write_until_full = [&] {
    CreateFile();
    if (!file_->Allocate(kSpace, kWal).ok()) return 1;
    Append(0, 800);
    const rlimit limit = {.rlim_cur = appended_.size() + 1,
                          .rlim_max = appended_.size() + 1};
    if (!IsMapped() || ::setrlimit(RLIMIT_FSIZE, &limit) != 0) return 2;
    const std::string_view piece = "a record";
    while (file_->Append({&piece, 1}, kWal).ok()) {
    }
    return 0;
  };
  EXPECT_EQ(InChild(write_until_full), 0);
}

TEST_F(MappedLog, FollowersFeedsCheckpointsAndBackupsHaveEveryWrite) {
  const std::unique_ptr<DB> db = Open("db");
  const auto follower = DB::OpenReadOnly(options_, Path("db")).value();
  const auto feed = db->GetUpdatesSince(1).value();
  ASSERT_EQ(Fill(*db), kWrites);
  ASSERT_OK(follower->CatchUp());
  EXPECT_EQ(Found(*follower), kWrites);
  int updates = 0;
  for (Update update; feed->Next(&update).value();) ++updates;
  EXPECT_EQ(updates, kWrites);

  ASSERT_OK(db->CreateCheckpoint({}, Path("checkpoint")));
  EXPECT_EQ(Found(*Open("checkpoint")), kWrites);
  const auto backups = BackupEngine::Open({}, Path("backups")).value();
  const uint64_t id = backups->CreateBackup(*db).value().id;
  ASSERT_OK(backups->RestoreBackup(id, Path("restored")));
  EXPECT_EQ(Found(*Open("restored")), kWrites);
}

}  // namespace
}  // namespace lissom::mapped_log_test
