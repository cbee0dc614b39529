// Subtraction of sizes that stops at zero.
#ifndef LISSOM_UTIL_EXCESS_H_
#define LISSOM_UTIL_EXCESS_H_

#include <cstdint>

namespace lissom {

// Returns a - b, or 0 if b is larger.
constexpr uint64_t Excess(uint64_t a, uint64_t b) { return a > b ? a - b : 0; }

}  // namespace lissom

#endif  // LISSOM_UTIL_EXCESS_H_
