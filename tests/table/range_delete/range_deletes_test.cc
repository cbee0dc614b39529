// Range deletes, compared with a plain list of them: the set of a table
// (RangeDeletes) and that of a memtable (RangeDeleteTree). Also what a
// compaction keeps of them, how many pieces a question visits, and damaged
// blocks. More about memtables: range_delete_tree_test.
#include "table/range_delete/range_deletes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "table/range_delete/range_delete_stream.h"
#include "table/range_delete/range_delete_tree.h"
#include "table/range_delete/range_deletes_builder.h"
#include "tests/support/test_env.h"
#include "tests/table/range_delete/range_deletes_model.h"
#include "util/coding.h"
#include "util/memory/arena.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::range_deletes_test {
namespace {

// Compares the piece around `key`, also with the answer for another key.
template <typename Set>
void ExpectPiece(const Set& set, const Model& model, std::string_view key,
                 std::string_view other, SequenceNumber sequence) {
  const RangeDeletePiece piece = set.PieceAt(key, sequence);
  ASSERT_TRUE(model.IsIn(piece, key)) << key << " in" << model.ToString();
  for (const std::string_view each : {key, other}) {
    if (!model.IsIn(piece, each)) continue;
    ASSERT_EQ(piece.newest, model.Newest(each, sequence))
        << "over " << each << ", in the piece of " << key << " up to "
        << sequence << " of" << model.ToString();
  }
}

// The pieces of a set as text, such as "[c,f)@20 [f,m)@30,20".
std::string ToString(const RangeDeletes& set) {
  std::vector<RangeDelete> ranges;
  set.AppendTo(&ranges);
  std::string text;
  for (size_t i = 0; i < ranges.size(); ++i) {
    const KeyRange& keys = ranges[i].keys;
    if (i > 0 && keys.begin == ranges[i - 1].keys.begin) {
      absl::StrAppend(&text, ",", ranges[i].sequence);
      continue;
    }
    absl::StrAppend(&text, i > 0 ? " " : "", "[", std::string(keys.begin), ",",
                    std::string(keys.end), ")@", ranges[i].sequence);
  }
  return text;
}

RangeDeletes Build(const std::vector<RangeDelete>& ranges,
                   const std::vector<SequenceNumber>& snapshots = {}) {
  return RangeDeletes::Build(KeyOrder(BytewiseComparator()), ranges, snapshots);
}

// Returns what a stream leaves of the set.
RangeDeletes Streamed(const RangeDeletes& set,
                      RangeDeleteStream::Options options) {
  const RangeDeleteStream::Source source = [next = &set]() mutable {
    return std::exchange(next, nullptr);
  };
  RangeDeleteStream stream(set.order(), {source}, std::move(options));
  RangeDeletesBuilder builder(set.order());
  while (stream.Valid()) stream.Next(&builder);
  EXPECT_FALSE(builder.HasOpen());
  return builder.Finish();
}

RangeDeletes WithoutObsolete(
    const RangeDeletes& set, SequenceNumber oldest_snapshot,
    std::function<bool(const KeyRange&)> may_lie_deeper) {
  return Streamed(set, {.snapshots = {&oldest_snapshot, 1},
                        .may_lie_deeper = std::move(may_lie_deeper)});
}

// --- Answers -----------------------------------------------------------------

TEST(RangeDeletes, AreDividedWhereOneBeginsOrEnds) {
  EXPECT_EQ(ToString(Build({{{"f", "r"}, 30}, {{"c", "m"}, 20}})),
            "[c,f)@20 [f,m)@30,20 [m,r)@30");
  // Where nothing changes, there is no boundary.
  EXPECT_EQ(ToString(Build({{{"c", "m"}, 20}, {{"m", "r"}, 20}})), "[c,r)@20");
  EXPECT_EQ(ToString(Build({{{"c", "m"}, 20}, {{"c", "m"}, 20}})), "[c,m)@20");
  EXPECT_EQ(ToString(Build({{{"c", "c"}, 20}, {{"m", "c"}, 30}})), "");
  EXPECT_EQ(ToString(Build({})), "");
}

// Compares all answers about some random keys, in the whole set and in a part.
void CheckSet(const RangeDeletes& set, const Model& model, uint64_t letters,
              SequenceNumber last, Random& random) {
  for (int i = 0; i < 30; ++i) {
    ASSERT_NO_FATAL_FAILURE(ExpectAnswers(
        set, model, RandomKey(random, letters), RandomWindow(random, last)));
    ASSERT_NO_FATAL_FAILURE(ExpectPiece(set, model, RandomKey(random, letters),
                                        RandomKey(random, letters),
                                        random.Uniform(last + 2)));
  }
}

// Compares the answers that only the set of a table gives.
void CheckRangesAndWalk(const RangeDeletes& set, const KeyOrder& order,
                        const Model& model, uint64_t letters,
                        SequenceNumber last, Random& random) {
  std::vector<std::string> keys(20);
  for (std::string& key : keys) key = RandomKey(random, letters);
  std::sort(keys.begin(), keys.end(), [&](const auto& a, const auto& b) {
    return order.CompareUser(a, b) < 0;
  });
  RangeDeleteStream walk(set);
  for (const std::string& key : keys) {
    const SequenceNumber sequence = random.Uniform(last + 2);
    ASSERT_EQ(walk.Newest(key, sequence), model.Newest(key, sequence))
        << key << " up to " << sequence << " of" << model.ToString();
  }
  for (size_t i = 1; i < keys.size(); ++i) {
    if (keys[i - 1] == keys[i]) continue;
    const KeyRange range = {keys[i - 1], keys[i]};
    ASSERT_EQ(set.LowestOver(range), model.LowestOver(range))
        << "[" << range.begin << "," << range.end << ") of" << model.ToString();
  }
}

// Compares the pieces with the model: each has all sequences over it.
void CheckPieces(const RangeDeletes& set, const KeyOrder& order,
                 const Model& model) {
  std::vector<RangeDelete> ranges;
  set.AppendTo(&ranges);
  for (size_t i = 0; i < ranges.size();) {
    const KeyRange& keys = ranges[i].keys;
    ASSERT_LT(order.CompareUser(keys.begin, keys.end), 0);
    if (i > 0) {
      ASSERT_LE(order.CompareUser(ranges[i - 1].keys.end, keys.begin), 0);
    }
    std::vector<SequenceNumber> sequences;
    for (; i < ranges.size() && ranges[i].keys.begin == keys.begin; ++i) {
      sequences.push_back(ranges[i].sequence);
    }
    ASSERT_EQ(sequences, model.Over(keys.begin)) << model.ToString();
  }
}

TEST(RangeDeletes, AnswerAsAListDoes) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(200, 20); ++round) {
    for (const KeyOrder& order : Orders()) {
      const uint64_t letters = 1 + random.Uniform(8);
      const uint64_t count = random.Uniform(40);
      Model model(order);
      Arena arena;
      RangeDeleteTree tree(order, arena);
      SequenceNumber last = 0;
      for (uint64_t i = 0; i < count; ++i) {
        last += 1 + random.Uniform(3);
        tree.Add(model.Add(RandomKey(random, letters),
                           RandomKey(random, letters), last));
        for (int k = 0; k < 5; ++k) {
          ASSERT_NO_FATAL_FAILURE(ExpectAnswers(tree, model,
                                                RandomKey(random, letters),
                                                RandomWindow(random, last)));
          ASSERT_NO_FATAL_FAILURE(ExpectPiece(
              tree, model, RandomKey(random, letters),
              RandomKey(random, letters), random.Uniform(last + 2)));
        }
      }
      // The same range deletes in a table, and in the block of that table.
      std::vector<RangeDelete> ranges;
      tree.AppendTo(&ranges);
      const RangeDeletes set = RangeDeletes::Build(order, ranges, {});
      ASSERT_EQ(set.empty(), tree.empty());
      ASSERT_NO_FATAL_FAILURE(CheckPieces(set, order, model));
      ASSERT_NO_FATAL_FAILURE(CheckSet(set, model, letters, last, random));
      ASSERT_NO_FATAL_FAILURE(
          CheckRangesAndWalk(set, order, model, letters, last, random));
      std::string block;
      set.EncodeTo(&block);
      RangeDeletes decoded(order);
      const Flaw flaw = decoded.Decode(block);
      ASSERT_FALSE(flaw) << flaw.what;
      ASSERT_EQ(ToString(decoded), ToString(set));
      ASSERT_NO_FATAL_FAILURE(CheckSet(decoded, model, letters, last, random));
      block.clear();
      set.EncodeEdgesTo(&block);
      RangeDeletes of_edges(order);
      ASSERT_FALSE(of_edges.DecodeEdges(block));
      ASSERT_EQ(ToString(of_edges), ToString(set));
    }
  }
}

