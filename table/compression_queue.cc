#include "table/compression_queue.h"

#include <algorithm>
#include <list>
#include <string>
#include <vector>

#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

// A batch takes about a millisecond, much longer than waking a thread.
constexpr size_t kBlocksInBatch = 48;
constexpr size_t kMaxBatchBytes = size_t{192} << 10;
// A task ends after so many batches, because other work may wait for its
// thread. A table must have as many before it gets help.
constexpr size_t kBatchesOfTask = 8;

}  // namespace

class CompressionQueue::Batch {
 public:
  size_t raw_bytes() const { return raw_.size(); }

  void Add(const Block& block) {
    items_.push_back({.raw = Keep(block.raw, raw_),
                      .separator = Keep(block.separator.user_key, rest_),
                      .trailer = block.separator.trailer,
                      .hashes = block.hashes,
                      .is_last = block.is_last});
  }

  // After an exception it may be called again.
  void Compress(BlockCompressor& compressor) {
    for (Item& item : items_) {
      if (item.codec != Codec::kNone) continue;
      const Codec codec = compressor.Compress(item.raw.In(raw_), &scratch_);
      if (codec != Codec::kNone) item.compressed = Keep(scratch_, rest_);
      item.codec = codec;
    }
  }

  // Leaves the batch empty.
  absl::Status Deliver(absl::FunctionRef<absl::Status(const Block&)> place) {
    for (const Item& item : items_) {
      LISSOM_RETURN_IF_ERROR(
          place({.raw = item.raw.In(raw_),
                 .codec = item.codec,
                 .compressed = item.compressed.In(rest_),
                 .separator = {item.separator.In(rest_), item.trailer},
                 .hashes = item.hashes,
                 .is_last = item.is_last}));
    }
    items_.clear();
    raw_.clear();
    rest_.clear();
    return absl::OkStatus();
  }

 private:
  struct Piece {
    size_t at;
    size_t size;
    std::string_view In(std::string_view all) const {
      return all.substr(at, size);
    }
  };
  struct Item {
    Piece raw;
    Piece compressed = {};
    Piece separator;
    uint64_t trailer;
    size_t hashes;
    Codec codec = Codec::kNone;
    bool is_last;
  };

  static Piece Keep(std::string_view bytes, std::string& all) {
    all.append(bytes);
    return {all.size() - bytes.size(), bytes.size()};
  }

  std::vector<Item> items_;
  std::string raw_;
  std::string rest_;
  std::string scratch_;
};

// What the builder shares with the tasks.
// Batches have ascending numbers. One belongs to the thread that has taken it,
// and otherwise to the builder.
class CompressionQueue::Ring {
 public:
  explicit Ring(size_t max_tasks)
      : max_tasks_(max_tasks), batches_(2 * max_tasks + 2), states_(size()) {}

  size_t size() const { return batches_.size(); }
  Batch& at(uint64_t number) { return batches_[number % size()]; }

  // True: the caller must start a task that calls Help. A further task is only
  // started if the others have not yet taken the batch before this one.
  bool Submit(uint64_t number, const BlockCompressor& own) {
    MutexLock lock(mu_);
    const bool starts = tasks_ == 0 || (tasks_ < max_tasks_ && next_ < end_);
    if (starts && tasks_ == compressors_) {
      idle_.push_back(own.Twin());
      ++compressors_;
    }
    if (starts) ++tasks_;
    StateOf(number) = State::kWaiting;
    end_ = number + 1;
    ++since_task_began_;
    return starts;
  }

  // Has a task waited for its thread for a long time?
  bool LacksThread() {
    MutexLock lock(mu_);
    return tasks_ > 0 && since_task_began_ > size() * kBatchesOfTask;
  }

  void Help() {
    MutexLock lock(mu_);
    since_task_began_ = 0;
    std::list<BlockCompressor> taken;
    taken.splice(taken.begin(), idle_, idle_.begin());
    for (size_t n = 0; n < kBatchesOfTask && next_ < end_; ++n) {
      CompressNext(taken.front());
    }
    idle_.splice(idle_.begin(), taken);
    --tasks_;
  }

  // Requires: all batches are compressed, so all compressors are idle.
  uint64_t frame_check_failures() {
    MutexLock lock(mu_);
    uint64_t sum = 0;
    for (const BlockCompressor& one : idle_) sum += one.frame_check_failures();
    return sum;
  }

