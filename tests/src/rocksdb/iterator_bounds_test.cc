// An iterator follows changes of its bounds from the next seek on, and keeps
// showing the state of the database in which it was created.
#include <memory>
#include <string>

#include "tests/src/rocksdb/c_fixture.h"
#include "tests/src/rocksdb/timestamp_fixture.h"

namespace lissom::iterator_bounds_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;

class CIteratorBounds : public c_helpers::CFixture {
 protected:
  CIteratorBounds() {
    rocksdb_readoptions_set_iterate_lower_bound(read_, &lower_, 1);
    rocksdb_readoptions_set_iterate_upper_bound(read_, &upper_, 1);
  }

  static std::string All(const auto& it) {
    rocksdb_iter_seek_to_first(it.get());
    return Rest(it.get());
  }
  static std::string From(const auto& it, const std::string& key) {
    rocksdb_iter_seek(it.get(), key.data(), key.size());
    return Rest(it.get());
  }

  char lower_ = 'b';
  char upper_ = 'c';
};

TEST_F(CIteratorBounds, ReachTablesOutsideTheFirstBoundsAfterWrites) {
  ASSERT_EQ(Open(), "");
  for (const char* const key : {"a", "b", "d"}) {
    ASSERT_EQ(Put(key, "") + Flush(), "");
  }
  const auto it = NewIterator();
  EXPECT_EQ(All(it), "b");
  ASSERT_EQ(Put("c", "") + Delete("d"), "");
  Compact();
  lower_ = 'a';
  upper_ = 'e';
  EXPECT_EQ(All(it), "abd");
  EXPECT_EQ(Property("num-snapshots"), 0u);
  upper_ = 'd';
  rocksdb_iter_seek_to_last(it.get());
  EXPECT_EQ(Rest(it.get()), "b");
  upper_ = 'e';
  ASSERT_EQ(ErrorOf(rocksdb_iter_refresh, it.get()), "");
  EXPECT_EQ(All(it), "abc");
}

TEST_F(CIteratorBounds, KeepRangeDeletesOutsideTheFirstBounds) {
  ASSERT_EQ(OpenWith({"b", "d", "f"}) + Flush(), "");
  ASSERT_EQ(DeleteRange("d", "e") + Flush(), "");
  const auto it = NewIterator();
  EXPECT_EQ(All(it), "b");
  upper_ = 'z';
  EXPECT_EQ(All(it), "bf");
}

TEST_F(CIteratorBounds, KeepASnapshotThatWasReleased) {
  ASSERT_EQ(OpenWith({"b", "d"}), "");
  const rocksdb_snapshot_t* const snapshot = rocksdb_create_snapshot(db_);
  ASSERT_EQ(Delete("d"), "");
  rocksdb_readoptions_set_snapshot(read_, snapshot);
  const auto it = NewIterator();
  rocksdb_release_snapshot(db_, snapshot);
  Compact();
  upper_ = 'e';
  EXPECT_EQ(All(it), "bd");
}

TEST_F(CIteratorBounds, KeepKeysThatAFilterHasRemovedSince) {
  const auto filter =
      Owned(rocksdb_compactionfilter_create(
                nullptr, c_helpers::Keep,
                [](void*, int, const char*, size_t, const char*, size_t, char**,
                   size_t*, unsigned char*) -> unsigned char { return 1; },
                c_helpers::Name),
            rocksdb_compactionfilter_destroy);
  rocksdb_options_set_compaction_filter(options_, filter.get());
  ASSERT_EQ(OpenWith({"b", "d"}), "");
  const auto it = NewIterator();
  Compact();
  ASSERT_EQ(Get("d"), "absent");
  upper_ = 'e';
  EXPECT_EQ(All(it), "bd");
}

TEST_F(CIteratorBounds, TheTargetMayBeTheCurrentKey) {
  ASSERT_EQ(OpenWith({"b", "d"}) + Flush(), "");
  const auto it = NewIterator();
  rocksdb_iter_seek_to_first(it.get());
  upper_ = 'e';
  size_t size = 0;
  const char* const own_key = rocksdb_iter_key(it.get(), &size);
  rocksdb_iter_seek(it.get(), own_key, size);
  EXPECT_EQ(Rest(it.get()), "bd");
}

