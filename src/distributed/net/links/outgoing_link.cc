#include "src/distributed/net/links/outgoing_link.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/frames.h"
#include "src/distributed/cluster/wire/hello.h"
#include "src/distributed/net/links/connection.h"
#include "src/distributed/net/sockets/insist.h"
#include "util/guarded.h"

namespace lissom::links {

using cluster::Hello;

// One connection, from the first packet to its end.
class OutgoingLink::Attempt final : public Connection {
 public:
  Attempt(OutgoingLink& link, bool plain)
      : Connection(link.parts_,
                   plain ? Kind::kConnectsPlain : Kind::kConnectsWithTls),
        link_(link),
        plain_(plain) {}

  void Start() {
    SetDeadline(
        link_.parts_.limits.handshake,
        absl::NotFoundError("cannot resolve the name: no name server answers"));
    ConnectIfResolved();
  }
  void ConnectIfResolved() {
    if (resolved_) return;
    Step([this]() -> absl::Status {
      std::optional<net::Resolved> found = link_.lookup_.Take();
      if (!found.has_value()) return absl::OkStatus();
      resolved_ = true;
      if (!found->ok()) return found->status();
      const absl::Duration time = link_.parts_.limits.handshake;
      SetDeadline(time, absl::AbortedError(absl::StrCat(
                            "no answer within ", absl::FormatDuration(time))));
      Connect(**std::move(found));
      return absl::OkStatus();
    });
  }
  using Connection::Send;
  // Whether it has offered TLS to a peer that has not answered in kind.
  bool found_no_tls() const {
    return connected_ && !plain_ && !peer_speaks_tls();
  }
  bool connected() const { return connected_; }
  // Whether the peer has sent a frame, which shows that it is a server.
  bool answered() const { return answered_; }

 private:
  absl::Status Connected() override {
    connected_ = true;
    Read();
    Hello hello = link_.parts_.receiver.OwnHello();
    hello.wanted = link_.server_.number;
    Send(cluster::EncodeHello(hello));
    return absl::OkStatus();
  }

  absl::Status Take(cluster::Frame frame) override {
    answered_ = true;
    if (refusal_.ok() && !link_.linked_) {
      if (const Hello* hello = std::get_if<Hello>(&frame))
        return Handshake(*hello);
      if (const auto* refusal = std::get_if<cluster::Refusal>(&frame)) {
        link_.parts_.receiver.TakeRefusal(link_.server_.number, refusal->status,
                                          refusal->map);
        if (link_.server_.number == 0 && refusal->map.empty() &&
            !absl::IsUnauthenticated(refusal->status)) {
          return absl::FailedPreconditionError(
              "it is joining a cluster, too. If it waits for this server, let "
              "one of the two join a server that is in the cluster. A cluster "
              "begins with a server that joins none");
        }
        return absl::Status(refusal->status.code(),
                            absl::StrCat("it rejects this server: ",
                                         refusal->status.message()));
      }
    }
    return absl::DataLossError("it sent a frame out of turn");
  }

  absl::Status Handshake(const Hello& hello) {
    refusal_ = Check(hello);
    if (!refusal_.ok()) {
      Send(cluster::EncodeRefusal(refusal_,
                                  link_.parts_.receiver.OwnHello().map));
      return absl::OkStatus();
    }
    // Unavailable: it is not worth a line in the log.
    if (link_.server_.number == 0)
      return absl::UnavailableError("the handshake is over");
    ClearDeadline();
    link_.Linked();
    return absl::OkStatus();
  }

  absl::Status Check(const Hello& hello) {
    if (hello.protocol == Hello::kProtocol && link_.server_.number != 0 &&
        hello.server != link_.server_.number) {
      return absl::FailedPreconditionError(
          absl::StrCat("server ", hello.server, " is at the address of server ",
                       link_.server_.number, ", ", link_.address()));
    }
    return link_.parts_.receiver.Handshake(hello).status();
  }

  absl::Status Sent() override {
    if (link_.linked_) link_.SendWaiting();
    return refusal_;  // A refusal has been sent by now, so close.
  }

  void Closed(const absl::Status& why) override { link_.Lose(why); }

