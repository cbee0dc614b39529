#include "src/rocksdb/timestamps/version_options.h"

#include <string_view>
#include <utility>

#include "src/rocksdb/errors.h"
#include "src/rocksdb/timestamps/layout.h"
#include "src/rocksdb/timestamps/pruning.h"

namespace lissom::rocksdb_c {
namespace {

class CallbackVersionOrder final : public VersionOrder {
 public:
  CallbackVersionOrder(const Order& order, std::shared_ptr<Refusal> refusal)
      : VersionOrder(order.name, order.timestamp_bytes),
        order_(order),
        refusal_(std::move(refusal)) {}

  int CompareTimestamps(std::string_view a, std::string_view b) const override {
    if (a == b) return 0;
    const int result = order_.compare_timestamps(order_.state, a.data(),
                                                 a.size(), b.data(), b.size());
    return result != 0 ? result : BreakTie(a, b, *refusal_);
  }

 private:
  int CompareKeys(const StampedKey& a, const StampedKey& b) const override {
    const int result = order_.compare_keys(
        order_.state, a.key.data(), a.key.size() + timestamp_bytes(), 1,
        b.key.data(), b.key.size() + timestamp_bytes(), 1);
    return result != 0 ? result : BreakTie(a.key, b.key, *refusal_);
  }

  const Order order_;
  const std::shared_ptr<Refusal> refusal_;
};

}  // namespace

void TranslateTimestamps(const FamilyRequest& family,
                         const std::shared_ptr<Refusal>& refusal,
                         ColumnFamilyOptions& options) {
  const rocksdb_options_t& given = *family.options;
  const Order& order = given.order;
  if (order.compare == nullptr || order.compare_timestamps == nullptr ||
      order.compare_keys == nullptr) {
    Reject("rocksdb_comparator_with_ts_create needs all three comparisons");
  }
  if (family.ttl_seconds > 0) RefuseWithTimestamps("a TTL");
  if (options.compaction_filter_factory != nullptr) {
    RefuseWithTimestamps("a compaction filter");
  }
  if (given.persist_user_defined_timestamps == 0) {
    RefuseWithTimestamps("persist_user_defined_timestamps = 0");
  }
  options.comparator = std::make_shared<CallbackVersionOrder>(order, refusal);
  options.compaction_filter_factory = NewPruningFactory();
  // Programs often give all families the same options. Merges are refused.
  options.merge_operator = nullptr;
}

}  // namespace lissom::rocksdb_c
