// Sweeper removes the tombstones of a worker's partitions, their expired
// eventual records, and the entries of vector clocks that no version uses
// (remains.h).
//
// A sweep of a partition begins with a map that gives it a new epoch and
// records that in Map::swept. Any later epoch ends it. Each owner then sweeps
// its own copy, a piece at a time:
//
//   read a piece --> ask the others --> remove what all have agreed to
//
// The *beginning* of the sweep at a server is the moment at which its worker
// adopts that map. A record is swept only if:
//
//   T1  The same would remain of it at every owner. So a tombstone goes only if
//       no owner has a value. Other tombstones and missing records agree.
//   T2  No owner has changed it since the beginning, except by this sweep.
//   T3  Every other server of that map had no record of the partition at the
//       beginning: neither as a fallback, nor left over from a move.
//   T4  No call that had written the key was open at the beginning.
//   T5  Each of these servers answers through the worker that saw the
//       beginning.
//   T6  Each of them has made its state at the beginning durable.
//
// Why nothing comes back. A tombstone or a clock entry only serves to beat
// older values. By T1 to T3 no disk had such a value at the beginning, and by
// T6 no power cut can bring one back. Messages of earlier epochs are ignored
// (S1). A message of this epoch, however late or often it comes, was made from
// what its sender had at the beginning or got later: calls that keep records in
// memory begin again under a new epoch, except for writes, which T4 covers. A
// worker that has restarted does not know what was sent before, hence T5. So no
// older value exists anywhere, and none can appear, in this epoch or a later
// one.
//
// From then on a tombstone and a missing record mean the same, so it does not
// matter which owners have removed it, or whether a crash interrupts them:
//
// - Strong keys. Either one reads as "absent" (B3). Anti-entropy, a read repair
//   or a move may spread the tombstone again (B5), which only leaves work for
//   the next sweep. A later write has a ballot of this epoch or a later one, so
//   its stamp is higher than any that was removed; and B4 trusts only such
//   stamps. B6 repeats a write if the key still has the record that the write
//   was computed from. A key that was missing, written, deleted and swept would
//   look so, but T4 keeps its tombstone while the call is open.
// - Eventual keys. A server that loses its copy, or the entry of its newest
//   actor, takes a new actor (V1). So an old context of a client covers no new
//   version, and only adds useless entries to the clock. A tombstone that
//   returns becomes a sibling of a new value, and replaces nothing. A delete
//   whose context names a forgotten write asks all servers for it first.
//
// A sibling tombstone with a later time would hide the new value from a plain
// GET. So a tombstone stays until the clocks of all servers have passed it. But
// clocks can be set back, and a sweep can end with the tombstone at one owner:
//
//   T8  Each server stores a time that is later than the tombstones which it
//       has agreed to. Before it gives a value an earlier time, it reads the
//       copies of all owners. If one is silent, the value gets the stored time.
//
// Sweeps may have to leave such values until the clocks have caught up.
//
// Anti-entropy would undo a sweep that the owners have finished only in part,
// so an owner takes part in none while IsSweeping. Nothing is removed while the
// map names a backup. Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEPER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEPER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/sweep/sweep_ledger.h"
#include "src/distributed/cluster/sweep/sweep_watch.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class Sweeper {
 public:
  // `store` and `turn` must outlive this object, and nothing may be put into
  // the store afterwards. `ledger` gets the results.
  Sweeper(Store& store, Turn& turn, std::shared_ptr<SweepLedger> ledger);
  Sweeper(const Sweeper&) = delete;
  Sweeper& operator=(const Sweeper&) = delete;

  // The map has changed, and nothing was written or sent under it yet. Returns
  // true if a sweep begins. Then call NoteOpenWrite for each key that an open
  // call has written.
  bool Adopt(const Map& before);
  void NoteOpenWrite(PartitionNumber partition, std::string_view stored_key) {
    watch_.NoteOpenWrite(partition, stored_key);
  }

  // Whether this server has yet to finish the sweep of its copy.
  bool IsSweeping(PartitionNumber partition) const {
    return unfinished_.contains(partition);
  }

  void Take(const Event& event, const SweepQuestion& question) {
    turn_.AnswerAtOnce(event, watch_.Answer(event.message.partition, question));
  }
  void Take(const Event& event, const SweepAnswer& answer);

 private:
  struct Beginning {
    std::shared_ptr<const Map> map = nullptr;
    Time time = absl::ZeroDuration();
  };
  // The sweep of one partition.
  struct Job {
    PartitionNumber partition = 0;
    // The stored key at which the next piece begins. nullopt: there is none.
    std::optional<std::string> next = std::nullopt;
    bool has_asked_all = false;     // Rule T3 holds.
    uint64_t slowest_clock_ms = 0;  // Of the servers that have answered.
    SweepLedger::Result result = {};

    // The present piece.
    SweepQuestion question = {};
    std::vector<bool> agreed = {};
    CallId call = {};
    std::set<ServerNumber> awaited = {};
    Time asked = absl::ZeroDuration();
    absl::Duration pause = absl::ZeroDuration();  // After it.
  };

  void NoteStored(std::string_view stored_key, std::string_view record);
  void ContinueAfter(absl::Duration wait);
  void Continue();
  SweepObstacle FindOwnObstacle() const;
  absl::Status ReadPiece();
  void Ask();
  void AskAgain();
  void RemoveAgreed();
  absl::Status Remove(const SweepQuestion::Record& record, bool is_agreed);
  // Ends the job, and goes on with the next partition.
  void EndJob(SweepObstacle obstacle, ServerNumber server);
  void Finish(PartitionNumber partition, SweepObstacle obstacle,
              ServerNumber server);

  Store& store_;
  Turn& turn_;
  const std::shared_ptr<SweepLedger> ledger_;
  SweepWatch watch_;
  std::map<PartitionNumber, Beginning> unfinished_;  // Includes that of job_.
  std::optional<Job> job_;
  Timers::Id timer_ = {};  // For Continue or AskAgain.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEPER_H_
