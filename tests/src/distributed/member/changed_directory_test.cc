// Servers whose directories were changed from outside. Also tests
// outside_change.h.
#include <array>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/repair.h"
#include "src/distributed/member/restore_member.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::changed_directory_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr int kKeys = 200;

std::string ValueOf(int key) {
  return absl::StrCat("<value ", key, ">", std::string(300, 'v'));
}

void WriteKeys(Member& member) {
  ASSERT_OK(member.AwaitReady(kDeadline));
  for (int key = 0; key < kKeys; ++key) {
    ASSERT_OK(Submit(member, Set(absl::StrCat(key), ValueOf(key))));
  }
}

int CountKeys(Member& member) {
  int count = 0;
  for (int key = 0; key < kKeys; ++key) {
    const auto reply = Submit(member, Get(absl::StrCat(key)));
    if (reply.ok() && reply->value == ValueOf(key)) ++count;
  }
  return count;
}

struct Server : Directory {
  explicit Server(const std::string& address,
                  const std::vector<std::string>& servers = {})
      : Directory(address, servers) {
    options.partitions = 64;
    options.db.compression = {Compression::None()};
  }

  MemoryFileSystem& files() const {
    return dynamic_cast<MemoryFileSystem&>(*options.db.file_system);
  }
  std::unique_ptr<DB> OpenDb() const { return *DB::Open(options.db, "/db"); }
  // Returns the directory with the old files.
  std::string DamageAndRepair() const {
    EXPECT_OK(OpenDb()->Flush());
    for (const std::string& file : files().Files()) {
      const size_t at = files().GetBytes(file)->find(ValueOf(2));
      if (at == std::string::npos) continue;
      EXPECT_OK(files().FlipBit(file, 8 * at));
    }
    return DB::Repair(options.db, "/db")->lost_directory;
  }
  std::string Refusal() const {
    const absl::Status status = Member::Open(options).status();
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    return std::string(status.message());
  }
};

TEST(ChangedDirectory, ARepairedServerCountsOnlyWhenItIsFilledFromAllOthers) {
  const std::array ports = {ReservedPort("127.0.0.1"),
                            ReservedPort("127.0.0.1"),
                            ReservedPort("127.0.0.1")};
  const std::vector list = {ports[0].address(), ports[1].address(),
                            ports[2].address()};
  std::array servers = {Server(list[0], list), Server(list[1], list),
                        Server(list[2], list)};
  std::array members = {servers[0].Open(), servers[1].Open(),
                        servers[2].Open()};
  ASSERT_OK(members[2]->AwaitSettled(kDeadline));
  members[2].reset();
  WriteKeys(*members[0]);
  members = {};
  servers[0].DamageAndRepair();

  // Servers 1 and 3 would be a majority that lacks keys.
  members[2] = servers[2].Open();
  EXPECT_THAT(servers[0].Refusal(),
              AllOf(HasSubstr("in a repair"), HasSubstr("--rejoin 1")));

  members[1] = servers[1].Open();
  servers[0].options.rejoin = 1;
  ASSERT_TRUE(
      Await([&] { return members[1]->ready() && members[2]->ready(); }));
  members[0] = servers[0].Open();
  ASSERT_NE(members[0], nullptr);
  ASSERT_OK(members[0]->AwaitSettled(kDeadline));
  members[1].reset();
  EXPECT_EQ(CountKeys(*members[0]), kKeys);
  EXPECT_OK(DB::OpenReadOnly(servers[0].options.db, "/db.old-1"));
}

class SingleServerTest : public testing::Test {
 protected:
  SingleServerTest() { WriteKeys(*server_.Open()); }

  Server server_{"127.0.0.1:0"};
};

TEST_F(SingleServerTest, TheOperatorAcceptsTheLossOfARepairWithARestore) {
  const std::string lost = server_.DamageAndRepair();
  ASSERT_OK(server_.files().RemoveFile(lost + "/REPORT", {}));
  EXPECT_THAT(server_.Refusal(),
              AllOf(HasSubstr("--restore /db --accept-loss"),
                    Not(HasSubstr("--rejoin")), Not(HasSubstr("/db/lost"))));

  server_.options.directory = "/new";
  server_.options.address = "127.0.0.1:1";  // A restore does not listen.
  RestoreOptions restore = {.sources = {"/db"}};
  EXPECT_THAT(RestoreMember(server_.options, restore).status().ToString(),
              AllOf(HasSubstr("/db was repaired"), HasSubstr("--accept-loss")));
  restore.accept_loss = true;
  ASSERT_EQ(RestoreMember(server_.options, restore).status(), absl::OkStatus());
  server_.options.address = "127.0.0.1:0";
  const int count = CountKeys(*server_.Open());
  EXPECT_GT(count, kKeys / 2);
  EXPECT_LT(count, kKeys);
}

