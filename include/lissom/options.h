// The options of a database, of reads and of writes. They are plain structs,
// and their defaults suit a server. Sizes are in bytes. DB::Open calls
// Options::Validate, which names every wrong field at once.
//
// Fields are inherited from two structs, so assign them one by one:
//
//   lissom::Options options;
//   options.create_if_missing = true;
#ifndef LISSOM_OPTIONS_H_
#define LISSOM_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include <version>

#include "lissom/require_cxx20.h"

#ifndef __cpp_lib_jthread
#error \
    "lissom needs std::stop_token: use libstdc++ 10 or later, libc++ 20 or later, or libc++ 18 or 19 with -fexperimental-library"
#endif

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/column_family.h"
#include "lissom/comparator.h"
#include "lissom/compression.h"
#include "lissom/executor.h"
#include "lissom/export.h"
#include "lissom/file_system.h"
#include "lissom/filter_policy.h"
#include "lissom/logger.h"
#include "lissom/merge_operator.h"
#include "lissom/prefix_extractor.h"
#include "lissom/rate_limiter.h"
#include "lissom/resource_manager.h"
#include "lissom/snapshot.h"

namespace lissom {

// What DB::Open does if the part of the write-ahead log after the last synced
// write cannot be read. Damage before that point is kDataLoss in every mode,
// because those bytes had been acknowledged as durable.
enum class WalRecoveryMode : uint8_t {
  // Recover up to the first bad record: the state is a prefix of the history.
  kPointInTime,
  // Accept only an incomplete last record; anything else is kDataLoss.
  kTornTailOnly,
  // Accept no bad record at all. Only zeros may follow the last record, because
  // logs reserve disk space in advance.
  kAbsolute,
};

// For which calls the latency is measured (lissom/metrics.h). Counters and
// stalls are always recorded.
enum class StatisticsLevel : uint8_t {
  kOff,      // None.
  kSampled,  // A random one in 64, and every flush, compaction and sync.
  kAll,      // All of them. This costs about 50 ns for each call.
};

// How a memtable finds the place of a key.
enum class MemtableRep : uint8_t {
  kTree,      // In a B+-tree.
  kSkipList,  // In a skip list.
};

class CompactionFilterFactory;  // lissom/compaction_filter.h
class EventListener;            // lissom/event_listener.h

// Returns a quarter of the processors that the process may run on, at least 2
// and at most 16. A container's quota of processor time counts. Open lowers
// this number for a small memory budget, even if you have chosen it yourself.
LISSOM_EXPORT int DefaultBackgroundJobs();

// The options of a whole database, which all its column families share.
struct DBOptions {
  // Create the database if it does not exist. Its parent directory must exist.
  bool create_if_missing = false;
  // Return kAlreadyExists if the database exists.
  bool error_if_exists = false;

  // What DB::Open does if the end of the write-ahead log cannot be read.
  WalRecoveryMode wal_recovery_mode = WalRecoveryMode::kPointInTime;

  // The memory for everything: memtables, cache, indexes and filters, open
  // tables, buffers of compactions. 4 MiB to 64 TiB. The sizes below (such as
  // write_buffer_size) are parts of it: if you do not set them, they are
  // derived from it.
  //
  // The process grows by at most 1.5 times the budget plus twice the largest
  // entry. This holds for large values, too, and for long keys if the budget is
  // at least 64 times the longest key. Memory that your own calls hold is
  // extra: batches, the values that reads return, and for each iterator one
  // entry of each level-0 table. With a comparator of your own, long keys need
  // more memory, because the first and the last key of each table stay in
  // memory.
  //
  // Unset: a quarter of the memory that the process may use, 64 MiB to 8 GiB,
  // or more if the sizes that you set need more. The memory of the machine and
  // the limits of the process and of its control groups decide how much it may
  // use. All databases of a process that leave this unset share one budget;
  // databases that are opened for reading only share a second one
  // (lissom/resource_manager.h). A database that sets block_cache_size has its
  // own cache in addition.
  std::optional<size_t> memory_budget;

  // The limit for tables and logs on disk, at least 1 MiB; 0: no limit. Near
  // the limit writes are slowed down. At the limit a write that contains a put
  // waits as long as flushes and compactions may free space (no_slowdown and
  // timeout end the wait). If they cannot free any, it returns
  // kResourceExhausted. It never stops deletes. The smallest compaction
  // that frees space may exceed the limit by the bytes that it writes.
  // docs/disk-space.md says how much space a database needs.
  //
  // To keep each step small, compactions limit their tables to a 64th of the
  // available space. This never lowers target_file_size_base below a sixteenth
  // of its value, or below 1 MiB.
  uint64_t max_space_bytes = 0;

