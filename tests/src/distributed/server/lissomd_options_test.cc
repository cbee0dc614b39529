#include "src/distributed/server/lissomd_options.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::server::lissomd_options_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using Arguments = std::vector<std::string>;

TEST(LissomdOptions, ADirectoryIsEnough) {
  const absl::StatusOr<CommandLine> line = ParseCommandLine({"--dir", "D"});
  ASSERT_OK(line);
  EXPECT_EQ(line->text, "");
  const LissomdOptions& options = line->options;
  EXPECT_EQ(options.clients.ToString(), "127.0.0.1:6379");
  EXPECT_EQ(options.timeout, absl::Seconds(2));
  EXPECT_FALSE(options.debug);
  EXPECT_EQ(options.member.directory, "D");
  EXPECT_EQ(options.member.address, "127.0.0.1:16379");
  EXPECT_THAT(options.member.servers, IsEmpty());
  EXPECT_EQ(options.member.copies, std::nullopt);
  EXPECT_EQ(options.member.partitions, std::nullopt);
  EXPECT_EQ(options.member.join, "");
  EXPECT_EQ(options.member.rejoin, 0);
  EXPECT_EQ(options.member.weight, 100u);
  EXPECT_EQ(options.member.rack, "");
  EXPECT_EQ(options.member.data_center, "");
  EXPECT_TRUE(options.member.sync_every_write);
  EXPECT_FALSE(options.member.trusted_network);
}

TEST(LissomdOptions, EachOptionHasItsEffect) {
  const absl::StatusOr<CommandLine> line = ParseCommandLine(
      {"--dir=D", "--listen=10.0.0.2:55535",
       "--servers=10.0.0.1:7001,10.0.0.2:55535,[fe80::1]:7003", "--copies=1",
       "--partitions=64", "--sync=second", "--timeout=500", "--enable-debug",
       "--trusted-network"});
  ASSERT_OK(line);
  const LissomdOptions& options = line->options;
  EXPECT_EQ(options.clients.ToString(), "10.0.0.2:55535");
  EXPECT_EQ(options.timeout, absl::Milliseconds(500));
  EXPECT_TRUE(options.debug);
  EXPECT_EQ(options.member.address, "10.0.0.2:65535");
  EXPECT_THAT(
      options.member.servers,
      ElementsAre("10.0.0.1:17001", "10.0.0.2:65535", "[fe80::1]:17003"));
  EXPECT_EQ(options.member.copies, 1);
  EXPECT_EQ(options.member.partitions, 64);
  EXPECT_FALSE(options.member.sync_every_write);
  EXPECT_TRUE(options.member.trusted_network);
}

TEST(LissomdOptions, OptionsForClientsHaveTheirEffects) {
  const LissomdOptions options =
      ParseCommandLine({"--dir=D", "--client-buffer=8MiB", "--order=key",
                        "--split-transactions", "--redirect",
                        "--eventual-db=15"})
          .value()
          .options;
  EXPECT_EQ(options.client_buffer, size_t{8} << 20);
  EXPECT_EQ(options.member.eventual_db, 15);
  EXPECT_FALSE(options.order_by_connection);
  EXPECT_TRUE(ParseCommandLine({"--dir=D"})->options.order_by_connection);
  EXPECT_TRUE(options.split_transactions);
  EXPECT_TRUE(options.redirect);
  for (const std::string wrong : {"--client-buffer=1", "--order=all",
                                  "--eventual-db=0", "--eventual-db=16"}) {
    EXPECT_THAT(
        std::string(ParseCommandLine({"--dir=D", wrong}).status().message()),
        StartsWith(wrong.substr(0, wrong.find('=')) + ": "));
  }
}

