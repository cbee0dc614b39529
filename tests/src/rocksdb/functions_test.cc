// What a comparison with RocksDB cannot show: refusals, ownership, options,
// and the features whose files differ.
#include <algorithm>
#include <atomic>
#include <cstring>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/options/translate_options.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/support/temporary_directory.h"
#include "util/threads/sync_point.h"

namespace lissom::functions_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Keep;
using c_helpers::Name;
using c_helpers::Owned;
using c_helpers::ReadFile;
using c_helpers::Refuses;
using c_helpers::ValueOf;
using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class CFunctions : public c_helpers::CFixture {};

TEST_F(CFunctions, AnErrorReplacesAnEarlierOneAndASuccessLeavesIt) {
  ASSERT_EQ(Open(), "");
  char* error = strdup("earlier");
  rocksdb_put(db_, write_, "k", 1, "", 0, &error);
  EXPECT_STREQ(error, "earlier");
  EXPECT_EQ(rocksdb_open(options_, path_.c_str(), &error), nullptr);
  EXPECT_THAT(error, StartsWith("IO error: "));
  rocksdb_free(error);
}

TEST_F(CFunctions, OptionsThatChangeResultsKeepADatabaseFromOpening) {
  const auto with = [&](const std::function<void()>& set) {
    set();
    std::string error = Open();
    rocksdb_options_destroy(std::exchange(options_, rocksdb_options_create()));
    rocksdb_options_set_create_if_missing(options_, 1);
    return error;
  };
  EXPECT_THAT(with([&] {
                rocksdb_options_set_compaction_style(options_,
                                                     rocksdb_fifo_compaction);
              }),
              Refuses("FIFO"));
  EXPECT_THAT(with([&] { rocksdb_options_set_wal_recovery_mode(options_, 4); }),
              Refuses("wal_recovery_mode"));
  const auto order =
      Owned(rocksdb_comparator_with_ts_create(nullptr, Keep, nullptr, nullptr,
                                              nullptr, Name, 8),
            rocksdb_comparator_destroy);
  EXPECT_THAT(
      with([&] { rocksdb_options_set_comparator(options_, order.get()); }),
      HasSubstr("rocksdb_comparator_with_ts_create needs all three"));
  EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(CFunctions, RefusedReadOptionsFailEveryKindOfRead) {
  ASSERT_EQ(Open(), "");
  rocksdb_readoptions_set_read_tier(read_, 3);
  EXPECT_THAT(Get("k"), Refuses("read_tier"));
  rocksdb_readoptions_set_read_tier(read_, 0);
  EXPECT_EQ(Get("k"), "absent");
  rocksdb_readoptions_set_timestamp(read_, "12345678", 8);
  const auto refused =
      HasSubstr("Invalid argument: rocksdb_readoptions_set_timestamp");
  EXPECT_THAT(Get("k"), refused);
  const auto it = NewIterator();
  rocksdb_iter_seek_to_first(it.get());
  rocksdb_iter_prev(it.get());
  EXPECT_THAT(Rest(it.get()), refused);
  const char* const key = "k";
  const size_t key_size = 1;
  char* value = nullptr;
  size_t size = 0;
  EXPECT_THAT(
      ErrorOf(rocksdb_multi_get, db_, read_, 1, &key, &key_size, &value, &size),
      refused);
}

TEST_F(CFunctions, WideColumnsAreRefusedByName) {
  ASSERT_EQ(OpenWith({"k"}), "");
  EXPECT_THAT(ErrorOf(rocksdb_get_entity_cf, db_, read_, nullptr, "k", 1),
              Refuses("rocksdb_get_entity_cf"));
  const auto it = NewIterator();
  rocksdb_iter_seek_to_first(it.get());
  rocksdb_widecolumns_t* const columns = rocksdb_iter_columns(it.get());
  EXPECT_EQ(rocksdb_widecolumns_size(columns), 0u);
  rocksdb_widecolumns_destroy(columns);
  EXPECT_THAT(Rest(it.get()), Refuses("rocksdb_iter_columns"));
}

TEST_F(CFunctions, ABatchThatHasLostAChangeIsNotWritten) {
  ASSERT_EQ(Open(), "");
  const auto batch = Owned(rocksdb_writebatch_create_with_params(0, 30, 0, 0),
                           rocksdb_writebatch_destroy);
  const auto write = [&] {
    return ErrorOf(rocksdb_write, db_, write_, batch.get());
  };
  rocksdb_writebatch_put(batch.get(), "k", 1, "", 0);
  rocksdb_writebatch_delete_cf_with_ts(batch.get(), nullptr, "k", 1, "1", 1);
  EXPECT_THAT(write(),
              HasSubstr("a timestamp in a batch needs a column family"));
  rocksdb_writebatch_clear(batch.get());
  for (int i = 0; i < 5; ++i)
    rocksdb_writebatch_put(batch.get(), "k", 1, "", 0);
  EXPECT_THAT(write(), HasSubstr("max_bytes"));
  size_t size = 0;
  const char* const bytes = rocksdb_writebatch_data(batch.get(), &size);
  for (size_t cut = 0; cut < size; ++cut) {
    const auto part = Owned(rocksdb_writebatch_create_from(bytes, cut),
                            rocksdb_writebatch_destroy);
    EXPECT_THAT(ErrorOf(rocksdb_write, db_, write_, part.get()),
                StartsWith("Corruption: "));
  }
  EXPECT_EQ(Get("k"), "absent");
}

TEST_F(CFunctions, KeysThatAComparatorCallsEqualAreTheSameKey) {
  const auto compare = [](void*, const char* a, size_t, const char* b, size_t) {
    return (*a | 0x20) - (*b | 0x20);
  };
  const auto order =
      Owned(rocksdb_comparator_create(nullptr, Keep, compare, Name),
            rocksdb_comparator_destroy);
  rocksdb_options_set_comparator(options_, order.get());
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Put("a", "1") + Put("B", "2"), "");
  Compact();
  EXPECT_EQ(Get("B"), "2");
  EXPECT_EQ(Get("b"), "2");
  EXPECT_EQ(Put("A", "3"), "");
  EXPECT_EQ(Get("a"), "3");
  EXPECT_EQ(ErrorOf(rocksdb_delete, db_, write_, "b", size_t{1}), "");
  Compact();
  EXPECT_EQ(Get("a") + Get("B"), "3absent");
  Close();
}

