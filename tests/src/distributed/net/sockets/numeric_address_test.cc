#include "src/distributed/net/sockets/numeric_address.h"

#include <string>
#include <string_view>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::numeric_address_test {
namespace {

using ::testing::HasSubstr;

TEST(NumericAddress, ReadsWhatPeopleWrite) {
  struct Row {
    std::string text;
    std::string host;
    uint16_t port;
    bool loopback;
    std::string usual;
  };
  for (const Row& row : {
           Row{"127.0.0.1:6379", "127.0.0.1", 6379, true, "127.0.0.1:6379"},
           Row{"127.9.8.7:0", "127.9.8.7", 0, true, "127.9.8.7:0"},
           Row{"10.0.0.1:65535", "10.0.0.1", 65535, false, "10.0.0.1:65535"},
           Row{"10.0.0.1:080", "10.0.0.1", 80, false, "10.0.0.1:80"},
           Row{"[::1]:7", "::1", 7, true, "[::1]:7"},
           Row{"[0:0::0:1]:7", "::1", 7, true, "[::1]:7"},
           Row{"[FE80::A]:7", "fe80::a", 7, false, "[fe80::a]:7"},
           Row{"[::ffff:127.0.0.1]:7", "127.0.0.1", 7, true, "127.0.0.1:7"},
           Row{"[::ffff:10.0.0.1]:7", "10.0.0.1", 7, false, "10.0.0.1:7"},
       }) {
    const absl::StatusOr<NumericAddress> address =
        NumericAddress::Parse(row.text);
    ASSERT_OK(address);
    EXPECT_EQ(address->host, row.host);
    EXPECT_EQ(address->port, row.port);
    EXPECT_EQ(address->loopback, row.loopback) << row.text;
    EXPECT_EQ(address->ToString(), row.usual);
  }
}

TEST(NumericAddress, RefusesWhatIsNone) {
  using std::string_view_literals::operator""sv;
  for (const std::string_view text : {""sv,
                                      ":"sv,
                                      "[]:1"sv,
                                      "[:1"sv,
                                      "7000"sv,
                                      ":7000"sv,
                                      "127.0.0.1"sv,
                                      "127.0.0.1:"sv,
                                      "127.0.0.1:x"sv,
                                      "127.0.0.1:-1"sv,
                                      "127.0.0.1:+1"sv,
                                      "127.0.0.1: 1"sv,
                                      "127.0.0.1:65536"sv,
                                      "127.0.0.1:1 "sv,
                                      "127.1:7"sv,
                                      "127.0.0.01:7"sv,
                                      " 127.0.0.1:7"sv,
                                      "::1:7"sv,
                                      "[127.0.0.1]:7"sv,
                                      "[::1%lo]:7"sv,
                                      "localhost:7"sv,
                                      "127.0.0.1\0:7"sv,
                                      "[::1\0]:7"sv}) {
    const absl::Status status = NumericAddress::Parse(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text << ": " << status;
    EXPECT_THAT(std::string(status.message()),
                HasSubstr("is not a numeric IP address with a port"));
  }
}

TEST(NumericAddress, RefusesTheAddressThatStandsForAll) {
  for (const std::string text :
       {"0.0.0.0:7", "[::]:7", "[0::0]:7", "[::ffff:0.0.0.0]:7"}) {
    const absl::Status status = NumericAddress::Parse(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text << ": " << status;
    EXPECT_THAT(std::string(status.message()),
                HasSubstr("stands for all addresses"));
  }
}

}  // namespace
}  // namespace lissom::numeric_address_test
