// CommonDraws makes the random changes and moves of a history, for the database
// and its model. They depend on the seed alone, not on what the database does.
// A subclass chooses the keys and the values.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_COMMON_DRAWS_H_
#define LISSOM_TESTS_ENGINE_MODEL_COMMON_DRAWS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/compared_db.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/write_ways.h"
#include "util/random.h"

namespace lissom::model {

class CommonDraws {
 public:
  using What = BatchChange::Kind;

  // Both are borrowed.
  CommonDraws(ComparedDb& db, Random& random) : db_(db), random_(random) {}
  virtual ~CommonDraws() = default;

  // Returns a key for the family `f` whose changes are written to the WAL.
  virtual std::string LoggedKeyIn(size_t f) = 0;
  // Returns any key for the family `f`.
  virtual std::string KeyIn(size_t f) = 0;
  // Puts a new value. If `special`, it merges the value, or gives it an expiry
  // in a family without an operator.
  virtual BatchChange Value(size_t f, const std::string& key, bool special) = 0;
  // Writes a random batch.
  virtual void Write() = 0;

  // Deletes the keys from `begin` on: up to 20, or seldom any number if
  // `may_be_wide`.
  BatchChange RangeDelete(size_t f, const std::string& begin,
                          bool may_be_wide = true) {
    const Model& model = db_.model();
    std::string end = model.KeyAfter(f, begin, 1 + random_.Uniform(20));
    if (may_be_wide && random_.OneIn(20)) end = KeyIn(f);
    // Keys with a log and others must not be in one range.
    const auto side = [](std::string_view key) {
      return LogOf(key) == Log::kOff ? 0 : key < kUnlogged ? -1 : 1;
    };
    if (side(begin) != side(end) || model.order(f)(end, begin)) end = begin;
    return {What::kRangeDelete, static_cast<uint32_t>(f), begin, end};
  }

  // Any change that touches the key, and that can be written in this way.
  BatchChange ChangeOf(size_t f, const std::string& key, WriteWay way) {
    if (random_.OneIn(4)) {
      BatchChange range = RangeDelete(f, key);
      if (!db_.model().order(f).AreEqual(key, range.value)) return range;
    }
    if (random_.OneIn(6)) return {What::kDelete, static_cast<uint32_t>(f), key};
    return Value(f, key, way != WriteWay::kIngestion && random_.OneIn(2));
  }

  // Some bounds, and perhaps a prefix. Returns the facts of such a reader.
  Facts Narrow(size_t f, ReadOptions* options) {
    // The second family may have an order that the engine does not know.
    const bool by_prefix =
        f != 1 && db_.model().order(f).custom == nullptr && random_.OneIn(3);
    const uint64_t one_in = by_prefix ? 8 : 3;
    if (random_.OneIn(one_in)) options->iterate_lower_bound = KeyIn(f);
    if (random_.OneIn(one_in)) options->iterate_upper_bound = KeyIn(f);
    options->allow_unprepared_value = random_.OneIn(2);
    const Facts reader =
        kByIterator |
        (options->allow_unprepared_value ? kUnprepared : Facts{0});
    if (!by_prefix) return reader;
    const std::string key = KeyIn(f);
    options->prefix = key.substr(0, random_.Uniform(key.size() + 1));
    db_.target().counts.Add(OperationKind::kPrefixRead);
    return reader | kByPrefix;
  }

  // Moves an iterator at random, and compares each position.
  void Walk(Iterator& it, Cursor expected, Facts reader) {
    for (uint64_t moves = random_.OneIn(20) ? 1000 : 12;
         moves > 0 && !testing::Test::HasFatalFailure(); --moves) {
      Move(it, expected);
      db_.Compare(it, expected, reader);
    }
  }

 protected:
  ComparedDb& db_;
  Random& random_;

 private:
  // Moves both in the same way.
  void Move(Iterator& it, Cursor& expected) {
    const uint64_t move = random_.Uniform(expected.Valid() ? 20 : 4);
    if (move == 0) {
      it.SeekToFirst();
      expected.SeekToFirst();
    } else if (move == 1) {
      it.SeekToLast();
      expected.SeekToLast();
    } else if (move < 4) {
      const std::string target = KeyIn(expected.family());
      move == 2 ? it.Seek(target) : it.SeekForPrev(target);
      move == 2 ? expected.Seek(target) : expected.SeekForPrev(target);
    } else {
      move < 12 ? it.Next() : it.Prev();
      move < 12 ? expected.Next() : expected.Prev();
    }
  }
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_COMMON_DRAWS_H_
