// Programs for RocksDB see automatic blob files as tables.
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "tests/src/rocksdb/c_fixture.h"
#include "util/random.h"

namespace lissom::c_automatic_blob_files_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using testing::StartsWith;

using SizesByName = std::map<std::string, uint64_t>;

class CAutomaticBlobFiles : public c_helpers::CFixture {
 protected:
  // Flushes 800 KB that do not compress, with keys that begin with `prefix`.
  void FlushValues(const std::string& prefix) {
    for (int i = 100; i < 200; ++i) {
      std::string value(8000, '\0');
      for (char& byte : value) byte = static_cast<char>(random_.Next());
      ASSERT_EQ(Put(prefix + std::to_string(i), value), "");
      values_[prefix + std::to_string(i)] = value;
    }
    ASSERT_EQ(Flush(), "");
  }

  auto LiveFiles() {
    return Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
  }

  SizesByName Listed() {
    const auto files = LiveFiles();
    SizesByName sizes;
    for (int i = 0; i < rocksdb_livefiles_count(files.get()); ++i) {
      const char* const name = rocksdb_livefiles_name(files.get(), i);
      EXPECT_FALSE(sizes.contains(name)) << name;
      sizes[name] = rocksdb_livefiles_size(files.get(), i);
    }
    return sizes;
  }

  SizesByName OnDisk() const {
    SizesByName sizes;
    for (const auto& entry : std::filesystem::directory_iterator(path_)) {
      if (entry.path().extension() != ".sst") continue;
      sizes["/" + entry.path().filename().string()] = entry.file_size();
    }
    return sizes;
  }

  // Returns the name of a listed blob file, or an empty string.
  std::string BlobFile() {
    const auto files = LiveFiles();
    for (int i = 0; i < rocksdb_livefiles_count(files.get()); ++i) {
      if (rocksdb_livefiles_entries(files.get(), i) == 0) {
        return rocksdb_livefiles_name(files.get(), i);
      }
    }
    return "";
  }

  std::string Text(const char* property) {
    char* const text = rocksdb_property_value(db_, property);
    return c_helpers::Take(text, text == nullptr ? 0 : std::strlen(text));
  }

  // Opens the database, and returns the engine's min_blob_size.
  std::string EngineSetting() {
    EXPECT_EQ(Open(), "");
    const std::string text = c_helpers::ReadFile(path_ + "/OPTIONS");
    const std::string name = "\nmin_blob_size = ";
    const size_t begin = text.find(name) + name.size();
    return text.substr(begin, text.find('\n', begin) - begin);
  }

  // Replaces options_ with those that the database has saved.
  void LoadOptions() {
    rocksdb_options_t* database = nullptr;
    rocksdb_options_t** families = nullptr;
    char** names = nullptr;
    size_t count = 0;
    ASSERT_EQ(ErrorOf(rocksdb_load_latest_options, path_.c_str(), nullptr,
                      false, nullptr, &database, &count, &names, &families),
              "");
    std::swap(options_, families[0]);
    rocksdb_load_latest_options_destroy(database, names, families, count);
  }

  void ExpectAllValues() {
    for (const auto& [key, value] : values_) {
      EXPECT_TRUE(Get(key) == value) << key;
    }
  }

  Random random_{7};
  std::map<std::string, std::string> values_;
};

TEST_F(CAutomaticBlobFiles, AreListedAndCountedAsTables) {
  ASSERT_EQ(Open(), "");
  FlushValues("a");
  rocksdb_writeoptions_disable_WAL(write_, 1);  // The next flush must copy.
  FlushValues("b");
  const SizesByName listed = Listed();
  EXPECT_EQ(listed.size(), 4u);
  EXPECT_EQ(listed, OnDisk());
  uint64_t bytes = 0;
  for (const auto& [name, size] : listed) bytes += size;
  EXPECT_EQ(Property("live-sst-files-size"), bytes);
  EXPECT_EQ(Property("total-sst-files-size"), bytes);
  const auto family = Owned(rocksdb_get_column_family_metadata(db_),
                            rocksdb_column_family_metadata_destroy);
  EXPECT_EQ(rocksdb_column_family_metadata_get_size(family.get()), bytes);
  EXPECT_EQ(rocksdb_column_family_metadata_get_file_count(family.get()), 4u);
  for (const char* const name :
       {"num-blob-files", "live-blob-file-size", "total-blob-file-size",
        "live-blob-file-garbage-size"}) {
    EXPECT_EQ(Property(name), 0u) << name;
  }
  EXPECT_THAT(Text("rocksdb.blob-stats"),
              StartsWith("Number of blob files: 0\n"));
}

