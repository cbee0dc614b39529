// The options of databases, column families, tables and calls. Their plain
// fields are in the generated base classes; the fields here are objects.
#pragma once

#include <rocksdb/lissom/callbacks.h>
#include <rocksdb/lissom/statistics.h>
#include <rocksdb/lissom/tuning.h>

namespace ROCKSDB_NAMESPACE {

// A Bloom filter. A program cannot supply a filter of its own.
class FilterPolicy final {
 public:
  explicit FilterPolicy(double bits_per_key) : bits_(bits_per_key) {}
  static inline Status CreateFromString(
      const ConfigOptions&, const std::string& text,
      std::shared_ptr<const FilterPolicy>* result);
  const char* Name() const { return "bloomfilter"; }
  double LissomBits() const { return bits_; }

 private:
  double bits_;
};

inline const FilterPolicy* NewBloomFilterPolicy(double bits_per_key,
                                                bool /*block_based*/ = false) {
  return new FilterPolicy(bits_per_key);
}
inline FilterPolicy* NewRibbonFilterPolicy(double bloom_bits_per_key,
                                           int /*bloom_before_level*/ = 0) {
  return new FilterPolicy(bloom_bits_per_key);
}

struct BlockBasedTableOptions : lissom_c::TableFields {
  std::shared_ptr<Cache> block_cache;
  std::shared_ptr<Cache> block_cache_compressed;  // It is ignored.
  std::shared_ptr<const FilterPolicy> filter_policy;
};

// Holds table options. As in RocksDB, all users of a factory share one cache,
// even if the options have none.
class TableFactory final {
 public:
  explicit TableFactory(BlockBasedTableOptions options,
                        const char* name = kBlockBasedTableName())
      : options_(std::move(options)), name_(name) {
    if (options_.block_cache != nullptr) return;
    options_.block_cache = default_cache_ = NewLRUCache(32 << 20);
    reader_cache_ = NewLRUCache(32 << 20);
  }

  static const char* kBlockBasedTableName() { return "BlockBasedTable"; }
  static inline Status CreateFromString(const ConfigOptions&,
                                        const std::string& text,
                                        std::shared_ptr<TableFactory>* result);
  const char* Name() const { return name_; }
  template <typename Wanted>
  Wanted* GetOptions() const {
    return &options_;
  }

  // A forked child may continue to use a read-only database, so that shares no
  // cache with writers unless the program has set one.
  Cache* LissomCache(bool read_only) const {
    const bool is_default = options_.block_cache == default_cache_;
    return (read_only && is_default ? reader_cache_ : options_.block_cache)
        .get();
  }

 private:
  mutable BlockBasedTableOptions options_;
  const char* name_;
  std::shared_ptr<Cache> default_cache_;
  std::shared_ptr<Cache> reader_cache_;
};

inline TableFactory* NewBlockBasedTableFactory(
    const BlockBasedTableOptions& options = BlockBasedTableOptions()) {
  return new TableFactory(options);
}

// Tables always have lissom's format, so these two have no effect.
inline TableFactory* NewPlainTableFactory(const PlainTableOptions& = {}) {
  return new TableFactory({}, "PlainTable");
}
inline TableFactory* NewCuckooTableFactory(const CuckooTableOptions& = {}) {
  return new TableFactory({}, "CuckooTable");
}

// The presets of these three structs are defined in option_handles.h.
struct ColumnFamilyOptions : AdvancedColumnFamilyOptions {
  ColumnFamilyOptions* OptimizeForSmallDb(std::shared_ptr<Cache>* = nullptr);
  ColumnFamilyOptions* OptimizeForPointLookup(uint64_t cache_mebibytes);
  ColumnFamilyOptions* OptimizeLevelStyleCompaction(uint64_t bytes = 512 << 20);
  ColumnFamilyOptions* OptimizeUniversalStyleCompaction(uint64_t = 512 << 20);

  const Comparator* comparator = BytewiseComparator();
  std::shared_ptr<MergeOperator> merge_operator;
  const CompactionFilter* compaction_filter = nullptr;
  std::shared_ptr<CompactionFilterFactory> compaction_filter_factory;
  std::shared_ptr<const SliceTransform> prefix_extractor;
  // The options were loaded from a database that has saved none.
  bool lissom_may_lack_prefixes = false;
  std::shared_ptr<TableFactory> table_factory{NewBlockBasedTableFactory()};
  std::vector<DbPath> cf_paths;
  std::vector<CompressionType> compression_per_level;
  // An option string has turned blob files off, also the automatic ones.
  bool lissom_blob_files_off = false;
  // These are ignored.
  std::shared_ptr<Cache> blob_cache;
  std::shared_ptr<MemTableRepFactory> memtable_factory =
      std::make_shared<SkipListFactory>();
  std::shared_ptr<const SliceTransform>
      memtable_insert_with_hint_prefix_extractor;
  std::vector<std::shared_ptr<TablePropertiesCollectorFactory>>
      table_properties_collector_factories;
  std::shared_ptr<SstPartitionerFactory> sst_partitioner_factory;
  std::shared_ptr<ConcurrentTaskLimiter> compaction_thread_limiter;
  std::vector<int> max_bytes_for_level_multiplier_additional =
      std::vector<int>(7, 1);
};

struct DBOptions : lissom_c::DatabaseFields {
  DBOptions* IncreaseParallelism(int total_threads = 16);
  DBOptions* OptimizeForSmallDb(std::shared_ptr<Cache>* = nullptr);

  Env* env = Env::Default();
  std::shared_ptr<Logger> info_log;
  std::shared_ptr<RateLimiter> rate_limiter;
  std::shared_ptr<WriteBufferManager> write_buffer_manager;
  std::shared_ptr<SstFileManager> sst_file_manager;
  std::shared_ptr<Statistics> statistics;
  std::vector<std::shared_ptr<EventListener>> listeners;
  std::vector<DbPath> db_paths;
  std::shared_ptr<Cache> row_cache;  // It is ignored.
};

struct Options : DBOptions, ColumnFamilyOptions {
  Options() = default;
  Options(const DBOptions& database, const ColumnFamilyOptions& family)
      : DBOptions(database), ColumnFamilyOptions(family) {}
  Options* OptimizeForSmallDb();
  Options* PrepareForBulkLoad();
  inline void Dump(Logger* logger) const;
};

// Only `delimiter` has an effect, so an unknown option is always an error.
struct ConfigOptions {
  enum SanityLevel : unsigned char {
    kSanityLevelNone = 1,
    kSanityLevelLooselyCompatible,
    kSanityLevelExactMatch = 255
  };

  ConfigOptions() = default;
  explicit ConfigOptions(const DBOptions& options) : env(options.env) {}

  bool ignore_unknown_options = false;
  bool ignore_unsupported_options = true;
  bool input_strings_escaped = true;
  bool invoke_prepare_options = true;
  SanityLevel sanity_level = kSanityLevelExactMatch;
  std::string delimiter = ";";
  Env* env = Env::Default();
};

}  // namespace ROCKSDB_NAMESPACE
