// What the public iterator says when it cannot go on: a read fails, a table is
// out of order, or the database is closed.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/read/db_iterator.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/read/db_iterator_world.h"
#include "tests/db/read/view_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/check.h"
#include "util/random.h"

namespace lissom::db_iterator_errors_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST_F(DbIteratorTest, WithoutAReadPointItSaysWhyUntilThereIsOne) {
  world_.AddMemtable({Put("a", 1, "1")});
  bool fails = true;
  auto it = NewDbIterator(
      core_,
      [&]() -> absl::StatusOr<ReadPoint> {
        if (fails) return absl::ResourceExhaustedError("no room for a view");
        return ReadPoint{world_.NewView(), 1};
      },
      {});
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(absl::IsResourceExhausted(it->status())) << it->status();
  it->SeekToFirst();
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(absl::IsResourceExhausted(it->status())) << it->status();
  fails = false;
  EXPECT_THAT(Forward(*it), ElementsAre("a=1"));
  it->SeekToFirst();
  fails = true;
  EXPECT_TRUE(absl::IsResourceExhausted(it->Refresh()));
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(absl::IsResourceExhausted(it->status())) << it->status();
  fails = false;
  EXPECT_OK(it->Refresh());
  EXPECT_THAT(Forward(*it), ElementsAre("a=1"));
}

TEST_F(DbIteratorTest, ASeekTouchesNoFileAfterAnError) {
  AddOneOfEach();
  FailingFileSystem& files = world_.tables().failing();
  for (uint64_t n = 0;; ++n) {
    const auto it = NewIterator(20, {.fill_cache = false});
    files.FailAt(n, /*sticky=*/false);
    it->Seek("c");
    const bool failed = files.failed();
    const uint64_t operations = files.operations();
    files.FailAt(UINT64_MAX, /*sticky=*/false);
    if (!failed) {
      EXPECT_GT(n, 2u);
      break;
    }
    EXPECT_EQ(it->status().code(), absl::StatusCode::kInternal);
    EXPECT_EQ(operations, n + 1);
    it->Seek("c");
    EXPECT_EQ(Shown(*it), "c=C");
  }
}

TEST_F(DbIteratorTest, OfAClosedDatabaseKeepsItsEntryAndMovesNoMore) {
  AddOneOfEach();
  const std::vector<void (*)(Iterator&)> moves = {
      [](Iterator& it) { it.Next(); },
      [](Iterator& it) { it.Prev(); },
      [](Iterator& it) { it.SeekToFirst(); },
      [](Iterator& it) { it.SeekToLast(); },
      [](Iterator& it) { it.Seek("a"); },
      [](Iterator& it) { it.SeekForPrev("a"); },
      [](Iterator& it) { it.Refresh().IgnoreError(); }};
  for (const bool forward : {true, false}) {
    for (const auto move : moves) {
      core_ = NewCore();
      auto it = NewIterator(20);
      forward ? it->Seek("d") : it->SeekForPrev("d");
      core_->mark.Close();
      EXPECT_EQ(Shown(*it), "d=D");
      move(*it);
      EXPECT_FALSE(it->Valid());
      EXPECT_TRUE(absl::IsCancelled(it->status())) << it->status();
    }
  }
  // The status need not be read: closing is no error of a read.
  core_ = NewCore();
  auto it = NewIterator(20);
  core_->mark.Close();
  it->SeekToFirst();
  it.reset();
  EXPECT_THAT(log_->lines, IsEmpty());
}

// Whichever read fails: what was shown before is right, the end says that it is
// none, and a seek of the same iterator finds everything again.
TEST_F(DbIteratorTest, AFailingReadIsNeverAnEnd) {
  world_.options().block_size = 512;
  std::vector<TestEntry> old_entries;
  Entries expected;
  for (int i = 100; i < 160; ++i) {
    const std::string key = std::to_string(i);
    old_entries.push_back(Put(key, 1, std::string(100, 'v')));
    expected.push_back(absl::StrCat(key, "=", old_entries.back().value));
  }
  world_.AddTables(2, old_entries, /*target_bytes=*/2000);
  ASSERT_GT(world_.level(2).size(), 2u);
  world_.AddTables(0, {Put("120", 5, "new"), Tombstone("140", 6)});
  expected[20] = "120=new";
  expected.erase(expected.begin() + 40);
  world_.AddMemtable({Put("155", 7, "newest")});
  expected[54] = "155=newest";
  ReadOptions options;
  options.fill_cache = false;
  ASSERT_EQ(All(20, options), expected);

  FailingFileSystem& disk = world_.tables().failing();
  for (const bool forward : {true, false}) {
    const auto Walk = [&](Iterator& it) {
      forward ? it.SeekToFirst() : it.SeekToLast();
      Entries shown;
      for (; it.Valid(); forward ? it.Next() : it.Prev()) {
        shown.push_back(Shown(it));
      }
      return shown;
    };
    const Entries in_order =
        forward ? expected : Entries(expected.rbegin(), expected.rend());
    uint64_t n = 0;
    for (;; ++n) {
      SCOPED_TRACE(absl::StrCat("operation ", n));
      disk.FailAt(n, /*sticky=*/true);
      auto it = NewIterator(20, options);
      const Entries shown = Walk(*it);
      if (!disk.failed()) {
        EXPECT_EQ(shown, in_order);
        break;
      }
      ASSERT_EQ(it->status().code(), absl::StatusCode::kInternal);
      EXPECT_THAT(it->status().ToString(), HasSubstr("/db/0"));
      ASSERT_LT(shown.size(), in_order.size());
      ASSERT_TRUE(std::equal(shown.begin(), shown.end(), in_order.begin()));
      disk.FailAt(UINT64_MAX, false);
      ASSERT_EQ(Walk(*it), in_order);
      ASSERT_OK(it->status());
    }
    EXPECT_GT(n, 20u) << "hardly anything could fail";
    disk.FailAt(UINT64_MAX, false);
  }
}