TEST_F(SingleServerTest, CheckpointsAndBackupsOfTheEngineDoNotStart) {
  const std::unique_ptr<BackupEngine> backups = *BackupEngine::Open(
      {.file_system = server_.options.db.file_system}, "/backups");
  const uint64_t id = backups->CreateBackup(*server_.OpenDb())->id;
  ASSERT_OK(backups->RestoreBackup(id, "/restored"));
  ASSERT_OK(server_.OpenDb()->CreateCheckpoint({}, "/checkpoint"));
  EXPECT_EQ(CountKeys(*server_.Open()), kKeys);
  for (const char* directory : {"/restored", "/checkpoint"}) {
    server_.options.directory = directory;
    EXPECT_THAT(server_.Refusal(),
                HasSubstr("checkpoint or a restored backup"));
  }
}

// tests/testdata/cli/put.txt shows that the program writes this key.
TEST_F(SingleServerTest, AWriteWithForceIsNoticed) {
  ASSERT_OK(server_.OpenDb()->Put({}, "schanged", ""));
  EXPECT_THAT(server_.Refusal(), HasSubstr("was written with --force"));
}

TEST_F(SingleServerTest, ARepairIsNoticedInTheDirectoryOfAnEarlierRelease) {
  ASSERT_OK(server_.OpenDb()->Delete({}, "sdatabase"));
  server_.DamageAndRepair();
  EXPECT_THAT(server_.Refusal(), HasSubstr("move /db/lost elsewhere"));
}

// Only a real file system knows the time of the repair.
TEST(ChangedDirectory, ARepairIsPastOnceAnEarlierReleaseHasServed) {
  const TemporaryDirectory scratch("changed_directory_test");
  Server server("127.0.0.1:0");
  const std::string path = scratch.path() + "/db";
  server.options.directory = path;
  server.options.db.file_system = FileSystem::Posix();
  const auto serve_as_earlier_release = [&] {
    EXPECT_OK(Submit(*server.Open(), Set("otter", "urchins")));
    const std::unique_ptr<DB> db = *DB::Open(server.options.db, path);
    EXPECT_OK(db->Delete({}, "sdatabase"));
    EXPECT_OK(db->Flush());
  };
  serve_as_earlier_release();
  for (const auto& file : std::filesystem::directory_iterator(path)) {
    if (file.path().filename().string().starts_with("MANIFEST")) {
      std::filesystem::remove(file);
    }
  }
  ASSERT_FALSE(DB::Repair(server.options.db, path)->hurt.empty());
  EXPECT_THAT(server.Refusal(), HasSubstr("in a repair"));
  // A start that was refused does not count.
  EXPECT_THAT(server.Refusal(), HasSubstr("in a repair"));

  std::filesystem::rename(path + "/lost", scratch.path() + "/lost");
  serve_as_earlier_release();
  std::filesystem::rename(scratch.path() + "/lost", path + "/lost");
  const std::unique_ptr<Member> member = server.Open();
  ASSERT_NE(member, nullptr);
  EXPECT_EQ(Submit(*member, Get("otter"))->value, "urchins");
}

TEST_F(SingleServerTest, WhatChangesNoKeyIsNoChange) {
  ASSERT_OK(server_.OpenDb()->Flush());
  ASSERT_OK(server_.files().RemoveFile("/db/CURRENT", {}));
  const RepairReport report = *DB::Repair(server_.options.db, "/db");
  ASSERT_TRUE(report.repaired);
  ASSERT_TRUE(report.hurt.empty());
  server_.options.db.file_system = server_.files().Clone();
  EXPECT_EQ(CountKeys(*server_.Open()), kKeys);
}

}  // namespace
}  // namespace lissom::changed_directory_test
