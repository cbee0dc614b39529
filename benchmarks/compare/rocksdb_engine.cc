#include "benchmarks/compare/rocksdb_engine.h"

#include <dlfcn.h>
#include <rocksdb/c.h>
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/perf_level.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/backup_engine.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/utilities/optimistic_transaction_db.h>
#include <rocksdb/utilities/transaction.h>
#include <rocksdb/utilities/transaction_db.h>
#include <rocksdb/version.h>
#include <rocksdb/write_batch.h>

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

rocksdb::Slice ToSlice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}
std::string_view ToView(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

absl::Status ToStatus(const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  const std::string text = absl::StrCat("rocksdb: ", status.ToString());
  if (status.IsCorruption()) return absl::DataLossError(text);
  if (status.IsInvalidArgument()) return absl::InvalidArgumentError(text);
  return absl::UnknownError(text);
}

// The options that a parity row gives to RocksDB. What db_bench would set
// otherwise than the library does is set here, whichever is the default.
rocksdb::Options ParityOptions(const EngineSettings& settings) {
  rocksdb::Options options;
  options.compression = settings.codec == Codec::kFast
                            ? rocksdb::kLZ4Compression
                            : rocksdb::kNoCompression;
  if (settings.codec == Codec::kZstd) {
    options.compression = rocksdb::kZSTD;
    options.compression_opts.level = 1;
  }
  if (settings.codec == Codec::kFast && settings.dictionary) {
    // RocksDB's wiki advises zstd for the last level only, and a hundred times
    // the dictionary's size to train it.
    options.bottommost_compression = rocksdb::kZSTD;
    options.bottommost_compression_opts.enabled = true;
    options.bottommost_compression_opts.max_dict_bytes = 16 << 10;
    options.bottommost_compression_opts.zstd_max_train_bytes = 1600 << 10;
  }
  options.allow_mmap_reads = settings.mapped_tables;
  options.write_buffer_size = settings.write_buffer_size;
  options.max_write_buffer_number = static_cast<int>(settings.write_buffers);
  options.min_write_buffer_number_to_merge = 1;
  options.max_background_jobs = static_cast<int>(settings.background_jobs);
  options.max_subcompactions = 1;
  options.target_file_size_base = settings.table_size;
  options.max_bytes_for_level_base = 4 * settings.table_size;
  options.level_compaction_dynamic_level_bytes = true;
  options.level0_file_num_compaction_trigger = settings.level0_trigger;
  options.level0_slowdown_writes_trigger = 20;
  options.level0_stop_writes_trigger = 36;
  options.max_open_files = -1;
  options.enable_pipelined_write = false;
  options.allow_concurrent_memtable_write = settings.writers > 1;
  options.stats_dump_period_sec = 0;
  options.enable_blob_files = settings.blob_files;
  options.enable_blob_garbage_collection = settings.blob_files;
  return options;
}

rocksdb::BlockBasedTableOptions ParityTable(const EngineSettings& settings) {
  rocksdb::BlockBasedTableOptions table;
  table.block_size = settings.block_size;
  if (settings.bloom_bits > 0) {
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(
        static_cast<double>(settings.bloom_bits)));
  }
  // Readers find index and filters without a look into the cache, which is
  // RocksDB's faster way; their bytes are taken from the cache nevertheless.
  table.cache_index_and_filter_blocks = false;
  table.cache_usage_options.options_overrides.insert(
      {rocksdb::CacheEntryRole::kBlockBasedTableReader,
       {.charged = rocksdb::CacheEntryRoleOptions::Decision::kEnabled}});
  return table;
}

// A subclass of ours would not link with a RocksDB that is built without RTTI,
// as its releases are by default. The comparator of the C interface is a
// subclass inside the library.
const rocksdb::Comparator* VersionedKeysOrder() {
  static const rocksdb_comparator_t* const order = rocksdb_comparator_create(
      nullptr, [](void*) {},
      [](void*, const char* a, size_t a_size, const char* b, size_t b_size) {
        return CompareVersionedKeys({a, a_size}, {b, b_size});
      },
      [](void*) { return kVersionedKeysName; });
  return reinterpret_cast<const rocksdb::Comparator*>(order);
}

rocksdb::Options ShapeOptions(const ShapeSettings& shape) {
  rocksdb::Options options;
  options.compression = rocksdb::kLZ4Compression;
  if (shape.write_buffer_size > 0) {
    options.write_buffer_size = shape.write_buffer_size;
  }
  if (shape.table_size > 0) {
    options.target_file_size_base = shape.table_size;
    options.max_bytes_for_level_base = 4 * shape.table_size;
  }
  if (shape.prefix_bytes > 0) {
    options.prefix_extractor.reset(
        rocksdb::NewFixedPrefixTransform(shape.prefix_bytes));
  }
  if (shape.versioned_keys) options.comparator = VersionedKeysOrder();
  return options;
}

