#include "benchmarks/compare/volume_load.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <deque>
#include <latch>
#include <memory>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmarks/bench/worker.h"
#include "benchmarks/compare/offered_load.h"
#include "benchmarks/compare/summary.h"
#include "benchmarks/compare/volume_calls.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

// With fewer threads, a Get would often wait for the previous Get's read.
constexpr size_t kGetThreads = 4;
constexpr int kCheckpoints = 10;

// Both are in seconds since the load began.
struct TimeSpan {
  double begin = 0;
  double end = 0;
};

// From when each call was due until it returned. Unlike a vector, a deque does
// not pause the measured thread to copy itself.
using CallSpans = std::deque<TimeSpan>;

// The threads that put and get, from construction until Finish.
class VolumeLoad {
 public:
  // A `put_rate` of 0 means full speed. No call is due after `last_second`.
  VolumeLoad(Engine& engine, const Request& request, double put_rate,
             double last_second)
      : engine_(engine), request_(request), end_(last_second) {
    threads_.emplace_back([this, put_rate] { Run(0, put_rate); });
    for (size_t i = 1; i <= kGetThreads; ++i) {
      threads_.emplace_back(
          [this, i] { Run(i, double{kVolumeGetsPerSecond} / kGetThreads); });
    }
    prepared_.wait();
    start_ = std::chrono::steady_clock::now();
    started_.count_down();
  }
  ~VolumeLoad() { end_ = 0; }
  VolumeLoad(const VolumeLoad&) = delete;
  VolumeLoad& operator=(const VolumeLoad&) = delete;

  double Now() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() -
                                         start_)
        .count();
  }
  void SleepUntil(double second) const {
    std::this_thread::sleep_for(std::chrono::duration<double>(second - Now()));
  }

  // Waits for all calls that are due by now, however late they are.
  absl::Status Finish() {
    end_ = std::min<double>(end_, Now());
    threads_.clear();
    for (const absl::Status& status : statuses_) LISSOM_RETURN_IF_ERROR(status);
    if (volume_.WrittenBytes() >= puts().size() * request_.value_size) {
      return absl::OkStatus();
    }
    return absl::InternalError("its writes have bypassed the emulated volume");
  }

  // These require that Finish has returned. The calls are in the order in which
  // they were due.
  const CallSpans& puts() const { return calls_[0]; }
  CallSpans Gets() const {
    CallSpans gets;
    for (size_t i = 1; i <= kGetThreads; ++i) {
      gets.insert(gets.end(), calls_[i].begin(), calls_[i].end());
    }
    std::sort(gets.begin(), gets.end(),
              [](TimeSpan a, TimeSpan b) { return a.begin < b.begin; });
    return gets;
  }

 private:
  // Thread 0 puts. The threads sleep instead of spinning, because they would
  // otherwise take the CPUs away from the engine's background threads.
  void Run(size_t thread, double rate) {
    Settings settings;
    settings.value_size = request_.value_size;
    Shared shared(settings);
    const std::unique_ptr<Session> session = engine_.NewSession();
    Worker worker(engine_, *session, settings, shared, request_.seed + thread);
    if (thread == 0) worker.values.Prepare();
    prepared_.count_down();
    started_.wait();
    // This spreads the Gets of the threads evenly.
    const double offset = static_cast<double>(thread) / kVolumeGetsPerSecond;
    CallSpans& calls = calls_[thread];
    while (statuses_[thread].ok()) {
      const double due =
          rate > 0 ? offset + static_cast<double>(calls.size()) / rate : Now();
      if (due > end_) return;
      SleepUntil(due);
      statuses_[thread] = Call(worker, /*is_put=*/thread == 0);
      calls.push_back({.begin = due, .end = Now()});
    }
  }

  absl::Status Call(Worker& worker, bool is_put) const {
    const std::string_view key =
        worker.KeyOf(worker.random.Uniform(request_.keys));
    if (is_put) {
      worker.session.Put(key, worker.values.Next());
      return worker.session.Commit(/*sync=*/false);
    }
    LISSOM_ASSIGN_OR_RETURN(const Found found, worker.session.Get(key));
    if (found.entries == 1) return absl::OkStatus();
    return absl::InternalError("a key that was loaded is missing");
  }

  const EmulatedVolume volume_;
  Engine& engine_;
  const Request& request_;
  std::atomic<double> end_;  // No call is due after this second.
  std::latch prepared_{kGetThreads + 1};
  std::latch started_{1};  // Publishes start_.
  std::chrono::steady_clock::time_point start_;
  std::array<CallSpans, kGetThreads + 1> calls_;  // By thread.
  std::array<absl::Status, kGetThreads + 1> statuses_;
  std::vector<std::jthread> threads_;  // Last, so that they are joined first.
};

// Returns the latencies of the calls that were due during one of the `spans`.
std::vector<uint64_t> NanosDuring(const CallSpans& calls,
                                  const std::vector<TimeSpan>& spans) {
  std::vector<uint64_t> nanos;
  for (const TimeSpan& span : spans) {
    for (const TimeSpan& call : calls) {
      if (call.begin < span.begin || call.begin >= span.end) continue;
      nanos.push_back(static_cast<uint64_t>(
          std::llround(std::max(call.end - call.begin, 0.0) * 1e9)));
    }
  }
  return nanos;
}

