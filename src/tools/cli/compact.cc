#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "lissom/rate_limiter.h"
#include "src/tools/cli/other_families.h"
#include "src/tools/cli/range_flags.h"
#include "src/tools/cli/state.h"
#include "src/tools/signals.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

struct CompactFlags {
  RangeFlags range = {};
  bool rewrite = false;
};

// Lets everything through and counts what compactions write.
class WrittenBytes final : public RateLimiter {
 public:
  uint64_t MostBytes() const override { return uint64_t{1} << 20; }
  bool Request(uint64_t bytes, IoContext::Priority priority, Waiter&) override {
    if (priority == IoContext::Priority::kCompaction) count_ += bytes;
    return true;
  }
  uint64_t count() const { return count_; }

 private:
  std::atomic<uint64_t> count_{0};
};

// Estimates how many bytes CompactRange will write. Each level's tables are
// merged into the next level that has tables. This is an upper bound, because
// deleted and overwritten entries are not written again.
uint64_t BytesToWrite(const Metrics& metrics, bool rewrite) {
  const auto bytes = [&metrics](size_t n) { return metrics.levels[n].bytes; };
  size_t deepest = metrics.levels.size() - 1;
  while (deepest > 0 && bytes(deepest) == 0) --deepest;
  uint64_t moving = bytes(0);
  size_t level = std::max<size_t>(metrics.base_level, 1);
  uint64_t sum = moving > 0 ? moving + bytes(level) : 0;
  for (; level < deepest; ++level) {
    moving += bytes(level);
    if (moving > 0 && bytes(level + 1) > 0) sum += moving + bytes(level + 1);
  }
  // What is merged with the deepest level is not rewritten once more.
  return sum == 0 && rewrite ? bytes(deepest) : sum;
}

// The part of the tables' bytes that lies in the range: 0 to 1.
double ShareOf(DB& db, const ColumnFamily& family, const ReadOptions& bounds,
               uint64_t table_bytes) {
  if (!bounds.iterate_lower_bound || !bounds.iterate_upper_bound) return 1;
  const KeyRange range{*bounds.iterate_lower_bound,
                       *bounds.iterate_upper_bound};
  const auto sizes = db.ApproximateSizes(family, {&range, 1});
  if (!sizes.ok() || table_bytes == 0) return 1;
  return static_cast<double>(sizes->front()) / static_cast<double>(table_bytes);
}

// Runs `work` while another thread shows the progress on a terminal, and
// requests a stop after a signal that a Signals has caught.
absl::Status Watched(uint64_t total, const WrittenBytes& written,
                     std::stop_source& stop,
                     absl::FunctionRef<absl::Status()> work) {
  const std::jthread watcher([&](const std::stop_token& done) {
    Progress progress("compact", std::max<uint64_t>(total, 1), stderr);
    while (!done.stop_requested()) {
      if (Signals::Caught() != 0) stop.request_stop();
      progress.MoveTo(written.count());
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
  });
  return work();
}

// The column families to compact. Without --family and without a range of keys
// these are all.
absl::StatusOr<std::vector<ColumnFamily>> FamiliesFor(
    const Cli& cli, DB& db, const ReadOptions& bounds) {
  std::vector<ColumnFamily> families;
  if (cli.one_family() || bounds.iterate_lower_bound.has_value() ||
      bounds.iterate_upper_bound.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(families.emplace_back(), cli.FamilyIn(db));
    NameOtherFamilies(cli, db);
    return families;
  }
  for (const std::string& name : db.ColumnFamilyNames()) {
    LISSOM_ASSIGN_OR_RETURN(families.emplace_back(), db.GetColumnFamily(name));
  }
  return families;
}

absl::Status Compact(Cli& cli, const CompactFlags& flags) {
  LISSOM_ASSIGN_OR_RETURN(const ReadOptions bounds, BoundsOf(cli, flags.range));
  const auto written = std::make_shared<WrittenBytes>();
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          cli.OpenToWrite({.rate_limiter = written}));
  LISSOM_RETURN_IF_ERROR(db->Flush());
  LISSOM_ASSIGN_OR_RETURN(const std::vector<ColumnFamily> families,
                          FamiliesFor(cli, *db, bounds));
  const Metrics before = db->GetMetrics();
  double total = 0;
  for (const ColumnFamily& family : families) {
    LISSOM_ASSIGN_OR_RETURN(const Metrics its, db->GetMetrics(family));
    // Each value in a blob file is written at most once.
    const uint64_t apart = its.blob_file_bytes - its.dead_blob_bytes;
    const double share_of_tables =
        internal::Ratio(its.table_bytes, its.table_bytes + apart);
    total += (static_cast<double>(BytesToWrite(its, flags.rewrite)) *
                  share_of_tables +
              static_cast<double>(apart)) *
             ShareOf(*db, family, bounds, its.table_bytes + apart);
  }
  std::stop_source stop;
  LISSOM_RETURN_IF_ERROR(Watched(
      static_cast<uint64_t>(total), *written, stop, [&]() -> absl::Status {
        {
          // After a signal, finished compactions are kept.
          const Signals signals;
          CompactRangeOptions options;
          options.stop = stop.get_token();
          options.rewrite_last_level = flags.rewrite;
          for (const ColumnFamily& family : families) {
            LISSOM_RETURN_IF_ERROR(
                db->CompactRange(options, family, bounds.iterate_lower_bound,
                                 bounds.iterate_upper_bound));
          }
        }
        return db->WaitForIdle();
      }));
  const Metrics after = db->GetMetrics();
  if (cli.json()) {
    cli.out().Write(absl::StrCat("{\"before\":{", FilesJson(before),
                                 "},\"after\":{", FilesJson(after), "}}\n"));
  } else {
    cli.out().Write(absl::StrCat("Now ", FilesText(after), ", before ",
                                 FilesText(before), ".\n"));
  }
  return db->Close();
}

}  // namespace

void AddCompact(Cli& cli) {
  auto flags = std::make_shared<CompactFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "compact",
       .what = "Remove deleted and overwritten data from disk: move all "
               "entries, or those of a range, to the last level.",
       .footer =
           "Tables are rewritten whole, so keys next to the range may be "
           "rewritten,\ntoo. Ctrl-C stops it and keeps the work done so far.",
       .family = true,
       .hex = true,
       .escapes = true,
       .json = true,
       .tables = true},
      [&cli, flags] { return Compact(cli, *flags); });
  AddRange(verb, flags->range);
  verb.AddFlag(
      "--rewrite", flags->rewrite,
      "Also rewrite tables that are already in the last level, and erase "
      "the deleted data of a range from all files.");
}

}  // namespace lissom::tools
