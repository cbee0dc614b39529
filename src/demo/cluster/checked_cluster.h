// CheckedCluster is a cluster on this machine, together with a list of all keys
// that the demonstration's clients have written. It can therefore check at any
// time whether data are missing.
//
// The parts of the demonstration use it one after the other.
//
// Threads: as LocalCluster.
#ifndef LISSOM_SRC_DEMO_CLUSTER_CHECKED_CLUSTER_H_
#define LISSOM_SRC_DEMO_CLUSTER_CHECKED_CLUSTER_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/demo/cluster/checked_writers.h"
#include "src/demo/cluster/known_key.h"
#include "src/demo/cluster/local_cluster.h"
#include "src/demo/cluster/stored_copies.h"
#include "src/demo/cluster/versioned_key.h"

namespace lissom::tools {

class CheckedCluster {
 public:
  static constexpr size_t kCopies = 3;    // Of each key.
  static constexpr size_t kWriters = 16;  // Clients of StartWriters.

  explicit CheckedCluster(LocalCluster::Options options)
      : servers_(std::move(options)) {}

  LocalCluster& servers() { return servers_; }
  const LocalCluster& servers() const { return servers_; }

  // Records keys that clients have written, and how many of their writes were
  // acknowledged.
  void AddKeys(std::vector<KnownKey> keys, uint64_t acknowledged);
  void AddKeys(std::vector<VersionedKey> keys, uint64_t acknowledged);
  uint64_t acknowledged() const { return acknowledged_; }

  // Starts clients that write continuously through all servers. Their keys
  // contain `name`.
  CheckedWriters StartWriters(const std::string& name) const;
  // Prints what the writers have done since the last report.
  void ReportWrites(const std::string& label, CheckedWriters& writers);
  // Stops the writers and adds their keys. kDataLoss: a server returns a wrong
  // value for one of the keys.
  absl::Status EndWriters(CheckedWriters& writers);
  // The longest pause of any client in all reports.
  absl::Duration longest_pause() const { return longest_pause_; }

  // Checks all keys: each strong key through one server, and each eventual key
  // through all servers. kDataLoss: a key has a wrong value.
  absl::Status ReadOnce() { return ReadOnceAt(servers_.addresses()); }
  // The same for another cluster that should have the same keys.
  absl::Status ReadOnceAt(const std::vector<NumericAddress>& addresses);
  // Checks `keys` through every server.
  absl::Status ReadEverywhere(std::span<KnownKey> keys);

  absl::StatusOr<StoredCopies> CompareCopies() const;
  // Waits until all keys have kCopies equal copies. It reads the directories
  // directly, because reads by clients could repair the keys.
  // Requires: no client writes meanwhile.
  absl::StatusOr<StoredCopies> AwaitEqualCopies(const std::string& label) const;

 private:
  LocalCluster servers_;
  std::vector<KnownKey> keys_;
  std::vector<VersionedKey> versioned_keys_;
  uint64_t acknowledged_ = 0;
  absl::Duration longest_pause_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_CHECKED_CLUSTER_H_
