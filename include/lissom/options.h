// The options for a database, for reads and for writes. They are plain structs
// whose defaults suit a server. Sizes are in bytes. Most programs need only
// these options:
//
// - DBOptions::create_if_missing creates the database on first use.
// - DBOptions::memory_budget limits memory use. The sizes of the memtables and
//   the block cache are derived from it.
// - DBOptions::max_space_bytes limits disk use.
// - DBOptions::max_background_jobs sets how many flushes and compactions may
//   run at once.
// - ColumnFamilyOptions::compression sets how SSTables are compressed.
// - WriteOptions::sync makes a write survive power loss.
//
// docs/options.md lists all options. DB::Open calls Options::Validate, which
// reports all invalid fields in one error.
//
// Options inherits its fields from two structs, so assign them one by one:
//
//   lissom::Options options;
//   options.create_if_missing = true;
#ifndef LISSOM_OPTIONS_H_
#define LISSOM_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <limits>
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
#include "lissom/optional_key.h"
#include "lissom/prefix_extractor.h"
#include "lissom/rate_limiter.h"
#include "lissom/resource_manager.h"
#include "lissom/snapshot.h"

namespace lissom {

// What DB::Open does with the incomplete end that a crash can leave in the
// write-ahead log (WAL). Corruption returns kDataLoss in every mode: that is an
// invalid record that was synced, or one that no crash can explain.
enum class WalRecoveryMode : uint8_t {
  // Recover up to the first incomplete record. The resulting state is a prefix
  // of the history of writes.
  kPointInTime,
  // Accept only an incomplete last record; anything else returns kDataLoss.
  kTornTailOnly,
  // Accept no bad record at all. Only zeros may follow the last record; they
  // are allowed because WAL files preallocate disk space.
  kAbsolute,
};

// Selects the calls whose latency is measured (lissom/metrics.h). Counters and
// write stalls are always recorded.
enum class StatisticsLevel : uint8_t {
  kOff,      // None.
  kSampled,  // A random 1 in 64 calls, plus every flush, compaction and sync.
  kAll,      // All calls. This costs about 50 ns per call.
};

// The data structure that a memtable uses to index its keys.
enum class MemtableRep : uint8_t {
  kTree,      // A B+-tree.
  kSkipList,  // A skip list.
};

class CompactionFilterFactory;  // lissom/compaction_filter.h
class EventListener;            // lissom/event_listener.h

// Returns 25% of the CPUs that the process may run on, but at least 2 and at
// most 16. A container's CPU quota is taken into account. Open lowers this
// number if the memory budget is small, even if you set max_background_jobs to
// the same number explicitly.
LISSOM_EXPORT int DefaultBackgroundJobs();

// The database-wide options, which all column families share.
struct DBOptions {
  // --- Opening and closing.

  // Create the database if it does not exist. Its parent directory must exist.
  bool create_if_missing = false;
  // Return kAlreadyExists if the database exists.
  bool error_if_exists = false;

  // How long DB::Open waits while the database is open elsewhere, for example
  // in a process that is about to exit. After that, it returns
  // kFailedPrecondition (ErrorKind::kLocked). The duration must not be
  // negative, and may be infinite.
  absl::Duration lock_wait = absl::ZeroDuration();

  // Restore the options with which the database was last used, so that settings
  // such as expire_after are not lost. Each option that you leave at its
  // default gets its saved value; an option that you set to any other value
  // keeps your value.
  //
  // This applies to keep_wal_bytes, max_space_bytes, max_total_wal_size, and
  // all ColumnFamilyOptions except the memtable and cache sizes and
  // disable_auto_compactions. You must still pass your own objects, such as a
  // compaction filter (docs/changing-options.md).
  bool use_saved_options = false;

  // Set this for one Open after the clock has been ahead. The database
  // remembers the time up to which values have expired, and this option resets
  // that time to the clock's current time. Values that expired too early come
  // back, unless a compaction has removed them (docs/expiry.md).
  bool reset_expiry_time = false;

