#include "src/cluster/keyspace/lone_flush.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "src/cluster/store/stored_keys.h"

namespace lissom::cluster {

bool FlushAlone(Store& store, LoneTombstones& tombstones, Turn& turn,
                const Message& call, const Command& command) {
  const PageRequest& request = command.page;
  // Rule W3: it stands for all watched keys of the database in the partition.
  const std::string first_place =
      PlaceOfKey(turn.map->FirstSlotOf(call.partition), command.database, "");
  if (!IsStrong(command.database) ||
      !tombstones.MayRemove(call.partition, first_place) ||
      request.first_slot > request.last_slot ||
      turn.map->PartitionOf(request.last_slot) != call.partition) {
    return false;
  }
  const std::optional<Store::Cleared> cleared = store.Clear(
      {.first = request.first_slot, .end = uint32_t{request.last_slot} + 1},
      command.database);
  if (!cleared.has_value()) return false;
  Reply reply;
  reply.page = std::make_shared<const KeyPage>(
      KeyPage{.has_other_databases = cleared->has_other_databases,
              .deleted = cleared->has_deleted ? size_t{1} : size_t{0}});
  turn.Answer(0, call.partition, call.call, ClientAnswer{std::move(reply)});
  return true;
}

}  // namespace lissom::cluster