rocksdb::Options OptionsFor(const EngineSettings& settings) {
  rocksdb::Options options;
  rocksdb::BlockBasedTableOptions table;
  if (settings.shape.has_value()) {
    options = ShapeOptions(*settings.shape);
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  } else if (!settings.defaults) {
    options = ParityOptions(settings);
    table = ParityTable(settings);
  }
  table.block_cache = rocksdb::NewLRUCache(settings.cache_size);
  if (settings.tuned) {
    // Hits without a lock; Gets without a search in the block, or in memtables
    // that do not have the key.
    // The blocks of a shape can have any size. For those, newer releases advise
    // a table that grows by itself, which an estimate of 0 selects.
    const bool grows = ROCKSDB_MAJOR >= 9 && settings.shape.has_value();
    table.block_cache =
        rocksdb::HyperClockCacheOptions(settings.cache_size,
                                        grows ? 0 : settings.block_size)
            .MakeSharedCache();
    table.data_block_index_type =
        rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
    options.memtable_whole_key_filtering = true;
    options.memtable_prefix_bloom_size_ratio = 0.05;
  }
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  options.create_if_missing = true;
  return options;
}

class RocksDbCursor final : public Cursor {
 public:
  explicit RocksDbCursor(rocksdb::Iterator* it) : it_(it) {}

  absl::StatusOr<bool> Seek(std::string_view key) override {
    it_->Seek(ToSlice(key));
    if (it_->Valid()) return true;
    LISSOM_RETURN_IF_ERROR(ToStatus(it_->status()));
    return false;
  }

  absl::Status SeekForPrev(std::string_view key) override {
    it_->SeekForPrev(ToSlice(key));
    return it_->Valid() ? absl::OkStatus() : ToStatus(it_->status());
  }

  absl::Status SeekToEnd(Direction direction) override {
    if (direction == Direction::kForward) {
      it_->SeekToFirst();
    } else {
      it_->SeekToLast();
    }
    return ToStatus(it_->status());
  }

  std::string_view key() override { return ToView(it_->key()); }
  bool valid() override { return it_->Valid(); }
  std::string_view value() override { return ToView(it_->value()); }

  absl::StatusOr<Found> Walk(Direction direction, uint64_t steps) override {
    Found found;
    for (; found.entries < steps && it_->Valid(); ++found.entries) {
      found.bytes += it_->key().size() + it_->value().size();
      if (direction == Direction::kForward) {
        it_->Next();
      } else {
        it_->Prev();
      }
    }
    if (!it_->Valid()) LISSOM_RETURN_IF_ERROR(ToStatus(it_->status()));
    return found;
  }

 private:
  const std::unique_ptr<rocksdb::Iterator> it_;
};

// The default column family comes first.
using RocksDbFamilies = std::vector<rocksdb::ColumnFamilyHandle*>;

class RocksDbSession final : public Session {
 public:
  RocksDbSession(rocksdb::DB& db, const RocksDbFamilies& families,
                 const EngineSettings& settings)
      : db_(db),
        families_(families),
        read_family_(families.front()),
        transactions_(settings.transactions),
        disable_wal_(settings.shape.has_value() &&
                     settings.shape->disable_wal) {}

  absl::Status UseFamily(size_t index) override {
    read_family_ = write_family_ = families_[index];
    return absl::OkStatus();
  }

  void Put(std::string_view key, std::string_view value) override {
    Collected(batch_.Put(write_family_, ToSlice(key), ToSlice(value)));
  }
  void Delete(std::string_view key) override {
    Collected(batch_.Delete(write_family_, ToSlice(key)));
  }
  absl::Status DeleteRange(std::string_view begin,
                           std::string_view end) override {
    Collected(batch_.DeleteRange(write_family_, ToSlice(begin), ToSlice(end)));
    return absl::OkStatus();
  }

  absl::Status Commit(bool sync) override {
    QuietThread();
    rocksdb::WriteOptions options;
    options.sync = sync;
    options.disableWAL = disable_wal_;
    rocksdb::Status status = std::exchange(collected_, {});
    if (status.ok()) status = db_.Write(options, &batch_);
    batch_.Clear();
    return ToStatus(status);
  }

