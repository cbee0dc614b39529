#include "util/threads/task_queues.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "util/threads/sync_point.h"

namespace lissom::task_queues_test {
namespace {

using Client = std::shared_ptr<TaskQueues::Client>;

// Two compactions may run at once.
class TaskQueuesTest : public testing::Test {
 protected:
  static constexpr auto kLane = TaskQueues::kCompactions;

  TaskQueuesTest() { queues_.set_limits({2, 2, 2}); }
  // A queued task and its client keep each other alive.
  ~TaskQueuesTest() override {
    queues_.set_limits({99, 99, 99});
    RunAll();
    EXPECT_FALSE(queues_.has_queued_tasks());
  }

  TaskQueues::Tasks Task(const Client& client, char name) {
    return TaskQueues::NewTask(client, kLane, [this, name] { ran_ += name; });
  }
  // The client runs one task at a time, and has one for each letter.
  Client NewClient(const std::string& names, const void* resource = nullptr) {
    auto client = std::make_shared<TaskQueues::Client>(
        TaskQueues::Limits{1, 1, 1}, TaskQueues::Resources{resource, nullptr});
    for (const char name : names) {
      TaskQueues::Tasks task = Task(client, name);
      queues_.Add(task);
    }
    return client;
  }
  TaskQueues::Begun Begin(const Client& client) {
    return *queues_.Begin(*client, kLane);
  }
  std::string RunAll() {
    ran_.clear();
    while (TaskQueues::Client* const client = queues_.Next(kLane)) {
      const auto task = *queues_.Begin(*client, kLane);
      task->call();
      queues_.Finish(task);
    }
    return ran_;
  }

  TaskQueues queues_;
  std::string ran_;
  const int limiter_ = 0;
  std::atomic<uint64_t> callbacks_{0};
};

TEST_F(TaskQueuesTest, ClientsTakeTurns) {
  const auto first = Begin(NewClient("abcd"));
  NewClient("12");
  NewClient("X");
  queues_.Finish(first);
  EXPECT_EQ(RunAll(), "1Xb2cd");
}

TEST_F(TaskQueuesTest, OnlyAWaitingTaskDoesNotCountForItsClient) {
  const auto task = Begin(NewClient("ab"));
  NewClient("1");
  EXPECT_EQ(RunAll(), "1");
  queues_.SetState(task, TaskQueues::kPaused);
  EXPECT_EQ(RunAll(), "");
  queues_.SetState(task, TaskQueues::kWaiting);
  EXPECT_EQ(RunAll(), "b");
}

TEST_F(TaskQueuesTest, APausedTaskCountsForThoseWithItsResource) {
  const auto a = Begin(NewClient("a", &limiter_));
  const auto b = Begin(NewClient("b", &limiter_));
  const Client same = NewClient("c", &limiter_);
  NewClient("1");
  EXPECT_EQ(RunAll(), "");
  queues_.SetState(a, TaskQueues::kPaused, &limiter_);
  queues_.SetState(b, TaskQueues::kPaused, &limiter_);
  EXPECT_EQ(RunAll(), "1");
  for (const Client& client : {a->client, b->client, same}) {
    TaskQueues::SetUrgent(*client, true);
  }
  EXPECT_EQ(RunAll(), "");
  TaskQueues::SetUrgent(*a->client, false);
  EXPECT_EQ(RunAll(), "c");
}

#ifdef LISSOM_CHECKS
TEST_F(TaskQueuesTest, AClientLooksOnlyAtThePausesOfItsOwnLimiter) {
  const std::vector<int> limiters(500);
  for (const int& limiter : limiters) {
    queues_.SetState(Begin(NewClient("a", &limiter)), TaskQueues::kPaused,
                     &limiter);
    NewClient("b", &limiter);
  }
  Begin(NewClient("c"));
  size_t looks = 0;
  SyncPoints::Set("TaskQueues:LooksAtPause", [&looks] { ++looks; });
  EXPECT_EQ(RunAll(), "");
  SyncPoints::ClearAll();
  EXPECT_EQ(looks, limiters.size());
}
#endif

TEST_F(TaskQueuesTest, OnlyACallbackThatLastsMakesRoom) {
  const auto task = Begin(NewClient("ab"));
  Begin(NewClient("c"));
  NewClient("1");
  EXPECT_EQ(queues_.NextTimer(), absl::InfiniteDuration());
  task->callbacks = &callbacks_;
  const auto check = [this](uint64_t callbacks) {
    callbacks_ = callbacks;
    queues_.QueueDueTimers(queues_.NextTimer());
    return RunAll();
  };
  EXPECT_EQ(check(1), "");
  EXPECT_EQ(check(3), "") << "it is another call";
  EXPECT_EQ(check(4), "");
  EXPECT_EQ(check(4), "") << "it is in no call";
  EXPECT_EQ(check(5), "");
  EXPECT_EQ(queues_.NextTimer(), absl::Milliseconds(500));
  EXPECT_EQ(check(5), "1");
  callbacks_ = 6;
  NewClient("2");
  EXPECT_EQ(RunAll(), "") << "the call has returned";
  queues_.Finish(task);
}

TEST_F(TaskQueuesTest, AClosingClientWaitsForNoOther) {
  Begin(NewClient("a"));
  Begin(NewClient("b"));
  NewClient("c");
  queues_.SetClosing(*NewClient("12"));
  EXPECT_EQ(RunAll(), "12");
}

TEST_F(TaskQueuesTest, StopsOnlyTheTimersOfOneClient) {
  const auto add = [this](const Client& client, char name) {
    TaskQueues::Tasks task = Task(client, name);
    queues_.AddTimer(absl::ZeroDuration(), absl::Seconds(1), task);
  };
  const Client closed = NewClient("");
  add(closed, 'a');
  add(NewClient(""), '1');
  EXPECT_EQ(queues_.StopTimers(*closed).size(), 1u);
  add(closed, 'b');
  EXPECT_EQ(closed.use_count(), 1);
  queues_.QueueDueTimers(absl::Seconds(1));
  EXPECT_EQ(RunAll(), "1");
}

TEST_F(TaskQueuesTest, TheLongTimersOfManyClientsNeedFewWakeUps) {
  for (int i = 1; i <= 1000; ++i) {
    TaskQueues::Tasks task = Task(NewClient(""), 'a');
    queues_.AddTimer(absl::Milliseconds(5 * i), absl::Seconds(5), task);
  }
  int wake_ups = 0;
  for (; queues_.NextTimer() != absl::InfiniteDuration(); ++wake_ups) {
    queues_.QueueDueTimers(queues_.NextTimer());
  }
  EXPECT_EQ(wake_ups, 20);
  EXPECT_EQ(RunAll().size(), 1000u);
}

}  // namespace
}  // namespace lissom::task_queues_test
