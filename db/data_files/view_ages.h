// ViewAges tells the compaction policy which tables of a column family an old
// iterator keeps. A compaction of such tables would not help that iterator, and
// their files would stay on disk next to the new ones.
//
// Iterators do not register themselves, because that would make them slower.
// An iterator is at most as old as its View (db/read/view.h), so this class
// knows only when each View was published. A new View is published whenever
// reads may have made a compaction due. Short iterators then soon release the
// old one, and only long ones keep it.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_DATA_FILES_VIEW_AGES_H_
#define LISSOM_DB_DATA_FILES_VIEW_AGES_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "util/threads/mutex.h"

namespace lissom {

class ViewAges {
 public:
  // A View is published at `now`, and is in use as long as `view` has an owner.
  // None of its tables has a higher number than `last_table`.
  void Add(std::weak_ptr<const void> view, uint64_t last_table,
           absl::Duration now);
  // Does a View that was published before `time` keep this table of the current
  // version? That View then counts as awaited.
  bool KeptSince(uint64_t table, absl::Duration time);
  // Returns true once after an awaited View has been released, or if it is the
  // current one, which only a new View can release. Cheap if none is awaited.
  bool TakeRelease();

 private:
  struct Entry {
    std::weak_ptr<const void> view;
    uint64_t last_table = 0;
    absl::Duration published;
    bool is_awaited = false;
  };

  std::atomic<bool> awaits_{false};  // Relaxed: it only avoids the lock.
  Mutex mu_;                         // No other lock is taken under it.
  std::vector<Entry> views_ ABSL_GUARDED_BY(mu_);  // The oldest one first.
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_VIEW_AGES_H_
