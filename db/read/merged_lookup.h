// MergedLookup finds the value of a key whose newest version is a merge
// operand. PointLookup stops at that operand, so that reads of plain values do
// not become slower. This function looks up the older versions, one after the
// other. If there are many, it begins again with an iterator (long_chain.h).
#ifndef LISSOM_DB_READ_MERGED_LOOKUP_H_
#define LISSOM_DB_READ_MERGED_LOOKUP_H_

#include <span>

#include "absl/status/status.h"
#include "db/metrics/metrics_recorder.h"
#include "db/read/fold_cache.h"
#include "db/read/point_lookup.h"
#include "db/read/view.h"
#include "lissom/merge_operator.h"
#include "table/format/internal_key.h"
#include "table/table_reader.h"

namespace lissom {

// The arguments of MergedLookup that are the same for all keys of a call.
struct MergeContext {
  const TableReadOptions& options;
  const MergeOperator* merge_operator = nullptr;  // As for OperandRun.
  FoldCache* cache = nullptr;                     // May be null.
  MetricsRecorder* metrics = nullptr;             // May be null.
  bool ignore_range_deletes = false;
};

// Continues a PointLookup of `key` that has set result->operand_sequence, in
// the same `view`. Sets *result to the value, which result->pin keeps. To call
// the operator, it leaves the epoch of `view`. Errors: those of PointLookup,
// BlobReader and OperandRun::FoldOnto.
absl::Status MergedLookup(ReadView& view, const LookupKey& key,
                          const MergeContext& context, LookupResult* result);

// Does a MergedLookup for each request in `which`. It looks up the next older
// version of all keys together, so their reads overlap. It lowers the sequences
// of their keys.
void MergedLookups(ReadView& view, std::span<LookupRequest> requests,
                   TableReader::Requests which, const MergeContext& context);

}  // namespace lissom

#endif  // LISSOM_DB_READ_MERGED_LOOKUP_H_
