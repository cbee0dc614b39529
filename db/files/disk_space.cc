#include "db/files/disk_space.h"

#include <algorithm>

namespace lissom {
namespace {

uint64_t Without(uint64_t bytes, uint64_t taken) {
  return bytes > taken ? bytes - taken : 0;
}

// 0 at `low`, 1 at `high`, and in proportion elsewhere.
double Pressure(double value, double low, double high) {
  return high > low ? (value - low) / (high - low) : 0;
}

uint64_t DataFileBytes(const VersionSet& versions) {
  return versions.TableBytes() + versions.BlobFileBytes() +
         versions.ObsoleteBytes();
}

}  // namespace

DiskSpace::DiskSpace(const Options& options, DiskReserve& reserve)
    : limit_(options.max_space_bytes),
      write_buffer_size_(*options.write_buffer_size),
      all_buffers_size_(
          write_buffer_size_ *
          static_cast<uint64_t>(options.max_write_buffer_number.value_or(4))),
      reserve_(reserve) {
  SetCheck(kLimited, limit() != 0);
}

void DiskSpace::SetCheck(uint32_t check, bool is_needed) {
  if (is_needed) {
    checks_.fetch_or(check, std::memory_order_relaxed);
  } else {
    checks_.fetch_and(~check, std::memory_order_relaxed);
  }
}

void DiskSpace::CountTables(const VersionSet& versions,
                            uint64_t unremoved_bytes) {
  obsolete_bytes_.store(versions.ObsoleteBytes(), std::memory_order_relaxed);
  table_bytes_.store(DataFileBytes(versions) + unremoved_bytes,
                     std::memory_order_relaxed);
}

DiskReserve::Space DiskSpace::MeasureFree() {
  const DiskReserve::Space space = reserve_.Measure();
  free_bytes_.store(space.free, std::memory_order_relaxed);
  free_or_reserved_bytes_.store(
      std::max(space.free, space.free + space.reserved),
      std::memory_order_relaxed);
  // Memtables take space in logs, in the reserve, and then in tables.
  SetCheck(kTight, Without(space.free, space.promised) <
                       table_bytes() / 4 + 4 * all_buffers_size_);
  return space;
}

uint64_t DiskSpace::MaxTableBytes(uint64_t log_bytes) const {
  constexpr uint64_t kMinBytes = uint64_t{1} << 20;
  const uint64_t bytes =
      free_or_reserved_bytes_.load(std::memory_order_relaxed) / 64 +
      (table_bytes() + log_bytes) / 64;
  const uint64_t max_bytes = limit();
  return std::max(kMinBytes,
                  max_bytes == 0 ? bytes : std::min(bytes, max_bytes / 64));
}

std::optional<double> DiskSpace::LimitPressure() const {
  const auto max_bytes = static_cast<double>(limit());
  if (max_bytes == 0) return std::nullopt;
  return Pressure(static_cast<double>(table_bytes()), 0.9 * max_bytes,
                  max_bytes);
}

// As in DiskAllowance, one huge table must not stop all puts. But on a small
// disk even the tables of flushes need more than a fifth.
void DiskSpace::SetStepBytes(uint64_t bytes) {
  constexpr uint64_t kMaxBytes = uint64_t{512} << 20;
  const uint64_t fifth =
      free_or_reserved_bytes_.load(std::memory_order_relaxed) / 5 +
      table_bytes() / 5;
  const uint64_t usual = 3 * uint64_t{write_buffer_size_};
  step_bytes_.store(
      std::min({bytes, table_bytes(), std::max(fifth, usual), kMaxBytes}),
      std::memory_order_relaxed);
}

bool DiskSpace::HoldReserve(uint64_t log_bytes) {
  if (reserve_.Hold(WantedReserve(log_bytes))) return true;
  // The logs need their part even if the step does not fit.
  if (step_bytes() != 0)
    reserve_.Hold(DiskReserve::Wanted(log_bytes, table_bytes()));
  return false;
}

void DiskSpace::RefillReserve(uint64_t log_bytes) {
  HoldReserve(log_bytes);
  if (!disk_is_tight()) return TrimReserve(log_bytes);
  // Space that it gives back may be gone when the next log needs it. So it
  // shrinks only after a burst of writes, when there were many logs.
  const uint64_t usual = WantedReserve(log_bytes + write_buffer_size_);
  if (reserve_.file_bytes() / 2 > usual) reserve_.Fit(usual);
}

void DiskSpace::TrimReserve(uint64_t log_bytes) {
  constexpr uint64_t kMinSaving = uint64_t{512} << 10;
  const uint64_t wanted = WantedReserve(log_bytes);
  if (reserve_.file_bytes() > wanted + wanted / 4 + kMinSaving)
    reserve_.Fit(wanted);
}

uint64_t DiskSpace::SpaceForKeptLogs(const VersionSet& versions,
                                     uint64_t log_bytes, uint64_t kept_bytes) {
  if (kept_bytes == 0) return 0;
  MeasureFree();
  const uint64_t tables = DataFileBytes(versions);
  uint64_t space = UINT64_MAX;
  if (const uint64_t free = free_bytes_.load(std::memory_order_relaxed);
      free < UINT64_MAX - kept_bytes) {
    // Half of what the disk has beyond the needs of the database.
    space =
        Without(free + kept_bytes, tables / 8 + WantedReserve(log_bytes)) / 2;
  }
  const uint64_t max_bytes = limit();
  if (max_bytes == 0) return space;
  // From three quarters of the limit on, compactions work as if space were
  // short.
  return std::min(space, Without(max_bytes / 4 * 3, tables + log_bytes));
}

DiskSpace::ForCompactions DiskSpace::LeftForCompactions(
    const Demand& demand) const {
  ForCompactions space;
  const auto tables = static_cast<double>(table_bytes());
  if (const uint64_t free = free_bytes_.load(std::memory_order_relaxed);
      free != UINT64_MAX) {
    space.max_budget = Without(
        free_or_reserved_bytes_.load(std::memory_order_relaxed),
        std::max(demand.memtable_bytes, DiskReserve::Wanted(demand.log_bytes)) +
            DiskReserve::kSlackBytes);
    // Space is short as soon as the disk has less than a sixteenth of the
    // tables' bytes beyond what the reserve lacks.
    const uint64_t reserve_lacks =
        Without(WantedReserve(demand.log_bytes), reserve_.held());
    const auto beyond = static_cast<double>(Without(free, reserve_lacks));
    space.shortage = std::clamp(Pressure(tables - 16 * beyond, 0, tables / 2),
                                0.0, kHighShortage);
    // A plan that ends between two steps has used up to its budget. The next
    // one must still fit.
    space.target_budget = space.max_budget / 2;
  }
  if (demand.writes_wait) space.shortage = 1;
  const uint64_t max_bytes = limit();
  if (max_bytes == 0) return space;
  const uint64_t used = table_bytes() + demand.log_bytes;
  space.target_budget = std::min(space.target_budget, Without(max_bytes, used));
  const auto high = static_cast<double>(max_bytes);
  space.shortage =
      std::clamp(Pressure(static_cast<double>(used), 0.75 * high, high),
                 space.shortage, 1.0);
  return space;
}

}  // namespace lissom
