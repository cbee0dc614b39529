// The part of cpp_random_calls that uses table files, backups, listeners,
// statistics, saved options and the objects in options.
#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/memtablerep.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/statistics.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/backup_engine.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/utilities/memory_util.h>
#include <rocksdb/utilities/options_util.h>
#include <rocksdb/utilities/table_properties_collectors.h>

#include <algorithm>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "tests/src/rocksdb/cpp_random_calls.h"

namespace random_calls {
namespace {

// Calls `open` with the kind of result that this version of RocksDB takes.
template <typename Open>
std::unique_ptr<rdb::DB> Opened(Open open) {
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rdb::DB> db;
  Require("open", open(&db));
  return db;
#else
  rdb::DB* db = nullptr;
  Require("open", open(&db));
  return std::unique_ptr<rdb::DB>(db);
#endif
}

void PrintProperties(const rdb::TableProperties& table) {
  Print("table", table.num_entries, table.num_deletions, table.raw_key_size,
        table.raw_value_size, table.column_family_id, table.column_family_name,
        table.comparator_name, table.data_size > 0);
}

// Keeps a line for each event.
class Diary final : public rdb::EventListener {
 public:
  void OnFlushCompleted(rdb::DB* db, const rdb::FlushJobInfo& info) override {
    std::string value;
    Note("flushed", info.cf_name, info.cf_id,
         static_cast<uint64_t>(info.flush_reason),
         info.table_properties.num_entries, info.table_properties.raw_key_size,
         db->Get({}, "no such key", &value));
  }
  void OnTableFileCreated(const rdb::TableFileCreationInfo& info) override {
    if (info.reason != rdb::TableFileCreationReason::kFlush) return;
    Note("created", info.cf_name, info.status, info.file_size > 0,
         info.file_path.rfind(info.db_name, 0));
  }
  void OnExternalFileIngested(
      rdb::DB*, const rdb::ExternalFileIngestionInfo& info) override {
    if (info.cf_name != "default") return;  // lissom also reports an import.
    Note("ingested", info.cf_name, info.table_properties.num_deletions);
  }
  void OnCompactionCompleted(rdb::DB*,
                             const rdb::CompactionJobInfo& info) override {
    Note("compacted", info.cf_name, info.status, info.input_files.empty(),
         static_cast<uint64_t>(info.compaction_reason));
  }

  // The number and the order of the events differ between the libraries.
  void PrintAndClear() {
    const std::lock_guard<std::mutex> lock(mutex_);
    for (const std::string& line : lines_) std::cout << line << "\n";
    lines_.clear();
  }

 private:
  template <typename... Values>
  void Note(const char* event, const Values&... values) {
    const std::lock_guard<std::mutex> lock(mutex_);
    lines_.insert((std::string(event) + ... + (" " + Shown(values))));
  }

  std::mutex mutex_;
  std::set<std::string> lines_;
};

class Files : Dice {
 public:
  Files(std::string directory, uint64_t seed)
      : Dice(seed), directory_(std::move(directory)) {
    options_.create_if_missing = true;
    options_.compaction_style = rdb::kCompactionStyleNone;
    options_.statistics = rdb::CreateDBStatistics();
    options_.sst_file_manager.reset(rdb::NewSstFileManager(options_.env));
    options_.listeners.push_back(diary_);
    options_.delayed_write_rate = 1 << 20;
    options_.write_buffer_size = (1 + Below(8)) << 20;
    options_.table_properties_collector_factories.push_back(
        rdb::NewCompactOnDeletionCollectorFactory(1000, 1000));
    rdb::BlockBasedTableOptions table;
    table.block_size = 1024 * (1 + Below(8));
    table.block_cache =
        rdb::NewLRUCache(rdb::LRUCacheOptions(4 << 20, 2, false, 0.5));
    options_.table_factory.reset(rdb::NewBlockBasedTableFactory(table));
    db_ = Opened([&](auto* db) { return rdb::DB::Open(options_, path_, db); });
  }

  void Run() {
    Count();
    Flush();
    Export();  // RocksDB 7.8 cannot import a table that it has ingested.
    for (int i = 0; i < 6; ++i) Ingest();
    Follow();
    BackUp();
    Control();
    LoadOptions();
  }