// The achieved rate is that of the whole run, because a checkpoint is too short
// to have one. Requires: `spans` is not empty.
LatencyRun FixedRateRun(const LatencyOperation& operation, double rate,
                        const CallSpans& calls,
                        const std::vector<TimeSpan>& spans) {
  double seconds = 0;
  for (const TimeSpan& span : spans) seconds += span.end - span.begin;
  LatencyRun run =
      LatencyRunOf(operation, rate, seconds, NanosDuring(calls, spans));
  run.done =
      calls.empty() ? 0 : static_cast<double>(calls.size()) / calls.back().end;
  run.seconds = seconds / static_cast<double>(spans.size());
  return run;
}

// Returns nullopt if no put began after `stall`.
std::optional<LatencyRun> RunAfterStall(const CallSpans& puts, double stall) {
  std::vector<double> times;
  double begin = 0;
  for (const TimeSpan& put : puts) {
    if (put.begin < stall) continue;
    if (times.empty()) begin = put.begin;
    times.push_back(put.end);
  }
  if (times.empty()) return std::nullopt;
  const double end = times.back();
  LatencyRun run = LatencyRunOf(kVolumeFullSpeed, /*rate=*/0, end - begin,
                                NanosDuring(puts, {{begin, end}}));
  run.seconds = end - begin;
  run.worst_second = WorstSecond(times, begin, end);
  return run;
}

// Returns the puts per second in each whole interval of the run.
std::vector<double> PutRates(const CallSpans& puts, const Request& request) {
  const double interval = request.interval_seconds;
  std::vector<double> rates(
      interval > 0 ? static_cast<size_t>(request.seconds / interval + 1e-6)
                   : 0);
  for (const TimeSpan& put : puts) {
    if (rates.empty()) break;
    const auto index = static_cast<size_t>(put.end / interval);
    if (index < rates.size()) rates[index] += 1 / interval;
  }
  return rates;
}

}  // namespace

double WorstSecond(std::span<const double> times, double begin, double end) {
  if (end - begin < 1) return static_cast<double>(times.size()) / (end - begin);
  // The worst second starts at `begin`, or just after one of the times.
  size_t worst = times.size();
  size_t past = 0;
  for (size_t first = 0; first <= times.size(); ++first) {
    const double from = first == 0 ? begin : times[first - 1];
    if (from + 1 > end) break;
    while (past < times.size() && times[past] <= from + 1) ++past;
    worst = std::min(worst, past - first);
  }
  return static_cast<double>(worst);
}

absl::Status SaturateVolume(Engine& engine, const Request& request,
                            Reply* reply) {
  constexpr double kPollSeconds = 0.02;
  LISSOM_ASSIGN_OR_RETURN(const uint64_t stalled_before, engine.StallMicros());
  VolumeLoad load(engine, request, /*put_rate=*/0, request.seconds);
  std::optional<double> stall;
  while (!stall.has_value() && load.Now() < request.seconds) {
    load.SleepUntil(load.Now() + kPollSeconds);
    LISSOM_ASSIGN_OR_RETURN(const uint64_t stalled, engine.StallMicros());
    if (stalled > stalled_before) stall = load.Now();
  }
  load.SleepUntil(request.seconds);
  LISSOM_RETURN_IF_ERROR(load.Finish());
  reply->operations = load.puts().size();
  reply->seconds = load.Now();
  reply->series = PutRates(load.puts(), request);
  if (!stall.has_value()) return absl::OkStatus();
  std::optional<LatencyRun> run = RunAfterStall(load.puts(), *stall);
  if (run.has_value()) reply->latencies.push_back(*std::move(run));
  return absl::OkStatus();
}

absl::Status OfferOnVolume(Engine& engine, const Request& request,
                           Reply* reply) {
  if (mkdir(request.path.c_str(), 0777) != 0) {
    return absl::ErrnoToStatus(errno, "making " + request.path);
  }
  // This ends the run even if a compaction cannot finish while puts continue.
  const double last_second = 10 * request.seconds + 60;
  VolumeLoad load(engine, request, request.rate, last_second);
  load.SleepUntil(request.seconds);
  std::vector<TimeSpan> checkpoints(kCheckpoints);
  for (size_t i = 0; i < checkpoints.size(); ++i) {
    checkpoints[i].begin = load.Now();
    LISSOM_RETURN_IF_ERROR(
        engine.Checkpoint(absl::StrCat(request.path, "/", i)));
    checkpoints[i].end = load.Now();
    load.SleepUntil(load.Now() + request.seconds / 50);
  }
  TimeSpan compaction{.begin = load.Now()};
  LISSOM_RETURN_IF_ERROR(engine.CompactAll());
  compaction.end = load.Now();
  LISSOM_RETURN_IF_ERROR(load.Finish());
  if (compaction.end > last_second) {
    return absl::InternalError(
        absl::StrCat("CompactRange did not finish within ", last_second,
                     " seconds of puts at a fixed rate"));
  }
  reply->operations = load.puts().size();
  reply->seconds = load.Now();
  const CallSpans gets = load.Gets();
  const auto add = [&](const VolumePhase& phase,
                       const std::vector<TimeSpan>& spans) {
    reply->latencies.push_back(
        FixedRateRun(phase.put, request.rate, load.puts(), spans));
    reply->latencies.push_back(
        FixedRateRun(phase.get, kVolumeGetsPerSecond, gets, spans));
  };
  add(kVolumeSteady, {{0, request.seconds}});
  add(kVolumeCheckpoint, checkpoints);
  add(kVolumeCompaction, {compaction});
  return absl::OkStatus();
}

}  // namespace lissom::bench
