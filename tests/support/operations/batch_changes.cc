#include "tests/support/operations/batch_changes.h"

#include <string_view>
#include <utility>

#include "util/check.h"

namespace lissom {
namespace {

class ChangeCollector final : public WriteBatch::Handler {
 public:
  using Kind = BatchChange::Kind;
  using Bytes = std::string_view;

  std::vector<BatchChange> Take() { return std::move(changes_); }

  absl::Status Put(Bytes key, Bytes value) override {
    return PutCF(0, key, value);
  }
  absl::Status Delete(Bytes key) override { return DeleteCF(0, key); }
  absl::Status DeleteRange(Bytes begin, Bytes end) override {
    return DeleteRangeCF(0, begin, end);
  }
  absl::Status Merge(Bytes key, Bytes operand) override {
    return MergeCF(0, key, operand);
  }
  absl::Status PutWithExpiry(Bytes key, Bytes value, absl::Time at) override {
    return PutWithExpiryCF(0, key, value, at);
  }
  absl::Status PutCF(uint32_t family, Bytes key, Bytes value) override {
    return Add(Kind::kPut, family, key, value);
  }
  absl::Status DeleteCF(uint32_t family, Bytes key) override {
    return Add(Kind::kDelete, family, key, "");
  }
  absl::Status DeleteRangeCF(uint32_t family, Bytes begin, Bytes end) override {
    return Add(Kind::kRangeDelete, family, begin, end);
  }
  absl::Status MergeCF(uint32_t family, Bytes key, Bytes operand) override {
    return Add(Kind::kMerge, family, key, operand);
  }
  absl::Status PutWithExpiryCF(uint32_t family, Bytes key, Bytes value,
                               absl::Time at) override {
    return Add(Kind::kExpiring, family, key, value, at);
  }

 private:
  absl::Status Add(Kind kind, uint32_t family, Bytes key, Bytes value,
                   absl::Time at = absl::InfiniteFuture()) {
    changes_.push_back(
        {kind, family, std::string(key), std::string(value), at});
    return absl::OkStatus();
  }

  std::vector<BatchChange> changes_;
};

// A WriteBatch and a Transaction have the same calls.
template <typename Changes>
auto AddChange(const BatchChange& change, Changes& to,
               const ColumnFamily& family) {
  using Kind = BatchChange::Kind;
  switch (change.kind) {
    case Kind::kDelete:
      return to.Delete(family, change.key);
    case Kind::kMerge:
      return to.Merge(family, change.key, change.value);
    case Kind::kRangeDelete:
      return to.DeleteRange(family, change.key, change.value);
    case Kind::kExpiring:
      return to.PutWithExpiry(family, change.key, change.value,
                              change.expires_at);
    case Kind::kPut:
      break;
  }
  return to.Put(family, change.key, change.value);
}

}  // namespace

void BatchChange::AddTo(WriteBatch& batch, const ColumnFamily& to) const {
  AddChange(*this, batch, to);
}

absl::Status BatchChange::AddTo(Transaction& transaction,
                                const ColumnFamily& to) const {
  return AddChange(*this, transaction, to);
}

std::vector<BatchChange> ChangesOf(const WriteBatch& batch) {
  ChangeCollector collector;
  [[maybe_unused]] const absl::Status status = batch.Iterate(&collector);
  LISSOM_DCHECK(status.ok());
  return collector.Take();
}

}  // namespace lissom