  // Returns whether the batch is compressed. With `must`, it is.
  bool Finish(uint64_t number, bool must, BlockCompressor& own) {
    MutexLock lock(mu_);
    while (StateOf(number) == State::kWaiting) {
      if (!must) return false;
      next_ < end_ ? CompressNext(own) : compressed_.Wait(mu_);
    }
    if (StateOf(number) == State::kCompressed) return true;
    MutexUnlock unlock(mu_);
    at(number).Compress(own);  // Another exception ends the job.
    return true;
  }

 private:
  enum class State : uint8_t { kWaiting, kCompressed, kFailed };

  State& StateOf(uint64_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return states_[number % size()];
  }

  void CompressNext(BlockCompressor& compressor)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const uint64_t number = next_++;
    State result = State::kFailed;
    {
      MutexUnlock unlock(mu_);
      Quietly([&] {
        at(number).Compress(compressor);
        result = State::kCompressed;
      });
    }
    StateOf(number) = result;
    compressed_.SignalAll();
  }

  const size_t max_tasks_;
  std::vector<Batch> batches_;
  Mutex mu_;  // No other lock is taken under it.
  CondVar compressed_;
  std::vector<State> states_ ABSL_GUARDED_BY(mu_);
  // There is one for each task. A task takes the one that was used last.
  std::list<BlockCompressor> idle_ ABSL_GUARDED_BY(mu_);
  size_t compressors_ = 0;  // Only the builder uses this count.
  // No thread has taken the batches from next_ up to end_.
  uint64_t next_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t end_ ABSL_GUARDED_BY(mu_) = 0;
  size_t tasks_ ABSL_GUARDED_BY(mu_) = 0;  // Those that wait or run.
  uint64_t since_task_began_ ABSL_GUARDED_BY(mu_) = 0;  // Batches.
};

CompressionQueue::CompressionQueue(BlockCompressor& compressor,
                                   const SpareThread& spare, size_t block_size)
    : compressor_(compressor),
      spare_(spare),
      batch_bytes_(std::min(kBlocksInBatch * block_size, kMaxBatchBytes) /
                   (compressor.is_slow() ? 12 : 1)),
      bytes_until_asked_(
          spare.is_wanted == nullptr || block_size > kMaxBatchBytes
              ? INT64_MAX
              : static_cast<int64_t>(kBatchesOfTask * batch_bytes_)) {}

bool CompressionQueue::Begin() {
  bytes_until_asked_ = static_cast<int64_t>(batch_bytes_);
  if (!compressor_.has_work() || !spare_.is_wanted()) return false;
  if (ring_ == nullptr) ring_ = std::make_shared<Ring>(spare_.max_tasks);
  is_used_ = !ring_->LacksThread();
  return is_used_;
}

void CompressionQueue::Add(const Block& block) {
  ring_->at(submitted_).Add(block);
  raw_bytes_ += block.raw.size();
}

void CompressionQueue::Submit() {
  if (ring_->Submit(submitted_++, compressor_)) {
    Quietly([this] {
      spare_.run([weak = std::weak_ptr(ring_)] {
        if (const std::shared_ptr<Ring> ring = weak.lock()) ring->Help();
      });
    });
  }
  is_used_ = spare_.is_wanted() && !ring_->LacksThread();
}

absl::Status CompressionQueue::Deliver(
    bool all, absl::FunctionRef<absl::Status(const Block&)> place) {
  // If this happens often, batches stay too small to be worth it.
  if (all)
    bytes_until_asked_ =
        std::max(bytes_until_asked_, static_cast<int64_t>(batch_bytes_));
  if (raw_bytes_ == 0) return absl::OkStatus();
  if (!all && ring_->at(submitted_).raw_bytes() < batch_bytes_) {
    return absl::OkStatus();
  }
  Submit();
  if (all) is_used_ = false;
  for (; delivered_ < submitted_; ++delivered_) {
    const bool is_full = submitted_ - delivered_ == ring_->size();
    if (!ring_->Finish(delivered_, is_full || !is_used_, compressor_)) break;
    raw_bytes_ -= ring_->at(delivered_).raw_bytes();
    LISSOM_RETURN_IF_ERROR(ring_->at(delivered_).Deliver(place));
  }
  return absl::OkStatus();
}

uint64_t CompressionQueue::frame_check_failures() const {
  return ring_ == nullptr ? 0 : ring_->frame_check_failures();
}

}  // namespace lissom
