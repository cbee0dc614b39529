// What reads with ReadOptions::ignore_range_deletes show, and that they change
// nothing for other reads.
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/indexed_batch.h"
#include "lissom/merge_operator.h"
#include "lissom/transaction.h"
#include "tests/db/read/expiry_world.h"

namespace lissom::ignored_range_deletes_test {
namespace {

class IgnoredRangeDeletes : public ExpiryWorld {
 protected:
  // As Scan, which Get and MultiGet must agree with.
  template <typename Source>
  static std::string State(Source& source, bool ignores) {
    const ReadOptions options = {.ignore_range_deletes = ignores};
    const std::vector<std::string_view> keys = {"a", "b", "c", "d", "z"};
    std::vector<PinnedValue> values(keys.size());
    std::vector<absl::Status> statuses(keys.size());
    source.MultiGet(options, keys, values, statuses);
    std::string state;
    for (size_t i = 0; i < keys.size(); ++i) {
      std::string value;
      EXPECT_EQ(source.Get(options, keys[i], &value), statuses[i]) << keys[i];
      if (!statuses[i].ok()) continue;
      EXPECT_EQ(values[i].view(), value) << keys[i];
      state += std::string(keys[i]) + "=" + value + " ";
    }
    EXPECT_EQ(Scan(*source.NewIterator(options)), state);
    return state;
  }
  // Each kind of read comes before and after each other kind.
  void ExpectStates(const std::string& plain, const std::string& ignoring) {
    const auto follower = DB::OpenReadOnly(options_, "/db").value();
    for (const bool ignores : {true, false, true}) {
      const std::string& expected = ignores ? ignoring : plain;
      EXPECT_EQ(State(*db_, ignores), expected);
      EXPECT_EQ(State(*db_->BeginTransaction(), ignores), expected);
      EXPECT_EQ(State(*follower, ignores), expected);
    }
  }
};

TEST_F(IgnoredRangeDeletes, HideNothingInMemtablesOrTables) {
  options_.min_blob_size = 4;
  for (const int flushes : {0, 1, 2, 3}) {
    Open();
    Put("a", "1");
    Put("b", "blob", 100);
    Put("c", "3");
    Put("d", "4");
    Put("z", "5");
    Ok(db_->Delete({}, "c"));
    const auto keeps_them = db_->GetSnapshot();
    if (flushes % 2 == 1) Flush();
    Ok(db_->DeleteRange({}, "a", "z"));
    Put("d", "new");
    if (flushes >= 2) Flush();
    ExpectStates("d=new z=5 ", "a=1 b=blob d=new z=5 ");
  }
}

TEST_F(IgnoredRangeDeletes, LeaveTheValueUnderOperands) {
  options_.merge_operator = MergeOperator::StringAppend(',');
  // The values of long chains are cached.
  for (const int operands : {1, 40}) {
    for (const bool flushes : {false, true}) {
      Open();
      Put("a", "base");
      Ok(db_->Merge({}, "a", "old"));
      const auto keeps_them = db_->GetSnapshot();
      Ok(db_->DeleteRange({}, "a", "z"));
      if (flushes) Flush();
      std::string later = "0";
      Ok(db_->Merge({}, "a", later));
      for (int i = 1; i < operands; ++i) {
        Ok(db_->Merge({}, "a", std::to_string(i)));
        later += "," + std::to_string(i);
      }
      ExpectStates("a=" + later + " ", "a=base,old," + later + " ");
    }
  }
}

TEST_F(IgnoredRangeDeletes, AreNotThoseOfTheBatchThatIsRead) {
  Open();
  Put("a", "1");
  Put("c", "3");
  Ok(db_->DeleteRange({}, "a", "z"));
  const auto transaction = db_->BeginTransaction();
  Ok(transaction->DeleteRange("b", "d"));
  EXPECT_EQ(State(*transaction, true), "a=1 ");
}

TEST_F(IgnoredRangeDeletes, HideNoKeyInARunThatABatchDeletes) {
  Open();
  IndexedBatch batch;
  for (int n = 0; n <= 40; ++n) {
    Put(Key(n), "v");
    if (n != 20) batch.Delete(Key(n));
  }
  Ok(db_->DeleteRange({}, Key(20), Key(21)));
  for (const bool ignores : {false, true, false}) {
    EXPECT_EQ(Scan(*batch.NewIterator(*db_, {.ignore_range_deletes = ignores})),
              ignores ? Key(20) + "=v " : "");
  }
}

}  // namespace
}  // namespace lissom::ignored_range_deletes_test
