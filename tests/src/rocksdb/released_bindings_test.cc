// What releases wrote through RocksDB's C functions opens whole through them.
// The samples are in tests/testdata/released, whose README describes them. The
// Python test of this name checks their times of expiry.
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_helpers.h"
#include "tests/src/rocksdb/released_fixture.h"
#include "util/coding.h"

namespace lissom::released_bindings_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using released::AllKeys;
using released::Digest;
using released::Entries;
using released::Handle;
using released::Layout;
using released::ReleasedFixture;
using released::SavedOptions;
using released::Sorted;
using released::WithTtl;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

Layout WithCallbacks() {
  return {.families = {"default", "by-length", "reverse", "add", "append"}};
}

class ReleasedCDatabase : public ReleasedFixture,
                          public testing::WithParamInterface<std::string> {
 protected:
  ReleasedCDatabase() : ReleasedFixture(GetParam()) {}

  void ExpectSettings(const std::string& expected, const Layout& layout) {
    const SavedOptions saved(path_);
    EXPECT_EQ(saved.count, layout.families.size());
    for (size_t i = 0; i < saved.count; ++i) {
      const std::string name = saved.names[i];
      rocksdb_options_t* const options = saved.families[i];
      EXPECT_THAT(
          expected,
          HasSubstr(absl::StrCat(
              "\"", name, "\": [",
              rocksdb_options_get_level0_stop_writes_trigger(options), ", ",
              rocksdb_options_get_max_write_buffer_number(options), ", ",
              rocksdb_options_get_num_levels(options), ", ",
              rocksdb_options_get_write_buffer_size(options), "]")));
      if (name == "default") ExpectPrefixesOfSixBytes(options);
    }
  }

  void ExpectWhole(const std::string& sample, const Layout& layout) {
    const std::string expected = ExpectedLine(sample);
    if (GetParam() != "format-0.4") ExpectSettings(expected, layout);
    for (const bool compact : {false, true}) {
      ASSERT_EQ(Open(layout), "");
      for (const auto& [name, family] : families_) {
        SCOPED_TRACE(absl::StrCat(name, compact ? ", compacted" : ""));
        if (compact) {
          rocksdb_compact_range_cf(db_, family, nullptr, 0, nullptr, 0);
        }
        const Entries entries = Scan(family);
        EXPECT_THAT(expected, HasSubstr(Digest(name, entries)));
        ExpectGetsAgree(family, entries);
      }
    }
    for (const auto& [name, family] : families_) {
      if (name != "short") ExpectNewWritesInOrder(name, family);
    }
  }

  void ExpectOperatorsGoOn() {
    Handle* const append = families_.at("append");
    for (const auto& [key, value] : Scan(append)) {
      EXPECT_EQ(Merge(append, key, "more"), value + ";more");
    }
    Handle* const add = families_.at("add");
    for (const auto& [key, value] : Scan(add)) {
      ASSERT_EQ(value.size(), 8);
      EXPECT_EQ(Merge(add, key, EncodedNumber(7)),
                EncodedNumber(DecodeFixed64(value.data()) + 7));
    }
  }

 private:
  static std::string EncodedNumber(uint64_t number) {
    std::string bytes;
    AppendFixed64(&bytes, number);
    return bytes;
  }

  // With the saved prefix extractor, a scan ends where the prefix changes.
  void ExpectPrefixesOfSixBytes(const rocksdb_options_t* saved) {
    rocksdb_t* opened = nullptr;
    ASSERT_EQ(ErrorOf([&](char** e) {
                opened = rocksdb_open_for_read_only(saved, path_.c_str(), 0, e);
              }),
              "");
    const auto db = Owned(opened, &rocksdb_close);
    const auto read =
        Owned(rocksdb_readoptions_create(), &rocksdb_readoptions_destroy);
    rocksdb_readoptions_set_prefix_same_as_start(read.get(), 1);
    const auto it = Owned(rocksdb_create_iterator(db.get(), read.get()),
                          &rocksdb_iter_destroy);
    std::set<std::string> prefixes;
    for (rocksdb_iter_seek(it.get(), "key190", 6); rocksdb_iter_valid(it.get());
         rocksdb_iter_next(it.get())) {
      size_t size = 0;
      const char* const key = rocksdb_iter_key(it.get(), &size);
      prefixes.emplace(key, std::min<size_t>(size, 6));
    }
    EXPECT_EQ(ErrorOf(rocksdb_iter_get_error, it.get()), "");
    EXPECT_THAT(prefixes, ElementsAre("key190"));
  }

  void ExpectNewWritesInOrder(const std::string& name, Handle* family) {
    const Entries before = Scan(family);
    std::map<std::string, std::string> values(before.begin(), before.end());
    const std::vector<std::string> keys = AllKeys();
    for (size_t i = 0; i < keys.size(); i += 7) {
      const std::string& key = keys[i];
      if (i % 3 == 0) {
        values.erase(key);
        ASSERT_EQ(ErrorOf(rocksdb_delete_cf, db_, write_, family, key.data(),
                          key.size()),
                  "");
      } else {
        const std::string& value = values[key] = absl::StrCat(10'000'000 + i);
        ASSERT_EQ(ErrorOf(rocksdb_put_cf, db_, write_, family, key.data(),
                          key.size(), value.data(), value.size()),
                  "");
      }
    }
    EXPECT_EQ(Scan(family), Sorted(name, values)) << name;
  }

  // Returns the new value, or an error.
  std::string Merge(Handle* family, const std::string& key,
                    const std::string& operand) {
    const std::string error =
        ErrorOf(rocksdb_merge_cf, db_, write_, family, key.data(), key.size(),
                operand.data(), operand.size());
    return error + Get(family, key);
  }
};

