// A few keys get long chains of merge operands, which the histories of
// model_test do not have. Whatever the block cache has kept from earlier reads,
// and whatever fails, a read returns the value of the model or an error.
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/coding.h"
#include "util/random.h"

namespace lissom::merge_history_test {
namespace {

constexpr std::array<std::string_view, 3> kKeys = {"a", "b", "c"};
constexpr size_t kLargeOperand = size_t{300} << 10;

// It is long enough to be pinned.
std::string Value(uint64_t number) {
  std::string bytes;
  AppendFixed64(&bytes, number);
  bytes.resize(PinnedValue::kInlineBytes + 8, '.');
  return bytes;
}

std::string Operand(uint64_t factor, uint64_t addend, size_t padding = 0) {
  std::string bytes;
  AppendFixed64(&bytes, factor);
  AppendFixed64(&bytes, addend);
  return bytes.append(padding, '.');
}

// An operand multiplies the value and then adds to it, so the order matters.
// Operands of the key "b" cannot be combined.
class MultiplyAdd final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    if (Fails()) return false;
    *result = Value(Apply(
        input.existing.has_value() ? DecodeFixed64(input.existing->data()) : 0,
        input.operands));
    return true;
  }
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    if (Fails() || key == "b") return false;
    const uint64_t addend = Apply(0, operands);
    *result = Operand(Apply(1, operands) - addend, addend);
    return true;
  }
  std::string_view Name() const override { return "test.MultiplyAdd"; }

  // The call that brings this to 0 fails. Some of these calls throw.
  mutable int64_t calls_left = -1;
  mutable uint64_t failures = 0;

 private:
  static uint64_t Apply(uint64_t value,
                        std::span<const std::string_view> operands) {
    for (const std::string_view operand : operands) {
      value = value * DecodeFixed64(operand.data()) +
              DecodeFixed64(operand.data() + 8);
    }
    return value;
  }
  bool Fails() const {
    if (--calls_left != 0) return false;
    if (++failures % 2 == 0) throw std::runtime_error("no merge");
    return true;
  }
};

using State = std::map<std::string_view, uint64_t>;
using States = std::array<State, 2>;  // One for each column family.

// A database and its model.
struct Store {
  std::string path;
  std::unique_ptr<DB> db;
  std::array<ColumnFamily, 2> families;
  States now;
  std::deque<std::pair<std::unique_ptr<const Snapshot>, States>> snapshots;
  std::deque<std::pair<std::unique_ptr<Iterator>, State>> iterators;
};