TEST_F(CFunctions, AnIndexedBatchAsksItsComparatorWhichKeysAreEqual) {
  const auto compare = [](void*, const char* a, size_t, const char* b, size_t) {
    return (*a | 0x20) - (*b | 0x20);
  };
  const auto order =
      Owned(rocksdb_comparator_create(nullptr, Keep, compare, Name),
            rocksdb_comparator_destroy);
  const auto batch =
      Owned(rocksdb_writebatch_wi_create_with_params(order.get(), 0, 1, 0, 0),
            rocksdb_writebatch_wi_destroy);
  rocksdb_writebatch_wi_put(batch.get(), "a", 1, "1", 1);
  rocksdb_writebatch_wi_put(batch.get(), "A", 1, "2", 1);
  size_t size = 0;
  char* const value = rocksdb_writebatch_wi_get_from_batch(
      batch.get(), options_, "a", 1, &size, nullptr);
  EXPECT_EQ(std::string_view(value, size), "2");
  rocksdb_free(value);
}

TEST_F(CFunctions, ASecondaryNeedsOnlyTheComparatorsOfItsFamilies) {
  const auto order =
      Owned(rocksdb_comparator_create(
                nullptr, Keep,
                [](void*, const char* a, size_t a_size, const char* b,
                   size_t b_size) {
                  return std::string(b, b_size).compare(std::string(a, a_size));
                },
                Name),
            rocksdb_comparator_destroy);
  const auto own = c_helpers::NewOptions();
  rocksdb_options_set_comparator(own.get(), order.get());
  const auto follow = [&] {
    return Owned(
        rocksdb_open_as_secondary(options_, path_.c_str(), "", nullptr),
        rocksdb_close);
  };
  ASSERT_EQ(Open(), "");
  const auto early = follow();
  ASSERT_EQ(OpenFamilies({own.get()}), "");
  rocksdb_put_cf(db_, write_, families_[1], "k", 1, "", 0, nullptr);
  ASSERT_EQ(OpenFamilies({own.get()}), "");  // This makes a table.
  const auto late = follow();
  ASSERT_EQ(Put("a", "1"), "");
  for (rocksdb_t* secondary : {early.get(), late.get()}) {
    ASSERT_NE(secondary, nullptr);
    EXPECT_EQ(ErrorOf(rocksdb_try_catch_up_with_primary, secondary), "");
    EXPECT_EQ(ValueOf(rocksdb_get, secondary, read_, "a", size_t{1}), Get("a"));
  }
  const char* const names[] = {"default", "f1"};
  const rocksdb_options_t* const wrong[] = {options_, options_};
  rocksdb_column_family_handle_t* handles[2] = {};
  EXPECT_THAT(ErrorOf([&](char** error) {
                rocksdb_open_for_read_only_column_families(
                    options_, path_.c_str(), 2, names, wrong, handles, 0,
                    error);
              }),
              HasSubstr("does not match existing comparator"));
  Close();
}

TEST_F(CFunctions, AComparatorDecidesEvenUnderTheNameOfTheDefault) {
  const auto reverse =
      Owned(rocksdb_comparator_create(
                nullptr, [](void*) {},
                [](void*, const char* a, size_t, const char* b, size_t) {
                  return *b - *a;
                },
                [](void*) { return "leveldb.BytewiseComparator"; }),
            rocksdb_comparator_destroy);
  rocksdb_options_set_comparator(options_, reverse.get());
  ASSERT_EQ(OpenWith({"a", "b"}), "");
  {
    const auto it = NewIterator();
    rocksdb_iter_seek_to_first(it.get());
    EXPECT_EQ(Rest(it.get()), "ba");
  }
  Close();
}

