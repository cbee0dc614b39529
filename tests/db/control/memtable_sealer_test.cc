#include "db/control/memtable_sealer.h"

#include <optional>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/db_parts.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::memtable_sealer_test {
namespace {

TEST(MemtableSealer, FamiliesWithUnloggedChangesAreSealedTogether) {
  DbParts db;
  const Family& logged = db.CreateFamily("logged");
  const Family& unlogged = db.CreateFamily("unlogged");
  ASSERT_OK(db.Put("a", "1", &logged));
  EXPECT_FALSE(db.sealer.HasUnlogged());
  db.write_options.disable_wal = true;
  ASSERT_OK(db.Put("a", "1"));
  ASSERT_OK(db.Put("a", "1", &unlogged));
  ASSERT_OK(db.Seal(&unlogged));
  EXPECT_EQ(db.SealedMemtables(), 1u);
  EXPECT_EQ(db.SealedMemtables(&logged), 0u);
  EXPECT_TRUE(db.sealer.HasUnlogged());
  db.RunTasks();
  EXPECT_FALSE(db.sealer.HasUnlogged());
}

TEST(MemtableSealer, AFamilyThatKeepsTooManyLogsIsSealedWithTheUnloggedOnes) {
  DbParts db;
  const Family& old = db.CreateFamily("old");
  const Family& young = db.CreateFamily("young");
  const auto put_unlogged = [&db](const Family& family) {
    db.write_options.disable_wal = true;
    ASSERT_OK(db.Put("a", "1", &family));
    db.write_options.disable_wal = false;
  };
  const auto flush_default = [&db] {
    ASSERT_OK(db.Put("a", "1"));
    ASSERT_OK(db.Seal(&db.families.default_family()));
    db.RunTasks();
  };
  put_unlogged(old);
  for (size_t logs = 1; logs < FlushQueue::kMaxLogs; ++logs) flush_default();
  put_unlogged(young);
  EXPECT_EQ(db.TablesInLevel0(&old), 0u);
  flush_default();
  EXPECT_EQ(db.TablesInLevel0(&old), 1u);
  EXPECT_EQ(db.TablesInLevel0(&young), 1u);
  EXPECT_EQ(db.versions.min_log_number(), db.writes->log_number());
}

TEST(MemtableSealer, RefusesWritesIfThereIsNoNextLog) {
  DbParts db;
  ASSERT_OK(db.Put("a", "1"));
  db.files->Arm({.op = FileOp::kCreate, .kind = IoContext::Kind::kWal});
  EXPECT_EQ(db.Seal().code(), absl::StatusCode::kInternal);
  EXPECT_TRUE(absl::IsFailedPrecondition(db.Put("b", "1")));
  EXPECT_EQ(db.Get("a"), "1");
}

#ifdef LISSOM_CHECKS
// A job begins its edit when the leader has found the manifest free already.
TEST(MemtableSealer, ALimitEndsTheWaitForAnEditThatBeginsLate) {
  DbParts db;
  ASSERT_OK(db.Put("a", "0"));          // So the log is not reused.
  db.write_options.disable_wal = true;  // So a record ends the log.
  ASSERT_OK(db.Put("a", "1"));
  const auto seal = [&db](const WaitLimit& wait_limit) {
    std::optional<DbState::Editing> edit;
    SyncPoints::Set("MemtableSealer:BeforeOwnLog",
                    [&] { edit.emplace(db.state, StallCause::kMemtables); });
    absl::Status status = db.writes->RunExclusive([&] {
      return db.sealer.SealMemtables(db.sealer.ChangedKeyspaces(),
                                     /*more=*/false, wait_limit);
    });
    SyncPoints::ClearAll();
    return status;
  };
  EXPECT_TRUE(absl::IsUnavailable(seal({.no_slowdown = true})));
  EXPECT_TRUE(absl::IsDeadlineExceeded(
      seal({.deadline = db.clock->Monotonic() + absl::Seconds(1)})));
  EXPECT_EQ(db.SealedMemtables(), 0u);
  db.write_options.disable_wal = false;
  ASSERT_OK(db.Put("b", "2"));
  ASSERT_OK(db.writes->RunExclusive([&] { return db.writes->SyncLogs(); }));

  // The log went on after its end, and can still be replayed.
  Options options;
  options.file_system = db.files;
  const auto reader = DB::OpenReadOnly(options, db.opened.path);
  ASSERT_OK(reader);
  EXPECT_EQ((*reader)->Get("b").value_or("?"), "2");
  EXPECT_OK(db.Seal());
}
#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::memtable_sealer_test