TEST(RangeDeletes, SayHowMuchTheyAre) {
  const RangeDeletes set = Build({{{"f", "r"}, 30}, {{"c", "m"}, 20}});
  EXPECT_EQ(set.count(), 4u) << ToString(set);
  EXPECT_EQ(set.oldest(), 20u);
  EXPECT_EQ(set.newest(), 30u);
  ASSERT_EQ(set.boundaries(), 4u);
  EXPECT_EQ(set.boundary(0), "c");
  EXPECT_EQ(set.boundary(3), "r");
  EXPECT_EQ(set.undivided_count(), 2u);
  EXPECT_EQ(set.key_bytes(), 4u);
}

TEST(RangeDeletes, CutAtTheEndsOfTablesCoverTheSameKeys) {
  const RangeDeletes set = Build({{{"c", "m"}, 20}, {{"f", "r"}, 30}});
  // Three tables, whose first keys are a, g and m.
  EXPECT_EQ(ToString(Streamed(set, {.end = "g"})), "[c,f)@20 [f,g)@30,20");
  EXPECT_EQ(ToString(Streamed(set, {.begin = "g", .end = "m"})), "[g,m)@30,20");
  EXPECT_EQ(ToString(Streamed(set, {.begin = "m"})), "[m,r)@30");
  // Limits outside, and a part without range deletes.
  EXPECT_EQ(ToString(Streamed(set, {.begin = "a", .end = "z"})), ToString(set));
  EXPECT_EQ(ToString(Streamed(set, {})), ToString(set));
  EXPECT_TRUE(Streamed(set, {.begin = "r"}).empty());
  EXPECT_TRUE(Streamed(set, {.end = "c"}).empty());
  EXPECT_EQ(set.extent().begin, "c");
  EXPECT_EQ(set.extent().end, "r");
}

