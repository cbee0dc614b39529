// ShapeClient is what a phase of a shape (shapes.h) uses a database through. It
// collects batches, and makes a digest of every byte that it reads.
//
// After an error all calls do nothing, and Finish returns that error.
// Thread-compatible. It borrows the session.
#ifndef LISSOM_BENCHMARKS_COMPARE_SHAPE_CLIENT_H_
#define LISSOM_BENCHMARKS_COMPARE_SHAPE_CLIENT_H_

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "benchmarks/bench/engine.h"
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
  };

  // It commits after every `batch_size` changes.
  ShapeClient(Session& session, uint64_t batch_size)
      : session_(session), batch_size_(batch_size) {}

  void Put(std::string_view key, std::string_view value);
  void Delete(std::string_view key);
  // The view is valid until the next Get, and empty if the key is absent.
  std::string_view Get(std::string_view key);
  // Each scan has a new cursor.
  void Scan(const Range& range);

  // Commits the last batch, and sets the digest, the entries found and the
  // operations. These are the changes, the Gets and the scans; a scan without a
  // prefix counts each entry.
  absl::Status Finish(Reply* reply);

 private:
  void CountChange();
  void Commit();
  void AddToDigest(std::string_view bytes);
  absl::Status ReadRange(const Range& range);

  Session& session_;
  const uint64_t batch_size_;
  absl::Status status_;
  uint64_t uncommitted_ = 0;
  uint64_t operations_ = 0;
  uint64_t found_ = 0;
  uint64_t digest_ = 0;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_SHAPE_CLIENT_H_
