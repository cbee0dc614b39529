#include "src/rocksdb/resources/resources.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "lissom/testing/memory_file_system.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {

size_t AffordableBytes() {
  static constinit std::atomic<size_t> bytes{0};  // All threads find the same.
  if (bytes == 0) bytes = *Options().WithSizes().memory_budget;
  return bytes;
}

// Reads need a few blocks, however small the cache is.
size_t Cache::BlockBytes() const {
  return std::clamp(capacity(), size_t{1} << 20, kMaxMemoryBytes);
}

void Cache::SetCapacity(size_t capacity) {
  capacity_ = capacity;
  own_.IfAny([this](BlockCache& blocks) { blocks.SetCapacity(BlockBytes()); });
}

size_t Cache::usage() const {
  size_t bytes = 0;
  const auto add = [&](const BlockCache& blocks) {
    bytes += blocks.usage() + blocks.lent();
  };
  own_.IfAny(add);
  instead_.IfAny(add);
  return bytes;
}

std::shared_ptr<BlockCache> Cache::Blocks(
    const std::shared_ptr<BlockCache>& instead) const {
  if (instead != nullptr) {
    instead_.Get([&] { return instead; });
    return instead;
  }
  return own_.Get(
      [this] { return std::make_shared<BlockCache>(BlockBytes()); });
}

MemtableMemory::Sizes MemtableLimit::Sizes() const {
  const size_t limit = bytes();
  if (limit == 0) return {.limit = AffordableBytes()};
  return {.limit = std::clamp(limit, size_t{128} << 10, kMaxMemoryBytes),
          .limits_one = true};
}

void MemtableLimit::SetBytes(size_t bytes) {
  bytes_ = bytes;
  memtables_.IfAny(
      [this](MemtableMemory& memory) { memory.SetSizes(Sizes()); });
}

size_t MemtableLimit::Read(size_t (MemtableMemory::*number)() const) {
  size_t result = 0;
  memtables_.IfAny([&](const MemtableMemory& it) { result = (it.*number)(); });
  return result;
}

std::shared_ptr<MemtableMemory> MemtableLimit::Memtables() {
  return memtables_.Get([this] {
    return std::make_shared<MemtableMemory>(
        Sizes(), cache_ == nullptr ? nullptr : cache_->Blocks());
  });
}

rocksdb_cache_t* CacheCreateLru(size_t capacity) {
  return new rocksdb_cache_t{std::make_shared<Cache>(capacity)};
}
rocksdb_cache_t* CacheCreateLruOpts(const rocksdb_lru_cache_options_t* given) {
  return CacheCreateLru(given->capacity);
}
rocksdb_cache_t* CacheCreateHyperClockOpts(
    const rocksdb_hyper_clock_cache_options_t* given) {
  return CacheCreateLru(given->capacity);
}
rocksdb_hyper_clock_cache_options_t* HyperClockCacheOptionsCreate(
    size_t capacity, size_t entry_bytes) {
  return new rocksdb_hyper_clock_cache_options_t{
      {.capacity = capacity, .estimated_entry_charge = entry_bytes}};
}
void CacheSetCapacity(rocksdb_cache_t* handle, size_t capacity) {
  handle->cache->SetCapacity(capacity);
}
size_t CacheGetCapacity(const rocksdb_cache_t* handle) {
  return handle->cache->capacity();
}
size_t CacheGetUsage(const rocksdb_cache_t* handle) {
  return handle->cache->usage();
}

rocksdb_write_buffer_manager_t* WriteBufferManagerCreateWithCache(
    size_t limit, const rocksdb_cache_t* cache, bool /*allow_stall*/) {
  return new rocksdb_write_buffer_manager_t{std::make_shared<MemtableLimit>(
      limit, cache == nullptr ? nullptr : cache->cache)};
}
rocksdb_write_buffer_manager_t* WriteBufferManagerCreate(size_t limit,
                                                         bool allow_stall) {
  return WriteBufferManagerCreateWithCache(limit, nullptr, allow_stall);
}
bool WriteBufferManagerEnabled(rocksdb_write_buffer_manager_t* manager) {
  return manager->limit->bytes() != 0;
}
bool WriteBufferManagerCostToCache(rocksdb_write_buffer_manager_t* manager) {
  return manager->limit->is_part_of_cache();
}
size_t WriteBufferManagerBufferSize(rocksdb_write_buffer_manager_t* manager) {
  return manager->limit->bytes();
}
void WriteBufferManagerSetBufferSize(rocksdb_write_buffer_manager_t* manager,
                                     size_t limit) {
  manager->limit->SetBytes(limit);
}
size_t WriteBufferManagerMemoryUsage(rocksdb_write_buffer_manager_t* manager) {
  return manager->limit->Read(&MemtableMemory::bytes);
}
size_t WriteBufferManagerMutableMemtableMemoryUsage(
    rocksdb_write_buffer_manager_t* manager) {
  return manager->limit->Read(&MemtableMemory::active_bytes);
}
size_t WriteBufferManagerDummyEntriesInCacheUsage(
    rocksdb_write_buffer_manager_t* manager) {
  return manager->limit->Read(&MemtableMemory::lent_bytes);
}

rocksdb_ratelimiter_t* RatelimiterCreate(int64_t bytes_per_second,
                                         int64_t refill_micros,
                                         int32_t fairness) {
  const int64_t rate =
      std::clamp<int64_t>(bytes_per_second, 1024, int64_t{1} << 50);
  return new rocksdb_ratelimiter_t{
      bytes_per_second, Check(RateLimiter::NewTokenBucket(
                            static_cast<uint64_t>(rate),
                            {.refill_period = std::clamp(
                                 absl::Microseconds(refill_micros),
                                 absl::Milliseconds(1), absl::Seconds(10)),
                             .fairness = std::clamp(fairness, 2, 1000)}))};
}

rocksdb_ratelimiter_t* RatelimiterCreateWithMode(int64_t bytes_per_second,
                                                 int64_t refill_micros,
                                                 int32_t fairness, int mode,
                                                 bool /*is_auto_tuned*/) {
  constexpr int kReadsOnly = 0;
  rocksdb_ratelimiter_t* const handle =
      RatelimiterCreate(bytes_per_second, refill_micros, fairness);
  handle->limits_writes = mode != kReadsOnly;
  return handle;
}

rocksdb_filterpolicy_t* FilterpolicyCreateBloom(double bits_per_key) {
  return new rocksdb_filterpolicy_t{bits_per_key};
}

rocksdb_env_t* CreateMemEnv() {
  return new rocksdb_env_t{
      {},
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false})};
}

void CreateDirIfMissing(rocksdb_env_t* env, const char* path) {
  CreateDirectoryIfMissing(*env->files, path);
}

}  // namespace lissom::rocksdb_c
