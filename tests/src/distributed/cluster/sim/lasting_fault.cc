#include "tests/src/distributed/cluster/sim/lasting_fault.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {
namespace {

// The fault strikes the leader of this tag's partition.
constexpr char kStruckTag[] = "{a}";

struct NamedFault {
  const char* name;
  LastingFault::Kind kind;
  Slowness slowness = Slowness::kNone;
};
constexpr NamedFault kNamedFaults[] = {
    {"nothing", LastingFault::Kind::kNone},
    {"link", LastingFault::Kind::kLink},
    {"pauses", LastingFault::Kind::kPauses},
    {"worker", LastingFault::Kind::kWorker},
    {"death", LastingFault::Kind::kDeath},
    {"slow_disk", LastingFault::Kind::kSlowDisk, Slowness::kDisk},
    {"hanging_disk", LastingFault::Kind::kHangingDisk, Slowness::kDiskHangs},
    {"slow_links", LastingFault::Kind::kSlowLinks, Slowness::kLinks},
    {"starved", LastingFault::Kind::kStarved, Slowness::kProcessor}};

const NamedFault& NamedFaultOf(LastingFault::Kind kind) {
  return kNamedFaults[static_cast<size_t>(kind)];
}

}  // namespace

LastingFault::LastingFault(SimulatedCluster& cluster, Kind kind,
                           Database database, Time end)
    : cluster_(cluster),
      world_(cluster.world()),
      kind_(kind),
      database_(database),
      end_(end) {
  if (const Slowness cause = NamedFaultOf(kind).slowness;
      cause != Slowness::kNone) {
    sick_.emplace(cluster, cause, database, end);
    return;
  }
  world_.After({}, [this] { CallAll(); });
  world_.After(world_.Delay(absl::Seconds(1), absl::Seconds(1)),
               [this] { Begin(); });
}

void LastingFault::Begin() {
  const Map& map = cluster_.map();
  const PartitionNumber partition = map.PartitionOf(HashSlotOf(kStruckTag));
  victim_ = map.partitions[partition].owners().front();
  first_ballot_ = NewestBallot();
  good_from_ = world_.now() + kTimeToRecover;
  switch (kind_) {
    case Kind::kLink:
      return BreakLink();
    case Kind::kPauses:
      return Pause();
    case Kind::kWorker:
      return cluster_.server(victim_).HangWorkerUntil(partition, end_);
    case Kind::kDeath:
      return cluster_.Kill(victim_, /*power_cut=*/world_.random.OneIn(2));
    default:
      return;
  }
}

// If only one direction loses messages, TCP closes that connection. If both do,
// the servers may notice nothing.
void LastingFault::BreakLink() {
  ServerNumber from = victim_;
  auto to = static_cast<ServerNumber>(
      (victim_ + world_.random.Uniform(cluster_.size() - 1)) % cluster_.size() +
      1);
  if (world_.random.OneIn(2)) std::swap(from, to);
  const bool is_one_way = world_.random.OneIn(3);
  cluster_.Cut(from, to, end_);
  if (!is_one_way) cluster_.Cut(to, from, end_);
  if (is_one_way || world_.random.OneIn(2)) cluster_.BreakLink(from, to);
}

void LastingFault::Pause() {
  constexpr absl::Duration kPause = absl::Seconds(4);
  constexpr absl::Duration kBetweenPauses = absl::Milliseconds(1500);
  if (world_.now() + kPause > end_) return;
  if (database_ == Database::kStrong) victim_ = NewestBallot().server;
  good_from_ = world_.now() + kTimeToRecover;
  // When it goes on, it may take the lead back to finish its old writes.
  good_until_ = world_.now() + kPause;
  cluster_.server(victim_).PauseUntil(good_until_);
  world_.After(kPause + kBetweenPauses, [this] { Pause(); });
}

Ballot LastingFault::NewestBallot() {
  Ballot newest;
  if (database_ != Database::kStrong) return newest;
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    for (const auto& [key, bytes] : cluster_.server(number).Records()) {
      if (SlotOfRecord(key) != HashSlotOf(kStruckTag)) continue;
      newest = std::max(newest, DecodeStrongRecord(*bytes)->stamp.ballot);
    }
  }
  return newest;
}

void LastingFault::CallAll() {
  if (world_.now() >= end_ - kTimeToRecover) {
    if (kind_ == Kind::kLink && NewestBallot() != first_ballot_) {
      world_.Fail("a broken link has cost the leader its ballot");
    }
    return;
  }
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    if (number == victim_ && kind_ != Kind::kLink) continue;
    for (const char* const tag : {kStruckTag, "{k}"}) {
      Submit(number, Call::Kind::kSet, tag);
      Submit(number, Call::Kind::kGet, tag);
    }
  }
  world_.After(absl::Milliseconds(100), [this] { CallAll(); });
}

void LastingFault::Submit(ServerNumber number, Call::Kind kind,
                          const std::string& tag) {
  const Call call = {.kind = kind,
                     .key = absl::StrCat(tag, "progress", number),
                     .value = "",
                     .database = database_};
  cluster_.Submit(
      number, call,
      [this, number, begin = world_.now()](const absl::StatusOr<Reply>& reply) {
        if (begin < good_from_ || world_.now() > good_until_) return;
        ++checked_calls_;
        if (reply.ok()) return;
        world_.Fail(absl::StrCat(
            absl::FormatDuration(begin - good_from_ + kTimeToRecover),
            " after the fault at server ", victim_, ", a call through server ",
            number, " fails: ", reply.status().ToString()));
      });
}

std::string ToString(LastingFault::Kind kind) {
  return NamedFaultOf(kind).name;
}

LastingFault::Kind LastingFaultOf(const std::string& name) {
  for (const NamedFault& fault : kNamedFaults) {
    if (fault.name == name) return fault.kind;
  }
  return LastingFault::Kind::kNone;
}

}  // namespace lissom::cluster
