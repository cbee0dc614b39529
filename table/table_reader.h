// TableReader reads one finished table file (table/FORMAT.md).
//
// Open reads the end of the file, with one read if it knows how long the tail
// is. Later reads take blocks from the cache, or read them from the file. All
// bytes are verified before they are used, except data blocks of a read with
// verify_checksums off, which do not enter the cache.
// Errors: if bytes are wrong or missing, a call returns kDataLoss with the file
// and the offset. It never returns a part of the answer.
// Epochs: no file is read inside an EpochGuard, because a slow disk would then
// keep the whole process from freeing memory. So a point read has two halves.
// GetFirst and MultiGetCached run inside a guard, and use only what is in
// memory. If that is not enough, the caller pins the table, leaves the epoch,
// and continues with Get, GetFromBlock or MultiGet.
// Threads: immutable after Open, thread-safe.
#ifndef LISSOM_TABLE_TABLE_READER_H_
#define LISSOM_TABLE_TABLE_READER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/clock.h"
#include "lissom/file_system.h"
#include "table/format/entry_counts.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"
#include "table/properties.h"
#include "table/range_delete/range_deletes.h"
#include "table/table_counters.h"
#include "table/table_range_deletes.h"
#include "util/file_id.h"
#include "util/memory/block_cache.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class DictionaryPool;

struct TableReaderOptions {
  KeyOrder order;
  std::shared_ptr<BlockCache> cache;  // Never null.
  // The key of this file in the cache, from BlockCache::NewFileKey. Use the
  // same key each time the file is opened, so that its cached blocks are found
  // again. 0: this reader gets a new key.
  uint64_t cache_key = 0;
  // What the manifest says about the file. If the id or the size is wrong, Open
  // returns kDataLoss. tail_size is only a hint; 0: unknown.
  FileId id;
  uint64_t file_size = 0;
  uint64_t tail_size = 0;
  IoContext io = {.kind = IoContext::Kind::kTable};  // For Open.
  // Not 0: the reader moves all sequences so that this is the largest one. It
  // does so when it loads a block, so `cache_key` must be for this sequence.
  SequenceNumber global_sequence = 0;
  // Not 0: the table was trimmed (table/FORMAT.md). So many bytes at the start
  // of the file are not read, and it has nothing before `first_key`.
  uint64_t trimmed_bytes = 0;
  // Not 0: about so many further bytes have entries before `first_key`.
  // Iterators and range deletes ignore these keys, and the caller must not look
  // one of them up.
  uint64_t compacted_bytes = 0;
  std::string_view first_key = {};  // Needed only during Open.
  // Counts the lookups in the cache. Null: the reader has its own.
  std::shared_ptr<TableCounters> counters = nullptr;
  // Shares the dictionaries of packed values with other tables. Needed only
  // during Open. May be null.
  DictionaryPool* dictionaries = nullptr;
};

// How one call reads.
struct TableReadOptions {
  bool verify_checksums = true;
  bool fill_cache = true;
  bool cache_only = false;  // Return kUnavailable instead of doing I/O.
  // How many bytes iterators read from the file at once. 0: they read single
  // blocks. With auto_readahead they then read more at once while consecutive
  // blocks come from the file (see ReadaheadBuffer).
  size_t readahead_bytes = 0;
  bool auto_readahead = false;
  // For merges, whose inputs would otherwise hold one large value each. When an
  // iterator comes to a large value, it verifies the value, releases its
  // memory, and shows an empty value. LoadValue reads the value again.
  bool large_values_later = false;
  // With large_values_later and readahead_bytes: the values of packed blocks
  // are left compressed (InternalIterator::compressed_value).
  bool keeps_compressed = false;
  // The clock of io.deadline. After the deadline a read returns
  // kDeadlineExceeded instead of doing I/O. Null: there is no deadline. The
  // clock must outlive the iterators.
  Clock* clock = nullptr;
  IoContext io = {.kind = IoContext::Kind::kTable};
  // The user keys from which and before which the caller of an iterator needs
  // entries. They only limit what is requested ahead. Null: there is no limit.
  // They must outlive the iterators.
  const std::string* lower_bound = nullptr;
  const std::string* upper_bound = nullptr;
};

// OK if a call may do I/O now, otherwise kUnavailable or kDeadlineExceeded.
absl::Status CheckMayRead(const TableReadOptions& options);
// Returns OK or kDeadlineExceeded. Reads the clock only if there is a deadline.
absl::Status CheckDeadline(const TableReadOptions& options);

// The result of a point read. `value` is valid as long as `owner` is.
struct PointResult {
  EntryKind kind = EntryKind::kDelete;
  SequenceNumber sequence = 0;
  std::string_view value;
  const RefCounted* owner = nullptr;
  // Keeps `owner` alive. It is null after GetFirst and MultiGetCached, whose
  // results are valid until the caller's EpochGuard ends.
  Ref<const RefCounted> pin = nullptr;
  // The key was not found, because the filter ruled it out.
  bool ruled_out = false;
  // The caller sets this if `pin` is null or has a block in which it has found
  // a newer version of the same key. That block is then not read again.
  bool holds_block = false;
};

// The result of GetFirst for its tables.
struct TablesAsked {
  // The index of the table that had an answer, failed, or must be read. The
  // number of tables: there was no answer.
  size_t answered = 0;
  // Tables before it that were searched in vain. The filters of the others have
  // ruled the key out.
  uint32_t in_vain = 0;
  // The table `answered` has no answer yet, because its file must be read.
  bool needs_read = false;
  // The data block to read. nullopt: its index partition is missing, too.
  std::optional<BlockHandle> block = std::nullopt;
};

