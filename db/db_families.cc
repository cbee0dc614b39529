// The column families of an open database: how they are created and dropped,
// how a batch finds them, and which of their memtables are sealed together.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/db_impl.h"
#include "db/options/family_options.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/sync_point.h"

namespace lissom {

ReaderDeps DbImpl::ReadsOf(std::shared_ptr<const TableSource> source,
                           const ColumnFamilyOptions& options) {
  const uint32_t family = source->family;
  return {.source = std::move(source),
          .visible = writes_->visible(),
          .snapshots = snapshots_,
          .log = parts_.options.info_log,
          .clock = parts_.options.clock,
          .delete_obsolete_files = [this] { cleaner_.DeleteObsoleteFiles(); },
          .metrics = metrics_,
          .tombstones_skipped =
              [this, family](uint64_t log) {
                triggers_.OnTombstonesSkipped(family, log);
              },
          .merge_operator = options.merge_operator};
}

std::vector<std::shared_ptr<Family>> DbImpl::OtherFamilies() {
  MutexLock lock(mu_);
  return families_.others();
}

// --- Writing -----------------------------------------------------------------

absl::Status DbImpl::WriteToFamilies(const WriteBatch& batch,
                                     WriteRequest& request) {
  std::vector<uint32_t> merged;
  while (true) {
    request.drops = writes_->drops();  // First: see WritePath::NoteDrop.
    merged.clear();
    LISSOM_RETURN_IF_ERROR(checker_.CheckFamilies(batch, &merged));
    NameOperatorsOf(merged, request);
    absl::Status status = writes_->Write(request);
    // A family was dropped meanwhile, perhaps one of the batch.
    if (!absl::IsAborted(status) || !status.message().empty()) return status;
  }
}

void DbImpl::NameOperatorsOf(std::span<const uint32_t> merged,
                             WriteRequest& request) {
  request.merged = merged;
  request.features &= ~kNewMergeOperator;
  if (!merged.empty()) request.features |= kNewMergeOperator;
}

// --- Which memtables are sealed ----------------------------------------------

}  // namespace lissom