class MergeHistoryTest : public testing::Test {
 protected:
  MergeHistoryTest() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.executor = std::make_shared<SimulatedExecutor>(random_.Next());
    options_.info_log = std::make_shared<NullLogger>();
    options_.resources = ResourceManager::Create(size_t{128} << 20).value();
    options_.merge_operator = operator_;
    stores_[0].path = "/first";
    stores_[1].path = "/second";
  }

  void Open(Store& store, bool read_only = false) {
    store.iterators.clear();
    store.snapshots.clear();
    store.db.reset();
    store.db = (read_only ? DB::OpenReadOnly(options_, store.path)
                          : DB::Open(options_, store.path))
                   .value();
    absl::StatusOr<ColumnFamily> other = store.db->GetColumnFamily("other");
    if (!other.ok()) other = store.db->CreateColumnFamily(options_, "other");
    store.families = {store.db->DefaultColumnFamily(), other.value()};
  }

  void Merge(Store& store, size_t f, std::string_view key, uint64_t count,
             size_t padding = 0) {
    uint64_t& value = store.now[f][key];
    for (uint64_t i = 0; i < count; ++i) {
      const uint64_t factor = random_.Next() | 1;  // An odd one loses no bits.
      const uint64_t addend = random_.Next();
      ASSERT_EQ(store.db->Merge({}, store.families[f], key,
                                Operand(factor, addend, padding)),
                absl::OkStatus());
      value = value * factor + addend;
    }
  }

  static absl::Status Compact(Store& store, size_t f) {
    return store.db->CompactRange({.rewrite_last_level = true},
                                  store.families[f], std::nullopt,
                                  std::nullopt);
  }

  // The next three functions return the error of the read, if there is one.

  static absl::Status CheckGet(Store& store, size_t f, std::string_view key,
                               const State& state, const ReadOptions& options) {
    PinnedValue value;
    absl::Status status =
        store.db->Get(options, store.families[f], key, &value);
    if (!status.ok() && !absl::IsNotFound(status)) return status;
    ExpectValue(state, key, status, value);
    return absl::OkStatus();
  }

  static absl::Status CheckMultiGet(Store& store, std::string_view key,
                                    const States& states,
                                    const ReadOptions& options) {
    const std::array<std::string_view, 2> keys = {key, key};
    std::array<PinnedValue, 2> values;
    std::array<absl::Status, 2> statuses;
    store.db->MultiGet(options, store.families, keys, values, statuses);
    for (size_t f = 0; f < 2; ++f) {
      const absl::Status& status = statuses[f];
      if (!status.ok() && !absl::IsNotFound(status)) return status;
      ExpectValue(states[f], key, status, values[f]);
    }
    return absl::OkStatus();
  }

  // `moves` has a bit for each move, the first of which is a seek. 1: forwards.
  static absl::Status CheckWalk(Iterator& it, const State& state,
                                uint64_t moves) {
    auto at = state.end();
    for (int i = 0; i < 4; ++i, moves >>= 1) {
      const bool seeks = at == state.end();
      if (moves % 2 == 1) {
        seeks ? it.SeekToFirst() : it.Next();
        at = seeks ? state.begin() : std::next(at);
      } else {
        seeks ? it.SeekToLast() : it.Prev();
        at = at == state.begin() ? state.end() : std::prev(at);
      }
      if (!it.status().ok()) return it.status();
      EXPECT_EQ(it.Valid(), at != state.end());
      if (!it.Valid() || at == state.end()) break;
      EXPECT_EQ(it.key(), at->first);
      EXPECT_EQ(it.value(), Value(at->second));
    }
    return absl::OkStatus();
  }

  static void ExpectValue(const State& state, std::string_view key,
                          const absl::Status& status,
                          const PinnedValue& value) {
    ASSERT_EQ(status.ok(), state.contains(key)) << key;
    if (!status.ok()) return;
    EXPECT_EQ(value.view(), Value(state.at(key))) << key;
  }

  std::string_view DrawKey() { return kKeys[random_.Uniform(kKeys.size())]; }

  absl::Status Read(Store& store) {
    ReadOptions options;
    options.fill_cache = !random_.OneIn(10);
    const States* states = &store.now;
    if (!store.snapshots.empty() && random_.OneIn(2)) {
      const auto& [snapshot, old] =
          store.snapshots[random_.Uniform(store.snapshots.size())];
      options.snapshot = snapshot.get();
      states = &old;
    }
    const size_t f = random_.Uniform(2);
    const uint64_t kind = random_.Uniform(4);
    if (kind == 0) return CheckGet(store, f, DrawKey(), (*states)[f], options);
    if (kind == 1) return CheckMultiGet(store, DrawKey(), *states, options);
    if (kind == 2 || store.iterators.empty()) {
      store.iterators.emplace_back(
          store.db->NewIterator(options, store.families[f]), (*states)[f]);
      if (store.iterators.size() > 4) store.iterators.pop_front();
    }
    const auto& [it, state] =
        kind == 2 ? store.iterators.back() : store.iterators.front();
    return CheckWalk(*it, state, random_.Next());
  }

  void Change(Store& store) {
    const size_t f = random_.Uniform(2);
    const ColumnFamily& family = store.families[f];
    const std::string_view key = DrawKey();
    State& state = store.now[f];
    DB& db = *store.db;
    absl::Status status;
    const uint64_t kind = random_.Uniform(100);
    if (kind < 2) {
      state[key] = random_.Next();
      status = db.Put({}, family, key, Value(state[key]));
    } else if (kind < 4) {
      state.erase(key);
      status = db.Delete({}, family, key);
    } else if (kind < 6) {
      state.erase(state.lower_bound(key), state.lower_bound("c"));
      status = db.DeleteRange({}, family, key, "c");
    } else if (kind < 11) {
      status = db.Flush({}, family);
    } else if (kind < 12) {
      status = Compact(store, f);
    } else if (kind < 20) {
      store.snapshots.emplace_back(db.GetSnapshot(), store.now);
      if (store.snapshots.size() > 6) store.snapshots.pop_front();
    } else {
      Merge(store, f, key, 1 + random_.Uniform(30));
    }
    ASSERT_EQ(status, absl::OkStatus());
  }

  // The sequence of the write is skipped.
  void FailAWriteAndResume(Store& store) {
    files_->Arm({.op = FileOp::kAppend, .kind = IoContext::Kind::kWal});
    EXPECT_EQ(store.db->Merge({}, DrawKey(), Operand(3, 5)).code(),
              absl::StatusCode::kInternal);
    files_->DisarmAll();
    EXPECT_EQ(Read(store), absl::OkStatus());
    ASSERT_EQ(store.db->Resume(), absl::OkStatus());
  }

  void RenewFamily(Store& store) {
    ASSERT_EQ(store.db->DropColumnFamily(store.families[1]), absl::OkStatus());
    store.families[1] = store.db->CreateColumnFamily(options_, "other").value();
    store.now[1].clear();
    for (auto& [snapshot, states] : store.snapshots) states[1].clear();
  }

  // Afterwards the two databases give the same sequences to different changes.
  void Copy(Store& from, Store& to) {
    to.path += "+";
    ASSERT_OK(from.db->CreateCheckpoint({}, to.path));
    to.now = from.now;
    Open(to, /*read_only=*/true);
    for (int i = 0; i < 4; ++i) EXPECT_EQ(Read(to), absl::OkStatus());
    Open(to);
  }

  // Writes two tables: one with a value of "b", and one with chains of all
  // keys.
  void WriteChains(uint64_t large_operands) {
    Store& store = stores_[0];
    Open(store);
    store.now[0]["b"] = 7;
    ASSERT_EQ(store.db->Put({}, "b", Value(7)), absl::OkStatus());
    ASSERT_EQ(store.db->Flush(), absl::OkStatus());
    Merge(store, 0, "b", large_operands, kLargeOperand);
    for (const std::string_view key : kKeys) Merge(store, 0, key, 20);
    ASSERT_EQ(store.db->Flush(), absl::OkStatus());
  }

  // Lets the reads of tables fail in turn, or the calls of the operator, but
  // only one of `stride`. Each time `call` gets a new copy of the first
  // database.
  void FailInTurn(bool of_operator, uint64_t stride,
                  absl::Status (*call)(Store&)) {
    Store& store = stores_[0];
    for (uint64_t n = random_.Uniform(stride); !HasFailure(); n += stride) {
      SCOPED_TRACE(absl::StrCat("failure ", n));
      Store& copy = stores_[1];
      copy.path += "+";
      copy.now = store.now;
      ASSERT_OK(store.db->CreateCheckpoint({}, copy.path));
      Open(copy);
      const uint64_t before = operator_->failures;
      uint64_t fault = 0;
      if (of_operator) {
        operator_->calls_left = static_cast<int64_t>(n) + 1;
      } else {
        fault = files_->Arm(
            {.op = FileOp::kRead, .kind = IoContext::Kind::kTable, .skip = n});
      }
      call(copy).IgnoreError();  // It checks what it gets.
      const bool failed =
          of_operator ? operator_->failures > before : files_->hits(fault) > 0;
      files_->DisarmAll();
      operator_->calls_left = -1;
      EXPECT_EQ(CheckWalk(*copy.db->NewIterator(), copy.now[0], ~uint64_t{0}),
                absl::OkStatus());
      if (failed) continue;
      EXPECT_GE(n, 2 * stride);
      break;
    }
  }

  Random random_{TestSeed()};
  const std::shared_ptr<MultiplyAdd> operator_ =
      std::make_shared<MultiplyAdd>();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>(
              MemoryFileSystem::Options{.record_operations = false}));
  Options options_;
  std::array<Store, 2> stores_;
};

