// Draws makes the keys, values and writes of model_test's histories.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_DRAWS_H_
#define LISSOM_TESTS_ENGINE_MODEL_DRAWS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "lissom/db.h"
#include "tests/engine/compared_db.h"
#include "tests/engine/key_shapes.h"
#include "tests/engine/model.h"
#include "tests/engine/model_common_draws.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/records.h"
#include "util/random.h"

namespace lissom::model {

class Draws final : public CommonDraws {
 public:
  // Both are borrowed.
  Draws(ComparedDb& db, Random& random, KeyShape shape)
      : CommonDraws(db, random), shape_(shape) {}

  std::string LoggedKey() { return MakeKey(shape_, random_); }
  std::string Key() {
    std::string key = LoggedKey();
    return random_.OneIn(6) ? std::string(kUnlogged) + key : key;
  }
  std::string LoggedKeyIn(size_t /*f*/) override { return LoggedKey(); }
  std::string KeyIn(size_t /*f*/) override { return Key(); }

  BatchChange Value(size_t f, const std::string& key, bool special) override {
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

  void Write() override {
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
        db_.Add(batch, Value(f, key, !ingest && random_.OneIn(2)));
      } else if (random_.OneIn(4)) {
        db_.Add(batch, {What::kDelete, f, key});
      } else {
        db_.Add(batch, Value(f, key, !ingest && random_.OneIn(3)));
      }
    }
    db_.Write(options, batch, way);
  }

  void WriteLargeValues(size_t f) {
    WriteBatch batch;
    for (int i = 0; i < 12; ++i) {
      BatchChange change = Value(f, LoggedKey(), /*special=*/false);
      change.value.insert(0, 1000, 'v');
      db_.Add(batch, std::move(change));
    }
    db_.Write({}, batch);
  }

  // Gives most keys of a family a record: enough for a table with a dictionary.
  // A few are large enough for blob files.
  void WriteRecords(size_t f) {
    // Three kinds are mixed, because a large block of one kind is so small with
    // zstd that its values would not be packed.
    const int first_kind = 3 * static_cast<int>(random_.Uniform(3));
    WriteBatch batch;
    for (int i = 0; i < 900; ++i) {
      const std::string key = LoggedKey();
      BatchChange change = Value(f, key, random_.OneIn(f == kPlain ? 4 : 40));
      change.value = RandomRecord(
          random_, first_kind + i % 3,
          (i % 50 == 0 ? kPackedBlobBytes : 200) + random_.Uniform(2400));
      db_.Add(batch, std::move(change));
    }
    db_.Write({}, batch);
  }

 private:
  const KeyShape shape_;
  uint64_t counter_ = 0;  // Makes values differ.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_DRAWS_H_
