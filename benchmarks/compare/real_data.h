// RealData is a list of real records, repeated without end. Entry i is record
// i % records() of copy i / records(), and the number of the copy is the start
// of its key:
//
//   0000/0ad  0000/0ad-data ... 0000/zzuf  0001/0ad ...
//
// So the keys ascend with i, and two copies of a record are a whole source
// apart. Immutable.
#ifndef LISSOM_BENCHMARKS_COMPARE_REAL_DATA_H_
#define LISSOM_BENCHMARKS_COMPARE_REAL_DATA_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::bench {

class RealData {
 public:
  using Records = std::map<std::string, std::string>;

  // Entries exist for so many copies.
  static constexpr uint64_t kMaxCopies = 10'000;

  // Requires: there is at least one record, and all have less than 4 GiB.
  explicit RealData(const Records& records);

  // Writes the records of the first `entries` entries, for the processes of the
  // engines.
  absl::Status Write(const std::string& path, uint64_t entries) const;
  // kDataLoss: the file is missing, or Write has not made it.
  static absl::StatusOr<RealData> Read(const std::string& path);

  uint64_t records() const { return starts_.size() - 1; }

  // The result is a view of `buffer`.
  std::string_view Key(uint64_t entry, std::string& buffer) const;
  std::string_view Value(uint64_t entry) const;
  // The key without the number of a copy. Requires: record < records().
  std::string_view RecordKey(uint64_t record) const;

  // The bytes of the keys and values of the first `entries` entries.
  uint64_t BytesOf(uint64_t entries) const;
  // The smallest number of entries that have at least `bytes` bytes.
  uint64_t EntriesFor(uint64_t bytes) const;

 private:
  struct Start {
    uint32_t key = 0;
    uint32_t value = 0;
  };

  RealData() = default;
  void Add(std::string_view key, std::string_view value);

  // Keys are apart from values, so that a reader who needs only keys takes
  // little of the processor's cache from the engine.
  std::string keys_;
  std::string values_;
  std::vector<Start> starts_ = {{}};  // Of each record, and the end.
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_REAL_DATA_H_
