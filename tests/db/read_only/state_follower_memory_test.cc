// A follower whose memory runs out at each allocation of a CatchUp.
#include <memory>
#include <string>

#include "tests/db/backup/db_on_disk.h"
#include "tests/support/allocation_counter.h"

namespace lissom::state_follower_memory_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

TEST(FollowerMemory, AFailedCatchUpShowsNothingAndTheNextOneShowsAll) {
  if (!kCountsAllocations) GTEST_SKIP() << "a sanitizer has operator new";
  const auto disk = std::make_shared<MemoryFileSystem>();
  Options options = OptionsOn(disk);
  options.min_blob_size = 64;
  const auto writer = Create(options);
  ColumnFamily family = Must(writer->CreateColumnFamily(options, "0"));
  Must(writer->Merge({}, "list", "a"));
  const auto follower = Must(DB::OpenReadOnly(options, "/db"));
  // Each round has the same kinds of news, and leaves the same kind of state.
  for (long n = 0, failed = 1; failed != 0; ++n) {
    const Content before = ContentOf(*follower);
    const std::string value = std::to_string(n);
    Must(writer->DropColumnFamily(family));
    family = Must(writer->CreateColumnFamily({}, value + "th"));
    Must(writer->Put({}, "list", std::string(100, 'x') + value));
    Must(writer->CompactRange({}, std::nullopt, std::nullopt));
    WriteBatch batch;
    batch.Merge("list", value);
    batch.Put(family, "a", value);
    batch.Put(family, "b", value);
    batch.DeleteRange(family, "a", "b");
    Must(writer->Write({}, batch));
    absl::Status status;
    failed = WithFailingAllocation(n, [&] { status = follower->CatchUp(); });
    ASSERT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
    ASSERT_EQ(ContentOf(*follower), status.ok() ? ContentOf(*writer) : before)
        << n;
    Must(follower->CatchUp());
    ASSERT_EQ(ContentOf(*follower), ContentOf(*writer)) << n;
  }
}

}  // namespace
}  // namespace lissom::state_follower_memory_test
