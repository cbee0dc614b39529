// The options with which a cluster opens its databases.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_DATABASE_OPTIONS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_DATABASE_OPTIONS_H_

#include "lissom/options.h"

namespace lissom::cluster {

// Replaces the default of min_blob_size with 0, and keeps a size that the user
// has chosen. A cluster measures its use of the disk by the size of the tables,
// and frees space by compacting ranges, which blob files make more expensive.
//
// By default a server also has memory for four memtables, because its column
// families share it.
inline Options WithClusterDefaults(Options options) {
  if (!options.max_write_buffer_number.has_value())
    options.max_write_buffer_number = 4;
  const auto turn_off = [](ColumnFamilyOptions& family) {
    if (family.min_blob_size == Options::kAutoBlobSize)
      family.min_blob_size = 0;
  };
  turn_off(options);
  for (auto& [name, family] : options.column_families) turn_off(family);
  return options;
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_DATABASE_OPTIONS_H_
