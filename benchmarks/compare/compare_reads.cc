// Reading: databases that are loaded once, opened anew and warm, side by side;
// the engines take turns in short slices. Behind it, what writes to them: the
// fixed loads, and the long overwriting.
#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/summary.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

constexpr double kPartOfPeak = 0.7;

absl::Status CheckFound(const ReadCell& cell, const std::string& engine,
                        const Reply& reply) {
  if (cell.found_percent < 0 || engine == "null") return absl::OkStatus();
  const uint64_t wanted =
      reply.operations * static_cast<uint64_t>(cell.found_percent) / 100;
  if (reply.found == wanted) return absl::OkStatus();
  return absl::InternalError(absl::StrCat(
      engine, ", ", ToAbsl(cell.id), ": found ", reply.found, " of ",
      reply.operations, " keys, and should have found ", wanted));
}

class ReadRun {
 public:
  ReadRun(Bench& bench, Voice& voice, Result& result)
      : bench_(bench), plan_(bench.plan()), voice_(voice), result_(result) {}

  absl::Status Go() {
    absl::Status status = AllOf();
    for (std::unique_ptr<Child>& child : children_) {
      const std::string name = NameOf(child->engine());
      bench_.End(std::move(child), name);
    }
    return status;
  }

 private:
  absl::Status AllOf() {
    voice_.Part("Loading", engines_.size());
    for (const std::string& engine : engines_) {
      voice_.Step(engine);
      LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                              bench_.Start(engine, NameOf(engine)));
      children_.push_back(std::move(child));
      Child& started = *children_.back();
      const bool is_reader = children_.size() > plan_.engines.size();
      LISSOM_RETURN_IF_ERROR(is_reader ? LoadReader(started) : Load(started));
    }
    const std::vector<ReadCell> cells = PlannedCells(plan_, ReadCells());
    voice_.Part("Reading", cells.size() * plan_.rounds);
    bool is_warmed_up = false;
    for (const ReadCell& cell : cells) {
      if (cell.after_warm_up && !std::exchange(is_warmed_up, true)) {
        LISSOM_RETURN_IF_ERROR(WarmUp());
      }
      for (uint64_t round = 0; round < plan_.rounds; ++round) {
        voice_.Step(absl::StrCat(ToAbsl(cell.title), ", round ", round + 1,
                                 " of ", plan_.rounds));
        LISSOM_RETURN_IF_ERROR(Round(cell, round));
      }
      if (cell.write_rate_limit > 0) NoteSlowWriters(cell);
    }
    if (plan_.local_latency) {
      LISSOM_RETURN_IF_ERROR(Latencies("get", "readrandom"));
      LISSOM_RETURN_IF_ERROR(Latencies("put", "overwrite"));
    }
    if (plan_.sustained_seconds > 0) return Sustained();
    return absl::OkStatus();
  }

  static std::string NameOf(const std::string& engine) {
    return "read-" + engine;
  }

  Child& ChildOf(const std::string& engine) {
    return **std::find_if(children_.begin(), children_.end(),
                          [&engine](const std::unique_ptr<Child>& child) {
                            return child->engine() == engine;
                          });
  }

  absl::Status Load(Child& child) {
    Request load;
    load.what = "load";
    load.keys = plan_.read_keys;
    load.seed = 42;
    LISSOM_ASSIGN_OR_RETURN(const Measured loaded, bench_.Measure(child, load));
    LISSOM_ASSIGN_OR_RETURN(const Measured drain, bench_.Settle(child));
    CellNamed(result_, "load", "Loading each key once until settled", "write")
        .samples.push_back(
            SampleOf(child.engine(), 0, bench_.Together(loaded, drain)));
    if (child.engine() != "null") {
      const double live = static_cast<double>(plan_.read_keys) * kEntryBytes;
      result_.amplifications.push_back(
          {.engine = child.engine(),
           .cell = "load",
           .round = 0,
           .put_bytes = live,
           .written_bytes = static_cast<double>(loaded.reply.written_bytes +
                                                drain.reply.written_bytes),
           .live_bytes = live,
           .disk_bytes = static_cast<double>(drain.reply.disk_bytes)});
    }
    return ReopenAndWarm(bench_, child, NameOf(child.engine()), load);
  }

  // In batches, which is several times as fast. LMDB gets the keys in order:
  // that is faster again, and only makes its tree denser.
  absl::Status LoadReader(Child& child) {
    Request load;
    load.what = "load";
    load.keys = plan_.read_keys;
    load.batch_size = 1000;
    load.seed = 42;
    Request fill = load;
    fill.what = "run";
    fill.workload = "fillseq";
    LISSOM_RETURN_IF_ERROR(
        child.Call(child.engine() == "lmdb" ? fill : load).status());
    LISSOM_RETURN_IF_ERROR(bench_.Settle(child).status());
    return ReopenAndWarm(bench_, child, NameOf(child.engine()), load);
  }

  // An engine may reorganise its files for the reads that it sees. Every engine
  // gets the same time for that, and then has the new files in its cache.
  absl::Status WarmUp() {
    Request loaded;
    loaded.keys = plan_.read_keys;
    for (const std::unique_ptr<Child>& child : children_) {
      if (child->engine() == "null") continue;
      for (const char* workload : {"seekrandom", "readseq"}) {
        const ReadCell cell = {.id = "warm_up",
                               .title = "",
                               .workload = workload,
                               .slice_factor = plan_.warm_up_slices};
        // No round has the keys of this number.
        LISSOM_RETURN_IF_ERROR(
            ReadSlice(bench_, *child, cell, loaded.keys, plan_.rounds)
                .status());
      }
      LISSOM_RETURN_IF_ERROR(bench_.Settle(*child).status());
      LISSOM_RETURN_IF_ERROR(
          ReopenAndWarm(bench_, *child, NameOf(child->engine()), loaded));
    }
    return absl::OkStatus();
  }

  absl::Status Round(const ReadCell& cell, uint64_t round) {
    for (const std::string& engine :
         RoundOrder(engines_, round, plan_.others_read_every)) {
      LISSOM_ASSIGN_OR_RETURN(const bool busy, Slice(cell, engine, round));
      // Once more: slices are short, and most disturbances too.
      if (busy) {
        LISSOM_RETURN_IF_ERROR(Slice(cell, engine, round).status());
      }
    }
    return absl::OkStatus();
  }

  // True if the machine was busy meanwhile.
  absl::StatusOr<bool> Slice(const ReadCell& cell, const std::string& engine,
                             uint64_t round) {
    Child& child = ChildOf(engine);
    LISSOM_ASSIGN_OR_RETURN(
        const Measured measured,
        ReadSlice(bench_, child, cell, plan_.read_keys, round));
    CellNamed(result_, std::string(cell.id), std::string(cell.title), "read",
              cell.threads)
        .samples.push_back(SampleOf(engine, round, measured));
    if (cell.write_rate_limit > 0) {
      if (!measured.busy) {
        Written& written = beside_[engine];
        written.puts += static_cast<double>(measured.reply.beside_operations);
        written.seconds += measured.reply.seconds;
      }
      // What it leaves to be done must not disturb the next engine.
      LISSOM_RETURN_IF_ERROR(bench_.Settle(child).status());
    }
    RememberMemory(engine, measured.reply);
    return measured.busy;
  }

  // Reads beside fewer writes than the cell's title says have an easier time.
  void NoteSlowWriters(const ReadCell& cell) {
    constexpr double kTooShortToTell = 0.2;  // Seconds; threads start late.
    constexpr double kNearEnough = 0.95;
    const double asked =
        static_cast<double>(cell.write_rate_limit) / kEntryBytes;
    const auto whole = [](double rate) {
      return tools::WithCommas(static_cast<uint64_t>(std::llround(rate)));
    };
    for (const auto& [engine, written] : beside_) {
      if (written.seconds < kTooShortToTell) continue;
      const double reached = written.puts / written.seconds;
      if (reached >= kNearEnough * asked) continue;
      result_.notes.push_back(
          absl::StrCat(ToAbsl(cell.title), ": ", engine, " took ",
                       whole(reached), " writes a second only, not ",
                       whole(asked), "; its reads had less beside them."));
    }
    beside_.clear();
  }

  void RememberMemory(const std::string& engine, const Reply& reply) {
    const auto peak = static_cast<double>(reply.peak_memory);
    for (Memory& one : result_.memory) {
      if (one.engine == engine && one.phase == "read") {
        one.peak_bytes = std::max(one.peak_bytes, peak);
        return;
      }
    }
    result_.memory.push_back(
        {.engine = engine, .phase = "read", .peak_bytes = peak});
  }

  // 70 % of what the anchor can do; without it, of what we can.
  double LoadToOffer(const char* cell_id) const {
    const Cell* cell = FindCell(result_, cell_id);
    if (cell == nullptr) return 0;
    const Spread anchor = ValuesOf(*cell, kAnchor);
    return kPartOfPeak *
           (anchor.count > 0 ? anchor : ValuesOf(*cell, kOurs)).median;
  }

  absl::Status Latencies(const std::string& operation, const char* peak_of) {
    const double rate = LoadToOffer(peak_of);
    if (rate <= 0) {
      result_.notes.push_back(
          absl::StrCat("No latency of a ", operation, ": ", peak_of,
                       " was not measured, so its peak is not known."));
      return absl::OkStatus();
    }
    const uint64_t rounds =
        operation == "put" ? plan_.put_latency_rounds : plan_.latency_rounds;
    voice_.Part("Local latency", rounds);
    for (uint64_t round = 0; round < rounds; ++round) {
      voice_.Step(absl::StrCat(operation, ", round ", round + 1));
      for (const std::string& engine :
           RoundOrder(plan_.engines, round, plan_.others_read_every)) {
        if (engine == "null" || engine.find('-') != std::string::npos) continue;
        LISSOM_RETURN_IF_ERROR(Offer(operation, engine, rate, round));
      }
    }
    return absl::OkStatus();
  }

  absl::Status Offer(const std::string& operation, const std::string& engine,
                     double rate, uint64_t round) {
    Request request;
    request.what = "offer";
    request.workload = operation;
    request.keys = plan_.read_keys;
    request.rate = rate;
    request.seconds =
        operation == "put" ? plan_.put_latency_seconds : plan_.latency_seconds;
    request.seed = 99 + round;
    Child& child = ChildOf(engine);
    LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                            bench_.Measure(child, request));
    result_.latencies.push_back(
        {.engine = engine,
         .operation = operation,
         .offered = rate,
         .done = static_cast<double>(measured.reply.operations) /
                 std::max(measured.reply.seconds, 1e-9),
         .round = round,
         .percentiles = measured.reply.percentiles,
         .busy = measured.busy});
    return operation == "put" ? bench_.Settle(child).status()
                              : absl::OkStatus();
  }

  // Long enough for every level to have been rewritten; what counts is how it
  // ends, not how the memory took it up in the beginning.
  absl::Status Sustained() {
    voice_.Part("Sustained", 2);
    for (size_t i = 0; i < std::min<size_t>(plan_.engines.size(), 2); ++i) {
      const std::string& engine = plan_.engines[i];
      voice_.Step(engine);
      Request request;
      request.what = "run";
      request.workload = "overwrite";
      request.keys = plan_.read_keys;
      request.seconds = plan_.sustained_seconds;
      request.seed = 5;
      request.interval_seconds = 1;
      Child& child = ChildOf(engine);
      LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                              bench_.Measure(child, request));
      const Reply& reply = measured.reply;
      const std::vector<double> last(
          reply.series.begin() +
              static_cast<std::ptrdiff_t>(reply.series.size() * 2 / 3),
          reply.series.end());
      Sample sample = SampleOf(engine, 0, measured);
      double sum = 0;
      for (const double value : last) sum += value;
      sample.value =
          sum / std::max<double>(static_cast<double>(last.size()), 1);
      CellNamed(result_, "sustained", "Overwriting for long, its last third",
                "write")
          .samples.push_back(sample);
      result_.series.push_back({.engine = engine,
                                .cell = "sustained",
                                .interval_seconds = 1,
                                .values = reply.series});
      result_.amplifications.push_back(
          {.engine = engine,
           .cell = "sustained",
           .round = 0,
           .put_bytes = static_cast<double>(reply.operations) * kEntryBytes,
           .written_bytes = static_cast<double>(reply.written_bytes),
           .live_bytes = static_cast<double>(plan_.read_keys) * kEntryBytes,
           .disk_bytes = static_cast<double>(reply.disk_bytes)});
      LISSOM_RETURN_IF_ERROR(bench_.Settle(child).status());
    }
    return absl::OkStatus();
  }

  Bench& bench_;
  const Plan& plan_;
  Voice& voice_;
  Result& result_;
  const std::vector<std::string> engines_ = EnginesThatRead(plan_);
  std::vector<std::unique_ptr<Child>> children_;
  // By the writers beside the reads of a cell, in all undisturbed slices.
  struct Written {
    double puts = 0;
    double seconds = 0;
  };
  std::map<std::string, Written> beside_;
};

}  // namespace

