#include "src/distributed/member/rejoin.h"

#include <unistd.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::rejoin_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class RejoinTest : public testing::Test {
 protected:
  RejoinTest() {
    options_.directory = "/data/db/";
    options_.address = "127.0.0.2:7";
    options_.rejoin = 2;
    options_.db.file_system = files_;
    options_.db.info_log = std::make_shared<NullLogger>();
    EXPECT_OK(files_->CreateDirectory("/data"));
    map_.servers[1].rack = "r2";
    map_.servers[1].weight = 300;
  }

  void Store(const cluster::StoredPlace& place) {
    Options db = options_.db;
    db.create_if_missing = true;
    const auto opened = DB::Open(db, options_.directory);
    ASSERT_OK(opened);
    ASSERT_OK(cluster::StorePlace(**opened, place));
  }
  // What server 2 of three has stored, or 3.
  void StoreServer(uint64_t server = 2) {
    Store({.directory = 10 + server,
           .map = std::make_shared<const cluster::Map>(map_)});
  }
  bool Exists(const std::string& path) {
    return options_.db.file_system->GetFileInfo(path)->type !=
           FileInfo::Type::kAbsent;
  }
  absl::StatusOr<std::optional<Rejoin>> PutAside() {
    return PutDirectoryAside(options_, [this](const ReplaceQuestion& question) {
      question_ = question;
      return answer_;
    });
  }
  std::string Refusal() {
    const absl::Status status = PutAside().status();
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    return std::string(status.message());
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  MemberOptions options_;
  cluster::Map map_ = cluster::CreateCluster(
      *cluster::FixedMap(
          {.addresses = {"127.0.0.1:7", "127.0.0.2:7", "127.0.0.3:7"},
           .partitions = 64}),
      {11, 12, 13});
  // What the others are asked, and say.
  ReplaceQuestion question_;
  absl::Status answer_;
};

TEST_F(RejoinTest, ANewServerTakesThePlaceOfTheOldOne) {
  StoreServer();
  options_.rack = "r9";
  const auto rejoin = PutAside();
  ASSERT_OK(rejoin);
  ASSERT_TRUE(rejoin->has_value());
  const cluster::JoinOptions& join = (*rejoin)->join;
  EXPECT_EQ(join.server.number, 2u);
  EXPECT_EQ(join.server.weight, 300u);
  EXPECT_EQ(join.server.rack, "r9");
  EXPECT_EQ(join.map, cluster::EncodeMap(map_));
  EXPECT_THAT(join.through, ElementsAre("127.0.0.1:7", "127.0.0.3:7"));
  EXPECT_EQ(question_.server, 2u);
  EXPECT_EQ(question_.through, join.through);
  EXPECT_EQ((*rejoin)->directory, "/data/db");
  EXPECT_EQ((*rejoin)->old_directory, "/data/db.old-1");
  EXPECT_FALSE(Exists("/data/db"));
  EXPECT_TRUE(Exists("/data/db.old-1"));

  // After a crash, or after a start that failed, it goes on.
  for (const bool has_begun : {false, true}) {
    if (has_begun) Store({.directory = 99});
    const auto again = PutAside();
    ASSERT_OK(again);
    ASSERT_TRUE(again->has_value());
    EXPECT_EQ((*again)->join.server, join.server);
    EXPECT_EQ((*again)->old_directory, "/data/db.old-1");
    EXPECT_FALSE(Exists("/data/db.old-2"));
  }
}

// People delete old directories, and restore others.
TEST_F(RejoinTest, TheNumberDecidesAndNotWhatWasPutAsideBefore) {
  StoreServer(3);
  const auto other = PutAside();
  ASSERT_OK(other);
  EXPECT_FALSE(other->has_value());
  EXPECT_TRUE(Exists("/data/db"));

  options_.rejoin = 3;
  ASSERT_OK(files_->CreateDirectory("/data/db.old-4"));
  const auto restored = PutAside();
  ASSERT_OK(restored);
  ASSERT_TRUE(restored->has_value());
  EXPECT_EQ((*restored)->old_directory, "/data/db.old-5");
  EXPECT_FALSE(Exists("/data/db"));
}

