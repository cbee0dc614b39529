#include "db/files/disk_space.h"

#include <algorithm>
#include <utility>

#include "util/excess.h"
#include "util/quiet_log.h"

namespace lissom {
namespace {

uint64_t DataFileBytes(const VersionSet& versions) {
  return versions.TableBytes() + versions.BlobFileBytes() +
         versions.ObsoleteBytes();
}

}  // namespace

DiskSpace::DiskSpace(const Options& options, DiskReserve& reserve,
                     std::function<uint64_t()> log_bytes)
    : options_(options), reserve_(reserve), log_bytes_(std::move(log_bytes)) {
  set_limit(options.max_space_bytes);
  set_memtable_share(*options.write_buffer_size *
                     static_cast<uint64_t>(*options.max_write_buffer_number));
  reserve_.ForgetFlushed();
  reserve_.SetPolicy(this);
}

SpaceSizes DiskSpace::sizes() const {
  const uint64_t both = free_or_reserved_bytes_;
  const uint64_t reserved = reserve_.bytes();
  const uint64_t share = memtable_share_;
  return {.free = both == UINT64_MAX ? both : Excess(both, reserved),
          .reserved = reserved,
          .max_reserved = reserve_.max_bytes(),
          .limit = limit_,
          .tables = table_bytes_,
          .logs = log_bytes_(),
          .unlogged = unlogged_bytes_,
          .manifest = manifest_bytes_,
          .families = families_,
          .write_buffer =
              std::min<uint64_t>(*options_.write_buffer_size, share / 2),
          .all_buffers = share,
          .flushed = reserve_.flushed(),
          .promised = promised_bytes_,
          .held_step = step_bytes_,
          .blob_step = blob_step_bytes_};
}

SpaceSizes DiskSpace::MeasureFree() {
  free_or_reserved_bytes_ = reserve_.MeasureFreeOrReserved();
  if (const absl::Status why = reserve_.TakeFailure(); !why.ok()) {
    LogQuietly(
        *options_.info_log, LogLevel::kWarning,
        "no disk space is reserved, so deletes and Open fail while another "
        "program keeps the disk full: ",
        why);
  }
  const SpaceSizes now = sizes();
  is_tight_ = BudgetOf(now).is_tight;
  return now;
}

void DiskSpace::CountTables(const VersionSet& versions,
                            uint64_t unremoved_bytes) {
  obsolete_bytes_ = versions.ObsoleteBytes();
  table_bytes_ = DataFileBytes(versions) + unremoved_bytes;
  manifest_bytes_ = versions.ManifestBytes();
  families_ = versions.FamilyCount();
  const SpaceBudget now = budget();
  beside_flush_ = now.reserve() - now.for_flush;
}

uint64_t DiskSpace::SpaceForKeptLogs(const VersionSet& versions,
                                     uint64_t kept_bytes) {
  if (kept_bytes == 0) return 0;
  SpaceSizes now = MeasureFree();
  now.tables = DataFileBytes(versions);
  return lissom::SpaceForKeptLogs(now, kept_bytes);
}

void DiskSpace::NoteFlushed(uint64_t memtable_bytes) {
  reserve_.ForgetFlushed();
  unlogged_bytes_ -= Excess(unlogged_bytes_, memtable_bytes);
}

DiskSpace::Promise::Promise(DiskSpace& space, uint64_t bytes, bool borrows)
    : space_(space), bytes_(bytes), borrows_(borrows) {
  space_.promised_bytes_ += bytes;
  if (borrows) ++space_.borrowers_;
}

DiskSpace::Promise::~Promise() {
  NoteWritten(bytes_);
  if (borrows_) --space_.borrowers_;
}

uint64_t DiskSpace::Promise::NoteWritten(uint64_t bytes) {
  bytes = std::min(bytes, bytes_);
  bytes_ -= bytes;
  space_.promised_bytes_ -= bytes;
  return bytes;
}

bool DiskSpace::IsOverLimit(uint64_t bytes) const {
  const uint64_t max_bytes = limit_;
  return max_bytes != 0 && table_bytes() + log_bytes_() + bytes > max_bytes;
}

void DiskSpace::RefillReserve() {
  reserve_.Hold(Wanted());
  if (!disk_is_tight()) return TrimReserve();
  // Space that it gives back may be gone when the next log needs it. So it
  // shrinks only after a burst of writes, when there were many logs.
  const uint64_t usual = Wanted() + BytesToFlush(*options_.write_buffer_size);
  if (reserve_.bytes() / 2 > usual) reserve_.Fit(usual);
}

void DiskSpace::TrimReserve() {
  constexpr uint64_t kMinSaving = uint64_t{128} << 10;
  const uint64_t wanted = Wanted();
  if (reserve_.bytes() > wanted + wanted / 4 + kMinSaving) reserve_.Fit(wanted);
}

// A write to a log has been admitted already. While a compaction borrows, it
// may have used the free bytes that were meant for the others.
uint64_t DiskSpace::MustLeave(const IoContext& context) const {
  const SpaceBudget now = budget();
  if (context.priority != IoContext::Priority::kCompaction)
    return now.flushes_leave;
  return borrowers_ > 0 ? now.borrowers_leave : now.others_leave;
}

}  // namespace lissom