// Each range delete begins later than the one before it, and ends with it.
TEST(RangeDeletes, ThatAllOverlapNeedLittleMemoryForEach) {
  for (const size_t n : {size_t{100}, size_t{1000}}) {
    std::vector<std::string> keys(n);
    std::vector<RangeDelete> ranges(n);
    for (size_t i = 0; i < n; ++i) {
      keys[i] = NumberKey(i);
      ranges[i] = {{keys[i], "z"}, i + 1};
    }
    const RangeDeletes set = Build(ranges);
    EXPECT_EQ(set.Newest(keys.back(), n / 2), n / 2);
    EXPECT_LT(set.memory_bytes(), 150 * n);
  }
}

// --- Compactions -------------------------------------------------------------

TEST(RangeDeletes, KeepTheNewestThatEachSnapshotSees) {
  const std::vector<RangeDelete> ranges = {
      {{"a", "z"}, 10}, {{"a", "z"}, 20}, {{"a", "z"}, 30}, {{"a", "z"}, 40}};
  EXPECT_EQ(ToString(Build(ranges, {50})), "[a,z)@40");
  EXPECT_EQ(ToString(Build(ranges, {25, 50})), "[a,z)@40,20");
  EXPECT_EQ(ToString(Build(ranges, {5, 10, 50})), "[a,z)@40,10");
  // Later readers may read at any sequence after the last snapshot.
  EXPECT_EQ(ToString(Build(ranges, {25})), "[a,z)@40,30,20");
}

