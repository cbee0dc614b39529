// Stops the compilation with a single error if the language standard is older
// than C++20.
#ifndef LISSOM_REQUIRE_CXX20_H_
#define LISSOM_REQUIRE_CXX20_H_

#if __cplusplus <= 201703L
// A missing include file stops the compiler. After an #error it would continue,
// and report every use of C++20.
#include <lissom needs C++20, so compile with -std=c++20>
#endif

#endif  // LISSOM_REQUIRE_CXX20_H_
