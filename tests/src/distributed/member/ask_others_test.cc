#include "src/distributed/member/ask_others.h"

#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/member/single_server_directory.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::ask_others_test {
namespace {

using ::testing::HasSubstr;

// changes_test asks servers of the right cluster.
TEST(AskOthers, AnotherClusterCannotAllowIt) {
  Directory directory("127.0.0.1:0");
  const std::unique_ptr<Member> member = directory.Open();
  ASSERT_NE(member, nullptr);
  const absl::Status answer =
      AskOthers({.server = 2,
                 .known = cluster::CreatedMap(3),
                 .through = {member->servers()[0].address}},
                kDeadline);
  EXPECT_TRUE(absl::IsFailedPrecondition(answer)) << answer;
  EXPECT_THAT(std::string(answer.message()), HasSubstr("another cluster"));
}

TEST(AskOthers, SaysWhereNobodyAnswers) {
  const ReservedPort port("127.0.0.1");
  const absl::Status answer = AskOthers({.server = 2,
                                         .known = cluster::CreatedMap(3),
                                         .through = {port.address()}},
                                        absl::Milliseconds(1));
  EXPECT_TRUE(absl::IsUnavailable(answer)) << answer;
  EXPECT_THAT(std::string(answer.message()), HasSubstr(port.address()));
}

TEST(SingleServerDirectory, CannotJoinAnotherCluster) {
  Directory directory("127.0.0.1:0");
  const std::unique_ptr<Member> member = directory.Open();
  ASSERT_NE(member, nullptr);
  MemberOptions options;
  options.join = member->servers()[0].address;
  options.log = std::make_shared<NullLogger>();
  absl::Status answer;  // It is OK if the other server is too slow.
  for (int i = 0; i < 50 && answer.ok(); ++i) {
    answer = CheckSingleServerDirectory(options, cluster::CreatedMap(1));
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(answer)) << answer;
  EXPECT_THAT(std::string(answer.message()), HasSubstr("name a new directory"));
  EXPECT_OK(CheckSingleServerDirectory(options, *member->map()));
  EXPECT_OK(CheckSingleServerDirectory(options, cluster::CreatedMap(3)));
  EXPECT_EQ(member->servers().size(), 1u);
}

}  // namespace
}  // namespace lissom::ask_others_test
