// TableMetadata is what the manifest says about a table. TableFile is a table
// in one or more Versions. It opens its reader when that is first needed.
#ifndef LISSOM_DB_DATA_FILES_TABLE_FILE_H_
#define LISSOM_DB_DATA_FILES_TABLE_FILE_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/data_files/family_dictionaries.h"
#include "db/data_files/merge_cost.h"
#include "db/data_files/open_tables.h"
#include "db/data_files/skip_samples.h"
#include "db/data_files/view_ages.h"
#include "lissom/file_system.h"
#include "table/format/blob_reference.h"
#include "table/format/internal_key.h"
#include "table/table_reader.h"
#include "util/file_id.h"
#include "util/memory/block_cache.h"
#include "util/threads/mutex.h"

namespace lissom {

class CacheFiller;
struct TableSummary;

// Keys under range deletes of a table that hide whole older tables. Such tables
// are removed without being read (db/compaction/dead_tables.h).
struct Cover {
  std::string begin;
  std::string end;  // Exclusive.
  // The newest range delete over each key is one of these or between them.
  SequenceNumber oldest = 0;
  SequenceNumber newest = 0;
  friend bool operator==(const Cover&, const Cover&) = default;
};

inline constexpr uint64_t kHiddenByRangeDelete = 1000;
inline constexpr uint64_t kNoDeletion = UINT64_MAX;

// The manifest has its times in seconds since 1970.
inline uint64_t SecondsOf(absl::Time time) {
  return static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixSeconds(time), 0));
}

// The blocks of a new table that were put into the cache while it was written.
// The TableFile takes them over. They are not in the manifest, so they do not
// count when tables are compared.
struct FilledBlocks {
  std::shared_ptr<const CacheFiller> filler = nullptr;  // Null: there are none.
  friend bool operator==(const FilledBlocks&, const FilledBlocks&) {
    return true;
  }
};

// What must be erased as soon as no snapshot keeps it. 0: nothing.
struct Erasure {
  SequenceNumber sequence = 0;  // What was deleted or overwritten up to it.
  uint64_t snapshots = 0;       // How many snapshots were older than that.
  ExpiryTime expiry = 0;        // The values that had expired by this time.
  friend bool operator==(const Erasure&, const Erasure&) = default;
};

struct TableMetadata {
  uint64_t number = 0;
  uint64_t size = 0;  // Without trimmed_bytes and compacted_bytes.
  uint64_t tail_size = 0;
  FileId id;
  InternalKey smallest;  // The ends: see table/format/table_ends.h.
  InternalKey largest;
  // The largest end is the end of a range delete. So the table has nothing for
  // this key.
  bool largest_exclusive = false;
  SequenceNumber smallest_sequence = 0;
  SequenceNumber largest_sequence = 0;
  // Not 0: the table was ingested, and this is its largest sequence. The file
  // has other sequences, which its reader moves (AssignSequence).
  SequenceNumber global_sequence = 0;
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  uint64_t merge_operands = 0;
  uint64_t range_deletes = 0;  // TableRangeDeletes::CountOf.
  // The size of their blocks. 0: they are in the tail, or there are none.
  uint64_t range_delete_bytes = 0;
  uint64_t raw_key_bytes = 0;
  uint64_t raw_value_bytes = 0;
  uint8_t codec = 0;
  uint8_t filter_id = 0;
  uint8_t temperature = 0;              // Reserved.
  bool has_value_dictionaries = false;  // As in its properties.
  // When the oldest entry was flushed, in seconds since 1970. 0: unknown. Only
  // used to choose compactions.
  uint64_t creation_time = 0;
  std::vector<BlobUse> blob_files;  // Those that its references name.
  uint32_t family = 0;              // The id of its column family.
  std::vector<Cover> covers;        // Only guides compactions.
  FilledBlocks filled = {};
  ExpiryTime first_expiry = 0;  // See EntryCounts.
  ExpiryTime last_expiry = 0;
  // When so much has expired that a compaction is due. 0: never.
  ExpiryTime expiry_due = 0;
  uint64_t blob_bytes = 0;  // Always BlobBytesOf(blob_files).
  // What snapshots have made the table keep: the raw bytes of replaced
  // versions, with their blobs, and the newest value that the compaction filter
  // did not get. 0: none.
  uint64_t old_version_bytes = 0;
  SequenceNumber unfiltered_sequence = 0;
  // With old versions or deletes: how many snapshots were before
  // largest_sequence when a compaction wrote the table. 0: none, or unknown.
  uint64_t older_snapshots = 0;
  Erasure erasure = {};
  uint64_t deletion_time = 0;  // Set by compactions. 0: creation_time.
  // The start of the file that is no longer a part of the table
  // (db/compaction/table_trim.h). With any, `entries` is still exact, but the
  // other counts are estimates.
  uint64_t trimmed_bytes = 0;
  // The table is *partial* if steps of compactions have ended inside it
  // (db/compaction/steps.h). Its file then has about `compacted_bytes` of
  // replaced entries before `smallest`. `entries` and `blob_files` are exact.
  uint64_t compacted_bytes = 0;
  uint64_t steps = 0;
  friend bool operator==(const TableMetadata&, const TableMetadata&) = default;

