// What reads show of values that are apart, and which of them they read.
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/indexed_batch.h"
#include "lissom/merge_operator.h"
#include "lissom/transaction.h"
#include "table/format/blob_reference.h"
#include "tests/db/read/expiry_world.h"

namespace lissom::blob_reader_test {
namespace {

constexpr size_t kSize = 300;
constexpr uint64_t kRecord = kSize + kBlobFramingBytes;

std::string Large(char c) {
  std::string value(kSize, c);
  return value;
}

class BlobReads : public ExpiryWorld {
 protected:
  BlobReads() {
    options_.min_blob_size = kSize;
    options_.block_cache_size = 0;
    options_.level0_file_num_compaction_trigger = 10;
  }

  // "a", "c" and "e" are apart, in this order, and "b" and "d" are not.
  void Fill() {
    Open();
    for (const char c : {'a', 'c', 'e'}) Put(std::string(1, c), Large(c));
    Put("b", "1");
    Put("d", "2");
    Flush();
  }
  static std::string Filled() {
    return "a=" + Large('a') + " b=1 c=" + Large('c') + " d=2 e=" + Large('e') +
           " ";
  }

  // Returns how many values were read from files since the last call.
  uint64_t Reads() {
    const uint64_t before = read_;
    read_ = db_->GetMetrics().blob_bytes_read;
    return (read_ - before) / kRecord;
  }
  std::string BlobPath() {
    for (const std::string& path : disk_->Files()) {
      if (path.ends_with(".blob")) return path;
    }
    return "";
  }
  void DamageValueOfC() {
    Ok(disk_->FlipBit(BlobPath(), 8 * (kBlobHeaderBytes + kRecord + 100)));
  }

  // The values, "-" for none, or the names of the codes.
  std::string MultiGet(const std::vector<std::string_view>& keys,
                       const ReadOptions& options = {}) {
    std::vector<PinnedValue> values(keys.size());
    std::vector<absl::Status> statuses(keys.size());
    db_->MultiGet(options, keys, values, statuses);
    std::string text;
    for (size_t i = 0; i < keys.size(); ++i) {
      text += statuses[i].ok() ? values[i].ToString()
              : absl::IsNotFound(statuses[i])
                  ? "-"
                  : absl::StatusCodeToString(statuses[i].code());
    }
    return text;
  }
  static std::string Keys(Iterator& it) {
    std::string keys;
    for (it.SeekToFirst(); it.Valid(); it.Next()) keys += it.key();
    for (it.SeekToLast(); it.Valid(); it.Prev()) keys += it.key();
    Ok(it.status());
    return keys;
  }

