#include "src/distributed/member/status/overview.h"

#include "src/distributed/cluster/map/plan.h"

namespace lissom {
namespace {

// `rows` are by number, from 0 on.
PartitionState StateOfPartition(const cluster::PartitionMap& partition,
                                const std::vector<Overview::Row>& rows) {
  cluster::ServerSet up;
  for (const cluster::ServerNumber owner : partition.owners()) {
    const Overview::Row& row = rows[owner];
    if (!row.is_down && !row.report.refuses_writes) up.Insert(owner);
  }
  if (!MajorityCounts(partition, up)) return PartitionState::kNoMajority;
  if (CountReplicas(partition, up) < partition.replicas().size()) {
    return PartitionState::kDegraded;
  }
  return partition.IsChanging() ? PartitionState::kMoving
                                : PartitionState::kWhole;
}

std::vector<Overview::Row> RowsByNumber(const ClusterStatus& status) {
  std::vector<Overview::Row> rows(1);
  for (const cluster::Server& server : status.map->servers) {
    Overview::Row row = {
        .server = &server,
        .is_down = cluster::Contains(status.down, server.number),
        .is_connected =
            !cluster::Contains(status.not_connected, server.number)};
    if (!row.is_down) row.report = status.ReportOf(server.number);
    rows.push_back(row);
  }
  return rows;
}

}  // namespace

const Overview::Row* Overview::Find(cluster::ServerNumber server) const {
  for (const Row& row : servers) {
    if (row.server->number == server) return &row;
  }
  return nullptr;
}

Overview OverviewOf(const ClusterStatus& status) {
  Overview overview;
  if (status.map == nullptr || status.map->partitions.empty()) return overview;
  overview.open_moves = CountOpenMoves(*status.map);
  std::vector<Overview::Row> rows = RowsByNumber(status);
  const auto note_move = [&](cluster::ServerNumber from,
                             cluster::ServerNumber to) {
    ++rows[to].partitions_to_come;
    // In a settled cluster a learner stays one, and nothing moves.
    if (overview.open_moves == 0) return;
    ++overview.moves[{from, to}];
    ++overview.running_moves;
  };
  for (const cluster::PartitionMap& partition : status.map->partitions) {
    for (const cluster::Replica& replica : partition.replicas()) {
      ++rows[replica.server].partitions;
      if (replica.next != 0) note_move(replica.server, replica.next);
    }
    for (const cluster::ServerNumber learner : partition.learners()) {
      note_move(0, learner);
    }
    PartitionState state = StateOfPartition(partition, rows);
    if (state == PartitionState::kMoving && overview.open_moves == 0) {
      state = PartitionState::kWhole;
    }
    overview.states.push_back(state);
    ++overview.partitions_by_state[static_cast<size_t>(state)];
  }
  for (const Overview::Row& row : rows) {
    if (row.server == nullptr ||
        row.server->state == cluster::Server::State::kGone) {
      continue;
    }
    overview.servers.push_back(row);
    if (row.is_down) ++overview.servers_down;
  }
  return overview;
}

}  // namespace lissom
