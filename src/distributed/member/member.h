// Member is one server of a cluster: its database, its node, and its links to
// the other servers over TCP.
//
//   callers --Submit--> Node --TcpTransport--> other members
//                      |
//                   database
//
// Members with the same list of servers create the cluster when all of them
// have met. A single server forms a cluster at once. Other servers join an
// existing cluster.
//
// Threads: thread-safe, but only the owner may call Close.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/node/node.h"
#include "src/distributed/cluster/store/key_estimate.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/member/link_watch.h"
#include "src/distributed/member/member_options.h"
#include "src/distributed/member/settling.h"
#include "src/distributed/net/links/link_fault.h"
#include "src/distributed/net/links/tcp_transport.h"
#include "src/distributed/net/tls/tls_context.h"

namespace lissom {

struct Alarm;
class AlarmLog;
class HandOver;

class Member final {
 public:
  using Done = cluster::Node::Done;

  // Does not wait for the other servers; calls do, up to their timeout. Only a
  // server that comes back as a new one (MemberOptions::rejoin) asks the others
  // first, for 5 seconds at most. kUnavailable: none has answered.
  // kInvalidArgument: the options are invalid, or the directory has other
  // files.
  // kFailedPrecondition: the directory belongs to another server or cluster
  // than the options say, or the directory or the address is in use.
  // kDataLoss: the database is damaged, or the server has failed with this
  // directory before (see failure()).
  // kCancelled: the server has left its cluster. Others: those of DB::Open.
  static absl::StatusOr<std::unique_ptr<Member>> Open(MemberOptions options);
  ~Member();  // Calls Close, and logs a failure.
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  // Finishes the calls under way and passes its leads on, for 3 seconds at
  // most. Then it ends all calls and links, closes the database and returns its
  // status. The server stays a member of its cluster. Later calls end with
  // kCancelled, and a later Close returns the same status.
  absl::Status Close();

  cluster::KeyAccess& keys() { return node_->keys(); }

  // As cluster::Node::Submit: calls `done` once, in this thread or another.
  // `done` must not block.
  void Submit(cluster::Call call, absl::Duration timeout, Done done) {
    node_->Submit(std::move(call), timeout, std::move(done));
  }

  // As Node::Change. Also fails with kFailedPrecondition if the server that is
  // to leave is down, or is the only one of the cluster.
  void Change(cluster::MapChange change, absl::Duration timeout,
              std::function<void(absl::Status)> done);
  // As Node::Backup.
  void Backup(const cluster::BackupRequest& request,
              std::function<void(cluster::BackupResult)> done) {
    node_->Backup(request, std::move(done));
  }
  // See Node.
  void Sweep(absl::Duration timeout, std::function<void(absl::Status)> done) {
    node_->Sweep(timeout, std::move(done));
  }
  std::vector<cluster::ServerNumber> SweepBlockers() const {
    return node_->SweepBlockers();
  }
  // Waits until it is safe to lose or stop one more server: Node::AwaitSettled
  // succeeds, and all servers work and have the writes that they missed.
  // This server has also finished its HandOver.
  // Before it returns OK it asks the voters for a newer map, and gives them 2
  // seconds even if `timeout` is shorter.
  // kUnavailable: not yet; the message says what is left and why.
  absl::Status AwaitSettled(absl::Duration timeout);
  // The same by what this server knows now. It neither waits nor asks.
  absl::Status CheckSettled();

  // The present map, with the addresses of all servers. Null: this server joins
  // a cluster, and has none yet. Its own number is 0 then.
  std::shared_ptr<const cluster::Map> map() const { return node_->map(); }
  cluster::ServerNumber self() const { return node_->self(); }
  // All servers that the cluster has had, by number.
  std::vector<cluster::Server> servers() const {
    const std::shared_ptr<const cluster::Map> now = map();
    return now == nullptr ? std::vector<cluster::Server>() : now->servers;
  }
  // Does not count the servers that are gone.
  size_t CountServers() const;
  // How many servers keep each key once the cluster is large enough. If there
  // is no map yet, returns the maximum that any cluster can have.
  int copies() const {
    const std::shared_ptr<const cluster::Map> now = map();
    return now == nullptr ? 7 : now->copies;
  }
  // The number by which clients select the eventual database, which may be
  // kNoEventualDb. nullopt: the server does not know its cluster yet.
  std::optional<int> eventual_db() const;
  Metrics EngineMetrics() const { return db_->GetMetrics(); }
  // cluster::EstimateKeys. It reads from the disk.
  absl::StatusOr<cluster::KeyCounts> EstimateKeys() const;
  size_t workers() const { return node_->workers(); }

