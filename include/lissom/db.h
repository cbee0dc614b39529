// DB is an ordered map from keys to values that is kept in a directory and
// survives crashes. Include this header to start; examples/quickstart.cc shows
// how to use it in ten lines.
//
// What is promised (docs/internals/engine.md has the full list):
// - A write that was acknowledged with sync survives a power cut.
// - Any acknowledged write survives the end of the process.
// - After a power cut the database holds a prefix of the history of writes.
// - A batch is applied as a whole or not at all.
// - A read returns the right answer or an error, never a wrong answer.
// Writes with WriteOptions::disable_wal are safe only after a Flush or Close.
//
// Keys are any bytes up to 8 MiB, values any bytes up to 1 GiB. The empty key
// is a valid key. A write with a larger key or value returns kInvalidArgument
// and changes nothing.
//
// Column families: a database can have several sets of keys, each with an order
// and options of its own (lissom/column_family.h). Most calls take a
// ColumnFamily after the options. Without one they work on the default family,
// but Flush, SyncWal, WaitForIdle, VerifyChecksums, GetMetrics and GetProperty
// on all families. Open opens all of them. A call returns kInvalidArgument for
// a handle of another DB, and kFailedPrecondition for a family that was
// dropped.
//
// Errors: calls of the DB throw no exceptions. But copying a WriteBatch, or
// calling its SetSavePoint, can throw std::bad_alloc.
// Threads: thread-safe.
// Lifetime: iterators, snapshots and pinned values may outlive the DB.
//
// Forks: a child process cannot use a database that its parent has opened with
// Open. In the child every call of the DB, and every move of its iterators,
// returns kFailedPrecondition, and their destructors do nothing. The child can
// read a database that was opened with OpenReadOnly, if no other thread was
// using such a database, or its Options::resources, during the fork. The child
// can also open databases itself; if it sets Options::executor, it must create
// a new one for them. The lock belongs to the process that opened the database:
// when that process ends, another one can open the database, even if children
// are still running.
//
// The directory: the database keeps working in the directory that it has
// opened, even if the process changes its working directory or the directory is
// moved. (A file system of your own must implement FileSystem::OpenDirectory
// for this; otherwise use an absolute path.) If the files of the database are
// removed or replaced while it is open, writes are refused
// (kFailedPrecondition), and the new files are not changed. The engine
// recognises this by LOCK. So while the database is open, do not replace other
// files without LOCK, and do not write to LOCK alone; `touch` does no harm.
#ifndef LISSOM_DB_H_
#define LISSOM_DB_H_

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

// A table that the database consists of at the moment (DB::GetLiveTables).
struct LiveTable {
  std::string file_name;   // Its name in the directory of the database.
  std::string family;      // The name of its column family.
  int level = 0;           // Its level in the tree.
  uint64_t bytes = 0;      // The size of the file.
  uint64_t entries = 0;    // Its values, deletions and merge operands.
  uint64_t deletions = 0;  // Its deletions of single keys.
  // No key or range delete of the table begins before this key. A long key may
  // be shortened, so that the span is a little wider.
  std::string smallest_key;
  std::string largest_key;  // The other end of that span, which includes it.
  uint64_t smallest_sequence = 0;  // Of its entries. Jobs may renumber them.
  uint64_t largest_sequence = 0;   // The other end of that range.
  // The blob files that have values of this table (min_blob_size). Several
  // tables may name the same file.
  std::vector<std::string> blob_files = {};
  uint64_t blob_bytes = 0;  // The bytes of its values in these files.
};

class LISSOM_EXPORT DB final {
 public:
  // Opens the database in the directory `path`, and recovers it if it was not
  // closed. The directory may contain other files, which are never touched.
  // kInvalidArgument: the options are wrong; there is no database and
  // create_if_missing is off; the directory has files that look like those of
  // another database; the database was created with another comparator; or it
  // has merge operands, and the options have no operator for them.
  // kAlreadyExists: the database exists, and error_if_exists is on.
  // kFailedPrecondition: the database is already open, in this process or in
  // another, and Options::lock_wait has passed.
  // kDataLoss: a file of the database is damaged or missing. Nothing was
  // changed.
  // kUnimplemented: a newer lissom has written it. Nothing was changed.
  static absl::StatusOr<std::unique_ptr<DB>> Open(const Options& options,
                                                  const std::string& path);

