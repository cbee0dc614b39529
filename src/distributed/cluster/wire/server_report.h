// ServerReport is what a server says about its own state. It travels with the
// server's heartbeat, so each server has a report of every other one that is a
// few seconds old at most.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SERVER_REPORT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SERVER_REPORT_H_

#include <cstdint>

namespace lissom::cluster {

struct ServerReport {
  bool is_known = false;  // False: no report has arrived. All else is 0 then.

  // How much of the last few seconds its workers were busy, on average.
  uint8_t load_percent = 0;
  // The part of that work which was for its busiest partition.
  uint8_t hottest_percent = 0;

  // How much of its disk is used, and how much of the disk its database takes.
  uint8_t disk_percent = 0;
  uint8_t data_percent = 0;

  bool refuses_writes = false;  // Its database does.
  bool is_disk_full = false;    // If that is all, it still takes deletes.
  // It is full only until slow compactions end.
  bool is_space_overdue = false;

  // Partitions of which it may lack writes that other servers have.
  uint32_t partitions_to_repair = 0;
  uint32_t damaged_records = 0;  // That wait for their repair.

  uint32_t unreadable_slots = 0;  // Hash slots that its disk cannot read whole.
  uint32_t silent_servers = 0;    // That do not answer its requests.
  // How many reads of eventual keys have met siblings since it started.
  uint64_t conflicts = 0;

  bool operator==(const ServerReport&) const = default;
};

// See ServerReport.
struct DiskUse {
  uint8_t disk_percent = 0;
  uint8_t data_percent = 0;
  uint64_t free_bytes = UINT64_MAX;  // Of the file system.
};

// Whether a disk should get no more copies. The files of other programs matter
// only if they leave too little for compactions.
inline bool IsTooFullForCopies(double disk_percent, double data_percent) {
  return 100 - disk_percent < data_percent / 16;
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SERVER_REPORT_H_
