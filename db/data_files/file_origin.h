// The id of a file says which database wrote it, so that a copy from another
// database is not taken for a leftover of a crash (db/open/own_files.h).
//
// The *origin* of a database is 32 bits that follow from its id. Checkpoints,
// restored backups and repaired databases keep the origin, because they keep
// the files. The files of releases up to 0.7.0 have random ids and no origin.
#ifndef LISSOM_DB_DATA_FILES_FILE_ORIGIN_H_
#define LISSOM_DB_DATA_FILES_FILE_ORIGIN_H_

#include <cstdint>

#include "util/file_id.h"
#include "util/random.h"

namespace lissom {

// The lower half is the origin. The upper half is 0 in an id from NewIdFor.
inline uint64_t OriginBits(const FileId& id) {
  return id.low ^ Random(id.high).Next();
}
inline bool HasOrigin(const FileId& id) { return OriginBits(id) <= UINT32_MAX; }

// Returns `random` with the origin of `database`, unless that id is all zeros.
inline FileId NewIdFor(const FileId& database, FileId random) {
  if (database == FileId{}) return random;
  random.low ^= OriginBits(random) ^ (OriginBits(database) & UINT32_MAX);
  return random;
}

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_FILE_ORIGIN_H_
