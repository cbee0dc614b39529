// A database with default options works under the limits of ulimit -d and
// ulimit -v.
#include <sys/resource.h>

#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/transaction.h"
#include "tests/support/expect_ok.h"
#include "tests/support/in_child.h"
#include "tests/support/latch.h"
#include "tests/support/mapping_limit.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/temporary_directory.h"

namespace lissom::memory_limits_test {
namespace {

constexpr size_t kMiB = size_t{1} << 20;
constexpr size_t kValueBytes = 4000;

class MemoryLimits : public testing::Test {
 protected:
  void SetUp() override {
    if (!kCanLimitMappings) GTEST_SKIP() << "this build cannot use the limits";
    options_.create_if_missing = true;
  }

  static void ExpectInChild(const std::function<void()>& body) {
    EXPECT_EQ(InChild([&] {
                body();
                std::fflush(stdout);
                return HasFailure() ? 1 : 0;
              }),
              0);
  }

  void Open() { db_ = DB::Open(options_, directory_.path()).value(); }

  static std::string Key(int writer, size_t i) {
    return absl::StrCat(i, "/", writer);
  }
  static std::string Value(int writer, size_t i) {
    return Key(writer, i) + std::string(kValueBytes, 'v');
  }
  void Write(int writer, size_t bytes) {
    for (size_t i = 0; i < bytes / kValueBytes; ++i) {
      ASSERT_OK(db_->Put({}, Key(writer, i), Value(writer, i)));
    }
  }
  void Read(int writer, size_t bytes) {
    std::string value;
    for (size_t i = 0; i < bytes / kValueBytes; ++i) {
      ASSERT_OK(db_->Get({}, Key(writer, i), &value));
      ASSERT_EQ(value, Value(writer, i));
    }
  }

  const TemporaryDirectory directory_{"memory_limits"};
  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(MemoryLimits, TheDefaultBudgetIsAnEighthOfEitherLimit) {
  for (const auto resource : {RLIMIT_DATA, RLIMIT_AS}) {
    ExpectInChild([&] {
      LimitMappings(resource, 256 * kMiB);
      EXPECT_EQ(options_.WithSizes().memory_budget, 32 * kMiB);
      LimitMappings(resource, 100 * kMiB);
      EXPECT_EQ(options_.WithSizes().memory_budget, 16 * kMiB);
    });
  }
}

TEST_F(MemoryLimits, PutsSucceedWithASmallLimitOnData) {
  ExpectInChild([&] {
    LimitMappings(RLIMIT_DATA, 128 * kMiB);
    Open();
    Write(0, 130 * kMiB);
    Read(0, 130 * kMiB);
    EXPECT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  });
}

// With an arena of malloc for each thread, no addresses would be left.
TEST_F(MemoryLimits, ManyThreadsFitIntoASmallAddressSpace) {
  ExpectInChild([&] {
    constexpr int kWriters = 16;
    LimitMappings(RLIMIT_AS, 512 * kMiB);
    Open();
    Latch have_written(kWriters);
    std::vector<std::jthread> writers(kWriters);
    for (int i = 0; i < kWriters; ++i) {
      writers[i] = std::jthread([&, i] {
        Write(i, 3 * kMiB);
        have_written.arrive_and_wait();
        Read(i, 3 * kMiB);
      });
    }
  });
}

// Each writer has an arena of malloc, and nothing else is left.
TEST_F(MemoryLimits, CallsSucceedWhenMallocHasAllTheAddressSpace) {
  ExpectInChild([&] {
    constexpr int kWriters = 8;
    options_.memory_budget = 32 * kMiB;
    Open();
    Write(kWriters, 8 * kMiB);
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    Latch have_arenas(kWriters);
    Latch is_limited(1);
    std::vector<std::jthread> writers(kWriters);
    for (int i = 0; i < kWriters; ++i) {
      writers[i] = std::jthread([&, i] {
        Write(i, kValueBytes);
        have_arenas.count_down();
        is_limited.wait();
        Write(i, 8 * kMiB);
        Read(i, 8 * kMiB);
      });
    }
    have_arenas.wait();
    LeaveAddressSpace(0);
    is_limited.count_down();
  });
}

TEST_F(MemoryLimits, AMultiGetNeedsLittleMoreMemoryThanItsResults) {
  ExpectInChild([&] {
    constexpr size_t kKeys = 200'000;  // Their results take 55 MiB.
    options_.executor = std::make_shared<SimulatedExecutor>(1);
    Open();
    const ColumnFamily other = db_->CreateColumnFamily({}, "other").value();
    const std::string_view names[] = {"a", "b", "c"};
    for (const std::string_view key : names) {
      ASSERT_OK(db_->Put({}, key, key));
      ASSERT_OK(db_->Put({}, other, key, std::string(2, key[0])));
    }
    std::vector<std::string_view> keys(kKeys);
    std::vector<ColumnFamily> families(kKeys, db_->DefaultColumnFamily());
    for (size_t i = 0; i < kKeys; ++i) keys[i] = names[i % 3];
    std::vector<PinnedValue> values(kKeys);
    std::vector<absl::Status> statuses(kKeys);
    const auto check = [&] {
      std::string value;
      for (size_t i = 0; i < kKeys; ++i) {
        ASSERT_OK(statuses[i]);
        ASSERT_OK(db_->Get({}, families[i], keys[i], &value));
        ASSERT_EQ(values[i].view(), value);
        values[i].CopyInline("old");
      }
    };
    const auto transaction = db_->BeginTransaction();
    LeaveAddressSpace(20 * kMiB);
    transaction->MultiGet({}, keys, values, statuses);
    check();
    for (const bool has_two_families : {false, true}) {
      for (size_t i = 0; has_two_families && i < kKeys; i += 5) {
        families[i] = other;
      }
      transaction->MultiGet({}, families, keys, values, statuses);
      check();
      db_->MultiGet({}, families, keys, values, statuses);
      check();
    }
  });
}

}  // namespace
}  // namespace lissom::memory_limits_test
