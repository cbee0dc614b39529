// Workloads that read and write.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/bench/workload.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

absl::Status WriteUntilStopped(Worker& worker) {
  while (!worker.shared.stop.load(std::memory_order_relaxed)) {
    worker.PaceWrite(worker.settings.key_size + worker.settings.value_size);
    LISSOM_RETURN_IF_ERROR(WriteOne(
        worker, worker.KeyOf(worker.random.Uniform(worker.settings.num))));
  }
  return absl::OkStatus();
}

absl::Status MergeUntilStopped(Worker& worker) {
  const uint64_t bytes = worker.settings.key_size + worker.settings.value_size;
  while (!worker.shared.stop.load(std::memory_order_relaxed)) {
    worker.PaceWrite(bytes);
    LISSOM_RETURN_IF_ERROR(worker.session.Merge(
        worker.KeyOf(worker.random.Uniform(worker.settings.num)),
        worker.values.Next()));
    LISSOM_RETURN_IF_ERROR(worker.session.Commit(worker.settings.sync));
    worker.Done(Op::kWrite, 1, bytes);
  }
  return absl::OkStatus();
}

// So many reads, then so many writes, hundred in all; again and again.
absl::Status ReadRandomWriteRandom(Worker& worker) {
  uint64_t reads = 0;
  uint64_t writes = 0;
  uint64_t reads_left = 0;
  uint64_t writes_left = 0;
  const Settings& settings = worker.settings;
  Budget budget(worker, settings.ReadWrites());
  while (budget.Next() > 0) {
    const std::string_view key =
        worker.KeyOf(worker.random.Uniform(settings.num));
    if (reads_left == 0 && writes_left == 0) {
      reads_left = settings.readwritepercent;
      writes_left = 100 - reads_left;
    }
    if (reads_left > 0) {
      worker.PaceReads(1);
      LISSOM_RETURN_IF_ERROR(ReadOne(worker, key));
      --reads_left;
      ++reads;
    } else {
      worker.PaceWrite(settings.key_size + settings.value_size);
      LISSOM_RETURN_IF_ERROR(WriteOne(worker, key));
      --writes_left;
      ++writes;
    }
  }
  worker.bytes = 0;  // db_bench says no MB/s here.
  worker.message = absl::StrCat("( reads:", reads, " writes:", writes,
                                " total:", settings.ReadWrites(),
                                " found:", worker.found, ")");
  return absl::OkStatus();
}

// A read of a random key, and a write of the same.
absl::Status UpdateRandom(Worker& worker) {
  const Settings& settings = worker.settings;
  uint64_t updates = 0;
  Budget budget(worker, settings.ReadWrites());
  for (; budget.Next() > 0; ++updates) {
    worker.PaceReads(1);
    worker.PaceWrite(settings.key_size + settings.value_size);
    const std::string_view key =
        worker.KeyOf(worker.random.Uniform(settings.num));
    LISSOM_ASSIGN_OR_RETURN(const Found found, worker.session.Get(key));
    worker.found += found.entries;
    const std::string_view value = worker.values.Next();
    worker.session.Put(key, value);
    LISSOM_RETURN_IF_ERROR(worker.session.Commit(settings.sync));
    worker.Done(Op::kUpdate, 1, found.bytes + key.size() + value.size());
  }
  worker.message =
      absl::StrCat("( updates:", updates, " found:", worker.found, ")");
  return absl::OkStatus();
}

