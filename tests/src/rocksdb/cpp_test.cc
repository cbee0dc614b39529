// Tests what the headers of RocksDB's C++ API do that cpp_random_calls.cc
// cannot compare with Debian's RocksDB.
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/utilities/db_ttl.h>
#include <rocksdb/utilities/options_util.h>

#include <array>
#include <atomic>
#include <cstdio>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/latch.h"

namespace lissom::rocksdb_cpp_test {
namespace {

using rocksdb::Slice;
using rocksdb::Status;
using testing::HasSubstr;

MATCHER(IsOk, "") {
  *result_listener << arg.ToString();
  return arg.ok();
}

class CppApi : public testing::Test {
 protected:
  CppApi() {
    options_.create_if_missing = true;
    options_.env = env_.get();
  }
  Status Open() { return rocksdb::DB::Open(options_, "/db", &db_); }
  std::string Get(const Slice& key, const rocksdb::ReadOptions& read = {}) {
    std::string value;
    const Status status = db_->Get(read, key, &value);
    return status.ok() ? value : status.ToString();
  }

  const std::unique_ptr<rocksdb::Env> env_{
      rocksdb::NewMemEnv(rocksdb::Env::Default())};
  rocksdb::Options options_;
  std::unique_ptr<rocksdb::DB> db_;
};

struct Throwing final : rocksdb::AssociativeMergeOperator,
                        rocksdb::CompactionFilter,
                        rocksdb::Logger {
  const char* Name() const override { return "Throwing"; }
  bool Merge(const Slice&, const Slice*, const Slice&, std::string*,
             Logger*) const override {
    throw std::runtime_error("merge");
  }
  bool Filter(int, const Slice&, const Slice&, std::string*,
              bool*) const override {
    ++filtered;
    throw std::runtime_error("filter");
  }
  using Logger::Logv;
  void Logv(const char*, va_list) override { throw std::runtime_error("log"); }

  mutable std::atomic<int> filtered = 0;
};

TEST_F(CppApi, AMergeOrACompactionFailsIfItsCallbackThrows) {
  const auto throwing = std::make_shared<Throwing>();
  options_.merge_operator = throwing;
  options_.compaction_filter = throwing.get();
  options_.info_log = throwing;
  ASSERT_THAT(Open(), IsOk());
  ASSERT_THAT(db_->Put({}, "a", "1"), IsOk());
  rocksdb::CompactRangeOptions forced;
  forced.bottommost_level_compaction =
      rocksdb::BottommostLevelCompaction::kForce;
  EXPECT_EQ(db_->CompactRange(forced, nullptr, nullptr).ToString(),
            "Operation aborted: a callback threw: filter");
  EXPECT_GT(throwing->filtered, 0);
  EXPECT_EQ(Get("a"), "1");
  ASSERT_THAT(db_->Merge({}, "a", "2"), IsOk());
  EXPECT_THAT(Get("a"), testing::StartsWith("Corruption: "));
}

TEST_F(CppApi, AFilterFactoryThatThrowsFailsTheCompactionAndIsLogged) {
  struct Factory final : rocksdb::CompactionFilterFactory, rocksdb::Logger {
    const char* Name() const override { return "Factory"; }
    std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
        const rocksdb::CompactionFilter::Context&) override {
      throw std::runtime_error("no filter today");
    }
    using Logger::Logv;
    void Logv(const char* format, va_list arguments) override {
      std::array<char, 1000> line{};
      std::vsnprintf(line.data(), line.size(), format, arguments);
      if (std::string(line.data()).contains("no filter today")) ++logged;
    }
    std::atomic<int> logged = 0;
  };
  const auto factory = std::make_shared<Factory>();
  options_.compaction_filter_factory = factory;
  options_.info_log = factory;
  ASSERT_THAT(Open(), IsOk());
  ASSERT_THAT(db_->Put({}, "a", "1"), IsOk());
  EXPECT_TRUE(db_->CompactRange({}, nullptr, nullptr).IsAborted());
  EXPECT_EQ(Get("a"), "1");
  db_.reset();
  EXPECT_GT(factory->logged, 0);
}

TEST_F(CppApi, APrefixExtractorThatThrowsFailsTheIterator) {
  struct Picky final : rocksdb::SliceTransform {
    const char* Name() const override { return "Picky"; }
    Slice Transform(const Slice& key) const override {
      if (key == "a2") throw std::runtime_error("transform");
      return {key.data(), 1};
    }
    bool InDomain(const Slice& key) const override {
      if (key == "b") throw std::runtime_error("domain");
      return true;
    }
  };
  options_.prefix_extractor = std::make_shared<Picky>();
  ASSERT_THAT(Open(), IsOk());
  for (const char* key : {"a1", "a2", "b1", "c1"}) {
    ASSERT_THAT(db_->Put({}, key, ""), IsOk());
  }
  const auto scan = [this](const Slice& from) {
    rocksdb::ReadOptions read;
    read.prefix_same_as_start = true;
    const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(read));
    std::string keys;
    for (it->Seek(from); it->Valid(); it->Next()) keys += it->key().ToString();
    return keys + " " + it->status().ToString();
  };
  const std::string threw = " Operation aborted: the prefix extractor threw: ";
  EXPECT_EQ(scan("a"), "a1" + threw + "transform");
  EXPECT_EQ(scan("b"), threw + "domain");
  EXPECT_EQ(scan("c"), "c1 OK");
}

