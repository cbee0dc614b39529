// OperationCounts counts what a random test did. It may lie in memory that
// processes share. Thread-safe.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_OPERATION_COUNTS_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_OPERATION_COUNTS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

namespace lissom {

enum class OperationKind : uint8_t {
  kBatch,
  kIndexedBatch,
  kOptimisticCommit,
  kLockingCommit,
  kIngestion,
  kPutWithExpiry,
  kFiltered,
  kPrefixRead,
  kSetOptions,
  kCheckpoint,
  kRestore,
  kRepair,
  kCatchUp,
  kFeed,
};

class OperationCounts {
 public:
  void Add(OperationKind operation) {
    counts_[static_cast<size_t>(operation)].fetch_add(
        1, std::memory_order_relaxed);
  }

  // One line for each operation.
  std::string ToString() const {
    std::string text;
    for (size_t i = 0; i < counts_.size(); ++i) {
      const std::string count = std::to_string(counts_[i].load());
      text.append(count.size() < 9 ? 9 - count.size() : 0, ' ');
      text.append(count).append("  ").append(kNames[i]).append("\n");
    }
    return text;
  }

  // The names of the operations that were never done; empty if there are none.
  std::string Missing() const {
    std::string text;
    for (size_t i = 0; i < counts_.size(); ++i) {
      if (counts_[i].load() == 0) text.append(kNames[i]).append("; ");
    }
    return text;
  }

 private:
  static constexpr std::array<const char*, 14> kNames = {
      "plain batches",
      "indexed batches",
      "optimistic transactions",
      "transactions with locks",
      "ingestions",
      "puts with expiry",
      "values removed or changed by a filter",
      "prefix reads",
      "calls of SetOptions",
      "checkpoints",
      "backups, verified and restored",
      "repairs",
      "calls of CatchUp",
      "batches read from feeds"};
  static_assert(kNames.size() == static_cast<size_t>(OperationKind::kFeed) + 1);

  std::array<std::atomic<uint64_t>, kNames.size()> counts_{};
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_OPERATION_COUNTS_H_