  absl::StatusOr<Found> Get(std::string_view key) override {
    QuietThread();
    value_.Reset();
    const rocksdb::Status status =
        db_.Get(read_, read_family_, ToSlice(key), &value_);
    if (status.IsNotFound()) return Found{};
    LISSOM_RETURN_IF_ERROR(ToStatus(status));
    return Found{.entries = 1, .bytes = key.size() + value_.size()};
  }

  std::string_view value() override { return ToView(value_); }

  absl::StatusOr<Found> MultiGet(
      std::span<const std::string_view> keys) override {
    QuietThread();
    slices_.clear();
    for (const std::string_view key : keys) slices_.push_back(ToSlice(key));
    if (values_.size() < keys.size()) {
      values_ = std::vector<rocksdb::PinnableSlice>(keys.size());
      statuses_.resize(keys.size());
    }
    db_.MultiGet(read_, read_family_, keys.size(), slices_.data(),
                 values_.data(), statuses_.data());
    Found found;
    for (size_t i = 0; i < keys.size(); ++i) {
      if (statuses_[i].ok()) {
        ++found.entries;
        found.bytes += keys[i].size() + values_[i].size();
      } else if (!statuses_[i].IsNotFound()) {
        return ToStatus(statuses_[i]);
      }
      values_[i].Reset();
    }
    return found;
  }

  absl::StatusOr<std::unique_ptr<Cursor>> NewCursor() override {
    QuietThread();
    return std::make_unique<RocksDbCursor>(
        db_.NewIterator(read_, read_family_));
  }

  absl::StatusOr<std::unique_ptr<Cursor>> NewPrefixCursor(
      std::string_view /*prefix*/) override {
    QuietThread();
    rocksdb::ReadOptions options;
    options.prefix_same_as_start = true;
    return std::make_unique<RocksDbCursor>(
        db_.NewIterator(options, read_family_));
  }

  absl::StatusOr<bool> Transact(Transactions kind,
                                std::span<const std::string> keys,
                                std::string_view value, bool sync) override {
    return RunTransaction(
        kind, keys, [value](size_t, std::string_view) { return value; },
        /*snapshot=*/true, sync);
  }

  absl::StatusOr<bool> Update(Transactions kind,
                              std::span<const std::string> keys,
                              ValueChange change) override {
    return RunTransaction(kind, keys, change, /*snapshot=*/false,
                          /*sync=*/false);
  }

 private:
  template <typename Change>
  absl::StatusOr<bool> RunTransaction(Transactions kind,
                                      std::span<const std::string> keys,
                                      Change change, bool snapshot, bool sync) {
    if (transactions_ != kind) {
      return absl::FailedPreconditionError(
          "rocksdb was not opened for these transactions");
    }
    QuietThread();
    Begin(kind, snapshot, sync);
    rocksdb::ReadOptions read;
    read.snapshot = transaction_->GetSnapshot();
    const rocksdb::Status status = [&] {
      for (size_t i = 0; i < keys.size(); ++i) {
        const std::string& key = keys[i];
        value_.Reset();
        rocksdb::Status done =
            transaction_->GetForUpdate(read, read_family_, key, &value_);
        if (done.ok() || done.IsNotFound()) {
          const std::string_view old_value =
              done.ok() ? ToView(value_) : std::string_view();
          done = transaction_->Put(write_family_, key,
                                   ToSlice(change(i, old_value)));
        }
        if (!done.ok()) return done;
      }
      return transaction_->Commit();
    }();
    if (status.ok()) return true;
    if (!status.IsBusy() && !status.IsTryAgain() && !status.IsTimedOut())
      return ToStatus(status);
    LISSOM_RETURN_IF_ERROR(ToStatus(transaction_->Rollback()));
    return false;
  }

  // Uses the object of the last transaction again, which is the fastest way.
  void Begin(Transactions kind, bool snapshot, bool sync) {
    rocksdb::WriteOptions write;
    write.sync = sync;
    if (kind == Transactions::kLocks) {
      rocksdb::TransactionOptions options;
      options.set_snapshot = snapshot;
      transaction_.reset(
          static_cast<rocksdb::TransactionDB&>(db_).BeginTransaction(
              write, options, transaction_.release()));
    } else {
      rocksdb::OptimisticTransactionOptions options;
      options.set_snapshot = snapshot;
      transaction_.reset(
          static_cast<rocksdb::OptimisticTransactionDB&>(db_).BeginTransaction(
              write, options, transaction_.release()));
    }
  }

  // A thread counts what it does unless it is told not to, as db_bench tells
  // its own. Not in the constructor: that may run in another thread.
  void QuietThread() {
    if (quiet_) return;
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
    quiet_ = true;
  }

