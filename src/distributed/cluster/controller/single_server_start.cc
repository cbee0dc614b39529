#include "src/distributed/cluster/controller/single_server_start.h"

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {

void SingleServerStart::MakeQuestion(Hello* hello) const {
  Server joining = self_;
  joining.number = 0;
  hello->server = 0;
  hello->joins = std::move(joining);
}

absl::Status SingleServerStart::TakeRefusal(const absl::Status& why,
                                            std::string_view map) {
  if (map.empty()) {  // A server that refuses the certificate names no map.
    is_joining_ = !absl::IsUnauthenticated(why);
    return absl::OkStatus();
  }
  is_joining_ = false;
  const absl::StatusOr<Map> theirs = DecodeMap(map);
  if (theirs.ok() && theirs->cluster == cluster_) {
    if (theirs->servers.size() > 1) return absl::OkStatus();
    // A copy may advertise the same address, but the original does not wait.
    is_self_ = theirs->servers.front().address == self_.address &&
               why.GetPayload(kAwaitedAddress) == absl::Cord(address_);
    if (is_self_) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "this directory is a copy of the directory of the server at ", address_,
        ". To join, name a new directory"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this directory was started alone before, so it is a cluster of its own, "
      "and the server at ",
      address_,
      " belongs to another cluster. To join, name a new directory. To keep "
      "this one and its keys, leave out --join"));
}

absl::Status SingleServerStart::WhyWaiting() const {
  absl::Status why = NotWritten(absl::StrCat(
      "this directory was started alone before, and the server waits to learn "
      "whether the one that it is to join, at ",
      address_, ", belongs to another cluster"));
  why.SetPayload(kAwaitedAddress, absl::Cord(address_));
  return why;
}

}  // namespace lissom::cluster
