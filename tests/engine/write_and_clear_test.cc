// DB::WriteAndClear, which frees a large batch while it is inserted.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "tests/db/backup/db_on_disk.h"

namespace lissom::write_and_clear_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

enum class Also : uint8_t { kNothing, kFamily, kRangeDelete };
class WriteAndClearTest : public testing::TestWithParam<Also> {};

TEST_P(WriteAndClearTest, WritesAllAndReleasesWhatNothingReadsAgain) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  const Options options = OptionsOn(disk);
  const auto db = Create(options);
  const ColumnFamily other = Must(db->CreateColumnFamily(options, "other"));
  WriteBatch batch;
  Content content;
  if (GetParam() == Also::kRangeDelete) batch.DeleteRange("0", "9");
  for (int i = 0; i < 4000; ++i) {
    const std::string value = std::string(5000, 'v') + Key(i);
    if (GetParam() == Also::kFamily && i % 900 == 0) {
      batch.Put(other, Key(i), content[{"other", Key(i)}] = value);
    } else {
      batch.Put(Key(i), content[{"default", Key(i)}] = value);
    }
  }
  const std::string_view memory = batch.data();  // Clear keeps it.
  Must(db->WriteAndClear({}, batch));
  EXPECT_EQ(batch.Count(), 0u);
  EXPECT_EQ(memory.substr(10 << 20, 1 << 20).find('v') == memory.npos,
            GetParam() != Also::kRangeDelete);
  EXPECT_TRUE(ContentOf(*db) == content);
  EXPECT_TRUE(
      ContentAt(OptionsOn(disk->CrashImageNow(CrashPolicy::Everything())),
                "/db") == content);

  batch.Put("key", "value");
  EXPECT_FALSE(
      db->WriteAndClear({.sync = true, .disable_wal = true}, batch).ok());
  EXPECT_EQ(batch.Count(), 0u);
}

INSTANTIATE_TEST_SUITE_P(, WriteAndClearTest,
                         testing::Values(Also::kNothing, Also::kFamily,
                                         Also::kRangeDelete));

}  // namespace
}  // namespace lissom::write_and_clear_test
