// A database works in the directory that it has opened: whatever becomes of the
// path, it touches no file of anybody else. On the machine's files, once as
// they are, and once through a file system that knows paths only, as one that a
// user wrote for the first release does.
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::directory_test {
namespace {

namespace fs = std::filesystem;

class DirectoryTest : public ::testing::TestWithParam<bool> {
 protected:
  DirectoryTest() {
    std::string name = ::testing::TempDir() + "/lissom_directory_XXXXXX";
    root_ = ::mkdtemp(name.data());
    if (OnlyPaths()) {
      options_.file_system =
          std::make_shared<ForwardingFileSystem>(FileSystem::Posix());
    }
    options_.create_if_missing = true;
  }
  ~DirectoryTest() override {
    fs::current_path(working_directory_);
    fs::remove_all(root_);
  }

  static bool OnlyPaths() { return GetParam(); }

  std::unique_ptr<DB> Open(const std::string& path) {
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options_, path);
    EXPECT_OK(db);
    return db.ok() ? *std::move(db) : nullptr;
  }

  // Three tables of the same keys, so that there is something to compact.
  static absl::Status Fill(DB& db, const std::string& value) {
    absl::Status status;
    for (int table = 0; table < 3; ++table) {
      for (int key = 0; key < 10; ++key) {
        status.Update(db.Put({}, absl::StrCat(key), value));
      }
      status.Update(db.Flush());
    }
    status.Update(db.CompactRange({}, std::nullopt, std::nullopt));
    return status;
  }

  // Name and size of every file, but for those that each opener makes anew.
  static std::map<std::string, uint64_t> Files(const std::string& path) {
    std::map<std::string, uint64_t> files;
    for (const auto& entry : fs::directory_iterator(path)) {
      files[entry.path().filename()] = entry.file_size();
    }
    return files;
  }

  // A closed database in `path`, filled with `value`.
  void Make(const std::string& path, const std::string& value) {
    const std::unique_ptr<DB> db = Open(path);
    ASSERT_OK(Fill(*db, value));
    ASSERT_OK(db->Close());
  }
  void ExpectValue(const std::string& path, const std::string& value) {
    const std::unique_ptr<DB> db = Open(path);
    ASSERT_NE(db, nullptr);
    for (int key = 0; key < 10; ++key) {
      EXPECT_EQ(db->Get(absl::StrCat(key)).value_or("none"), value);
    }
  }

  const std::string working_directory_ = fs::current_path();
  std::string root_;
  Options options_;
};

INSTANTIATE_TEST_SUITE_P(Files, DirectoryTest, ::testing::Bool(),
                         [](const auto& test) {
                           return test.param ? "OnlyPaths" : "Machine";
                         });

TEST_P(DirectoryTest, ABackupInItsPlaceIsLeftAlone) {
  const std::string path = root_ + "/db";
  Make(path, "saved");
  fs::copy(path, root_ + "/backup", fs::copy_options::recursive);
  std::unique_ptr<DB> old = Open(path);
  fs::rename(path, root_ + "/away");
  fs::rename(root_ + "/backup", path);
  const auto before = Files(path);

  const absl::Status filled = Fill(*old, "later");
  const absl::Status closed = old->Close();
  old.reset();
  EXPECT_EQ(Files(path), before);
  ExpectValue(path, "saved");
  if (OnlyPaths()) {
    EXPECT_EQ(filled.code(), absl::StatusCode::kFailedPrecondition) << filled;
    EXPECT_EQ(closed.code(), absl::StatusCode::kFailedPrecondition);
  } else {
    EXPECT_OK(filled);
    EXPECT_OK(closed);
    ExpectValue(root_ + "/away", "later");
  }
}

TEST_P(DirectoryTest, FilesPutIntoTheDirectoryAreLeftAlone) {
  const std::string path = root_ + "/db";
  Make(path, "saved");
  fs::copy(path, root_ + "/backup", fs::copy_options::recursive);
  std::unique_ptr<DB> old = Open(path);
  ASSERT_OK(old->Put({}, "0", "before"));
  for (const auto& entry : fs::directory_iterator(path)) fs::remove(entry);
  for (const auto& entry : fs::directory_iterator(root_ + "/backup")) {
    fs::rename(entry, path / entry.path().filename());
  }
  const auto before = Files(path);

  const absl::Status filled = Fill(*old, "later");
  EXPECT_EQ(filled.code(), absl::StatusCode::kFailedPrecondition) << filled;
  EXPECT_EQ(old->Put({}, "0", "refused").code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(old->Resume().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(old->Get("0").value_or("none"), "later");  // Reads go on.
  EXPECT_EQ(old->Close().code(), absl::StatusCode::kFailedPrecondition);
  old.reset();
  EXPECT_EQ(Files(path), before);
  ExpectValue(path, "saved");
}

TEST_P(DirectoryTest, ARefusedCompactionEndsWrites) {
  const std::string path = root_ + "/db";
  const std::unique_ptr<DB> db = Open(path);
  for (int table = 0; table < 2; ++table) {
    ASSERT_OK(db->Put({}, "0", "before"));
    ASSERT_OK(db->Flush());
  }
  fs::remove(path + "/LOCK");
  EXPECT_EQ(db->CompactRange({}, std::nullopt, std::nullopt).code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(db->Put({}, "0", "refused").code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(db->Get("0").value_or("none"), "before");
}

TEST_P(DirectoryTest, ADirectoryThatWasMadeAnewIsLeftAlone) {
  const std::string path = root_ + "/db";
  std::unique_ptr<DB> old = Open(path);
  ASSERT_OK(old->Put({}, "0", "lost"));
  fs::remove_all(path);
  Make(path, "new");
  const auto before = Files(path);
  const absl::Status filled = Fill(*old, "later");
  EXPECT_EQ(filled.code(), absl::StatusCode::kFailedPrecondition) << filled;
  old.reset();
  EXPECT_EQ(Files(path), before);
  ExpectValue(path, "new");
}

TEST_P(DirectoryTest, NoWriteIsSyncedToFilesThatAreGone) {
  const std::string path = root_ + "/db";
  const std::unique_ptr<DB> db = Open(path);
  ASSERT_OK(db->Put({.sync = true}, "0", "kept"));
  fs::remove_all(path);
  EXPECT_EQ(db->Put({.sync = true}, "0", "lost").code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(db->SyncWal().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_P(DirectoryTest, FilesCopiedOverItsOwnAreLeftAlone) {
  const std::string path = root_ + "/db";
  Make(path, "saved");
  fs::copy(path, root_ + "/backup", fs::copy_options::recursive);
  const std::unique_ptr<DB> db = Open(path);
  fs::copy(root_ + "/backup", path,
           fs::copy_options::recursive | fs::copy_options::overwrite_existing);
  EXPECT_EQ(db->Put({.sync = true}, "0", "lost").code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(db->Close().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_P(DirectoryTest, ATouchOfTheLockEndsNoWrites) {
  const std::unique_ptr<DB> db = Open(root_ + "/db");
  ASSERT_EQ(::utimes((root_ + "/db/LOCK").c_str(), nullptr), 0);
  EXPECT_OK(db->Put({.sync = true}, "0", "kept"));
  EXPECT_OK(db->Close());
}

TEST_P(DirectoryTest, CloseSaysThatTheFilesAreGone) {
  const std::unique_ptr<DB> db = Open(root_ + "/db");
  ASSERT_OK(db->Put({}, "0", "lost"));
  fs::remove_all(root_ + "/db");
  EXPECT_EQ(db->Close().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_P(DirectoryTest, AnotherDatabaseOfItsNameIsLeftAlone) {
  fs::create_directory(root_ + "/home");
  fs::create_directory(root_ + "/other");
  fs::current_path(root_ + "/other");
  Make("db", "twin");
  const auto twin = Files(root_ + "/other/db");
  fs::current_path(root_ + "/home");
  std::unique_ptr<DB> db = Open("db");
  fs::current_path(root_ + "/other");
  const absl::Status filled = Fill(*db, "mine");
  const absl::Status closed = db->Close();
  db.reset();
  EXPECT_EQ(Files(root_ + "/other/db"), twin);
  if (OnlyPaths()) {
    EXPECT_EQ(filled.code(), absl::StatusCode::kFailedPrecondition) << filled;
    EXPECT_EQ(closed.code(), absl::StatusCode::kFailedPrecondition);
  } else {
    EXPECT_OK(filled);
    EXPECT_OK(closed);
    ExpectValue(root_ + "/home/db", "mine");
  }
  ExpectValue(root_ + "/other/db", "twin");
}

TEST_P(DirectoryTest, DestroyRemovesNothingThatTakesItsPlace) {
  if (OnlyPaths()) GTEST_SKIP() << "a path may change after it was checked";
  const std::string path = root_ + "/db";
  Make(path, "old");
  fs::copy(path, root_ + "/backup", fs::copy_options::recursive);
  const auto before = Files(root_ + "/backup");
  auto hooked = std::make_shared<FaultInjectionFileSystem>(FileSystem::Posix());
  hooked->Arm({.op = FileOp::kRemove,
               .skip = 1,
               .effect = Fault::Effect::kShortRead,  // The call goes well.
               .on_hit = [&](const std::string&) {
                 fs::rename(path, root_ + "/away");
                 fs::rename(root_ + "/backup", path);
               }});
  options_.file_system = hooked;
  // The directory that it has emptied has another path now.
  EXPECT_EQ(DB::Destroy(options_, path).code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Files(path), before);
  EXPECT_TRUE(fs::is_empty(root_ + "/away"));
}

TEST_P(DirectoryTest, DestroyEmptiesADirectoryThatHasToStay) {
  const std::string path = root_ + "/db";
  ASSERT_NE(Open(path), nullptr);
  fs::create_directory_symlink(path, root_ + "/link");
  EXPECT_OK(DB::Destroy(options_, root_ + "/link"));
  EXPECT_TRUE(fs::is_empty(path));
  auto faulty = std::make_shared<FaultInjectionFileSystem>(FileSystem::Posix());
  options_.file_system = faulty;
  for (const int error : {EACCES, EBUSY, EIO}) {
    faulty->Arm({.op = FileOp::kRemoveDirectory, .error_number = error});
    EXPECT_EQ(DB::Destroy(options_, path).ok(), error != EIO) << error;
  }
}

TEST_P(DirectoryTest, ACheckpointThatFailsRemovesNothingThatTakesItsPlace) {
  const std::string path = root_ + "/copy";
  const auto hooked = std::make_shared<FaultInjectionFileSystem>(
      OnlyPaths() ? options_.file_system : FileSystem::Posix());
  options_.file_system = hooked;
  const std::unique_ptr<DB> db = Open(root_ + "/db");
  ASSERT_OK(Fill(*db, "saved"));
  ASSERT_OK(db->CreateCheckpoint({}, root_ + "/other"));
  const auto before = Files(root_ + "/other");
  hooked->Arm({.op = FileOp::kLink,
               .effect = Fault::Effect::kShortRead,  // The call goes well.
               .on_hit = [&](const std::string&) {
                 fs::remove_all(path);
                 fs::rename(root_ + "/other", path);
               }});
  EXPECT_EQ(db->CreateCheckpoint({}, path).status().code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(Files(path), before);
  ExpectValue(path, "saved");
}

TEST(DirectoryFaults, AreThoseOfTheFileSystemThatOpenedIt) {
  std::string root = ::testing::TempDir() + "/lissom_directory_XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  auto faulty = std::make_shared<FaultInjectionFileSystem>(FileSystem::Posix());
  Options options;
  options.create_if_missing = true;
  options.file_system = faulty;
  const uint64_t fault =
      faulty->Arm({.op = FileOp::kOpen, .kind = IoContext::Kind::kDirectory});
  EXPECT_EQ(DB::Open(options, root + "/db").status().code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(faulty->hits(fault), 1u);
  std::unique_ptr<DB> db = *DB::Open(options, root + "/db");
  fs::rename(root + "/db", root + "/moved");
  faulty->ResetCounters();
  ASSERT_OK(db->Put({.sync = true}, "k", "v"));
  ASSERT_OK(db->Flush());
  EXPECT_GT(faulty->count(FileOp::kCreate, IoContext::Kind::kTable), 0u);
  db.reset();
  fs::remove_all(root);
}

// In a directory below one that it may pass, but not read or change.
TEST(DirectoryAbove, NeedNotBeReadable) {
  if (::getuid() != 0) GTEST_SKIP() << "needs root, to become another user";
  std::string root = ::testing::TempDir() + "/lissom_directory_XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  constexpr uid_t kNobody = 65534;
  const std::string path = root + "/service";
  ASSERT_EQ(::mkdir(path.c_str(), 0700), 0);
  ASSERT_EQ(::chown(path.c_str(), kNobody, kNobody), 0);
  ASSERT_EQ(::chmod(root.c_str(), 0711), 0);
  ASSERT_EQ(::seteuid(kNobody), 0);
  Options options;
  options.create_if_missing = true;
  const absl::Status opened = DB::Open(options, path).status();
  const absl::Status destroyed = DB::Destroy(options, path);
  ASSERT_EQ(::seteuid(0), 0);
  EXPECT_OK(opened);
  EXPECT_OK(destroyed);
  EXPECT_TRUE(fs::is_empty(path));
  fs::remove_all(root);
}

}  // namespace
}  // namespace lissom::directory_test
