// The file OPTIONS shows with which compression a server writes its tables.
#include "src/distributed/member/table_format.h"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "db/options/saved_text.h"
#include "gtest/gtest.h"
#include "lissom/cluster.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"
#include "util/table_generation.h"

namespace lissom::table_format_test {
namespace {

constexpr char kOld[] = "compression = none, none, zstd:-1";
constexpr char kNew[] = "compression = auto, auto, auto";

std::string SavedCompression(const Options& options,
                             const std::string& directory = "/db") {
  auto& files = dynamic_cast<MemoryFileSystem&>(*options.file_system);
  const std::string text =
      FromSavedText(files.GetBytes(directory + "/OPTIONS").value_or(""));
  const size_t begin = text.find("compression = ");
  if (begin == std::string::npos) return "";
  return text.substr(begin, text.find('\n', begin) - begin);
}

struct Server : Directory {
  Server() : Directory("") { options.address = port.address(); }

  std::string Saved() const { return SavedCompression(options.db); }
  bool AwaitSaved(const std::string& line) const {
    return Await([&] { return Saved() == line; });
  }

  ReservedPort port{"127.0.0.1"};
};

TEST(TableFormat, AllFamiliesGetTheirOwnCompressionAtTheFifthLevel) {
  Options wanted = Directory("").options.db;
  wanted.create_if_missing = true;
  wanted.column_families["own"].compression = {Compression::Zstd(3, 4096),
                                               Compression::Auto()};
  const Options old = LimitedTo(TableGeneration::kBlocks, wanted);
  const std::unique_ptr<DB> db = DB::Open(old, "/db").value();
  ASSERT_OK(db->CreateColumnFamily(old, "same"));
  ASSERT_OK(db->CreateColumnFamily(old.column_families.at("own"), "own"));
  const auto compression_of = [&](const char* name) {
    return db->GetOptions(db->GetColumnFamily(name).value())->compression;
  };

  AllowTablesOfLevel(cluster::kSecondLevel, wanted, *db, *wanted.info_log);
  for (const char* const name : {"default", "same", "own"}) {
    EXPECT_EQ(GenerationOf(compression_of(name)), TableGeneration::kBlocks)
        << name;
  }
  for (const auto level : {cluster::kThirdLevel, cluster::kFourthLevel}) {
    AllowTablesOfLevel(level, wanted, *db, *wanted.info_log);
    EXPECT_EQ(compression_of("default"), std::vector(3, Compression::Frames()));
    EXPECT_EQ(compression_of("same"), compression_of("default"));
    EXPECT_EQ(compression_of("own"),
              (std::vector{Compression::Zstd(3, 4096), Compression::Frames()}));
  }
  AllowTablesOfLevel(cluster::kFifthLevel, wanted, *db, *wanted.info_log);
  EXPECT_EQ(compression_of("default"), wanted.compression);
  EXPECT_EQ(compression_of("same"), wanted.compression);
  EXPECT_EQ(compression_of("own"), wanted.column_families["own"].compression);
}

TEST(TableFormat, ANewClusterAllowsPackedValuesAtEachStart) {
  Server server;
  server.options.partitions = 64;
  for (int start = 0; start < 2; ++start) {
    const std::unique_ptr<Member> member = server.Open();
    ASSERT_NE(member, nullptr);
    EXPECT_EQ(server.Saved(), kNew) << start;
  }
}

TEST(TableFormat, AServerThatJoinsKeepsTheOldOneUntilTheLevelRises) {
  Server first;
  first.options.partitions = 64;
  first.options.keep_level = true;
  std::unique_ptr<Member> keeper = first.Open();
  Server second;
  second.options.join = first.options.address;
  const std::unique_ptr<Member> joiner = second.Open();
  ASSERT_NE(keeper, nullptr);
  ASSERT_NE(joiner, nullptr);
  ASSERT_OK(joiner->AwaitReady(kDeadline));
  ASSERT_OK(joiner->AwaitSettled(kDeadline));
  EXPECT_EQ(first.Saved(), kOld);
  EXPECT_EQ(second.Saved(), kOld);

  keeper.reset();
  first.options.keep_level = false;
  first.options.db.use_saved_options = true;  // They do not hold it back.
  keeper = first.Open();
  EXPECT_TRUE(first.AwaitSaved(kNew));
  EXPECT_TRUE(second.AwaitSaved(kNew));
  EXPECT_GE(joiner->map()->level, cluster::kFifthLevel);
}

// Both open the database before they are refused.
TEST(TableFormat, AStartThatFailsHasOnlyUsedTheOldOne) {
  Server server;
  server.options.partitions = 64;
  server.options.keep_level = true;
  ASSERT_NE(server.Open(), nullptr);
  MemberOptions contradicts = server.options;
  contradicts.partitions = 128;
  MemberOptions rejoins = server.options;
  rejoins.rejoin = 1;
  for (const MemberOptions& options : {contradicts, rejoins}) {
    const absl::Status status = Member::Open(options).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_EQ(server.Saved(), kOld);
  }
}

// Values with an expiry can give the database features that 0.4.0 lacks.
TEST(TableFormat, NothingThatAServerStoresHasAnExpiry) {
  for (const bool is_saved : {false, true}) {
    Server server;
    server.options.partitions = 64;
    Options& options = server.options.db;
    options.create_if_missing = true;
    options.expire_after = absl::Hours(1);
    options.use_saved_options = is_saved;
    if (is_saved) {
      ASSERT_OK(DB::Open(options, "/db"));
      options.expire_after = absl::ZeroDuration();
    }
    ASSERT_NE(server.Open(), nullptr);
    const std::unique_ptr<DB> db = DB::OpenReadOnly(options, "/db").value();
    EXPECT_EQ(db->GetExpiry({}, "sdirectory").value(), absl::InfiniteFuture());
  }
}

TEST(TableFormat, AnOperatorMayKeepTheOldOne) {
  Server server;
  server.options.partitions = 64;
  server.options.db = LimitedTo(TableGeneration::kBlocks, server.options.db);
  const std::unique_ptr<Member> member = server.Open();
  ASSERT_NE(member, nullptr);
  EXPECT_EQ(member->map()->level, cluster::kMaxLevel);
  EXPECT_EQ(server.Saved(), kOld);
}

TEST(TableFormat, AnOperatorMayKeepFrames) {
  Server server;
  server.options.partitions = 64;
  server.options.db.compression = {Compression::Frames()};
  const std::unique_ptr<Member> member = server.Open();
  ASSERT_NE(member, nullptr);
  EXPECT_EQ(server.Saved(), "compression = frames");
}

TEST(TableFormat, ARestoreFollowsTheLevelOfTheNewCluster) {
  ClusterOptions options;
  options.address = "127.0.0.1:0";
  options.partitions = 64;
  options.db.file_system = std::make_shared<MemoryFileSystem>();
  ASSERT_OK(Cluster::Open(options, "/source")
                .value()
                ->Put("otter", "urchins", {.timeout = kDeadline}));
  for (const bool keep_level : {false, true}) {
    options.keep_level = keep_level;
    const std::string path = keep_level ? "/kept" : "/risen";
    ASSERT_EQ(
        Cluster::Restore(options, path, {.sources = {"/source"}}).status(),
        absl::OkStatus());
    EXPECT_EQ(SavedCompression(options.db, path), keep_level ? kOld : kNew);
  }
}

}  // namespace
}  // namespace lissom::table_format_test
