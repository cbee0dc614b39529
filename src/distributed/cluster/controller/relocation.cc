#include "src/distributed/cluster/controller/relocation.h"

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "lissom/logger.h"
#include "util/guarded.h"

namespace lissom::cluster {

std::string ChooseDomain(const std::string& wanted,
                         const std::string& present) {
  if (wanted == "-") return "";
  return wanted.empty() ? present : wanted;
}

std::optional<MapChange> FindRelocation(const Map& map, ServerNumber self,
                                        const Location& wanted) {
  const Server* const own = map.Find(self);
  if (own == nullptr) return std::nullopt;
  const Location now = {.address = own->address,
                        .rack = own->rack,
                        .data_center = own->data_center};
  Location next = now;
  if (!wanted.address.empty()) next.address = wanted.address;
  next.rack = ChooseDomain(wanted.rack, now.rack);
  next.data_center = ChooseDomain(wanted.data_center, now.data_center);
  if (next == now) return std::nullopt;
  return MapChange{.kind = MapChange::Kind::kRelocate,
                   .server = self,
                   .location = std::move(next)};
}

void Relocation::Step(const Map& map, ServerNumber self) {
  constexpr absl::Duration kTimeToAgree = absl::Seconds(2);
  const absl::Duration now = options_.clock->Monotonic();
  if (now < next_ask_) return;
  std::optional<MapChange> change =
      FindRelocation(map, self,
                     {.address = options_.address,
                      .rack = options_.rack,
                      .data_center = options_.data_center});
  if (!change.has_value()) return;
  next_ask_ = now + kTimeToAgree;
  const Location& to = change->location;
  std::string text =
      absl::StrCat("the map now has server ", self, " at ", to.address);
  if (!to.rack.empty()) absl::StrAppend(&text, ", rack ", to.rack);
  if (!to.data_center.empty()) {
    absl::StrAppend(&text, ", data centre ", to.data_center);
  }
  updates_.Change(
      *std::move(change), kTimeToAgree,
      [log = options_.log, text = std::move(text)](const absl::Status& result) {
        if (result.ok()) Quietly([&] { log->Log(LogLevel::kInfo, text); });
      });
}

}  // namespace lissom::cluster
