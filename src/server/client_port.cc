#include "src/server/client_port.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "asio.hpp"
#include "src/server/commands.h"
#include "src/server/conversation.h"
#include "src/server/finished_calls.h"
#include "util/background_thread.h"
#include "util/guarded.h"

namespace lissom::server {
namespace {

using Tcp = asio::ip::tcp;

// The max number of connections that the kernel queues until they are accepted.
constexpr int kBacklog = 511;
constexpr size_t kReadBytes = size_t{64} << 10;
constexpr auto kAcceptRetry = std::chrono::milliseconds(100);
// After its last answer, a client has this long to close its side.
constexpr auto kFarewell = std::chrono::seconds(1);

// After this much idle time the kernel sends TCP keepalive probes.
constexpr int kSilentSeconds = 300;

constexpr std::string_view kTooManyClients =
    "-ERR max number of clients reached\r\n";

std::string TextOf(const Tcp::endpoint& endpoint) {
  const std::string address = endpoint.address().to_string();
  return endpoint.address().is_v6()
             ? absl::StrCat("[", address, "]:", endpoint.port())
             : absl::StrCat(address, ":", endpoint.port());
}

absl::Status CannotListenError(const Tcp::endpoint& endpoint,
                               const std::error_code& why) {
  return absl::UnavailableError(
      absl::StrCat("cannot listen on ", TextOf(endpoint), ": ", why.message()));
}

// Releases the string's memory, so that an idle client uses little. `*text =
// {}` would keep the capacity.
void Free(std::string* text) { std::string().swap(*text); }

// A connection.
struct Client {
  Client(Tcp::socket socket_of_client, Commands& commands, Session& session,
         Conversation::BeginCall begin_call, Conversation::BeginLate begin_late)
      : socket(std::move(socket_of_client)),
        id(session.id),
        conversation(commands, session, std::move(begin_call),
                     std::move(begin_late)) {}

  Tcp::socket socket;
  const uint64_t id;
  Conversation conversation;
  // Bytes that the conversation has not taken yet, from `unread_start` on.
  std::string unread;
  size_t unread_start = 0;
  std::string sending;
  bool is_waiting = false;  // For bytes.
  bool is_sending = false;
  bool has_ended = false;   // It sends nothing more.
  bool is_leaving = false;  // All answers are sent. Further input is dropped.
  bool is_closed = false;
  bool has_results = false;  // Used by TakeFinishedCalls.
};
using ClientPointer = std::shared_ptr<Client>;

}  // namespace

// Once the thread runs, only it uses the members, except for `finished_`.
class ClientPort::Impl {
 public:
  Impl()
      : acceptor_(io_),
        accept_timer_(io_),
        finished_(std::make_shared<FinishedCalls>(
            [this] { asio::post(io_, [this] { TakeFinishedCalls(); }); })) {}

  absl::Status Bind(const std::string& address, uint16_t port);
  absl::Status Start(ClientPortOptions options);
  void Stop();
  uint16_t port() const { return port_; }

 private:
  void Run();

  void Accept();
  void AcceptLater(const std::error_code& error);
  void Welcome(Tcp::socket socket);

  // Runs `step`, which works for `client`. If it throws, the client is
  // disconnected.
  template <typename Step>
  void Serve(const ClientPointer& client, const Step& step);

  void WaitForBytes(const ClientPointer& client);
  void Receive(const ClientPointer& client);
  void TakeFinishedCalls();
  // Does what is possible now: runs commands, sends answers, waits for more.
  void Advance(const ClientPointer& client, std::string_view arrived);
  void ReadCommands(Client* client, std::string_view arrived);
  void Send(const ClientPointer& client);
  void SayFarewell(const ClientPointer& client);
  void Close(Client* client);

  uint16_t port_ = 0;
  ClientPortOptions options_;
  std::unique_ptr<Commands> commands_;
  asio::io_context io_{1};
  Tcp::acceptor acceptor_;
  asio::steady_timer accept_timer_;
  bool accept_has_failed_ = false;
  std::unordered_map<uint64_t, ClientPointer> clients_;
  std::array<char, kReadBytes> buffer_;
  const std::shared_ptr<FinishedCalls> finished_;
  std::thread thread_;
};

// --- Begin and end -----------------------------------------------------------

absl::Status ClientPort::Impl::Start(ClientPortOptions options) {
  std::error_code error;
  acceptor_.listen(kBacklog, error);
  if (error) return CannotListenError(acceptor_.local_endpoint(), error);
  options_ = std::move(options);
  options_.facts.port = port_;
  commands_ = std::make_unique<Commands>(options_.facts);
  Accept();
  thread_ = StartBackgroundThread("lissom-clients", [this] { Run(); });
  return absl::OkStatus();
}

absl::Status ClientPort::Impl::Bind(const std::string& text, uint16_t port) {
  std::error_code error;
  const asio::ip::address address = asio::ip::make_address(text, error);
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", text, "\" is not an IP address"));
  }
  const Tcp::endpoint endpoint(address, port);
  acceptor_.open(endpoint.protocol(), error);
  if (!error) acceptor_.set_option(Tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor_.bind(endpoint, error);
  if (!error) port_ = acceptor_.local_endpoint(error).port();
  return error ? CannotListenError(endpoint, error) : absl::OkStatus();
}

