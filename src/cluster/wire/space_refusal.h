// The errors for a write that full disks cannot take. Only an error's code and
// text pass between servers, so the text tells the caller what to do.
#ifndef LISSOM_SRC_CLUSTER_WIRE_SPACE_REFUSAL_H_
#define LISSOM_SRC_CLUSTER_WIRE_SPACE_REFUSAL_H_

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "src/cluster/map/map.h"

namespace lissom::cluster {

inline constexpr char kStaysFull[] = " is full. Reads and deletes go on";
inline constexpr char kIsFullForNow[] =
    " is full until compactions have freed space";

// While compactions may still free space, a refused call is repeated so often.
inline constexpr absl::Duration kSpaceRetryWait = absl::Milliseconds(100);
// It is not begun with less time, because its outcome might stay unknown.
inline constexpr absl::Duration kTimeForLastTry = absl::Milliseconds(200);

inline absl::Status FullDiskRefusal(ServerNumber server,
                                    bool expects_space = false) {
  return absl::UnavailableError(
      absl::StrCat("nothing was written: the disk of server ", server,
                   expects_space ? kIsFullForNow : kStaysFull));
}

// Such an error comes at once. If the call has merged several commands, those
// that only read or delete would succeed alone.
inline bool IsFinalSpaceRefusal(const absl::Status& result) {
  return absl::IsUnavailable(result) &&
         absl::EndsWith(result.message(), kStaysFull);
}

// `last_try` is the time until `result` came. Most of a long one was a wait.
inline bool MayRetryForSpace(const absl::Status& result,
                             absl::Duration last_try,
                             absl::Duration time_left) {
  return absl::IsUnavailable(result) &&
         absl::EndsWith(result.message(), kIsFullForNow) &&
         time_left >= kSpaceRetryWait + kTimeForLastTry +
                          std::min(last_try, absl::Seconds(1));
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_WIRE_SPACE_REFUSAL_H_
