// Iterator walks the keys of a database in order, in both directions. It shows
// the state at the moment it was created, and none of the later writes. Values
// that expire after this moment stay in it.
//
//   auto it = db->NewIterator();
//   for (it->SeekToFirst(); it->Valid(); it->Next()) {
//     Use(it->key(), it->value());
//   }
//   if (!it->status().ok()) ...  // The scan is complete only if this is OK.
//
// Errors: after an error the iterator is not Valid, and status() has the cause.
// It is a bug to destroy the iterator without calling status() then: lissom
// logs and counts it (Metrics::unread_iterator_errors), and builds with
// LISSOM_CHECKS abort. This does not apply to kCancelled, because the database
// may be closed at any time.
// Lifetime: the memory and the files that the iterator shows are kept as long
// as it lives. After the database was closed, the current entry stays readable
// if its value was loaded, and every move ends with kCancelled.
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
  // Moves to the first key that is not before `target`.
  virtual void Seek(std::string_view target) = 0;
  // Moves to the last key that is not after `target`.
  virtual void SeekForPrev(std::string_view target) = 0;
  virtual void Next() = 0;  // Moves to the next entry. Requires: Valid().
  virtual void Prev() = 0;  // Moves to the previous one. Requires: Valid().

  // Returns whether the last move has ended at an entry. If not, there is no
  // such entry (status() is OK), or there was an error.
  virtual bool Valid() const = 0;

  // Returns the current key, valid until the next move. Requires: Valid().
  virtual std::string_view key() const = 0;
  // Returns the current value, valid until the next move. Requires: Valid().
  virtual std::string_view value() = 0;

  // Loads a value that was not read yet, so that value() cannot fail. After an
  // error the iterator is not Valid. Only iterators with
  // ReadOptions::allow_unprepared_value need this call. If it is left out,
  // value() loads the value. If that fails, value() is empty, status() has the
  // error, and the iterator is not Valid until the next seek.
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
