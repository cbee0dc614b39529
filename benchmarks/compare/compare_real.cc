// The part `real`: databases of real records, compressed and many times as
// large as their caches. The files are in the kernel's cache.
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/databases.h"
#include "benchmarks/compare/engines.h"
#include "benchmarks/compare/real_data.h"
#include "benchmarks/compare/real_sources.h"
#include "benchmarks/compare/summary.h"
#include "src/demo/package_index.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

// A smaller source is not repeated: a dictionary could hold too much of it.
constexpr uint64_t kMinRepeatedBytes = 4'000'000;
static_assert(kMaxRealBytes / kMinRepeatedBytes < RealData::kMaxCopies);

// Many engines read three kinds of data, so the slices are short.
constexpr double kRealSlice = 0.25;
constexpr ReadCell kRealCells[] = {{.id = "readrandom",
                                    .title = "random reads",
                                    .workload = "readrandom",
                                    .slice_factor = kRealSlice},
                                   {.id = "seekrandom10",
                                    .title = "seeks with 10 steps each",
                                    .workload = "seekrandom",
                                    .seek_nexts = 10,
                                    .slice_factor = kRealSlice},
                                   {.id = "readseq",
                                    .title = "forward scan",
                                    .workload = "readseq",
                                    .slice_factor = kRealSlice}};

std::string MegabytesText(uint64_t bytes) {
  return BytesText(bytes, ByteUnits::kPowersOfTen);
}

struct RealKind {
  std::string id;
  std::string title;
};

// Measures one kind of data on all engines.
class RealRun {
 public:
  RealRun(Bench& bench, Voice& voice, Result& result, const RealKind& kind,
          const std::vector<std::string>& engines)
      : bench_(bench),
        plan_(bench.plan()),
        voice_(voice),
        result_(result),
        kind_(kind),
        engines_(engines),
        databases_(bench, kind.id) {}
  ~RealRun() { bench_.Remove(kind_.id); }
  RealRun(const RealRun&) = delete;
  RealRun& operator=(const RealRun&) = delete;