TEST(RangeDeletes, GoWhereNothingDeeperCanBeHidden) {
  const RangeDeletes set =
      Build({{{"c", "m"}, 20}, {{"f", "r"}, 30}, {{"s", "t"}, 10}});
  const auto nowhere = [](const KeyRange&) { return false; };
  EXPECT_TRUE(WithoutObsolete(set, 30, nowhere).empty());
  EXPECT_EQ(ToString(WithoutObsolete(set, 29, nowhere)), "[f,r)@30");
  EXPECT_EQ(ToString(WithoutObsolete(set, 9, nowhere)), ToString(set));
  // A deeper table has the keys from n to o.
  std::string asked;
  const auto from_n_to_o = [&](const KeyRange& keys) {
    absl::StrAppend(&asked, std::string(keys.begin), std::string(keys.end),
                    " ");
    return keys.begin <= "o" && keys.end > "n";
  };
  EXPECT_EQ(ToString(WithoutObsolete(set, 30, from_n_to_o)), "[m,r)@30");
  EXPECT_EQ(asked, "cf fm mr st ");
}

struct Entry {
  std::string key;
  SequenceNumber sequence = 0;
};

// Returns the sequence of the entry that a reader sees; 0: the key does not
// exist.
template <typename Set>
SequenceNumber Shown(const std::vector<Entry>& entries, const Set& ranges,
                     std::string_view key, SequenceNumber reader) {
  SequenceNumber newest = 0;
  for (const Entry& entry : entries) {
    if (entry.key == key && entry.sequence <= reader) {
      newest = std::max(newest, entry.sequence);
    }
  }
  return newest < ranges.Newest(key, reader) ? 0 : newest;
}

// A compaction of some entries and range deletes, above older entries. It drops
// what no reader sees. No answer may change.
TEST(RangeDeletes, ACompactionChangesNoAnswer) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  uint64_t dropped = 0;
  for (uint64_t round = 0; round < Scaled(2000, 200); ++round) {
    constexpr uint64_t kLetters = 3;
    const KeyOrder order{BytewiseComparator()};
    const SequenceNumber last = 1 + random.Uniform(20);
    const SequenceNumber first_above = random.Uniform(last + 1);
    std::vector<Entry> all;
    std::vector<Entry> left;
    Model ranges(order);
    for (SequenceNumber s = 1; s <= last; ++s) {
      if (s < first_above || random.OneIn(2)) {
        all.push_back({RandomKey(random, kLetters), s});
        if (s < first_above) left.push_back(all.back());
      } else {
        ranges.Add(RandomKey(random, kLetters), RandomKey(random, kLetters), s);
      }
    }
    const std::vector<Entry> deeper = left;
    std::vector<SequenceNumber> snapshots;
    for (SequenceNumber s = 0; s <= last + 1; ++s) {
      if (random.OneIn(5)) snapshots.push_back(s);
    }
    if (snapshots.empty()) snapshots.push_back(last);
    std::vector<SequenceNumber> readers = snapshots;
    while (readers.back() <= last) readers.push_back(readers.back() + 1);

    const RangeDeletes set =
        RangeDeletes::Build(order, ranges.ranges(), snapshots);
    for (const Entry& entry : all) {
      if (entry.sequence < first_above) continue;
      const bool is_seen =
          std::any_of(readers.begin(), readers.end(), [&](SequenceNumber r) {
            return Shown(all, set, entry.key, r) == entry.sequence;
          });
      if (is_seen) left.push_back(entry);
    }
    const RangeDeletes kept =
        WithoutObsolete(set, snapshots.front(), [&](const KeyRange& keys) {
          return std::any_of(
              deeper.begin(), deeper.end(), [&](const Entry& entry) {
                return entry.key >= keys.begin && entry.key < keys.end;
              });
        });
    if (ToString(kept) != ToString(set)) ++dropped;
    for (const SequenceNumber reader : readers) {
      for (const Entry& entry : all) {
        ASSERT_EQ(Shown(left, kept, entry.key, reader),
                  Shown(all, ranges, entry.key, reader))
            << entry.key << " at " << reader << "; range deletes"
            << ranges.ToString() << "; kept " << ToString(kept);
      }
    }
  }
  EXPECT_GT(dropped, 0u);
}

