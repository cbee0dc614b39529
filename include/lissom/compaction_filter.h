// CompactionFilter lets a program remove or change values while compactions
// rewrite them, for example the rows of a table that it has dropped. That needs
// no writes of its own. Set ColumnFamilyOptions::compaction_filter_factory.
//
// A compaction asks the filter once for each key, about the newest value in its
// tables. It does not ask about deleted or expired values, about values that a
// snapshot sees, or about merge operands that it cannot fold into a value. A
// removed key reads as deleted: no older value comes back. While a snapshot is
// older than its expiry, the filter may be asked about an expired value, which
// stays expired.
//
// Values that it has passed over because of a snapshot are compacted again when
// no snapshot sees them. A program that is never without a snapshot or a
// transaction needs CompactionFilterFactory::IgnoresSnapshots.
//
// Reads show a value until a compaction has come to it. DB::CompactRange passes
// all values of its range through the filter. Later compactions ask again, also
// about values that the filter has changed.
//
// What a filter does is no write. It is in no log, and it is no conflict for a
// transaction. If a snapshot was taken while the compaction ran, and still
// exists at its end, the decisions are discarded and asked for again later.
//
// If a filter or its factory throws an exception, that compaction fails and
// changes nothing, and it is tried again later. Both run on background threads.
// They may read from the database, but must not write to it, wait for its
// background work, or close it.
//
// New snapshots and transactions wait for the sync that makes a filter's
// changes durable. They wait up to 20 ms more for snapshots that were taken
// during the compaction. If one of those remains, the compaction runs again and
// leaves the values for later, even in CompactRange.
//
// CompactRange has one exception. Rarely you need a second call, because the
// filter does not get a value while a deeper table may have a copy of it, as
// after an interrupted compaction.
#ifndef LISSOM_COMPACTION_FILTER_H_
#define LISSOM_COMPACTION_FILTER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lissom/export.h"

namespace lissom {

// One thread calls a filter, with ascending keys.
class LISSOM_EXPORT CompactionFilter {
 public:
  // What becomes of a value: it stays, its key is deleted, or it is replaced.
  enum class Decision : uint8_t { kKeep, kRemove, kChangeValue };

  // Describes the compaction that a filter is made for.
  struct Context {
    // The name of the column family. It is valid as long as the filter lives.
    std::string_view family;
    int output_level = 0;     // The level that the compaction writes to.
    bool bottommost = false;  // No older table has keys of this compaction.
    bool manual = false;      // DB::CompactRange has requested it.
  };

  virtual ~CompactionFilter() = default;

  // Decides what becomes of the value of `key`. For kChangeValue, write the new
  // value to *new_value, which is empty before the call. It keeps the expiry of
  // the old one, and may have at most 1 GiB. The views are valid only during
  // the call.
  virtual Decision Filter(std::string_view key, std::string_view value,
                          std::string* new_value) = 0;
};

// Makes the filters for compactions. It must be thread-safe. The database
// shares ownership of it.
class LISSOM_EXPORT CompactionFilterFactory {
 public:
  virtual ~CompactionFilterFactory() = default;

  // Returns the filter for one compaction, or for one of its parts if several
  // threads share it. Null: all values are kept.
  virtual std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& context) = 0;

  // Returns whether the filters also get values that snapshots and transactions
  // see, as in RocksDB. What these read may then change. The default is false.
  virtual bool IgnoresSnapshots() const { return false; }
};

}  // namespace lissom

#endif  // LISSOM_COMPACTION_FILTER_H_