// Its first call waits until the database rejects writes, and each call reads.
struct ReadsAtClose final : rocksdb::CompactionFilter {
  const char* Name() const override { return "ReadsAtClose"; }
  bool Filter(int, const Slice&, const Slice&, std::string*,
              bool*) const override {
    if (calls++ == 0) {
      has_begun.count_down();
      while (db->SyncWAL().ok()) std::this_thread::yield();
    }
    std::string value;
    const bool is_found = db->Get({}, family, "meta", &value).ok();
    if (!is_found) ++failures;
    return !is_found;
  }

  rocksdb::DB* db = nullptr;
  rocksdb::ColumnFamilyHandle* family = nullptr;
  mutable Latch has_begun{1};
  mutable std::atomic<int> calls = 0;
  mutable std::atomic<int> failures = 0;
};

TEST_F(CppApi, AFilterReadsThroughADestroyedHandleDuringTheClose) {
  // A comparator of the program adds a step to the close.
  static const struct Plain final : rocksdb::Comparator {
    const char* Name() const override { return "Plain"; }
    int Compare(const Slice& a, const Slice& b) const override {
      return a.compare(b);
    }
  } kPlain;
  options_.comparator = &kPlain;
  options_.level0_file_num_compaction_trigger = 2;
  for (const bool calls_close : {false, true}) {
    ReadsAtClose filter;
    options_.compaction_filter = &filter;
    ASSERT_THAT(Open(), IsOk());
    filter.db = db_.get();
    ASSERT_THAT(db_->CreateColumnFamily({}, "meta", &filter.family), IsOk());
    ASSERT_THAT(db_->Put({}, filter.family, "meta", "1"), IsOk());
    for (int table = 0; table < 2; ++table) {
      ASSERT_THAT(db_->Put({}, "a", "1"), IsOk());
      ASSERT_THAT(db_->Flush({}), IsOk());
    }
    filter.has_begun.wait();
    EXPECT_THAT(db_->DestroyColumnFamilyHandle(filter.family), IsOk());
    if (calls_close) {
      EXPECT_THAT(db_->Close(), IsOk());
    }
    db_.reset();
    EXPECT_EQ(filter.failures, 0) << calls_close;
    options_.compaction_filter = nullptr;
    ASSERT_THAT(rocksdb::DestroyDB("/db", options_), IsOk());
  }
}

TEST_F(CppApi, AKeyForWhichTheComparatorThrowsIsNotWritten) {
  static const struct Picky final : rocksdb::Comparator {
    const char* Name() const override { return "Picky"; }
    int Compare(const Slice& a, const Slice& b) const override {
      if (a == "bad" || b == "bad") throw std::runtime_error("compare");
      return a.compare(b);
    }
  } kPicky;
  options_.comparator = &kPicky;
  ASSERT_THAT(Open(), IsOk());
  ASSERT_THAT(db_->Put({}, "a", "1"), IsOk());
  EXPECT_TRUE(db_->Put({}, "bad", "2").IsAborted());
  EXPECT_EQ(Get("a"), "1");
  EXPECT_THAT(Get("bad"), HasSubstr("the comparator has thrown"));
  db_.reset();
  ASSERT_THAT(Open(), IsOk());
  EXPECT_EQ(Get("a"), "1");
}

TEST_F(CppApi, WhatIsNotSupportedSaysSo) {
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  EXPECT_TRUE(rocksdb::LoadOptionsFromFile(rocksdb::ConfigOptions(), "OPTIONS",
                                           &options_, &families)
                  .IsNotSupported());
  rocksdb::Env* env = nullptr;
  std::shared_ptr<rocksdb::Env> guard;
  EXPECT_TRUE(rocksdb::Env::CreateFromUri({}, "hdfs://", "", &env, &guard)
                  .IsNotSupported());
  options_.compaction_style = rocksdb::kCompactionStyleFIFO;
  EXPECT_TRUE(Open().IsNotSupported());
  EXPECT_EQ(db_, nullptr);
  options_.compaction_style = rocksdb::kCompactionStyleLevel;
  ASSERT_THAT(Open(), IsOk());
  rocksdb::ReadOptions read;
  read.read_tier = rocksdb::kPersistedTier;
  EXPECT_THAT(Get("a", read),
              testing::StartsWith("Not implemented: read_tier"));
}

