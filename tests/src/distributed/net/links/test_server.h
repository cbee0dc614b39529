// TestServer is a TcpTransport with a RecordingReceiver and a log.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_TEST_SERVER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_TEST_SERVER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/net/links/tcp_transport.h"
#include "tests/src/distributed/net/links/raw_peer.h"
#include "tests/src/distributed/net/links/recording_receiver.h"
#include "tests/support/expect_ok.h"

namespace lissom::links {

inline std::string AddressOf(uint16_t port) {
  return absl::StrCat(TestHost(), ":", port);
}

// Server n is at ports[n - 1] of TestHost().
inline cluster::Map MapOf(const std::vector<uint16_t>& ports) {
  cluster::Map map;
  for (const uint16_t port : ports) {
    map.servers.push_back(
        {.number = static_cast<cluster::ServerNumber>(map.servers.size() + 1),
         .address = AddressOf(port)});
  }
  return map;
}

class TestServer {
 public:
  // Port 0: any.
  explicit TestServer(cluster::ServerNumber a_self, uint16_t port = 0,
                      const LinkLimits& limits = {},
                      net::Resolver resolver = net::Resolve)
      : self(a_self),
        receiver(a_self),
        transport(
            {.log = log, .limits = limits, .resolver = std::move(resolver)}) {
    const absl::Status status = transport.Listen(AddressOf(port));
    EXPECT_OK(status);
  }
  ~TestServer() { Stop(); }
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  // With links to the others in `map`.
  void Start(const cluster::Map& map) {
    SetServers(map);
    const absl::Status status = transport.Start(receiver, tls);
    EXPECT_OK(status);
  }
  void SetServers(const cluster::Map& map) {
    std::vector<cluster::Server> others = map.servers;
    std::erase_if(others, [&](const cluster::Server& server) {
      return server.number == self;
    });
    transport.SetServers(std::move(others));
  }
  void Stop() {
    transport.Stop();
    receiver.ExpectNoMore();
  }
  uint16_t port() const { return transport.port(); }

  // Sends messages with growing numbers, from `number` on, until one has
  // arrived. When it returns the number of the last one, all have arrived that
  // ever will.
  uint64_t SendUntilReceived(TestServer& to, uint64_t number) {
    const uint64_t first = number;
    while (true) {
      transport.Send(to.self, {Numbered(number)});
      if (to.receiver.AwaitFor(absl::Milliseconds(10),
                               [&](const RecordingReceiver::Events& events) {
                                 return events.LastNumber() >= first;
                               })) {
        break;
      }
      if (++number - first > 3000) {
        ADD_FAILURE() << "no message arrives";
        return number;
      }
    }
    to.receiver.AwaitMessage(number);
    return number;
  }

  const cluster::ServerNumber self;
  const std::shared_ptr<RecordingLogger> log =
      std::make_shared<RecordingLogger>();
  LinkTls tls;  // Set it before Start.
  RecordingReceiver receiver;
  TcpTransport transport;
};

// The lines of the log that have `words`.
inline int CountLines(RecordingLogger& log, const std::string& words) {
  int count = 0;
  for (const std::string& line : log.lines()) {
    if (line.find(words) != std::string::npos) ++count;
  }
  return count;
}

// Waits until the log has a line with `words`. Returns the number of such
// lines.
inline int AwaitLines(RecordingLogger& log, const std::string& words) {
  log.Await(words);
  return CountLines(log, words);
}

}  // namespace lissom::links

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_TEST_SERVER_H_