  // Let Close flush the memtables if the WAL files total at least 4 MiB and the
  // disk has enough space. The closed database is then smaller, and opens
  // faster. If this is false, or if the disk's free space is less than 1.5
  // times the size of the WAL files, Close returns sooner and the next Open
  // does that work. If the flush fails, the error is written to the LOG file
  // and Close still succeeds, because the WAL contains all changes.
  bool flush_on_close = true;

  // Give the first write the sequence number 1, as in RocksDB. Creating a
  // column family normally consumes a sequence number. With this option, it
  // does not, as long as the database's latest sequence number is still 0.
  bool begin_at_sequence_zero = false;

  // --- Memory.

  // The total memory for memtables, the block cache, indexes and filters, open
  // SSTables and compaction buffers. The range is 4 MiB to 64 TiB. Sizes such
  // as write_buffer_size are parts of this budget, and are derived from it if
  // you do not set them.
  //
  // With a budget of at least 16 MiB, the process's memory use grows by at most
  // 1.5 times the budget plus twice the size of the largest entry. Each further
  // thread that reads or writes adds at most 256 KiB plus three such entries.
  // A smaller budget saves little, because code and buffers need about 15 MiB.
  // The bound also holds for large values, and it holds for long keys if the
  // budget is at least 64 times the longest key. It does not include memory
  // that your own calls hold: batches (and the copy of a very large one in the
  // memtable, until its write returns), the values that reads return, and, for
  // each iterator, one entry from each level-0 table. With a custom comparator,
  // long keys need more memory, because the first and last key of each table
  // stay in memory. Range deletes are another exception: each takes up to 1 KB
  // of the memtable, so one batch with a million of them needs about 1.2 GB
  // until it is flushed, whatever the budget.
  //
  // If unset, the budget is 25% of the memory available to the process, between
  // 16 MiB and 8 GiB, or more if the sizes that you set need more. The
  // available memory is the minimum of the machine's memory, the process's
  // cgroup limits, and half of its limits on address space and on data
  // (RLIMIT_AS and RLIMIT_DATA). All databases in a process that leave this
  // option unset share one budget, except read-only databases, which share a
  // second one (lissom/resource_manager.h). A database that sets
  // block_cache_size has its own cache in addition.
  std::optional<size_t> memory_budget;

  // A memory budget and a block cache that this database shares with others
  // (lissom/resource_manager.h). If you set this, leave memory_budget and
  // block_cache_size unset. If null, memory_budget applies.
  std::shared_ptr<ResourceManager> resources;

  // --- Disk space and files.

  // The limit on the disk space for SSTables and WAL files. It must be at least
  // 1 MiB, or 0 for no limit. Near the limit, writes are slowed down. At the
  // limit, a write that contains a put waits for as long as flushes and
  // compactions may still free space (no_slowdown and timeout end the wait). If
  // they cannot free any, the write returns kResourceExhausted. The limit never
  // blocks deletes. The smallest compaction that frees space may exceed the
  // limit by the bytes that it writes. docs/disk-space.md explains how much
  // space a database needs.
  //
  // To keep each compaction step small, compactions limit their output tables
  // to 1/64 of the available space. This never reduces the table size below
  // 1/16 of target_file_size_base, or below 1 MiB.
  uint64_t max_space_bytes = 0;

  // Preallocate disk space for WAL files, and keep a reserve of space for the
  // case that the disk fills up. If this is false and the disk is full, even
  // deletes and Open may fail (docs/disk-space.md). Setting it to false also
  // keeps WAL files from being mapped, even with map_wal. This option is not
  // saved with the database.
  //
  // While another program is filling the disk, writes take space from the
  // reserve. No file system can move space from one file to another atomically,
  // so the other program can grab the space for a write just after the reserve
  // has released it. The reserve includes a margin for this, but a program that
  // wins most of these races can use it up.
  bool allow_fallocate = true;

  // After a minute without writes, run flushes and compactions to reclaim the
  // space of overwritten values. If you upload every new SSTable, as with
  // incremental checkpoints, set this and adaptive_compaction to false. This
  // option is not saved with the database.
  bool compact_when_idle = true;

