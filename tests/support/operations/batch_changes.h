// BatchChange is one change of a WriteBatch, as a value.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_BATCH_CHANGES_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_BATCH_CHANGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/transaction.h"
#include "lissom/write_batch.h"

namespace lissom {

struct BatchChange {
  enum class Kind : uint8_t { kPut, kDelete, kMerge, kRangeDelete, kExpiring };

  Kind kind = Kind::kPut;
  uint32_t family = 0;  // ColumnFamily::id.
  std::string key = {};
  std::string value = {};  // Or the operand, or the end of the range.
  absl::Time expires_at = absl::InfiniteFuture();

  // Both ignore the field `family`.
  void AddTo(WriteBatch& batch, const ColumnFamily& to) const;
  absl::Status AddTo(Transaction& transaction, const ColumnFamily& to) const;

  friend bool operator==(const BatchChange&, const BatchChange&) = default;
};

// Requires: the batch is valid.
std::vector<BatchChange> ChangesOf(const WriteBatch& batch);

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_BATCH_CHANGES_H_
