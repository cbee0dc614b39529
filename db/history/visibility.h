// What a reader sees of a user key.
//
// Each put, delete and merge of a key adds a version of it. A reader at a
// sequence sees the versions up to this sequence. The newest of them decides:
// if it is a put, the key has its value; if it is a tombstone, the key does not
// exist. The older ones do not matter.
//
//   Example: 21 put "a", 28 delete, 35 put "b". A reader at 20 sees nothing, at
//   25 "a", at 30 nothing, and at 40 "b".
//
// A range delete removes the older versions of all keys in its range, for the
// readers that see it.
//
// A merge operand is a change of the value before it. If the newest visible
// version is an operand, the reader goes on to older versions, until one is not
// an operand. Then it folds the operands onto that value, or onto nothing
// (operand_run.h).
//
//   Example: 21 put 5, 28 merge +1, 35 merge +2. A reader at 30 sees 6, and at
//   40 it sees 8.
//
// A put with expiry is a put for readers before its time, and a tombstone from
// then on (expiry_clock.h). So it never shows the version before it. A column
// family cannot have both expiry and a merge operator. If operands follow such
// a put all the same, it is a tombstone for them, so that their result does not
// depend on the time.
//
// These functions run in every Get and in every move of an iterator. So they
// are inline, and one comparison recognises a put. Code for other kinds of
// versions belongs in a function that is not inline, behind this comparison.
#ifndef LISSOM_DB_HISTORY_VISIBILITY_H_
#define LISSOM_DB_HISTORY_VISIBILITY_H_

#include "table/format/internal_key.h"

namespace lissom {

// Does a reader at `sequence` see this version? (A search for SeekTrailer of
// the same sequence finds the newest version that the reader sees.)
inline bool IsVisible(const InternalKeyView& version, SequenceNumber sequence) {
  return version.sequence() <= sequence;
}

// `range_delete` is the sequence of the newest range delete over the key that a
// reader sees; 0: there is none. Does it remove this version for the reader?
inline bool Removes(SequenceNumber range_delete,
                    const InternalKeyView& version) {
  return range_delete > version.sequence();
}

// `kind` is that of the newest visible version of a key. Returns true if the
// key has the value of this version. If not, ask the functions below.
constexpr bool ShowsValue(EntryKind kind) { return kind == EntryKind::kPut; }

// Has the key the value of this version only until its time (ExpiryOf)?
constexpr bool Expires(EntryKind kind) {
  return kind == EntryKind::kPutWithExpiry;
}

// Is this version a put whose value is in a blob file? It may expire, too: its
// reference says when.
constexpr bool IsApart(EntryKind kind) {
  return kind == EntryKind::kBlobReference;
}

// Does the value also depend on older versions? False for a tombstone: the key
// does not exist.
constexpr bool NeedsOlder(EntryKind kind) { return kind == EntryKind::kMerge; }

}  // namespace lissom

#endif  // LISSOM_DB_HISTORY_VISIBILITY_H_
