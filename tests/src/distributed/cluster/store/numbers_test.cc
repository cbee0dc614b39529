#include "src/distributed/cluster/store/numbers.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::numbers_test {
namespace {

// A process that is killed and started again over the same files.
class Process {
 public:
  void Start(uint64_t wall_micros) {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.info_log = std::make_shared<NullLogger>();
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    ASSERT_OK(db);
    db_ = *std::move(db);
    auto numbers = Numbers::Open(*db_, wall_micros);
    ASSERT_OK(numbers);
    numbers_ = *std::move(numbers);
  }
  void CutPower() {
    const auto image = files_->CrashImageNow(CrashPolicy::SyncedOnly());
    numbers_.reset();
    db_.reset();
    files_ = image;
  }
  uint64_t Next() { return numbers_->Next().value(); }
  uint64_t Between() { return numbers_->Between(); }
  // What it says when another number is stored.
  absl::Status OpenWith(const std::string& stored) {
    EXPECT_OK(db_->Put({.sync = true}, "snumbers", stored));
    return Numbers::Open(*db_, 1).status();
  }

 private:
  std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  std::unique_ptr<DB> db_;
  std::unique_ptr<Numbers> numbers_;
};

TEST(Numbers, GoOnFromTheClock) {
  Process process;
  process.Start(5'000'000'000);
  EXPECT_EQ(process.Next(), 5'000'000'000u);
  EXPECT_EQ(process.Next(), 5'000'000'001u);
  process.CutPower();
  process.Start(9'000'000'000);
  EXPECT_EQ(process.Next(), 9'000'000'000u);
}

TEST(Numbers, NeverRepeatWhenTheClockGoesBack) {
  Process process;
  process.Start(5'000'000'000);
  uint64_t last = 0;
  for (int start = 0; start < 3; ++start) {
    for (uint64_t i = 0; i < Numbers::kReserved; ++i) {
      const uint64_t next = process.Next();
      ASSERT_GT(next, last);
      last = next;
    }
    process.CutPower();
    process.Start(1);
  }
}

TEST(Numbers, OneLiesBetweenTheEarlierAndTheLaterOnes) {
  Process process;
  process.Start(5'000'000'000);
  const uint64_t earlier = process.Next();
  process.CutPower();
  process.Start(1);
  const uint64_t between = process.Between();
  EXPECT_GT(between, earlier);
  process.CutPower();
  process.Start(1);
  EXPECT_GT(process.Next(), between);
}

TEST(Numbers, ADamagedNumberIsAnError) {
  Process process;
  process.Start(1);
  EXPECT_OK(process.OpenWith("\x05"));
  EXPECT_TRUE(absl::IsDataLoss(process.OpenWith("")));
  EXPECT_TRUE(absl::IsDataLoss(process.OpenWith("\x85")));
  // A longer form of 5, and a number so high that the next ones begin at 0.
  EXPECT_TRUE(absl::IsDataLoss(process.OpenWith(std::string("\x85\0", 2))));
  EXPECT_TRUE(
      absl::IsDataLoss(process.OpenWith(std::string(9, '\xff') + '\x01')));
}

}  // namespace
}  // namespace lissom::cluster::numbers_test
