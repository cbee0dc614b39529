// ValueRules say which values a compaction removes or changes although no newer
// version hides them: those that have expired, and those of the user's filter.
//
// A removed value becomes a tombstone with the same sequence. So it goes on
// hiding older versions, and a transaction still finds a change that is newer
// than its snapshot. Like any tombstone it is left out if it hides nothing.
#ifndef LISSOM_DB_OUTPUT_VALUE_RULES_H_
#define LISSOM_DB_OUTPUT_VALUE_RULES_H_

#include <string_view>

#include "absl/status/status.h"
#include "db/version/expired_times.h"
#include "table/format/internal_key.h"
#include "util/binding_filter.h"

namespace lissom {

class InternalIterator;
class TableOutput;
struct OutputCounts;

struct ValueRules {
  // Values up to this time have expired for all readers, now and later. 0: none
  // is removed.
  ExpiryTime expired_by = 0;
  // So have these, by their sequence. May be null.
  const ExpiredTimes* expired_earlier = nullptr;
  CompactionFilter* filter = nullptr;  // May be null.
  // The same filter, if it is of this kind.
  ExpiryAwareFilter* expiry_aware = dynamic_cast<ExpiryAwareFilter*>(filter);
  // The same filter, if it gets merge operands (OperandWriter::AddFiltered).
  OperandAwareFilter* operand_filter = nullptr;
  // The filter gets only values that are newer than this sequence.
  SequenceNumber newest_snapshot = 0;
  // The filter gets only operands that are newer than this sequence.
  SequenceNumber operands_after = 0;

  bool any() const {
    return expired_by != 0 || expired_earlier != nullptr || filter != nullptr;
  }
};

// Where an entry stands among the versions of its key.
struct EntryPlace {
  bool may_cut = false;        // As in TableOutput::Add.
  bool is_newest = false;      // The inputs have no newer version.
  bool hides_nothing = false;  // See EntryFilter::HidesNothing.
  // Not null: the value is empty, and this iterator has it as compressed_value.
  InternalIterator* compressed_in = nullptr;
};

// Adds an entry that Retention keeps to `output`, or what the rules make of it.
// Errors: those of the output; kDataLoss if a put with expiry has no time;
// kInternal if the filter's answer is not valid. Throws what the filter throws.
absl::Status AddByRules(const ValueRules& rules, const InternalKeyView& key,
                        std::string_view value, const EntryPlace& place,
                        TableOutput& output, OutputCounts& counts);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_VALUE_RULES_H_
