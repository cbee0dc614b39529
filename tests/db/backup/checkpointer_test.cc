#include "db/backup/checkpointer.h"

#include <string>

#include "db/backup/checkpoint.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/db_parts.h"
#include "tests/support/expect_ok.h"

namespace lissom::checkpointer_test {
namespace {

TEST(Checkpointer, HasTheChangesBeforeTheCallAndNoLaterOnes) {
  DbParts db;
  Checkpointer checkpointer(db.deps);
  ASSERT_OK(db.Put("a", "before"));
  const SequenceNumber last = db.writes->last_sequence();
  // While the call waits for its flush, another memtable is filled and sealed.
  db.executor->Schedule(Executor::Priority::kHigh, [&] {
    EXPECT_OK(db.Put("a", "after"));
    EXPECT_OK(db.Seal());
  });
  db.hooks.pin_tables = [&] { checkpointer.PinTables(); };
  ASSERT_OK(checkpointer.Freeze({}, [&](const FrozenDb& frozen) {
    EXPECT_EQ(frozen.state.flushed_sequence, last);
    return WriteCheckpoint(frozen, db.files, "/copy");
  }));
  EXPECT_EQ(db.Get("a"), "after");

  Options options;
  options.file_system = db.files;
  const auto copy = DB::OpenReadOnly(options, "/copy");
  ASSERT_OK(copy);
  std::string value;
  EXPECT_OK((*copy)->Get({}, "a", &value));
  EXPECT_EQ(value, "before");
}

}  // namespace
}  // namespace lissom::checkpointer_test