 private:
  void PutSome() {
    for (size_t count = 1 + Below(30); count > 0; --count) {
      const std::string key = Key();
      Require("put",
              OneIn(5) ? db_->Delete({}, key) : db_->Put({}, key, Value()));
    }
  }

  void Count() {
    PutSome();
    std::string value;
    for (size_t count = Below(9); count > 0; --count) {
      Print("get", db_->Get({}, Key(), &value));
    }
    rdb::Statistics& statistics = *options_.statistics;
    rdb::HistogramData gets;
    statistics.histogramData(rdb::DB_GET, &gets);
    std::map<std::string, uint64_t> all;
    Print("tickers", statistics.getTickerMap(&all), gets.count,
          statistics.getTickerCount(rdb::NUMBER_KEYS_WRITTEN),
          statistics.getTickerCount(rdb::BYTES_READ),
          rdb::TickersNameMap[rdb::WAL_FILE_BYTES].second,
          rdb::HistogramsNameMap[rdb::DB_SEEK].second,
          statistics.getHistogramString(rdb::DB_WRITE).empty());
    Print("taken", statistics.getAndResetTickerCount(rdb::NUMBER_KEYS_READ));
    Print("left", all["rocksdb.number.keys.read"],
          statistics.getTickerCount(rdb::NUMBER_KEYS_READ));
    Print("reset", statistics.Reset());
    Print("left", statistics.getTickerCount(rdb::NUMBER_KEYS_WRITTEN));
    std::map<rdb::MemoryUtil::UsageType, uint64_t> usage;
    Print("memory", rdb::MemoryUtil::GetApproximateMemoryUsageByType(
                        std::vector<rdb::DB*>{db_.get()}, {}, &usage));
    Print("memtables", usage[rdb::MemoryUtil::kMemTableTotal] > 0);
  }

  // Each key of the first table has one entry, which both libraries keep.
  void Flush() {
    Require("put", db_->Put({}, "", "first"));
    for (const char* const key : {"a", "b", "c"}) {
      Require("put", db_->Put({}, key, Value()));
    }
    const rdb::Range ranges[] = {{"", "z"}, {"x", "x"}};
    uint64_t sizes[2] = {};
    Print("sizes", db_->GetApproximateSizes(ranges, 2, sizes));
    Print("unflushed", sizes[0], sizes[1]);
    Print("flush", db_->Flush({}));
    Print("sizes", db_->GetApproximateSizes(ranges, 2, sizes));
    Print("flushed", sizes[1], options_.sst_file_manager->GetTotalSize() > 0,
          options_.sst_file_manager->IsMaxAllowedSpaceReached());
    Print("no sizes", db_->GetApproximateSizes(
                          rdb::SizeApproximationOptions{false, false},
                          db_->DefaultColumnFamily(), ranges, 2, sizes));
    rdb::TablePropertiesCollection tables;
    Print("properties", db_->GetPropertiesOfAllTables(&tables));
    for (const auto& [path, table] : tables) {
      PrintProperties(*table);
      rdb::SstFileReader reader(options_);
      Print("read table", reader.Open(path));
      PrintProperties(*reader.GetTableProperties());
      PrintAll(reader.NewIterator({}));
    }
    diary_->PrintAndClear();
  }

