// The parts that take long: large values, and data larger than memory.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

// Runs `work` with a process of that engine, and cleans up behind both.
template <typename Work>
absl::Status WithChild(Bench& bench, const std::string& engine, Work work) {
  const std::string name = "full-" + engine;
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                          bench.Start(engine, name));
  absl::Status status = work(*child);
  bench.End(std::move(child), name);
  return status;
}

absl::Status LargeOf(Bench& bench, Child& child, uint64_t value_size,
                     uint64_t round, Result* result) {
  Request request;
  request.what = "run";
  request.workload = "fillseq";
  request.keys = std::max<uint64_t>(bench.plan().large_bytes / value_size, 100);
  request.value_size = value_size;
  request.seed = 21 + round;
  LISSOM_RETURN_IF_ERROR(bench.Measure(child, request).status());
  LISSOM_RETURN_IF_ERROR(bench.Settle(child).status());
  request.workload = "overwrite";
  LISSOM_ASSIGN_OR_RETURN(const Measured run, bench.Measure(child, request));
  LISSOM_ASSIGN_OR_RETURN(const Measured drain, bench.Settle(child));
  const std::string kib = absl::StrCat(value_size >> 10);
  const std::string id = "overwrite" + kib + "k";
  CellNamed(*result, id, "Overwriting values of " + kib + " KiB until settled",
            "large")
      .samples.push_back(
          SampleOf(child.engine(), round, bench.Together(run, drain)));
  const auto bytes = static_cast<double>(request.keys * (16 + value_size));
  result->amplifications.push_back(
      {.engine = child.engine(),
       .cell = id,
       .round = round,
       .put_bytes = bytes,
       .written_bytes = static_cast<double>(run.reply.written_bytes +
                                            drain.reply.written_bytes),
       .live_bytes = bytes,
       .disk_bytes = static_cast<double>(drain.reply.disk_bytes)});
  return absl::OkStatus();
}

// Memory that nobody else can use while it lives.
class Ballast {
 public:
  explicit Ballast(size_t bytes)
      : bytes_(bytes),
        memory_(mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) {
    if (memory_ == MAP_FAILED) return;
    std::memset(memory_, 1, bytes_);
    mlock(memory_, bytes_);  // Without swap it stays without, too.
  }
  ~Ballast() {
    if (memory_ != MAP_FAILED) munmap(memory_, bytes_);
  }
  Ballast(const Ballast&) = delete;
  Ballast& operator=(const Ballast&) = delete;
  bool ok() const { return memory_ != MAP_FAILED; }

 private:
  const size_t bytes_;
  void* const memory_;
};

uint64_t AvailableMemory() {
  std::ifstream file("/proc/meminfo");
  std::string name;
  uint64_t kib = 0;
  for (std::string unit; file >> name >> kib; std::getline(file, unit)) {
    if (name == "MemAvailable:") return kib * 1024;
  }
  return 0;
}

// Engines take turns as in CompareReads, with room for a quarter of the data.
class BeyondMemory {
 public:
  BeyondMemory(Bench& bench, Voice& voice, Result& result)
      : bench_(bench), voice_(voice), result_(result) {}

  absl::Status Go() {
    constexpr uint64_t kValueSize = 1000;
    const uint64_t left = bench_.plan().beyond_left_bytes;
    keys_ = 4 * left / (kValueSize + 16);
    const uint64_t available = AvailableMemory();
    std::error_code error;
    const uint64_t disk =
        std::filesystem::space(bench_.PathOf(""), error).available;
    if (available <= 2 * left || error || disk < 12 * left) {
      result_.notes.push_back(
          absl::StrCat("Data larger than memory was left out: it takes ",
                       BytesText(2 * left), " of memory and ",
                       BytesText(12 * left), " of disk that are free."));
      return absl::OkStatus();
    }
    const Ballast ballast(available - left);
    if (!ballast.ok()) {
      result_.notes.push_back(
          "Data larger than memory was left out: no memory for the ballast.");
      return absl::OkStatus();
    }
    absl::Status status = AllOf(kValueSize);
    for (std::unique_ptr<Child>& child : children_) {
      const std::string name = "beyond-" + child->engine();
      bench_.End(std::move(child), name);
    }
    return status;
  }

 private:
  absl::Status AllOf(uint64_t value_size) {
    voice_.Part("Beyond", 2 + bench_.plan().full_rounds);
    Request request;
    request.keys = keys_;
    request.value_size = value_size;
    request.cache_size = bench_.plan().beyond_left_bytes / 4;
    for (const char* engine : {"lissom", "rocksdb"}) {
      voice_.Step(absl::StrCat("loading ", engine));
      const std::string name = absl::StrCat("beyond-", engine);
      LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                              bench_.Start(engine, name));
      children_.push_back(std::move(child));
      LISSOM_RETURN_IF_ERROR(
          bench_.Open(*children_.back(), name, /*fresh=*/true, request));
      request.what = "load";
      LISSOM_RETURN_IF_ERROR(children_.back()->Call(request).status());
      LISSOM_RETURN_IF_ERROR(bench_.Settle(*children_.back()).status());
    }
    for (uint64_t round = 0; round < bench_.plan().full_rounds; ++round) {
      voice_.Step(absl::StrCat("round ", round + 1));
      LISSOM_RETURN_IF_ERROR(Slices("readrandom", 1, round));
      LISSOM_RETURN_IF_ERROR(Slices("multireadrandom", 32, round));
    }
    return absl::OkStatus();
  }

  absl::Status Slices(const std::string& workload, uint64_t batch,
                      uint64_t round) {
    for (size_t i = 0; i < children_.size(); ++i) {
      Child& child = *children_[round % 2 == 0 ? i : children_.size() - 1 - i];
      Request request;
      request.what = "run";
      request.workload = workload;
      request.keys = keys_;
      request.value_size = 1000;
      request.batch_size = batch;
      request.threads = 2;
      request.seconds = 10;
      request.seed = 31 + round;
      LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                              bench_.MeasureUntilIdle(child, request));
      CellNamed(result_, workload + "_beyond",
                batch == 1 ? "Random reads, data 4 times the memory"
                           : "Batches of 32, data 4 times the memory",
                "beyond", 2)
          .samples.push_back(SampleOf(child.engine(), round, measured));
    }
    return absl::OkStatus();
  }

  Bench& bench_;
  Voice& voice_;
  Result& result_;
  uint64_t keys_ = 0;
  std::vector<std::unique_ptr<Child>> children_;
};

}  // namespace

absl::Status CompareLargeValues(Bench& bench, Voice& voice, Result* result) {
  const std::vector<std::string> engines = {"lissom-blobs", "rocksdb-blobs",
                                            "lissom", "rocksdb"};
  const uint64_t rounds = bench.plan().full_rounds;
  voice.Part("Large", 2 * rounds * engines.size());
  for (const uint64_t value_size : {uint64_t{4096}, uint64_t{65536}}) {
    for (uint64_t round = 0; round < rounds; ++round) {
      for (const std::string& engine :
           RoundOrder(engines, round, bench.plan().others_write_every)) {
        voice.Step(absl::StrCat(value_size >> 10, " KiB, ", engine));
        LISSOM_RETURN_IF_ERROR(WithChild(bench, engine, [&](Child& child) {
          return LargeOf(bench, child, value_size, round, result);
        }));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status CompareBeyondMemory(Bench& bench, Voice& voice, Result* result) {
  return BeyondMemory(bench, voice, *result).Go();
}

}  // namespace lissom::bench
