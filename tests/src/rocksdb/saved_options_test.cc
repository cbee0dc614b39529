// Options as text, and those that rocksdb_load_latest_options returns.
#include <filesystem>
#include <fstream>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::saved_options_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::ReadFile;
using c_helpers::Refuses;
using c_helpers::Set;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

struct Loaded {
  explicit Loaded(const std::string& path) {
    const auto env = Owned(rocksdb_create_default_env(), rocksdb_env_destroy);
    const auto cache =
        Owned(rocksdb_cache_create_lru(1 << 20), rocksdb_cache_destroy);
    error = ErrorOf(rocksdb_load_latest_options, path.c_str(), env.get(), false,
                    cache.get(), &database, &count, &names, &families);
  }
  ~Loaded() {
    rocksdb_load_latest_options_destroy(database, names, families, count);
  }
  Loaded(const Loaded&) = delete;
  Loaded& operator=(const Loaded&) = delete;

  std::vector<size_t> BufferMebibytes() const {
    std::vector<size_t> sizes(count);
    for (size_t i = 0; i < count; ++i) {
      sizes[i] = rocksdb_options_get_write_buffer_size(families[i]) >> 20;
    }
    return sizes;
  }

  rocksdb_options_t* database = nullptr;
  size_t count = 0;
  char** names = nullptr;
  rocksdb_options_t** families = nullptr;
  std::string error;
};

class CSavedOptions : public c_helpers::CFixture {
 protected:
  std::string SetOption(rocksdb_column_family_handle_t* family,
                        const char* name, const std::string& value) {
    const char* const text = value.c_str();
    return ErrorOf(rocksdb_set_options_cf, db_, family, 1, &name, &text);
  }

  const std::string file_ = path_ + "/rocksdb-options";
};

TEST_F(CSavedOptions, WhatWasSetComesBackAtEveryStart) {
  ASSERT_EQ(Set(options_,
                "max_open_files=999;write_buffer_size=1M;compression=kZSTD;"
                "disable_auto_compactions=true;bloom_locality=7;"
                "memtable_prefix_bloom_size_ratio=0.123456789;"
                "prefix_extractor=fixed:1;merge_operator=uint64add;"
                "compression_per_level=kNoCompression:kZSTD;compression_opts={"
                "level=9;max_dict_bytes=4096};"
                "block_based_table_factory={block_size=8K;filter_policy="
                "bloomfilter:7}"),
            "");
  ASSERT_EQ(OpenWith({"a1", "b1"}), "");
  const std::string translated = ReadFile(path_ + "/OPTIONS");
  EXPECT_THAT(translated, HasSubstr("zstd:9:4 KiB"));
  rocksdb_readoptions_set_prefix_same_as_start(read_, 1);
  for (int start = 0; start < 2; ++start) {
    const Loaded loaded(path_);
    ASSERT_EQ(loaded.error, "");
    EXPECT_EQ(rocksdb_options_get_max_open_files(loaded.database), 999);
    rocksdb_options_t* const family = loaded.families[0];
    EXPECT_EQ(rocksdb_options_get_bloom_locality(family), 7u);
    EXPECT_EQ(rocksdb_options_get_memtable_prefix_bloom_size_ratio(family),
              0.123456789);
    rocksdb_options_destroy(
        std::exchange(options_, rocksdb_options_create_copy(family)));
    ASSERT_EQ(Open(), "");
    const auto of_families = [](const std::string& text) {
      return text.substr(text.find("\nblock_size"));
    };
    EXPECT_EQ(of_families(ReadFile(path_ + "/OPTIONS")),
              of_families(translated));
    const auto it = NewIterator();
    rocksdb_iter_seek(it.get(), "a", 1);
    EXPECT_EQ(Rest(it.get()), "a1");
  }
}

TEST_F(CSavedOptions, EachFamilyHasItsLatestOptions) {
  rocksdb_options_set_write_buffer_size(options_, 1 << 20);
  ASSERT_EQ(OpenFamilies({options_}), "");
  ASSERT_EQ(SetOption(families_[1], "write_buffer_size", "2M"), "");
  for (const size_t mebibytes : {3, 4}) {
    rocksdb_options_set_write_buffer_size(options_, mebibytes << 20);
    families_.push_back(
        rocksdb_create_column_family(db_, options_, "odd\t=\n;\xff", nullptr));
    if (mebibytes == 3) {
      ASSERT_EQ(ErrorOf(rocksdb_drop_column_family, db_, families_.back()), "");
    }
  }
  EXPECT_THAT(Loaded(path_).BufferMebibytes(), ElementsAre(1, 2, 4));
}

