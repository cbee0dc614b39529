// After a delete and a CompactRange of the same keys, no file may contain a
// long string that only the deleted values had, although tables share
// dictionaries.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/forwarding_file_system.h"
#include "tests/engine/packed_fixture.h"
#include "tests/support/test_env.h"

namespace lissom::packed_erasure_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

// A value is "[address]{profile}" and filler. The adjacent records of a
// customer share an address. Each field of a profile is common, but the whole
// is rare. Dictionaries of packed values and of frames are stored uncompressed,
// so a search of the files finds what they contain.
class PackedErasureTest : public PackedFixture {
 protected:
  static constexpr int kFlushes = 6;
  static constexpr int kPerFlush = 1500;
  static constexpr int kAll = kFlushes * kPerFlush;
  enum class Load : uint8_t { kAscending, kByCustomer, kShuffled };

  PackedErasureTest() {
    options_.target_file_size_base = 1 << 20;
    for (std::string& field : fields_) field = Letters(9) + ",";
  }

  int Below(int limit) {
    return static_cast<int>(draws_.Uniform(static_cast<uint64_t>(limit)));
  }
  std::string Letters(size_t count) {
    std::string text(count, ' ');
    for (char& c : text) c = static_cast<char>('A' + Below(26));
    return text;
  }
  template <typename T>
  void Shuffle(std::vector<T>& all) {
    for (size_t i = all.size(); i > 1; --i)
      std::swap(all[i - 1], all[draws_.Uniform(i)]);
  }
  std::string ValueWith(const std::string& address) {
    std::string value = "[" + address + "]{";
    for (size_t i = 0; i < fields_.size(); i += 8)
      value += fields_[i + draws_.Uniform(8)];
    return value + "}" + RandomRecord(draws_, 0, 450);
  }

  // The largest customers fill more than one flush.
  void Fill(Load load) {
    Open();
    for (int begin = 0; begin < kAll; begin = customers_.back().second) {
      const int size = Below(3) == 0 ? 500 + Below(2000) : 20 + Below(300);
      customers_.emplace_back(begin, std::min(begin + size, kAll));
    }
    if (load == Load::kByCustomer) Shuffle(customers_);
    std::vector<std::pair<int, std::string>> records;
    for (const auto& [begin, end] : customers_) {
      const std::string address = Letters(40);
      for (int i = begin; i < end; ++i)
        records.emplace_back(i, ValueWith(address));
    }
    if (load == Load::kShuffled) Shuffle(records);
    for (size_t n = 0; n < records.size(); ++n) {
      Put(records[n].first, records[n].second);
      if ((n + 1) % kPerFlush != 0) continue;
      Must(db_->Flush());
      if (n < kAll * 2 / 3) Must(Compact());
    }
    ASSERT_GT(PackedTables(), 0u);
  }

  std::string AllFiles() const {
    std::string all;
    for (const auto& [path, bytes] : db_on_disk::BytesOf(*disk_)) all += bytes;
    return all;
  }
  static std::string Part(const std::string& value, char open, char close) {
    const size_t begin = value.find(open) + 1;
    return value.substr(begin, value.find(close) - begin);
  }
  bool IsLive(const std::string& text) const {
    return std::ranges::any_of(model_, [&](const auto& entry) {
      return entry.second.find(text) != std::string::npos;
    });
  }
  // Erases the keys from `begin` to before `end`, and expects that `text` is
  // then either in a live value or in no file.
  void EraseAndExpectGone(int begin, int end, const std::string& text) {
    if (end == begin + 1 || Below(2) == 0) {
      for (int i = begin; i < end; ++i) Must(db_->Delete({}, Key(i)));
    } else {
      Must(db_->DeleteRange({}, Key(begin), Key(end)));
    }
    Forget(begin, end);
    Must(db_->CompactRange({}, Key(begin), Key(end - 1)));
    if (!IsLive(text)) gone_.push_back(text);
    ExpectGone();
  }
  void ExpectGone() const {
    const std::string files = AllFiles();
    for (const std::string& text : gone_)
      ASSERT_EQ(files.find(text), std::string::npos) << text;
  }
  // Prefers the records that can be read in the files, here and below.
  void EraseRecords(int count) {
    const std::string files = AllFiles();
    std::map<std::string, int> by_profile;
    for (const auto& [key, value] : model_)
      by_profile[Part(value, '{', '}')] = std::stoi(key.second) - 100000;
    std::vector<std::pair<std::string, int>> chosen;
    for (size_t at = files.find('{'); at != std::string::npos;
         at = files.find('{', at + 1)) {
      const auto found = by_profile.find(files.substr(at + 1, kProfileBytes));
      if (found != by_profile.end()) chosen.emplace_back(*found);
    }
    Shuffle(chosen);
    while (std::ssize(chosen) < count)
      chosen.emplace_back(*std::next(by_profile.begin(), Below(kAll / 100)));
    chosen.resize(static_cast<size_t>(count));
    for (const auto& [profile, i] : chosen)
      ASSERT_NO_FATAL_FAILURE(EraseAndExpectGone(i, i + 1, profile));
  }
  void EraseCustomer() {
    const std::string files = AllFiles();
    Shuffle(customers_);
    std::pair<int, int> chosen;
    std::string address;
    for (const auto& [begin, end] : customers_) {
      const auto record = model_.lower_bound({"default", Key(begin)});
      if (record == model_.end() || record->first.second >= Key(end)) continue;
      chosen = {begin, end};
      address = Part(record->second, '[', ']').substr(10, 20);
      if (files.find(address) != std::string::npos) break;
    }
    EraseAndExpectGone(chosen.first, chosen.second, address);
  }