TEST_F(CFunctions, ThreadsReadOneBatchAtOnce) {
  const auto batch =
      Owned(rocksdb_writebatch_wi_create(0, 1), rocksdb_writebatch_wi_destroy);
  for (int i = 0; i < 20'000; ++i) {
    const std::string key = std::to_string(i);
    rocksdb_writebatch_wi_put(batch.get(), key.data(), key.size(), "v", 1);
  }
  std::vector<std::jthread> readers(4);
  for (std::jthread& reader : readers) {
    reader = std::jthread([&] {
      EXPECT_EQ(ValueOf(rocksdb_writebatch_wi_get_from_batch, batch.get(),
                        options_, "19999", size_t{5}),
                "v");
    });
  }
}

TEST_F(CFunctions, IgnoredOptionsAreNamedInTheLog) {
  rocksdb_options_set_bloom_locality(options_, 7);
  rocksdb_options_set_wal_dir(options_, (path_ + ".wal").c_str());
  rocksdb_options_set_ttl(options_, 900);
  rocksdb_options_set_periodic_compaction_seconds(options_, 600);
  ASSERT_EQ(Open(), "");
  Close();
  EXPECT_THAT(ReadFile(path_ + "/LOG"),
              AllOf(HasSubstr("ignored: bloom_locality: 7\n"),
                    HasSubstr("Options.ttl: 600\n"),
                    HasSubstr("ignored: options_set_wal_dir\n")));
}

TEST_F(CFunctions, LowPriAndWalBytesPerSyncReachTheEngine) {
  rocksdb_options_set_wal_bytes_per_sync(options_, 30000);
  const rocksdb_c::FamilyRequest families[] = {{"default", options_}};
  EXPECT_EQ(rocksdb_c::TranslateDatabase(*options_, families, nullptr)
                .wal_bytes_per_sync,
            30000u);
  EXPECT_FALSE(write_->ready.low_pri);
  rocksdb_writeoptions_set_low_pri(write_, 1);
  EXPECT_TRUE(write_->ready.low_pri);

  ASSERT_EQ(Open(), "");
  // A new value has no effect on the open database, but is no error.
  const char* const name = "wal_bytes_per_sync";
  const char* const value = "1";
  EXPECT_EQ(ErrorOf(rocksdb_set_options, db_, 1, &name, &value), "");
  Close();
  EXPECT_THAT(ReadFile(path_ + "/LOG"),
              testing::Not(HasSubstr("ignored: wal_bytes")));
}

TEST_F(CFunctions, AFilterGetsEachValueEveryThirtyDaysUnlessToldOtherwise) {
  const auto filter =
      Owned(rocksdb_compactionfilter_create(nullptr, Keep, nullptr, Name),
            rocksdb_compactionfilter_destroy);
  // Returns the options in which it differs from the default family.
  const auto new_family = [&](const char* name) {
    rocksdb_column_family_handle_destroy(
        rocksdb_create_column_family(db_, options_, name, nullptr));
    const std::string text = ReadFile(path_ + "/OPTIONS");
    return text.substr(text.find(name));
  };
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(ReadFile(path_ + "/OPTIONS"), HasSubstr("\nttl = 0\n"));
  rocksdb_options_set_compaction_filter(options_, filter.get());
  EXPECT_THAT(new_family("family1"), HasSubstr("ttl = 720h\n"));
  rocksdb_options_set_periodic_compaction_seconds(options_, 0);
  EXPECT_THAT(new_family("family2"), Not(HasSubstr("ttl = ")));
  rocksdb_options_set_periodic_compaction_seconds(options_, 3'600'000);
  EXPECT_THAT(new_family("family3"), HasSubstr("ttl = 1000h\n"));
  Close();
}

TEST_F(CFunctions, ExtremeTuningIsClampedAndCanChangeLater) {
  rocksdb_options_prepare_for_bulk_load(options_);
  ASSERT_EQ(ErrorOf(rocksdb_get_options_from_string, options_,
                    "write_buffer_size=1; max_open_files=1; compression=kZSTD;"
                    "block_based_table_factory={block_size=1G;block_cache=1};"
                    "max_bytes_for_level_multiplier=1.5;ttl=7200",
                    options_),
            "");
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(ReadFile(path_ + "/OPTIONS"),
              AllOf(HasSubstr("block_size = 1 MiB\n"), HasSubstr("ttl = 2h\n"),
                    HasSubstr("compression = zstd:3\n")));
  const auto set = [&](const char* name, const char* value) {
    return ErrorOf(rocksdb_set_options, db_, 1, &name, &value);
  };
  EXPECT_EQ(set("write_buffer_size", "1T") + set("ttl", "60"), "");
  EXPECT_THAT(ReadFile(path_ + "/OPTIONS"), HasSubstr("ttl = 1m\n"));
  EXPECT_THAT(set("ttl", "-1"), StartsWith("Invalid argument: "));
  EXPECT_THAT(set("no_such_option", "1"), HasSubstr("no_such_option"));
  EXPECT_THAT(set("compaction_style", "kCompactionStyleFIFO"), Refuses("FIFO"));
}

