// What a task knows of the write queues in which its thread waits.
#include "db/write/queue_stay.h"

#include <stdexcept>
#include <thread>

#include "gtest/gtest.h"

namespace lissom::queue_stay_test {
namespace {

constexpr char kQueues[2] = {};  // Each address stands for a queue.
constexpr const void* kFirst = &kQueues[0];
constexpr const void* kSecond = &kQueues[1];

TEST(QueueStay, BelongsToItsThreadAndItsQueue) {
  EXPECT_FALSE(QueueStay::IsIn(kFirst));
  {
    QueueStay first;
    EXPECT_FALSE(QueueStay::IsIn(kFirst)) << "it has not begun";
    first.Begin(kFirst);
    first.Begin(kFirst);
    QueueStay second;
    second.Begin(kSecond);
    EXPECT_TRUE(QueueStay::IsIn(kFirst));
    EXPECT_TRUE(QueueStay::IsIn(kSecond));
    std::thread([] { EXPECT_FALSE(QueueStay::IsIn(kFirst)); }).join();
  }
  EXPECT_FALSE(QueueStay::IsIn(kFirst));
  EXPECT_FALSE(QueueStay::IsIn(kSecond));
}

TEST(QueueStay, PostponedCallsWaitUntilTheThreadIsInNoQueue) {
  int calls = 0;
  const auto call = [&] {
    ++calls;
    EXPECT_FALSE(QueueStay::IsIn(kFirst));
    throw std::runtime_error("a call's");
  };
  EXPECT_FALSE(QueueStay::CallAfterwards(call));
  {
    QueueStay first;
    first.Begin(kFirst);
    {
      QueueStay second;
      second.Begin(kSecond);
      EXPECT_TRUE(QueueStay::CallAfterwards(call));
    }
    EXPECT_TRUE(QueueStay::CallAfterwards(call));
    EXPECT_EQ(calls, 0);
  }
  EXPECT_EQ(calls, 2);
  {
    QueueStay again;
    again.Begin(kFirst);
  }
  EXPECT_EQ(calls, 2) << "each call runs once";
}

}  // namespace
}  // namespace lissom::queue_stay_test
