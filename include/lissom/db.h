// DB is an ordered map from keys to values that is stored in a directory and
// survives crashes. Include this header to start; examples/quickstart.cc shows
// how to use it in ten lines.
//
// Guarantees (docs/internals/engine.md has the full list):
// - A write that was acknowledged with WriteOptions::sync survives power loss.
// - Every acknowledged write survives if the process exits or crashes.
// - After power loss, the database holds a prefix of the history of writes.
// - A batch is applied completely or not at all.
// - A read returns the right answer or an error, never a wrong answer.
// Writes with WriteOptions::disable_wal skip the write-ahead log (WAL), and are
// safe only after a Flush or Close.
//
// Keys are arbitrary bytes up to 8 MiB, and values are arbitrary bytes up to 1
// GiB. The empty key is valid. A write with a larger key or value returns
// kInvalidArgument and changes nothing.
//
// Column families: a database can have several sets of keys, each with its own
// key order and options (lissom/column_family.h). Open opens all of them. Most
// calls take a ColumnFamily after the options, and use the default family if
// you pass none. The exceptions are Flush, SyncWal, WaitForIdle,
// VerifyChecksums, GetMetrics and GetProperty, which then cover all families. A
// call returns kInvalidArgument if the handle belongs to another DB, and
// kFailedPrecondition if the family was dropped.
//
// Errors: the functions of DB throw no exceptions. However, copying a
// WriteBatch or calling WriteBatch::SetSavePoint can throw std::bad_alloc.
// Threads: thread-safe.
// Lifetime: iterators, snapshots and pinned values may outlive the DB.
//
// Forks: a child process cannot use a database that its parent opened with
// Open. In the child, every call on the DB and every move of its iterators
// returns kFailedPrecondition, and their destructors do nothing. The child can
// read a database that was opened with OpenReadOnly, provided that no other
// thread was using a read-only database, or its Options::resources, during the
// fork. The child can also open databases itself; if it sets Options::executor,
// it must create a new executor for them. The database's lock belongs to the
// process that opened it. When that process exits, another process can open the
// database, even if children are still running.
//
// The database keeps working in the directory that it opened, even if the
// process changes its working directory or the directory is moved. (A custom
// file system must implement FileSystem::OpenDirectory for this to work;
// otherwise use an absolute path.) If the database's files are removed or
// replaced while it is open, writes fail with kFailedPrecondition, and the new
// files are not modified. The engine detects this by checking the LOCK file. It
// therefore does not notice if you replace other files and leave LOCK in place,
// and it mistakes a write to LOCK for a replacement. Do neither while the
// database is open. Running `touch` on LOCK is harmless.
#ifndef LISSOM_DB_H_
#define LISSOM_DB_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/column_family.h"
#include "lissom/export.h"
#include "lissom/iterator.h"
#include "lissom/metrics.h"
#include "lissom/optional_key.h"
#include "lissom/options.h"
#include "lissom/pinned_value.h"
#include "lissom/snapshot.h"
#include "lissom/status.h"
#include "lissom/write_batch.h"