  // The number of files that the database may keep open, 64 to 2^30. Of these,
  // 16 are reserved for WAL files and for SSTables that are being written, and
  // the rest are for reading tables. If there are more tables than that, or if
  // the open tables would take more than half of the block cache, the least
  // recently used ones are closed, and are reopened when needed. Tables that
  // iterators, reads or compactions are using stay open, even beyond the limit.
  //
  // If unset, the limit is half of the process's soft limit (RLIMIT_NOFILE) at
  // the time of Open, between 64 and 2^20. Writable databases then share that
  // half, and a busy database takes file descriptors from idle ones.
  //
  // Each writable database keeps up to 7 file descriptors open permanently.
  // These count towards the shared half. However, the share for tables is at
  // least 25% of what is left of the process's limit after the permanent
  // descriptors have been subtracted. If lissom cannot open one of its files
  // because no descriptor is free, it closes idle tables of any writable
  // database and tries again, for about a second at most. While the process has
  // fewer than 64 free descriptors (or 25% of a limit below 256), writable
  // databases open their tables for each read instead of keeping them open.
  std::optional<int> max_open_files;

  // The permissions of new files, regardless of the umask. It must be 0600 plus
  // any of the bits in 0066. New directories get search (execute) permission
  // for the users who may read the files. A custom file_system chooses its own
  // permissions. This option is not saved with the database.
  int file_mode = 0600;

  // Serve reads that miss the block cache from a memory mapping of the SSTable,
  // without a system call. Checksums are still verified. However, a disk I/O
  // error, or another program that truncates a table, can then kill the process
  // with SIGBUS instead of failing a read. Mapped pages belong to the kernel's
  // page cache, and do not count towards memory_budget.
  bool map_tables = false;

  // Let flushes and compactions write SSTables and blob files with direct I/O
  // (O_DIRECT), bypassing the kernel's page cache. That takes less CPU time,
  // and does not evict the pages that reads need. However, the first read of
  // each new block then goes to the disk, so this suits only databases that are
  // larger than memory. Reads and the WAL still use the page cache. It works on
  // ext4 and XFS; elsewhere this option has no effect. This option is not saved
  // with the database.
  bool use_direct_io_for_flush_and_compaction = false;

  // --- The write-ahead log.

  // What DB::Open does if a crash has left the end of the WAL incomplete.
  WalRecoveryMode wal_recovery_mode = WalRecoveryMode::kPointInTime;

  // The total WAL size above which the memtable that depends on the oldest WAL
  // file is flushed early, so that WAL files can be deleted. It must be at
  // least 64 KiB, or 0. With 0, only a memtable's size decides when it is
  // flushed, unless there are several column families. In that case the limit
  // is twice the size that all memtables together may reach (write_buffer_size
  // times max_write_buffer_number).
  //
  // Set this to a few times write_buffer_size if disk space is short, or if
  // frequent overwrites keep the memtables small while the WAL grows.
  // Regardless of this limit, a memtable is also flushed when it depends on 64
  // WAL files, or when it is tiny compared with the WAL files that it keeps
  // alive.
  uint64_t max_total_wal_size = 0;

  // How many bytes of WAL files to keep for DB::GetUpdatesSince after recovery
  // no longer needs them. The newest files are kept until they add up to this
  // size. They count towards max_space_bytes, and are removed when disk space
  // is short. With 0, none are kept.
  uint64_t keep_wal_bytes = 0;

  // Start writing the WAL to the device whenever it has grown by this many
  // bytes, without waiting for that. A synced write after many unsynced ones
  // then has little left to write. This makes no write durable. 0 turns it off.
  // This option is not saved with the database.
  uint64_t wal_bytes_per_sync = 0;

  // Store small writes directly into a memory mapping of the WAL, without a
  // system call. They still survive a crash of the process, and synced writes
  // are just as durable. However, a disk I/O error, or another program that
  // truncates the WAL, can then kill the process with SIGBUS instead of failing
  // a write. The WAL is mapped only on ext4, XFS and tmpfs; elsewhere this
  // option has no effect.
  //
  // Writes of up to 16 KiB use the mapping, except for the first 64 KiB after
  // each sync or larger write. A full disk does not cause SIGBUS, because only
  // preallocated space is mapped. On XFS, however, a reflink copy of an open
  // WAL file, which a plain `cp` makes, undoes that preallocation. With this
  // option, kill -9 is more likely to leave a partial record, which
  // WalRecoveryMode::kAbsolute rejects. Mapped writes do not change the file's
  // modification time, so rsync needs --checksum to notice them.
  bool map_wal = false;