  bool is_partial() const { return compacted_bytes != 0; }
  uint64_t file_size() const { return size + trimmed_bytes + compacted_bytes; }

  // For choosing compactions: how many entries the table probably hides in
  // deeper levels. A tombstone hides one. How many a range delete hides is not
  // known, and kHiddenByRangeDelete stands for it.
  uint64_t Hides() const {
    return tombstones + kHiddenByRangeDelete * range_deletes;
  }

  // When its oldest tombstone or range delete was flushed, or kNoDeletion.
  uint64_t DeletionTime() const {
    const uint64_t time = deletion_time != 0 ? deletion_time : creation_time;
    return Hides() > 0 && time != 0 ? time : kNoDeletion;
  }

  // The size by which levels become due and tables end. Values in blob files
  // count in full, so upper levels hide no more garbage than without them.
  uint64_t weight() const { return size + blob_bytes; }

  // The blob file that was written or adopted together with the table, or null.
  // Only this one has a higher number than the table.
  const BlobFileInfo* own_blob_file() const {
    return !blob_files.empty() && blob_files.back().file.number > number
               ? &blob_files.back().file
               : nullptr;
  }
  // The bytes that were written for that file.
  uint64_t own_blob_bytes() const {
    const BlobFileInfo* const own = own_blob_file();
    return own == nullptr || own->is_adopted() ? 0 : own->size;
  }

  // Are all keys of the table before `user_key`?
  bool EndsBefore(const KeyOrder& order, std::string_view user_key) const {
    const int c = order.CompareUser(largest.user_key, user_key);
    return c < 0 || (c == 0 && largest_exclusive);
  }
};

// Returns the metadata of a finished table, without family, creation time,
// covers and expiry_due.
TableMetadata TableMetadataOf(uint64_t number, const FileId& id,
                              TableSummary summary);

// Says which column families have another cache than the default one.
// Thread-safe.
class FamilyCaches {
 public:
  virtual ~FamilyCaches() = default;
  // Null: that of the default family. It is asked once for each source.
  virtual std::shared_ptr<BlockCache> CacheOf(
      const std::string& name) const = 0;
  // Must the indexes and filters of the family be within its cache?
  virtual bool CountsIndexes(const std::string& name) const = 0;
};

