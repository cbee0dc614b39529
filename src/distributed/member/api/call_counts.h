// CallCounts counts the calls on keys that a program makes through Cluster, and
// their errors, for its metrics. lissomd counts commands instead.
//
// Threads: thread-safe. The counters order nothing.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALL_COUNTS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALL_COUNTS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "src/distributed/member/status/prometheus.h"

namespace lissom {

class CallCounts {
 public:
  // MultiGet counts as Get, PutWithExpiry as Put, and a form with a callback as
  // the one without.
  enum class Function : uint8_t {
    kGet,
    kPut,
    kDelete,
    kPutIf,
    kGetVersions,
    kPutVersion,
    kDeleteVersions,
    kTimeToLive,
    kIncrement,
    kUpdate
  };

  // A key that is not found is no error.
  void Note(Function function, const absl::Status& result);
  void Write(PrometheusText& out) const;

 private:
  static constexpr size_t kCalls = static_cast<size_t>(Function::kUpdate) + 1;
  static constexpr size_t kCodes =
      static_cast<size_t>(absl::StatusCode::kUnauthenticated) + 1;

  std::array<std::atomic<uint64_t>, kCalls> calls_ = {};
  std::array<std::atomic<uint64_t>, kCodes> errors_ = {};  // By their code.
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALL_COUNTS_H_