TEST_F(CAutomaticBlobFiles, DeleteFileIgnoresThem) {
  ASSERT_EQ(Open(), "");
  FlushValues("a");
  const std::string name = BlobFile();
  ASSERT_NE(name, "");
  rocksdb_delete_file(db_, name.c_str());
  EXPECT_EQ(BlobFile(), name);
  ExpectAllValues();
}

TEST_F(CAutomaticBlobFiles, CompactFilesAcceptsThem) {
  ASSERT_EQ(Open(), "");
  FlushValues("a");
  const std::string name = BlobFile();
  ASSERT_NE(name, "");
  const auto how = Owned(rocksdb_compaction_options_create(),
                         rocksdb_compaction_options_destroy);
  const char* const names[] = {name.c_str()};
  EXPECT_EQ(ErrorOf([&](char** error) {
              rocksdb_compact_files(db_, how.get(), names, 1, 6, 0, nullptr,
                                    nullptr, nullptr, error);
            }),
            "");
  ExpectAllValues();
}

TEST_F(CAutomaticBlobFiles, SetOptionsTurnsThemOff) {
  for (const char* const name : {"enable_blob_files", "min_blob_size"}) {
    ASSERT_EQ(Open(), "");
    const char* const values[] = {"0"};
    ASSERT_EQ(ErrorOf(rocksdb_set_options, db_, 1, &name, values), "");
    FlushValues(name);
    EXPECT_EQ(BlobFile(), "") << name;
  }
}

TEST_F(CAutomaticBlobFiles, DoNotReturnWhenBlobFilesAreDisabled) {
  ASSERT_EQ(c_helpers::Set(options_, "enable_blob_files=1;min_blob_size=100"),
            "");
  ASSERT_EQ(Open(), "");
  FlushValues("a");
  const char* const names[] = {"enable_blob_files"};
  const char* const values[] = {"false"};
  ASSERT_EQ(ErrorOf(rocksdb_set_options, db_, 1, names, values), "");
  FlushValues("b");
  EXPECT_EQ(BlobFile(), "");
  EXPECT_EQ(Property("num-blob-files"), 1u);
}

TEST_F(CAutomaticBlobFiles, OnlyAnExplicitFalseOrZeroTurnsThemOff) {
  EXPECT_EQ(EngineSetting(), "auto");
  rocksdb_options_set_min_blob_size(options_, 0);
  EXPECT_EQ(EngineSetting(), "0");
  rocksdb_options_set_min_blob_size(options_, 100);
  EXPECT_EQ(EngineSetting(), "auto");
  rocksdb_options_set_enable_blob_files(options_, 0);
  EXPECT_EQ(EngineSetting(), "0");
  ASSERT_EQ(c_helpers::Set(options_, "enable_blob_files=true;min_blob_size=0"),
            "");
  EXPECT_EQ(EngineSetting(), "16");
}

TEST_F(CAutomaticBlobFiles, LoadedOptionsKeepTheChoice) {
  ASSERT_EQ(EngineSetting(), "auto");
  LoadOptions();
  EXPECT_EQ(EngineSetting(), "auto");
  ASSERT_EQ(c_helpers::Set(options_, "min_blob_size=0"), "");
  ASSERT_EQ(EngineSetting(), "0");
  LoadOptions();
  EXPECT_EQ(EngineSetting(), "0");
}

}  // namespace
}  // namespace lissom::c_automatic_blob_files_test
