// With begin_at_sequence_zero, the first column families take no sequence. So
// states of a database with different families can have the same one.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/update_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::sequence_zero_test {
namespace {

// The families "a" and "b", as far as they exist, and their values of "k".
std::string StateOf(DB& db) {
  std::string text;
  for (const char* const name : {"a", "b"}) {
    const absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
    if (family.ok()) text += name + db.Get(*family, "k").value_or("");
  }
  return text;
}

class SequenceZero : public testing::Test {
 protected:
  SequenceZero() {
    options_.create_if_missing = true;
    options_.begin_at_sequence_zero = true;
    options_.file_system = disk_;
    options_.info_log = std::make_shared<NullLogger>();
    options_.executor = std::make_shared<SimulatedExecutor>(seed_);
  }

  void Reopen() {
    db_.reset();
    db_ = OpenDb(options_);
  }
  absl::Status Create(const char* name) {
    return db_->CreateColumnFamily({}, name).status();
  }
  absl::Status PutInto(const char* name) {
    const absl::StatusOr<ColumnFamily> family = db_->GetColumnFamily(name);
    return family.ok() ? db_->Put({.sync = true}, *family, "k", "1")
                       : family.status();
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const uint64_t seed_ = TestSeed();
  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(SequenceZero, WithoutTheOptionEachCreationTakesOne) {
  options_.begin_at_sequence_zero = false;
  Reopen();
  ASSERT_OK(Create("a"));
  EXPECT_EQ(db_->LatestSequence(), 1u);
}

TEST_F(SequenceZero, LastsUntilTheFirstWrite) {
  Reopen();
  ASSERT_OK(Create("a"));
  ASSERT_OK(db_->Flush());
  Reopen();
  const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  auto feed = db_->GetUpdatesSince(1);
  ASSERT_OK(feed);
  const absl::StatusOr<ColumnFamily> b = db_->CreateColumnFamily({}, "b");
  ASSERT_OK(b);
  EXPECT_EQ(db_->LatestSequence(), 0u);
  ASSERT_OK(PutInto("b"));
  EXPECT_EQ(db_->LatestSequence(), 1u);
  std::string value;
  EXPECT_TRUE(
      IsNotFound(db_->Get({.snapshot = snapshot.get()}, *b, "k", &value)));
  Update update;
  ASSERT_TRUE((*feed)->Next(&update).value_or(false));
  EXPECT_EQ(update.kind, Update::Kind::kBatch);
  EXPECT_EQ(update.first_sequence, 1u);
  ASSERT_OK(Create("c"));
  EXPECT_EQ(db_->LatestSequence(), 2u);
}

TEST_F(SequenceZero, ADropTakesOne) {
  Reopen();
  const absl::StatusOr<ColumnFamily> a = db_->CreateColumnFamily({}, "a");
  ASSERT_OK(a);
  ASSERT_OK(db_->DropColumnFamily(*a));
  EXPECT_EQ(db_->LatestSequence(), 1u);
  options_.file_system = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
  Reopen();
  EXPECT_EQ(StateOf(*db_), "");
  EXPECT_EQ(db_->LatestSequence(), 1u);
}

TEST_F(SequenceZero, APowerCutKeepsWhatWasAcknowledged) {
  const std::vector<std::string> states = {"", "a", "ab", "ab1", "ab1"};
  Reopen();
  std::vector<size_t> done = {disk_->operation_count()};  // For each state.
  for (const char* const name : {"a", "b"}) {
    ASSERT_OK(Create(name));
    done.push_back(disk_->operation_count());
  }
  ASSERT_OK(PutInto("b"));
  done.push_back(disk_->operation_count());
  ASSERT_OK(db_->Flush());
  db_.reset();
  size_t step = 0;
  for (size_t n = done.front(); n <= disk_->operation_count(); ++n) {
    if (step + 1 < done.size() && n == done[step + 1]) ++step;
    for (const CrashPolicy& policy :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
          CrashPolicy::Torn(seed_ + n)}) {
      SCOPED_TRACE(std::to_string(n) + " " + ToString(policy));
      options_.file_system = disk_->CrashImage(n, policy);
      Reopen();
      ASSERT_NE(db_, nullptr);
      const std::string state = StateOf(*db_);
      EXPECT_TRUE(state == states[step] || state == states[step + 1]) << state;
      if (step < 2) {
        EXPECT_EQ(db_->LatestSequence(), 0u);
      }
    }
  }
}

TEST_F(SequenceZero, TheLossOfACreationIsNoticed) {
  Reopen();
  std::string manifest;
  for (const std::string& path : disk_->Files()) {
    if (path.starts_with("/db/MANIFEST-")) manifest = path;
  }
  const absl::StatusOr<std::string> before = disk_->GetBytes(manifest);
  ASSERT_OK(before);
  ASSERT_OK(Create("a"));
  const auto image = disk_->Clone();
  ASSERT_OK(image->SetBytes(manifest, *before));
  options_.file_system = image;
  EXPECT_TRUE(absl::IsDataLoss(DB::Open(options_, "/db").status()));
}

TEST_F(SequenceZero, ARepairFindsTheFamiliesOfTablesAndLogs) {
  Reopen();
  ASSERT_OK(Create("a"));
  ASSERT_OK(Create("b"));
  ASSERT_OK(PutInto("a"));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(PutInto("b"));
  db_.reset();
  ASSERT_OK(disk_->RemoveFile("/db/CURRENT", {}));
  ASSERT_OK(DB::Repair(options_, "/db"));
  Reopen();
  ASSERT_NE(db_, nullptr);
  EXPECT_EQ(StateOf(*db_), "a1b1");
}

TEST_F(SequenceZero, FollowersAndCopiesGetEachFamily) {
  Reopen();
  const auto follower = DB::OpenReadOnly(options_, "/db");
  ASSERT_OK(follower);
  const auto backups = BackupEngine::Open({.file_system = disk_}, "/backups");
  ASSERT_OK(backups);
  std::string path = "/copy";
  const auto expect_in_copy = [&](const std::string& state) {
    const auto copy = DB::Open(options_, path);
    ASSERT_OK(copy);
    EXPECT_EQ(StateOf(**copy), state);
    EXPECT_EQ((*copy)->LatestSequence(), db_->LatestSequence());
  };
  const auto expect_everywhere = [&](const std::string& state) {
    ASSERT_OK((*follower)->CatchUp());
    EXPECT_EQ(StateOf(**follower), state);
    for (DB* const source : {follower->get(), db_.get()}) {
      ASSERT_OK(source->CreateCheckpoint({}, path += "1"));
      expect_in_copy(state);
      const auto backup = (*backups)->CreateBackup(*source);
      ASSERT_OK(backup);
      ASSERT_OK((*backups)->RestoreBackup(backup->id, path += "2", disk_));
      expect_in_copy(state);
    }
  };
  ASSERT_OK(Create("a"));
  expect_everywhere("a");
  ASSERT_OK(Create("b"));
  expect_everywhere("ab");
  EXPECT_EQ(db_->LatestSequence(), 0u);
  ASSERT_OK(PutInto("b"));
  expect_everywhere("ab1");
}

TEST_F(SequenceZero, AFailedCreationLeavesNothingAfterAResume) {
  const auto faulty = std::make_shared<FaultInjectionFileSystem>(disk_);
  options_.file_system = faulty;
  Reopen();
  const auto follower = DB::OpenReadOnly(options_, "/db");
  ASSERT_OK(follower);
  faulty->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kManifest});
  EXPECT_EQ(Create("a").code(), absl::StatusCode::kInternal);
  ASSERT_OK((*follower)->CatchUp());  // It may see the edit.
  ASSERT_OK(db_->Resume());
  ASSERT_OK(Create("b"));
  EXPECT_EQ(db_->LatestSequence(), 0u);
  ASSERT_OK((*follower)->CatchUp());
  EXPECT_EQ(StateOf(**follower), "b");
  ASSERT_OK(PutInto("b"));
  ASSERT_OK((*follower)->CatchUp());
  EXPECT_EQ(StateOf(**follower), "b1");
  Reopen();
  EXPECT_EQ(StateOf(*db_), "b1");
}

}  // namespace
}  // namespace lissom::sequence_zero_test