  // If the write-ahead logs exceed this size, the memtable that needs the
  // oldest log is flushed early so that logs can be deleted. At least 64 KiB;
  // 0: only the size of the memtable decides when it is flushed. Then, if there
  // are several column families, the limit is twice the size that all memtables
  // may have (write_buffer_size times max_write_buffer_number). Set this to a
  // few times write_buffer_size if disk space is short, or if many overwrites
  // keep memtables small and logs long. Whatever the limit, a memtable is also
  // flushed when it needs 64 logs, or is tiny beside the logs that it keeps.
  uint64_t max_total_wal_size = 0;

  // The number of files that the database may keep open, 64 to 2^30. 16 of them
  // are for logs and for tables that are being written, the others for tables
  // that are read. If there are more, or if the open tables would take more
  // than half of the block cache, the least recently used tables are closed;
  // they are opened again when they are needed. Tables that iterators, reads
  // and compactions are using stay open, even beyond the limit. Unset: half of
  // the process's soft limit (RLIMIT_NOFILE, at Open), 64 to 2^20. Writable
  // databases then share that half, and a busy one takes from idle ones.
  //
  // Each writable database needs up to 7 descriptors for good. These count
  // towards the half, but tables always get a quarter of what they leave. If
  // lissom finds no free descriptor for any of its files, it closes idle tables
  // of any writable database and tries again.
  std::optional<int> max_open_files;

  // How fast flushes and compactions may write tables (lissom/rate_limiter.h).
  // Null: as fast as they can.
  std::shared_ptr<RateLimiter> rate_limiter;

  // How many flushes and compactions may run at once, 1 to 256. One of them is
  // reserved for flushes, the others are for compactions; 1 has the same effect
  // as 2. The default pool grows to the largest value of its databases. If you
  // set an executor, that decides how many threads there are.
  // Up to half as many column families are flushed side by side.
  int max_background_jobs = DefaultBackgroundJobs();
  // Into how many parts a large compaction is divided, 1 to 64. The parts run
  // at the same time if the executor has free threads. With more parts, level 0
  // is compacted sooner, but there are a few more small tables.
  int max_subcompactions = 1;

  // The files in which the database is kept. Null: FileSystem::Posix().
  std::shared_ptr<FileSystem> file_system;
  // The source of the time. Null: Clock::System().
  std::shared_ptr<Clock> clock;
  // Runs the background work. Null: the pool that the databases of the process
  // share (lissom/default_pool.h).
  std::shared_ptr<Executor> executor;
  // Receives the messages. Null: the file LOG in the database's directory.
  std::shared_ptr<Logger> info_log;

  // A background task tells these listeners about flushes, compactions, stalls
  // and errors, in order (lissom/event_listener.h). None may be null.
  std::vector<std::shared_ptr<EventListener>> listeners;
  // For which calls the latency is measured.
  StatisticsLevel statistics_level = StatisticsLevel::kSampled;

  // The seed for random numbers (ids of files); 0: from the system. Set it only
  // to replay a test: files of two databases with the same seed can be mistaken
  // for each other.
  uint64_t random_seed = 0;

  // A memory budget and a block cache that this database shares with others
  // (lissom/resource_manager.h). If you set this, leave memory_budget and
  // block_cache_size unset. Null: see memory_budget.
  std::shared_ptr<ResourceManager> resources;

  // Write-ahead logs that recovery no longer needs are kept for
  // DB::GetUpdatesSince, the newest ones, until they have this many bytes. They
  // count for max_space_bytes, and are removed when space is short. 0: none.
  uint64_t keep_wal_bytes = 0;

  // Small writes go into the write-ahead log through a memory mapping, without
  // a system call. They survive the end of the process all the same, and synced
  // writes are as durable. But an I/O error of the disk, or another program
  // that shortens the log, can then end the process with SIGBUS instead of
  // failing a write. Only ext4, XFS and tmpfs are mapped; elsewhere this has no
  // effect.
  //
  // Writes of up to 2 KiB are mapped, except for 64 KiB after each sync. A full
  // disk causes no SIGBUS, because only reserved space is mapped. But on XFS a
  // reflink copy of an open log, which plain cp makes, undoes that reservation.
  // After the file system has failed, up to 64 KiB of writes without sync may
  // still be acknowledged. kill -9 is more likely to leave half a record, which
  // WalRecoveryMode::kAbsolute refuses.
  bool map_wal = false;

