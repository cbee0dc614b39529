// CompressionQueue lets other threads compress and check the data blocks of a
// table, while the builder makes the next ones. That takes a little more CPU
// time, so the queue is used only while SpareThread::is_wanted says so.
//
//   Add --> [batch] [batch] [batch] [batch] --> Deliver, in the same order
//                      |       |
//                the builder   spare threads
//
// The builder compresses a batch itself if the queue is full. So it never waits
// for a task that has not begun.
//
// Threads: thread-compatible. Tasks may outlive the queue, and use nothing of
//   the caller.
#ifndef LISSOM_TABLE_COMPRESSION_QUEUE_H_
#define LISSOM_TABLE_COMPRESSION_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "table/block_compressor.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "table/spare_thread.h"

namespace lissom {

class CompressionQueue {
 public:
  // About so much with one spare thread, from the first Add on. Each further
  // thread adds half as much, and a BlockCompressor.
  static constexpr size_t kMemoryBytes = size_t{2} << 20;

  struct Block {
    std::string_view raw;  // Or another draft (packed_block.h).
    Codec codec = Codec::kNone;
    std::string_view compressed = {};  // Only with a codec.
    // The queue only carries these.
    InternalKeyView separator;
    size_t hashes = 0;
    bool is_last = false;
  };

  // `compressor` and `spare` outlive the queue.
  CompressionQueue(BlockCompressor& compressor, const SpareThread& spare,
                   size_t block_size);

  // Must the next block, of so many bytes, be added? Otherwise the queue is
  // empty, and the caller compresses it. Requires: no Train follows.
  bool Takes(size_t bytes) {
    if (is_used_) return true;
    bytes_until_asked_ -= static_cast<int64_t>(bytes);
    return bytes_until_asked_ < 0 && Begin();
  }
  // Copies the block, which is not compressed yet. Call Deliver next.
  void Add(const Block& block);
  // Calls `place` for some of the oldest blocks, or for `all`. After an error
  // the queue may only be destroyed.
  absl::Status Deliver(bool all,
                       absl::FunctionRef<absl::Status(const Block&)> place);

  uint64_t raw_bytes() const { return raw_bytes_; }  // 0: it is empty.
  // Those of the spare threads. Requires: the queue is empty.
  uint64_t frame_check_failures() const;

 private:
  class Batch;
  class Ring;

  bool Begin();
  void Submit();

  BlockCompressor& compressor_;
  const SpareThread& spare_;
  const size_t batch_bytes_;
  int64_t bytes_until_asked_;
  bool is_used_ = false;
  std::shared_ptr<Ring> ring_;  // Null until the queue is first used.
  uint64_t submitted_ = 0;      // Batches.
  uint64_t delivered_ = 0;
  uint64_t raw_bytes_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_COMPRESSION_QUEUE_H_
