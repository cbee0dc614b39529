// Keys with long chains of merge operands: the answers, and what they cost in
// work of the operator at n and 10 n.
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/coding.h"
#include "util/random.h"

namespace lissom::merge_chain_test {
namespace {

std::string Bytes(uint64_t number) {
  std::string bytes;
  AppendFixed64(&bytes, number);
  return bytes;
}

// The result depends on the size of each operand, and on their order.
uint64_t After(uint64_t value, size_t operand_bytes) {
  return value * 31 + operand_bytes + 1;
}

// It has no PartialMerge.
class Digest final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    uint64_t value = input.existing ? DecodeFixed64(input.existing->data()) : 0;
    size_t bytes = 0;
    for (const std::string_view operand : input.operands) {
      value = After(value, operand.size());
      bytes += operand.size();
    }
    operands += input.operands.size();
    if (bytes > max_bytes) max_bytes = bytes;
    *result = Bytes(value);
    return true;
  }
  std::string_view Name() const override { return "test.Digest"; }

  mutable std::atomic<uint64_t> operands{0};  // Of all calls.
  mutable std::atomic<size_t> max_bytes{0};   // Of the operands of one call.
};

enum class Read { kGet, kMultiGet, kForward, kBackward };
constexpr Read kReads[] = {Read::kGet, Read::kMultiGet, Read::kForward,
                           Read::kBackward};

class MergeChainTest : public testing::Test {
 protected:
  // Opens a new database, whose key "k" is between two others in a table.
  void Begin(
      const std::shared_ptr<const MergeOperator>& merge_operator = nullptr) {
    db_.reset();
    options_.create_if_missing = true;
    options_.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options_.executor = std::make_shared<SimulatedExecutor>(1);
    options_.info_log = std::make_shared<NullLogger>();
    options_.block_cache_size = size_t{4} << 20;
    options_.merge_operator = merge_operator ? merge_operator : digest_;
    Reopen();
    for (const char* key : {"a", "k", "z"}) {
      ASSERT_OK(db_->Put({}, key, Bytes(7)));
    }
    ASSERT_OK(db_->Flush());
    value_ = 7;
    digest_->operands = 0;
    digest_->max_bytes = 0;
  }
  void Reopen() {
    db_.reset();
    db_ = DB::Open(options_, "/db").value();
  }
  void Merge(size_t bytes) {
    ASSERT_OK(db_->Merge({}, "k", std::string(bytes, 'x')));
    value_ = After(value_, bytes);
  }
  void Compact() {
    ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, std::nullopt,
                                std::nullopt));
  }

  std::string ValueBy(Read read, const Snapshot* snapshot = nullptr) {
    const ReadOptions options = {.snapshot = snapshot};
    std::string value;
    if (read == Read::kGet) {
      EXPECT_EQ(db_->Get(options, "k", &value), absl::OkStatus());
    } else if (read == Read::kMultiGet) {
      const std::string_view keys[] = {"k", "z"};
      PinnedValue values[2];
      absl::Status statuses[2];
      db_->MultiGet(options, keys, values, statuses);
      EXPECT_EQ(statuses[0], absl::OkStatus());
      value = values[0].view();
    } else {
      const bool forward = read == Read::kForward;
      const auto it = db_->NewIterator(options);
      std::string keys;
      for (forward ? it->SeekToFirst() : it->SeekToLast(); it->Valid();
           forward ? it->Next() : it->Prev()) {
        keys += it->key();
        if (it->key() == "k") value = it->value();
      }
      EXPECT_EQ(it->status(), absl::OkStatus());
      EXPECT_EQ(keys, forward ? "akz" : "zka");
    }
    return value;
  }

  const std::shared_ptr<Digest> digest_ = std::make_shared<Digest>();
  Options options_;
  std::unique_ptr<DB> db_;
  uint64_t value_ = 0;  // Of "k".
};

