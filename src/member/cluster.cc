// Cluster is a facade over Member: calls block until they are answered, no
// exception escapes, and calls from a forked child are refused.
#include "lissom/cluster.h"

#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/clock.h"
#include "lissom/file_system.h"
#include "src/cluster/calls/command.h"
#include "src/cluster/calls/eventual_command.h"
#include "src/cluster/map/change.h"
#include "src/member/call_counts.h"
#include "src/member/cluster_status.h"
#include "src/member/directory_log.h"
#include "src/member/member.h"
#include "src/member/member_metrics.h"
#include "src/member/restore_member.h"
#include "src/member/status_page.h"
#include "src/member/weight.h"
#include "util/error.h"
#include "util/fork.h"
#include "util/guarded.h"
#include "util/mutex.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

using cluster::Command;
using cluster::Level;
using cluster::MapChange;
using cluster::Reply;
using cluster::Server;

static_assert(CallOptions::kQuorum == Level::kQuorum);
static_assert(CallOptions::kAll == Level::kAll);
static_assert(CallOptions::kLocalQuorum == Level::kLocalQuorum);
static_assert(CallOptions::kEachQuorum == Level::kEachQuorum);

// PendingReply waits for the answer to a call, which another thread delivers.
class PendingReply {
 public:
  void Set(absl::StatusOr<Reply> reply) {
    // The caller is waiting, so set the reply even if copying it fails.
    Quietly([&] {
      if (!reply.ok()) reply = CopyForThread(reply.status());
    });
    MutexLock lock(mu_);
    reply_ = std::move(reply);
    changed_.Signal();
  }
  absl::StatusOr<Reply> Wait() {
    MutexLock lock(mu_);
    while (!reply_.has_value()) changed_.Wait(mu_);
    return *std::move(reply_);
  }

 private:
  Mutex mu_;
  CondVar changed_;
  std::optional<absl::StatusOr<Reply>> reply_ ABSL_GUARDED_BY(mu_);
};

Command CommandOf(Command::Kind kind, std::string_view key,
                  std::string_view value = {}) {
  return {.kind = kind, .key = std::string(key), .value = std::string(value)};
}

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
  member.keep_level = options.keep_level;
  member.tls = options.tls;
  Options& db = member.db;
  if (db.clock != nullptr) member.clock = db.clock;
  if (db.file_system == nullptr) db.file_system = FileSystem::Posix();
  if (member.log == nullptr) {
    member.log =
        std::make_shared<DirectoryLog>(path, db.file_system, member.clock);
    db.info_log = member.log;
  }
  return member;
}

}  // namespace

class Cluster::Impl {
 public:
  Impl(std::unique_ptr<Member> member, std::shared_ptr<Clock> clock)
      : clock_(std::move(clock)), member_(std::move(member)) {}

  bool inherited() const { return opened_.inherited(); }
  Member& member() { return *member_; }
  Clock& clock() { return *clock_; }
  const CallCounts& counts() const { return counts_; }

  // Returns the result of `body`, or an error if the cluster is not open or
  // `body` throws.
  template <typename Body>
  auto Run(Body body) -> decltype(body()) {
    if (opened_.open()) return Guarded(body);
    if (inherited()) return InheritedError();
    return ClosedError();
  }

  // The same for a call on a key, which it counts.
  template <typename Body>
  auto Run(CallCounts::Call call, Body body) -> decltype(body()) {
    auto result = Run(std::move(body));
    if constexpr (std::is_same_v<decltype(result), absl::Status>) {
      counts_.Note(call, result);
    } else {
      counts_.Note(call, result.status());
    }
    return result;
  }

  absl::StatusOr<Reply> CallStrong(Command command,
                                   const CallOptions& options) {
    if (options.r != CallOptions::kQuorum ||
        options.w != CallOptions::kQuorum) {
      return absl::InvalidArgumentError(
          "Get, Put, Delete and PutIf always need a quorum: r and w are only "
          "for the eventual database");
    }
    return Call(std::move(command), options.timeout);
  }

  absl::StatusOr<Reply> CallEventual(Command command,
                                     const CallOptions& options) {
    command.database = cluster::Database::kEventual;
    command.level = {
        .read = options.r, .write = options.w, .strict = options.strict};
    command.time_ms = static_cast<uint64_t>(absl::ToUnixMillis(clock_->Now()));
    LISSOM_RETURN_IF_ERROR(cluster::CheckEventual(
        command, static_cast<size_t>(member_->copies())));
    return Call(std::move(command), options.timeout);
  }

  // Implements PutVersion and DeleteVersions. Returns the new context.
  absl::StatusOr<std::string> Replace(Command command,
                                      std::optional<std::string_view> context,
                                      const CallOptions& options) {
    if (context.has_value()) command.context.emplace(*context);
    LISSOM_ASSIGN_OR_RETURN(Reply reply,
                            CallEventual(std::move(command), options));
    return std::move(reply.context);
  }

