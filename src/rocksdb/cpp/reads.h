// Snapshots and iterators, and the handles for the options of reads and writes.
#pragma once

#include <rocksdb/lissom/options.h>

namespace ROCKSDB_NAMESPACE {
namespace lissom_c {

// Keeps one handle for each combination of a few flags, so that a Get or a Put
// need not create one. It is thread-safe, because the handles never change.
template <typename Handle, size_t kCount, void (*kDestroy)(Handle*)>
class HandleCache {
 public:
  HandleCache() = default;
  HandleCache(const HandleCache&) = delete;
  HandleCache& operator=(const HandleCache&) = delete;
  ~HandleCache() {
    for (const std::atomic<Handle*>& slot : slots_) kDestroy(slot.load());
  }

  template <typename Create>
  Handle* Get(size_t index, Create create) {
    Handle* const handle = slots_[index].load(std::memory_order_acquire);
    return handle != nullptr ? handle : Fill(slots_[index], create);
  }

 private:
  template <typename Create>
  [[gnu::noinline]] static Handle* Fill(std::atomic<Handle*>& slot,
                                        Create create) {
    Owner<Handle> created = create();
    Handle* other = nullptr;
    return slot.compare_exchange_strong(other, created.get())
               ? created.release()
               : other;
  }

  std::array<std::atomic<Handle*>, kCount> slots_ = {};
};

using ReadHandles =
    HandleCache<rocksdb_readoptions_t, 4, rocksdb_readoptions_destroy>;
using WriteHandles =
    HandleCache<rocksdb_writeoptions_t, 32, rocksdb_writeoptions_destroy>;

}  // namespace lissom_c

class Snapshot final {
 public:
  SequenceNumber GetSequenceNumber() const {
    return rocksdb_snapshot_get_sequence_number(handle_);
  }

 private:
  friend class DB;
  friend class Transaction;
  Snapshot() = default;
  ~Snapshot() = default;

  const rocksdb_snapshot_t* handle_ = nullptr;
  mutable lissom_c::ReadHandles read_handles_;
};

// It is thread-compatible, and must be deleted before its database. A key or a
// value lasts until the next move, or with `pin_data` as long as the iterator.
class Iterator {
 public:
  Iterator() = default;
  Iterator(const Iterator&) = delete;
  Iterator& operator=(const Iterator&) = delete;
  virtual ~Iterator() = default;

  virtual bool Valid() const = 0;
  virtual void SeekToFirst() = 0;
  virtual void SeekToLast() = 0;
  virtual void Seek(const Slice& target) = 0;
  virtual void SeekForPrev(const Slice& target) = 0;
  virtual void Next() = 0;
  virtual void Prev() = 0;
  virtual Slice key() const = 0;
  virtual Slice value() const = 0;
  virtual Status status() const = 0;
  // Makes the iterator show the current state. A seek must follow.
  virtual Status Refresh() { return Status::NotSupported("Refresh"); }
  // Puts an indexed batch on top of the iterator, or returns false.
  virtual bool LissomAddBatch(rocksdb_writebatch_wi_t*,
                              rocksdb_column_family_handle_t*,
                              const ReadOptions*) {
    return false;
  }
};

namespace lissom_c {

// Passes the current bounds to a handle, whose iterators follow them.
inline void SetBounds(const Slice* lower, const Slice* upper,
                      rocksdb_readoptions_t* handle) {
  if (const rocksdb_slice_t key = BoundOf(lower); key.data != nullptr) {
    rocksdb_readoptions_set_iterate_lower_bound(handle, key.data, key.size);
  }
  if (const rocksdb_slice_t key = BoundOf(upper); key.data != nullptr) {
    rocksdb_readoptions_set_iterate_upper_bound(handle, key.data, key.size);
  }
}

class DatabaseIterator final : public Iterator {
 public:
  // `options` is the handle for `given` with which `handle` was created.
  DatabaseIterator(Owner<rocksdb_iterator_t> handle, const ReadOptions& given,
                   Owner<rocksdb_readoptions_t> options)
      : options_(std::move(options)),
        handle_(std::move(handle)),
        lower_(given.iterate_lower_bound),
        upper_(given.iterate_upper_bound) {}

#include <rocksdb/lissom/DatabaseIterator.inc>

  bool LissomAddBatch(rocksdb_writebatch_wi_t* batch,
                      rocksdb_column_family_handle_t* family,
                      const ReadOptions* given) override {
    if (batch_options_ != nullptr) return false;
    batch_options_ = NewHandle(ReadOptions());
    batch_lower_ = given ? given->iterate_lower_bound : nullptr;
    batch_upper_ = given ? given->iterate_upper_bound : nullptr;
    rocksdb_writebatch_wi_create_iterator_with_base_cf_readopts(
        batch, LissomHandle(), family, batch_options_.get());
    return true;
  }

 private:
  // Before a move: the program may have pointed the bounds at other bytes.
  rocksdb_iterator_t* LissomHandle() {
    SetBounds(lower_, upper_, options_.get());
    if (batch_options_)
      SetBounds(batch_lower_, batch_upper_, batch_options_.get());
    return handle_.get();
  }
  const rocksdb_iterator_t* LissomHandle() const { return handle_.get(); }

  Owner<rocksdb_readoptions_t> options_;
  Owner<rocksdb_readoptions_t> batch_options_{nullptr, nullptr};
  Owner<rocksdb_iterator_t> handle_;
  const Slice* lower_;
  const Slice* upper_;
  const Slice* batch_lower_ = nullptr;
  const Slice* batch_upper_ = nullptr;
};

}  // namespace lissom_c
}  // namespace ROCKSDB_NAMESPACE