  // Keep writes with WriteOptions::no_slowdown from waiting for occasional
  // syncs. This is for threads that must not block, such as an event loop.
  //
  // A write that fills a memtable needs a new WAL file. If no background task
  // has prepared one, the write normally creates it, which takes three syncs.
  // With this option, a write with no_slowdown starts that task instead, and
  // returns kUnavailable. A write that would have to sync the manifest, such as
  // the first merge or range delete, also returns kUnavailable; repeat it
  // without no_slowdown.
  bool strict_no_slowdown = false;

  // --- Background jobs.

  // How many flushes and compactions may run at once, 1 to 256. One job is
  // reserved for flushes and the others are for compactions, so 1 has the same
  // effect as 2. The number of column families that are flushed in parallel is
  // at most half of this value. The default thread pool grows to the largest
  // value among its databases. If you set an executor, the executor decides how
  // many threads there are.
  int max_background_jobs = DefaultBackgroundJobs();
  // The number of parts into which a large compaction is split, 1 to 64. The
  // parts run in parallel if the executor has free threads. With more parts,
  // level 0 is compacted sooner, but there are a few more small SSTables.
  //
  // With kAutoSubcompactions, only compactions of level 0 are split, and only
  // with 12 or more CPUs: into at most half as many parts as there are
  // background jobs, if there is enough memory and disk space (docs/tuning.md).
  int max_subcompactions = kAutoSubcompactions;
  // The default of max_subcompactions, whose text is "auto".
  static constexpr int kAutoSubcompactions = std::numeric_limits<int>::max();

  // Limits how fast flushes and compactions write SSTables
  // (lissom/rate_limiter.h). If null, there is no limit.
  std::shared_ptr<RateLimiter> rate_limiter;

  // --- Logging and statistics.

  // Receives the log messages. If null, they go to the file LOG in the database
  // directory.
  std::shared_ptr<Logger> info_log;
  // The minimum severity of the messages that are written to the LOG file. The
  // startup lines at the top of the file are always written. A custom info_log
  // receives all messages.
  LogLevel info_log_level = LogLevel::kInfo;
  // When the LOG file reaches this size, it is renamed and a new one is
  // started. With 0, there is no limit.
  uint64_t max_log_file_size = uint64_t{8} << 20;
  // How many LOG files are kept, including the current one. At least 1.
  int keep_log_file_num = 2;

  // Listeners that a background task notifies, in order, of flushes,
  // compactions, write stalls and errors (lissom/event_listener.h). None may be
  // null.
  std::vector<std::shared_ptr<EventListener>> listeners;
  // Selects the calls whose latency is measured.
  StatisticsLevel statistics_level = StatisticsLevel::kSampled;

  // --- Environment and testing.

  // The file system that stores the database. If null, FileSystem::Posix() is
  // used.
  std::shared_ptr<FileSystem> file_system;
  // The source of time. If null, Clock::System() is used.
  std::shared_ptr<Clock> clock;
  // Runs the background work. If null, the database uses the thread pool that
  // all databases in the process share (lissom/default_pool.h).
  std::shared_ptr<Executor> executor;

  // The seed for random numbers, which are used for file ids. With 0, the
  // system provides the seed. Set it only to replay a test, because the files
  // of two databases with the same seed can be mistaken for each other.
  uint64_t random_seed = 0;
};

// The options of one column family.
struct ColumnFamilyOptions {
  // --- Keys and values.

  // The order of keys. It is fixed when the database or the column family is
  // created.
  std::shared_ptr<const Comparator> comparator = BytewiseComparator();

