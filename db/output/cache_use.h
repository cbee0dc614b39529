// Decides whether a flush or a compaction puts its new blocks into the block
// cache (table/block/cache_filler.h).
//
// When a compaction is installed, the blocks of its inputs leave the cache. If
// nothing replaced them, all reads of these keys would go to the files at once.
// So new blocks are cached if the tables that they come from are cached, or the
// tables that a flush adds to. A table that is not open does not count as
// cached. So a database that is no longer read stops caching its new tables.
//
// That uses only free room, and takes no account of which keys are read. So
// after a compaction the hot blocks of its inputs are replaced one by one
// (table/hot_blocks.h), which needs no room for a second copy.
#ifndef LISSOM_DB_OUTPUT_CACHE_USE_H_
#define LISSOM_DB_OUTPUT_CACHE_USE_H_

#include <functional>
#include <initializer_list>

#include "db/version/version.h"
#include "db/version/version_edit.h"

namespace lissom {

// Is at least an eighth of the bytes of these tables in the cache? The share
// is low because caching a new block costs less than loading it later. The
// answer is estimated from a sample. Opens no table and reads no file.
bool IsMuchCached(std::initializer_list<Version::Tables> lists);
// The same for all tables of the version.
bool IsMuchCached(const Version& version);

// Removes the data blocks of the tables that `edit` has removed from the cache,
// and reads the successors of the hot ones from the tables that it has added.
// `before` has the former and `after` the latter. It ends at the first error,
// or when cancelled() is true: reads then load the blocks themselves.
void MoveHotBlocks(const Version& before, const VersionEdit& edit,
                   const Version& after,
                   const std::function<bool()>& cancelled);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_CACHE_USE_H_