  // Each option that you leave at its default gets the value with which the
  // database was last used, so that settings such as expire_after are not lost.
  // An option that you set to another value has that value. A family that
  // column_families does not name has its own saved options, not those of the
  // default family. This concerns keep_wal_bytes, max_space_bytes,
  // max_total_wal_size, and all ColumnFamilyOptions but the sizes of memtables
  // and cache, and a pause of compactions. You must still give objects of your
  // own, such as a compaction filter (docs/changing-options.md).
  bool use_saved_options = false;

  // Set this for one Open after the clock was ahead. The time up to which
  // values count as expired goes back to the clock. Values that have expired
  // too early come back, unless a compaction has removed them (docs/expiry.md).
  bool reset_expiry_time = false;

  // Reads that miss the cache take their block from a memory mapping of the
  // table, without a system call. Checksums are verified all the same. But an
  // I/O error of the disk, or another program that shortens a table, can then
  // end the process with SIGBUS instead of failing a read. Mapped pages belong
  // to the kernel's cache, and do not count for memory_budget.
  bool map_tables = false;

  // How long DB::Open waits while the database is open elsewhere, for example
  // in a process that is about to end. Then it returns kFailedPrecondition
  // (ErrorKind::kLocked). Not negative; it may be infinite.
  absl::Duration lock_wait = absl::ZeroDuration();

  // Close writes the memtables to tables if the write-ahead logs have at least
  // 4 MiB and the disk has space. The closed database is then smaller, and
  // opens faster. Off: Close returns sooner, and the next Open does that work.
  // That also happens if the disk has less free space than one and a half times
  // the size of the logs. If the flush fails, LOG says so and Close still
  // succeeds, because the logs have all changes.
  bool flush_on_close = true;

  // A write that fills a memtable needs a new write-ahead log. If no background
  // task has prepared one, the write creates it, which takes three syncs. On: a
  // write with WriteOptions::no_slowdown starts that task instead, and returns
  // kUnavailable. So does one that would sync the manifest, such as the first
  // merge or range delete; repeat it without no_slowdown. This is for threads
  // that must not block, as in an event loop.
  bool strict_no_slowdown = false;

  // Creating a column family takes a sequence number. On: it takes none in a
  // database that has not used any, so that the first write gets the number 1,
  // as in RocksDB.
  bool begin_at_sequence_zero = false;

  // The file LOG gets only messages that are at least this serious, and the
  // lines with which it opens. An info_log of your own gets all.
  LogLevel info_log_level = LogLevel::kInfo;
  // When LOG has this size, it is renamed and a new one begins. 0: no limit.
  uint64_t max_log_file_size = uint64_t{8} << 20;
  // How many such files are kept, including LOG. At least 1.
  int keep_log_file_num = 2;

  // The permissions of new files, whatever the umask: 0600, and any of the bits
  // 0066. A user who may read the files may also enter new directories. A
  // file_system of your own decides this itself. The mode is not saved.
  int file_mode = 0600;

  // Off: the database allocates no disk space in advance, neither for its logs
  // nor as a reserve. If the disk is then full, deletes and Open may fail, too
  // (docs/disk-space.md), and map_wal has no effect. It is not saved.
  //
  // While another program fills the disk, writes take space from the reserve.
  // No file system moves space between files in one step, so the other program
  // can gain the bytes of a write in the instant in which they are handed over.
  // The sizes have a margin for that, which a program that wins most of these
  // races can use up.
  bool allow_fallocate = true;

  // When nothing was written for a minute, flushes and compactions free the
  // space of overwritten values. Turn this off if you upload each new table, as
  // with incremental checkpoints. It is not saved.
  bool compact_when_idle = true;
};

// The options of one column family.
struct ColumnFamilyOptions {
  // The order of keys. Fixed when the database or the column family is created.
  std::shared_ptr<const Comparator> comparator = BytewiseComparator();

  // The size at which a memtable is flushed, 64 KiB to 4 GiB. Larger memtables
  // give fewer and larger level-0 tables, but need more memory and a longer
  // recovery. Unset: a sixteenth of memory_budget, at most 64 MiB.
  std::optional<size_t> write_buffer_size;
  // How many memtables there may be, including the active one, before writes
  // wait for a flush. 2 to 64. Unset: 4. The memtables of all column families
  // together have at most the size that those of the default one may have. So
  // if there are many families, their memtables are flushed when they are
  // smaller. Thousands of families may exceed a small size: a memtable takes
  // a few KiB at least.
  std::optional<int> max_write_buffer_number;

