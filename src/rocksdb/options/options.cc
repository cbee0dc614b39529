#include "src/rocksdb/options/options.h"

#include "src/rocksdb/written.h"
#include "util/os/descriptor_retries.h"

namespace lissom::rocksdb_c {
namespace {

std::vector<std::string> PathsOf(const rocksdb_dbpath_t** given, size_t count) {
  std::vector<std::string> paths(count);
  for (size_t i = 0; i < count; ++i) paths[i] = given[i]->path;
  return paths;
}

}  // namespace

rocksdb_options_t* OptionsCreateCopy(rocksdb_options_t* options) {
  return new rocksdb_options_t(*options);
}

// --- Presets. They set what RocksDB's do, so that the getters agree.

void OptionsIncreaseParallelism(rocksdb_options_t* options, int threads) {
  options->max_background_jobs = threads;
  options->has_max_background_jobs = true;
}

void OptionsOptimizeForPointLookup(rocksdb_options_t* options,
                                   uint64_t cache_mebibytes) {
  options->table = {};
  options->table.cache = std::make_shared<Cache>(cache_mebibytes << 20);
  options->memtable_prefix_bloom_size_ratio = 0.02;
  options->memtable_whole_key_filtering = 1;
}

void OptionsOptimizeUniversalStyleCompaction(rocksdb_options_t* options,
                                             uint64_t memtable_bytes) {
  options->write_buffer_size = memtable_bytes / 4;
  options->min_write_buffer_number_to_merge = 2;
  options->max_write_buffer_number = 6;
  options->compaction_style = rocksdb_universal_compaction;
}

void OptionsOptimizeLevelStyleCompaction(rocksdb_options_t* options,
                                         uint64_t memtable_bytes) {
  OptionsOptimizeUniversalStyleCompaction(options, memtable_bytes);
  options->compaction_style = rocksdb_level_compaction;
  options->level0_file_num_compaction_trigger = 2;
  options->target_file_size_base = memtable_bytes / 8;
  options->max_bytes_for_level_base = memtable_bytes;
  // RocksDB also leaves the base level uncompressed, and so a small database.
  options->compression_per_level = {rocksdb_no_compression,
                                    rocksdb_lz4_compression};
}

void OptionsPrepareForBulkLoad(rocksdb_options_t* options) {
  options->disable_auto_compactions = 1;
  options->level0_file_num_compaction_trigger = 1 << 30;
  options->level0_slowdown_writes_trigger = 1 << 30;
  options->level0_stop_writes_trigger = 1 << 30;
  options->soft_pending_compaction_bytes_limit = 0;
  options->hard_pending_compaction_bytes_limit = 0;
  options->max_write_buffer_number = 6;
  options->max_background_flushes = 4;
  options->max_background_compactions = 2;
  options->target_file_size_base = uint64_t{256} << 20;
}

// --- Of a column family

void BlockBasedOptionsSetFilterPolicy(
    rocksdb_block_based_table_options_t* table,
    rocksdb_filterpolicy_t* filter) {
  table->filter.reset(filter);
}

void BlockBasedOptionsSetBlockCache(rocksdb_block_based_table_options_t* table,
                                    rocksdb_cache_t* handle) {
  if (handle != nullptr) table->cache = handle->cache;
}

void OptionsSetBlockBasedTableFactory(
    rocksdb_options_t* options, rocksdb_block_based_table_options_t* table) {
  if (table == nullptr) return;
  options->default_caches = std::make_shared<DefaultCaches>();
  options->table = *table;
}

void OptionsSetComparator(rocksdb_options_t* options,
                          rocksdb_comparator_t* comparator) {
  options->order = comparator == nullptr ? Order() : comparator->order;
}

void OptionsSetMergeOperator(rocksdb_options_t* options,
                             rocksdb_mergeoperator_t* merge_operator) {
  options->merge_operator = TakeOver(merge_operator);
}

void OptionsSetUint64AddMergeOperator(rocksdb_options_t* options) {
  options->merge_operator = MergeOperator::UInt64Add();
}

void OptionsSetPrefixExtractor(rocksdb_options_t* options,
                               rocksdb_slicetransform_t* extractor) {
  options->prefix_extractor = TakeOver(extractor);
  options->may_lack_prefix_extractor = false;
}

void OptionsSetCompactionFilter(rocksdb_options_t* options,
                                rocksdb_compactionfilter_t* handle) {
  options->filter.reset();
  if (handle == nullptr) return;
  if (!handle->filter.ignores_snapshots) Refuse(kFilterWithSnapshots);
  options->filter = handle->filter;
}

void OptionsSetCompactionFilterFactory(
    rocksdb_options_t* options, rocksdb_compactionfilterfactory_t* factory) {
  options->filter_factory = TakeOver(factory);
}

void OptionsSetCompressionPerLevel(rocksdb_options_t* options, const int* kinds,
                                   size_t count) {
  options->compression_per_level.assign(kinds, kinds + count);
}

void OptionsSetCompressionOptions(rocksdb_options_t* options,
                                  int /*window_bits*/, int level,
                                  int /*strategy*/, int dictionary_bytes) {
  options->of_all_levels = {level, dictionary_bytes};
}

void OptionsSetBottommostCompressionOptions(rocksdb_options_t* options,
                                            int /*window_bits*/, int level,
                                            int /*strategy*/,
                                            int dictionary_bytes,
                                            unsigned char enabled) {
  options->of_last_level = {level, dictionary_bytes, enabled != 0};
}

void OptionsSetFifoCompactionOptions(rocksdb_options_t* options,
                                     rocksdb_fifo_compaction_options_t* fifo) {
  options->fifo = static_cast<const FifoCompactionOptionsSettings&>(*fifo);
}

void OptionsSetCfPaths(rocksdb_options_t* options,
                       const rocksdb_dbpath_t** paths, size_t count) {
  options->cf_paths = PathsOf(paths, count);
  options->ignored_calls.insert("options_set_cf_paths");
}

// --- Of a database

rocksdb_dbpath_t* DbpathCreate(const char* path, uint64_t /*target_size*/) {
  return new rocksdb_dbpath_t{path};
}

void OptionsSetDbPaths(rocksdb_options_t* options,
                       const rocksdb_dbpath_t** paths, size_t count) {
  options->db_paths = PathsOf(paths, count);
  options->ignored_calls.insert("options_set_db_paths");
}

void OptionsSetWalDir(rocksdb_options_t* options, const char* directory) {
  options->tuning_values["wal_dir"] = directory;
  options->ignored_calls.insert("options_set_wal_dir");
}

void OptionsSetDbLogDir(rocksdb_options_t* options, const char* directory) {
  options->log_directory = directory;
}

void OptionsSetSstFileManager(rocksdb_options_t* options,
                              rocksdb_sst_file_manager_t* handle) {
  options->file_manager = handle == nullptr ? nullptr : handle->manager;
}

void OptionsSetEnv(rocksdb_options_t* options, rocksdb_env_t* env) {
  options->files =
      env == nullptr ? WithDescriptorRetries(FileSystem::Posix()) : env->files;
}

void OptionsSetInfoLog(rocksdb_options_t* options, rocksdb_logger_t* logger) {
  if (logger == nullptr) return;
  options->log_target = logger->target;
  options->log_relay = logger->relay;
}

rocksdb_logger_t* OptionsGetInfoLog(rocksdb_options_t* options) {
  return new rocksdb_logger_t{options->log_target};
}

void OptionsSetRatelimiter(rocksdb_options_t* options,
                           rocksdb_ratelimiter_t* handle) {
  if (handle == nullptr) return;
  options->rate_limiter = handle->limits_writes ? handle->limiter : nullptr;
  if (!handle->limits_writes) {
    options->ignored_calls.insert("a rate limiter for reads");
  }
}

void OptionsSetWriteBufferManager(rocksdb_options_t* options,
                                  rocksdb_write_buffer_manager_t* manager) {
  options->memtable_limit = manager->limit;
}

}  // namespace lissom::rocksdb_c
