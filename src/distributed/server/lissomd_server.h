// LissomdServer is what lissomd runs: a member of a cluster, and a port for
// Redis clients whose commands it executes.
//
//   client <--Redis's protocol--> ClientPort --Submit--> Member <--> others
//
// Threads: only the owner may call it.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_SERVER_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_SERVER_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/logger.h"
#include "src/distributed/member/member.h"
#include "src/distributed/server/clients/client_port.h"
#include "src/distributed/server/commands/keyspace_info.h"
#include "src/distributed/server/commands/settled_waits.h"
#include "src/distributed/server/context/link_faults.h"
#include "src/distributed/server/lissomd_options.h"
#include "src/distributed/server/monitor.h"
#include "src/distributed/server/slow_disk.h"

namespace lissom::server {

class LissomdServer final {
 public:
  // Starts to serve clients. Their calls fail until the cluster exists.
  // Errors: those of Member::Open, ClientPort::Bind and ClientPort::Serve.
  static absl::StatusOr<std::unique_ptr<LissomdServer>> Open(
      LissomdOptions options, std::shared_ptr<Logger> log);
  ~LissomdServer();  // Close.
  LissomdServer(const LissomdServer&) = delete;
  LissomdServer& operator=(const LissomdServer&) = delete;

  // Returns Member::failure. The options' `member.on_failure` is called when
  // the member fails.
  absl::Status failure() const { return member_->failure(); }

  // Answers the commands that it has read, for 5 seconds at most. Then it
  // disconnects the clients and returns Member::Close.
  absl::Status Close();

  // Reads the files of users and certificates again, and logs the result. What
  // cannot be read stays as it was.
  void Reload();

  // Returns the startup message for the operator: where clients connect, which
  // server of the cluster this is, and whether it waits for others.
  std::string Banner() const;

 private:
  // Implements DEBUG LINK with the transport's fault injection.
  class Faults final : public LinkFaults {
   public:
    explicit Faults(Member& member) : member_(member) {}
    void Drop(cluster::ServerNumber server) override;
    void Delay(cluster::ServerNumber server, absl::Duration delay) override;
    void Clear(cluster::ServerNumber server) override;

   private:
    Member& member_;
  };

  LissomdServer(std::unique_ptr<Member> member,
                std::unique_ptr<ClientPort> port,
                const LissomdOptions& options);
  absl::Status Serve(const LissomdOptions& options,
                     std::shared_ptr<Logger> log);
  std::string DescribeJson() const;  // LISSOM STATUS.

  // Each of these fields uses the ones above it.
  const std::unique_ptr<Member> member_;
  Faults faults_;
  SettledWaits settled_waits_;
  const std::shared_ptr<KeyspaceInfo> keyspace_;
  const std::unique_ptr<ClientPort> port_;
  const NumericAddress clients_;
  const bool is_advertised_;  // Clients use another address than clients_.
  const std::shared_ptr<Users> users_;  // May be null.
  const std::shared_ptr<Logger> log_;
  std::shared_ptr<SlowDisk> slow_disk_;  // Null: DEBUG is not allowed.
  std::unique_ptr<Monitor> monitor_;     // Null: there is no HTTP.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_SERVER_H_
