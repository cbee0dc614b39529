// The range deletes of a memtable: how much work a call is if there are many,
// an Add that fails, and readers beside a writer. range_deletes_test compares
// all answers with those of a plain list.
#include "table/range_delete/range_delete_tree.h"

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "table/range_delete/range_deletes.h"
#include "tests/support/test_env.h"
#include "tests/table/range_delete/range_deletes_model.h"
#include "util/memory/arena.h"
#include "util/random.h"

namespace lissom::range_delete_tree_test {
namespace {

// --- Work --------------------------------------------------------------------

class CountingOrder final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    ++comparisons_;
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.CountingOrder"; }

  // Returns the number of comparisons that `work` needs.
  uint64_t Count(const std::function<void()>& work) const {
    const uint64_t before = comparisons_;
    work();
    return comparisons_ - before;
  }

 private:
  mutable uint64_t comparisons_ = 0;
};

struct Shape {
  const char* name;
  // Returns the ends of the i-th of n range deletes.
  std::function<std::pair<uint64_t, uint64_t>(Random&, uint64_t i, uint64_t n)>
      ends;
};

std::vector<Shape> Shapes() {
  using Ends = std::pair<uint64_t, uint64_t>;
  return {
      {"one after the other",
       [](Random&, uint64_t i, uint64_t) { return Ends(i, i + 1); }},
      {"all from the first key on",
       [](Random&, uint64_t i, uint64_t) { return Ends(0, i + 1); }},
      {"each within the last one",
       [](Random&, uint64_t i, uint64_t n) { return Ends(i, 2 * n - i); }},
      {"short ones anywhere",
       [](Random& random, uint64_t, uint64_t n) {
         const uint64_t begin = random.Uniform(100 * n);
         return Ends(begin, begin + 1 + random.Uniform(50));
       }},
      {"short ones, and now and then a wide one",
       [](Random& random, uint64_t i, uint64_t n) {
         const uint64_t begin = random.Uniform(100 * n);
         return Ends(begin, begin + (i % 10'000 == 9'999 ? 50 * n : 10));
       }},
  };
}

// Each call must stay within the length of a few paths through the tree,
// however many range deletes there are. Nothing is put off until the next
// question.
TEST(RangeDeletes, NeitherAnAddNorAQuestionVisitsThemAll) {
  const uint64_t seed = TestSeed();
  const uint64_t n = Scaled(100'000, 10'000);
  // There are at most 2n boundaries. A path has fewer than 2 * log2(2n) nodes.
  const uint64_t path = 2 * static_cast<uint64_t>(std::bit_width(2 * n));
  for (const Shape& shape : Shapes()) {
    SCOPED_TRACE(absl::StrCat(shape.name, ", LISSOM_SEED=", seed));
    Random random(seed);
    const auto counter = std::make_shared<CountingOrder>();
    const KeyOrder order(counter);
    Arena arena;
    RangeDeleteTree tree(order, arena);
    size_t bytes = arena.used_bytes();
    for (uint64_t i = 0; i < n; ++i) {
      const auto [first, last] = shape.ends(random, i, n);
      const std::string begin = NumberKey(first);
      const std::string end = NumberKey(last);
      const RangeDelete range = {{begin, end}, i + 1};
      // Each node on the way is compared with both ends.
      ASSERT_LE(counter->Count([&] { tree.Add(range); }), 2 * path + 3);
      ASSERT_LE(arena.used_bytes() - bytes, 16'384u);  // 512 nodes.
      bytes = arena.used_bytes();
      if (i % 16 != 0) continue;
      const std::string key = NumberKey(random.Uniform(last + 1));
      const SequenceWindow window = RandomWindow(random, i + 1);
      ASSERT_LE(counter->Count([&] { tree.Newest(key, window.up_to); }), path);
      ASSERT_LE(counter->Count([&] { tree.CoveredAround(key, window); }),
                4 * path);
    }
    EXPECT_LT(arena.used_bytes() / n, 1536u);

    // A flush makes a table of them. One snapshot needs one sequence over each
    // key.
    std::vector<RangeDelete> ranges;
    tree.AppendTo(&ranges);
    ASSERT_EQ(ranges.size(), n);
    const std::vector<SequenceNumber> snapshots = {n};
    const RangeDeletes set = RangeDeletes::Build(order, ranges, snapshots);
    for (int i = 0; i < 1000; ++i) {
      const std::string key = NumberKey(random.Uniform(2 * n));
      SequenceNumber newest = 0;
      ASSERT_LE(counter->Count([&] { newest = set.Newest(key, n); }), path);
      ASSERT_EQ(newest, tree.Newest(key, n));
      const SequenceWindow window = {
          .above = random.OneIn(2) ? 0 : random.Uniform(n)};
      const std::optional<KeyRange> covered = set.CoveredAround(key, window);
      const std::optional<KeyRange> expected = tree.CoveredAround(key, window);
      ASSERT_EQ(covered.has_value(), expected.has_value());
      if (!covered.has_value()) continue;
      ASSERT_EQ(covered->begin, expected->begin);
      ASSERT_EQ(covered->end, expected->end);
    }
  }
}

TEST(RangeDeleteTree, WithoutRangeDeletesUsesNoMemory) {
  const KeyOrder order{BytewiseComparator()};
  Arena arena;
  const size_t bytes = arena.used_bytes();
  RangeDeleteTree tree(order, arena);
  EXPECT_TRUE(tree.empty());
  EXPECT_EQ(tree.Newest("k", kMaxSequence), 0u);
  EXPECT_FALSE(tree.CoveredAround("k", {}).has_value());
  tree.Add({{"k", "k"}, 1});
  tree.Add({{"k", "c"}, 2});
  EXPECT_TRUE(tree.empty());
  EXPECT_EQ(arena.used_bytes(), bytes);
}

// Throws an exception at a chosen comparison, as an allocation may do anywhere.
class FailingOrder final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    if (left_ == 0) throw std::runtime_error("the comparison failed");
    --left_;
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.FailingOrder"; }
  void FailAfter(uint64_t comparisons) const { left_ = comparisons; }

 private:
  mutable uint64_t left_ = UINT64_MAX;
};

TEST(RangeDeleteTree, AnAddThatFailsChangesNothing) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  constexpr uint64_t kLetters = 8;
  const auto failing = std::make_shared<FailingOrder>();
  const KeyOrder order(failing);
  Model model{KeyOrder(BytewiseComparator())};
  Arena arena;
  RangeDeleteTree tree(order, arena);
  uint64_t failures = 0;
  for (SequenceNumber s = 1; s <= 200; ++s) {
    const std::string begin = RandomKey(random, kLetters);
    const std::string end = RandomKey(random, kLetters);
    failing->FailAfter(random.Uniform(12));
    bool added = false;
    try {
      tree.Add({{begin, end}, s});
      added = true;
    } catch (const std::runtime_error&) {
      ++failures;
    }
    failing->FailAfter(UINT64_MAX);
    if (added) model.Add(begin, end, s);
    for (int i = 0; i < 20; ++i) {
      ASSERT_NO_FATAL_FAILURE(ExpectAnswers(
          tree, model, RandomKey(random, kLetters), RandomWindow(random, s)));
    }
  }
  EXPECT_GT(failures, 0u);
}

