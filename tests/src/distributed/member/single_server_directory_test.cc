// A directory that was alone is told to join a server that does not answer at
// first. Also tests single_server_start.h.
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/member/cluster_status.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"

namespace lissom::single_server_directory_test {
namespace {

using ::testing::HasSubstr;

class SingleServerDirectoryTest : public testing::Test {
 protected:
  SingleServerDirectoryTest() {
    single_.options.partitions = 64;
    EXPECT_OK(Submit(*single_.Open(), Set("otter", "urchins")));
  }

  const ReservedPort single_port_{"127.0.0.1"};
  const ReservedPort other_port_{"127.0.0.1"};
  Directory single_{single_port_.address()};
  Directory other_{other_port_.address()};
};

TEST_F(SingleServerDirectoryTest,
       ItIsNotReadyAndStopsIfTheOtherHasAnotherCluster) {
  single_.options.join = other_port_.address();
  std::unique_ptr<Member> single = single_.Open();
  EXPECT_THAT(CallOnce(*single, Set("heron", "fish")).status().ToString(),
              HasSubstr("nothing was written: this directory was started"));
  const ClusterStatus status = StatusOf(*single);
  ASSERT_EQ(status.alarms.size(), 1u);
  EXPECT_EQ(status.alarms[0].name, "join_unanswered");

  const std::unique_ptr<Member> other = other_.Open();
  const absl::Status ready = single->AwaitReady(kDeadline);
  EXPECT_TRUE(absl::IsFailedPrecondition(ready)) << ready;
  EXPECT_THAT(ready.ToString(), HasSubstr("belongs to another cluster"));
  EXPECT_TRUE(other->ready());

  single.reset();
  single_.options.join = "";
  EXPECT_EQ(Submit(*single_.Open(), Get("otter"))->value, "urchins");
}

TEST_F(SingleServerDirectoryTest, ItBeginsIfTheOtherJoinsIt) {
  single_.options.join = other_port_.address();
  other_.options.join = single_port_.address();
  const std::unique_ptr<Member> other = other_.Open();
  const std::unique_ptr<Member> single = single_.Open();
  ASSERT_OK(other->AwaitReady(kDeadline));
  EXPECT_EQ(Submit(*other, Get("otter"))->value, "urchins");
}

TEST_F(SingleServerDirectoryTest,
       ItBeginsIfItIsToldToJoinItselfAtAnotherAddress) {
  single_.options.advertise = other_port_.address();
  single_.options.join = single_port_.address();
  EXPECT_EQ(single_.Open()->AwaitReady(kDeadline), absl::OkStatus());
}

TEST_F(SingleServerDirectoryTest, ACopyThatIsToldToJoinTheOriginalStops) {
  const std::shared_ptr<FileSystem> copy =
      dynamic_cast<MemoryFileSystem&>(*single_.options.db.file_system).Clone();
  const ReservedPort shared("127.0.0.1");
  single_.options.advertise = shared.address();
  const std::unique_ptr<Member> single = single_.Open();
  other_.options.db.file_system = copy;
  other_.options.join = single_port_.address();
  for (const std::string& advertise : {std::string(), shared.address()}) {
    other_.options.advertise = advertise;
    EXPECT_THAT(other_.Open()->AwaitReady(kDeadline).ToString(),
                HasSubstr("is a copy of the directory of the server at"));
  }
  EXPECT_OK(Submit(*single, Set("heron", "fish")));
}

TEST_F(SingleServerDirectoryTest, ACopyFromBeforeTheOtherJoinedIsNeverReady) {
  const std::shared_ptr<FileSystem> copy =
      dynamic_cast<MemoryFileSystem&>(*single_.options.db.file_system).Clone();
  other_.options.join = single_port_.address();
  std::unique_ptr<Member> single = single_.Open();
  const std::unique_ptr<Member> other = other_.Open();
  ASSERT_OK(other->AwaitSettled(kDeadline));
  single.reset();

  single_.options.db.file_system = copy;
  single_.options.join = other_port_.address();
  EXPECT_THAT(single_.Open()->AwaitReady(kDeadline).ToString(),
              HasSubstr("is an old copy"));
}

}  // namespace
}  // namespace lissom::single_server_directory_test
