// A file system for databases that exist only in memory, like RocksDB's
// NewMemEnv:
//
//   options.create_if_missing = true;
//   options.file_system = lissom::NewInMemoryFileSystem();
//   auto db = lissom::DB::Open(options, "/var/lib/app/db");
//
// To simulate power loss, use lissom/testing/memory_file_system.h instead.
//
// Link: lissom::testing (pkg-config: lissom-testing).
#ifndef LISSOM_TESTING_IN_MEMORY_H_
#define LISSOM_TESTING_IN_MEMORY_H_

#include <memory>

#include "lissom/export.h"
#include "lissom/file_system.h"

namespace lissom {

// Returns a new, empty file system that keeps its files in memory. It frees the
// memory of removed files, and creates missing parent directories, so a
// database can have any path. The files do not count towards
// DBOptions::memory_budget, and are lost when the file system is destroyed. It
// is thread-safe.
LISSOM_EXPORT std::shared_ptr<FileSystem> NewInMemoryFileSystem();

}  // namespace lissom

#endif  // LISSOM_TESTING_IN_MEMORY_H_
