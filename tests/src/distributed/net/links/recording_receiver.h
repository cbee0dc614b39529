// RecordingReceiver stands for the server above a transport. It remembers what
// the transport tells it, and waits for things to happen. Messages are known by
// their call numbers.
//
// Threads: thread-safe.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_RECORDING_RECEIVER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_RECORDING_RECEIVER_H_

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/threads/transport.h"
#include "tests/src/distributed/net/links/raw_peer.h"
#include "util/error.h"

namespace lissom::links {

// Nobody decodes it. Whoever has another one is refused.
constexpr char kMap[] = "the map";
constexpr char kOtherMap[] = "a map of another cluster";

inline cluster::Hello HelloOf(cluster::ServerNumber server,
                              std::string map = kMap) {
  cluster::Hello hello;
  hello.server = server;
  hello.map = std::move(map);
  return hello;
}

inline cluster::Message Numbered(uint64_t number, size_t bytes = 0) {
  cluster::Message message;
  message.call.number = number;
  message.body = cluster::Write{
      .key = "k", .record = {.stamp = {}, .value = std::string(bytes, 'v')}};
  return message;
}

class RecordingReceiver final : public cluster::Receiver {
 public:
  struct Received {
    cluster::ServerNumber from = 0;
    uint64_t link = 0;
    uint64_t number = 0;
  };
  // What has happened so far.
  struct Events {
    std::vector<Received> messages;
    std::map<cluster::ServerNumber, int> handshakes;  // That were welcome.
    std::map<cluster::ServerNumber, int> lost_links;
    std::set<cluster::ServerNumber> links;  // That are open.
    int refusals = 0;                       // Of this server.
    std::map<cluster::ServerNumber, cluster::Refusal> refused_by;

    int HandshakesOf(cluster::ServerNumber server) const {
      const auto it = handshakes.find(server);
      return it == handshakes.end() ? 0 : it->second;
    }
    int LostLinksTo(cluster::ServerNumber server) const {
      const auto it = lost_links.find(server);
      return it == lost_links.end() ? 0 : it->second;
    }
    uint64_t LastNumber() const {
      return messages.empty() ? 0 : messages.back().number;
    }
  };

  explicit RecordingReceiver(cluster::ServerNumber self) : self_(self) {}

  cluster::Hello OwnHello() override { return HelloOf(self_); }
  absl::StatusOr<uint64_t> Handshake(const cluster::Hello& peer) override {
    return Record([&]() -> absl::StatusOr<uint64_t> {
      absl::Status refusal = CopyForThread(refusal_);
      if (peer.map != kMap) {
        refusal = absl::FailedPreconditionError("it is of another cluster");
      }
      if (!refusal.ok()) {
        ++events_.refusals;
        return refusal;
      }
      ++events_.handshakes[peer.server];
      return ++links_;
    });
  }
  void TakeRefusal(cluster::ServerNumber server, const absl::Status& why,
                   const std::string& map) override {
    Record([&] {
      events_.refused_by[server] = {CopyForThread(why), map};
      return 0;
    });
  }
  void Receive(cluster::ServerNumber from, uint64_t link,
               std::vector<cluster::Message> messages) override {
    Record([&] {
      for (const cluster::Message& message : messages) {
        events_.messages.push_back({from, link, message.call.number});
      }
      return 0;
    });
  }
  void LoseLink(cluster::ServerNumber server) override {
    Record([&] {
      events_.links.erase(server);
      return ++events_.lost_links[server];
    });
    if (on_link != nullptr) on_link(server, false);
  }
  void GainLink(cluster::ServerNumber server) override {
    Record([&] { return events_.links.insert(server).second; });
    if (on_link != nullptr) on_link(server, true);
  }

  // Called in the transport's thread when a link has opened or was lost. Set it
  // before the transport starts.
  std::function<void(cluster::ServerNumber, bool open)> on_link;

  // Handshake answers this from now on. OK: as usual.
  void Refuse(absl::Status refusal) {
    const std::lock_guard<std::mutex> lock(mu_);
    refusal_ = std::move(refusal);
  }
  // Any later call is a failure.
  void ExpectNoMore() {
    const std::lock_guard<std::mutex> lock(mu_);
    no_more_ = true;
  }

  Events events() {
    const std::lock_guard<std::mutex> lock(mu_);
    return events_;
  }
  // False, and a failure: it did not become true in time.
  bool Await(const std::function<bool(const Events&)>& happened) {
    const bool in_time = AwaitFor(kDeadline, happened);
    EXPECT_TRUE(in_time) << "server " << self_ << " waited in vain";
    return in_time;
  }
  bool AwaitFor(absl::Duration time,
                const std::function<bool(const Events&)>& happened) {
    std::unique_lock<std::mutex> lock(mu_);
    return changed_.wait_for(lock, absl::ToChronoNanoseconds(time),
                             [&] { return happened(events_); });
  }
  bool AwaitMessage(uint64_t number) {
    return Await(
        [&](const Events& events) { return events.LastNumber() >= number; });
  }
  bool AwaitLink(cluster::ServerNumber server) {
    return Await(
        [&](const Events& events) { return events.links.contains(server); });
  }
  bool AwaitLostLinks(cluster::ServerNumber server, int count) {
    return Await([&](const Events& events) {
      return events.LostLinksTo(server) >= count;
    });
  }

 private:
  template <typename Body>
  auto Record(Body body) -> decltype(body()) {
    const std::lock_guard<std::mutex> lock(mu_);
    EXPECT_FALSE(no_more_) << "server " << self_ << " was called after Stop";
    auto result = body();
    changed_.notify_all();
    return result;
  }

  const cluster::ServerNumber self_;
  std::mutex mu_;
  std::condition_variable changed_;
  Events events_;
  uint64_t links_ = 0;
  absl::Status refusal_;
  bool no_more_ = false;
};

// Keeps the lines. Thread-safe.
class RecordingLogger final : public Logger {
 public:
  void Log(LogLevel, std::string_view line) override {
    const std::lock_guard<std::mutex> lock(mu_);
    lines_.emplace_back(line);
    changed_.notify_all();
  }
  // Waits until a line has `words`, or until kDeadline.
  void Await(const std::string& words) {
    std::unique_lock<std::mutex> lock(mu_);
    changed_.wait_for(lock, absl::ToChronoNanoseconds(kDeadline), [&] {
      for (const std::string& line : lines_) {
        if (line.find(words) != std::string::npos) return true;
      }
      return false;
    });
  }
  std::vector<std::string> lines() {
    const std::lock_guard<std::mutex> lock(mu_);
    return lines_;
  }

 private:
  std::mutex mu_;
  std::condition_variable changed_;
  std::vector<std::string> lines_;
};

}  // namespace lissom::links

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_RECORDING_RECEIVER_H_