  absl::Status Change(MapChange::Kind kind, int server,
                      uint32_t weight = Server::kUsualWeight) {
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

  absl::Status Sweep(absl::Duration timeout) {
    const absl::Duration end = clock_->Monotonic() + timeout;
    LISSOM_RETURN_IF_ERROR(member_->AwaitReady(timeout));
    PendingReply pending;
    member_->Sweep(end - clock_->Monotonic(), [&pending](absl::Status status) {
      if (status.ok()) return pending.Set(Reply());
      pending.Set(std::move(status));
    });
    return pending.Wait().status();
  }

  absl::Status Close() {
    if (inherited()) return InheritedError();
    opened_.Close();
    MutexLock lock(closing_);
    return Guarded([this] { return member_->Close(); });
  }

 private:
  absl::StatusOr<Reply> Call(Command command, absl::Duration timeout) {
    LISSOM_RETURN_IF_ERROR(cluster::CheckSize(command));
    const absl::Duration end = clock_->Monotonic() + timeout;
    LISSOM_RETURN_IF_ERROR(member_->AwaitReady(timeout));
    PendingReply pending;
    member_->Call(std::move(command), end - clock_->Monotonic(),
                  [&pending](absl::StatusOr<Reply> reply) {
                    pending.Set(std::move(reply));
                  });
    return pending.Wait();
  }

  OpenMark opened_;
  CallCounts counts_;
  const std::shared_ptr<Clock> clock_;
  const std::unique_ptr<Member> member_;
  Mutex closing_;  // Held by Close, so that a second one waits for the first.
};

Cluster::Cluster(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Cluster::~Cluster() {
  if (impl_->inherited()) KeepForever(std::move(impl_));
}

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Open(
    const ClusterOptions& options, const std::string& path) {
  return Guarded([&]() -> absl::StatusOr<std::unique_ptr<Cluster>> {
    LISSOM_ASSIGN_OR_RETURN(MemberOptions wanted,
                            MemberOptionsOf(options, path));
    std::shared_ptr<Clock> clock = wanted.clock;
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Member> member,
                            Member::Open(std::move(wanted)));
    return std::unique_ptr<Cluster>(new Cluster(
        std::make_unique<Impl>(std::move(member), std::move(clock))));
  });
}

absl::Status Cluster::Close() { return impl_->Close(); }

absl::StatusOr<std::string> Cluster::Get(std::string_view key,
                                         const CallOptions& options) {
  return impl_->Run(
      CallCounts::Call::kGet, [&]() -> absl::StatusOr<std::string> {
        LISSOM_ASSIGN_OR_RETURN(
            Reply reply,
            impl_->CallStrong(CommandOf(Command::Kind::kGet, key), options));
        if (!reply.value.has_value()) return absl::NotFoundError("");
        return *std::move(reply.value);
      });
}

absl::Status Cluster::Put(std::string_view key, std::string_view value,
                          const CallOptions& options) {
  return impl_->Run(CallCounts::Call::kPut, [&] {
    return impl_
        ->CallStrong(CommandOf(Command::Kind::kSet, key, value), options)
        .status();
  });
}

absl::Status Cluster::Delete(std::string_view key, const CallOptions& options) {
  return impl_->Run(CallCounts::Call::kDelete, [&] {
    return impl_->CallStrong(CommandOf(Command::Kind::kDelete, key), options)
        .status();
  });
}

absl::StatusOr<bool> Cluster::PutIf(std::string_view key,
                                    std::optional<std::string_view> expected,
                                    std::string_view value,
                                    const CallOptions& options) {
  return impl_->Run(CallCounts::Call::kPutIf, [&]() -> absl::StatusOr<bool> {
    Command command = CommandOf(Command::Kind::kSet, key, value);
    command.condition = Command::Condition::kIfAbsent;
    if (expected.has_value()) {
      command.condition = Command::Condition::kIfEqual;
      command.expected = *expected;
    }
    LISSOM_ASSIGN_OR_RETURN(const Reply reply,
                            impl_->CallStrong(std::move(command), options));
    return reply.number == 1;
  });
}

absl::StatusOr<Versions> Cluster::GetVersions(std::string_view key,
                                              const CallOptions& options) {
  return impl_->Run(
      CallCounts::Call::kGetVersions, [&]() -> absl::StatusOr<Versions> {
        Command command = CommandOf(Command::Kind::kGet, key);
        command.all_versions = true;
        LISSOM_ASSIGN_OR_RETURN(
            Reply reply, impl_->CallEventual(std::move(command), options));
        return Versions{.values = std::move(reply.values),
                        .context = std::move(reply.context)};
      });
}

absl::StatusOr<std::string> Cluster::PutVersion(
    std::string_view key, std::string_view value,
    std::optional<std::string_view> context, const CallOptions& options) {
  return impl_->Run(CallCounts::Call::kPutVersion, [&] {
    return impl_->Replace(CommandOf(Command::Kind::kSet, key, value), context,
                          options);
  });
}

absl::StatusOr<std::string> Cluster::DeleteVersions(
    std::string_view key, std::optional<std::string_view> context,
    const CallOptions& options) {
  return impl_->Run(CallCounts::Call::kDeleteVersions, [&] {
    return impl_->Replace(CommandOf(Command::Kind::kDelete, key), context,
                          options);
  });
}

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
  return impl_->Run([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(impl_->member().AwaitReady(CallOptions().timeout));
    PendingReply pending;
    impl_->member().Backup(name, timeout, [&pending](absl::Status status) {
      if (status.ok()) return pending.Set(Reply());
      pending.Set(std::move(status));
    });
    return pending.Wait().status();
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
