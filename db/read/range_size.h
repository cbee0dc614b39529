// RangeSize estimates how much disk space a range of keys uses.
#ifndef LISSOM_DB_READ_RANGE_SIZE_H_
#define LISSOM_DB_READ_RANGE_SIZE_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "db/read/view.h"
#include "lissom/options.h"

namespace lissom {

// Implements DB::ApproximateSizes for one range, for a reader at `sequence`.
// kInvalidArgument: the range ends before it begins.
// Cost: it reads the indexes of the tables that contain an end of the range,
// and perhaps their entries in the range if they refer to blob files. It also
// opens tables that have range deletes in the range.
absl::StatusOr<uint64_t> RangeSize(const View& view, SequenceNumber sequence,
                                   const KeyRange& range,
                                   const TableReadOptions& options);

// Have newer range deletes removed all keys of `table`, up to its last one?
absl::StatusOr<bool> RangeDeletesCover(const View& view,
                                       SequenceNumber sequence,
                                       const TableMetadata& table);

}  // namespace lissom

#endif  // LISSOM_DB_READ_RANGE_SIZE_H_