TEST_P(ReleasedCDatabase, WithCallbacksOpensWhole) {
  Copy("c-killed", path_);
  ASSERT_NO_FATAL_FAILURE(ExpectWhole("c-killed", WithCallbacks()));
  ExpectOperatorsGoOn();
}

TEST_P(ReleasedCDatabase, WithCallbacksIsRestoredWhole) {
  ASSERT_EQ(Restore("c-backups"), "");
  ASSERT_NO_FATAL_FAILURE(ExpectWhole("c-backups", WithCallbacks()));
  ExpectOperatorsGoOn();
}

TEST_P(ReleasedCDatabase, WithATtlOpensWhole) {
  Copy("c-ttl-killed", path_);
  ExpectWhole("c-ttl-killed", WithTtl());
}

TEST_P(ReleasedCDatabase, WithATtlDoesNotOpenWithoutOne) {
  Copy("c-ttl-killed", path_);
  const std::string error = Open({.families = WithTtl().families});
  if (GetParam() == "format-0.4") {
    // Nothing distinguishes it from a database with an ordinary expiry.
    EXPECT_EQ(error, "");
  } else {
    EXPECT_THAT(error, HasSubstr("an open without a TTL"));
  }
}

TEST_P(ReleasedCDatabase, WithATtlIsRestoredWhole) {
  ASSERT_EQ(Restore("c-ttl-backups"), "");
  ExpectWhole("c-ttl-backups", WithTtl());
}

INSTANTIATE_TEST_SUITE_P(, ReleasedCDatabase,
                         testing::Values("format-0.4", "format-0.5",
                                         "format-0.6"));

// Copies that a program made while file deletions were disabled.
class ReleasedCCopy : public ReleasedCDatabase {
 protected:
  void ExpectCopyWhole(const std::string& sample) {
    Copy(sample, path_);
    ExpectWhole(sample, {.families = {"default", "add"}});
  }
};

TEST_P(ReleasedCCopy, WithoutAWalOpensWhole) {
  ExpectCopyWhole("c-copy-without-wal");
}

TEST_P(ReleasedCCopy, WithWalsThatAreNewerThanItsManifestOpensWhole) {
  ExpectCopyWhole("c-copy-later-wal");
}

INSTANTIATE_TEST_SUITE_P(, ReleasedCCopy, testing::Values("format-0.8"));

}  // namespace
}  // namespace lissom::released_bindings_test