  absl::Status Go(const RealData& data) {
    voice_.Part(kind_.title,
                2 * engines_.size() + std::size(kRealCells) * plan_.rounds);
    LISSOM_RETURN_IF_ERROR(Prepare(data));
    for (const std::string& engine : engines_) {
      voice_.Step("loading " + engine);
      const std::string loaded(EngineWithSameFiles(engine));
      LISSOM_RETURN_IF_ERROR(databases_.Has(loaded)
                                 ? databases_.AddCopy(engine, loaded, load_)
                                 : Load(engine));
    }
    for (const std::string& engine : engines_) {
      voice_.Step("checking " + engine);
      LISSOM_RETURN_IF_ERROR(CheckAndWarm(engine));
    }
    for (const ReadCell& cell : kRealCells) {
      for (uint64_t round = 0; round < plan_.rounds; ++round) {
        voice_.Step(absl::StrCat(ToAbsl(cell.title), ", round ", round + 1));
        LISSOM_RETURN_IF_ERROR(databases_.Round(
            cell, load_.keys, RoundOrder(engines_, round, /*every=*/1), round,
            CellOf(cell.id, cell.title).samples));
      }
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Prepare(const RealData& data) {
    load_.what = "load";
    load_.real_data = bench_.PathOf(kind_.id);
    load_.keys = data.EntriesFor(plan_.real_bytes);
    load_.batch_size = 100;
    load_.seed = 42;
    load_.codec = "fast";
    load_.cache_size = plan_.uncached_cache_size;
    live_bytes_ = data.BytesOf(load_.keys);
    result_.notes.push_back(absl::StrCat(
        kind_.title, ": ", tools::WithCommas(load_.keys), " keys, ",
        MegabytesText(live_bytes_), " with their values, from a source of ",
        MegabytesText(data.BytesOf(data.records())), "; ",
        BytesText(load_.cache_size), " of cache."));
    return data.Write(load_.real_data, load_.keys);
  }

  Cell& CellOf(std::string_view id, std::string_view title) {
    return CellNamed(result_, absl::StrCat(kind_.id, "_", ToAbsl(id)),
                     absl::StrCat(kind_.title, ": ", ToAbsl(title)), "real");
  }

  // Leaves the database compacted and closed.
  absl::Status Load(const std::string& engine) {
    LISSOM_RETURN_IF_ERROR(databases_.Add(engine, load_));
    Child& child = databases_.ChildOf(engine);
    LISSOM_ASSIGN_OR_RETURN(const Measured run, bench_.Measure(child, load_));
    LISSOM_ASSIGN_OR_RETURN(const Measured drain, bench_.Settle(child));
    Cell& cell = CellOf("load", "loading until settled");
    cell.samples.push_back(SampleOf(engine, 0, bench_.Together(run, drain)));
    result_.amplifications.push_back(
        {.engine = engine,
         .cell = cell.id,
         .round = 0,
         .put_bytes = static_cast<double>(live_bytes_),
         .written_bytes = static_cast<double>(run.reply.written_bytes +
                                              drain.reply.written_bytes),
         .live_bytes = static_cast<double>(live_bytes_),
         .disk_bytes = static_cast<double>(drain.reply.disk_bytes)});

    LISSOM_RETURN_IF_ERROR(child.Call("compact").status());
    // Only after this are the inputs of the compaction sure to be deleted.
    LISSOM_RETURN_IF_ERROR(Reopen(engine));
    LISSOM_RETURN_IF_ERROR(bench_.Settle(child).status());
    LISSOM_ASSIGN_OR_RETURN(const Reply closed, child.Call("close"));
    result_.table_sizes.push_back({.engine = engine,
                                   .data = kind_.title,
                                   .live_bytes = live_bytes_,
                                   .table_bytes = closed.table_bytes});
    return absl::OkStatus();
  }

  absl::Status Reopen(const std::string& engine) {
    return bench_.Open(databases_.ChildOf(engine), databases_.NameOf(engine),
                       /*fresh=*/false, load_);
  }

  absl::Status CheckAndWarm(const std::string& engine) {
    LISSOM_RETURN_IF_ERROR(Reopen(engine));
    Child& child = databases_.ChildOf(engine);
    Request check = load_;
    check.what = "check";
    LISSOM_RETURN_IF_ERROR(child.Call(check).status());
    // With other keys than any round has.
    return ReadSlice(bench_, child, kRealCells[0], load_.keys, plan_.rounds)
        .status();
  }

  Bench& bench_;
  const Plan& plan_;
  Voice& voice_;
  Result& result_;
  const RealKind& kind_;
  const std::vector<std::string>& engines_;
  Databases databases_;
  Request load_;  // It also has the settings of the engines.
  uint64_t live_bytes_ = 0;
};

// An error says why these records cannot make `bytes` of data.
absl::StatusOr<RealData> RealDataOf(
    const absl::StatusOr<RealData::Records>& records, uint64_t bytes) {
  if (!records.ok()) return records.status();
  RealData data(*records);
  const uint64_t source_bytes = data.BytesOf(data.records());
  if (source_bytes < bytes && source_bytes < kMinRepeatedBytes) {
    return absl::FailedPreconditionError(
        absl::StrCat("the source has only ", MegabytesText(source_bytes),
                     ", which is too little to repeat"));
  }
  return data;
}

}  // namespace

absl::Status CompareReal(Bench& bench, Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  const std::vector<std::string> engines =
      EnginesThatCompress(plan.real_engines);
  if (engines.empty()) return absl::OkStatus();
  const auto measure = [&](const RealKind& kind,
                           const absl::StatusOr<RealData::Records>& records) {
    const absl::StatusOr<RealData> data = RealDataOf(records, plan.real_bytes);
    if (data.ok()) {
      return RealRun(bench, voice, *result, kind, engines).Go(*data);
    }
    result->notes.push_back(absl::StrCat(
        kind.title, " were left out: ", data.status().message(), "."));
    voice.Note(result->notes.back());
    return absl::OkStatus();
  };
  const absl::StatusOr<const tools::PackageIndex*> index = bench.Packages();
  const auto from_index =
      [&index](const auto& records_of) -> absl::StatusOr<RealData::Records> {
    if (index.ok()) return records_of(**index);
    return index.status();
  };
  LISSOM_RETURN_IF_ERROR(
      measure({"real_rows", std::string(kJsonRows)}, from_index(PackageRows)));
  if (!plan.extra_rows) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(
      measure({"real_entries", "Package entries"}, from_index(PackageEntries)));
  return measure({"real_headers", "Pieces of headers"},
                 HeaderPieces(plan.headers_directory));
}

}  // namespace lissom::bench
