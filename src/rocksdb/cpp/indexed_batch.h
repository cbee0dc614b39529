// A write batch that a program can read, alone or on top of a database. It is
// thread-compatible.
#pragma once

#include <rocksdb/lissom/sst_files.h>

namespace ROCKSDB_NAMESPACE {

class WriteBatchWithIndex : public WriteBatchBase {
 public:
  // A read sees only the last change of a key, so `overwrites` has no effect.
  explicit WriteBatchWithIndex(const Comparator* order = BytewiseComparator(),
                               size_t reserved_bytes = 0,
                               bool overwrites = false, size_t max_bytes = 0,
                               size_t /*protection_bytes_per_key*/ = 0)
      : WriteBatchBase(ViewOf(nullptr)) {
    if (order != nullptr && order != BytewiseComparator()) {
      order_.reset(lissom_c::Created(rocksdb_comparator_create(
          const_cast<Comparator*>(order), [](void*) {}, lissom_c::Compare,
          [](void* its) { return static_cast<Comparator*>(its)->Name(); })));
    }
    Use(lissom_c::Own(
        rocksdb_writebatch_wi_create_with_params(order_.get(), reserved_bytes,
                                                 overwrites, max_bytes, 0),
        rocksdb_writebatch_wi_destroy));
  }

  // The overloads without a column family.
#include <rocksdb/lissom/WriteBatchWithIndex.inc>

  // The result belongs to this object, and shows its later changes.
  WriteBatch* GetWriteBatch() override { return view_.get(); }

  Status GetFromBatch(ColumnFamilyHandle* family, const DBOptions&,
                      const Slice& key, std::string* value) {
    size_t size = 0;
    char* error = nullptr;
    char* const found = rocksdb_writebatch_wi_get_from_batch_cf(
        indexed_.get(), nullptr, lissom_c::In(family), key.data(), key.size(),
        &size, &error);
    if (found == nullptr) return lissom_c::Missing(error);
    *value = lissom_c::TakeText(found, &size);
    return Status::OK();
  }
  Status GetFromBatchAndDB(DB* db, const ReadOptions& options,
                           ColumnFamilyHandle* family, const Slice& key,
                           PinnableSlice* value) {
    return db->WithHandle(options, [&](auto* handle) {
      return lissom_c::Pin(
          value, rocksdb_writebatch_wi_get_pinned_from_batch_and_db_cf,
          indexed_.get(), db->LissomHandle(), handle, lissom_c::In(family),
          key.data(), key.size());
    });
  }
  Status GetFromBatchAndDB(DB* db, const ReadOptions& options,
                           ColumnFamilyHandle* family, const Slice& key,
                           std::string* value) {
    PinnableSlice pinned;
    Status status = GetFromBatchAndDB(db, options, family, key, &pinned);
    if (status.ok()) *value = pinned.ToStringView();
    return status;
  }
  // Each array has `count` elements. All keys are read at the same moment.
  void MultiGetFromBatchAndDB(DB* db, ReadOptions options,
                              ColumnFamilyHandle* family, size_t count,
                              const Slice* keys, PinnableSlice* values,
                              Status* statuses, bool /*sorted_input*/) {
    ManagedSnapshot now(db);
    if (options.snapshot == nullptr) options.snapshot = now.snapshot();
    for (size_t i = 0; i < count; ++i) {
      statuses[i] = GetFromBatchAndDB(db, options, family, keys[i], values + i);
    }
  }

  // The result takes the place of `base`, which must be an iterator of a
  // database. `options` has the bounds for the keys of the batch.
  Iterator* NewIteratorWithBase(ColumnFamilyHandle* family, Iterator* base,
                                const ReadOptions* options = nullptr) {
    if (base->LissomAddBatch(indexed_.get(), lissom_c::In(family), options)) {
      return base;
    }
    delete base;
    return NewErrorIterator(
        Status::NotSupported("a base iterator that is not one of a database, "
                             "or that already has a batch"));
  }

 private:
  friend class Transaction;
  using Indexed = lissom_c::Owner<rocksdb_writebatch_wi_t>;

  explicit WriteBatchWithIndex(Indexed indexed)
      : WriteBatchBase(ViewOf(nullptr)) {
    Use(std::move(indexed));
  }
  static Handle ViewOf(rocksdb_writebatch_wi_t* indexed) {
    return {rocksdb_cpp_as_batch(indexed), [](rocksdb_writebatch_t*) {}};
  }
  void Use(Indexed indexed) {
    indexed_ = std::move(indexed);
    handle_ = ViewOf(indexed_.get());
    // The program may still point to the view of a transaction that it reuses.
    if (view_ == nullptr) view_.reset(new WriteBatch(ViewOf(nullptr), true));
    view_->Show(ViewOf(indexed_.get()));
  }
  bool IsIndexed() const override { return true; }

  lissom_c::Owner<rocksdb_comparator_t> order_{nullptr,
                                               rocksdb_comparator_destroy};
  Indexed indexed_{nullptr, nullptr};
  std::unique_ptr<WriteBatch> view_;
};

}  // namespace ROCKSDB_NAMESPACE
