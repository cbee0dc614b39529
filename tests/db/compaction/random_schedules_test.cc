// The scheduler of compactions with random flushes, requests and failures.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "db/compaction/compaction_scheduler.h"
#include "gtest/gtest.h"
#include "tests/db/compaction/pretend_tree.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"
#include "tests/support/test_env.h"

namespace lissom::random_schedules_test {
namespace {

using Conditions = CompactionScheduler::Conditions;

class Life {
 public:
  explicit Life(uint64_t seed)
      : random_(seed), tree_(seed), options_(Options()), scheduler_(options_) {}

  void Step() {
    const uint64_t dice = random_.Uniform(100);
    if (dice < 25) {
      tree_.Flush(5 + random_.Uniform(30));
    } else if (dice < 60) {
      if (running_.size() < 5) Start();
    } else if (dice < 90) {
      if (!running_.empty()) End(random_.OneIn(6) ? Failure() : absl::Status());
    } else if (dice < 95) {
      seconds_ += static_cast<double>(random_.Uniform(40));
      tree_.set_now(static_cast<uint64_t>(seconds_) + 1);
    } else if (dice < 98) {
      Ask();
    } else if (!requests_.empty()) {
      scheduler_.Cancel(*requests_[random_.Uniform(requests_.size())]);
    }
  }

  // No more trouble: everything that is to be done is done.
  void Settle() {
    for (int steps = 0;; ++steps) {
      ASSERT_LT(steps, 3000) << "no end\n"
                             << testing::ToString(*tree_.version());
      seconds_ += 1;
      Start();
      if (::testing::Test::HasFatalFailure()) return;
      if (running_.empty() && seconds_ > retry_seconds()) break;
      if (!running_.empty()) End(absl::OkStatus());
    }
    EXPECT_EQ(scheduler_.running(), 0);
    EXPECT_FALSE(scheduler_.HasWork(tree_.version(), Now()));
    EXPECT_LT(static_cast<int>(tree_.version()->level(0).size()),
              options_.level0_file_num_compaction_trigger);
    for (const auto& request : requests_) EXPECT_TRUE(request->done());
    for (const auto& table : tree_.version()->level(Version::kLevels - 1)) {
      EXPECT_EQ(table->meta().tombstones, 0u);
    }
  }

 private:
  ColumnFamilyOptions Options() {
    ColumnFamilyOptions options;
    options.compression = {Compression::None()};
    options.filter_policy = FilterPolicy::None();
    options.target_file_size_base = 100;
    options.max_bytes_for_level_base = 200 + random_.Uniform(400);
    options.max_bytes_for_level_multiplier =
        2 + static_cast<double>(random_.Uniform(3));
    options.level0_file_num_compaction_trigger =
        2 + static_cast<int>(random_.Uniform(4));
    if (random_.OneIn(2)) options.ttl = absl::Seconds(60);
    return options;
  }
  Conditions Now() const {
    return {.now = absl::Seconds(seconds_),
            .wall = absl::FromUnixSeconds(static_cast<int64_t>(seconds_) + 1),
            .oldest_snapshot = tree_.last_sequence()};
  }
  double retry_seconds() const {
    return absl::ToDoubleSeconds(
        scheduler_.RetryAt().value_or(absl::ZeroDuration()));
  }

  void Start() {
    Conditions now = Now();
    now.interrupts = !running_.empty() && random_.OneIn(4);
    const bool has_work = scheduler_.HasWork(tree_.version(), now);
    std::optional<CompactionPlan> plan = scheduler_.Next(tree_.version(), now);
    ASSERT_EQ(has_work, plan.has_value());
    if (!plan.has_value()) return;
    ASSERT_OK(CheckPlan(*plan));
    for (const CompactionPlan& other : running_) ExpectApart(*plan, other);
    running_.push_back(*std::move(plan));
    ASSERT_EQ(scheduler_.running(), static_cast<int>(running_.size()));
  }

