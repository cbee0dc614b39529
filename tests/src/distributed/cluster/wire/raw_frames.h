// Frames with a right header around any bytes, for tests of those who get them.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_RAW_FRAMES_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_RAW_FRAMES_H_

#include <cstdint>
#include <string>

#include "util/coding.h"
#include "util/hash.h"
#include "util/random.h"

namespace lissom::cluster {

inline std::string FrameOf(const std::string& body) {
  std::string bytes;
  AppendFixed32(&bytes, static_cast<uint32_t>(body.size()));
  AppendFixed32(&bytes, static_cast<uint32_t>(Hash64(body)));
  return bytes + body;
}

inline std::string RandomBytes(Random& random, uint64_t size) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return bytes;
}

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_RAW_FRAMES_H_
