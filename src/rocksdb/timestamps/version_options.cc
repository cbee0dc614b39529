#include "src/rocksdb/timestamps/version_options.h"

#include <string_view>

#include "src/rocksdb/errors.h"
#include "src/rocksdb/timestamps/layout.h"
#include "src/rocksdb/timestamps/pruning.h"

namespace lissom::rocksdb_c {
namespace {

class CallbackVersionOrder final : public VersionOrder {
 public:
  CallbackVersionOrder(const Order& order, bool has_filter)
      : VersionOrder(order.name, order.timestamp_bytes),
        order_(order),
        has_filter_(has_filter) {}

  bool InsistsOnFilters() const override { return has_filter_; }
  int CompareTimestamps(std::string_view a, std::string_view b) const override {
    if (a == b) return 0;
    return order_.compare_timestamps(order_.state, a.data(), a.size(), b.data(),
                                     b.size());
  }

 private:
  int CompareKeys(const StampedKey& a, const StampedKey& b) const override {
    return order_.compare_keys(
        order_.state, a.key.data(), a.key.size() + timestamp_bytes(), 1,
        b.key.data(), b.key.size() + timestamp_bytes(), 1);
  }

  const Order order_;
  const bool has_filter_;
};

}  // namespace

void TranslateTimestamps(const FamilyRequest& family,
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
  options.comparator = std::make_shared<CallbackVersionOrder>(
      order, given.table.filter != nullptr);
  options.compaction_filter_factory = NewPruningFactory();
  // Programs often give all families the same options. Merges are refused.
  options.merge_operator = nullptr;
}

}  // namespace lissom::rocksdb_c
