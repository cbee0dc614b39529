// A directory that was alone is told to join a server that does not answer at
// first. Also tests lone_start.h.
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/member/cluster_status.h"
#include "tests/src/member/reserved_port.h"
#include "tests/src/member/test_member.h"
#include "tests/support/expect_ok.h"

namespace lissom::lone_directory_test {
namespace {

using ::testing::HasSubstr;

class LoneDirectoryTest : public testing::Test {
 protected:
  LoneDirectoryTest() {
    lone_.options.partitions = 64;
    EXPECT_OK(Submit(*lone_.Open(), Set("otter", "urchins")));
  }

  const ReservedPort lone_port_{"127.0.0.1"};
  const ReservedPort other_port_{"127.0.0.1"};
  Directory lone_{lone_port_.address()};
  Directory other_{other_port_.address()};
};

TEST_F(LoneDirectoryTest, ItIsNotReadyAndStopsIfTheOtherHasAnotherCluster) {
  lone_.options.join = other_port_.address();
  std::unique_ptr<Member> lone = lone_.Open();
  EXPECT_THAT(CallOnce(*lone, Set("heron", "fish")).status().ToString(),
              HasSubstr("nothing was written: this directory was started"));
  const ClusterStatus status = StatusOf(*lone);
  ASSERT_EQ(status.alarms.size(), 1u);
  EXPECT_EQ(status.alarms[0].name, "join_unanswered");

  const std::unique_ptr<Member> other = other_.Open();
  const absl::Status ready = lone->AwaitReady(kDeadline);
  EXPECT_TRUE(absl::IsFailedPrecondition(ready)) << ready;
  EXPECT_THAT(ready.ToString(), HasSubstr("belongs to another cluster"));
  EXPECT_TRUE(other->ready());

  lone.reset();
  lone_.options.join = "";
  EXPECT_EQ(Submit(*lone_.Open(), Get("otter"))->value, "urchins");
}

TEST_F(LoneDirectoryTest, ItBeginsIfTheOtherJoinsIt) {
  lone_.options.join = other_port_.address();
  other_.options.join = lone_port_.address();
  const std::unique_ptr<Member> other = other_.Open();
  const std::unique_ptr<Member> lone = lone_.Open();
  ASSERT_OK(other->AwaitReady(kDeadline));
  EXPECT_EQ(Submit(*other, Get("otter"))->value, "urchins");
}

TEST_F(LoneDirectoryTest, ItBeginsIfItIsToldToJoinItselfAtAnotherAddress) {
  lone_.options.advertise = other_port_.address();
  lone_.options.join = lone_port_.address();
  EXPECT_EQ(lone_.Open()->AwaitReady(kDeadline), absl::OkStatus());
}

TEST_F(LoneDirectoryTest, ACopyThatIsToldToJoinTheOriginalStops) {
  const std::shared_ptr<FileSystem> copy =
      dynamic_cast<MemoryFileSystem&>(*lone_.options.db.file_system).Clone();
  const ReservedPort shared("127.0.0.1");
  lone_.options.advertise = shared.address();
  const std::unique_ptr<Member> lone = lone_.Open();
  other_.options.db.file_system = copy;
  other_.options.join = lone_port_.address();
  for (const std::string& advertise : {std::string(), shared.address()}) {
    other_.options.advertise = advertise;
    EXPECT_THAT(other_.Open()->AwaitReady(kDeadline).ToString(),
                HasSubstr("is a copy of the directory of the server at"));
  }
  EXPECT_OK(Submit(*lone, Set("heron", "fish")));
}

TEST_F(LoneDirectoryTest, ACopyFromBeforeTheOtherJoinedIsNeverReady) {
  const std::shared_ptr<FileSystem> copy =
      dynamic_cast<MemoryFileSystem&>(*lone_.options.db.file_system).Clone();
  other_.options.join = lone_port_.address();
  std::unique_ptr<Member> lone = lone_.Open();
  const std::unique_ptr<Member> other = other_.Open();
  ASSERT_OK(other->AwaitSettled(kDeadline));
  lone.reset();

  lone_.options.db.file_system = copy;
  lone_.options.join = other_port_.address();
  EXPECT_THAT(lone_.Open()->AwaitReady(kDeadline).ToString(),
              HasSubstr("is an old copy"));
}

}  // namespace
}  // namespace lissom::lone_directory_test
