// The filter with several keys. tests/db/history tests which versions of one
// key are kept.
#include "db/output/entry_filter.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/table/vector_iterator.h"

namespace lissom::entry_filter_test {
namespace {

using Verdict = EntryFilter::Verdict;
using testing::ElementsAre;

std::vector<Verdict> Judge(const std::vector<TestEntry>& entries,
                           std::vector<SequenceNumber> snapshots,
                           EntryFilter::MayLieDeeper deeper) {
  EntryFilter filter(KeyOrder(BytewiseComparator()), std::move(snapshots),
                     std::move(deeper));
  std::vector<Verdict> verdicts;
  verdicts.reserve(entries.size());
  for (const TestEntry& e : entries) {
    verdicts.push_back(filter.Judge(e.key.view()));
  }
  return verdicts;
}

TEST(EntryFilter, DropsATombstoneOnlyIfNothingLiesDeeper) {
  const std::vector<TestEntry> entries = {Tombstone("a", 9), Put("a", 5, ""),
                                          Tombstone("b", 8), Put("b", 4, "")};
  EXPECT_THAT(
      Judge(entries, {10}, [](std::string_view key) { return key == "a"; }),
      ElementsAre(Verdict::kKeep, Verdict::kShadowed, Verdict::kObsolete,
                  Verdict::kShadowed));
  EXPECT_THAT(Judge(entries, {10}, nullptr),
              ElementsAre(Verdict::kKeep, Verdict::kShadowed, Verdict::kKeep,
                          Verdict::kShadowed));
}

TEST(EntryFilter, DropsWhatRangeDeletesHideFromAllReaders) {
  const std::vector<RangeDelete> ranges = {{{"a", "c"}, 7}};
  const RangeDeletes set =
      RangeDeletes::Build(KeyOrder(BytewiseComparator()), ranges, {});
  const std::vector<TestEntry> entries = {Put("a", 9, ""), Put("a", 5, ""),
                                          Put("b", 4, ""), Put("c", 3, "")};
  const auto judge = [&](std::vector<SequenceNumber> snapshots) {
    RangeDeleteStream stream(set);
    EntryFilter filter(KeyOrder(BytewiseComparator()), std::move(snapshots),
                       nullptr, &stream);
    std::vector<Verdict> verdicts;
    verdicts.reserve(entries.size());
    for (const TestEntry& e : entries) {
      verdicts.push_back(filter.Judge(e.key.view()));
    }
    return verdicts;
  };
  EXPECT_THAT(judge({10}), ElementsAre(Verdict::kKeep, Verdict::kShadowed,
                                       Verdict::kShadowed, Verdict::kKeep));
  EXPECT_THAT(judge({4, 10}), ElementsAre(Verdict::kKeep, Verdict::kShadowed,
                                          Verdict::kKeep, Verdict::kKeep))
      << "a reader at 4 sees b";
}

// --- Every small history -----------------------------------------------------
//
// A key has versions 1 to 4, each absent, a put or a tombstone, and each either
// in the stream or deeper in the tree (the deeper ones are the older ones).
// For every set of snapshots, what each of them reads before and after must be
// the same, also when other keys are merged by the same filter.

constexpr int kVersions = 4;
enum class Form { kAbsent, kPut, kTombstone };

struct History {
  Form forms[kVersions];  // Of sequences 1, 2, ...
  int deeper;             // So many of the oldest lie below the output.
};

std::vector<History> AllHistories() {
  std::vector<History> all;
  for (int code = 0; code < 81; ++code) {
    for (int deeper = 0; deeper <= kVersions; ++deeper) {
      History h{};
      int rest = code;
      for (Form& form : h.forms) {
        form = static_cast<Form>(rest % 3);
        rest /= 3;
      }
      h.deeper = deeper;
      all.push_back(h);
    }
  }
  return all;
}

TestEntry EntryOf(const History& h, const std::string& key, int version) {
  const auto sequence = static_cast<SequenceNumber>(version) + 1;
  return h.forms[version] == Form::kPut
             ? Put(key, sequence, absl::StrCat(key, version))
             : Tombstone(key, sequence);
}

// Newest first: what of the history stands in the stream (or deeper).
std::vector<TestEntry> Part(const History& h, const std::string& key,
                            bool deeper) {
  std::vector<TestEntry> part;
  for (int v = kVersions - 1; v >= 0; --v) {
    if (h.forms[v] != Form::kAbsent && (v < h.deeper) == deeper) {
      part.push_back(EntryOf(h, key, v));
    }
  }
  return part;
}

// What a reader at `sequence` gets of one key, given all its entries in order.
std::optional<std::string> Read(const std::vector<TestEntry>& entries,
                                const std::string& key,
                                SequenceNumber sequence) {
  for (const TestEntry& e : entries) {
    if (e.key.user_key != key || e.key.view().sequence() > sequence) continue;
    if (e.key.view().kind() == EntryKind::kDelete) return std::nullopt;
    return e.value;
  }
  return std::nullopt;
}

// Filters the histories as keys "0", "1", ... and compares every read.
void CheckHistories(const std::vector<History>& histories,
                    const std::vector<SequenceNumber>& snapshots) {
  std::vector<TestEntry> stream, deeper;
  for (size_t i = 0; i < histories.size(); ++i) {
    for (const bool is_deeper : {false, true}) {
      for (TestEntry& e : Part(histories[i], absl::StrCat(i), is_deeper)) {
        (is_deeper ? deeper : stream).push_back(std::move(e));
      }
    }
  }
  EntryFilter filter(KeyOrder(BytewiseComparator()), snapshots,
                     [&](std::string_view key) {
                       for (const TestEntry& e : deeper) {
                         if (e.key.user_key == key) return true;
                       }
                       return false;
                     });
  std::vector<TestEntry> before = stream, after;
  for (const TestEntry& e : stream) {
    if (filter.Judge(e.key.view()) == Verdict::kKeep) after.push_back(e);
  }
  const size_t kept = after.size();
  before.insert(before.end(), deeper.begin(), deeper.end());
  after.insert(after.end(), deeper.begin(), deeper.end());
  size_t needed = 0;  // At most one version a key and stripe.
  for (size_t i = 0; i < histories.size(); ++i) {
    const std::string key = absl::StrCat(i);
    for (const SequenceNumber s : snapshots) {
      ASSERT_EQ(Read(before, key, s), Read(after, key, s))
          << "key " << key << " at " << s;
    }
    needed += snapshots.size();
  }
  ASSERT_LE(kept, needed);
}

// All ascending snapshot lists that end with "now".
std::vector<std::vector<SequenceNumber>> AllSnapshots() {
  std::vector<std::vector<SequenceNumber>> all;
  for (int set = 0; set < 1 << kVersions; ++set) {
    std::vector<SequenceNumber> snapshots;
    for (int s = 0; s < kVersions; ++s) {
      if ((set >> s & 1) != 0) {
        snapshots.push_back(static_cast<SequenceNumber>(s));
      }
    }
    snapshots.push_back(kVersions);
    all.push_back(snapshots);
  }
  return all;
}

TEST(EntryFilter, ChangesNoReadOfAnyHistoriesOfTwoAndThreeKeys) {
  const std::vector<History> all = AllHistories();
  for (const auto& snapshots : AllSnapshots()) {
    for (size_t i = 0; i < all.size(); ++i) {
      // All neighbours for one of them, a stride through them for the other.
      for (size_t j = i % 7; j < all.size(); j += 7) {
        ASSERT_NO_FATAL_FAILURE(CheckHistories({all[i], all[j]}, snapshots));
        const History& third = all[(i * 31 + j * 17) % all.size()];
        ASSERT_NO_FATAL_FAILURE(
            CheckHistories({third, all[j], all[i]}, snapshots));
      }
    }
  }
}

// --- Range deletes -----------------------------------------------------------

// Returns the sequence of the put that a reader sees; 0: there is none.
// `entries` are versions of one key, newest first, and `ranges` are range
// deletes over it.
SequenceNumber PutSeenAt(SequenceNumber reader,
                         const std::vector<TestEntry>& entries,
                         const std::vector<SequenceNumber>& ranges) {
  SequenceNumber removed_by = 0;
  for (const SequenceNumber range : ranges) {
    if (range <= reader) removed_by = std::max(removed_by, range);
  }
  for (const TestEntry& e : entries) {
    const SequenceNumber sequence = e.key.view().sequence();
    if (sequence > reader) continue;
    const bool is_put = e.key.view().kind() == EntryKind::kPut;
    return is_put && sequence > removed_by ? sequence : 0;
  }
  return 0;
}

// The sequences 1 to 4 are changes of a key: nothing, a put, a tombstone or a
// range delete. The oldest `deeper` of them are not in the stream.
void CheckWithRangeDeletes(int code, SequenceNumber deeper,
                           const std::vector<SequenceNumber>& snapshots) {
  std::vector<TestEntry> before, after;
  std::vector<SequenceNumber> ranges, ranges_after;
  std::vector<RangeDelete> merged;
  bool lies_deeper = false;
  for (SequenceNumber s = kVersions; s > 0; --s) {
    const int form = code >> 2 * (s - 1) & 3;
    if (form == 1) before.push_back(Put("a", s, ""));
    if (form == 2) before.push_back(Tombstone("a", s));
    if (form == 1 || form == 2) lies_deeper |= s <= deeper;
    if (form != 3) continue;
    ranges.push_back(s);
    if (s > deeper) {
      merged.push_back({{"a", "b"}, s});
    } else {
      ranges_after.push_back(s);
    }
  }
  const RangeDeletes set =
      RangeDeletes::Build(KeyOrder(BytewiseComparator()), merged, snapshots);
  merged.clear();
  set.AppendTo(&merged);
  for (const RangeDelete& range : merged) {
    ranges_after.push_back(range.sequence);
  }
  RangeDeleteStream stream(set);
  EntryFilter filter(
      KeyOrder(BytewiseComparator()), snapshots,
      [&](std::string_view) { return lies_deeper; }, &stream);
  for (const TestEntry& e : before) {
    if (e.key.view().sequence() <= deeper ||
        filter.Judge(e.key.view()) == Verdict::kKeep) {
      after.push_back(e);
    }
  }
  for (const SequenceNumber s : snapshots) {
    ASSERT_EQ(PutSeenAt(s, after, ranges_after), PutSeenAt(s, before, ranges))
        << "history " << code << " read at " << s;
  }
}

TEST(EntryFilter, WithRangeDeletesChangesNoReadOfAnyHistory) {
  for (int code = 0; code < 1 << 2 * kVersions; ++code) {
    for (const auto& snapshots : AllSnapshots()) {
      for (SequenceNumber deeper = 0; deeper <= kVersions; ++deeper) {
        ASSERT_NO_FATAL_FAILURE(CheckWithRangeDeletes(code, deeper, snapshots));
      }
    }
  }
}

}  // namespace
}  // namespace lissom::entry_filter_test
