// An open database. It is thread-safe, and deleting it closes it. The functions
// have RocksDB's names and meanings; docs/cpp-rocksdb.md lists the differences.
#pragma once

#include <rocksdb/lissom/listener.h>
#include <rocksdb/lissom/metadata.h>
#include <rocksdb/lissom/option_strings.h>
#include <rocksdb/lissom/reads.h>
#include <rocksdb/lissom/write_batch.h>

namespace ROCKSDB_NAMESPACE {

namespace lissom_c {

// Where Open puts its result: a DB** or a std::unique_ptr<DB>*.
template <typename Database>
class Opened {
 public:
  // NOLINTBEGIN(google-explicit-constructor): converting is its purpose.
  Opened(Database** plain) : plain_(plain) {}
  Opened(std::unique_ptr<Database>* owner) : owner_(owner) {}
  // NOLINTEND(google-explicit-constructor)
  void Set(std::unique_ptr<Database> db) const {
    if (owner_ != nullptr)
      *owner_ = std::move(db);
    else
      *plain_ = db.release();
  }

 private:
  Database** plain_ = nullptr;
  std::unique_ptr<Database>* owner_ = nullptr;
};

template <typename Function>
Status CallOnDirectory(Function function, const Options& options,
                       const std::string& path) {
  Status status;
  const OptionsHandle handle = HandleOf(options, options, status);
  return status.ok() ? Call(function, handle.get(), path.c_str()) : status;
}

}  // namespace lissom_c

class DB {
 protected:
  using Family = ColumnFamilyHandle;
  using Families = std::vector<Family*>;
  using Descriptors = std::vector<ColumnFamilyDescriptor>;
  using Result = lissom_c::Opened<DB>;

 public:
  using Properties = lissom_c::PropertyNames;
  enum SizeApproximationFlags : uint8_t {
    NONE,
    INCLUDE_MEMTABLES,
    INCLUDE_FILES
  };
  friend SizeApproximationFlags operator|(SizeApproximationFlags a,
                                          SizeApproximationFlags b) {
    return static_cast<SizeApproximationFlags>(+a | +b);
  }

  DB(const DB&) = delete;
  DB& operator=(const DB&) = delete;
  virtual ~DB() {
    // As in RocksDB, calls of CompactFiles on other threads finish first.
    compacting_.lock();
    compacting_.unlock();
    rocksdb_close(db_);
  }

  // The writes, other calls that map to one C function, the overloads without
  // a column family, and the declarations for db_details.h.
#include <rocksdb/lissom/DB.inc>

  // --- Opening and closing

  static Status Open(const DBOptions& options, const std::string& path,
                     const Descriptors& families, Families* handles,
                     Result db) {
    return OpenWith(options, path, families, handles, db, false,
                    rocksdb_open_column_families);
  }
  static Status Open(const Options& options, const std::string& path,
                     Result db) {
    return Open(options, path, OnlyDefault(options), nullptr, db);
  }
  static Status OpenForReadOnly(const DBOptions& options,
                                const std::string& path,
                                const Descriptors& families, Families* handles,
                                Result db, bool needs_empty_wal = false) {
    return OpenWith(options, path, families, handles, db, true,
                    rocksdb_open_for_read_only_column_families,
                    needs_empty_wal);
  }
  static Status OpenForReadOnly(const Options& options, const std::string& path,
                                Result db, bool needs_empty_wal = false) {
    return OpenForReadOnly(options, path, OnlyDefault(options), nullptr, db,
                           needs_empty_wal);
  }
  // lissom writes nothing to `own_path`.
  static Status OpenAsSecondary(const DBOptions& options,
                                const std::string& path,
                                const std::string& own_path,
                                const Descriptors& families, Families* handles,
                                Result db) {
    return OpenWith(options, path, families, handles, db, true,
                    [&](auto* handle, const char* primary, auto... rest) {
                      return rocksdb_open_as_secondary_column_families(
                          handle, primary, own_path.c_str(), rest...);
                    });
  }
  static Status OpenAsSecondary(const Options& options, const std::string& path,
                                const std::string& own_path, Result db) {
    return OpenAsSecondary(options, path, own_path, OnlyDefault(options),
                           nullptr, db);
  }
  // The object must still be deleted.
  Status Close() {
    if (snapshots_ != 0) return Status::Aborted("a snapshot was not released");
    return lissom_c::Call(rocksdb_cpp_close, db_);
  }

