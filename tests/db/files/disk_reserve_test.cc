// What DiskReserve sets aside and gives back, on a disk of limited size.
#include "db/files/disk_reserve.h"

#include <memory>

#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/small_disk.h"

namespace lissom::disk_reserve_test {
namespace {

constexpr uint64_t kKiB = 1024;

class DiskReserveTest : public testing::Test {
 protected:
  DiskReserveTest() { EXPECT_OK(disk_->CreateDirectory("/db")); }

  const std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(1000 * kKiB);
  DiskReserve reserve_{disk_, "/db"};
};

TEST_F(DiskReserveTest, HoldsALittleMoreThanItMustWhileThereIsSpace) {
  EXPECT_TRUE(reserve_.Hold(400 * kKiB));
  EXPECT_EQ(disk_->used(), 500 * kKiB);
  EXPECT_TRUE(reserve_.Hold(500 * kKiB));
  EXPECT_EQ(disk_->used(), 500 * kKiB);
  EXPECT_TRUE(reserve_.Hold(900 * kKiB));
  EXPECT_EQ(disk_->used(), 900 * kKiB);
}

TEST_F(DiskReserveTest, KeepsWhatItHasWhenThereIsNoSpaceForMore) {
  for (const bool tells : {true, false}) {
    disk_->set_tells_free_bytes(tells);
    EXPECT_TRUE(reserve_.Hold(800 * kKiB));
    EXPECT_FALSE(reserve_.Hold(1001 * kKiB));
    EXPECT_EQ(disk_->used(), 1000 * kKiB);
    EXPECT_EQ(reserve_.held(), 1000 * kKiB);
  }
}

TEST_F(DiskReserveTest, LendsOnlyWhatTheDiskLacks) {
  reserve_.Fit(800 * kKiB);
  { const DiskReserve::Loan loan = reserve_.Lend(100 * kKiB); }
  EXPECT_EQ(reserve_.held(), 800 * kKiB);
  const DiskReserve::Loan loan = reserve_.Lend(300 * kKiB);
  EXPECT_EQ(disk_->free(), 300 * kKiB + DiskReserve::kSlackBytes);
}

TEST_F(DiskReserveTest, KeepsWhatItIsTold) {
  reserve_.Fit(800 * kKiB);
  const DiskReserve::Loan loan = reserve_.LendSpare(UINT64_MAX, 300 * kKiB);
  EXPECT_EQ(disk_->used(), 300 * kKiB);
}

TEST_F(DiskReserveTest, NobodyTakesWhatIsLent) {
  for (const bool tells : {true, false}) {
    disk_->set_tells_free_bytes(tells);
    reserve_.Fit(800 * kKiB);
    {
      const DiskReserve::Loan loan = reserve_.Lend(700 * kKiB);
      const uint64_t free = disk_->free();
      EXPECT_GE(free, 700 * kKiB);
      EXPECT_TRUE(reserve_.Hold(800 * kKiB)) << "the loan counts";
      EXPECT_EQ(disk_->free(), free);
      if (tells) {
        EXPECT_FALSE(reserve_.Hold(900 * kKiB));
        EXPECT_EQ(disk_->free(), free);
      }
    }
    EXPECT_EQ(disk_->used(), 800 * kKiB) << "it takes it back";
  }
}

TEST_F(DiskReserveTest, GivesSpaceToWhoeverTakesItAtOnce) {
  const auto none = [] { return absl::OkStatus(); };
  EXPECT_FALSE(reserve_.GiveTo(kKiB, none).ok()) << "there is none yet";
  reserve_.Fit(1000 * kKiB);
  const auto file = disk_->Create("/db/log", IoContext{});
  const auto take = [&] { return (*file)->Allocate(100 * kKiB, IoContext{}); };
  EXPECT_FALSE(take().ok());
  EXPECT_OK(reserve_.GiveTo(100 * kKiB, take));
  EXPECT_EQ(disk_->free(), 0u);
  EXPECT_EQ(reserve_.held(), 900 * kKiB);
}

TEST_F(DiskReserveTest, LeavesTheFileForTheNextOpen) {
  reserve_.Hold(800 * kKiB);
  reserve_.Leave(100 * kKiB);
  EXPECT_EQ(disk_->used(), 100 * kKiB);
  EXPECT_TRUE(reserve_.Hold(2000 * kKiB)) << "no write waits for it";
  EXPECT_EQ(disk_->used(), 100 * kKiB);
}

TEST_F(DiskReserveTest, ReplacesTheFileThatOpenCouldNotRemove) {
  reserve_.Hold(800 * kKiB);
  reserve_.Leave(600 * kKiB);
  DiskReserve next(disk_, "/db");
  next.Fit(200 * kKiB);
  EXPECT_EQ(next.held(), 200 * kKiB);
  EXPECT_EQ(disk_->used(), 200 * kKiB);
}

TEST_F(DiskReserveTest, FitsToWhatThereIs) {
  reserve_.Fit(600 * kKiB);
  reserve_.Fit(100 * kKiB);
  EXPECT_EQ(disk_->used(), 100 * kKiB);
  disk_->set_capacity(500 * kKiB);
  reserve_.Fit(2000 * kKiB);
  EXPECT_GT(disk_->used(), 200 * kKiB);
}

// No write depends on the reserve.
TEST(DiskReserveFaults, OtherFailuresCountAsSuccess) {
  auto faulty = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<SmallDisk>(1000 * kKiB));
  ASSERT_OK(faulty->CreateDirectory("/db"));
  for (const FileOp op : {FileOp::kCreate, FileOp::kAllocate}) {
    faulty->Arm({.op = op, .sticky = true, .error_number = EIO});
    DiskReserve reserve(faulty, "/db");
    EXPECT_TRUE(reserve.Hold(100 * kKiB));
    EXPECT_TRUE(reserve.Hold(200 * kKiB));
    reserve.Fit(100 * kKiB);
    const DiskReserve::Loan loan = reserve.Lend(UINT64_MAX);
    faulty->DisarmAll();
  }
}

}  // namespace
}  // namespace lissom::disk_reserve_test
