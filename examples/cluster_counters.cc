// This program keeps a session, counters and a stock in a cluster. It shows
// keys that expire, Increment, Update, MultiGet, Scan and calls with callbacks.
// It is a cluster of one server; cluster_node.cc shows how others join.
//
//   cluster_counters DIRECTORY
#include <cstdint>
#include <cstdlib>
#include <future>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/cluster.h"

namespace {

using lissom::Cluster;

const lissom::CallOptions kLongTimeout = {.timeout = absl::Seconds(30)};

absl::Status BeginSession(Cluster& cluster) {
  absl::Status put =
      cluster.PutWithExpiry("session:7", "otter", absl::Hours(1), kLongTimeout);
  if (!put.ok()) return put;
  const absl::StatusOr<absl::Duration> left =
      cluster.TimeToLive("session:7", kLongTimeout);
  if (left.ok()) std::cout << "the session ends in " << *left << "\n";
  return left.status();
}

// The stock never falls below 0, however many servers do this at once.
absl::Status TakeUrchin(Cluster& cluster) {
  const auto take_one = [](Cluster::Entry& stock) {
    const int count = std::atoi(stock.value.value_or("0").c_str());
    if (count < 1) return absl::OutOfRangeError("no urchin is left");
    stock.value = std::to_string(count - 1);
    return absl::OkStatus();
  };
  return cluster.Update("urchins", take_one, kLongTimeout);
}

// One thread has all these calls under way at the same time.
absl::Status CountVisits(Cluster& cluster) {
  std::vector<std::future<absl::Status>> results;
  for (int i = 0; i < 100; ++i) {
    const auto result = std::make_shared<std::promise<absl::Status>>();
    results.push_back(result->get_future());
    const auto done = [result](const absl::StatusOr<int64_t>& visits) {
      result->set_value(visits.status());
    };
    cluster.IncrementAsync("visits", 1, done, kLongTimeout);
  }
  absl::Status status;
  for (std::future<absl::Status>& result : results) status.Update(result.get());
  return status;
}

absl::Status Run(const std::string& path) {
  lissom::ClusterOptions options;
  options.address = "127.0.0.1:0";
  auto opened = Cluster::Open(options, path);
  if (!opened.ok()) return opened.status();
  Cluster& cluster = **opened;

  absl::Status status = cluster.WaitUntilReady(absl::Minutes(1));
  if (status.ok()) status = BeginSession(cluster);
  if (status.ok())
    status = cluster.Increment("urchins", 12, kLongTimeout).status();
  if (status.ok()) status = TakeUrchin(cluster);
  if (status.ok()) status = CountVisits(cluster);
  if (!status.ok()) return status;

  for (const auto& value :
       cluster.MultiGet({"urchins", "visits"}, kLongTimeout)) {
    if (!value.ok()) return value.status();
    std::cout << *value << "\n";
  }
  const auto print = [](std::string_view key) {
    std::cout << "there is a key " << key << "\n";
    return true;  // Continue.
  };
  status = cluster.Scan(print, {.timeout = kLongTimeout.timeout});
  return status.ok() ? cluster.Close() : status;
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "cluster_counters.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
