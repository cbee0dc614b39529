// The parts that run shapes (shapes.h), and the part `tails`. Each run has its
// own process and an empty directory.
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/directory_size.h"
#include "benchmarks/compare/page_cache.h"
#include "benchmarks/compare/real_sources.h"
#include "benchmarks/compare/shape_summary.h"
#include "benchmarks/compare/shapes.h"
#include "src/demo/package_index.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

constexpr uint64_t kMaxRecords = 4'000'000;  // Of a source, at scale 1.
// A larger size takes more than five minutes, so it has only one round.
constexpr uint64_t kMaxRepeatedBytes = 5'000'000'000;

// A shape at one scale, and where its figures go.
struct ShapeTask {
  const Shape& shape;
  double scale;
  uint64_t rounds;
  const RealData* records;  // Null if the shape needs none.
  std::string id;           // The ids of its cells begin with this.
  std::string title;
  std::string group;
  std::vector<ShapeBytes>& bytes;
  bool by_wall_time = false;    // Otherwise its speeds are by CPU time.
  bool amplifications = false;  // Of each phase that puts.
};

// Measures one task, in all rounds and on all engines.
class ShapeRun {
 public:
  ShapeRun(Bench& bench, Voice& voice, Result& result, const ShapeTask& task)
      : bench_(bench),
        plan_(bench.plan()),
        voice_(voice),
        result_(result),
        task_(task) {
    request_.what = "phase";
    request_.shape = task.shape.name;
    request_.scale = task.scale;
    request_.cache_size = task.shape.cache_size;
  }
  ~ShapeRun() { bench_.Remove(kRecords); }
  ShapeRun(const ShapeRun&) = delete;
  ShapeRun& operator=(const ShapeRun&) = delete;