TEST_F(CFunctions, SnappyAndLz4AreAutoUnlessTheyHaveADictionary) {
  const auto saved = [&] {
    EXPECT_EQ(Open(), "");
    Close();
    return ReadFile(path_ + "/OPTIONS");
  };
  EXPECT_THAT(saved(), HasSubstr("compression = auto, auto, auto\n"));
  rocksdb_options_set_compression(options_, rocksdb_lz4_compression);
  EXPECT_THAT(saved(), HasSubstr("compression = auto, auto, auto\n"));
  rocksdb_options_set_compression(options_, rocksdb_lz4hc_compression);
  EXPECT_THAT(saved(), HasSubstr("compression = auto, auto, auto\n"));
  rocksdb_options_set_compression_options(options_, -14, 32767, 0, 4096);
  EXPECT_THAT(saved(), HasSubstr("compression = zstd:-1:4 KiB\n"));
}

TEST_F(CFunctions, TheLastLevelHasItsOwnCompressionOptionsIfEnabled) {
  const auto saved = [&] {
    EXPECT_EQ(Open(), "");
    Close();
    return ReadFile(path_ + "/OPTIONS");
  };
  rocksdb_options_set_bottommost_compression(options_,
                                             rocksdb_zstd_compression);
  rocksdb_options_set_bottommost_compression_options(options_, -14, 9, 0, 8192,
                                                     0);
  EXPECT_THAT(saved(), HasSubstr("auto, zstd:3\n"));
  rocksdb_options_set_bottommost_compression_options(options_, -14, 9, 0, 8192,
                                                     1);
  EXPECT_THAT(saved(), HasSubstr("auto, zstd:9:8 KiB\n"));
  ASSERT_EQ(
      ErrorOf(rocksdb_get_options_from_string, options_,
              "bottommost_compression_opts={level=5;enabled=true}", options_),
      "");
  EXPECT_THAT(saved(), HasSubstr("auto, zstd:5:8 KiB\n"));
  EXPECT_THAT(ReadFile(path_ + "/rocksdb-options"),
              HasSubstr("bottommost_compression_opts.enabled"));
}

TEST_F(CFunctions, AllowMmapReadsMapsTheTables) {
  rocksdb_options_set_allow_mmap_reads(options_, 1);
  ASSERT_EQ(Open(), "");
  Close();
  EXPECT_THAT(ReadFile(path_ + "/OPTIONS"), HasSubstr("map_tables = true\n"));
  EXPECT_EQ(ReadFile(path_ + "/LOG").find("allow_mmap"), std::string::npos);
}

TEST_F(CFunctions, DatabasesWithOneCacheShareItsMemory) {
  const auto cache =
      Owned(rocksdb_cache_create_lru(1 << 20), rocksdb_cache_destroy);
  const auto table = Owned(rocksdb_block_based_options_create(),
                           rocksdb_block_based_options_destroy);
  rocksdb_block_based_options_set_block_cache(table.get(), cache.get());
  rocksdb_options_set_block_based_table_factory(options_, table.get());
  rocksdb_options_set_write_buffer_size(options_, 1 << 20);
  ASSERT_EQ(Open(), "");
  rocksdb_options_set_write_buffer_size(options_, 1 << 30);
  const auto other = Owned(
      rocksdb_open(options_, (path_ + "2").c_str(), nullptr), rocksdb_close);
  ASSERT_NE(other, nullptr);
  EXPECT_EQ(Put("k", std::string(3000, 'v')), "");
  Compact();
  EXPECT_EQ(Get("k").size(), 3000u);
  uint64_t usage = 0;
  ASSERT_EQ(
      rocksdb_property_int(other.get(), "rocksdb.block-cache-usage", &usage),
      0);
  EXPECT_GT(usage, 3000u);
  EXPECT_GT(rocksdb_cache_get_usage(cache.get()), 3000u);
}

TEST_F(CFunctions, CallbacksAreDestroyedOnceAfterTheirLastUser) {
  std::atomic<int> destroyed = 0;
  const auto count = [](void* its) { ++*static_cast<std::atomic<int>*>(its); };
  const auto new_filter = [](void*, rocksdb_compactionfiltercontext_t*) {
    const auto filter = [](void*, int, const char* key, size_t, const char*,
                           size_t, char** value, size_t* size,
                           unsigned char* is_changed) -> unsigned char {
      *value = const_cast<char*>("changed");
      *size = 7;
      *is_changed = *key == 'c';
      return *key == 'r';
    };
    return rocksdb_compactionfilter_create(nullptr, Keep, filter, Name);
  };
  rocksdb_options_set_compaction_filter_factory(
      options_, rocksdb_compactionfilterfactory_create(&destroyed, count,
                                                       new_filter, Name));
  rocksdb_options_set_merge_operator(
      options_,
      rocksdb_mergeoperator_create(&destroyed, count, c_helpers::Append,
                                   nullptr, nullptr, Name));
  rocksdb_options_set_prefix_extractor(
      options_,
      rocksdb_slicetransform_create(&destroyed, count, nullptr, nullptr, Name));
  ASSERT_EQ(Open(), "");
  rocksdb_options_destroy(std::exchange(options_, nullptr));
  EXPECT_EQ(Put("c", "") + Put("r", "") +
                ErrorOf(rocksdb_merge, db_, write_, "m", 1, "!", 1),
            "");
  EXPECT_THAT(Get("m"), StartsWith("Corruption: "));
  Compact();
  EXPECT_EQ(Get("c") + Get("r"), "changedabsent");
  EXPECT_EQ(destroyed, 0);
  Close();
  EXPECT_EQ(destroyed, 3);
}

