// ChangeFinder tells whether keys were written after a sequence.
//
// Idea: while a snapshot lives, a key that was written after it keeps an entry
//   or a range delete that is newer than the snapshot. Compactions may replace
//   it by a newer one, or turn it into a tombstone if it expires or is
//   filtered, but they never drop the last one and raise no sequence beyond a
//   snapshot. So the answer is in the memtables and tables that have newer
//   sequences. All of these are searched, because an ingested table may lie
//   below older ones.
//
// It also finds changes that are not visible yet.
// Errors: those of reading a table. Threads: immutable.
#ifndef LISSOM_DB_TRANSACTION_CHANGE_FINDER_H_
#define LISSOM_DB_TRANSACTION_CHANGE_FINDER_H_

#include <string_view>

#include "absl/status/statusor.h"
#include "db/read/view.h"
#include "db/read/view_sources.h"
#include "db/transaction/group_changes.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"

namespace lissom {

class ChangeFinder {
 public:
  // Requires: a snapshot at `after`, or an older one, lives. The caller is not
  // inside an EpochGuard.
  ChangeFinder(const View& view, SequenceNumber after)
      : view_(view), order_(view.version().order()), after_(after) {}

  // It may ignore the changes after `up_to`.
  absl::StatusOr<bool> HasChanged(std::string_view key,
                                  SequenceNumber up_to) const;
  // Cost: it visits the keys that the sources with newer sequences have in
  // the interval.
  absl::StatusOr<bool> HasChanged(const KeyInterval& keys) const;

 private:
  bool HasNewer(const TableFile& table) const;
  bool EndsBefore(const KeyInterval& keys, std::string_view key) const {
    return keys.EndsBefore(order_, key);
  }
  absl::StatusOr<bool> InTable(const TableFile& table,
                               const LookupKey& key) const;
  absl::StatusOr<bool> InMemtable(const Memtable& memtable,
                                  const KeyInterval& keys) const;
  absl::StatusOr<bool> InTable(Version::Tables one,
                               const KeyInterval& keys) const;
  absl::StatusOr<bool> InEntries(InternalIterator& entries,
                                 const KeyInterval& keys) const;
  absl::StatusOr<bool> InRangeDeletes(const ViewSource& source,
                                      std::string_view from,
                                      const KeyInterval& keys) const;

  const View& view_;
  const KeyOrder& order_;
  const SequenceNumber after_;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_CHANGE_FINDER_H_
