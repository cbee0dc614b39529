// GroupChanges has the keys that the first writes of a group change. These are
// in no memtable yet, so the check of a later write in the group asks here.
//
// An answer may be a needless "true": for a batch that cannot be read, and when
// ranges have taken so many comparisons that the group should not wait longer.
//
// Threads: thread-compatible. The batches must outlive it.
#ifndef LISSOM_DB_TRANSACTION_GROUP_CHANGES_H_
#define LISSOM_DB_TRANSACTION_GROUP_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/write/write_request.h"
#include "table/format/internal_key.h"

namespace lissom {

// The keys from `begin` to `end`. nullopt: there is no limit. It may be empty.
struct KeyInterval {
  std::optional<std::string_view> begin = std::nullopt;
  std::optional<std::string_view> end = std::nullopt;
  bool end_exclusive = false;

  bool EndsBefore(const KeyOrder& order, std::string_view key) const {
    return end.has_value() &&
           order.CompareUser(*end, key) < (end_exclusive ? 1 : 0);
  }
};

class GroupChanges {
 public:
  // Throws no exception.
  void Add(const WriteRequest& request);
  // May a batch change one of these keys? `order` is that of the family.
  bool MayChange(uint32_t family, const KeyOrder& order,
                 const KeyInterval& keys);

 private:
  struct Range {
    uint32_t family = 0;
    std::string_view begin = {};
    std::string_view end = {};
  };

  std::set<std::pair<uint32_t, std::string_view>> keys_;  // With their family.
  std::vector<Range> ranges_;
  bool is_complete_ = true;
  size_t steps_left_ = size_t{1} << 16;
};

// The check of a commit in the write queue. It is the only kind of WriteCheck.
class CommitCheck final : public WriteCheck {
 public:
  // Every write before the commit is visible, or in `earlier`. If that is null,
  // the commit leads its group. Otherwise the call is on the leader's thread,
  // and after an error the commit is checked again behind this group.
  using Function = absl::FunctionRef<absl::Status(GroupChanges* earlier)>;
  explicit CommitCheck(Function run) : run_(run) {}

  absl::Status Run() const override { return run_(nullptr); }
  void RunForGroup(QueuedWriter& leader, QueuedWriter& last) const override;

 private:
  const Function run_;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_GROUP_CHANGES_H_
