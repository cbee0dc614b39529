// The features of a database that older versions of lissom do not know. The
// manifest names each of them before anything else in the database uses it
// (VersionEdit::needs). So an older version refuses the database, and its error
// names the feature.
#ifndef LISSOM_DB_VERSION_FEATURE_H_
#define LISSOM_DB_VERSION_FEATURE_H_

#include <cstdint>
#include <string_view>

#include "table/format/internal_key.h"

namespace lissom {

using Features = uint32_t;  // A set of features, one bit for each.
inline constexpr Features kMergeOperators = 1;
inline constexpr Features kRangeDeletes = 2;
inline constexpr Features kColumnFamilies = 4;
inline constexpr Features kExpiry = 8;
inline constexpr Features kIngestedTables = 16;
inline constexpr Features kBlobFiles = 32;
inline constexpr Features kIngestedExpiry = 64;
// The logs have changes of a family that are older than a table of its level 0.
// A new manifest names this one only while that may be so.
inline constexpr Features kIngestedAmidWrites = 1024;
inline constexpr Features kFrames = 128;
// A new manifest names this one only if it has an ExpiryJump.
inline constexpr Features kExpiryJumps = 256;
// A key, or a bound of a range delete, has more than kMaxShortKeyBytes.
inline constexpr Features kLongKeys = 512;
// A new manifest names each of these two only if it has such a table.
inline constexpr Features kTrimmedTables = 2048;
inline constexpr Features kPackedValues = 4096;
// Some expiry times stand for write times (util/write_times.h).
inline constexpr Features kWriteTimes = 8192;
// A compaction has ended a step inside a table. The feature stays, because the
// tables that were written meanwhile name the partial ones.
inline constexpr Features kPartialTables = Features{1} << 20;

// The features that this version has. It refuses databases that use others.
inline constexpr Features kSupportedFeatures =
    kMergeOperators | kRangeDeletes | kColumnFamilies | kExpiry |
    kIngestedTables | kBlobFiles | kIngestedExpiry | kFrames | kExpiryJumps |
    kLongKeys | kIngestedAmidWrites | kTrimmedTables | kPackedValues |
    kWriteTimes | kPartialTables;

// Not a feature of the database: a write merges into a column family, and the
// manifest does not name the family's merge operator yet. The leader names it
// in the same way as a feature.
inline constexpr Features kNewMergeOperator = Features{1} << 31;

// The names in the manifest. They never change.
struct FeatureName {
  Features feature;
  std::string_view name;
};
inline constexpr FeatureName kFeatureNames[] = {
    {kMergeOperators, "merge operators"},
    {kRangeDeletes, "range deletes"},
    {kColumnFamilies, "column families"},
    {kExpiry, "expiry"},
    {kIngestedTables, "ingested tables"},
    {kBlobFiles, "blob files"},
    {kIngestedExpiry, "ingested expiry"},
    {kFrames, "frames"},
    {kExpiryJumps, "expiry after the clock went back"},
    {kLongKeys, "keys over 1 MiB"},
    {kIngestedAmidWrites, "tables ingested amid writes"},
    {kTrimmedTables, "trimmed tables"},
    {kPackedValues, "packed values"},
    {kWriteTimes, "write times"},
    {kPartialTables, "partly compacted tables"},
};

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_FEATURE_H_
