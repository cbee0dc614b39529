// The smallest damage that a test can do to stored bytes.
#ifndef LISSOM_TESTS_SUPPORT_FLIP_BIT_H_
#define LISSOM_TESTS_SUPPORT_FLIP_BIT_H_

#include "util/random.h"

namespace lissom {

inline void FlipRandomBit(char& byte, Random& random) {
  byte = static_cast<char>(byte ^ (1 << random.Uniform(8)));
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_FLIP_BIT_H_