  // Computes values from the operands of DB::Merge (lissom/merge_operator.h).
  // Its name is stored at the first merge. From then on, DB::Open requires an
  // operator with this name, or one whose CompatibleNames include it. If null,
  // merges are not possible.
  std::shared_ptr<const MergeOperator> merge_operator;

  // Every Put expires this long after it was written (see DB::PutWithExpiry),
  // and so does every ingested value. If you change this option, earlier puts
  // keep their expiry time. It cannot be combined with a merge_operator in the
  // same column family.
  //
  // Zero means that the option is not set, so values do not expire. If the
  // family was last used with an expiry, a writable Open then fails, unless
  // use_saved_options restores the expiry. To turn it off, open the database
  // once with absl::InfiniteDuration(), which is saved as zero.
  absl::Duration expire_after = absl::ZeroDuration();

  // Lets compactions remove or change values (lissom/compaction_filter.h). If
  // null, compactions keep all values.
  std::shared_ptr<CompactionFilterFactory> compaction_filter_factory;

  // --- Memory.

  // The size at which a memtable is flushed, 64 KiB to 4 GiB. Larger memtables
  // produce fewer and larger level-0 SSTables, but need more memory and make
  // recovery take longer. If unset, it is 1/16 of memory_budget, and at most 64
  // MiB.
  std::optional<size_t> write_buffer_size;
  // How many memtables may exist, including the active one, before writes wait
  // for a flush. The range is 2 to 64; if unset, it is 2.
  //
  // The memtables of all column families together are limited to the size that
  // is allowed for the default family's memtables. With many families,
  // memtables are therefore flushed at a smaller size. Thousands of families
  // may exceed a small limit, because each memtable takes at least a few KiB.
  std::optional<int> max_write_buffer_number;

  // The data structure that memtables use. It affects only speed. The skip list
  // can be 10% faster if a single thread writes the same keys repeatedly, or
  // with a custom comparator. Otherwise, use the tree.
  MemtableRep memtable_rep = MemtableRep::kTree;

  // The size of the cache for uncompressed blocks, indexes and filters, at most
  // 64 TiB. All column families share the cache, so set this only in the
  // Options for DB::Open. The memory for open SSTables and running compactions
  // is charged to the cache. If unset, the size is memory_budget minus the
  // memory for memtables, minus 3/16 of the budget for memory that is not
  // tracked.
  std::optional<size_t> block_cache_size;

  // --- SSTable format.

  // The size of an SSTable's data blocks before compression, 512 bytes to 1
  // MiB. Larger blocks compress better and need a smaller index, but a Get
  // reads more bytes.
  size_t block_size = 4096;

  // The compression for each level: element n applies to the SSTables of level
  // n. The last element also applies to all deeper levels. There must be at
  // least one element.
  std::vector<Compression> compression = {
      Compression::Auto(), Compression::Auto(), Compression::Auto()};

  // The Bloom filter of each SSTable. With a custom comparator, it applies only
  // if Comparator::EqualKeysHaveEqualBytes returns true.
  FilterPolicy filter_policy = FilterPolicy::Bloom(10);

  // Adds key prefixes to the Bloom filters of new SSTables, so that iterators
  // with ReadOptions::prefix can skip tables. It never changes a result. It
  // requires one of the two built-in comparators.
  PrefixExtractor prefix_extractor = PrefixExtractor::None();

  // Flushes and compactions store values of at least this size in blob files
  // instead of SSTables, so that later compactions need not rewrite them
  // (docs/large-values.md). The range is 16 bytes to 1 GiB; with 0, all values
  // stay in tables. With kAutoBlobSize, flushes choose blob files for values of
  // 1,000 bytes or more that do not compress.
  //
  // Unless allow_unprepared_value is set, a scan asks the kernel for the next
  // 32 values or 1 MiB of each table. After 128 values it also reads ahead by
  // up to 512 KiB in each blob file whose values are sorted, even beyond its
  // bounds. readahead_size applies only to tables, not to blob files.
  size_t min_blob_size = kAutoBlobSize;
  // The default of min_blob_size, whose text is "auto".
  static constexpr size_t kAutoBlobSize = SIZE_MAX;

  // --- Compactions.

