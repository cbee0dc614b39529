// The features of a database. A release rejects a database whose manifest names
// a feature that it does not know, and its error has that name.
//
// Each new manifest names kCurrentFormat, so no older release opens a database
// that this one has opened for writing. The other constants describe changes in
// a batch. The manifest names them before a user's batch first has such a
// change (VersionEdit::needs), so tools can tell that nothing expires.
#ifndef LISSOM_DB_VERSION_FEATURE_H_
#define LISSOM_DB_VERSION_FEATURE_H_

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace lissom {

using Features = uint32_t;  // A set of features, one bit for each.
inline constexpr Features kCurrentFormat = 1;
inline constexpr Features kMergeOperators = 2;
inline constexpr Features kRangeDeletes = 4;
inline constexpr Features kColumnFamilies = 8;
inline constexpr Features kExpiry = 16;
inline constexpr Features kIngestedTables = 32;  // A marker in the WAL.

// The names in the manifest, in the order of the bits.
inline constexpr std::string_view kFeatureNames[] = {
    "the format of release 0.9.0", "merge operators", "range deletes",
    "column families", "expiry", "ingested tables",
    // Only earlier releases have added these to a manifest.
    "blob files", "ingested expiry", "frames",
    "expiry after the clock went back", "keys over 1 MiB",
    "tables ingested amid writes", "trimmed tables", "packed values",
    "write times", "partly compacted tables", "the format of release 0.8.0"};

// Calls visit(name) for each of the features.
template <typename Visit>
void ForEachFeature(Features features, Visit visit) {
  for (size_t bit = 0; bit < std::size(kFeatureNames); ++bit) {
    if ((features >> bit & 1) != 0) visit(kFeatureNames[bit]);
  }
}

// Not a feature of the database: a write merges into a column family, and the
// manifest does not name the family's merge operator yet. The leader names it
// in the same way as a feature.
inline constexpr Features kNewMergeOperator = Features{1} << 31;
// The batch has log data, so no flush may adopt its WAL. This is not a feature
// of the database either, and the manifest never names it.
inline constexpr Features kHasLogData = Features{1} << 30;

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_FEATURE_H_
