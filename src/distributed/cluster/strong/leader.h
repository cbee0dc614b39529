// Leader runs on the one server that writes the strong keys of a partition. It
// is like Raft's leader, but has no lease. If it was replaced and does not know
// it, a majority of the owners refuses its writes.
//
//            Submit                 a majority promised
//   idle ------------> asking ---------------------------> leading
//    ^                    |     a higher ballot appears       |
//    +--------------------+-----------------------------------+
//                           or a write outlives its caller by a second
//
// The calls that wait for a key (KeyQueue) run as one CallGroup, with one
// write. Calls on different keys do not wait for each other.
//
//   read (B4)    the present value: its own copy if that was written under this
//                ballot and its server stored every later write, else the
//                highest record of a majority
//   write (B2)   to all owners, under the next stamp; done when a majority has
//                stored it
//   refused (B6) under a new ballot it reads the key again, and writes the
//                value again only if no other write can have come between
//
// Rule E2: a value expires by this server's clock, and only by a write. So no
// leader whose clock is behind can bring it back. Rule E4: until the server
// knows the time, it refuses the calls that depend on it, and they come again.
// A server that is a majority by itself goes by its TimeInDoubt instead.
//
// A read writes a record back unless a majority reports it (B3), and full disks
// may prevent that. But a write that is known to have finished cannot vanish.
// So while an owner is full, the leader tells the owners which of its writes
// have finished, and whichever of them leads reads these without a write.
//
// Invariant: while it has a ballot, a key with a write in flight takes no other
//   call. So a copy with a stamp of this ballot comes from a finished write,
//   which is the latest one while has_own_writes_ is true. (Exchange preserves
//   this: it copies only finished writes, and never replaces a higher stamp.)
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_LEADER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_LEADER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/quorum_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/strong/call_group.h"
#include "src/distributed/cluster/strong/key_queue.h"
#include "src/distributed/cluster/strong/single_server_tombstones.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class Leader {
 public:
  // `highest` is the highest ballot of the partition that the worker knows.
  Leader(PartitionNumber partition, const Ballot& highest, Store& store,
         QuorumCalls& calls, SingleServerTombstones& tombstones, Turn& turn);

  // Whether it has a ballot, or asks for one.
  bool active() const { return state_ != State::kIdle; }
  bool has_calls() const { return !keys_.empty(); }
  // Visits the stored keys whose present group has written, and may write
  // again.
  void VisitOpenWrites(
      absl::FunctionRef<void(const std::string&)> visit) const {
    for (const auto& [stored_key, key] : keys_) {
      if (key.group.has_written()) visit(stored_key);
    }
  }

  // Answers `from` with a ClientAnswer, or with Refused if another server
  // became leader before anything was written. An idle Leader takes the
  // partition over.
  void Submit(ServerNumber from, CallId call, const ClientCall& request);

  // Writes the current value of the key again under a new stamp, so that all
  // owners get it. AntiEntropy calls this. It sends no answer, and stops if the
  // ballot is lost. No effect if there are calls on the key.
  void ReadRepair(const std::string& key,
                  Database database = Database::kStrong);
  // The same, but it reads the key as a client would. So it writes a tombstone
  // if the value has expired.
  void ExpireKey(const std::string& key, Database database);

  // See Worker::RunAlone. Requires: Turn::IsAlone, and the call is strong
  // and has passed CheckForm. The second form calls `run` with the value of
  // the call's key instead, or returns false.
  std::optional<absl::StatusOr<Reply>> RunAlone(const Call& call);
  bool RunAlone(const Call& call, absl::FunctionRef<void(KeyState&)> run);

  // Reports that some server has promised this ballot.
  void Learn(const Ballot& ballot);

  // Handles a new epoch of the partition, which invalidates earlier ballots.
  // Writes in flight continue under a new ballot, even if this server is no
  // longer an owner (rule B6).
  void Adopt();

  void TakeFinished(const Finished& finished);
  // Reports that `full`, whose disk is full, has refused a request.
  void TakeRefusal(ServerNumber full, CallId asked);

 private:
  enum class State : uint8_t { kIdle, kAsking, kLeading };

  struct Key {
    std::string name;
    Database database = Database::kStrong;
    KeyQueue waiting;
    CallGroup group;       // It is being worked on, unless it is empty.
    CallId asked;          // Its request to the owners.
    bool writing = false;  // That request is a write.
    uint64_t count = 0;    // Of that write's stamp.
    ServerSet refusing;    // They have no space for that write.
    Timers::Id reservation_end;
  };
  using Keys = std::map<std::string, Key>;  // By stored key.

  void AddOwnRead(const std::string& key, Database database, bool repairs);
  void Add(LeaderCall call);
  void TakeOverSoon();
  void TakeOver();
  void Lead();
  void GiveUp();
  void TellNextLeader();
  void TellFinishedWrites();
  bool IsKnownAsFinished(const Stamp& stamp) const;
  void Expire(const std::string& stored_key, ServerNumber from, CallId id);
  // Begins the next group of the key, or erases the key if it has no calls.
  void Continue(Keys::iterator it);

  // Steps of a group.
  void Begin(Keys::iterator it);
  void Run(Key& key, const StrongRecord& present);
  void ReadMajority(Keys::iterator it);
  void TakeRead(Keys::iterator it, const QuorumAnswers& answers);
  void WriteBack(Keys::iterator it, const StrongRecord& record);
  void FailWithoutSpace(CallGroup& group, ServerNumber full);
  void WriteResult(Keys::iterator it);
  void WriteRecord(Keys::iterator it, StrongRecord record);
  void TakeWritten(Keys::iterator it, Stamp stamp);
  // Answers the calls. The key's record has this stamp.
  void Finish(Keys::iterator it, const Stamp& stamp);
  std::string GiveToken(Keys::iterator it, const Call& fetch,
                        const Stamp& stamp);

  void Answer(const LeaderCall& call, Body answer);

  const PartitionNumber partition_;
  Store& store_;
  QuorumCalls& calls_;
  SingleServerTombstones& tombstones_;
  Turn& turn_;

  State state_ = State::kIdle;
  bool waits_ = false;  // A TakeOver is scheduled.
  Ballot highest_;      // The highest ballot that it knows of.
  Ballot finished_;     // Its leader has no write under way.
  Ballot ballot_;       // Its own, unless it is idle.
  uint64_t count_ = 0;  // Writes under ballot_.
  // Whether its own server has stored all finished writes under ballot_. The
  // others are enough for a majority when its own store fails.
  bool has_own_writes_ = true;
  CallId asked_;    // The request for promises.
  int losses_ = 0;  // Ballots lost since it has finished a group.
  Keys keys_;       // The keys that have calls, or are reserved.
  // For some recent ballots of any leader: the writes up to here have finished.
  std::map<Ballot, uint64_t> finished_counts_;
  // Full disks have refused a write-back, so it tries none until then.
  Time next_write_back_ = -absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_LEADER_H_
