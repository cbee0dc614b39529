// ShapeClient is what a phase of a shape (shapes.h) uses its databases through.
// It collects batches, and makes a digest of every byte that it reads.
//
// After an error all calls do nothing, and Finish returns that error.
// Thread-compatible. It borrows the databases.
#ifndef LISSOM_BENCHMARKS_COMPARE_SHAPE_CLIENT_H_
#define LISSOM_BENCHMARKS_COMPARE_SHAPE_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "benchmarks/bench/engine.h"
#include "benchmarks/compare/engines.h"
#include "benchmarks/compare/protocol.h"

namespace lissom::bench {

class ShapeClient {
 public:
  struct Range {
    std::string_view from = {};
    std::string_view prefix = {};  // The first key without it ends the scan.
    uint64_t max_entries = std::numeric_limits<uint64_t>::max();  // Not 0.
    Direction direction = Direction::kForward;
    bool use_prefix_filter = false;
    std::string* last_key = nullptr;  // Gets the last key that is read, if any.
    std::vector<std::string>* keys = nullptr;  // Each key is appended to it.
  };

  // It commits after every `batch_size` changes.
  // Requires: there is at least one partition.
  ShapeClient(const Partitions& partitions, uint64_t batch_size);

  // Commits the batch before it is full, unless it is empty.
  void Commit();
  // Commits, and sends later changes and reads to this partition. At first they
  // go to partition 0.
  void UsePartition(size_t index);
  // Sends later changes and reads to this column family of the partition. A
  // batch may have changes of several families.
  void UseFamily(size_t index);
  // Commits, and flushes one partition after the other.
  void FlushAll();

  // Commits, and waits until no flush or compaction is running. Unlike
  // Engine::Settle, it does not ask for the work that an engine has postponed.
  void AwaitRunningJobs();
  // Calls `work` in `count` threads, each with its number and its own client,
  // and adds up what these clients have done. `work` must only read, so that
  // the digest does not depend on timing.
  void InThreads(
      uint64_t count,
      absl::FunctionRef<void(uint64_t thread, ShapeClient& client)> work);

  void Put(std::string_view key, std::string_view value);
  void Delete(std::string_view key);
  void DeleteRange(std::string_view begin, std::string_view end);
  // The view is valid until the next Get, and empty if the key is absent.
  std::string_view Get(std::string_view key);
  // Only the number and the total size of the entries go into the digest.
  void MultiGet(std::span<const std::string_view> keys);
  // Each scan has a new cursor.
  void Scan(const Range& range);

  // Commits the last batch, and sets the digest, the bytes put, the entries
  // found and the operations. These are the changes, the keys of Gets and the
  // scans; a scan without a prefix counts each entry.
  absl::Status Finish(Reply* reply);

 private:
  void CountChange();
  void AddToDigest(std::string_view bytes);
  absl::Status ReadRange(const Range& range);

  const Partitions& partitions_;
  std::vector<std::unique_ptr<Session>> sessions_;  // One for each partition.
  Session* session_ = nullptr;                      // The one in use.
  const uint64_t batch_size_;
  absl::Status status_;
  uint64_t uncommitted_ = 0;
  uint64_t operations_ = 0;
  uint64_t put_bytes_ = 0;
  uint64_t found_ = 0;
  uint64_t digest_ = 0;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_SHAPE_CLIENT_H_
