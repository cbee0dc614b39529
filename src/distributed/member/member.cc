#include "src/distributed/member/member.h"

#include <algorithm>
#include <future>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "lissom/file_system.h"
#include "lissom/status.h"
#include "src/distributed/cluster/backup/backup_part.h"
#include "src/distributed/cluster/controller/relocation.h"
#include "src/distributed/cluster/store/database_options.h"
#include "src/distributed/cluster/store/outside_change.h"
#include "src/distributed/member/alarm_log.h"
#include "src/distributed/member/alarms.h"
#include "src/distributed/member/certificate_alarms.h"
#include "src/distributed/member/changed_directory.h"
#include "src/distributed/member/disk_use.h"
#include "src/distributed/member/hand_over.h"
#include "src/distributed/member/member_place.h"
#include "src/distributed/member/own_records.h"
#include "src/distributed/member/rejoin.h"
#include "src/distributed/member/single_server_directory.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/distributed/types/request.h"
#include "util/error.h"
#include "util/os/posix_file_system.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Checks that the options describe a possible cluster before it creates a new
// database, so that a refused start leaves no files behind.
absl::StatusOr<std::unique_ptr<DB>> OpenDatabase(const MemberOptions& options,
                                                 bool rejoins) {
  Options db = cluster::WithClusterDefaults(options.db);
  db.create_if_missing = false;
  if (db.clock == nullptr) db.clock = options.clock;
  // Members of one process must go on when the disks of others hang.
  if (db.executor == nullptr) {
    db.executor =
        Executor::NewThreadPool(std::max(db.max_background_jobs, 2) - 1);
  }
  absl::StatusOr<std::unique_ptr<DB>> opened = DB::Open(db, options.directory);
  const std::optional<ErrorDetail> detail = DetailOf(opened.status());
  if (!detail.has_value() || detail->kind != ErrorKind::kNoDatabase) {
    return opened;
  }
  if (!rejoins) LISSOM_RETURN_IF_ERROR(FindPlace(options, nullptr).status());
  db.create_if_missing = true;
  return DB::Open(db, options.directory);
}

std::string DownText(cluster::ServerNumber server) {
  return absl::StrCat("server ", server,
                      " is down: start it, or use LISSOM REPLACE ", server);
}

// A server with peers may move, but not to a port that changes with each start.
absl::Status CheckIsAlone(DB& db, const std::string& address) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<const cluster::Map> map,
                          ReadMap(db));
  if (map == nullptr || map->cluster == 0 || map->CountServers() == 1) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this directory belongs to a cluster of several servers, which could not "
      "find this server on an arbitrary free port, such as ",
      address, ": name a port other than 0"));
}

// Only the errors of the database have a detail. Ours name their own remedies.
absl::Status WithWayOn(const absl::Status& error) {
  if (!absl::IsDataLoss(error) || !DetailOf(error).has_value()) return error;
  return Reworded(
      error,
      absl::StrCat(
          error.message(),
          ". The directory is corrupt. If other servers have its keys, run "
          "`lissom repair` on it, and start with --rejoin. Otherwise restore a "
          "backup, or save the rest with --restore --accept-loss"));
}

bool RemovesServer(const cluster::MapChange& change) {
  return change.kind == cluster::MapChange::Kind::kLeave ||
         change.kind == cluster::MapChange::Kind::kReplace;
}

absl::Status ConfirmMap(cluster::Node& node) {
  constexpr absl::Duration kTimeout = absl::Seconds(2);
  const auto answer = std::make_shared<std::promise<absl::Status>>();
  std::future<absl::Status> result = answer->get_future();
  node.Change(
      {.kind = cluster::MapChange::Kind::kConfirm}, kTimeout,
      [answer](absl::Status status) { answer->set_value(std::move(status)); });
  return result.get();
}

}  // namespace

Member::Member(MemberOptions options)
    : options_(std::move(options)),
      transport_({.log = options_.log,
                  .clock = options_.clock,
                  .resolver = options_.resolver,
                  .why_closed = options_.why_alone}) {}

Member::~Member() {
  if (closed_) return;
  const absl::Status status = Close();
  if (status.ok()) return;
  options_.log->Log(
      LogLevel::kError,
      absl::StrCat("closing the server failed: ", status.ToString()));
}

absl::StatusOr<std::unique_ptr<Member>> Member::Open(MemberOptions options) {
  const bool has_expiry = options.db.expire_after != absl::ZeroDuration() &&
                          options.db.expire_after != absl::InfiniteDuration();
  const bool has_filter = options.db.compaction_filter_factory != nullptr;
  LISSOM_ASSIGN_OR_RETURN(MemberOptions checked,
                          CheckOptions(std::move(options)));
  std::unique_ptr<Member> member(new Member(std::move(checked)));
  LISSOM_RETURN_IF_ERROR(WithWayOn(member->OpenAll()));
  if (has_expiry || has_filter) {
    member->options_.log->Log(LogLevel::kWarning,
                              "a server ignores expire_after and compaction "
                              "filters: give each key its own time to live");
  }
  return member;
}

