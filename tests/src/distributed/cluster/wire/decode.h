// What FrameReader makes of the bytes of one frame, for its tests.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_DECODE_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_DECODE_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/frames.h"
#include "tests/src/distributed/cluster/wire/raw_frames.h"

namespace lissom::cluster {

inline absl::StatusOr<std::optional<Frame>> Decode(const std::string& bytes) {
  FrameReader reader;
  reader.Add(bytes);
  return reader.Next();
}

// Of a frame with this body, which must be refused.
inline std::string ErrorOfBody(const std::string& body) {
  const absl::Status status = Decode(FrameOf(body)).status();
  EXPECT_TRUE(absl::IsDataLoss(status) || absl::IsUnimplemented(status))
      << status;
  return std::string(status.message());
}

// A field with number 100 and the value 1.
inline constexpr char kUnknownField[] = "\xa0\x06\x01";

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_DECODE_H_