// In the midst of a search: turning, and leaving many versions behind.
TEST_F(DbIteratorTest, AFailureWhileTurningIsNeverAnEnd) {
  world_.options().block_size = 512;
  std::vector<TestEntry> entries;
  for (SequenceNumber s = 1; s <= 40; ++s) {
    entries.push_back(Put("b", s, std::string(100, 'v')));
  }
  entries.push_back(Put("a", 1, "A"));
  entries.push_back(Put("c", 1, "C"));
  world_.AddTables(1, entries);
  ReadOptions options;
  options.fill_cache = false;
  FailingFileSystem& disk = world_.tables().failing();
  for (const SequenceNumber visible : {1, 20, 40}) {
    for (const bool forward : {true, false}) {
      for (uint64_t n = 0;; ++n) {
        SCOPED_TRACE(absl::StrCat("operation ", n, " at ", visible));
        auto it = NewIterator(visible, options);
        forward ? it->Seek("b") : it->SeekForPrev("b");
        ASSERT_EQ(Shown(*it).substr(0, 2), "b=");
        disk.FailAt(n, /*sticky=*/true);
        forward ? it->Prev() : it->Next();
        const bool failed = disk.failed();
        disk.FailAt(UINT64_MAX, false);
        if (!failed) {
          EXPECT_EQ(Shown(*it), forward ? "a=A" : "c=C");
          break;
        }
        ASSERT_FALSE(it->Valid());
        ASSERT_EQ(it->status().code(), absl::StatusCode::kInternal);
        it->Seek("c");
        ASSERT_EQ(Shown(*it), "c=C");
      }
    }
  }
}

// An order that a table may claim to be bytewise: by the place of the first
// byte in a list.
class LyingOrder final : public Comparator {
 public:
  explicit LyingOrder(std::string first_bytes)
      : first_bytes_(std::move(first_bytes)) {}
  int Compare(std::string_view a, std::string_view b) const override {
    const size_t place_a = first_bytes_.find(a[0]);
    const size_t place_b = first_bytes_.find(b[0]);
    if (place_a != place_b) return place_a < place_b ? -1 : 1;
    return a.compare(b);
  }
  std::string_view Name() const override {
    return BytewiseComparator()->Name();
  }

 private:
  const std::string first_bytes_;
};

// A table of level 1 that is read in bytewise order and written in another.
std::shared_ptr<const Version> HostileVersion(
    const std::string& first_bytes, const std::vector<TestEntry>& entries) {
  TableWorld liar(std::make_shared<LyingOrder>(first_bytes));
  const auto table = liar.Make(entries, ColumnFamilyOptions());
  auto source = std::make_shared<TableSource>(liar.source());
  source->order = KeyOrder(BytewiseComparator());
  std::array<Version::Level, Version::kLevels> levels;
  levels[1] = {std::make_shared<TableFile>(source, table->meta())};
  return std::make_shared<Version>(source->order, std::move(levels));
}

// Between b and z, many versions of c and many keys that begin with `others`.
std::vector<TestEntry> HostileEntries(char others, EntryKind kind) {
  std::vector<TestEntry> entries = PutsOf("c", 1, 19);
  const auto add = [&](const std::string& key, SequenceNumber s) {
    entries.push_back(kind == EntryKind::kPut ? Put(key, s, "")
                                              : Tombstone(key, s));
  };
  add("c", 20);
  for (int i = 10; i < 50; ++i)
    add(std::string(1, others) + std::to_string(i), 1);
  add("b", 1);
  add("z", 1);
  return entries;
}

// Leaving c, a search seeks to where it came from: to the keys that should be
// on c's other side. It must not go round in them, nor lead its user round.
TEST_F(DbIteratorTest, ATableOutOfOrderLeadsNobodyRound) {
  for (const bool forward : {true, false}) {
    for (const EntryKind kind : {EntryKind::kDelete, EntryKind::kPut}) {
      SCOPED_TRACE(absl::StrCat(forward ? "forward" : "backward", ", kind ",
                                static_cast<int>(kind)));
      const auto version = HostileVersion(
          forward ? "bdcz" : "bcaz", HostileEntries(forward ? 'd' : 'a', kind));
      auto it = NewDbIterator(core_,
                              [&]() -> absl::StatusOr<ReadPoint> {
                                return ReadPoint{world_.ViewOf(version), 30};
                              },
                              {});
      int shown = 0;
      forward ? it->SeekToFirst() : it->SeekToLast();
      for (; it->Valid() && shown < 100; ++shown) {
        forward ? it->Next() : it->Prev();
      }
      EXPECT_LT(shown, 100) << "the scan goes round";
      EXPECT_TRUE(absl::IsDataLoss(it->status())) << it->status();
      it->Seek("z");
      EXPECT_OK(it->status());
    }
  }
}