  // Opens the database in `path` for reading only. Another DB, in this process
  // or in another, may be writing to it. The result shows everything that was
  // acknowledged before this call (except writes without the WAL that are still
  // in the writer's memory). Later writes appear with CatchUp.
  // This call takes no lock and writes no files: there is no LOG unless you set
  // options.info_log. The write-ahead logs are read into memory.
  // create_if_missing, error_if_exists, wal_recovery_mode and executor are
  // ignored.
  // kInvalidArgument: the options are wrong, there is no database, or its
  // default family was created with another comparator. Another family whose
  // comparator the options lack is left out; see GetColumnFamily.
  // kDataLoss: a file of the database is damaged or missing.
  // kUnavailable, naming a file: the writer removed files faster than they
  // could be opened, or created and dropped column families all the time. Try
  // again.
  //
  // In the opened database all calls that would change it return
  // kFailedPrecondition, as do Flush, SyncWal and CompactRange. Resume and
  // WaitForIdle do nothing. If merge_operator is missing or is for other
  // operands, reads of keys that have merge operands return kInvalidArgument;
  // all others work.
  //
  // This call opens up to 4,096 tables, fewer if max_open_files or the block
  // cache is small. They stay readable after the writer has removed them. If
  // the database has more, one of those may be gone when it is read: the read
  // returns kUnavailable until you call CatchUp. VerifyChecksums skips tables
  // that the writer has replaced.
  static absl::StatusOr<std::unique_ptr<DB>> OpenReadOnly(
      const Options& options, const std::string& path);

  // Returns the names of the column families, "default" first. It needs no
  // lock, so the database may be open. Of the options, only file_system is
  // used. The errors are those of OpenReadOnly.
  static absl::StatusOr<std::vector<std::string>> ListColumnFamilies(
      const Options& options, const std::string& path);

  // Removes the database in `path`, and the directory if it contains nothing
  // else and the process can remove it. The database may be damaged, and may
  // lack CURRENT. Returns OK if there is no database at `path`.
  // kInvalidArgument: the files may be those of another database. Nothing was
  // removed. kFailedPrecondition: the database is open.
  static absl::Status Destroy(const Options& options, const std::string& path);

  // Saves what can be saved of a database that does not open, or whose tables
  // are damaged. It deletes nothing: files that it cannot use go to the
  // directory `lost` in `path`. The report says which keys may be missing or
  // wrong (lissom/repair.h). A database without damage is left as it is. After
  // an error or a power cut, call it again.
  // kFailedPrecondition: the database is open, or is an unfinished checkpoint.
  // kInvalidArgument: there is no database, or the options lack a comparator or
  // a merge operator that it needs.
  static absl::StatusOr<RepairReport> Repair(const Options& options,
                                             const std::string& path);

  ~DB();  // Calls Close(). If that fails, it logs the error.
  DB(const DB&) = delete;
  DB& operator=(const DB&) = delete;

  // Waits for running background work, makes every acknowledged write durable
  // and releases the lock. Calls in other threads, and all later calls, return
  // kCancelled. Only Close can be called again: it returns the first result.
  // kFailedPrecondition: writes were refused after an earlier failure; or the
  // files were removed or replaced, and what was written since then is lost.
  // Close may first run a few small compactions. Otherwise a program that opens
  // the database again and again, only for a moment, would leave one more table
  // each time. It also flushes large memtables (Options::flush_on_close); if
  // only that fails, it still returns OK.
  // It closes LOG. Without a file_system of your own it also closes the
  // directory, and the tables that no iterator uses.
  absl::Status Close();

