#include "db/compaction/copy_guard.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"

namespace lissom {

// The input is at the entry of this value, unless the value was folded from
// operands. Such a value has no copy, so both answers are right for it.
CompactionFilter::Decision CopyGuard::Filter(std::string_view key,
                                             std::string_view value,
                                             std::string* new_value) {
  if (entries_.Valid() &&
      plan_.version->order().IsSameKey(entries_.key().user_key, key)) {
    const Version::Target target = plan_.version->TargetOf(key);
    const SequenceNumber sequence = entries_.key().sequence();
    if (MayLieDeeper(target, sequence) || MayLieAbove(target, sequence))
      return Decision::kKeep;
  }
  return filter_->Filter(key, value, new_value);
}

bool CopyGuard::MayLieDeeper(const Version::Target& target,
                             SequenceNumber sequence) const {
  for (int n = plan_.output_level + 1; n < Version::kLevels; ++n) {
    const TableFile* const table = plan_.version->TableFor(n, target);
    if (table != nullptr && sequence <= table->meta().largest_sequence)
      return true;
  }
  return false;
}

// Will a Get find an entry with a lower sequence before it comes to the output?
bool CopyGuard::MayLieAbove(const Version::Target& target,
                            SequenceNumber sequence) const {
  const Version& version = *plan_.version;
  const int end = plan_.start_level;
  absl::InlinedVector<const TableFile*, Version::kLevels> tables;
  for (size_t i = 0; plan_.output_level > 0 && i < version.level(0).size();
       ++i) {
    const auto& table = version.level(0)[i];
    if (version.Covers(0, i, target) &&
        (end > 0 ||
         std::ranges::find(plan_.inputs, table) == plan_.inputs.end())) {
      tables.push_back(table.get());
    }
  }
  for (int n = 1; n < end; ++n) {
    if (const TableFile* const table = version.TableFor(n, target))
      tables.push_back(table);
  }
  while (!tables.empty() && tables.back()->meta().smallest_sequence >= sequence)
    tables.pop_back();
  constexpr TableReadOptions kReads = {.io = kCompactionReads.io};
  for (const TableFile* const table : tables) {
    const absl::StatusOr<TablePin> pin = table->Pin(kReads);
    if (!pin.ok()) return true;
    PointResult entry;
    const absl::StatusOr<bool> found =
        (*pin)->Get(LookupKey(target.user_key, kMaxSequence), kReads, &entry);
    if (!found.ok() || *found) return !found.ok() || entry.sequence < sequence;
  }
  return false;
}

}  // namespace lissom
