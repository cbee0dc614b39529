// Tests the classes of RocksDB's C++ API besides DB, where cpp_random_calls
// cannot compare them with RocksDB.
#include <rocksdb/db.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/utilities/options_util.h>
#include <rocksdb/utilities/transaction_db.h>

#include <atomic>
#include <cstdio>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/latch.h"

namespace lissom::rocksdb_cpp_objects_test {
namespace {

using rocksdb::Status;
using testing::ElementsAre;
using testing::HasSubstr;

MATCHER(IsOk, "") {
  *result_listener << arg.ToString();
  return arg.ok();
}

class CppObjects : public testing::Test {
 protected:
  CppObjects() {
    options_.create_if_missing = true;
    options_.env = env_.get();
  }
  Status Open() { return rocksdb::DB::Open(options_, "/db", &db_); }
  void FlushKey(const std::string& key, const std::string& value = "1") {
    ASSERT_THAT(db_->Put({}, key, value), IsOk());
    ASSERT_THAT(db_->Flush({}), IsOk());
  }
  std::string PathOfOnlyTable() {
    rocksdb::TablePropertiesCollection tables;
    EXPECT_THAT(db_->GetPropertiesOfAllTables(&tables), IsOk());
    EXPECT_EQ(tables.size(), 1);
    return tables.empty() ? "" : tables.begin()->first;
  }

