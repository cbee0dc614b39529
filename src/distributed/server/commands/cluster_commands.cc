// The commands for clients of Redis Cluster. They show each server as the
// master of the hash slots that it leads, and no replicas: those clients expect
// that a server is either one or the other.
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/context/client_address.h"

namespace lissom::server {
namespace {

struct SlotRange {
  uint32_t first = 0;
  uint32_t last = 0;
};

// A server as Redis Cluster's clients see it.
struct ShownNode {
  std::string id;
  ClientAddress address;
  bool is_down = false;
  std::vector<SlotRange> slots = {};  // That it leads, in order.
};

struct ShownCluster {
  std::shared_ptr<const cluster::Map> map;
  cluster::ServerNumber self = 0;
  std::map<cluster::ServerNumber, ShownNode> nodes = {};
};

// A router that cannot reach a leader guesses a successor, which may know
// nothing of that. So it shows itself for one such partition, and clients
// include it in their scans: see ScanShare.
std::vector<cluster::ServerNumber> LeadersToShow(const ServerFacts& server,
                                                 const ShownCluster& shown) {
  std::vector<cluster::ServerNumber> leaders = server.leaders();
  if (shown.map == nullptr || shown.map->OwnsAPartition(shown.self))
    return leaders;
  for (cluster::PartitionNumber p = 0; p < leaders.size(); ++p) {
    if (server.leader_of(p) != 0) continue;
    leaders[p] = shown.self;
    break;
  }
  return leaders;
}

// Returns nullopt, and writes the error, while the server has no cluster.
std::optional<ShownCluster> ShowCluster(Invocation& call) {
  const ServerFacts& server = call.server;
  ShownCluster shown = {.map = server.map(), .self = server.self()};
  const std::vector<cluster::ServerNumber> leaders =
      LeadersToShow(server, shown);
  const std::vector<cluster::ServerNumber> down = server.down();
  if (shown.map != nullptr) {
    for (const cluster::Server& each : shown.map->servers) {
      std::optional<ClientAddress> address =
          ClientAddressOf(server, *shown.map, each.number);
      if (!address.has_value()) continue;
      shown.nodes[each.number] = {
          .id = NodeIdOf(*shown.map, each.number),
          .address = *std::move(address),
          .is_down = cluster::Contains(down, each.number)};
    }
  }
  if (!shown.nodes.contains(shown.self) ||
      leaders.size() != shown.map->partitions.size()) {
    call.reply.Error(
        "CLUSTERDOWN this server does not belong to a cluster yet");
    return std::nullopt;
  }
  for (cluster::PartitionNumber partition = 0; partition < leaders.size();
       ++partition) {
    // This server forwards the commands for a leader that has no clients.
    const cluster::ServerNumber leader = leaders[partition];
    std::vector<SlotRange>& slots =
        shown.nodes[shown.nodes.contains(leader) ? leader : shown.self].slots;
    const uint32_t first = shown.map->FirstSlotOf(partition);
    if (slots.empty() || slots.back().last + 1 != first)
      slots.push_back({.first = first});
    slots.back().last = shown.map->FirstSlotOf(partition + 1) - 1;
  }
  return shown;
}

// For the commands from which a client learns the servers.
std::optional<ShownCluster> ShowServers(Invocation& call) {
  std::optional<ShownCluster> shown = ShowCluster(call);
  if (!shown.has_value()) return std::nullopt;
  call.session.shown_leaders.clear();
  for (const auto& [number, node] : shown->nodes) {
    if (!node.slots.empty()) call.session.shown_leaders.push_back(number);
  }
  return shown;
}

void RunClusterSlots(Invocation& call) {
  const std::optional<ShownCluster> shown = ShowServers(call);
  if (!shown.has_value()) return;
  std::map<std::pair<uint32_t, uint32_t>, const ShownNode*> ranges;
  for (const auto& [number, node] : shown->nodes) {
    for (const SlotRange& range : node.slots)
      ranges[{range.first, range.last}] = &node;
  }
  resp::Writer& out = call.reply;
  out.Array(ranges.size());
  for (const auto& [range, node] : ranges) {
    out.Array(3);
    out.Integer(range.first);
    out.Integer(range.second);
    out.Array(4);
    out.String(node->address.host);
    out.Integer(node->address.port);
    out.String(node->id);
    out.Map(0);
  }
}

void WriteShard(const ShownNode& node, resp::Writer& out) {
  out.Map(2);
  out.String("slots");
  out.Array(2 * node.slots.size());
  for (const SlotRange& range : node.slots) {
    out.Integer(range.first);
    out.Integer(range.last);
  }
  out.String("nodes");
  out.Array(1);
  out.Map(7);
  out.String("id");
  out.String(node.id);
  out.String("port");
  out.Integer(node.address.port);
  out.String("ip");
  out.String(node.address.host);
  out.String("endpoint");
  out.String(node.address.host);
  out.String("role");
  out.String("master");
  out.String("replication-offset");
  out.Integer(0);
  out.String("health");
  out.String(node.is_down ? "fail" : "online");
}

void RunClusterShards(Invocation& call) {
  const std::optional<ShownCluster> shown = ShowServers(call);
  if (!shown.has_value()) return;
  call.reply.Array(shown->nodes.size());
  for (const auto& [number, node] : shown->nodes) WriteShard(node, call.reply);
}

void RunClusterNodes(Invocation& call) {
  const std::optional<ShownCluster> shown = ShowServers(call);
  if (!shown.has_value()) return;
  std::string text;
  for (const auto& [number, node] : shown->nodes) {
    absl::StrAppend(&text, node.id, " ", node.address.host, ":",
                    node.address.port, "@",
                    node.address.port + kServerPortOffset,
                    number == shown->self ? " myself," : " ", "master",
                    node.is_down ? ",fail" : "", " - 0 0 ", number,
                    node.is_down ? " disconnected" : " connected");
    for (const SlotRange& range : node.slots) {
      absl::StrAppend(&text, " ", range.first);
      if (range.last != range.first) absl::StrAppend(&text, "-", range.last);
    }
    text += "\n";
  }
  call.reply.Text(text);
}

void RunClusterInfo(Invocation& call) {
  const std::optional<ShownCluster> shown = ShowCluster(call);
  if (!shown.has_value()) return;
  uint32_t failed_slots = 0;
  size_t leaders = 0;
  for (const auto& [number, node] : shown->nodes) {
    leaders += node.slots.empty() ? 0 : 1;
    if (!node.is_down) continue;
    for (const SlotRange& range : node.slots)
      failed_slots += range.last - range.first + 1;
  }
  // Clients refuse all commands in the state "fail", but the other slots work.
  call.reply.Text(absl::StrCat(
      "cluster_state:", call.server.ready() ? "ok" : "fail",
      "\r\ncluster_slots_assigned:", cluster::kHashSlotCount,
      "\r\ncluster_slots_ok:", cluster::kHashSlotCount - failed_slots,
      "\r\ncluster_slots_pfail:0\r\ncluster_slots_fail:", failed_slots,
      "\r\ncluster_known_nodes:", shown->nodes.size(), "\r\ncluster_size:",
      leaders, "\r\ncluster_current_epoch:", shown->map->version,
      "\r\ncluster_my_epoch:", shown->self, "\r\n"));
}

void RunClusterMyId(Invocation& call) {
  const std::optional<ShownCluster> shown = ShowCluster(call);
  if (shown.has_value()) call.reply.String(shown->nodes.at(shown->self).id);
}

void RunClusterKeySlot(Invocation& call) {
  call.reply.Integer(cluster::HashSlotOf(call.arguments[2]));
}

void RunAsking(Invocation& call) { call.reply.Ok(); }

void RunReadOnly(Invocation& call) {
  call.session.any_replica = true;
  call.reply.Ok();
}

void RunReadWrite(Invocation& call) {
  call.session.any_replica = false;
  call.reply.Ok();
}

constexpr CommandInfo kClusterCommands[] = {
    {.name = "asking",
     .arity = 1,
     .run = RunAsking,
     .group = "cluster",
     .summary = "Does nothing, because any server can run any command",
     .flags = "fast"},
    {.name = "cluster",
     .arity = -2,
     .group = "cluster",
     .summary = "Shows the map to clients that route by themselves",
     .has_subcommands = true},
    {.name = "cluster|help",
     .arity = 2,
     .run = RunHelp,
     .group = "cluster",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "cluster|info",
     .arity = 2,
     .run = RunClusterInfo,
     .group = "cluster",
     .summary = "Whether all hash slots can be used",
     .flags = "stale"},
    {.name = "cluster|keyslot",
     .arity = 3,
     .run = RunClusterKeySlot,
     .group = "cluster",
     .syntax = "key",
     .summary = "The hash slot of a key",
     .flags = "stale"},
    {.name = "cluster|myid",
     .arity = 2,
     .run = RunClusterMyId,
     .group = "cluster",
     .summary = "The id of this server",
     .flags = "stale"},
    {.name = "cluster|nodes",
     .arity = 2,
     .run = RunClusterNodes,
     .group = "cluster",
     .summary = "The servers and the hash slots that they lead, as text",
     .flags = "stale"},
    {.name = "cluster|shards",
     .arity = 2,
     .run = RunClusterShards,
     .group = "cluster",
     .summary = "The hash slots that each server leads",
     .flags = "loading stale"},
    {.name = "cluster|slots",
     .arity = 2,
     .run = RunClusterSlots,
     .group = "cluster",
     .summary = "The leader of each range of hash slots",
     .flags = "loading stale"},
    {.name = "readonly",
     .arity = 1,
     .run = RunReadOnly,
     .group = "cluster",
     .summary = "Lets one replica answer this connection's reads, perhaps with "
                "older values",
     .flags = "loading stale fast"},
    {.name = "readwrite",
     .arity = 1,
     .run = RunReadWrite,
     .group = "cluster",
     .summary = "Ends READONLY",
     .flags = "loading stale fast"},
};

}  // namespace

std::span<const CommandInfo> ClusterCommands() { return kClusterCommands; }

}  // namespace lissom::server