  void Ingest() {
    const std::string path = directory_ + "/external.sst";
    rdb::SstFileWriter writer(rdb::EnvOptions(), options_);
    Print("put too early", writer.Put("a", ""));
    Print("open writer", writer.Open(path));
    Print("finish too early", writer.Finish());
    std::set<std::string> keys = {Key()};
    for (size_t count = Below(40); count > 0; --count) keys.insert(Key());
    for (const std::string& key : keys) {
      Print(" add", OneIn(4) ? writer.Delete(key) : writer.Put(key, Value()));
    }
    Print("out of order", writer.Put(*keys.begin(), ""));
    if (OneIn(3)) Print(" add", writer.DeleteRange("ab", "b"));
    rdb::ExternalSstFileInfo info;
    Print("finish", writer.Finish(&info));
    uint64_t size = 0;
    Print("size", options_.env->GetFileSize(path, &size));
    Print("info", info.file_path == path, info.smallest_key, info.largest_key,
          info.num_entries, info.num_range_del_entries,
          info.largest_range_del_key, info.file_size == size);
    Read(path, info.num_range_del_entries == 0);
    rdb::IngestExternalFileOptions options;
    options.move_files = OneIn(2);
    Print("ingest", db_->IngestExternalFile({path}, options));
    Print("moved", options_.env->FileExists(path));
    PrintAll(*db_, db_->DefaultColumnFamily());
    diary_->PrintAndClear();
  }
  void Read(const std::string& path, bool has_only_keys) {
    rdb::SstFileReader reader(options_);
    Print("read missing", reader.Open(path + ".missing"));
    Print("read", reader.Open(path));
    Print("verify", reader.VerifyChecksum());
    const auto table = reader.GetTableProperties();
    Print("entries", table->num_entries, table->num_deletions,
          table->num_range_deletions);
    if (has_only_keys) PrintProperties(*table);
    for (int i = 0; i < 10; ++i) {
      const Slice lower = "a";
      const Slice upper = "bb";
      rdb::ReadOptions options;
      if (OneIn(3)) options.iterate_lower_bound = &lower;
      if (OneIn(3)) options.iterate_upper_bound = &upper;
      Walk(reader.NewIterator(options));
    }
  }

  void Follow() {
    const auto follower = Opened([&](auto* db) {
      return rdb::DB::OpenAsSecondary(rdb::Options(), path_,
                                      directory_ + "/secondary", db);
    });
    PutSome();
    PrintAll(*follower, follower->DefaultColumnFamily());
    Print("catch up", follower->TryCatchUpWithPrimary());
    PrintAll(*follower, follower->DefaultColumnFamily());
    Print("secondary put", follower->Put({}, "a", "b"));
  }

  void Export() {
    rdb::Checkpoint* checkpoint = nullptr;
    Require("checkpoint", rdb::Checkpoint::Create(db_.get(), &checkpoint));
    Require("put", db_->Put({}, "exported", Value()));
    rdb::ExportImportFilesMetaData* files = nullptr;
    Require("export",
            checkpoint->ExportColumnFamily(db_->DefaultColumnFamily(),
                                           directory_ + "/export", &files));
    Family* family = nullptr;
    Require("import", db_->CreateColumnFamilyWithImport({}, "imported", {},
                                                        *files, &family));
    rdb::ColumnFamilyDescriptor descriptor;
    Print("descriptor", family->GetDescriptor(&descriptor));
    Print("imported", files->db_comparator_name, descriptor.name);
    PrintAll(*db_, family);
    std::vector<rdb::ColumnFamilyMetaData> families;
    db_->GetAllColumnFamilyMetaData(&families);
    for (const auto& its : families) Print(" family", its.name);
    Print("drop", db_->DropColumnFamily(family));
    delete family;
    delete files;
    delete checkpoint;
  }

  void BackUp() {
    const rdb::BackupEngineOptions options(directory_ + "/backups");
    const std::string path = directory_ + "/restored";
    rdb::BackupEngine* engine = nullptr;
    Require("backups", rdb::BackupEngine::Open(options_.env, options, &engine));
    Print("restore none", engine->RestoreDBFromLatestBackup(path, path));
    for (int i = 0; i < 4; ++i) {
      PutSome();
      rdb::BackupID id = 0;
      Print("backup", OneIn(2) ? engine->CreateNewBackupWithMetadata(
                                     db_.get(), Bytes(i) + "x")
                               : engine->CreateNewBackup({}, db_.get(), &id));
      Print("id", id);
    }
    Print("delete", engine->DeleteBackup(static_cast<uint32_t>(1 + Below(5))));
    Print("purge",
          engine->PurgeOldBackups(static_cast<uint32_t>(1 + Below(3))));
    delete engine;

    rdb::BackupEngineReadOnly* reader = nullptr;
    Require("backups",
            rdb::BackupEngineReadOnly::Open(options_.env, options, &reader));
    std::vector<rdb::BackupInfo> all;
    reader->GetBackupInfo(&all);
    for (const rdb::BackupInfo& info : all) {
      Print(" backup", info.backup_id, info.app_metadata, info.size > 0,
            info.timestamp > 0, reader->VerifyBackup(info.backup_id, true));
    }
    rdb::BackupInfo info;
    Print("unknown", reader->GetBackupInfo(9, &info), reader->VerifyBackup(9),
          reader->RestoreDBFromBackup(9, path, path));
    Print("latest", reader->GetLatestBackupInfo(&info));
    Print("restore", info.backup_id,
          reader->RestoreDBFromBackup(all[Below(all.size())].backup_id, path,
                                      path));
    delete reader;
    const auto db = Opened([&](auto* result) {
      return rdb::DB::Open(rdb::Options(), path, result);
    });
    PrintAll(*db, db->DefaultColumnFamily());
  }