absl::Status ReopenAndWarm(Bench& bench, Child& child, const std::string& name,
                           const Request& loaded) {
  LISSOM_RETURN_IF_ERROR(child.Call("close").status());
  LISSOM_RETURN_IF_ERROR(bench.Open(child, name, /*fresh=*/false, loaded));
  Request scan;
  scan.what = "run";
  scan.workload = "readseq";
  scan.keys = loaded.keys;
  LISSOM_ASSIGN_OR_RETURN(const Reply scanned, child.Call(scan));
  if (scanned.operations != loaded.keys) {
    return absl::InternalError(absl::StrCat(child.engine(), " has ",
                                            scanned.operations, " keys after ",
                                            loaded.keys, " were loaded"));
  }
  scan.workload = "readrandom";
  scan.seconds = bench.plan().slice_seconds;
  scan.operations = bench.plan().slice_operations;
  return bench.MeasureUntilIdle(child, scan).status();
}

absl::StatusOr<Measured> ReadSlice(Bench& bench, Child& child,
                                   const ReadCell& cell, uint64_t keys,
                                   uint64_t round) {
  Request request;
  request.what = "run";
  request.workload = cell.workload;
  request.keys = keys;
  request.seconds = bench.plan().slice_seconds * cell.slice_factor;
  request.operations = static_cast<uint64_t>(std::ceil(
      static_cast<double>(bench.plan().slice_operations) * cell.slice_factor));
  request.threads = cell.threads;
  request.batch_size = cell.batch_size;
  request.seek_nexts = cell.seek_nexts;
  request.write_rate_limit = cell.write_rate_limit;
  request.seed = 7 + 1000 * round;  // The same keys for every engine.
  // The compactions that a concurrent writer leaves are no cost of the reads.
  LISSOM_ASSIGN_OR_RETURN(Measured measured,
                          cell.write_rate_limit > 0
                              ? bench.Measure(child, request)
                              : bench.MeasureUntilIdle(child, request));
  LISSOM_RETURN_IF_ERROR(CheckFound(cell, child.engine(), measured.reply));
  return measured;
}

absl::Status CompareReads(Bench& bench, Voice& voice, Result* result) {
  return ReadRun(bench, voice, *result).Go();
}

}  // namespace lissom::bench
