// CompactionFilter lets a program remove or change values while compactions
// rewrite them, without issuing any writes. For example, an application can use
// it to remove the rows of a table that it has dropped. To install a filter,
// set ColumnFamilyOptions::compaction_filter_factory.
//
// A compaction calls the filter once for each key, with the newest value in its
// input SSTables. It does not call the filter for deleted or expired values,
// for values that are visible to a snapshot, or for merge operands that it
// cannot merge into a value. A removed key behaves as if it had been deleted,
// so no older value reappears. While a snapshot exists that is older than a
// value's expiry time, the filter may be called for that expired value; the
// value stays expired.
//
// Values that were skipped because of a snapshot are compacted again once no
// snapshot sees them. A program that always has a snapshot or a transaction
// open needs CompactionFilterFactory::IgnoresSnapshots.
//
// Reads return a value until a compaction reaches it. DB::CompactRange passes
// all values in its range through the filter. Later compactions call the filter
// again, even for values that it has already changed.
//
// A filter's changes are not writes: they do not appear in the WAL, and do not
// conflict with transactions. If a snapshot was taken while the compaction ran,
// and still exists when it finishes, the filter's decisions are discarded, and
// the filter is called again later.
//
// If a filter or its factory throws an exception, that compaction fails without
// changing anything, and is retried later. Filters and factories run on
// background threads. They may read from the database, but must not write to
// it, wait for its background work, or close it. These reads also work during
// Close. If one fails, for example because its column family was dropped, that
// filter's current and later decisions are ignored, and the values are kept.
//
// New snapshots and transactions wait for the sync that makes a filter's
// changes durable. They also wait up to 20 ms longer while the compaction waits
// for the release of snapshots that were taken during it. If one of those
// snapshots still exists after that wait, the compaction runs again without
// filtering the values, even if CompactRange requested it. The values are
// filtered later.
#ifndef LISSOM_COMPACTION_FILTER_H_
#define LISSOM_COMPACTION_FILTER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lissom/export.h"

namespace lissom {

// Each filter is called by a single thread, with keys in ascending order.
class LISSOM_EXPORT CompactionFilter {
 public:
  // What to do with a value: keep it, delete its key, or replace it.
  enum class Decision : uint8_t { kKeep, kRemove, kChangeValue };

  // Describes the compaction for which a filter is created.
  struct Context {
    // The name of the column family. It is valid as long as the filter lives.
    std::string_view family;
    int output_level = 0;  // The level that the compaction writes to.
    // No older SSTable contains keys of this compaction.
    bool bottommost = false;
    bool manual = false;  // DB::CompactRange requested the compaction.
  };

  virtual ~CompactionFilter() = default;

  // Decides what to do with the value of `key`. For kChangeValue, write the new
  // value to *new_value, which is empty before the call. The new value keeps
  // the expiry time of the old one, and may be at most 1 GiB. The views are
  // valid only during the call.
  virtual Decision Filter(std::string_view key, std::string_view value,
                          std::string* new_value) = 0;
};

// Creates the filters for compactions. It must be thread-safe. The database
// shares ownership of it.
class LISSOM_EXPORT CompactionFilterFactory {
 public:
  virtual ~CompactionFilterFactory() = default;

  // Returns the filter for one compaction, or for one of its parts if the
  // compaction is long or is split across several threads. If it returns null,
  // all values are kept.
  virtual std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& context) = 0;

  // Returns whether the filters are also called for values that are visible to
  // snapshots and transactions, as in RocksDB. What those snapshots and
  // transactions read may then change. The default is false.
  virtual bool IgnoresSnapshots() const { return false; }
};

}  // namespace lissom

#endif  // LISSOM_COMPACTION_FILTER_H_
