// The public iterator on random walks over random histories, beside a sorted
// list of what is visible.
#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/read/db_iterator.h"
#include "gtest/gtest.h"
#include "tests/db/read/view_world.h"
#include "tests/support/by_length.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::db_iterator_walk_test {
namespace {

class RandomWalk {
 public:
  RandomWalk(Random& random, std::shared_ptr<const Comparator> comparator,
             bool merges)
      : random_(random), world_(std::move(comparator)) {
    // Few keys of many versions, or many of few. With the most keys there are
    // long runs without a closer look (db/read/entry_run.h).
    constexpr uint64_t kCounts[] = {5, 60, 300};
    const uint64_t count = 3 + random.Uniform(kCounts[random.Uniform(3)]);
    for (uint64_t i = 0; i < count; ++i) keys_.push_back(RandomKey());
    world_.options().block_size = 512 + random.Uniform(2000);
    constexpr uint64_t kRangeDeletes[] = {0, 0, 4, 40};
    history_ = AddRandomHistory(random_, keys_, 400, world_, merges,
                                kRangeDeletes[random.Uniform(4)]);
  }

  void Run(uint64_t moves) {
    const SequenceNumber sequence = random_.Uniform(history_.size() + 2);
    ReadOptions options;
    if (random_.OneIn(2)) options.iterate_lower_bound = RandomTarget();
    if (random_.OneIn(2)) options.iterate_upper_bound = RandomTarget();
    options.fill_cache = !random_.OneIn(4);
    MakeExpected(sequence, options);
    const auto core = std::make_shared<IteratorCore>(world_.order());
    core->merge_operator = MergeOperator::StringAppend(',');
    auto it = NewDbIterator(
        core,
        [&]() -> absl::StatusOr<ReadPoint> {
          return ReadPoint{world_.NewView(), sequence};
        },
        options);
    for (; moves > 0; --moves) {
      Move(*it);
      const bool valid = at_ < expected_.size();
      ASSERT_OK(it->status());
      ASSERT_EQ(it->Valid(), valid);
      if (valid) {
        ASSERT_EQ(it->key(), expected_[at_].first);
        ASSERT_EQ(it->value(), expected_[at_].second);
      }
    }
  }

 private:
  std::string RandomKey() {
    std::string key;
    for (uint64_t n = random_.Uniform(7); n > 0; --n) {
      key.push_back("ab\xff"[random_.Uniform(3)]);
    }
    return random_.OneIn(3) ? "a long common beginning" + key : key;
  }
  std::string RandomTarget() {
    return random_.OneIn(3) ? RandomKey()
                            : keys_[random_.Uniform(keys_.size())];
  }
  bool Before(std::string_view a, std::string_view b) const {
    return world_.order().CompareUser(a, b) < 0;
  }

  void MakeExpected(SequenceNumber sequence, const ReadOptions& options) {
    const auto before = [this](const std::string& a, const std::string& b) {
      return Before(a, b);
    };
    std::map<std::string, std::string, decltype(before)> state(before);
    for (const std::string& key : keys_) {
      const auto value = MergedAt(history_, key, sequence, world_.order());
      if (value.has_value()) state.emplace(key, *value);
    }
    expected_.clear();
    for (const auto& [key, value] : state) {
      const auto& lower = options.iterate_lower_bound;
      const auto& upper = options.iterate_upper_bound;
      if (lower.has_value() && Before(key, *lower)) continue;
      if (upper.has_value() && !Before(key, *upper)) continue;
      expected_.emplace_back(key, value);
    }
    at_ = expected_.size();
  }

  // Both the iterator and at_, which is the size of expected_ for neither end.
  void Move(Iterator& it) {
    const size_t size = expected_.size();
    const uint64_t move = random_.Uniform(it.Valid() ? 18 : 4);
    const std::string target = RandomTarget();
    if (move == 0) {
      it.SeekToFirst();
      at_ = 0;
    } else if (move == 1) {
      it.SeekToLast();
      at_ = size - 1;
    } else if (move == 2) {
      it.Seek(target);
      at_ = CountBefore(target);
    } else if (move == 3) {
      it.SeekForPrev(target);
      at_ = CountBefore(target);
      if (at_ == size || expected_[at_].first != target) --at_;
    } else if (move < 10) {
      it.Next();
      ++at_;
    } else if (move < 16) {
      it.Prev();
      --at_;
    } else if (move == 16) {
      it.Seek(it.key());  // A view into the iterator itself: it stays.
    } else {
      it.SeekForPrev(it.key());
    }
    at_ = std::min(at_, size);  // -1 is an end as well.
  }
  size_t CountBefore(const std::string& target) const {
    size_t n = 0;
    while (n < expected_.size() && Before(expected_[n].first, target)) ++n;
    return n;
  }

  Random& random_;
  ViewWorld world_;
  std::vector<std::string> keys_;
  std::vector<TestEntry> history_;
  std::vector<std::pair<std::string, std::string>> expected_;
  size_t at_ = 0;
};

TEST(DbIterator, AgreesWithASortedListOnRandomWalks) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(60, 4); ++round) {
    for (const std::shared_ptr<const Comparator>& comparator :
         {BytewiseComparator(), ReverseBytewiseComparator(),
          std::shared_ptr<const Comparator>(std::make_shared<ByLength>())}) {
      RandomWalk walk(random, comparator, /*merges=*/round % 2 == 1);
      for (int i = 0; i < 12; ++i) {
        SCOPED_TRACE(absl::StrCat("round ", round, ", walk ", i, ", ",
                                  std::string(comparator->Name())));
        walk.Run(120);
        if (testing::Test::HasFatalFailure()) return;
      }
    }
  }
}

}  // namespace
}  // namespace lissom::db_iterator_walk_test
