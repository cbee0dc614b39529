#include "benchmarks/compare/plan.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "benchmarks/compare/shapes.h"
#include "benchmarks/compare/summary.h"
#include "src/tools/terminal.h"
#include "util/strings.h"

namespace lissom::bench {

std::string_view ModeName(Mode mode) {
  constexpr std::string_view kNames[] = {"ci", "quick", "standard", "full"};
  return kNames[static_cast<size_t>(mode)];
}

const std::vector<std::string>& ServerParts() {
  static const std::vector<std::string>& names = *new std::vector<std::string>{
      "deep", "cold", "writers", "ycsb", "sized", "text", "library"};
  return names;
}

Plan PlanFor(Mode mode) {
  Plan plan{.mode = mode, .engines = {"lissom", "rocksdb", "leveldb", "null"}};
  plan.shapes = ShapeNames();
  plan.extra_rows = mode == Mode::kCi || mode == Mode::kFull;
  plan.local_latency = plan.extra_rows;
  if (mode != Mode::kQuick) plan.server_parts = ServerParts();
  switch (mode) {
    case Mode::kCi:
      plan.engines = {"lissom", "rocksdb", "leveldb", "lmdb", "null"};
      plan.read_keys = plan.write_keys = 50'000;
      plan.uncached_keys = 5'000;
      plan.uncached_cache_size = uint64_t{256} << 10;
      plan.real_bytes = 1'000'000;
      plan.shape_scale = 0.002;
      plan.shape_rounds = 1;
      plan.synced_writes = 20;
      plan.rounds = 1;
      plan.slice_operations = 20'000;
      plan.warm_up_slices = 1;
      plan.latency_seconds = plan.put_latency_seconds = 0.2;
      plan.latency_rounds = 1;
      plan.cache_size = uint64_t{64} << 20;
      plan.write_buffer_size = uint64_t{1} << 20;
      plan.series_interval = 0.01;
      plan.judge_busy = false;
      plan.volume = {.rounds = 1,
                     .keys = 4'000,
                     .table_size = uint64_t{128} << 10,
                     .full_speed_seconds = 0.6,
                     .fixed_rate_seconds = 0.2};
      break;
    case Mode::kQuick:
      plan.read_keys = plan.write_keys = plan.uncached_keys = 1'000'000;
      plan.uncached_cache_size = uint64_t{8} << 20;
      plan.real_bytes = 40'000'000;
      plan.shape_scale = 0.1;
      plan.shape_rounds = 2;
      plan.synced_writes = 2'000;
      plan.rounds = 2;
      plan.slice_seconds = 1;
      plan.warm_up_slices = 1;
      plan.latency_seconds = 3;
      plan.latency_rounds = 1;
      plan.put_latency_seconds = 10;
      plan.volume = {.rounds = 1,
                     .keys = 50'000,
                     .table_size = uint64_t{1} << 20,
                     .full_speed_seconds = 6,
                     .fixed_rate_seconds = 3};
      break;
    case Mode::kFull:
      plan.engines = {
          "lissom",           "rocksdb",       "leveldb", "lissom-defaults",
          "rocksdb-defaults", "rocksdb-tuned", "null"};
      plan.readers = {"lmdb"};
      plan.ycsb_engines = {"lissom", "rocksdb", "leveldb", "lmdb"};
      plan.sustained_seconds = 600;
      plan.large_bytes = uint64_t{2} << 30;
      plan.beyond_left_bytes = uint64_t{4} << 30;
      plan.feature_keys = 4'000'000;
      plan.size_factors = {1, 6, 18};
      plan.tails_rate = 15'000;
      plan.server_parts.emplace_back("huge");
      [[fallthrough]];
    case Mode::kStandard:
      plan.writers = {"lissom-mapped"};
      plan.real_engines.emplace_back(kTunedAnchor);
      plan.shape_engines.emplace_back(kTunedAnchor);
      plan.read_keys = 10'000'000;
      plan.write_keys = 3'000'000;
      plan.uncached_keys = 4'000'000;
      plan.uncached_cache_size = uint64_t{32} << 20;
      plan.uncached_readers = {"lissom-mmap"};
      plan.real_bytes = 400'000'000;
      plan.synced_writes = 10'000;
      plan.rounds = 5;
      plan.slice_seconds = 2;
      plan.latency_seconds = 5;
      plan.latency_rounds = 3;
      plan.put_latency_seconds = 30;
      plan.volume.rounds = 3;
      break;
  }
  if (mode == Mode::kStandard) {
    // It spends its time on lissom and RocksDB.
    plan.engines = {"lissom", "rocksdb", "leveldb"};
    plan.readers = {"rocksdb-tuned", "lmdb"};
    plan.writers.emplace_back(kTunedAnchor);
    plan.others_read_every = 3;  // Once in each order.
    plan.others_write_every = 5;
    plan.large_bytes = uint64_t{1} << 30;
  }
  return plan;
}

std::vector<std::string> EnginesThatRead(const Plan& plan) {
  std::vector<std::string> engines = plan.engines;
  engines.insert(engines.end(), plan.readers.begin(), plan.readers.end());
  return engines;
}

std::string NameOf(const Plan& plan) {
  return plan.altered ? "custom" : std::string(ModeName(plan.mode));
}

std::string LabelOf(const Plan& plan) {
  const auto count = [](uint64_t number) { return tools::WithCommas(number); };
  return absl::StrCat(
      "The ", NameOf(plan), " comparison: reads of ", count(plan.read_keys),
      " keys, writes of ", count(plan.write_keys),
      ", keys of 16 bytes, values of 100 that compress by half, ",
      plan.rounds == 1 ? "one round" : absl::StrCat(plan.rounds, " rounds"),
      ", the same ", BytesText(plan.cache_size),
      " of cache and no compression on every side, unless it says otherwise.");
}

const std::vector<ReadCell>& ReadCells() {
  static const std::vector<ReadCell>& cells = *new std::vector<ReadCell>{
      {.id = "readrandom",
       .title = "Random reads",
       .workload = "readrandom",
       .found_percent = 100},
      {.id = "readrandom2",
       .title = "Random reads, 2 threads",
       .workload = "readrandom",
       .threads = 2,
       .found_percent = 100},
      {.id = "multireadrandom",
       .title = "Reads in batches of 32, 2 threads",
       .workload = "multireadrandom",
       .threads = 2,
       .batch_size = 32,
       .found_percent = 100},
      {.id = "readmissing",
       .title = "Reads of missing keys",
       .workload = "readmissing",
       .found_percent = 0},
      {.id = "readseq", .title = "Forward scan", .workload = "readseq"},
      {.id = "readreverse",
       .title = "Backward scan",
       .workload = "readreverse",
       .extra = true},
      {.id = "seekrandom",
       .title = "Seeks",
       .workload = "seekrandom",
       .found_percent = 100},
      {.id = "seekrandom10",
       .title = "Seeks with 10 steps each",
       .workload = "seekrandom",
       .seek_nexts = 10,
       .found_percent = 100,
       .extra = true},
      {.id = "readseq_later",
       .title = "Forward scan, after a while",
       .workload = "readseq",
       .after_warm_up = true},
      {.id = "readreverse_later",
       .title = "Backward scan, after a while",
       .workload = "readreverse",
       .extra = true,
       .after_warm_up = true},
      {.id = "seekrandom_later",
       .title = "Seeks, after a while",
       .workload = "seekrandom",
       .found_percent = 100,
       .after_warm_up = true},
      {.id = "readwhilewriting",
       .title = "Reads beside a writer of 100 k/s",
       .workload = "readwhilewriting",
       .write_rate_limit = uint64_t{100'000} * 116,
       .found_percent = 100},
  };
  return cells;
}

const std::vector<ReadCell>& UncachedCells() {
  static const std::vector<ReadCell>& cells = *new std::vector<ReadCell>{
      {.id = "uncached_readrandom",
       .title = "Uncached random reads",
       .workload = "readrandom",
       .found_percent = 100},
      {.id = "uncached_readzipfian",
       .title = "Uncached zipfian reads",
       .workload = "readzipfian",
       .found_percent = 100,
       .extra = true},
      {.id = "uncached_multireadrandom",
       .title = "Uncached reads in batches of 32",
       .workload = "multireadrandom",
       .batch_size = 32,
       .found_percent = 100},
      {.id = "uncached_seekrandom",
       .title = "Uncached seeks",
       .workload = "seekrandom",
       .found_percent = 100,
       .extra = true},
      {.id = "uncached_readseq",
       .title = "Uncached forward scan",
       .workload = "readseq",
       .extra = true},
  };
  return cells;
}

std::vector<ReadCell> PlannedCells(const Plan& plan,
                                   std::vector<ReadCell> cells) {
  if (!plan.extra_rows) {
    std::erase_if(cells, [](const ReadCell& cell) { return cell.extra; });
  }
  return cells;
}

std::vector<std::string> RoundOrder(const std::vector<std::string>& engines,
                                    uint64_t round, uint64_t every) {
  std::vector<std::string> order;
  for (size_t i = 0; i < engines.size(); ++i) {
    const bool now =
        engines[i] == "null"
            ? round == 0
            : i < 2 || engines[i] == kTunedAnchor || round % every == 0;
    if (now) order.push_back(engines[i]);
  }
  if (round % 2 == 1) std::reverse(order.begin(), order.end());
  return order;
}

std::vector<std::string> WriteOrder(const Plan& plan, uint64_t round) {
  std::vector<std::string> order =
      RoundOrder(plan.engines, round, plan.others_write_every);
  order.insert(round % 2 == 0 ? order.end() : order.begin(),
               plan.writers.begin(), plan.writers.end());
  return order;
}

}  // namespace lissom::bench
