#include "db/read/extra_runs.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "util/excess.h"

namespace lissom {
namespace {

// What one extra run costs, in the unit of TableFile::lost_time.
constexpr uint64_t kFilterTime = 2;
constexpr uint64_t kSeekTime = 16;
constexpr uint64_t kBlockReadTime = 56;
constexpr uint64_t kSlowStepTime = 4;

struct Run {
  int level = 0;
  const TableFile* table = nullptr;
};
using Runs = absl::InlinedVector<Run, 8>;

// Returns the first table of each run that has keys from `key` on within the
// bounds, newest first. The deepest run is left out, because it is not extra.
Runs ExtraRunsAt(const Version& version, const KeyBounds& bounds,
                 std::string_view key) {
  Runs runs;
  const auto add = [&](int level, const TableFile& table) {
    if (!table.meta().EndsBefore(version.order(), key) &&
        bounds.MayHold(version.order(), table.meta())) {
      runs.push_back({.level = level, .table = &table});
    }
  };
  for (const auto& table : version.level(0)) add(0, *table);
  for (int n = 1; n < Version::kLevels; ++n) {
    const Version::Level& tables = version.level(n);
    const size_t index = tables.empty() ? 0 : version.FindTable(n, key);
    if (index < tables.size()) add(n, *tables[index]);
  }
  if (!runs.empty()) runs.pop_back();
  return runs;
}

bool Charge(const Version& version, const Runs& runs, uint64_t time) {
  bool may_be_due = false;
  for (const Run& run : runs) {
    if (!run.table->AddLostTime(time)) continue;
    version.summary(run.level).slows_reads.store(true,
                                                 std::memory_order_relaxed);
    may_be_due = true;
  }
  return may_be_due;
}

}  // namespace

bool ChargeLookup(const Version& version, std::string_view key,
                  uint32_t passed) {
  Runs runs;
  for (const Run& run : ExtraRunsAt(version, {}, key)) {
    const std::string_view first = run.table->meta().smallest.user_key;
    if (runs.size() < passed && version.order().CompareUser(first, key) <= 0)
      runs.push_back(run);
  }
  return Charge(version, runs, kRuledOutPerSample * kFilterTime / passed);
}

bool ChargeSeek(const Version& version, const KeyBounds& bounds,
                std::string_view key, uint64_t misses) {
  Runs runs = ExtraRunsAt(version, bounds, key);
  // With a prefix, the filters usually rule the extra runs out.
  if (!bounds.prefix.empty())
    return Charge(version, runs, kSeeksPerSample * 2 * kFilterTime);
  const bool may_be_due = Charge(version, runs, kSeeksPerSample * kSeekTime);
  // A deeper run is larger and therefore less likely to be cached, so the
  // misses are assigned from the deepest run upwards. That run is not extra.
  const uint64_t missed = std::min<uint64_t>(Excess(misses, 1), runs.size());
  runs.erase(runs.begin(), runs.end() - static_cast<ptrdiff_t>(missed));
  return Charge(version, runs, kSeeksPerSample * kBlockReadTime) || may_be_due;
}

bool ChargeSlowStep(const View& view, const KeyBounds& bounds, size_t source,
                    std::string_view key) {
  const TableFile* const table = TableOfSource(view, bounds, source, key);
  for (const Run& run : ExtraRunsAt(view.version(), bounds, key)) {
    if (run.table == table)
      return Charge(view.version(), {run}, kSlowStepsPerSample * kSlowStepTime);
  }
  return false;
}

}  // namespace lissom