  // The size at which a compaction starts a new output SSTable. The range is 16
  // KiB to 64 GiB.
  size_t target_file_size_base = size_t{64} << 20;
  // The largest target size of the level that level 0 is compacted into, 16 KiB
  // to 1 PiB. The actual targets are derived from the size of the last level.
  uint64_t max_bytes_for_level_base = uint64_t{256} << 20;
  // The ratio between the target sizes of consecutive levels, 2 to 100.
  // With adaptive_compaction, the ratio may be smaller.
  double max_bytes_for_level_multiplier = 10;

  // The number of level-0 tables at which a compaction starts, 1 to 1000.
  // With adaptive_compaction, it may wait for up to 12 more tables.
  int level0_file_num_compaction_trigger = 4;

  // Let compactions adapt to the workload (docs/compaction.md). They are
  // postponed while nothing reads, which saves writes and takes additional disk
  // space of up to 25% of the live data. They run early when reads lose time.
  // If this is false, compactions follow the fixed targets that the level-0
  // trigger and the level sizes set.
  bool adaptive_compaction = true;

  // Entries older than this are compacted into the last level. As a result,
  // deleted and overwritten data is removed from the disk even if nothing more
  // is written. (If the executor has no timers, this happens after the next
  // flush.) With a compaction filter, SSTables in the last level are also
  // rewritten each time they reach this age. This option does not make keys
  // expire; see expire_after for that. Zero disables it.
  absl::Duration ttl = absl::ZeroDuration();

  // A delete or range delete that was flushed this long ago is compacted, which
  // removes the deleted values from SSTables and blob files. Zero disables it.
  absl::Duration max_tombstone_age = absl::Hours(30 * 24);

  // Do not start compactions automatically; CompactRange still works. Set this
  // with DB::SetOptions to pause compactions.
  bool disable_auto_compactions = false;

  // --- Limits that stall writes.

  // The number of level-0 tables at which writes are slowed down, 1 to 10000.
  int level0_slowdown_writes_trigger = 20;
  // The number of level-0 tables at which writes stall. It must be greater than
  // level0_file_num_compaction_trigger, and at most 10000. If compactions fail
  // or run out of disk space at that point, puts return kResourceExhausted with
  // the cause, while deletes are still accepted.
  int level0_stop_writes_trigger = 36;

  // Writes are slowed down when compactions have this many bytes left to
  // rewrite.
  uint64_t soft_pending_compaction_bytes_limit = uint64_t{64} << 30;
  // Writes stall when compactions have this many bytes left to rewrite. It must
  // be at least the soft limit.
  uint64_t hard_pending_compaction_bytes_limit = uint64_t{256} << 30;
};

struct LISSOM_EXPORT Options : DBOptions, ColumnFamilyOptions {
  // The options of individual column families, by name. The default family
  // uses the fields of Options itself, and must not be listed. Any other family
  // that is not listed keeps its saved settings, and gets the default family's
  // comparator, merge operator or compaction filter only if it had the same one
  // before (docs/changing-options.md). Sizes that are unset here are taken from
  // Options itself. Names of families that do not exist are ignored;
  // DB::CreateColumnFamily takes its own options.
  std::map<std::string, ColumnFamilyOptions> column_families;

  // Returns OK, or kInvalidArgument with a message that lists every invalid or
  // contradictory field.
  absl::Status Validate() const;

  // Returns a copy in which every size is set, as Open would set it.
  Options WithSizes() const;

