// A process forks while it has a database open: the child cannot use what it
// has inherited, its end does no harm, and the parent goes on.
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/expect_ok.h"
#include "tests/support/in_child.h"
#include "tests/support/manual_clock.h"
#include "util/threads/sync_point.h"

namespace lissom::fork_test {
namespace {

class ForkTest : public ::testing::Test {
 protected:
  ForkTest() {
    std::string name = ::testing::TempDir() + "/lissom_fork_XXXXXX";
    root_ = ::mkdtemp(name.data());
    options_.create_if_missing = true;
    db_ = Open(root_ + "/db");
    for (const char* key : {"a", "b"}) EXPECT_OK(db_->Put({}, key, "1"));
    EXPECT_OK(db_->Flush());
  }
  ~ForkTest() override {
    db_.reset();
    std::filesystem::remove_all(root_);
  }

  std::unique_ptr<DB> Open(const std::string& path) {
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options_, path);
    EXPECT_OK(db);
    return db.ok() ? *std::move(db) : nullptr;
  }

  static bool Refused(const absl::Status& status) {
    return absl::IsFailedPrecondition(status) &&
           absl::StrContains(status.message(), "parent of this process");
  }

  Options options_;
  std::string root_;
  std::unique_ptr<DB> db_;
};

TEST_F(ForkTest, AChildCannotUseTheDatabaseOfItsParent) {
  std::unique_ptr<Iterator> it = db_->NewIterator();
  it->SeekToFirst();
  const auto refusals = [&]() -> std::vector<absl::Status> {
    std::string value;
    PinnedValue pinned;
    const std::array<std::string_view, 1> keys = {"a"};
    std::array<PinnedValue, 1> values;
    std::array<absl::Status, 1> statuses;
    db_->MultiGet({}, keys, values, statuses);
    it->Next();
    const absl::Status moved = it->status();
    it->SeekToFirst();
    return {db_->Put({}, "a", "2"),
            db_->Delete({}, "a"),
            db_->Write({}, WriteBatch()),
            db_->Get({}, "a", &value),
            db_->Get({}, "a", &pinned),
            db_->Get("a").status(),
            statuses[0],
            db_->NewIterator()->status(),
            moved,
            it->status(),
            it->Refresh(),
            db_->Flush(),
            db_->SyncWal(),
            db_->CompactRange({}, {}, {}),
            db_->WaitForIdle(),
            db_->Resume(),
            db_->GetProperty("lissom.stats").status(),
            db_->GetIntProperty("lissom.memtables").status(),
            db_->VerifyChecksums(),
            db_->CreateCheckpoint({}, root_ + "/copy").status(),
            db_->ApproximateSizes({}).status(),
            db_->Close(),
            ForEach(*db_, {}, [](auto, auto) { return true; })};
  };
  EXPECT_EQ(InChild([&] {
              int number = 0;
              for (const absl::Status& status : refusals()) {
                ++number;
                if (!Refused(status)) return number;
              }
              return db_->GetSnapshot() == nullptr ? 0 : 99;
            }),
            0);
  EXPECT_TRUE(it->Valid());
  EXPECT_OK(db_->Put({}, "a", "3"));
  ASSERT_OK(db_->Close());
  EXPECT_EQ(Open(root_ + "/db")->Get("a").value_or("none"), "3");
}

// The last iterator to go removes the tables that only it has needed.
TEST_F(ForkTest, AnIteratorRemovesNoFilesInAChild) {
  const auto tables = [&] {
    int count = 0;
    for (const auto& entry :
         std::filesystem::directory_iterator(root_ + "/db")) {
      count += entry.path().extension() == ".sst" ? 1 : 0;
    }
    return count;
  };
  std::unique_ptr<Iterator> it = db_->NewIterator();
  ASSERT_OK(db_->Put({}, "a", "2"));
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  ASSERT_OK(db_->WaitForIdle());
  const int before = tables();
  EXPECT_EQ(InChild([&] {
              it.reset();
              return 0;
            }),
            0);
  EXPECT_EQ(tables(), before);
  it.reset();
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_LT(tables(), before);
}

#ifdef LISSOM_CHECKS
// The child may come while its parent's threads hold locks.
TEST_F(ForkTest, AChildMayDestroyWhatItHasInherited) {
  std::unique_ptr<Iterator> it = db_->NewIterator();
  it->SeekToFirst();
  std::unique_ptr<Iterator> failed = db_->NewIterator({.snapshot = nullptr});
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  PinnedValue pinned;
  ASSERT_OK(db_->Get({}, "a", &pinned));
  std::vector<std::unique_ptr<DB>> closed;
  closed.push_back(Open(root_ + "/closed"));
  ASSERT_OK(closed.back()->Close());

  int result = -2;
  SyncPoints::Set("WritePath:Joined", [&] {  // Holding the queue's lock.
    if (result != -2) return;
    result = InChild([&] {
      pinned.Reset();
      snapshot.reset();
      db_.reset();
      failed.reset();
      it.reset();
      closed.clear();
      return 0;
    });
  });
  EXPECT_OK(db_->Put({.sync = true}, "c", "1"));  // It uses the queue.
  SyncPoints::ClearAll();
  EXPECT_EQ(result, 0);
  it->Next();
  EXPECT_EQ(it->key(), "b");
  EXPECT_EQ(db_->Get("c").value_or("none"), "1");
}
#endif

// As a daemon does, and a server that starts other programs from its workers.
TEST_F(ForkTest, AChildMayForkToo) {
  EXPECT_EQ(InChild([] { return InChild([] { return 7; }); }), 7);
  EXPECT_OK(db_->Put({}, "a", "4"));
}

// As the workers of a server do that opens the database before it forks them.
TEST_F(ForkTest, ChildrenMayReadWhatIsOnlyRead) {
  auto read_only = DB::OpenReadOnly(options_, root_ + "/db");
  ASSERT_OK(read_only);
  DB& db = **read_only;
  EXPECT_EQ(db.Get("a").value_or("none"), "1");
  EXPECT_EQ(InChild([&] {
              if (db.Get("a").value_or("none") != "1") return 1;
              const auto snapshot = db.GetSnapshot();
              const auto it = db.NewIterator({.snapshot = snapshot.get()});
              it->SeekToFirst();
              it->Next();
              return it->Valid() && it->key() == "b" ? 0 : 2;
            }),
            0);
}

// What it holds may be shared with the parent's other databases, whose threads
// may have had it locked.
TEST_F(ForkTest, AChildKeepsWhatIsOnlyRead) {
  Options options;
  options.clock = std::make_shared<ManualClock>();
  const std::weak_ptr<Clock> held = options.clock;
  std::unique_ptr<DB> db = *DB::OpenReadOnly(options, root_ + "/db");
  options.clock.reset();
  EXPECT_EQ(InChild([&] {
              db.reset();
              return held.expired() ? 1 : 0;
            }),
            0);
  db.reset();
  EXPECT_TRUE(held.expired());
}

// A daemon may set up its options before it forks.
TEST_F(ForkTest, AChildMayUseAPoolThatTheParentHasNotUsed) {
  Options options = options_;
  options.executor = Executor::NewThreadPool();
  EXPECT_EQ(InChild([&] {
              auto own = DB::Open(options, root_ + "/own");
              if (!own.ok() || !(*own)->Put({}, "k", "v").ok()) return 1;
              return (*own)->Flush().ok() && (*own)->Close().ok() ? 0 : 2;
            }),
            0);
}

TEST_F(ForkTest, AChildMayOpenItsOwn) {
  EXPECT_EQ(InChild([&] {
              if (DB::Open(options_, root_ + "/db").ok()) return 1;
              auto own = DB::Open(options_, root_ + "/own");
              if (!own.ok() || !(*own)->Put({}, "k", "v").ok()) return 2;
              if (!(*own)->Flush().ok()) return 3;
              return (*own)->Close().ok() ? 0 : 4;
            }),
            0);
  EXPECT_EQ(Open(root_ + "/own")->Get("k").value_or("none"), "v");
}

}  // namespace
}  // namespace lissom::fork_test
