#include "benchmarks/compare/host.h"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stop_token>
#include <string_view>
#include <system_error>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/bench/runner.h"
#include "benchmarks/bench/worker.h"
#include "benchmarks/bench/workload.h"
#include "benchmarks/compare/child.h"
#include "benchmarks/compare/directory_size.h"
#include "benchmarks/compare/engines.h"
#include "benchmarks/compare/offered_load.h"
#include "benchmarks/compare/real_workloads.h"
#include "benchmarks/compare/shapes.h"
#include "benchmarks/compare/shuffle.h"
#include "benchmarks/compare/transfers.h"
#include "benchmarks/compare/volume_load.h"
#include "src/tools/child_process.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

using Clock = std::chrono::steady_clock;

double SecondsSince(Clock::time_point start) {
  return std::chrono::duration<double>(Clock::now() - start).count();
}

double CpuSeconds() {
  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  return tools::CpuSecondsOf(usage);
}

// The number behind `name` in a file of "name: number" lines; 0 without it.
uint64_t NumberIn(const char* path, std::string_view name) {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with(name)) continue;
    const size_t from = line.find_first_of("0123456789", name.size());
    if (from == std::string::npos) return 0;
    const size_t to =
        std::min(line.find_first_not_of("0123456789", from), line.size());
    uint64_t value = 0;
    return absl::SimpleAtoi(line.substr(from, to - from), &value) ? value : 0;
  }
  return 0;
}

uint64_t BytesOfWriteCalls() { return NumberIn("/proc/self/io", "wchar:"); }
uint64_t DeviceReadBytes() { return NumberIn("/proc/self/io", "read_bytes:"); }
uint64_t PeakMemory() { return NumberIn("/proc/self/status", "VmHWM:") * 1024; }

// From here on the peak is what comes, and not what a closed database took.
void ForgetPeakMemory() {
  malloc_trim(0);
  std::ofstream("/proc/self/clear_refs") << "5";  // See proc(5).
}

Settings SettingsOf(const Request& request) {
  Settings settings;
  settings.num = request.keys;
  if (request.operations > 0) {
    settings.reads = request.operations;
    settings.writes = request.operations;
  }
  settings.value_size = request.value_size;
  settings.ycsb_values = request.ycsb_values;
  settings.batch_size = request.batch_size;
  settings.seek_nexts = request.seek_nexts;
  settings.write_rate_limit = request.write_rate_limit;
  return settings;
}

Transactions TransactionsOf(const Request& request) {
  return request.workload == "locktransaction" ? Transactions::kLocks
                                               : Transactions::kOptimistic;
}

// The files of "write_tables".
std::vector<std::string> TablePaths(const Request& request) {
  constexpr size_t kTables = 8;
  std::vector<std::string> paths(kTables);
  for (size_t i = 0; i < kTables; ++i) {
    paths[i] = absl::StrCat(request.path, "/", i, ".sst");
  }
  return paths;
}

// Operations a second, interval by interval, of workers that are at work.
void WatchRate(Workers workers, const std::stop_token& stop, double interval,
               std::vector<double>* series) {
  const auto done = [&workers] {
    uint64_t sum = 0;
    for (const std::unique_ptr<Worker>& worker : workers) {
      sum += worker->done.load(std::memory_order_relaxed);
    }
    return sum;
  };
  const auto step = std::chrono::duration_cast<Clock::duration>(
      std::chrono::duration<double>(interval));
  Clock::time_point then = Clock::now();
  uint64_t last = 0;
  for (Clock::time_point due = then + step;; due += step) {
    // Short naps: the end of the run must not wait for an interval's.
    while (Clock::now() < due) {
      if (stop.stop_requested()) return;
      std::this_thread::sleep_for(std::min<Clock::duration>(
          due - Clock::now(), std::chrono::milliseconds(10)));
    }
    const uint64_t now_done = done();
    const Clock::time_point now = Clock::now();
    series->push_back(static_cast<double>(now_done - last) /
                      std::chrono::duration<double>(now - then).count());
    last = now_done;
    then = now;
  }
}

}  // namespace

Host::~Host() { Close().IgnoreError(); }  // The process is about to end.

// Write calls miss a mapped log, and the engine's count misses its small files
// and unfinished tables. Both run from the open, so the larger one is nearer.
uint64_t Host::WrittenBytes() const {
  const uint64_t by_calls = BytesOfWriteCalls() - written_before_open_;
  uint64_t by_engine = 0;
  for (const auto& partition : partitions_) {
    by_engine += partition->BytesWritten();
  }
  return std::max(by_calls, by_engine);
}

