// ReaderSteps are the steps of a history that read beside the writer: read-only
// databases, a follower that lives through many steps, and feeds.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_READERS_H_
#define LISSOM_TESTS_ENGINE_MODEL_READERS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/update_iterator.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/model_draws.h"
#include "tests/engine/modelled_db.h"
#include "tests/support/expect_ok.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/feed_read.h"
#include "tests/support/operations/write_ways.h"
#include "util/random.h"

namespace lissom::model {

class ReaderSteps {
 public:
  // All are borrowed.
  ReaderSteps(ModelledDb& db, Draws& draws, Random& random)
      : db_(db), draws_(draws), random_(random) {}

  // Here and in CompareFollower, answers count for crossings only after a
  // flush. Without `must_flush`, chance decides whether there is one.
  void CompareReadOnly(bool must_flush = false) {
    const bool is_flushed = must_flush || random_.OneIn(2);
    if (is_flushed) db_.Flush();
    const auto reader = DB::OpenReadOnly(db_.MakeOptions(), "/db");
    ASSERT_OK(reader);
    Compare(**reader, is_flushed, kReadOnly);
  }

  // Opens the follower first, if there is none for these files and orders.
  void CatchUp() {
    Options options = db_.MakeOptions();
    // The follower must keep all tables open, because the writer removes them.
    // The smallest cache has no room for the 200 tables of a long history, or
    // for the dictionaries of packed values.
    if (options.block_cache_size.has_value()) {
      options.block_cache_size =
          std::max(*options.block_cache_size, size_t{4} << 20);
    }
    std::vector<bool> orders;
    orders.reserve(kFamilies.size());
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      orders.push_back(db_.model().order(f).is_reverse);
    }
    if (options.file_system != files_ || orders != orders_) {
      follower_ = DB::OpenReadOnly(options, "/db").value();
      files_ = options.file_system;
      orders_ = std::move(orders);
      is_new_ = true;
    }
    ASSERT_EQ(follower_->CatchUp(), absl::OkStatus());
    db_.target().counts.Add(OperationKind::kCatchUp);
  }

  void CompareFollower(bool must_flush = false) {
    const bool is_flushed = must_flush || !random_.OneIn(3);
    if (is_flushed) db_.Flush();
    is_new_ = false;
    CatchUp();
    Compare(*follower_, is_flushed, is_new_ ? kReadOnly : kByFollower);
  }

  // Requires: the writer has taken the present time for over.
  void Follow() {
    CatchUp();
    const BatchChange put = draws_.Value(0, draws_.LoggedKey(), false);
    db_.Write(put);
    db_.Flush();  // So the manifest has that time.
    db_.wall().Move(-absl::Hours(1));
    CatchUp();
    Compare(*follower_, /*is_flushed=*/true, kByFollower | kClockBack);
    db_.wall().Move(absl::Hours(1));

    const std::unique_ptr<Iterator> it = follower_->NewIterator();
    const Cursor before(db_.model(), 0, db_.model().now());
    db_.Write(draws_.RangeDelete(0, put.key));
    for (int i = 0; i < 10; ++i) draws_.Write();
    CompareFollower();
    db_.CompareAll(*it, before, random_.OneIn(2), kByFollower);
    FollowWithoutOperator(put.key);
  }

  // Makes a write of each kind. The feed must have them, or say what it lacks.
  void ReadFeed() {
    const std::string key = draws_.LoggedKey();
    const BatchChange put = draws_.Value(0, key, false);
    const BatchChange expired{What::kExpiring, kPlain, key, "",
                              absl::FromUnixSeconds(1)};
    const BatchChange unlogged{What::kDelete, 0, std::string(kUnlogged) + key};
    ExpectFed({put}, WriteWay::kLocks, kCommitted);
    ExpectFed({unlogged}, WriteWay::kBatch, kWithoutLog);
    ExpectFed({draws_.Value(1, key, true), put}, WriteWay::kIndexedBatch,
              kMerged | kWideBatch);
    ExpectFed({draws_.Value(0, key, false)}, WriteWay::kIngestion, kIngested);
    ExpectFed({expired}, WriteWay::kOptimistic, kExpired);
    const BatchChange range = draws_.RangeDelete(0, key);
    if (range.key != range.value)
      ExpectFed({range}, WriteWay::kBatch, kRangeDeleted);
  }

 private:
  using What = BatchChange::Kind;

  // A reader lacks nothing, except for writes without the log that were not
  // flushed.
  void Compare(DB& reader, bool is_flushed, Facts facts) {
    const Model& model = db_.model();
    if (is_flushed)
      return db_.CompareAll(reader, model.now(), random_.OneIn(2), facts);
    const ModelledDb::States states = ModelledDb::StatesOf(reader);
    EXPECT_EQ(states.logged, model.present(Log::kOn));
    EXPECT_TRUE(model.IsPossible(Log::kOff, states.unlogged));
  }

  // Only the reads that need the operator fail.
  void FollowWithoutOperator(const std::string& key) {
    Options options = db_.MakeOptions();
    options.merge_operator = nullptr;
    const std::unique_ptr<DB> follower =
        DB::OpenReadOnly(options, "/db").value();
    db_.Write({What::kPut, 0, key, "put"});
    ASSERT_EQ(follower->CatchUp(), absl::OkStatus());
    EXPECT_EQ(follower->Get(key).value_or("none"), "put");
    db_.Write({What::kMerge, 0, key, "operand"});
    ASSERT_EQ(follower->CatchUp(), absl::OkStatus());
    EXPECT_TRUE(absl::IsInvalidArgument(follower->Get(key).status()));
    db_.Note(kByFollower | kWithoutOperator);
  }

  void ExpectFed(std::vector<BatchChange> changes, WriteWay way, Facts facts) {
    const uint64_t first = db_->LatestSequence() + 1;
    WriteBatch batch;
    for (BatchChange& change : changes) {
      db_.Add(batch, change);
      change.family = db_.families()[change.family].id();
    }
    db_.Write({.disable_wal = facts == kWithoutLog}, batch, way);
    if (random_.OneIn(4)) db_.Flush();  // Then only a kept log has it.
    std::vector<Update> updates;
    ASSERT_EQ(CheckFeed(db_.target(), first, db_->LatestSequence(), &updates),
              absl::OkStatus());
    ASSERT_EQ(updates.size(), 1u);
    EXPECT_EQ(updates[0].may_have_writes, facts == kWithoutLog);
    if (facts == kIngested) {
      EXPECT_EQ(updates[0].kind, Update::Kind::kIngestion);
    } else if (facts == kWithoutLog) {
      EXPECT_EQ(updates[0].kind, Update::Kind::kNotLogged);
    } else {
      EXPECT_TRUE(ChangesOf(updates[0].batch) == changes) << "at " << first;
    }
    db_.Note(kByFeed | facts);
  }

  ModelledDb& db_;
  Draws& draws_;
  Random& random_;
  std::unique_ptr<DB> follower_;
  // What it was opened with.
  std::shared_ptr<FileSystem> files_;
  std::vector<bool> orders_;
  bool is_new_ = false;  // It has not caught up with anything.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_READERS_H_
