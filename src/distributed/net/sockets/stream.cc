#include "src/distributed/net/sockets/stream.h"

#include "absl/strings/str_cat.h"
#include "util/check.h"
#include "util/status_macros.h"

namespace lissom::net {
namespace {

// After the last bytes, the peer has this long to close its side.
constexpr absl::Duration kFarewell = absl::Seconds(1);
// So much is encrypted at a time, so that no large output exists twice.
constexpr size_t kEncryptBytes = size_t{128} << 10;
// TLS answers some messages by itself, even if the peer reads nothing.
constexpr size_t kMaxEncryptedBytes = size_t{1} << 20;

// `*text = {}` would keep the capacity.
void Release(std::string* text) { std::string().swap(*text); }

}  // namespace

Stream::Stream(Loop& loop, const StreamOptions& options)
    : loop_(loop),
      options_(options),
      deadline_(loop, [this] { Close(deadline_error_); }) {}

Stream::~Stream() = default;

// --- Begin -------------------------------------------------------------------

void Stream::Accept(std::unique_ptr<Socket> socket) {
  accepted_ = true;
  socket_ = std::move(socket);
  socket_->Configure(options_.keep_alive);
  if (options_.tls != nullptr && !options_.allow_plain) LimitTlsHandshake();
  if (options_.time_after_break.has_value()) {
    socket_->Await(Watch::Event::kError, shared_from_this());
  }
}

void Stream::LimitTlsHandshake() {
  if (options_.tls_timeout == absl::InfiniteDuration()) return;
  SetDeadline(options_.tls_timeout,
              absl::DeadlineExceededError(
                  absl::StrCat("it did not complete the TLS handshake within ",
                               absl::FormatDuration(options_.tls_timeout))));
}

void Stream::Connect(std::vector<SocketAddress> addresses) {
  connecting_ = true;
  untried_ = std::move(addresses);
  Step([this] { return ConnectToNext(absl::AbortedError("no address")); });
}

// Returns `error` if no address is left.
absl::Status Stream::ConnectToNext(absl::Status error) {
  while (!untried_.empty()) {
    absl::StatusOr<std::unique_ptr<Socket>> socket =
        Socket::Connect(loop_, untried_.front());
    untried_.erase(untried_.begin());
    if (socket.ok()) {
      socket_ = *std::move(socket);
      AwaitWritable();
      return absl::OkStatus();
    }
    error = socket.status();
  }
  return error;
}

absl::Status Stream::EndConnecting() {
  const absl::StatusOr<bool> connected = socket_->IsConnected();
  if (!connected.ok()) return ConnectToNext(connected.status());
  if (!*connected) {
    AwaitWritable();
    return absl::OkStatus();
  }
  connecting_ = false;
  socket_->Configure(options_.keep_alive);
  if (options_.tls != nullptr) {
    LISSOM_ASSIGN_OR_RETURN(
        tls_, TlsSession::Begin(*options_.tls, options_.role, &wire_));
    AwaitWritable();
  }
  return Connected();
}

void Stream::Ready(Watch::Event event) {
  if (event == Watch::Event::kError) {
    return Step([this] { return TakeBreak(socket_->CheckConnection()); });
  }
  const bool readable = event == Watch::Event::kReadable;
  (readable ? awaits_readable_ : awaits_writable_) = false;
  Step([&] {
    if (readable) return Receive();
    return connecting_ ? EndConnecting() : SendRest();
  });
}

absl::Status Stream::TakeBreak(absl::Status error) {
  if (error.ok() || !options_.time_after_break.has_value() ||
      !(ended_ || socket_->broke_after_end())) {
    return error;
  }
  if (!finishing_ && !std::exchange(is_broken_, true)) {
    SetDeadline(*options_.time_after_break, error);
  }
  return absl::OkStatus();
}

// --- Reading -----------------------------------------------------------------

void Stream::Read() {
  if (closed_ || ended_ || awaits_readable_) return;
  socket_->Await(Watch::Event::kReadable, shared_from_this());
  awaits_readable_ = true;
}

absl::Status Stream::Receive() {
  if (ended_) return absl::OkStatus();
  const absl::StatusOr<std::optional<std::string_view>> received =
      socket_->Receive(loop_.buffer());
  if (!received.ok()) LISSOM_RETURN_IF_ERROR(TakeBreak(received.status()));
  const std::optional<std::string_view> bytes =
      received.ok() ? *received : std::nullopt;
  if (!bytes.has_value()) {
    ended_ = true;
    return finishing_ ? SendRest() : Ended();
  }
  if (bytes->empty() || finishing_) {
    Read();
    return absl::OkStatus();
  }
  if (!peer_speaks_tls_.has_value()) return TakeFirstBytes(*bytes);
  return tls_ == nullptr ? Received(*bytes) : Decrypt(*bytes);
}

absl::Status Stream::TakeFirstBytes(std::string_view bytes) {
  first_bytes_ += bytes;
  // A server never answers plain text with TLS.
  peer_speaks_tls_ = accepted_ || tls_ != nullptr
                         ? BeginsWithTls(first_bytes_, accepted_)
                         : false;
  if (!peer_speaks_tls_.has_value()) {
    Read();
    return absl::OkStatus();
  }
  std::string all;
  all.swap(first_bytes_);
  if (!*peer_speaks_tls_) {
    if (tls_ != nullptr) return absl::UnauthenticatedError("it has no TLS");
    if (options_.tls == nullptr || options_.allow_plain) return Received(all);
    return Refuse("plain text on a port that requires TLS");
  }
  if (options_.tls == nullptr) return Refuse("TLS on a port that has no TLS");
  if (accepted_) {
    if (options_.allow_plain) LimitTlsHandshake();
    LISSOM_ASSIGN_OR_RETURN(
        tls_, TlsSession::Begin(*options_.tls, options_.role, &wire_));
  }
  return Decrypt(all);
}

absl::Status Stream::Refuse(const char* problem) {
  const absl::Status why = absl::UnauthenticatedError(problem);
  wire_ = RefusalText(why);
  Finish(why);
  return absl::OkStatus();
}

absl::Status Stream::Decrypt(std::string_view bytes) {
  const bool was_open = tls_->open();
  std::string plain;
  const absl::Status status = tls_->Receive(bytes, &plain);
  if (!status.ok()) {
    Finish(status);  // Its alert tells the peer the cause.
    return absl::OkStatus();
  }
  if (wire_.size() > kMaxEncryptedBytes) {
    return absl::UnauthenticatedError("TLS: it does not read what it asks for");
  }
  if (!was_open && tls_->open() &&
      options_.tls_timeout != absl::InfiniteDuration()) {
    ClearDeadline();
  }
  // The handshake may have made bytes to send, or let waiting ones go.
  if (!wire_.empty() || (!was_open && writing_)) AwaitWritable();
  if (plain.empty()) {
    Read();
  } else {
    LISSOM_RETURN_IF_ERROR(Received(plain));
  }
  if (closed_ || finishing_ || !tls_->ended()) return absl::OkStatus();
  ended_ = true;
  return Ended();
}

// --- Writing -----------------------------------------------------------------

bool Stream::Write(std::string bytes) {
  LISSOM_DCHECK(!writing_);
  if (closed_ || finishing_) return false;
  (tls_ == nullptr ? wire_ : plain_) = std::move(bytes);
  const absl::StatusOr<bool> flushed = Flush();
  if (flushed.ok() && *flushed && plain_.empty()) return true;
  writing_ = true;
  write_error_ = flushed.status();
  // Otherwise the bytes wait for the TLS handshake.
  if (!flushed.ok() || !*flushed) AwaitWritable();
  return false;
}

bool Stream::WriteAndClear(std::string* bytes) {
  if (tls_ == nullptr && !closed_ && !finishing_) {
    sent_ = SendSome(*bytes).value_or(0);  // Write finds an error again.
    if (sent_ == bytes->size()) {
      sent_ = 0;
      bytes->clear();
      return true;
    }
  }
  return Write(std::exchange(*bytes, {}));
}

absl::StatusOr<size_t> Stream::SendSome(std::string_view bytes) {
  absl::StatusOr<size_t> size = socket_->Send(bytes);
  if (!size.ok() && TakeBreak(size.status()).ok()) size = bytes.size();
  if (size.ok()) total_sent_ += *size;
  return size;
}

absl::StatusOr<bool> Stream::Flush() {
  while (true) {
    while (sent_ < wire_.size()) {
      LISSOM_ASSIGN_OR_RETURN(const size_t size,
                              SendSome(std::string_view(wire_).substr(sent_)));
      if (size == 0) return false;
      sent_ += size;
    }
    Release(&wire_);
    sent_ = 0;
    if (plain_.empty() || !tls_->open()) return true;
    const std::string_view part =
        std::string_view(plain_).substr(encrypted_, kEncryptBytes);
    LISSOM_RETURN_IF_ERROR(tls_->Send(part));
    encrypted_ += part.size();
    if (encrypted_ < plain_.size()) continue;
    Release(&plain_);
    encrypted_ = 0;
  }
}

absl::Status Stream::SendRest() {
  LISSOM_RETURN_IF_ERROR(write_error_);
  LISSOM_ASSIGN_OR_RETURN(const bool flushed, Flush());
  if (!flushed) {
    AwaitWritable();
  } else if (finishing_ && ended_) {
    Close(deadline_error_);
  } else if (finishing_) {
    socket_->EndSending();
  } else if (plain_.empty() && std::exchange(writing_, false)) {
    return Written();
  }
  return absl::OkStatus();
}

void Stream::AwaitWritable() {
  if (awaits_writable_) return;
  socket_->Await(Watch::Event::kWritable, shared_from_this());
  awaits_writable_ = true;
}

// --- End ---------------------------------------------------------------------

void Stream::SetDeadline(absl::Duration time, const absl::Status& why) {
  deadline_error_ = why;
  deadline_.Start(time);
}

void Stream::Finish(const absl::Status& why) {
  if (closed_ || std::exchange(finishing_, true)) return;
  // Closed may drop all other references to this stream.
  const std::shared_ptr<Stream> self = shared_from_this();
  SetDeadline(kFarewell, why);
  Step([this] {
    if (tls_ != nullptr) tls_->End();
    Read();
    return SendRest();
  });
}

bool Stream::finished() const {
  return closed_ || (finishing_ && wire_.empty() && socket_->delivered());
}

void Stream::Close(const absl::Status& why) {
  if (closed_) return;
  const std::shared_ptr<Stream> self = shared_from_this();
  Abandon();
  Closed(finishing_ ? deadline_error_ : why);
}

void Stream::Abandon() {
  closed_ = true;
  deadline_.Cancel();
  socket_.reset();
}

}  // namespace lissom::net
