// What releases wrote through RocksDB's C functions opens whole through them.
// The samples are in tests/testdata/released, whose README describes them. The
// Python test of this name checks their times of expiry.
#include <algorithm>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_helpers.h"
#include "tests/src/sha256.h"
#include "tests/support/temporary_directory.h"
#include "util/coding.h"

namespace lissom::released_bindings_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Keep;
using c_helpers::Owned;
using c_helpers::ValueOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Entries = std::vector<std::pair<std::string, std::string>>;
using Handle = rocksdb_column_family_handle_t;

constexpr int kSixtyYears = 60 * 365 * 24 * 3600;

// The name of a family says which order or merge operator it has.
struct Layout {
  std::vector<const char*> families;
  std::vector<int> ttls = {};  // In seconds. Empty: it is opened without any.
};

Layout WithCallbacks() {
  return {.families = {"default", "by-length", "reverse", "add", "append"}};
}

Layout WithTtl() {
  return {.families = {"default", "long", "short"},
          .ttls = {0, kSixtyYears, 5}};
}

int Backwards(void*, const char* a, size_t a_size, const char* b,
              size_t b_size) {
  return std::string_view(b, b_size).compare({a, a_size});
}

int ShorterFirst(void*, const char* a, size_t a_size, const char* b,
                 size_t b_size) {
  if (a_size != b_size) return a_size < b_size ? -1 : 1;
  return std::string_view(a, a_size).compare({b, b_size});
}

char* JoinWithSemicolons(void*, const char*, size_t, const char* existing,
                         size_t existing_size, const char* const* operands,
                         const size_t* sizes, int count, unsigned char* success,
                         size_t* size) {
  std::vector<std::string> parts;
  if (existing != nullptr) parts.emplace_back(existing, existing_size);
  for (int i = 0; i < count; ++i) parts.emplace_back(operands[i], sizes[i]);
  const std::string value = absl::StrJoin(parts, ";");
  *success = 1;
  *size = value.size();
  return strdup(value.c_str());
}

std::string ExpectedLine(const std::string& folder, const std::string& sample) {
  std::ifstream file(folder + "expected.jsonl");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(R"({"name": ")" + sample + '"')) return line;
  }
  return "";
}

// Returns the text that expected.jsonl has for a family with these entries.
std::string Digest(const std::string& family, const Entries& entries) {
  std::string bytes;
  for (const auto& [key, value] : entries) {
    absl::StrAppend(&bytes, key.size(), " ", value.size(), " ", key, value);
  }
  return absl::StrCat("\"", family, "\": [", entries.size(), ", \"",
                      absl::BytesToHexString(Sha256(bytes)), "\"]");
}

// No other key was ever written, and some of these were deleted.
std::vector<std::string> AllKeys() {
  std::vector<std::string> keys = {"", std::string("\0\xff", 2), "n\xc3\xa4me"};
  for (int n = 0; n < 2000; ++n) keys.push_back(absl::StrCat("key", n));
  return keys;
}

// Returns the entries in the order of the column family.
Entries Sorted(const std::string& family,
               const std::map<std::string, std::string>& values) {
  Entries entries(values.begin(), values.end());
  if (family == "reverse") std::ranges::reverse(entries);
  if (family == "by-length") {
    std::ranges::sort(entries, [](const auto& a, const auto& b) {
      return ShorterFirst(nullptr, a.first.data(), a.first.size(),
                          b.first.data(), b.first.size()) < 0;
    });
  }
  return entries;
}

class ReleasedCDatabase : public testing::TestWithParam<std::string> {
 protected:
  ~ReleasedCDatabase() override {
    Close();
    rocksdb_writeoptions_destroy(write_);
    rocksdb_readoptions_destroy(read_);
    rocksdb_comparator_destroy(shorter_first_);
    rocksdb_comparator_destroy(backwards_);
  }

  static std::string Samples() {
    return LISSOM_RELEASED_DATA "/" + GetParam() + "/bindings/";
  }
  static void Copy(const std::string& sample, const std::string& to) {
    std::filesystem::copy(Samples() + sample, to,
                          std::filesystem::copy_options::recursive);
  }

  // Returns an error, or "".
  std::string Restore(const std::string& sample) {
    const std::string backups = scratch_.path() + "/backups";
    Copy(sample, backups);
    const auto options = Owned(NewOptions("default"), &rocksdb_options_destroy);
    rocksdb_backup_engine_t* engine = nullptr;
    std::string error = ErrorOf([&](char** e) {
      engine = rocksdb_backup_engine_open(options.get(), backups.c_str(), e);
    });
    if (engine == nullptr) return error;
    const auto open = Owned(engine, &rocksdb_backup_engine_close);
    const auto how = Owned(rocksdb_restore_options_create(),
                           &rocksdb_restore_options_destroy);
    return ErrorOf(rocksdb_backup_engine_restore_db_from_latest_backup, engine,
                   path_.c_str(), path_.c_str(), how.get());
  }

  void ExpectSettings(const std::string& expected, const Layout& layout) {
    const auto env = Owned(rocksdb_create_default_env(), &rocksdb_env_destroy);
    const auto cache =
        Owned(rocksdb_cache_create_lru(8 << 20), &rocksdb_cache_destroy);
    rocksdb_options_t* database = nullptr;
    size_t count = 0;
    char** names = nullptr;
    rocksdb_options_t** each = nullptr;
    ASSERT_EQ(ErrorOf(rocksdb_load_latest_options, path_.c_str(), env.get(),
                      false, cache.get(), &database, &count, &names, &each),
              "");
    EXPECT_EQ(count, layout.families.size());
    for (size_t i = 0; i < count; ++i) {
      EXPECT_THAT(
          expected,
          HasSubstr(absl::StrCat(
              "\"", names[i], "\": [",
              rocksdb_options_get_level0_stop_writes_trigger(each[i]), ", ",
              rocksdb_options_get_max_write_buffer_number(each[i]), ", ",
              rocksdb_options_get_num_levels(each[i]), ", ",
              rocksdb_options_get_write_buffer_size(each[i]), "]")));
      if (std::string_view(names[i]) == "default") {
        ExpectPrefixesOfSixBytes(each[i]);
      }
    }
    rocksdb_load_latest_options_destroy(database, names, each, count);
  }