void ClientPort::Impl::Run() {
  while (!io_.stopped()) {
    const absl::Status status = Guarded([this] {
      io_.run();
      return absl::OkStatus();
    });
    if (status.ok()) return;
    Quietly([&] {
      options_.log->Log(LogLevel::kError,
                        absl::StrCat("the client port: ", status.ToString()));
    });
  }
}

void ClientPort::Impl::Stop() {
  finished_->Close();
  io_.stop();
  if (thread_.joinable()) thread_.join();
  std::error_code ignored;
  acceptor_.close(ignored);
  // Pending handlers never run now, but they still own their clients.
  for (const auto& [id, client] : clients_) client->socket.close(ignored);
  clients_.clear();
}

// --- New clients -------------------------------------------------------------

void ClientPort::Impl::Accept() {
  acceptor_.async_accept(
      [this](const std::error_code& error, Tcp::socket socket) {
        if (error == asio::error::operation_aborted) return;
        if (error) return AcceptLater(error);
        accept_has_failed_ = false;
        // If Welcome throws, only this client is disconnected.
        Quietly([&] { Welcome(std::move(socket)); });
        Accept();
      });
}

// Called when the system is out of file descriptors or memory.
void ClientPort::Impl::AcceptLater(const std::error_code& error) {
  if (!std::exchange(accept_has_failed_, true)) {
    options_.log->Log(
        LogLevel::kError,
        absl::StrCat("new clients have to wait: ", error.message()));
  }
  accept_timer_.expires_after(kAcceptRetry);
  accept_timer_.async_wait([this](const std::error_code& cancelled) {
    if (!cancelled) Accept();
  });
}

void ClientPort::Impl::Welcome(Tcp::socket socket) {
  std::error_code error;
  socket.non_blocking(true, error);
  if (clients_.size() >= options_.facts.max_clients) {
    socket.write_some(
        asio::buffer(kTooManyClients.data(), kTooManyClients.size()), error);
    return;
  }
  socket.set_option(Tcp::no_delay(true), error);
  socket.set_option(asio::socket_base::keep_alive(true), error);
  setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPIDLE, &kSilentSeconds,
             sizeof(kSilentSeconds));
  const Tcp::endpoint remote = socket.remote_endpoint(error);
  if (error) return;  // The client has already disconnected.
  const Tcp::endpoint local = socket.local_endpoint(error);
  Session& session = commands_->sessions().Open(
      TextOf(remote), TextOf(local), options_.facts.clock->Monotonic());
  auto begin_call = [this, id = session.id](const Conversation::CallId& call,
                                            cluster::Command command) {
    const absl::Duration waited =
        options_.facts.clock->Monotonic() - call.began;
    options_.call(
        std::move(command), options_.timeout - waited,
        [finished = finished_, id, call](absl::StatusOr<cluster::Reply> reply) {
          finished->Add({id, call, std::move(reply)});
        });
  };
  auto begin_late = [this, id = session.id](const Conversation::CallId& call,
                                            const LateReply& begin) {
    begin(options_.timeout,
          [finished = finished_, id, call](std::string reply) {
            finished->Add({id, call, std::move(reply)});
          });
  };
  const auto client =
      std::make_shared<Client>(std::move(socket), *commands_, session,
                               std::move(begin_call), std::move(begin_late));
  clients_[client->id] = client;
  WaitForBytes(client);
}

// --- A client's bytes --------------------------------------------------------

template <typename Step>
void ClientPort::Impl::Serve(const ClientPointer& client, const Step& step) {
  if (client->is_closed) return;
  const absl::Status status = Guarded([&] {
    step();
    return absl::OkStatus();
  });
  if (!status.ok()) Close(client.get());
}

// An idle client has no buffer: the socket is read only when it is readable.
void ClientPort::Impl::WaitForBytes(const ClientPointer& client) {
  if (client->is_waiting || client->has_ended) return;
  const bool has_room =
      client->unread.empty() && client->conversation.wants_input();
  if (!has_room && !client->is_leaving) return;
  client->is_waiting = true;
  client->socket.async_wait(
      Tcp::socket::wait_read, [this, client](const std::error_code& error) {
        client->is_waiting = false;
        Serve(client, [&] { error ? Close(client.get()) : Receive(client); });
      });
}