TEST_F(CSavedOptions, TheFileStaysSmallThroughManyChanges) {
  ASSERT_EQ(Set(options_, "db_log_dir=" + std::string(10'000, 'x')), "");
  ASSERT_EQ(OpenFamilies({}), "");
  for (int i = 1; i <= 40; ++i) {
    ASSERT_EQ(SetOption(families_[0], "bloom_locality", std::to_string(i)), "");
    EXPECT_LT(std::filesystem::file_size(file_), 130'000u);
  }
  EXPECT_EQ(rocksdb_options_get_bloom_locality(Loaded(path_).families[0]), 40u);
}

TEST_F(CSavedOptions, ATornChangeDoesNotCountAndDamageIsAnError) {
  rocksdb_options_set_write_buffer_size(options_, 1 << 20);
  ASSERT_EQ(OpenFamilies({}), "");
  ASSERT_EQ(SetOption(families_[0], "write_buffer_size", "2M"), "");
  const size_t whole = ReadFile(file_).rfind('\n') + 1;
  ASSERT_EQ(SetOption(families_[0], "write_buffer_size", "3M"), "");
  const std::string bytes = ReadFile(file_);  // A crash would leave these.
  Close();
  for (size_t size = whole; size < bytes.rfind('\n'); size += 7) {
    for (const size_t zeros : {size_t{1}, bytes.size() - size}) {
      std::ofstream(file_) << std::string(bytes).replace(size, zeros, zeros, 0);
      EXPECT_THAT(Loaded(path_).BufferMebibytes(), ElementsAre(2));
    }
    std::ofstream(file_) << bytes.substr(0, size);
    EXPECT_THAT(Loaded(path_).error, StartsWith("Corruption: ")) << size;
  }
  for (size_t at = 0; at < whole; at += 7) {
    std::string damaged = bytes;
    damaged[at] ^= 1;
    std::ofstream(file_) << damaged;
    EXPECT_THAT(Loaded(path_).error, StartsWith("Corruption: ")) << at;
  }
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(Loaded(path_).BufferMebibytes(), ElementsAre(1));
}

TEST_F(CSavedOptions, AShortenedFileOrADamagedLastByteIsAnError) {
  ASSERT_EQ(OpenFamilies({options_}), "");
  ASSERT_EQ(SetOption(families_[1], "write_buffer_size", "2M"), "");
  ASSERT_EQ(SetOption(families_[1], "write_buffer_size", "3M"), "");
  std::string appended = ReadFile(file_);
  Close();
  const std::string whole = ReadFile(file_);
  appended[appended.rfind('\n')] ^= 1;
  std::ofstream(file_) << appended;
  EXPECT_THAT(Loaded(path_).error, StartsWith("Corruption: "));
  for (size_t size = 0; size < whole.size(); ++size) {
    std::ofstream(file_) << whole.substr(0, size);
    ASSERT_THAT(Loaded(path_).error, StartsWith("Corruption: ")) << size;
  }
}

TEST_F(CSavedOptions, NoDamageKeepsTheDatabaseFromOpening) {
  ASSERT_EQ(OpenFamilies({options_}), "");
  ASSERT_EQ(Put("a", "1"), "");
  Close();
  const auto expect_only_loading_to_fail = [&] {
    EXPECT_THAT(Loaded(path_).error, HasSubstr("rocksdb-options"));
    const auto reader =
        Owned(rocksdb_open_for_read_only(options_, path_.c_str(), 0, nullptr),
              rocksdb_close);
    EXPECT_NE(reader.get(), nullptr);
    ASSERT_EQ(OpenFamilies({options_}), "");
    EXPECT_EQ(Get("a"), "1");
    EXPECT_EQ(rocksdb_get_latest_sequence_number(db_), 1u);
    Close();
  };
  std::ofstream(file_) << std::string(100, '\0');
  expect_only_loading_to_fail();
  EXPECT_EQ(Loaded(path_).error, "");
  std::filesystem::remove(file_);
  std::filesystem::create_directory(file_);  // So that reading it fails.
  expect_only_loading_to_fail();
}

TEST_F(CSavedOptions, AFailedWriteOfTheFileFailsNoCallAndIsRepeated) {
  ASSERT_EQ(Open(), "");
  std::filesystem::create_directory(file_ + ".tmp");
  rocksdb_options_set_write_buffer_size(options_, 1 << 20);
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(Loaded(path_).BufferMebibytes(), ElementsAre(64));
  std::filesystem::remove(file_ + ".tmp");
  Close();
  EXPECT_THAT(Loaded(path_).BufferMebibytes(), ElementsAre(1));
}

TEST_F(CSavedOptions, CheckpointsAndBackupsHaveThem) {
  rocksdb_options_set_write_buffer_size(options_, 1 << 20);
  ASSERT_EQ(Open(), "");
  const std::string copy = path_ + ".copy";
  const auto checkpoint = Owned(rocksdb_checkpoint_object_create(db_, nullptr),
                                rocksdb_checkpoint_object_destroy);
  ASSERT_EQ(
      ErrorOf(rocksdb_checkpoint_create, checkpoint.get(), copy.c_str(), 0),
      "");
  EXPECT_THAT(Loaded(copy).BufferMebibytes(), ElementsAre(1));

  rocksdb_options_set_write_buffer_size(options_, 2 << 20);
  ASSERT_EQ(Open(), "");
  const std::string stored = path_ + ".backups";
  const auto backups =
      Owned(rocksdb_backup_engine_open(options_, stored.c_str(), nullptr),
            rocksdb_backup_engine_close);
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(
        ErrorOf(rocksdb_backup_engine_create_new_backup, backups.get(), db_),
        "");
  }
  ASSERT_EQ(ErrorOf(rocksdb_backup_engine_purge_old_backups, backups.get(), 1),
            "");
  const auto how =
      Owned(rocksdb_restore_options_create(), rocksdb_restore_options_destroy);
  for (const std::string& to : {copy, path_ + ".new"}) {
    ASSERT_EQ(ErrorOf(rocksdb_backup_engine_restore_db_from_latest_backup,
                      backups.get(), to.c_str(), "", how.get()),
              "");
    EXPECT_THAT(Loaded(to).BufferMebibytes(), ElementsAre(2));
  }
}

TEST_F(CSavedOptions, ACheckpointHasNoAppendedLinesAndHidesNoDamage) {
  ASSERT_EQ(OpenFamilies({}), "");
  ASSERT_EQ(SetOption(families_[0], "write_buffer_size", "2M"), "");
  ASSERT_EQ(SetOption(families_[0], "write_buffer_size", "3M"), "");
  const auto checkpoint = Owned(rocksdb_checkpoint_object_create(db_, nullptr),
                                rocksdb_checkpoint_object_destroy);
  const auto copy_to = [&](const std::string& to) {
    return ErrorOf(rocksdb_checkpoint_create, checkpoint.get(), to.c_str(), 0);
  };
  const std::string copy = path_ + ".copy";
  ASSERT_EQ(copy_to(copy), "");
  EXPECT_THAT(Loaded(copy).BufferMebibytes(), ElementsAre(3));
  const std::string its_file = copy + "/rocksdb-options";
  std::filesystem::resize_file(its_file, ReadFile(its_file).size() - 5);
  EXPECT_THAT(Loaded(copy).error, StartsWith("Corruption: "));

  std::filesystem::remove(file_);
  std::filesystem::create_directory(file_);
  ASSERT_EQ(copy_to(copy + "2"), "");
  EXPECT_THAT(Loaded(copy + "2").error, StartsWith("Corruption: "));
}

TEST_F(CSavedOptions, WithoutADatabaseNoneAreFound) {
  EXPECT_THAT(Loaded(path_).error, StartsWith("NotFound: "));
  ASSERT_EQ(Open(), "");
  Close();
  ASSERT_EQ(ErrorOf(rocksdb_destroy_db, options_, path_.c_str()), "");
  EXPECT_FALSE(std::filesystem::exists(path_));
  directory_.Write("settings.json", "");
  EXPECT_THAT(Loaded(directory_.path()).error, StartsWith("NotFound: "));
}

TEST_F(CSavedOptions, AnOlderDatabaseGivesDefaultsAndNoScanBeyondAPrefix) {
  ASSERT_EQ(Open(), "");
  Close();
  std::filesystem::remove(file_);
  rocksdb_readoptions_set_prefix_same_as_start(read_, 1);
  for (int start = 0; start < 2; ++start) {
    const Loaded loaded(path_);
    ASSERT_THAT(loaded.BufferMebibytes(), ElementsAre(64));
    rocksdb_options_destroy(std::exchange(
        options_, rocksdb_options_create_copy(loaded.families[0])));
    ASSERT_EQ(Open(), "");
    EXPECT_THAT(Rest(NewIterator().get()), Refuses("prefix_same_as_start"));
  }
}

TEST_F(CSavedOptions, ATextCanTurnOffTheReserve) {
  EXPECT_TRUE(rocksdb_options_get_allow_fallocate(options_));
  ASSERT_EQ(Set(options_, "allow_fallocate=false"), "");
  ASSERT_EQ(OpenFamilies({}), "");
  EXPECT_FALSE(std::filesystem::exists(path_ + "/CURRENT.000000.tmp"));
  EXPECT_EQ(SetOption(families_[0], "allow_fallocate", "true"), "");
}

TEST_F(CSavedOptions, ATextMayHaveAllOptionsThatOnlyTune) {
  ASSERT_EQ(Set(options_,
                "compaction_pri=kOldestSmallestSeqFirst;allow_2pc=false;"
                "wal_recovery_mode=kAbsoluteConsistency;compaction_options_"
                "universal={size_ratio=2};"
                "block_based_table_factory={index_type=kHashSearch;block_cache="
                "{capacity=1M}}"),
            "");
  EXPECT_EQ(rocksdb_options_get_compaction_pri(options_), 2);
  ASSERT_EQ(OpenFamilies({}), "");
  EXPECT_THAT(ReadFile(path_ + "/LOG"), HasSubstr("ignored: allow_2pc\n"));
  EXPECT_EQ(SetOption(families_[0], "enable_blob_garbage_collection", "true"),
            "");
  EXPECT_EQ(SetOption(families_[0], "compression", "kZSTD"), "");
  for (const auto& [name, value, level] :
       {std::tuple("compression_opts", "-14:5:0:0", "zstd:5"),
        {"compression_opts", "{level=6;strategy=0}", "zstd:6"},
        {"compression_opts.level", "7", "zstd:7"}}) {
    EXPECT_EQ(SetOption(families_[0], name, value), "");
    EXPECT_THAT(ReadFile(path_ + "/OPTIONS"), HasSubstr(level));
  }
  for (const char* text : {"compaction_filter=mine", "merge_operator=mine",
                           "comparator=mine", "ttl.x=1", "ttl="}) {
    EXPECT_THAT(Set(options_, text), StartsWith("Invalid argument: ")) << text;
  }
}

TEST_F(CSavedOptions, ATextMayHaveEachLineThatRocksDbSaves) {
  std::ifstream file(LISSOM_ROCKSDB_OPTIONS);
  std::string prefix;
  int count = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("[Table")) prefix = "block_based_table_factory.";
    if (line.find('=') == std::string::npos) continue;
    EXPECT_EQ(Set(options_, prefix + line), "") << line;
    ++count;
  }
  EXPECT_EQ(count, 227);
  EXPECT_EQ(OpenWith({"a"}), "");
}

TEST_F(CSavedOptions, ATextMayGiveAnObjectInEachOfItsForms) {
  for (const char* text :
       {"table_factory.filter_policy=null",
        "table_factory.filter_policy=rocksdb.BuiltinBloomFilter",
        "table_factory.filter_policy={id=ribbonfilter:10;bloom_before_level=0}",
        "table_factory={id=BlockBasedTable;block_cache=nullptr}",
        "table_factory.block_cache={num_shard_bits=4;capacity=1M}",
        "prefix_extractor={id=rocksdb.CappedPrefix.8}", "prefix_extractor=",
        "compaction_options_fifo=5000", "{ttl=1;soft_rate_limit=0}",
        "{ttl=1};{ttl=2}", "merge_operator=uint64add;merge_operator=nullptr"}) {
    EXPECT_EQ(Set(options_, text), "") << text;
  }
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(ErrorOf(rocksdb_merge, db_, write_, "k", 1, "", 0),
              Refuses("merge_operator"));
  EXPECT_THAT(Set(options_, "wal_filter=mine"), HasSubstr("wal_filter"));
  EXPECT_THAT(Set(options_, "disallow_memtable_writes=true"),
              Refuses("disallow_memtable_writes"));
}

TEST_F(CSavedOptions, WithACappedPrefixAShortKeyIsItsOwnPrefix) {
  ASSERT_EQ(Set(options_,
                "prefix_extractor=capped:2;table_factory.filter_policy="
                "bloomfilter:10"),
            "");
  ASSERT_EQ(OpenWith({"a", "ab", "abc", "ac"}), "");
  ASSERT_EQ(Flush(), "");
  EXPECT_THAT(ReadFile(file_), HasSubstr("\tprefix_extractor=capped:2"));
  const Loaded loaded(path_);
  ASSERT_EQ(loaded.error, "");
  rocksdb_options_destroy(
      std::exchange(options_, rocksdb_options_create_copy(loaded.families[0])));
  ASSERT_EQ(Open(), "");
  rocksdb_readoptions_set_prefix_same_as_start(read_, 1);
  const auto it = NewIterator();
  rocksdb_iter_seek(it.get(), "a", 1);
  EXPECT_EQ(Rest(it.get()), "a");
  rocksdb_iter_seek(it.get(), "ab", 2);
  EXPECT_EQ(Rest(it.get()), "ababc");
}

}  // namespace
}  // namespace lissom::saved_options_test
