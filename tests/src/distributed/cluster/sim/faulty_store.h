// FaultyStore is a DbStore on a disk that fails when the simulator wants it.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_FAULTY_STORE_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_FAULTY_STORE_H_

#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/store/db_store.h"
#include "tests/src/distributed/cluster/sim/world.h"

namespace lissom::cluster {

// The state of a server's disk, which all stores of the server share.
struct DiskFaults {
  Time reads_fail_until = absl::ZeroDuration();  // Until then every third one.
  // The next write reports an error, and may be on disk or not.
  bool fail_next_write = false;
  // What a failed write has left in the log: it is not seen now, but the next
  // start of the process finds it there.
  Store::Changes left_in_log;
};

class FaultyStore final : public DbStore {
 public:
  // All of them outlive the store.
  FaultyStore(DB& db, World& world, DiskFaults& faults)
      : DbStore(db), world_(world), faults_(faults) {}

  // What the start of a process does first.
  absl::Status ReplayLog();

 protected:
  absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) override;
  absl::Status Scan(std::string_view begin, std::string_view end,
                    SlotHashes::Visitor visitor) override;
  // kAborted: a planned failure.
  absl::Status Write(const Ranges& deleted, const Changes& changes) override;
  // The engine takes writes again only when it has replaced a log that failed.
  absl::Status Sync() override {
    faults_.left_in_log.clear();
    return DbStore::Sync();
  }

 private:
  bool ReadFails();
  // A failed write has left these range deletes in the log.
  absl::Status LeaveInLog(const Ranges& deleted);

  World& world_;
  DiskFaults& faults_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_FAULTY_STORE_H_
