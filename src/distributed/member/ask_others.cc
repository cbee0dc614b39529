#include "src/distributed/member/ask_others.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/net/links/link_parts.h"
#include "src/distributed/net/links/outgoing_link.h"
#include "src/distributed/net/sockets/loop.h"
#include "src/distributed/net/sockets/refusal_log.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

// Asker starts handshakes with other servers, and derives the answer from the
// maps that come with their refusals.
class Asker final : public cluster::Receiver, public Logger {
 public:
  explicit Asker(const ReplaceQuestion& question) : question_(question) {}

  // Returns nullopt if no server has answered in time.
  std::optional<absl::Status> Await(absl::Duration timeout) {
    const std::shared_ptr<Clock> clock = Clock::System();
    const absl::Duration end = clock->Monotonic() + timeout;
    MutexLock lock(mu_);
    while (!answer_.has_value()) {
      const absl::Duration left = end - clock->Monotonic();
      if (left <= absl::ZeroDuration()) return std::nullopt;
      answered_.WaitFor(mu_, left);
    }
    return CopyForThread(*answer_);
  }

  // Asks to join with the directory that the cluster already knows. That
  // changes nothing: the server has joined already, or its directory is
  // refused.
  cluster::Hello OwnHello() override {
    cluster::Server self = question_.known.servers[question_.server - 1];
    self.number = 0;
    cluster::Hello hello = {.directory = self.directory,
                            .map = cluster::EncodeMap(question_.known)};
    hello.joins = std::move(self);
    return hello;
  }
  void TakeRefusal(cluster::ServerNumber /*server*/, const absl::Status& why,
                   const std::string& map) override {
    const absl::StatusOr<cluster::Map> newest = cluster::DecodeMap(map);
    if (question_.only_cluster) {
      // A server without a map is joining, perhaps this cluster.
      const bool is_other =
          !map.empty() &&
          (!newest.ok() || newest->cluster != question_.known.cluster);
      return Answer(is_other ? OtherClusterError() : absl::OkStatus());
    }
    if (!newest.ok() || newest->cluster == 0) return;  // Not in a cluster.
    absl::Status answer = Judge(*newest);
    // The other server also knows which servers are down, so its refusal
    // counts. But a server that is gone is no longer needed.
    if (answer.ok() && newest->Find(question_.server) != nullptr &&
        absl::IsFailedPrecondition(why)) {
      answer = CopyForThread(why);
    }
    Answer(std::move(answer));
  }

  // The asker has no server number, so it accepts no links.
  absl::StatusOr<uint64_t> Handshake(const cluster::Hello& /*peer*/) override {
    return absl::UnavailableError("this server only asks");
  }
  void Receive(cluster::ServerNumber, uint64_t,
               std::vector<cluster::Message>) override {}
  void LoseLink(cluster::ServerNumber) override {}
  void GainLink(cluster::ServerNumber) override {}

  // Drops the log lines of the links: the caller needs only the answer.
  void Log(LogLevel, std::string_view) override {}

 private:
  static absl::Status OtherClusterError() {
    return absl::FailedPreconditionError(
        "the server that it is to join belongs to another cluster");
  }
  void Answer(absl::Status answer) {
    MutexLock lock(mu_);
    if (!answer_.has_value()) answer_ = std::move(answer);
    answered_.SignalAll();
  }
  absl::Status Judge(const cluster::Map& newest) const {
    if (newest.cluster != question_.known.cluster) return OtherClusterError();
    return cluster::Apply(newest, {.kind = cluster::MapChange::Kind::kReplace,
                                   .server = question_.server,
                                   .only_whole = true})
        .status();
  }

  const ReplaceQuestion& question_;
  Mutex mu_;
  CondVar answered_;
  std::optional<absl::Status> answer_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

absl::Status AskOthers(const ReplaceQuestion& question,
                       absl::Duration timeout) {
  Asker asker(question);
  const std::shared_ptr<Clock> clock = Clock::System();
  const std::map<cluster::ServerNumber, links::LinkFault> no_faults;
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<net::TlsContext> tls,
                          net::TlsContext::Load(question.tls.directory));
  net::Loop loop(asker, "lissom-links");
  net::RefusalLog log(asker, *clock);
  const links::LinkParts parts = {
      .loop = loop,
      .clock = *clock,
      .log = log,
      .receiver = asker,
      .faults = no_faults,
      .limits = {},
      .tls = {.context = tls, .allow_plain = question.tls.allow_plain_links}};
  std::vector<std::shared_ptr<links::OutgoingLink>> links;
  for (const std::string& address : question.through) {
    links.push_back(std::make_shared<links::OutgoingLink>(
        parts, cluster::Server{.number = 0, .address = address}));
    loop.Post([link = links.back()] { link->Connect(); });
  }
  LISSOM_RETURN_IF_ERROR(loop.Start());
  std::optional<absl::Status> answer = asker.Await(timeout);
  loop.Stop();
  for (const auto& link : links) link->Abandon();
  if (answer.has_value()) return *std::move(answer);
  return absl::UnavailableError(
      absl::StrCat("no server of the cluster answers at ",
                   absl::StrJoin(question.through, ", "), " within ",
                   absl::FormatDuration(timeout)));
}

}  // namespace lissom