  void Collected(const rocksdb::Status& status) {
    if (!status.ok()) collected_ = status;
  }

  rocksdb::DB& db_;
  const RocksDbFamilies& families_;
  rocksdb::ColumnFamilyHandle* read_family_;
  // Null stands for the default family, which is RocksDB's fastest way.
  rocksdb::ColumnFamilyHandle* write_family_ = nullptr;
  const std::optional<Transactions> transactions_;
  const bool disable_wal_;
  std::unique_ptr<rocksdb::Transaction> transaction_;
  bool quiet_ = false;
  const rocksdb::ReadOptions read_;  // Checksums are verified by default.
  rocksdb::WriteBatch batch_;
  rocksdb::Status collected_;  // Why a change could not be collected.
  rocksdb::PinnableSlice value_;
  std::vector<rocksdb::Slice> slices_;
  std::vector<rocksdb::PinnableSlice> values_;
  std::vector<rocksdb::Status> statuses_;
};

class RocksDbTableWriter final : public TableWriter {
 public:
  // By default it removes the file from the kernel's cache, which would slow
  // the ingestion down.
  explicit RocksDbTableWriter(const rocksdb::Options& options)
      : writer_(rocksdb::EnvOptions(), options, /*column_family=*/nullptr,
                /*invalidate_page_cache=*/false) {}
  absl::Status Open(const std::string& path) {
    return ToStatus(writer_.Open(path));
  }
  absl::Status Put(std::string_view key, std::string_view value) override {
    return ToStatus(writer_.Put(ToSlice(key), ToSlice(value)));
  }
  absl::Status Finish() override { return ToStatus(writer_.Finish()); }

 private:
  rocksdb::SstFileWriter writer_;
};

class RocksDbEngine final : public Engine {
 public:
  RocksDbEngine(rocksdb::DB* db, EngineSettings settings)
      : db_(db),
        families_({db->DefaultColumnFamily()}),
        settings_(std::move(settings)) {}

  absl::Status AddFamily(const rocksdb::Options& options) {
    rocksdb::ColumnFamilyHandle* family = nullptr;
    LISSOM_RETURN_IF_ERROR(ToStatus(db_->CreateColumnFamily(
        options, absl::StrCat(families_.size()), &family)));
    families_.push_back(created_.emplace_back(family).get());
    return absl::OkStatus();
  }

  std::string_view name() const override { return "rocksdb"; }

  std::unique_ptr<Session> NewSession() override {
    return std::make_unique<RocksDbSession>(*db_, families_, settings_);
  }

  absl::Status Flush() override {
    return ToStatus(db_->Flush(rocksdb::FlushOptions(), families_));
  }

