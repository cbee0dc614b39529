#include "src/distributed/cluster/record/ballot.h"

#include "absl/strings/str_cat.h"

namespace lissom::cluster {

std::string ToString(const Ballot& ballot) {
  return absl::StrCat(ballot.epoch, ".", ballot.round, ".n", ballot.server, ".",
                      ballot.start);
}

std::string ToString(const Stamp& stamp) {
  return absl::StrCat(ToString(stamp.ballot), "/", stamp.count);
}

}  // namespace lissom::cluster
