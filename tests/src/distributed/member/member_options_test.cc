#include "src/distributed/member/member_options.h"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::member_options_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Server 2 of three on this machine.
MemberOptions GoodOptions() {
  MemberOptions options;
  options.directory = "/db";
  options.address = "127.0.0.2:7000";
  options.servers = {"127.0.0.1:7000", "127.0.0.2:7000", "127.0.0.3:7000"};
  return options;
}

struct Row {
  std::string words;  // Of the message.
  std::function<void(MemberOptions&)> change;
};

void ExpectRefusals(const MemberOptions& good, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    MemberOptions options = good;
    row.change(options);
    const absl::Status status = CheckOptions(options).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << row.words << ": " << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(row.words));
  }
}

TEST(MemberOptions, ImpossibleOnesAreRefusedByName) {
  const std::vector<Row> rows = {
      {"\"otter:7000\" is not a numeric IP address",
       [](auto& o) { o.address = "otter:7000"; }},
      {"0.0.0.0 stands for all addresses",
       [](auto& o) { o.address = "0.0.0.0:7000"; }},
      {"other machines can reach 10.0.0.1:7000",
       [](auto& o) { o.address = "10.0.0.1:7000"; }},
      {"the port of this one: it cannot be 0",
       [](auto& o) { o.address = "127.0.0.2:0"; }},
      {"\"\" is not an IP address or a name",
       [](auto& o) { o.servers.emplace_back(); }},
      {"only servers on the same machine can reach 127.0.0.2:7000",
       [](auto& o) { o.servers[2] = "10.0.0.3:7000"; }},
      {"only servers on the same machine can reach 127.0.0.1:7000",
       [](auto& o) {
         o.trusted_network = true;
         o.address = o.servers[1] = "10.0.0.2:7000";
       }},
      {"does not contain the address of this one, 127.0.0.9:7000",
       [](auto& o) { o.address = "127.0.0.9:7000"; }},
      {"contains 127.0.0.1:7000 twice",
       [](auto& o) { o.servers[2] = "127.0.0.1:07000"; }},
      {"two servers cannot form a cluster",
       [](auto& o) { o.servers.pop_back(); }},
      {"copies must be 1, 3, 5 or 7, not 2", [](auto& o) { o.copies = 2; }},
      {"5 copies need as many servers", [](auto& o) { o.copies = 5; }},
      {"a power of two from 64 to 16384, not 100",
       [](auto& o) { o.partitions = 100; }},
      {"it cannot do both", [](auto& o) { o.join = o.servers[0]; }},
      {"other machines can reach 0.0.0.0:7000",
       [](auto& o) { o.advertise = std::exchange(o.address, "0.0.0.0:7000"); }},
      {"other machines can reach 10.0.0.1:7000",
       [](auto& o) { o.advertise = "10.0.0.1:7000"; }},
      {"does not contain the address of this one, otter:7000",
       [](auto& o) { o.advertise = "Otter:7000"; }},
      {"the weight of a server is at most 1000",
       [](auto& o) { o.weight = cluster::Server::kMaxWeight + 1; }},
      {"have at most 255 bytes",
       [](auto& o) { o.data_center.assign(256, 'x'); }},
      {"at most 256 workers, not 257", [](auto& o) { o.workers = 257; }},
      {"do not change the comparator",
       [](auto& o) { o.db.comparator = ReverseBytewiseComparator(); }},
  };
  ExpectRefusals(GoodOptions(), rows);
}

TEST(MemberOptions, AServerJoinsThroughAnotherOneThatItCanReach) {
  MemberOptions options;
  options.directory = "/db";
  options.address = "127.0.0.2:7000";
  options.join = "127.0.0.1:07000";
  options.weight = 200;
  options.rack = "r1";
  const absl::StatusOr<MemberOptions> checked = CheckOptions(options);
  ASSERT_OK(checked);
  EXPECT_EQ(checked->join, "127.0.0.1:7000");

  const std::vector<Row> rows = {
      {"127.0.0.2:7000 is the address of this server",
       [](auto& o) { o.join = o.address; }},
      {"only servers on the same machine can reach 127.0.0.2:7000",
       [](auto& o) { o.join = "10.0.0.1:7000"; }},
      {"only servers on the same machine can reach 127.0.0.1:7000",
       [](auto& o) {
         o.trusted_network = true;
         o.address = "10.0.0.2:7000";
       }},
      {"is not an IP address or a name", [](auto& o) { o.join = "ott er:1"; }},
      {"the port of this one: it cannot be 0",
       [](auto& o) { o.address = "127.0.0.2:0"; }},
      {"must be at least 1, not -1", [](auto& o) { o.rejoin = -1; }},
  };
  ExpectRefusals(options, rows);
}

TEST(MemberOptions, EqualAddressesBecomeEqualStrings) {
  MemberOptions options = GoodOptions();
  options.address = "[0::1]:7000";
  options.servers = {"[::1]:7001", "[::1]:07000", "[::ffff:127.0.0.1]:7000"};
  const absl::StatusOr<MemberOptions> checked = CheckOptions(options);
  ASSERT_OK(checked);
  EXPECT_EQ(checked->address, "[::1]:7000");
  EXPECT_THAT(checked->servers,
              ElementsAre("[::1]:7001", "[::1]:7000", "127.0.0.1:7000"));
}

TEST(MemberOptions, ATrustedNetworkMayHaveOtherMachines) {
  MemberOptions options;
  options.trusted_network = true;
  options.address = "10.0.0.2:7000";
  EXPECT_OK(CheckOptions(options));
  options.servers = {"10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000"};
  EXPECT_OK(CheckOptions(options));
}

TEST(MemberOptions, ServersMayHaveNames) {
  MemberOptions options = GoodOptions();
  options.address = "LocalHost:7000";
  options.servers = {"Otter:7000", "localhost:7000", "127.0.0.3:7000"};
  for (int times = 0; times < 2; ++times) {  // lissomd checks them twice.
    const absl::StatusOr<MemberOptions> checked = CheckOptions(options);
    ASSERT_OK(checked);
    options = *checked;
    EXPECT_EQ(options.address, "127.0.0.1:7000");
    EXPECT_EQ(options.advertised(), "localhost:7000");
    EXPECT_EQ(options.servers[0], "otter:7000");
  }
}

TEST(MemberOptions, AServerOfOneMayHaveAnyPort) {
  MemberOptions options;
  options.address = "127.0.0.1:0";
  EXPECT_OK(CheckOptions(options));
  options.servers = {"127.0.0.1:0"};
  EXPECT_OK(CheckOptions(options));
}

TEST(DefaultBackupDirectory, IsBesideThatOfTheServer) {
  EXPECT_EQ(DefaultBackupDirectory("/var/db//"), "/var/db.backups");
  EXPECT_EQ(DefaultBackupDirectory("db"), "db.backups");
  EXPECT_EQ(DefaultBackupDirectory("/var/db/."), "/var/db.backups");
}

}  // namespace
}  // namespace lissom::member_options_test
