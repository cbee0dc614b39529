#include "benchmarks/compare/engines.h"

#include <zstd.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "benchmarks/bench/lissom_engine.h"
#include "benchmarks/compare/leveldb_engine.h"
#include "benchmarks/compare/lmdb_engine.h"
#include "benchmarks/compare/null_engine.h"
#include "benchmarks/compare/rocksdb_engine.h"
#include "lissom/comparator.h"
#include "lissom/db.h"
#include "lissom/version.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

constexpr std::string_view kDefaults = "-defaults";
constexpr std::string_view kBlobs = "-blobs";
constexpr std::string_view kTuned = "-tuned";
constexpr std::string_view kMapped = "-mapped";
constexpr std::string_view kMappedTables = "-mmap";
constexpr size_t kMinBlobBytes = 1024;  // Below the values of the part `large`.

// Like the comparators of most programs, it has no heads and no separators.
class VersionedKeysComparator final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return CompareVersionedKeys(a, b);
  }
  std::string_view Name() const override { return kVersionedKeysName; }
  bool EqualKeysHaveEqualBytes() const override { return true; }
};

void SetLissomShape(const ShapeSettings& shape, LissomSettings& lissom) {
  lissom.disable_wal = shape.disable_wal;
  lissom.column_families = shape.column_families;
  if (shape.write_buffer_size > 0) {
    lissom.options.write_buffer_size = shape.write_buffer_size;
  }
  if (shape.table_size > 0) {
    lissom.options.target_file_size_base = shape.table_size;
    lissom.options.max_bytes_for_level_base = 4 * shape.table_size;
  }
  if (shape.prefix_bytes > 0) {
    lissom.options.prefix_extractor =
        PrefixExtractor::FixedLength(shape.prefix_bytes);
  }
  if (shape.versioned_keys) {
    lissom.options.comparator = std::make_shared<VersionedKeysComparator>();
  }
}

absl::StatusOr<std::unique_ptr<Engine>> OpenLissomAlike(
    const EngineSettings& settings) {
  LissomSettings lissom;
  Options& options = lissom.options;
  options.create_if_missing = true;
  options.block_cache_size = settings.cache_size;
  if (settings.shape.has_value()) {
    SetLissomShape(*settings.shape, lissom);
  } else if (!settings.defaults) {
    options.write_buffer_size = settings.write_buffer_size;
    options.max_write_buffer_number = static_cast<int>(settings.write_buffers);
    options.target_file_size_base = settings.table_size;
    options.max_bytes_for_level_base = 4 * settings.table_size;
    options.block_size = settings.block_size;
    options.max_background_jobs = static_cast<int>(settings.background_jobs);
    if (settings.codec != Codec::kFast) {
      options.compression = {settings.codec == Codec::kZstd
                                 ? Compression::Zstd(1)
                                 : Compression::None()};
    } else if (settings.old_format) {
      options.compression = {Compression::None(), Compression::None(),
                             Compression::Zstd(-1)};
    }
    options.map_tables = settings.mapped_tables;
    options.level0_file_num_compaction_trigger = settings.level0_trigger;
    if (settings.blob_files) options.min_blob_size = kMinBlobBytes;
    if (settings.mapped_log) options.map_wal = true;
    options.filter_policy =
        settings.bloom_bits == 0
            ? FilterPolicy::None()
            : FilterPolicy::Bloom(static_cast<double>(settings.bloom_bits));
  }
  if (settings.fresh) {
    LISSOM_RETURN_IF_ERROR(DB::Destroy(options, settings.path));
  }
  return OpenLissom(lissom, settings.path);
}

std::vector<Fact> ParityFacts(std::string_view base,
                              const EngineSettings& settings) {
  const auto number = [](uint64_t value) { return absl::StrCat(value); };
  std::vector<Fact> facts = {{"cache", BytesText(settings.cache_size)}};
  if (base == "lmdb") {
    return {{"flags", "MDB_NOSYNC, MDB_NOTLS, MDB_NORDAHEAD, MDB_NOMEMINIT"}};
  }
  if (settings.defaults) {
    facts.push_back({"all else", "its own defaults"});
    return facts;
  }
  facts.push_back({"memtable", BytesText(settings.write_buffer_size)});
  facts.push_back({"block", BytesText(settings.block_size)});
  facts.push_back({"filter bits a key", number(settings.bloom_bits)});
  facts.push_back({"compression", "none"});
  if (settings.old_format) {
    facts.push_back({"in parts that compress", "None, None, Zstd(-1)"});
  }
  if (settings.dictionary) {
    facts.push_back(
        {"in parts that compress",
         "LZ4; in the last level zstd 3 with 16 KiB of dictionary"});
  }
  facts.push_back(
      {"checksums", base == "leveldb" ? "not verified" : "verified"});
  if (base == "leveldb") {
    facts.push_back({"max_file_size", "64.0 MiB"});
    facts.push_back({"background threads", "1, fixed"});
    return facts;
  }
  facts.push_back({"zstd library", ZSTD_versionString()});
  facts.push_back({"memtables", number(settings.write_buffers)});
  facts.push_back({"background jobs", number(settings.background_jobs)});
  if (settings.mapped_log) facts.push_back({"map_wal", "true"});
  if (settings.mapped_tables) {
    facts.push_back(
        {base == "lissom" ? "map_tables" : "allow_mmap_reads", "true"});
  }
  if (base == "lissom") {
    facts.push_back({"min_blob_size",
                     settings.blob_files ? number(kMinBlobBytes) : "auto"});
  }
  if (base == "rocksdb") {
    facts.push_back({"index and filters", "held by readers, charged to cache"});
    facts.push_back({"level_compaction_dynamic_level_bytes", "true"});
    facts.push_back({"enable_pipelined_write", "false"});
    facts.push_back({"allow_concurrent_memtable_write",
                     settings.writers > 1 ? "true" : "false"});
    if (settings.blob_files) facts.push_back({"enable_blob_files", "true"});
    if (settings.tuned) {
      facts.push_back({"cache's kind", "HyperClockCache"});
      facts.push_back({"data_block_index_type", "binary and hash"});
      facts.push_back({"memtable_whole_key_filtering", "5 % of the memtable"});
    }
  }
  return facts;
}

