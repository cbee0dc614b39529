// ValueHistory is what clients have seen of one string, list or hash, and
// whether it is linearizable, as in History. Its model also knows expiry and
// tokens:
//
// - A value with a time to live lasts for that time, give or take the
//   difference of the clocks. Once a call has seen it gone, it stays gone. So a
//   lock has one owner.
// - A call with kIfUntouched runs only if nothing has changed the key since its
//   fetch. It may fail without a reason.
// - A call with kIfSame runs exactly if the string is as it was.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VALUE_HISTORY_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VALUE_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// All values and elements are positive numbers, and 0 stands for nil.
struct ValueCall {
  enum class Kind : uint8_t {
    kRead,  // GET, LRANGE of all, or HMGET of both fields.
    kFetch,
    kDelete,
    kExpire,
    kSet,
    kLock,  // SET with NX.
    kIncrement,
    kPush,  // At the end.
    kPop,   // From the front.
    kAddToField,
    kDeleteField,
  };
  static constexpr int64_t kNever = int64_t{1} << 60;

  Kind kind = Kind::kRead;
  int64_t argument = 0;  // Its lowest bit also chooses the field of a hash.
  int64_t ttl_ms = 0;    // Of kExpire, kSet and kLock. 0: none.
  Call::Condition condition = Call::Condition::kNone;
  size_t fetch = 0;         // The number of a kFetch, or of that of the token.
  int64_t fetched = 0;      // kIfSame: what that fetch has returned,
  bool had_expiry = false;  // and whether it had an expiry.

  int64_t begin = 0;     // Timestamps; no two are the same.
  int64_t end = kNever;  // kNever: its fate is unknown.
  int64_t begin_ms = 0;  // By the true time.
  int64_t end_ms = kNever;
  bool was_met = true;
  // A fetch answers with the string, or with 1 for another value.
  std::vector<int64_t> answer = {};
};

class ValueHistory {
 public:
  static constexpr size_t kMaxCalls = 64;

  ValueHistory(ValueType type, int64_t clock_difference_ms)
      : type_(type), clock_difference_ms_(clock_difference_ms) {}

  // Requires: there are fewer than kMaxCalls, and the number of a fetch is
  // below that.
  void Add(ValueCall call);
  bool IsLinearizable() const;
  std::string ToString() const;  // One line a call.

 private:
  ValueType type_;
  int64_t clock_difference_ms_;
  std::vector<ValueCall> calls_;  // By begin.
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VALUE_HISTORY_H_
