#include "src/distributed/server/lissomd_server.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lissom/version.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/member/status/status_text.h"
#include "src/distributed/net/links/link_fault.h"
#include "src/distributed/net/links/link_parts.h"
#include "src/distributed/server/process.h"
#include "util/os/file_limit.h"
#include "util/os/posix_file_system.h"
#include "util/status_macros.h"

namespace lissom::server {

namespace {

// Leaves descriptors for the database, which takes half of them for its tables,
// and for the other servers. Otherwise clients could make writes fail.
size_t MaxClients() {
  const uint64_t reserve = links::LinkLimits().strangers + 64;
  const uint64_t half = ProcessFileLimit() / 2;
  return std::clamp<uint64_t>(half - std::min(half, reserve), 8, 10'000);
}

// Member's messages name server-to-server addresses, but users have typed
// client addresses.
absl::Status WithPorts(const absl::Status& status,
                       const NumericAddress& clients) {
  std::string host = clients.ToString();
  host.resize(host.rfind(':') + 1);
  if (!absl::StrContains(status.message(), host)) return status;
  return absl::Status(status.code(),
                      absl::StrCat(status.message(),
                                   " (Servers connect to each other on the "
                                   "client port + 10000.)"));
}

}  // namespace

// --- LissomdServer::Faults ---------------------------------------------------

void LissomdServer::Faults::Drop(cluster::ServerNumber server) {
  member_.SetFault(server, {.drop = true});
}

void LissomdServer::Faults::Delay(cluster::ServerNumber server,
                                  absl::Duration delay) {
  member_.SetFault(server, {.delay = delay});
}

void LissomdServer::Faults::Clear(cluster::ServerNumber server) {
  member_.SetFault(server, {});
}

// --- LissomdServer -----------------------------------------------------------

LissomdServer::LissomdServer(std::unique_ptr<Member> member,
                             std::unique_ptr<ClientPort> port,
                             const LissomdOptions& options)
    : member_(std::move(member)),
      faults_(*member_),
      settled_waits_(
          [&member = *member_](absl::Duration time) {
            return member.AwaitSettled(time);
          },
          options.member.clock),
      keyspace_(std::make_shared<KeyspaceInfo>(
          [&member = *member_] { return member.EstimateKeys(); },
          member_->clock())),
      port_(std::move(port)),
      clients_(options.clients),
      is_advertised_(!options.member.advertise.empty()),
      users_(options.users),
      log_(options.member.log) {}

LissomdServer::~LissomdServer() {
  port_->Stop();
  keyspace_->Stop();  // ~Member does the rest.
}

absl::StatusOr<std::unique_ptr<LissomdServer>> LissomdServer::Open(
    LissomdOptions options, std::shared_ptr<Logger> log) {
  options.member.log = log;
  // Bind all addresses first, so that no database is created if one is in use.
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<ClientPort> port,
      ClientPort::Bind(options.clients.host, options.clients.port));
  options.clients.port = port->port();
  std::unique_ptr<Monitor> monitor;
  if (options.http.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(monitor, Monitor::Bind(options));
  }
  std::shared_ptr<SlowDisk> slow_disk;
  if (options.debug) {
    std::shared_ptr<FileSystem>& files = options.member.db.file_system;
    slow_disk = std::make_shared<SlowDisk>(FileSystemFor(options.member.db));
    files = slow_disk;
  }
  absl::StatusOr<std::unique_ptr<Member>> member = Member::Open(options.member);
  if (!member.ok()) return WithPorts(member.status(), options.clients);
  std::unique_ptr<LissomdServer> server(
      new LissomdServer(*std::move(member), std::move(port), options));
  server->slow_disk_ = std::move(slow_disk);
  server->monitor_ = std::move(monitor);
  LISSOM_RETURN_IF_ERROR(server->Serve(options, std::move(log)));
  return server;
}

absl::Status LissomdServer::Serve(const LissomdOptions& options,
                                  std::shared_ptr<Logger> log) {
  const std::shared_ptr<Clock> clock = member_->clock();
  // A change may still be answered while ~Member ends it.
  Member& member = *member_;
  ClientPortOptions serving = {
      .facts = {
          .version = LISSOM_VERSION,
          .address = clients_.host,
          .directory = options.member.directory,
          .max_clients = MaxClients(),
          .sync_every_write = options.member.sync_every_write,
          .clock = clock,
          .since = clock->Monotonic(),
          .workers = member.workers(),
          .map = [&member] { return member.map(); },
          .self = [&member] { return member.self(); },
          .copies = [&member] { return member.copies(); },
          .ready = [&member] { return member.ready(); },
          .down = [&member] { return member.DownServers(); },
          .absent = [&member] { return member.AbsentServers(); },
          .leaders = [&member] { return member.Leaders(); },
          .leader_of =
              [&member](cluster::PartitionNumber partition) {
                return member.LeaderOf(partition);
              },
          .status = [this] { return DescribeJson(); },
          .change =
              [&member](const cluster::MapChange& change,
                        absl::Duration timeout, auto done) {
                member.Change(change, timeout, std::move(done));
              },
          .await_settled =
              [this](absl::Duration timeout, auto done) {
                settled_waits_.Add(timeout, std::move(done));
              },
          .backup = [&member](
                        const cluster::BackupRequest& request,
                        auto done) { member.Backup(request, std::move(done)); },
          .status_lines = [&member] { return ToLines(StatusOf(member)); },
          .debug = options.debug,
          .faults = &faults_,
          .users = users_,
          .engine = [&member] { return member.EngineMetrics(); },
          .resident_bytes = ResidentBytes,
          .max_memory = options.member.db.memory_budget.value_or(0),
          .max_disk = options.member.db.max_space_bytes},
      .keys = &member.keys(),
      .timeout = options.timeout,
      .log = std::move(log)};
  serving.facts.sweep = [&member](absl::Duration timeout, auto done) {
    member.Sweep(timeout, std::move(done));
  };
  if (slow_disk_ != nullptr) {
    serving.facts.delay_syncs = [disk = slow_disk_](absl::Duration delay) {
      disk->SetDelay(delay);
    };
  }
  serving.facts.keyspace = keyspace_;
  serving.facts.eventual_db = [&member] { return member.eventual_db(); };
  serving.facts.redirect = options.redirect;
  serving.facts.split_transactions = options.split_transactions;
  serving.facts.order_by_connection = options.order_by_connection;
  serving.facts.client_buffer = options.client_buffer;
  serving.facts.log = serving.log;
  serving.tls = member.tls();
  serving.allow_plain = options.allow_plain_clients;
  const std::shared_ptr<const CommandStats> stats = serving.facts.stats;
  LISSOM_RETURN_IF_ERROR(port_->Serve(std::move(serving)));
  if (monitor_ == nullptr) return absl::OkStatus();
  return monitor_->Serve(options, member, stats);
}

absl::Status LissomdServer::Close() {
  constexpr absl::Duration kTimeToAnswer = absl::Seconds(5);
  monitor_.reset();  // From now on /ready fails.
  port_->Drain(kTimeToAnswer);
  port_->Stop();
  keyspace_->Stop();
  return member_->Close();
}

void LissomdServer::Reload() {
  const auto report = [this](const char* what, const absl::Status& status) {
    log_->Log(status.ok() ? LogLevel::kInfo : LogLevel::kError,
              status.ok() ? absl::StrCat("has read the ", what, " again")
                          : absl::StrCat("keeps the old ", what, ": ",
                                         status.message()));
  };
  if (users_ != nullptr) report("users", users_->Reload());
  if (member_->tls() != nullptr) {
    report("certificates", member_->ReloadCertificates());
  }
}

std::string LissomdServer::DescribeJson() const {
  ClusterStatus status = StatusOf(*member_);
  // With port 0, the client address cannot be derived from the server address.
  if (!is_advertised_) status.own_clients = clients_.ToString();
  return ToJson(status);
}

std::string LissomdServer::Banner() const {
  std::string text = absl::StrCat("listens on ", clients_.ToString());
  if (member_->self() == 0) {
    return absl::StrCat(text, "; it answers when it has joined the cluster");
  }
  const size_t servers = member_->CountServers();
  if (servers > 1) {
    absl::StrAppend(&text, ", server ", member_->self(), " in a cluster of ",
                    servers);
  }
  if (!member_->ready()) {
    absl::StrAppend(&text, "; it answers when it has met the others");
  }
  return text;
}

}  // namespace lissom::server