std::string VersionOf(std::string_view base) {
  if (base == "lissom") return LISSOM_VERSION;
  if (base == "rocksdb") return RocksDbVersion();
  if (base == "leveldb") return LevelDbVersion();
  if (base == "lmdb") return LmdbVersion();
  return "";
}

// The name without what stands behind it, which goes to the settings.
std::string_view BaseOf(std::string_view name, EngineSettings& settings) {
  settings.defaults = name.ends_with(kDefaults);
  settings.blob_files = name.ends_with(kBlobs);
  settings.mapped_log = name.ends_with(kMapped);
  settings.tuned = name.ends_with(kTuned);
  settings.mapped_tables = name.ends_with(kMappedTables);
  settings.old_format = name == "lissom-old";
  settings.dictionary = name == "rocksdb-zstd";
  return name.substr(0, name.find('-'));
}

}  // namespace

const std::vector<std::string>& EngineNames() {
  static const std::vector<std::string>& names =
      *new std::vector<std::string>{"lissom",
                                    "rocksdb",
                                    "leveldb",
                                    "lmdb",
                                    "null",
                                    "lissom-defaults",
                                    "rocksdb-defaults",
                                    "leveldb-defaults",
                                    "rocksdb-blobs",
                                    "rocksdb-tuned",
                                    "lissom-blobs",
                                    "lissom-mapped",
                                    "lissom-mmap",
                                    "rocksdb-mmap",
                                    "lissom-old",
                                    "rocksdb-zstd"};
  return names;
}

std::vector<std::string> EnginesThatCompress(std::vector<std::string> engines) {
  std::erase_if(engines, [](const std::string& engine) {
    return !engine.starts_with("lissom") && !engine.starts_with("rocksdb");
  });
  return engines;
}

std::string_view EngineWithSameFiles(std::string_view name) {
  if (name.ends_with(kMappedTables)) name.remove_suffix(kMappedTables.size());
  return name;
}

absl::StatusOr<std::unique_ptr<Engine>> OpenEngine(std::string_view name,
                                                   EngineSettings settings) {
  const std::vector<std::string>& names = EngineNames();
  if (std::find(names.begin(), names.end(), name) == names.end()) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no engine '", ToAbsl(name),
                     "'; there are: ", absl::StrJoin(names, ", ")));
  }
  const std::string_view base = BaseOf(name, settings);
  if (base == "lissom") return OpenLissomAlike(settings);
  if (base == "rocksdb") return OpenRocksDb(settings);
  if (base == "leveldb") return OpenLevelDb(settings);
  if (base == "lmdb") return OpenLmdb(settings);
  return NewNullEngine(100);
}

absl::StatusOr<Partitions> OpenPartitions(std::string_view name,
                                          const EngineSettings& settings,
                                          size_t count) {
  if (count > 1) {
    std::error_code ignored;  // The first open reports it.
    std::filesystem::create_directory(settings.path, ignored);
  }
  Partitions partitions(count);
  for (size_t i = 0; i < count; ++i) {
    EngineSettings own = settings;
    own.cache_size /= count;
    if (count > 1) absl::StrAppend(&own.path, "/", i);
    LISSOM_ASSIGN_OR_RETURN(partitions[i], OpenEngine(name, own));
  }
  return partitions;
}

EngineFacts FactsOf(std::string_view name, const EngineSettings& settings) {
  EngineSettings own = settings;
  const std::string_view base = BaseOf(name, own);
  EngineFacts facts{
      .engine = std::string(name), .version = VersionOf(base), .settings = {}};
  if (base != "null") facts.settings = ParityFacts(base, own);
  return facts;
}

}  // namespace lissom::bench
