// With --redirect a client scans all servers that it knows, one after the
// other. ScanShare says which partitions this server lists, so that none is
// left out. Any server can list any partition. Its share has:
//
// - those of which it is the first owner. They do not depend on who leads, so
//   leads may move at any moment of a scan.
// - those whose first owner it finds absent. Its CLUSTER SLOTS omits that
//   server, and the others may not know that.
// - those that it leads, because clients do not know a server without leads.
// - those that it had for one of these reasons within kKeepTime, or whose first
//   owner has changed in that time. The client may have scanned the new owner
//   before, or may not know it yet.
//
// So shares overlap after a change, and otherwise they do not.
//
// A SCAN begins again, with all keys, if copies move or its server restarts
// while it runs. A restart also forgets the earlier shares. If this server has
// sent a client a list without some server, SCAN returns that one's keys for as
// long as the connection is open.
//
// Threads: thread-compatible. Only the thread of the clients uses it.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SCAN_SHARE_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SCAN_SHARE_H_

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::server {

struct ServerFacts;
struct Session;
class Sessions;

class ScanShare {
 public:
  static constexpr absl::Duration kKeepTime = absl::Minutes(5);
  static constexpr absl::Duration kUpdateInterval = absl::Milliseconds(250);

  // Call it at this interval, and before the functions below.
  void Update(const ServerFacts& server);

  // By partition. They are empty while the server has no map.
  const std::vector<bool>& listed() const { return listed_; }
  const std::vector<bool>& led() const { return led_; }
  // It changes when a partition gets another first owner.
  uint64_t version() const { return version_; }

 private:
  std::vector<absl::Duration> kept_until_;
  std::vector<cluster::ServerNumber> first_owners_;
  std::vector<bool> listed_;
  std::vector<bool> led_;
  absl::Duration remembers_from_ = absl::InfiniteDuration();
  uint64_t version_ = 1;
  bool is_new_ = false;  // The cluster was created while this server ran.
};

// Adds the partitions whose first owner `client` may not know, however old its
// list of servers is. Clients have pools of connections, so every list counts
// that this server has sent on an open connection from the same host.
void AddPartitionsOfUnknownOwners(const ServerFacts& server,
                                  const Sessions& sessions,
                                  const Session& client,
                                  std::vector<bool>* covers);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SCAN_SHARE_H_