// A field that the library does not know would make Open fail as soon as a
// program changes it.
TEST_F(CppApi, TheLibraryAcceptsEveryField) {
  std::string of_database;
  std::string of_family;
  options_.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>()
      ->filter_policy.reset(rocksdb::NewBloomFilterPolicy(9.5));
  options_.max_open_files = 99;
  options_.wal_dir = "a;b";
  options_.compaction_options_fifo.allow_compaction = true;
  options_.bottommost_compression_opts.enabled = true;
  options_.prefix_extractor.reset(rocksdb::NewCappedPrefixTransform(3));
  ASSERT_THAT(GetStringFromDBOptions(&of_database, options_), IsOk());
  ASSERT_THAT(GetStringFromColumnFamilyOptions(&of_family, options_), IsOk());
  rocksdb::Options parsed;
  ASSERT_THAT(GetOptionsFromString(parsed, of_database + of_family, &parsed),
              IsOk());
  std::string again;
  ASSERT_THAT(GetStringFromDBOptions(&again, parsed), IsOk());
  EXPECT_EQ(again, of_database);
  ASSERT_THAT(GetStringFromColumnFamilyOptions(&again, parsed), IsOk());
  EXPECT_EQ(again, of_family);
}

TEST_F(CppApi, AStringKeepsTheObjectsThatItDoesNotName) {
  const auto merger = std::make_shared<Throwing>();
  options_.merge_operator = merger;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(4 << 20);
  options_.table_factory.reset(NewBlockBasedTableFactory(table));
  ASSERT_THAT(
      GetOptionsFromString(
          options_, "block_based_table_factory={block_size=1K}", &options_),
      IsOk());
  EXPECT_EQ(options_.merge_operator, merger);
  EXPECT_EQ(options_.env, env_.get());
  EXPECT_EQ(
      options_.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>()
          ->block_cache,
      table.block_cache);
  ASSERT_THAT(
      GetOptionsFromString(options_, "merge_operator=nullptr", &options_),
      IsOk());
  EXPECT_EQ(options_.merge_operator, nullptr);
}

TEST_F(CppApi, NoOptionOfAStringIsDropped) {
  rocksdb::DBOptions database;
  rocksdb::ColumnFamilyOptions family;
  EXPECT_TRUE(
      GetDBOptionsFromString(database, "write_buffer_size=1M", &database)
          .IsInvalidArgument());
  EXPECT_TRUE(
      GetColumnFamilyOptionsFromString(family, "max_open_files=5", &family)
          .IsInvalidArgument());
  ASSERT_THAT(GetDBOptionsFromString(database, "rate_limiter_bytes_per_sec=1M",
                                     &database),
              IsOk());
  EXPECT_NE(database.rate_limiter, nullptr);
}

TEST_F(CppApi, ALoggerGetsNoLinesBelowItsLevel) {
  struct Forwarder final : rocksdb::Logger {
    using Logger::Logv;
    void Logv(rocksdb::InfoLogLevel, const char*, va_list) override { ++lines; }
    int lines = 0;
  } logger;
  logger.SetInfoLogLevel(rocksdb::WARN_LEVEL);
  rocksdb::Info(&logger, "dropped");
  rocksdb::Warn(&logger, "kept");
  EXPECT_EQ(logger.lines, 1);
}

TEST_F(CppApi, FamiliesWithTheSameOptionsShareOneCache) {
  ASSERT_THAT(Open(), IsOk());
  rocksdb::ColumnFamilyHandle* family = nullptr;
  ASSERT_THAT(db_->CreateColumnFamily(options_, "other", &family), IsOk());
  const std::unique_ptr<rocksdb::ColumnFamilyHandle> owner(family);
  ASSERT_THAT(db_->Put({}, "a", "1"), IsOk());
  ASSERT_THAT(db_->Put({}, family, "b", "2"), IsOk());
  uint64_t sum = 0;
  ASSERT_TRUE(
      db_->GetAggregatedIntProperty("rocksdb.block-cache-capacity", &sum));
  EXPECT_EQ(sum, 32U << 20);
  ASSERT_TRUE(db_->GetAggregatedIntProperty("rocksdb.estimate-num-keys", &sum));
  EXPECT_EQ(sum, 2U);
}

TEST_F(CppApi, GetOptionsShowsWhatSetOptionsHasChanged) {
  ASSERT_THAT(Open(), IsOk());
  ASSERT_THAT(db_->SetOptions({{"write_buffer_size", "1M"}}), IsOk());
  EXPECT_TRUE(
      db_->SetOptions({{"write_buffer_size", "x"}}).IsInvalidArgument());
  EXPECT_EQ(db_->GetOptions().write_buffer_size, 1U << 20);
  EXPECT_NE(db_->GetOptions().info_log, nullptr);
}

