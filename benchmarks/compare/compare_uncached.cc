// The part `uncached`: reads of compressed databases that are many times as
// large as their caches. The files are in the kernel's cache.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/summary.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

constexpr ReadCell kZstdCell = {.id = "uncached_zstd",
                                .title = "Uncached reads, zstd 1 in both",
                                .workload = "readrandom",
                                .found_percent = 100};

class UncachedRun {
 public:
  UncachedRun(Bench& bench, Voice& voice, Result& result)
      : bench_(bench), plan_(bench.plan()), voice_(voice), result_(result) {
    for (const std::string& engine : EnginesThatRead(plan_)) {
      if (engine == kOurs || engine == kAnchor) zstd_engines_.push_back(engine);
      if (engine.starts_with(kOurs) || engine.starts_with(kAnchor)) {
        engines_.push_back(engine);
      }
    }
  }

  absl::Status Go() {
    absl::Status status = AllOf();
    for (Database& database : databases_) {
      bench_.End(std::move(database.child), database.name);
    }
    return status;
  }

 private:
  struct Database {
    std::string name;
    std::unique_ptr<Child> child;
  };

  absl::Status AllOf() {
    if (engines_.empty()) return absl::OkStatus();
    voice_.Part("Uncached",
                engines_.size() + zstd_engines_.size() + plan_.rounds);
    LISSOM_ASSIGN_OR_RETURN(const std::string fast, LoadAll(engines_, "fast"));
    LISSOM_ASSIGN_OR_RETURN(const std::string zstd,
                            LoadAll(zstd_engines_, "zstd"));
    result_.notes.push_back(absl::StrCat(
        "Uncached: ", tools::WithCommas(plan_.uncached_keys), " keys and ",
        BytesText(plan_.uncached_cache_size),
        " of cache. Tables with lissom's default compression or LZ4: ", fast,
        "; with zstd 1: ", zstd, "."));
    for (uint64_t round = 0; round < plan_.rounds; ++round) {
      voice_.Step(absl::StrCat("round ", round + 1, " of ", plan_.rounds));
      // The first of the other cells is its neighbour, for CrossCodecs.
      LISSOM_RETURN_IF_ERROR(Round(kZstdCell, zstd_engines_, "zstd", round));
      for (const ReadCell& cell : UncachedCells()) {
        LISSOM_RETURN_IF_ERROR(Round(cell, engines_, "fast", round));
      }
    }
    CrossCodecs();
    return absl::OkStatus();
  }

  static std::string NameOf(const std::string& engine, const char* codec) {
    return absl::StrCat("uncached-", codec, "-", engine);
  }

  // Returns the sizes of their tables, as a text.
  absl::StatusOr<std::string> LoadAll(const std::vector<std::string>& engines,
                                      const char* codec) {
    std::vector<std::string> sizes;
    for (const std::string& engine : engines) {
      voice_.Step(absl::StrCat("loading ", engine));
      LISSOM_ASSIGN_OR_RETURN(const uint64_t bytes, Load(engine, codec));
      sizes.push_back(absl::StrCat(engine, " ", BytesText(bytes)));
    }
    return sizes.empty() ? "none" : absl::StrJoin(sizes, ", ");
  }

  absl::StatusOr<uint64_t> Load(const std::string& engine, const char* codec) {
    const std::string name = NameOf(engine, codec);
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> started,
                            bench_.Start(engine, name));
    databases_.push_back({.name = name, .child = std::move(started)});
    Child& child = *databases_.back().child;
    Request load;
    load.what = "load";
    load.keys = plan_.uncached_keys;
    load.batch_size = 1000;  // The load is not measured.
    load.seed = 42;
    load.codec = codec;
    load.cache_size = plan_.uncached_cache_size;
    LISSOM_RETURN_IF_ERROR(bench_.Open(child, name, /*fresh=*/true, load));
    LISSOM_RETURN_IF_ERROR(child.Call(load).status());
    // What a load leaves in level 0 is chance, and lissom does not compress it.
    // That could be a quarter of these keys, unlike in a large database.
    load.empty_level0 = true;
    LISSOM_RETURN_IF_ERROR(bench_.Open(child, name, /*fresh=*/false, load));
    LISSOM_RETURN_IF_ERROR(bench_.Settle(child).status());
    LISSOM_RETURN_IF_ERROR(ReopenAndWarm(bench_, child, name, load));
    // Only now are the inputs of the last compaction sure to be deleted.
    LISSOM_ASSIGN_OR_RETURN(const Measured settled, bench_.Settle(child));
    return settled.reply.table_bytes;
  }

  absl::Status Round(const ReadCell& cell,
                     const std::vector<std::string>& engines, const char* codec,
                     uint64_t round) {
    for (const std::string& engine :
         RoundOrder(engines, round, plan_.others_read_every)) {
      const std::string name = NameOf(engine, codec);
      Child& child = *std::find_if(databases_.begin(), databases_.end(),
                                   [&name](const Database& database) {
                                     return database.name == name;
                                   })
                          ->child;
      // A slice that was disturbed is repeated once.
      for (int attempt = 0; attempt < 2; ++attempt) {
        LISSOM_ASSIGN_OR_RETURN(
            const Measured measured,
            ReadSlice(bench_, child, cell, plan_.uncached_keys, round));
        CellNamed(result_, std::string(cell.id), std::string(cell.title),
                  "uncached")
            .samples.push_back(SampleOf(engine, round, measured));
        if (!measured.busy) break;
      }
    }
    return absl::OkStatus();
  }

  // One more cell from the same samples: lissom with zstd, RocksDB with LZ4.
  void CrossCodecs() {
    if (zstd_engines_.size() < 2) return;
    std::vector<Sample> samples;
    const auto take = [&](std::string_view cell, std::string_view engine) {
      for (const Sample& sample : FindCell(result_, cell)->samples) {
        if (sample.engine == engine) samples.push_back(sample);
      }
    };
    take(kZstdCell.id, kOurs);
    take(UncachedCells().front().id, kAnchor);
    CellNamed(result_, "uncached_zstd_lz4", "Uncached reads, zstd 1 beside LZ4",
              "uncached")
        .samples = std::move(samples);
  }

  Bench& bench_;
  const Plan& plan_;
  Voice& voice_;
  Result& result_;
  std::vector<std::string> engines_;  // The others have no such settings.
  std::vector<std::string> zstd_engines_;
  std::vector<Database> databases_;
};

}  // namespace

absl::Status CompareUncached(Bench& bench, Voice& voice, Result* result) {
  return UncachedRun(bench, voice, *result).Go();
}

}  // namespace lissom::bench
