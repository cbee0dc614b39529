// LISSOM_RETURN_IF_ERROR(expr): if `expr` is an error, returns it.
// LISSOM_ASSIGN_OR_RETURN(lhs, expr): assigns the value of a StatusOr to `lhs`,
//   or returns its error.
#ifndef LISSOM_UTIL_STATUS_MACROS_H_
#define LISSOM_UTIL_STATUS_MACROS_H_

#include <utility>

#include "absl/base/optimization.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::internal {

// A status that is never destroyed. That is right if it is OK or was moved
// from, because it then owns nothing. A compiler that optimises for size does
// not see this, and would call the destructor twice for each
// LISSOM_RETURN_IF_ERROR.
union PassedStatus {
  [[gnu::always_inline]] ~PassedStatus() {}
  absl::Status status;
};

}  // namespace lissom::internal

#define LISSOM_RETURN_IF_ERROR(expr)                                       \
  do {                                                                     \
    if (::lissom::internal::PassedStatus lissom_passed_{.status = (expr)}; \
        ABSL_PREDICT_FALSE(!lissom_passed_.status.ok())) {                 \
      return std::move(lissom_passed_.status);                             \
    }                                                                      \
  } while (false)

#define LISSOM_MACRO_CONCAT_INNER(a, b) a##b
#define LISSOM_MACRO_CONCAT(a, b) LISSOM_MACRO_CONCAT_INNER(a, b)

// NOLINTBEGIN(bugprone-macro-parentheses): these are a declaration's parts.
#define LISSOM_ASSIGN_OR_RETURN(lhs, expr)                                     \
  LISSOM_ASSIGN_OR_RETURN_IMPL(LISSOM_MACRO_CONCAT(lissom_or_, __LINE__), lhs, \
                               expr)
#define LISSOM_ASSIGN_OR_RETURN_IMPL(statusor, lhs, expr) \
  auto statusor = (expr);                                 \
  if (ABSL_PREDICT_FALSE(!statusor.ok())) {               \
    return std::move(statusor).status();                  \
  }                                                       \
  lhs = *std::move(statusor)
// NOLINTEND(bugprone-macro-parentheses)

#endif  // LISSOM_UTIL_STATUS_MACROS_H_
