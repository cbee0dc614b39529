// Range deletes that tables divide into blocks, with faults of reads.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/merge_operator.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/engine/range_delete_fixture.h"
#include "tests/support/by_length.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::divided_range_deletes_test {
namespace {

// The keys are so long that twenty range deletes are divided into blocks. Reads
// of tables fail now and then. A call may then fail, but must not be wrong.
class DividedRangeDeletes : public RangeDeleteTest {
 protected:
  static constexpr size_t kKeys = 200;
  using State = std::vector<std::optional<std::string>>;  // By key.

  void RunIn(std::shared_ptr<const Comparator> comparator) {
    SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed_);
    for (size_t i = 0; i < kKeys; ++i) {
      keys_.push_back(absl::StrCat(i, std::string(400 + i % 7, 'k')));
    }
    std::sort(keys_.begin(), keys_.end(), [&](const auto& a, const auto& b) {
      return comparator->Compare(a, b) < 0;
    });
    options_.comparator = std::move(comparator);
    options_.merge_operator = MergeOperator::StringAppend(',');
    options_.file_system = faulty_;
    options_.write_buffer_size = size_t{256} << 10;
    options_.max_bytes_for_level_base = uint64_t{64} << 10;
    options_.block_cache_size = random_.OneIn(2) ? 64 << 10 : 4 << 20;
    options_.max_subcompactions = 3;
    Open();
    for (uint64_t round = Scaled(20, 5); round > 0 && !HasFailure(); --round) {
      Round();
    }
    pinned_.clear();
    EXPECT_OK(db_->VerifyChecksums());
    ASSERT_OK(db_->CreateCheckpoint({}, "/copy"));
    Check(*DB::Open(options_, "/copy").value(), nullptr, state_, Never);
  }

 private:
  static bool Never() { return false; }

  void Round() {
    for (int i = 0; i < 4; ++i) {
      if (random_.OneIn(3)) pinned_.emplace_back(db_->GetSnapshot(), state_);
      WriteBatchOfChanges();
    }
    while (pinned_.size() > random_.Uniform(6)) {
      pinned_.erase(pinned_.begin() +
                    static_cast<ptrdiff_t>(random_.Uniform(pinned_.size())));
    }
    ASSERT_OK(db_->Flush());
    const uint64_t fault = ArmFault();
    const auto was_hit = [&] { return faulty_->hits(fault) > 0; };
    if (random_.OneIn(2)) {
      const absl::Status status =
          db_->CompactRange({}, keys_[random_.Uniform(kKeys)], {});
      EXPECT_TRUE(status.ok() || was_hit() ||
                  (seemed_damaged_ && absl::IsDataLoss(status)))
          << status;
    }
    if (random_.OneIn(2)) executor_->RunOne();
    Check(*db_, nullptr, state_, was_hit);
    for (const auto& [snapshot, state] : pinned_) {
      Check(*db_, snapshot.get(), state, was_hit);
    }
    seemed_damaged_ = seemed_damaged_ || was_hit();
    faulty_->DisarmAll();
    Check(*db_, nullptr, state_, Never);
    if (random_.OneIn(4)) {
      Check(*OpenAfter(CrashPolicy::Torn(random_.Uniform(1000))), nullptr,
            state_, Never);
    }
    if (seemed_damaged_ && random_.OneIn(3)) {
      pinned_.clear();
      Reopen();
      seemed_damaged_ = false;
    }
  }

  uint64_t ArmFault() {
    constexpr Fault::Effect kEffects[] = {Fault::Effect::kNothing,
                                          Fault::Effect::kShortRead,
                                          Fault::Effect::kCorruptRead};
    return faulty_->Arm({.op = FileOp::kRead,
                         .kind = IoContext::Kind::kTable,
                         .skip = random_.Uniform(60),
                         .sticky = random_.OneIn(3),
                         .effect = kEffects[random_.Uniform(3)]});
  }