Reply Host::Handle(const Request& request) {
  Reply reply;
  const uint64_t written = WrittenBytes();
  const uint64_t read = DeviceReadBytes();
  const double cpu = CpuSeconds();
  const Clock::time_point start = Clock::now();
  const absl::Status status = Do(request, &reply);
  if (!status.ok()) reply.error = std::string(status.message());
  if (reply.seconds == 0) reply.seconds = SecondsSince(start);
  reply.cpu_seconds = CpuSeconds() - cpu;
  reply.written_bytes = std::max(WrittenBytes(), written) - written;
  reply.device_read_bytes = DeviceReadBytes() - read;
  const DirectorySize size = SizeOfDirectory(opened_.path);
  reply.disk_bytes = size.file_bytes;
  reply.table_bytes = size.table_bytes;
  reply.memory_before_open = memory_before_open_;
  reply.peak_memory = PeakMemory();
  return reply;
}

absl::Status Host::Do(const Request& request, Reply* reply) {
  if (request.what == "open") return Open(request);
  if (request.what == "close") return Close();
  if (partitions_.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("'", request.what, "' without an open engine"));
  }
  if (request.what == "phase") {
    return RunPhase(partitions_,
                    real_data_.has_value() ? &*real_data_ : nullptr, request,
                    reply);
  }
  if (real_data_.has_value()) {
    const RealData& data = *real_data_;
    if (request.what == "load") {
      return LoadReal(*engine().NewSession(), data, request, reply);
    }
    if (request.what == "run") {
      return RunReal(*engine().NewSession(), data, request, reply);
    }
    if (request.what == "tails_load") {
      return LoadTails(*engine().NewSession(), data, request, reply);
    }
    if (request.what == "tails_mixed") {
      return OfferTails(*engine().NewSession(), data, request, reply);
    }
    if (request.what == "check") {
      return CheckReal(*engine().NewSession(), data, request);
    }
  }
  if (request.what == "load") return Load(request, reply);
  if (request.what == "run") return Run(request, reply);
  if (request.what == "settle") return Settle(/*flush=*/true);
  if (request.what == "idle") return Settle(/*flush=*/false);
  if (request.what == "compact") return engine().CompactAll();
  if (request.what == "write_tables") return WriteTables(request);
  if (request.what == "copy_tables" || request.what == "move_tables") {
    return engine().Ingest(TablePaths(request), request.what == "move_tables");
  }
  if (request.what == "backup") return engine().Backup(request.path);
  if (request.what == "open_accounts") return OpenAccounts(engine(), request);
  if (request.what == "transfer") {
    return MakeTransfers(engine(), TransactionsOf(request), request, reply);
  }
  if (request.what == "audit") return AuditAccounts(engine(), request);
  if (request.what == "saturate_volume") {
    return SaturateVolume(engine(), request, reply);
  }
  if (request.what == "offer_on_volume") {
    return OfferOnVolume(engine(), request, reply);
  }
  if (request.what == "offer") {
    LISSOM_ASSIGN_OR_RETURN(
        Offered offered,
        OfferLoad(engine(), {.operation = request.workload == "put"
                                              ? OfferedOperation::kPut
                                              : OfferedOperation::kGet,
                             .rate = request.rate,
                             .seconds = request.seconds,
                             .keys = request.keys,
                             .value_size = request.value_size,
                             .seed = request.seed}));
    reply->operations = offered.operations;
    reply->seconds = offered.seconds;
    reply->found = offered.found;
    reply->percentiles = std::move(offered.percentiles);
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown request '", request.what, "'"));
}

absl::Status Host::Open(const Request& request) {
  LISSOM_RETURN_IF_ERROR(Close());
  EngineSettings settings;
  settings.path = request.path;
  settings.fresh = request.fresh;
  settings.writers = request.threads;
  if (request.codec == "fast") settings.codec = Codec::kFast;
  if (request.codec == "zstd") settings.codec = Codec::kZstd;
  if (request.empty_level0) settings.level0_trigger = 1;
  if (!request.workload.empty())
    settings.transactions = TransactionsOf(request);
  size_t count = 1;
  if (!request.shape.empty()) {
    LISSOM_ASSIGN_OR_RETURN(const Shape* shape, FindShape(request.shape));
    settings.shape = shape->settings;
    count = shape->partitions;
  }
  if (request.cache_size > 0) settings.cache_size = request.cache_size;
  if (request.write_buffer_size > 0) {
    settings.write_buffer_size = request.write_buffer_size;
  }
  if (request.table_size > 0) settings.table_size = request.table_size;
  if (request.real_data != opened_.real_data) real_data_.reset();
  if (!request.real_data.empty() && !real_data_.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(real_data_, RealData::Read(request.real_data));
  }
  ForgetPeakMemory();
  memory_before_open_ = NumberIn("/proc/self/status", "VmRSS:") * 1024;
  written_before_open_ = BytesOfWriteCalls();
  LISSOM_ASSIGN_OR_RETURN(partitions_,
                          OpenPartitions(request.engine, settings, count));
  opened_ = request;
  return absl::OkStatus();
}

