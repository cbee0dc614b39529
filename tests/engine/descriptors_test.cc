// The databases of a process share its descriptors.
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/data_files/open_tables.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/resource_manager.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/counting_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "util/os/descriptor_allowance.h"
#include "util/os/descriptor_retries.h"
#include "util/os/posix_descriptor.h"
#include "util/threads/epoch.h"
#include "util/threads/sync_point.h"

namespace lissom::descriptors_test {
namespace {

std::string Key(int i) { return absl::StrCat(1000 + i); }

void Write(DB& db, int tables) {
  for (int i = 0; i < tables; ++i) {
    EXPECT_OK(db.Put({}, Key(i), Key(i)));
    EXPECT_OK(db.Flush());
  }
}

// Reads from the file of each table.
void Read(DB& db, int tables, int rounds = 1) {
  std::string value;
  for (int i = 0; i < tables * rounds; ++i) {
    ASSERT_OK(db.Get({.fill_cache = false}, Key(i % tables), &value));
    ASSERT_EQ(value, Key(i % tables));
  }
}

uint64_t Held(DB& db) { return db.GetMetrics().open_tables; }

class Descriptors : public testing::Test {
 protected:
  Descriptors() {
    EXPECT_EQ(getrlimit(RLIMIT_NOFILE, &before_), 0);
    SetLimit(256);
    options_.create_if_missing = true;
    options_.disable_auto_compactions = true;
    options_.write_buffer_size = 64 << 10;
    options_.file_system = files_;
    options_.executor = std::make_shared<SimulatedExecutor>(/*seed=*/1);
  }
  ~Descriptors() override { SetLimit(before_.rlim_cur); }

  void SetLimit(rlim_t files) const {
    const rlimit limit = {.rlim_cur = files, .rlim_max = before_.rlim_max};
    EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
  }

  // Opens another database, and writes and reads its tables.
  DB& Add(int tables) {
    const std::string path = absl::StrCat(root_, "/", dbs_.size());
    DB& db = *dbs_.emplace_back(DB::Open(options_, path).value());
    Write(db, tables);
    Read(db, tables);
    return db;
  }

  rlimit before_ = {};
  const std::shared_ptr<CountingFileSystem> files_ =
      std::make_shared<CountingFileSystem>(std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false}));
  Options options_;
  std::string root_;
  std::vector<std::unique_ptr<DB>> dbs_;
};

TEST_F(Descriptors, ABusyDatabaseTakesThemFromIdleOnes) {
  for (int i = 0; i < 3; ++i) Add(80);
  for (const auto& db : dbs_) {
    Read(*db, 80, /*rounds=*/200);
    EXPECT_EQ(Held(*db), 80u);
  }
  EXPECT_LE(files_->most_open(), 128);
}

TEST_F(Descriptors, TheOtherFilesOfDatabasesCountUntilClose) {
  SetLimit(1024);
  DB& first = Add(100);
  for (int i = 1; i < 120; ++i) Add(2);
  EXPECT_EQ(files_->open(), (1024 - 120 * 7) / 4);
  for (size_t i = 1; i < dbs_.size(); ++i) ASSERT_OK(dbs_[i]->Close());
  Read(first, 100, /*rounds=*/40);
  EXPECT_EQ(Held(first), 100u);
}

TEST_F(Descriptors, ADatabaseWithItsOwnLimitAndAFollowerKeepTheirs) {
  options_.max_open_files = 100;
  DB& own = Add(60);
  options_.max_open_files.reset();
  const auto follower = DB::OpenReadOnly(options_, "/0").value();
  DB& busy = Add(80);
  Read(busy, 80, /*rounds=*/40);
  EXPECT_EQ(Held(own), 60u);
  EXPECT_EQ(Held(*follower), 60u);
  EXPECT_LE(Held(busy), 30u);

  files_->SetLimit(100);  // Now the others must give theirs up.
  EXPECT_OK(DB::ListColumnFamilies(options_, "/1"));
  EXPECT_EQ(Held(*follower), 60u);
}

