#include "tests/stress/worker.h"

#include <utility>

#include "tests/stress/accounts.h"

namespace lissom::stress {
namespace {

// Of a million steps; what is left over are Gets. `rare` ones rewrite or read
// much, so a large database gets a tenth of them.
struct Weights {
  uint64_t change = 380'000;
  uint64_t multi_get = 90'000;
  uint64_t scan = 40'000;
  uint64_t scan_sets = 25'000;
  uint64_t look_again = 15'000;
  uint64_t sync = 100;
  uint64_t numbers = 200;
  uint64_t cancel = 300;
  uint64_t use_family = 30;
  uint64_t look_at_family = 300;
  uint64_t flush = 60;    // Rare.
  uint64_t compact = 20;  // Rare.
  uint64_t verify = 4;    // Rare.
  uint64_t read_only = 20;
  uint64_t copy = 12;
  uint64_t follow = 30;
  uint64_t feed = 30;
  uint64_t set_options = 20;
  uint64_t prefix = 3'000;
  uint64_t transfer = 8'000;
};

Weights WeightsFor(const Flags& flags) {
  Weights weights;
  if (flags.packed != 0 || flags.automatic != 0) {  // These make small tables.
    weights.flush /= 4;
    weights.set_options /= 4;
  }
  if (flags.memory_budget == 0) return weights;
  weights.flush /= 10;
  weights.compact /= 10;
  weights.verify /= 2;
  // A second opener has a budget of its own, which would blur the curve.
  weights.read_only = 0;
  weights.copy = 0;
  weights.follow = 0;
  weights.set_options = 0;  // It would change the sizes.
  return weights;
}

}  // namespace

Worker::Worker(Stage& stage, UpkeepShare& share, uint64_t seed)
    : stage_(stage),
      random_(seed),
      writes_(stage, random_),
      reads_(stage, random_),
      upkeep_(stage, share, random_) {}

void Worker::Fill(uint64_t index, uint64_t workers) {
  const Lease lease = stage_.session.Next();
  for (uint64_t slot = index; slot < stage_.oracle.slots(); slot += workers) {
    if (slot % 8 == 7) continue;  // Absent until it is written.
    if (lease.db == nullptr || !writes_.Fill(lease, slot)) return;
  }
}

bool Worker::Step(const Lease& lease) {
  static const Weights weights = WeightsFor(stage_.session.flags());
  uint64_t draw = random_.Uniform(1'000'000);
  const auto falls_to = [&draw](uint64_t weight) {
    if (draw < weight) return true;
    draw -= weight;
    return false;
  };
  if (falls_to(weights.change)) return writes_.Change(lease);
  if (falls_to(weights.multi_get)) return reads_.MultiGet(lease);
  if (falls_to(weights.scan)) return reads_.Scan(lease);
  if (falls_to(weights.scan_sets)) return reads_.ScanSets(lease);
  if (falls_to(weights.look_again)) return reads_.LookAgain(lease);
  if (falls_to(weights.sync)) return upkeep_.SyncWal(lease);
  if (falls_to(weights.numbers)) return upkeep_.LookAtNumbers(lease);
  if (falls_to(weights.cancel)) return upkeep_.CancelCompactRange(lease);
  if (falls_to(weights.use_family)) return upkeep_.UseFamily(lease);
  if (falls_to(weights.look_at_family)) return upkeep_.LookAtFamily(lease);
  if (falls_to(weights.flush)) return upkeep_.Flush(lease);
  if (falls_to(weights.compact)) return upkeep_.CompactRange(lease);
  if (falls_to(weights.verify)) return upkeep_.Verify(lease);
  if (falls_to(weights.read_only)) return upkeep_.OpenReadOnly(lease);
  if (falls_to(weights.copy)) return upkeep_.Copy(lease);
  if (falls_to(weights.follow)) return upkeep_.Follow(lease);
  if (falls_to(weights.feed)) return upkeep_.ReadFeed(lease);
  if (falls_to(weights.set_options)) return upkeep_.SetOptions(lease);
  if (falls_to(weights.prefix)) return upkeep_.ReadPrefix(lease);
  if (falls_to(weights.transfer)) return Transfer(stage_, lease, random_);
  return reads_.Get(lease);
}

void Worker::Run() {
  Lease lease = stage_.session.Next();
  while (lease.db != nullptr) {
    if (!stage_.session.Stale(lease) && Step(lease)) continue;
    // What is held would count beside the next database's budget.
    if (stage_.session.flags().memory_budget != 0) reads_.LetGo(false);
    Lease next = stage_.session.Next();
    reads_.LetGo(next.db != nullptr);
    lease = std::move(next);
  }
}

}  // namespace lissom::stress
