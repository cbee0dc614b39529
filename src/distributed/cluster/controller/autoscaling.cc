#include "src/distributed/cluster/controller/autoscaling.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/voters.h"
#include "util/guarded.h"

namespace lissom::cluster {

void Autoscaling::Step(const Scaler::View& view, ServerNumber self) {
  const std::optional<Scaler::Decision> decision =
      scaler_.Decide(view, options_.clock->Monotonic());
  servers_wanted_.store(scaler_.servers_wanted());
  const Server* const own = view.map.Find(self);
  if (options_.spare_weight != 0 && own != nullptr &&
      own->state == Server::State::kMember && own->weight == 0 &&
      own->spare_weight != options_.spare_weight) {
    Ask({.change = {.kind = MapChange::Kind::kMakeSpare,
                    .server = self,
                    .weight = options_.spare_weight},
         .text = absl::StrCat("server ", self, " is a spare")});
  } else if (decision.has_value() && FindPlanner(view.map, view.down) == self) {
    Ask(*decision);
  }
}

// The log has a decision only when the voters have agreed to it.
void Autoscaling::Ask(const Scaler::Decision& decision) {
  constexpr absl::Duration kTimeToAgree = absl::Seconds(2);
  const absl::Duration now = options_.clock->Monotonic();
  if (now < next_ask_) return;
  next_ask_ = now + kTimeToAgree;
  updates_.Change(
      decision.change, kTimeToAgree,
      [log = options_.log, text = decision.text](const absl::Status& result) {
        if (result.ok()) Quietly([&] { log->Log(LogLevel::kInfo, text); });
      });
}

}  // namespace lissom::cluster