namespace lissom {

class DbCore;
class Transaction;     // lissom/transaction.h
class UpdateIterator;  // lissom/update_iterator.h
struct RepairReport;   // lissom/repair.h

// Describes an SSTable that is currently part of the database
// (DB::GetLiveTables).
struct LiveTable {
  std::string file_name;  // Its name in the database directory.
  std::string family;     // The name of its column family.
  int level = 0;          // Its level in the LSM tree.
  uint64_t bytes = 0;     // The size of the file.
  // The number of its values, deletions and merge operands.
  uint64_t entries = 0;
  uint64_t deletions = 0;  // The number of its single-key deletions.
  // A lower bound for the table's keys and range deletes. A long key may be
  // shortened, which makes the range slightly wider.
  std::string smallest_key;
  std::string largest_key;  // The corresponding upper bound, inclusive.
  // The smallest sequence number of its entries. Flushes and compactions may
  // renumber entries.
  uint64_t smallest_sequence = 0;
  uint64_t largest_sequence = 0;  // The largest sequence number of its entries.
  // The blob files that hold values of this table (min_blob_size). Several
  // tables may refer to the same file. The names of automatic ones end with
  // ".sst", and the others with ".blob".
  std::vector<std::string> blob_files = {};
  uint64_t blob_bytes = 0;  // The size of its values in these files.
  // The whole size of each of these files, in the same order.
  std::vector<uint64_t> blob_file_bytes = {};
};

class LISSOM_EXPORT DB final {
 public:
  // Opens the database in the directory `path`, and recovers it if it was not
  // closed cleanly.
  //
  // The directory may contain other files, including files of SstFileWriter
  // with any name. Otherwise avoid the names that lissom uses
  // (docs/concepts.md), because a file with such a name that is empty or is a
  // copy of a database's file, or any other numbered `.sst` file, can be
  // mistaken for a leftover from a crash and deleted.
  //
  // kInvalidArgument: the options are invalid; there is no database and
  // create_if_missing is false; the directory has files that appear to belong
  // to another database; the database was created with a different comparator;
  // it contains merge operands, and the options have no operator for them; or
  // the options lack a saved expire_after or compaction filter
  // (docs/changing-options.md).
  // kAlreadyExists: the database exists, and error_if_exists is true.
  // kFailedPrecondition: the database is already open, in this process or in
  // another, and Options::lock_wait has elapsed.
  // kDataLoss: a file of the database is corrupt or missing. Nothing was
  // changed.
  // kUnimplemented: the database was written by a newer lissom release. Nothing
  // was changed.
  static absl::StatusOr<std::unique_ptr<DB>> Open(const Options& options,
                                                  const std::string& path);

  // Opens the database in `path` in read-only mode. Another DB, in this process
  // or in another, may be writing to it. Reads see everything that was
  // acknowledged before this call, except writes with disable_wal that are
  // still only in the writer's memory. Call CatchUp to see later writes.
  //
  // This call takes no lock and writes no files, not even the LOG file; set
  // options.info_log to receive log messages. It reads the WAL files into
  // memory. It ignores create_if_missing, error_if_exists and executor, and it
  // ignores wal_recovery_mode while a writer has the database open.
  // kInvalidArgument: the options are invalid, there is no database, or its
  // default column family was created with a different comparator. If the
  // options lack the comparator of any other family, that family is left out;
  // see GetColumnFamily.
  // kDataLoss: a file of the database is corrupt or missing.
  // kUnavailable, naming a file: the writer removed files faster than this call
  // could open them, or kept creating and dropping column families. Try again.
  //
  // On a read-only database, all calls that would modify it return
  // kFailedPrecondition, as do Flush, SyncWal and CompactRange. Resume and
  // WaitForIdle do nothing. If merge_operator is missing or does not match the
  // stored operands, reads of keys that have merge operands return
  // kInvalidArgument, and all other reads work.
  //
  // This call opens up to 4,096 SSTables, or fewer if max_open_files or the
  // block cache is small. They stay readable after the writer has removed them.
  // If the database has more tables, the writer may remove one that is not
  // open. A read that needs that table then returns kUnavailable until you call
  // CatchUp. VerifyChecksums skips tables that the writer has replaced.
  static absl::StatusOr<std::unique_ptr<DB>> OpenReadOnly(
      const Options& options, const std::string& path);

  // Returns the names of the column families, "default" first. It takes no
  // lock, so the database may be open. The only option that it uses is
  // file_system. It returns the same errors as OpenReadOnly.
  static absl::StatusOr<std::vector<std::string>> ListColumnFamilies(
      const Options& options, const std::string& path);

  // Deletes the database in `path`. It also removes the directory if that
  // contains nothing else and the process is able to remove it. The database
  // may be corrupt, and may lack its CURRENT file. Returns OK if there is no
  // database at `path`. It also deletes the files that repairs have put into
  // the directory `lost`. kInvalidArgument: the files may belong to another
  // database. Nothing was removed. kFailedPrecondition: the database is open.
  static absl::Status Destroy(const Options& options, const std::string& path);

  // Salvages as much data as possible from a database that does not open or has
  // corrupt SSTables. It deletes nothing: files that it cannot use are moved to
  // the directory `lost` in `path`. The report says which keys may be missing
  // or wrong (lissom/repair.h). A database without corruption is left
  // unchanged. After an error or power loss during the repair, call it again.
  // kFailedPrecondition: the database is open, or is an unfinished checkpoint.
  // kInvalidArgument: there is no database, it is unclear which files are its
  // own, or the options lack a comparator or a merge operator that it needs.
  static absl::StatusOr<RepairReport> Repair(const Options& options,
                                             const std::string& path);

