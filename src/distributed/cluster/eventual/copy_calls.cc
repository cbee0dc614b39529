#include "src/distributed/cluster/eventual/copy_calls.h"

#include <algorithm>

namespace lissom::cluster {

bool CopyAnswers::Asks(ServerNumber server) const {
  return std::find(servers_.begin(), servers_.end(), server) != servers_.end();
}

void CopyAnswers::AddServer(ServerNumber server) {
  if (!Asks(server)) servers_.push_back(server);
}

void CopyAnswers::Add(ServerNumber from,
                      const std::optional<VersionedRecord>& other) {
  if (answered_.Contains(from) || !Asks(from)) return;
  answered_.Insert(from);
  all_.push_back({.from = from, .other = other});
}

void CopyAnswers::Clear() {
  answered_ = {};
  all_.clear();
}

VersionedRecord CopyAnswers::MergeAll() const {
  VersionedRecord record;
  for (const Answer& answer : all_) {
    if (answer.other.has_value()) Merge(&record, *answer.other);
  }
  return record;
}

}  // namespace lissom::cluster
