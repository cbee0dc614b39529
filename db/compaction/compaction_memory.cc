#include "db/compaction/compaction_memory.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "db/compaction/plan_maker.h"
#include "db/output/table_output.h"
#include "table/block/block_dictionary.h"
#include "table/compression_queue.h"
#include "table/frames/frame_encoder.h"
#include "table/packed/value_dictionary.h"
#include "util/threads/sync_point.h"
#include "util/threads/thread_pool.h"

namespace lissom {

namespace {

bool WritesBlobs(const CompactionPlan& plan,
                 const ColumnFamilyOptions& options) {
  return options.min_blob_size == Options::kAutoBlobSize
             ? plan.moved_blob_bytes() > 0
             : options.min_blob_size != 0;
}

// They may belong to any CompactionMemory.
constinit thread_local int requests_of_thread = 0;

// The builder and the thread that helps it each have an encoder for every
// dictionary, and may train another one. Dictionaries count themselves.
size_t PackingBytes(const CompactionPlan& plan,
                    const ColumnFamilyOptions& options) {
  constexpr size_t kBytesOfTraining = size_t{1} << 20;
  // Values that a flush could have packed, and has not, mostly keep frames.
  const bool packs =
      CompressionOf(options, plan.output_level).packs_values() &&
      (!CompressionOf(options, plan.start_level).packs_values() ||
       SumOf(plan.tables(), &TableMetadata::has_value_dictionaries) > 0);
  if (!packs) return 0;
  return 2 * (kMaxValueDictionaries * sizeof(FrameEncoder) + kBytesOfTraining);
}

}  // namespace

void FitReadahead(CompactionPlan& plan, size_t cache_bytes) {
  constexpr size_t kMinBytes = size_t{128} << 10;
  const size_t share = cache_bytes / 8 / plan.runs().size();
  plan.readahead_bytes =
      std::min(plan.readahead_bytes, std::max(share, kMinBytes));
}

size_t BufferBytes(const CompactionPlan& plan,
                   const ColumnFamilyOptions& options, bool direct_io) {
  if (plan.is_only_an_edit()) return 0;
  // How much a table builder collects.
  constexpr uint64_t kMinOutputBytes = uint64_t{1} << 20;
  constexpr uint64_t kMaxOutputBytes = uint64_t{4} << 20;
  size_t samples =
      DictionarySampleBytes(CompressionOf(options, plan.output_level));
  uint64_t readahead = 0;
  for (const auto& [level, run] : plan.runs()) {
    readahead += std::min<uint64_t>(plan.readahead_bytes, TotalBytes(run));
  }
  if (!plan.shortcuts.empty()) {  // They read and write one more level.
    readahead += plan.readahead_bytes;
    samples = std::max(samples, DictionarySampleBytes(CompressionOf(
                                    options, plan.output_level + 1)));
  }
  // A builder holds the samples, and copies them once to make the dictionary.
  // Afterwards it may have a CompressionQueue.
  const bool compresses = CompressionOf(options, plan.output_level).enabled();
  const size_t queue = compresses
                           ? std::min<uint64_t>(plan.input_bytes(),
                                                CompressionQueue::kMemoryBytes)
                           : 0;
  const size_t direct = direct_io ? WritableFile::kDirectIoBufferBytes : 0;
  return direct + readahead +
         std::clamp(TotalBytes(plan.tables()), kMinOutputBytes,
                    kMaxOutputBytes) +
         (WritesBlobs(plan, options) ? 2 * BlobWriter::kWriteBytes + direct
                                     : 0) +
         std::max(2 * samples, queue) + PackingBytes(plan, options);
}

CompactionMemory::Request::Request(CompactionMemory& memory, size_t bytes,
                                   Mutex& mu, CondVar& cv,
                                   const RateLimiter* limiter)
    : memory_(memory),
      bytes_(bytes),
      mu_(mu),
      cv_(cv),
      limiter_(limiter),
      granted_(bytes == 0) {
  if (bytes_ == 0) return;
  MutexLock lock(memory_.mu_);
  memory_.requests_.push_back(this);
  if (++requests_of_thread > 1) granted_.store(true, std::memory_order_relaxed);
  memory_.Grant();
}

CompactionMemory::Request::~Request() {
  if (bytes_ == 0) return;
  MutexLock lock(memory_.mu_);
  std::erase(memory_.requests_, this);
  --requests_of_thread;
  memory_.Grant();
}

bool CompactionMemory::Request::Wait(absl::FunctionRef<bool()> cancelled,
                                     absl::FunctionRef<bool()> is_urgent,
                                     absl::FunctionRef<double()> measure) {
  // The pool must still begin the compactions of other limiters.
  const void* obstacle = limiter_;
  if (obstacle == nullptr) obstacle = &memory_;
  while (!granted_.load(std::memory_order_relaxed)) {
    const ThreadPool::Absence absence(TaskQueues::kPaused, obstacle);
    LISSOM_SYNC_POINT("CompactionMemory:Waits");
    bool measures = false;
    {
      MutexLock lock(mu_);
      // Do not wait through the executor. It could run another task here, or
      // start a thread for each database that waits.
      while (true) {
        if (granted_.load(std::memory_order_relaxed)) return true;
        if (cancelled()) return false;
        measures = !rate_ && needs_rate_.load(std::memory_order_relaxed);
        if (measures || (!is_urgent_ && is_urgent())) break;
        cv_.Wait(mu_);
      }
    }
    const std::optional<double> rate = measures ? measure() : rate_;
    MutexLock lock(memory_.mu_);
    rate_ = rate;
    if (!measures) is_urgent_ = true;
    memory_.Grant();
  }
  return true;
}

bool CompactionMemory::Request::HasItsTurn() const {
  return granted_.load(std::memory_order_relaxed) && !is_extra_;
}

void CompactionMemory::Request::Wake() {
  if (thread_ == std::this_thread::get_id()) return;
  MutexLock lock(mu_);
  cv_.SignalAll();
}

void CompactionMemory::Grant() {
  size_t used = 0;
  bool has_extra = false;
  for (const Request* request : requests_) {
    if (!request->granted_.load(std::memory_order_relaxed)) continue;
    used += request->bytes_;
    has_extra = has_extra || request->is_extra_;
  }
  bool older_one_waits = false;
  for (Request* request : requests_) {
    if (request->granted_.load(std::memory_order_relaxed)) continue;
    if (older_one_waits ||
        (used + request->bytes_ > limit_ && !OnlyItsDatabaseRuns(*request))) {
      older_one_waits = true;
      if (!IsTurnOfItsLimiter(*request)) {
        if (has_extra || !request->is_urgent_) continue;
        has_extra = request->is_extra_ = true;
      }
    }
    used += request->bytes_;
    request->granted_.store(true, std::memory_order_relaxed);
    request->Wake();
  }
}

// An urgent request does not count: a series of them must not keep the oldest
// request waiting.
bool CompactionMemory::OnlyItsDatabaseRuns(const Request& request) const {
  return std::ranges::none_of(requests_, [&request](const Request* other) {
    return other->HasItsTurn() && &other->mu_ != &request.mu_;
  });
}

// If other limiters are in the way, the request is told to measure its own.
bool CompactionMemory::IsTurnOfItsLimiter(Request& request) const {
  if (request.limiter_ == nullptr) return false;
  std::array<const RateLimiter*, kMinLimiters - 1> others = {};
  size_t count = 0;
  for (const Request* other : requests_) {
    if (!other->HasItsTurn()) continue;
    if (other->limiter_ == request.limiter_) return false;
    if (std::ranges::count(others, other->limiter_) > 0) continue;
    if (4 * other->rate_.value_or(0) < request.rate_.value_or(0)) continue;
    if (count == others.size()) {
      if (!request.needs_rate_.exchange(true)) request.Wake();
      return false;
    }
    others[count++] = other->limiter_;
  }
  return true;
}

}  // namespace lissom
