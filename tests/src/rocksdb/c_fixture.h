// A database in a real directory, for tests of RocksDB's C functions. Calls
// return their error, or an empty text.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_C_FIXTURE_H_
#define LISSOM_TESTS_SRC_ROCKSDB_C_FIXTURE_H_

#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_helpers.h"
#include "tests/support/temporary_directory.h"

namespace lissom::c_helpers {

inline std::string ReadFile(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

inline auto Refuses(const std::string& what) {
  return testing::AllOf(testing::StartsWith("Not implemented: "),
                        testing::HasSubstr(what));
}

// Sets an environment variable while it lives. No other thread may run then.
class Variable {
 public:
  Variable(const char* name, const char* value) : name_(name) {
    setenv(name, value, 1);  // NOLINT(concurrency-mt-unsafe): see above.
  }
  ~Variable() { unsetenv(name_); }  // NOLINT(concurrency-mt-unsafe): see above.
  Variable(const Variable&) = delete;
  Variable& operator=(const Variable&) = delete;

 private:
  const char* const name_;
};

inline auto NewOptions() {
  return Owned(rocksdb_options_create(), rocksdb_options_destroy);
}

// Changes options by RocksDB's text. Returns the error.
inline std::string Set(rocksdb_options_t* options, const std::string& text) {
  return ErrorOf(rocksdb_get_options_from_string, options, text.c_str(),
                 options);
}

class CFixture : public testing::Test {
 protected:
  CFixture() { rocksdb_options_set_create_if_missing(options_, 1); }
  ~CFixture() override {
    Close();
    rocksdb_writeoptions_destroy(write_);
    rocksdb_readoptions_destroy(read_);
    rocksdb_options_destroy(options_);
  }

  std::string Open() {
    Close();
    return ErrorOf(
        [&](char** e) { db_ = rocksdb_open(options_, path_.c_str(), e); });
  }
  // Opens the database, and gives each of these keys itself as its value.
  std::string OpenWith(const std::vector<std::string>& keys) {
    std::string errors = Open();
    for (const std::string& key : keys) errors += Put(key, key);
    return errors;
  }
  // Opens the default family with options_, and "f1", "f2" ... with `others`.
  std::string OpenFamilies(std::vector<const rocksdb_options_t*> others) {
    Close();
    rocksdb_options_set_create_missing_column_families(options_, 1);
    others.insert(others.begin(), options_);
    std::vector<std::string> texts(others.size());
    std::vector<const char*> names(others.size());
    for (size_t i = 0; i < texts.size(); ++i) {
      texts[i] = i == 0 ? "default" : "f" + std::to_string(i);
      names[i] = texts[i].c_str();
    }
    families_.resize(names.size());
    return ErrorOf([&](char** error) {
      db_ = rocksdb_open_column_families(
          options_, path_.c_str(), static_cast<int>(names.size()), names.data(),
          others.data(), families_.data(), error);
    });
  }
  void Close() {
    for (auto* family : std::exchange(families_, {})) {
      rocksdb_column_family_handle_destroy(family);
    }
    rocksdb_close(std::exchange(db_, nullptr));
  }
  std::string Delete(const std::string& key) {
    return ErrorOf(rocksdb_delete, db_, write_, key.data(), key.size());
  }
  std::string DeleteRange(const std::string& begin, const std::string& end) {
    const auto family = Owned(rocksdb_get_default_column_family_handle(db_),
                              rocksdb_column_family_handle_destroy);
    return ErrorOf(rocksdb_delete_range_cf, db_, write_, family.get(),
                   begin.data(), begin.size(), end.data(), end.size());
  }
  std::string Flush() {
    const auto how =
        Owned(rocksdb_flushoptions_create(), rocksdb_flushoptions_destroy);
    return ErrorOf(rocksdb_flush, db_, how.get());
  }
  uint64_t Property(const std::string& name) {
    uint64_t value = 0;
    EXPECT_EQ(rocksdb_property_int(db_, ("rocksdb." + name).c_str(), &value), 0)
        << name;
    return value;
  }
  std::string Put(const std::string& key, const std::string& value) {
    return ErrorOf(rocksdb_put, db_, write_, key.data(), key.size(),
                   value.data(), value.size());
  }
  std::string Get(const std::string& key) {
    return ValueOf(rocksdb_get, db_, read_, key.data(), key.size());
  }
  auto NewIterator() {
    return Owned(rocksdb_create_iterator(db_, read_), rocksdb_iter_destroy);
  }
  // Returns the keys from the current one on, and then the error.
  static std::string Rest(rocksdb_iterator_t* it) {
    std::string keys;
    for (size_t size = 0; rocksdb_iter_valid(it) != 0; rocksdb_iter_next(it)) {
      const char* const key = rocksdb_iter_key(it, &size);
      keys.append(key, size);
    }
    return keys + ErrorOf(rocksdb_iter_get_error, it);
  }
  // Returns the sequence number of each batch of a feed, and then the error.
  std::string Since(uint64_t sequence) {
    rocksdb_wal_iterator_t* feed = nullptr;
    std::string text = ErrorOf([&](char** error) {
      feed = rocksdb_get_updates_since(db_, sequence, nullptr, error);
    });
    if (feed == nullptr) return text;
    const auto owned = Owned(feed, rocksdb_wal_iter_destroy);
    for (; rocksdb_wal_iter_valid(feed) != 0; rocksdb_wal_iter_next(feed)) {
      rocksdb_writebatch_destroy(rocksdb_wal_iter_get_batch(feed, &sequence));
      text += std::to_string(sequence) + " ";
    }
    return text + ErrorOf(rocksdb_wal_iter_status, feed);
  }
  void Compact() { rocksdb_compact_range(db_, nullptr, 0, nullptr, 0); }

  const TemporaryDirectory directory_{"c_functions"};
  const std::string path_ = directory_.path() + "/db";
  rocksdb_options_t* options_ = rocksdb_options_create();
  rocksdb_readoptions_t* const read_ = rocksdb_readoptions_create();
  rocksdb_writeoptions_t* const write_ = rocksdb_writeoptions_create();
  rocksdb_t* db_ = nullptr;
  std::vector<rocksdb_column_family_handle_t*> families_;
};

}  // namespace lissom::c_helpers

#endif  // LISSOM_TESTS_SRC_ROCKSDB_C_FIXTURE_H_