// Everything that is needed to open a table. All TableFiles of a column family
// share it, because an iterator may open a table after the database was closed.
// The families of a database have the same cache and the same OpenTables.
struct TableSource {
  std::shared_ptr<FileSystem> file_system;
  std::string directory;
  KeyOrder order;
  std::shared_ptr<BlockCache> cache;
  std::shared_ptr<OpenTables> open_tables = std::make_shared<OpenTables>();
  // The column family whose tables these are. 0: the default one.
  uint32_t family = 0;
  std::string family_name = {};  // Empty: the default one.
  std::shared_ptr<const FamilyCaches> family_caches = nullptr;  // Or null.
  // Of the whole database.
  std::shared_ptr<TableCounters> counters = std::make_shared<TableCounters>();
  // Of this family.
  std::shared_ptr<LazyDictionaries> dictionaries =
      std::make_shared<LazyDictionaries>();
  std::shared_ptr<MergeSpeed> merge_speed = std::make_shared<MergeSpeed>();
  std::shared_ptr<ViewAges> view_ages = std::make_shared<ViewAges>();
  // How many flushes could not adopt their WAL. Relaxed: it only guides them.
  std::shared_ptr<std::atomic<int>> failed_adoptions =
      std::make_shared<std::atomic<int>>(0);
};

// No other family has this name.
inline constexpr std::string_view kDefaultFamilyName = "default";

// Returns the name of the column family whose tables these are.
inline std::string FamilyNameOf(const TableSource& source) {
  return source.family == 0 ? std::string(kDefaultFamilyName)
                            : source.family_name;
}

inline FamilyDictionaries& DictionariesOf(const TableSource& source) {
  return source.dictionaries->Get(source.open_tables->dictionary_counter());
}

// Returns the source for another column family of the same database.
std::shared_ptr<const TableSource> SourceForFamily(const TableSource& source,
                                                   uint32_t family,
                                                   std::string name,
                                                   KeyOrder order);

// Opens the table's file and reads its tail. Returns the errors of
// TableReader::Open, and kDataLoss (kMissingFile) if there is no such file.
// TableReaderOptions explains `cache_key`.
absl::StatusOr<std::unique_ptr<TableReader>> OpenTableReader(
    const TableSource& source, const TableMetadata& table,
    std::shared_ptr<BlockCache> cache, uint64_t cache_key, const IoContext& io);

// Did a call fail because descriptors or memory ran out? Closing tables frees
// both.
bool LacksResources(const absl::Status& status);

// Immutable, except for the reader and the figures that guide compactions. The
// reader is opened when it is needed, and may be closed to make room for other
// tables (open_tables.h). Thread-safe.
class TableFile {
 public:
  // `source` may be null if nothing reads the table, as in some tests.
  // `before` is the same file before a step made it shorter, or null.
  TableFile(std::shared_ptr<const TableSource> source, TableMetadata metadata,
            const std::shared_ptr<const TableFile>& before = nullptr);
  ~TableFile();
  TableFile(const TableFile&) = delete;
  TableFile& operator=(const TableFile&) = delete;

  const TableMetadata& meta() const { return metadata_; }
  // The first TableFile of the same file, which lives as long as any of the
  // later ones. Null: this is the first one.
  const std::shared_ptr<const TableFile>& origin() const { return origin_; }
  const CacheFiller* filler() const { return filler_.get(); }  // May be null.

  // Returns the reader if the table is open, else null; then Pin can open it.
  // Takes no lock. Requires: the caller is inside an EpochGuard, and uses the
  // reader only there.
  const TableReader* Borrow() const {
    const TableReader* reader = Peek();
    if (reader != nullptr) place_.Touch();
    return reader;
  }
  // Like Borrow, but this is no use that keeps the table open any longer.
  const TableReader* Peek() const {
    return place_.reader.load(std::memory_order_acquire);
  }

  // Opens the table if it is not open, and keeps it open as long as the pin
  // lives. After a failure the next call tries again. kUnavailable,
  // kDeadlineExceeded: the table would have to be opened, and `options` do not
  // allow that. Call this outside of any EpochGuard: the guard would keep the
  // tables open that are closed to make room.
  absl::StatusOr<TablePin> Pin(const TableReadOptions& options = {}) const;
  // The same, but the table stays readable if another process removes it,
  // unless OpenTables::LacksDescriptors.
  absl::StatusOr<TablePin> PinWithDescriptor(
      const TableReadOptions& options = {}) const;
  // One of these two, so that no writer takes the table from an iterator.
  absl::StatusOr<TablePin> PinForIterator(
      const TableReadOptions& options) const;

