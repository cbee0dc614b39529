// What a page or a table says of a Result, in the order it says it: which
// engines and cells there are, and curves made of many runs.
//
// Pure functions.
#ifndef LISSOM_BENCHMARKS_COMPARE_SUMMARY_H_
#define LISSOM_BENCHMARKS_COMPARE_SUMMARY_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "benchmarks/compare/result.h"

namespace lissom::bench {

// The engine that is compared, and the one that its targets are set against.
inline constexpr std::string_view kOurs = "lissom";
inline constexpr std::string_view kAnchor = "rocksdb";
inline constexpr std::string_view kTunedAnchor = "rocksdb-tuned";

// Returns kAnchor or kTunedAnchor, whichever gives lissom the lower median
// ratio in this cell. It is kAnchor if neither has a pair.
std::string_view BetterAnchor(const Cell& cell);
bool HasTunedPair(const Cell& cell);

// Is it a standard or a full comparison of a release build?
bool IsPublishable(const Result& result);

// Another store: not ours, not null, and not one of them with other settings,
// which stand in tables only.
bool IsPeer(std::string_view engine);

// The peers, with the names that the reports give them.
inline constexpr std::pair<std::string_view, std::string_view> kPeerNames[] = {
    {"rocksdb", "RocksDB"}, {"leveldb", "LevelDB"}, {"lmdb", "LMDB"}};
// "RocksDB" for "rocksdb".
std::string DisplayName(std::string_view engine);

// What a reader is told first.
struct HeadlineCell {
  std::string_view cell;
  std::string_view words;
};
inline constexpr HeadlineCell kHeadlineCells[] = {
    {"fillrandom_settled", "writes with compactions"},
    {"real_rows_readrandom", "uncached reads of JSON rows"},
    {"uncached_multireadrandom", "uncached reads in batches"},
    {"readrandom", "cached random reads"},
    {"seekrandom", "cached seeks"},
    {"readseq", "cached forward scan"}};
// The TableSize::data whose size is in the headline.
inline constexpr std::string_view kJsonRows = "JSON rows";

// Of the cell, ours first, then in the order of their first sample.
std::vector<std::string> EnginesIn(const Cell& cell);
std::vector<std::string> EnginesIn(const Result& result);

// Cells of a group that have samples, in the result's order.
std::vector<const Cell*> CellsOf(const Result& result, std::string_view group);

// lissom's ratio to another engine in one cell.
struct RatioRow {
  std::string label;
  Spread ratio;
  bool disturbed = false;
};
// One row a cell that both engines took part in.
std::vector<RatioRow> RatioRows(const std::vector<const Cell*>& cells,
                                std::string_view other);
// The same, but each cell is compared with its BetterAnchor.
std::vector<RatioRow> BetterRatioRows(const std::vector<const Cell*>& cells);

// "1.50 (1.25 - 2.00)": median, minimum and maximum. Empty without a ratio.
std::string RangeText(const Spread& ratio);

// "1.23 M", "845 k", "12.3", "0.45": three digits.
std::string ShortNumber(double value);

// "7.44", "19.7", "18,200".
std::string ThreeDigits(double value);

// The values of LatencyRun::operation, in the order in which they are shown.
struct LatencyOperation {
  const char* id;
  const char* title;
};
inline constexpr LatencyOperation kTailsGet = {"tails_get",
                                               "mixed get of real records"};
inline constexpr LatencyOperation kTailsPut = {"tails_put",
                                               "mixed put of real records"};
inline constexpr LatencyOperation kTailsLoad = {"tails_load",
                                                "load of real records"};
// The phases of the part `latency` at its fixed rate.
struct VolumePhase {
  LatencyOperation put;
  LatencyOperation get;
};
inline constexpr VolumePhase kVolumeSteady = {
    {"volume_put", "put on the volume"}, {"volume_get", "get on the volume"}};
inline constexpr VolumePhase kVolumeCheckpoint = {
    {"volume_checkpoint_put", "put during a checkpoint"},
    {"volume_checkpoint_get", "get during a checkpoint"}};
inline constexpr VolumePhase kVolumeCompaction = {
    {"volume_compaction_put", "put during CompactRange"},
    {"volume_compaction_get", "get during CompactRange"}};
inline constexpr LatencyOperation kVolumeFullSpeed = {
    "volume_full_speed", "put after the first stall"};
inline constexpr LatencyOperation kLatencyOperations[] = {kVolumeSteady.put,
                                                          kVolumeSteady.get,
                                                          kVolumeCheckpoint.put,
                                                          kVolumeCheckpoint.get,
                                                          kVolumeCompaction.put,
                                                          kVolumeCompaction.get,
                                                          kVolumeFullSpeed,
                                                          kTailsGet,
                                                          kTailsPut,
                                                          kTailsLoad,
                                                          {"get", "get"},
                                                          {"put", "put"}};

// Returns the value at this percentile, or 0 if there is none.
double MicrosIn(const std::vector<Percentile>& percentiles, double percent);

// The percentiles of an operation, each the median of its runs: undisturbed
// ones, unless there are none.
struct LatencyCurve {
  std::string engine;
  double offered = 0;
  double done = 0;
  std::vector<Percentile> percentiles;
  std::vector<Spread> spreads = {};  // One for each percentile.
  size_t samples = 0;
  size_t behind = 0;  // The samples that did less than 99 % of the rate.
  bool disturbed = false;
  // Of the run with the median p99.9; of two, the worse one.
  std::vector<double> p99_by_second = {};
};
std::vector<LatencyCurve> CurvesOf(const Result& result,
                                   std::string_view operation);
// The median at this percentile; 0 if the curve does not have it.
double MicrosAt(const LatencyCurve& curve, double percent);
// "15.0 k/s", or "full speed".
std::string RateText(const LatencyCurve& curve);
// Returns a sentence for each engine that did not sustain an offered rate.
std::vector<std::string> RateWarnings(const Result& result,
                                      const LatencyOperation& operation);

// Medians over the rounds.
struct AmplificationSummary {
  std::string engine;
  double write = 0;  // Bytes written a byte put.
  double space = 0;  // Bytes on disk a byte that can be read.
  size_t samples = 0;
};
std::vector<AmplificationSummary> AmplificationsOf(const Result& result,
                                                   std::string_view cell);
std::vector<std::string> AmplifiedCells(const Result& result);

// Null if it was not measured.
const TableSize* FindTableSize(const Result& result, std::string_view data,
                               std::string_view engine);
// Its bytes divided by the anchor's for the same data; 0 without those.
double SizeRatioOf(const Result& result, const TableSize& size);
// "98.1 MB", and with a ratio "98.1 MB (0.78)".
std::string SizeText(const TableSize& size, double ratio = 0);

// Over the rounds, in bytes; empty for null, or if it was not measured.
Spread PeakMemoryOf(const Result& result, std::string_view engine,
                    std::string_view phase);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_SUMMARY_H_