  void ExpectWhole(const std::string& sample, const Layout& layout) {
    const std::string expected = ExpectedLine(Samples(), sample);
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

  const TemporaryDirectory scratch_{"released_bindings_test"};
  const std::string path_ = scratch_.path() + "/db";

 private:
  static std::string EncodedNumber(uint64_t number) {
    std::string bytes;
    AppendFixed64(&bytes, number);
    return bytes;
  }

  rocksdb_options_t* NewOptions(std::string_view family) {
    rocksdb_options_t* const options = rocksdb_options_create();
    if (family == "reverse") {
      rocksdb_options_set_comparator(options, backwards_);
    } else if (family == "by-length") {
      rocksdb_options_set_comparator(options, shorter_first_);
    } else if (family == "add") {
      rocksdb_options_set_uint64add_merge_operator(options);
    } else if (family == "append") {
      rocksdb_options_set_merge_operator(
          options,
          rocksdb_mergeoperator_create(
              nullptr, Keep, JoinWithSemicolons, c_helpers::NoPartialMerge,
              nullptr, [](void*) { return "released.append"; }));
    }
    return options;
  }

  // Returns an error, or "". It is an error if the layout lacks a family.
  std::string Open(Layout layout) {
    Close();
    std::vector<rocksdb_options_t*> options;
    options.reserve(layout.families.size());
    for (const char* name : layout.families)
      options.push_back(NewOptions(name));
    std::vector<Handle*> handles(options.size());
    const int count = static_cast<int>(options.size());
    std::string error = ErrorOf([&](char** e) {
      db_ = layout.ttls.empty()
                ? rocksdb_open_column_families(
                      options[0], path_.c_str(), count, layout.families.data(),
                      options.data(), handles.data(), e)
                : rocksdb_open_column_families_with_ttl(
                      options[0], path_.c_str(), count, layout.families.data(),
                      options.data(), handles.data(), layout.ttls.data(), e);
    });
    for (size_t i = 0; i < options.size(); ++i) {
      rocksdb_options_destroy(options[i]);
      if (db_ != nullptr) families_[layout.families[i]] = handles[i];
    }
    return error;
  }

  void Close() {
    for (const auto& [name, family] : families_) {
      rocksdb_column_family_handle_destroy(family);
    }
    families_.clear();
    rocksdb_close(std::exchange(db_, nullptr));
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

  Entries Scan(Handle* family) {
    const auto it = Owned(rocksdb_create_iterator_cf(db_, read_, family),
                          &rocksdb_iter_destroy);
    const auto read = [&it](auto part) {
      size_t size = 0;
      const char* const bytes = part(it.get(), &size);
      return std::string(bytes, size);
    };
    Entries entries;
    for (rocksdb_iter_seek_to_first(it.get()); rocksdb_iter_valid(it.get());
         rocksdb_iter_next(it.get())) {
      entries.emplace_back(read(rocksdb_iter_key), read(rocksdb_iter_value));
    }
    EXPECT_EQ(ErrorOf(rocksdb_iter_get_error, it.get()), "");
    return entries;
  }

  std::string Get(Handle* family, const std::string& key) {
    return ValueOf(rocksdb_get_cf, db_, read_, family, key.data(), key.size());
  }

  // Returns the new value, or an error.
  std::string Merge(Handle* family, const std::string& key,
                    const std::string& operand) {
    const std::string error =
        ErrorOf(rocksdb_merge_cf, db_, write_, family, key.data(), key.size(),
                operand.data(), operand.size());
    return error + Get(family, key);
  }

  void ExpectGetsAgree(Handle* family, const Entries& entries) {
    const std::map<std::string, std::string> values(entries.begin(),
                                                    entries.end());
    for (const std::string& key : AllKeys()) {
      const auto found = values.find(key);
      ASSERT_EQ(Get(family, key),
                found == values.end() ? "absent" : found->second)
          << key;
    }
  }

  rocksdb_comparator_t* const backwards_ = rocksdb_comparator_create(
      nullptr, Keep, Backwards,
      [](void*) { return "rocksdb.ReverseBytewiseComparator"; });
  rocksdb_comparator_t* const shorter_first_ = rocksdb_comparator_create(
      nullptr, Keep, ShorterFirst, [](void*) { return "released.by-length"; });
  rocksdb_readoptions_t* const read_ = rocksdb_readoptions_create();
  rocksdb_writeoptions_t* const write_ = rocksdb_writeoptions_create();
  rocksdb_t* db_ = nullptr;
  std::map<std::string, Handle*> families_;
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

TEST_P(ReleasedCDatabase, WithATtlIsRestoredWhole) {
  ASSERT_EQ(Restore("c-ttl-backups"), "");
  ExpectWhole("c-ttl-backups", WithTtl());
}

INSTANTIATE_TEST_SUITE_P(, ReleasedCDatabase,
                         testing::Values("format-0.4", "format-0.5",
                                         "format-0.6"));

}  // namespace
}  // namespace lissom::released_bindings_test