absl::Status Host::Load(const Request& request, Reply* reply) {
  const Settings settings = SettingsOf(request);
  Shared shared(settings);
  const std::unique_ptr<Session> session = engine().NewSession();
  Worker worker(engine(), *session, settings, shared, request.seed);
  const Shuffle shuffle(request.keys, request.seed);
  for (uint64_t i = 0; i < request.keys;) {
    const uint64_t end = std::min(i + request.batch_size, request.keys);
    do {
      session->Put(worker.KeyOf(shuffle(i)), worker.values.Next());
    } while (++i < end);
    LISSOM_RETURN_IF_ERROR(session->Commit(/*sync=*/false));
  }
  reply->operations = request.keys;
  return absl::OkStatus();
}

absl::Status Host::WriteTables(const Request& request) {
  const Settings settings = SettingsOf(request);
  Shared shared(settings);
  const std::unique_ptr<Session> session = engine().NewSession();
  Worker worker(engine(), *session, settings, shared, request.seed);
  std::error_code ignored;  // The first file reports it.
  std::filesystem::create_directory(request.path, ignored);
  const std::vector<std::string> paths = TablePaths(request);
  uint64_t key = 0;
  for (size_t i = 0; i < paths.size(); ++i) {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<TableWriter> table,
                            engine().NewTableWriter(paths[i]));
    for (; key < request.keys * (i + 1) / paths.size(); ++key) {
      LISSOM_RETURN_IF_ERROR(
          table->Put(worker.KeyOf(key), worker.values.Next()));
    }
    LISSOM_RETURN_IF_ERROR(table->Finish());
  }
  return absl::OkStatus();
}

absl::Status Host::Run(const Request& request, Reply* reply) {
  const Workload* workload = FindWorkload(request.workload);
  if (workload == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("unknown workload '", request.workload, "'"));
  }
  Settings settings = SettingsOf(request);
  const Clock::time_point start = Clock::now();
  // A scan ends with the keys, whatever the time: it is begun anew. What ends
  // with the time ends once.
  uint64_t seed = request.seed;
  double left = request.seconds;
  do {
    if (left > 0) {
      settings.duration =
          static_cast<uint64_t>(std::max<int64_t>(1, std::llround(left)));
    }
    RunRequest run{.engine = engine(),
                   .workload = *workload,
                   .settings = settings,
                   .threads = request.threads,
                   .seed = seed};
    if (request.interval_seconds > 0) {
      run.watch = [&](Workers workers, const std::stop_token& stop) {
        WatchRate(workers, stop, request.interval_seconds, &reply->series);
      };
    }
    LISSOM_ASSIGN_OR_RETURN(const RunResult result, RunWorkload(run));
    reply->operations += result.operations;
    reply->found += result.found;
    reply->beside_operations += result.beside_operations;
    reply->seconds += result.seconds;
    seed += 100'003;
    left = request.seconds - SecondsSince(start);
  } while (left >= 0.5);
  return absl::OkStatus();
}

absl::Status Host::Settle(bool flush) {
  for (const auto& partition : partitions_) {
    if (flush) LISSOM_RETURN_IF_ERROR(partition->Flush());
    LISSOM_RETURN_IF_ERROR(partition->Settle());
  }
  return absl::OkStatus();
}

absl::Status Host::Close() {
  absl::Status status;
  for (const auto& partition : partitions_) status.Update(partition->Close());
  partitions_.clear();
  return status;
}

absl::Status Serve(int socket) {
  Host host;
  std::string input;
  for (;;) {
    const size_t end = input.find('\n');
    if (end == std::string::npos) {
      char buffer[4096];
      const ssize_t got = read(socket, buffer, sizeof buffer);
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return absl::ErrnoToStatus(errno, "reading a request");
      if (got == 0) return absl::OkStatus();
      input.append(buffer, static_cast<size_t>(got));
      continue;
    }
    LISSOM_ASSIGN_OR_RETURN(
        const Request request,
        DecodeRequest(std::string_view(input).substr(0, end)));
    input.erase(0, end + 1);
    const std::string line = Encode(host.Handle(request)) + "\n";
    for (size_t sent = 0; sent < line.size();) {
      const ssize_t wrote =
          write(socket, line.data() + sent, line.size() - sent);
      if (wrote < 0 && errno == EINTR) continue;
      if (wrote < 0) return absl::ErrnoToStatus(errno, "writing a reply");
      sent += static_cast<size_t>(wrote);
    }
  }
}

}  // namespace lissom::bench
