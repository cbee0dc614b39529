#include "src/distributed/server/clients/client_port.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/clock.h"
#include "src/distributed/net/sockets/address.h"
#include "src/distributed/net/sockets/insist.h"
#include "src/distributed/net/sockets/port.h"
#include "src/distributed/net/sockets/refusal_log.h"
#include "src/distributed/server/clients/client_stream.h"
#include "src/distributed/server/clients/conversation.h"
#include "src/distributed/server/clients/finished_calls.h"
#include "src/distributed/server/clients/large_calls.h"
#include "src/distributed/server/clients/late_work.h"
#include "src/distributed/server/commands/commands.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom::server {
namespace {

constexpr net::KeepAlive kClientKeepAlive = {.idle_seconds = 300};
constexpr absl::Duration kDrainInterval = absl::Milliseconds(5);
constexpr absl::Duration kLargeCallsInterval = absl::Milliseconds(100);

constexpr size_t kReservedCalls = 1024;

constexpr std::string_view kTooManyClients =
    "-ERR max number of clients reached\r\n";

}  // namespace

// Once the thread runs, only it uses the members, except for `finished_` and
// `drained_`. The loop logs through it, because the log comes only with Start.
class ClientPort::Impl final : private Logger {
 public:
  Impl()
      : loop_(*this, "lissom-clients"),
        drain_timer_(loop_, [this] { CheckDrained(); }),
        large_calls_timer_(loop_, [] {}),
        scan_share_timer_(loop_, [this] { UpdateScanShare(); }),
        finished_(std::make_shared<FinishedCalls>(
            [this] { loop_.Post([this] { TakeFinishedCalls(); }); })) {}

  absl::Status Bind(const std::string& host, uint16_t port);
  absl::Status Start(ClientPortOptions options);
  void Drain(absl::Duration limit);
  void Stop();
  uint16_t port() const { return number_; }

 private:
  using Client = std::shared_ptr<ClientStream>;

  void Log(LogLevel level, std::string_view line) override {
    options_.log->Log(level, line);
  }

  void Accept(absl::StatusOr<std::unique_ptr<net::Socket>> socket);
  void Welcome(std::unique_ptr<net::Socket> socket);
  void Remove(uint64_t id, const std::string& host, const absl::Status& why);
  void CloseLargestStalled();
  void TakeFinishedCalls();
  void TakeLargeCall(cluster::TaggedResult& result);
  void AbandonLargeCalls(const absl::Status& why);
  bool EndTurn();
  void MakeCalls();
  void UpdateScanShare();
  void BeginDraining();
  void CheckDrained();

  uint16_t number_ = 0;
  bool serves_ = false;  // Only the owner uses it.
  ClientPortOptions options_;
  std::shared_ptr<LateWork> late_work_;
  std::unique_ptr<Commands> commands_;
  std::optional<Conversation::Deps> deps_;
  std::optional<LargeCalls> large_calls_;
  std::optional<net::RefusalLog> refusals_;
  net::Loop loop_;
  std::unique_ptr<net::Port> port_;
  bool accept_has_failed_ = false;
  std::unordered_map<uint64_t, Client> clients_;
  std::vector<Client> scheduled_;
  std::vector<Client> ending_turn_;
  bool has_made_room_ = false;  // In this turn.
  FinishedCalls::Groups results_;
  net::Timer drain_timer_;
  net::Timer large_calls_timer_;  // It only causes a turn.
  net::Timer scan_share_timer_;
  const std::shared_ptr<FinishedCalls> finished_;

  Mutex mu_;
  CondVar changed_;
  bool drained_ ABSL_GUARDED_BY(mu_) = false;
};

// --- Begin and end -----------------------------------------------------------

absl::Status ClientPort::Impl::Bind(const std::string& host, uint16_t port) {
  const std::string address = net::JoinAddress(host, port);
  const std::optional<net::Resolved> known = net::ResolveAtOnce(address);
  if (!known.has_value() || !known->ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", host, "\" is not an IP address"));
  }
  auto bound = net::Port::Bind(loop_, address);
  if (!bound.ok()) return absl::UnavailableError(bound.status().message());
  port_ = *std::move(bound);
  number_ = port_->number();
  return absl::OkStatus();
}

