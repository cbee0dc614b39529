// WriteBatch as its users know it: what goes in comes out, and misuse makes it
// invalid and never half right. Its bytes are left to batch_format_test.
#include "lissom/write_batch.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/batch/batch_format.h"
#include "gtest/gtest.h"
#include "tests/db/batch/batch_lines.h"
#include "tests/db/batch/family_handle.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::write_batch_test {
namespace {

// A view of that many bytes that must not be read: what is over a limit is
// refused by its size alone.
std::string_view Oversized(size_t bytes) { return {"", bytes}; }

TEST(WriteBatch, BeginsEmpty) {
  const WriteBatch batch;
  EXPECT_EQ(batch.Count(), 0u);
  EXPECT_EQ(batch.ByteSize(), batch.data().size());
  EXPECT_OK(batch.Validate());
  EXPECT_TRUE(LinesOf(batch).empty());
  const absl::StatusOr<WriteBatch> copy = WriteBatch::FromData(batch.data());
  ASSERT_OK(copy);
  EXPECT_EQ(copy->data(), batch.data());
}

TEST(WriteBatch, CountsChangesAndNotNotes) {
  WriteBatch batch;
  batch.Put("a", "1");
  EXPECT_EQ(batch.Count(), 1u);
  batch.Put("a", "1");
  EXPECT_EQ(batch.Count(), 2u) << "each change of a key is one";
  batch.Delete("never put");
  EXPECT_EQ(batch.Count(), 3u);
  batch.PutLogData("note");
  EXPECT_EQ(batch.Count(), 3u);
  batch.DeleteRange("a", "b");
  EXPECT_EQ(batch.Count(), 4u) << "however many keys it deletes";
  batch.Clear();
  EXPECT_EQ(batch.Count(), 0u);
  EXPECT_EQ(batch.data(), WriteBatch().data());
}

TEST(WriteBatch, ACopyIsABatchOfItsOwn) {
  WriteBatch batch;
  batch.Put("a", "1");
  batch.SetSavePoint();
  batch.Put("b", "2");
  WriteBatch copy = batch;
  copy.Delete("c");
  EXPECT_EQ(batch.Count(), 2u);
  ASSERT_OK(copy.RollbackToSavePoint()) << "save points are copied";
  EXPECT_EQ(LinesOf(copy), std::vector<std::string>{"P\"a\"=\"1\""});
  EXPECT_EQ(batch.Count(), 2u);
  copy = batch;
  EXPECT_EQ(copy.data(), batch.data());
}

TEST(WriteBatch, WhatWasMovedFromIsEmptyAndReady) {
  for (const bool assign : {false, true}) {
    WriteBatch from;
    from.Put("a", std::string(1000, 'v'));
    from.SetSavePoint();
    from.Delete(Oversized(WriteBatch::kMaxKeyBytes + 1));
    WriteBatch to;
    to.Put("gone", "");
    to.SetSavePoint();
    to.SetSavePoint();
    if (assign) {
      to = std::move(from);
    } else {
      WriteBatch moved(std::move(from));
      to = std::move(moved);
    }
    // NOLINTBEGIN(*-use-after-move,*.Move): the contract says what is left.
    EXPECT_EQ(from.data(), WriteBatch().data());
    EXPECT_OK(from.Validate());
    EXPECT_EQ(from.RollbackToSavePoint().code(),
              absl::StatusCode::kInvalidArgument);
    from.Put("b", "2");
    EXPECT_EQ(LinesOf(from), std::vector<std::string>{"P\"b\"=\"2\""});
    // NOLINTEND(*-use-after-move,*.Move)
    EXPECT_EQ(to.Validate().code(), absl::StatusCode::kInvalidArgument)
        << "what was wrong moves along";
    ASSERT_OK(to.RollbackToSavePoint());
    EXPECT_OK(to.Validate());
    EXPECT_EQ(to.Count(), 1u);
    EXPECT_EQ(to.RollbackToSavePoint().code(),
              absl::StatusCode::kInvalidArgument)
        << "its own are gone";
  }
}

TEST(WriteBatch, MovedToItselfStaysAsItIs) {
  WriteBatch batch;
  batch.Put("a", "1");
  WriteBatch& same = batch;
  batch = std::move(same);
  EXPECT_EQ(LinesOf(batch), std::vector<std::string>{"P\"a\"=\"1\""});
}

TEST(WriteBatch, RandomBatchesComeBack) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed);
  Random random(seed);
  for (uint64_t i = 0; i < Scaled(2000, 10); ++i) {
    WriteBatch batch;
    Lines expected;
    for (uint64_t n = random.Uniform(20); n > 0; --n) {
      const std::string key = RandomUpTo(random, 300);
      const std::string value = RandomUpTo(random, 300);
      switch (random.Uniform(5)) {
        case 0:
          batch.Put(key, value);
          expected.Put(key, value).IgnoreError();
          break;
        case 1:
          batch.Delete(key);
          expected.Delete(key).IgnoreError();
          break;
        case 2:
          batch.DeleteRange(key, value);
          if (key == value) break;
          expected.DeleteRange(key, value).IgnoreError();
          break;
        case 3:
          batch.Merge(key, value);
          expected.Merge(key, value).IgnoreError();
          break;
        default:
          batch.PutLogData(value);
          expected.LogData(value).IgnoreError();
      }
    }
    ASSERT_EQ(LinesOf(batch), expected.lines);
    const absl::StatusOr<WriteBatch> copy = WriteBatch::FromData(batch.data());
    ASSERT_OK(copy);
    ASSERT_EQ(copy->data(), batch.data());
    ASSERT_EQ(copy->Count(), batch.Count());
    ASSERT_EQ(LinesOf(*copy), expected.lines);
  }
}

