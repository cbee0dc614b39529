#include "src/distributed/cluster/threads/operator_requests.h"

#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/manual_clock.h"

namespace lissom::cluster::operator_requests_test {
namespace {

using ::testing::ElementsAre;

class OperatorRequestsTest : public testing::Test {
 protected:
  std::function<void(absl::Status)> Track(int seconds) {
    return requests_.Track<absl::Status>(
        absl::Seconds(seconds),
        [this](const absl::Status& status) { results_.push_back(status); });
  }
  void EndOverdueAfter(int seconds) {
    clock_.Advance(absl::Seconds(seconds));
    requests_.EndOverdue(hangs_);
  }

  const absl::Status hangs_ = absl::UnavailableError("the disk hangs");
  ManualClock clock_;
  OperatorRequests requests_{clock_};
  std::vector<absl::Status> results_;
};

TEST_F(OperatorRequestsTest, EndsEachRequestAtItsOwnTimeout) {
  Track(10);
  Track(5);
  Track(5);
  EndOverdueAfter(4);
  EXPECT_THAT(results_, ElementsAre());
  EndOverdueAfter(1);
  EXPECT_THAT(results_, ElementsAre(hangs_, hangs_));
  EndOverdueAfter(5);
  EXPECT_EQ(results_.size(), 3U);
}

TEST_F(OperatorRequestsTest, OnlyTheFirstResultCounts) {
  const auto in_time = Track(5);
  const auto late = Track(5);
  in_time(absl::OkStatus());
  EndOverdueAfter(5);
  late(absl::OkStatus());
  EXPECT_THAT(results_, ElementsAre(absl::OkStatus(), hangs_));
}

// The result of a backup is of this kind.
TEST_F(OperatorRequestsTest, EndsARequestForAValue) {
  requests_.Track<absl::StatusOr<int>>(
      absl::Seconds(1), [this](const absl::StatusOr<int>& result) {
        results_.push_back(result.status());
      });
  EndOverdueAfter(1);
  EXPECT_THAT(results_, ElementsAre(hangs_));
}

}  // namespace
}  // namespace lissom::cluster::operator_requests_test
