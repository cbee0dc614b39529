// Close turns large logs into tables, and is no less safe for it.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/update_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"

namespace lissom::flush_on_close_test {
namespace {

constexpr size_t kValueBytes = size_t{128} << 10;
constexpr int kKeys = 36;
constexpr uint64_t kDataBytes = kKeys * kValueBytes;

class FlushOnClose : public testing::Test {
 protected:
  FlushOnClose() {
    options_.create_if_missing = true;
    options_.executor = std::make_shared<SimulatedExecutor>(TestSeed());
    options_.info_log = std::make_shared<NullLogger>();
    options_.write_buffer_size = size_t{16} << 20;
    options_.merge_operator = MergeOperator::Max();
    options_.wal_recovery_mode = WalRecoveryMode::kAbsolute;
  }

  static std::string Value(int key) {
    std::string value(kValueBytes, static_cast<char>('a' + key));
    return value;
  }
  // A new database on a new disk, with a sealed memtable and two active ones.
  std::unique_ptr<DB> Filled(int keys = kKeys) {
    memory_ = std::make_shared<MemoryFileSystem>();
    return FilledOn(memory_, keys);
  }
  std::unique_ptr<DB> FilledOn(std::shared_ptr<FileSystem> disk,
                               int keys = kKeys) {
    files_ = std::make_shared<FaultInjectionFileSystem>(std::move(disk));
    options_.file_system = files_;
    std::unique_ptr<DB> db = OpenDb(options_);
    const ColumnFamily other = *db->CreateColumnFamily({}, "other");
    for (int i = 0; i < keys; ++i) {
      if (i == 2) {
        EXPECT_OK(db->Flush({.wait = false}));
      }
      EXPECT_OK(db->Put({}, absl::StrCat(i), Value(i)));
    }
    EXPECT_OK(db->Put({}, other, "key", "value"));
    EXPECT_OK(db->Merge({}, "max", "z"));
    return db;
  }
  static void ExpectAllIn(DB& db) {
    for (int i = 0; i < kKeys; ++i) {
      ASSERT_TRUE(db.Get(absl::StrCat(i)).value_or("") == Value(i)) << i;
    }
    EXPECT_EQ(db.Get(*db.GetColumnFamily("other"), "key").value_or(""),
              "value");
    EXPECT_EQ(db.Get("max").value_or(""), "z");
  }
  void ExpectAllOn(std::shared_ptr<FileSystem> disk) {
    Options options = options_;
    options.file_system = std::move(disk);
    const std::unique_ptr<DB> db = OpenDb(options);
    ASSERT_NE(db, nullptr);
    ExpectAllIn(*db);
  }
  uint64_t BytesOfFiles(std::string_view ending) const {
    uint64_t bytes = 0;
    for (const std::string& path : memory_->Files()) {
      if (path.ends_with(ending)) bytes += memory_->GetFileInfo(path)->size;
    }
    return bytes;
  }

