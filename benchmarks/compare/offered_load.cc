#include "benchmarks/compare/offered_load.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <iterator>
#include <memory>
#include <string_view>
#include <utility>

#include "benchmarks/bench/worker.h"
#include "benchmarks/compare/byte_builder.h"
#include "benchmarks/compare/summary.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

using Clock = std::chrono::steady_clock;

uint64_t Nanos(Clock::duration time) {
  const auto count =
      std::chrono::duration_cast<std::chrono::nanoseconds>(time).count();
  return static_cast<uint64_t>(std::max<int64_t>(count, 0));
}

absl::StatusOr<uint64_t> DoOne(Worker& worker, OfferedOperation operation) {
  const std::string_view key =
      worker.KeyOf(worker.random.Uniform(worker.settings.num));
  if (operation == OfferedOperation::kGet) {
    LISSOM_ASSIGN_OR_RETURN(const Found found, worker.session.Get(key));
    return found.entries;
  }
  worker.session.Put(key, worker.values.Next());
  LISSOM_RETURN_IF_ERROR(worker.session.Commit(/*sync=*/false));
  return 0;
}

struct TimedCalls {
  std::vector<uint64_t> nanos;  // Of each call that was made, in their order.
  double seconds = 0;           // Until the last was done.
};

// `call` takes the index of the call, and returns a status.
template <typename Call>
absl::StatusOr<TimedCalls> CallAtRate(double rate, double seconds, Call call) {
  // Written to once, so that none of its pages is first touched on the clock.
  std::vector<uint64_t> nanos(static_cast<size_t>(rate * seconds), 1);
  const double gap = 1e9 / rate;
  const Clock::time_point start = Clock::now();
  const Clock::time_point give_up =
      start + std::chrono::duration_cast<Clock::duration>(
                  std::chrono::duration<double>(2 * seconds));
  Clock::time_point end = start;
  size_t done = 0;
  for (; done < nanos.size() && end < give_up; ++done) {
    const Clock::time_point due =
        start + std::chrono::nanoseconds(
                    static_cast<int64_t>(gap * static_cast<double>(done)));
    while (Clock::now() < due) {
    }
    LISSOM_RETURN_IF_ERROR(call(done));
    end = Clock::now();
    nanos[done] = Nanos(end - due);
  }
  nanos.resize(done);
  return TimedCalls{std::move(nanos),
                    std::chrono::duration<double>(end - start).count()};
}

// Gets and puts the records of users, as a service does.
class TailsClient {
 public:
  TailsClient(Session& session, const RealData& records, uint64_t seed)
      : session_(session), records_(records), random_(seed) {}

  absl::Status Put(uint64_t user) {
    session_.Put(KeyOf(user),
                 records_.Value(random_.Uniform(records_.records())));
    return session_.Commit(/*sync=*/false);
  }

  absl::Status Get(uint64_t user) {
    LISSOM_ASSIGN_OR_RETURN(const Found found, session_.Get(KeyOf(user)));
    if (found.entries == 1) return absl::OkStatus();
    return absl::InternalError("a key that was loaded is missing");
  }

 private:
  std::string_view KeyOf(uint64_t user) {
    return key_.Clear().Text("user").Decimal(Random(user).Next()).view();
  }

  Session& session_;
  const RealData& records_;
  Random random_;
  ByteBuilder key_;
};

// Returns the least latency that `percent` of them do not exceed.
double MicrosAtPercent(std::span<const uint64_t> sorted, double percent) {
  if (sorted.empty()) return 0;
  const auto wanted = static_cast<size_t>(
      std::ceil(static_cast<double>(sorted.size()) * percent / 100 - 1e-6));
  return static_cast<double>(sorted[std::max<size_t>(wanted, 1) - 1]) / 1e3;
}

}  // namespace

