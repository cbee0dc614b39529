// Workloads that have the store do its housekeeping, or tell of it.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmarks/bench/workload.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

absl::Status WaitForIdle(Worker& worker) {
  LISSOM_RETURN_IF_ERROR(worker.engine.Settle());
  worker.Done(Op::kOther, 1, 0);
  return absl::OkStatus();
}

absl::Status Compact(Worker& worker) {
  LISSOM_RETURN_IF_ERROR(worker.engine.CompactAll());
  worker.Done(Op::kOther, 1, 0);
  return absl::OkStatus();
}

absl::Status CompactLevel0(Worker& worker) {
  LISSOM_RETURN_IF_ERROR(worker.engine.CompactLevel0());
  worker.Done(Op::kOther, 1, 0);
  return absl::OkStatus();
}

absl::Status FlushMemtables(Worker& worker) {
  LISSOM_RETURN_IF_ERROR(worker.engine.Flush());
  worker.Done(Op::kOther, 1, 0);
  return absl::OkStatus();
}

absl::Status Stats(Worker& worker) {
  LISSOM_ASSIGN_OR_RETURN(worker.message, worker.engine.Property("stats"));
  return absl::OkStatus();
}

absl::Status LevelStats(Worker& worker) {
  LISSOM_ASSIGN_OR_RETURN(worker.message, worker.engine.Property("levelstats"));
  return absl::OkStatus();
}

absl::Status MemtableStats(Worker& worker) {
  for (const char* name :
       {"num-immutable-mem-table", "cur-size-active-mem-table",
        "cur-size-all-mem-tables", "num-entries-active-mem-table",
        "num-entries-imm-mem-tables"}) {
    LISSOM_ASSIGN_OR_RETURN(const std::string value,
                            worker.engine.Property(name));
    absl::StrAppend(&worker.message, name, ": ", value, "\n");
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<Workload> UpkeepWorkloads() {
  return {
      {.name = "waitforidle",
       .help = "wait until no flush or compaction is left to do",
       .one_thread = true,
       .run = WaitForIdle},
      {.name = "waitforcompaction",
       .help = "db_bench's name for waitforidle",
       .one_thread = true,
       .run = WaitForIdle},
      {.name = "flush",
       .help = "write the memtables to tables",
       .one_thread = true,
       .run = FlushMemtables},
      {.name = "compact",
       .help = "compact all keys into the last level",
       .one_thread = true,
       .run = Compact},
      {.name = "compactall",
       .help = "another name for compact",
       .one_thread = true,
       .run = Compact},
      {.name = "compact0",
       .help =
           "compact the tables of level 0, and wait until the database is idle",
       .one_thread = true,
       .run = CompactLevel0},
      {.name = "memstats",
       .help = "print the sizes of the memtables",
       .one_thread = true,
       .prints = true,
       .run = MemtableStats},
      {.name = "stats",
       .help = "print the database's statistics",
       .one_thread = true,
       .prints = true,
       .run = Stats},
      {.name = "levelstats",
       .help = "print the levels and their sizes",
       .one_thread = true,
       .prints = true,
       .run = LevelStats},
  };
}

}  // namespace lissom::bench
