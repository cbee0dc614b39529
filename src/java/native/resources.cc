// The native side of Resource: what several databases may share.
#include "src/rocksdb/resources/resources.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/time/clock.h"
#include "src/java/native/glue.h"
#include "src/rocksdb/options/options.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

// Counts what passes another limiter. It is thread-safe.
struct CountingLimiter final : RateLimiter {
  uint64_t MostBytes() const override { return inner->MostBytes(); }
  bool Request(uint64_t size, IoContext::Priority priority,
               Waiter& waiter) override {
    if (!inner->Request(size, priority, waiter)) return false;
    bytes += size;
    ++requests;
    return true;
  }

  std::shared_ptr<RateLimiter> inner;
  std::atomic<uint64_t> bytes = 0;
  std::atomic<uint64_t> requests = 0;
};

// One of the fields is set.
struct Resource {
  std::shared_ptr<c::Cache> cache = nullptr;
  std::shared_ptr<c::DefaultCaches> default_caches = nullptr;
  std::shared_ptr<c::MemtableLimit> memtable_limit = nullptr;
  std::shared_ptr<CountingLimiter> limiter = nullptr;
  std::shared_ptr<c::FileManager> file_manager = nullptr;
  std::shared_ptr<FileSystem> files = nullptr;
};

void AttachResource(const Resource* it, rocksdb_options_t* options) {
  if (it->cache) options->table.cache = it->cache;
  if (it->default_caches) options->default_caches = it->default_caches;
  if (it->memtable_limit) options->memtable_limit = it->memtable_limit;
  if (it->limiter) options->rate_limiter = it->limiter;
  if (it->file_manager) options->file_manager = it->file_manager;
  if (it->files) options->files = it->files;
}

Resource* NewCache(size_t bytes) {
  return new Resource{.cache = std::make_shared<c::Cache>(bytes)};
}
size_t UsageOfCache(const Resource* it) { return it->cache->usage(); }

Resource* NewDefaultCaches() {
  return new Resource{.default_caches = std::make_shared<c::DefaultCaches>()};
}

Resource* NewMemtableLimit(const Resource* cache, size_t bytes) {
  return new Resource{.memtable_limit = std::make_shared<c::MemtableLimit>(
                          bytes, cache->cache)};
}

Resource* NewLimiter(int64_t rate, int64_t refill_micros, int32_t fairness) {
  const std::unique_ptr<rocksdb_ratelimiter_t> made(
      c::RatelimiterCreate(rate, refill_micros, fairness));
  auto limiter = std::make_shared<CountingLimiter>();
  limiter->inner = made->limiter;
  return new Resource{.limiter = std::move(limiter)};
}
void SetRate(const Resource* it, uint64_t rate) {
  c::Check(it->limiter->inner->SetBytesPerSecond(
      std::clamp<uint64_t>(rate, 1024, uint64_t{1} << 50)));
}
void RequestBytes(const Resource* it, uint64_t bytes) {
  struct Sleeper final : RateLimiter::Waiter {
    bool WaitFor(absl::Duration time) override {
      absl::SleepFor(time);
      return true;
    }
  } sleeper;
  CountingLimiter& limiter = *it->limiter;
  for (uint64_t left = bytes, part = 0; left != 0; left -= part) {
    part = std::clamp<uint64_t>(limiter.MostBytes(), 1, left);
    limiter.inner->Request(part, IoContext::Priority::kCompaction, sleeper);
  }
  limiter.bytes += bytes;
  ++limiter.requests;
}
uint64_t GrantedBytes(const Resource* it) { return it->limiter->bytes; }
uint64_t GrantedRequests(const Resource* it) { return it->limiter->requests; }

Resource* NewFileManager() {
  return new Resource{.file_manager = std::make_shared<c::FileManager>()};
}
void LimitFiles(const Resource* it, uint64_t bytes) {
  it->file_manager->set_limit(bytes);
  it->file_manager->NoteChange();
}
uint64_t BytesOfFiles(const Resource* it) {
  return it->file_manager->TotalBytes();
}

Resource* NewMemoryFiles() {
  const std::unique_ptr<rocksdb_env_t> env(c::CreateMemEnv());
  return new Resource{.files = env->files};
}

void SetPoolThreads(bool for_flushes, int threads) {
  rocksdb_env_t env;
  (for_flushes ? c::EnvSetHighPriorityBackgroundThreads
               : c::EnvSetBackgroundThreads)(&env, threads);
}

const Natives kResourceNatives(
    "Resource",
    {Native<AttachResource>("attach"), Native<Delete<Resource>>("free"),
     Native<NewCache>("newCache"), Native<UsageOfCache>("usageOfCache"),
     Native<NewDefaultCaches>("newDefaultCaches"),
     Native<NewMemtableLimit>("newMemtableLimit"),
     Native<NewLimiter>("newLimiter"), Native<SetRate>("setRate"),
     Native<RequestBytes>("request"), Native<GrantedBytes>("grantedBytes"),
     Native<GrantedRequests>("grantedRequests"),
     Native<NewFileManager>("newFileManager"), Native<LimitFiles>("limitFiles"),
     Native<BytesOfFiles>("bytesOfFiles"),
     Native<NewMemoryFiles>("newMemoryFiles"),
     Native<SetPoolThreads>("setPoolThreads")});

}  // namespace
}  // namespace lissom::java
