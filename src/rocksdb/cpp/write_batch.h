// Write batches, the column families that their changes name, and the feed of
// the batches in the WAL. A batch is thread-compatible.
#pragma once

#include <rocksdb/lissom/options.h>

namespace ROCKSDB_NAMESPACE {

inline const std::string kDefaultColumnFamilyName = "default";

struct ColumnFamilyDescriptor {
  ColumnFamilyDescriptor() = default;
  ColumnFamilyDescriptor(std::string its_name, ColumnFamilyOptions its_options)
      : name(std::move(its_name)), options(std::move(its_options)) {}

  std::string name = "default";
  ColumnFamilyOptions options;
};

// The program deletes the handles that it gets from Open and
// CreateColumnFamily.
class ColumnFamilyHandle final {
#include <rocksdb/lissom/ColumnFamilyHandle.inc>
  const std::string& GetName() const { return name_; }
  const Comparator* GetComparator() const { return order_; }
  Status GetDescriptor(ColumnFamilyDescriptor* result) const {
    const std::lock_guard<std::mutex> lock(options_->mutex);
    *result = {name_, options_->current};
    return Status::OK();
  }

 private:
  friend class DB;
  struct SharedOptions {
    std::mutex mutex;
    ColumnFamilyOptions current;  // SetOptions changes them with both locks.
  };

  std::string name_;
  const Comparator* order_ = nullptr;
  std::shared_ptr<SharedOptions> options_ = std::make_shared<SharedOptions>();
};

namespace lissom_c {

// Null stands for the default family, here and in the C API.
inline rocksdb_column_family_handle_t* In(const ColumnFamilyHandle* family) {
  return family == nullptr ? nullptr : family->LissomHandle();
}

}  // namespace lissom_c

// What plain and indexed batches have in common.
class WriteBatchBase {
 public:
  virtual ~WriteBatchBase() = default;
  virtual WriteBatch* GetWriteBatch() = 0;

  // Put, Delete and the other changes. After one of them has failed, the batch
  // cannot be written until Clear.
#include <rocksdb/lissom/WriteBatchBase.inc>
  Status DeleteRange(ColumnFamilyHandle* family, const Slice& begin,
                     const Slice& end) {
    if (IsIndexed()) {
      return Status::NotSupported("DeleteRange in a WriteBatchWithIndex");
    }
    rocksdb_writebatch_delete_range_cf(handle_.get(), lissom_c::In(family),
                                       begin.data(), begin.size(), end.data(),
                                       end.size());
    return lissom_c::Call(rocksdb_cpp_check_batch, handle_.get());
  }
  size_t GetDataSize() const { return Bytes().size(); }
  rocksdb_writebatch_t* LissomHandle() const { return handle_.get(); }

 protected:
  using Handle = lissom_c::Owner<rocksdb_writebatch_t>;

  explicit WriteBatchBase(Handle handle) : handle_(std::move(handle)) {}
  WriteBatchBase(WriteBatchBase&&) = default;
  WriteBatchBase& operator=(WriteBatchBase&&) = default;

  virtual bool IsIndexed() const { return false; }
  std::string_view Bytes() const {
    size_t size = 0;
    const char* const bytes = rocksdb_writebatch_data(handle_.get(), &size);
    return {bytes, size};
  }

  Handle handle_;
};

class WriteBatch : public WriteBatchBase {
 public:
  // Receives the records of a batch. The functions with "CF" pass the records
  // of the default family to the functions without it, and fail for other
  // families.
  class Handler {
   public:
    virtual ~Handler() = default;
    virtual void Put(const Slice& /*key*/, const Slice& /*value*/) {}
    virtual void Merge(const Slice& /*key*/, const Slice& /*operand*/) {}
    virtual void Delete(const Slice& /*key*/) {}
    virtual void SingleDelete(const Slice& /*key*/) {}
    virtual void LogData(const Slice& /*data*/) {}
    virtual bool Continue() { return true; }

    virtual Status PutCF(uint32_t id, const Slice& key, const Slice& value) {
      if (id == 0) Put(key, value);
      return Handled(id == 0, "PutCF");
    }
    virtual Status MergeCF(uint32_t id, const Slice& key, const Slice& value) {
      if (id == 0) Merge(key, value);
      return Handled(id == 0, "MergeCF");
    }
    virtual Status DeleteCF(uint32_t id, const Slice& key) {
      if (id == 0) Delete(key);
      return Handled(id == 0, "DeleteCF");
    }
    virtual Status SingleDeleteCF(uint32_t id, const Slice& key) {
      if (id == 0) SingleDelete(key);
      return Handled(id == 0, "SingleDeleteCF");
    }
    virtual Status DeleteRangeCF(uint32_t, const Slice&, const Slice&) {
      return Handled(false, "DeleteRangeCF");
    }
    // No batch has the records of a two-phase commit, so these are not called.
    virtual Status MarkBeginPrepare(bool = false) { return {}; }
    virtual Status MarkEndPrepare(const Slice&) { return {}; }
    virtual Status MarkNoop(bool) { return {}; }
    virtual Status MarkRollback(const Slice&) { return {}; }
    virtual Status MarkCommit(const Slice&) { return {}; }

