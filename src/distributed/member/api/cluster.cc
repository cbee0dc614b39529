// The functions of Cluster that open, describe and change a cluster.
#include "lissom/cluster.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/clock.h"
#include "lissom/file_system.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/member/api/cluster_impl.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/member/directory_log.h"
#include "src/distributed/member/member.h"
#include "src/distributed/member/restore_member.h"
#include "src/distributed/member/status/member_metrics.h"
#include "src/distributed/member/status/status_page.h"
#include "src/distributed/member/weight.h"
#include "src/distributed/net/sockets/queued_log.h"
#include "util/guarded.h"
#include "util/os/posix_file_system.h"
#include "util/status_macros.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

using cluster::MapChange;
using cluster::Reply;
using cluster::Server;

absl::StatusOr<MemberOptions> MemberOptionsOf(const ClusterOptions& options,
                                              const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const uint32_t weight, ToHundredths(options.weight));
  MemberOptions member = {.directory = path,
                          .address = options.address,
                          .servers = options.servers,
                          .copies = options.copies,
                          .partitions = options.partitions,
                          .join = options.join,
                          .rejoin = options.rejoin,
                          .weight = weight,
                          .rack = options.rack,
                          .data_center = options.data_center,
                          .sync_every_write = options.sync_every_write,
                          .trusted_network = options.trusted_network,
                          .db = options.db,
                          .log = options.db.info_log,
                          .spare = options.spare,
                          .scaling = options.scaling};
  member.sweep_interval = options.sweep_interval;
  member.backup_directory = options.backup_directory;
  member.advertise = options.advertise;
  member.eventual_db = options.eventual_db;
  member.tls = options.tls;
  Options& db = member.db;
  if (db.clock != nullptr) member.clock = db.clock;
  db.file_system = FileSystemFor(db);
  if (member.log == nullptr) {
    db.info_log = std::make_shared<DirectoryLog>(
        path, db.file_system, member.clock,
        InfoLogLimits{db.info_log_level, db.max_log_file_size,
                      db.keep_log_file_num});
    member.log = std::make_shared<net::QueuedLog>(
        [file = db.info_log](const net::QueuedLog::Line& line) {
          file->Log(line.level, line.text);
        });
  }
  return member;
}

cluster::BackupResult AwaitBackup(Member& member,
                                  const cluster::BackupRequest& request) {
  LISSOM_RETURN_IF_ERROR(member.AwaitReady(CallOptions().timeout));
  PendingReply pending;
  std::vector<cluster::ServerNumber> missing;
  member.Backup(request, [&](cluster::BackupResult result) {
    if (!result.ok()) return pending.Set(std::move(result).status());
    missing = *std::move(result);
    pending.Set(Reply());
  });
  LISSOM_RETURN_IF_ERROR(pending.Wait().status());
  return missing;
}

}  // namespace

absl::Status Cluster::Impl::Change(MapChange::Kind kind, int server,
                                   uint32_t weight) {
  if (server < 1) {
    return absl::NotFoundError(absl::StrCat(
        "the cluster has never had a server with the number ", server));
  }
  const absl::Duration timeout = CallOptions().timeout;
  const absl::Duration end = clock_->Monotonic() + timeout;
  LISSOM_RETURN_IF_ERROR(member_->AwaitReady(timeout));
  PendingReply pending;
  member_->Change({.kind = kind,
                   .server = static_cast<cluster::ServerNumber>(server),
                   .weight = weight},
                  end - clock_->Monotonic(), [&pending](absl::Status status) {
                    if (status.ok()) return pending.Set(Reply());
                    pending.Set(std::move(status));
                  });
  return pending.Wait().status();
}

absl::Status Cluster::Impl::Sweep(absl::Duration timeout) {
  const absl::Duration end = clock_->Monotonic() + timeout;
  LISSOM_RETURN_IF_ERROR(member_->AwaitReady(timeout));
  PendingReply pending;
  member_->Sweep(end - clock_->Monotonic(), [&pending](absl::Status status) {
    if (status.ok()) return pending.Set(Reply());
    pending.Set(std::move(status));
  });
  return pending.Wait().status();
}

absl::Status Cluster::Impl::Close() {
  if (inherited()) return InheritedError();
  if (callbacks_.IsThisThread()) {
    return Guarded([] {
      return absl::FailedPreconditionError(
          "a callback cannot close the cluster, because Close waits for it");
    });
  }
  opened_.Close();
  MutexLock lock(closing_);
  queue_.Close(/*limit=*/absl::Seconds(3));
  absl::Status status = Guarded([this] { return member_->Close(); });
  callbacks_.Close();
  return status;
}

