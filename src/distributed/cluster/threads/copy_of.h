// CopyOf copies an error for another thread, even if there is no memory,
// because the waiting thread must get an answer.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_COPY_OF_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_COPY_OF_H_

#include "absl/status/status.h"
#include "util/error.h"
#include "util/guarded.h"

namespace lissom::cluster {

// Without memory the copy has the code only.
inline absl::Status CopyOf(const absl::Status& error) {
  absl::Status copy(error.code(), "");
  Quietly([&] { copy = CopyForThread(error); });
  return copy;
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_COPY_OF_H_
