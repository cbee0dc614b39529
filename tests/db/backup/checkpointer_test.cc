#include "db/backup/checkpointer.h"

#include <string>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/db_parts.h"

namespace lissom::checkpointer_test {
namespace {

TEST(Checkpointer, HasTheChangesBeforeTheCallAndNoLaterOnes) {
  DbParts db;
  Checkpointer checkpointer(db.deps);
  ASSERT_TRUE(db.Put("a", "before").ok());
  const SequenceNumber last = db.writes->last_sequence();
  // While the call waits for its flush, another memtable is filled and sealed.
  db.executor->Schedule(Executor::Priority::kHigh, [&] {
    EXPECT_TRUE(db.Put("a", "after").ok());
    EXPECT_TRUE(db.Seal().ok());
  });
  db.hooks.pin_tables = [&] { checkpointer.PinTables(); };
  const absl::StatusOr<uint64_t> sequence = checkpointer.Create("/copy", {});
  ASSERT_TRUE(sequence.ok()) << sequence.status();
  EXPECT_EQ(*sequence, last);
  EXPECT_EQ(db.Get("a"), "after");

  Options options;
  options.file_system = db.files;
  const auto copy = DB::OpenReadOnly(options, "/copy");
  ASSERT_TRUE(copy.ok()) << copy.status();
  std::string value;
  EXPECT_TRUE((*copy)->Get({}, "a", &value).ok());
  EXPECT_EQ(value, "before");
}

}  // namespace
}  // namespace lissom::checkpointer_test