void Cluster::Impl::CloseAndLog() {
  const bool was_open = opened_.open();
  const absl::Status status = Close();
  if (!was_open || status.ok()) return;
  Quietly([&] {
    log_->Log(LogLevel::kError,
              absl::StrCat("closing the server failed: ", status.ToString()));
  });
}

Cluster::Cluster(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Cluster::~Cluster() {
  if (impl_->inherited()) {
    KeepForever(std::move(impl_));
  } else {
    impl_->CloseAndLog();  // Callbacks may use this object until it returns.
  }
}

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Open(
    const ClusterOptions& options, const std::string& path) {
  return Guarded([&]() -> absl::StatusOr<std::unique_ptr<Cluster>> {
    LISSOM_ASSIGN_OR_RETURN(MemberOptions wanted,
                            MemberOptionsOf(options, path));
    std::shared_ptr<Logger> log = wanted.log;
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Member> member,
                            Member::Open(std::move(wanted)));
    std::shared_ptr<Clock> clock = member->clock();
    return std::unique_ptr<Cluster>(new Cluster(std::make_unique<Impl>(
        std::move(member), std::move(clock), std::move(log))));
  });
}

absl::Status Cluster::Close() { return impl_->Close(); }

absl::Status Cluster::WaitUntilReady(absl::Duration timeout) {
  return impl_->Run([&] { return impl_->member().AwaitReady(timeout); });
}

std::vector<std::string> Cluster::MissingServers() const {
  std::vector<std::string> missing;
  if (impl_->inherited()) return missing;
  Quietly([&] {
    const Member& member = impl_->member();
    const std::vector<cluster::ServerNumber> numbers = member.MissingLinks();
    // Read the servers after the numbers, so that the list contains them all.
    const std::vector<Server> servers = member.servers();
    for (const cluster::ServerNumber number : numbers) {
      missing.push_back(servers[number - 1].address);
    }
  });
  return missing;
}

std::string Cluster::DescribeJson() const {
  return impl_
      ->Run([&]() -> absl::StatusOr<std::string> {
        return ToJson(StatusOf(impl_->member()));
      })
      .value_or("{}");
}

std::string Cluster::DescribeHtml() const {
  return impl_
      ->Run([&]() -> absl::StatusOr<std::string> {
        return StatusPage(StatusOf(impl_->member()), impl_->clock().Now());
      })
      .value_or("");
}

std::string Cluster::DescribeMetrics() const {
  return impl_
      ->Run([&]() -> absl::StatusOr<std::string> {
        PrometheusText text;
        WriteMemberMetrics(impl_->member(), text);
        impl_->counts().Write(text);
        return text.text();
      })
      .value_or("");
}

absl::Status Cluster::WaitUntilSettled(absl::Duration timeout) {
  return impl_->Run([&] { return impl_->member().AwaitSettled(timeout); });
}

absl::Status Cluster::Backup(const std::string& name, absl::Duration timeout) {
  return impl_->Run([&] {
    return AwaitBackup(impl_->member(), {.name = name, .timeout = timeout})
        .status();
  });
}

absl::StatusOr<std::vector<int>> Cluster::BackupMajority(
    const std::string& name, absl::Duration timeout) {
  return impl_->Run([&]() -> absl::StatusOr<std::vector<int>> {
    LISSOM_ASSIGN_OR_RETURN(
        const std::vector<cluster::ServerNumber> missing,
        AwaitBackup(impl_->member(),
                    {.name = name, .timeout = timeout, .majority = true}));
    return std::vector<int>(missing.begin(), missing.end());
  });
}

absl::StatusOr<std::string> Cluster::Restore(const ClusterOptions& options,
                                             const std::string& path,
                                             const RestoreOptions& restore) {
  return Guarded([&]() -> absl::StatusOr<std::string> {
    LISSOM_ASSIGN_OR_RETURN(MemberOptions member,
                            MemberOptionsOf(options, path));
    return RestoreMember(std::move(member), restore);
  });
}

absl::Status Cluster::ReloadCertificates() {
  return impl_->Run([&] { return impl_->member().ReloadCertificates(); });
}

absl::Status Cluster::Sweep(absl::Duration timeout) {
  return impl_->Run([&] { return impl_->Sweep(timeout); });
}

absl::Status Cluster::Leave(int server) {
  return impl_->Run(
      [&] { return impl_->Change(MapChange::Kind::kLeave, server); });
}

absl::Status Cluster::Replace(int server) {
  return impl_->Run(
      [&] { return impl_->Change(MapChange::Kind::kReplace, server); });
}

absl::Status Cluster::SetWeight(int server, double weight) {
  return impl_->Run([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const uint32_t hundredths, ToHundredths(weight));
    return impl_->Change(MapChange::Kind::kSetWeight, server, hundredths);
  });
}

}  // namespace lissom