  // Whether the cluster exists and this server has completed its handshakes
  // with the others, so that calls can succeed.
  bool ready() const { return node_->ready(); }
  // Node::caught_up.
  bool caught_up() const { return node_->caught_up(); }
  // See Node.
  std::string LastingError() const { return node_->LastingError(); }
  std::map<cluster::ServerNumber, cluster::ServerHealth> SickServers() const {
    return node_->SickServers();
  }
  std::shared_ptr<Clock> clock() const { return node_->clock(); }
  // Returns OK until the server has failed. Then the server no longer answers,
  // and its owner should close it. The message says what to do.
  // kDataLoss: the server was replaced, or other servers remember a later state
  // of it than its directory has. The directory is then an old copy, has lost
  // writes, or is new.
  // kCancelled: the server has left the cluster, and may be switched off.
  absl::Status failure() const { return node_->failure(); }
  // Node::refusal.
  std::string refusal() const { return node_->refusal(); }
  // Node::AwaitReady.
  absl::Status AwaitReady(absl::Duration timeout) {
    return node_->AwaitReady(timeout);
  }
  // LinkWatch::Missing and LinkWatch::Problems.
  std::vector<cluster::ServerNumber> MissingLinks() const {
    return watch_->Missing(node_->map().get(), node_->self());
  }
  std::map<cluster::ServerNumber, std::string> LinkProblems() const {
    return watch_->Problems();
  }
  // The servers that no server has heard for some seconds: Node::DownServers.
  std::vector<cluster::ServerNumber> DownServers() const {
    return node_->DownServers();
  }
  // See Node.
  std::vector<cluster::ServerNumber> AbsentServers() const {
    return node_->AbsentServers();
  }
  std::vector<cluster::ServerNumber> Leaders() const {
    return node_->Leaders();
  }
  cluster::ServerNumber LeaderOf(cluster::PartitionNumber partition) const {
    return node_->LeaderOf(partition);
  }
  std::vector<cluster::ServerReport> Reports() const {
    return node_->Reports();
  }
  size_t servers_wanted() const { return node_->servers_wanted(); }
  std::vector<cluster::ServerNumber> LevelHeldBackBy() const {
    return node_->LevelHeldBackBy();
  }
  // For tests: injects `fault` between this server and `server` from now on. A
  // default LinkFault removes the fault.
  void SetFault(cluster::ServerNumber server, const links::LinkFault& fault) {
    transport_.SetFault(server, fault);
  }

  // Null: the server has no TLS.
  const std::shared_ptr<net::TlsContext>& tls() const { return tls_; }
  // As Cluster::ReloadCertificates.
  absl::Status ReloadCertificates();
  // FindCertificateAlarms. Without TLS there are none.
  std::vector<Alarm> CertificateAlarms() const;

 private:
  explicit Member(MemberOptions options);
  absl::Status OpenAll();
  absl::Status OpenNode(std::optional<cluster::JoinOptions> rejoins);
  absl::Status CheckChange(const cluster::MapChange& change) const;
  SettlingParts LocalSettling();
  // DescribeUnhealthy.
  std::string DescribeAbsent() const;

  MemberOptions options_;
  bool closed_ = false;

  // Each field uses those above it. Close stops them in reverse order.
  std::shared_ptr<net::TlsContext> tls_;
  std::unique_ptr<DB> db_;
  links::TcpTransport transport_;
  std::unique_ptr<cluster::Node> node_;
  std::optional<LinkWatch> watch_;
  std::unique_ptr<HandOver> hand_over_;
  std::unique_ptr<AlarmLog> alarm_log_;
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_H_
