// What seeks with prefix_same_as_start cost, and which moment they show.
// compare_test checks their results.
#include <string>

#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::prefix_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::Set;

class CPrefix : public c_helpers::CFixture {
 protected:
  CPrefix() {
    rocksdb_options_set_prefix_extractor(
        options_, rocksdb_slicetransform_create_fixed_prefix(2));
    rocksdb_readoptions_set_prefix_same_as_start(read_, 1);
  }

  static std::string From(rocksdb_iterator_t* it, const std::string& key) {
    rocksdb_iter_seek(it, key.data(), key.size());
    return Rest(it);
  }
};

TEST_F(CPrefix, ASeekWalksOverNoDeletesOfOtherPrefixes) {
  ASSERT_EQ(Open(), "");
  for (int i = 100; i < 1000; ++i) ASSERT_EQ(Put(std::to_string(i), ""), "");
  const rocksdb_snapshot_t* const snapshot = rocksdb_create_snapshot(db_);
  for (int i = 100; i < 1000; ++i) ASSERT_EQ(Delete(std::to_string(i)), "");
  rocksdb_readoptions_set_max_skippable_internal_keys(read_, 50);
  for (const unsigned char tails : {0, 1}) {
    rocksdb_readoptions_set_tailing(read_, tails);
    const auto it = NewIterator();
    for (const char* prefix : {"10", "50", "20"}) {
      EXPECT_EQ(From(it.get(), prefix), "");
      rocksdb_iter_seek_for_prev(it.get(), prefix, 2);
      EXPECT_EQ(Rest(it.get()), "");
    }
  }
  rocksdb_release_snapshot(db_, snapshot);
}

TEST_F(CPrefix, AFilterKeepsSeeksForAbsentPrefixesFromReadingData) {
  ASSERT_EQ(Set(options_,
                "prefix_extractor=fixed:4;block_based_table_factory={filter_"
                "policy=bloomfilter:10}"),
            "");
  rocksdb_options_enable_statistics(options_);
  ASSERT_EQ(Open(), "");
  for (int i = 1000; i < 1400; i += 2) {
    ASSERT_EQ(Put(std::to_string(i) + "k", std::string(5000, 'v')), "");
  }
  ASSERT_EQ(Flush(), "");
  ASSERT_EQ(Open(), "");
  const auto it = NewIterator();
  for (int i = 1001; i < 1400; i += 2)
    EXPECT_EQ(From(it.get(), std::to_string(i)), "");
  constexpr uint32_t kCacheMisses = 0;
  EXPECT_LT(rocksdb_options_statistics_get_ticker_count(options_, kCacheMisses),
            30u);
  EXPECT_EQ(From(it.get(), "1200"), "1200k");
}

TEST_F(CPrefix, AllSeeksShowTheMomentOfTheIterator) {
  ASSERT_EQ(OpenWith({"aa1", "bb1"}), "");
  const rocksdb_snapshot_t* const snapshot = rocksdb_create_snapshot(db_);
  ASSERT_EQ(Put("bb2", ""), "");
  const auto later = NewIterator();
  rocksdb_readoptions_set_snapshot(read_, snapshot);
  const auto earlier = NewIterator();
  rocksdb_release_snapshot(db_, snapshot);
  ASSERT_EQ(Delete("bb1") + Put("aa3", ""), "");
  Compact();
  EXPECT_EQ(From(earlier.get(), "aa") + "," + From(later.get(), "aa"),
            "aa1,aa1");
  EXPECT_EQ(From(earlier.get(), "bb") + "," + From(later.get(), "bb"),
            "bb1,bb1bb2");
  ASSERT_EQ(ErrorOf(rocksdb_iter_refresh, earlier.get()), "");
  EXPECT_EQ(From(earlier.get(), "bb"), "bb2");
}

TEST_F(CPrefix, ACompactionFilterTakesNoKeyFromAnEarlierIterator) {
  const auto filter =
      Owned(rocksdb_compactionfilter_create(
                nullptr, c_helpers::Keep,
                [](void*, int, const char*, size_t, const char*, size_t, char**,
                   size_t*, unsigned char*) -> unsigned char { return 1; },
                c_helpers::Name),
            rocksdb_compactionfilter_destroy);
  rocksdb_options_set_compaction_filter(options_, filter.get());
  ASSERT_EQ(OpenWith({"aa1"}), "");
  const auto it = NewIterator();
  Compact();
  ASSERT_EQ(Get("aa1"), "absent");
  EXPECT_EQ(From(it.get(), "aa"), "aa1");
}

TEST_F(CPrefix, AKeyNeedNotBeginWithItsPrefix) {
  const auto second_byte = [](void*, const char* key, size_t, size_t* size) {
    *size = 1;
    return const_cast<char*>(key + 1);
  };
  rocksdb_options_set_prefix_extractor(
      options_,
      rocksdb_slicetransform_create(nullptr, c_helpers::Keep, +second_byte,
                                    nullptr, c_helpers::Name));
  ASSERT_EQ(OpenWith({"aa", "ba", "cb"}), "");
  EXPECT_EQ(From(NewIterator().get(), "aa"), "aaba");
}

TEST_F(CPrefix, AnIteratorOutlivesItsFamily) {
  ASSERT_EQ(OpenFamilies({options_}), "");
  ASSERT_EQ(ErrorOf(rocksdb_put_cf, db_, write_, families_[1], "aa1", 3, "", 0),
            "");
  const auto it = Owned(rocksdb_create_iterator_cf(db_, read_, families_[1]),
                        rocksdb_iter_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_drop_column_family, db_, families_[1]), "");
  EXPECT_EQ(From(it.get(), "aa"), "aa1");
}

}  // namespace
}  // namespace lissom::prefix_test