TEST_F(CppApi, PinnedSlicesOutliveTheirSources) {
  ASSERT_THAT(Open(), IsOk());
  const std::string large(5000, 'x');
  ASSERT_THAT(db_->Put({}, "a", large), IsOk());
  ASSERT_THAT(db_->Put({}, "b", "2"), IsOk());
  rocksdb::ReadOptions pinning;
  pinning.pin_data = true;
  std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(pinning));
  it->SeekToFirst();
  const Slice key = it->key();
  it->Next();
  EXPECT_EQ(key, "a");
  it.reset();
  rocksdb::PinnableSlice value;
  ASSERT_THAT(db_->Get({}, db_->DefaultColumnFamily(), "a", &value), IsOk());
  db_.reset();
  EXPECT_EQ(value.ToString(), large);
}

TEST_F(CppApi, AFeedOfUnloggedWritesIsNotValidAndSaysWhy) {
  ASSERT_THAT(Open(), IsOk());
  rocksdb::WriteOptions unlogged;
  unlogged.disableWAL = true;
  ASSERT_THAT(db_->Put(unlogged, "a", "1"), IsOk());
  for (int flushes = 0; flushes < 2; ++flushes) {
    std::unique_ptr<rocksdb::TransactionLogIterator> updates;
    ASSERT_THAT(db_->GetUpdatesSince(1, &updates), IsOk());
    EXPECT_FALSE(updates->Valid());
    EXPECT_FALSE(updates->status().ok());
    ASSERT_THAT(db_->Flush({}), IsOk());
  }
  // If later writes are in the WAL, a reader must not wait for them forever.
  ASSERT_THAT(db_->Put({}, "b", "2"), IsOk());
  std::unique_ptr<rocksdb::TransactionLogIterator> updates;
  EXPECT_FALSE(db_->GetUpdatesSince(1, &updates).ok());
}

TEST_F(CppApi, CompactRangeAndBatchesReturnTheirErrors) {
  ASSERT_THAT(Open(), IsOk());
  std::atomic<bool> canceled = true;
  rocksdb::CompactRangeOptions options;
  options.canceled = &canceled;
  EXPECT_TRUE(
      db_->CompactRange(options, nullptr, nullptr).IsManualCompactionPaused());
  rocksdb::WriteBatch small(0, /*max_bytes=*/20);
  EXPECT_TRUE(small.Put("a", std::string(30, 'x')).IsAborted());
  rocksdb::WriteBatch garbage(std::string("no batch at all"));
  rocksdb::WriteBatch::Handler handler;
  EXPECT_FALSE(garbage.Iterate(&handler).ok());
  EXPECT_FALSE(db_->Write({}, &garbage).ok());
  EXPECT_TRUE(db_->Write({}, nullptr).IsInvalidArgument());
  ASSERT_THAT(db_->Close(), IsOk());
  EXPECT_FALSE(db_->Put({}, "a", "1").ok());
}

TEST_F(CppApi, ADatabaseWithATtlOpensWithAMergeOperator) {
  options_.merge_operator = std::make_shared<Throwing>();
  std::unique_ptr<rocksdb::DBWithTTL> db;
  ASSERT_THAT(rocksdb::DBWithTTL::Open(options_, "/db", &db, 1 << 20), IsOk());
  ASSERT_THAT(db->Put({}, "a", "1"), IsOk());
  EXPECT_TRUE(db->Merge({}, "a", "2").IsNotSupported());
  ASSERT_THAT(rocksdb::DBWithTTL::Open(options_, "/db", &db, 1 << 20,
                                       /*read_only=*/true),
              IsOk());
  db_ = std::move(db);
  EXPECT_EQ(Get("a"), "1");
  EXPECT_TRUE(
      rocksdb::DB::OpenForReadOnly(options_, "/db", &db_).IsNotSupported());
}

TEST_F(CppApi, ThreadsShareTheHandlesOfOptions) {
  ASSERT_THAT(Open(), IsOk());
  ASSERT_THAT(db_->Put({}, "a", "old"), IsOk());
  rocksdb::ManagedSnapshot before(db_.get());
  const auto work = [&] {
    for (int i = 0; i < 8; ++i) {
      rocksdb::WriteOptions write;
      write.low_pri = i % 2 == 0;
      EXPECT_THAT(db_->Put(write, "a", "new"), IsOk());
      rocksdb::ReadOptions read(i % 2 == 0, i % 4 < 2);
      EXPECT_EQ(Get("a", read), "new");
      read.snapshot = before.snapshot();
      EXPECT_EQ(Get("a", read), "old");
    }
  };
  std::thread other(work);
  work();
  other.join();
}

}  // namespace
}  // namespace lissom::rocksdb_cpp_test
