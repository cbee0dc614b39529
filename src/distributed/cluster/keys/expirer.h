// Expirer deletes the expired strong keys that no client asks for. It walks the
// store's index by expiry, and passes the keys to their Leader, which decides
// as it does for a call. Anti-entropy and the leader's writes empty the index
// of the other replicas.
//
// A replica whose keys are overdue asks whether the leader is still there. If
// not, the first replica that answers takes the lead, as it would for a call.
//
// It works in pieces that take about a tenth of the time between them. A worker
// has no clock that could measure that, so the work is counted.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_EXPIRER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_EXPIRER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/calls/client_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/strong/leader.h"
#include "src/distributed/cluster/strong/succession.h"

namespace lissom::cluster {

class Expirer {
 public:
  // The references outlive the Expirer.
  struct Parts {
    Store& store;
    Turn& turn;
    const Succession& succession;
    ClientCalls::FindLeader route;  // Where a call would go.
    std::function<Leader&(PartitionNumber)> leader_of;
  };

  explicit Expirer(Parts parts);

  // Call it in each step.
  void Step() {
    if (turn_.now >= rests_until_ &&
        (!unsearched_.empty() ||
         store_.expiries().next_ms() <= turn_.wall_ms)) {
      RunPiece();
    }
  }
  // When it has work. This may change with each commit.
  Time NextTimer() const;

 private:
  enum class Role : uint8_t { kLeads, kFollows, kInquires };
  struct Found {
    std::vector<std::string> due = {};  // Keys of the index.
    std::string rest = {};  // Where the later ones begin. Empty: there is none.
  };

  void RunPiece();
  // After a start: notes the first entry of the next hash slot that has one.
  absl::Status SearchNext();
  bool IsOwn(uint32_t slot) const;
  void VisitNext();
  absl::Status FindDue(uint64_t before_ms, ExpirySchedule::Cursor* cursor,
                       Found* found);
  // Deletes the entry if its record has changed, and returns false then.
  bool Verify(const std::string& entry);
  void Expire(PartitionNumber partition, const std::string& entry);
  bool HasLead(PartitionNumber partition) const;
  Role FindRole(PartitionNumber partition);

  const Parts parts_;
  Store& store_;
  Turn& turn_;
  // The key of the index from which the schedule is not complete. Empty: none.
  std::string unsearched_;
  Time rests_until_ = absl::ZeroDuration();
  Time first_visit_ = absl::InfiniteDuration();  // The first piece sets it.
  size_t work_ = 0;                              // In this piece.
  int inquiries_ = 0;  // Pieces in a row that have ended with an inquiry.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_EXPIRER_H_
