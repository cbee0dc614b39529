// Runs through random blocks: each step must be possible exactly if no closer
// look is needed, and then lead to the neighbour.
#include "db/read/entry_run.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/support/test_env.h"
#include "tests/table/block/data_block_testing.h"
#include "util/random.h"

namespace lissom::entry_run_test {
namespace {

struct World {
  KeyOrder order;
  std::vector<InternalKey> keys;
  SequenceNumber sequence;
  std::optional<std::string> limit;

  bool Before(const std::string& a, const std::string& b) const {
    return order.CompareUser(a, b) < 0;
  }
  // May a run show entry `i`? Going backwards, all entries after it were shown.
  bool Shows(size_t i, bool forward) const {
    if (forward ? i == keys.size() : i == 0) return false;
    const InternalKeyView key = keys[i].view();
    return keys[i - 1].user_key != key.user_key &&
           key.kind() == EntryKind::kPut && key.sequence() <= sequence &&
           (!limit.has_value() || (forward ? Before(keys[i].user_key, *limit)
                                           : Before(*limit, keys[i].user_key)));
  }
};

void RunFrom(const World& world, const DataBlock& block, size_t start,
             bool forward) {
  DataBlockCursor cursor(world.order);
  cursor.Attach(&block);
  cursor.SeekToFirst();
  for (size_t i = 0; i < start; ++i) cursor.Next();
  EntryRun run(world.order);
  LentCursor lent{.cursor = &cursor};
  if (world.limit.has_value()) lent.limit = *world.limit;
  if (!run.Begin(lent, world.sequence, forward)) {
    // Without heads the limit may end a run before it begins.
    ASSERT_TRUE(world.limit.has_value());
    ASSERT_FALSE(world.order.is_stock());
    return;
  }
  InternalEntry entry;
  size_t next = forward ? start + 1 : start;
  while (forward ? run.Next(&entry) : run.Prev(&entry)) {
    ASSERT_TRUE(world.Shows(next, forward)) << next;
    ASSERT_EQ(InternalKey(entry.key), world.keys[next]);
    ASSERT_EQ(entry.value, "value of " + world.keys[next].user_key);
    ASSERT_EQ(cursor.index(), next);
    forward ? ++next : --next;
  }
  ASSERT_FALSE(world.Shows(next, forward)) << next;
}

TEST(EntryRun, ShowsExactlyWhatNeedsNoCloserLook) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  for (const std::shared_ptr<const Comparator>& comparator :
       {BytewiseComparator(), ReverseBytewiseComparator(),
        std::shared_ptr<const Comparator>(std::make_shared<ByLength>())}) {
    const KeyOrder order(comparator);
    for (int round = 0; round < 300; ++round) {
      const std::string prefix(random.Uniform(3) * 10, 'p');
      const World world{.order = order,
                        .keys = RandomKeys(random, order, prefix),
                        .sequence = 30 + random.Uniform(70),
                        .limit = std::nullopt};
      const Ref<DataBlock> block = BlockOf(world.keys);
      for (const bool forward : {true, false}) {
        const size_t start = random.Uniform(world.keys.size());
        RunFrom(world, *block, start, forward);
        // The limit is the key itself, or any key that is further on.
        World limited = world;
        limited.limit =
            RandomKey(random, prefix.substr(random.Uniform(prefix.size() + 1)));
        const std::string& first = world.keys[start].user_key;
        if (forward ? world.Before(*limited.limit, first)
                    : world.Before(first, *limited.limit)) {
          limited.limit = first;
        }
        RunFrom(limited, *block, start, forward);
        if (HasFatalFailure()) return;
      }
    }
  }
}

TEST(EntryRun, IsNotTriedForAWhileAfterUselessOnes) {
  const KeyOrder order(BytewiseComparator());
  EntryRun run(order);
  int tried = 0;
  for (int move = 0; move < 1000; ++move) tried += run.Promising() ? 1 : 0;
  EXPECT_GT(tried, 10);
  EXPECT_LT(tried, 50);
}

TEST(EntryRun, IsNotTriedInAnOrderWithoutHeads) {
  struct Headless final : Comparator {
    int Compare(std::string_view a, std::string_view b) const override {
      return a.compare(b);
    }
    std::string_view Name() const override { return "test.Headless"; }
  };
  const KeyOrder order(std::make_shared<Headless>());
  EXPECT_FALSE(EntryRun(order).Promising());
}

}  // namespace
}  // namespace lissom::entry_run_test