TEST(LissomdOptions, AServerCanJoinACluster) {
  const absl::StatusOr<CommandLine> line =
      ParseCommandLine({"--dir=D", "--join", "127.0.0.2:7001", "--rejoin=3",
                        "--weight=0.07", "--rack=r 1", "--dc=north"});
  ASSERT_OK(line);
  const MemberOptions& member = line->options.member;
  EXPECT_EQ(member.join, "127.0.0.2:17001");
  EXPECT_EQ(member.rejoin, 3);
  EXPECT_EQ(member.weight, 7u);
  EXPECT_EQ(member.rack, "r 1");
  EXPECT_EQ(member.data_center, "north");
}

TEST(LissomdOptions, ServersMayHaveNames) {
  const absl::StatusOr<CommandLine> line = ParseCommandLine(
      {"--dir=D", "--listen=[::]:6379", "--advertise=DB-2.test:7002",
       "--servers=db-1.test:7001,db-2.test:7002,10.0.0.3:7003", "--dc=north",
       "--weight=2", "--trusted-network"});
  ASSERT_OK(line);
  EXPECT_EQ(line->options.clients.host, "::");
  const MemberOptions& member = line->options.member;
  EXPECT_EQ(member.address, "[::]:16379");
  EXPECT_EQ(member.advertised(), "db-2.test:17002");
  EXPECT_THAT(member.servers, ElementsAre("db-1.test:17001", "db-2.test:17002",
                                          "10.0.0.3:17003"));
}

