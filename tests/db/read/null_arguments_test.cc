// No null pointer and no empty handle ends the process.
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/indexed_batch.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"
#include "tests/db/backup/db_on_disk.h"

namespace lissom::null_arguments_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

TEST(NullArguments, AGetWithoutAValueSaysWhetherTheKeyExists) {
  const auto db = Create(OptionsOn(std::make_shared<MemoryFileSystem>()));
  const ColumnFamily family = Must(db->CreateColumnFamily({}, "other"));
  Must(db->Merge({}, "a", "1"));
  Must(db->Put({}, family, "b", "2"));
  const auto check = [&](auto* value) {
    Must(db->Get({}, "a", value));
    Must(db->Get({}, family, "b", value));
    EXPECT_TRUE(absl::IsNotFound(db->Get({}, "b", value)));
    EXPECT_TRUE(absl::IsNotFound(db->Get({}, family, "a", value)));
  };
  check(static_cast<std::string*>(nullptr));
  check(static_cast<PinnedValue*>(nullptr));
}

TEST(NullArguments, AGetOfABatchWithoutAValueReadsNoBlob) {
  Options options = OptionsOn(std::make_shared<MemoryFileSystem>());
  options.min_blob_size = 100;
  const auto db = Create(options);
  for (const char* key : {"blob", "deleted"}) {
    Must(db->Put({}, key, std::string(1000, 'v')));
  }
  Must(db->Flush());
  const auto transaction = db->BeginTransaction();
  Must(transaction->Put("own", "1"));
  Must(transaction->Delete("deleted"));
  IndexedBatch batch;
  batch.Put("own", "1");
  batch.Delete("deleted");
  const auto check = [&](auto* value) {
    for (const char* key : {"blob", "own"}) {
      Must(transaction->Get({}, key, value));
      Must(batch.Get(*db, {}, key, value));
    }
    for (const char* key : {"deleted", "absent"}) {
      EXPECT_TRUE(absl::IsNotFound(transaction->Get({}, key, value)));
      EXPECT_TRUE(absl::IsNotFound(batch.Get(*db, {}, key, value)));
    }
  };
  check(static_cast<std::string*>(nullptr));
  check(static_cast<PinnedValue*>(nullptr));
  EXPECT_EQ(db->GetMetrics().blob_bytes_read, 0u);
  std::string value;
  check(&value);
  EXPECT_GT(db->GetMetrics().blob_bytes_read, 0u);
}

TEST(NullArguments, AreInvalidWhereTheyHaveNoMeaning) {
  Options options = OptionsOn(std::make_shared<MemoryFileSystem>());
  options.use_saved_options = true;
  const auto db = Create(options);
  options.comparator = nullptr;
  WriteBatch batch;
  batch.Put("a", "1");
  const ColumnFamily none;
  int row = 0;
  for (const absl::Status& status :
       {batch.Iterate(nullptr),
        Must(db->GetUpdatesSince(1))->Next(nullptr).status(),
        DB::Open(options, "/db").status(),
        DB::OpenReadOnly(options, "/db").status(),
        DB::Repair(options, "/db").status(),
        SstFileWriter::Create(options, "/file").status(),
        Options::FromText("", options).status(),
        db->CreateColumnFamily(options, "other").status(),
        db->Put({}, none, "a", ""),
        db->Put({}, none, "a", std::string(300'000, 'v')),
        db->Delete({}, none, "a"),
        db->DeleteRange({}, none, "a", "b"),
        db->Merge({}, none, "a", ""),
        db->PutWithExpiry({}, none, "a", "", absl::InfiniteFuture()),
        db->Get(none, "a").status(),
        db->NewIterator({}, none)->status(),
        db->Flush({}, none),
        db->CompactRange({}, none, {}, {}),
        db->DropColumnFamily(none),
        db->SetOptions(none, {}),
        db->GetOptions(none).status(),
        db->GetMetrics(none).status(),
        db->ApproximateSizes(none, {}).status(),
        db->CreateCheckpoint({.families = {none}}, "/copy").status(),
        db->IngestExternalFiles({.replace = {{none, {"a", "b"}}}},
                                std::vector<std::string>())}) {
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << row << ": " << status;
    ++row;
  }
}

TEST(NullArguments, DoNotHarmTheStockObjects) {
  const std::string_view operand = "12345678";
  for (const auto& merge : {MergeOperator::UInt64Add(), MergeOperator::Max(),
                            MergeOperator::StringAppend(',')}) {
    EXPECT_FALSE(merge->PartialMerge("a", {&operand, 1}, nullptr));
  }
  for (const auto& order :
       {BytewiseComparator(), ReverseBytewiseComparator()}) {
    order->FindShortestSeparator(nullptr, "a");
    order->FindShortSuccessor(nullptr);
  }
  Executor::NewThreadPool()->Schedule(Executor::Priority::kLow, nullptr);
  // As in Options, null stands for the files of the machine.
  Must(FaultInjectionFileSystem(nullptr).GetFileInfo("."));
}

}  // namespace
}  // namespace lissom::null_arguments_test
