// A database in memory for the tests of how large values are stored and
// counted.
#ifndef LISSOM_TESTS_ENGINE_LARGE_VALUE_DB_H_
#define LISSOM_TESTS_ENGINE_LARGE_VALUE_DB_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/records.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom {

// Nothing is compacted unless a test asks for it.
class LargeValueDb : public testing::Test {
 protected:
  static std::string Key(uint64_t n) { return absl::StrCat(10'000'000 + n); }

  LargeValueDb() {
    options_.create_if_missing = true;
    options_.executor = std::make_shared<SimulatedExecutor>(seed_);
    options_.info_log = std::make_shared<NullLogger>();
    options_.write_buffer_size = size_t{64} << 20;
    options_.disable_auto_compactions = true;
  }

  // Begins with an empty disk.
  void Create() {
    db_.reset();
    options_.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    db_ = DB::Open(options_, "/db").value();
  }
  std::string Noise(size_t bytes) {
    return IncompressibleBytes(random_, bytes);
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  Options options_;
  std::unique_ptr<DB> db_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_ENGINE_LARGE_VALUE_DB_H_
