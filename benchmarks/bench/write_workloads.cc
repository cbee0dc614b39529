// Workloads that fill, overwrite and delete.
#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmarks/bench/workload.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

enum class Order { kSequential, kRandom, kShuffled };

struct FillPlan {
  Order order = Order::kSequential;
  uint64_t puts = 0;
  uint64_t keys = 0;  // That random ones are drawn from.
  uint64_t batch_size = 1;
  bool sync = false;
  bool merge = false;  // Instead of puts.
};

// Returns the element at `position` of a random order of the numbers below
// `count`, without storing that order. Each round is a bijection on the numbers
// that have as many bits as `count`, and a result that is too large is mixed
// again. Requires: position < count.
uint64_t Shuffled(uint64_t position, uint64_t count,
                  const std::array<uint64_t, 3>& rounds) {
  const uint64_t mask = std::bit_ceil(count) - 1;
  const int shift = std::popcount(mask) / 2 + 1;
  do {
    for (const uint64_t round : rounds) {
      position = ((position + round) * 0x9e3779b97f4a7c15U) & mask;
      position ^= position >> shift;
    }
  } while (position >= count);
  return position;
}

absl::Status Fill(Worker& worker, const FillPlan& plan) {
  const uint64_t entry_bytes =
      worker.settings.key_size + worker.settings.value_size;
  // A fill that puts each key once ignores --duration.
  Budget budget = plan.order == Order::kRandom
                      ? Budget(worker, plan.puts)
                      : Budget::Count(worker, plan.puts);
  std::array<uint64_t, 3> rounds = {};
  if (plan.order == Order::kShuffled) {
    for (uint64_t& round : rounds) round = worker.random.Next();
  }
  uint64_t next = 0;
  while (const uint64_t count = budget.Next(plan.batch_size)) {
    worker.PaceWrite(count * entry_bytes);
    for (uint64_t i = 0; i < count; ++i) {
      uint64_t index = plan.order == Order::kRandom
                           ? worker.random.Uniform(plan.keys)
                           : next++;
      if (plan.order == Order::kShuffled) {
        index = Shuffled(index, plan.keys, rounds);
      }
      const std::string_view key = worker.KeyOf(index);
      if (plan.merge) {
        LISSOM_RETURN_IF_ERROR(worker.session.Merge(key, worker.values.Next()));
      } else {
        worker.session.Put(key, worker.values.Next());
      }
    }
    LISSOM_RETURN_IF_ERROR(worker.session.Commit(plan.sync));
    worker.Done(Op::kWrite, count, count * entry_bytes);
  }
  return absl::OkStatus();
}

FillPlan PlanOf(const Worker& worker, Order order) {
  return {.order = order,
          .puts = worker.settings.Writes(),
          .keys = worker.settings.num,
          .batch_size = worker.settings.batch_size,
          .sync = worker.settings.sync};
}

absl::Status FillSeq(Worker& worker) {
  return Fill(worker, PlanOf(worker, Order::kSequential));
}

absl::Status FillRandom(Worker& worker) {
  return Fill(worker, PlanOf(worker, Order::kRandom));
}

absl::Status FillUniqueRandom(Worker& worker) {
  FillPlan plan = PlanOf(worker, Order::kShuffled);
  plan.keys = std::max(plan.keys, plan.puts);
  return Fill(worker, plan);
}

absl::Status MergeRandom(Worker& worker) {
  FillPlan plan = PlanOf(worker, Order::kRandom);
  plan.merge = true;
  return Fill(worker, plan);
}

// A thousandth of the operations, as each waits for the disk.
absl::Status FillSync(Worker& worker) {
  FillPlan plan = PlanOf(worker, Order::kRandom);
  plan.keys = std::max<uint64_t>(worker.settings.num / 1000, 1);
  plan.puts = worker.settings.writes.value_or(plan.keys);
  plan.sync = true;
  LISSOM_RETURN_IF_ERROR(Fill(worker, plan));
  worker.message = absl::StrCat("(", worker.done.load(), " ops)");
  return absl::OkStatus();
}

absl::Status FillBatch(Worker& worker) {
  FillPlan plan = PlanOf(worker, Order::kSequential);
  plan.batch_size = 1000;
  return Fill(worker, plan);
}

absl::Status Erase(Worker& worker, Order order) {
  Budget budget = order == Order::kSequential
                      ? Budget::Count(worker, worker.settings.Deletes())
                      : Budget(worker, worker.settings.Deletes());
  uint64_t next = 0;
  while (const uint64_t count = budget.Next(worker.settings.batch_size)) {
    worker.PaceWrite(count * worker.settings.key_size);
    for (uint64_t i = 0; i < count; ++i) {
      worker.session.Delete(
          worker.KeyOf(order == Order::kSequential
                           ? next++
                           : worker.random.Uniform(worker.settings.num)));
    }
    LISSOM_RETURN_IF_ERROR(worker.session.Commit(worker.settings.sync));
    worker.Done(Op::kDelete, count, 0);
  }
  return absl::OkStatus();
}

absl::Status DeleteSeq(Worker& worker) {
  return Erase(worker, Order::kSequential);
}
absl::Status DeleteRandom(Worker& worker) {
  return Erase(worker, Order::kRandom);
}

// Deletes the same keys as deleteseq, a hundred with each range delete.
absl::Status DeleteRange(Worker& worker) {
  constexpr uint64_t kKeys = 100;
  const uint64_t keys = worker.settings.Deletes();
  Budget budget = Budget::Count(worker, (keys + kKeys - 1) / kKeys);
  for (uint64_t first = 0; budget.Next() != 0; first += kKeys) {
    worker.PaceWrite(2 * worker.settings.key_size);
    const std::string begin(worker.KeyOf(first));
    LISSOM_RETURN_IF_ERROR(worker.session.DeleteRange(
        begin, worker.KeyOf(std::min(first + kKeys, keys))));
    LISSOM_RETURN_IF_ERROR(worker.session.Commit(worker.settings.sync));
    worker.Done(Op::kDelete, 1, 0);
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<Workload> WriteWorkloads() {
  return {
      {.name = "fillseq",
       .help = "put all keys in order into an empty database",
       .fresh_db = true,
       .run = FillSeq},
      {.name = "fillrandom",
       .help = "put random keys into an empty database",
       .fresh_db = true,
       .run = FillRandom},
      {.name = "filluniquerandom",
       .help = "put all keys in random order into an empty database, with one "
               "thread",
       .fresh_db = true,
       .one_thread = true,
       .run = FillUniqueRandom},
      {.name = "fillsync",
       .help = "num / 1000 puts with sync into an empty database",
       .fresh_db = true,
       .run = FillSync},
      {.name = "fillbatch",
       .help = "fillseq in batches of 1000",
       .fresh_db = true,
       .run = FillBatch},
      {.name = "overwrite",
       .help = "put random keys into the existing database",
       .run = FillRandom},
      {.name = "mergerandom",
       .help = "merge values into random keys of the existing database",
       .run = MergeRandom},
      {.name = "deleteseq",
       .help = "delete all keys in order",
       .run = DeleteSeq},
      {.name = "deleterandom",
       .help = "delete random keys",
       .run = DeleteRandom},
      {.name = "deleterange",
       .help = "delete all keys in order, 100 with each range delete",
       .run = DeleteRange},
  };
}

}  // namespace lissom::bench
