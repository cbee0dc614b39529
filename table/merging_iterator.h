// NewMergingIterator shows several sorted sources as one, in internal-key
// order. It can move in both directions.
//
// Idea: a heap contains the sources, ordered by their current keys. It compares
// the heads of the keys first. They are cached, and are taken after a prefix
// that all current keys share. The leader is the source with the current entry,
// and the runner-up is the source that would be next. When the leader moves,
// its new key is compared only with the key of the runner-up. As long as the
// leader stays in front, the heap does not change. So a run of keys from one
// source, which is usual in a compaction into a larger level, costs one
// comparison for each key.
// Ties: if two sources contain the same user key with the same sequence, both
// entries are shown. Going forwards, the entry of the source with the smaller
// index comes first, whatever their kinds are: a compaction may have changed
// the kind of the deeper copy, and a lookup finds the upper one. Errors: if a
// source has an error, the merge ends with that error. It never skips a source,
// because a shorter result with status OK would be a wrong answer. No other
// source is read after the error. A Seek clears the error and tries all sources
// again.
#ifndef LISSOM_TABLE_MERGING_ITERATOR_H_
#define LISSOM_TABLE_MERGING_ITERATOR_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "table/format/internal_key.h"
#include "table/internal_iterator.h"

namespace lissom {

// Returns a merge of `sources`, none of which may be null. If there is only one
// source, it returns that one. If there is none, it returns an empty iterator.
std::unique_ptr<InternalIterator> NewMergingIterator(
    KeyOrder order, std::vector<std::unique_ptr<InternalIterator>> sources);

// Returns the index in `sources` of the iterator that has the current entry.
// Requires: `merged` is Valid() and was returned by NewMergingIterator.
size_t SourceOfEntry(const InternalIterator& merged);

// Moves some sources on, those with the index `first` or a larger one. Forwards
// they move to their first entry that is not before `target`, and backwards to
// the last one that is not after it. Sources that are there already stay. So
// the merge leaves out what these sources have before `target`. Requires:
// `merged` is Valid() and was returned by NewMergingIterator. Returns false,
// and changes nothing, if its last move had the other direction.
bool SkipSources(InternalIterator& merged, size_t first,
                 const InternalKeyView& target, bool forward);

}  // namespace lissom

#endif  // LISSOM_TABLE_MERGING_ITERATOR_H_
