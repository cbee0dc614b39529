// OpenTables limits how many tables of a database are open, and how much memory
// they use. When a limit is exceeded, it closes the least recently used ones.
//
//   TablePlace (in a TableFile) --> OpenTable --> TableReader --> file
//        \__ ring of all places with a table; the hand of the clock goes round
//
// The clock algorithm chooses the tables to close (Corbato, "A paging
// experiment with the Multics system", 1968). Each place has a bit. A reader
// that finds the table open sets the bit if it is not set, and writes nothing
// else. The hand clears the bits. It closes a table whose bit is still clear
// when the hand comes back.
//
// A TableReader may be used
// - inside the EpochGuard in which it was found at its place. A closed table
//   goes through a RetireList, which keeps it until such guards have ended;
// - as long as there is a TablePin for its table. A pinned table stays at its
//   place, because closing it would free nothing.
//
// All open tables count: those at a place, pinned ones, and closed ones that
// still wait for guards. Room is made before a file is opened. If that is not
// possible, because all tables are pinned or too many wait for guards, the new
// table is not put at its place. Then only the call that opened it can use it,
// and it is closed with the pin of that call. So only the tables that running
// calls use can exceed the limits. If they could use up the descriptors of the
// process, further ones keep none (LacksDescriptors).
//
// With more tables than descriptors, reads would close and open them all the
// time, even for cached blocks. So a table that comes back while there is no
// descriptor for it keeps none, and opens its file for each read. It counts
// only with its memory, and only that limit closes it.
//
// Descriptors also count in the allowance of the process, which closes tables
// for other databases. A table that has none because of the allowance takes one
// when its file has been read often.
//
// Do not open a table inside an EpochGuard: the guard would keep the tables
// open that are closed for it (ReadView::OutsideEpoch).
//
// Threads: thread-safe. mu_ is taken after TableFile::mu_ and the lock of the
// allowance, and no other lock is taken under it.
#ifndef LISSOM_DB_DATA_FILES_OPEN_TABLES_H_
#define LISSOM_DB_DATA_FILES_OPEN_TABLES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "table/packed/value_dictionary.h"
#include "table/table_reader.h"
#include "util/memory/block_cache.h"
#include "util/os/descriptor_allowance.h"
#include "util/threads/epoch.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"
#include "util/threads/per_thread.h"
#include "util/threads/ref_counted.h"

namespace lissom {

struct OpenTableLimits {
  uint64_t tables = std::numeric_limits<uint64_t>::max();
  // Memory for tables outside of the block cache: that of open tables, and the
  // metadata of all tables in versions. Metadata cannot be freed, so a quarter
  // of the limit is always left for open tables. Databases that share a cache
  // use together at most twice the limit.
  uint64_t bytes = std::numeric_limits<uint64_t>::max();
  // May tables stay open without descriptors?
  bool spares_descriptors = false;
  bool others_remove_files = false;  // Another process is the writer.
  // Instead of `bytes`, the present capacity of the cache gives the limit.
  bool follows_cache = false;
  // How the allowance of the process counts the descriptors of tables.
  DescriptorKind kind = DescriptorKind::kFixed;
  int other_files = 0;  // Descriptors that the database has besides.
};

// Returns the OpenTableLimits::bytes that suit a cache.
uint64_t TableBytesWithin(uint64_t cache_bytes);

// Relaxed: a thread changes a figure before it checks the limits, so it sees at
// least its own change.
struct OpenTableFigures {
  std::atomic<uint64_t> opens{0};  // Tables opened so far.
  std::atomic<uint64_t> count{0};  // Tables that have or get a descriptor.
  std::atomic<uint64_t> bytes{0};  // The memory that they use.
  std::atomic<uint64_t> bytes_with_descriptor{0};
  // The dictionaries of packed values, which tables, families and jobs share.
  std::atomic<uint64_t> dictionary_bytes{0};
};

// Counts one table in the figures and in the allowance, as long as it exists.
// One thread at a time may change it. Any may call has_descriptor.
class TableSlot {
 public:
  TableSlot(std::shared_ptr<OpenTableFigures> figures, DescriptorKind kind,
            uint64_t bytes)
      : figures_(std::move(figures)), kind_(kind) {
    SetBytes(bytes);
    SetHasDescriptor(true);
  }
  TableSlot(const TableSlot&) = delete;
  TableSlot& operator=(const TableSlot&) = delete;
  ~TableSlot() {
    SetHasDescriptor(false);
    SetBytes(0);
  }