class TableReader;
struct TableIndex;

// One of the point reads of a MultiGet.
struct PointRequest {
  const TableReader* table = nullptr;
  const LookupKey* key = nullptr;
  PointResult result = {};  // If found.
  bool found = false;
  absl::Status status = {};  // Of this read alone.
  // The data block that MultiGetCached did not find in the cache.
  std::optional<BlockHandle> block = std::nullopt;
};

class TableReader {
 public:
  // `path` is the name of the file in errors. kDataLoss: the file is damaged,
  // is not a table, or is another table. kUnimplemented: it has a newer format.
  // kInvalidArgument: it was written with another comparator.
  static absl::StatusOr<std::unique_ptr<TableReader>> Open(
      TableReaderOptions options, std::string path,
      std::unique_ptr<RandomAccessFile> file);
  virtual ~TableReader() = default;

  // Finds the newest entry of the key that is visible at its sequence. If there
  // is one, even a tombstone, it sets *result and returns true. Otherwise it
  // returns false. It allocates no memory if the blocks are cached, and reads
  // no data block if the filter rules the key out. Requires: the caller is in
  // no epoch.
  virtual absl::StatusOr<bool> Get(const LookupKey& key,
                                   const TableReadOptions& options,
                                   PointResult* result) const = 0;
  // Like Get, if GetFirst has already found that only `block` can have the key.
  virtual absl::StatusOr<bool> GetFromBlock(const BlockHandle& block,
                                            const LookupKey& key,
                                            const TableReadOptions& options,
                                            PointResult* result) const = 0;

  // Searches one table after the other, until one has an answer, fails, or
  // needs a block that is not in memory; *asked says which. It prefetches the
  // filters of the next tables before it uses the first one, so the waits for
  // memory overlap. Requires: the caller is inside an EpochGuard, and *asked is
  // new.
  static constexpr size_t kMaxTables = 8;  // Of one call.
  static absl::Status GetFirst(std::span<const TableReader* const> tables,
                               const LookupKey& key, PointResult* result,
                               TablesAsked* asked);

  static constexpr size_t kMaxRequests = 32;  // Of one call.
  using Requests = uint32_t;                  // Bit i stands for request i.

  // Answers the requests whose blocks are in memory, and returns the others.
  // The requests may be for different tables. Each step is done for all
  // requests before the next one begins, and prefetches what the next one will
  // read. So the waits for memory overlap. Requires: the caller is inside an
  // EpochGuard.
  static Requests MultiGetCached(std::span<PointRequest> requests);
  // Does a Get for each of the requests in `which`. Blocks that are not in the
  // cache are read together. Requires: the caller is in no epoch.
  static void MultiGet(std::span<PointRequest> requests,
                       const TableReadOptions& options,
                       Requests which = ~Requests{0});

  // The reader must outlive the iterator.
  virtual std::unique_ptr<InternalIterator> NewIterator(
      const TableReadOptions& options) const = 0;

  // Returns how many bytes of the file belong to entries before `target`,
  // accurate to about a block. The bytes of indexes and filters are divided
  // among the entries. Reads no data block.
  virtual absl::StatusOr<uint64_t> ApproximateOffset(
      const InternalKeyView& target, const TableReadOptions& options) const = 0;

  // Reads all blocks, and checks them and whether they agree with each other
  // (see table_verifier.h). Calls `may_go_on` before each data block, and stops
  // with its error if it returns one. kDataLoss: damage, with the file and the
  // offset. Cached blocks are not read again, so open the reader with a cache
  // of 0 bytes.
  virtual absl::StatusOr<EntryCounts> VerifyAndCount(
      const TableReadOptions& options,
      absl::FunctionRef<absl::Status()> may_go_on) const = 0;
  absl::Status Verify(const TableReadOptions& options,
                      absl::FunctionRef<absl::Status()> may_go_on) const {
    return VerifyAndCount(options, may_go_on).status();
  }

  // Removes the blocks of the table from the cache. Call this if the table will
  // not be read again. Data blocks stay if their partition is not in the cache;
  // they are evicted later.
  virtual void EraseBlocks() const = 0;

  // Is the data block in the cache that is about at `offset` of the file? This
  // does not count as a use of it. Requires: `offset` is in the file, and the
  // caller is inside an EpochGuard.
  virtual bool IsCachedAt(uint64_t offset) const = 0;

  // For functions that work on blocks, not on entries (table_iterator.h).
  virtual const TableIndex& index() const = 0;
  // The range deletes of the table. Get and the iterators ignore them: the
  // caller knows which other tables they concern.
  virtual const TableRangeDeletes& range_deletes() const = 0;
  virtual const TableProperties& properties() const = 0;
  // The memory that the open table needs, without its blocks in the cache.
  virtual size_t memory_bytes() const = 0;
  uint64_t entries() const { return properties().entries; }
};

// Calls visit(i) for each request of the set.
template <typename Visit>
void ForEachRequest(TableReader::Requests set, Visit visit) {
  for (; set != 0; set &= set - 1) {
    visit(static_cast<size_t>(__builtin_ctz(set)));
  }
}

}  // namespace lissom

#endif  // LISSOM_TABLE_TABLE_READER_H_