LatencyRun LatencyRunOf(const LatencyOperation& operation, double rate,
                        double seconds, std::vector<uint64_t> nanos) {
  LatencyRun run;
  run.operation = operation.id;
  run.offered = rate;
  run.done = static_cast<double>(nanos.size()) / std::max(seconds, 1e-9);
  const auto per_second = static_cast<size_t>(rate);
  for (size_t i = 0; per_second > 0 && i < nanos.size(); i += per_second) {
    const std::span<uint64_t> second =
        std::span(nanos).subspan(i, std::min(per_second, nanos.size() - i));
    std::sort(second.begin(), second.end());
    run.p99_by_second.push_back(MicrosAtPercent(second, 99));
  }
  run.percentiles = PercentilesOf(nanos);
  return run;
}

std::vector<Percentile> PercentilesOf(std::span<uint64_t> nanos) {
  constexpr double kPercents[] = {50, 90, 99, 99.9, 99.99, 100};
  std::sort(nanos.begin(), nanos.end());
  std::vector<Percentile> percentiles;
  percentiles.reserve(std::size(kPercents));
  for (const double percent : kPercents) {
    percentiles.push_back(
        {.percent = percent, .micros = MicrosAtPercent(nanos, percent)});
  }
  return percentiles;
}

absl::StatusOr<Offered> OfferLoad(Engine& engine, const Offer& offer) {
  Settings settings;
  settings.num = offer.keys;
  settings.value_size = offer.value_size;
  Shared shared(settings);
  const std::unique_ptr<Session> session = engine.NewSession();
  Worker worker(engine, *session, settings, shared, offer.seed);
  // On the clock the first put would wait for it, and all that come meanwhile.
  if (offer.operation == OfferedOperation::kPut) worker.values.Prepare();
  Offered offered;
  const auto call = [&](size_t) -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const uint64_t found,
                            DoOne(worker, offer.operation));
    offered.found += found;
    return absl::OkStatus();
  };
  LISSOM_ASSIGN_OR_RETURN(TimedCalls timed,
                          CallAtRate(offer.rate, offer.seconds, call));
  offered.operations = timed.nanos.size();
  offered.seconds = timed.seconds;
  offered.percentiles = PercentilesOf(timed.nanos);
  return offered;
}

absl::Status LoadTails(Session& session, const RealData& records,
                       const Request& request, Reply* reply) {
  TailsClient client(session, records, request.seed);
  std::vector<uint64_t> nanos(request.keys, 1);
  const Clock::time_point start = Clock::now();
  Clock::time_point last = start;
  for (uint64_t user = 0; user < request.keys; ++user) {
    LISSOM_RETURN_IF_ERROR(client.Put(user));
    const Clock::time_point now = Clock::now();
    nanos[user] = Nanos(now - last);
    last = now;
  }
  reply->operations = request.keys;
  reply->seconds = std::chrono::duration<double>(last - start).count();
  reply->latencies = {
      LatencyRunOf(kTailsLoad, /*rate=*/0, reply->seconds, std::move(nanos))};
  return absl::OkStatus();
}

absl::Status OfferTails(Session& session, const RealData& records,
                        const Request& request, Reply* reply) {
  TailsClient client(session, records, request.seed);
  Random users(request.seed + 1);
  const auto call = [&](size_t index) {
    const uint64_t user = users.Uniform(request.keys);
    return index % 2 == 0 ? client.Get(user) : client.Put(user);
  };
  LISSOM_ASSIGN_OR_RETURN(const TimedCalls timed,
                          CallAtRate(2 * request.rate, request.seconds, call));
  std::vector<uint64_t> gets;
  std::vector<uint64_t> puts;
  for (size_t i = 0; i < timed.nanos.size(); ++i) {
    (i % 2 == 0 ? gets : puts).push_back(timed.nanos[i]);
  }
  reply->operations = timed.nanos.size();
  reply->seconds = timed.seconds;
  reply->latencies = {
      LatencyRunOf(kTailsGet, request.rate, timed.seconds, std::move(gets)),
      LatencyRunOf(kTailsPut, request.rate, timed.seconds, std::move(puts))};
  return absl::OkStatus();
}

}  // namespace lissom::bench
