// What a Keyspace decides from its memtables and its tree, and what its reads
// show. The test does what a database does otherwise: it writes, seals and
// flushes.
#include "db/family/keyspace.h"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/db/version/version_set_testing.h"
#include "tests/support/expect_ok.h"
#include "tests/support/lone_memtable.h"
#include "tests/support/shape.h"
#include "tests/support/test_env.h"

namespace lissom::keyspace_test {
namespace {

ColumnFamilyOptions SmallOptions() {
  ColumnFamilyOptions options;
  options.write_buffer_size = size_t{64} << 10;
  options.max_write_buffer_number = 3;
  options.level0_file_num_compaction_trigger = 2;
  options.level0_slowdown_writes_trigger = 4;
  options.level0_stop_writes_trigger = 7;
  options.soft_pending_compaction_bytes_limit = uint64_t{20} << 20;
  options.hard_pending_compaction_bytes_limit = uint64_t{40} << 20;
  return options;
}

class KeyspaceTest : public ::testing::Test {
 protected:
  void Put(std::string_view key, std::string_view value) {
    const SequenceNumber sequence = visible_.load() + 1;
    memtable_->Add(sequence, EntryKind::kPut, key, value);
    visible_.store(sequence);
  }
  KeyspaceDeps DepsFor(std::shared_ptr<const TableSource> source) {
    return {.options = options_,
            .versions = *versions_,
            .mu = mu_,
            .reads = {.source = std::move(source),
                      .visible = visible_,
                      .snapshots = std::make_shared<SnapshotList>(visible_),
                      .log = std::make_shared<NullLogger>(),
                      .clock = clock_,
                      .delete_obsolete_files = nullptr,
                      .metrics = metrics_}};
  }
  // What a read returns; "none" if there is no such key.
  std::string Get(std::string_view key) { return Get(keyspace_, key); }
  static std::string Get(Keyspace& keyspace, std::string_view key) {
    std::string value;
    const absl::Status status =
        keyspace.reader().Get(ReadOptions(), key, &value);
    if (absl::IsNotFound(status)) return "none";
    EXPECT_OK(status);
    return value;
  }
  // Seals the active memtable. The next one has the next log.
  void Seal(bool has_unlogged = false) {
    memtable_ = memtable_->Successor(memtable_->log_number() + 1);
    MutexLock lock(mu_);
    keyspace_.Seal(visible_.load(), has_unlogged, memtable_->log_number(),
                   memtable_);
  }
  void DropFlushed() {
    MutexLock lock(mu_);
    keyspace_.DropFlushed();
  }

  const ColumnFamilyOptions options_ = SmallOptions();
  DbMutex mu_;
  std::atomic<SequenceNumber> visible_{0};
  const std::shared_ptr<Clock> clock_ = Clock::System();
  MetricsRecorder metrics_{StatisticsLevel::kOff, *clock_};
  const std::shared_ptr<MemoryFileSystem> files_ = NewFileSystem();
  const std::unique_ptr<VersionSet> versions_ = CreateNew(files_);
  Ref<Memtable> memtable_ =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), /*log_number=*/1);
  Keyspace keyspace_{DepsFor(DepsOn(files_).source), memtable_};
};

// --- Memtables --------------------------------------------------------------

TEST_F(KeyspaceTest, ReadsShowAMemtableUntilItIsDropped) {
  Put("a", "1");
  Put("b", "1");
  EXPECT_EQ(Get("a"), "1");
  Seal();
  Put("a", "2");
  EXPECT_EQ(Get("a"), "2");
  EXPECT_EQ(Get("b"), "1");
  DropFlushed();
  EXPECT_EQ(Get("a"), "2");
  EXPECT_EQ(Get("b"), "none") << "this test has not made a table of it";
}

// A flush has installed a table, and another thread publishes a View before the
// memtable is dropped. If the View had both, merge operands would count twice.
TEST_F(KeyspaceTest, AViewHasNoMemtableWhoseTableItHas) {
  Put("a", "1");
  Seal();
  Put("b", "1");
  Seal();
  VersionEdit edit;
  edit.flushed_sequence = 1;
  ASSERT_OK(versions_->Apply(edit));
  {
    MutexLock lock(mu_);
    keyspace_.PublishView();
  }
  EXPECT_EQ(Get("a"), "none") << "this test has not made a table of it";
  EXPECT_EQ(Get("b"), "1");
}

