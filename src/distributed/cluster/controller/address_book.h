// AddressBook knows where the other servers are. That is usually what the map
// says. But a server may come back at another address, and it needs links to
// the voters before it can change the map. So each handshake has the address of
// its sender, which counts more than the map.
//
//   starts at a new address --others accept it--> ready --Relocation--> map
//
// A server that has moved may be a second process with a copy of a directory.
// So it waits. The others refuse its address until the server has been silent
// for 5 seconds, and while they know of another process that waits in its name.
// They accept the address by sending their handshakes there, and these show the
// server whether its directory is old (HeartbeatTable).
//
// If all servers have moved, none can find another one in the map. Each then
// sends handshakes to its contacts in turn, until it has heard of all servers.
//
// Thread-compatible. The caller supplies the time.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_ADDRESS_BOOK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_ADDRESS_BOOK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/agreement/heartbeats.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/hello.h"

namespace lissom::cluster {

class AddressBook {
 public:
  struct Options {
    std::string address = {};  // Of this server. Empty: the one in the map.
    std::vector<std::string> contacts = {};  // See NodeOptions.
  };
  explicit AddressBook(Options options) : options_(std::move(options)) {}

  // The server acts under `map` from now on. Take requires a map.
  void SetMap(std::shared_ptr<const Map> map, ServerNumber self);

  // The servers for Transport::SetServers.
  std::vector<Server> Links() const;
  // Grows whenever Links() changes for another reason than SetMap.
  uint64_t changes() const { return changes_; }
  // Forgets servers that no longer wait, and turns to the next contact. Call it
  // about once a second, or more often.
  void Step(absl::Duration now);

  // From now on only `address` gets handshakes, as a contact does. Empty: that
  // ends.
  void AskOnly(std::string address) {
    only_asked_ = std::move(address);
    ++changes_;
  }

  // Adds the address to a handshake of this server.
  void AddOwnAddress(Hello* hello) const;
  // Takes a handshake that Membership and `heartbeats` have accepted. Errors:
  // kOutOfRange: the sender has moved with an old copy. kAlreadyExists: it may
  // be a second process, or another server has its address. kUnavailable: it
  // needs no link yet. kFailedPrecondition: it wants to reach another server.
  absl::Status Take(const Hello& peer, const HeartbeatTable& heartbeats,
                    absl::Duration now);
  // Another server has refused a handshake of this one.
  void TakeRefusal(const absl::Status& why);

  // Whether this server has moved, and has not begun to work.
  bool is_waiting() const;
  // Whether all others have accepted its address; or some have, and no server
  // has objected for `handshake_time`. Requires: is_waiting().
  bool MayBegin(absl::Duration now, absl::Duration handshake_time) const;
  void Begin() { has_begun_ = true; }
  std::string WhyWaiting() const;

 private:
  // The address of a server that waits. It repeats its handshakes meanwhile.
  struct Offer {
    std::string address;
    absl::Duration renewed = absl::ZeroDuration();
  };

  bool IsOther(const Server& server) const {
    return server.number != self_ && server.state != Server::State::kGone;
  }
  absl::Status CheckNewAddress(const Hello& peer,
                               const HeartbeatTable& heartbeats,
                               absl::Duration now) const;
  void Note(const Hello& peer, absl::Duration now);
  void UpdateServers();
  std::string NextContact();

  const Options options_;
  std::shared_ptr<const Map> map_;
  ServerNumber self_ = 0;

  // What the others have said last. No address is twice in one of these.
  std::map<ServerNumber, std::string> said_;
  std::map<ServerNumber, Offer> offers_;
  std::vector<Server> servers_;  // Those of the map, at their true addresses.
  uint64_t changes_ = 0;

  std::string contact_;  // The one that gets handshakes now. Empty: none.
  std::string only_asked_;
  size_t contacts_tried_ = 0;
  absl::Duration next_contact_ = -absl::InfiniteDuration();

  bool has_begun_ = false;
  // The servers that have accepted the own address since the last objection.
  ServerSet accepted_by_;
  absl::Duration first_accepted_ = absl::InfiniteDuration();
  std::string objection_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_ADDRESS_BOOK_H_
