// Tests the details of RocksDB's C++ API on which callbacks and programs that
// plan their own compactions rely.
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>

#include <atomic>
#include <cstdio>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cpp_callbacks_test {
namespace {

using rocksdb::Slice;
using testing::HasSubstr;
using testing::Not;

#define ASSERT_DONE(call) ASSERT_EQ((call).ToString(), "OK")

struct Append final : rocksdb::AssociativeMergeOperator {
  const char* Name() const override { return "append"; }
  bool Merge(const Slice&, const Slice* old, const Slice& more,
             std::string* all, rocksdb::Logger* log) const override {
    if (more == "log") rocksdb::Error(log, "the operator's line %d", 1);
    *all = (old == nullptr ? "" : old->ToString()) + more.ToString();
    return true;
  }
};

// It has no partial merges, so a flush keeps its operands apart.
struct AppendToValue final : rocksdb::MergeOperator {
  const char* Name() const override { return "append"; }
  bool FullMergeV2(const MergeOperationInput& input,
                   MergeOperationOutput* output) const override {
    std::string& all = output->new_value;
    if (input.existing_value != nullptr) all = input.existing_value->ToString();
    for (const Slice& more : input.operand_list) all += more.ToStringView();
    return true;
  }
};

// Decides about an operand by its first byte, and removes the value "stale".
struct ByFirstByte final : rocksdb::CompactionFilter {
  const char* Name() const override { return "by first byte"; }
  Decision FilterV2(int, const Slice&, ValueType type, const Slice& value,
                    std::string* changed, std::string*) const override {
    if (type == kValue) {
      return value == "stale" ? Decision::kRemove : Decision::kKeep;
    }
    if (value.starts_with("!")) throw std::runtime_error("the filter threw");
    if (value.starts_with("-")) return Decision::kRemove;
    if (!value.starts_with("~")) return Decision::kKeep;
    *changed = value.ToString().substr(1);
    return Decision::kChangeValue;
  }
};

class CppCallbacks : public testing::Test {
 protected:
  CppCallbacks() {
    options_.create_if_missing = true;
    options_.disable_auto_compactions = true;
    options_.merge_operator = std::make_shared<AppendToValue>();
  }
  rocksdb::Status Open() {
    db_.reset();
    return rocksdb::DB::Open(options_, path_, &db_);
  }
  std::string Get(const Slice& key,
                  const rocksdb::Snapshot* snapshot = nullptr) {
    rocksdb::ReadOptions read;
    read.snapshot = snapshot;
    std::string value;
    const rocksdb::Status status = db_->Get(read, key, &value);
    return status.ok() ? value : status.IsNotFound() ? "absent" : "error";
  }
  void Merge(const Slice& key, const std::vector<std::string>& operands) {
    for (const std::string& operand : operands) {
      ASSERT_DONE(db_->Merge({}, key, operand));
    }
  }
  rocksdb::Status Compact() { return db_->CompactRange({}, nullptr, nullptr); }
  std::string TextOf(const std::string& file) const {
    std::ostringstream text;
    text << std::ifstream(path_ + "/" + file).rdbuf();
    return text.str();
  }