  ~DB();  // Calls Close(). If that fails, it logs the error.
  DB(const DB&) = delete;
  DB& operator=(const DB&) = delete;

  // Waits for running background work, makes every acknowledged write durable,
  // and releases the lock. Calls in progress in other threads, and all later
  // calls, return kCancelled, but reads work until the background work has
  // ended and the listeners have got its events. Only Close may be called
  // again, and it then returns the result of the first call.
  //
  // Close may first run a few small compactions. Without them, a program that
  // repeatedly opens the database for a short time would leave one more SSTable
  // behind each time. Close also flushes large memtables
  // (Options::flush_on_close); if only that flush fails, it still returns OK.
  //
  // Close closes the LOG file. Unless you have set a custom file_system, it
  // also closes the directory and every table that no iterator is using.
  // kFailedPrecondition: the database was rejecting writes after an earlier
  // failure; or its files were removed or replaced, and everything written
  // since then is lost.
  absl::Status Close();

  // Sets the value of `key`, replacing any existing value. It returns the same
  // errors as DB::Write.
  absl::Status Put(const WriteOptions& options, std::string_view key,
                   std::string_view value);
  absl::Status Put(const WriteOptions& options, const ColumnFamily& family,
                   std::string_view key, std::string_view value);
  // Deletes `key`. It is not an error if the key does not exist. It returns the
  // same errors as DB::Write.
  absl::Status Delete(const WriteOptions& options, std::string_view key);
  absl::Status Delete(const WriteOptions& options, const ColumnFamily& family,
                      std::string_view key);
  // Deletes all keys in the range [begin, end). If the two are equal, it does
  // nothing. It costs as much as a single Delete, however many keys the range
  // contains. It returns the same errors as DB::Write.
  //
  // The disk space is reclaimed soon after the next flush, which starts
  // automatically if it would free a lot of space. SSTables that would lose
  // less than about 25% of their bytes are not rewritten for this purpose. The
  // keys stay on disk for as long as a snapshot needs them.
  absl::Status DeleteRange(const WriteOptions& options, std::string_view begin,
                           std::string_view end);
  absl::Status DeleteRange(const WriteOptions& options,
                           const ColumnFamily& family, std::string_view begin,
                           std::string_view end);
  // Changes the value of a key without reading it. When the key is read,
  // Options::merge_operator computes the new value from the old value and the
  // operand (lissom/merge_operator.h). It returns the same errors as DB::Write.
  absl::Status Merge(const WriteOptions& options, std::string_view key,
                     std::string_view operand);
  absl::Status Merge(const WriteOptions& options, const ColumnFamily& family,
                     std::string_view key, std::string_view operand);
  // Applies the batch atomically, across all column families that it changes.
  // kInvalidArgument: a key, a value or the batch is too large (see
  // WriteBatch), a range ends before it begins, the WriteOptions contradict
  // each other, or the batch has a merge and Options::merge_operator is not
  // set.
  // kFailedPrecondition: the database rejects writes because of an earlier
  // failure (see Resume), or it was opened read-only.
  // kResourceExhausted, kInternal, kPermissionDenied: this write failed. Reads
  // do not see it, but it may appear after a crash.
  // kResourceExhausted, with nothing written: the database has reached
  // max_space_bytes, the disk has no space for a put, or level 0 is full and
  // cannot be compacted.
  // kUnavailable, kDeadlineExceeded: the write would have had to wait longer
  // than the WriteOptions allow. Nothing was written.
  absl::Status Write(const WriteOptions& options, const WriteBatch& batch);
  // Applies the batch like Write, and clears it, even after an error. For a
  // batch of many megabytes, it frees the batch's memory gradually while it
  // copies the changes into the memtables. It cannot do that if the batch
  // contains range deletes, or if transactions have taken locks in this
  // database.
  absl::Status WriteAndClear(const WriteOptions& options, WriteBatch& batch);
  // Puts a value that is treated as deleted once Options::clock reaches
  // `expires_at`. A snapshot evaluates expiry as of the time at which it was
  // taken. It returns the same errors as DB::Write, and one more.
  // kInvalidArgument: the column family has a merge operator.
  absl::Status PutWithExpiry(const WriteOptions& options, std::string_view key,
                             std::string_view value, absl::Time expires_at);
  absl::Status PutWithExpiry(const WriteOptions& options,
                             const ColumnFamily& family, std::string_view key,
                             std::string_view value, absl::Time expires_at);