// Listen first, so that no database is created if the address is in use.
absl::Status Member::OpenAll() {
  LISSOM_ASSIGN_OR_RETURN(tls_, net::TlsContext::Load(options_.tls.directory));
  std::shared_ptr<FileSystem>& files = options_.db.file_system;
  files = FileSystemFor(options_.db);
  LISSOM_RETURN_IF_ERROR(cluster::CheckIsNoPart(*files, options_.directory));
  if (options_.backup_directory.empty()) {
    options_.backup_directory = DefaultBackupDirectory(options_.directory);
  }
  LISSOM_RETURN_IF_ERROR(transport_.Listen(options_.address));
  LISSOM_ASSIGN_OR_RETURN(NumericAddress own,
                          NumericAddress::ParseToListen(options_.address));
  const bool has_any_port = own.port == 0 && options_.advertise.empty();
  own.port = transport_.port();
  options_.address = own.ToString();

  std::optional<Rejoin> rejoin;
  if (options_.rejoin != 0) {
    LISSOM_ASSIGN_OR_RETURN(rejoin, PutDirectoryAside(options_));
  }
  if (rejoin.has_value()) options_.directory = rejoin->directory;
  LISSOM_ASSIGN_OR_RETURN(db_, OpenDatabase(options_, rejoin.has_value()));
  std::optional<cluster::JoinOptions> join;
  if (rejoin.has_value()) {  // The log may be in the new directory.
    options_.log->Log(LogLevel::kInfo,
                      absl::StrCat("the directory of server ", options_.rejoin,
                                   " is now ", rejoin->old_directory,
                                   "; this server joins as a new one"));
    join = std::move(rejoin->join);
  }
  LISSOM_RETURN_IF_ERROR(CheckIsUnchanged(*db_, *files, options_.directory));
  RemoveExpiryOfRecords(*db_, *options_.log);
  if (has_any_port)
    LISSOM_RETURN_IF_ERROR(CheckIsAlone(*db_, options_.address));
  LISSOM_RETURN_IF_ERROR(OpenNode(std::move(join)));
  // A server must start with a full disk, too. The next start tries again.
  cluster::StoreDatabaseId(*db_).IgnoreError();
  LISSOM_RETURN_IF_ERROR(node_->Start(transport_));
  hand_over_ = std::make_unique<HandOver>(
      HandOver::Parts{.options = options_,
                      .map = [this] { return map(); },
                      .submit = std::bind_front(&Member::Submit, this),
                      .ready = [this] { return ready(); }});
  hand_over_->Start();
  alarm_log_ = std::make_unique<AlarmLog>([this] { return AlarmsOf(*this); },
                                          *options_.clock, *options_.log);
  alarm_log_->Start();
  return transport_.Start(
      *watch_,
      {.context = tls_, .allow_plain = options_.tls.allow_plain_links});
}

absl::Status Member::OpenNode(std::optional<cluster::JoinOptions> rejoins) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<const cluster::Map> stored,
                          ReadMap(*db_));
  if (stored != nullptr) {
    if (!options_.why_alone.empty() && stored->CountServers() > 1) {
      return absl::FailedPreconditionError(absl::StrCat(
          "this directory belongs to a cluster of several servers, but ",
          options_.why_alone));
    }
    LISSOM_RETURN_IF_ERROR(CheckSingleServerDirectory(options_, *stored));
  }
  MemberPlace place = {.join = std::move(rejoins)};
  if (!place.join.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(place, FindPlace(options_, stored.get()));
  }
  if (options_.spare && place.join.has_value()) place.join->server.weight = 0;
  cluster::NodeOptions node = {
      .address = options_.advertised(),
      .map = std::move(place.map),
      .join = std::move(place.join),
      .workers = options_.workers,
      .sync_every_write = options_.sync_every_write,
      .on_failure = options_.on_failure,
      .clock = options_.clock,
      .log = options_.log,
      .spare_weight = options_.spare ? options_.weight : 0,
      .scaling = options_.scaling,
      .measure_disk =
          [this] { return MeasureDisk(*db_, options_.db, options_.directory); },
      .backup_directory = options_.backup_directory,
      .file_system = options_.db.file_system};
  node.contacts = options_.servers;
  if (!options_.join.empty()) {
    node.contacts.push_back(options_.join);
    if (!node.join.has_value()) {  // See SingleServerStart.
      node.join = cluster::JoinOptions{.through = {options_.join}};
    }
  }
  node.run_request = commands::RunRequest;
  node.eventual_db = options_.eventual_db;
  node.rack = options_.rack;
  node.data_center = options_.data_center;
  node.sweep_interval = options_.sweep_interval;
  LISSOM_ASSIGN_OR_RETURN(node_, cluster::Node::Open(std::move(node), *db_));
  watch_.emplace(*node_, *options_.clock);
  return absl::OkStatus();
}

absl::StatusOr<cluster::KeyCounts> Member::EstimateKeys() const {
  const std::shared_ptr<const cluster::Map> now = map();
  if (now == nullptr) return cluster::KeyCounts();
  return cluster::EstimateKeys(
      *db_, *now, self(),
      static_cast<uint64_t>(absl::ToUnixMillis(options_.clock->Now())));
}

