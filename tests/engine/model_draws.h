// Draws makes the random keys, changes and moves of a history, for the database
// and its model. They depend on the seed alone, not on what the database does.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_DRAWS_H_
#define LISSOM_TESTS_ENGINE_MODEL_DRAWS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/crossings.h"
#include "tests/engine/key_shapes.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/modelled_db.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/records.h"
#include "util/random.h"

namespace lissom::model {

class Draws {
 public:
  using What = BatchChange::Kind;

  // Both are borrowed.
  Draws(ModelledDb& db, Random& random, KeyShape shape)
      : db_(db), random_(random), shape_(shape) {}

  std::string LoggedKey() { return MakeKey(shape_, random_); }
  std::string Key() {
    std::string key = LoggedKey();
    return random_.OneIn(6) ? std::string(kUnlogged) + key : key;
  }

  // Puts a new value. If `special`, it merges the value, or gives it an expiry
  // in the family without an operator.
  BatchChange Value(size_t f, const std::string& key, bool special) {
    std::string value(
        random_.OneIn(60) ? random_.Uniform(20000) : random_.Uniform(120),
        static_cast<char>('a' + random_.Uniform(26)));
    value += std::to_string(counter_++);
    BatchChange change{What::kPut, static_cast<uint32_t>(f), key,
                       std::move(value)};
    // Keys without the log must not expire later: see ModelledDb::PassTime.
    const bool is_logged = LogOf(key) == Log::kOn;
    if (f != kPlain) {
      if (special) change.kind = What::kMerge;
    } else if (special) {
      change.kind = What::kExpiring;
      change.expires_at =
          db_.wall().Now() + (!is_logged || random_.OneIn(4)
                                  ? -absl::Hours(24)
                                  : absl::Seconds(1 + random_.Uniform(10)));
    } else if (!is_logged && db_.HasExpireAfter(f)) {
      change.kind = What::kExpiring;  // Never.
    }
    return change;
  }

  // Deletes the keys from `begin` on: up to 20, or seldom any number if
  // `may_be_wide`.
  BatchChange RangeDelete(size_t f, const std::string& begin,
                          bool may_be_wide = true) {
    const Model& model = db_.model();
    std::string end = model.KeyAfter(f, begin, 1 + random_.Uniform(20));
    if (may_be_wide && random_.OneIn(20)) end = Key();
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
      if (range.value != key) return range;
    }
    if (random_.OneIn(6)) return {What::kDelete, static_cast<uint32_t>(f), key};
    return Value(f, key, way != WriteWay::kIngestion && random_.OneIn(2));
  }

  void Write() {
    const WriteWay way = DrawWriteWay(random_, /*ingest_one_in=*/50);
    const bool ingest = way == WriteWay::kIngestion;
    WriteOptions options;
    options.disable_wal = !ingest && random_.OneIn(6);
    options.sync = !options.disable_wal && random_.OneIn(50);
    options.no_slowdown = random_.OneIn(5);
    if (random_.OneIn(5)) {
      options.timeout = absl::Microseconds(random_.Uniform(2000));
    }
    WriteBatch batch;
    const bool is_long = random_.OneIn(ingest ? 2 : 8);
    for (uint64_t i = is_long ? random_.Uniform(30) : 1; i > 0; --i) {
      const auto f = static_cast<uint32_t>(random_.Uniform(kFamilies.size()));
      std::string key = LoggedKey();
      if (options.disable_wal) key.insert(0, kUnlogged);
      if (random_.OneIn(ingest ? 15 : 40)) {
        db_.Add(batch, RangeDelete(f, key));
        if (random_.OneIn(2)) continue;
        // It stays.
        db_.Add(batch, Value(f, key, !ingest && random_.OneIn(2)), way);
      } else if (random_.OneIn(4)) {
        db_.Add(batch, {What::kDelete, f, key});
      } else {
        db_.Add(batch, Value(f, key, !ingest && random_.OneIn(3)), way);
      }
    }
    db_.Write(options, batch, way);
  }

  // Gives most keys of a family a record: enough for a table with a dictionary.
  // A few are large enough for blob files.
  void WriteRecords(size_t f) {
    const auto kind = static_cast<int>(random_.Uniform(3));
    WriteBatch batch;
    for (int i = 0; i < 900; ++i) {
      const std::string key = LoggedKey();
      BatchChange change = Value(f, key, random_.OneIn(f == kPlain ? 4 : 40));
      change.value = RandomRecord(
          random_, kind,
          (i % 50 == 0 ? kPackedBlobBytes : 200) + random_.Uniform(2400));
      db_.Add(batch, std::move(change));
    }
    db_.Write({}, batch);
  }

  // Some bounds, and perhaps a prefix. Returns the facts of such a reader.
  Facts Narrow(size_t f, ReadOptions* options) {
    // The second family may have an order that the engine does not know.
    const bool by_prefix = f != 1 && random_.OneIn(3);
    const uint64_t one_in = by_prefix ? 8 : 3;
    if (random_.OneIn(one_in)) options->iterate_lower_bound = Key();
    if (random_.OneIn(one_in)) options->iterate_upper_bound = Key();
    options->allow_unprepared_value = random_.OneIn(2);
    const Facts reader =
        kByIterator |
        (options->allow_unprepared_value ? kUnprepared : Facts{0});
    if (!by_prefix) return reader;
    const std::string key = Key();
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
      const std::string target = Key();
      move == 2 ? it.Seek(target) : it.SeekForPrev(target);
      move == 2 ? expected.Seek(target) : expected.SeekForPrev(target);
    } else {
      move < 12 ? it.Next() : it.Prev();
      move < 12 ? expected.Next() : expected.Prev();
    }
  }

  ModelledDb& db_;
  Random& random_;
  const KeyShape shape_;
  uint64_t counter_ = 0;  // Makes values differ.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_DRAWS_H_
