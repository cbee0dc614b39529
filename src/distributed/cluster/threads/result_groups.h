// ResultGroups collects the results of a turn, so that each sink gets them with
// one call. Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_RESULT_GROUPS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_RESULT_GROUPS_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/threads/key_access.h"

namespace lissom::cluster {

class ResultGroups {
 public:
  void Add(const std::shared_ptr<ResultSink>& sink, TaggedResult result,
           bool may_have_written = false);
  // The turn was not committed: replaces each result with one of these errors.
  void Revoke(const absl::Status& wrote_nothing, const absl::Status& unknown);
  void Deliver();

 private:
  struct Group {
    std::shared_ptr<ResultSink> sink;
    std::vector<TaggedResult> results = {};
    std::vector<bool> may_have_written = {};  // For each result.
  };

  std::vector<Group> groups_;
  size_t last_size_ = 0;  // The next group is probably as large.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_RESULT_GROUPS_H_
