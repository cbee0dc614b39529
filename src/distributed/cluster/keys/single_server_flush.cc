#include "src/distributed/cluster/keys/single_server_flush.h"

#include <memory>
#include <optional>
#include <utility>

namespace lissom::cluster {

bool FlushAlone(Store& store, SingleServerTombstones& tombstones, Turn& turn,
                const Message& message, const Call& call) {
  const PageRequest& request = call.page;
  if (!IsStrong(call.database) ||
      !tombstones.MayRemoveAll(message.partition, call.database) ||
      request.first_slot > request.last_slot ||
      turn.map->PartitionOf(request.last_slot) != message.partition) {
    return false;
  }
  const std::optional<Store::Cleared> cleared = store.Clear(
      {.first = request.first_slot, .end = uint32_t{request.last_slot} + 1},
      call.database);
  if (!cleared.has_value()) return false;
  Reply reply;
  reply.page = std::make_shared<const KeyPage>(
      KeyPage{.has_other_databases = cleared->has_other_databases,
              .deleted = cleared->has_deleted ? size_t{1} : size_t{0}});
  turn.Answer(0, message.partition, message.call,
              ClientAnswer{std::move(reply)});
  return true;
}

}  // namespace lissom::cluster