  void Control() {
    Print("continue too early", db_->ContinueBackgroundWork());
    Print("pause", db_->PauseBackgroundWork());
    Print("continue", db_->ContinueBackgroundWork());
    Print("keep files", db_->DisableFileDeletions());
    std::vector<std::string> names;
    uint64_t size = 0;
    Print("live files", db_->GetLiveFiles(names, &size));
    for (const std::string& name : names) {
      Require("live file", options_.env->FileExists(path_ + name));
    }
    Print("manifest", size > 0,
          std::count(names.begin(), names.end(), "/CURRENT"));
    Print("release files", db_->EnableFileDeletions());
    db_->DisableManualCompaction();
    Print("compact", db_->CompactRange({}, nullptr, nullptr).ok());
    db_->EnableManualCompaction();
    PutSome();
    Require("flush", db_->Flush({}));
    Print("compact", db_->CompactRange({}, nullptr, nullptr));
    Print("verify", db_->VerifyChecksum(), db_->Resume());
    Print("set", db_->SetDBOptions({{"max_total_wal_size", "9M"}}),
          db_->SetDBOptions({{"create_if_missing", "false"}}).ok(),
          db_->SetDBOptions({{"write_buffer_size", "9M"}}).ok());
    Print("changed", db_->GetDBOptions().max_total_wal_size);
    std::string identity;
    std::map<std::string, std::string> figures;
    Print("identity", db_->GetDbIdentity(identity),
          db_->GetMapProperty(rdb::DB::Properties::kCFStats, &figures));
    Print("known", identity.empty(), figures.count("compaction.Sum.NumFiles"),
          db_->GetMapProperty("no such", &figures));
    Print("delete files",
          rdb::DeleteFilesInRange(db_.get(), db_->DefaultColumnFamily(),
                                  nullptr, nullptr));
  }

  void LoadOptions() {
    db_.reset();
    rdb::DBOptions database;
    std::vector<rdb::ColumnFamilyDescriptor> families;
    const rdb::ConfigOptions config;
    Print("load none", rdb::LoadLatestOptions(config, path_ + ".none",
                                              &database, &families));
    auto cache = rdb::NewLRUCache(3 << 20);
    Print("load",
          rdb::LoadLatestOptions(config, path_, &database, &families, &cache));
    Print("loaded", database.create_if_missing, database.delayed_write_rate,
          database.max_total_wal_size);
    for (const auto& [name, options] : families) {
      const auto* const table =
          options.table_factory->GetOptions<rdb::BlockBasedTableOptions>();
      Print(" family", name, options.write_buffer_size,
            options.compaction_style, table->block_size,
            table->block_cache == cache);
    }
  }

