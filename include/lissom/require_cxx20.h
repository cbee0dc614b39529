// Stops a compilation in an older standard than C++20 with a single error.
#ifndef LISSOM_REQUIRE_CXX20_H_
#define LISSOM_REQUIRE_CXX20_H_

#if __cplusplus <= 201703L
// A missing file stops the compiler. After an #error it would go on, and report
// each use of C++20.
#include <lissom needs C++20, so compile with -std=c++20>
#endif

#endif  // LISSOM_REQUIRE_CXX20_H_
