// Store is an open database. All Python objects that belong to it share it, so
// closing it beside other threads is safe: the DB is deleted only with the last
// of them.
//
// A thread that releases the GIL may wait 5 ms to get it back. So small reads
// and writes first try whether they can do without waiting.
//
// Threads: its functions and its destructor need the GIL.
#ifndef LISSOM_SRC_PYTHON_STORE_H_
#define LISSOM_SRC_PYTHON_STORE_H_

#include <memory>

#include "lissom/db.h"
#include "src/python/cache_limit.h"
#include "src/python/lock_waits.h"
#include "src/python/waiting.h"

namespace lissom::python {

class Store {
 public:
  // A write of up to so many bytes may keep the GIL.
  static constexpr size_t kSmallBytes = 16 << 10;

  Store(std::unique_ptr<DB> db, bool read_only, CacheLimit limit);
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;
  ~Store();

  // Closes the databases that are still open when the interpreter has ended.
  static void CloseAll();

  DB& db() const { return *db_; }
  CacheLimit& cache_limit() { return cache_limit_; }
  LockWaits& lock_waits() { return lock_waits_; }
  bool closed() const { return closed_; }
  absl::Status Close();  // Only the first call can fail.

  // Both run `work` without the GIL. The second is for all that may hold up the
  // writes of other threads.
  template <typename Work>
  auto Read(Work work) {
    return WithoutGil(fork_, work);
  }
  template <typename Work>
  auto Write(Work work) {
    const Writing writing(*this);
    return WithoutGil(fork_, work);
  }
  // For work that Ctrl-C stops.
  absl::Status Long(
      absl::FunctionRef<absl::Status(const std::stop_token&)> work) {
    const Writing writing(*this);
    return Interruptibly(fork_, work);
  }

  // Calls read(ReadOptions&), perhaps twice.
  template <typename Work>
  absl::Status ReadKey(Work read) {
    ReadOptions options = {.read_tier = ReadTier::kCacheOnly};
    absl::Status status = read(options);
    if (!absl::IsUnavailable(status)) return status;
    options.read_tier = ReadTier::kAll;
    cache_limit_.Apply();
    return Read([&] { return read(options); });
  }

  // Calls write(WriteOptions), perhaps twice.
  template <typename Work>
  absl::Status WriteBytes(size_t bytes, const WriteOptions& options,
                          Work write) {
    // Behind another write, this one might wait for a sync. And no_slowdown
    // would turn low_pri off.
    if (!options.sync && !options.low_pri && bytes <= kSmallBytes &&
        writes_ == 0) {
      absl::Status status = write(WriteOptions{.no_slowdown = true});
      if (!absl::IsUnavailable(status)) return status;
    }
    return Write([&] { return write(options); });
  }

 private:
  struct Writing {
    explicit Writing(Store& its) : store(its) { ++store.writes_; }
    ~Writing() { --store.writes_; }
    Store& store;
  };

  std::unique_ptr<DB> db_;
  const Fork fork_;
  CacheLimit cache_limit_;
  LockWaits lock_waits_;
  bool closed_ = false;
  int writes_ = 0;  // Those that run without the GIL.
};

}  // namespace lissom::python

#endif  // LISSOM_SRC_PYTHON_STORE_H_