  Options options_;
  std::shared_ptr<MemoryFileSystem> memory_;
  std::shared_ptr<FaultInjectionFileSystem> files_;
};

TEST_F(FlushOnClose, LeavesNoLogAndASmallReserve) {
  const std::unique_ptr<DB> db = Filled();
  const uint64_t last = db->LatestSequence();
  ASSERT_OK(db->Close());
  EXPECT_EQ(BytesOfFiles(".log"), 0u);
  EXPECT_LT(BytesOfFiles(""), kDataBytes + kDataBytes / 4);
  const auto reader = DB::OpenReadOnly(options_, "/db");
  ASSERT_OK(reader);
  ExpectAllIn(**reader);
  EXPECT_EQ((*reader)->LatestSequence(), last);
  const std::unique_ptr<DB> again = OpenDb(options_);
  ASSERT_NE(again, nullptr);
  ExpectAllIn(*again);
  EXPECT_EQ(again->LatestSequence(), last);
}

TEST_F(FlushOnClose, NotIfTheLogsAreSmallOrTheOptionIsOff) {
  ASSERT_OK(Filled(/*keys=*/30)->Close());
  EXPECT_GT(BytesOfFiles(".log"), 27 * kValueBytes);
  options_.flush_on_close = false;
  ASSERT_OK(Filled()->Close());
  EXPECT_GT(BytesOfFiles(".log"), kDataBytes - 3 * kValueBytes);
  ExpectAllOn(memory_);
}

TEST_F(FlushOnClose, AFullDiskRecoversAtTheNextOpen) {
  struct Row {
    uint64_t free;
    bool is_taken;  // By another program, when the flush begins.
  };
  for (const Row row :
       {Row{0, false}, Row{kDataBytes / 2, false}, Row{2 * kDataBytes, true},
        Row{2 * kDataBytes, false}}) {
    SCOPED_TRACE(absl::StrCat(row.free, " ", row.is_taken));
    const auto disk = std::make_shared<SmallDisk>(100 * kDataBytes);
    std::unique_ptr<DB> db = FilledOn(disk);
    disk->set_capacity(disk->used() + row.free);
    const uint64_t flushes = files_->Arm(
        {.op = FileOp::kCreate,
         .kind = IoContext::Kind::kTable,
         .effect = Fault::Effect::kShortRead,  // The call goes well.
         .on_hit = [&](const std::string&) {
           if (row.is_taken) disk->set_capacity(disk->used());
         }});
    ASSERT_OK(db->Close());
    EXPECT_EQ(files_->hits(flushes), row.free > kDataBytes ? 1u : 0u);
    files_->DisarmAll();
    disk->set_capacity(disk->used());
    db = OpenDb(options_);
    ASSERT_NE(db, nullptr);
    ExpectAllIn(*db);
    EXPECT_OK(db->Delete({}, "0"));
  }
}

TEST_F(FlushOnClose, NoFailureOfTheFlushFailsClose) {
  struct Row {
    FileOp op;
    IoContext::Kind kind;
    uint64_t skip = 0;
  };
  constexpr IoContext::Kind kTable = IoContext::Kind::kTable;
  constexpr IoContext::Kind kManifest = IoContext::Kind::kManifest;
  for (const Row& row :
       {Row{FileOp::kCreate, kTable, 1}, Row{FileOp::kAppend, kTable},
        Row{FileOp::kSync, kTable},
        Row{FileOp::kSyncDirectory, IoContext::Kind::kDirectory},
        // The first edit says how the logs end.
        Row{FileOp::kAppend, kManifest, 1}, Row{FileOp::kSync, kManifest, 1}}) {
    for (const Fault::Effect effect :
         {Fault::Effect::kHalf, Fault::Effect::kDone}) {
      SCOPED_TRACE(absl::StrCat(ToString(row.op), " ", row.skip));
      const std::unique_ptr<DB> db = Filled();
      const uint64_t fault = files_->Arm({.op = row.op,
                                          .kind = row.kind,
                                          .skip = row.skip,
                                          .sticky = true,
                                          .effect = effect});
      EXPECT_OK(db->Close());
      EXPECT_GT(files_->hits(fault), 0u);
      ExpectAllOn(memory_->CrashImageNow(CrashPolicy::SyncedOnly()));
      ExpectAllOn(memory_);
    }
  }
}

TEST_F(FlushOnClose, APowerCutAtAnyStepLosesNothing) {
  const uint64_t seed = TestSeed();
  const std::unique_ptr<DB> db = Filled();
  ASSERT_OK(db->SyncWal());
  const size_t begin = memory_->operation_count();
  ASSERT_OK(db->Close());
  CrashReplayer replayer(*memory_);
  for (size_t n = begin; n <= memory_->operation_count(); ++n) {
    SCOPED_TRACE(n);
    replayer.AdvanceTo(n);
    ExpectAllOn(replayer.Image(CrashPolicy::Torn(seed + n)));
  }
}

TEST_F(FlushOnClose, AFollowerGoesOn) {
  std::unique_ptr<DB> db = Filled();
  const std::unique_ptr<DB> follower = *DB::OpenReadOnly(options_, "/db");
  ASSERT_OK(db->Put({}, "late", "1"));
  ASSERT_OK(db->Close());
  ASSERT_OK(follower->CatchUp());
  ExpectAllIn(*follower);
  EXPECT_OK(follower->Get("late"));
  db = OpenDb(options_);
  ASSERT_OK(db->Put({}, "later", "2"));
  ASSERT_OK(follower->CatchUp());
  EXPECT_OK(follower->Get("later"));
}

TEST_F(FlushOnClose, AFeedGoesOn) {
  options_.compression = {Compression::None()};
  options_.keep_wal_bytes = 4 * kDataBytes;
  std::unique_ptr<DB> db = Filled();
  ASSERT_OK(db->CreateColumnFamily({}, "has no record"));
  ASSERT_OK(db->Close());
  EXPECT_GT(BytesOfFiles(".sst"), kDataBytes);
  db = OpenDb(options_);
  ASSERT_OK(db->Put({}, "later", "1"));
  const auto feed = db->GetUpdatesSince(1);
  ASSERT_OK(feed);
  int batches = 0;
  while (true) {
    Update update;
    const absl::StatusOr<bool> more = (*feed)->Next(&update);
    ASSERT_OK(more);
    if (!*more) break;
    EXPECT_FALSE(update.may_have_writes);
    if (update.kind == Update::Kind::kBatch) ++batches;
  }
  EXPECT_EQ(batches, kKeys + 3);
}

}  // namespace
}  // namespace lissom::flush_on_close_test
