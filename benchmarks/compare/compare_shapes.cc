// The part `shapes`: each run has its own process and an empty directory.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/directory_size.h"
#include "benchmarks/compare/real_sources.h"
#include "benchmarks/compare/shape_summary.h"
#include "benchmarks/compare/shapes.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

constexpr uint64_t kShapeCacheSize = uint64_t{128} << 20;
constexpr uint64_t kMaxPaths = 4'000'000;  // At scale 1.

// Measures one shape, in all rounds and on all engines.
class ShapeRun {
 public:
  ShapeRun(Bench& bench, Voice& voice, Result& result, const Shape& shape)
      : bench_(bench),
        plan_(bench.plan()),
        voice_(voice),
        result_(result),
        shape_(shape) {
    request_.what = "phase";
    request_.shape = shape.name;
    request_.scale = plan_.shape_scale;
    request_.cache_size = kShapeCacheSize;
  }
  ~ShapeRun() { bench_.Remove(kRecords); }
  ShapeRun(const ShapeRun&) = delete;
  ShapeRun& operator=(const ShapeRun&) = delete;

  absl::Status Go() {
    voice_.Part("Shape " + shape_.name,
                plan_.shape_rounds * plan_.shape_engines.size());
    LISSOM_ASSIGN_OR_RETURN(const bool has_source, WriteRecords());
    if (!has_source) return absl::OkStatus();
    for (uint64_t round = 0; round < plan_.shape_rounds; ++round) {
      for (const std::string& engine : RoundOrder(plan_.shape_engines, round)) {
        voice_.Step(absl::StrCat("round ", round + 1, ": ", engine));
        LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                                bench_.Start(engine, kDatabase, request_));
        const absl::Status status = AllPhases(*child, round);
        bench_.End(std::move(child), kDatabase);
        LISSOM_RETURN_IF_ERROR(status);
      }
    }
    return absl::OkStatus();
  }

 private:
  static constexpr char kDatabase[] = "shape";
  static constexpr char kRecords[] = "shape-records";

  // Returns false, with a note, if the shape has a source that is missing.
  absl::StatusOr<bool> WriteRecords() {
    if (shape_.source == Shape::Source::kNone) return true;
    const absl::StatusOr<RealData::Records> records =
        shape_.source == Shape::Source::kPaths
            ? PackagePaths(plan_.contents_index,
                           ScaledCount(kMaxPaths, plan_.shape_scale))
            : WholeHeaders(plan_.headers_directory);
    if (!records.ok()) {
      result_.notes.push_back(
          absl::StrCat("The shape ", shape_.name,
                       " was left out: ", records.status().message(), "."));
      voice_.Note(result_.notes.back());
      return false;
    }
    result_.notes.push_back(absl::StrCat("The shape ", shape_.name, " uses ",
                                         tools::WithCommas(records->size()),
                                         " real records."));
    request_.real_data = bench_.PathOf(kRecords);
    LISSOM_RETURN_IF_ERROR(
        RealData(*records).Write(request_.real_data, records->size()));
    return true;
  }

  absl::Status AllPhases(Child& child, uint64_t round) {
    // It runs in this process, so that its processor time is not the engine's.
    DirectoryWatcher watcher(bench_.PathOf(kDatabase));
    ShapeBytes bytes{
        .engine = child.engine(), .shape = shape_.name, .round = round};
    Reply last;
    const auto count = [&](const Reply& reply) {
      bytes.written += reply.written_bytes;
      // The logs of a short phase can come and go between two looks.
      bytes.peak_files = std::max(bytes.peak_files, reply.disk_bytes);
    };
    for (const Shape::Phase& phase : shape_.phases) {
      LISSOM_ASSIGN_OR_RETURN(last, OnePhase(child, phase.name, round));
      count(last);
    }
    for (const char* what : {"settle", "close"}) {
      LISSOM_ASSIGN_OR_RETURN(last, child.Call(what));
      count(last);
    }
    const DirectorySize peak = watcher.Stop();
    bytes.closed_files = last.disk_bytes;
    bytes.peak_files = std::max(bytes.peak_files, peak.file_bytes);
    bytes.peak_allocated = peak.allocated_bytes;
    bytes.peak_memory =
        last.peak_memory - std::min(last.memory_before_open, last.peak_memory);
    result_.shape_bytes.push_back(std::move(bytes));
    return absl::OkStatus();
  }

  absl::StatusOr<Reply> OnePhase(Child& child, const std::string& phase,
                                 uint64_t round) {
    Request request = request_;
    request.workload = phase;
    LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                            bench_.Measure(child, request));
    const std::string title = absl::StrCat(shape_.name, ": ", phase);
    const uint64_t digest = measured.reply.digest;
    if (digests_.try_emplace(phase, digest).first->second != digest) {
      return absl::InternalError(absl::StrCat(
          title, ": ", child.engine(), " read other bytes in round ", round + 1,
          " than ", plan_.shape_engines.front(), " in round 1"));
    }
    Sample sample = SampleOf(child.engine(), round, measured);
    sample.value = static_cast<double>(sample.operations) /
                   std::max(sample.cpu_seconds, 1e-6);
    CellNamed(result_, absl::StrCat("shape_", shape_.name, "_", phase),
              title + kByProcessorTime, "shapes")
        .samples.push_back(std::move(sample));
    return measured.reply;
  }

  Bench& bench_;
  const Plan& plan_;
  Voice& voice_;
  Result& result_;
  const Shape& shape_;
  Request request_;  // It also has the settings of the engines.
  std::map<std::string, uint64_t> digests_;  // Of each phase in its first run.
};

}  // namespace

absl::Status CompareShapes(Bench& bench, Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  if (plan.shape_engines.empty()) {
    result->notes.emplace_back(
        "The shapes were left out: they run only on lissom and rocksdb.");
    return absl::OkStatus();
  }
  result->notes.push_back(absl::StrCat(
      "Shapes: scale ", plan.shape_scale, ", ", plan.shape_rounds,
      plan.shape_rounds == 1 ? " round, " : " rounds, ",
      BytesText(kShapeCacheSize),
      " of cache and default options; RocksDB has LZ4 and Bloom filters. Their "
      "seconds are processor time, with background threads."));
  for (const std::string& name : plan.shapes) {
    LISSOM_ASSIGN_OR_RETURN(const Shape* shape, FindShape(name));
    LISSOM_RETURN_IF_ERROR(ShapeRun(bench, voice, *result, *shape).Go());
  }
  return absl::OkStatus();
}

}  // namespace lissom::bench
