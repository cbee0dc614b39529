// The part `uncached`: reads of compressed databases that are many times as
// large as their caches. The files are in the kernel's cache.
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/databases.h"
#include "benchmarks/compare/engines.h"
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

// The engines that have one codec, and their databases.
struct CodecGroup {
  const char* codec;
  std::vector<std::string> engines;
  Databases databases;
};

class UncachedRun {
 public:
  UncachedRun(Bench& bench, Voice& voice, Result& result)
      : bench_(bench),
        plan_(bench.plan()),
        voice_(voice),
        result_(result),
        fast_{"fast", EnginesThatCompress(EnginesThatRead(plan_)),
              Databases(bench, "uncached-fast")},
        zstd_{"zstd", {}, Databases(bench, "uncached-zstd")} {
    for (const std::string& engine : fast_.engines) {
      if (plan_.extra_rows && (engine == kOurs || engine == kAnchor)) {
        zstd_.engines.push_back(engine);
      }
    }
    fast_.engines.insert(fast_.engines.end(), plan_.uncached_readers.begin(),
                         plan_.uncached_readers.end());
  }

  absl::Status Go() {
    if (fast_.engines.empty()) return absl::OkStatus();
    voice_.Part("Uncached",
                fast_.engines.size() + zstd_.engines.size() + plan_.rounds);
    LISSOM_ASSIGN_OR_RETURN(const std::string fast, LoadAll(fast_));
    LISSOM_ASSIGN_OR_RETURN(const std::string zstd, LoadAll(zstd_));
    result_.notes.push_back(absl::StrCat(
        "Uncached: ", tools::WithCommas(plan_.uncached_keys), " keys and ",
        BytesText(plan_.uncached_cache_size),
        " of cache. Tables with lissom's default compression or LZ4: ", fast,
        plan_.extra_rows ? "; with zstd 1: " + zstd : "", "."));
    for (uint64_t round = 0; round < plan_.rounds; ++round) {
      voice_.Step(absl::StrCat("round ", round + 1, " of ", plan_.rounds));
      // The first of the other cells is its neighbour, for CrossCodecs.
      LISSOM_RETURN_IF_ERROR(Round(kZstdCell, zstd_, round));
      for (const ReadCell& cell : PlannedCells(plan_, UncachedCells())) {
        LISSOM_RETURN_IF_ERROR(Round(cell, fast_, round));
      }
    }
    CrossCodecs();
    return absl::OkStatus();
  }

 private:
  // Returns the sizes of their tables, as a text.
  absl::StatusOr<std::string> LoadAll(CodecGroup& group) {
    std::vector<std::string> sizes;
    for (const std::string& engine : group.engines) {
      voice_.Step(absl::StrCat("loading ", engine));
      LISSOM_ASSIGN_OR_RETURN(const uint64_t bytes, Load(group, engine));
      sizes.push_back(absl::StrCat(engine, " ", BytesText(bytes)));
    }
    return sizes.empty() ? "none" : absl::StrJoin(sizes, ", ");
  }

  absl::StatusOr<uint64_t> Load(CodecGroup& group, const std::string& engine) {
    Request load;
    load.what = "load";
    load.keys = plan_.uncached_keys;
    load.batch_size = 1000;  // The load is not measured.
    load.seed = 42;
    load.codec = group.codec;
    load.cache_size = plan_.uncached_cache_size;
    LISSOM_RETURN_IF_ERROR(group.databases.Add(engine, load));
    Child& child = group.databases.ChildOf(engine);
    const std::string name = group.databases.NameOf(engine);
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

  absl::Status Round(const ReadCell& cell, CodecGroup& group, uint64_t round) {
    if (group.engines.empty()) return absl::OkStatus();
    return group.databases.Round(
        cell, plan_.uncached_keys,
        RoundOrder(group.engines, round, plan_.others_read_every), round,
        CellNamed(result_, std::string(cell.id), std::string(cell.title),
                  "uncached")
            .samples);
  }

  // One more cell from the same samples: lissom with zstd, RocksDB with LZ4.
  void CrossCodecs() {
    if (zstd_.engines.size() < 2) return;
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
  CodecGroup fast_;
  CodecGroup zstd_;
};

}  // namespace

absl::Status CompareUncached(Bench& bench, Voice& voice, Result* result) {
  return UncachedRun(bench, voice, *result).Go();
}

}  // namespace lissom::bench