  absl::Status Go() {
    voice_.Part("Shape " + task_.title,
                task_.rounds * plan_.shape_engines.size());
    if (task_.records != nullptr) LISSOM_RETURN_IF_ERROR(WriteRecords());
    for (uint64_t round = 0; round < task_.rounds; ++round) {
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

  absl::Status WriteRecords() {
    const uint64_t count = std::min(task_.records->records(),
                                    ScaledCount(kMaxRecords, task_.scale));
    result_.notes.push_back(absl::StrCat("The shape ", task_.title, " uses ",
                                         tools::WithCommas(count),
                                         " real records."));
    request_.real_data = bench_.PathOf(kRecords);
    return task_.records->Write(request_.real_data, count);
  }

  absl::Status AllPhases(Child& child, uint64_t round) {
    // It runs in this process, so that its processor time is not the engine's.
    DirectoryWatcher watcher(bench_.PathOf(kDatabase));
    ShapeBytes bytes{
        .engine = child.engine(), .shape = task_.title, .round = round};
    Reply last;
    const auto count = [&](const Reply& reply) {
      bytes.written += reply.written_bytes;
      // The logs of a short phase can come and go between two looks.
      bytes.peak_files = std::max(bytes.peak_files, reply.disk_bytes);
    };
    for (const Shape::Phase& phase : task_.shape.phases) {
      if (phase.is_cold) {
        LISSOM_RETURN_IF_ERROR(DropFromPageCache(bench_.PathOf(kDatabase)));
      }
      LISSOM_ASSIGN_OR_RETURN(last, OnePhase(child, phase.name, round));
      count(last);
      if (phase.is_cold && last.device_read_bytes == 0) NoteNotCold();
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
    task_.bytes.push_back(std::move(bytes));
    return absl::OkStatus();
  }

  void NoteNotCold() {
    const std::string note = absl::StrCat(
        "A phase of ", task_.title,
        " read nothing from a disk: its data fit into the block cache, or the "
        "file system keeps them in memory.");
    if (std::ranges::count(result_.notes, note) == 0) {
      result_.notes.push_back(note);
    }
  }

  // The first phase that puts has loaded all keys.
  void AddAmplification(const Cell& cell, const Reply& reply) {
    if (live_bytes_ == 0) live_bytes_ = reply.put_bytes;
    result_.amplifications.push_back(
        {.engine = cell.samples.back().engine,
         .cell = cell.id,
         .round = cell.samples.back().round,
         .put_bytes = static_cast<double>(reply.put_bytes),
         .written_bytes = static_cast<double>(reply.written_bytes),
         .live_bytes = static_cast<double>(live_bytes_),
         .disk_bytes = static_cast<double>(reply.disk_bytes)});
  }

  absl::StatusOr<Reply> OnePhase(Child& child, const std::string& phase,
                                 uint64_t round) {
    Request request = request_;
    request.workload = phase;
    LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                            bench_.Measure(child, request));
    const std::string title = absl::StrCat(task_.title, ": ", phase);
    const uint64_t digest = measured.reply.digest;
    if (digests_.try_emplace(phase, digest).first->second != digest) {
      return absl::InternalError(absl::StrCat(
          title, ": ", child.engine(), " read other bytes in round ", round + 1,
          " than ", plan_.shape_engines.front(), " in round 1"));
    }
    Sample sample = SampleOf(child.engine(), round, measured);
    if (!task_.by_wall_time) {
      sample.value = static_cast<double>(sample.operations) /
                     std::max(sample.cpu_seconds, 1e-6);
    }
    Cell& cell = CellNamed(
        result_, absl::StrCat(task_.id, "_", phase),
        task_.by_wall_time ? title : title + kByProcessorTime, task_.group);
    cell.samples.push_back(std::move(sample));
    if (task_.amplifications && measured.reply.put_bytes > 0) {
      AddAmplification(cell, measured.reply);
    }
    return measured.reply;
  }

  Bench& bench_;
  const Plan& plan_;
  Voice& voice_;
  Result& result_;
  const ShapeTask& task_;
  Request request_;  // It also has the settings of the engines.
  std::map<std::string, uint64_t> digests_;  // Of each phase in its first run.
  uint64_t live_bytes_ = 0;
};

// Requires: `source` is not kNone.
absl::StatusOr<RealData::Records> ReadSource(Bench& bench,
                                             Shape::Source source) {
  const Plan& plan = bench.plan();
  if (source == Shape::Source::kPaths) {
    return PackagePaths(plan.contents_index,
                        ScaledCount(kMaxRecords, plan.shape_scale));
  }
  if (source == Shape::Source::kDocuments) {
    return WholeHeaders(plan.headers_directory);
  }
  LISSOM_ASSIGN_OR_RETURN(const tools::PackageIndex* index, bench.Packages());
  return PackageEntries(*index);
}

void NoteLeftOut(const std::string& title, const absl::Status& reason,
                 Voice& voice, Result& result) {
  result.notes.push_back(absl::StrCat(
      "The shape ", title, " was left out: ", reason.message(), "."));
  voice.Note(result.notes.back());
}

// Returns null if the shape has no source, and with a note if it is missing.
std::unique_ptr<RealData> RecordsOfShape(const Shape& shape, Bench& bench,
                                         Voice& voice, Result& result) {
  if (shape.source == Shape::Source::kNone) return nullptr;
  const absl::StatusOr<RealData::Records> records =
      ReadSource(bench, shape.source);
  if (records.ok()) return std::make_unique<RealData>(*records);
  NoteLeftOut(shape.name, records.status(), voice, result);
  return nullptr;
}

// A compaction can hold the data twice. Logs and reserves come on top of that.
absl::Status CheckFreeDisk(const std::string& directory, uint64_t data_bytes) {
  const uint64_t needed = 2 * data_bytes + 300'000'000;
  std::error_code error;
  const uint64_t available = std::filesystem::space(directory, error).available;
  if (error) return absl::ErrnoToStatus(error.value(), directory);
  if (available >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("it needs ", BytesText(needed, ByteUnits::kPowersOfTen),
                   " of free disk, and there are ",
                   BytesText(available, ByteUnits::kPowersOfTen)));
}

std::string ShapeSettingsText(const Plan& plan, const Shape& shape) {
  return absl::StrCat(
      "scale ", plan.shape_scale, ", ", plan.shape_rounds,
      plan.shape_rounds == 1 ? " round, " : " rounds, ",
      BytesText(shape.cache_size),
      " of cache and default options; RocksDB has LZ4 and Bloom filters. Their "
      "seconds are processor time, with background threads.");
}

absl::Status MeasureShapeOfPart(const std::string& part, const Shape& shape,
                                Bench& bench, Voice& voice, Result& result) {
  const Plan& plan = bench.plan();
  const std::unique_ptr<RealData> records =
      RecordsOfShape(shape, bench, voice, result);
  if (records == nullptr && shape.source != Shape::Source::kNone) {
    return absl::OkStatus();
  }
  const uint64_t bytes = LoadedBytes(shape, records.get(), plan.shape_scale);
  const absl::Status room = CheckFreeDisk(bench.PathOf(""), bytes);
  if (!room.ok()) {
    NoteLeftOut(shape.name, room, voice, result);
    return absl::OkStatus();
  }
  result.notes.push_back(
      absl::StrCat("The shape ", shape.name, " loads ",
                   BytesText(bytes, ByteUnits::kPowersOfTen), " with ",
                   BytesText(shape.cache_size),
                   " of cache. Every phase ends when the engine is idle."));
  const ShapeTask task{
      .shape = shape,
      .scale = plan.shape_scale,
      .rounds = bytes > kMaxRepeatedBytes ? 1 : plan.shape_rounds,
      .records = records.get(),
      .id = shape.name,
      .title = shape.name,
      .group = part,
      .bytes = result.server_bytes,
      .by_wall_time = std::ranges::any_of(shape.phases, &Shape::Phase::is_cold),
      .amplifications = true};
  return ShapeRun(bench, voice, result, task).Go();
}

absl::Status MeasureTails(Bench& bench, Child& child, Request request,
                          uint64_t round, Result& result) {
  request.what = "tails_load";
  request.seed = 1000 * round;
  LISSOM_ASSIGN_OR_RETURN(const Measured load, bench.Measure(child, request));
  LISSOM_ASSIGN_OR_RETURN(const Measured drain, bench.Settle(child));
  AddLatencies(child.engine(), round, load, result);
  CellNamed(result, "tails_load", "Putting real records until settled", "tails")
      .samples.push_back(
          SampleOf(child.engine(), round, bench.Together(load, drain)));
  request.what = "tails_mixed";
  request.seed += 500;
  LISSOM_ASSIGN_OR_RETURN(const Measured mixed, bench.Measure(child, request));
  AddLatencies(child.engine(), round, mixed, result);
  return absl::OkStatus();
}

// Each run begins with `request`.
absl::Status AllTailsRounds(Bench& bench, Voice& voice, const Request& request,
                            Result& result) {
  constexpr char kDatabase[] = "tails";
  const Plan& plan = bench.plan();
  voice.Part("Tails", plan.shape_rounds * plan.shape_engines.size());
  for (uint64_t round = 0; round < plan.shape_rounds; ++round) {
    for (const std::string& engine : RoundOrder(plan.shape_engines, round)) {
      voice.Step(absl::StrCat("round ", round + 1, ": ", engine));
      LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                              bench.Start(engine, kDatabase, request));
      const absl::Status status =
          MeasureTails(bench, *child, request, round, result);
      bench.End(std::move(child), kDatabase);
      LISSOM_RETURN_IF_ERROR(status);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CompareTails(Bench& bench, Voice& voice, Result* result) {
  constexpr char kRecords[] = "tails-records";
  const Plan& plan = bench.plan();
  if (plan.shape_engines.empty()) {
    result->notes.emplace_back(
        "The tails were left out: they run only on lissom and rocksdb.");
    return absl::OkStatus();
  }
  const std::unique_ptr<RealData> records =
      RecordsOfShape(ProfilesShape(), bench, voice, *result);
  if (records == nullptr) return absl::OkStatus();
  Request request;
  request.shape = ProfilesShape().name;
  request.cache_size = ProfilesShape().cache_size;
  request.real_data = bench.PathOf(kRecords);
  request.keys = ScaledCount(2'000'000, plan.shape_scale);
  request.rate = static_cast<double>(plan.tails_rate);
  request.seconds = 60 * plan.shape_scale;
  const uint64_t bytes = records->BytesOf(request.keys);
  const absl::Status room = CheckFreeDisk(bench.PathOf(""), bytes);
  if (!room.ok()) {
    NoteLeftOut("of the tails", room, voice, *result);
    return absl::OkStatus();
  }
  result->notes.push_back(absl::StrCat(
      "Tails: ", tools::WithCommas(request.keys), " real records with ",
      BytesText(bytes, ByteUnits::kPowersOfTen), " are loaded. Then come ",
      tools::WithCommas(plan.tails_rate),
      " Gets and as many puts a second, for ", request.seconds,
      " seconds. The settings are those of the shapes."));
  absl::Status status = records->Write(request.real_data, records->records());
  if (status.ok()) status = AllTailsRounds(bench, voice, request, *result);
  bench.Remove(kRecords);
  return status;
}

absl::Status CompareShapes(Bench& bench, Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  if (plan.shape_engines.empty()) {
    result->notes.emplace_back(
        "The shapes were left out: they run only on lissom and rocksdb.");
    return absl::OkStatus();
  }
  result->notes.push_back("Shapes: " +
                          ShapeSettingsText(plan, Shapes().front()));
  for (const std::string& name : plan.shapes) {
    LISSOM_ASSIGN_OR_RETURN(const Shape* shape, FindShape(name));
    const std::unique_ptr<RealData> records =
        RecordsOfShape(*shape, bench, voice, *result);
    if (records == nullptr && shape->source != Shape::Source::kNone) continue;
    const ShapeTask task{.shape = *shape,
                         .scale = plan.shape_scale,
                         .rounds = plan.shape_rounds,
                         .records = records.get(),
                         .id = "shape_" + name,
                         .title = name,
                         .group = "shapes",
                         .bytes = result->shape_bytes};
    LISSOM_RETURN_IF_ERROR(ShapeRun(bench, voice, *result, task).Go());
  }
  return absl::OkStatus();
}

absl::Status CompareServerShape(const std::string& part, Bench& bench,
                                Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  if (plan.shape_engines.empty()) {
    result->notes.push_back(
        absl::StrCat("The part ", part,
                     " was left out: it runs only on lissom and rocksdb."));
    return absl::OkStatus();
  }
  for (const Shape* shape : ShapesOfPart(part)) {
    LISSOM_RETURN_IF_ERROR(
        MeasureShapeOfPart(part, *shape, bench, voice, *result));
  }
  return absl::OkStatus();
}

absl::Status CompareSizes(Bench& bench, Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  if (plan.shape_engines.empty()) {
    result->notes.emplace_back(
        "The sizes were left out: they run only on lissom and rocksdb.");
    return absl::OkStatus();
  }
  result->notes.push_back(absl::StrCat(
      "Sizes: ", ShapeSettingsText(plan, ProfilesShape()), " One above ",
      BytesText(kMaxRepeatedBytes, ByteUnits::kPowersOfTen),
      " has a single round."));
  const Shape& shape = ProfilesShape();
  const std::unique_ptr<RealData> records =
      RecordsOfShape(shape, bench, voice, *result);
  if (records == nullptr) return absl::OkStatus();
  for (const double factor : plan.size_factors) {
    const double scale = plan.shape_scale * factor;
    const uint64_t bytes = LoadedBytes(shape, records.get(), scale);
    const ShapeTask task{
        .shape = shape,
        .scale = scale,
        .rounds = bytes > kMaxRepeatedBytes ? 1 : plan.shape_rounds,
        .records = records.get(),
        .id = absl::StrCat("size_", factor),
        .title = absl::StrCat(shape.name, " of ",
                              BytesText(bytes, ByteUnits::kPowersOfTen)),
        .group = "sizes",
        .bytes = result->size_bytes};
    const absl::Status room = CheckFreeDisk(bench.PathOf(""), bytes);
    if (!room.ok()) {
      NoteLeftOut(task.title, room, voice, *result);
      continue;
    }
    LISSOM_RETURN_IF_ERROR(ShapeRun(bench, voice, *result, task).Go());
  }
  return absl::OkStatus();
}

}  // namespace lissom::bench