  // --- Column families

  static Status ListColumnFamilies(const DBOptions& options,
                                   const std::string& path,
                                   std::vector<std::string>* names) {
    Status status;
    const auto handle = lissom_c::HandleOf(options, {}, status);
    size_t count = 0;
    char* error = nullptr;
    char** const listed = rocksdb_list_column_families(
        handle.get(), path.c_str(), &count, &error);
    if (listed != nullptr) *names = lissom_c::TakeTexts(listed, count);
    return status.UpdateIfOk(lissom_c::StatusOf(error));
  }
  Status CreateColumnFamily(const ColumnFamilyOptions& options,
                            const std::string& name, Family** family) {
    return CreateFamily(options, name, family, 0);
  }
  Status CreateColumnFamilies(const Descriptors& families, Families* handles) {
    handles->clear();
    for (const auto& [name, options] : families) {
      Family* family = nullptr;
      Status status = CreateColumnFamily(options, name, &family);
      if (!status.ok()) return status;
      handles->push_back(family);
    }
    return Status::OK();
  }
  Status CreateColumnFamilies(const ColumnFamilyOptions& options,
                              const std::vector<std::string>& names,
                              Families* handles) {
    Descriptors families;
    for (const std::string& name : names) families.emplace_back(name, options);
    return CreateColumnFamilies(families, handles);
  }
  Status DropColumnFamilies(const Families& families) {
    Status status;
    for (Family* const its : families) status.UpdateIfOk(DropColumnFamily(its));
    return status;
  }
  Status DestroyColumnFamilyHandle(Family* family) {
    if (family == DefaultColumnFamily()) {
      return Status::InvalidArgument("the database owns its default handle");
    }
    std::unique_ptr<Family> owner(family);
    // A compaction filter may use the handle until the database is closed.
    if (family != nullptr && !rocksdb_cpp_is_dropped(lissom_c::In(family))) {
      const std::lock_guard<std::mutex> lock(mutex_);
      destroyed_families_.push_back(std::move(owner));
    }
    return Status::OK();
  }
  Family* DefaultColumnFamily() const { return default_family_.get(); }

  Status Write(const WriteOptions& options, WriteBatch* batch) {
    if (batch == nullptr) return Status::InvalidArgument("the batch is null");
    return lissom_c::Call(rocksdb_write, db_, HandleOf(options),
                          batch->LissomHandle());
  }

  // --- Reads

  Status Get(const ReadOptions& options, Family* family, const Slice& key,
             PinnableSlice* value) {
    return WithHandle(options, [&](auto* handle) {
      return lissom_c::Pin(value, rocksdb_get_pinned_cf, db_, handle,
                           lissom_c::In(family), key.data(), key.size());
    });
  }
  Status Get(const ReadOptions& options, Family* family, const Slice& key,
             std::string* value) {
    char* error = nullptr;
    const bool is_found = WithHandle(options, [&](auto* handle) {
      return rocksdb_cpp_get(db_, handle, lissom_c::In(family),
                             {key.data(), key.size()}, value, Assign, &error);
    });
    return is_found ? Status::OK() : lissom_c::Missing(error);
  }

  // Each array has `count` elements.
  void MultiGet(const ReadOptions& options, size_t count, Family** families,
                const Slice* keys, PinnableSlice* values, Status* statuses,
                bool /*sorted_input*/ = false) {
    ReadMany(options, families, count, keys, statuses,
             [&](size_t i, Slice bytes) { values[i].PinSelf(bytes); });
  }
  void MultiGet(const ReadOptions& options, Family* family, size_t count,
                const Slice* keys, PinnableSlice* values, Status* statuses,
                bool /*sorted_input*/ = false) {
    MultiGet(options, count, Families(count, family).data(), keys, values,
             statuses);
  }
  std::vector<Status> MultiGet(const ReadOptions& options,
                               const Families& families,
                               const std::vector<Slice>& keys,
                               std::vector<std::string>* values) {
    values->resize(keys.size());
    std::vector<Status> statuses(keys.size());
    ReadMany(
        options, families.data(), keys.size(), keys.data(), statuses.data(),
        [&](size_t i, Slice bytes) { (*values)[i] = bytes.ToStringView(); });
    return statuses;
  }
  std::vector<Status> MultiGet(const ReadOptions& options,
                               const std::vector<Slice>& keys,
                               std::vector<std::string>* values) {
    return MultiGet(options, Families(keys.size()), keys, values);
  }

