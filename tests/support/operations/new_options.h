// SetRandomOptions changes options of an open database that no answer depends
// on. Threads: one at a time for each family.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_NEW_OPTIONS_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_NEW_OPTIONS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "tests/support/operations/target.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom {

// `pause`: automatic compactions of the family stop. Otherwise they go on.
inline absl::Status SetRandomOptions(const Target& target,
                                     const ColumnFamily& family, Random& random,
                                     bool pause) {
  const uint64_t table_bytes = uint64_t{32} << (10 + random.Uniform(3));
  const int trigger = 1 + static_cast<int>(random.Uniform(4));
  const size_t blob_bytes =
      random.OneIn(3) ? 0 : size_t{16} << random.Uniform(6);
  LISSOM_RETURN_IF_ERROR(target.db.SetOptions(
      family, {{"target_file_size_base", std::to_string(table_bytes)},
               {"level0_file_num_compaction_trigger", std::to_string(trigger)},
               {"write_buffer_size", "65536"},
               {"min_blob_size", std::to_string(blob_bytes)},
               {"disable_auto_compactions", pause ? "true" : "false"}}));
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamilyOptions now,
                          target.db.GetOptions(family));
  if (now.target_file_size_base != table_bytes ||
      now.level0_file_num_compaction_trigger != trigger ||
      now.write_buffer_size != size_t{65536} ||
      now.min_blob_size != blob_bytes ||
      now.disable_auto_compactions != pause) {
    return WrongAnswer("GetOptions does not show what SetOptions has set");
  }
  target.counts.Add(OperationKind::kSetOptions);
  return absl::OkStatus();
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_NEW_OPTIONS_H_
