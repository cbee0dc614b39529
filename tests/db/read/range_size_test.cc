// Which tables count, with range deletes over them. How good the estimates for
// parts of a table are is tested in tests/engine/verify_test.
#include "db/read/range_size.h"

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/read/range_delete_world.h"
#include "tests/db/read/view_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::range_size_test {
namespace {

TEST(RangeSize, ATableUnderSeveralRangeDeletesCountsForOlderReadersOnly) {
  ViewWorld world;
  world.AddTables(6, {Put("a", 1, "A"), Put("f", 2, "F")});
  world.AddTables(0, {RangeDeletion("a", "d", 10)});
  world.AddMemtable({RangeDeletion("d", "g", 20)});
  const uint64_t old_bytes = world.level(6)[0]->meta().size;
  const uint64_t new_bytes = world.level(0)[0]->meta().size;
  const auto size_at = [&](SequenceNumber sequence) {
    return RangeSize(*world.NewView(), sequence, {"a", "z"}, {}).value();
  };
  EXPECT_EQ(size_at(19), old_bytes + new_bytes);
  EXPECT_EQ(size_at(20), new_bytes);
}

// --- Random histories -------------------------------------------------------

// The size of a range is between these.
struct Limits {
  uint64_t min = 0;  // Of the tables that are completely in the range.
  uint64_t max = 0;  // And of those that have a part in it.
};

// Adds what the range can have of a table. Nothing, if newer range deletes are
// over all keys of that part.
void AddTable(const KeyOrder& order, const TableMetadata& table,
              const KeyRange& range,
              const std::map<std::string, SequenceNumber>& newest,
              Limits* limits) {
  bool is_whole = true;
  bool counts = false;
  for (const auto& [key, sequence] : newest) {
    if (order.CompareUser(key, table.smallest.user_key) < 0 ||
        table.EndsBefore(order, key)) {
      continue;
    }
    const bool is_in_range = order.CompareUser(range.begin, key) <= 0 &&
                             order.CompareUser(key, range.end) < 0;
    is_whole = is_whole && is_in_range;
    counts = counts || (is_in_range && sequence <= table.largest_sequence);
  }
  if (counts) limits->max += table.size;
  if (counts && is_whole) limits->min += table.size;
}

TEST(RangeSize, AgreesWithAListOfAllChanges) {
  const uint64_t seed = TestSeed();
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(200, 20); ++round) {
    SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed, ", round ", round));
    const RangeDeleteWorld made(random);
    const KeyOrder& order = made.world.order();
    const Ref<const View> view = made.world.NewView();
    for (const auto& [begin, unused] : made.newest) {
      const std::string end(1, static_cast<char>('a' + random.Uniform(20)));
      if (order.CompareUser(begin, end) > 0) continue;
      const KeyRange range = {begin, end};
      Limits limits;
      for (int level = 0; level < Version::kLevels; ++level) {
        for (const auto& table : view->version().level(level)) {
          AddTable(order, table->meta(), range, made.newest, &limits);
        }
      }
      const auto size = RangeSize(*view, made.sequence, range, {});
      ASSERT_OK(size);
      ASSERT_GE(*size, limits.min) << begin << " to " << end;
      ASSERT_LE(*size, limits.max) << begin << " to " << end;
    }
  }
}

}  // namespace
}  // namespace lissom::range_size_test