  const TemporaryDirectory directory_{"cpp_callbacks"};
  std::string path_ = directory_.path() + "/db";
  ByFirstByte filter_;
  rocksdb::Options options_;
  std::unique_ptr<rocksdb::DB> db_;
};

TEST_F(CppCallbacks, AFilterRemovesAndChangesOperands) {
  options_.compaction_filter = &filter_;
  ASSERT_DONE(Open());
  ASSERT_DONE(db_->Put({}, "base", "v"));
  ASSERT_DONE(db_->Put({}, "kept", "v"));
  ASSERT_DONE(db_->Put({}, "stale", "stale"));
  ASSERT_DONE(db_->Flush({}));
  Merge("base", {"-1", "2", "-3", "~4", "~", "-5"});
  Merge("kept", {"-1"});
  Merge("none", {"-1", "-2"});
  Merge("stale", {"-1"});
  ASSERT_DONE(Compact());
  EXPECT_EQ(Get("base"), "v24");
  EXPECT_EQ(Get("kept"), "v");
  EXPECT_EQ(Get("none"), "absent");
  EXPECT_EQ(Get("stale"), "absent");
}

TEST_F(CppCallbacks, FilterGetsOnlyValuesAndFilterMergeOperandOnlyOperands) {
  struct Old final : rocksdb::CompactionFilter {
    const char* Name() const override { return "old"; }
    bool Filter(int, const Slice&, const Slice& value, std::string*,
                bool*) const override {
      return value == "1";
    }
    bool FilterMergeOperand(int, const Slice&,
                            const Slice& operand) const override {
      return operand == "2";
    }
  };
  static const Old kFilter;
  options_.compaction_filter = &kFilter;
  ASSERT_DONE(Open());
  Merge("merged", {"1", "2", "3"});
  ASSERT_DONE(db_->Put({}, "put", "2"));
  ASSERT_DONE(Compact());
  EXPECT_EQ(Get("merged") + "," + Get("put"), "13,2");
}

TEST_F(CppCallbacks, AFilterLeavesTheOperandsThatASnapshotReads) {
  options_.compaction_filter = &filter_;
  ASSERT_DONE(Open());
  Merge("key", {"-1", "~2"});
  const rocksdb::Snapshot* const snapshot = db_->GetSnapshot();
  Merge("key", {"-3", "4"});
  ASSERT_DONE(Compact());
  EXPECT_EQ(Get("key", snapshot), "-1~2");
  EXPECT_EQ(Get("key"), "-1~24");
  db_->ReleaseSnapshot(snapshot);
}

TEST_F(CppCallbacks, AFilterThatThrowsAtAnOperandChangesNothing) {
  options_.compaction_filter = &filter_;
  ASSERT_DONE(Open());
  Merge("key", {"1", "!", "-"});
  EXPECT_THAT(Compact().ToString(), HasSubstr("the filter threw"));
  EXPECT_EQ(Get("key"), "1!-");
}

// A compaction reads a chain of more than 4 MiB from its input a second time.
TEST_F(CppCallbacks, ALongChainKeepsTheFiltersDecisions) {
  options_.compaction_filter = &filter_;
  ASSERT_DONE(Open());
  std::map<std::string, std::string> expected;
  for (const std::string marks :
       {"..-......", "......~..", "-......", ".~.-.~.-.~.-."}) {
    for (char digit = 'a'; const char mark : marks) {
      const std::string operand = mark + std::string(1 << 20, digit++);
      Merge(marks, {operand});
      if (mark != '-') expected[marks] += operand.substr(mark == '~' ? 1 : 0);
    }
  }
  ASSERT_DONE(Compact());
  for (const auto& [key, value] : expected)
    EXPECT_TRUE(Get(key) == value) << key;
}

// Without the marked operands, every read must agree with a model at all times.
TEST_F(CppCallbacks, FilteredOperandsAgreeWithAModel) {
  Random random(TestSeed());
  options_.compaction_filter = &filter_;
  options_.disable_auto_compactions = false;
  options_.level0_file_num_compaction_trigger = 2;
  ASSERT_DONE(Open());
  using Model = std::map<std::string, std::string>;
  Model model;
  std::map<const rocksdb::Snapshot*, Model> snapshots;
  const auto check = [&](Model& expected, const rocksdb::Snapshot* snapshot) {
    for (const char* const key : {"a", "b", "c"}) {
      std::string value = Get(key, snapshot);
      std::erase(value, '-');
      std::erase(value, '~');
      ASSERT_EQ(value == "absent" ? "" : value, expected[key]) << key;
    }
  };
  for (int step = 0; step < 1000; ++step) {
    const std::string key(1, static_cast<char>('a' + random.Next() % 3));
    const std::string number = std::to_string(step) + ",";
    const uint64_t choice = random.Next() % 40;
    if (choice < 30) {
      Merge(key, {choice < 10 ? "-" : choice < 20 ? "~" + number : number});
      if (choice >= 10) model[key] += number;
    } else if (choice == 30) {
      ASSERT_DONE(db_->Put({}, key, model[key] = number));
    } else if (choice < 33) {
      ASSERT_DONE(choice == 31
                      ? db_->Delete({}, key)
                      : db_->DeleteRange({}, db_->DefaultColumnFamily(), key,
                                         key + "z"));
      model.erase(key);
    } else if (choice < 35) {
      snapshots[db_->GetSnapshot()] = model;
    } else if (choice < 37 && !snapshots.empty()) {
      db_->ReleaseSnapshot(snapshots.extract(snapshots.begin()).key());
    } else {
      ASSERT_DONE(choice == 39 ? Compact() : db_->Flush({}));
      ASSERT_NO_FATAL_FAILURE(check(model, nullptr));
      for (auto& [snapshot, its] : snapshots) check(its, snapshot);
    }
  }
  for (const auto& [snapshot, its] : snapshots) db_->ReleaseSnapshot(snapshot);
}

TEST_F(CppCallbacks, LinesForTheDatabasesLoggerReachItsLog) {
  options_.merge_operator = std::make_shared<Append>();
  ASSERT_DONE(Open());
  Merge("key", {"log"});
  EXPECT_EQ(Get("key"), "log");
  options_ = db_->GetOptions();
  rocksdb::Warn(options_.info_log, "the program's line");
  rocksdb::Debug(options_.info_log, "a detail");
  EXPECT_THAT(TextOf("LOG"), HasSubstr(" E the operator's line 1\n"));
  EXPECT_THAT(TextOf("LOG"), HasSubstr(" W the program's line\n"));
  EXPECT_THAT(TextOf("LOG"), Not(HasSubstr("a detail")));

  path_ += "2";
  ASSERT_DONE(Open());
  rocksdb::Error(options_.info_log, "a line for a closed database");
  rocksdb::Error(db_->GetOptions().info_log, "the second database's line");
  EXPECT_THAT(TextOf("LOG"), HasSubstr("the second database's line"));
  EXPECT_THAT(TextOf("LOG"), Not(HasSubstr("a closed database")));
}

TEST_F(CppCallbacks, CompactFilesAcceptsEachLevelOfOneListing) {
  ASSERT_DONE(Open());
  ASSERT_DONE(db_->Put({}, "a", "1"));
  ASSERT_DONE(db_->Put({}, "z", "1"));
  ASSERT_DONE(Compact());
  ASSERT_DONE(db_->Put({}, "m", "1"));
  ASSERT_DONE(db_->Flush({}));
  rocksdb::ColumnFamilyMetaData listing;
  db_->GetColumnFamilyMetaData(&listing);
  const std::string upper = listing.levels[0].files.at(0).name;
  const std::string lower = listing.levels[6].files.at(0).name;
  ASSERT_DONE(db_->CompactFiles({}, {upper}, 0));
  ASSERT_DONE(db_->CompactFiles({}, {lower}, 6));
  EXPECT_EQ(Get("a") + Get("m") + Get("z"), "111");
  for (const std::string& name : {upper, lower}) {
    EXPECT_THAT(db_->CompactFiles({}, {name}, 6).ToString(),
                HasSubstr("does not exist"));
  }
}

TEST_F(CppCallbacks, OnlyALimiterForWritesReachesTheEngine) {
  using Mode = rocksdb::RateLimiter::Mode;
  constexpr char kIgnored[] = "ignored: a rate limiter for reads";
  options_.rate_limiter.reset(rocksdb::NewGenericRateLimiter(1 << 30));
  ASSERT_DONE(Open());
  EXPECT_THAT(TextOf("LOG"), Not(HasSubstr(kIgnored)));
  // At this rate the flush would take more than an hour.
  options_.rate_limiter.reset(
      rocksdb::NewGenericRateLimiter(1024, 100000, 10, Mode::kReadsOnly));
  options_.compression = rocksdb::kNoCompression;
  ASSERT_DONE(Open());
  ASSERT_THAT(TextOf("LOG"), HasSubstr(kIgnored));
  for (int i = 0; i < 20000; ++i) {
    ASSERT_DONE(db_->Put({}, std::to_string(i), std::string(200, 'v')));
  }
  ASSERT_DONE(db_->Flush({}));
}

TEST_F(CppCallbacks, OnlyAStringTurnsAutomaticBlobFilesOff) {
  const auto after_round_trip = [&] {
    std::string text;
    EXPECT_TRUE(GetStringFromColumnFamilyOptions(&text, options_).ok());
    EXPECT_TRUE(GetOptionsFromString(options_, text, &options_).ok());
    EXPECT_TRUE(Open().ok());
    return TextOf("OPTIONS");
  };
  EXPECT_THAT(after_round_trip(), HasSubstr("min_blob_size = auto\n"));
  ASSERT_DONE(GetOptionsFromString(options_, "min_blob_size=0", &options_));
  EXPECT_THAT(after_round_trip(), HasSubstr("min_blob_size = 0\n"));
  options_.enable_blob_files = true;
  EXPECT_THAT(after_round_trip(), HasSubstr("min_blob_size = 16\n"));
}

TEST(CppComparators, ShortenKeysAsInRocksDb) {
  const rocksdb::Comparator& forward = *rocksdb::BytewiseComparator();
  const rocksdb::Comparator& reverse = *rocksdb::ReverseBytewiseComparator();
  const auto between = [](const auto& order, std::string start, Slice limit) {
    order.FindShortestSeparator(&start, limit);
    return start;
  };
  const auto after = [](const auto& order, std::string key) {
    order.FindShortSuccessor(&key);
    return key;
  };
  EXPECT_EQ(between(forward, "abcd", "abz"), "abd");
  EXPECT_EQ(between(forward, "abcd", "abda"), "abd");
  EXPECT_EQ(between(forward, "a\xffxy", "b"), "a\xffy");
  EXPECT_EQ(between(forward, "ab", "abc"), "ab");
  EXPECT_EQ(between(forward, "zz", "a"), "zz");
  EXPECT_EQ(between(reverse, "azzz", "ab"), "az");
  EXPECT_EQ(between(reverse, "abbb", "az"), "abbb");
  EXPECT_EQ(after(forward, "\xffxy"), "\xffy");
  EXPECT_EQ(after(forward, "\xff"), "\xff");
  EXPECT_EQ(after(reverse, "abc"), "abc");
  EXPECT_FALSE(forward.CanKeysWithDifferentByteContentsBeEqual());
}

TEST(CppPrefixExtractors, DescribeThemselves) {
  using Owner = std::unique_ptr<const rocksdb::SliceTransform>;
  const Owner fixed(rocksdb::NewFixedPrefixTransform(2));
  const Owner whole(rocksdb::NewNoopTransform());
  size_t length = 0;
  EXPECT_FALSE(whole->FullLengthEnabled(&length));
  EXPECT_TRUE(fixed->FullLengthEnabled(&length));
  EXPECT_EQ(length, 2u);
  EXPECT_TRUE(fixed->SameResultWhenAppended("ab"));
  EXPECT_FALSE(fixed->SameResultWhenAppended("a"));
  EXPECT_FALSE(whole->SameResultWhenAppended("ab"));
  EXPECT_STREQ(fixed->Name(), "rocksdb.FixedPrefix");
}

}  // namespace
}  // namespace lissom::cpp_callbacks_test