  void EraseAtRandom(Load load) {
    ASSERT_NO_FATAL_FAILURE(Fill(load));
    if (Below(2) == 0) Open();
    ASSERT_NO_FATAL_FAILURE(EraseRecords(Below(3)));
    ASSERT_NO_FATAL_FAILURE(EraseCustomer());
    ASSERT_NO_FATAL_FAILURE(EraseRecords(2));
    ASSERT_NO_FATAL_FAILURE(EraseCustomer());
    // No dictionary in memory or in a table may bring the strings back.
    for (int round = 0; round < 2; ++round) {
      MakeTable(Below(kAll - kKeys));
      Must(Compact());
      ExpectGone();
      Open();
    }
    ExpectContent(*db_);
  }

  static constexpr size_t kProfileBytes = 60;
  Random draws_{TestSeed()};
  std::vector<std::string> fields_ = std::vector<std::string>(48);
  std::vector<std::pair<int, int>> customers_;  // The keys of each.
  std::vector<std::string> gone_;
};

TEST_F(PackedErasureTest, LeavesNothingAfterALoadInKeyOrder) {
  EraseAtRandom(Load::kAscending);
}

TEST_F(PackedErasureTest, LeavesNothingAfterALoadByCustomer) {
  EraseAtRandom(Load::kByCustomer);
}

TEST_F(PackedErasureTest, LeavesNothingAfterALoadInRandomOrder) {
  EraseAtRandom(Load::kShuffled);
}

// The second flush takes the dictionary along to keys far from the customer.
TEST_F(PackedErasureTest, FollowsADictionaryToTablesOutsideTheRange) {
  const std::string address = Letters(40);
  Open();
  for (int i = 0; i < kPerFlush; ++i) Put(i, ValueWith(address));
  Must(db_->Flush());
  Put(0, ValueWith(address));
  // With new addresses, the values would shrink less, and cause a new training.
  for (int i = kPerFlush; i < 2 * kAll; ++i) Put(i, ValueWith("none"));
  Must(db_->Flush());
  Must(Compact());
  const auto has_address = [&](const auto& file) {
    return file.second.find(address) != std::string::npos;
  };
  ASSERT_GT(std::ranges::count_if(db_on_disk::BytesOf(*disk_), has_address), 2);
  Open();
  EraseAndExpectGone(0, kPerFlush, address);
  ExpectContent(*db_);
}

// No single call has all values with the address in its range.
TEST_F(PackedErasureTest, ErasesWhatSeparateCallsHaveDeleted) {
  const std::string address = Letters(40);
  Open();
  for (int i = 0; i < kPerFlush; ++i) Put(i, ValueWith(address));
  Must(db_->Flush());
  Put(0, ValueWith(address));
  for (int i = kPerFlush; i < 2 * kAll; ++i) Put(i, ValueWith("none"));
  Must(db_->Flush());
  Must(db_->DeleteRange({}, Key(1), Key(kPerFlush)));
  Forget(0, kPerFlush);
  Must(db_->Flush());
  Must(Compact());
  Must(db_->Delete({}, Key(0)));
  Must(db_->CompactRange({.rewrite_last_level = true}, Key(0), Key(0)));
  gone_.push_back(address);
  ExpectGone();
  ExpectContent(*db_);
}

