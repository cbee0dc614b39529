#include "db/core/db_core.h"

#include <memory>
#include <vector>

#include "gtest/gtest.h"
#include "tests/db/backup/db_on_disk.h"

namespace lissom::db_core_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

TEST(DbCore, IteratorsChangeNoCountOfTheDatabaseOrItsView) {
  const Options options = OptionsOn(std::make_shared<MemoryFileSystem>());
  auto db = Create(options);
  const ColumnFamily other = Must(db->CreateColumnFamily(options, "other"));
  const std::weak_ptr<DbCore> core = DbAccess::CoreOf(*db);
  std::vector<std::unique_ptr<Iterator>> iterators;
  const auto add = [&](int count) {
    for (int i = 0; i < count; ++i) {
      iterators.push_back(
          db->NewIterator({}, i % 2 == 0 ? db->DefaultColumnFamily() : other));
    }
  };
  add(4);
  iterators.clear();
  const auto owners = core.use_count();
  add(100);
  EXPECT_EQ(core.use_count(), owners);
  EXPECT_TRUE(core.lock()->reader().views().owner()->HasOneOwner());
  EXPECT_EQ(db->GetMetrics().open_iterators, 100u);
  db.reset();
  EXPECT_FALSE(core.expired());
  iterators.clear();
  EXPECT_TRUE(core.expired());
}

}  // namespace
}  // namespace lissom::db_core_test