  uint64_t bytes() const { return bytes_; }
  void SetBytes(uint64_t bytes) {
    figures_->bytes.fetch_add(bytes - bytes_, std::memory_order_relaxed);
    if (has_descriptor()) figures_->bytes_with_descriptor += bytes - bytes_;
    bytes_ = bytes;
  }
  bool has_descriptor() const {
    return has_descriptor_.load(std::memory_order_relaxed);
  }
  void SetHasDescriptor(bool has);

 private:
  const std::shared_ptr<OpenTableFigures> figures_;
  const DescriptorKind kind_;
  std::atomic<bool> has_descriptor_{false};  // Relaxed: it publishes nothing.
  uint64_t bytes_ = 0;
};

// An open table with its file. It exists until no reader uses it any more. It
// owns everything that its destructor uses, as RetireList requires. Immutable.
class OpenTable final : public RefCounted {
 public:
  OpenTable(std::unique_ptr<TableSlot> slot, CacheReservation share,
            std::unique_ptr<const TableReader> reader)
      : OpenTable(std::make_shared<Parts>(Parts{
            std::move(slot), std::move(share), std::move(reader), nullptr})) {}
  // An open blob file counts as a table, and has no reader.
  OpenTable(std::unique_ptr<TableSlot> slot,
            std::unique_ptr<RandomAccessFile> blob_file)
      : OpenTable(std::make_shared<Parts>(
            Parts{std::move(slot), {}, nullptr, std::move(blob_file)})) {}

  const TableReader* reader() const { return reader_; }
  const RandomAccessFile* blob_file() const { return parts_->blob_file.get(); }
  uint64_t bytes() const { return parts_->slot->bytes(); }
  bool has_descriptor() const { return parts_->slot->has_descriptor(); }

  // Returns this object or an equal one, whose count other threads seldom
  // change.
  Ref<const OpenTable> ForThread() const {
    return copies_.Choose(
        *this, [this] { return Ref<const OpenTable>(new OpenTable(parts_)); });
  }
  // A hint, for the owner at its place.
  bool IsPinned() const { return !HasOneOwner() || copies_.AreInUse(); }

 private:
  struct Parts {
    std::unique_ptr<TableSlot> slot;  // Destroyed last.
    CacheReservation share;           // Reserves its memory in the block cache.
    std::unique_ptr<const TableReader> reader;
    std::unique_ptr<RandomAccessFile> blob_file;
  };

  explicit OpenTable(std::shared_ptr<const Parts> parts)
      : parts_(std::move(parts)), reader_(parts_->reader.get()) {}

  const std::shared_ptr<const Parts> parts_;
  const TableReader* const reader_;
  mutable ThreadCopies<OpenTable> copies_;
};

// Keeps a table open. Thread-compatible.
class TablePin {
 public:
  TablePin() = default;
  explicit TablePin(Ref<const OpenTable> table) : table_(std::move(table)) {}

  const TableReader* get() const { return table_ ? table_->reader() : nullptr; }
  const RandomAccessFile* blob_file() const {
    return table_ ? table_->blob_file() : nullptr;
  }
  bool has_descriptor() const { return table_ && table_->has_descriptor(); }
  const TableReader* operator->() const { return get(); }

 private:
  Ref<const OpenTable> table_;
};

// Where readers find an open table. Only OpenTables writes to it, except for
// `used`.
struct TablePlace {
  // Both belong to the same table, or are null. They do not change together: a
  // reader may see only one of them set. Release in Show, acquire in readers.
  std::atomic<const TableReader*> reader{nullptr};
  std::atomic<const OpenTable*> table{nullptr};
  // Was the table used since the hand was here? Relaxed: a hint.
  std::atomic<bool> used{false};

  void Touch() {
    if (!used.load(std::memory_order_relaxed)) {
      used.store(true, std::memory_order_relaxed);
    }
  }

  // Protected by OpenTables::mu_.
  Ref<const OpenTable> owner = nullptr;
  TablePlace* next = nullptr;
  TablePlace* before = nullptr;
};

class OpenTables final : private DescriptorHolder {
 public:
  // `cache` says how many databases share the limits, and how much memory they
  // use for tables. Null: the limits are for this database alone.
  explicit OpenTables(const OpenTableLimits& limits = {},
                      std::shared_ptr<BlockCache> cache = nullptr);
  ~OpenTables();
  OpenTables(const OpenTables&) = delete;
  OpenTables& operator=(const OpenTables&) = delete;