  OutgoingLink& link_;
  const bool plain_;
  bool resolved_ = false;
  bool connected_ = false;
  bool answered_ = false;
  absl::Status refusal_;  // Why this server refuses the other one.
};

OutgoingLink::OutgoingLink(const LinkParts& parts, cluster::Server server)
    : parts_(parts),
      server_(std::move(server)),
      random_(SystemSeed()),
      queue_(std::make_shared<SendQueue>(parts.limits.waiting_bytes,
                                         [this] { Wake(); })),
      lookup_(parts.loop, parts.resolver, server_.address,
              [this] {
                if (const auto attempt = attempt_) attempt->ConnectIfResolved();
              }),
      retry_(parts.loop, [this] { Connect(); }),
      late_(parts.loop, parts.clock,
            [this](std::string frames) { attempt_->Send(std::move(frames)); }) {
}

void OutgoingLink::Connect() {
  retry_.Cancel();
  if (parts_.FaultOf(server_.number).drop) {
    WaitAndConnect();
    return TellLost();
  }
  std::shared_ptr<Attempt> attempt;  // attempt_ is reset if it fails at once.
  const absl::Status status = Guarded([&] {
    attempt =
        std::make_shared<Attempt>(*this, std::exchange(next_is_plain_, false) ||
                                             parts_.tls.context == nullptr);
    attempt_ = attempt;
    attempt->Start();
    return absl::OkStatus();
  });
  if (status.ok()) return;
  if (attempt == nullptr) return Lose(status);
  attempt->Close(status);
}

void OutgoingLink::Linked() {
  linked_ = true;
  wait_ = kMinWait;
  parts_.log.Forget(server_.number);
  queue_->Open();
  parts_.receiver.GainLink(server_.number);
}

// Nothing may fail before WaitAndConnect has scheduled the next attempt.
void OutgoingLink::Lose(const absl::Status& why) {
  const bool answered = attempt_ == nullptr || attempt_->answered();
  next_is_plain_ = parts_.tls.allow_plain && attempt_ != nullptr &&
                   attempt_->found_no_tls() && !absl::IsUnavailable(why);
  queue_->Close();
  late_.Clear();
  attempt_ = nullptr;
  const bool was_linked = std::exchange(linked_, false);
  next_is_plain_ ? retry_.Start(absl::ZeroDuration()) : WaitAndConnect();
  TellLost();
  // While a cluster is created its servers refuse each other for a moment.
  if (absl::IsUnavailable(why) || next_is_plain_) return;
  const std::string trouble =
      answered ? std::string(why.message()) : NoAnswer(why);
  const std::string line = absl::StrCat(
      was_linked ? "lost the link to " : "no link to ", Name(), ": ", trouble);
  parts_.log.Tell(server_.number, line);
  parts_.receiver.FailToLink(server_.number, line);
}

// Describes what is wrong with the address. Only the address of a server to
// join was typed for this start, so only it may have the client port by
// mistake.
std::string OutgoingLink::NoAnswer(const absl::Status& why) const {
  std::string text(absl::IsDataLoss(why) ? "no lissom server listens there"
                                         : why.message());
  if (server_.number == 0 && !absl::IsUnauthenticated(why) &&
      !absl::IsNotFound(why)) {
    text +=
        ". Is this its port for other servers? With lissomd, that is the port "
        "for clients + 10000";
  }
  return text;
}

std::string OutgoingLink::Name() const {
  if (server_.number == 0) return absl::StrCat("the server at ", address());
  return absl::StrCat("server ", server_.number, " at ", address());
}

// Nothing is sent to a server without a number, so nothing is lost. A receiver
// that missed the news would wait for lost messages.
void OutgoingLink::TellLost() {
  if (server_.number == 0) return;
  net::Insist([this] { parts_.receiver.LoseLink(server_.number); });
}

// The wait is random, so that servers which lost their link at the same moment
// do not retry in step.
void OutgoingLink::WaitAndConnect() {
  const int64_t longest = absl::ToInt64Microseconds(wait_);
  const auto part = random_.Uniform(static_cast<uint64_t>(longest) / 2);
  retry_.Start(absl::Microseconds(longest - static_cast<int64_t>(part)));
  wait_ = std::min(wait_ * 2, server_.number == 0 ? kMaxWaitToJoin : kMaxWait);
}

// An attempt that is under way may still be refused, because it began too
// early.
void OutgoingLink::StopWaiting() {
  wait_ = kMinWait;
  if (retry_.waits()) Connect();
}

// If the first packets of an attempt were lost, TCP takes seconds to resend
// them, so a new attempt is faster.
void OutgoingLink::Hurry() {
  if (attempt_ != nullptr && !attempt_->connected()) Reconnect();
  StopWaiting();
}

void OutgoingLink::Reconnect() {
  if (attempt_ == nullptr) return;
  // Unavailable: it is not worth a line in the log.
  attempt_->Close(absl::UnavailableError("this server repeats its handshakes"));
}

void OutgoingLink::End() {
  Abandon();
  if (linked_) TellLost();
}

void OutgoingLink::Abandon() {
  queue_->Close();
  if (attempt_ != nullptr) attempt_->Abandon();
}

// May be called in any thread. The queue is open, so the link still exists, but
// it may be gone by the time the loop runs the task.
void OutgoingLink::Wake() {
  parts_.loop.Post([weak = weak_from_this()] {
    if (const auto link = weak.lock()) link->SendWaiting();
  });
}

void OutgoingLink::SendWaiting() {
  while (linked_) {
    std::string frames = queue_->Take();
    if (frames.empty()) return;
    const LinkFault fault = parts_.FaultOf(server_.number);
    if (fault.drop) continue;
    late_.Add(std::move(frames), fault.delay);
    if (fault.delay == absl::ZeroDuration()) return;  // Sent calls again.
  }
}

}  // namespace lissom::links
