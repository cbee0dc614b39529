// History is what clients have seen of one key, and whether it is linearizable:
// whether all calls can be put into an order in which each happens at one
// moment between its begin and its end, and gives the answer that it gave.
//
// A call whose fate is unknown may have happened at any moment after its begin,
// or never. The search for an order grows exponentially with such calls: at
// most eight or so belong into one history.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_HISTORY_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace lissom::cluster {

struct RecordedCall {
  enum class Kind : uint8_t {
    kGet,
    kSet,
    kSetIfAbsent,
    kSetIfPresent,
    kSetIfEqual,
    kDelete,
    kIncrement,
  };
  static constexpr uint64_t kNoEnd = std::numeric_limits<uint64_t>::max();

  Kind kind = Kind::kGet;
  int64_t argument = 0;   // Of a SET.
  int64_t expected = 0;   // Of kSetIfEqual.
  uint64_t begin = 0;     // Timestamps; no two are the same.
  uint64_t end = kNoEnd;  // kNoEnd: its fate is unknown.
  // What it answered: of a GET the value, else a number. GET: nullopt: absent.
  std::optional<int64_t> answer = std::nullopt;
};

class History {
 public:
  static constexpr size_t kMaxCalls = 256;

  // Requires: there are fewer than kMaxCalls.
  void Add(const RecordedCall& call);

  size_t size() const { return calls_.size(); }
  size_t unknown() const;
  bool IsLinearizable() const;
  // One line a call, by their begin.
  std::string ToString() const;

 private:
  std::vector<RecordedCall> calls_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_HISTORY_H_
