// EXPECT_OK(x) and ASSERT_OK(x) check that an absl::Status or an
// absl::StatusOr is OK. A failure prints the expression and its status:
//
//   db->Flush() is not OK: RESOURCE_EXHAUSTED: the disk is full
//
// They evaluate x once and do not copy it. More text may follow with <<.
#ifndef LISSOM_TESTS_SUPPORT_EXPECT_OK_H_
#define LISSOM_TESTS_SUPPORT_EXPECT_OK_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gtest/gtest.h"

#define EXPECT_OK(x) EXPECT_PRED_FORMAT1(::lissom::IsOkStatus, x)
#define ASSERT_OK(x) ASSERT_PRED_FORMAT1(::lissom::IsOkStatus, x)

namespace lissom {

inline testing::AssertionResult IsOkStatus(const char* expression,
                                           const absl::Status& status) {
  if (status.ok()) return testing::AssertionSuccess();
  return testing::AssertionFailure() << expression << " is not OK: " << status;
}

template <typename T>
testing::AssertionResult IsOkStatus(const char* expression,
                                    const absl::StatusOr<T>& result) {
  return IsOkStatus(expression, result.status());
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_EXPECT_OK_H_