TEST_F(CFunctions, AWriterMustNameAllFamilies) {
  ASSERT_EQ(Open(), "");
  rocksdb_column_family_handle_destroy(
      rocksdb_create_column_family(db_, options_, "other", nullptr));
  EXPECT_EQ(Open(), "Invalid argument: Column families not opened: other");
  db_ = rocksdb_open_for_read_only(options_, path_.c_str(), 0, nullptr);
  ASSERT_NE(db_, nullptr);
  EXPECT_EQ(Get("k"), "absent");
}

TEST_F(CFunctions, IteratorsTailRefreshAndPin) {
  ASSERT_EQ(OpenWith({"a", "c"}), "");
  const auto plain = NewIterator();
  rocksdb_readoptions_set_tailing(read_, 1);
  rocksdb_readoptions_set_pin_data(read_, 1);
  const auto tailing = NewIterator();
  rocksdb_iter_seek_to_first(tailing.get());
  size_t size = 0;
  const char* const first = rocksdb_iter_key(tailing.get(), &size);
  ASSERT_EQ(Put("b", "") + Put("d", ""), "");
  EXPECT_EQ(Rest(tailing.get()), "abcd");
  EXPECT_EQ(*first, 'a');
  rocksdb_iter_seek_to_first(plain.get());
  EXPECT_EQ(Rest(plain.get()), "ac");
  EXPECT_EQ(ErrorOf(rocksdb_iter_refresh, plain.get()), "");
  rocksdb_iter_seek_to_first(plain.get());
  EXPECT_EQ(Rest(plain.get()), "abcd");
}

TEST_F(CFunctions,
       OptionsOfIngestionsAndRestoresAreRefusedOnlyWhereTheyMatter) {
  ASSERT_EQ(Open(), "");
  const std::string file = path_ + ".table";
  const char* const name = file.c_str();
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), name), "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "k", 1, "in", 2),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  const auto ingest = [&] {
    return ErrorOf(rocksdb_ingest_external_file, db_, &name, 1, how.get());
  };
  rocksdb_ingestexternalfileoptions_set_allow_blocking_flush(how.get(), 0);
  rocksdb_ingestexternalfileoptions_set_allow_global_seqno(how.get(), 0);
  EXPECT_EQ(ingest(), "");
  EXPECT_THAT(ingest(), HasSubstr("allow_global_seqno"));

  const auto backups =
      Owned(rocksdb_backup_engine_open(options_, (path_ + ".backups").c_str(),
                                       nullptr),
            rocksdb_backup_engine_close);
  ASSERT_EQ(
      ErrorOf(rocksdb_backup_engine_create_new_backup, backups.get(), db_), "");
  Close();
  const auto keeping =
      Owned(rocksdb_restore_options_create(), rocksdb_restore_options_destroy);
  rocksdb_restore_options_set_keep_log_files(keeping.get(), 1);
  const auto restore = [&](const std::string& logs) {
    return ErrorOf(rocksdb_backup_engine_restore_db_from_latest_backup,
                   backups.get(), path_.c_str(), logs.c_str(), keeping.get());
  };
  EXPECT_THAT(restore(""), Refuses("keep_log_files"));
  std::filesystem::remove_all(path_);
  EXPECT_THAT(restore(path_ + ".logs"), Refuses("wal_dir"));
  ASSERT_EQ(restore(path_ + "/"), "");
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("k"), "in");
}

TEST_F(CFunctions, AnIngestionFailsWhereRocksDbRejectsIt) {
  ASSERT_EQ(Open(), "");
  const std::string first = path_ + ".first";
  const std::string last = path_ + ".last";
  const char* const names[] = {first.c_str(), last.c_str()};
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  for (const std::string& name : {first, last}) {
    ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), name.c_str()),
              "");
    ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "k", 1,
                      name.data(), name.size()),
              "");
    ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
  }
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  rocksdb_ingestexternalfileoptions_set_allow_global_seqno(how.get(), 0);
  EXPECT_THAT(ErrorOf(rocksdb_ingest_external_file, db_, names, 2, how.get()),
              HasSubstr("Invalid argument: Global seqno is required"));
  EXPECT_EQ(Get("k"), "absent");
  rocksdb_ingestexternalfileoptions_set_allow_global_seqno(how.get(), 1);
  rocksdb_ingestexternalfileoptions_set_allow_blocking_flush(how.get(), 0);
  ASSERT_EQ(Put("k", "not flushed"), "");
  EXPECT_THAT(ErrorOf(rocksdb_ingest_external_file, db_, names, 1, how.get()),
              HasSubstr("Invalid argument: External file requires flush"));
  ASSERT_EQ(Flush(), "");
  rocksdb_ingestexternalfileoptions_set_fail_if_not_bottommost_level(how.get(),
                                                                     1);
  EXPECT_THAT(ErrorOf(rocksdb_ingest_external_file, db_, names, 1, how.get()),
              HasSubstr("Try again"));
  EXPECT_EQ(Get("k"), "not flushed");
}