  // Reads no file. `value_found` tells whether `value` was set.
  bool KeyMayExist(const ReadOptions& options, Family* family, const Slice& key,
                   std::string* value, bool* value_found = nullptr) {
    char* bytes = nullptr;
    size_t size = 0;
    unsigned char found = 0;
    const bool may_exist = WithHandle(options, [&](auto* handle) {
      return rocksdb_key_may_exist_cf(db_, handle, lissom_c::In(family),
                                      key.data(), key.size(), &bytes, &size,
                                      nullptr, 0, &found) != 0;
    });
    const Text owner(bytes, Free);
    if (found != 0 && value != nullptr) value->assign(bytes, size);
    if (value_found != nullptr) *value_found = found != 0;
    return may_exist;
  }

  // The caller deletes the result.
  Iterator* NewIterator(const ReadOptions& options, Family* family = nullptr) {
    return NewIteratorOf(rocksdb_create_iterator_cf, db_, options, family);
  }
  // All of the iterators show the same moment.
  Status NewIterators(ReadOptions options, const Families& families,
                      std::vector<Iterator*>* iterators) {
    const Snapshot* const now = GetSnapshot();
    if (options.snapshot == nullptr) options.snapshot = now;
    iterators->clear();
    for (Family* const its : families)
      iterators->push_back(NewIterator(options, its));
    ReleaseSnapshot(now);
    return Status::OK();
  }

  const Snapshot* GetSnapshot() {
    auto* const snapshot = new Snapshot;
    snapshot->handle_ = lissom_c::Created(rocksdb_create_snapshot(db_));
    ++snapshots_;
    return snapshot;
  }
  void ReleaseSnapshot(const Snapshot* snapshot) {
    if (snapshot == nullptr) return;
    rocksdb_release_snapshot(db_, snapshot->handle_);
    --snapshots_;
    delete snapshot;
  }

  // --- The WAL

  Status SyncWAL() { return FlushWAL(true); }
  Status GetUpdatesSince(SequenceNumber sequence,
                         std::unique_ptr<TransactionLogIterator>* updates,
                         TransactionLogIterator::ReadOptions =
                             TransactionLogIterator::ReadOptions()) {
    char* error = nullptr;
    if (auto* const feed =
            rocksdb_cpp_get_updates_since(db_, sequence, &error)) {
      *updates =
          std::make_unique<TransactionLogIterator>(feed, lissom_c::Adopt());
    }
    return lissom_c::StatusOf(error);
  }

  // --- Flushes and compactions

  Status Flush(const FlushOptions& options, const Families& families) {
    Status status;
    for (Family* const its : families) status.UpdateIfOk(Flush(options, its));
    return status;
  }
  // A null bound is open.
  Status CompactRange(const CompactRangeOptions& options, Family* family,
                      const Slice* begin, const Slice* end) {
    return lissom_c::Call(
        rocksdb_cpp_compact_range, db_, lissom_c::In(family),
        options.bottommost_level_compaction >=
            BottommostLevelCompaction::kForce,
        lissom_c::BoundOf(begin), lissom_c::BoundOf(end),
        reinterpret_cast<const unsigned char*>(options.canceled));
  }
  Status CompactFiles(const CompactionOptions&, Family* family,
                      const std::vector<std::string>& files, int output_level,
                      int output_path_id = -1,
                      std::vector<std::string>* output_files = nullptr) {
    const std::shared_lock<std::shared_mutex> lock(compacting_);
    std::vector<const char*> names;
    names.reserve(files.size());
    for (const std::string& name : files) names.push_back(name.c_str());
    char** outputs = nullptr;
    size_t count = 0;
    Status status =
        lissom_c::Call(rocksdb_compact_files_cf, db_, lissom_c::In(family),
                       nullptr, names.data(), names.size(), output_level,
                       output_path_id, &outputs, &count, nullptr);
    for (std::string& name : lissom_c::TakeTexts(outputs, count)) {
      if (output_files != nullptr) output_files->push_back(std::move(name));
    }
    return status;
  }

  Status SuggestCompactRange(Family*, const Slice*, const Slice*) { return {}; }

