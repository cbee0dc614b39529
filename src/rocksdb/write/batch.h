// Batch keeps changes in RocksDB's format, because programs parse these bytes,
// store them and send them to each other. A write translates them.
//
//   batch  = sequence (8 bytes), count (4 bytes), record...
//   record = tag (1 byte), [family (varint)], key, [value]
//
// Keys and values begin with their size as a varint. The count leaves out the
// records of log data. In a family with timestamps, a key ends with one.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_ROCKSDB_WRITE_BATCH_H_
#define LISSOM_SRC_ROCKSDB_WRITE_BATCH_H_

#include <rocksdb/c.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "src/rocksdb/errors.h"

namespace lissom::rocksdb_c {

struct Record {
  enum class Kind : uint8_t {
    kPut,
    kMerge,
    kDeleteRange,  // The value is the end of the range.
    kDelete,
    kSingleDelete,
    kLogData,  // The key is the data.
  };

  Kind kind = Kind::kPut;
  uint32_t family = 0;
  std::string_view key = {};
  std::string_view value = {};
};

class Batch {
 public:
  static constexpr size_t kHeaderBytes = 12;

  Batch() = default;
  explicit Batch(std::string_view bytes);  // They are checked when read.
  // The same without a copy. Throws Corruption if they lack the header.
  static Batch Adopt(std::string bytes);

  const std::string& bytes() const { return bytes_; }
  uint32_t count() const;
  // It grows with each change, also of the save points.
  uint64_t version() const { return version_; }
  void set_sequence(uint64_t sequence);
  void set_max_bytes(size_t max_bytes) { max_bytes_ = max_bytes; }  // 0: any.
  // The size of the timestamps in changes that name no family.
  size_t default_timestamp_bytes() const { return default_timestamp_bytes_; }
  void set_default_timestamp_bytes(size_t bytes) {
    default_timestamp_bytes_ = bytes;
  }
  // Returns whether a change waits for SetTimestamps.
  bool lacks_timestamps() const { return lacks_timestamps_; }
  // A change that could not be added makes the whole batch fail.
  Mark& mark() { return mark_; }

  void Add(const Record& record);
  // Adds the record with zeros in place of its timestamp.
  void AddWithoutTimestamp(Record record, size_t timestamp_bytes);
  // Overwrites the end of each key whose family `has_timestamps`.
  void SetTimestamps(std::string_view timestamp,
                     absl::FunctionRef<bool(uint32_t family)> has_timestamps);
  void Clear();  // Also clears the mark.
  void SetSavePoint();
  // Both throw NotFound if there is no save point.
  void RollbackToSavePoint();
  void PopSavePoint();
  std::vector<size_t> SavePointOffsets() const;  // Oldest first.

  // Returns the record at `offset`, and moves `offset` behind it. Its views are
  // valid until the next change. Throws Corruption if there is no record.
  Record Read(size_t& offset) const;
  // Throws if the batch is marked, or its count is wrong.
  void ForEach(absl::FunctionRef<void(const Record&)> visit) const;

  // Returns the smallest size that the batch had since the last call.
  size_t TakeMinSize();

 private:
  struct SavePoint {
    size_t size;
    uint32_t count;
  };

  void set_count(uint32_t count);
  void Truncate(SavePoint to);

  std::string bytes_ = std::string(kHeaderBytes, '\0');
  std::vector<SavePoint> save_points_;
  size_t max_bytes_ = 0;
  size_t default_timestamp_bytes_ = 0;
  bool lacks_timestamps_ = false;
  size_t min_size_ = SIZE_MAX;
  uint64_t version_ = 0;
  Mark mark_;
};

}  // namespace lissom::rocksdb_c

// It has no destructor, because a program frees the handle of a transaction's
// batch with rocksdb_free.
struct rocksdb_writebatch_t {
  explicit rocksdb_writebatch_t(lissom::rocksdb_c::Batch& its)
      : batch(&its), mark(its.mark()) {}

  lissom::rocksdb_c::Batch* batch;
  lissom::rocksdb_c::Mark& mark;
};

namespace lissom::rocksdb_c {

// Returns a handle for rocksdb_writebatch_destroy.
rocksdb_writebatch_t* NewBatchHandle(Batch batch);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_WRITE_BATCH_H_