// Any order, any number of versions: keys come in order until the end or an
// error, and one of them comes.
TEST_F(DbIteratorTest, KeysNeverComeOutOfOrder) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  int noticed = 0;
  const uint64_t rounds = Scaled(500, 20);
  for (uint64_t round = 0; round < rounds; ++round) {
    if (round == rounds / 2) {  // From now on merged with an honest source.
      world_.AddMemtable(
          {Put("a7x", 1, ""), Put("c5x", 1, ""), Put("e9x", 1, "")});
    }
    std::string first_bytes = "abcdef";
    for (size_t i = first_bytes.size(); i > 1; --i) {
      std::swap(first_bytes[i - 1], first_bytes[random.Uniform(i)]);
    }
    std::vector<TestEntry> entries;
    for (const char first : first_bytes) {
      for (uint64_t keys = 1 + random.Uniform(20); keys > 0; --keys) {
        const std::string key = first + std::to_string(keys);
        const uint64_t versions = random.OneIn(3) ? 1 + random.Uniform(30) : 1;
        for (SequenceNumber s = 1; s <= versions; ++s) {
          entries.push_back(random.OneIn(3) ? Tombstone(key, s)
                                            : Put(key, s, ""));
        }
      }
    }
    const size_t count = entries.size() + 3;
    const auto version = HostileVersion(first_bytes, entries);
    const SequenceNumber visible = 1 + random.Uniform(30);
    auto it = NewDbIterator(core_,
                            [&]() -> absl::StatusOr<ReadPoint> {
                              return ReadPoint{world_.ViewOf(version), visible};
                            },
                            {});
    for (const bool forward : {true, false}) {
      size_t shown = 0;
      std::string last;
      forward ? it->SeekToFirst() : it->SeekToLast();
      for (; it->Valid(); forward ? it->Next() : it->Prev()) {
        ASSERT_LE(++shown, count) << "the scan goes round in " << first_bytes;
        if (shown > 1) {
          ASSERT_EQ(last < it->key(), forward) << first_bytes;
        }
        last = it->key();
      }
      const absl::Status status = it->status();
      ASSERT_TRUE(status.ok() || absl::IsDataLoss(status)) << status;
      if (!status.ok()) ++noticed;
    }
  }
  EXPECT_GT(noticed, 0);
}

TEST_F(DbIteratorTest, AnErrorThatNobodyReadIsReported) {
  world_.AddTables(1, {Put("a", 1, "1")});
  const auto Drop = [&](bool read) {
    auto it = NewIterator();
    world_.tables().failing().FailAt(0, /*sticky=*/true);
    it->SeekToFirst();
    if (read) {
      EXPECT_EQ(it->status().code(), absl::StatusCode::kInternal);
    }
    EXPECT_FALSE(it->Valid());
  };
  Drop(/*read=*/true);
  EXPECT_THAT(log_->lines, IsEmpty());
  if constexpr (kChecksOn) {
    // The test forks for it, and what a child inherits is left alone.
    const auto drop_in_child = [&] {
      core_ = NewCore();
      Drop(/*read=*/false);
    };
    EXPECT_DEATH(drop_in_child(), "unread error: .*/db/000001.sst");
  } else {
    Drop(/*read=*/false);
    EXPECT_THAT(log_->lines, ElementsAre(HasSubstr("/db/000001.sst")));
  }
}

TEST_F(DbIteratorTest, ANewSeekTakesBackAnUnreadError) {
  world_.AddTables(1, {Put("a", 1, "1")});
  auto it = NewIterator();
  world_.tables().failing().FailAt(0, /*sticky=*/true);
  it->SeekToFirst();
  world_.tables().failing().FailAt(UINT64_MAX, false);
  it->SeekToFirst();
  EXPECT_TRUE(it->Valid());
  it.reset();
  EXPECT_THAT(log_->lines, IsEmpty());
}

TEST(ErrorIterator, IsNeverValidAndSaysWhy) {
  auto it = NewErrorIterator(absl::ResourceExhaustedError("full"));
  for (const std::function<void()>& move : std::vector<std::function<void()>>{
           [] {}, [&] { it->SeekToFirst(); }, [&] { it->SeekToLast(); },
           [&] { it->Seek("a"); }, [&] { it->SeekForPrev("a"); }}) {
    move();
    EXPECT_FALSE(it->Valid());
    EXPECT_TRUE(absl::IsResourceExhausted(it->status()));
  }
  EXPECT_TRUE(absl::IsResourceExhausted(it->Refresh()));
  EXPECT_TRUE(absl::IsResourceExhausted(it->PrepareValue()));
}

}  // namespace
}  // namespace lissom::db_iterator_errors_test
