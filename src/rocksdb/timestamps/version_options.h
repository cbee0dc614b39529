// What a comparator with timestamps means for the options of a column family.
#ifndef LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_OPTIONS_H_
#define LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_OPTIONS_H_

#include <memory>

#include "lissom/options.h"
#include "src/rocksdb/options/translate_options.h"

namespace lissom::rocksdb_c {

// Gives `options` a VersionOrder and the filter that prunes. Throws if the
// family has an option that is not supported together with timestamps.
void TranslateTimestamps(const FamilyRequest& family,
                         ColumnFamilyOptions& options);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_OPTIONS_H_
