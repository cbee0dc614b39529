// What a ChangeSet and its copies contain, and the shape of its trees.
#include "db/transaction/change_set.h"

#include <sys/wait.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "table/format/internal_key.h"
#include "util/check.h"

namespace lissom::change_set_test {
namespace {

struct CountedOrder final : Comparator {
  int Compare(std::string_view a, std::string_view b) const override {
    ++comparisons;
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.Counted"; }
  mutable uint64_t comparisons = 0;
};

struct Changes {
  void Add(EntryKind kind, std::string_view key, std::string_view value = "") {
    set.Add(kind, key, value, /*merge_operator=*/nullptr, history);
  }
  // The nodes that a search for the key visits, in both trees.
  uint64_t DepthOf(std::string_view key) const {
    order->comparisons = 0;
    EXPECT_NE(set.Find(key) != nullptr, set.DeletedAround(key) != nullptr);
    return order->comparisons;
  }

  const std::shared_ptr<CountedOrder> order = std::make_shared<CountedOrder>();
  ChangeSet set{KeyOrder(order)};
  ChangeSet::History history = {};
};

// A character for each key from "a" to "f": its value, '-' if it is deleted,
// and '.' if it is unchanged.
std::string Drawn(const ChangeSet& set) {
  std::string out;
  for (const char* const key : {"a", "b", "c", "d", "e", "f"}) {
    const IndexedChange* const change = set.Find(key);
    out += change != nullptr                   ? change->value()
           : set.DeletedAround(key) != nullptr ? "-"
                                               : ".";
  }
  return out;
}

std::string Key(int n) { return std::to_string(100'000 + n); }

TEST(ChangeSet, UndoGivesEachEarlierStateAndCopiesKeepTheirs) {
  const struct {
    EntryKind kind;
    const char* key;
    const char* value;
    const char* before;
  } steps[] = {{EntryKind::kPut, "b", "1", "......"},
               {EntryKind::kMerge, "d", "2", ".1...."},
               {EntryKind::kDelete, "a", "", ".1.2.."},
               {EntryKind::kRangeDelete, "b", "d", "-1.2.."},
               {EntryKind::kRangeDelete, "f", "e", "---2.."},
               {EntryKind::kPut, "c", "3", "---2.."},
               {EntryKind::kRangeDelete, "d", "f", "--32.."}};
  Changes changes;
  for (const auto& step : steps) {
    EXPECT_EQ(Drawn(changes.set), step.before);
    changes.Add(step.kind, step.key, step.value);
  }
  const ChangeSet copy = changes.set;
  for (int n = 6; n >= 0; --n) {
    changes.set.Undo(changes.history);
    EXPECT_EQ(Drawn(changes.set), steps[n].before);
  }
  EXPECT_EQ(changes.history.step_bytes, 0u);
  EXPECT_EQ(Drawn(copy), "--3--.");
  const ChangeSet::Span& united = *copy.DeletedAround("c");
  EXPECT_EQ(united.begin(), "b");
  EXPECT_EQ(united.end(), "f");
}

TEST(ChangeSet, SeeksPassDeletedKeysInBothDirections) {
  Changes changes;
  for (const char* key : {"a", "b", "c"}) changes.Add(EntryKind::kPut, key);
  changes.Add(EntryKind::kDelete, "b");
  for (const bool forward : {true, false}) {
    const std::string_view first = forward ? "a" : "c";
    const std::string_view last = forward ? "c" : "a";
    EXPECT_EQ(changes.set.Seek(std::nullopt, forward, false)->key(), first);
    EXPECT_EQ(changes.set.Seek(first, forward, true)->key(), first);
    EXPECT_EQ(changes.set.Seek(first, forward, false)->key(), last);
    EXPECT_EQ(changes.set.Seek(last, forward, false), nullptr);
  }
}

// A random tree of 4,000 keys is about 28 nodes high, and a list 4,000.
TEST(ChangeSet, StaysBalancedForSortedKeys) {
  constexpr int kKeys = 4000;
  for (const EntryKind kind : {EntryKind::kPut, EntryKind::kDelete}) {
    for (const int direction : {1, -1}) {
      Changes changes;
      for (int n = 0; n < kKeys; ++n)
        changes.Add(kind, Key(kKeys + direction * n));
      uint64_t height = 0;
      for (int n = 0; n < kKeys; ++n) {
        height = std::max(height, changes.DepthOf(Key(kKeys + direction * n)));
      }
      EXPECT_LT(height, 60u);
    }
  }
}

[[noreturn]] void ExitWithAHashOfTheShape() {
  Changes changes;
  for (int n = 0; n < 100; ++n) changes.Add(EntryKind::kPut, Key(n));
  uint64_t hash = 0;
  for (int n = 0; n < 100; ++n) hash = 31 * hash + changes.DepthOf(Key(n));
  std::_Exit(static_cast<int>(hash % 251));
}

// With known priorities, an attacker could choose keys that unbalance the tree.
TEST(ChangeSet, HasAnotherShapeInEachProcessUnlessChecksAreOn) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // A new program, no copy.
  std::set<int> shapes;
  const auto note = [&shapes](int status) {
    shapes.insert(status);
    return WIFEXITED(status);
  };
  for (int n = 0; n < 4; ++n) EXPECT_EXIT(ExitWithAHashOfTheShape(), note, "");
  EXPECT_EQ(shapes.size() == 1, kChecksOn);
}

}  // namespace
}  // namespace lissom::change_set_test
