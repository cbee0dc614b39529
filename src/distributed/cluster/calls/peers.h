// Peers remembers when a worker last heard from the other servers, and which of
// them do not answer. This decides only whom to ask: a wrong guess costs time
// and never makes an answer wrong.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_PEERS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_PEERS_H_

#include <cstddef>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

class Peers {
 public:
  // A server is silent when it has not answered a request for kMinTimeout, or
  // for four round trips if that is longer, up to kMaxTimeout. So two servers
  // do not keep taking a partition from each other over slow links. An answer
  // that is only a little late raises the minimum for ten seconds. A long pause
  // changes nothing, because the next one must be noticed as quickly.
  static constexpr absl::Duration kMinTimeout = absl::Milliseconds(250);
  static constexpr absl::Duration kRaisedTimeout = absl::Milliseconds(400);
  static constexpr absl::Duration kMaxTimeout = absl::Seconds(4);

  // Records a request. A large request takes time to arrive and delays those
  // behind it. That time does not count towards the server's timeout.
  void Asked(ServerNumber server, Time now, size_t bytes = 0);
  // Returns when everything sent to the server will have arrived on a slow
  // link. There is no reason to resend a request before then.
  Time Arrival(ServerNumber server, Time now) const;
  // Returns when the answer to a request sent now is due. After that, another
  // server may be asked as well.
  Time DueAt(ServerNumber server, Time now) const;
  void Heard(ServerNumber server, Time now);
  // The server has said that it cannot serve requests. It counts as silent
  // until its next message.
  void DoesNothing(ServerNumber server);
  // The first link to the server is about to open. The server is not silent,
  // but it gets no answers yet. No effect if there has been a link.
  void Await(ServerNumber server);
  bool HasLink(ServerNumber server) const;
  // The link to the server broke, or opened. In between, the server counts as
  // silent even if its messages arrive: links go one way, so it cannot be
  // asked.
  void Lost(ServerNumber server);
  void Linked(ServerNumber server);
  bool IsLost(ServerNumber server) const;
  // Records a round trip, after Heard. An owner answers at once, so this
  // measures the link.
  void Answered(ServerNumber server, absl::Duration round_trip);
  // Returns true if the round trip should be measured with a request of its
  // own, because there was none for a while. The caller must then send one.
  bool BeginsToMeasure(ServerNumber server, Time now);

  bool IsSilent(ServerNumber server, Time now) const;
  // Whether a silent server should be probed to see if it answers again.
  // Otherwise a server that shares no partition with it might never notice.
  bool ShouldTry(ServerNumber server, Time now) const;

  // The other server may have more workers than this one, and only one of them
  // may hang. These functions are about the worker that has `partition`.
  void AskedAbout(ServerNumber server, PartitionNumber partition, Time now);
  void HeardAbout(ServerNumber server, PartitionNumber partition, Time now);
  // A worker that retires counts as silent, until it says otherwise or a new
  // link opens.
  void SetRetires(ServerNumber server, PartitionNumber partition, bool retires);
  bool IsSilent(ServerNumber server, PartitionNumber partition, Time now) const;
  bool ShouldTry(ServerNumber server, PartitionNumber partition,
                 Time now) const;
  // Whether it owes an answer.
  bool IsAsked(ServerNumber server, PartitionNumber partition) const;
  // Whether it was heard well within the time after which it would be silent.
  bool WasJustHeard(ServerNumber server, PartitionNumber partition,
                    Time now) const;

 private:
  struct Part {
    Time heard = -absl::InfiniteDuration();
    Time asked = absl::InfiniteDuration();  // First request without an answer.
    Time last_asked = -absl::InfiniteDuration();
    bool retires = false;
  };
  struct Peer {
    Time heard = -absl::InfiniteDuration();
    Time asked = absl::InfiniteDuration();  // First request without an answer.
    Time last_asked = -absl::InfiniteDuration();
    Time arrival = -absl::InfiniteDuration();
    absl::Duration round_trip;  // Typical; zero: unknown.
    absl::Duration last_round_trip;
    Time measured = -absl::InfiniteDuration();
    // When a much longer round trip ended, which no later one has followed.
    Time doubted = absl::InfiniteDuration();
    absl::Duration timeout = kMinTimeout;       // Ignores round trips.
    Time adjusted = -absl::InfiniteDuration();  // When timeout last changed.
    bool lost = false;
    bool awaited = false;
    bool was_linked = false;
    absl::flat_hash_map<PartitionNumber, Part> parts;  // Those asked about.
  };

  const Part* FindPart(ServerNumber server, PartitionNumber partition) const;
  static absl::Duration TimeoutWith(const Peer& peer);
  static bool IsLate(const Peer& peer, Time now) {
    return now - peer.asked > TimeoutWith(peer);
  }

  absl::flat_hash_map<ServerNumber, Peer> peers_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_PEERS_H_