TEST(WriteBatch, TakesKeysUpToTheirLimit) {
  const std::string key(WriteBatch::kMaxKeyBytes, 'k');
  WriteBatch batch;
  batch.Put(key, "v");
  batch.Delete(key);
  batch.DeleteRange("", key);
  batch.DeleteRange(key, "l");
  EXPECT_OK(batch.Validate());
  EXPECT_OK(ValidateBatch(batch.data()));
}

TEST(WriteBatch, AnOversizedEntryMakesItInvalidAndChangesNothing) {
  const std::vector<std::pair<const char*, void (*)(WriteBatch&)>> misuses = {
      {"put of a key",
       [](WriteBatch& b) {
         b.Put(Oversized(WriteBatch::kMaxKeyBytes + 1), "");
       }},
      {"put of a value",
       [](WriteBatch& b) {
         b.Put("", Oversized(WriteBatch::kMaxValueBytes + 1));
       }},
      {"delete of a key",
       [](WriteBatch& b) {
         b.Delete(Oversized(WriteBatch::kMaxKeyBytes + 1));
       }},
      {"the begin of a range",
       [](WriteBatch& b) {
         b.DeleteRange(Oversized(WriteBatch::kMaxKeyBytes + 1), "b");
       }},
      {"the end of a range",
       [](WriteBatch& b) {
         b.DeleteRange("b", Oversized(WriteBatch::kMaxKeyBytes + 1));
       }},
      {"merge of an operand",
       [](WriteBatch& b) {
         b.Merge("", Oversized(WriteBatch::kMaxValueBytes + 1));
       }},
      {"a note",
       [](WriteBatch& b) {
         b.PutLogData(Oversized(WriteBatch::kMaxBatchBytes));
       }},
  };
  for (const auto& [what, misuse] : misuses) {
    SCOPED_TRACE(what);
    WriteBatch batch;
    batch.Put("a", "1");
    const std::string before(batch.data());
    misuse(batch);
    EXPECT_EQ(batch.data(), before);
    EXPECT_EQ(batch.Count(), 1u);
    EXPECT_TRUE(absl::IsInvalidArgument(batch.Validate()));
    Lines lines;
    EXPECT_TRUE(absl::IsInvalidArgument(batch.Iterate(&lines)));
    EXPECT_TRUE(lines.lines.empty()) << "a part of the batch was shown";

    WriteBatch other;
    other.Append(batch);
    EXPECT_EQ(other.Validate().code(), absl::StatusCode::kInvalidArgument)
        << "Append hides what was lost";
    batch.Put("b", "2");
    EXPECT_EQ(batch.Validate().code(), absl::StatusCode::kInvalidArgument);
    batch.Clear();
    EXPECT_OK(batch.Validate());
    EXPECT_EQ(batch.data(), WriteBatch().data());
  }
}