  // The size of the cache for uncompressed blocks, indexes and filters. All
  // column families share it: set it only in the Options for DB::Open. The
  // memory of open tables and running compactions is taken from it. Unset: what
  // the memtables leave of memory_budget, less three sixteenths of the budget
  // for memory that is not counted. At most 64 TiB.
  std::optional<size_t> block_cache_size;

  // The size of a table's data blocks before compression, 512 bytes to 1 MiB.
  // Larger blocks compress better and need a smaller index, but a Get reads
  // more bytes.
  size_t block_size = 4096;

  // Element n is the compression for tables of level n. The last element is
  // also for all deeper levels. At least one element.
  std::vector<Compression> compression = {
      Compression::Auto(), Compression::Auto(), Compression::Auto()};

  // The filter of each table.
  FilterPolicy filter_policy = FilterPolicy::Bloom(10);

  // The size at which a compaction starts its next output table, 16 KiB to 64
  // GiB.
  size_t target_file_size_base = size_t{64} << 20;
  // The largest target size of the level that level 0 is compacted into, 16 KiB
  // to 1 PiB. The actual targets are derived from the size of the last level.
  uint64_t max_bytes_for_level_base = uint64_t{256} << 20;
  // How many times larger the target of each next level is, 2 to 100.
  double max_bytes_for_level_multiplier = 10;

  // The number of level-0 tables at which a compaction starts, 1 to 1000.
  int level0_file_num_compaction_trigger = 4;
  // The number of level-0 tables at which writes are slowed down, 1 to 10000.
  int level0_slowdown_writes_trigger = 20;
  // The number of level-0 tables at which writes wait: more than
  // level0_file_num_compaction_trigger, and at most 10000. If compactions then
  // fail or have no disk space, puts return kResourceExhausted with the cause;
  // deletes are accepted.
  int level0_stop_writes_trigger = 36;

  // Writes are slowed down when compactions have so many bytes left to rewrite.
  uint64_t soft_pending_compaction_bytes_limit = uint64_t{64} << 30;
  // Writes wait at this number of such bytes. It is at least the soft limit.
  uint64_t hard_pending_compaction_bytes_limit = uint64_t{256} << 30;
  // Entries that are older than this are compacted into the last level. So
  // deleted and overwritten data leaves the disk even if nothing is written any
  // more. (If the executor has no timers, this happens after the next flush.)
  // With a compaction filter, tables of the last level are also rewritten each
  // time they reach this age. No key expires by this option; for that, see
  // expire_after. Zero: off.
  absl::Duration ttl = absl::ZeroDuration();

  // Computes values from the operands of DB::Merge (lissom/merge_operator.h).
  // Its name is stored at the first merge. From then on DB::Open needs an
  // operator with this name, or one whose CompatibleNames contain it. Null:
  // nothing can be merged.
  std::shared_ptr<const MergeOperator> merge_operator;

  // How memtables find keys. This changes only the speed. The skip list can be
  // a tenth faster if one thread writes the same keys again and again, or with
  // a comparator of your own. Otherwise take the tree.
  MemtableRep memtable_rep = MemtableRep::kTree;

  // Every Put expires this long after it was written (DB::PutWithExpiry). Zero:
  // never. Earlier puts keep their time if you change this. A family with a
  // merge_operator cannot have it.
  absl::Duration expire_after = absl::ZeroDuration();

  // Lets compactions remove or change values (lissom/compaction_filter.h).
  // Null: they keep all.
  std::shared_ptr<CompactionFilterFactory> compaction_filter_factory;

  // Adds prefixes of the keys to the filters of new tables, so that iterators
  // with ReadOptions::prefix can skip tables. It changes no result. It needs
  // one of the two stock comparators.
  PrefixExtractor prefix_extractor = PrefixExtractor::None();

  // Compactions do not begin by themselves; CompactRange still works. Set it
  // with DB::SetOptions to pause them.
  bool disable_auto_compactions = false;

