// GoogleTest's assertions as clang's static analyzer should see them. Only
// clang-tidy reads this header (tests/.clang-tidy); no build does.
//
// A real assertion goes on after a failure, and formats its message through
// many branches. Each one so multiplies the paths through a test, and the
// analyzer reaches its limit after the first few. Here a failure ends the path,
// and a comparison is one call whose result is unknown. The arguments are still
// evaluated, so the analyzer checks the test's own code.

#ifndef LISSOM_TESTS_SUPPORT_ANALYZER_ASSERTIONS_H_
#define LISSOM_TESTS_SUPPORT_ANALYZER_ASSERTIONS_H_
#ifdef __clang_analyzer__
#pragma clang system_header

#include "gtest/gtest.h"

namespace lissom::analyzer {

[[noreturn]] void EndPath();

bool Unknown(const void* a, const void* b);

template <typename A, typename B>
bool Holds(const A& a, const B& b) {
  return Unknown((const void*)__builtin_addressof(a),
                 (const void*)__builtin_addressof(b));
}

}  // namespace lissom::analyzer

#undef GTEST_MESSAGE_AT_
#define GTEST_MESSAGE_AT_(file, line, message, result)                       \
  ::testing::internal::AssertHelper((::lissom::analyzer::EndPath(), result), \
                                    file, line, message) =                   \
      ::testing::Message()

#define LISSOM_ANALYZED_ASSERTION(condition, on_failure) \
  GTEST_AMBIGUOUS_ELSE_BLOCKER_ if (condition);          \
  else on_failure("")

#undef GTEST_PRED_FORMAT1_
#define GTEST_PRED_FORMAT1_(predicate, a, on_failure) \
  LISSOM_ANALYZED_ASSERTION(::lissom::analyzer::Holds(0, a), on_failure)

#undef GTEST_PRED_FORMAT2_
#define GTEST_PRED_FORMAT2_(predicate, a, b, on_failure) \
  LISSOM_ANALYZED_ASSERTION(::lissom::analyzer::Holds(a, b), on_failure)

#undef GTEST_TEST_BOOLEAN_
#define GTEST_TEST_BOOLEAN_(condition, text, actual, expected, on_failure) \
  LISSOM_ANALYZED_ASSERTION(condition, on_failure)

#endif  // __clang_analyzer__
#endif  // LISSOM_TESTS_SUPPORT_ANALYZER_ASSERTIONS_H_
