// Passes options to the library, and reads them back after a preset or a string
// has changed them there. Plain fields travel as text, by their names.
#pragma once

#include <rocksdb/lissom/callback_handles.h>
#include <rocksdb/lissom/options.h>

namespace ROCKSDB_NAMESPACE {
namespace lissom_c {

using OptionsHandle = Owner<rocksdb_options_t>;

template <typename Function>
void SetPaths(const std::vector<DbPath>& paths, Function set,
              rocksdb_options_t* to) {
  std::vector<Owner<rocksdb_dbpath_t>> owners;
  std::vector<const rocksdb_dbpath_t*> handles;
  for (const auto& [path, bytes] : paths) {
    owners.push_back(Own(rocksdb_dbpath_create(path.c_str(), bytes),
                         rocksdb_dbpath_destroy));
    handles.push_back(owners.back().get());
  }
  set(to, handles.data(), handles.size());
}

// Adds what a family's options have as text, which excludes the callbacks.
inline void AddFamilyTexts(const ColumnFamilyOptions& family, bool all,
                           Texts& texts) {
  AddTexts<AdvancedColumnFamilyOptions>("", family, all, texts);
  // In a string, the defaults of these two would turn automatic blob files off.
  if (!family.enable_blob_files) texts.erase("enable_blob_files");
  if (family.min_blob_size == 0) texts.erase("min_blob_size");
  if (family.lissom_blob_files_off) texts.emplace("enable_blob_files", "false");
  for (const CompressionType type : family.compression_per_level) {
    std::string& levels = texts["compression_per_level"];
    levels += (levels.empty() ? "" : ":") + TextOf(type);
  }
  if (family.comparator == ReverseBytewiseComparator()) {
    texts["comparator"] = family.comparator->Name();
  }
  if (family.merge_operator && family.merge_operator->LissomId()) {
    texts["merge_operator"] = family.merge_operator->LissomId();
  }
  if (family.prefix_extractor && family.prefix_extractor->LissomId()) {
    texts["prefix_extractor"] = family.prefix_extractor->LissomId();
  }
  // LOG lists these as ignored.
  if (family.memtable_factory &&
      family.memtable_factory->Name() != Slice("SkipListFactory")) {
    texts["memtable_factory"] = family.memtable_factory->Name();
  }
  if (family.sst_partitioner_factory)
    texts["sst_partitioner_factory"] = family.sst_partitioner_factory->Name();
  if (!family.table_properties_collector_factories.empty()) {
    texts["table_properties_collectors"] = "CompactOnDeletionCollector";
  }
  if (family.table_factory == nullptr) return;
  if (family.table_factory->Name() !=
      Slice(TableFactory::kBlockBasedTableName())) {
    texts["table_factory"] = family.table_factory->Name();
  }
  const auto& table =
      *family.table_factory->GetOptions<BlockBasedTableOptions>();
  AddTexts<TableFields>("table_factory.", table, all, texts);
  if (table.filter_policy != nullptr) {
    texts["table_factory.filter_policy"] =
        "bloomfilter:" + TextOf(table.filter_policy->LissomBits());
  }
}

// Returns the options with which to open a database. If they have no logger, or
// that of another database's LOG, they get a new one.
inline DBOptions WithLogger(DBOptions options) {
  if (!options.info_log || options.info_log->LissomHandle()) {
    options.info_log = std::make_shared<FileLogger>(options.info_log_level);
  }
  return options;
}

inline void SetObjects(const DBOptions& from, rocksdb_options_t* to) {
  if (from.env) rocksdb_options_set_env(to, from.env->LissomHandle());
  if (from.info_log && from.info_log->LissomHandle()) {
    rocksdb_options_set_info_log(to, from.info_log->LissomHandle());
  } else if (from.info_log) {
    const auto logger = Own(
        rocksdb_logger_create_callback_logger(0, LogLine, from.info_log.get()),
        rocksdb_logger_destroy);
    rocksdb_options_set_info_log(to, logger.get());
  }
  if (from.rate_limiter) {
    rocksdb_options_set_ratelimiter(to, from.rate_limiter->LissomHandle());
  }
  if (const auto& manager = from.write_buffer_manager) {
    rocksdb_options_set_write_buffer_manager(to, manager->LissomHandle());
  }
  if (from.row_cache) rocksdb_options_set_row_cache(to, nullptr);  // For LOG.
  if (const auto& manager = from.sst_file_manager) {
    rocksdb_options_set_sst_file_manager(to, manager->LissomHandle());
  }
  if (const auto& statistics = from.statistics) {
    rocksdb_cpp_share_statistics(statistics->LissomHandle(), to);
    rocksdb_options_set_statistics_level(to, statistics->get_stats_level());
  }
  SetPaths(from.db_paths, rocksdb_options_set_db_paths, to);
}

inline Status SetCallbacks(const ColumnFamilyOptions& from,
                           const std::shared_ptr<Logger>& logger,
                           rocksdb_options_t* to) {
  if (from.merge_operator && !from.merge_operator->LissomId()) {
    rocksdb_options_set_merge_operator(
        to, NewMergeHandle(from.merge_operator, logger));
  }
  if (from.prefix_extractor && !from.prefix_extractor->LissomId()) {
    rocksdb_options_set_prefix_extractor(
        to, PrefixState::NewHandle({{}, from.prefix_extractor},
                                   PrefixState::Create));
  }
  if (from.compaction_filter || from.compaction_filter_factory) {
    rocksdb_options_set_compaction_filter_factory(
        to, FactoryState::NewHandle(
                {{}, from.compaction_filter, from.compaction_filter_factory},
                rocksdb_compactionfilterfactory_create, FactoryState::Create));
  }
  const Comparator* const order = from.comparator;
  if (order == nullptr || order == BytewiseComparator() ||
      order == ReverseBytewiseComparator()) {
    return Status::OK();
  }
  return Call(rocksdb_cpp_set_comparator, to, const_cast<Comparator*>(order),
              Compare, order->Name());
}

// Returns a handle that borrows the logger, the comparator and a single filter.
// An error goes into `status`, unless that already has one.
inline OptionsHandle HandleOf(const DBOptions& database,
                              const ColumnFamilyOptions& family, Status& status,
                              bool read_only = false) {
  OptionsHandle handle =
      Own(rocksdb_cpp_create_options(family.lissom_may_lack_prefixes),
          rocksdb_options_destroy);
  if (Cache* const cache = family.table_factory
                               ? family.table_factory->LissomCache(read_only)
                               : nullptr) {
    const auto table = Own(rocksdb_block_based_options_create(),
                           rocksdb_block_based_options_destroy);
    rocksdb_block_based_options_set_block_cache(table.get(),
                                                cache->LissomHandle());
    rocksdb_options_set_block_based_table_factory(handle.get(), table.get());
  }
  Texts texts;
  AddTexts<DatabaseFields>("", database, false, texts);
  AddFamilyTexts(family, false, texts);
  for (const auto& [name, value] : texts) {
    status.UpdateIfOk(Call(rocksdb_cpp_assign_option, handle.get(),
                           name.c_str(), value.c_str()));
  }
  // A field does not show whether the program has assigned it, so the number
  // of jobs never follows the CPUs.
  rocksdb_options_set_max_background_jobs(handle.get(),
                                          database.max_background_jobs);
  SetObjects(database, handle.get());
  SetPaths(family.cf_paths, rocksdb_options_set_cf_paths, handle.get());
  status.UpdateIfOk(SetCallbacks(family, database.info_log, handle.get()));
  return handle;
}

inline void TakeTableChanges(const Texts& changes,
                             ColumnFamilyOptions& family) {
  const std::string prefix = "table_factory.";
  const auto first = changes.lower_bound(prefix);
  if (first == changes.end() || !Slice(first->first).starts_with(prefix))
    return;
  BlockBasedTableOptions table;
  if (family.table_factory) {
    table = *family.table_factory->GetOptions<BlockBasedTableOptions>();
  }
  TakeTexts<TableFields>(prefix, changes, table);
  for (const auto& [name, value] : changes) {
    double number = 0;  // The capacity, or the bits after "bloomfilter:".
    Parse(value.substr(value.find(':') + 1), number);
    if (name == prefix + "block_cache") {
      table.block_cache =
          value.empty() ? nullptr : NewLRUCache(static_cast<size_t>(number));
    } else if (name == prefix + "filter_policy") {
      table.filter_policy.reset(value.empty() ? nullptr
                                              : NewBloomFilterPolicy(number));
    }
  }
  family.table_factory.reset(NewBlockBasedTableFactory(table));
}

inline void TakeChanges(const Texts& changes, Options& options) {
  TakeTexts<DatabaseFields>("", changes, options);
  TakeTexts<AdvancedColumnFamilyOptions>("", changes, options);
  TakeTableChanges(changes, options);
  for (const auto& [name, value] : changes) {
    if (name == "comparator") {
      options.comparator = value == BytewiseComparator()->Name()
                               ? BytewiseComparator()
                               : ReverseBytewiseComparator();
    } else if (name == "merge_operator") {
      options.merge_operator.reset(value.empty() ? nullptr
                                                 : new StockOperator(value));
    } else if (name == "prefix_extractor") {
      options.prefix_extractor.reset(value.empty() ? nullptr
                                                   : new StockPrefix(value));
    } else if (name == "rate_limiter_bytes_per_sec") {
      int64_t rate = 0;
      Parse(value, rate);
      options.rate_limiter.reset(rate ? NewGenericRateLimiter(rate) : nullptr);
    } else if (name == "compaction_filter_factory") {
      options.compaction_filter_factory.reset();
    } else if (name == "lissom_blob_files_off") {
      options.lissom_blob_files_off = value == "1";
    } else if (name == "compression_per_level") {
      options.compression_per_level.clear();
      std::istringstream levels(value);
      for (std::string type; std::getline(levels, type, ':');) {
        Parse(type, options.compression_per_level.emplace_back());
      }
    }
  }
}

// Each of the three structs becomes Options, and is assigned back from them.
inline Options Whole(const Options& options) { return options; }
inline Options Whole(const DBOptions& database) { return {database, {}}; }
inline Options Whole(const ColumnFamilyOptions& family) { return {{}, family}; }

inline Texts ChangesBetween(const rocksdb_options_t* before,
                            const rocksdb_options_t* after, Status& status) {
  size_t count = 0;
  char* error = nullptr;
  char** const listed =
      rocksdb_cpp_changed_options(before, after, &count, &error);
  status.UpdateIfOk(StatusOf(error));
  if (listed == nullptr) return {};
  const std::vector<std::string> texts = TakeTexts(listed, count);
  Texts changes;
  for (size_t i = 0; i < count; i += 2) changes[texts[i]] = texts[i + 1];
  return changes;
}

// Sets `result` to `base` with what `change` does to a handle of these options.
template <typename Struct, typename Change>
Status Changed(const Struct& base, Struct* result, Change change,
               const Texts& forbidden = {}) {
  Options options = Whole(base);
  Status status;
  const OptionsHandle before = HandleOf(options, options, status);
  const OptionsHandle after =
      Own(rocksdb_options_create_copy(before.get()), rocksdb_options_destroy);
  if (!status.UpdateIfOk(change(after.get())).ok()) return status;
  const Texts changes = ChangesBetween(before.get(), after.get(), status);
  if (!status.ok()) return status;
  for (const auto& [name, value] : changes) {
    if (forbidden.count(name) == 0) continue;
    return Status::InvalidArgument("another struct has this option", name);
  }
  TakeChanges(changes, options);
  *result = static_cast<const Struct&>(options);
  return Status::OK();
}

// A preset fails only for options with which Open fails too.
template <typename Struct, typename Function, typename... Arguments>
Struct* Preset(Struct* options, Function preset, Arguments... arguments) {
  Changed(*options, options, [&](rocksdb_options_t* handle) {
    preset(handle, arguments...);
    return Status::OK();
  });
  return options;
}

}  // namespace lissom_c

inline ColumnFamilyOptions* ColumnFamilyOptions::OptimizeForPointLookup(
    uint64_t cache_mebibytes) {
  return lissom_c::Preset(this, rocksdb_options_optimize_for_point_lookup,
                          cache_mebibytes);
}
inline ColumnFamilyOptions* ColumnFamilyOptions::OptimizeLevelStyleCompaction(
    uint64_t bytes) {
  lissom_c::Preset(this, rocksdb_options_optimize_level_style_compaction,
                   bytes);
  // Programs then index it by level.
  if (!compression_per_level.empty() && num_levels > 0) {
    const CompressionType last = compression_per_level.back();
    compression_per_level.resize(static_cast<size_t>(num_levels), last);
  }
  return this;
}
inline ColumnFamilyOptions*
ColumnFamilyOptions::OptimizeUniversalStyleCompaction(uint64_t bytes) {
  return lissom_c::Preset(
      this, rocksdb_options_optimize_universal_style_compaction, bytes);
}
inline ColumnFamilyOptions* ColumnFamilyOptions::OptimizeForSmallDb(
    std::shared_ptr<Cache>* cache) {
  lissom_c::Preset(this, rocksdb_cpp_optimize_for_small_db);
  if (cache == nullptr || table_factory == nullptr) return this;
  auto table = *table_factory->GetOptions<BlockBasedTableOptions>();
  table.block_cache = *cache;
  table_factory.reset(NewBlockBasedTableFactory(table));
  return this;
}
inline DBOptions* DBOptions::OptimizeForSmallDb(std::shared_ptr<Cache>* cache) {
  write_buffer_manager =
      std::make_shared<WriteBufferManager>(0, cache ? *cache : nullptr);
  return lissom_c::Preset(this, rocksdb_cpp_optimize_for_small_db);
}
inline DBOptions* DBOptions::IncreaseParallelism(int total_threads) {
  return lissom_c::Preset(this, rocksdb_options_increase_parallelism,
                          total_threads);
}
inline Options* Options::OptimizeForSmallDb() {
  return lissom_c::Preset(this, rocksdb_cpp_optimize_for_small_db);
}
inline Options* Options::PrepareForBulkLoad() {
  return lissom_c::Preset(this, rocksdb_options_prepare_for_bulk_load);
}

}  // namespace ROCKSDB_NAMESPACE
