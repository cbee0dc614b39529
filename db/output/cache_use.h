// Decides whether a flush or a compaction puts its new blocks into the block
// cache (table/cache_filler.h).
//
// When a compaction is installed, the blocks of its inputs leave the cache. If
// nothing replaced them, all reads of these keys would go to the files at once.
// So new blocks are cached if the tables that they come from are cached, or the
// tables that a flush adds to. A table that is not open does not count as
// cached. So a database that is no longer read stops caching its new tables.
#ifndef LISSOM_DB_OUTPUT_CACHE_USE_H_
#define LISSOM_DB_OUTPUT_CACHE_USE_H_

#include <initializer_list>

#include "db/version/version.h"

namespace lissom {

// Is at least an eighth of the bytes of these tables in the cache? The share
// is low because caching a new block costs less than loading it later. The
// answer is estimated from a sample. Opens no table and reads no file.
bool IsMuchCached(std::initializer_list<Version::Tables> lists);
// The same for all tables of the version.
bool IsMuchCached(const Version& version);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_CACHE_USE_H_
