// The merge operators that RocksDB has built in, by their ids in a text of
// options.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_STOCK_OPERATORS_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_STOCK_OPERATORS_H_

#include <memory>
#include <string>

#include "lissom/merge_operator.h"

namespace lissom::rocksdb_c {

// Takes one of RocksDB's ids, or the Name() of a result. `delimiter` is for
// RocksDB's operators that append. Returns null for an unknown id.
std::shared_ptr<const MergeOperator> FindStockOperator(
    const std::string& id, const std::string& delimiter);

// Returns an id that finds `given` again, or an empty text if there is none.
std::string IdOfStockOperator(const MergeOperator& given);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_STOCK_OPERATORS_H_