TEST_F(Descriptors, AFollowerKeepsEvenTheTablesThatItHasNotPinned) {
  DB& writer = Add(44);
  options_.max_open_files = 64;  // For 48 tables, of which it pins 36.
  const auto follower = DB::OpenReadOnly(options_, "/0").value();
  Read(*follower, 44);
  ASSERT_OK(writer.CompactRange({.rewrite_last_level = true}, {}, {}));
  dbs_.clear();
  DescriptorAllowance::CloseMany();
  EXPECT_EQ(Held(*follower), 44u);
  Read(*follower, 44);
}

TEST_F(Descriptors, ASlowReadCostsAtMostAQuarterOfTheSharedOnes) {
  DB& shared = Add(40);
  options_.max_open_files = 100;
  DB& own = Add(20);
  const uint64_t shared_opens = shared.GetMetrics().table_opens;
  const uint64_t own_opens = own.GetMetrics().table_opens;
  {
    const EpochGuard slow_read;
    for (int i = 0; i < 20; ++i) DescriptorAllowance::CloseMany();
  }
  Read(shared, 40);
  Read(own, 20);
  EXPECT_EQ(shared.GetMetrics().table_opens, shared_opens + 10);
  EXPECT_EQ(own.GetMetrics().table_opens, own_opens);
}

// Its OpenTables would need the allowance's lock, which the caller holds.
TEST_F(Descriptors, ClosingATableDestroysNothingOfAClosedDatabase) {
  struct Leftover final : RefCounted {
    OpenTables tables;
  };
  OpenTables tables;
  TablePlace place;
  // The table is the last owner of its cache, as in a dropped family.
  tables.Show(
      place,
      MakeRef<const OpenTable>(
          tables.MakeRoom(1),
          CacheReservation(std::make_shared<BlockCache>(1 << 20), 1), nullptr));
  {
    const EpochGuard read;
    RetireList().Add(MakeRef<const Leftover>());
  }
  DescriptorAllowance::CloseMany();
  EXPECT_EQ(tables.count(), 0u);
}

TEST_F(Descriptors, OnlyAWriterKeepsFewerTablesWhenTheCacheShrinks) {
  constexpr int kTables = 150;
  SetLimit(1024);
  options_.resources = ResourceManager::Create(256 << 20).value();
  DB& writer = Add(0);
  const auto follower = DB::OpenReadOnly(options_, "/0").value();
  ASSERT_OK(options_.resources->SetBlockCacheCapacity(1 << 10));
  Write(writer, kTables);
  Read(writer, kTables);
  EXPECT_LT(Held(writer), uint64_t{kTables});
  ASSERT_OK(follower->CatchUp());
  EXPECT_EQ(Held(*follower), uint64_t{kTables});

  ASSERT_OK(options_.resources->SetBlockCacheCapacity(64 << 20));
  Read(writer, kTables);
  EXPECT_EQ(Held(writer), uint64_t{kTables});
}

TEST_F(Descriptors, ThreadsTakeThemFromEachOther) {
  for (int i = 0; i < 3; ++i) Add(60);
  files_->SetLimit(90);
  std::vector<std::thread> threads;
  threads.reserve(6);
  for (size_t i = 0; i < 6; ++i) {
    threads.emplace_back([this, i] { Read(*dbs_[i / 2], 60, /*rounds=*/60); });
  }
  for (std::thread& thread : threads) thread.join();
}

TEST_F(Descriptors, IdleTablesAreClosedForTheCheckOfATransaction) {
  DB& idle = Add(40);
  options_.max_open_files = 64;  // Many of its tables have no descriptor.
  options_.block_cache_size = 1 << 10;
  DB& db = Add(0);
  std::vector<std::unique_ptr<Transaction>> transactions(80);
  for (auto& transaction : transactions) {
    transaction = db.BeginTransaction(
        {.concurrency = TransactionOptions::Concurrency::kOptimistic});
  }
  Write(db, 80);
  for (int i = 0; i < 80; ++i) {
    Transaction& transaction = *transactions[static_cast<size_t>(i)];
    ASSERT_OK(transaction.Put(Key(i), ""));
    files_->SetLimit(256);
    Read(db, 80);
    Read(idle, 40);
    files_->SetLimit(files_->open());
    const absl::Status status = transaction.Commit();
    ASSERT_TRUE(absl::IsAborted(status)) << status;
  }
  EXPECT_GT(files_->refusals(), 0);
}

