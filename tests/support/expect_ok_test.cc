#include "tests/support/expect_ok.h"

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gtest/gtest-spi.h"
#include "gtest/gtest.h"

namespace lissom::expect_ok_test {
namespace {

absl::Status Flush() { return absl::DataLossError("bad block"); }

absl::StatusOr<std::unique_ptr<int>> Open() {
  return absl::UnavailableError("locked");
}

TEST(ExpectOk, PrintsTheExpressionAndItsStatus) {
  EXPECT_NONFATAL_FAILURE(EXPECT_OK(Flush()),
                          "Flush() is not OK: DATA_LOSS: bad block");
  EXPECT_NONFATAL_FAILURE(EXPECT_OK(Open()) << "round 3",
                          "Open() is not OK: UNAVAILABLE: locked\nround 3");
}

TEST(ExpectOk, AssertOkIsFatal) {
  EXPECT_FATAL_FAILURE(ASSERT_OK(Open()), "UNAVAILABLE: locked");
}

TEST(ExpectOk, EvaluatesItsArgumentOnce) {
  int calls = 0;
  EXPECT_OK(absl::StatusOr<int>(++calls));
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace lissom::expect_ok_test
