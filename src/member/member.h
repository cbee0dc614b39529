// Member is one server of a cluster: its database, its node, and its links to
// the other servers over TCP.
//
//   callers --Call--> Node --TcpTransport--> other members
//                      |
//                   database
//
// Members with the same list of servers create the cluster when all of them
// have met. A server of one is a cluster at once. Others join a cluster that
// exists.
//
// Threads: thread-safe, but Close is for the owner.
#ifndef LISSOM_SRC_MEMBER_MEMBER_H_
#define LISSOM_SRC_MEMBER_MEMBER_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/cluster/map/change.h"
#include "src/cluster/map/map.h"
#include "src/cluster/node/node.h"
#include "src/cluster/wire/message.h"
#include "src/member/link_watch.h"
#include "src/member/member_options.h"
#include "src/net/links/link_fault.h"
#include "src/net/links/tcp_transport.h"

namespace lissom {

class Member final {
 public:
  using Done = cluster::Node::Done;

  // Does not wait for the other servers; calls do, for their timeout. Only a
  // server that comes back as a new one (MemberOptions::rejoin) asks the others
  // first, for 5 seconds at most. kUnavailable: none has answered.
  // kInvalidArgument: the options are impossible, or the directory has other
  // files. kFailedPrecondition: the directory contradicts the options (it is of
  // another server or cluster), is in use, or the address is taken.
  // kDataLoss: the database is damaged, or the server has failed with it before
  // (see failure). kCancelled: the server has left its cluster. Others: those
  // of DB::Open.
  static absl::StatusOr<std::unique_ptr<Member>> Open(MemberOptions options);
  ~Member();  // Close, and a failure is logged.
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  // Ends all calls and links, then closes the database and returns its status.
  // The server stays a member of its cluster. Later calls end with kCancelled,
  // and a later Close returns the same status.
  absl::Status Close();

  // The contract of cluster::Node::Call: calls `done` once, in this thread or
  // another; it must not block.
  void Call(cluster::Command command, absl::Duration timeout, Done done) {
    node_->Call(std::move(command), timeout, std::move(done));
  }

  // Node::Change. kFailedPrecondition, too: the server that is to leave is
  // down, or the only one of the cluster.
  void Change(cluster::MapChange change, absl::Duration timeout,
              std::function<void(absl::Status)> done);
  // Waits until one more server may fail, or be stopped: Node::AwaitSettled,
  // and all servers work. kUnavailable: not yet, and what is left, with the
  // servers that are down.
  absl::Status AwaitSettled(absl::Duration timeout);

  // The present map, with the addresses of all servers. Null: this server joins
  // a cluster, and has none yet. Its own number is 0 then.
  std::shared_ptr<const cluster::Map> map() const { return node_->map(); }
  cluster::ServerNumber self() const { return node_->self(); }
  // All servers that the cluster has had, by number.
  std::vector<cluster::Server> servers() const {
    const std::shared_ptr<const cluster::Map> now = map();
    return now == nullptr ? std::vector<cluster::Server>() : now->servers;
  }
  // Without those that are gone.
  size_t CountServers() const;
  // How many servers keep each key, as soon as there are so many. The maximum
  // that any cluster can have if there is no map yet.
  int copies() const {
    const std::shared_ptr<const cluster::Map> now = map();
    return now == nullptr ? 7 : now->copies;
  }
  size_t workers() const { return node_->workers(); }

  // Whether the cluster exists and this server has greeted the others, so that
  // calls can succeed.
  bool ready() const { return node_->ready(); }
  // OK until the server has failed. Then it answers nobody any more, and its
  // owner should close it. kDataLoss: others remember more of it than its
  // directory does, which is an old copy, or has lost writes, or is new; or it
  // was replaced. kCancelled: it has left the cluster, and may be switched off.
  // The message says what to do.
  absl::Status failure() const { return node_->failure(); }
  // Node::refusal.
  std::string refusal() const { return node_->refusal(); }
  // Node::AwaitReady.
  absl::Status AwaitReady(absl::Duration timeout) {
    return node_->AwaitReady(timeout);
  }
  // LinkWatch::Missing.
  std::vector<cluster::ServerNumber> MissingLinks() const {
    return watch_->Missing(node_->map().get(), node_->self());
  }
  // The servers that nobody has heard for some seconds: Node::DownServers.
  std::vector<cluster::ServerNumber> DownServers() const {
    return node_->DownServers();
  }
  // For tests of a cluster: what goes wrong between this server and `server`
  // from now on. A LinkFault without values: nothing.
  void SetFault(cluster::ServerNumber server, const links::LinkFault& fault) {
    transport_.SetFault(server, fault);
  }

 private:
  explicit Member(MemberOptions options);
  absl::Status OpenAll();
  absl::Status OpenNode(std::optional<cluster::JoinOptions> rejoins);
  absl::Status CheckChange(const cluster::MapChange& change) const;
  // Which servers do not work, and what to do. Empty: all do.
  std::string DescribeAbsent() const;

  MemberOptions options_;
  bool closed_ = false;

  // Each uses those above it. Close ends them from the last to the first.
  std::unique_ptr<DB> db_;
  links::TcpTransport transport_;
  std::unique_ptr<cluster::Node> node_;
  std::optional<LinkWatch> watch_;
};

}  // namespace lissom

#endif  // LISSOM_SRC_MEMBER_MEMBER_H_
