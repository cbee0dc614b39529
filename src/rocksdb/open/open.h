// The ways to open a database. Unlike the C functions, they accept any bytes in
// the name of a family. The caller passes the result to Close.
#ifndef LISSOM_SRC_ROCKSDB_OPEN_OPEN_H_
#define LISSOM_SRC_ROCKSDB_OPEN_OPEN_H_

#include <optional>
#include <string>
#include <vector>

#include "src/rocksdb/open/database.h"

namespace lissom::rocksdb_c {

struct OpenRequest {
  const rocksdb_options_t* options = nullptr;
  std::string path = {};
  std::vector<FamilyRequest> families = {};
  // Gets a handle for each of `families`. May be null.
  rocksdb_column_family_handle_t** handles = nullptr;
  bool read_only = false;
  bool is_ttl_db = false;      // Also if no family has a TTL.
  bool counts_stalls = false;  // See rocksdb_t::stalls.
  // If it is set, all versions with a newer timestamp are removed.
  std::optional<std::string> trim_timestamp = std::nullopt;
};

rocksdb_t* OpenWriter(const OpenRequest& request);
rocksdb_t* OpenReader(OpenRequest request, bool needs_empty_log);
rocksdb_transactiondb_t* OpenWithLocks(
    const OpenRequest& request, const rocksdb_transactiondb_options_t& locks);
rocksdb_optimistictransactiondb_t* OpenOptimistic(const OpenRequest& request);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPEN_OPEN_H_