TEST(LissomdOptions, WeightsHaveTwoDecimals) {
  const std::vector<std::pair<std::string, uint32_t>> right = {
      {"0", 0},
      {"0.01", 1},
      {"1.1", 110},
      {"999.99", 99'999},
      {"1000", 100'000}};
  for (const auto& [text, hundredths] : right) {
    const auto line = ParseCommandLine({"--dir=D", "--weight=" + text});
    ASSERT_OK(line);
    EXPECT_EQ(line->options.member.weight, hundredths);
  }
  for (const std::string wrong :
       {"-1", "1000.01", "0.001", "1e2", "1,5", "nan", "inf", "1x", "x"}) {
    const auto line = ParseCommandLine({"--dir=D", "--weight=" + wrong});
    EXPECT_EQ(line.status().message(),
              "--weight: a weight is a number from 0 to 1000 with up to two "
              "decimals")
        << wrong;
  }
}

TEST(LissomdOptions, APortMayBeAnyThatIsFree) {
  const absl::StatusOr<CommandLine> line =
      ParseCommandLine({"--dir=D", "--listen=127.0.0.1:0"});
  ASSERT_OK(line);
  EXPECT_EQ(line->options.clients.port, 0);
  EXPECT_EQ(line->options.member.address, "127.0.0.1:0");
}

TEST(LissomdOptions, PrintsHelpAndVersion) {
  for (const Arguments& arguments : {Arguments{"--help"}, {"-h", "--dir=D"}}) {
    const absl::StatusOr<CommandLine> line = ParseCommandLine(arguments);
    ASSERT_OK(line);
    for (const char* const words :
         {"--dir", "--listen", "--servers", "--copies", "--partitions",
          "--sync", "--timeout", "--enable-debug", "--trusted-network",
          "--join ADDRESS:PORT", "--rejoin N", "--weight", "--rack", "--dc",
          "--version", "127.0.0.1:6379", "Give the same options at every start",
          "Exit codes: 0 success"}) {
      EXPECT_THAT(line->text, HasSubstr(words));
    }
  }
  const absl::StatusOr<CommandLine> line = ParseCommandLine({"--version"});
  ASSERT_OK(line);
  EXPECT_THAT(line->text, StartsWith("lissomd "));
  EXPECT_EQ(line->text.back(), '\n');
}

TEST(LissomdOptions, WrongOnesAreRefusedByName) {
  struct Row {
    Arguments arguments;  // Besides --dir=D.
    std::string message;  // How it begins.
  };
  const std::string three = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";
  const std::vector<Row> rows = {
      {{"--copies=x"},
       "--copies: \"x\" is not a whole number from 1 to 2147483647"},
      {{"--copies=0x3"}, "--copies: \"0x3\" is not a whole number"},
      {{"--copies=-1"}, "--copies: \"-1\" is not a whole number"},
      {{"--copies", "--partitions=64"}, "--copies: its value is missing"},
      {{"--copies="}, "--copies: its value is missing"},
      {{"--copies"}, "--copies: its value is missing"},
      {{"--servers", ""}, "--servers: its value is missing"},
      {{"--copies=3", "--copies=3"}, "--copies: it can be given only once"},
      {{"--partitions=99999999999"}, "--partitions: \"99999999999\" is not"},
      {{"--timeout=0"}, "--timeout: \"0\" is not a whole number"},
      {{"--sync=never"}, "--sync: \"never\" is neither always nor second"},
      {{"--listen=otter:1"}, "--listen: \"otter:1\" is not a numeric"},
      {{"--listen=0.0.0.0:1"}, "--listen: 0.0.0.0 stands for all addresses"},
      {{"--listen=127.0.0.1:55536"},
       "--listen: servers connect to each other on the client port + 10000, "
       "so the client port must be at most 55535, not 55536"},
      {{"--listen=10.0.0.1:1"},
       "--listen: other machines can reach 10.0.0.1:1"},
      {{"--servers=" + three},
       "--servers: the list does not contain this server, which listens on "
       "127.0.0.1:6379"},
      {{"--servers=127.0.0.1:6379,127.0.0.1:6379"},
       "--servers: 127.0.0.1:6379 is listed twice"},
      {{"--servers=127.0.0.1:6379,,"}, "--servers: \"\" is not an IP address"},
      {{"--servers=127.0.0.1:0"}, "--servers: others must know the port"},
      {{"--servers=127.0.0.1:60000"},
       "--servers: servers connect to each other on"},
      {{"--servers=127.0.0.1:6379,127.0.0.1:7"}, "two servers cannot form a"},
      {{"--servers=127.0.0.1:6379,127.0.0.1:16379,127.0.0.1:7"},
       "--servers: one server would listen for other servers at "
       "127.0.0.1:16379, which"},
      {{"--listen=127.0.0.1:7001", "--servers=" + three, "--copies=2"},
       "the number of copies must be 1, 3, 5 or 7, not 2"},
      {{"--listen=127.0.0.1:7001", "--servers=" + three, "--partitions=65"},
       "the number of partitions must be a power of two"},
      {{"--join=there"}, "--join: \"there\" is not an IP address or a name"},
      {{"--join=127.0.0.1:0"}, "--join: others must know the port"},
      {{"--join=10.0.0.1:1"}, "--join: other machines can reach 10.0.0.1:1"},
      {{"--join=127.0.0.1:6379"}, "--join: this server listens there itself"},
      {{"--join=127.0.0.1:1", "--listen=127.0.0.1:0"},
       "the other servers must know the port of this one"},
      {{"--join=127.0.0.1:1", "--servers=127.0.0.1:6379"},
       "a server joins a cluster, or creates one"},
      {{"--rejoin"}, "--rejoin: its value is missing"},
      {{"--rejoin=0"}, "--rejoin: \"0\" is not a whole number from 1"},
      {{"--weight", "--rejoin"}, "--weight: its value is missing"},
      {{"--port=1"}, "unexpected argument \"--port=1\""},
      {{"more"}, "unexpected argument \"more\""},
      {{"--", "--sync=second"}, "unexpected argument \"--sync=second\""},
  };
  for (const Row& row : rows) {
    Arguments arguments = row.arguments;
    arguments.insert(arguments.begin(), "--dir=D");
    const absl::Status status = ParseCommandLine(arguments).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << row.message << status;
    EXPECT_THAT(std::string(status.message()), StartsWith(row.message));
  }
  EXPECT_EQ(ParseCommandLine({}).status().message(), "--dir is required");
}

}  // namespace
}  // namespace lissom::server::lissomd_options_test