absl::Status ClientPort::Impl::Start(ClientPortOptions options) {
  const absl::Status listens = port_->Listen();
  if (!listens.ok()) return absl::UnavailableError(listens.message());
  options_ = std::move(options);
  options_.facts.port = number_;
  late_work_ = std::make_shared<LateWork>(*options_.keys);
  late_work_->Start(&options_.facts);
  commands_ = std::make_unique<Commands>(options_.facts);
  deps_.emplace(Conversation::Deps{.commands = *commands_,
                                   .keys = *options_.keys,
                                   .timeout = options_.timeout,
                                   .sink = finished_});
  large_calls_.emplace(*options_.keys, *options_.facts.clock);
  loop_.AfterEachTurn([this] { return EndTurn(); });
  refusals_.emplace(*options_.log, *options_.facts.clock);
  port_->Accept([this](auto socket) { Accept(std::move(socket)); });
  if (options_.facts.redirect) UpdateScanShare();
  LISSOM_RETURN_IF_ERROR(loop_.Start());
  serves_ = true;
  return absl::OkStatus();
}

void ClientPort::Impl::Drain(absl::Duration limit) {
  if (!serves_) return;
  const std::shared_ptr<Clock> clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + limit;
  net::Insist([this] { loop_.Post([this] { BeginDraining(); }); });
  MutexLock lock(mu_);
  while (!drained_ && clock->Monotonic() < end) {
    changed_.WaitFor(mu_, end - clock->Monotonic());
  }
}

void ClientPort::Impl::BeginDraining() {
  port_.reset();
  const auto all = clients_;  // A client may be removed at once.
  for (const auto& [id, client] : all) client->Drain();
  CheckDrained();
}

// Poll, because the system does not report that a peer has acknowledged bytes.
void ClientPort::Impl::CheckDrained() {
  if (!std::all_of(clients_.begin(), clients_.end(),
                   [](const auto& each) { return each.second->finished(); })) {
    return drain_timer_.Start(kDrainInterval);
  }
  MutexLock lock(mu_);
  drained_ = true;
  changed_.Signal();
}

void ClientPort::Impl::Stop() {
  serves_ = false;
  finished_->Close();
  loop_.Stop();
  if (late_work_ != nullptr) late_work_->Stop();
  port_.reset();
  for (const auto& [id, client] : clients_) client->Abandon();
  clients_.clear();
  scheduled_.clear();
}

// --- Clients -----------------------------------------------------------------

void ClientPort::Impl::Accept(
    absl::StatusOr<std::unique_ptr<net::Socket>> socket) {
  const bool had_failed = std::exchange(accept_has_failed_, !socket.ok());
  if (socket.ok()) {
    // If Welcome throws, only this client is disconnected.
    Quietly([&] { Welcome(*std::move(socket)); });
  } else if (!had_failed) {
    Log(LogLevel::kError,
        absl::StrCat("new clients have to wait: ", socket.status().message()));
  }
}

void ClientPort::Impl::Welcome(std::unique_ptr<net::Socket> socket) {
  if (clients_.size() >= options_.facts.max_clients) {
    socket->Send(kTooManyClients).IgnoreError();  // It is closed anyway.
    return;
  }
  const std::optional<net::SocketAddress> peer = socket->peer();
  if (!peer.has_value()) return;  // The client has already disconnected.
  Session& session =
      commands_->sessions().Open(peer->ToString(), socket->local().ToString(),
                                 options_.facts.clock->Monotonic());
  const net::StreamOptions stream = {.keep_alive = kClientKeepAlive,
                                     .tls = options_.tls.get(),
                                     .allow_plain = options_.allow_plain,
                                     .tls_timeout = options_.tls_timeout,
                                     .time_after_break = options_.timeout};
  ClientStream::Owner owner = {
      .schedule =
          [this](Client client) { scheduled_.push_back(std::move(client)); },
      .closed = [this, id = session.id, host = peer->host()](
                    const absl::Status& why) { Remove(id, host, why); },
      .make_room = [this] { CloseLargestStalled(); },
      .stall_timeout = options_.stall_timeout};
  const auto client = std::make_shared<ClientStream>(
      loop_, stream, std::make_unique<Conversation>(*deps_, session),
      std::move(owner));
  clients_[session.id] = client;
  client->Start(std::move(socket));
}

void ClientPort::Impl::Remove(uint64_t id, const std::string& host,
                              const absl::Status& why) {
  commands_->sessions().Close(id);
  clients_.erase(id);
  if (absl::IsAborted(why)) large_calls_->DropWaiting(id);
  if (!absl::IsUnauthenticated(why) && !absl::IsDeadlineExceeded(why) &&
      !absl::IsResourceExhausted(why)) {
    return;
  }
  refusals_->Tell(0, absl::StrCat("closed the connection of a client at ", host,
                                  ": ", why.message()));
}

