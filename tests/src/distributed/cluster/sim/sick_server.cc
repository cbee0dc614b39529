#include "tests/src/distributed/cluster/sim/sick_server.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace lissom::cluster {

void SickServer::Strike(SimulatedCluster& cluster, ServerNumber number,
                        Slowness cause, Time end) {
  SimulatedServer& server = cluster.server(number);
  World& world = cluster.world();
  // A sync of an earlier fault may last until that one ends.
  if (IsOfDisk(cause)) end = std::max(end, server.slow_disk().end);
  if (cause == Slowness::kLinks) {
    server.slow_links() = {.delay = absl::Milliseconds(500), .end = end};
  } else if (cause == Slowness::kDisk) {
    server.slow_disk() = {.delay = absl::Milliseconds(1500), .end = end};
  } else if (cause == Slowness::kDiskHangs) {
    server.slow_disk() = {.delay = absl::InfiniteDuration(), .end = end};
  } else if (world.now() < end) {
    server.PauseUntil(std::min(end, world.now() + absl::Milliseconds(380)));
    world.After(absl::Milliseconds(400), [&cluster, number, cause, end] {
      Strike(cluster, number, cause, end);
    });
  }
}

SickServer::SickServer(SimulatedCluster& cluster, Slowness cause,
                       Database database, Time end)
    : cluster_(cluster),
      world_(cluster.world()),
      cause_(cause),
      database_(database),
      end_(end),
      victim_(cluster.DrawServer()),
      fault_(world_.now() + absl::Seconds(3) +
             world_.Delay({}, absl::Seconds(1))),
      writes_(cluster.size() + 1) {
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    world_.After({}, [this, number] { Write(number); });
  }
  world_.After(absl::Seconds(1), [this] { EndSecond(); });
  world_.After(fault_ - world_.now(),
               [this] { Strike(cluster_, victim_, cause_, end_); });
}

// The client of the slow server does not wait for a write that hangs there.
void SickServer::Write(ServerNumber number) {
  static constexpr absl::Duration kThinking = absl::Milliseconds(5);
  if (world_.now() >= end_) return;
  const Call call = {
      .kind = Call::Kind::kSet,
      .key = absl::StrCat("rate", number, ":", world_.random.Uniform(256)),
      .value = "",
      .database = database_};
  const bool waits = number != victim_;
  cluster_.Submit(
      number, call,
      [this, number, waits,
       begin = world_.now()](const absl::StatusOr<Reply>& reply) {
        if (waits) world_.After(kThinking, [this, number] { Write(number); });
        if (reply.ok()) {
          ++writes_[number];
        } else if (begin >= fault_ + kTimeToRecover && world_.now() < end_ &&
                   IsChecked(number)) {
          world_.Fail(absl::StrCat("beside the slow server ", victim_,
                                   " a write through server ", number,
                                   " fails: ", reply.status().ToString()));
        }
      });
  if (!waits) world_.After(4 * kThinking, [this, number] { Write(number); });
}

void SickServer::EndSecond() {
  const std::vector<uint64_t> writes =
      std::exchange(writes_, std::vector<uint64_t>(writes_.size()));
  if (world_.now() > end_) return;
  world_.After(absl::Seconds(1), [this] { EndSecond(); });
  if (world_.now() <= fault_) healthy_ = writes;
  if (world_.now() < fault_ + kTimeToRecover + absl::Seconds(1)) return;
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    const auto sick =
        cluster_.control_of(number)->controller().health().SickServers();
    if (sick.size() != 1 || !sick.contains(victim_) ||
        sick.at(victim_).slowness != cause_) {
      world_.Fail(absl::StrCat("server ", number, " does not know why server ",
                               victim_, " is slow"));
    }
    if (!IsChecked(number)) continue;
    checked_calls_ += writes[number];
    if (2 * writes[number] >= healthy_[number]) continue;
    world_.Fail(absl::StrCat(absl::FormatDuration(world_.now() - fault_),
                             " after server ", victim_, " became slow, server ",
                             number, " does ", writes[number],
                             " writes a second instead of ", healthy_[number]));
  }
}

}  // namespace lissom::cluster