// Counts the reads of all files.
class ReadCounter final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    auto file = base().OpenForRead(path, context);
    if (!file.ok()) return file;
    return std::make_unique<File>(*std::move(file), reads_);
  }
  uint64_t reads() const { return reads_; }

 private:
  class File final : public ForwardingRandomAccessFile {
   public:
    File(std::unique_ptr<RandomAccessFile> file, uint64_t& reads)
        : ForwardingRandomAccessFile(std::move(file)), reads_(reads) {}

    absl::StatusOr<std::string_view> Read(
        uint64_t offset, size_t size, char* scratch,
        const IoContext& context) const override {
      ++reads_;
      return base().Read(offset, size, scratch, context);
    }
    void ReadBatch(std::span<ReadRequest> requests,
                   const IoContext& context) const override {
      reads_ += requests.size();
      base().ReadBatch(requests, context);
    }

   private:
    uint64_t& reads_;
  };

  uint64_t reads_ = 0;
};

TEST_F(MergeChainTest, ALookupReadsEachBlockOnce) {
  options_.disable_auto_compactions = true;
  Begin();
  Compact();
  const auto files = std::make_shared<ReadCounter>(options_.file_system);
  options_.file_system = files;
  Reopen();
  constexpr uint64_t kNewerTables = 4;
  for (size_t table = 0; table < kNewerTables; ++table) {
    for (size_t operand = 0; operand <= table; ++operand) Merge(operand);
    ASSERT_OK(db_->Flush());
  }
  // The range delete takes the lookups through their other code path.
  for (const bool has_range_delete : {false, true}) {
    if (has_range_delete) {
      ASSERT_OK(db_->DeleteRange({}, "x", "y"));
      ASSERT_OK(db_->Flush());
    }
    Reopen();
    const ReadOptions uncached = {.fill_cache = false};
    std::string value;
    ASSERT_OK(db_->Get(uncached, "k", &value));  // This opens the tables.
    uint64_t before = files->reads();
    ASSERT_OK(db_->Get(uncached, "k", &value));
    EXPECT_EQ(value, Bytes(value_));
    EXPECT_EQ(files->reads() - before, kNewerTables + 1);

    const std::string_view keys[] = {"k"};
    PinnedValue values[1];
    absl::Status statuses[1];
    before = files->reads();
    db_->MultiGet(uncached, keys, values, statuses);
    ASSERT_OK(statuses[0]);
    EXPECT_EQ(values[0].view(), Bytes(value_));
    EXPECT_EQ(files->reads() - before, kNewerTables + 1);
  }
}

TEST_F(MergeChainTest, MergesWithReadsBetweenThemTakeLinearWork) {
  for (const Read read : kReads) {
    for (const uint64_t n : {200u, 2000u}) {
      Begin();
      for (uint64_t i = 1; i <= n; ++i) {
        Merge(i % 5);
        if (i == n / 2) {
          ASSERT_OK(db_->Flush());
        }
        if (i % 10 != 0) continue;
        ASSERT_EQ(ValueBy(read), Bytes(value_));
      }
      EXPECT_LE(digest_->operands, 2 * n);
    }
  }
}

TEST_F(MergeChainTest, SoDoReadsAtASnapshotBetweenThem) {
  for (const uint64_t n : {200u, 2000u}) {
    Begin();
    for (uint64_t i = 0; i < n; ++i) Merge(i % 5);
    const auto snapshot = db_->GetSnapshot();
    const uint64_t old = value_;
    for (uint64_t i = 1; i <= n; ++i) {
      Merge(i % 5);
      if (i % 10 != 0) continue;
      ASSERT_EQ(ValueBy(Read::kGet), Bytes(value_));
      if (i % 100 != 0) continue;
      ASSERT_EQ(ValueBy(Read::kGet, snapshot.get()), Bytes(old));
    }
    EXPECT_LE(digest_->operands, 4 * n);
  }
}