  // --- Properties and options

  // These return false if there is no such property.
  bool GetProperty(Family* family, const Slice& name, std::string* value) {
    const Text text(rocksdb_property_value_cf(db_, lissom_c::In(family),
                                              name.ToString().c_str()),
                    Free);
    *value = text ? text.get() : "";
    return text != nullptr;
  }
  bool GetIntProperty(Family* family, const Slice& name, uint64_t* value) {
    return rocksdb_property_int_cf(db_, lissom_c::In(family),
                                   name.ToString().c_str(), value) == 0;
  }
  bool GetAggregatedIntProperty(const Slice& name, uint64_t* value) {
    return rocksdb_cpp_sum_property(db_, name.ToString().c_str(), value);
  }

  void GetLiveFilesMetaData(std::vector<LiveFileMetaData>* files) {
    lissom_c::AppendLiveFiles(rocksdb_livefiles(db_), *files);
  }
  void GetColumnFamilyMetaData(Family* family, ColumnFamilyMetaData* result) {
    *result = lissom_c::MetaDataOf(db_, OrDefault(family)->GetName());
  }

  const std::string& GetName() const { return path_; }
  Env* GetEnv() const { return options_.env; }
  DB* GetRootDB() { return this; }
  int NumberLevels(Family* = nullptr) const { return lissom_c::kLevels; }
  int Level0StopWriteTrigger(Family* family = nullptr) const {
    return GetOptions(family).level0_stop_writes_trigger;
  }
  Status VerifyChecksum(const ReadOptions&) { return VerifyChecksum(); }
  DBOptions GetDBOptions() const {
    const std::lock_guard<std::mutex> lock(mutex_);
    return options_;
  }
  Options GetOptions(Family* family = nullptr) const {
    const std::lock_guard<std::mutex> lock(mutex_);
    return {options_, OrDefault(family)->options_->current};
  }
  Status SetOptions(Family* family, const lissom_c::OptionMap& changes) {
    const std::lock_guard<std::mutex> lock(mutex_);
    Family::SharedOptions& shared = *OrDefault(family)->options_;
    ColumnFamilyOptions changed;
    Status status =
        GetColumnFamilyOptionsFromMap(shared.current, changes, &changed);
    if (status.ok()) status = PassChanges(family, changes);
    const std::lock_guard<std::mutex> of_family(shared.mutex);
    if (status.ok()) shared.current = changed;
    return status;
  }

  rocksdb_t* LissomHandle() const { return db_; }

 protected:
  DB() = default;

  static Descriptors OnlyDefault(const ColumnFamilyOptions& options) {
    return {{"default", options}};
  }

  // Calls `open`, which is like rocksdb_open_column_families but may take
  // `more` arguments. `handles` may be null.
  template <typename Database, typename Function, typename... More>
  static Status OpenWith(const DBOptions& given, const std::string& path,
                         const Descriptors& families, Families* handles,
                         lissom_c::Opened<Database> result, bool read_only,
                         Function open, More... more) {
    result.Set(nullptr);
    if (handles != nullptr) handles->clear();
    const DBOptions options = lissom_c::WithLogger(given);
    Status status;
    std::vector<lissom_c::OptionsHandle> owners;
    std::vector<const rocksdb_options_t*> translated;
    std::vector<const char*> names;
    for (const auto& [name, its] : families) {
      owners.push_back(lissom_c::HandleOf(options, its, status, read_only));
      translated.push_back(owners.back().get());
      names.push_back(name.c_str());
    }
    const auto of_database = lissom_c::HandleOf(options, {}, status);
    if (!status.ok()) return status;
    std::unique_ptr<Database> opened(new Database);
    DB& db = *opened;
    db.path_ = path;
    db.options_ = options;
    std::vector<rocksdb_column_family_handle_t*> made(families.size());
    const std::lock_guard<std::mutex> lock(db.opening_);
    if (!options.listeners.empty()) {
      status = lissom_c::Call(rocksdb_cpp_add_listener, of_database.get(),
                              LissomCppSink{&db, TellListeners});
      if (!status.ok()) return status;
    }
    char* error = nullptr;
    db.db_ =
        open(of_database.get(), path.c_str(), static_cast<int>(made.size()),
             names.data(), translated.data(), made.data(), more..., &error);
    if (error != nullptr) return lissom_c::StatusOf(error);
    for (size_t i = 0; i < made.size(); ++i) {
      std::unique_ptr<Family> family(NewFamily(made[i], families[i]));
      if (families[i].name == "default") {
        db.default_family_.reset(NewFamily(
            rocksdb_get_default_column_family_handle(db.db_), families[i]));
        db.default_family_->options_ = family->options_;
      }
      if (handles != nullptr) handles->push_back(family.release());
    }
    result.Set(std::move(opened));
    return status;
  }