  // In the words of the contract, not of Claims.
  static void ExpectApart(const CompactionPlan& a, const CompactionPlan& b) {
    const std::string both =
        absl::StrCat(DebugString(a), " beside ", DebugString(b));
    ASSERT_NE(a.id, b.id);
    std::set<uint64_t> tables;
    size_t count = 0;
    for (const auto* plan : {&a, &b}) {
      for (const auto* level : {&plan->inputs, &plan->overlapping}) {
        for (const auto& table : *level) tables.insert(table->meta().number);
        count += level->size();
      }
    }
    ASSERT_EQ(tables.size(), count) << both;
    ASSERT_FALSE(a.start_level == 0 && b.start_level == 0 &&
                 a.output_level > 0 && b.output_level > 0)
        << both;
    if (a.output_level != b.output_level) return;
    ASSERT_NE(a.output_level, 0) << both;
    const auto ends = [](const CompactionPlan& plan) {
      std::pair<std::string, std::string> range("zzz", "");
      for (const auto* level : {&plan.inputs, &plan.overlapping}) {
        for (const auto& table : *level) {
          range.first = std::min(range.first, table->meta().smallest.user_key);
          range.second = std::max(range.second, table->meta().largest.user_key);
        }
      }
      return range;
    };
    ASSERT_TRUE(ends(a).second < ends(b).first ||
                ends(b).second < ends(a).first)
        << both;
  }

  void End(const absl::Status& status) {
    const size_t index = random_.Uniform(running_.size());
    const CompactionPlan plan = std::move(running_[index]);
    running_.erase(running_.begin() + static_cast<ptrdiff_t>(index));
    absl::Status ended = status;
    if (ended.ok() && plan.cancelled != nullptr && plan.cancelled->load()) {
      ended = absl::CancelledError();
    }
    if (ended.ok()) {
      tree_.Install(plan);
      tree_.Check();
    }
    scheduler_.Finished(plan, ended, tree_.version(), Now());
    CheckErasures();
  }

  absl::Status Failure() {
    return random_.OneIn(2) ? absl::CancelledError()
                            : absl::InternalError("disk");
  }

  void Ask() {
    const auto key = [this]() -> std::optional<std::string> {
      if (random_.OneIn(4)) return std::nullopt;
      return absl::StrFormat("%05d", random_.Uniform(PretendTree::kKeys));
    };
    std::optional<std::string> begin = key();
    std::optional<std::string> end = key();
    if (end.has_value() && end < begin) std::swap(begin, end);
    requests_.push_back(scheduler_.AddManual(
        {.begin = begin, .end = end, .rewrite_last_level = random_.OneIn(2)},
        tree_.version()));
    unchecked_.emplace_back(requests_.back(), tree_.ErasureCheck(begin, end));
    CheckErasures();
  }

  void CheckErasures() {
    std::erase_if(unchecked_, [](const auto& each) {
      const auto& [request, check] = each;
      if (request->done() && request->status().ok()) check();
      return request->done();
    });
  }

  Random random_;
  PretendTree tree_;
  const ColumnFamilyOptions options_;
  CompactionScheduler scheduler_;
  double seconds_ = 0;
  std::vector<CompactionPlan> running_;
  std::vector<std::shared_ptr<const ManualCompaction>> requests_;
  std::vector<
      std::pair<std::shared_ptr<const ManualCompaction>, std::function<void()>>>
      unchecked_;
};

TEST(SchedulerLife, PlansNeverMeetAndReadsFindWhatTheyMust) {
  const uint64_t seed = TestSeed();
  for (uint64_t round = 0; round < Scaled(20); ++round) {
    SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed, ", round ", round));
    Life life(seed + round);
    for (int i = 0; i < 400; ++i) {
      life.Step();
      ASSERT_FALSE(HasFailure());
    }
    life.Settle();
    ASSERT_FALSE(HasFailure());
  }
}

}  // namespace
}  // namespace lissom::random_schedules_test