TEST_F(CIteratorBounds, AStepWithoutASeekFails) {
  ASSERT_EQ(OpenWith({"b", "d"}), "");
  const auto it = NewIterator();
  rocksdb_iter_seek_to_first(it.get());
  upper_ = 'e';
  EXPECT_THAT(Rest(it.get()), testing::HasSubstr("new bounds"));
}

TEST_F(CIteratorBounds, WorkWithPrefixesStatisticsAndTailing) {
  ASSERT_EQ(c_helpers::Set(options_, "prefix_extractor=fixed:1"), "");
  rocksdb_options_enable_statistics(options_);
  rocksdb_readoptions_set_prefix_same_as_start(read_, 1);
  ASSERT_EQ(OpenWith({"b1", "d1", "e1"}), "");
  const auto fixed = NewIterator();
  rocksdb_readoptions_set_tailing(read_, 1);
  const auto tailing = NewIterator();
  EXPECT_EQ(From(fixed, "d") + From(tailing, "d"), "");
  ASSERT_EQ(Put("d2", ""), "");
  upper_ = 'f';
  EXPECT_EQ(From(fixed, "d"), "d1");
  EXPECT_EQ(From(tailing, "d"), "d1d2");
}

TEST_F(CIteratorBounds, ABatchFollowsTheBoundsOfItsOwnOptions) {
  ASSERT_EQ(OpenWith({"b", "d", "f"}), "");
  const auto batch =
      Owned(rocksdb_writebatch_wi_create(0, 1), rocksdb_writebatch_wi_destroy);
  for (const char* const key : {"c", "e"}) {
    rocksdb_writebatch_wi_put(batch.get(), key, 1, "", 0);
  }
  const auto own =
      Owned(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
  char own_upper = 'c';
  rocksdb_readoptions_set_iterate_upper_bound(own.get(), &own_upper, 1);
  const auto it =
      Owned(rocksdb_writebatch_wi_create_iterator_with_base_readopts(
                batch.get(), NewIterator().release(), own.get()),
            rocksdb_iter_destroy);
  EXPECT_EQ(All(it), "b");
  ASSERT_EQ(Put("bb", ""), "");
  own_upper = 'd';
  EXPECT_EQ(All(it), "bc");
  upper_ = 'g';
  EXPECT_EQ(All(it), "bcdf");
}

TEST_F(CIteratorBounds, WorkWithTimestamps) {
  c_helpers::MemoryStore store(c_helpers::NewFiles());
  ASSERT_EQ(store.Open(), "");
  for (const char* const key : {"b", "d", "e"}) {
    ASSERT_EQ(store.Write(key, 1, ""), "");
  }
  const std::string time = c_helpers::Stamp(5);
  rocksdb_readoptions_set_timestamp(read_, time.data(), time.size());
  const auto it = store.NewIterator(read_);
  EXPECT_EQ(All(it), "b");
  ASSERT_EQ(store.Write("c", 2, ""), "");
  upper_ = 'e';
  EXPECT_EQ(All(it), "bd");
}

TEST_F(CIteratorBounds, ATransactionFollowsThem) {
  rocksdb_optimistictransactiondb_t* opened = nullptr;
  ASSERT_EQ(ErrorOf([&](char** error) {
              opened = rocksdb_optimistictransactiondb_open(
                  options_, path_.c_str(), error);
            }),
            "");
  const auto db = Owned(opened, rocksdb_optimistictransactiondb_close);
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  const auto begin_with = [&](const char* key) {
    auto made = Owned(
        rocksdb_optimistictransaction_begin(opened, write_, how.get(), nullptr),
        rocksdb_transaction_destroy);
    EXPECT_EQ(ErrorOf(rocksdb_transaction_put, made.get(), key, 1, "", 0), "");
    return made;
  };
  ASSERT_EQ(ErrorOf(rocksdb_transaction_commit, begin_with("d").get()), "");
  const auto reader = begin_with("e");
  const auto it =
      Owned(rocksdb_transaction_create_iterator(reader.get(), read_),
            rocksdb_iter_destroy);
  EXPECT_EQ(All(it), "");
  ASSERT_EQ(ErrorOf(rocksdb_transaction_commit, begin_with("f").get()), "");
  upper_ = 'z';
  EXPECT_EQ(All(it), "de");
}

}  // namespace
}  // namespace lissom::iterator_bounds_test
