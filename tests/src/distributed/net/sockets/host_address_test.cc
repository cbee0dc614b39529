#include "src/distributed/net/sockets/host_address.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::host_address_test {
namespace {

using ::testing::HasSubstr;
using Reach = HostAddress::Reach;

TEST(HostAddress, ReadsNamesAndNumbers) {
  struct Row {
    std::string text;
    std::string usual;
    Reach reach;
  };
  for (const Row& row : {
           Row{"DB-1.Example.test:07", "db-1.example.test:7", Reach::kUnknown},
           Row{"db.test.:7", "db.test.:7", Reach::kUnknown},
           Row{"shop_db_1:7", "shop_db_1:7", Reach::kUnknown},
           Row{"3f2a:7", "3f2a:7", Reach::kUnknown},
           Row{"LOCALHOST:7", "localhost:7", Reach::kThisMachine},
           Row{"[0::1]:7", "[::1]:7", Reach::kThisMachine},
           Row{"10.0.0.1:7", "10.0.0.1:7", Reach::kOthers},
       }) {
    const absl::StatusOr<HostAddress> address = HostAddress::Parse(row.text);
    ASSERT_OK(address);
    EXPECT_EQ(address->ToString(), row.usual);
    EXPECT_EQ(address->reach, row.reach) << row.text;
  }
}

TEST(HostAddress, RefusesWhatIsMalformed) {
  std::string too_long;
  for (int i = 0; i < 125; ++i) too_long += "a.";
  const std::vector<std::string> texts = {"",
                                          "db",
                                          "db:",
                                          ":7",
                                          ".:7",
                                          "db:65536",
                                          "db:7 ",
                                          "d b:7",
                                          "db..test:7",
                                          "-db:7",
                                          "db-:7",
                                          "redis://db:7",
                                          "[db]:7",
                                          "::1:7",
                                          "127.1:7",
                                          "10.0.0.256:7",
                                          "0x7f000001:7",
                                          "d\xC3\xBC:7",
                                          std::string("db\0:7", 5),
                                          std::string(64, 'a') + ":7",
                                          too_long + ":7"};
  for (const std::string& text : texts) {
    const absl::Status status = HostAddress::Parse(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
    EXPECT_THAT(std::string(status.message()),
                HasSubstr("is not an IP address or a name with a port"));
  }
  EXPECT_THAT(std::string(HostAddress::Parse("[::]:7").status().message()),
              HasSubstr("stands for all addresses"));
}

}  // namespace
}  // namespace lissom::host_address_test