  uint64_t opens() const { return Get(figures_->opens); }
  uint64_t count() const { return Get(figures_->count); }
  uint64_t bytes() const { return Get(figures_->bytes) + dictionary_bytes(); }
  uint64_t dictionary_bytes() const { return Get(figures_->dictionary_bytes); }
  DictionaryBytes dictionary_counter() const {
    return {figures_, &figures_->dictionary_bytes};
  }
  // May one more family keep its dictionaries between its jobs? Closing tables
  // does not free these, so they get only half of the database's equal share.
  bool HasRoomForDictionaries() const;
  uint64_t bytes_with_descriptor() const {
    return Get(figures_->bytes_with_descriptor);
  }
  uint64_t metadata_bytes() const { return Get(metadata_bytes_); }
  const OpenTableLimits& limits() const { return limits_; }
  // The limit on memory, for all databases that share the cache.
  uint64_t MaxBytes() const;
  // A family has this cache, so the limit is at least what that allows now.
  void NoteOtherCache(const BlockCache& cache);
  // The `other_files` count no longer. It may be called more than once.
  void NoteOtherFilesClosed();

  // Counts a table that is about to be opened and will use about `bytes` of
  // memory. If a limit is exceeded, closes other tables.
  std::unique_ptr<TableSlot> MakeRoom(uint64_t bytes);
  // Are more tables open than the limit allows, and than half of the files that
  // the process may open? Then a new one opens its file for each read.
  // `more` tables are about to be opened.
  bool LacksDescriptors(uint64_t more = 0) const;
  // Should a table keep no descriptor? Call it after MakeRoom, which leaves one
  // free for its reads.
  bool SparesDescriptors(bool was_open) const;
  // Counts a descriptor for a table that has none, if the allowance can make
  // room for it. Returns whether it did.
  bool GrantDescriptor(TableSlot& slot);
  // Puts `table` at `place`, where readers find it, if the limits allow that.
  // Requires: there is no table at `place`.
  void Show(TablePlace& place, const Ref<const OpenTable>& table);
  // Removes the table at `place`, which is about to be destroyed. Requires: no
  // reader can use `place` any more.
  void Forget(TablePlace& place);
  // Closes the table at `place` if it has no descriptor.
  void CloseIfWithoutDescriptor(TablePlace& place);

  // Closes a quarter of the tables. Called when there are not enough
  // descriptors or not enough memory. False: no table could be closed.
  bool CloseSome();
  // Removes the blocks of the open tables from the cache, except in a forked
  // child. Those of a closed table cannot be found any more.
  void EraseBlocks();

  void AddMetadata(uint64_t bytes) {
    metadata_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  }
  void SubtractMetadata(uint64_t bytes) {
    metadata_bytes_.fetch_sub(bytes, std::memory_order_relaxed);
  }

 private:
  // The maximum number of tables that are removed from their places at once.
  static constexpr size_t kBatch = 16;

  static uint64_t Get(const std::atomic<uint64_t>& figure) {
    return figure.load(std::memory_order_relaxed);
  }
  // The byte limits of this database: for open tables and metadata together,
  // and for open tables alone.
  uint64_t ByteShare() const;
  uint64_t ByteLimit() const;
  // Is a limit exceeded even without `tables` and their `bytes`?
  bool Over(uint64_t tables, uint64_t bytes) const;
  void CloseDownToLimits();
  Closed CloseIdleFile() override;
  // Moves a table with a descriptor to retired_. False: none can be closed.
  bool RetireVictim();
  // `any`: it need not have a descriptor.
  Ref<const OpenTable> TakeVictim(bool any) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Ref<const OpenTable> Unlink(TablePlace& place)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const OpenTableLimits limits_;
  const std::shared_ptr<BlockCache> cache_;
  // Shared with open tables, which may outlive this object.
  const std::shared_ptr<OpenTableFigures> figures_ =
      std::make_shared<OpenTableFigures>();
  std::atomic<uint64_t> metadata_bytes_{0};
  std::atomic<uint64_t> byte_floor_{0};  // MaxBytes follows down to this.
  const OpenMark mark_;
  std::atomic<int> other_files_{limits_.other_files};

  Mutex mu_;
  // The places form a ring. The hand is at the place that is checked next. A
  // new place is added before it, so it is checked last.
  TablePlace* hand_ ABSL_GUARDED_BY(mu_) = nullptr;
  size_t shown_ ABSL_GUARDED_BY(mu_) = 0;

  RetireList retired_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_OPEN_TABLES_H_
