// Writes table files for an ingestion, and reads single table files.
#pragma once

#include <rocksdb/lissom/db.h>

namespace ROCKSDB_NAMESPACE {

// It is thread-compatible. It removes a file that was not finished.
class SstFileWriter {
 public:
  SstFileWriter(const EnvOptions& env, const Options& options,
                ColumnFamilyHandle* family = nullptr,
                bool /*invalidate_page_cache*/ = true,
                Env::IOPriority = Env::IO_TOTAL, bool /*skip_filters*/ = false)
      : SstFileWriter(env, options, options.comparator, family) {}
  SstFileWriter(const EnvOptions&, const Options& options,
                const Comparator* comparator, ColumnFamilyHandle* = nullptr,
                bool /*invalidate_page_cache*/ = true,
                Env::IOPriority = Env::IO_TOTAL, bool /*skip_filters*/ = false)
      : options_(options) {
    options_.comparator = comparator;
    const auto handle = lissom_c::HandleOf(options_, options_, status_);
    handle_.reset(
        lissom_c::Created(rocksdb_sstfilewriter_create(nullptr, handle.get())));
  }

  Status Open(const std::string& path, Temperature = Temperature::kUnknown) {
    info_ = {};
    info_.file_path = path;
    info_.version = 2;
    if (!status_.ok()) return status_;
    return lissom_c::Call(rocksdb_sstfilewriter_open, handle_.get(),
                          path.c_str());
  }
  Status Put(const Slice& key, const Slice& value) {
    return AddEntry(rocksdb_sstfilewriter_put, key, value.data(), value.size());
  }
  Status Add(const Slice& key, const Slice& value) { return Put(key, value); }
  Status Merge(const Slice& key, const Slice& value) {
    return AddEntry(rocksdb_sstfilewriter_merge, key, value.data(),
                    value.size());
  }
  Status Delete(const Slice& key) {
    return AddEntry(rocksdb_sstfilewriter_delete, key);
  }
  Status DeleteRange(const Slice& begin, const Slice& end) {
    Status status =
        lissom_c::Call(rocksdb_sstfilewriter_delete_range, handle_.get(),
                       begin.data(), begin.size(), end.data(), end.size());
    const Comparator& order = *options_.comparator;
    if (!status.ok() || order.Equal(begin, end)) return status;
    const bool is_first = info_.num_range_del_entries++ == 0;
    if (is_first || order.Compare(begin, info_.smallest_range_del_key) < 0) {
      info_.smallest_range_del_key = begin.ToStringView();
    }
    if (is_first || order.Compare(end, info_.largest_range_del_key) > 0) {
      info_.largest_range_del_key = end.ToStringView();
    }
    return status;
  }
  Status Finish(ExternalSstFileInfo* info = nullptr) {
    Status status = lissom_c::Call(rocksdb_sstfilewriter_finish, handle_.get());
    info_.file_size = FileSize();
    if (status.ok() && info != nullptr) *info = info_;
    return status;
  }
  uint64_t FileSize() {
    uint64_t size = 0;
    rocksdb_sstfilewriter_file_size(handle_.get(), &size);
    return size;
  }

 private:
  template <typename Function, typename... Value>
  Status AddEntry(Function add, const Slice& key, Value... value) {
    Status status =
        lissom_c::Call(add, handle_.get(), key.data(), key.size(), value...);
    if (!status.ok()) return status;
    if (info_.num_entries++ == 0) info_.smallest_key = key.ToStringView();
    info_.largest_key = key.ToStringView();
    return status;
  }

  Options options_;
  Status status_;  // Of the options.
  lissom_c::Owner<rocksdb_sstfilewriter_t> handle_{
      nullptr, rocksdb_sstfilewriter_destroy};
  ExternalSstFileInfo info_;
};

namespace lissom_c {

// Without a cursor it is empty, and keeps its first status.
class TableIterator final : public Iterator {
 public:
  explicit TableIterator(Status status) : status_(std::move(status)) {}
  TableIterator(LissomCppCursor* cursor, const ReadOptions& options)
      : cursor_(Own(cursor, rocksdb_cpp_destroy_cursor)),
        lower_(options.iterate_lower_bound),
        upper_(options.iterate_upper_bound) {}