// Its replies count until it is destroyed, at the end of the turn. So others
// that find the limit reached in the same turn close no further one.
void ClientPort::Impl::CloseLargestStalled() {
  if (std::exchange(has_made_room_, true)) return;
  const Client largest = std::max_element(clients_.begin(), clients_.end(),
                                          [](const auto& a, const auto& b) {
                                            return a.second->stalled_bytes() <
                                                   b.second->stalled_bytes();
                                          })
                             ->second;
  largest->Close(absl::ResourceExhaustedError(
      "it does not read its replies, and those of all clients exceed four "
      "times --client-buffer"));
}

// --- Turns -------------------------------------------------------------------

void ClientPort::Impl::TakeFinishedCalls() {
  results_.clear();
  finished_->MoveTo(&results_);
  uint64_t id = 0;
  Client client;
  for (std::vector<cluster::TaggedResult>& group : results_) {
    for (cluster::TaggedResult& result : group) {
      if (LargeCalls::IsOwn(result.tag)) {
        TakeLargeCall(result);
        continue;
      }
      if (result.tag.stream != id) {
        id = result.tag.stream;
        const auto found = clients_.find(id);
        client = found == clients_.end() ? nullptr : found->second;
      }
      if (client != nullptr) client->TakeResult(result);
    }
  }
  results_.clear();
}

void ClientPort::Impl::TakeLargeCall(cluster::TaggedResult& result) {
  const absl::Status status = Guarded([&] {
    for (cluster::TaggedResult& each : large_calls_->Take(std::move(result))) {
      const auto found = clients_.find(each.tag.stream);
      if (found != clients_.end()) Client(found->second)->TakeResult(each);
    }
    return absl::OkStatus();
  });
  if (!status.ok()) AbandonLargeCalls(status);
}

void ClientPort::Impl::AbandonLargeCalls(const absl::Status& why) {
  large_calls_->Abandon([&](uint64_t id) {
    const auto found = clients_.find(id);
    if (found == clients_.end()) return;
    Quietly([&] { Client(found->second)->Close(why); });
  });
}

// The calls come first, so that the workers are busy during the writes.
bool ClientPort::Impl::EndTurn() {
  has_made_room_ = false;
  ending_turn_.swap(scheduled_);
  for (const Client& client : ending_turn_)
    Quietly([&] { client->Continue(); });
  if (!deps_->calls.empty() || large_calls_->has_waiting()) {
    Quietly([this] { MakeCalls(); });
  }
  if (large_calls_->has_waiting() && !large_calls_timer_.waits()) {
    large_calls_timer_.Start(kLargeCallsInterval);
  }
  for (const Client& client : ending_turn_) Quietly([&] { client->Send(); });
  ending_turn_.clear();
  return !scheduled_.empty();
}

void ClientPort::Impl::MakeCalls() {
  const size_t count = deps_->calls.size();
  const absl::Status status = Guarded([this] {
    std::vector<cluster::TaggedCall> calls = std::exchange(deps_->calls, {});
    large_calls_->Admit(&calls);
    if (!calls.empty()) deps_->keys.CallAll(std::move(calls), deps_->sink);
    return absl::OkStatus();
  });
  if (status.ok()) return deps_->calls.reserve(std::min(count, kReservedCalls));
  // Some calls will never have a result.
  AbandonLargeCalls(status);
  for (const Client& client : ending_turn_) {
    Quietly([&] { client->Close(status); });
  }
}

void ClientPort::Impl::UpdateScanShare() {
  Quietly([this] { options_.facts.scan_share->Update(options_.facts); });
  scan_share_timer_.Start(ScanShare::kUpdateInterval);
}

// --- ClientPort --------------------------------------------------------------

absl::StatusOr<std::unique_ptr<ClientPort>> ClientPort::Bind(
    const std::string& address, uint16_t port) {
  auto impl = std::make_unique<Impl>();
  absl::Status status = Guarded([&] { return impl->Bind(address, port); });
  if (!status.ok()) return status;
  return std::unique_ptr<ClientPort>(new ClientPort(std::move(impl)));
}

absl::Status ClientPort::Serve(ClientPortOptions options) {
  return Guarded([&] { return impl_->Start(std::move(options)); });
}

ClientPort::ClientPort(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

ClientPort::~ClientPort() { Stop(); }

uint16_t ClientPort::port() const { return impl_->port(); }

void ClientPort::Drain(absl::Duration limit) { impl_->Drain(limit); }

void ClientPort::Stop() { impl_->Stop(); }

}  // namespace lissom::server
