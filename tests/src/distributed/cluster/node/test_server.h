// TestServer runs a Node with real threads, on a disk and a network in memory.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_NODE_TEST_SERVER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_NODE_TEST_SERVER_H_

#include <atomic>
#include <cstddef>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/node/node.h"
#include "tests/src/distributed/cluster/node/memory_network.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster {

// A node with its directory, which survives the node.
class TestServer {
 public:
  static constexpr absl::Duration kTimeout = absl::Seconds(30);

  // The server at `place` begins with the list of servers `map`. nullopt: it
  // joins the cluster of the first place.
  TestServer(MemoryNetwork::Place place, std::optional<Map> map,
             MemoryNetwork& network)
      : place_(place), map_(std::move(map)), network_(network) {
    if (!map_.has_value()) join_ = JoinOptions{.through = {"a"}};
  }
  ~TestServer() { Stop(); }
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  void Start() {
    Open();
    Run();
  }
  void Open() {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.executor = executor;
    options.info_log = std::make_shared<NullLogger>();
    db_ = DB::Open(options, "/db").value();
    node_ = Node::Open({.address = std::string(1, "?abcdefg"[place_]),
                        .map = map_,
                        .join = join_,
                        .workers = workers,
                        .heartbeat_interval = absl::Milliseconds(5),
                        .handshake_time = handshake_time,
                        .on_failure = [this] { ++failures; },
                        .clock = clock,
                        .log = std::make_shared<NullLogger>()},
                       *db_)
                .value();
  }
  void Run() {
    ASSERT_OK(node_->Start(network_.PortOf(place_)));
    network_.Connect(place_, *node_);
  }
  void Stop() {
    network_.Disconnect(place_);
    node_.reset();
    db_.reset();
  }

  // What is in the directory now, also if the server runs.
  std::shared_ptr<MemoryFileSystem> CopyDisk() { return disk_->Clone(); }
  // Requires: the server does not run.
  void UseDisk(std::shared_ptr<MemoryFileSystem> disk) {
    disk_ = std::move(disk);
    files_ = std::make_shared<FaultInjectionFileSystem>(disk_);
  }
  void Crash(const CrashPolicy& policy) {
    network_.Disconnect(place_);
    std::shared_ptr<MemoryFileSystem> image = disk_->CrashImageNow(policy);
    Stop();
    UseDisk(std::move(image));
  }

  // The thread that answers calls `on_answer` first, if there is one.
  std::future<absl::StatusOr<Reply>> Begin(
      Call call, const std::function<void()>& on_answer = nullptr,
      absl::Duration timeout = kTimeout) {
    auto promise = std::make_shared<std::promise<absl::StatusOr<Reply>>>();
    node_->Submit(std::move(call), timeout,
                  [promise, on_answer](absl::StatusOr<Reply> reply) {
                    if (on_answer != nullptr) on_answer();
                    promise->set_value(std::move(reply));
                  });
    return promise->get_future();
  }
  // As a client does it: again, if nothing was written.
  absl::StatusOr<Reply> Submit(const Call& call) {
    const absl::Time end = absl::Now() + kTimeout;
    while (true) {
      absl::StatusOr<Reply> reply = Begin(call).get();
      if (!absl::IsUnavailable(reply.status()) || absl::Now() > end) {
        return reply;
      }
    }
  }

  absl::Status Change(const MapChange& change,
                      absl::Duration timeout = kTimeout) {
    std::promise<absl::Status> done;
    node_->Change(change, timeout,
                  [&](const absl::Status& status) { done.set_value(status); });
    return done.get_future().get();
  }

  // The last heartbeat that it has sent, or heard from `server` itself.
  uint64_t Heartbeat() {
    return node_->OwnHello().heartbeats.newest[node_->self() - 1];
  }
  uint64_t Heard(ServerNumber server) {
    return node_->OwnHello().heartbeats.heard[server - 1];
  }
  // All records that it has stored.
  std::map<std::string, std::string> Records() {
    std::map<std::string, std::string> records;
    const std::unique_ptr<Iterator> it = db_->NewIterator();
    for (it->Seek("d"); it->Valid() && it->key()[0] == 'd'; it->Next()) {
      records.emplace(it->key(), it->value());
    }
    EXPECT_OK(it->status());
    return records;
  }

  FaultInjectionFileSystem& files() { return *files_; }
  Node& node() { return *node_; }
  DB& db() { return *db_; }

  size_t workers = 2;
  absl::Duration handshake_time = absl::Seconds(5);
  std::shared_ptr<Clock> clock = Clock::System();
  std::shared_ptr<Executor> executor;  // Of the database.
  std::atomic<int> failures = 0;

 private:
  const MemoryNetwork::Place place_;
  const std::optional<Map> map_;
  std::optional<JoinOptions> join_;
  MemoryNetwork& network_;
  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  std::unique_ptr<DB> db_;
  std::unique_ptr<Node> node_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_NODE_TEST_SERVER_H_
