// Keys over 1 MiB, up to the limit. They work like all others, however they
// come into a database.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "table/format/internal_key.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom::longest_keys_test {
namespace {

// Keys of one size differ only in their last byte, so no separator and no end
// of a table can be short.
std::string KeyOf(size_t bytes, char last) {
  std::string key(bytes, 'k');
  key.back() = last;
  return key;
}

std::string Longest(char last) { return KeyOf(WriteBatch::kMaxKeyBytes, last); }

class LongestKeys : public testing::Test {
 protected:
  LongestKeys() {
    options_.create_if_missing = true;
    options_.info_log = std::make_shared<NullLogger>();
    // A wait that nothing can end aborts the test.
    options_.executor = std::make_shared<SimulatedExecutor>(seed_);
    options_.flush_on_close = false;
    UseNewDisk();
  }

  void Use(std::shared_ptr<MemoryFileSystem> disk) {
    db_.reset();
    options_.file_system = disk_ = std::move(disk);
  }
  void UseNewDisk() {
    Use(std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false}));
  }
  void Reopen() {
    db_.reset();
    db_ = OpenDb(options_);
  }

  std::string PathWith(std::string_view part) {
    std::string found;
    for (const std::string& path : disk_->Files()) {
      if (path.find(part) != std::string::npos) found = path;
    }
    return found;
  }

  // The last byte of each key, and its value.
  std::string Content() {
    std::string text;
    const std::unique_ptr<Iterator> it = db_->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      EXPECT_EQ(db_->Get(it->key()).value_or("absent"), it->value());
      text.append(1, it->key().back()).append(it->value());
    }
    EXPECT_OK(it->status());
    return text;
  }

  // Ingests a file that has `change` between two short keys.
  absl::Status Ingest(
      const std::function<absl::Status(SstFileWriter&)>& change) {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<SstFileWriter> writer,
                            SstFileWriter::Create(options_, "/file.sst"));
    LISSOM_RETURN_IF_ERROR(writer->Put("a", ""));
    LISSOM_RETURN_IF_ERROR(change(*writer));
    LISSOM_RETURN_IF_ERROR(writer->Put("z", ""));
    LISSOM_RETURN_IF_ERROR(writer->Finish());
    const std::string paths[] = {"/file.sst"};
    return db_->IngestExternalFiles({}, paths);
  }

  absl::Status WriteFromBytes(const std::function<void(WriteBatch&)>& change) {
    WriteBatch batch;
    change(batch);
    LISSOM_ASSIGN_OR_RETURN(const WriteBatch copy,
                            WriteBatch::FromData(batch.data()));
    return db_->Write({}, copy);
  }

  const uint64_t seed_ = TestSeed();
  Options options_;
  std::shared_ptr<MemoryFileSystem> disk_;
  std::unique_ptr<DB> db_;
};