// --- Readers beside a writer -------------------------------------------------

// A history of range deletes, and the answer for each key after each of them.
struct History {
  explicit History(const KeyOrder& order) : model(order) {}

  Model model;  // Has all range deletes. The i-th one has the sequence i.
  std::vector<std::string> keys;
  // [s][k]: the newest range delete over keys[k] that a reader at s sees.
  std::vector<std::vector<SequenceNumber>> newest;

  SequenceNumber last() const { return newest.size() - 1; }
};

History RandomHistory(const KeyOrder& order, uint64_t length, Random& random) {
  constexpr uint64_t kLetters = 20;
  History history(order);
  for (int i = 0; i < 200; ++i) {
    history.keys.push_back(RandomKey(random, kLetters));
  }
  history.newest.emplace_back(history.keys.size(), 0);
  for (SequenceNumber s = 1; s <= length; ++s) {
    const KeyRange keys =
        history.model
            .Add(RandomKey(random, kLetters), RandomKey(random, kLetters), s)
            .keys;
    std::vector<SequenceNumber> newest = history.newest.back();
    for (size_t k = 0; k < newest.size(); ++k) {
      if (order.CompareUser(keys.begin, history.keys[k]) <= 0 &&
          order.CompareUser(history.keys[k], keys.end) < 0) {
        newest[k] = s;
      }
    }
    history.newest.push_back(std::move(newest));
  }
  return history;
}

// Asks at sequences that are visible, until all of them are.
void ReadBeside(const RangeDeleteTree& tree, const History& history,
                const std::atomic<SequenceNumber>& visible, uint64_t seed) {
  Random random(seed);
  for (SequenceNumber now = 0; now < history.last();) {
    now = visible.load(std::memory_order_acquire);
    for (int i = 0; i < 100; ++i) {
      const size_t k = random.Uniform(history.keys.size());
      const std::string& key = history.keys[k];
      const SequenceNumber s = random.OneIn(2) ? now : random.Uniform(now + 1);
      ASSERT_EQ(tree.Newest(key, s), history.newest[s][k])
          << "over " << key << " at " << s;
      const SequenceWindow window = {.above = random.Uniform(s + 1),
                                     .up_to = s};
      ASSERT_EQ(tree.CoveredAround(key, window).has_value(),
                history.newest[s][k] > window.above);
      // The model is slow.
      if (random.OneIn(2000)) {
        ASSERT_NO_FATAL_FAILURE(
            ExpectAnswers(tree, history.model, key, window));
      }
    }
  }
}

TEST(RangeDeleteTree, ReadersBesideAWriterSeeWhatBelongsToTheirSequence) {
  const uint64_t seed = TestSeed();
  for (const KeyOrder& order : Orders()) {
    SCOPED_TRACE(absl::StrCat(std::string(order.comparator().Name()),
                              ", LISSOM_SEED=", seed));
    Random random(seed);
    const History history = RandomHistory(order, Scaled(5000, 500), random);
    Arena arena;
    RangeDeleteTree tree(order, arena);
    std::atomic<SequenceNumber> visible{0};
    std::vector<std::thread> readers;
    for (uint64_t i = 1; i <= 2; ++i) {
      readers.emplace_back(
          [&, i] { ReadBeside(tree, history, visible, seed + i); });
    }
    for (const RangeDelete& range : history.model.ranges()) {
      tree.Add(range);
      visible.store(range.sequence, std::memory_order_release);
    }
    for (std::thread& reader : readers) reader.join();
    ASSERT_FALSE(testing::Test::HasFailure());
  }
}

}  // namespace
}  // namespace lissom::range_delete_tree_test