  Status CreateFamily(const ColumnFamilyOptions& options,
                      const std::string& name, Family** family, int ttl) {
    *family = nullptr;
    Status status;
    const auto handle = lissom_c::HandleOf(GetDBOptions(), options, status);
    if (!status.ok()) return status;
    char* error = nullptr;
    auto* const made = rocksdb_create_column_family_with_ttl(
        db_, handle.get(), name.c_str(), ttl, &error);
    if (error == nullptr) *family = NewFamily(made, {name, options});
    return lissom_c::StatusOf(error);
  }

 private:
  friend class Transaction;
  friend class WriteBatchWithIndex;
  using Text = lissom_c::Owner<char>;

  static void Free(char* text) { rocksdb_free(text); }
  Family* OrDefault(Family* family) const {
    return family != nullptr ? family : DefaultColumnFamily();
  }
  static Family* NewFamily(rocksdb_column_family_handle_t* handle,
                           const ColumnFamilyDescriptor& its) {
    auto family = std::make_unique<Family>(handle, lissom_c::Adopt());
    family->name_ = its.name;
    family->order_ = its.options.comparator;
    family->options_->current = its.options;
    return family.release();
  }

  Status PassChanges(Family* family, const lissom_c::OptionMap& changes) {
    std::vector<const char*> names;
    std::vector<const char*> values;
    for (const auto& [name, value] : changes) {
      names.push_back(name.c_str());
      values.push_back(value.c_str());
    }
    return lissom_c::Call(rocksdb_set_options_cf, db_, lissom_c::In(family),
                          static_cast<int>(names.size()), names.data(),
                          values.data());
  }
  static bool TellListeners(void* state, const rocksdb_slice_t* fields,
                            size_t count) {
    DB& db = *static_cast<DB*>(state);
    return lissom_c::Guarded(true, [&] {
      db.opening_.lock();  // Events may come before Open has returned.
      db.opening_.unlock();
      lissom_c::Texts event = lissom_c::TextsOf(fields, count);
      event["db_name"] = db.path_;
      return lissom_c::Tell(db.options_.listeners, &db, db.db_, event);
    });
  }

  rocksdb_writeoptions_t* HandleOf(const WriteOptions& options) {
    const unsigned index = options.sync * 1U + options.disableWAL * 2U +
                           options.ignore_missing_column_families * 4U +
                           options.no_slowdown * 8U + options.low_pri * 16U;
    return write_handles_.Get(index,
                              [&] { return lissom_c::NewHandle(options); });
  }

