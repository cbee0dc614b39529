// What a task knows of the write queues in which its thread waits.
#include "db/write/queue_scope.h"

#include <stdexcept>
#include <thread>

#include "gtest/gtest.h"

namespace lissom::queue_scope_test {
namespace {

constexpr char kQueues[2] = {};  // Each address stands for a queue.
constexpr const void* kFirst = &kQueues[0];
constexpr const void* kSecond = &kQueues[1];

TEST(QueueScope, BelongsToItsThreadAndItsQueue) {
  EXPECT_FALSE(QueueScope::IsIn(kFirst));
  {
    QueueScope first;
    EXPECT_FALSE(QueueScope::IsIn(kFirst)) << "it has not begun";
    first.Begin(kFirst);
    first.Begin(kFirst);
    QueueScope second;
    second.Begin(kSecond);
    EXPECT_TRUE(QueueScope::IsIn(kFirst));
    EXPECT_TRUE(QueueScope::IsIn(kSecond));
    std::thread([] { EXPECT_FALSE(QueueScope::IsIn(kFirst)); }).join();
  }
  EXPECT_FALSE(QueueScope::IsIn(kFirst));
  EXPECT_FALSE(QueueScope::IsIn(kSecond));
}

TEST(QueueScope, PostponedCallsWaitUntilTheThreadIsInNoQueue) {
  int calls = 0;
  const auto call = [&] {
    ++calls;
    EXPECT_FALSE(QueueScope::IsIn(kFirst));
    throw std::runtime_error("a call's");
  };
  EXPECT_FALSE(QueueScope::CallAfterwards(call));
  {
    QueueScope first;
    first.Begin(kFirst);
    {
      QueueScope second;
      second.Begin(kSecond);
      EXPECT_TRUE(QueueScope::CallAfterwards(call));
    }
    EXPECT_TRUE(QueueScope::CallAfterwards(call));
    EXPECT_EQ(calls, 0);
  }
  EXPECT_EQ(calls, 2);
  {
    QueueScope again;
    again.Begin(kFirst);
  }
  EXPECT_EQ(calls, 2) << "each call runs once";
}

}  // namespace
}  // namespace lissom::queue_scope_test