  const std::string directory_;
  const std::string path_ = directory_ + "/files";
  const std::shared_ptr<Diary> diary_ = std::make_shared<Diary>();
  rdb::Options options_;
  std::unique_ptr<rdb::DB> db_;
};

void UseEnv(const std::string& path) {
  rdb::Env& env = *rdb::Env::Default();
  std::vector<std::string> names;
  uint64_t size = 0;
  bool is_directory = false;
  Print("missing", env.FileExists(path), env.GetChildren(path, &names),
        env.GetFileSize(path, &size), env.DeleteFile(path), env.DeleteDir(path),
        env.RenameFile(path, path + "2"), env.IsDirectory(path, &is_directory));
  Print("create", env.CreateDir(path));
  Print("create twice", env.CreateDir(path));
  Print("create inner", env.CreateDir(path + "/a"));
  Print("rename", env.RenameFile(path + "/a", path + "/b"));
  Print("list", env.GetChildren(path, &names),
        env.IsDirectory(path, &is_directory));
  Print("listed", names.size(), names.at(0), is_directory, env.DeleteDir(path));
  Print("delete", env.DeleteDir(path + "/b"));
  // The job owns the promise, because it may still use that after the wait.
  auto* const has_run = new std::promise<bool>;
  std::future<bool> result = has_run->get_future();
  env.Schedule(
      [](void* given) {
        const std::unique_ptr<std::promise<bool>> promise(
            static_cast<std::promise<bool>*>(given));
        promise->set_value(true);
      },
      has_run);
  Print("scheduled", result.get());
}

void UseObjects() {
  rdb::ConfigOptions config;
  config.ignore_unsupported_options = false;
  std::shared_ptr<rdb::MergeOperator> merger;
  std::shared_ptr<const rdb::SliceTransform> prefixes;
  std::shared_ptr<const rdb::FilterPolicy> filter;
  std::shared_ptr<rdb::TableFactory> tables;
  std::shared_ptr<rdb::Cache> cache;
  const rdb::Comparator* order = nullptr;
  Print("from strings",
        rdb::MergeOperator::CreateFromString(config, "uint64add", &merger),
        rdb::SliceTransform::CreateFromString(config, "capped:2", &prefixes),
        rdb::FilterPolicy::CreateFromString(config, "bloomfilter:9", &filter),
        rdb::TableFactory::CreateFromString(
            config, "id=BlockBasedTable;block_size=512", &tables),
        rdb::Cache::CreateFromString(config, "capacity=5M;num_shard_bits=2",
                                     &cache),
        rdb::Comparator::CreateFromString(
            config, "rocksdb.ReverseBytewiseComparator", &order));
  Print("objects", merger != nullptr, prefixes->Transform("abc"),
        filter != nullptr,
        tables->GetOptions<rdb::BlockBasedTableOptions>()->block_size,
        cache->GetCapacity(), order == rdb::ReverseBytewiseComparator(),
        rdb::MergeOperator::CreateFromString(config, "no such", &merger).ok());
  std::unordered_map<std::string, std::string> map;
  Print("split", rdb::StringToMap("a={", &map),
        rdb::StringToMap("a=1; b={c=2;d=3}", &map));
  Print("parts", map.size(), map["a"],
        map["b"].find("c=2;d=3") != std::string::npos);
  Print("caches",
        rdb::HyperClockCacheOptions(2 << 20, 4096)
            .MakeSharedCache()
            ->GetCapacity(),
        rdb::NewClockCache(3 << 20)->GetCapacity());
  const rdb::WriteBufferManager manager(1 << 20, cache);
  const std::unique_ptr<rdb::RateLimiter> limiter(
      rdb::NewGenericRateLimiter(1 << 20));
  limiter->SetBytesPerSecond(2 << 20);
  Print("limits", manager.enabled(), manager.cost_to_cache(),
        limiter->GetBytesPerSecond());
  const std::unique_ptr<rdb::TableFactory> plain(rdb::NewPlainTableFactory());
  const std::unique_ptr<rdb::MemTableRepFactory> hashed(
      rdb::NewHashSkipListRepFactory(16));
  Print("factories", Slice(plain->Name()), Slice(hashed->Name()),
        Slice(rdb::Options().memtable_factory->Name()));
  PrintAll(rdb::NewEmptyIterator());
  PrintAll(rdb::NewErrorIterator(Status::Busy()));
}

}  // namespace

void UseFilesAndObjects(const std::string& directory, uint64_t seed) {
  UseObjects();
  UseEnv(directory + "/env");
  Files(directory, seed).Run();
}

}  // namespace random_calls