// A server whose option contradicts the map stops, so the option is safe to
// use.
std::optional<int> Member::eventual_db() const {
  if (options_.eventual_db.has_value()) return options_.eventual_db;
  const std::shared_ptr<const cluster::Map> now = map();
  if (now == nullptr || now->cluster == 0) return std::nullopt;
  return now->level >= cluster::kSixthLevel ? now->eventual_db
                                            : cluster::kOldEventualDb;
}

size_t Member::CountServers() const {
  const std::shared_ptr<const cluster::Map> now = map();
  return now == nullptr ? 0 : now->CountServers();
}

void Member::Change(cluster::MapChange change, absl::Duration timeout,
                    std::function<void(absl::Status)> done) {
  // A server that only a newer map has would escape the checks below.
  if (const std::shared_ptr<const cluster::Map> now = map();
      now != nullptr && RemovesServer(change) &&
      change.server > now->servers.size()) {
    change.only_after = now->version;
  }
  absl::Status refusal = CheckChange(change);
  if (!refusal.ok()) return done(std::move(refusal));
  node_->Change(std::move(change), timeout, std::move(done));
}

absl::Status Member::CheckChange(const cluster::MapChange& change) const {
  using Kind = cluster::MapChange::Kind;
  const std::shared_ptr<const cluster::Map> now = map();
  if (!RemovesServer(change) || now == nullptr ||
      now->Find(change.server) == nullptr) {
    return absl::OkStatus();
  }
  if (CountServers() == 1) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", change.server,
                     " is the only one of the cluster, and cannot be removed: "
                     "let another server join first"));
  }
  // A server that is down cannot transfer its data to the others.
  if (change.kind == Kind::kLeave &&
      cluster::Contains(DownServers(), change.server)) {
    return absl::FailedPreconditionError(DownText(change.server));
  }
  const std::vector<cluster::ServerReport> reports = Reports();
  if (change.kind == Kind::kLeave && change.server <= reports.size() &&
      reports[change.server - 1].refuses_writes) {
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", change.server, " cannot leave while its database rejects ",
        "writes: remove the cause, or use LISSOM REPLACE ", change.server));
  }
  return absl::OkStatus();
}

// The links are read before the reports. A link opens after its handshake,
// which makes the earlier reports of that server unknown.
std::string Member::DescribeAbsent() const {
  ClusterStatus status = {.self = self(),
                          .down = DownServers(),
                          .not_connected = MissingLinks(),
                          .reports = Reports()};
  status.sick = SickServers();
  status.map = map();
  status.certificate_alarms = CertificateAlarms();
  std::string text = DescribeUnhealthy(status);
  const cluster::Location location = {.address = options_.advertised(),
                                      .rack = options_.rack,
                                      .data_center = options_.data_center};
  if (cluster::FindRelocation(*status.map, self(), location).has_value()) {
    absl::StrAppend(&text, text.empty() ? "" : "; ",
                    "the new location of server ", self(),
                    " is not in the map yet");
  }
  if (const std::string left = hand_over_->Describe(); !left.empty()) {
    absl::StrAppend(&text, text.empty() ? "" : "; ", left);
  }
  return text;
}

SettlingParts Member::LocalSettling() {
  return {.clock = *options_.clock,
          .map = [this] { return map(); },
          .is_ready = [this] { return ready(); },
          .await_moves =
              [this](absl::Duration time) { return node_->AwaitSettled(time); },
          .describe_absent = [this] { return DescribeAbsent(); }};
}

absl::Status Member::AwaitSettled(absl::Duration timeout) {
  SettlingParts parts = LocalSettling();
  parts.confirm_map = [this] { return ConfirmMap(*node_); };
  return AwaitSettling(parts, timeout);
}

absl::Status Member::CheckSettled() {
  return AwaitSettling(LocalSettling(), absl::ZeroDuration());
}

absl::Status Member::ReloadCertificates() {
  if (tls_ == nullptr) {
    return absl::FailedPreconditionError("this server has no TLS");
  }
  LISSOM_ASSIGN_OR_RETURN(const bool distrusts, tls_->Reload());
  // Open links may rely on the authority that was removed.
  if (distrusts) transport_.Reconnect();
  return absl::OkStatus();
}

std::vector<Alarm> Member::CertificateAlarms() const {
  if (tls_ == nullptr) return {};
  return FindCertificateAlarms(*tls_, options_.clock->Now());
}

absl::Status Member::Close() {
  constexpr absl::Duration kTimeToFinish = absl::Seconds(3);
  closed_ = true;
  alarm_log_.reset();
  if (node_ != nullptr) node_->Retire(kTimeToFinish);
  transport_.Stop();
  if (node_ != nullptr) node_->Stop();
  if (hand_over_ != nullptr) hand_over_->Stop();
  return db_ == nullptr ? absl::OkStatus() : db_->Close();
}

}  // namespace lissom
