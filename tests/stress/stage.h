// Stage is what all workers of a stress run share.
#ifndef LISSOM_TESTS_STRESS_STAGE_H_
#define LISSOM_TESTS_STRESS_STAGE_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "lissom/clock.h"
#include "tests/stress/oracle.h"
#include "tests/stress/session.h"
#include "tests/stress/tally.h"
#include "tests/stress/violation.h"
#include "tests/support/operations/target.h"

namespace lissom::stress {

struct TemporaryState;

struct Stage {
  Oracle& oracle;
  Tally& tally;
  Session& session;
  Clock& clock;
  TemporaryState& temporary;
};

// `name` is for the temporary files of one worker.
inline Target TargetOf(const Stage& stage, const Lease& lease,
                       const std::string& name = "") {
  return {*lease.db, stage.session.ReadOnlyOptions(),
          stage.session.flags().scratch() + "/" + name,
          stage.tally.operations()};
}

// True if `status` is a close's doing, and may be.
inline bool IsClose(const Stage& stage, const Lease& lease,
                    const absl::Status& status) {
  return absl::IsCancelled(status) && stage.session.MayBeClosed(lease);
}

[[noreturn]] inline void ReportStatus(std::string_view operation,
                                      std::string key,
                                      const absl::Status& status) {
  Report({operation, std::move(key), "OK, or an error that was asked for",
          status.ToString()});
}

// Returns true if a call has succeeded, and false if a close has ended it. Ends
// the run if it has failed.
inline bool Judge(const Stage& stage, const Lease& lease,
                  const absl::Status& status, std::string_view operation) {
  if (status.ok()) return true;
  if (IsClose(stage, lease, status)) return false;
  ReportStatus(operation, "", status);
}

}  // namespace lissom::stress

#endif  // LISSOM_TESTS_STRESS_STAGE_H_
