// The part `latency`: puts and Gets on the emulated cloud volume. Each run has
// its own process and a newly loaded database.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/summary.h"
#include "benchmarks/compare/volume.h"
#include "benchmarks/compare/volume_load.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

class VolumeComparison {
 public:
  VolumeComparison(Bench& bench, Voice& voice, Result& result)
      : bench_(bench), plan_(bench.plan()), voice_(voice), result_(result) {
    base_.keys = plan_.volume.keys;
    base_.value_size = 1000;
    base_.write_buffer_size = base_.table_size = plan_.volume.table_size;
    base_.cache_size = 4 * plan_.volume.table_size;
  }

  absl::Status Go() {
    result_.notes.push_back(SettingsText());
    voice_.Part("Latency", 2 * plan_.volume.rounds * engines().size());
    Request request = base_;
    request.what = "saturate_volume";
    request.seconds = plan_.volume.full_speed_seconds;
    request.interval_seconds = request.seconds / kIntervals;
    LISSOM_RETURN_IF_ERROR(AllRounds("full speed", request));
    request.what = "offer_on_volume";
    request.seconds = plan_.volume.fixed_rate_seconds;
    request.rate = RateToOffer();
    request.path = bench_.PathOf(kCheckpointsName);
    return AllRounds("fixed rate", request);
  }

 private:
  static constexpr char kDatabase[] = "latency";
  static constexpr char kCheckpointsName[] = "latency-checkpoints";
  static constexpr char kCell[] = "volume_sustained";
  static constexpr int kIntervals = 30;

  const std::vector<std::string>& engines() const {
    return plan_.paired_engines;
  }

  std::string SettingsText() const {
    return absl::StrCat(
        "Latency: an emulated volume with ", kVolumeBytesPerSecond / 1'000'000,
        " MB/s, ", kVolumeSyncTime.count(), " microseconds for a sync and ",
        kVolumeReadTime.count(), " for a read; ", tools::WithCommas(base_.keys),
        " values of ", base_.value_size,
        " bytes. Both engines are scaled down to memtables and SSTables of ",
        BytesText(base_.table_size), ", and to a level 1 and a block cache of ",
        BytesText(base_.cache_size), ".");
  }

  // Returns 70% of the median rate that the slower engine has sustained.
  double RateToOffer() const {
    const Cell& cell = *FindCell(result_, kCell);
    double slowest = HUGE_VAL;
    for (const std::string& engine : engines()) {
      slowest = std::min(slowest, ValuesOf(cell, engine).median);
    }
    return std::max(1.0, std::round(0.7 * slowest));
  }

  absl::Status AllRounds(const char* title, Request request) {
    for (uint64_t round = 0; round < plan_.volume.rounds; ++round) {
      request.seed = 61 + 1000 * round;
      for (const std::string& engine : RoundOrder(engines(), round)) {
        voice_.Step(absl::StrCat(title, ", round ", round + 1, ": ", engine));
        LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                                bench_.Start(engine, kDatabase, base_));
        const absl::Status status = OneRun(*child, request, round);
        bench_.End(std::move(child), kDatabase);
        bench_.Remove(kCheckpointsName);
        LISSOM_RETURN_IF_ERROR(status);
      }
    }
    return absl::OkStatus();
  }

  absl::Status OneRun(Child& child, const Request& request, uint64_t round) {
    Request load = base_;
    load.what = "load";
    load.batch_size = 100;
    load.seed = 42;
    LISSOM_RETURN_IF_ERROR(child.Call(load).status());
    LISSOM_RETURN_IF_ERROR(bench_.Settle(child).status());
    LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                            bench_.Measure(child, request));
    AddLatencies(child.engine(), round, measured, result_);
    if (request.rate == 0) AddFullSpeed(child.engine(), round, measured);
    return absl::OkStatus();
  }

  // The first third does not count as sustained, because the empty memtables
  // and the empty level 0 absorb puts faster than compactions remove them.
  void AddFullSpeed(const std::string& engine, uint64_t round,
                    const Measured& measured) {
    const std::vector<double>& rates = measured.reply.series;
    const size_t first = rates.size() / 3;
    Sample sample = SampleOf(engine, round, measured);
    sample.value = 0;
    for (size_t i = first; i < rates.size(); ++i) {
      sample.value += rates[i] / static_cast<double>(rates.size() - first);
    }
    CellNamed(result_, kCell, "Sustained puts on the cloud volume", "latency")
        .samples.push_back(std::move(sample));
    result_.series.push_back(
        {.engine = engine,
         .cell = kCell,
         .interval_seconds = plan_.volume.full_speed_seconds / kIntervals,
         .values = rates});
    if (!measured.reply.latencies.empty()) return;
    result_.notes.push_back(absl::StrCat(
        "Latency: ", engine, " has no figures after the first stall in round ",
        round + 1, ", because it began no put after a stall."));
  }

  Bench& bench_;
  const Plan& plan_;
  Voice& voice_;
  Result& result_;
  Request base_;  // The settings of the engines, and the size of the data.
};

}  // namespace

absl::Status CompareLatency(Bench& bench, Voice& voice, Result* result) {
  if (bench.plan().paired_engines.empty()) {
    result->notes.emplace_back(
        "The latency was left out: it runs only on lissom and rocksdb.");
    return absl::OkStatus();
  }
  return VolumeComparison(bench, voice, *result).Go();
}

}  // namespace lissom::bench