  // Begins a transaction that reads the current state (lissom/transaction.h).
  // The result is null only if memory runs out. Other errors are returned by
  // later calls on the transaction.
  std::unique_ptr<Transaction> BeginTransaction(
      const TransactionOptions& options = {});

  // Atomically adds SSTables that were written with SstFileWriter. Their
  // entries are newer than all earlier writes. When this call returns OK, the
  // tables are durable, and so are all earlier writes except those with
  // disable_wal. If files for the same column family overlap, the later file
  // wins; at most 64 files may overlap an earlier one. Every byte is verified
  // before the files are added.
  //
  // If the call fails with an error that makes the database reject writes, the
  // files may still appear after a crash, just as a failed write may.
  // kDataLoss: a file is corrupt or not sorted.
  // kInvalidArgument: a file is missing, was not finished by SstFileWriter, or
  // has a different key order than its column family; a range in
  // IngestOptions::replace ends before it begins; or too many files overlap.
  // kFailedPrecondition: as for Write.
  // kResourceExhausted: the files do not fit within max_space_bytes or on the
  // disk.
  // kDeadlineExceeded: a transaction has held locks on keys of the files for 10
  // seconds.
  absl::Status IngestExternalFiles(const IngestOptions& options,
                                   std::span<const std::string> paths);
  absl::Status IngestExternalFiles(
      const IngestOptions& options,
      std::span<const std::pair<ColumnFamily, std::string>> files);

