// Stream carries bytes over TCP, with or without TLS. Links and clients derive
// from it. It reports events through virtual functions, in the loop. If one of
// them returns an error or throws, the stream is closed.
//
//   connecting --> first bytes --> TLS handshake --> open --> finishing
//                       \_______________ plain ______/
//
// The first bytes of the peer show whether it speaks TLS. So one port can serve
// both kinds, and a peer of the wrong kind is told so.
//
// A shared_ptr must own it. It lives until its pending I/O has ended.
// Memory: while it is idle it keeps no buffer.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_STREAM_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/net/sockets/address.h"
#include "src/distributed/net/sockets/loop.h"
#include "src/distributed/net/sockets/socket.h"
#include "src/distributed/net/tls/tls_context.h"
#include "src/distributed/net/tls/tls_session.h"
#include "util/guarded.h"

namespace lissom::net {

struct StreamOptions {
  KeepAlive keep_alive = {};
  const TlsContext* tls = nullptr;  // Null: no TLS. It outlives the stream.
  TlsRole role = TlsRole::kAcceptsClient;
  // With `tls`, for a stream that was accepted: the peer may do without TLS.
  bool allow_plain = false;
  // For a stream that was accepted. If it is finite, it uses the deadline.
  absl::Duration tls_timeout = absl::InfiniteDuration();
  // For a stream that was accepted. If it is set, a broken connection closes
  // the stream at once, even while it neither reads nor writes. But if the peer
  // had ended sending first, the stream stays open for this time. What has
  // arrived can then still be read, and what is written is dropped.
  std::optional<absl::Duration> time_after_break = std::nullopt;
};

class Stream : public Watch::Waiter,
               public std::enable_shared_from_this<Stream> {
 public:
  ~Stream() override;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // Calls Closed, once, before it returns. No events are reported after that.
  void Close(const absl::Status& why);
  // Closes the stream without calling Closed. Call it after Loop::Stop.
  void Abandon();
  bool closed() const { return closed_; }
  // Whether it is finishing, and the peer's system has all bytes.
  bool finished() const;

 protected:
  Stream(Loop& loop, const StreamOptions& options);

  // Call one of these two first. Connect tries the addresses in turn, and
  // Connected follows.
  void Accept(std::unique_ptr<Socket> socket);
  void Connect(std::vector<SocketAddress> addresses);

  // Asks for input. Received follows once, or Ended.
  void Read();
  // Whether bytes have arrived that Read has not passed on yet.
  bool has_input() const { return !closed_ && socket_->has_input(); }
  // Returns true if the system has taken all bytes at once. Otherwise Written
  // follows. Reports no event before it returns. Requires: !writing().
  bool Write(std::string bytes);
  // The same, but it leaves `bytes` empty, and if it returns true, perhaps with
  // their capacity.
  bool WriteAndClear(std::string* bytes);
  bool writing() const { return writing_; }
  uint64_t total_sent() const { return total_sent_; }  // To the system.
  // Closes the stream when the peer has closed its side, or after a second.
  // Closed follows, and no other event. If the socket were closed with unread
  // input, the last bytes that were written could be lost.
  void Finish(const absl::Status& why);

  // Closes the stream after this time, with `why`.
  void SetDeadline(absl::Duration time, const absl::Status& why);
  void ClearDeadline() { deadline_.Cancel(); }

  // Runs `body` unless the stream is closed. Closes it if `body` fails.
  template <typename Body>
  void Step(Body body) {
    if (closed_) return;
    const absl::Status status = Guarded(std::move(body));
    if (!status.ok()) Close(status);
  }

  Loop& loop() const { return loop_; }
  // Whether the first bytes of the peer were those of TLS.
  bool peer_speaks_tls() const { return peer_speaks_tls_.value_or(false); }

  virtual absl::Status Connected() { return absl::OkStatus(); }
  // `bytes` is not empty, and lives until the function returns.
  virtual absl::Status Received(std::string_view bytes) = 0;
  // The peer sends nothing more. With TLS this may come without a Read.
  virtual absl::Status Ended() = 0;
  virtual absl::Status Written() = 0;
  // Returns `why` in the plain protocol of the port, for a peer that is refused
  // because it uses TLS, or because it does not.
  virtual std::string RefusalText(const absl::Status& why) const = 0;
  // kAborted: the network or the system closed the connection.
  // kUnauthenticated: TLS has failed, or only one end uses it.
  // kDeadlineExceeded: `tls_timeout` is over. Any other status is from the
  // derived class.
  virtual void Closed(const absl::Status& why) = 0;

 private:
  void Ready(Watch::Event event) final;
  absl::Status ConnectToNext(absl::Status error);
  absl::Status EndConnecting();
  void LimitTlsHandshake();
  // Returns `error`, unless the stream stays open: see time_after_break.
  absl::Status TakeBreak(absl::Status error);

  absl::Status Receive();
  absl::Status TakeFirstBytes(std::string_view bytes);
  absl::Status Refuse(const char* problem);
  absl::Status Decrypt(std::string_view bytes);

  absl::StatusOr<size_t> SendSome(std::string_view bytes);
  // Returns false if the system takes no more now.
  absl::StatusOr<bool> Flush();
  absl::Status SendRest();
  void AwaitWritable();

  Loop& loop_;
  const StreamOptions options_;
  Timer deadline_;
  absl::Status deadline_error_;  // While it finishes: the cause of that.
  std::unique_ptr<Socket> socket_;
  std::vector<SocketAddress> untried_;

  std::string first_bytes_;  // Until they show whether the peer speaks TLS.
  std::optional<bool> peer_speaks_tls_;

  std::string plain_;  // With TLS: what is written, and waits to be encrypted.
  size_t encrypted_ = 0;  // Of plain_.
  std::string wire_;      // What waits for the system.
  size_t sent_ = 0;       // Of wire_.
  uint64_t total_sent_ = 0;
  std::unique_ptr<TlsSession> tls_;
  absl::Status write_error_;  // It waits for the next event.

  bool accepted_ = false;
  bool connecting_ = false;
  bool awaits_readable_ = false;
  bool awaits_writable_ = false;
  bool writing_ = false;
  bool ended_ = false;      // The peer sends nothing more.
  bool is_broken_ = false;  // And it is still open.
  bool finishing_ = false;
  bool closed_ = false;
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_STREAM_H_