  void WriteBatchOfChanges() {
    WriteBatch batch;
    for (int n = 0; n < 40; ++n) {
      const size_t i = random_.Uniform(kKeys - 1);
      const std::string value = absl::StrCat(++counter_);
      if (random_.OneIn(3)) {
        const size_t width = 1 + random_.Uniform(random_.OneIn(30) ? kKeys : 2);
        const size_t end = std::min(i + width, kKeys - 1);
        batch.DeleteRange(keys_[i], keys_[end]);
        for (size_t k = i; k < end; ++k) state_[k].reset();
      } else if (random_.OneIn(3)) {
        batch.Merge(keys_[i], value);
        state_[i] = state_[i] ? absl::StrCat(*state_[i], ",", value) : value;
      } else {
        batch.Put(keys_[i], value);
        state_[i] = value;
      }
    }
    ASSERT_OK(db_->Write({}, batch));
  }

  void Check(DB& db, const Snapshot* snapshot, const State& state,
             absl::FunctionRef<bool()> may_fail) {
    const ReadOptions options = {.snapshot = snapshot,
                                 .fill_cache = !random_.OneIn(3)};
    const auto expect = [&](size_t i, const absl::Status& status,
                            std::string_view value) {
      if (status.ok()) {
        EXPECT_EQ(value, state[i].value_or("none")) << i;
      } else {
        EXPECT_TRUE(IsNotFound(status) ? !state[i].has_value() : may_fail())
            << i << ": " << status;
      }
    };
    constexpr size_t kAsked = 20;
    std::vector<size_t> asked;
    std::vector<std::string_view> keys;
    for (size_t n = 0; n < kAsked; ++n) {
      asked.push_back(random_.Uniform(kKeys));
      keys.emplace_back(keys_[asked.back()]);
    }
    std::vector<PinnedValue> values(kAsked);
    std::vector<absl::Status> statuses(kAsked);
    db.MultiGet(options, keys, values, statuses);
    for (size_t n = 0; n < kAsked; ++n) {
      expect(asked[n], statuses[n], values[n].view());
      const size_t i = random_.Uniform(kKeys);
      std::string value;
      const absl::Status status = db.Get(options, keys_[i], &value);
      expect(i, status, value);
    }
    CheckScan(db, options, state, /*forward=*/true, may_fail);
    CheckScan(db, options, state, /*forward=*/false, may_fail);
  }

  void CheckScan(DB& db, ReadOptions options, const State& state, bool forward,
                 absl::FunctionRef<bool()> may_fail) {
    const size_t lower = random_.OneIn(2) ? 0 : random_.Uniform(kKeys / 2);
    const size_t upper =
        kKeys - random_.Uniform(2) * random_.Uniform(kKeys / 2);
    if (lower > 0) options.iterate_lower_bound = keys_[lower];
    if (upper < kKeys) options.iterate_upper_bound = keys_[upper];
    const std::unique_ptr<Iterator> it = db.NewIterator(options);
    forward ? it->SeekToFirst() : it->SeekToLast();
    for (size_t n = 0; n < upper - lower && it->status().ok(); ++n) {
      const size_t i = forward ? lower + n : upper - 1 - n;
      if (!state[i].has_value()) continue;
      ASSERT_TRUE(it->Valid()) << i;
      ASSERT_EQ(it->key(), keys_[i]) << i;
      ASSERT_EQ(it->value(), *state[i]) << i;
      forward ? it->Next() : it->Prev();
    }
    EXPECT_FALSE(it->Valid());
    EXPECT_TRUE(it->status().ok() || may_fail()) << it->status();
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  const std::shared_ptr<FaultInjectionFileSystem> faulty_ =
      std::make_shared<FaultInjectionFileSystem>(files_);
  std::vector<std::string> keys_;  // In the order of the database.
  State state_ = State(kKeys);
  std::vector<std::pair<std::unique_ptr<const Snapshot>, State>> pinned_;
  bool seemed_damaged_ = false;  // Such a table is not compacted until an open.
  uint64_t counter_ = 0;
};

TEST_F(DividedRangeDeletes, AreRightInTheOrderOfBytes) {
  RunIn(BytewiseComparator());
}
TEST_F(DividedRangeDeletes, AreRightInReverseOrder) {
  RunIn(ReverseBytewiseComparator());
}
TEST_F(DividedRangeDeletes, AreRightInAnOrderOfTheUser) {
  RunIn(std::make_shared<ByLength>());
}

}  // namespace
}  // namespace lissom::divided_range_deletes_test
