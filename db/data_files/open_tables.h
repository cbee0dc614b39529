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
// Do not open a table inside an EpochGuard: the guard would keep the tables
// open that are closed for it (ReadView::OutsideEpoch).
//
// Threads: thread-safe. mu_ is taken after TableFile::mu_, and no other lock is
// taken under it.
#ifndef LISSOM_DB_DATA_FILES_OPEN_TABLES_H_
#define LISSOM_DB_DATA_FILES_OPEN_TABLES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "table/table_reader.h"
#include "util/memory/block_cache.h"
#include "util/threads/epoch.h"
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
};

// Relaxed: a thread changes a figure before it checks the limits, so it sees at
// least its own change.
struct OpenTableFigures {
  std::atomic<uint64_t> opens{0};  // Tables opened so far.
  std::atomic<uint64_t> count{0};  // Tables that have or get a descriptor.
  std::atomic<uint64_t> bytes{0};  // The memory that they use.
  std::atomic<uint64_t> bytes_with_descriptor{0};
};

// Counts one table in the figures, as long as it exists. Move-only.
class TableSlot {
 public:
  TableSlot(std::shared_ptr<OpenTableFigures> figures, uint64_t bytes)
      : figures_(std::move(figures)) {
    figures_->count.fetch_add(1, std::memory_order_relaxed);
    SetBytes(bytes);
  }
  TableSlot(TableSlot&& other) noexcept = default;
  TableSlot& operator=(TableSlot&&) = delete;
  ~TableSlot() {
    if (figures_ == nullptr) return;
    ForgoDescriptor();
    figures_->bytes.fetch_sub(bytes_, std::memory_order_relaxed);
  }

  uint64_t bytes() const { return bytes_; }
  void SetBytes(uint64_t bytes) {
    figures_->bytes.fetch_add(bytes - bytes_, std::memory_order_relaxed);
    if (has_descriptor_) figures_->bytes_with_descriptor += bytes - bytes_;
    bytes_ = bytes;
  }
  bool has_descriptor() const { return has_descriptor_; }
  void ForgoDescriptor() {
    if (!std::exchange(has_descriptor_, false)) return;
    figures_->count.fetch_sub(1, std::memory_order_relaxed);
    figures_->bytes_with_descriptor -= bytes_;
  }

 private:
  std::shared_ptr<OpenTableFigures> figures_;
  uint64_t bytes_ = 0;
  bool has_descriptor_ = true;
};

// An open table with its file. It exists until no reader uses it any more. It
// owns everything that its destructor uses, as RetireList requires. Immutable.
class OpenTable final : public RefCounted {
 public:
  OpenTable(TableSlot slot, CacheReservation share,
            std::unique_ptr<const TableReader> reader)
      : OpenTable(std::make_shared<Parts>(Parts{
            std::move(slot), std::move(share), std::move(reader), nullptr})) {}
  // An open blob file counts as a table, and has no reader.
  OpenTable(TableSlot slot, std::unique_ptr<RandomAccessFile> blob_file)
      : OpenTable(std::make_shared<Parts>(
            Parts{std::move(slot), {}, nullptr, std::move(blob_file)})) {}

  const TableReader* reader() const { return reader_; }
  const RandomAccessFile* blob_file() const { return parts_->blob_file.get(); }
  uint64_t bytes() const { return parts_->slot.bytes(); }
  bool has_descriptor() const { return parts_->slot.has_descriptor(); }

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
    TableSlot slot;          // Destroyed last.
    CacheReservation share;  // Reserves its memory in the block cache.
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

class OpenTables {
 public:
  // `cache` says how many databases share the limits, and how much memory they
  // use for tables. Null: the limits are for this database alone.
  explicit OpenTables(const OpenTableLimits& limits = {},
                      std::shared_ptr<BlockCache> cache = nullptr)
      : limits_(limits), cache_(std::move(cache)) {
    if (cache_ != nullptr) cache_->AddSharer();
  }
  ~OpenTables() {
    if (cache_ != nullptr) cache_->RemoveSharer();
  }
  OpenTables(const OpenTables&) = delete;
  OpenTables& operator=(const OpenTables&) = delete;

  uint64_t opens() const { return Get(figures_->opens); }
  uint64_t count() const { return Get(figures_->count); }
  uint64_t bytes() const { return Get(figures_->bytes); }
  uint64_t bytes_with_descriptor() const {
    return Get(figures_->bytes_with_descriptor);
  }
  uint64_t metadata_bytes() const { return Get(metadata_bytes_); }
  const OpenTableLimits& limits() const { return limits_; }

  // Counts a table that is about to be opened and will use about `bytes` of
  // memory. If a limit is exceeded, closes other tables.
  TableSlot MakeRoom(uint64_t bytes);
  // Are more tables open than the limit allows, and than half of the files that
  // the process may open? Then a new one opens its file for each read.
  // `more` tables are about to be opened.
  bool LacksDescriptors(uint64_t more = 0) const;
  // Should a table that was open before keep no descriptor? Call it after
  // MakeRoom, which leaves one free for its reads.
  bool SparesDescriptors() const {
    return limits_.spares_descriptors && count() >= limits_.tables;
  }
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

  Mutex mu_;
  // The places form a ring. The hand is at the place that is checked next. A
  // new place is added before it, so it is checked last.
  TablePlace* hand_ ABSL_GUARDED_BY(mu_) = nullptr;
  size_t shown_ ABSL_GUARDED_BY(mu_) = 0;

  RetireList retired_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_OPEN_TABLES_H_
