// The part `features`: transactions, ingestion and backups, on lissom and
// RocksDB.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

// One round of one engine.
class FeatureRound {
 public:
  FeatureRound(Bench& bench, Child& child, uint64_t round, Result& result)
      : bench_(bench),
        child_(child),
        round_(round),
        keys_(bench.plan().feature_keys),
        result_(result) {}

  absl::Status Go() {
    absl::Status status = Files();
    for (const char* name : {kTables, kBackups}) bench_.Remove(name);
    LISSOM_RETURN_IF_ERROR(status);
    LISSOM_RETURN_IF_ERROR(
        Transact("locktransaction", "Transactions with locks, 2 threads"));
    return Transact("optimistictransaction",
                    "Optimistic transactions, 2 threads");
  }

  static constexpr const char* kDatabase = "features";

 private:
  static constexpr const char* kTables = "features-tables";
  static constexpr const char* kBackups = "features-backups";

  absl::Status Files() {
    LISSOM_RETURN_IF_ERROR(
        OnAllKeys("write_tables", kTables, "Writing tables to ingest"));
    LISSOM_RETURN_IF_ERROR(
        OnAllKeys("copy_tables", kTables, "Ingesting: verify and copy"));
    LISSOM_RETURN_IF_ERROR(bench_.Open(child_, kDatabase, /*fresh=*/true));
    LISSOM_RETURN_IF_ERROR(
        OnAllKeys("move_tables", kTables, "Ingesting: verify and move"));
    LISSOM_RETURN_IF_ERROR(OnAllKeys("backup", kBackups, "A first backup"));
    Request scan;
    scan.what = "run";
    scan.workload = "readseq";
    scan.keys = keys_;
    LISSOM_ASSIGN_OR_RETURN(const Reply scanned, child_.Call(scan));
    if (scanned.operations == keys_) return absl::OkStatus();
    return absl::InternalError(absl::StrCat(child_.engine(), " has ",
                                            scanned.operations, " of ", keys_,
                                            " ingested keys"));
  }

  // Each key counts as one operation.
  absl::Status OnAllKeys(const std::string& what, const std::string& directory,
                         const std::string& title) {
    Request request;
    request.what = what;
    request.path = bench_.PathOf(directory);
    request.keys = keys_;
    request.seed = 41 + round_;
    LISSOM_ASSIGN_OR_RETURN(Measured measured, bench_.Measure(child_, request));
    measured.reply.operations = keys_;
    Add(what, title, 1, measured);
    return absl::OkStatus();
  }

  absl::Status Transact(const std::string& workload, const std::string& title) {
    Request request;
    request.workload = workload;
    request.threads = 2;
    request.keys = keys_ / 4;
    request.operations = request.keys / 8;
    request.seed = 51 + round_;
    LISSOM_RETURN_IF_ERROR(
        bench_.Open(child_, kDatabase, /*fresh=*/true, request));
    request.what = "load";
    LISSOM_RETURN_IF_ERROR(child_.Call(request).status());
    LISSOM_RETURN_IF_ERROR(bench_.Settle(child_).status());
    request.what = "run";
    LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                            bench_.Measure(child_, request));
    Add(workload, title, request.threads, measured);
    return absl::OkStatus();
  }

  void Add(const std::string& id, const std::string& title, uint64_t threads,
           const Measured& measured) {
    CellNamed(result_, id, title, "features", threads)
        .samples.push_back(SampleOf(child_.engine(), round_, measured));
  }

  Bench& bench_;
  Child& child_;
  const uint64_t round_;
  const uint64_t keys_;
  Result& result_;
};

}  // namespace

absl::Status CompareFeatures(Bench& bench, Voice& voice, Result* result) {
  const std::vector<std::string> engines = {"lissom", "rocksdb"};
  const uint64_t rounds = bench.plan().rounds;
  voice.Part("Features", rounds * engines.size());
  for (uint64_t round = 0; round < rounds; ++round) {
    for (const std::string& engine : RoundOrder(engines, round)) {
      voice.Step(absl::StrCat("round ", round + 1, ": ", engine));
      LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                              bench.Start(engine, FeatureRound::kDatabase));
      const absl::Status status =
          FeatureRound(bench, *child, round, *result).Go();
      bench.End(std::move(child), FeatureRound::kDatabase);
      LISSOM_RETURN_IF_ERROR(status);
    }
  }
  return absl::OkStatus();
}

}  // namespace lissom::bench