  // Sets the value of `key`, and replaces the one that it had. The errors are
  // those of DB::Write.
  absl::Status Put(const WriteOptions& options, std::string_view key,
                   std::string_view value);
  absl::Status Put(const WriteOptions& options, const ColumnFamily& family,
                   std::string_view key, std::string_view value);
  // Deletes `key`. It is no error if there is no such key. The errors are those
  // of DB::Write.
  absl::Status Delete(const WriteOptions& options, std::string_view key);
  absl::Status Delete(const WriteOptions& options, const ColumnFamily& family,
                      std::string_view key);
  // Deletes all keys from `begin` on and before `end`. If both are equal, it
  // does nothing. It costs as much as a single Delete, however many keys there
  // are. The errors are those of DB::Write.
  // The disk space is free soon after the next flush, which begins by itself if
  // it frees much. Tables that lose less than about a quarter of their bytes
  // are not rewritten for it. As long as a snapshot needs the keys, they stay.
  // Once a database has used this function, versions of lissom without it
  // refuse to open the database.
  absl::Status DeleteRange(const WriteOptions& options, std::string_view begin,
                           std::string_view end);
  absl::Status DeleteRange(const WriteOptions& options,
                           const ColumnFamily& family, std::string_view begin,
                           std::string_view end);
  // Changes the value of a key without reading it. Options::merge_operator
  // computes the new value from the old one and the operand, when the key is
  // read (lissom/merge_operator.h). The errors are those of DB::Write.
  absl::Status Merge(const WriteOptions& options, std::string_view key,
                     std::string_view operand);
  absl::Status Merge(const WriteOptions& options, const ColumnFamily& family,
                     std::string_view key, std::string_view operand);
  // Applies the batch atomically, in all column families that it changes.
  // kInvalidArgument: a key, a value or the batch is too large (see
  // WriteBatch), a range ends before it begins, the WriteOptions contradict
  // each other, or a merge needs Options::merge_operator, which is not set.
  // kFailedPrecondition: writes are refused because of an earlier failure (see
  // Resume), or the database was opened for reading only.
  // kResourceExhausted, kInternal, kPermissionDenied: this write failed. Reads
  // do not show it, but it may be there after a crash.
  // kResourceExhausted, too: max_space_bytes is used up, the disk has no space
  // for a put, or level 0 is full and cannot be compacted. Nothing was written.
  // kUnavailable, kDeadlineExceeded: the write would have had to wait longer
  // than WriteOptions allow. Nothing was written.
  absl::Status Write(const WriteOptions& options, const WriteBatch& batch);
  // The same, but clears the batch, also after an error. A batch of many
  // megabytes gives its memory back while the memtables grow, unless it has
  // range deletes or transactions have taken locks in this database.
  absl::Status WriteAndClear(const WriteOptions& options, WriteBatch& batch);
  // Puts a value that counts as deleted from `expires_at` on, by
  // Options::clock. A snapshot keeps the time at which it was taken. Once a
  // database has used expiry, versions of lissom without it refuse to open the
  // database. The errors are those of DB::Write, and this one:
  // kInvalidArgument: the family has a merge operator.
  absl::Status PutWithExpiry(const WriteOptions& options, std::string_view key,
                             std::string_view value, absl::Time expires_at);
  absl::Status PutWithExpiry(const WriteOptions& options,
                             const ColumnFamily& family, std::string_view key,
                             std::string_view value, absl::Time expires_at);

  // Begins a transaction, which reads the current state (lissom/transaction.h).
  // The result is null only if memory runs out. Other errors are returned by
  // the calls of the transaction.
  std::unique_ptr<Transaction> BeginTransaction(
      const TransactionOptions& options);
  std::unique_ptr<Transaction> BeginTransaction();

  // Adds tables that SstFileWriter has written, all of them or none. Their
  // entries are newer than all earlier writes. When this returns OK, they are
  // durable, and so are those writes, except those with disable_wal. If files
  // of one family overlap, the later one counts; at most 64 may overlap an
  // earlier one. Every byte is checked first. Once a database has used this
  // function, versions of lissom without it refuse to open the database.
  // After an error that makes the database refuse writes, the files may be
  // there after a crash, like a write that has failed.
  // kDataLoss: a file is damaged or not sorted.
  // kInvalidArgument: a file is missing, was not finished by SstFileWriter, or
  // has another order of keys than its family; or a range of
  // IngestOptions::replace ends before it begins; or too many files overlap.
  // kFailedPrecondition: as for Write.
  // kResourceExhausted: max_space_bytes or the disk has no space.
  // kDeadlineExceeded: a transaction has kept keys of the files locked for 10
  // seconds.
  absl::Status IngestExternalFiles(const IngestOptions& options,
                                   std::span<const std::string> paths);
  absl::Status IngestExternalFiles(
      const IngestOptions& options,
      std::span<const std::pair<ColumnFamily, std::string>> files);

