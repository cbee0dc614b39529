// What databases share: the environment, loggers, caches and limits. All of
// them are thread-safe.
#pragma once

#include <rocksdb/lissom/records.h>

namespace ROCKSDB_NAMESPACE {

// The file system and the background threads. It has no virtual functions for
// files or time, because the library would not call them.
class Env : public lissom_c::EnvEnums {
 public:
#include <rocksdb/lissom/Env.inc>

  explicit Env(std::shared_ptr<rocksdb_env_t> handle)
      : handle_(std::move(handle)) {}
  virtual ~Env() = default;

  static Env* Default() {
    static Env* const env = new Env(
        lissom_c::Own(rocksdb_create_default_env(), rocksdb_env_destroy));
    return env;
  }
  static Status CreateFromUri(const ConfigOptions&, const std::string& env_uri,
                              const std::string& fs_uri, Env** result,
                              std::shared_ptr<Env>* guard) {
    if (!env_uri.empty() || !fs_uri.empty()) {
      return Status::NotSupported("an Env from a URI", env_uri + fs_uri);
    }
    *result = Default();
    guard->reset();
    return Status::OK();
  }
  static Status CreateFromString(const ConfigOptions& config,
                                 const std::string& uri, Env** result,
                                 std::shared_ptr<Env>* guard) {
    return CreateFromUri(config, uri, "", result, guard);
  }
  virtual const char* Name() const { return "lissom"; }

  Status GetChildren(const std::string& path, std::vector<std::string>* names) {
    lissom_c::Records list;
    Status status = lissom_c::Call(rocksdb_cpp_list_directory, handle_.get(),
                                   path.c_str(), list.sink());
    names->clear();
    if (status.ok()) lissom_c::Parse(list[0]["names"], *names);
    return status;
  }

  void SetBackgroundThreads(int count, Priority pool = LOW) {
    (pool == HIGH  ? rocksdb_env_set_high_priority_background_threads
     : pool == LOW ? rocksdb_env_set_background_threads
                   : rocksdb_env_set_bottom_priority_background_threads)(
        handle_.get(), count);
  }
  int GetBackgroundThreads(Priority pool = LOW) {
    return (pool == HIGH  ? rocksdb_env_get_high_priority_background_threads
            : pool == LOW ? rocksdb_env_get_background_threads
                          : rocksdb_env_get_bottom_priority_background_threads)(
        handle_.get());
  }
  void IncBackgroundThreadsIfNeeded(int count, Priority pool) {
    if (count > GetBackgroundThreads(pool)) SetBackgroundThreads(count, pool);
  }
  void LowerThreadPoolIOPriority(Priority = LOW) {}
  void LowerThreadPoolCPUPriority(Priority = LOW) {}
  // Programs' jobs have threads of their own, as many as the pool has.
  void Schedule(void (*job)(void*), void* argument, Priority pool = LOW,
                void* /*tag*/ = nullptr,
                void (* /*unschedule*/)(void*) = nullptr) {
    const int threads = pool == USER ? 1 : GetBackgroundThreads(pool);
    if (!rocksdb_cpp_schedule(job, argument, pool, threads)) {
      lissom_c::Created<void>(nullptr);
    }
  }
  // The library starts its own threads without this function.
  virtual void StartThread(void (*function)(void*), void* argument) {
    std::thread(function, argument).detach();
  }

  uint64_t NowMicros() { return Nanos<std::chrono::system_clock>() / 1000; }
  uint64_t NowNanos() { return Nanos<std::chrono::steady_clock>(); }
  Status GetCurrentTime(int64_t* seconds) {
    *seconds = static_cast<int64_t>(NowMicros() / 1000000);
    return Status::OK();
  }
  void SleepForMicroseconds(int micros) {
    std::this_thread::sleep_for(std::chrono::microseconds(micros));
  }
  rocksdb_env_t* LissomHandle() const { return handle_.get(); }

 private:
  friend class EnvWrapper;

  template <typename Clock>
  static uint64_t Nanos() {
    const std::chrono::nanoseconds time = Clock::now().time_since_epoch();
    return static_cast<uint64_t>(time.count());
  }

  std::shared_ptr<rocksdb_env_t> handle_;
};

class EnvWrapper : public Env {
 public:
  explicit EnvWrapper(Env* base) : Env(base->handle_), target_(base) {}
  Env* target() const { return target_; }

 private:
  Env* target_;
};

// Returns an environment whose files are in memory. The caller owns it.
inline Env* NewMemEnv(Env* /*base*/) {
  return new Env(lissom_c::Own(rocksdb_create_mem_env(), rocksdb_env_destroy));
}

// Receives the lines of the file LOG instead of that file.
class Logger {
 public:
  explicit Logger(InfoLogLevel level = INFO_LEVEL) : level_(level) {}
  virtual ~Logger() = default;

  virtual void Logv(const char* /*format*/, va_list /*arguments*/) {}
  // Drops a line below the logger's level, and marks one that is not INFO.
  virtual void Logv(const InfoLogLevel level, const char* format,
                    va_list arguments) {
    constexpr const char* kMarks[] = {"[DEBUG] ", "", "[WARN] ", "[ERROR] ",
                                      "[FATAL] "};
    if (level < GetInfoLogLevel()) return;
    if (level >= HEADER_LEVEL) return LogHeader(format, arguments);
    Logv((kMarks[level] + std::string(format)).c_str(), arguments);
    if (level >= WARN_LEVEL) Flush();
  }
  virtual void LogHeader(const char* format, va_list arguments) {
    Logv(format, arguments);
  }
  virtual void Flush() {}
  virtual Status Close() {
    return std::exchange(is_closed_, true) ? Status() : CloseImpl();
  }
  virtual size_t GetLogFileSize() const { return SIZE_MAX; }
  virtual InfoLogLevel GetInfoLogLevel() const { return level_; }
  virtual void SetInfoLogLevel(const InfoLogLevel level) { level_ = level; }
  // Returns null unless this logger writes the file LOG.
  virtual rocksdb_logger_t* LissomHandle() const { return nullptr; }

