#include "tests/src/distributed/cluster/sim/simulated_sweeps.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/sweep/remains.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

// The other clients use the same two partitions.
constexpr const char* kSweptTags[] = {"{a}", "{k}"};

}  // namespace

SimulatedSweeps::SimulatedSweeps(SimulatedCluster& cluster, Database database,
                                 Time end)
    : cluster_(cluster), database_(database), end_(end) {
  SweepLater();
  CallLater();
}

Call SimulatedSweeps::CallOf(Call::Kind kind, const std::string& key) const {
  Call call;
  call.kind = kind;
  call.key = key;
  call.database = database_;
  if (kind == Call::Kind::kSet) call.value = "alive";
  return call;
}

void SimulatedSweeps::SweepLater() {
  World& world = cluster_.world();
  world.After(world.Delay(absl::Milliseconds(1), absl::Seconds(3)), [this] {
    if (has_ended()) return;
    BeginSweep(kSweptTags[cluster_.world().random.Uniform(2)]);
    SweepLater();
  });
}

// It is refused while a copy of the partition moves.
void SimulatedSweeps::BeginSweep(const std::string& key) {
  const Map& map = cluster_.map();
  cluster_
      .Change({.kind = MapChange::Kind::kSweep,
               .partitions = {map.PartitionOf(HashSlotOf(key))},
               .min_epoch = map.version + 1})
      .IgnoreError();
}

// Until the faults end, a read of the eventual database may be stale.
void SimulatedSweeps::CallLater() {
  World& world = cluster_.world();
  world.After(world.Delay({}, absl::Milliseconds(600)), [this] {
    if (has_ended()) return;
    CallLater();
    const ServerNumber number = cluster_.DrawServer();
    if (!cluster_.is_up(number)) return;
    Random& random = cluster_.world().random;
    if (database_ == Database::kEventual || deleted_.empty() ||
        !random.OneIn(3)) {
      return WriteAndDelete(number);
    }
    const std::string key = deleted_[random.Uniform(deleted_.size())];
    cluster_.Submit(number, CallOf(Call::Kind::kGet, key),
                    [this, key](const absl::StatusOr<Reply>& reply) {
                      TakeRead(key, reply);
                    });
  });
}

// The pause lets faults come between the two writes.
void SimulatedSweeps::WriteAndDelete(ServerNumber number) {
  const uint64_t count = ++written_;
  const std::string key = absl::StrCat(kSweptTags[count % 2], "dead", count);
  const auto remove = [this](const Call& call) {
    const ServerNumber other = cluster_.DrawServer();
    if (has_ended() || !cluster_.is_up(other)) return;
    cluster_.Submit(other, call,
                    [this, name = call.key](const absl::StatusOr<Reply>& done) {
                      if (done.ok()) deleted_.push_back(name);
                    });
  };
  cluster_.Submit(number, CallOf(Call::Kind::kSet, key),
                  [this, key, remove](const absl::StatusOr<Reply>& reply) {
                    if (!reply.ok()) return;
                    Call call = CallOf(Call::Kind::kDelete, key);
                    if (database_ == Database::kEventual) {
                      call.context = reply->context;
                    }
                    World& world = cluster_.world();
                    world.After(world.Delay({}, absl::Seconds(2)),
                                [remove, call] { remove(call); });
                  });
}

void SimulatedSweeps::TakeRead(const std::string& key,
                               const absl::StatusOr<Reply>& reply) {
  if (back_.empty() && reply.ok() &&
      (reply->value.has_value() || !reply->values.empty())) {
    back_ = key;
  }
}

void SimulatedSweeps::ReadDeletedKeys() {
  ServerNumber number = 0;
  for (const std::string& key : deleted_) {
    number = cluster_.NextUp(number);
    Call call = CallOf(Call::Kind::kGet, key);
    if (database_ == Database::kEventual) {
      call.level = {.read = Consistency::kAll, .strict = true};
      call.all_versions = true;
    }
    const absl::StatusOr<Reply> reply = cluster_.CallAndWait(number, call);
    if (!reply.ok()) return cluster_.world().Fail(reply.status().ToString());
    TakeRead(key, reply);
  }
}

std::string SimulatedSweeps::FindUnswept() {
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    if (!cluster_.is_up(number)) continue;
    for (const auto& [key, record] : cluster_.server(number).Records()) {
      if (!RemainsOf(key, record.value_or(""), number).IsSmaller()) continue;
      return absl::StrCat("no sweep has cleaned ", Escape(key), " at server ",
                          number);
    }
  }
  return "";
}

// A learner gets the deletes that it has missed only with the first new epoch.
std::string SimulatedSweeps::SweepAll() {
  constexpr int kMaxSweeps = 4;
  World& world = cluster_.world();
  std::string unswept = FindUnswept();
  for (int i = 0; i < kMaxSweeps && !unswept.empty(); ++i) {
    SimulatedControl* const control =
        cluster_.control_of(cluster_.NextUp(cluster_.DrawServer()));
    if (control != nullptr) {
      control->controller().Sweep(absl::Minutes(1), [](const absl::Status&) {});
    } else {
      for (const char* const tag : kSweptTags) {
        BeginSweep(tag);
        cluster_.RunUntil(world.now() + absl::Seconds(5));  // Maps are late.
      }
    }
    cluster_.RunUntil(world.now() + absl::Seconds(8));
    unswept = FindUnswept();
  }
  return unswept;
}

uint64_t SimulatedSweeps::CountRemoved() const {
  uint64_t removed = 0;
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    removed += cluster_.server(number).CountSwept();
  }
  return removed;
}

}  // namespace lissom::cluster