  const std::unique_ptr<rocksdb::Env> env_{
      rocksdb::NewMemEnv(rocksdb::Env::Default())};
  rocksdb::Options options_;
  std::unique_ptr<rocksdb::DB> db_;
};

TEST_F(CppObjects, AReaderShowsTheNewestVersionOfEachKeyInBothDirections) {
  ASSERT_THAT(Open(), IsOk());
  for (const char* const key : {"a", "b", "c"}) {
    ASSERT_THAT(db_->Put({}, key, "old"), IsOk());
  }
  const rocksdb::ManagedSnapshot keeps_old_versions(db_.get());
  ASSERT_THAT(db_->Delete({}, "b"), IsOk());
  FlushKey("c", "new");
  std::unique_ptr<rocksdb::Iterator> it;
  {
    rocksdb::SstFileReader reader(options_);
    ASSERT_THAT(reader.Open(PathOfOnlyTable()), IsOk());
    EXPECT_EQ(reader.GetTableProperties()->num_entries, 5);
    it.reset(reader.NewIterator({}));
  }
  std::vector<std::string> seen;
  const auto note = [&] {
    seen.push_back(it->key().ToString() + it->value().ToString());
  };
  for (it->SeekToFirst(); it->Valid(); it->Next()) note();
  for (it->SeekToLast(); it->Valid(); it->Prev()) note();
  EXPECT_THAT(seen, ElementsAre("aold", "cnew", "cnew", "aold"));
  EXPECT_THAT(it->status(), IsOk());
}

TEST_F(CppObjects, AReaderFailsAtAValueInABlobFileAndWithAnotherComparator) {
  options_.enable_blob_files = true;
  ASSERT_THAT(Open(), IsOk());
  FlushKey("a", std::string(5000, 'x'));
  rocksdb::SstFileReader reader(options_);
  ASSERT_THAT(reader.Open(PathOfOnlyTable()), IsOk());
  const std::unique_ptr<rocksdb::Iterator> it(reader.NewIterator({}));
  it->SeekToFirst();
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(it->status().IsNotSupported());
  options_.comparator = rocksdb::ReverseBytewiseComparator();
  rocksdb::SstFileReader reversed(options_);
  EXPECT_TRUE(reversed.Open(PathOfOnlyTable()).IsInvalidArgument());
  EXPECT_FALSE(reversed.VerifyChecksum().ok());
}

TEST_F(CppObjects, TablesAreDescribedWhileCompactionsRemoveThem) {
  ASSERT_THAT(Open(), IsOk());
  std::atomic<bool> is_done = false;
  std::thread writer([&] {
    for (int i = 0; i < 30; ++i) {
      FlushKey("a");
      EXPECT_THAT(db_->CompactRange({}, nullptr, nullptr), IsOk());
    }
    is_done = true;
  });
  while (!is_done) {
    rocksdb::TablePropertiesCollection tables;
    EXPECT_THAT(db_->GetPropertiesOfAllTables(&tables), IsOk());
  }
  writer.join();
  ASSERT_THAT(env_->DeleteFile(PathOfOnlyTable()), IsOk());
  rocksdb::TablePropertiesCollection tables;
  EXPECT_TRUE(db_->GetPropertiesOfAllTables(&tables).IsCorruption());
}

TEST_F(CppObjects, AListenerThatThrowsDoesNotKeepOthersFromTheEvent) {
  struct Listener final : rocksdb::EventListener {
    void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override {
      ++flushes;
      throw std::runtime_error("listener");
    }
    std::atomic<int> flushes = 0;
  };
  const auto listener = std::make_shared<Listener>();
  options_.listeners = {listener, listener};
  ASSERT_THAT(Open(), IsOk());
  FlushKey("a");
  EXPECT_EQ(listener->flushes, 2);
}

TEST_F(CppObjects, AListenerThatThrowsDoesNotHideABackgroundError) {
  struct Listener final : rocksdb::EventListener {
    void OnBackgroundError(rocksdb::BackgroundErrorReason, Status*) override {
      ++errors;
      throw std::runtime_error("listener");
    }
    int errors = 0;
  };
  const auto listener = std::make_shared<Listener>();
  options_.listeners = {listener, listener};
  rocksdb::lissom_c::Texts event;
  event["event"] = "failed";
  event["status"] = "IO error: the disk has failed";
  EXPECT_TRUE(
      rocksdb::lissom_c::Tell(options_.listeners, nullptr, nullptr, event));
  EXPECT_EQ(listener->errors, 2);
}

TEST_F(CppObjects,
       AListenerCompactsTheFilesOfADatabaseWithoutACompactionStyle) {
  struct Compactor final : rocksdb::EventListener {
    void OnFlushCompleted(rocksdb::DB* db,
                          const rocksdb::FlushJobInfo& info) override {
      files.push_back(info.file_path.substr(info.file_path.rfind('/')));
      if (files.size() == 8) status = db->CompactFiles({}, files, 6);
    }
    void OnCompactionCompleted(
        rocksdb::DB*, const rocksdb::CompactionJobInfo& info) override {
      inputs += info.input_files.size();
      EXPECT_EQ(info.compaction_reason,
                rocksdb::CompactionReason::kManualCompaction);
      EXPECT_EQ(info.stats.num_input_files, info.input_files.size());
    }
    std::vector<std::string> files;
    Status status = Status::Incomplete();
    size_t inputs = 0;
  };
  const auto compactor = std::make_shared<Compactor>();
  options_.listeners = {compactor};
  options_.compaction_style = rocksdb::kCompactionStyleNone;
  options_.level0_file_num_compaction_trigger = 2;
  ASSERT_THAT(Open(), IsOk());
  ASSERT_THAT(db_->PauseBackgroundWork(), IsOk());
  ASSERT_THAT(db_->ContinueBackgroundWork(), IsOk());
  for (int i = 0; i < 8; ++i) FlushKey("a");
  ASSERT_THAT(db_->WaitForCompact({}), IsOk());
  db_.reset();
  EXPECT_THAT(compactor->status, IsOk());
  EXPECT_GE(compactor->inputs, 8);
}

TEST_F(CppObjects, ScheduledJobsRunInTheirOrder) {
  struct Jobs {
    std::string order;
    Latch done{1};
  };
  static Jobs& jobs = *new Jobs;  // The last job uses it after the wait.
  env_->Schedule([](void*) { jobs.order += "a"; }, nullptr);
  env_->Schedule([](void*) { jobs.order += "b"; }, nullptr);
  env_->Schedule([](void*) { jobs.done.count_down(); }, nullptr);
  jobs.done.wait();
  EXPECT_EQ(jobs.order, "ab");
}

TEST_F(CppObjects, TheFileManagerRejectsPutsAtItsLimit) {
  options_.sst_file_manager.reset(rocksdb::NewSstFileManager(env_.get()));
  ASSERT_THAT(Open(), IsOk());
  FlushKey("a");
  options_.sst_file_manager->SetMaxAllowedSpaceUsage(1);
  EXPECT_TRUE(options_.sst_file_manager->IsMaxAllowedSpaceReached());
  EXPECT_EQ(db_->Put({}, "b", "2").subcode(), Status::kSpaceLimit);
}

TEST_F(CppObjects, WhatATransactionCannotDoFailsInsteadOfBeingIgnored) {
  std::unique_ptr<rocksdb::TransactionDB> db;
  ASSERT_THAT(rocksdb::TransactionDB::Open(options_, {}, "/db", &db), IsOk());
  const auto begin = [&] {
    return std::unique_ptr<rocksdb::Transaction>(db->BeginTransaction({}));
  };
  EXPECT_TRUE(begin()->Prepare().IsNotSupported());

  auto late = begin();
  ASSERT_THAT(late->GetForUpdate({}, "a", nullptr), IsOk());
  const auto waiting = begin();
  waiting->SetLockTimeout(0);
  EXPECT_TRUE(waiting->PutUntracked("a", "1").IsTimedOut());
  late->SetLockTimeout(5);
  EXPECT_TRUE(late->Commit().IsNotSupported());

  const auto bypassed = begin();
  ASSERT_THAT(bypassed->GetWriteBatch()->Put("b", "2"), IsOk());
  EXPECT_TRUE(bypassed->Commit().IsNotSupported());
}

TEST_F(CppObjects, ABatchThatIsMovedOutOfAnIndexedBatchOutlivesIt) {
  auto indexed = std::make_unique<rocksdb::WriteBatchWithIndex>();
  ASSERT_THAT(indexed->Put("a", "1"), IsOk());
  const rocksdb::WriteBatch batch = std::move(*indexed->GetWriteBatch());
  const std::unique_ptr<rocksdb::Iterator> it(
      indexed->NewIteratorWithBase(rocksdb::NewEmptyIterator()));
  EXPECT_TRUE(it->status().IsNotSupported());
  indexed.reset();
  EXPECT_TRUE(batch.HasPut());
}

TEST_F(CppObjects, AnIndexedBatchStillFillsItsBatchAfterASwap) {
  ASSERT_THAT(Open(), IsOk());
  rocksdb::WriteBatchWithIndex indexed;
  ASSERT_THAT(indexed.Put("a", "1"), IsOk());
  rocksdb::WriteBatch other;
  ASSERT_THAT(other.Put("b", "2"), IsOk());
  std::swap(*indexed.GetWriteBatch(), other);
  ASSERT_THAT(indexed.Put("c", "3"), IsOk());
  EXPECT_EQ(other.Count(), 1);
  ASSERT_THAT(db_->Write({}, indexed.GetWriteBatch()), IsOk());
  std::string value;
  EXPECT_TRUE(db_->Get({}, "a", &value).IsNotFound());
  EXPECT_THAT(db_->Get({}, "b", &value), IsOk());
  EXPECT_THAT(db_->Get({}, "c", &value), IsOk());
}

TEST_F(CppObjects, TheBatchOfATransactionStaysValidWhenThatIsReused) {
  std::unique_ptr<rocksdb::TransactionDB> db;
  ASSERT_THAT(rocksdb::TransactionDB::Open(options_, {}, "/db", &db), IsOk());
  const std::unique_ptr<rocksdb::Transaction> reused(db->BeginTransaction({}));
  const rocksdb::WriteBatch* const batch =
      reused->GetWriteBatch()->GetWriteBatch();
  ASSERT_EQ(db->BeginTransaction({}, {}, reused.get()), reused.get());
  ASSERT_EQ(reused->GetWriteBatch()->GetWriteBatch(), batch);
  ASSERT_THAT(reused->Put("a", "1"), IsOk());
  EXPECT_EQ(batch->Count(), 1);
}

TEST_F(CppObjects, TheLogNamesTheFactoriesThatAreIgnored) {
  struct Lines final : rocksdb::Logger {
    using Logger::Logv;
    void Logv(const char* format, va_list arguments) override {
      char line[200];
      if (std::vsnprintf(line, sizeof(line), format, arguments) > 0)
        text += line;
    }
    std::string text;
  };
  const auto lines = std::make_shared<Lines>();
  options_.info_log = lines;
  options_.table_factory.reset(rocksdb::NewPlainTableFactory());
  options_.memtable_factory = std::make_shared<rocksdb::VectorRepFactory>();
  ASSERT_THAT(Open(), IsOk());
  db_.reset();
  EXPECT_THAT(lines->text, HasSubstr("is ignored: table_factory"));
  EXPECT_THAT(lines->text, HasSubstr("is ignored: memtable_factory"));
}

TEST_F(CppObjects, LoadedOptionsRememberThatThePrefixExtractorIsUnknown) {
  ASSERT_THAT(Open(), IsOk());
  db_.reset();
  ASSERT_THAT(env_->DeleteFile("/db/rocksdb-options"), IsOk());
  rocksdb::DBOptions database;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  ASSERT_THAT(
      rocksdb::LoadLatestOptions("/db", env_.get(), &database, &families),
      IsOk());
  options_ = {database, families.at(0).options};
  ASSERT_THAT(Open(), IsOk());
  rocksdb::ReadOptions read;
  read.prefix_same_as_start = true;
  const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(read));
  EXPECT_TRUE(it->status().IsNotSupported());
}

}  // namespace
}  // namespace lissom::rocksdb_cpp_objects_test
