#include "util/threads/per_thread.h"

#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/latch.h"

namespace lissom::per_thread_test {
namespace {

constexpr int kThreads =
    50;  // So some share a slot, unless there are many CPUs.

void OnAllThreads(const std::function<void(int)>& work) {
  Latch have_slots(kThreads);
  std::vector<std::jthread> threads(kThreads);
  for (int i = 0; std::jthread & thread : threads) {
    thread = std::jthread([&, number = i++] {
      ThreadSlot();
      have_slots.arrive_and_wait();
      work(number);
    });
  }
}

TEST(SpreadCount, CountsWhatEndsOnAnotherThread) {
  SpreadCount count;
  for (int i = 0; i <= kThreads; ++i) count.NoteBegin();
  OnAllThreads([&](int) {
    count.NoteEnd();
    EXPECT_GE(count.Get(), 1u);
  });
  EXPECT_EQ(count.Get(), 1u);
}

struct Copied final : RefCounted {
  Ref<const Copied> ForThread() const {
    return copies.Choose(*this, [] { return MakeRef<const Copied>(); });
  }
  mutable ThreadCopies<Copied> copies;
};

TEST(ThreadCopies, BeginWithTheSecondUserAndMayOutliveTheOriginal) {
  auto original = MakeRef<const Copied>();
  Ref<const Copied> mine = original->ForThread();
  EXPECT_EQ(mine.get(), original.get());
  mine = original->ForThread();
  EXPECT_EQ(original->ForThread().get(), mine.get());
  OnAllThreads([&](int) {
    const Ref<const Copied> theirs = original->ForThread();
    EXPECT_NE(theirs.get(), mine.get());
    EXPECT_TRUE(original->HasOneOwner());
  });
  EXPECT_TRUE(original->copies.AreInUse());
  mine.reset();
  EXPECT_FALSE(original->copies.AreInUse());
  mine = original->ForThread();
  original.reset();
  EXPECT_TRUE(mine->HasOneOwner());
}

TEST(ThreadPointers, KeepOneForEachThreadAndNoneAfterTheEnd) {
  const auto owner = std::make_shared<int>();
  const auto make = [&] {
    return std::make_shared<std::shared_ptr<int>>(owner);
  };
  ThreadPointers<std::shared_ptr<int>> pointers;
  const auto* const first = pointers.Get(make).get();
  EXPECT_EQ(owner.use_count(), 2);
  EXPECT_EQ(pointers.Get(make).get(), first);
  OnAllThreads([&](int number) {
    for (int i = 0; i < 200; ++i) EXPECT_EQ(*pointers.Get(make), owner);
    if (number == 0) pointers.End();
  });
  EXPECT_EQ(owner.use_count(), 1);
}

}  // namespace
}  // namespace lissom::per_thread_test