TEST_F(Descriptors, AForkedChildLeavesThoseOfItsParentAlone) {
  Add(100);
  const pid_t child = fork();
  if (child == 0) {
    options_.executor = std::make_shared<SimulatedExecutor>(/*seed=*/1);
    const auto held = static_cast<int64_t>(Held(Add(100)));
    _exit(!HasFailure() && held < 50 && files_->open() == 100 + held ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

TEST_F(Descriptors, IdleTablesAreClosedForAnyFileOfAnyDatabase) {
  root_ = testing::TempDir() + "/lissom_descriptors_XXXXXX";
  ASSERT_NE(mkdtemp(root_.data()), nullptr);
  options_.file_system = nullptr;
  DB& idle = Add(30);
  DB& db = Add(0);
  std::vector<Descriptor> taken;
  const auto take_all = [&] {
    taken.clear();
    Read(idle, 30);
    while (taken.emplace_back(dup(STDERR_FILENO)).open()) {
    }
  };
  for (int i = 0; i < 2; ++i) {
    take_all();
    EXPECT_OK(db.Put({}, "a", "b"));
    EXPECT_OK(db.Flush());
  }
  take_all();
  EXPECT_OK(db.CompactRange({}, {}, {}));
  take_all();
  EXPECT_OK(DB::OpenReadOnly(options_, root_ + "/1"));
  take_all();
  EXPECT_OK(DB::Open(options_, root_ + "/new"));
  take_all();
  EXPECT_OK(DB::ListColumnFamilies(options_, root_ + "/1"));
  take_all();
  // A user may call it under a lock that the files of tables need for closing.
  const std::shared_ptr<FileSystem> posix = FileSystem::Posix();
  EXPECT_TRUE(FoundNoDescriptor(posix->ListDirectory(root_).status()));
  // As bindings do.
  EXPECT_OK(WithDescriptorRetries(posix)->ListDirectory(root_));
  taken.clear();
  dbs_.clear();
  std::filesystem::remove_all(root_);
}

// The program itself holds most descriptors.
class ScarceDescriptors : public Descriptors {
 protected:
  ScarceDescriptors() {
    root_ = testing::TempDir() + "/lissom_descriptors_XXXXXX";
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    options_.file_system = nullptr;
  }
  ~ScarceDescriptors() override {
    taken_.clear();
    dbs_.clear();
    std::filesystem::remove_all(root_);
  }

  void TakeAllBut(size_t left) {
    while (taken_.emplace_back(dup(STDERR_FILENO)).open()) {
    }
    for (size_t i = 0; i <= left; ++i) taken_.pop_back();
  }

  std::vector<Descriptor> taken_;
};

TEST_F(ScarceDescriptors, SevenForEachDatabaseAndAFewMoreAreEnough) {
  constexpr int kTables = 20;
  TakeAllBut(2 * 7 + 3);
  Add(kTables);
  options_.max_open_files = 100;
  Add(kTables);
  // The tables of an iterator cannot be closed.
  std::vector<std::unique_ptr<Iterator>> iterators;
  for (const auto& db : dbs_) {
    Iterator& it = *iterators.emplace_back(db->NewIterator({}));
    int keys = 0;
    for (it.SeekToFirst(); it.Valid(); it.Next()) ++keys;
    EXPECT_OK(it.status());
    EXPECT_EQ(keys, kTables);
  }
  for (const auto& db : dbs_) {
    EXPECT_OK(db->CompactRange({}, {}, {}));
    EXPECT_OK(db->Put({.disable_wal = true}, "unlogged", "value"));
    EXPECT_OK(db->Close());
  }
}

TEST_F(ScarceDescriptors, AFollowerStillKeepsItsTables) {
  DB& writer = Add(5);
  TakeAllBut(30);
  const auto follower = DB::OpenReadOnly(options_, root_ + "/0").value();
  ASSERT_OK(writer.CompactRange({.rewrite_last_level = true}, {}, {}));
  ASSERT_OK(writer.Close());
  Read(*follower, 5);
}

TEST_F(ScarceDescriptors, LogsThatWaitForTheirFlushNeedNone) {
  options_.max_write_buffer_number = 16;
  TakeAllBut(7 + 3);
  DB& db = Add(0);
  for (int i = 0; i < 12; ++i) {
    ASSERT_OK(db.Put({}, Key(i), Key(i)));
    ASSERT_OK(db.Put({}, "filler", std::string(70'000, 'v')));
  }
  EXPECT_GT(db.GetMetrics().memtables, 10u);
  ASSERT_OK(db.Close());
  Read(*DB::Open(options_, root_ + "/0").value(), 12);
}

TEST_F(ScarceDescriptors, TablesKeepThemAgainWhenTheProgramHasFreedItsOwn) {
  TakeAllBut(30);
  Add(5);
  options_.max_open_files = 100;
  Add(5);
  for (const auto& db : dbs_) EXPECT_EQ(Held(*db), 0u);
  taken_.clear();
  for (const auto& db : dbs_) {
    Read(*db, 5, /*rounds=*/40);
    EXPECT_EQ(Held(*db), 5u);
  }
}

#ifdef LISSOM_CHECKS
TEST_F(ScarceDescriptors, ACallWaitsForOneThatAnotherThreadHolds) {
  const auto files = WithDescriptorRetries(FileSystem::Posix());
  ASSERT_OK(files->ListDirectory(root_));
  TakeAllBut(0);
  int pauses = 0;
  SyncPoints::Set("DescriptorRetries:Pause", [&] {
    if (++pauses == 30) taken_.pop_back();
  });
  EXPECT_OK(files->ListDirectory(root_));

  TakeAllBut(0);
  EXPECT_TRUE(FoundNoDescriptor(files->ListDirectory(root_).status()));
  const int before = pauses;
  EXPECT_TRUE(FoundNoDescriptor(files->ListDirectory(root_).status()));
  EXPECT_EQ(pauses, before) << "the last wait has not helped";
  SyncPoints::ClearAll();
}
#endif

struct CountingHolder final : DescriptorHolder {
  ~CountingHolder() {
    DescriptorAllowance::Remove(*this);
    DescriptorAllowance::Count(DescriptorKind::kShared, -files);
  }
  void OpenFile() {
    ++files;
    DescriptorAllowance::Count(DescriptorKind::kShared, 1);
    DescriptorAllowance::Enlist(*this, DescriptorKind::kShared);
  }
  Closed CloseIdleFile() override {
    ++calls;
    if (files == 0) return Closed::kHasNone;
    if (is_busy) return Closed::kAllInUse;
    --files;
    DescriptorAllowance::Count(DescriptorKind::kShared, -1);
    return Closed::kNow;
  }

  bool is_busy = false;
  int files = 0;
  size_t calls = 0;
};

TEST_F(Descriptors, AnOpenAsksOnlyAFewOfAThousandDatabases) {
  for (const bool are_busy : {false, true}) {
    std::vector<CountingHolder> holders(1000);
    for (CountingHolder& holder : holders) {
      holder.is_busy = are_busy;
      holder.OpenFile();
    }
    for (int i = 0; i < 1000; ++i) holders[0].OpenFile();
    size_t calls = 0;
    for (const CountingHolder& holder : holders) calls += holder.calls;
    EXPECT_LE(calls, 2000 * (are_busy ? 16u : 2u));
  }
}

}  // namespace
}  // namespace lissom::descriptors_test