  // The time that reads have lost on this table (db/read/lost_time.h), in units
  // of kTimeUnit. It is only in memory, and stays when the table moves.
  uint64_t lost_time() const {
    return lost_time_.load(std::memory_order_relaxed);
  }
  // The part of that time in which iterators have skipped long runs of its
  // tombstones, as in a queue.
  uint64_t skipped_tombstones() const {
    return skipped_tombstones_.load(std::memory_order_relaxed);
  }
  SkipSamples& skip_samples() const { return skip_samples_; }
  // Have its tombstones alone cost more time than merging its entries takes?
  bool has_slow_tombstones() const {
    return skipped_tombstones() >= TimeOfMerging(metadata_.entries, 0);
  }
  // Has the table cost reads more time than merging it takes at least?
  bool slows_reads() const {
    return has_slow_tombstones() ||
           lost_time() >= TimeOfMerging(metadata_.entries, metadata_.size);
  }
  // Both return true if the table slows reads, and either did not do so before
  // or its lost time has grown by about 10% since the last such result. Then a
  // compaction may be due.
  bool AddLostTime(uint64_t time) const {
    const bool was_slow = slows_reads();
    const uint64_t before =
        lost_time_.fetch_add(time, std::memory_order_relaxed);
    return was_slow ? (before ^ (before + time)) > before / 8 : slows_reads();
  }
  bool AddSkippedTombstones(uint64_t count) const {
    const bool was_slow = has_slow_tombstones();
    skipped_tombstones_.fetch_add(count, std::memory_order_relaxed);
    return AddLostTime(count) || was_slow != has_slow_tombstones();
  }
  // Those of its column family. Tables without a source share empty ones.
  const MergeSpeed& merge_speed() const;
  ViewAges& view_ages() const;

  // The bytes that the deletes of this table hide in older tables and in
  // itself (db/compaction/hidden_bytes.h). The estimate is only in memory.
  static constexpr uint64_t kNotMeasured = UINT64_MAX;
  bool is_measured() const {
    return hidden_bytes_.load(std::memory_order_relaxed) != kNotMeasured;
  }
  uint64_t hidden_bytes() const {  // 0 if it is not measured.
    const uint64_t bytes = hidden_bytes_.load(std::memory_order_relaxed);
    return bytes == kNotMeasured ? 0 : bytes;
  }
  void set_hidden_bytes(uint64_t bytes) const {
    hidden_bytes_.store(bytes, std::memory_order_relaxed);
  }

 private:
  absl::StatusOr<TablePin> Open(const TableReadOptions& options) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  TablePin PinOpen() const;

  const std::shared_ptr<const TableSource> source_;
  const std::shared_ptr<const CacheFiller> filler_;  // May be null.
  const std::shared_ptr<const TableFile> origin_;
  // The key stays the same when the table is closed and opened again, so its
  // blocks in the cache stay usable.
  const uint64_t cache_key_;
  const TableMetadata metadata_;
  // Reserves the memory for the metadata in the block cache.
  const CacheReservation share_;
  mutable Mutex mu_;  // Serialises opening. Taken before OpenTables::mu_.
  mutable TablePlace place_;
  mutable bool was_open_ ABSL_GUARDED_BY(mu_) = false;
  // Relaxed: they are only used to choose compactions.
  mutable std::atomic<uint64_t> skipped_tombstones_{0};
  mutable std::atomic<uint64_t> lost_time_{0};
  mutable std::atomic<uint64_t> hidden_bytes_{0};
  mutable SkipSamples skip_samples_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_TABLE_FILE_H_