  // Returns the options as lines of `name = value`, as in a database's OPTIONS
  // file (docs/changing-options.md).
  //
  // ToText omits create_if_missing, error_if_exists, use_saved_options,
  // reset_expiry_time, lock_wait, flush_on_close, compact_when_idle,
  // strict_no_slowdown, begin_at_sequence_zero, random_seed, the level and
  // limits of the LOG file, file_mode, allow_fallocate, wal_bytes_per_sync,
  // use_direct_io_for_flush_and_compaction, and objects such as the file
  // system.
  std::string ToText() const;
  // Returns a copy of `base` with the options in the text applied to it. Custom
  // objects, such as a comparator, come from `base`. If the text is invalid, it
  // returns kInvalidArgument with a message that names the line.
  //
  // It also reads the OPTIONS file of any release.
  static absl::StatusOr<Options> FromText(std::string_view text,
                                          const Options& base);
  // Parses the text with the default options as `base`.
  static absl::StatusOr<Options> FromText(std::string_view text);
};

// Where a read may look for data.
enum class ReadTier : uint8_t {
  kAll,  // In memory and in the files.
  // Only in memory: in memtables and in the cached blocks of open SSTables. A
  // read that would need I/O returns kUnavailable.
  kCacheOnly,
};

// The options of a Get, a MultiGet or an iterator.
struct ReadOptions {
  // The snapshot to read; if null, the current state is read. The snapshot must
  // belong to the same database and outlive the call. An iterator no longer
  // needs it once the iterator has been created.
  const Snapshot* snapshot = nullptr;

  // Verify the checksums of blocks that are read from files. If this is false,
  // corruption goes undetected.
  bool verify_checksums = true;
  // Add the blocks that this call reads to the block cache. Set this to false
  // for bulk scans.
  bool fill_cache = true;

  // The inclusive lower bound of an iterator, which makes its own copy of it.
  OptionalKey iterate_lower_bound = std::nullopt;
  // The exclusive upper bound of an iterator, which makes its own copy of it.
  OptionalKey iterate_upper_bound = std::nullopt;

  // Where the read may look for data. With kCacheOnly, Get (and MultiGet, for
  // each key) returns kUnavailable if the data is not in memory. An iterator
  // that would need I/O becomes invalid with that status, and may seek again.
  ReadTier read_tier = ReadTier::kAll;

  // The Clock::Monotonic() time after which the read stops with
  // kDeadlineExceeded. Get returns that status, MultiGet returns it for the
  // remaining keys, and an iterator reports it in status(). The deadline is
  // checked before each I/O, and periodically while an iterator moves. A Get
  // that is answered from memory may therefore succeed after the deadline. The
  // deadline is also passed to the file system (IoContext::deadline).
  absl::Duration deadline = absl::InfiniteDuration();

  // How many hidden entries (tombstones, and versions that are too old or too
  // new) an iterator may skip in one move. With 0, there is no limit. An
  // iterator that would have to skip more becomes invalid with the status
  // kUnavailable, and may seek again.
  uint64_t max_skipped_entries = 0;

  // How many bytes an iterator reads ahead from an SSTable at once, up to 16
  // MiB. With 0, readahead is automatic: it starts at 16 KiB once two
  // consecutive blocks had to be read from the file, and doubles up to 256 KiB.
  // Cached blocks are not read ahead.
  size_t readahead_size = 0;

  // Limits an iterator to the keys within its bounds that begin with these
  // bytes. See also prefix_extractor.
  // kInvalidArgument: the column family has a custom comparator.
  OptionalKey prefix = std::nullopt;

  // Make an iterator read a value from a blob file (min_blob_size) only when
  // Iterator::PrepareValue is called, not on every move. A scan of keys alone
  // then reads no blobs, except for values that have merge operands.
  bool allow_unprepared_value = false;

  // Ignore range deletes, which saves time if there are many. The read may then
  // find keys that DeleteRange has removed, until a flush or a compaction drops
  // them.
  bool ignore_range_deletes = false;
};

// The keys k with begin <= k < end.
struct KeyRange {
  std::string_view begin;  // The first key of the range.
  std::string_view end;    // The first key after the range.
};

// The options of a write or of a transaction's commit.
struct WriteOptions {
  // Return only when the write is durable, so that it survives power loss. If
  // this is false, the write survives a crash of the process, but power loss
  // may undo the most recent writes.
  bool sync = false;

  // Do not write to the WAL. This is faster, but the write may be lost if the
  // process exits or crashes before a Flush or Close. Other writes are not
  // affected. If `sync` is also set, the write returns kInvalidArgument.
  bool disable_wal = false;

  // Do not wait for flushes, compactions or transaction locks. Instead, the
  // write returns kUnavailable with the cause, and nothing is written.
  bool no_slowdown = false;