  // The result has no bounds.
  static lissom_c::Owner<rocksdb_readoptions_t> NewHandle(
      const ReadOptions& options) {
    auto handle = lissom_c::NewHandle(options);
    if (options.snapshot != nullptr) {
      rocksdb_readoptions_set_snapshot(handle.get(), options.snapshot->handle_);
    }
    return handle;
  }
  template <typename Create, typename Source>
  static Iterator* NewIteratorOf(Create create, Source* source,
                                 const ReadOptions& options, Family* family) {
    auto handle = NewHandle(options);
    lissom_c::SetBounds(options.iterate_lower_bound,
                        options.iterate_upper_bound, handle.get());
    auto iterator =
        lissom_c::Own(create(source, handle.get(), lissom_c::In(family)),
                      rocksdb_iter_destroy);
    return new lissom_c::DatabaseIterator(std::move(iterator), options,
                                          std::move(handle));
  }
  // Calls `read` with a handle that has the options that affect point reads.
  template <typename Function>
  std::invoke_result_t<Function, rocksdb_readoptions_t*> WithHandle(
      const ReadOptions& options, Function read) {
    if (options.read_tier != kReadAllTier || options.ignore_range_deletions ||
        options.deadline.count() != 0) {
      return read(NewHandle(options).get());
    }
    auto& handles =
        options.snapshot ? options.snapshot->read_handles_ : read_handles_;
    return read(handles.Get(
        options.verify_checksums * 2U + options.fill_cache * 1U, [&] {
          ReadOptions plain(options.verify_checksums, options.fill_cache);
          plain.snapshot = options.snapshot;
          return NewHandle(plain);
        }));
  }
  static bool Assign(void* value, const char* bytes, size_t size) {
    return lissom_c::Guarded(false, [&] {
      std::string& text = *static_cast<std::string*>(value);
      // A new string takes fewer instructions than one that has to grow.
      size > text.capacity() ? text = std::string(bytes, size)
                             : text.assign(bytes, size);
      return true;
    });
  }
  // Calls `take` with the index and the value of each key, found or not.
  template <typename Take>
  void ReadMany(const ReadOptions& options, Family* const* families,
                size_t count, const Slice* keys, Status* statuses, Take take) {
    std::vector<const rocksdb_column_family_handle_t*> handles(count);
    std::vector<const char*> bytes(count);
    std::vector<size_t> sizes(2 * count);   // Of the keys, then of the values.
    std::vector<char*> results(2 * count);  // The values, then the errors.
    for (size_t i = 0; i < count; ++i) {
      handles[i] = lissom_c::In(families[i]);
      bytes[i] = keys[i].data();
      sizes[i] = keys[i].size();
    }
    WithHandle(options, [&](auto* handle) {
      rocksdb_multi_get_cf(db_, handle, handles.data(), count, bytes.data(),
                           sizes.data(), results.data(), sizes.data() + count,
                           results.data() + count);
    });
    for (size_t i = 0; i < count; ++i) {
      const Text value(results[i], Free);
      statuses[i] =
          value ? Status::OK() : lissom_c::Missing(results[count + i]);
      take(i, value ? Slice(value.get(), sizes[count + i]) : Slice());
    }
  }

  rocksdb_t* db_ = nullptr;
  std::string path_;
  DBOptions options_;  // They keep the logger alive.
  std::unique_ptr<Family> default_family_;
  std::vector<std::unique_ptr<Family>> destroyed_families_;
  lissom_c::ReadHandles read_handles_;
  lissom_c::WriteHandles write_handles_;
  std::atomic<size_t> snapshots_{0};
  // It guards destroyed_families_, the plain fields of options_, and the
  // options in the family handles.
  mutable std::mutex mutex_;
  std::mutex opening_;
  std::shared_mutex compacting_;
  std::mutex pause_mutex_;
  int pauses_ = 0;  // Guarded by pause_mutex_.
};

// Releases its snapshot when it is destroyed.
class ManagedSnapshot {
 public:
  explicit ManagedSnapshot(DB* db) : ManagedSnapshot(db, db->GetSnapshot()) {}
  ManagedSnapshot(DB* db, const Snapshot* taken) : db_(db), snapshot_(taken) {}
  ManagedSnapshot(const ManagedSnapshot&) = delete;
  ManagedSnapshot& operator=(const ManagedSnapshot&) = delete;
  ~ManagedSnapshot() { db_->ReleaseSnapshot(snapshot_); }
  const Snapshot* snapshot() { return snapshot_; }

 private:
  DB* db_;
  const Snapshot* snapshot_;
};

inline Status DestroyDB(const std::string& path, const Options& options,
                        const std::vector<ColumnFamilyDescriptor>& = {}) {
  return lissom_c::CallOnDirectory(rocksdb_destroy_db, options, path);
}
inline Status RepairDB(const std::string& path, const Options& options) {
  return lissom_c::CallOnDirectory(rocksdb_repair_db, options, path);
}
// A repair needs no options of the other families, and fails if one of them has
// a comparator of its own.
inline Status RepairDB(const std::string& path, const DBOptions& options,
                       const std::vector<ColumnFamilyDescriptor>& families,
                       ColumnFamilyOptions of_default = {}) {
  for (const auto& [name, its] : families) {
    if (name == "default") of_default = its;
  }
  return RepairDB(path, Options(options, of_default));
}
inline void CancelAllBackgroundWork(DB* db, bool wait = false) {
  rocksdb_cancel_all_background_work(db->LissomHandle(), wait);
}

}  // namespace ROCKSDB_NAMESPACE
