// Which tables may be removed with their keys, and what is left of a removal
// after errors and power loss.
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "db/bindings.h"
#include "gtest/gtest.h"
#include "tests/db/ingest/ingest_world.h"

namespace lissom::table_removal_test {
namespace {

// Removes the tables whose smallest keys begin with one of the `letters`.
absl::Status Remove(IngestWorld& world, std::string_view letters) {
  std::set<uint64_t> numbers;
  const std::vector<LiveTable> tables = world.db->GetLiveTables().value();
  for (const LiveTable& table : tables) {
    if (letters.find(table.smallest_key.front()) == letters.npos) continue;
    numbers.insert(std::stoull(table.file_name));
  }
  return bindings::RemoveTables(*world.db, world.first, numbers);
}

// The table that begins with "e" has a blob file, and is in level 0. The WAL
// that had its keys is still needed for the second column family.
struct Tables {
  static constexpr char kBefore[] = "a=1 b=2 c=1 e=0123456789abcdef0123 |z=1 ";
  static constexpr char kAfter[] = "b=2 c=1 |z=1 ";

  Tables() {
    world.options.disable_auto_compactions = true;
    world.options.min_blob_size = 16;
    world.Reopen();
    world.Add("a=1 b=1");
    world.Add("c=1");
    world.Put("e", "0123456789abcdef0123");
    world.Must(world.db->Put({}, world.second, "z", "1"));
    world.Must(world.db->Flush({}, world.first));
    world.Must(world.db->Put({.sync = true}, "b", "2"));
    EXPECT_EQ(world.Shape(), "0:e-e 6:a-b 6:c-c");
    EXPECT_EQ(world.Count("/db", ".blob"), 1u);
  }

  const std::shared_ptr<MemoryFileSystem> disk =
      std::make_shared<MemoryFileSystem>();
  IngestWorld world{disk};
};

void ExpectOnlyLiveFiles(IngestWorld& world) {
  world.Must(world.db->VerifyChecksums());
  EXPECT_EQ(world.Count("/db", ".sst"), world.db->GetLiveTables()->size());
}

TEST(TableRemoval, PowerLossLeavesAllTablesOrNoneAndKeepsOtherWrites) {
  const uint64_t seed = TestSeed();
  Tables tables;
  const size_t begin = tables.disk->operation_count();
  EXPECT_OK(Remove(tables.world, "ae"));
  const size_t end = tables.disk->operation_count();
  EXPECT_EQ(tables.world.State(), Tables::kAfter);
  EXPECT_EQ(tables.world.Count("/db", ".blob"), 0u);
  tables.world.db.reset();
  CrashReplayer replayer(*tables.disk);
  for (size_t n = begin; n <= tables.disk->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
          CrashPolicy::Torn(seed + n)}) {
      IngestWorld after(replayer.Image(policy));
      const std::string state = after.State();
      EXPECT_TRUE(state == Tables::kAfter ||
                  (n < end && state == Tables::kBefore))
          << state << " at " << n << ", " << ToString(policy);
      ExpectOnlyLiveFiles(after);
    }
  }
}

TEST(TableRemoval, AnErrorAtAnyStepLeavesAllTablesOrNone) {
  for (const auto effect : {Fault::Effect::kHalf, Fault::Effect::kDone}) {
    for (uint64_t skip = 0;; ++skip) {
      SCOPED_TRACE(skip);
      Tables tables;
      IngestWorld& world = tables.world;
      const uint64_t fault =
          world.faults->Arm({.skip = skip, .effect = effect});
      const bool has_failed = !Remove(world, "ae").ok();
      if (world.faults->hits(fault) == 0) {
        EXPECT_GT(skip, 0u);
        world.faults->DisarmAll();
        break;
      }
      world.faults->DisarmAll();
      EXPECT_OK(world.db->Resume());
      const std::string state = world.State();
      EXPECT_EQ(state, has_failed ? Tables::kBefore : Tables::kAfter);
      IngestWorld after(tables.disk->CrashImageNow(CrashPolicy::Everything()));
      EXPECT_EQ(after.State(), state);
      ExpectOnlyLiveFiles(after);
      EXPECT_OK(Remove(world, "ae"));
      EXPECT_EQ(world.State(), Tables::kAfter);
    }
  }
}

TEST(TableRemoval, ATableOfLevel0StaysAboveOlderValues) {
  IngestWorld world;
  world.Add("a=1 c=1");
  world.Must(world.db->Delete({}, "c"));
  world.Must(world.db->Flush());
  ASSERT_EQ(world.Shape(), "0:c-c 6:a-c");
  EXPECT_OK(Remove(world, "c"));
  EXPECT_EQ(world.State(), "a=1 |");
  EXPECT_OK(Remove(world, "ac"));
  EXPECT_EQ(world.Shape(), "");
}

TEST(TableRemoval, AFollowerLosesTheKeysWhenItCatchesUp) {
  Tables tables;
  const auto follower = DB::OpenReadOnly(tables.world.options, "/db").value();
  EXPECT_OK(Remove(tables.world, "ae"));
  EXPECT_OK(follower->CatchUp());
  EXPECT_EQ(IngestWorld::StateOf(*follower), Tables::kAfter);
}

}  // namespace
}  // namespace lissom::table_removal_test