  // How long the write may wait before it starts: in the write queue, for
  // flushes and compactions, and for disk space. After that it returns
  // kDeadlineExceeded, and nothing is written. The timeout also limits the wait
  // for keys that a transaction has locked; if it is infinite, that wait is
  // limited to 10 seconds.
  absl::Duration timeout = absl::InfiniteDuration();

  // Accept this write, even if it contains puts, when disk space is so short
  // that otherwise only deletes are accepted. This is for small writes that a
  // cleanup depends on, such as your own tombstones. Too many of them can use
  // up the space that compactions need. After the first such write, the disk
  // reserve also includes the space for one compaction step.
  bool frees_space = false;

  // Slow this write down earlier and more than others when compactions fall
  // behind, so that they can catch up before other writes are delayed. Use it
  // for bulk loads in the background. It has no effect with `no_slowdown`.
  bool low_pri = false;
};

// The options of DB::Flush.
struct FlushOptions {
  // Return only when the new SSTables are durable. If false, return as soon as
  // the flush is scheduled.
  bool wait = true;
};

// The options of DB::CompactRange.
struct CompactRangeOptions {
  // Cancels the call. When a stop is requested, the call's running compactions
  // are cancelled, no new one starts, and the call returns kCancelled. The work
  // that is done stays, and a compaction that was stopped halfway is finished
  // in the background.
  std::stop_token stop = {};
  // Also rewrite the SSTables of the deepest level that existed before the
  // call, which applies the current options to them, and erase deleted data
  // from all other files too (see DB::CompactRange).
  bool rewrite_last_level = false;
};

// The options of DB::CreateCheckpoint.
struct CheckpointOptions {
  // The column families to include in the checkpoint; if empty, all are
  // included. The checkpoint always has a default family, which is empty if
  // this list leaves it out.
  std::vector<ColumnFamily> families;
};

// The options of DB::BeginTransaction (docs/transactions.md).
struct TransactionOptions {
  // How a transaction is protected from concurrent writes to its keys.
  enum class Concurrency : uint8_t {
    kLocks,  // A write or a GetForUpdate waits for the lock on its key.
    // Commit detects the conflicts. It is the only call that waits for the
    // locks of other transactions.
    kOptimistic,
  };
  // Whether this transaction locks its keys or is optimistic.
  Concurrency concurrency = Concurrency::kLocks;
  // Make Commit also fail if a key or a range that the transaction read has
  // changed, so that transactions are serialisable. If false, they have
  // snapshot isolation.
  bool track_reads = false;
  // How long a call waits for a lock before it returns kDeadlineExceeded.
  absl::Duration lock_timeout = absl::Seconds(1);
  // With kLocks, let a conflict move the transaction's snapshot to the current
  // state instead of aborting the transaction. This applies only while all its
  // reads have used GetForUpdate. As a result, transactions that wait for the
  // same key all succeed, one after the other.
  bool move_snapshot = false;
  // Let each read see the latest state, or ReadOptions::snapshot, as in
  // RocksDB. Another write to a key is a conflict only if it comes after the
  // transaction first changed the key or called GetForUpdate on it. A deadlock
  // or a failed Commit does not end the transaction. If track_reads is also
  // set, the transaction's calls return kInvalidArgument.
  bool read_latest = false;
  // With kLocks, the age of the transaction at which other writers may take
  // over its locks. This keeps a hung transaction from blocking them. From that
  // time on, its Commit returns kDeadlineExceeded.
  absl::Duration expiration = absl::InfiniteDuration();
};

// The options of DB::IngestExternalFiles.
struct IngestOptions {
  // Move the files into the database instead of copying them. After a
  // successful call, they no longer exist at their original paths.
  bool move_files = false;
  // Key ranges that are deleted in the same atomic step, before the files are
  // added.
  std::vector<std::pair<ColumnFamily, KeyRange>> replace = {};
  // In a column family with expire_after, let the ingested values expire as if
  // they had been put now. This requires rewriting the files for that family.
  // If false, the values never expire.
  bool apply_expire_after = true;
};

}  // namespace lissom

#endif  // LISSOM_OPTIONS_H_