  // Flushes and compactions store values of at least this size in blob files
  // instead of tables, so that later compactions need not rewrite them
  // (docs/large-values.md). 16 bytes to 1 GiB; 0: all values stay in tables.
  // Releases without this option cannot open a database that has used it.
  //
  // A scan reads each value separately. It asks the kernel to read ahead up to
  // 32 values or 1 MiB for each table, except with allow_unprepared_value.
  // readahead_size applies only to tables.
  size_t min_blob_size = 0;
};

struct LISSOM_EXPORT Options : DBOptions, ColumnFamilyOptions {
  // The options of single column families, by their names. All other families
  // have the options above, and so has the default one, which must not be named
  // here. Sizes that are unset are those above. Names of families that do not
  // exist are ignored; DB::CreateColumnFamily has options of its own.
  std::map<std::string, ColumnFamilyOptions> column_families;

  // Returns OK, or kInvalidArgument with every wrong or contradictory field.
  absl::Status Validate() const;

  // Returns a copy in which every size is set, as Open would set it.
  Options WithSizes() const;

  // Returns the options as lines of `name = value`, as in the file OPTIONS of a
  // database (docs/changing-options.md).
  //
  // ToText omits create_if_missing, error_if_exists, use_saved_options,
  // reset_expiry_time, lock_wait, flush_on_close, compact_when_idle,
  // strict_no_slowdown, begin_at_sequence_zero, random_seed, the level and
  // limits of LOG, file_mode, allow_fallocate, and objects such as the file
  // system.
  std::string ToText() const;
  // Returns a copy of `base` with the options that the text names. Objects of
  // your own, such as a comparator, come from `base`. kInvalidArgument names
  // the line.
  //
  // So that older releases can read OPTIONS, the file keeps their word. There
  // `auto` means `frames`, unless it follows the line
  // `; auto = with packed values`. FromText applies this rule to a text that
  // begins with the file's first comment.
  static absl::StatusOr<Options> FromText(std::string_view text,
                                          const Options& base);
  // Does the same with the default options as `base`.
  static absl::StatusOr<Options> FromText(std::string_view text);
};

// Where a read may look for the answer.
enum class ReadTier : uint8_t {
  kAll,  // In memory and in the files.
  // Only in memory: in memtables and in cached blocks of open tables. A read
  // that would need I/O returns kUnavailable.
  kCacheOnly,
};

// The options of a Get, a MultiGet or an iterator.
struct ReadOptions {
  // Read the state of this snapshot; null: the current state. The snapshot must
  // be of the same database and outlive the call. An iterator does not need it
  // after it was created.
  const Snapshot* snapshot = nullptr;

  // Verify the checksums of blocks that are read from files. If this is off,
  // damaged bytes are not noticed.
  bool verify_checksums = true;
  // Put blocks that this call reads into the cache. Turn it off for bulk scans.
  bool fill_cache = true;

  // An iterator shows no key before this one. It copies the bound.
  std::optional<std::string> iterate_lower_bound = std::nullopt;
  // An iterator shows only keys before this one. It copies the bound.
  std::optional<std::string> iterate_upper_bound = std::nullopt;

  // Where the read may look for the answer. With kCacheOnly, Get (and MultiGet
  // for each key) returns kUnavailable if the answer is not in memory. An
  // iterator that would need I/O is not Valid() and has that status; it may
  // seek again.
  ReadTier read_tier = ReadTier::kAll;

  // A time of Clock::Monotonic() after which the read stops with
  // kDeadlineExceeded. Get returns that status, MultiGet returns it for the
  // remaining keys, and an iterator has it in status(). The deadline is checked
  // before each I/O, and now and then while an iterator moves. So a Get that is
  // answered from memory may succeed after the deadline. The deadline is also
  // passed to the file system (IoContext::deadline).
  absl::Duration deadline = absl::InfiniteDuration();

  // How many hidden entries (deletions, versions that are too old or too new)
  // an iterator may skip in one move; 0: no limit. If it would have to skip
  // more, it is not Valid() and has the status kUnavailable; it may seek again.
  uint64_t max_skipped_entries = 0;

  // How many bytes an iterator reads ahead from a table's file at once, up to
  // 16 MiB. 0: automatic. The iterator then begins to read ahead when two
  // consecutive blocks had to be read from the file, with 16 KiB, and doubles
  // that up to 256 KiB. Cached blocks are not read ahead.
  size_t readahead_size = 0;

  // An iterator shows only the keys that begin with these bytes, within its
  // bounds. See also prefix_extractor. kInvalidArgument: the family has a
  // comparator of your own.
  std::optional<std::string> prefix = std::nullopt;

  // An iterator reads a value from a blob file (min_blob_size) only when
  // Iterator::PrepareValue asks for it, and not when it moves. So a walk over
  // keys reads no blob, except for values that have merge operands.
  bool allow_unprepared_value = false;

