// Compares both parts of db/history with a model that is as plain as possible.
// The model of a reader goes through all changes of a key, oldest first. The
// model of a compaction asks every reader which change it sees.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "db/history/retention.h"
#include "db/history/visibility.h"
#include "gtest/gtest.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::history_test {
namespace {

using Verdict = Retention::Verdict;

struct Change {
  SequenceNumber sequence = 0;
  EntryKind kind = EntryKind::kDelete;
  std::string value;  // The operand of a merge is appended to the value before.
};

// The changes of one key, and a job that merges the newer ones of them.
struct Case {
  std::vector<Change> changes;  // Oldest first.
  // This many of the oldest changes are below the output level of the job.
  size_t deeper = 0;
  // What the job is told about that. It may be true although there are none.
  bool may_lie_deeper = false;
  std::vector<SequenceNumber> snapshots;  // Ascending; the last one is now.

  SequenceNumber last_sequence() const {
    return changes.empty() ? 0 : changes.back().sequence;
  }
};

std::string ToString(const Case& c) {
  std::string text = "changes";
  for (const Change& change : c.changes) {
    absl::StrAppend(&text, " ", change.sequence,
                    change.kind == EntryKind::kPut     ? " put"
                    : change.kind == EntryKind::kMerge ? " merge"
                                                       : " delete");
  }
  absl::StrAppend(&text, "; ", c.deeper, " of them deeper",
                  c.may_lie_deeper ? " (known)" : "", "; snapshots ",
                  absl::StrJoin(c.snapshots, " "));
  return text;
}

// --- The model ---------------------------------------------------------------

std::optional<std::string> ExpectedRead(const std::vector<Change>& changes,
                                        SequenceNumber sequence) {
  std::optional<std::string> value;
  for (const Change& change : changes) {
    if (change.sequence > sequence) break;
    if (change.kind == EntryKind::kDelete) {
      value.reset();
    } else if (change.kind == EntryKind::kMerge && value.has_value()) {
      *value += change.value;
    } else {
      value = change.value;
    }
  }
  return value;
}

// Does the value at `reader` depend on `change`? It does if all later changes
// up to there are merges.
bool Needs(const std::vector<Change>& changes, SequenceNumber reader,
           const Change& change) {
  if (change.sequence > reader) return false;
  return std::all_of(changes.begin(), changes.end(), [&](const Change& later) {
    return later.sequence <= change.sequence || later.sequence > reader ||
           later.kind == EntryKind::kMerge;
  });
}

// Returns all sequences at which the key may be read: those of the snapshots,
// and every later one.
std::vector<SequenceNumber> Readers(const Case& c) {
  std::vector<SequenceNumber> readers = c.snapshots;
  while (readers.back() <= c.last_sequence()) {
    readers.push_back(readers.back() + 1);
  }
  return readers;
}

Verdict ExpectedVerdict(const Case& c, const Change& change) {
  const std::vector<SequenceNumber> readers = Readers(c);
  if (std::none_of(readers.begin(), readers.end(), [&](SequenceNumber reader) {
        return Needs(c.changes, reader, change);
      })) {
    return Verdict::kShadowed;
  }
  // If no reader is older than a delete, no older change is kept.
  const bool hides_only_deeper =
      change.kind == EntryKind::kDelete && change.sequence <= readers.front();
  if (hides_only_deeper && !c.may_lie_deeper) return Verdict::kObsolete;
  // Does every reader that needs it also see the next newer change? Then that
  // one is a merge.
  const Change* const newer = &change + 1;
  if (&change != &c.changes.back() &&
      std::none_of(readers.begin(), readers.end(), [&](SequenceNumber reader) {
        return change.sequence <= reader && reader < newer->sequence;
      })) {
    return Verdict::kFold;
  }
  return Verdict::kKeep;
}

// --- The comparison ----------------------------------------------------------

InternalKeyView VersionOf(const Change& change) {
  return {"key", PackTrailer(change.sequence, change.kind)};
}

// Reads the way an iterator does: from the newest version on.
std::optional<std::string> Read(const std::vector<Change>& changes,
                                SequenceNumber sequence) {
  std::optional<std::string> operands;
  for (size_t i = changes.size(); i-- > 0;) {
    const InternalKeyView version = VersionOf(changes[i]);
    if (!IsVisible(version, sequence)) continue;
    if (ShowsValue(version.kind())) {
      return changes[i].value + operands.value_or("");
    }
    if (!NeedsOlder(version.kind())) break;
    operands = changes[i].value + operands.value_or("");
  }
  return operands;
}

// Folds the change before a merge into this merge.
void Fold(const Change& older, Change* merge) {
  ASSERT_EQ(merge->kind, EntryKind::kMerge);
  merge->value.insert(0, older.value);
  if (older.kind != EntryKind::kMerge) merge->kind = EntryKind::kPut;
}

void CheckReads(const Case& c) {
  for (SequenceNumber s = 0; s <= c.last_sequence() + 1; ++s) {
    ASSERT_EQ(Read(c.changes, s), ExpectedRead(c.changes, s))
        << "read at " << s << " of " << ToString(c);
  }
}

// Runs the job for a key. Checks each verdict, and what readers see afterwards.
void CheckJob(const Case& c, Retention& retention) {
  std::vector<Change> left;  // Newest first.
  retention.StartKey();
  for (size_t i = c.changes.size(); i-- > 0;) {
    const Change& change = c.changes[i];
    if (i >= c.deeper) {
      const Verdict verdict =
          retention.Judge(VersionOf(change), [&] { return c.may_lie_deeper; });
      ASSERT_EQ(verdict, ExpectedVerdict(c, change))
          << "change " << change.sequence << " of " << ToString(c);
      if (verdict == Verdict::kFold) {
        ASSERT_NO_FATAL_FAILURE(Fold(change, &left.back()));
      }
      if (verdict != Verdict::kKeep) continue;
    }
    left.push_back(change);
  }
  // A merge is a put if the key has no older version.
  if (!c.may_lie_deeper && !left.empty() &&
      left.back().kind == EntryKind::kMerge) {
    left.back().kind = EntryKind::kPut;
  }
  std::reverse(left.begin(), left.end());
  for (const SequenceNumber reader : Readers(c)) {
    ASSERT_EQ(ExpectedRead(left, reader), ExpectedRead(c.changes, reader))
        << "read at " << reader << " after the job, of " << ToString(c);
  }
}

void Check(const Case& c) {
  ASSERT_NO_FATAL_FAILURE(CheckReads(c));
  Retention retention(c.snapshots);
  ASSERT_NO_FATAL_FAILURE(CheckJob(c, retention));
  // The versions of one key do not matter for the next one.
  ASSERT_NO_FATAL_FAILURE(CheckJob(c, retention));
}

// Each of the sequences 1 to 4 is a put, a delete, a merge, or of another key.
// With each of these histories come all sets of snapshots, and all numbers of
// deeper changes.
TEST(History, AgreesWithTheModelInEverySmallCase) {
  constexpr SequenceNumber kMaxVersions = 4;
  constexpr int kHistories = 256;
  for (int code = 0; code < kHistories; ++code) {
    Case c;
    int rest = code;
    for (SequenceNumber s = 1; s <= kMaxVersions; ++s) {
      const std::string value = std::to_string(s);
      if (rest % 4 == 1) c.changes.push_back({s, EntryKind::kPut, value});
      if (rest % 4 == 2) c.changes.push_back({s, EntryKind::kDelete, ""});
      if (rest % 4 == 3) c.changes.push_back({s, EntryKind::kMerge, value});
      rest /= 4;
    }
    // Bit s says whether there is a snapshot at s. The last one is now.
    for (uint32_t set = 1; set < 2u << kMaxVersions; ++set) {
      c.snapshots.clear();
      for (SequenceNumber s = 0; s <= kMaxVersions; ++s) {
        if ((set >> s & 1) != 0) c.snapshots.push_back(s);
      }
      for (c.deeper = 0; c.deeper <= c.changes.size(); ++c.deeper) {
        c.may_lie_deeper = true;
        ASSERT_NO_FATAL_FAILURE(Check(c));
        if (c.deeper != 0) continue;
        c.may_lie_deeper = false;
        ASSERT_NO_FATAL_FAILURE(Check(c));
      }
    }
  }
}

Case RandomCase(Random& random) {
  Case c;
  SequenceNumber sequence = 0;
  for (uint64_t count = random.Uniform(15); count > 0; --count) {
    sequence += 1 + random.Uniform(4);
    constexpr EntryKind kKinds[] = {EntryKind::kDelete, EntryKind::kPut,
                                    EntryKind::kMerge};
    const EntryKind kind = kKinds[random.Uniform(3)];
    c.changes.push_back({sequence, kind, ""});
    if (kind != EntryKind::kDelete) {
      c.changes.back().value = std::to_string(sequence) + ",";
    }
  }
  // Few snapshots or many, and some newer than all changes.
  const uint64_t distance = 1 + random.Uniform(12);
  for (SequenceNumber s = random.Uniform(distance); s <= sequence + 3;
       s += 1 + random.Uniform(distance)) {
    c.snapshots.push_back(s);
  }
  if (c.snapshots.empty()) c.snapshots.push_back(sequence);
  // "Now" may be older than the newest changes.
  c.snapshots.resize(1 + random.Uniform(c.snapshots.size()));
  c.deeper = random.Uniform(c.changes.size() + 1);
  c.may_lie_deeper = c.deeper != 0 || random.OneIn(2);
  return c;
}

TEST(History, AgreesWithTheModelOnRandomHistories) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(5000, 200); ++round) {
    ASSERT_NO_FATAL_FAILURE(Check(RandomCase(random)));
  }
}

}  // namespace
}  // namespace lissom::history_test
