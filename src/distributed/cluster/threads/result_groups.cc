#include "src/distributed/cluster/threads/result_groups.h"

#include <utility>

#include "src/distributed/cluster/threads/copy_of.h"
#include "util/guarded.h"

namespace lissom::cluster {

void ResultGroups::Add(const std::shared_ptr<ResultSink>& sink,
                       TaggedResult result, bool may_have_written) {
  if (groups_.empty() || groups_.back().sink != sink) {
    groups_.push_back({.sink = sink});
    groups_.back().results.reserve(std::exchange(last_size_, 0));
  }
  groups_.back().may_have_written.push_back(may_have_written);
  groups_.back().results.push_back(std::move(result));
}

void ResultGroups::Revoke(const absl::Status& wrote_nothing,
                          const absl::Status& unknown) {
  for (Group& group : groups_) {
    for (size_t i = 0; i < group.results.size(); ++i) {
      group.results[i].came_back = nullptr;
      group.results[i].reply =
          CopyOf(group.may_have_written[i] ? unknown : wrote_nothing);
    }
  }
}

void ResultGroups::Deliver() {
  for (Group& group : groups_) {
    last_size_ = group.results.size();
    Quietly([&] { group.sink->Take(std::move(group.results)); });
  }
  groups_.clear();
}

}  // namespace lissom::cluster