 private:
  virtual Status CloseImpl() { return Status::OK(); }

  InfoLogLevel level_;
  bool is_closed_ = false;
};

// Formats a line as printf does. The logger may be null.
inline void Log(InfoLogLevel level, Logger* logger, const char* format, ...) {
  if (logger == nullptr || level < logger->GetInfoLogLevel()) return;
  va_list arguments;
  va_start(arguments, format);
  logger->Logv(level, format, arguments);
  va_end(arguments);
}
namespace lissom_c {
// The logger of a database that was opened without one.
class FileLogger final : public Logger {
 public:
  using Logger::Logger;
  void Logv(const char* format, va_list arguments) override {
    Logv(INFO_LEVEL, format, arguments);
  }
  void Logv(InfoLogLevel level, const char* format,
            va_list arguments) override {
    if (level < GetInfoLogLevel()) return;
    char line[4096];  // LOG would cut a longer line too.
    if (std::vsnprintf(line, sizeof(line), format, arguments) < 0) return;
    rocksdb_cpp_log(handle_.get(), level, line);
  }
  rocksdb_logger_t* LissomHandle() const override { return handle_.get(); }

 private:
  Owner<rocksdb_logger_t> handle_ =
      Own(rocksdb_cpp_create_file_logger(), rocksdb_logger_destroy);
};
}  // namespace lissom_c
// Shorter forms of Log, such as Warn.
#include <rocksdb/lissom/log.inc>

// A block cache. Of its settings, only the capacity has an effect.
class Cache final {
#include <rocksdb/lissom/Cache.inc>
  static inline Status CreateFromString(const ConfigOptions&,
                                        const std::string& text,
                                        std::shared_ptr<Cache>* result);
  const char* Name() const { return "LRUCache"; }
  void SetStrictCapacityLimit(bool) {}
  bool HasStrictCapacityLimit() const { return false; }
};

// All kinds of caches are the same.
inline std::shared_ptr<Cache> NewLRUCache(
    size_t capacity, int /*num_shard_bits*/ = -1, bool /*strict_limit*/ = false,
    double /*high_priority*/ = 0.5,
    const std::shared_ptr<MemoryAllocator>& = nullptr,
    bool /*adaptive_mutex*/ = false, CacheMetadataChargePolicy = {},
    double /*low_priority*/ = 0) {
  return std::make_shared<Cache>(rocksdb_cache_create_lru(capacity),
                                 lissom_c::Adopt());
}
inline std::shared_ptr<Cache> NewLRUCache(const LRUCacheOptions& options) {
  return NewLRUCache(options.capacity);
}
inline std::shared_ptr<Cache> NewClockCache(size_t capacity,
                                            int /*num_shard_bits*/ = -1,
                                            bool /*strict_limit*/ = false,
                                            CacheMetadataChargePolicy = {}) {
  return NewLRUCache(capacity);
}
inline std::shared_ptr<Cache> ShardedCacheOptions::MakeSharedCache() const {
  return NewLRUCache(capacity);
}
inline std::shared_ptr<Cache> LRUCacheOptions::MakeSharedRowCache() const {
  return NewLRUCache(capacity);
}

// Adds up the tables of its databases, and can limit their size.
class SstFileManager final {
#include <rocksdb/lissom/SstFileManager.inc>
};

inline SstFileManager* NewSstFileManager(
    Env* env, const std::shared_ptr<Logger>& = nullptr,
    const std::string& /*trash_directory*/ = "", int64_t delete_rate = 0,
    bool /*delete_existing_trash*/ = true, Status* status = nullptr,
    double max_trash_ratio = 0.25, uint64_t /*max_delete_chunk*/ = 0) {
  auto* const manager = new SstFileManager(
      rocksdb_sst_file_manager_create(env->LissomHandle()), {});
  manager->SetDeleteRateBytesPerSecond(delete_rate);
  manager->SetMaxTrashDBRatio(max_trash_ratio);
  if (status != nullptr) *status = Status::OK();
  return manager;
}

// Limits the memory of the memtables of several databases.
class WriteBufferManager final {
#include <rocksdb/lissom/WriteBufferManager.inc>
  explicit WriteBufferManager(size_t bytes,
                              const std::shared_ptr<Cache>& cache = {},
                              bool allow_stall = false)
      : WriteBufferManager(
            rocksdb_write_buffer_manager_create_with_cache(
                bytes, cache ? cache->LissomHandle() : nullptr, allow_stall),
            {}) {}
};

// Limits the rate at which flushes and compactions write. Reads have no limit.
class RateLimiter final {
#include <rocksdb/lissom/RateLimiter.inc>
  enum class Mode { kReadsOnly, kWritesOnly, kAllIo };
};

inline RateLimiter* NewGenericRateLimiter(
    int64_t bytes_per_second, int64_t refill_micros = 100000,
    int32_t fairness = 10,
    RateLimiter::Mode mode = RateLimiter::Mode::kWritesOnly,
    bool auto_tuned = false) {
  return new RateLimiter(rocksdb_ratelimiter_create_with_mode(
                             bytes_per_second, refill_micros, fairness,
                             static_cast<int>(mode), auto_tuned),
                         {});
}

}  // namespace ROCKSDB_NAMESPACE
