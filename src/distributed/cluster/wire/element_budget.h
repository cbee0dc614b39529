// ElementBudget counts the fields and the elements of repeated fields in one
// frame, before protobuf parses them. An empty element takes two bytes in the
// frame, but protobuf allocates fifty and more for it.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_ELEMENT_BUDGET_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_ELEMENT_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace lissom::cluster {

class ElementBudget {
 public:
  // A frame is closed at 1 MiB, which holds half as many at most. Its last
  // message lists some thousand keys.
  static constexpr size_t kMaxElements = size_t{1} << 21;

  // Each takes the bytes of that message of cluster.proto. kDataLoss: they are
  // malformed, or the frame has too many elements with them. A Message with
  // more than one body is malformed, although protobuf would parse it.
  absl::Status TakeMessage(std::string_view bytes);
  absl::Status TakeHello(std::string_view bytes);

 private:
  using Inside = absl::FunctionRef<absl::Status(uint32_t, std::string_view)>;

  // Counts the fields of `bytes`, and passes the number and the content of each
  // length-delimited one to `inside`.
  absl::Status TakeFields(std::string_view bytes, Inside inside);
  absl::Status TakeFields(std::string_view bytes);
  absl::Status Take(size_t elements);

  size_t left_ = kMaxElements;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_ELEMENT_BUDGET_H_