TEST_F(MergeHistoryTest, TwoDatabasesOnOneCacheAnswerLikeTheirModels) {
  Open(stores_[0]);
  Copy(stores_[0], stores_[1]);
  const uint64_t steps = Scaled(1200, 400);
  for (uint64_t i = 1; i <= steps && !HasFailure(); ++i) {
    SCOPED_TRACE(absl::StrCat("step ", i));
    const size_t index = random_.Uniform(2);
    Store& store = stores_[index];
    const uint64_t kind = random_.Uniform(300);
    if (kind == 0) Open(store);
    if (kind == 1) FailAWriteAndResume(store);
    if (kind == 2) RenewFamily(store);
    if (kind == 3) Copy(store, stores_[1 - index]);
    if (i % 400 == 200) Merge(store, 0, DrawKey(), 16, kLargeOperand);
    Change(store);
    for (int n = 0; n < 2; ++n) EXPECT_EQ(Read(store), absl::OkStatus());
  }
}

TEST_F(MergeHistoryTest, AReadThatFailsInAnyStepLeavesNoWrongValue) {
  WriteChains(/*large_operands=*/4);  // A step of a read has 1 MiB.
  for (const bool of_operator : {false, true}) {
    FailInTurn(of_operator, /*stride=*/1, [](Store& store) {
      return CheckGet(store, 0, "b", store.now[0], {});
    });
    FailInTurn(of_operator, /*stride=*/1, [](Store& store) {
      return CheckWalk(*store.db->NewIterator({.fill_cache = false}),
                       store.now[0], /*moves=*/0);
    });
  }
}

TEST_F(MergeHistoryTest, ACompactionThatFailsInAnyStepLosesNothing) {
  WriteChains(/*large_operands=*/14);  // A step of a job has 4 MiB.
  const auto compact = [](Store& store) { return Compact(store, 0); };
  FailInTurn(/*of_operator=*/false, /*stride=*/Scaled(100) > 100 ? 1 : 7,
             compact);
  FailInTurn(/*of_operator=*/true, /*stride=*/1, compact);
}

}  // namespace
}  // namespace lissom::merge_history_test
