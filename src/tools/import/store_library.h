// StoreLibrary is the user's librocksdb or libleveldb, loaded at run time. It
// has the functions of their C interfaces that an import needs. These have not
// changed since they were added, so lissom is built without a header of either.
//
// The library stays loaded until the process ends. Immutable.
#ifndef LISSOM_SRC_TOOLS_IMPORT_STORE_LIBRARY_H_
#define LISSOM_SRC_TOOLS_IMPORT_STORE_LIBRARY_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "src/tools/import/wide_columns.h"

namespace lissom::tools {

struct StoreLibrary {
  // Loads `path`. Without one it looks for the usual names of librocksdb, but
  // first for those of libleveldb if `for_leveldb` is set: RocksDB reads the
  // tables of LevelDB only before version 11.
  // kFailedPrecondition: there is no such library; the message says what to do.
  static absl::StatusOr<StoreLibrary> Load(
      const std::optional<std::string>& path, bool for_leveldb);

  bool has_timestamps() const { return comparator_with_ts_create != nullptr; }

  std::string file;  // Symbolic links are followed, so it shows the version.
  bool is_leveldb = false;
  std::optional<WideColumnReader> wide_columns;  // Unset: it cannot show them.

  // The objects of the library are void*. A function with a last argument of
  // type char** stores an error there, which `free` releases.
  using Destroy = void(void*);
  using Name = const char*(void* state);
  using Compare = int(void* state, const char* a, size_t a_size, const char* b,
                      size_t b_size);
  using CompareKeys = int(void* state, const char* a, size_t a_size,
                          unsigned char a_has_timestamp, const char* b,
                          size_t b_size, unsigned char b_has_timestamp);
  using FullMerge = char*(void* state, const char* key, size_t key_size,
                          const char* existing, size_t existing_size,
                          const char* const* operands, const size_t* sizes,
                          int count, unsigned char* success, size_t* size);
  using PartialMerge = char*(void* state, const char* key, size_t key_size,
                             const char* const* operands, const size_t* sizes,
                             int count, unsigned char* success, size_t* size);
  using DeleteValue = void(void* state, const char* value, size_t size);

  // Both libraries have these, after the prefix "rocksdb_" or "leveldb_".
  Destroy* free = nullptr;
  void* (*open)(const void* options, const char* path, char**) = nullptr;
  Destroy* close = nullptr;
  void* (*options_create)() = nullptr;
  Destroy* options_destroy = nullptr;
  void (*options_set_create_if_missing)(void*, unsigned char) = nullptr;
  void (*options_set_paranoid_checks)(void*, unsigned char) = nullptr;
  void (*options_set_max_open_files)(void*, int) = nullptr;
  void (*options_set_comparator)(void*, void*) = nullptr;
  void* (*comparator_create)(void* state, Destroy*, Compare*, Name*) = nullptr;
  Destroy* comparator_destroy = nullptr;
  void* (*readoptions_create)() = nullptr;
  Destroy* readoptions_destroy = nullptr;
  void (*readoptions_set_verify_checksums)(void*, unsigned char) = nullptr;
  void (*readoptions_set_fill_cache)(void*, unsigned char) = nullptr;
  Destroy* iter_destroy = nullptr;
  void (*iter_seek_to_first)(void*) = nullptr;
  unsigned char (*iter_valid)(const void*) = nullptr;
  void (*iter_next)(void*) = nullptr;
  const char* (*iter_key)(const void*, size_t*) = nullptr;
  const char* (*iter_value)(const void*, size_t*) = nullptr;
  void (*iter_get_error)(const void*, char**) = nullptr;

  // Only of LevelDB.
  void* (*create_iterator)(void* db, const void* options) = nullptr;

  // Only of RocksDB.
  void (*get_options_from_string)(const void* base, const char* text,
                                  void* result, char**) = nullptr;
  void (*options_set_merge_operator)(void*, void*) = nullptr;
  void* (*mergeoperator_create)(void* state, Destroy*, FullMerge*,
                                PartialMerge*, DeleteValue*, Name*) = nullptr;
  char** (*list_column_families)(const void* options, const char* path,
                                 size_t* count, char**) = nullptr;
  void (*list_column_families_destroy)(char**, size_t count) = nullptr;
  void* (*open_for_read_only_column_families)(
      const void* options, const char* path, int count,
      const char* const* names, const void* const* family_options,
      void** handles, unsigned char error_if_wal_exists, char**) = nullptr;
  Destroy* column_family_handle_destroy = nullptr;
  void* (*create_iterator_cf)(void* db, const void* options,
                              void* handle) = nullptr;

  // Only with has_timestamps().
  void* (*comparator_with_ts_create)(void* state, Destroy*, Compare*,
                                     Compare* timestamps, CompareKeys*, Name*,
                                     size_t timestamp_size) = nullptr;
  void (*readoptions_set_timestamp)(void*, const char*, size_t) = nullptr;
  void (*readoptions_set_iter_start_ts)(void*, const char*, size_t) = nullptr;
  void (*readoptions_set_ignore_range_deletions)(void*,
                                                 unsigned char) = nullptr;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_STORE_LIBRARY_H_
