// A SequenceSlice is a range of sequences. A flush uses it to write the older
// and the newer changes of a memtable to different tables.
#ifndef LISSOM_DB_OUTPUT_SEQUENCE_SLICE_H_
#define LISSOM_DB_OUTPUT_SEQUENCE_SLICE_H_

#include <memory>

#include "table/format/internal_key.h"
#include "table/internal_iterator.h"

namespace lissom {

struct SequenceSlice {
  SequenceNumber first = 0;
  SequenceNumber last = kMaxSequence;

  bool Contains(SequenceNumber sequence) const {
    return sequence >= first && sequence <= last;
  }
};

// Returns an iterator over those `entries` that are in the slice. That is
// `entries` itself if the slice has all sequences.
std::unique_ptr<InternalIterator> OnlySlice(
    SequenceSlice slice, std::unique_ptr<InternalIterator> entries);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_SEQUENCE_SLICE_H_
