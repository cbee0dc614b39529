// Plan is what a comparison will do: how much data, how many rounds, which
// questions. Three are made for people, one for CI.
#ifndef LISSOM_BENCHMARKS_COMPARE_PLAN_H_
#define LISSOM_BENCHMARKS_COMPARE_PLAN_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lissom::bench {

enum class Mode { kCi, kQuick, kStandard, kFull };
std::string_view ModeName(Mode mode);  // "ci", "quick", "standard", "full".

inline constexpr uint64_t kMaxRealBytes = 10'000'000'000;

// The size of the part `latency`.
struct VolumePlan {
  uint64_t rounds = 0;  // 0: that part is left out.
  uint64_t keys = 200'000;
  uint64_t table_size = uint64_t{4} << 20;  // Also the size of a memtable.
  double full_speed_seconds = 30;
  double fixed_rate_seconds = 15;  // Before the checkpoints and CompactRange.
};

struct Plan {
  Mode mode = Mode::kStandard;
  bool altered = false;              // Other sizes or fewer rounds.
  std::vector<std::string> engines;  // The first two in every round.
  // Further engines that take part only in the reads. Their loads are not
  // measured.
  std::vector<std::string> readers = {};
  // Further engines that take part only in the writes, in every round.
  std::vector<std::string> writers = {};
  // The engines after the first two take part in one of so many rounds.
  uint64_t others_read_every = 2;
  uint64_t others_write_every = 2;
  uint64_t read_keys = 0;
  uint64_t write_keys = 0;
  uint64_t synced_writes = 0;
  uint64_t rounds = 0;
  double slice_seconds = 0;  // Of a read slice; 0: slice_operations each.
  uint64_t slice_operations = 0;
  // The seeks and the scans before the cells with `after_warm_up` each take so
  // many slices.
  double warm_up_slices = 8;
  // These four are for the part `local_latency`.
  double latency_seconds = 0;
  uint64_t latency_rounds = 0;
  // Of puts: long enough for flushes and compactions to be in it.
  double put_latency_seconds = 0;
  uint64_t put_latency_rounds = 1;
  uint64_t cache_size = uint64_t{4} << 30;
  uint64_t write_buffer_size = uint64_t{64} << 20;
  double series_interval = 0.2;
  bool judge_busy = true;  // Throw slices away when others were busy.
  // Parts: which of them run.
  bool write = true;
  bool read = true;
  bool local_latency = false;
  bool transactions = true;
  VolumePlan volume = {};
  // The engines of the parts `latency`, `transactions` and `writers`.
  std::vector<std::string> paired_engines = {"lissom", "rocksdb"};
  // Also the rows that say little beside the shapes; README.md lists them.
  bool extra_rows = true;
  uint64_t uncached_keys = 0;        // 0: that part is left out.
  uint64_t uncached_cache_size = 0;  // Also of the part `real`.
  // Further engines that take part only in `uncached`.
  std::vector<std::string> uncached_readers = {};
  uint64_t real_bytes = 0;  // Of each kind of data; at most kMaxRealBytes.
  std::vector<std::string> real_engines = {"lissom",      "rocksdb",
                                           "lissom-mmap", "rocksdb-mmap",
                                           "lissom-old",  "rocksdb-zstd"};
  std::string package_index = {};  // A file; empty: what apt knows.
  std::string headers_directory = "/usr/include";
  uint64_t large_bytes = 0;  // Of data, at each size of large values.
  std::vector<std::string> shapes = {};  // Empty: that part is left out.
  std::vector<std::string> shape_engines = {"lissom", "rocksdb"};
  double shape_scale = 1;
  uint64_t shape_rounds = 3;
  std::string contents_index = {};  // A file, for the shape `paths`.
  // Which of ServerParts() run, and whether `huge` does. They have the scale
  // and the rounds of the shapes.
  std::vector<std::string> server_parts = {};
  std::vector<std::string> ycsb_engines = {"lissom", "rocksdb"};
  // Those that only a full comparison has.
  double sustained_seconds = 0;
  uint64_t full_rounds = 3;  // Of large and beyond.
  uint64_t beyond_left_bytes =
      0;                      // Memory that is left to data larger than it.
  uint64_t feature_keys = 0;  // That are ingested; transactions use a quarter.
  // The part `sizes` runs at these multiples of shape_scale.
  std::vector<double> size_factors = {};
  // The Gets a second in the part `tails`, which has as many puts. 0: that part
  // is left out.
  uint64_t tails_rate = 0;
};

Plan PlanFor(Mode mode);

// The values of Plan::server_parts in the standard comparison.
const std::vector<std::string>& ServerParts();

// The engines, then the readers.
std::vector<std::string> EnginesThatRead(const Plan& plan);

// The mode's name, or "custom" if the plan was altered: not to be quoted then.
std::string NameOf(const Plan& plan);

// For the reader of a result: what this plan's figures are good for.
std::string LabelOf(const Plan& plan);

// A question that is asked of databases side by side, in slices.
struct ReadCell {
  std::string_view id;
  std::string_view title;
  std::string_view workload;
  uint64_t threads = 1;
  uint64_t batch_size = 1;
  uint64_t seek_nexts = 0;
  uint64_t write_rate_limit = 0;  // Bytes a second of a writer beside.
  // What each engine must find of what it is asked for, in percent; -1: not
  // known beforehand.
  int found_percent = -1;
  double slice_factor = 1;  // Its slices are so many times the plan's.
  bool extra = false;       // See Plan::extra_rows.
  // It is measured after every engine has sought and scanned for a while, and
  // has finished the compactions that these reads have caused.
  bool after_warm_up = false;
};
const std::vector<ReadCell>& ReadCells();
const std::vector<ReadCell>& UncachedCells();
// Those of `cells` that the plan measures.
std::vector<ReadCell> PlannedCells(const Plan& plan,
                                   std::vector<ReadCell> cells);

// Engines of a round, in its order: A B C, then C B A. The first two and
// the tuned RocksDB are in every round, null in the first, others in one of
// `every` rounds.
std::vector<std::string> RoundOrder(const std::vector<std::string>& engines,
                                    uint64_t round, uint64_t every = 2);
// The same for the writes of a plan, with its writers.
std::vector<std::string> WriteOrder(const Plan& plan, uint64_t round);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_PLAN_H_
