// VersionHistory is what clients have seen of one key of the eventual database,
// and whether that can be right. Each put has a number, which is also its
// value.
//
// A call that reaches R owners and one that reaches W of them have an owner in
// common if R + W > N. So the later one must know what the earlier one has
// done:
//
//   - It shows each put that was acknowledged or read before, unless a writer
//     that had seen the put may have replaced it.
//   - What was replaced or deleted never comes back.
//
// After all faults have ended, a read of all copies must know of all puts, even
// of those that fallbacks took. And a context always stands for the same
// versions.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VERSION_HISTORY_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VERSION_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lissom::cluster {

struct VersionPut {
  static constexpr uint64_t kNoEnd = std::numeric_limits<uint64_t>::max();

  int64_t number = 0;
  bool deletes = false;
  // Without a context it replaces what its write quorum knows.
  bool is_plain = false;
  std::set<int64_t> seen = {};  // The values that its context covers,
  uint64_t seen_at = 0;         // when the read of them began,
  size_t seen_copies = 0;       // and how many owners answered it.
  // The last write of the same client. It is replaced as well, if the servers
  // that are asked know it.
  std::optional<int64_t> own = std::nullopt;
  uint64_t begin = 0;     // Timestamps; no two are the same.
  uint64_t end = kNoEnd;  // kNoEnd: its fate is unknown.
  size_t copies = 0;      // Owners that have it; 0: a fallback took part.
};

struct VersionRead {
  uint64_t begin = 0;
  uint64_t end = 0;
  // Owners that have answered; 0: a fallback took part; N + 1: all of them,
  // after all faults have ended.
  size_t copies = 0;
  std::set<int64_t> values = {};
  std::string context = {};
};

class VersionHistory {
 public:
  explicit VersionHistory(size_t owners) : owners_(owners) {}

  size_t owners() const { return owners_; }
  // What `copies` counts as here, for a call that ended when the key had
  // `present_owners`. They grow with a cluster that has begun too small.
  size_t CountOf(size_t copies, size_t present_owners) const;

  void Add(VersionPut put) { puts_.push_back(std::move(put)); }
  void Add(VersionRead read) { reads_.push_back(std::move(read)); }

  // Empty: all can be right.
  std::string FindError() const;
  std::string ToString() const;

 private:
  // From when on a call that reaches so many owners must know something.
  using Timestamps = std::vector<uint64_t>;

  void Note(size_t copies, uint64_t end, Timestamps* since) const;
  // Reads that began before `read_from` prove nothing.
  Timestamps KnownSince(const VersionPut& put, uint64_t read_from) const;
  Timestamps GoneSince(const VersionPut& put) const;
  bool MayBeReplaced(const VersionPut& put, uint64_t before) const;
  std::string FindErrorOf(const VersionPut& put) const;
  std::string FindWrongContext() const;
  std::string FindUnknownValue() const;

  const size_t owners_;  // N.
  std::vector<VersionPut> puts_;
  std::vector<VersionRead> reads_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VERSION_HISTORY_H_