TEST_F(CFunctions, AnIngestionThatMustNotOverlapSeesAConcurrentWrite) {
  ASSERT_EQ(Open(), "");
  const std::string file = path_ + ".file";
  const char* const name = file.c_str();
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), name), "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "k", 1, "file", 4),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  rocksdb_ingestexternalfileoptions_set_allow_global_seqno(how.get(), 0);
  rocksdb_ingestexternalfileoptions_set_move_files(how.get(), 1);
  SyncPoints::Set("Ingester:Staged", [&] { EXPECT_EQ(Put("k", "put"), ""); });
  EXPECT_THAT(ErrorOf(rocksdb_ingest_external_file, db_, &name, 1, how.get()),
              StartsWith("Invalid argument: Global seqno is required"));
  SyncPoints::ClearAll();
  EXPECT_EQ(Get("k"), "put");
  EXPECT_TRUE(std::filesystem::exists(file));
  EXPECT_EQ(Put("later", ""), "");
}

TEST_F(CFunctions, EachBatchGetsItsSequenceNumberBesideOtherWriters) {
  constexpr size_t kThreads = 4;
  constexpr size_t kBatches = 5000;
  ASSERT_EQ(Open(), "");
  std::vector<uint64_t> numbers(kThreads * kBatches);
  std::vector<std::jthread> threads(kThreads);
  for (size_t thread = 0; thread < kThreads; ++thread) {
    threads[thread] = std::jthread([&, thread] {
      for (size_t i = 0; i < kBatches; ++i) {
        const auto batch =
            Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
        rocksdb_writebatch_put(batch.get(), "k", 1, "v", 1);
        EXPECT_EQ(ErrorOf(rocksdb_write, db_, write_, batch.get()), "");
        size_t size = 0;
        std::memcpy(&numbers[thread * kBatches + i],
                    rocksdb_writebatch_data(batch.get(), &size), 8);
      }
    });
  }
  threads.clear();
  std::ranges::sort(numbers);
  for (size_t i = 0; i < numbers.size(); ++i) ASSERT_EQ(numbers[i], i + 1);
}

TEST_F(CFunctions, AFilterLearnsWhetherItsCompactionIsFull) {
  std::string kinds;
  const auto create = [](void* its, rocksdb_compactionfiltercontext_t* context)
      -> rocksdb_compactionfilter_t* {
    *static_cast<std::string*>(its) +=
        rocksdb_compactionfiltercontext_is_full_compaction(context) != 0
            ? "full "
            : "partial ";
    return nullptr;
  };
  rocksdb_options_set_compaction_filter_factory(
      options_,
      rocksdb_compactionfilterfactory_create(&kinds, Keep, create, Name));
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(OpenWith({"a"}), "");
  Compact();
  EXPECT_EQ(std::exchange(kinds, ""), "full ");
  ASSERT_EQ(Put("z", ""), "");
  rocksdb_compact_range(db_, "z", 1, "z", 1);
  EXPECT_EQ(kinds, "partial ");
  Close();
}

TEST_F(CFunctions, AFilterThatIsToRespectSnapshotsIsRejected) {
  const auto filter =
      Owned(rocksdb_compactionfilter_create(nullptr, Keep, nullptr, Name),
            rocksdb_compactionfilter_destroy);
  rocksdb_compactionfilter_set_ignore_snapshots(filter.get(), 0);
  rocksdb_options_set_compaction_filter(options_, filter.get());
  EXPECT_THAT(Open(), Refuses("ignore_snapshots"));
}

TEST_F(CFunctions, ARestoreThatIsToKeepLogsSparesADatabaseWithoutAny) {
  ASSERT_EQ(Open(), "");
  const auto backups =
      Owned(rocksdb_backup_engine_open(options_, (path_ + ".backups").c_str(),
                                       nullptr),
            rocksdb_backup_engine_close);
  ASSERT_EQ(
      ErrorOf(rocksdb_backup_engine_create_new_backup, backups.get(), db_), "");
  const std::string large(6 << 20, 'v');  // So that the close flushes.
  ASSERT_EQ(Put("later", large), "");
  Close();
  for (const auto& entry : std::filesystem::directory_iterator(path_)) {
    ASSERT_NE(entry.path().extension(), ".log");
  }
  const auto how =
      Owned(rocksdb_restore_options_create(), rocksdb_restore_options_destroy);
  rocksdb_restore_options_set_keep_log_files(how.get(), 1);
  EXPECT_THAT(ErrorOf(rocksdb_backup_engine_restore_db_from_latest_backup,
                      backups.get(), path_.c_str(), "", how.get()),
              Refuses("keep_log_files"));
  ASSERT_EQ(Open(), "");
  EXPECT_TRUE(Get("later") == large);
}

