#include "src/distributed/cluster/threads/timed_store.h"

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::cluster::timed_store_test {
namespace {

TEST(TimedStore, TheSlowReadsOfATurnAddUp) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<MemoryFileSystem>());
  Options options;
  options.create_if_missing = true;
  options.file_system = files;
  ManualClock clock;
  Stopwatch stopwatch(clock);
  absl::Duration shown;
  std::unique_ptr<DB> db = DB::Open(options, "/db").value();
  ASSERT_OK(db->Put({}, RecordKey("k", Database::kStrong), ""));
  ASSERT_OK(db->Flush({}));
  db.reset();
  db = DB::Open(options, "/db").value();
  files->Arm(
      {.op = FileOp::kRead, .sticky = true, .on_hit = [&](const std::string&) {
         clock.Advance(absl::Milliseconds(150));
         shown = stopwatch.Elapsed();
       }});
  TimedStore store(*db, /*sync=*/false, /*large_keys=*/nullptr, stopwatch);
  const auto read = [&] {
    EXPECT_EQ(store.Get("k").status().code(), absl::StatusCode::kInternal);
    return shown;
  };
  store.BeginTurn();
  const absl::Duration first = read();
  EXPECT_GT(first, absl::Milliseconds(100));
  EXPECT_EQ(read(), 2 * first);
  store.BeginTurn();
  EXPECT_EQ(read(), first);
  files->DisarmAll();
}

}  // namespace
}  // namespace lissom::cluster::timed_store_test