TEST_F(KeyspaceTest, TheOldestMemtableIsFlushedFirst) {
  const Ref<const Memtable> first = memtable_;
  Put("a", "1");
  Seal(/*has_unlogged=*/true);
  const Ref<const Memtable> second = memtable_;
  Put("a", "2");
  Put("a", "3");
  Seal();
  const std::vector<const Memtable*> wanted = {first.get(), second.get(),
                                               memtable_.get()};
  MutexLock lock(mu_);
  std::vector<const Memtable*> memtables;
  for (const auto& each : keyspace_.Memtables())
    memtables.push_back(each.get());
  EXPECT_EQ(memtables, wanted);
  const Keyspace::Sealed& next = keyspace_.sealed().back();
  EXPECT_EQ(next.memtable.get(), first.get());
  EXPECT_EQ(next.next_log_number, second->log_number());
  EXPECT_EQ(next.last_sequence, 1u);
  EXPECT_TRUE(next.has_unlogged);
  EXPECT_EQ(keyspace_.sealed_sequence(), 3u);

  EXPECT_FALSE(keyspace_.IsFlushedThrough(1));
  keyspace_.DropFlushed();
  EXPECT_TRUE(keyspace_.IsFlushedThrough(1));
  EXPECT_FALSE(keyspace_.IsFlushedThrough(3));
  keyspace_.DropFlushed();
  EXPECT_TRUE(keyspace_.IsFlushedThrough(3));
}

TEST_F(KeyspaceTest, OnlySoManyMemtablesMayExist) {
  const auto may_seal = [this] {
    MutexLock lock(mu_);
    return keyspace_.MaySeal();
  };
  EXPECT_TRUE(may_seal());
  Seal();
  EXPECT_TRUE(may_seal());
  Seal();
  EXPECT_FALSE(may_seal()) << "there are three, with the active one";
  DropFlushed();
  EXPECT_TRUE(may_seal());
}

TEST_F(KeyspaceTest, ARestartLeavesOneEmptyMemtable) {
  Put("a", "1");
  Seal();
  Put("b", "1");
  memtable_ = memtable_->Successor(9);
  {
    MutexLock lock(mu_);
    keyspace_.RestartWith(memtable_);
    keyspace_.PublishView();
    EXPECT_TRUE(keyspace_.sealed().empty());
    EXPECT_EQ(keyspace_.active().get(), memtable_.get());
  }
  EXPECT_EQ(Get("a"), "none");
  EXPECT_EQ(Get("b"), "none");
  Put("b", "2");
  EXPECT_EQ(Get("b"), "2");
}

// --- A family that is not always written to ---------------------------------

TEST_F(KeyspaceTest, HasNoMemtableUntilTheNextChange) {
  Put("a", "1");
  {
    MutexLock lock(mu_);
    keyspace_.Seal(visible_.load(), /*has_unlogged=*/false, 2, nullptr);
    EXPECT_FALSE(keyspace_.active());
    EXPECT_TRUE(keyspace_.active_is_empty());
  }
  EXPECT_EQ(Get("a"), "1");
  memtable_ = memtable_->Successor(3);
  {
    MutexLock lock(mu_);
    keyspace_.Begin(memtable_);
  }
  Put("b", "2");
  EXPECT_EQ(Get("a"), "1");
  EXPECT_EQ(Get("b"), "2");
}

TEST_F(KeyspaceTest, NeedsTheLogOfItsOldestChange) {
  const auto oldest_after = [this](SequenceNumber flushed) {
    MutexLock lock(mu_);
    return keyspace_.OldestLogAfter(flushed);
  };
  EXPECT_EQ(oldest_after(0), Keyspace::kNoLog);
  Put("a", "1");
  EXPECT_EQ(oldest_after(0), 1u);
  Seal();
  EXPECT_EQ(oldest_after(0), 1u);
  EXPECT_EQ(oldest_after(1), Keyspace::kNoLog) << "as soon as it is flushed";
  Put("a", "2");
  EXPECT_EQ(oldest_after(0), 1u);
  EXPECT_EQ(oldest_after(1), 2u);
}

