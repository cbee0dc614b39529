// SmallDb is a database in memory whose work runs in the thread of the test,
// and whose time passes when that thread waits.
#ifndef LISSOM_TESTS_DB_TRANSACTION_SMALL_DB_H_
#define LISSOM_TESTS_DB_TRANSACTION_SMALL_DB_H_

#include <cstdint>
#include <memory>
#include <string_view>

#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom {

inline constexpr TransactionOptions kWithLocks = {};
inline constexpr TransactionOptions kOptimistically = {
    .concurrency = TransactionOptions::Concurrency::kOptimistic};

struct CountingOrder final : Comparator {
  int Compare(std::string_view a, std::string_view b) const override {
    ++comparisons;
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.Counting"; }
  mutable uint64_t comparisons = 0;
};

struct SmallDb {
  // With `threads` it has a pool of threads. Then no wait ends by time.
  explicit SmallDb(const Options& given = {}, bool threads = false)
      : options(given) {
    options.create_if_missing = true;
    if (options.file_system == nullptr) {
      options.file_system = std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
    }
    options.info_log = std::make_shared<NullLogger>();
    options.clock = clock;
    options.write_buffer_size = 1 << 20;
    options.compression = {Compression::None()};
    if (!threads) {
      options.executor = std::make_shared<SimulatedExecutor>(1, clock);
    }
    db = DB::Open(options, "/db").value();
  }
  ~SmallDb() { SyncPoints::ClearAll(); }
  DB* operator->() const { return db.get(); }

  const std::shared_ptr<ManualClock> clock =
      std::make_shared<ManualClock>(absl::FromUnixSeconds(1000));
  Options options;
  std::unique_ptr<DB> db;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_TRANSACTION_SMALL_DB_H_
