#include "src/distributed/cluster/calls/quorum_calls.h"

#include <algorithm>

#include "util/check.h"

namespace lissom::cluster {

void QuorumAnswers::Add(ServerNumber from, const StrongRecord& found) {
  if (answered_.Contains(from) || !partition_->IsOwner(from)) return;
  answered_.Insert(from);
  found_.push_back({.from = from, .record = found});
}

void QuorumAnswers::Clear() {
  answered_ = {};
  found_.clear();
}

const StrongRecord& QuorumAnswers::Highest() const {
  LISSOM_DCHECK(!found_.empty());
  return std::max_element(found_.begin(), found_.end(),
                          [](const Found& a, const Found& b) {
                            return a.record.stamp < b.record.stamp;
                          })
      ->record;
}

const StrongRecord* QuorumAnswers::Agreed() const {
  for (const Found& candidate : found_) {
    ServerSet agreeing;
    for (const Found& other : found_) {
      if (other.record.stamp == candidate.record.stamp) {
        agreeing.Insert(other.from);
      }
    }
    if (MajorityCounts(*partition_, agreeing)) return &candidate.record;
  }
  return nullptr;
}

}  // namespace lissom::cluster