  // Reads the value of `key`. If `value` is null, the call only says whether
  // the key exists. After an error *value is unspecified.
  // kNotFound: there is no such key.
  // kInvalidArgument: the key is over 8 MiB, or the snapshot is of another
  // database.
  // kDataLoss: a file that the read needs is damaged or missing.
  // kInternal, naming the key: the merge operator has failed.
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   std::string* value);
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   PinnedValue* value);
  absl::StatusOr<std::string> Get(std::string_view key);
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, std::string* value);
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, PinnedValue* value);
  absl::StatusOr<std::string> Get(const ColumnFamily& family,
                                  std::string_view key);
  // Returns when the value of the key expires, or absl::InfiniteFuture() if it
  // never does. The errors are those of DB::Get.
  absl::StatusOr<absl::Time> GetExpiry(const ReadOptions& options,
                                       std::string_view key);
  absl::StatusOr<absl::Time> GetExpiry(const ReadOptions& options,
                                       const ColumnFamily& family,
                                       std::string_view key);
  // Reads several keys from the same state of the database. values[i] and
  // statuses[i] are the answer for keys[i]. The keys must not be views into
  // `values`. This is faster than one Get for each key, because the waits for
  // memory and disk overlap. If the spans differ in length nothing is read, and
  // every status is kInvalidArgument.
  void MultiGet(const ReadOptions& options,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses);
  void MultiGet(const ReadOptions& options, const ColumnFamily& family,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses);

  // Reads keys of several column families in the same way: keys[i] is in
  // families[i].
  void MultiGet(const ReadOptions& options,
                std::span<const ColumnFamily> families,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses);

  // Returns an iterator over the current state, or over ReadOptions::snapshot.
  // It is not Valid before its first seek. The result is never null: an error
  // is in its status().
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options = {});
  // Returns an iterator over `family`. It continues if the family is dropped;
  // only Refresh fails then.
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                        const ColumnFamily& family);
  // Returns one iterator for each family. All of them show the same moment: a
  // batch is there in all its families, or in none. Refresh does not change
  // that moment.
  absl::StatusOr<std::vector<std::unique_ptr<Iterator>>> NewIterators(
      const ReadOptions& options, std::span<const ColumnFamily> families);

  // Returns a snapshot of the current state. The result is null after Close,
  // and if memory runs out. Check for that, because a null
  // ReadOptions::snapshot reads the latest state without an error.
  std::unique_ptr<const Snapshot> GetSnapshot();

  // Creates a column family, which is empty and durable when this returns. Its
  // unset sizes are those of the database. To open the database again with
  // these options, set use_saved_options or put them into
  // Options::column_families; the comparator and the merge operator must be the
  // same. kAlreadyExists: there is a family of this name. kInvalidArgument: the
  // name does not have 1 to 1024 bytes, or the options are wrong.
  // With use_saved_options, a `compression` that is left at its default packs
  // values only if the default family does.
  absl::StatusOr<ColumnFamily> CreateColumnFamily(
      const ColumnFamilyOptions& options, std::string_view name);
  // Returns the handle of the family `name`. kFailedPrecondition: there is no
  // family of this name. kInvalidArgument: a read-only database has left it
  // out, because the options lack its comparator or have another merge
  // operator.
  absl::StatusOr<ColumnFamily> GetColumnFamily(std::string_view name) const;
  // Removes the family with all its keys. Its disk space is free as soon as no
  // iterator reads it any more. A family that is created later under the same
  // name is another one, and empty. kInvalidArgument: it is the default family.
  absl::Status DropColumnFamily(const ColumnFamily& family);
  // Returns the handle of the family "default", which always exists.
  ColumnFamily DefaultColumnFamily() const;
  // Returns the names of all families, "default" first.
  std::vector<std::string> ColumnFamilyNames() const;

  // Writes all memtables to tables. If there are already
  // max_write_buffer_number memtables, it first waits for a flush, as a write
  // does.
  absl::Status Flush(const FlushOptions& options = {});
  // Flushes one column family. Others are flushed with it if they have changes
  // of writes with disable_wal, so that no batch is lost in part.
  absl::Status Flush(const FlushOptions& options, const ColumnFamily& family);
  // Makes every acknowledged write durable, except those with disable_wal.
  absl::Status SyncWal();
  // Compacts all keys from `begin` to `end`, both included. With nullopt that
  // side has no limit. All entries of the range, including those in memory,
  // move to the deepest level that contains any of them, so that deleted,
  // expired and overwritten entries leave the disk, and all values pass the
  // compaction filter. (One exception: entries that only a snapshot needed may
  // stay in a table that is not merged with any other. Set rewrite_last_level
  // to remove these too, and to apply a new compression or Bloom filter.) At
  // the end, neighbouring tables that are much smaller than
  // target_file_size_base are merged. Returns when this is done. Entries that
  // are written meanwhile may stay in higher levels.
  //
  // With Compression::Auto, tables share dictionaries of phrases that at least
  // three values had in common. The call removes them from the tables of the
  // range. Tables outside it keep theirs, and may pass them on to new tables.
  // So to erase such phrases of deleted values too, call it without bounds.
  //
  // kInvalidArgument: `begin` comes after `end`. kCancelled: options.stop
  // requested it, or the database was closed. If a compaction fails, its error
  // is returned.
  absl::Status CompactRange(const CompactRangeOptions& options,
                            std::optional<std::string_view> begin,
                            std::optional<std::string_view> end);
  absl::Status CompactRange(const CompactRangeOptions& options,
                            const ColumnFamily& family,
                            std::optional<std::string_view> begin,
                            std::optional<std::string_view> end);
  // Waits until no flush or compaction is pending or running. Returns the error
  // that keeps them from finishing, if there is one.
  absl::Status WaitForIdle();

  // Makes a second database in the directory `path`, a checkpoint. It has the
  // state of this database, or of some of its column families: everything that
  // was acknowledged before the call, writes with disable_wal too. Returns the
  // last sequence number in it. Of the writes that other threads make meanwhile
  // it has those up to this number.
  //
  // The call flushes the memtables. Then it gives each table a second name in
  // `path` (a hard link), which takes less than a second for 10 GB, and nearly
  // no disk space. If `path` is on another file system, the tables are copied.
  // The disk space of a table is free when both databases have removed it.
  //
  // During the call this database keeps the tables that compactions replace. If
  // max_space_bytes is nearly used up, a put may have to wait until the call
  // returns.
  //
  // The checkpoint of a database that was opened read-only has what its reads
  // show, whatever the writer does meanwhile. What was only in the logs becomes
  // new tables in `path`, and tables that the writer has removed are copied.
  // kUnavailable: such a table was not open here; see OpenReadOnly.
  //
  // The checkpoint is durable, and a database like any other. Both can be open
  // at the same time, and neither sees the changes of the other.
  //
  // After an error nothing is left in `path`. But if the process or the machine
  // dies during the call, `path` may contain an unfinished checkpoint: Open
  // returns kDataLoss for it, and Destroy removes it.
  //
  // kAlreadyExists: `path` exists and is not an empty directory.
  // kInvalidArgument: the parent directory of `path` does not exist, or `path`
  // ends with a name that lissom gives to files of a database, such as LOCK.
  // kFailedPrecondition: writes are refused because of an earlier failure (see
  // Resume), or something else has taken the place of `path` during the call.
  // That is left as it is.
  absl::StatusOr<uint64_t> CreateCheckpoint(const CheckpointOptions& options,
                                            const std::string& path);

  // Changes options of the open database, all of them or none. Names and values
  // are as in Options::ToText. docs/changing-options.md lists those that can
  // change. Without a family it is for the default one, and for the options of
  // the whole database. The next Open takes the options that it is given,
  // unless it has use_saved_options. kInvalidArgument: a name is unknown, the
  // option cannot change, or its value is wrong.
  absl::Status SetOptions(const std::map<std::string, std::string>& changes);
  absl::Status SetOptions(const ColumnFamily& family,
                          const std::map<std::string, std::string>& changes);
  // Returns the options that hold now, with all sizes set.
  absl::StatusOr<Options> GetOptions() const;
  absl::StatusOr<ColumnFamilyOptions> GetOptions(
      const ColumnFamily& family) const;

  // Returns the tables of all column families, ordered by family, level and
  // position.
  absl::StatusOr<std::vector<LiveTable>> GetLiveTables() const;
  // The same for one column family.
  absl::StatusOr<std::vector<LiveTable>> GetLiveTablesOf(
      const ColumnFamily& family) const;

  // Makes a database that was opened read-only show what its writer has
  // acknowledged since. Iterators and snapshots keep their state. After an
  // error reads show what they showed before. kUnavailable: the writer was
  // faster; try again. kFailedPrecondition: this database is the writer; or its
  // files were removed, or replaced by another or an older database.
  // docs/followers.md has more.
  //
  // If your options lack the comparator of a column family other than the
  // default one, the follower goes on without that family. The same holds for a
  // wrong merge operator, unless you have taken the family's handle. To read
  // such a family, open the follower again with its options. Until then:
  //
  // - GetColumnFamily returns kInvalidArgument with the reason. So do
  //   VerifyChecksums, backups, and checkpoints of all families.
  // - ColumnFamilyNames lists the family, but metrics and GetLiveTables leave
  //   it out.
  //
  // CatchUp reads only what is new in the unflushed logs and in the manifest,
  // the file that lists the tables. It then opens the new tables and blob
  // files. If nothing has changed, it reads a few KiB; after a restart of the
  // writer, it reads the whole manifest. After a flush or compaction it also
  // visits, in memory, all families and the tables of those that changed. A
  // follower holds all unflushed writes in memory, and forgets a family's
  // cached merge results when its tables change.
  absl::Status CatchUp();
  // Returns a feed of the batches in the write-ahead logs, beginning with the
  // one that has `sequence` (lissom/update_iterator.h). kUnavailable: the logs
  // no longer reach back so far; see Options::keep_wal_bytes. kInvalidArgument:
  // `sequence` is above LatestSequence() + 1. kFailedPrecondition: the database
  // is read-only.
  absl::StatusOr<std::unique_ptr<UpdateIterator>> GetUpdatesSince(
      uint64_t sequence);

  // Makes the database accept writes again when it refuses them after a failure
  // (kFailedPrecondition). It writes what is in memory to new files and
  // continues with those. If writes are not refused, it does nothing and
  // returns OK.
  // The database calls this itself, after 1, 2, 4 ... 256 seconds, if the cause
  // may have passed: a full disk (then at most 4 seconds), or an I/O error such
  // as EIO. If Resume fails, nothing has changed, and the error says what still
  // prevents it. After kDataLoss, and after memory ran out in the middle of a
  // write, it always returns that cause: close the database and open it again.
  absl::Status Resume();

  // Returns the counters and the current state. After Close, the metrics and
  // the properties show the last state.
  Metrics GetMetrics() const;
  // Returns the property `name` as text, for example "lissom.stats".
  // "lissom.properties" lists the names. You can also use the names of RocksDB
  // ("rocksdb.estimate-num-keys") and LevelDB ("leveldb.sstables"). Their
  // numbers have the same meaning as there, but the texts have another format.
  // kInvalidArgument: there is no such property.
  absl::StatusOr<std::string> GetProperty(std::string_view name) const;
  // Returns a property that is a number; see GetProperty.
  // kInvalidArgument: there is no such property, or it is a text.
  absl::StatusOr<uint64_t> GetIntProperty(std::string_view name) const;
  // Returns the metrics of one column family. Levels, tables and memtables are
  // its own; everything else is of the whole database. Without a family,
  // levels, tables and memtables are added up.
  absl::StatusOr<Metrics> GetMetrics(const ColumnFamily& family) const;
  // Returns a property of one column family, in the same sense as GetMetrics.
  // Without a family, texts that list single tables show the default family.
  absl::StatusOr<std::string> GetProperty(const ColumnFamily& family,
                                          std::string_view name) const;
  // Returns a property of one column family that is a number.
  absl::StatusOr<uint64_t> GetIntProperty(const ColumnFamily& family,
                                          std::string_view name) const;
  // Checks the manifest, every table and every blob file, and returns the first
  // error. It reads them from the disk, not from the cache, and checks the
  // checksums, the order of the keys, and whether the files agree with each
  // other. It covers the tables that exist when it is called, but not the
  // write-ahead logs. The reads have low priority (IoContext).
  // kDataLoss: a file is damaged. The error has its name and the offset.
  // kCancelled: the database was closed before the end.
  absl::Status VerifyChecksums();

  // Returns the approximate number of bytes that each range has in the tables,
  // accurate to about a block. Only indexes are read. Entries in memory are not
  // counted, nor those of a table if range deletes have removed all that the
  // table has in the range. kInvalidArgument: a range ends before it begins;
  // the message names the first one.
  absl::StatusOr<std::vector<uint64_t>> ApproximateSizes(
      std::span<const KeyRange> ranges);
  absl::StatusOr<std::vector<uint64_t>> ApproximateSizes(
      const ColumnFamily& family, std::span<const KeyRange> ranges);

  // Returns the sequence number of the last acknowledged change.
  uint64_t LatestSequence() const;

 private:
  friend struct DbAccess;

  explicit DB(std::shared_ptr<DbCore> impl);
  std::shared_ptr<DbCore> impl_;
};

// Calls `visit` for each entry within the bounds of `options`, in order, until
// it returns false. Returns the error of the scan, if there was one. kInternal:
// `visit` threw an exception.
LISSOM_EXPORT absl::Status ForEach(
    DB& db, const ReadOptions& options,
    absl::FunctionRef<bool(std::string_view key, std::string_view value)>
        visit);

}  // namespace lissom

#endif  // LISSOM_DB_H_
