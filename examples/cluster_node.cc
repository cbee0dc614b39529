// This program is one server of a cluster with shared keys. Run it in several
// terminals, each with its own directory and its own number from 1 to 9:
//
//   cluster_node DIRECTORY NUMBER
//
// Server 1 begins the cluster, and the others join it. Type "otter eats
// urchins" in one of them and "otter" in another. An empty line shows the
// cluster. When three servers have joined and nothing is left to do
// ("settled": true), each can stop and come back, and the others go on
// meanwhile. "leave 2" moves the data of server 2 to the others, if there are
// enough. Without a number the program is a cluster of its own, and ends at
// once.
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>

#include "lissom/cluster.h"

namespace {

// Increments the number stored at `key`, and returns the result. Other servers
// may do the same concurrently: if one was faster, PutIf returns false.
absl::StatusOr<int> CountUp(lissom::Cluster& cluster, const std::string& key) {
  while (true) {
    const absl::StatusOr<std::string> old = cluster.Get(key);
    if (!old.ok() && !lissom::IsNotFound(old.status())) return old.status();
    std::optional<std::string_view> expected;
    if (old.ok()) expected = *old;
    const int next = old.ok() ? std::atoi(old->c_str()) + 1 : 1;
    const absl::StatusOr<bool> done =
        cluster.PutIf(key, expected, std::to_string(next));
    if (!done.ok()) return done.status();
    if (*done) return next;
  }
}

// Prints the code and the message of `status`, without its payload.
void Print(const absl::Status& status) {
  std::cout << status.ToString(absl::StatusToStringMode::kWithNoExtraData)
            << "\n";
}

// "leave NUMBER" removes a server, "KEY VALUE" puts, "KEY" gets.
void Obey(lissom::Cluster& cluster, const std::string& line) {
  const size_t space = line.find(' ');
  const std::string key = line.substr(0, space);
  if (line.empty()) {
    std::cout << cluster.DescribeJson() << "\n";
  } else if (space != std::string::npos && key == "leave") {
    Print(cluster.Leave(std::atoi(line.c_str() + space)));
  } else if (space != std::string::npos) {
    Print(cluster.Put(key, line.substr(space + 1)));
  } else if (const auto value = cluster.Get(key); value.ok()) {
    std::cout << *value << "\n";
  } else {
    Print(value.status());
  }
}

absl::Status Run(const std::string& path, int number) {
  lissom::ClusterOptions options;
  // A server that runs alone uses any free port.
  options.address = "127.0.0.1:" + std::to_string(number ? 17100 + number : 0);
  if (number > 1) options.join = "127.0.0.1:17101";
  auto cluster = lissom::Cluster::Open(options, path);
  if (!cluster.ok()) return cluster.status();
  while (true) {
    absl::Status ready = (*cluster)->WaitUntilReady(absl::Seconds(2));
    if (ready.ok()) break;
    if (!absl::IsUnavailable(ready)) return ready;  // Waiting does not help.
    std::cout << ready << "\n";
  }

  const absl::StatusOr<int> starts = CountUp(**cluster, "starts");
  if (!starts.ok()) return starts.status();
  std::cout << "start number " << *starts << " of a server of this cluster\n";
  if (number != 0) {
    for (std::string line; std::getline(std::cin, line);) Obey(**cluster, line);
  }
  return (*cluster)->Close();
}

}  // namespace

int main(int argc, char** argv) {
  const int number = argc > 2 ? std::atoi(argv[2]) : 0;
  if (number < 0 || number > 9) {
    std::cerr << "the number must be from 1 to 9\n";
    return 2;
  }
  const absl::Status status =
      Run(argc > 1 ? argv[1] : "cluster_node.db", number);
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
