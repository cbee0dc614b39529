// Says what RocksDB's options mean for lissom. Numbers that only tune are
// clamped to lissom's limits. The functions throw for options that would change
// results and that lissom does not have.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_TRANSLATE_OPTIONS_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_TRANSLATE_OPTIONS_H_

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "db/bindings.h"
#include "lissom/options.h"
#include "src/rocksdb/options/options.h"

namespace lissom::rocksdb_c {

// A column family that a program opens or creates.
struct FamilyRequest {
  std::string name;
  const rocksdb_options_t* options = nullptr;
  int ttl_seconds = 0;  // 0 or less: values do not expire.
};

// False if the program compacts only by hand.
bool CompactsAutomatically(const rocksdb_options_t& given);

// Has the program chosen a number of jobs or threads? Otherwise the number of
// jobs follows the CPUs.
bool SetsThreads(const rocksdb_options_t& given);

// In RocksDB the second element of compression_per_level is for the base level:
// the one that level 0 is compacted into. That is the last level in a small
// family, and a higher one as it grows. lissom's list is by the numbers of the
// levels, so it changes in steps. TranslateFamily takes the last one.
std::vector<CompressionStep> CompressionStepsOf(const rocksdb_options_t& given);

// `refusal` is for NewComparator.
ColumnFamilyOptions TranslateFamily(const FamilyRequest& family,
                                    const std::shared_ptr<Refusal>& refusal);

// `families` must contain the default one. MemoryShare adds the cache.
Options TranslateDatabase(const rocksdb_options_t& given,
                          std::span<const FamilyRequest> families,
                          const std::shared_ptr<Refusal>& refusal);

// Returns a line for each option that is set and has no effect, or another one
// than in RocksDB.
std::vector<std::string> NotesOnOptions(
    const rocksdb_options_t& given, std::span<const FamilyRequest> families);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_TRANSLATE_OPTIONS_H_