  bool Valid() const override { return is_valid_; }
  void SeekToFirst() override { Move(LissomCppMove::kFirst); }
  void SeekToLast() override { Move(LissomCppMove::kLast); }
  void Seek(const Slice& target) override {
    Move(LissomCppMove::kSeek, target);
  }
  void SeekForPrev(const Slice& target) override {
    Move(LissomCppMove::kSeekForPrev, target);
  }
  void Next() override { Move(LissomCppMove::kNext); }
  void Prev() override { Move(LissomCppMove::kPrev); }
  Slice key() const override { return {entry_[0].data, entry_[0].size}; }
  Slice value() const override { return {entry_[1].data, entry_[1].size}; }
  Status status() const override { return status_; }

 private:
  void Move(LissomCppMove move, const Slice& target = {}) {
    if (cursor_ == nullptr) return;
    const rocksdb_slice_t bounds[] = {BoundOf(lower_), BoundOf(upper_)};
    char* error = nullptr;
    is_valid_ = rocksdb_cpp_move_cursor(cursor_.get(), move, BoundOf(&target),
                                        bounds, entry_, &error);
    status_ = StatusOf(error);
  }

  Owner<LissomCppCursor> cursor_{nullptr, nullptr};
  const Slice* lower_ = nullptr;
  const Slice* upper_ = nullptr;
  bool is_valid_ = false;
  rocksdb_slice_t entry_[2] = {{"", 0}, {"", 0}};
  Status status_;
};

}  // namespace lissom_c

inline Iterator* NewErrorIterator(const Status& status) {
  return new lissom_c::TableIterator(status);
}
inline Iterator* NewEmptyIterator() { return NewErrorIterator(Status::OK()); }

// Reads a file of SstFileWriter, or a table of a database. An iterator fails at
// a merge operand, at a value in a blob file, and at a value that expires.
class SstFileReader {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): it is implicit in RocksDB.
  SstFileReader(Options options) : options_(std::move(options)) {}

  Status Open(const std::string& path) {
    Status status;
    const auto handle = lissom_c::HandleOf(options_, options_, status);
    if (!status.ok()) return status;
    lissom_c::Records tables;
    char* error = nullptr;
    table_.reset(rocksdb_cpp_open_table(handle.get(), path.c_str(),
                                        tables.sink(), &error));
    properties_ = error != nullptr
                      ? nullptr
                      : std::make_shared<TableProperties>(
                            lissom_c::FieldsOf<TableProperties>(tables[0]));
    return lissom_c::StatusOf(error);
  }
  // The caller deletes the result.
  Iterator* NewIterator(const ReadOptions& options) {
    if (table_ == nullptr) return NewErrorIterator(NoFile());
    if (options.snapshot || options.pin_data || options.prefix_same_as_start) {
      return NewErrorIterator(Status::NotSupported(
          "snapshot, pin_data or prefix_same_as_start in an SstFileReader"));
    }
    return new lissom_c::TableIterator(rocksdb_cpp_create_cursor(table_.get()),
                                       options);
  }
  std::shared_ptr<const TableProperties> GetTableProperties() const {
    return properties_;
  }
  Status VerifyChecksum(const ReadOptions& = {}) {
    if (table_ == nullptr) return NoFile();
    return lissom_c::Call(rocksdb_cpp_verify_table, table_.get());
  }

 private:
  static Status NoFile() { return Status::InvalidArgument("no file is open"); }

  Options options_;
  lissom_c::Owner<LissomCppTable> table_{nullptr, rocksdb_cpp_close_table};
  std::shared_ptr<const TableProperties> properties_;
};

}  // namespace ROCKSDB_NAMESPACE