  // 7.8 has no call that waits. Twice quiet: between the end of a flush and
  // the start of the compaction that it makes due, all four are 0 for a moment.
  absl::Status Settle() override {
    constexpr std::string_view kBusy[] = {
        "rocksdb.mem-table-flush-pending", "rocksdb.num-running-flushes",
        "rocksdb.compaction-pending", "rocksdb.num-running-compactions"};
    for (int quiet = 0; quiet < 2;) {
      uint64_t busy = 0;
      for (const std::string_view name : kBusy) {
        for (rocksdb::ColumnFamilyHandle* const family : families_) {
          uint64_t value = 0;
          if (!db_->GetIntProperty(family, ToSlice(name), &value)) {
            return absl::InternalError(
                absl::StrCat("rocksdb has no property ", ToAbsl(name)));
          }
          busy += value;
        }
      }
      quiet = busy == 0 ? quiet + 1 : 0;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<uint64_t> RunningJobs() override {
    uint64_t flushes = 0;
    uint64_t compactions = 0;
    if (db_->GetIntProperty("rocksdb.num-running-flushes", &flushes) &&
        db_->GetIntProperty("rocksdb.num-running-compactions", &compactions)) {
      return flushes + compactions;
    }
    return absl::InternalError("rocksdb does not count its running jobs");
  }

  absl::Status CompactAll() override {
    // A table that is only moved to the last level would keep its compression.
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction =
        rocksdb::BottommostLevelCompaction::kForceOptimized;
    return ToStatus(db_->CompactRange(options, nullptr, nullptr));
  }

  absl::StatusOr<std::string> Property(std::string_view name) override {
    std::string value;
    const std::string full = absl::StrCat("rocksdb.", ToAbsl(name));
    if (db_->GetProperty(full, &value)) return value;
    return absl::InvalidArgumentError(
        absl::StrCat("rocksdb has no property '", full, "'"));
  }

  absl::StatusOr<uint64_t> StallMicros() override {
    std::map<std::string, std::string> stats;
    uint64_t micros = 0;
    if (db_->GetMapProperty("rocksdb.dbstats", &stats) &&
        absl::SimpleAtoi(stats["db.user_write_stall_micros"], &micros)) {
      return micros;
    }
    return absl::InternalError("rocksdb does not report its write stalls");
  }

  absl::StatusOr<std::unique_ptr<TableWriter>> NewTableWriter(
      const std::string& path) override {
    auto writer = std::make_unique<RocksDbTableWriter>(db_->GetOptions());
    LISSOM_RETURN_IF_ERROR(writer->Open(path));
    return writer;
  }

  absl::Status Ingest(const std::vector<std::string>& paths,
                      bool move) override {
    rocksdb::IngestExternalFileOptions options;
    options.move_files = move;
    options.verify_checksums_before_ingest = true;
    options.verify_checksums_readahead_size = size_t{2} << 20;
    options.write_global_seqno = false;
    return ToStatus(db_->IngestExternalFile(paths, options));
  }

  absl::Status Backup(const std::string& directory) override {
    rocksdb::BackupEngine* opened = nullptr;
    LISSOM_RETURN_IF_ERROR(ToStatus(rocksdb::BackupEngine::Open(
        rocksdb::BackupEngineOptions(directory), db_->GetEnv(), &opened)));
    const std::unique_ptr<rocksdb::BackupEngine> backups(opened);
    return ToStatus(
        backups->CreateNewBackup(db_.get(), /*flush_before_backup=*/true));
  }

  absl::Status Checkpoint(const std::string& path) override {
    rocksdb::Checkpoint* created = nullptr;
    LISSOM_RETURN_IF_ERROR(
        ToStatus(rocksdb::Checkpoint::Create(db_.get(), &created)));
    const std::unique_ptr<rocksdb::Checkpoint> checkpoint(created);
    return ToStatus(checkpoint->CreateCheckpoint(path));
  }

  absl::Status Close() override {
    if (db_ == nullptr) return absl::OkStatus();
    created_.clear();
    const rocksdb::Status status = db_->Close();
    db_.reset();
    return ToStatus(status);
  }

 private:
  std::unique_ptr<rocksdb::DB> db_;
  std::vector<std::unique_ptr<rocksdb::ColumnFamilyHandle>> created_;
  RocksDbFamilies families_;
  const EngineSettings settings_;
};

rocksdb::Status OpenPlain(const rocksdb::Options& options,
                          const std::string& path, rocksdb::DB** db) {
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rocksdb::DB> opened;
  rocksdb::Status status = rocksdb::DB::Open(options, path, &opened);
  *db = opened.release();
  return status;
#else
  return rocksdb::DB::Open(options, path, db);
#endif
}

rocksdb::Status OpenFor(const EngineSettings& settings,
                        const rocksdb::Options& options, rocksdb::DB** db) {
  if (!settings.transactions.has_value())
    return OpenPlain(options, settings.path, db);
  rocksdb::Status status;
  if (settings.transactions == Transactions::kLocks) {
    rocksdb::TransactionDB* opened = nullptr;
    status = rocksdb::TransactionDB::Open(options, {}, settings.path, &opened);
    *db = opened;
  } else {
    rocksdb::OptimisticTransactionDB* opened = nullptr;
    status =
        rocksdb::OptimisticTransactionDB::Open(options, settings.path, &opened);
    *db = opened;
  }
  return status;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Engine>> OpenRocksDb(
    const EngineSettings& settings) {
  const rocksdb::Options options = OptionsFor(settings);
  if (settings.fresh) {
    LISSOM_RETURN_IF_ERROR(
        ToStatus(rocksdb::DestroyDB(settings.path, options)));
  }
  rocksdb::DB* db = nullptr;
  LISSOM_RETURN_IF_ERROR(ToStatus(OpenFor(settings, options, &db)));
  auto engine = std::make_unique<RocksDbEngine>(db, settings);
  const size_t families =
      settings.shape.value_or(ShapeSettings()).column_families;
  for (size_t i = 1; i < families; ++i) {
    LISSOM_RETURN_IF_ERROR(engine->AddFamily(options));
  }
  return engine;
}

std::string RocksDbVersion() {
  // RocksDB has its class SyncPoint only if it is built without NDEBUG.
  const bool assertions =
      dlsym(RTLD_DEFAULT, "_ZN7rocksdb9SyncPoint11GetInstanceEv") != nullptr;
  return rocksdb::GetRocksVersionAsString(/*with_patch=*/true) +
         (assertions ? ", assertions on" : ", assertions off");
}

}  // namespace lissom::bench