// --- Work --------------------------------------------------------------------

// Returns how many pieces CoveredAround visits one by one. 0: unknown.
uint64_t CountVisits(const std::function<void()>& work) {
  uint64_t visits = 0;
#ifdef LISSOM_CHECKS
  SyncPoints::Set("RangeDeletes:VisitPiece", [&] { ++visits; });
#endif
  work();
#ifdef LISSOM_CHECKS
  SyncPoints::ClearAll();
#endif
  return visits;
}

TEST(RangeDeletes, TheEndsOfALongRangeAreFoundWithFewVisits) {
  const uint64_t n = Scaled(100'000, 10'000);
  std::vector<std::string> keys;
  for (uint64_t i = 0; i <= n; ++i) keys.push_back(NumberKey(i));
  // Many small ones, and a newer one over all of them.
  std::vector<RangeDelete> ranges;
  ranges.reserve(n);
  for (uint64_t i = 0; i < n; ++i) {
    ranges.push_back({{keys[i], keys[i + 1]}, i + 1});
  }
  ranges.push_back({{keys[0], keys[n]}, n + 1});
  const RangeDeletes set = Build(ranges, {n, n + 1});
  ASSERT_EQ(set.boundaries(), n + 1);
  struct Case {
    SequenceWindow window;
    uint64_t begin;
  };
  for (const Case& c : {Case{{.above = 0, .up_to = kMaxSequence}, 0},
                        Case{{.above = n, .up_to = kMaxSequence}, 0},
                        Case{{.above = 0, .up_to = n}, 0},
                        Case{{.above = n / 2, .up_to = n}, n / 2}}) {
    SCOPED_TRACE(absl::StrCat(c.window.above, " to ", c.window.up_to));
    std::optional<KeyRange> range;
    EXPECT_LE(CountVisits([&] {
                range = set.CoveredAround(keys[n / 4 * 3], c.window);
              }),
              300u);
    ASSERT_TRUE(range.has_value());
    EXPECT_EQ(range->begin, keys[c.begin]);
    EXPECT_EQ(range->end, keys[n]);
  }
}

// --- Blocks ------------------------------------------------------------------

struct StoredBoundary {
  std::string key;
  std::vector<uint64_t> sequences;
};

// A block with these boundaries, whether they make sense or not.
std::string Block(const std::vector<StoredBoundary>& boundaries,
                  uint64_t flags = 0) {
  std::string block;
  AppendVarint64(&block, flags);
  AppendVarint64(&block, boundaries.size());
  for (const StoredBoundary& boundary : boundaries) {
    AppendLengthPrefixed(&block, boundary.key);
    AppendVarint64(&block, boundary.sequences.size());
    for (const uint64_t s : boundary.sequences) AppendVarint64(&block, s);
  }
  return block;
}

Flaw FlawOf(std::string_view block) {
  RangeDeletes set{KeyOrder(BytewiseComparator())};
  return set.Decode(block);
}

// The example in table/FORMAT.md.
TEST(RangeDeletesBlock, IsWhatTheFormatSays) {
  std::string block;
  Build({{{"c", "m"}, 20}, {{"f", "r"}, 30}}).EncodeTo(&block);
  EXPECT_EQ(block, std::string("\x00\x04\x01"
                               "c\x01\x14\x01"
                               "f\x02\x1e\x14\x01"
                               "m\x01\x1e\x01"
                               "r\x00",
                               18));
}

TEST(RangeDeletesBlock, OfEdgesIsWhatTheFormatSays) {
  std::string block;
  Build({{{"c", "m"}, 20}, {{"f", "r"}, 30}}).EncodeEdgesTo(&block);
  EXPECT_EQ(block,
            "\x04\x01"
            "c\x01\x29\x01"
            "f\x01\x3d\x01"
            "m\x01\x28\x01"
            "r\x01\x3c");
}

