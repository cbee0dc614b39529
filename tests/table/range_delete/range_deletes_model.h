// Model: range deletes in a plain list that is searched from one end to the
// other. ExpectAnswers compares a set of range deletes with it: that of a table
// (RangeDeletes) or that of a memtable (RangeDeleteTree).
#ifndef LISSOM_TESTS_TABLE_RANGE_DELETE_RANGE_DELETES_MODEL_H_
#define LISSOM_TESTS_TABLE_RANGE_DELETE_RANGE_DELETES_MODEL_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "table/range_delete/range_deletes.h"
#include "tests/support/by_length.h"
#include "util/random.h"

namespace lissom {

inline std::vector<KeyOrder> Orders() {
  return {KeyOrder(BytewiseComparator()), KeyOrder(ReverseBytewiseComparator()),
          KeyOrder(std::make_shared<ByLength>())};
}

class Model {
 public:
  explicit Model(const KeyOrder& order) : order_(order) {}

  // Returns a view of the range delete that was added.
  RangeDelete Add(std::string begin, std::string end, SequenceNumber sequence) {
    changes_.push_back(
        std::make_unique<Change>(std::move(begin), std::move(end), sequence));
    return changes_.back()->view();
  }

  std::vector<RangeDelete> ranges() const {
    std::vector<RangeDelete> ranges;
    ranges.reserve(changes_.size());
    for (const auto& change : changes_) ranges.push_back(change->view());
    return ranges;
  }

  // Returns the sequences of all range deletes over `key`, newest first.
  std::vector<SequenceNumber> Over(std::string_view key) const {
    std::vector<SequenceNumber> sequences;
    for (const RangeDelete& range : ranges()) {
      if (Contains(range.keys, key)) sequences.push_back(range.sequence);
    }
    std::sort(sequences.rbegin(), sequences.rend());
    return sequences;
  }

  SequenceNumber Newest(std::string_view key, SequenceNumber sequence) const {
    for (const SequenceNumber s : Over(key)) {
      if (s <= sequence) return s;
    }
    return 0;
  }

  // Returns the lowest Newest over the keys, for a reader that sees everything.
  // It can change only where a range delete begins or ends.
  SequenceNumber LowestOver(const KeyRange& keys) const {
    SequenceNumber lowest = Newest(keys.begin, kMaxSequence);
    for (const RangeDelete& range : ranges()) {
      for (const std::string_view end : {range.keys.begin, range.keys.end}) {
        if (!Contains(keys, end)) continue;
        lowest = std::min(lowest, Newest(end, kMaxSequence));
      }
    }
    return lowest;
  }

  // Is `key` in the piece?
  bool IsIn(const RangeDeletePiece& piece, std::string_view key) const {
    return (!piece.begin.has_value() ||
            order_.CompareUser(*piece.begin, key) <= 0) &&
           (!piece.end.has_value() || order_.CompareUser(key, *piece.end) < 0);
  }

  // Begins with a range over the key, and adds the others that touch it.
  std::optional<KeyRange> CoveredAround(std::string_view key,
                                        const SequenceWindow& window) const {
    std::vector<KeyRange> others;
    std::optional<KeyRange> covered;
    for (const RangeDelete& range : ranges()) {
      if (range.sequence <= window.above || range.sequence > window.up_to ||
          order_.CompareUser(range.keys.begin, range.keys.end) >= 0) {
        continue;
      }
      others.push_back(range.keys);
      if (Contains(range.keys, key)) covered = range.keys;
    }
    for (size_t i = 0; covered.has_value() && i < others.size();) {
      const KeyRange& other = others[i];
      ++i;
      if (order_.CompareUser(other.begin, covered->end) > 0 ||
          order_.CompareUser(other.end, covered->begin) < 0) {
        continue;
      }
      const KeyRange before = *covered;
      if (order_.CompareUser(other.begin, before.begin) < 0) {
        covered->begin = other.begin;
      }
      if (order_.CompareUser(other.end, before.end) > 0) {
        covered->end = other.end;
      }
      const bool grown =
          covered->begin != before.begin || covered->end != before.end;
      if (grown) i = 0;
    }
    return covered;
  }

  std::string ToString() const {
    std::string text;
    for (const RangeDelete& range : ranges()) {
      absl::StrAppend(&text, " [", std::string(range.keys.begin), ",",
                      std::string(range.keys.end), ")@", range.sequence);
    }
    return text;
  }

 private:
  struct Change {
    Change(std::string b, std::string e, SequenceNumber s)
        : begin(std::move(b)), end(std::move(e)), sequence(s) {}
    RangeDelete view() const { return {{begin, end}, sequence}; }

    const std::string begin;
    const std::string end;
    const SequenceNumber sequence;
  };

  bool Contains(const KeyRange& keys, std::string_view key) const {
    return order_.CompareUser(keys.begin, key) <= 0 &&
           order_.CompareUser(key, keys.end) < 0;
  }

  const KeyOrder order_;
  std::vector<std::unique_ptr<Change>> changes_;
};

// Up to two letters of the first few.
inline std::string RandomKey(Random& random, uint64_t letters) {
  std::string key(random.Uniform(3), '\0');
  for (char& c : key) c = static_cast<char>('a' + random.Uniform(letters));
  return key;
}

inline SequenceWindow RandomWindow(Random& random, SequenceNumber last) {
  SequenceWindow window;
  if (random.OneIn(2)) window.up_to = random.Uniform(last + 2);
  if (random.OneIn(2)) window.above = random.Uniform(last + 2);
  return window;
}

template <typename Set>
void ExpectAnswers(const Set& set, const Model& model, std::string_view key,
                   const SequenceWindow& window) {
  ASSERT_EQ(set.Newest(key, window.up_to), model.Newest(key, window.up_to))
      << "over " << key << " up to " << window.up_to << " of"
      << model.ToString();
  const std::optional<KeyRange> found = set.CoveredAround(key, window);
  const std::optional<KeyRange> expected = model.CoveredAround(key, window);
  ASSERT_EQ(found.has_value(), expected.has_value())
      << "around " << key << " in (" << window.above << ", " << window.up_to
      << "] of" << model.ToString();
  if (!found.has_value()) return;
  ASSERT_EQ(std::tie(found->begin, found->end),
            std::tie(expected->begin, expected->end))
      << "around " << key << " in (" << window.above << ", " << window.up_to
      << "] of" << model.ToString();
}

inline std::string NumberKey(uint64_t number) {
  char buffer[32];
  std::snprintf(buffer, sizeof buffer, "%012llu",
                static_cast<unsigned long long>(number));
  return buffer;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_TABLE_RANGE_DELETE_RANGE_DELETES_MODEL_H_