  const ReadOptions unprepared_ = {.allow_unprepared_value = true};
  uint64_t read_ = 0;
};

TEST_F(BlobReads, OnlyTheValuesThatAreShownAreRead) {
  Fill();
  const auto old = db_->GetSnapshot();
  Put("a", "new");
  Put("c", Large('C'));
  Ok(db_->Delete({}, "e"));
  Flush();
  EXPECT_EQ(Scan(), "a=new b=1 c=" + Large('C') + " d=2 ");
  EXPECT_EQ(Reads(), 2u);
  EXPECT_EQ(Scan(old.get()), Filled());
  EXPECT_EQ(Reads(), 6u);
  EXPECT_EQ(Get("a") + Get("c") + Get("e"), "new" + Large('C') + "-");
  EXPECT_EQ(MultiGet({"e", "c", "a"}), "-" + Large('C') + "new");
  EXPECT_EQ(Reads(), 2u);
}

TEST_F(BlobReads, AnUnpreparedValueIsReadOnceAndOnlyOnDemand) {
  Fill();
  const auto it = db_->NewIterator(unprepared_);
  EXPECT_EQ(Keys(*it), "abcdeedcba");
  EXPECT_EQ(Reads(), 0u);
  it->Seek("c");
  Ok(it->PrepareValue());
  EXPECT_EQ(it->value(), Large('c'));
  EXPECT_EQ(Reads(), 1u);
  it->Seek(it->value());
  it->Prev();
  EXPECT_EQ(it->value(), Large('c'));
  EXPECT_EQ(Scan(*it), Filled());
}

TEST_F(BlobReads, AShownValueDoesNotCountAsSkipped) {
  Fill();
  Ok(db_->Delete({}, "bb"));
  Ok(db_->Delete({}, "cc"));
  EXPECT_EQ(Scan(*db_->NewIterator({.max_skipped_entries = 1})), Filled());
}

TEST_F(BlobReads, DamageIsAnErrorOfItsKeyAlone) {
  Fill();
  DamageValueOfC();
  EXPECT_TRUE(Get("c").starts_with("DATA_LOSS")) << Get("c");
  EXPECT_EQ(MultiGet({"a", "c", "d"}), Large('a') + "DATA_LOSS2");
  EXPECT_TRUE(absl::IsDataLoss(db_->VerifyChecksums()));
  IndexedBatch batch;
  for (int way = 0; way < 8; ++way) {
    const ReadOptions options = {.allow_unprepared_value = way % 2 == 0};
    const auto it =
        way < 4 ? db_->NewIterator(options) : batch.NewIterator(*db_, options);
    const bool forward = way % 4 < 2;
    size_t bytes = 0;
    forward ? it->SeekToFirst() : it->SeekToLast();
    for (; it->Valid(); forward ? it->Next() : it->Prev()) {
      bytes += it->value().size();
    }
    EXPECT_EQ(bytes, kSize + 1) << way;
    EXPECT_TRUE(absl::IsDataLoss(it->PrepareValue())) << way;
    it->Seek("e");
    ASSERT_TRUE(it->Valid()) << way;
    EXPECT_EQ(it->value(), Large('e')) << way;
  }
}

TEST_F(BlobReads, VerifyChecksumsNoticesAMissingFileThatIsOpen) {
  Fill();
  EXPECT_EQ(Get("a"), Large('a'));
  Ok(db_->VerifyChecksums());
  Ok(disk_->RemoveFile(BlobPath(), {}));
  EXPECT_TRUE(absl::IsDataLoss(db_->VerifyChecksums()));
}

TEST_F(BlobReads, TheCacheKeepsValuesAsTheOptionsSayAndWithinItsSize) {
  options_.block_cache_size = 256 << 10;
  Fill();
  Open(disk_);
  const ReadOptions cached = {.read_tier = ReadTier::kCacheOnly};
  EXPECT_EQ(Get("b"), "1");
  std::string value;
  Ok(db_->Get({.fill_cache = false}, "a", &value));
  Ok(db_->Get({.verify_checksums = false}, "a", &value));
  EXPECT_TRUE(absl::IsUnavailable(db_->Get(cached, "a", &value)));
  EXPECT_EQ(Get("c") + Get("c"), Large('c') + Large('c'));
  EXPECT_EQ(MultiGet({"a", "c"}, cached), "UNAVAILABLE" + Large('c'));
  EXPECT_EQ(MultiGet({"e"}, {.deadline = -absl::Hours(1)}),
            "DEADLINE_EXCEEDED");
  EXPECT_EQ(Reads(), 3u);
  for (int i = 0; i < 200; ++i) Put(Key(i), std::string(8000, 'v'));
  Flush();
  for (int i = 0; i < 200; ++i) Ok(db_->Get({}, Key(i), &value));
  const Metrics metrics = db_->GetMetrics();
  EXPECT_LE(metrics.block_cache_usage, metrics.block_cache_capacity);
}

TEST_F(BlobReads, AMultiGetOfManyBatchesMixesAllKinds) {
  options_.merge_operator = MergeOperator::StringAppend(',');
  Open();
  std::vector<std::string> keys;
  std::string expected;
  for (int i = 0; i < 100; ++i) {
    keys.push_back(Key(i));
    const std::string value = i % 3 == 0 ? Key(i) : Large('v') + Key(i);
    Put(keys.back(), value);
    expected += i % 5 == 0 ? value + ",m" : value;
  }
  Flush();
  for (int i = 0; i < 100; i += 5) Ok(db_->Merge({}, Key(i), "m"));
  EXPECT_TRUE(MultiGet({keys.begin(), keys.end()}) == expected);
}

TEST_F(BlobReads, ShortAndLongChainsOfOperandsBeginAtTheValue) {
  options_.merge_operator = MergeOperator::StringAppend(',');
  for (const int operands : {1, 16, 40}) {
    Open();
    std::string value = Large('k');
    Put("k", value);
    Flush();
    for (int i = 0; i < operands; ++i) {
      Ok(db_->Merge({}, "k", "m"));
      value += ",m";
    }
    EXPECT_EQ(Get("k"), value);
    EXPECT_EQ(Scan(*db_->NewIterator(unprepared_)), "k=" + value + " ");
    Ok(disk_->FlipBit(BlobPath(), 8 * (kBlobHeaderBytes + 100)));
    EXPECT_EQ(MultiGet({"k"}), "DATA_LOSS");
    const auto it = db_->NewIterator({});
    it->SeekToFirst();
    EXPECT_TRUE(absl::IsDataLoss(it->status()));
    Ok(disk_->FlipBit(BlobPath(), 8 * (kBlobHeaderBytes + 100)));
    Compact();
    EXPECT_EQ(Get("k"), value);
  }
}

TEST_F(BlobReads, ExpiryIsJudgedWithoutTheValue) {
  Open();
  Put("a", "old");
  Compact();
  Put("a", Large('a'), 10);
  Put("b", Large('b'), 20);
  Put("c", Large('c'));
  Flush();
  const auto before = db_->GetSnapshot();
  EXPECT_EQ(db_->GetExpiry({}, "a").value_or(At(0)), At(10));
  EXPECT_EQ(db_->GetExpiry({}, "c").value_or(At(0)), absl::InfiniteFuture());
  time_->SetNow(At(10));
  EXPECT_EQ(Get("a") + MultiGet({"a"}), "--");
  EXPECT_EQ(Keys(*db_->NewIterator(unprepared_)), "bccb");
  EXPECT_EQ(Reads(), 0u);
  EXPECT_EQ(MultiGet({"c", "a", "b"}), Large('c') + "-" + Large('b'));
  EXPECT_EQ(Get("a", before.get()) + Get("b"), Large('a') + Large('b'));
}

TEST_F(BlobReads, AValueThatIsRenewedDuringAGetIsReadFromTheNewerFile) {
  Open();
  Put("k", Large('1'), 10);
  Flush();
  clock_->before_now = [this] {
    Put("k", Large('2'), 20);
    Flush();
    time_->SetNow(At(10));
  };
  EXPECT_EQ(Get("k"), Large('2'));
}

// Removes the values of 'a', and changes those of 'c'.
struct ByFirstByte final : CompactionFilter, CompactionFilterFactory {
  Decision Filter(std::string_view, std::string_view value,
                  std::string* changed) override {
    if (value == Large('a')) return Decision::kRemove;
    if (value != Large('c')) return Decision::kKeep;
    *changed = Large('C');
    return Decision::kChangeValue;
  }
  std::unique_ptr<CompactionFilter> Create(const Context&) override {
    return std::make_unique<ByFirstByte>();
  }
};

TEST_F(BlobReads, AFilterGetsTheValueAndItsChangeKeepsTheExpiry) {
  options_.compaction_filter_factory = std::make_shared<ByFirstByte>();
  Fill();
  Put("c", Large('c'), 10);
  Compact();
  EXPECT_EQ(MultiGet({"a", "c", "e"}), "-" + Large('C') + Large('e'));
  EXPECT_EQ(db_->GetExpiry({}, "c").value_or(At(0)), At(10));
}

TEST_F(BlobReads, ATransactionReadsNoValueThatItReplaces) {
  options_.merge_operator = MergeOperator::StringAppend(',');
  Fill();
  const auto transaction = db_->BeginTransaction({.track_reads = true});
  Ok(transaction->Put("a", "own"));
  Ok(transaction->Merge("c", "m"));
  EXPECT_EQ(Keys(*transaction->NewIterator(unprepared_)), "abcdeedcba");
  EXPECT_EQ(Reads(), 2u);  // "c", in each direction.
  EXPECT_EQ(Scan(*transaction->NewIterator()),
            "a=own b=1 c=" + Large('c') + ",m d=2 e=" + Large('e') + " ");
  EXPECT_EQ(Reads(), 4u);
}

TEST_F(BlobReads, AnIteratorKeepsItsFilesAndAValueOutlivesTheDatabase) {
  Fill();
  PinnedValue pinned;
  Ok(db_->Get({}, "e", &pinned));
  const auto loaded = db_->NewIterator(unprepared_);
  const auto unloaded = db_->NewIterator(unprepared_);
  Ok(db_->DeleteRange({}, "a", "z"));
  Compact();
  EXPECT_EQ(db_->GetMetrics().blob_files, 0u);
  loaded->SeekToFirst();
  unloaded->SeekToFirst();
  Ok(loaded->PrepareValue());
  db_.reset();
  EXPECT_EQ(std::string(loaded->value()) + pinned.ToString(),
            Large('a') + Large('e'));
  EXPECT_TRUE(absl::IsCancelled(unloaded->PrepareValue()));
  EXPECT_FALSE(unloaded->Valid());
}

TEST_F(BlobReads, SizesIncludeTheValues) {
  Open();
  for (int i = 0; i < 2000; ++i) Put(Key(i), Large('v'));
  Flush();
  const std::array<std::string, 3> keys = {Key(0), Key(1000), Key(2000)};
  const std::array<KeyRange, 2> ranges = {
      {{keys[0], keys[2]}, {keys[0], keys[1]}}};
  const std::vector<uint64_t> sizes = db_->ApproximateSizes(ranges).value();
  const Metrics metrics = db_->GetMetrics();
  EXPECT_EQ(sizes[0], metrics.table_bytes + 2000 * kRecord);
  EXPECT_NEAR(static_cast<double>(sizes[1]), 1000 * kRecord, 250 * kRecord);
  EXPECT_EQ(metrics.estimated_live_bytes, sizes[0]);
  const LiveTable table = db_->GetLiveTables().value().at(0);
  EXPECT_EQ(table.blob_bytes, 2000 * kRecord);
  EXPECT_TRUE(BlobPath().ends_with("/" + table.blob_files.at(0)));
}

}  // namespace
}  // namespace lissom::blob_reader_test