TEST_F(LongestKeys, AreAcceptedOnEveryWayIn) {
  std::string key;
  const std::map<std::string, std::function<absl::Status()>> ways = {
      {"put", [&] { return db_->Put({}, key, "v"); }},
      {"large put", [&] { return db_->Put({}, key, key + key); }},
      {"delete", [&] { return db_->Delete({}, key); }},
      {"begin", [&] { return db_->DeleteRange({}, key, "z"); }},
      {"end", [&] { return db_->DeleteRange({}, "a", key); }},
      {"appended, with expiry",
       [&] {
         WriteBatch batch;
         WriteBatch other;
         other.PutWithExpiry(key, "v", absl::InfiniteFuture());
         batch.Append(other);
         return db_->Write({}, batch);
       }},
      {"other family",
       [&]() -> absl::Status {
         LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                                 db_->CreateColumnFamily({}, "other"));
         return db_->Put({.disable_wal = true}, family, key, "v");
       }},
      {"key from bytes",
       [&] { return WriteFromBytes([&](WriteBatch& b) { b.Put(key, ""); }); }},
      {"end from bytes",
       [&] {
         return WriteFromBytes([&](WriteBatch& b) { b.DeleteRange("a", key); });
       }},
      {"transaction",
       [&]() -> absl::Status {
         const std::unique_ptr<Transaction> t = db_->BeginTransaction();
         LISSOM_RETURN_IF_ERROR(t->Put(key, "v"));
         return t->Commit();
       }},
      {"ingested key",
       [&] {
         return Ingest([&](SstFileWriter& w) { return w.Put(key, ""); });
       }},
      {"ingested range",
       [&] {
         return Ingest(
             [&](SstFileWriter& w) { return w.DeleteRange("b", key); });
       }},
      {"replaced range", [&] {
         IngestOptions how;
         how.replace.push_back({db_->DefaultColumnFamily(), {"a", key}});
         return db_->IngestExternalFiles(how, std::vector<std::string>());
       }}};
  for (const auto& [name, way] : ways) {
    for (const bool is_long : {false, true}) {
      SCOPED_TRACE(name);
      key = KeyOf(kMaxShortKeyBytes + (is_long ? 1 : 0), 'k');
      UseNewDisk();
      Reopen();
      ASSERT_OK(way());
      Reopen();
      EXPECT_OK(db_->VerifyChecksums());
    }
  }
}