TEST_F(MergeChainTest, AValueThatGrowsIsCachedOnlyTwice) {
  for (const size_t n : {200u, 2000u}) {
    Begin(MergeOperator::StringAppend(','));
    std::string value = ValueBy(Read::kGet);
    const uint64_t before = db_->GetMetrics().block_cache_usage;
    for (size_t i = 1; i <= n; ++i) {
      const std::string operand = absl::StrCat(i);
      ASSERT_OK(db_->Merge({}, "k", operand));
      value += "," + operand;
      if (i % 20 != 0) continue;
      ASSERT_EQ(ValueBy(Read::kGet), value);
    }
    const uint64_t cached = db_->GetMetrics().block_cache_usage - before;
    EXPECT_GT(cached, value.size());
    EXPECT_LT(cached, 2 * value.size() + 1000);
  }
}

TEST_F(MergeChainTest, ReadsAndJobsFoldInStepsAndLeaveOneValue) {
  constexpr size_t kMiB = size_t{1} << 20;
  for (const size_t n : {20u, 200u}) {
    Begin();
    for (size_t i = 1; i <= n; ++i) {
      Merge((i % 7 == 0 ? 300'000 : 60'000) + i);
      if (i == n / 2) Reopen();  // It replays the log.
    }
    for (const Read read : kReads) {
      Merge(1);
      ASSERT_EQ(ValueBy(read), Bytes(value_));
    }
    EXPECT_LE(digest_->max_bytes, kMiB);
    Compact();
    EXPECT_LE(digest_->max_bytes, 4 * kMiB);
    digest_->operands = 0;
    EXPECT_EQ(ValueBy(Read::kGet), Bytes(value_));
    EXPECT_EQ(digest_->operands, 0u);
  }
}

TEST_F(MergeChainTest, ACachedValueIsNeverAWrongOne) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  Begin();
  std::deque<std::pair<std::unique_ptr<const Snapshot>, uint64_t>> snapshots;
  for (uint64_t i = 0; i < Scaled(600, 100); ++i) {
    const uint64_t kind = random.Uniform(50);
    if (kind == 0) {
      value_ = i;
      ASSERT_OK(db_->Put({}, "k", Bytes(value_)));
    } else if (kind <= 2) {
      value_ = 0;
      ASSERT_OK(
          (kind == 1 ? db_->Delete({}, "k") : db_->DeleteRange({}, "b", "y")));
    } else if (kind == 3) {
      Compact();
    } else if (kind <= 5) {
      ASSERT_OK(db_->Flush());
    } else if (kind <= 10) {
      snapshots.emplace_back(db_->GetSnapshot(), value_);
      if (snapshots.size() > 6) snapshots.pop_front();
    }
    for (uint64_t n = 1 + random.Uniform(20); n > 0; --n) {
      Merge(random.Uniform(9));
    }
    const Read read = kReads[random.Uniform(4)];
    ASSERT_EQ(ValueBy(read), Bytes(value_));
    if (snapshots.empty()) continue;
    const auto& [snapshot, old] = snapshots[random.Uniform(snapshots.size())];
    ASSERT_EQ(ValueBy(read, snapshot.get()), Bytes(old));
  }
}

TEST_F(MergeChainTest, ThreadsThatMergeAndReadSeeTheirOwnMerges) {
  constexpr uint64_t kThreads = 3;
  constexpr uint64_t kMerges = 1000;
  Begin(MergeOperator::UInt64Add());
  options_.executor = nullptr;
  Reopen();
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (uint64_t t = 0; t < kThreads; ++t) {
    // Each thread counts in 16 bits of its own.
    threads.emplace_back([this, shift = 16 * (t + 1)] {
      for (uint64_t i = 1; i <= kMerges; ++i) {
        ASSERT_OK(db_->Merge({}, "k", Bytes(uint64_t{1} << shift)));
        const std::string value = ValueBy(kReads[i % 4]);
        ASSERT_EQ(value.size(), 8u);
        ASSERT_EQ(DecodeFixed64(value.data()) >> shift & 0xffff, i);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
}

}  // namespace
}  // namespace lissom::merge_chain_test