TEST_F(CFunctions, ARestoreOverwritesNoFileOfTheUser) {
  ASSERT_EQ(Open(), "");
  const auto backups =
      Owned(rocksdb_backup_engine_open(options_, (path_ + ".backups").c_str(),
                                       nullptr),
            rocksdb_backup_engine_close);
  ASSERT_EQ(
      ErrorOf(rocksdb_backup_engine_create_new_backup, backups.get(), db_), "");
  Close();
  std::ofstream(path_ + "/OPTIONS") << "mine";
  std::ofstream(path_ + "/20270102.log") << "mine";
  const auto how =
      Owned(rocksdb_restore_options_create(), rocksdb_restore_options_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_backup_engine_restore_db_from_latest_backup,
                    backups.get(), path_.c_str(), "", how.get()),
            "");
  ASSERT_EQ(Open(), "");
  EXPECT_TRUE(std::filesystem::exists(path_ + "/OPTIONS.before-restore"));
  EXPECT_TRUE(std::filesystem::exists(path_ + "/20270102.log"));
}

TEST_F(CFunctions, ADirectoryOfRocksDbIsLeftAloneWithAdvice) {
  ASSERT_EQ(Open(), "");
  const auto backups =
      Owned(rocksdb_backup_engine_open(options_, (path_ + ".backups").c_str(),
                                       nullptr),
            rocksdb_backup_engine_close);
  ASSERT_EQ(
      ErrorOf(rocksdb_backup_engine_create_new_backup, backups.get(), db_), "");
  const TemporaryDirectory theirs("functions_test_rocksdb");
  const std::map<std::string, std::string> files = {
      {"CURRENT", "MANIFEST-000005\n"},
      {"MANIFEST-000005", "x"},
      {"IDENTITY", "x"},
      {"000004.log", ""},
      {"LOG", "x"}};
  for (const auto& [name, bytes] : files) theirs.Write(name, bytes);
  const char* const path = theirs.path().c_str();
  const auto restore =
      Owned(rocksdb_restore_options_create(), rocksdb_restore_options_destroy);
  size_t count = 0;
  for (const std::string& error :
       {ErrorOf(rocksdb_open, options_, path),
        ErrorOf(rocksdb_open_for_read_only, options_, path, 0),
        ErrorOf(rocksdb_list_column_families, options_, path, &count),
        ErrorOf(rocksdb_destroy_db, options_, path),
        ErrorOf(rocksdb_repair_db, options_, path),
        ErrorOf(rocksdb_backup_engine_restore_db_from_latest_backup,
                backups.get(), path, path, restore.get())}) {
    EXPECT_THAT(error, HasSubstr("lissom import"));
  }
  std::map<std::string, std::string> now;
  for (const auto& entry : std::filesystem::directory_iterator(path)) {
    now[entry.path().filename()] = ReadFile(entry.path());
  }
  EXPECT_EQ(now, files);
}

TEST_F(CFunctions, ARestoreReplacesADatabaseOnlyWithAnIntactBackup) {
  ASSERT_EQ(OpenWith({"k"}), "");
  // In the directory of the database, as grocksdb does it.
  const auto backups =
      Owned(rocksdb_backup_engine_open(options_, path_.c_str(), nullptr),
            rocksdb_backup_engine_close);
  ASSERT_EQ(
      ErrorOf(rocksdb_backup_engine_create_new_backup, backups.get(), db_), "");
  ASSERT_EQ(Put("k", "later"), "");
  const auto given =
      Owned(rocksdb_restore_options_create(), rocksdb_restore_options_destroy);
  const auto restore = [&] {
    return ErrorOf(rocksdb_backup_engine_restore_db_from_latest_backup,
                   backups.get(), path_.c_str(), "", given.get());
  };
  EXPECT_THAT(restore(), StartsWith("IO error: "));  // It is open.
  Close();
  ASSERT_EQ(restore(), "");
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("k"), "k");
  EXPECT_EQ(Put("k", "latest"), "");
  Close();
  for (const auto& entry : std::filesystem::recursive_directory_iterator(
           path_ + "/lissom-backups")) {
    if (entry.path().extension() == ".sst")
      std::filesystem::resize_file(entry, 10);
  }
  EXPECT_THAT(restore(), StartsWith("Corruption: "));
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("k"), "latest");
}