TEST(RangeDeletesBlock, OfEdgesIsRefusedIfItMakesNoSense) {
  const auto flaw_of = [](std::string_view block) {
    RangeDeletes set{KeyOrder(BytewiseComparator())};
    return set.DecodeEdges(block.substr(1));  // It has no flags.
  };
  const std::string good = Block({{"c", {41}}, {"m", {40}}});
  EXPECT_FALSE(flaw_of(good));
  constexpr uint64_t kTooLarge = 2 * (kMaxSequence + 1);
  std::vector<std::string> damaged = {
      Block({{"m", {41}}, {"c", {40}}}),      // Out of order.
      Block({{"c", {41}}, {"m", {}}}),        // No end.
      Block({{"c", {}}, {"m", {40}}}),        // No begin.
      Block({{"c", {41, 41}}, {"m", {40}}}),  // It begins twice.
      Block({{"c", {1}}, {"m", {0}}}),        // Hides nothing.
      Block({{"c", {kTooLarge + 1}}, {"m", {kTooLarge}}}),
      good + "m",
  };
  for (size_t size = 1; size < good.size(); ++size) {
    damaged.push_back(good.substr(0, size));
  }
  for (size_t i = 0; i < damaged.size(); ++i) {
    EXPECT_TRUE(flaw_of(damaged[i])) << i;
  }
}

TEST(RangeDeletesBlock, IsRefusedIfItMakesNoSense) {
  EXPECT_FALSE(FlawOf(Block({{"c", {30, 20}}, {"m", {}}})));
  const std::vector<std::string> damaged = {
      Block({{"m", {20}}, {"c", {}}}),                // Out of order.
      Block({{"c", {20}}, {"c", {}}}),                // A key twice.
      Block({{"c", {20}}}),                           // No end.
      Block({{"c", {}}, {"m", {20}}}),                // No end.
      Block({{"c", {20, 30}}, {"m", {}}}),            // The oldest one first.
      Block({{"c", {20, 20}}, {"m", {}}}),            // A sequence twice.
      Block({{"c", {0}}, {"m", {}}}),                 // Hides nothing.
      Block({{"c", {kMaxSequence + 1}}, {"m", {}}}),  // Too large.
      Block({{"c", {20}}, {"m", {}}}) + "m",          // Bytes at the end.
  };
  for (size_t i = 0; i < damaged.size(); ++i) {
    const Flaw flaw = FlawOf(damaged[i]);
    EXPECT_TRUE(flaw) << i;
    EXPECT_FALSE(flaw.newer) << i;
  }
  EXPECT_TRUE(FlawOf(Block({{"c", {20}}, {"m", {}}}, /*flags=*/2)).newer);
}

// If no checksum notices the damage, answers may be wrong, but every access is
// within bounds.
TEST(RangeDeletesBlock, DamagedIsRefusedOrSafeToUse) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  constexpr uint64_t kLetters = 4;
  for (uint64_t round = 0; round < Scaled(100, 10); ++round) {
    std::vector<StoredBoundary> boundaries;
    for (char c = 'a'; c < 'k'; ++c) {
      StoredBoundary boundary = {std::string(1 + random.Uniform(3), c), {}};
      for (uint64_t s = 1 + random.Uniform(300); s > 0 && c < 'j'; s /= 3) {
        boundary.sequences.push_back(s);
      }
      boundaries.push_back(std::move(boundary));
    }
    const std::string block = Block(boundaries);
    ASSERT_FALSE(FlawOf(block));
    for (size_t size = 0; size < block.size(); ++size) {
      ASSERT_TRUE(FlawOf(std::string_view(block).substr(0, size))) << size;
    }
    for (size_t at = 0; at < block.size(); ++at) {
      std::string damaged = block;
      damaged[at] = static_cast<char>(random.Next());
      RangeDeletes set{KeyOrder(BytewiseComparator())};
      if (set.Decode(damaged)) continue;
      for (int i = 0; i < 10; ++i) {
        const std::string key = RandomKey(random, kLetters);
        const SequenceWindow window = RandomWindow(random, 300);
        const SequenceNumber newest = set.Newest(key, window.up_to);
        ASSERT_EQ(set.CoveredAround(key, window).has_value(),
                  newest > window.above);
      }
    }
  }
}

}  // namespace
}  // namespace lissom::range_deletes_test
