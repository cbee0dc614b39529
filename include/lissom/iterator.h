// Iterator walks the keys of a database in order, in either direction. It sees
// the state at the moment it was created, and no later writes. Values that
// expire after that moment remain visible to it.
//
//   auto it = db->NewIterator();
//   for (it->SeekToFirst(); it->Valid(); it->Next()) {
//     Use(it->key(), it->value());
//   }
//   if (!it->status().ok()) ...  // The scan is complete only if this is OK.
//
// Errors: after an error the iterator is not Valid, and status() returns the
// cause. It is a bug to destroy the iterator in that state without calling
// status(). lissom logs and counts such cases
// (Metrics::unread_iterator_errors), and builds with LISSOM_CHECKS abort. This
// does not apply to kCancelled, because the database may be closed at any time.
// Lifetime: the memory and the files that the iterator reads from are kept for
// as long as it exists. After the database is closed, the current entry stays
// readable if its value was already loaded, and every move fails with
// kCancelled.
// Threads: thread-compatible; iterators are independent of each other.
#ifndef LISSOM_ITERATOR_H_
#define LISSOM_ITERATOR_H_

#include <string_view>

#include "absl/status/status.h"
#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT Iterator {
 public:
  virtual ~Iterator() = default;
  Iterator(const Iterator&) = delete;
  Iterator& operator=(const Iterator&) = delete;

  // Moves to the first entry. Like every seek, it also works after an error.
  virtual void SeekToFirst() = 0;
  // Moves to the last entry.
  virtual void SeekToLast() = 0;
  // Moves to the first key at or after `target`.
  virtual void Seek(std::string_view target) = 0;
  // Moves to the last key at or before `target`.
  virtual void SeekForPrev(std::string_view target) = 0;
  virtual void Next() = 0;  // Moves to the next entry. Requires: Valid().
  virtual void Prev() = 0;  // Moves to the previous one. Requires: Valid().

  // Returns whether the iterator is positioned at an entry. If it is not,
  // either the last move found no entry (status() is OK), or there was an
  // error.
  virtual bool Valid() const = 0;

  // Returns the current key, valid until the next move. Requires: Valid().
  virtual std::string_view key() const = 0;
  // Returns the current value, valid until the next move. Requires: Valid().
  virtual std::string_view value() = 0;

  // Loads the current value if it has not been read yet, so that value() cannot
  // fail. After an error the iterator is not Valid. Only iterators with
  // ReadOptions::allow_unprepared_value need this call.
  //
  // If you skip this call, value() loads the value. If that load fails, value()
  // is empty, status() returns the error, and the iterator is not Valid until
  // the next seek.
  virtual absl::Status PrepareValue() = 0;

  // Returns the error of the last move, or OK if it only reached the end of the
  // range.
  virtual absl::Status status() const = 0;

  // Switches to the current state of the database; an iterator that was created
  // with a snapshot stays at that snapshot. Afterwards it is not Valid until
  // the next seek.
  virtual absl::Status Refresh() = 0;

 protected:
  Iterator() = default;
};

}  // namespace lissom

#endif  // LISSOM_ITERATOR_H_
