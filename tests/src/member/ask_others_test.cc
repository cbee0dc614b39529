#include "src/member/ask_others.h"

#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/cluster/map/created_map.h"
#include "tests/src/member/reserved_port.h"
#include "tests/src/member/test_member.h"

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

}  // namespace
}  // namespace lissom::ask_others_test