TEST_F(LongestKeys, AreAcceptedAsBoundsAndRejectedBeyondTheLimit) {
  Reopen();
  const std::string key = Longest('a');
  EXPECT_TRUE(IsNotFound(db_->Get(key).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(db_->Put({}, key + "k", "")));
  EXPECT_TRUE(absl::IsInvalidArgument(db_->DeleteRange({}, "z", key)));
  WriteBatch batch;
  batch.Put("long value", key);
  batch.PutLogData(key);
  batch.DeleteRange(key, key);
  batch.SetSavePoint();
  batch.Put(key, "");
  ASSERT_OK(batch.RollbackToSavePoint());
  ASSERT_OK(db_->Write({}, batch));
  ASSERT_OK(db_->CompactRange({}, "a", key));
  Reopen();
  EXPECT_EQ(db_->Get("long value").value_or(""), key);
  EXPECT_TRUE(IsNotFound(db_->Get(key).status()));
}

TEST_F(LongestKeys, SurviveAPowerCutOnceAcknowledged) {
  const auto recorded = std::make_shared<MemoryFileSystem>();
  Use(recorded);
  Reopen();
  const size_t first = recorded->operation_count();
  const std::string key = KeyOf(kMaxShortKeyBytes + 1, 'a');
  ASSERT_OK(db_->Put({.sync = true}, key, "1"));
  const size_t acknowledged = recorded->operation_count();
  ASSERT_OK(db_->Flush());
  db_.reset();
  for (size_t n = first; n <= recorded->operation_count(); ++n) {
    for (const CrashPolicy& policy :
         {CrashPolicy::Everything(), CrashPolicy::Torn(seed_ + n)}) {
      SCOPED_TRACE(std::to_string(n) + " " + ToString(policy));
      Use(recorded->CrashImage(n, policy));
      Reopen();
      ASSERT_NE(db_, nullptr);
      const std::string content = Content();
      EXPECT_TRUE(content.empty() ? n < acknowledged : content == "a1");
    }
  }
}

TEST_F(LongestKeys, SurviveCrashesAndCompactionsWithTheSmallestBuffers) {
  options_.memory_budget = size_t{4} << 20;
  options_.write_buffer_size = size_t{64} << 10;
  options_.target_file_size_base = size_t{64} << 10;
  options_.level0_file_num_compaction_trigger = 2;
  Reopen();
  ASSERT_OK(db_->CreateColumnFamily({}, "other"));  // It limits the logs.
  for (const char last : {'a', 'b', 'c'}) {
    ASSERT_OK(db_->Put({}, Longest(last), "1"));
  }
  ASSERT_OK(db_->DeleteRange({}, Longest('b'), Longest('c')));
  ASSERT_OK(db_->SyncWal());
  Use(disk_->CrashImageNow(CrashPolicy::SyncedOnly()));
  Reopen();
  ASSERT_NE(db_, nullptr);
  EXPECT_EQ(Content(), "a1c1");
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  Reopen();
  EXPECT_EQ(Content(), "a1c1");
  EXPECT_OK(db_->VerifyChecksums());
}

TEST_F(LongestKeys, CanBeDeletedIfTheirTableExceedsTheLimitOfSpace) {
  options_.max_space_bytes = size_t{12} << 20;
  options_.compression = {Compression::None()};
  Reopen();
  const std::string key(WriteBatch::kMaxKeyBytes, '\xff');  // Never shortened.
  ASSERT_OK(db_->Put({}, key, "1"));
  ASSERT_OK(db_->Flush());
  EXPECT_TRUE(absl::IsResourceExhausted(db_->Put({}, "a", "1")));
  ASSERT_OK(db_->Delete({}, key));
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_OK(db_->WaitForIdle());
  ASSERT_OK(db_->Put({}, "a", "1"));
  EXPECT_EQ(Content(), "a1");
}

TEST_F(LongestKeys, AreKeptByARepairWithoutTheManifest) {
  for (const bool is_flushed : {false, true}) {
    UseNewDisk();
    Reopen();
    ASSERT_OK(db_->Put({}, Longest('a'), "1"));
    if (is_flushed) {
      ASSERT_OK(db_->Flush());
    }
    db_.reset();
    ASSERT_OK(disk_->RemoveFile(PathWith("MANIFEST-"), {}));
    ASSERT_OK(DB::Repair(options_, "/db"));
    Reopen();
    ASSERT_NE(db_, nullptr);
    EXPECT_EQ(Content(), "a1");
  }
}

TEST_F(LongestKeys, AreSavedFromADamagedTable) {
  options_.compression = {Compression::None()};
  Reopen();
  WriteBatch batch;
  batch.Put(Longest('a'), "1");
  batch.Put(Longest('b'), "2");
  ASSERT_OK(db_->Write({}, batch));
  ASSERT_OK(db_->Flush());
  db_.reset();
  ASSERT_OK(disk_->FlipBit(PathWith(".sst"), 8000));
  ASSERT_OK(DB::Repair(options_, "/db"));
  Reopen();
  ASSERT_NE(db_, nullptr);
  EXPECT_EQ(Content(), "b2");
}

#ifdef LISSOM_CHECKS
// The follower gets the key from the WAL, after it has read the manifest.
TEST_F(LongestKeys, AreInTheCopiesOfAFollower) {
  Reopen();
  const auto follower = DB::OpenReadOnly(options_, "/db");
  ASSERT_OK(follower);
  const std::string key = KeyOf(kMaxShortKeyBytes + 1, 'a');
  SyncPoints::Set("ReadOnly:ManifestRead",
                  [&] { EXPECT_OK(db_->Put({}, key, "1")); });
  EXPECT_OK((*follower)->CatchUp());
  SyncPoints::ClearAll();
  ASSERT_OK((*follower)->Get(key));
  const auto backups = BackupEngine::Open({.file_system = disk_}, "/backups");
  ASSERT_OK(backups);
  std::string path = "/copy";
  for (DB* const source : {follower->get(), db_.get()}) {
    ASSERT_OK(source->CreateCheckpoint({}, path += "1"));
    EXPECT_OK(DB::OpenReadOnly(options_, path).value()->Get(key));
    const absl::StatusOr<BackupInfo> backup = (*backups)->CreateBackup(*source);
    ASSERT_OK(backup);
    ASSERT_OK((*backups)->RestoreBackup(backup->id, path += "2", disk_));
    EXPECT_OK(DB::OpenReadOnly(options_, path).value()->Get(key));
  }
}
#endif

}  // namespace
}  // namespace lissom::longest_keys_test