TEST(WriteBatch, RollbackTakesAnOversizedEntryBack) {
  WriteBatch batch;
  batch.Put("a", "1");
  batch.SetSavePoint();
  batch.Delete(Oversized(WriteBatch::kMaxKeyBytes + 1));
  ASSERT_EQ(batch.Validate().code(), absl::StatusCode::kInvalidArgument);
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_OK(batch.Validate());
  EXPECT_EQ(LinesOf(batch), std::vector<std::string>{"P\"a\"=\"1\""});
}

TEST(WriteBatch, RollbackWithoutASavePointIsRefusedWithoutEffect) {
  WriteBatch batch;
  batch.Put("a", "1");
  EXPECT_TRUE(absl::IsInvalidArgument(batch.RollbackToSavePoint()));
  EXPECT_EQ(batch.Count(), 1u);
  batch.SetSavePoint();
  batch.Clear();
  EXPECT_TRUE(absl::IsInvalidArgument(batch.RollbackToSavePoint()))
      << "Clear forgets save points";
}

TEST(WriteBatch, SavePointsNest) {
  WriteBatch batch;
  batch.SetSavePoint();
  batch.Put("a", "1");
  const std::string one(batch.data());
  batch.SetSavePoint();
  batch.Delete("b");
  batch.PutLogData("note");
  const std::string two(batch.data());
  batch.SetSavePoint();
  batch.SetSavePoint();  // Twice in one place.
  batch.Put("c", "3");
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_EQ(batch.data(), two);
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_EQ(batch.data(), two);
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_EQ(batch.data(), one);
  EXPECT_EQ(batch.Count(), 1u);
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_EQ(batch.data(), WriteBatch().data());
  EXPECT_EQ(batch.RollbackToSavePoint().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(WriteBatch, AppendsItselfAndOthers) {
  WriteBatch batch;
  batch.Put("a", "1");
  batch.Delete("b");
  batch.Append(batch);
  EXPECT_EQ(batch.Count(), 4u);
  EXPECT_EQ(LinesOf(batch),
            (std::vector<std::string>{"P\"a\"=\"1\"", "D\"b\"", "P\"a\"=\"1\"",
                                      "D\"b\""}));
  batch.Append(WriteBatch());
  EXPECT_EQ(batch.Count(), 4u);
  WriteBatch other;
  other.PutLogData("note");
  other.Append(batch);
  EXPECT_EQ(other.Count(), 4u);
  EXPECT_OK(ValidateBatch(other.data()));
}

TEST(WriteBatch, IterateStopsAtTheHandlersError) {
  WriteBatch batch;
  for (const char* key : {"a", "b", "c"}) batch.Delete(key);
  Lines lines;
  lines.fail_after = 2;
  EXPECT_TRUE(absl::IsAborted(batch.Iterate(&lines)));
  EXPECT_EQ(lines.lines, (std::vector<std::string>{"D\"a\"", "D\"b\""}));
}

TEST(WriteBatch, FromDataStartsWithoutSavePoints) {
  WriteBatch batch;
  batch.SetSavePoint();
  batch.Put("a", "1");
  absl::StatusOr<WriteBatch> copy = WriteBatch::FromData(batch.data());
  ASSERT_OK(copy);
  EXPECT_EQ(copy->RollbackToSavePoint().code(),
            absl::StatusCode::kInvalidArgument);
  copy->Put("b", "2");
  EXPECT_EQ(copy->Count(), 2u);
  EXPECT_OK(ValidateBatch(copy->data()));
}

// What is over a limit together: judged by sizes, no byte of it is touched.
TEST(WriteBatch, HoldsItsEntriesToOneLimitTogether) {
  WriteBatch batch;
  batch.PutLogData(Oversized(WriteBatch::kMaxBatchBytes - batch.ByteSize()));
  EXPECT_TRUE(absl::IsInvalidArgument(batch.Validate()))
      << "the note needs a tag and a length too";
  EXPECT_EQ(batch.data(), WriteBatch().data());
  EXPECT_EQ(
      WriteBatch::FromData(Oversized(WriteBatch::kMaxBatchBytes + 1)).status(),
      absl::InvalidArgumentError("write batch: exceeds the size limit"));
}

TEST(WriteBatch, AnEmptyRangeAddsNothing) {
  WriteBatch batch;
  batch.DeleteRange("a", "a");
  batch.DeleteRange("", "");
  EXPECT_EQ(batch.data(), WriteBatch().data());
  EXPECT_OK(batch.Validate());
}

// A handler that was written before there were range deletes, merges and column
// families.
class Changes final : public WriteBatch::Handler {
 public:
  absl::Status Put(std::string_view, std::string_view) override {
    ++count;
    return absl::OkStatus();
  }
  absl::Status Delete(std::string_view) override {
    ++count;
    return absl::OkStatus();
  }
  int count = 0;
};

TEST(WriteBatch, AHandlerMustNotMissARangeDelete) {
  WriteBatch batch;
  batch.Put("a", "1");
  batch.DeleteRange("a", "b");
  batch.Put("c", "1");
  Changes changes;
  const absl::Status status = batch.Iterate(&changes);
  EXPECT_TRUE(absl::IsUnimplemented(status)) << status;
  EXPECT_NE(status.message().find("range delete"), absl::string_view::npos);
  EXPECT_EQ(changes.count, 1);
}

TEST(WriteBatch, AHandlerNeedNotCareForNotes) {
  WriteBatch batch;
  batch.PutLogData("note");
  batch.Put("a", "1");
  batch.PutLogData("note");
  batch.Delete("a");
  Changes changes;
  EXPECT_OK(batch.Iterate(&changes));
  EXPECT_EQ(changes.count, 2);
}

TEST(WriteBatch, AHandlerThatKnowsNoMergesRefusesThem) {
  WriteBatch batch;
  batch.Put("a", "1");
  Changes changes;
  EXPECT_OK(batch.Iterate(&changes));
  batch.Merge("a", "1");
  const absl::Status status = batch.Iterate(&changes);
  EXPECT_TRUE(absl::IsUnimplemented(status)) << status;
  EXPECT_NE(status.message().find("a merge"), status.message().npos);
}

TEST(WriteBatch, KnowsWhichFeaturesItsChangesNeed) {
  const auto features = [](const WriteBatch& batch) {
    return BatchAccess::FeaturesOf(batch);
  };
  WriteBatch batch;
  batch.Put("a", "1");
  batch.Delete("a");
  EXPECT_EQ(features(batch), 0u);
  batch.SetSavePoint();
  batch.Merge("a", "1");
  EXPECT_EQ(features(batch), kMergeOperators);
  EXPECT_EQ(features(*WriteBatch::FromData(batch.data())), kMergeOperators);
  WriteBatch other;
  other.Append(batch);
  EXPECT_EQ(features(other), kMergeOperators);
  const WriteBatch moved = std::move(other);
  EXPECT_EQ(features(moved), kMergeOperators);
  // NOLINTNEXTLINE(*-use-after-move,*.Move): it is empty.
  EXPECT_EQ(features(other), 0u);
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_EQ(features(batch), 0u) << "the merge is gone";
  batch.Merge("a", "1");
  batch.Clear();
  EXPECT_EQ(features(batch), 0u);
}

TEST(WriteBatch, RollbackTakesBackWhatWasAppended) {
  WriteBatch other;
  other.Put("b", "2");
  other.Delete("c");
  other.SetSavePoint();
  WriteBatch batch;
  batch.Put("a", "1");
  batch.SetSavePoint();
  batch.Append(other);
  EXPECT_EQ(batch.Count(), 3u);
  ASSERT_OK(batch.RollbackToSavePoint())
      << "the other's save point does not come along";
  EXPECT_EQ(LinesOf(batch), std::vector<std::string>{"P\"a\"=\"1\""});
  EXPECT_EQ(batch.RollbackToSavePoint().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(WriteBatch, BytesThatAreNoBatchMakeNone) {
  WriteBatch batch;
  batch.Put("a", "1");
  std::string bytes(batch.data());
  EXPECT_TRUE(
      absl::IsInvalidArgument(WriteBatch::FromData(bytes + bytes).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(WriteBatch::FromData("").status()));
  bytes[0] = 1;
  EXPECT_TRUE(absl::IsUnimplemented(WriteBatch::FromData(bytes).status()))
      << "a later version's";
}

// --- Column families

TEST(WriteBatch, ChangesColumnFamilies) {
  const ColumnFamily users = FamilyHandle(3);
  WriteBatch batch;
  batch.Put(users, "a", "1");
  batch.Delete(users, "b");
  EXPECT_EQ(BatchAccess::FeaturesOf(batch), kColumnFamilies);
  batch.Put(FamilyHandle(0), "c", "2");  // The default one.
  batch.Put("d", "3");
  batch.DeleteRange(users, "e", "f");
  batch.Merge(users, "g", "4");
  EXPECT_EQ(BatchAccess::FeaturesOf(batch),
            kColumnFamilies | kRangeDeletes | kMergeOperators);
  const std::vector<std::string> lines = {
      "P\"a\"=\"1\" in 3", "D\"b\" in 3",       "P\"c\"=\"2\"",
      "P\"d\"=\"3\"",      "R\"e\"=\"f\" in 3", "M\"g\"=\"4\" in 3"};
  EXPECT_EQ(LinesOf(batch), lines);
  EXPECT_EQ(batch.Count(), 6u);
  const absl::StatusOr<WriteBatch> copy = WriteBatch::FromData(batch.data());
  ASSERT_OK(copy);
  EXPECT_EQ(LinesOf(*copy), lines);
  EXPECT_EQ(BatchAccess::DatabaseOf(*copy), 0u) << "bytes know no database";
}

TEST(WriteBatch, ItsFamiliesAreOfOneDatabase) {
  WriteBatch one;
  one.Put(FamilyHandle(3), "a", "1");
  EXPECT_EQ(BatchAccess::DatabaseOf(one), 1u);
  WriteBatch two;
  two.Put(FamilyHandle(3, 2), "a", "1");

  WriteBatch mixed = one;
  mixed.SetSavePoint();
  mixed.Delete(FamilyHandle(3, 2), "a");
  EXPECT_TRUE(absl::IsInvalidArgument(mixed.Validate())) << mixed.Validate();
  ASSERT_OK(mixed.RollbackToSavePoint());
  EXPECT_OK(mixed.Validate());
  mixed.Append(two);
  EXPECT_TRUE(absl::IsInvalidArgument(mixed.Validate())) << mixed.Validate();

  mixed.Clear();
  mixed.Append(two);
  EXPECT_OK(mixed.Validate());
  EXPECT_EQ(BatchAccess::DatabaseOf(mixed), 2u);
  mixed.Put(ColumnFamily(), "a", "1");
  EXPECT_TRUE(absl::IsInvalidArgument(mixed.Validate())) << mixed.Validate();
}

TEST(WriteBatch, AnOldHandlerNeverTakesAChangeForOneOfTheDefaultFamily) {
  WriteBatch put;
  put.Put(FamilyHandle(3), "a", "1");
  WriteBatch erase;
  erase.Delete(FamilyHandle(3), "a");
  WriteBatch erase_range;
  erase_range.DeleteRange(FamilyHandle(3), "a", "b");
  WriteBatch merge;
  merge.Merge(FamilyHandle(3), "a", "1");
  for (const WriteBatch* batch : {&put, &erase, &erase_range, &merge}) {
    Changes changes;
    const absl::Status status = batch->Iterate(&changes);
    EXPECT_TRUE(absl::IsUnimplemented(status)) << status;
    EXPECT_EQ(changes.count, 0);
  }
}

}  // namespace
}  // namespace lissom::write_batch_test
