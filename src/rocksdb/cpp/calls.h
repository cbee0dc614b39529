// The functions of liblissom-rocksdb that only the C++ headers call, where
// RocksDB's C API lacks something. They report errors as that API does, and
// never throw. Programs must not call them.
#pragma once

#include <rocksdb/c.h>

#pragma GCC visibility push(default)
extern "C" {

// One record of a write batch. Its slices last until the batch is changed.
struct LissomCppRecord {
  enum Kind { kPut, kMerge, kDeleteRange, kDelete, kSingleDelete, kLogData };
  Kind kind;
  uint32_t family;
  rocksdb_slice_t key;    // Or the log data. It is null in a padding record.
  rocksdb_slice_t value;  // Or the end of the range.
};

// What a comparator's callback returns instead of -1, 0 or 1 if it has failed.
enum { kLissomCppFailedComparison = 2 };

// Sets one option by the name that it has in an options string.
void rocksdb_cpp_assign_option(rocksdb_options_t* options, const char* name,
                               const char* value, char** error);
// Returns the names and new values, in turns, of the options that `after`
// changes. An empty value means that an object was removed. Free the result
// with rocksdb_list_column_families_destroy.
char** rocksdb_cpp_changed_options(const rocksdb_options_t* before,
                                   const rocksdb_options_t* after,
                                   size_t* count, char** error);
// `state` must outlive every database that is opened with the options.
void rocksdb_cpp_set_comparator(rocksdb_options_t* options, void* state,
                                int (*compare)(void*, const char*, size_t,
                                               const char*, size_t),
                                const char* name, char** error);
void rocksdb_cpp_optimize_for_small_db(rocksdb_options_t*);

// Makes a filter that a factory returns see merge operands too.
void rocksdb_cpp_filter_operands(
    rocksdb_compactionfilter_t* filter,
    unsigned char (*callback)(void*, int, const char*, size_t, const char*,
                              size_t, char**, size_t*, unsigned char*));

// Returns a logger for rocksdb_options_set_info_log. The database that is
// opened with it writes its usual LOG, and rocksdb_cpp_log adds lines to that
// file. Returns null if there is no memory.
rocksdb_logger_t* rocksdb_cpp_create_file_logger();
void rocksdb_cpp_log(rocksdb_logger_t* logger, int level, const char* line);

// A compaction filter, its factory or a prefix extractor calls this before it
// returns. The compaction or the iterator then fails with `message`.
void rocksdb_cpp_fail_callback(const char* message);

// As rocksdb_open_for_read_only_column_families, for a database with a TTL.
rocksdb_t* rocksdb_cpp_open_ttl_reader(
    const rocksdb_options_t* options, const char* path, int count,
    const char* const* names, const rocksdb_options_t* const* family_options,
    rocksdb_column_family_handle_t** handles, char** error);

// Passes the value of the key to `take`, which returns false if it has no
// memory. The result is false if there is no value, and after an error.
bool rocksdb_cpp_get(rocksdb_t* db, const rocksdb_readoptions_t* options,
                     rocksdb_column_family_handle_t* family,
                     rocksdb_slice_t key, void* state,
                     bool (*take)(void*, const char*, size_t), char** error);
// A bound without data is open. `canceled` may be null.
void rocksdb_cpp_compact_range(rocksdb_t* db,
                               rocksdb_column_family_handle_t* family,
                               bool rewrites_last_level, rocksdb_slice_t begin,
                               rocksdb_slice_t end,
                               const unsigned char* canceled, char** error);
// Sums a property over all column families, or returns false.
bool rocksdb_cpp_sum_property(rocksdb_t* db, const char* name, uint64_t* sum);
// If the WAL lacks even the last write, this succeeds as in RocksDB, with an
// iterator that is not valid. The status of that iterator gives the reason.
rocksdb_wal_iterator_t* rocksdb_cpp_get_updates_since(rocksdb_t* db,
                                                      uint64_t sequence,
                                                      char** error);
// Was the family dropped through this handle?
bool rocksdb_cpp_is_dropped(const rocksdb_column_family_handle_t* family);
// Closes the files. The handle must still be passed to rocksdb_close.
void rocksdb_cpp_close(rocksdb_t* db, char** error);

// The copy also has the save points. Returns null if there is no memory.
rocksdb_writebatch_t* rocksdb_cpp_copy_batch(const rocksdb_writebatch_t* batch);
// Reports the error of a change that could not be added.
void rocksdb_cpp_check_batch(const rocksdb_writebatch_t* batch, char** error);
// Reads the record at `offset`, which begins as 0, and advances `offset`.
// Returns false at the end and after an error.
bool rocksdb_cpp_read_record(const rocksdb_writebatch_t* batch, size_t* offset,
                             LissomCppRecord* record, char** error);
}
#pragma GCC visibility pop