TEST_F(CFunctions, AFeedHasRocksDbsBatchesAndHidesNoOtherChange) {
  rocksdb_options_set_WAL_size_limit_MB(options_, 1);
  ASSERT_EQ(OpenWith({"k"}), "");
  const std::string file = directory_.Write("table", "is replaced");
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), file.c_str()),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "k", 1, "in", 2),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  const char* const name = file.c_str();
  ASSERT_EQ(ErrorOf(rocksdb_ingest_external_file, db_, &name, 1, how.get()),
            "");
  EXPECT_EQ(Get("k"), "in");
  rocksdb_ingestexternalfileoptions_set_ingest_behind(how.get(), 1);
  EXPECT_THAT(ErrorOf(rocksdb_ingest_external_file, db_, &name, 1, how.get()),
              Refuses("ingest_behind"));
  std::string errors = Put("logged", "");
  rocksdb_writeoptions_disable_WAL(write_, 1);
  errors += Put("not logged", "");
  rocksdb_writeoptions_disable_WAL(write_, 0);
  ASSERT_EQ(errors + Put("after the gap", ""), "");

  const auto feed = Owned(rocksdb_get_updates_since(db_, 0, nullptr, nullptr),
                          rocksdb_wal_iter_destroy);
  const auto batch = Owned(rocksdb_wal_iter_get_batch(feed.get(), nullptr),
                           rocksdb_writebatch_destroy);
  size_t size = 0;
  const char* const bytes = rocksdb_writebatch_data(batch.get(), &size);
  EXPECT_EQ(std::string(bytes, size),
            std::string("\1\0\0\0\0\0\0\0\1\0\0\0\1\1k\1k", 17));
  const auto ends_at_gap = [](const std::string& batches, const char* next) {
    return AllOf(StartsWith(batches + "NotFound: Gap in sequence numbers"),
                 EndsWith(std::string(" at ") + next));
  };
  for (int session = 0; session < 2; ++session) {
    EXPECT_THAT(Since(0), ends_at_gap("1 ", "3"));
    EXPECT_THAT(Since(3), ends_at_gap("3 ", "5"));
    EXPECT_THAT(Since(4), ends_at_gap("", "5"));
    EXPECT_EQ(Since(5), "5 ");
    ASSERT_EQ(Open(), "");
  }
}

TEST_F(CFunctions, AFeedPassesTheSequenceNumbersOfFamilies) {
  rocksdb_options_set_WAL_size_limit_MB(options_, 1);
  rocksdb_writeoptions_disable_WAL(write_, 1);
  ASSERT_EQ(OpenWith({"not logged"}), "");
  rocksdb_writeoptions_disable_WAL(write_, 0);
  auto* const family =
      rocksdb_create_column_family(db_, options_, "other", nullptr);
  EXPECT_EQ(Put("k", ""), "");
  EXPECT_EQ(ErrorOf(rocksdb_drop_column_family, db_, family), "");
  rocksdb_column_family_handle_destroy(family);
  EXPECT_EQ(Since(2), "3 ");
  ASSERT_EQ(OpenWith({"k"}), "");
  EXPECT_EQ(Since(2), "3 5 ");
}

// As in RocksDB, such a batch has the sequence number of the next change, and a
// feed neither begins nor ends with it.
TEST_F(CFunctions, AFeedReturnsTheBatchesThatHaveOnlyLogData) {
  const auto batch =
      Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
  rocksdb_writebatch_put_log_data(batch.get(), "note", 4);
  const auto note = [&] {
    return ErrorOf(rocksdb_write, db_, write_, batch.get());
  };
  rocksdb_options_set_WAL_size_limit_MB(options_, 1);
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(note(), "");
  EXPECT_EQ(Since(1), "1 ");
  ASSERT_EQ(Flush(), "");
  ASSERT_EQ(note(), "");
  ASSERT_EQ(Put("b", ""), "");
  EXPECT_EQ(Since(1), "1 2 2 2 ");
  EXPECT_EQ(Since(2), "2 ");
  ASSERT_EQ(note(), "");
  ASSERT_EQ(OpenWith({"c"}), "");
  EXPECT_EQ(Since(2), "2 3 3 ");
  const auto feed = Owned(rocksdb_get_updates_since(db_, 2, nullptr, nullptr),
                          rocksdb_wal_iter_destroy);
  rocksdb_wal_iter_next(feed.get());
  const auto found = Owned(rocksdb_wal_iter_get_batch(feed.get(), nullptr),
                           rocksdb_writebatch_destroy);
  size_t size = 0;
  const char* const bytes = rocksdb_writebatch_data(found.get(), &size);
  EXPECT_THAT(std::string(bytes, size), EndsWith("note"));
}

TEST_F(CFunctions, ADatabaseInMemoryTouchesNoFile) {
  const auto env = Owned(rocksdb_create_mem_env(), rocksdb_env_destroy);
  rocksdb_options_set_env(options_, env.get());
  ASSERT_EQ(OpenWith({"k"}), "");
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("k"), "k");
  const auto checkpoint = Owned(rocksdb_checkpoint_object_create(db_, nullptr),
                                rocksdb_checkpoint_object_destroy);
  EXPECT_EQ(ErrorOf(rocksdb_checkpoint_create, checkpoint.get(),
                    (path_ + "/below/copy").c_str(), 0),
            "");
  EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(CFunctions, StatisticsAddUpOverReopens) {
  rocksdb_options_enable_statistics(options_);
  for (int i = 0; i < 2; ++i) ASSERT_EQ(OpenWith({"k"}), "");
  constexpr uint32_t kKeysWritten = 58;
  EXPECT_EQ(rocksdb_options_statistics_get_ticker_count(options_, kKeysWritten),
            2u);
  const auto stats =
      Owned(rocksdb_property_value(db_, "rocksdb.stats"), rocksdb_free);
  EXPECT_THAT(stats.get(), HasSubstr("Cumulative writes: 1 writes, 1 keys"));
}

}  // namespace
}  // namespace lissom::functions_test
