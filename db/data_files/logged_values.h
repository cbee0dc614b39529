// LoggedValues says where the values of large puts are in one WAL, so that a
// flush can adopt that WAL as a blob file instead of copying them. It may lack
// any value, and takes at most 1/16 as much memory as the WAL has bytes.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_DATA_FILES_LOGGED_VALUES_H_
#define LISSOM_DB_DATA_FILES_LOGGED_VALUES_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "table/format/internal_key.h"
#include "util/file_id.h"

namespace lissom {

// Smaller values never go into automatic blob files. Neither does any value of
// a memtable whose entries are on average smaller than the second size.
inline constexpr size_t kMinAutomaticValue = 1000;
inline constexpr size_t kMinAverageOfSeparated = 256;

class LoggedValues {
 public:
  // Offsets have 32 bits, so a longer WAL cannot be adopted.
  static constexpr uint64_t kMaxLogBytes = UINT32_MAX;

  explicit LoggedValues(SequenceNumber first) : first_(first) {}

  // Requires: the sequence numbers ascend, from `first` on.
  void Add(SequenceNumber sequence, uint64_t offset) {
    const uint64_t index = sequence - first_;
    if (offset > kMaxLogBytes || index > offset / 128) return;
    offsets_.resize(index);
    offsets_.push_back(static_cast<uint32_t>(offset));
  }
  // Returns 0 if the change is no large put, or was not added.
  uint64_t OffsetOf(SequenceNumber sequence) const {
    return sequence - first_ < offsets_.size() ? offsets_[sequence - first_]
                                               : 0;
  }

  struct Log {
    uint64_t number = 0;
    uint64_t size = 0;
    FileId id = {};
  };
  Log log;  // Set when the WAL has ended.

 private:
  const SequenceNumber first_;
  std::vector<uint32_t> offsets_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_LOGGED_VALUES_H_