TEST_F(KeyspaceTest, ADroppedOneFreesItsMemory) {
  Put("a", "1");
  Seal();
  const std::shared_ptr<Reader> borrowed(std::shared_ptr<void>(),
                                         &keyspace_.reader());
  const auto old = borrowed->NewIterator({}, borrowed);
  {
    MutexLock lock(mu_);
    keyspace_.Drop();
    EXPECT_TRUE(keyspace_.Memtables().empty());
  }
  EXPECT_TRUE(keyspace_.reader().dropped());
  EXPECT_EQ(Get("a"), "none");
  old->SeekToFirst();
  ASSERT_TRUE(old->Valid()) << "iterators go on: " << old->status();
  EXPECT_EQ(old->key(), "a");
}

// The edit that drops the family is installed, but Drop was not called yet.
// Meanwhile a flush of the family ends. The edit has left out its table.
TEST_F(KeyspaceTest, UntilItIsDroppedReadsFindItsKeys) {
  const std::shared_ptr<const TableSource> source =
      SourceForFamily(*DepsOn(files_).source, /*family=*/1, "users",
                      KeyOrder(BytewiseComparator()));
  Keyspace users(DepsFor(source), memtable_);
  versions_->AddFamily(source);
  VersionEdit edit;
  edit.needs = kColumnFamilies;
  edit.families.push_back(
      {.id = 1,
       .name = "users",
       .comparator = std::string(BytewiseComparator()->Name())});
  ASSERT_OK(versions_->Apply(edit));
  Put("a", "1");
  EXPECT_EQ(Get(users, "a"), "1");
  {
    MutexLock lock(mu_);
    users.Seal(visible_.load(), /*has_unlogged=*/false, 2, nullptr);
  }
  edit = {};
  edit.dropped_families.push_back(1);
  ASSERT_OK(versions_->Apply(edit));
  {
    MutexLock lock(mu_);
    users.DropFlushed();
  }
  EXPECT_EQ(Get(users, "a"), "1");
  {
    MutexLock lock(mu_);
    users.Drop();
  }
  EXPECT_EQ(Get(users, "a"), "none");
}

// --- Limits of the tree -----------------------------------------------------

TEST_F(KeyspaceTest, Level0SlowsWritesDownAndThenStopsThem) {
  const auto four = testing::ParseShape("L0: 4[a-b] 3[a-b] 2[a-b] 1[a-b]");
  const auto seven = testing::ParseShape(
      "L0: 7[a-b] 6[a-b] 5[a-b] 4[a-b] 3[a-b] 2[a-b] 1[a-b]");
  MutexLock lock(mu_);
  EXPECT_LE(keyspace_.PressureOf(*keyspace_.version()).level0, 0);
  EXPECT_DOUBLE_EQ(keyspace_.PressureOf(*four).level0, 0.25);
  EXPECT_FALSE(keyspace_.Level0IsFull(*four));
  EXPECT_EQ(keyspace_.LimitReached(*four), std::nullopt);
  EXPECT_DOUBLE_EQ(keyspace_.PressureOf(*seven).level0, 1);
  EXPECT_TRUE(keyspace_.Level0IsFull(*seven));
  EXPECT_EQ(keyspace_.LimitReached(*seven), StallCause::kLevel0Files);
}

TEST_F(KeyspaceTest, SoDoTheBytesThatMustStillBeCompacted) {
  const auto some = testing::ParseShape("L0: 2[a-b]:15M 1[a-b]:15M");
  const auto many = testing::ParseShape("L0: 2[a-b]:30M 1[a-b]:30M");
  MutexLock lock(mu_);
  EXPECT_LE(keyspace_.PressureOf(*keyspace_.version()).pending, 0);
  EXPECT_GT(keyspace_.PressureOf(*some).pending, 0);
  EXPECT_LT(keyspace_.PressureOf(*some).pending, 1);
  EXPECT_EQ(keyspace_.LimitReached(*some), std::nullopt);
  EXPECT_GE(keyspace_.PressureOf(*many).pending, 1);
  EXPECT_EQ(keyspace_.LimitReached(*many), StallCause::kPendingCompaction);
}

}  // namespace
}  // namespace lissom::keyspace_test
