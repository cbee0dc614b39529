// The errors of calls. Texts are for people; code decides by the Reason.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_CALL_ERRORS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_CALL_ERRORS_H_

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// The numbers pass between servers.
enum class Reason : uint8_t {
  kNone = 0,
  kDiskStaysFull = 1,
  kDiskFullForNow = 2,
  kNamesFullDisk = 3,  // As a possible cause.
  kNeedsStrongDatabase = 4,
};

inline absl::Status WithReason(Reason reason, absl::Status error) {
  const std::string byte(1, static_cast<char>(reason));
  if (reason != Reason::kNone) error.SetPayload("lissom/why", absl::Cord(byte));
  return error;
}
inline Reason ReasonOf(const absl::Status& error) {
  const auto byte = error.GetPayload("lissom/why");
  return byte.has_value() ? static_cast<Reason>((*byte)[0]) : Reason::kNone;
}

// The payload with the address for which a server waits: see SingleServerStart.
inline constexpr char kAwaitedAddress[] = "lissom/awaits";

inline constexpr char kNotWritten[] = "nothing was written: ";
inline constexpr char kMaybeWritten[] = "it may have been written: ";
inline absl::Status NotWritten(absl::string_view cause) {
  return absl::UnavailableError(absl::StrCat(kNotWritten, cause));
}
inline absl::Status MaybeWritten(absl::string_view cause) {
  return absl::UnknownError(absl::StrCat(kMaybeWritten, cause));
}
// The text of any error, without what these two put before it.
inline absl::string_view CauseOf(const absl::Status& error) {
  return absl::StripPrefix(absl::StripPrefix(error.message(), kNotWritten),
                           kMaybeWritten);
}

// While compactions may still free space, a refused call is repeated so often.
inline constexpr absl::Duration kSpaceRetryWait = absl::Milliseconds(100);
// It is not begun with less time, because its outcome might stay unknown.
inline constexpr absl::Duration kTimeForLastTry = absl::Milliseconds(200);

inline absl::Status FullDiskRefusal(ServerNumber server,
                                    bool expects_space = false) {
  return WithReason(
      expects_space ? Reason::kDiskFullForNow : Reason::kDiskStaysFull,
      NotWritten(absl::StrCat(
          "the disk of server ", server,
          expects_space ? " is full until compactions have freed space"
                        : " is full. Reads and deletes go on")));
}

// Such an error comes at once. If the call has merged several commands, those
// that only read or delete would succeed alone.
inline bool IsFinalSpaceRefusal(const absl::Status& result) {
  return ReasonOf(result) == Reason::kDiskStaysFull;
}

// `last_try` is the time until `result` came. Most of a long one was a wait.
inline bool MayRetryForSpace(const absl::Status& result,
                             absl::Duration last_try,
                             absl::Duration time_left) {
  return ReasonOf(result) == Reason::kDiskFullForNow &&
         time_left >= kSpaceRetryWait + kTimeForLastTry +
                          std::min(last_try, absl::Seconds(1));
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_CALL_ERRORS_H_