// The second and the fourth of five customers each contain one boundary of the
// dictionary's origin.
TEST_F(PackedErasureTest, ErasesKeysFromTheBoundariesOfOrigins) {
  constexpr int kOrders = 2 * kAll / 5;
  for (const int erased : {1, 3}) {
    const auto address = [](int customer) {
      return std::to_string(customer) + "-alice@example.com";
    };
    Open();
    for (int flush = 0; flush < 2; ++flush) {
      for (int i = flush; i < 5 * kOrders; i += 2) {
        Must(db_->Put({.disable_wal = true},
                      address(i / kOrders) + "/order/" + Key(i),
                      RandomRecord(draws_)));
      }
      Must(db_->Flush());
    }
    Must(Compact());
    const std::string begin = address(erased);
    const auto tables_with_address = [&] {
      return std::ranges::count_if(
          FilesWith(*disk_, ".sst"), [&](const std::string& path) {
            return Must(disk_->GetBytes(path)).find(begin) != std::string::npos;
          });
    };
    ASSERT_GT(tables_with_address(), 3);
    Must(db_->DeleteRange({}, begin, begin + "0"));
    Must(db_->CompactRange({}, begin, begin + "0"));
    EXPECT_EQ(tables_with_address(), 0) << begin;
    EXPECT_EQ(std::ssize(ContentOf(*db_)), 4 * kOrders);
    db_.reset();
    options_.file_system = disk_ = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
  }
}

TEST_F(PackedErasureTest, SkipsACorruptTableBetweenThoseWithTheDictionary) {
  Open();
  MakeTable(2 * kKeys, /*kind=*/1);
  const std::string unrelated = FirstTable();
  for (const int first : {0, kKeys, 3 * kKeys}) MakeTable(first);
  ASSERT_EQ(PackedTables(), 4u);
  const size_t middle = Must(disk_->GetBytes(unrelated)).size() / 2;
  Must(disk_->FlipBit(unrelated, 8 * middle));
  Open();
  Must(db_->CompactRange({}, Key(0), Key(kKeys - 1)));
  EXPECT_EQ(PackedTables(), 1u);
  EXPECT_TRUE(absl::IsDataLoss(db_->VerifyChecksums()));
}

class StopsAtOpen : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    stop.request_stop();
    return ForwardingFileSystem::OpenForRead(path, context);
  }
  std::stop_source stop;
};

TEST_F(PackedErasureTest, AStopEndsTheSearchForDictionaries) {
  const auto files = std::make_shared<StopsAtOpen>(disk_);
  options_.file_system = files;
  Open();
  for (const int first : {0, kKeys, 2 * kKeys}) MakeTable(first);
  Open();
  files->stop = std::stop_source();
  const uint64_t before = db_->GetMetrics().table_opens;
  EXPECT_TRUE(absl::IsCancelled(
      db_->CompactRange({.stop = files->stop.get_token()}, "x", "y")));
  EXPECT_EQ(db_->GetMetrics().table_opens, before + 1);
}

// The first keys of a flush are the first that its table sees.
TEST_F(PackedErasureTest, ASmallRangeDoesNotRewriteTheWholeDatabase) {
  Open();
  for (int flush = 0; flush < 2; ++flush) {
    for (int i = flush; i < 3 * kAll; i += 2) Put(i, RandomRecord(draws_));
    Must(db_->Flush());
  }
  Must(Compact());
  ASSERT_GT(PackedTables(), 4u);
  const uint64_t before = db_->GetMetrics().compaction_written_bytes;
  Must(db_->CompactRange({}, {}, Key(3 * kAll / 10)));
  EXPECT_LT(db_->GetMetrics().compaction_written_bytes - before, before / 2);
  EXPECT_GT(PackedTables(), 2u);
}

}  // namespace
}  // namespace lissom::packed_erasure_test
