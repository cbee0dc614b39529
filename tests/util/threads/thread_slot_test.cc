// Thread slots as on a machine with many CPUs. Their number is fixed at the
// first use, so this test needs a program of its own. striped_counter_test has
// the tests with the real number.
#include "util/threads/thread_slot.h"

#include <atomic>
#include <cstdint>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/latch.h"
#include "util/threads/per_thread.h"
#include "util/threads/striped_counter.h"

namespace lissom::thread_slot_test {
namespace {

TEST(ThreadSlot, AsManyThreadsAsCpusCountWithoutSharing) {
  constexpr uint32_t kCpus = 64;
  constexpr uint32_t kThreads = kCpus + 10;
  uint32_t before = 0;
  internal::thread_slot_count.compare_exchange_strong(
      before, kSharedThreadSlots + kCpus);
  ASSERT_EQ(ThreadSlotCount(), kSharedThreadSlots + kCpus);

  StripedCounters<1> counters;
  SpreadCount begun;
  std::atomic<uint32_t> exclusive{0};
  Latch have_counted(kThreads);
  std::vector<std::thread> threads(kThreads);
  for (std::thread& thread : threads) {
    thread = std::thread([&] {
      counters.Add(0);
      begun.NoteBegin();
      have_counted.arrive_and_wait();
      if (!IsExclusive(ThreadSlot())) return;
      ++exclusive;
      EXPECT_EQ(counters.Own(0), 1u);
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(exclusive.load(), kCpus);
  EXPECT_EQ(counters.Sum(0), kThreads);
  EXPECT_EQ(begun.Get(), kThreads);
}

}  // namespace
}  // namespace lissom::thread_slot_test
