#include "db/transaction/group_changes.h"

#include <algorithm>

#include "db/batch/batch_format.h"
#include "db/write/queued_writer.h"
#include "util/guarded.h"

namespace lissom {

void GroupChanges::Add(const WriteRequest& request) {
  const absl::Status status = Guarded([&]() -> absl::Status {
    if (!request.large_value.empty()) {
      const BatchEntry put = KeyBeforeValue(request.batch);
      keys_.emplace(put.family, put.key);
      return absl::OkStatus();
    }
    return ForEachEntry(request.batch, [this](const BatchEntry& entry) {
      if (entry.kind == EntryKind::kRangeDelete) {
        ranges_.push_back({entry.family, entry.key, entry.value});
      } else {
        keys_.emplace(entry.family, entry.key);
      }
      return absl::OkStatus();
    });
  });
  if (!status.ok()) is_complete_ = false;
}

bool GroupChanges::MayChange(uint32_t family, const KeyOrder& order,
                             const KeyInterval& keys) {
  const bool is_one_key = order.has_equal_bytes() && keys.begin.has_value() &&
                          keys.begin == keys.end;
  const size_t steps = ranges_.size() + (is_one_key ? 0 : keys_.size());
  if (!is_complete_ || steps > steps_left_) return true;
  steps_left_ -= steps;
  const auto overlaps = [&](const Range& range) {
    return range.family == family && !keys.EndsBefore(order, range.begin) &&
           (!keys.begin || order.CompareUser(*keys.begin, range.end) < 0);
  };
  if (std::any_of(ranges_.begin(), ranges_.end(), overlaps)) return true;
  if (is_one_key) return keys_.contains({family, *keys.begin});
  return std::any_of(keys_.begin(), keys_.end(), [&](const auto& key) {
    return key.first == family && !keys.EndsBefore(order, key.second) &&
           (!keys.begin || order.CompareUser(*keys.begin, key.second) <= 0);
  });
}

void CommitCheck::RunForGroup(QueuedWriter& leader, QueuedWriter& last) const {
  GroupChanges earlier;
  for (QueuedWriter* writer = &leader; writer != &last;) {
    if (!writer->failed_check) earlier.Add(writer->request);
    writer = writer->next;
    const auto* check = static_cast<const CommitCheck*>(writer->request.check);
    writer->failed_check = check != nullptr &&
                           !Guarded([&] { return check->run_(&earlier); }).ok();
  }
}

}  // namespace lissom