  // Reads the value of `key`. If `value` is null, the call only checks whether
  // the key exists. After an error, *value is unspecified.
  // kNotFound: the key does not exist.
  // kInvalidArgument: the key is larger than 8 MiB, or the snapshot belongs to
  // another database.
  // kDataLoss: a file that the read needs is corrupt or missing.
  // kInternal, naming the key: the merge operator failed.
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   std::string* value);
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   PinnedValue* value);
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   std::nullptr_t) {
    return Get(options, key, static_cast<std::string*>(nullptr));
  }
  absl::StatusOr<std::string> Get(std::string_view key);
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, std::string* value);
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, PinnedValue* value);
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, std::nullptr_t) {
    return Get(options, family, key, static_cast<std::string*>(nullptr));
  }
  absl::StatusOr<std::string> Get(const ColumnFamily& family,
                                  std::string_view key);
  // Returns the time at which the key's value expires, or
  // absl::InfiniteFuture() if it never does. It returns the same errors as
  // DB::Get.
  absl::StatusOr<absl::Time> GetExpiry(const ReadOptions& options,
                                       std::string_view key);
  absl::StatusOr<absl::Time> GetExpiry(const ReadOptions& options,
                                       const ColumnFamily& family,
                                       std::string_view key);
  // Reads several keys from the same state of the database. values[i] and
  // statuses[i] are the result for keys[i]. The keys must not be views into
  // `values`. This is faster than one Get per key, because the waits for memory
  // and disk overlap. If the spans differ in length, nothing is read and every
  // status is kInvalidArgument.
  void MultiGet(const ReadOptions& options,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses);
  void MultiGet(const ReadOptions& options, const ColumnFamily& family,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses);

  // Reads keys from several column families in the same way: keys[i] is looked
  // up in families[i].
  void MultiGet(const ReadOptions& options,
                std::span<const ColumnFamily> families,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses);

  // Returns an iterator over the current state, or over ReadOptions::snapshot.
  // It is not Valid before its first seek. The result is never null; errors are
  // reported by its status().
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options = {});
  // Returns an iterator over `family`. The iterator keeps working if the column
  // family is dropped; only Refresh then fails.
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                        const ColumnFamily& family);
  // Returns one iterator for each column family. They all see the same state of
  // the database, so a batch is visible in all of its families or in none.
  // Refresh does not move them to a newer state.
  absl::StatusOr<std::vector<std::unique_ptr<Iterator>>> NewIterators(
      const ReadOptions& options, std::span<const ColumnFamily> families);

  // Returns a snapshot of the current state. The result is null after Close. If
  // memory runs out, the result is a snapshot with the sequence number 0, and
  // every read of it returns kResourceExhausted.
  std::unique_ptr<const Snapshot> GetSnapshot();

  // Creates a column family, which is empty and durable when this call returns.
  // Sizes that `options` leaves unset are taken from the database. The family
  // keeps its settings when the database is reopened. If it has a comparator, a
  // merge operator or a compaction filter of your own that the default family
  // does not share, list it in Options::column_families at every Open.
  //
  // With use_saved_options, a `compression` that is left at its default packs
  // values (lissom/compression.h) only if the default family does.
  // kAlreadyExists: a column family with this name exists.
  // kInvalidArgument: the name is not 1 to 1024 bytes long, or the options are
  // invalid.
  absl::StatusOr<ColumnFamily> CreateColumnFamily(
      const ColumnFamilyOptions& options, std::string_view name);
  // Returns the handle of the column family `name`.
  // kFailedPrecondition: there is no column family with this name.
  // kInvalidArgument: a read-only database left the family out, because the
  // options lack its comparator or have a different merge operator.
  absl::StatusOr<ColumnFamily> GetColumnFamily(std::string_view name) const;
  // Removes the column family and all its keys. Its disk space is freed as soon
  // as no iterator is reading it. A family that is created later with the same
  // name is a different one, and starts empty.
  // kInvalidArgument: it is the default family.
  absl::Status DropColumnFamily(const ColumnFamily& family);
  // Returns the handle of the column family "default", which always exists.
  ColumnFamily DefaultColumnFamily() const;
  // Returns the names of all column families, "default" first.
  std::vector<std::string> ColumnFamilyNames() const;

  // Writes all memtables to SSTables. If there are already
  // max_write_buffer_number memtables, it first waits for a flush, as a write
  // does.
  absl::Status Flush(const FlushOptions& options = {});
  // Flushes one column family. Other families are flushed with it if they hold
  // changes that were written with disable_wal, so that a crash cannot lose
  // just part of a batch.
  absl::Status Flush(const FlushOptions& options, const ColumnFamily& family);
  // Makes every acknowledged write durable, except those with disable_wal.
  // Other threads can continue to write meanwhile.
  absl::Status SyncWal();
  // Compacts all keys from `begin` to `end` inclusive, and returns when that is
  // done. A bound of nullopt or nullptr leaves that side open. All entries in
  // the range, including those in memtables, move to the deepest level that
  // contains any of them, or to the last level if there is a compaction filter.
  // As a result, deleted, expired and overwritten entries are removed from the
  // disk, and all values pass through the compaction filter. Finally, adjacent
  // SSTables that are much smaller than target_file_size_base are merged.
  // Entries that are written during the call may stay in higher levels.
  //
  // When the call returns OK, no SSTable or blob file has what was deleted or
  // overwritten in the range before the call, unless a reader or disabled file
  // deletions hold it. A call without bounds, or with rewrite_last_level, also
  // erases it from compression dictionaries, the manifest and the WAL, except
  // for the files of keep_wal_bytes. Such a call flushes all column families.
  // Any call may rewrite files outside its range.
  //
  // kInvalidArgument: `begin` comes after `end`.
  // kCancelled: options.stop requested a stop, or the database was closed.
  //
  // If a compaction fails, or a replaced file cannot be removed, that error is
  // returned.
  absl::Status CompactRange(const CompactRangeOptions& options,
                            const OptionalKey& begin, const OptionalKey& end);
  absl::Status CompactRange(const CompactRangeOptions& options,
                            const ColumnFamily& family,
                            const OptionalKey& begin, const OptionalKey& end);
  // Waits until no flush or compaction is pending or running. Returns the error
  // that keeps them from finishing, if there is one.
  //
  // Compactions that were postponed run once the pending flushes have ended.
  // It also waits until the files that only destroyed or refreshed iterators
  // were using have been removed.
  absl::Status WaitForIdle();

  // Creates a checkpoint: a second database in the directory `path` with the
  // current state of this database, or of some of its column families. It
  // contains everything that was acknowledged before the call, including writes
  // with disable_wal. Returns the last sequence number in the checkpoint.
  // Writes that other threads make during the call are included up to that
  // number.
  //
  // The call flushes the memtables, and then creates a hard link in `path` for
  // each SSTable. Linking takes less than a second for 10 GB, and almost no
  // disk space. If `path` is on another file system, the tables are copied
  // instead. A table's disk space is freed when both databases have removed it.
  //
  // During the call, this database keeps the tables that compactions replace.
  // If the database is close to max_space_bytes, a put may therefore have to
  // wait until the call returns.
  //
  // A checkpoint of a read-only database contains what its reads see, whatever
  // the writer does in the meantime. Data that was only in the WAL is written
  // to new tables in `path`, and tables that the writer has removed are copied.
  // kUnavailable: the writer removed a table that this read-only database did
  // not have open; see OpenReadOnly.
  //
  // The checkpoint is durable, and is an ordinary database. Both databases can
  // be open at the same time, and neither sees the other's changes.
  //
  // After an error, nothing is left in `path`. However, if the process or the
  // machine crashes during the call, `path` may contain an unfinished
  // checkpoint. Open returns kDataLoss for it, and Destroy removes it.
  //
  // kAlreadyExists: `path` exists and is not an empty directory.
  // kInvalidArgument: the parent directory of `path` does not exist, or `path`
  // ends with a name that lissom uses for a database's files, such as LOCK.
  // kFailedPrecondition: the database rejects writes because of an earlier
  // failure (see Resume), or something else replaced `path` during the call.
  // Whatever replaced it is left unchanged.
  absl::StatusOr<uint64_t> CreateCheckpoint(const CheckpointOptions& options,
                                            const std::string& path);

  // Changes options of the open database, either all of them or none. Names and
  // values have the same format as in Options::ToText, and
  // docs/changing-options.md lists the options that can change. Without a
  // column family, the call changes the default family and the database-wide
  // options. The next Open uses the options that are passed to it, unless
  // use_saved_options is set, or the family is not listed in
  // Options::column_families.
  // kInvalidArgument: a name is unknown, the option cannot be changed, or its
  // value is invalid.
  absl::Status SetOptions(const std::map<std::string, std::string>& changes);
  absl::Status SetOptions(const ColumnFamily& family,
                          const std::map<std::string, std::string>& changes);
  // Returns the options currently in effect, with all sizes filled in.
  absl::StatusOr<Options> GetOptions() const;
  absl::StatusOr<ColumnFamilyOptions> GetOptions(
      const ColumnFamily& family) const;

  // Returns the SSTables of all column families, ordered by family, level and
  // position.
  absl::StatusOr<std::vector<LiveTable>> GetLiveTables() const;
  // Returns the SSTables of one column family, ordered by level and position.
  absl::StatusOr<std::vector<LiveTable>> GetLiveTablesOf(
      const ColumnFamily& family) const;

  // Brings a read-only database (a follower) up to date with the writes that
  // its writer has acknowledged. Existing iterators and snapshots keep their
  // state. After an error, reads see the same state as before the call. See
  // docs/followers.md.
  // kUnavailable: the writer changed the files faster than this call could
  // follow. Try again.
  // kFailedPrecondition: this database is the writer; or its files were
  // removed, or were replaced by a different or an older database.
  //
  // If your options lack the comparator of a column family other than the
  // default one, the follower continues without that family. It also leaves out
  // a family for which the options have the wrong merge operator, unless you
  // have already obtained the family's handle. To read such a family, reopen
  // the follower with the family's options. Until then:
  //
  // - GetColumnFamily returns kInvalidArgument with the reason, as do
  //   VerifyChecksums, backups, and checkpoints of all families.
  // - ColumnFamilyNames lists the family, but the metrics and GetLiveTables
  //   leave it out.
  //
  // Cost: CatchUp reads only the new parts of the unflushed WAL files and of
  // the manifest, the file that lists the SSTables. It then opens the new
  // tables and blob files. If nothing has changed, it reads a few KiB; after
  // the writer has restarted, it reads the whole manifest. After a flush or
  // compaction, it also iterates over its in-memory lists of all families and
  // of the tables in the families that changed. A follower holds all unflushed
  // writes in memory, and discards a family's cached merge results when the
  // family's tables change.
  absl::Status CatchUp();
  // Returns a change feed of the batches in the WAL, starting with the batch
  // that contains the sequence number `sequence` (lissom/update_iterator.h).
  // It first syncs the writes before `sequence`, if necessary, so that the
  // position survives power loss.
  // kUnavailable: the WAL no longer goes back that far; see
  // Options::keep_wal_bytes.
  // kInvalidArgument: `sequence` is greater than LatestSequence() + 1.
  // kFailedPrecondition: the database is read-only.
  absl::StatusOr<std::unique_ptr<UpdateIterator>> GetUpdatesSince(
      uint64_t sequence);

  // Makes the database accept writes again after a failure has caused it to
  // reject them with kFailedPrecondition. It writes the data that is in memory
  // to new files, and continues with those. If the database is accepting
  // writes, it does nothing and returns OK.
  //
  // The database calls Resume automatically, after 1, 2, 4 ... 256 seconds, if
  // the cause may be temporary. Such causes are a full disk, for which the
  // delay is at most 4 seconds, and I/O errors such as EIO.
  //
  // If Resume fails, nothing has changed, and the error says what still
  // prevents writes. After kDataLoss, or after memory ran out in the middle of
  // a write, Resume always returns that error; close the database and open it
  // again.
  absl::Status Resume();

  // Returns the database's counters and its current state. After Close, the
  // metrics and the properties show the last state.
  Metrics GetMetrics() const;
  // Returns the property `name` as text, for example "lissom.stats". The
  // property "lissom.properties" lists the names. You can also use RocksDB's
  // names ("rocksdb.estimate-num-keys") and LevelDB's ("leveldb.sstables").
  // Numeric properties mean the same as in those libraries, but text properties
  // have a different format.
  // kInvalidArgument: there is no such property.
  absl::StatusOr<std::string> GetProperty(std::string_view name) const;
  // Returns a numeric property; see GetProperty.
  // kInvalidArgument: there is no such property, or it is not numeric.
  absl::StatusOr<uint64_t> GetIntProperty(std::string_view name) const;
  // Returns the metrics of one column family. The figures for levels, SSTables
  // and memtables cover only that family; all others cover the whole database.
  // The overload without a family adds up the levels, tables and memtables of
  // all families.
  absl::StatusOr<Metrics> GetMetrics(const ColumnFamily& family) const;
  // Returns a property of one column family, with the same scope as GetMetrics.
  // In the overload without a family, properties that list individual SSTables
  // show the default family.
  absl::StatusOr<std::string> GetProperty(const ColumnFamily& family,
                                          std::string_view name) const;
  // Returns a numeric property of one column family.
  absl::StatusOr<uint64_t> GetIntProperty(const ColumnFamily& family,
                                          std::string_view name) const;
  // Checks the manifest, every SSTable and every blob file for corruption, and
  // returns the first error. It reads them from the disk, not from the cache,
  // and verifies the checksums, the key order, and that the files are
  // consistent with each other. It covers the tables that exist when it is
  // called, but not the WAL. Its reads have low priority (IoContext).
  // kDataLoss: a file is corrupt. The error contains its name and the offset.
  // kCancelled: the database was closed before the check finished.
  absl::Status VerifyChecksums();

  // Returns the approximate number of bytes that each range occupies in
  // SSTables and blob files. The result is accurate to about one block for each
  // table that contains an end of the range, plus at most 25% if such a table
  // refers to blob files. Only indexes are read, except that the range's
  // entries in those tables may be read too. Blob files are never read. Entries
  // in memtables are not counted. A table is not counted either if range
  // deletes have removed all of its entries in the range.
  //
  // kInvalidArgument: a range ends before it begins. The message names the
  // first such range.
  absl::StatusOr<std::vector<uint64_t>> ApproximateSizes(
      std::span<const KeyRange> ranges);
  absl::StatusOr<std::vector<uint64_t>> ApproximateSizes(
      const ColumnFamily& family, std::span<const KeyRange> ranges);

  // Returns the sequence number of the last acknowledged change. That includes
  // unsynced writes. Their numbers are never used again, so the result jumps
  // ahead when the database is opened after a crash (docs/followers.md).
  uint64_t LatestSequence() const;

 private:
  friend struct DbAccess;

  explicit DB(std::shared_ptr<DbCore> impl);

  std::shared_ptr<DbCore> impl_;
};

// Calls `visit` for each entry within the bounds of `options`, in order, until
// it returns false. Returns the scan's error, if there was one.
// kInternal: `visit` threw an exception.
LISSOM_EXPORT absl::Status ForEach(
    DB& db, const ReadOptions& options,
    absl::FunctionRef<bool(std::string_view key, std::string_view value)>
        visit);

}  // namespace lissom

#endif  // LISSOM_DB_H_
