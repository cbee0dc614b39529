// The numbers of threads of an environment, and of a database's jobs.
#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "lissom/default_pool.h"
#include "src/rocksdb/options/options_text.h"
#include "src/rocksdb/options/translate_options.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/support/expect_ok.h"
#include "tests/support/latch.h"
#include "util/os/default_pool.h"
#include "util/os/processors.h"

namespace lissom::threads_test {
namespace {

// Returns when so many tasks of different databases have run at once.
void RunAtOnce(Executor::Priority priority, int count) {
  Latch begun(count);
  std::vector<std::shared_ptr<Executor>> all(static_cast<size_t>(count));
  for (auto& executor : all) {
    executor = JoinDefaultPool(2, {});
    executor->Schedule(priority, [&begun] { begun.arrive_and_wait(); });
  }
  begun.wait();
}

TEST(CThreads, AnEnvironmentSizesThePoolOfTheProcess) {
  const auto env =
      c_helpers::Owned(rocksdb_create_default_env(), rocksdb_env_destroy);
  rocksdb_env_set_low_priority_background_threads(env.get(), 7);
  rocksdb_env_set_high_priority_background_threads(env.get(), 5);
  EXPECT_EQ(rocksdb_env_get_background_threads(env.get()), 7);
  EXPECT_EQ(rocksdb_env_get_high_priority_background_threads(env.get()), 5);
  RunAtOnce(Executor::Priority::kLow, 7);
  RunAtOnce(Executor::Priority::kHigh, 5);
  rocksdb_env_set_background_threads(env.get(), -1);
  rocksdb_env_set_high_priority_background_threads(env.get(), 0);
  RunAtOnce(Executor::Priority::kLow, 2);
  RunAtOnce(Executor::Priority::kHigh, 2);
}

#ifdef LISSOM_CHECKS  // The test chooses the number of CPUs.
using c_helpers::ErrorOf;
using c_helpers::Owned;

class CJobs : public c_helpers::CFixture {};

TEST_F(CJobs, JobsAndSubcompactionsFollowTheCpusUnlessTheyAreSet) {
  const auto numbers_of = [](const rocksdb_options_t& given, int cpus) {
    const rocksdb_c::FamilyRequest families[] = {{"default", &given}};
    processors_in_tests = cpus;
    const Options options =
        rocksdb_c::TranslateDatabase(given, families, nullptr);
    processors_in_tests = 1;
    return std::pair(options.max_background_jobs, options.max_subcompactions);
  };
  const auto reloaded = [](const rocksdb_options_t& saved) {
    rocksdb_options_t loaded;
    for (const auto& assignment : rocksdb_c::AssignmentsOf(saved))
      rocksdb_c::AssignOption(assignment, loaded);
    return loaded;
  };
  constexpr int kAuto = Options::kAutoSubcompactions;
  const int jobs = JobsWithin(rocksdb_c::AffordableBytes(), 16, 16);
  ASSERT_OK(SetDefaultPoolThreads(Executor::Priority::kLow, 0));
  rocksdb_options_t given;
  EXPECT_EQ(numbers_of(given, 2), std::pair(2, kAuto));
  EXPECT_EQ(numbers_of(given, 64), std::pair(jobs, kAuto));
  EXPECT_EQ(numbers_of(reloaded(given), 64), std::pair(jobs, kAuto));
  EXPECT_EQ(rocksdb_options_get_max_background_jobs(&given), 2);
  EXPECT_EQ(rocksdb_options_get_max_subcompactions(&given), 1u);

  ASSERT_OK(SetDefaultPoolThreads(Executor::Priority::kLow, 1));
  EXPECT_EQ(numbers_of(given, 64).first, 2);
  ASSERT_OK(SetDefaultPoolThreads(Executor::Priority::kLow, 0));

  rocksdb_options_set_max_background_jobs(&given, 2);
  rocksdb_options_set_max_subcompactions(&given, 1);
  EXPECT_EQ(numbers_of(given, 64), std::pair(2, 1));
  EXPECT_EQ(numbers_of(reloaded(given), 64), std::pair(2, 1));
}

TEST_F(CJobs, WithManyCpusASingleFilterGetsOneCallAtATime) {
  static constexpr int kKeys = 2000;
  struct Calls {
    std::atomic<int> running{0};
    std::atomic<int> overlapping{0};
    std::atomic<int> all{0};
  } calls;
  const auto count = [](void* state, int, const char*, size_t, const char*,
                        size_t, char**, size_t*,
                        unsigned char*) -> unsigned char {
    auto& seen = *static_cast<Calls*>(state);
    if (++seen.running > 1) ++seen.overlapping;
    std::this_thread::yield();
    ++seen.all;
    --seen.running;
    return 0;
  };
  const auto filter =
      Owned(rocksdb_compactionfilter_create(
                &calls, [](void*) {}, count, [](void*) { return "count"; }),
            rocksdb_compactionfilter_destroy);
  ASSERT_OK(SetDefaultPoolThreads(Executor::Priority::kLow, 0));
  processors_in_tests = 64;
  const std::string opened = Open();
  processors_in_tests = 1;
  ASSERT_EQ(opened, "");
  rocksdb_options_set_compaction_filter(options_, filter.get());
  for (const char* name : {"a", "b", "c"}) {
    ASSERT_EQ(ErrorOf([&](char** error) {
                families_.push_back(
                    rocksdb_create_column_family(db_, options_, name, error));
              }),
              "");
    for (int i = 0; i < kKeys; ++i) {
      const std::string key = std::to_string(i);
      ASSERT_EQ(ErrorOf(rocksdb_put_cf, db_, write_, families_.back(),
                        key.data(), key.size(), key.data(), key.size()),
                "");
    }
  }
  std::vector<std::thread> threads;
  threads.reserve(families_.size());
  for (auto* const family : families_) {
    threads.emplace_back([this, family] {
      rocksdb_compact_range_cf(db_, family, nullptr, 0, nullptr, 0);
    });
  }
  for (std::thread& thread : threads) thread.join();
  Close();
  EXPECT_GE(calls.all, 3 * kKeys);
  EXPECT_EQ(calls.overlapping, 0);
}
#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::threads_test