   private:
    static Status Handled(bool is_handled, const char* function) {
      if (is_handled) return Status::OK();
      return Status::InvalidArgument("the handler must override", function);
    }
  };

  WriteBatch(rocksdb_writebatch_t* handle, lissom_c::Adopt)
      : WriteBatchBase(lissom_c::Own(handle, rocksdb_writebatch_destroy)) {}
  explicit WriteBatch(size_t reserved_bytes = 0, size_t max_bytes = 0,
                      size_t /*protection_bytes_per_key*/ = 0)
      : WriteBatch(rocksdb_writebatch_create_with_params(reserved_bytes,
                                                         max_bytes, 0, 0),
                   lissom_c::Adopt()) {}
  // Takes what Data returned, here or in RocksDB.
  explicit WriteBatch(const std::string& data)
      : WriteBatch(rocksdb_writebatch_create_from(data.data(), data.size()),
                   lissom_c::Adopt()) {}
  WriteBatch(const WriteBatch& other)
      : WriteBatch(rocksdb_cpp_copy_batch(other.handle_.get()),
                   lissom_c::Adopt()) {}
  // Programs reuse a batch after a move, so it must keep a handle.
  WriteBatch(WriteBatch&& other) noexcept : WriteBatch() {
    if (other.is_view_) {
      handle_.reset(
          lissom_c::Created(rocksdb_cpp_copy_batch(other.handle_.get())));
    } else {
      handle_.swap(other.handle_);
    }
  }
  WriteBatch& operator=(WriteBatch other) noexcept {
    if (is_view_) {
      rocksdb_cpp_assign_batch(handle_.get(), other.handle_.get());
    } else {
      handle_.swap(other.handle_);
    }
    return *this;
  }

  // Returns a copy in RocksDB's format, which only the next call updates.
  const std::string& Data() const {
    const std::lock_guard<std::mutex> lock(data_mutex_);
    if (data_ != Bytes()) data_ = Bytes();
    return data_;
  }
  bool HasPut() const { return Has(LissomCppRecord::kPut); }
  bool HasMerge() const { return Has(LissomCppRecord::kMerge); }
  bool HasDelete() const { return Has(LissomCppRecord::kDelete); }
  bool HasSingleDelete() const { return Has(LissomCppRecord::kSingleDelete); }
  bool HasDeleteRange() const { return Has(LissomCppRecord::kDeleteRange); }

  // Stops at the first error of the handler, and returns it.
  Status Iterate(Handler* handler) const {
    LissomCppRecord record = {};
    size_t offset = 0;
    char* error = nullptr;
    while (rocksdb_cpp_read_record(handle_.get(), &offset, &record, &error) &&
           handler->Continue()) {
      if (Status status = Pass(record, *handler); !status.ok()) return status;
    }
    return lissom_c::StatusOf(error);
  }
  WriteBatch* GetWriteBatch() override { return this; }

 private:
  friend class WriteBatchWithIndex;
  WriteBatch(Handle view, bool is_view)
      : WriteBatchBase(std::move(view)), is_view_(is_view) {}
  void Show(Handle view) { handle_ = std::move(view); }

  bool Has(LissomCppRecord::Kind kind) const {
    LissomCppRecord record = {};
    size_t offset = 0;
    while (rocksdb_cpp_read_record(handle_.get(), &offset, &record, nullptr)) {
      if (record.kind == kind) return true;
    }
    return false;
  }
  static Status Pass(const LissomCppRecord& record, Handler& handler) {
    const Slice key(record.key.data, record.key.size);
    const Slice value(record.value.data, record.value.size);
    switch (record.kind) {
      case LissomCppRecord::kPut:
        return handler.PutCF(record.family, key, value);
      case LissomCppRecord::kMerge:
        return handler.MergeCF(record.family, key, value);
      case LissomCppRecord::kDeleteRange:
        return handler.DeleteRangeCF(record.family, key, value);
      case LissomCppRecord::kDelete:
        return handler.DeleteCF(record.family, key);
      case LissomCppRecord::kSingleDelete:
        return handler.SingleDeleteCF(record.family, key);
      case LissomCppRecord::kLogData:
        if (key.data() != nullptr) handler.LogData(key);
    }
    return Status::OK();
  }

  const bool is_view_ = false;  // Of an indexed batch, which owns the handle.
  mutable std::mutex data_mutex_;
  mutable std::string data_;  // Guarded by data_mutex_.
};

struct BatchResult {
  SequenceNumber sequence = 0;  // That of the batch's first change.
  std::unique_ptr<WriteBatch> writeBatchPtr;
};

// The result of GetUpdatesSince. When it is not valid, check its status.
class TransactionLogIterator final {
#include <rocksdb/lissom/TransactionLogIterator.inc>
  // Checksums are always verified.
  struct ReadOptions {
    explicit ReadOptions(bool verifies = true) : verify_checksums_(verifies) {}
    bool verify_checksums_;
  };

  // Requires Valid().
  BatchResult GetBatch() {
    BatchResult result;
    result.writeBatchPtr = std::make_unique<WriteBatch>(
        rocksdb_wal_iter_get_batch(handle_.get(), &result.sequence),
        lissom_c::Adopt());
    return result;
  }
};

}  // namespace ROCKSDB_NAMESPACE