  // The read does not look at range deletes, which saves time if there are
  // many. It may then find keys that DeleteRange has removed, until a flush or
  // a compaction drops them.
  bool ignore_range_deletes = false;
};

// The keys k with begin <= k < end.
struct KeyRange {
  std::string_view begin;  // The first key of the range.
  std::string_view end;    // The first key after the range.
};

// The options of a write, or of the commit of a transaction.
struct WriteOptions {
  // Return only when the write survives a power cut. If this is off, a write
  // survives the death of the process, but a power cut may undo the last
  // writes.
  bool sync = false;

  // Do not write to the write-ahead log. This is faster, but the write may be
  // lost if the process ends before a Flush or Close. Other writes are not
  // affected. With `sync` the write returns kInvalidArgument.
  bool disable_wal = false;

  // Do not wait for flushes, compactions or the locks of transactions: return
  // kUnavailable with the cause instead. Nothing was written then.
  bool no_slowdown = false;

  // How long the write may wait until it begins: in the queue, for flushes and
  // compactions, and for disk space. After that it returns kDeadlineExceeded,
  // and nothing was written. A write also waits for keys that a transaction has
  // locked: for this time, or for 10 seconds if it is infinite. After a flush
  // of writes with `disable_wal` has begun, it may wait longer for a few syncs.
  absl::Duration timeout = absl::InfiniteDuration();

  // Accept the write like a delete when space is short, even if it has puts.
  // This is for small writes on which a cleanup depends, such as tombstones of
  // your own. Too many of them can use up the space that compactions need.
  // From the first one on, the reserve on disk also holds a step of compaction.
  bool frees_space = false;
};

// The options of DB::Flush.
struct FlushOptions {
  // Return when the tables are durable. False: return as soon as the flush is
  // scheduled.
  bool wait = true;
};

// The options of DB::CompactRange.
struct CompactRangeOptions {
  // When a stop is requested, running compactions of this call are cancelled,
  // no further one begins, and the call returns kCancelled.
  std::stop_token stop = {};
  // Also rewrite the tables of the deepest level that existed before the call.
  // This applies the current options to them, and removes versions and
  // tombstones that are no longer needed.
  bool rewrite_last_level = false;
};

// The options of DB::CreateCheckpoint.
struct CheckpointOptions {
  // The column families that the checkpoint has; empty: all. The default one is
  // there in any case, without keys if it is not named here.
  std::vector<ColumnFamily> families;
};

// The options of DB::BeginTransaction (docs/transactions.md).
struct TransactionOptions {
  // How a transaction keeps other writes from changing its keys unnoticed.
  enum class Concurrency : uint8_t {
    kLocks,  // A change or a GetForUpdate waits for the lock of its key.
    // Commit finds the conflicts. Only it waits for the locks of others.
    kOptimistic,
  };
  // Whether this transaction locks its keys or is optimistic.
  Concurrency concurrency = Concurrency::kLocks;
  // Commit also fails if a key or a range that was read has changed, so that
  // transactions are serialisable. Off: snapshot isolation.
  bool track_reads = false;
  // How long a call waits for a lock. Then it returns kDeadlineExceeded.
  absl::Duration lock_timeout = absl::Seconds(1);
  // With kLocks: while the transaction has read only with GetForUpdate, a
  // conflict moves its snapshot to the present instead of aborting it. So
  // transactions that wait for one key all succeed, one after the other.
  bool move_snapshot = false;
  // Each read sees the latest state, or ReadOptions::snapshot, as in RocksDB. A
  // key conflicts only from its first change or GetForUpdate on, and a deadlock
  // or a failed Commit does not end the transaction. With track_reads, its
  // calls return kInvalidArgument.
  bool read_latest = false;
  // With kLocks: this long after the transaction began, others may take its
  // locks, so that it cannot block them if it hangs. From then on its Commit
  // returns kDeadlineExceeded.
  absl::Duration expiration = absl::InfiniteDuration();
};

// The options of DB::IngestExternalFiles.
struct IngestOptions {
  // Take the files instead of copying them: after a success they are gone from
  // their old places.
  bool move_files = false;
  // These ranges are emptied in the same step, before the files are added.
  std::vector<std::pair<ColumnFamily, KeyRange>> replace = {};
  // In a family with expire_after, the values expire as if they were put now.
  // Its files are then rewritten. Off: they never expire, and LOG says so.
  bool apply_expire_after = false;
};

}  // namespace lissom

#endif  // LISSOM_OPTIONS_H_