TEST_F(RejoinTest, ADirectoryThatTheOthersNeedStaysWhereItIs) {
  StoreServer();
  answer_ = absl::FailedPreconditionError("it has the only copy");
  EXPECT_EQ(Refusal(),
            "server 2 cannot rejoin as a new server now, so /data/db is left "
            "unchanged: it has the only copy. To use that directory, leave out "
            "--rejoin");
  EXPECT_TRUE(Exists("/data/db"));
}

TEST_F(RejoinTest, OnlyAServerOfAClusterCanComeBack) {
  EXPECT_THAT(Refusal(), HasSubstr("is not the directory of a cluster server"));
  map_.cluster = 0;
  for (cluster::Server& server : map_.servers) server.directory = 0;
  StoreServer();
  EXPECT_THAT(Refusal(), HasSubstr("is not the directory of a cluster server"));
  EXPECT_TRUE(Exists("/data/db"));
}

TEST_F(RejoinTest, SomebodyMustBeThereToTakeItBack) {
  map_.servers[0].state = map_.servers[2].state = cluster::Server::State::kGone;
  map_.voters = {2};
  map_.partitions.assign(64, cluster::PartitionMap::Of(1, {2}));
  StoreServer();
  EXPECT_THAT(Refusal(), HasSubstr("name a server to join"));
  EXPECT_TRUE(Exists("/data/db"));
  options_.join = "127.0.0.9:7";
  const auto rejoin = PutAside();
  ASSERT_OK(rejoin);
  ASSERT_TRUE(rejoin->has_value());
  EXPECT_THAT((*rejoin)->join.through, ElementsAre("127.0.0.9:7"));
}

TEST_F(RejoinTest, ADirectoryInUseStaysWhereItIs) {
  StoreServer();
  const auto db = DB::Open(options_.db, options_.directory);
  ASSERT_OK(db);
  EXPECT_TRUE(absl::IsFailedPrecondition(PutAside().status()));
  EXPECT_TRUE(Exists("/data/db"));
}

class MountPoint final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
    if (from != "/data/db") return base().RenameFile(from, to, context);
    return absl::UnknownError("/data/db: Device or resource busy");
  }
};

TEST_F(RejoinTest, AMountPointCannotBeRenamed) {
  options_.db.file_system = std::make_shared<MountPoint>(files_);
  StoreServer();
  const std::string refusal = Refusal();
  EXPECT_THAT(refusal, HasSubstr("Device or resource busy"));
  EXPECT_THAT(refusal, HasSubstr("a mount point"));
  EXPECT_THAT(refusal, HasSubstr("use LISSOM REPLACE 2"));
  EXPECT_FALSE(Exists("/data/db.old-1.pending"));
}

// It notes what a power cut would leave just before the directory is renamed.
class RenameWatch final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
    if (from == "/data/db") {
      image = dynamic_cast<MemoryFileSystem&>(base()).CrashImageNow(
          CrashPolicy::SyncedOnly());
    }
    return base().RenameFile(from, to, context);
  }
  std::shared_ptr<FileSystem> image;
};

TEST_F(RejoinTest, TheMarkForTheHandOverIsDurableBeforeTheRename) {
  const auto watch = std::make_shared<RenameWatch>(files_);
  options_.db.file_system = watch;
  ASSERT_OK(files_->SyncDirectory("/"));
  StoreServer();
  ASSERT_OK(PutAside());
  options_.db.file_system = watch->image;
  EXPECT_TRUE(Exists("/data/db.old-1.pending"));
}

// Otherwise the new directory would be on the disk that has the link.
TEST_F(RejoinTest, ASymbolicLinkStays) {
  const std::filesystem::path folder =
      std::filesystem::path(testing::TempDir()) /
      absl::StrCat("rejoin_test_", getpid());
  std::filesystem::create_directories(folder / "disk" / "db");
  std::filesystem::create_symlink("disk/db", folder / "db");
  options_.db.file_system = FileSystem::Posix();
  options_.directory = (folder / "db").string();
  StoreServer();
  for (const bool after_a_crash : {false, true}) {
    SCOPED_TRACE(after_a_crash);
    const auto rejoin = PutAside();
    ASSERT_OK(rejoin);
    ASSERT_TRUE(rejoin->has_value());
    EXPECT_EQ((*rejoin)->directory, (folder / "disk" / "db").string());
    EXPECT_TRUE(Exists((folder / "disk" / "db.old-1").string()));
  }
  EXPECT_TRUE(std::filesystem::is_symlink(folder / "db"));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace lissom::rejoin_test
