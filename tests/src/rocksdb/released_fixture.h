// Opens copies of the samples that releases wrote through RocksDB's C API. They
// are in tests/testdata/released, whose README describes them.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_RELEASED_FIXTURE_H_
#define LISSOM_TESTS_SRC_ROCKSDB_RELEASED_FIXTURE_H_

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_helpers.h"
#include "tests/src/sha256.h"
#include "tests/support/temporary_directory.h"

namespace lissom::released {

using c_helpers::ErrorOf;
using c_helpers::Keep;
using c_helpers::Owned;
using c_helpers::ValueOf;
using Entries = std::vector<std::pair<std::string, std::string>>;
using Handle = rocksdb_column_family_handle_t;

inline constexpr int kSixtyYears = 60 * 365 * 24 * 3600;

// The name of a family says which order or merge operator it has.
struct Layout {
  std::vector<const char*> families;
  std::vector<int> ttls = {};  // In seconds. Empty: it is opened without any.
};

inline Layout WithTtl() {
  return {.families = {"default", "long", "short"},
          .ttls = {0, kSixtyYears, 5}};
}

inline int Backwards(void*, const char* a, size_t a_size, const char* b,
                     size_t b_size) {
  return std::string_view(b, b_size).compare({a, a_size});
}

inline int ShorterFirst(void*, const char* a, size_t a_size, const char* b,
                        size_t b_size) {
  if (a_size != b_size) return a_size < b_size ? -1 : 1;
  return std::string_view(a, a_size).compare({b, b_size});
}

inline char* JoinWithSemicolons(void*, const char*, size_t,
                                const char* existing, size_t existing_size,
                                const char* const* operands,
                                const size_t* sizes, int count,
                                unsigned char* success, size_t* size) {
  std::vector<std::string> parts;
  if (existing != nullptr) parts.emplace_back(existing, existing_size);
  for (int i = 0; i < count; ++i) parts.emplace_back(operands[i], sizes[i]);
  const std::string value = absl::StrJoin(parts, ";");
  *success = 1;
  *size = value.size();
  return strdup(value.c_str());
}

// Returns the text that expected.jsonl has for these entries under `name`.
inline std::string Digest(const std::string& name, const Entries& entries) {
  std::string bytes;
  for (const auto& [key, value] : entries) {
    absl::StrAppend(&bytes, key.size(), " ", value.size(), " ", key, value);
  }
  return absl::StrCat("\"", name, "\": [", entries.size(), ", \"",
                      absl::BytesToHexString(Sha256(bytes)), "\"]");
}

// The keys of the samples without timestamps. Some of them were deleted.
inline std::vector<std::string> AllKeys() {
  std::vector<std::string> keys = {"", std::string("\0\xff", 2), "n\xc3\xa4me"};
  for (int n = 0; n < 2000; ++n) keys.push_back(absl::StrCat("key", n));
  return keys;
}

// Returns the entries in the order of the column family.
inline Entries Sorted(const std::string& family,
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

// The result of rocksdb_load_latest_options.
struct SavedOptions {
  explicit SavedOptions(const std::string& path) {
    const auto env = Owned(rocksdb_create_default_env(), &rocksdb_env_destroy);
    const auto cache =
        Owned(rocksdb_cache_create_lru(8 << 20), &rocksdb_cache_destroy);
    EXPECT_EQ(ErrorOf(rocksdb_load_latest_options, path.c_str(), env.get(),
                      false, cache.get(), &database, &count, &names, &families),
              "");
  }
  ~SavedOptions() {
    rocksdb_load_latest_options_destroy(database, names, families, count);
  }
  SavedOptions(const SavedOptions&) = delete;
  SavedOptions& operator=(const SavedOptions&) = delete;

  rocksdb_options_t* database = nullptr;
  size_t count = 0;
  char** names = nullptr;
  rocksdb_options_t** families = nullptr;
};

class ReleasedFixture : public testing::Test {
 protected:
  // `format` is the folder of a release, such as "format-0.6".
  explicit ReleasedFixture(const std::string& format)
      : samples_(LISSOM_RELEASED_DATA "/" + format + "/bindings/") {}
  ~ReleasedFixture() override {
    Close();
    rocksdb_writeoptions_destroy(write_);
    rocksdb_readoptions_destroy(read_);
    rocksdb_comparator_destroy(shorter_first_);
    rocksdb_comparator_destroy(backwards_);
  }

  // Returns the first line of expected.jsonl that describes the sample and
  // contains `part`.
  std::string ExpectedLine(const std::string& sample,
                           const std::string& part = "") const {
    std::ifstream file(samples_ + "expected.jsonl");
    for (std::string line; std::getline(file, line);) {
      if (line.starts_with(R"({"name": ")" + sample + '"') &&
          line.find(part) != std::string::npos) {
        return line;
      }
    }
    return "";
  }

  void Copy(const std::string& sample, const std::string& to) const {
    std::filesystem::copy(samples_ + sample, to,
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

  // The caller destroys the result.
  virtual rocksdb_options_t* NewOptions(std::string_view family) {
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
    return layout.ttls.empty()
               ? OpenWith(layout, rocksdb_open_column_families)
               : OpenWith(layout, rocksdb_open_column_families_with_ttl,
                          layout.ttls.data());
  }

  // Creates a database with these families, and leaves it open.
  std::string Create(const Layout& layout) {
    creates_ = true;
    std::string error = Open(layout);
    creates_ = false;
    return error;
  }

  // `open` has the arguments of rocksdb_open_column_families, and `more` before
  // the error.
  template <typename Function, typename... More>
  std::string OpenWith(Layout layout, Function open, More... more) {
    Close();
    std::vector<rocksdb_options_t*> options;
    options.reserve(layout.families.size());
    for (const char* name : layout.families) {
      options.push_back(NewOptions(name));
    }
    rocksdb_options_set_create_if_missing(options[0], creates_);
    rocksdb_options_set_create_missing_column_families(options[0], creates_);
    std::vector<Handle*> handles(options.size());
    std::string error = ErrorOf([&](char** e) {
      db_ = open(options[0], path_.c_str(), static_cast<int>(options.size()),
                 layout.families.data(), options.data(), handles.data(),
                 more..., e);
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

  void ExpectGetsAgree(Handle* family, const Entries& entries) {
    const std::map<std::string, std::string> values(entries.begin(),
                                                    entries.end());
    std::vector<std::string> keys = AllKeys();
    // Families with timestamps also have these keys, which resemble the stored
    // keys that hold the state of such a family.
    keys.insert(keys.end(), {"c", "l", "t"});
    for (const std::string& key : keys) {
      const auto found = values.find(key);
      ASSERT_EQ(Get(family, key),
                found == values.end() ? "absent" : found->second)
          << key;
    }
  }

  const std::string samples_;
  const TemporaryDirectory scratch_{"released_bindings_test"};
  const std::string path_ = scratch_.path() + "/db";
  rocksdb_readoptions_t* read_ = rocksdb_readoptions_create();
  rocksdb_writeoptions_t* const write_ = rocksdb_writeoptions_create();
  rocksdb_t* db_ = nullptr;
  std::map<std::string, Handle*> families_;

 private:
  bool creates_ = false;
  rocksdb_comparator_t* const backwards_ = rocksdb_comparator_create(
      nullptr, Keep, Backwards,
      [](void*) { return "rocksdb.ReverseBytewiseComparator"; });
  rocksdb_comparator_t* const shorter_first_ = rocksdb_comparator_create(
      nullptr, Keep, ShorterFirst, [](void*) { return "released.by-length"; });
};

}  // namespace lissom::released

#endif  // LISSOM_TESTS_SRC_ROCKSDB_RELEASED_FIXTURE_H_