// The keys are in order, so that locks cannot deadlock. A transaction that had
// a conflict is repeated, and counts once.
absl::Status TransactRandom(Worker& worker, Transactions kind) {
  const Settings& settings = worker.settings;
  std::array<std::string, 4> keys;
  uint64_t conflicts = 0;
  Budget budget(worker, settings.ReadWrites());
  while (budget.Next() > 0) {
    for (std::string& key : keys) {
      key = worker.KeyOf(worker.random.Uniform(settings.num));
    }
    std::sort(keys.begin(), keys.end());
    const std::string_view value = worker.values.Next();
    const uint64_t bytes = keys.size() * (settings.key_size + value.size());
    worker.PaceWrite(bytes);
    for (;; ++conflicts) {
      LISSOM_ASSIGN_OR_RETURN(
          const bool committed,
          worker.session.Transact(kind, keys, value, settings.sync));
      if (committed) break;
    }
    worker.Done(Op::kUpdate, 1, bytes);
  }
  worker.message = absl::StrCat("( conflicts:", conflicts, ")");
  return absl::OkStatus();
}

// Each transaction adds the same number to one random counter in each of
// --transaction_sets sets. Keys and counters are decimal text, as in db_bench.
absl::Status IncrementCounters(Worker& worker) {
  const Settings& settings = worker.settings;
  const Transactions kind = settings.optimistic_transaction_db
                                ? Transactions::kOptimistic
                                : Transactions::kLocks;
  std::vector<std::string> keys(settings.transaction_sets);
  std::string sum;
  uint64_t aborts = 0;
  Budget budget(worker, settings.ReadWrites());
  while (budget.Next() > 0) {
    for (size_t set = 0; set < keys.size(); ++set) {
      keys[set] = absl::StrCat(absl::Dec(set + 1, absl::kZeroPad4),
                               worker.random.Uniform(settings.num));
    }
    const uint64_t increment = 1 + worker.random.Uniform(100);
    uint64_t bytes = 0;
    const auto add = [&](size_t set, std::string_view old_value) {
      uint64_t counter = 0;
      if (!absl::SimpleAtoi(ToAbsl(old_value), &counter)) counter = 0;
      sum = absl::StrCat(counter + increment);
      bytes += keys[set].size() + sum.size();
      return std::string_view(sum);
    };
    LISSOM_ASSIGN_OR_RETURN(const bool committed,
                            worker.session.Update(kind, keys, add));
    if (!committed) ++aborts;
    worker.Done(Op::kUpdate, 1, bytes);
    worker.PaceWrite(bytes);
  }
  worker.message = absl::StrCat("( transactions:", worker.done.load(),
                                " aborts:", aborts, ")");
  return absl::OkStatus();
}

}  // namespace

std::vector<Workload> MixedWorkloads() {
  return {
      {.name = "readwhilewriting",
       .help = "get random keys while one more thread puts random keys",
       .run = ReadRandom,
       .beside = WriteUntilStopped},
      {.name = "readwhilemerging",
       .help = "get random keys while one more thread merges into random keys",
       .run = ReadRandom,
       .beside = MergeUntilStopped},
      {.name = "seekrandomwhilewriting",
       .help = "seekrandom while one more thread puts random keys",
       .run = SeekRandom,
       .beside = WriteUntilStopped},
      {.name = "seekrandomwhilemerging",
       .help = "seekrandom while one more thread merges into random keys",
       .run = SeekRandom,
       .beside = MergeUntilStopped},
      {.name = "readrandomwriterandom",
       .help = "get and put random keys, --readwritepercent of them gets",
       .run = ReadRandomWriteRandom},
      {.name = "updaterandom",
       .help = "get a random key, then put it",
       .run = UpdateRandom},
      {.name = "randomtransaction",
       .help = "increment --transaction_sets random counters in a transaction",
       .needs_no_fill = true,
       .run = IncrementCounters},
      {.name = "locktransaction",
       .help = "get and put 4 random keys in a transaction with locks",
       .run =
           [](Worker& worker) {
             return TransactRandom(worker, Transactions::kLocks);
           }},
      {.name = "optimistictransaction",
       .help = "get and put 4 random keys in an optimistic transaction",
       .run =
           [](Worker& worker) {
             return TransactRandom(worker, Transactions::kOptimistic);
           }},
  };
}

}  // namespace lissom::bench