void ClientPort::Impl::Receive(const ClientPointer& client) {
  std::error_code error;
  const size_t bytes = client->socket.read_some(asio::buffer(buffer_), error);
  if (error == asio::error::eof) {
    client->has_ended = true;
  } else if (error && error != asio::error::would_block) {
    return Close(client.get());
  }
  if (!client->is_leaving) {
    return Advance(client, std::string_view(buffer_.data(), bytes));
  }
  client->has_ended ? Close(client.get()) : WaitForBytes(client);
}

void ClientPort::Impl::TakeFinishedCalls() {
  std::vector<ClientPointer> clients;
  for (FinishedCalls::Finished& call : finished_->Take()) {
    const auto found = clients_.find(call.session);
    if (found == clients_.end()) continue;
    const ClientPointer client = found->second;
    Serve(client, [&] {
      client->conversation.Finish(call.id, std::move(call.result));
      if (!std::exchange(client->has_results, true)) clients.push_back(client);
    });
  }
  for (const ClientPointer& client : clients) {
    client->has_results = false;
    Serve(client, [&] { Advance(client, {}); });
  }
}

void ClientPort::Impl::Advance(const ClientPointer& client,
                               std::string_view arrived) {
  ReadCommands(client.get(), arrived);
  Send(client);
  const Conversation& conversation = client->conversation;
  const bool is_last =
      conversation.ended() || (client->has_ended && client->unread.empty());
  if (is_last && conversation.idle()) return SayFarewell(client);
  WaitForBytes(client);
}

void ClientPort::Impl::ReadCommands(Client* client, std::string_view arrived) {
  Conversation& conversation = client->conversation;
  if (client->unread.empty()) {
    conversation.Read(&arrived);
    client->unread = arrived;
    client->unread_start = 0;
  } else {
    std::string_view rest = client->unread;
    rest.remove_prefix(client->unread_start);
    conversation.Read(&rest);
    client->unread_start = client->unread.size() - rest.size();
    if (rest.empty()) Free(&client->unread);
  }
  if (conversation.ended()) Free(&client->unread);
}

// Answers that become ready during a send are sent together after it.
void ClientPort::Impl::Send(const ClientPointer& client) {
  if (client->is_sending) return;
  client->sending = client->conversation.TakeOutput();
  if (client->sending.empty()) return;
  client->is_sending = true;
  asio::async_write(
      client->socket, asio::buffer(client->sending),
      [this, client](const std::error_code& error, size_t /*bytes*/) {
        client->is_sending = false;
        Serve(client, [&] {
          if (error) return Close(client.get());
          Free(&client->sending);
          client->conversation.Sent();
          Advance(client, {});
        });
      });
}

// If the socket were closed while unread bytes are in it, the client's system
// could throw away the last answer. So the client closes its side first.
void ClientPort::Impl::SayFarewell(const ClientPointer& client) {
  if (client->has_ended) return Close(client.get());
  if (std::exchange(client->is_leaving, true)) return;
  std::error_code ignored;
  client->socket.shutdown(Tcp::socket::shutdown_send, ignored);
  const auto timer = std::make_shared<asio::steady_timer>(io_, kFarewell);
  timer->async_wait([this, client, timer](const std::error_code& /*error*/) {
    Close(client.get());
  });
  WaitForBytes(client);
}

void ClientPort::Impl::Close(Client* client) {
  if (std::exchange(client->is_closed, true)) return;
  std::error_code ignored;
  client->socket.close(ignored);
  commands_->sessions().Close(client->id);
  clients_.erase(client->id);
}

// --- ClientPort --------------------------------------------------------------

absl::StatusOr<std::unique_ptr<ClientPort>> ClientPort::Bind(
    const std::string& address, uint16_t port) {
  auto impl = std::make_unique<Impl>();
  const absl::Status status =
      Guarded([&] { return impl->Bind(address, port); });
  if (!status.ok()) return status;
  return std::unique_ptr<ClientPort>(new ClientPort(std::move(impl)));
}

absl::Status ClientPort::Serve(ClientPortOptions options) {
  return Guarded([&] { return impl_->Start(std::move(options)); });
}

ClientPort::ClientPort(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

ClientPort::~ClientPort() { Stop(); }

uint16_t ClientPort::port() const { return impl_->port(); }

void ClientPort::Stop() { impl_->Stop(); }

}  // namespace lissom::server
