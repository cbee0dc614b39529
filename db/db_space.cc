// What an open database does when space is short: which puts wait, and when
// files that are not needed any more are removed.
#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/db_impl.h"
#include "db/filename.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {
// --- Puts that wait ---------------------------------------------------------

// --- Files that are not needed any more -------------------------------------

// Latches if `status` says that the directory belongs to another opener
// (db/files/guarded_files.h): what is written from now on would be lost.
void DbImpl::LatchIfRefused(const absl::Status& status) {
  if (absl::IsFailedPrecondition(status) && !closed() &&
      DetailOf(status).value_or(ErrorDetail{}).file ==
          LockFileName(parts_.path)) {
    Latch(status);
  }
}

}  // namespace lissom
