// More functions like those of calls.h, for the classes besides DB and for the
// calls that describe a database. Programs must not call them.
#pragma once

#include <rocksdb/c.h>

#pragma GCC visibility push(default)
extern "C" {

// Receives records, one in each call. `fields` has their names and values in
// turns, as text. `take` returns false if it has no memory.
struct LissomCppSink {
  void* state;
  bool (*take)(void* state, const rocksdb_slice_t* fields, size_t count);
};

// --- Options and statistics

// Such options also save the values that only tune. `may_lack_prefixes` is
// what the next function has returned for loaded options.
rocksdb_options_t* rocksdb_cpp_create_options(bool may_lack_prefixes);
bool rocksdb_cpp_may_lack_prefixes(const rocksdb_options_t* options);
// Sends one record with the assignments of an options string.
void rocksdb_cpp_split_options(const char* text, LissomCppSink sink,
                               char** error);
// Sends each event as a record, whose field "event" names its kind. If the sink
// returns false for a background error, the program has reset that error.
void rocksdb_cpp_add_listener(rocksdb_options_t* options, LissomCppSink sink,
                              char** error);

void rocksdb_cpp_set_rate(rocksdb_ratelimiter_t* limiter, int64_t rate);
int64_t rocksdb_cpp_get_rate(const rocksdb_ratelimiter_t* limiter);

// Statistics are kept in a handle of options. Names lack "rocksdb.".
void rocksdb_cpp_share_statistics(const rocksdb_options_t* statistics,
                                  rocksdb_options_t* options);
uint64_t rocksdb_cpp_read_ticker(const rocksdb_options_t* statistics,
                                 const char* name, bool resets);
void rocksdb_cpp_read_histogram(const rocksdb_options_t* statistics,
                                const char* name,
                                rocksdb_statistics_histogram_data_t* data);
void rocksdb_cpp_reset_statistics(const rocksdb_options_t* statistics,
                                  char** error);

// --- Databases

void rocksdb_cpp_resume(rocksdb_t* db, char** error);
void rocksdb_cpp_verify(rocksdb_t* db, char** error);
void rocksdb_cpp_pause(rocksdb_t* db, bool pauses, char** error);
void rocksdb_cpp_release_files(rocksdb_t* db, bool ends_all, char** error);
void rocksdb_cpp_delete_tables(rocksdb_t* db,
                               rocksdb_column_family_handle_t* family,
                               rocksdb_slice_t begin, rocksdb_slice_t end,
                               bool includes_end, char** error);
// Both add to their results.
void rocksdb_cpp_size_in_tables(rocksdb_t* db,
                                rocksdb_column_family_handle_t* family,
                                rocksdb_slice_t begin, rocksdb_slice_t end,
                                uint64_t* bytes, char** error);
void rocksdb_cpp_size_in_memtables(rocksdb_t* db,
                                   rocksdb_column_family_handle_t* family,
                                   rocksdb_slice_t begin, rocksdb_slice_t end,
                                   uint64_t* entries, uint64_t* bytes,
                                   char** error);
// Sends one record, or none if there is no such property.
void rocksdb_cpp_map_property(rocksdb_t* db,
                              rocksdb_column_family_handle_t* family,
                              const char* name, LissomCppSink sink,
                              char** error);
// `changes` is an options string.
void rocksdb_cpp_set_db_options(rocksdb_t* db, const char* changes,
                                char** error);
// Sends a record with the "name" of each open column family.
void rocksdb_cpp_list_families(rocksdb_t* db, LissomCppSink sink, char** error);
// Sends one record with "names" and "manifest_bytes".
void rocksdb_cpp_files_to_copy(rocksdb_t* db, bool flushes, LissomCppSink sink,
                               char** error);

// --- Tables. Each record has the fields of TableProperties, and "path".

// Describes the tables of a family that overlap a range. A bound without data
// is open.
void rocksdb_cpp_describe_tables(rocksdb_t* db,
                                 rocksdb_column_family_handle_t* family,
                                 rocksdb_slice_t begin, rocksdb_slice_t end,
                                 LissomCppSink sink, char** error);
void rocksdb_cpp_describe_table(rocksdb_t* db, const char* family,
                                const char* path, LissomCppSink sink,
                                char** error);

struct LissomCppTable;   // A table file that is read without a database.
struct LissomCppCursor;  // A position in one. It may outlive the table.
enum class LissomCppMove { kFirst, kLast, kSeek, kSeekForPrev, kNext, kPrev };

// Also describes the table.
LissomCppTable* rocksdb_cpp_open_table(const rocksdb_options_t* options,
                                       const char* path, LissomCppSink sink,
                                       char** error);
void rocksdb_cpp_verify_table(const LissomCppTable* table, char** error);
void rocksdb_cpp_close_table(LissomCppTable* table);
LissomCppCursor* rocksdb_cpp_create_cursor(const LissomCppTable* table);
// `bounds` has the lower and the upper bound. Returns whether there is an
// entry, and then sets both elements of `entry` until the next move.
bool rocksdb_cpp_move_cursor(LissomCppCursor* cursor, LissomCppMove move,
                             rocksdb_slice_t target,
                             const rocksdb_slice_t* bounds,
                             rocksdb_slice_t* entry, char** error);
void rocksdb_cpp_destroy_cursor(LissomCppCursor* cursor);

// --- Transactions. Only the C functions that read may be used besides these.

rocksdb_transaction_t* rocksdb_cpp_begin(
    rocksdb_t* db, const rocksdb_writeoptions_t* write,
    const rocksdb_transaction_options_t* options);
void rocksdb_cpp_end(rocksdb_transaction_t* transaction,
                     const rocksdb_writeoptions_t* write, bool commits,
                     char** error);
void rocksdb_cpp_destroy_transaction(rocksdb_transaction_t* transaction);
// `kind` is a LissomCppRecord::Kind.
void rocksdb_cpp_change(rocksdb_transaction_t* transaction, int kind,
                        rocksdb_column_family_handle_t* family,
                        rocksdb_slice_t key, rocksdb_slice_t value,
                        bool validates, char** error);
void rocksdb_cpp_add_batch(rocksdb_transaction_t* transaction,
                           rocksdb_writebatch_t* batch, char** error);
rocksdb_pinnableslice_t* rocksdb_cpp_read_for_update(
    rocksdb_transaction_t* transaction, const rocksdb_readoptions_t* options,
    rocksdb_column_family_handle_t* family, rocksdb_slice_t key, bool validates,
    char** error);
// Removes the last save point. `reverts` also removes the changes since then.
void rocksdb_cpp_leave_save_point(rocksdb_transaction_t* transaction,
                                  bool reverts, char** error);
// These return no error, so all later calls fail after one.
void rocksdb_cpp_set_save_point(rocksdb_transaction_t* transaction);
void rocksdb_cpp_use_snapshot(rocksdb_transaction_t* transaction,
                              const rocksdb_snapshot_t* snapshot);
void rocksdb_cpp_set_lock_timeout(rocksdb_transaction_t* transaction,
                                  int64_t milliseconds);
void rocksdb_cpp_add_log_data(rocksdb_transaction_t* transaction,
                              const char* data, size_t size);
uint64_t rocksdb_cpp_count_changes(rocksdb_transaction_t* transaction,
                                   int kind);
uint64_t rocksdb_cpp_count_keys(rocksdb_transaction_t* transaction);
// The transaction owns the result.
rocksdb_writebatch_wi_t* rocksdb_cpp_batch_of(
    rocksdb_transaction_t* transaction);

// --- Indexed batches

// The same object, for the functions of a plain batch.
rocksdb_writebatch_t* rocksdb_cpp_as_batch(rocksdb_writebatch_wi_t* batch);
void rocksdb_cpp_limit_batch(rocksdb_writebatch_t* batch, size_t max_bytes);
// Replaces the records of `batch` with those of another batch. After an error,
// `batch` cannot be written.
void rocksdb_cpp_assign_batch(rocksdb_writebatch_t* batch,
                              const rocksdb_writebatch_t* other);

// --- Backups. The C functions that verify and restore accept this handle.

rocksdb_backup_engine_t* rocksdb_cpp_open_backups(const char* path,
                                                  rocksdb_env_t* of_backups,
                                                  rocksdb_env_t* of_databases,
                                                  bool destroys, char** error);
void rocksdb_cpp_close_backups(rocksdb_backup_engine_t* backups);
// `id` may be null.
void rocksdb_cpp_add_backup(rocksdb_backup_engine_t* backups, rocksdb_t* db,
                            rocksdb_slice_t metadata, uint32_t* id,
                            char** error);
void rocksdb_cpp_delete_backup(rocksdb_backup_engine_t* backups, uint32_t id,
                               char** error);
void rocksdb_cpp_purge_backups(rocksdb_backup_engine_t* backups, uint32_t keep,
                               char** error);
// Sends a BackupInfo for each intact backup, or for each corrupt one. After an
// error, the later calls that change or restore backups fail too.
void rocksdb_cpp_list_backups(rocksdb_backup_engine_t* backups, bool intact,
                              LissomCppSink sink, char** error);

// --- The files and threads of an Env

void rocksdb_cpp_file_exists(rocksdb_env_t* env, const char* path,
                             char** error);
void rocksdb_cpp_is_directory(rocksdb_env_t* env, const char* path,
                              bool* result, char** error);
void rocksdb_cpp_file_size(rocksdb_env_t* env, const char* path, uint64_t* size,
                           char** error);
void rocksdb_cpp_create_directory(rocksdb_env_t* env, const char* path,
                                  char** error);
void rocksdb_cpp_delete_directory(rocksdb_env_t* env, const char* path,
                                  char** error);
void rocksdb_cpp_delete_file(rocksdb_env_t* env, const char* path,
                             char** error);
void rocksdb_cpp_rename_file(rocksdb_env_t* env, const char* from,
                             const char* to, char** error);
void rocksdb_cpp_link_file(rocksdb_env_t* env, const char* from, const char* to,
                           char** error);
// Sends one record with "names".
void rocksdb_cpp_list_directory(rocksdb_env_t* env, const char* path,
                                LissomCppSink sink, char** error);
// Runs the jobs of each priority in their order, on up to `threads` threads.
// Returns false if there is no memory or no thread for the job.
bool rocksdb_cpp_schedule(void (*job)(void*), void* argument, int priority,
                          int threads);
}
#pragma GCC visibility pop
