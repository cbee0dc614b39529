// What this library does with directories besides opening databases in them.
#ifndef LISSOM_SRC_ROCKSDB_OPEN_DIRECTORIES_H_
#define LISSOM_SRC_ROCKSDB_OPEN_DIRECTORIES_H_

#include <rocksdb/c.h>

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom::rocksdb_c {

// Returns the machine's file system with LISSOM_ROCKSDB_FILE_MODE as its
// file_mode. Returns `files` if that is not set, or if they are not the
// machine's.
std::shared_ptr<FileSystem> WithFileMode(std::shared_ptr<FileSystem> files,
                                         bool must_be_valid = true);

bool IsOfMachine(const FileSystem& files);  // False: the files are in memory.

// All data is stored in the directory `database`. This throws if wal_dir,
// db_paths or cf_paths are on another file system, because the program then
// relies on the space or the durability of that file system.
void CheckOneFileSystem(const rocksdb_options_t& options,
                        const std::string& database);

// Applies WAL_ttl_seconds to the WAL files that `db` keeps for feeds. As in
// RocksDB, the age of a file counts from its last modification.
void ApplyWalTtl(const rocksdb_options_t& options, const std::string& path,
                 DB& db);

// Returns the path that RocksDB gives the LOG of `database` in `directory`.
std::string LogPathIn(const std::string& directory,
                      const std::string& database);

bool Exists(FileSystem& files, const std::string& path);

// Creates the directories above `path` in `files`, and makes their names
// durable. RocksDB's file system in memory has no directories, so programs do
// not create them. On a disk RocksDB fails without them, but programs for
// lissom 0.4.0 may rely on this.
void CreateParents(FileSystem& files, const std::string& path);
void CreateDirectoryIfMissing(FileSystem& files, const std::string& path);

// Returns the result of OpenDirectory, or `files` if there is none.
std::shared_ptr<FileSystem> OpenedOrSame(
    const std::shared_ptr<FileSystem>& files, const std::string& path);

// Returns whether lissom's database is at `path`, even a damaged one. Throws if
// RocksDB's is there.
bool HasDatabase(const Options& options, const std::string& path);
// Returns whether there is no database at `path`, nor a part of a damaged one.
bool LacksDatabase(const Options& options, const std::string& path);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPEN_DIRECTORIES_H_
