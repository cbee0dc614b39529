// The handle of options, which RocksDB uses both for a database and for a
// column family. It only keeps what a program sets; translate_options.h says
// what that means for lissom.
//
// Threads: thread-compatible. A copy shares the callbacks and the resources.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_OPTIONS_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_OPTIONS_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "src/rocksdb/errors.h"
#include "src/rocksdb/metrics/file_manager.h"
#include "src/rocksdb/metrics/statistics.h"
#include "src/rocksdb/options/callbacks.h"
#include "src/rocksdb/resources/resources.h"
#include "src/rocksdb/settings.h"
#include "util/os/descriptor_retries.h"

namespace lissom::rocksdb_c {

struct CompressionSettings {
  int level = 32767;  // This one stands for the default of the codec.
  int dictionary_bytes = 0;
  bool enabled = false;  // Only those of the last level need it.
};

}  // namespace lissom::rocksdb_c

struct rocksdb_dbpath_t {
  std::string path;
};

struct rocksdb_block_based_table_options_t
    : lissom::rocksdb_c::BlockBasedOptionsSettings {
  std::shared_ptr<lissom::rocksdb_c::Cache> cache;
  std::shared_ptr<const rocksdb_filterpolicy_t> filter;
};

struct rocksdb_options_t : lissom::rocksdb_c::OptionsSettings {
  // Of a column family.
  rocksdb_block_based_table_options_t table;
  std::shared_ptr<lissom::rocksdb_c::DefaultCaches> default_caches =
      std::make_shared<lissom::rocksdb_c::DefaultCaches>();
  lissom::rocksdb_c::Order order;
  std::shared_ptr<const lissom::MergeOperator> merge_operator;
  std::shared_ptr<const rocksdb_slicetransform_t> prefix_extractor;
  // The options were loaded from a database that has saved none.
  bool may_lack_prefix_extractor = false;
  std::optional<lissom::rocksdb_c::Filter> filter;
  std::shared_ptr<lissom::CompactionFilterFactory> filter_factory;
  std::vector<int> compression_per_level;
  lissom::rocksdb_c::CompressionSettings of_all_levels;
  lissom::rocksdb_c::CompressionSettings of_last_level;
  lissom::rocksdb_c::FifoCompactionOptionsSettings fifo;
  std::vector<std::string> cf_paths;  // See CheckOneFileSystem.

  // Of a database.
  std::shared_ptr<lissom::FileSystem> files =
      lissom::WithDescriptorRetries(lissom::FileSystem::Posix());
  std::optional<lissom::rocksdb_c::LogTarget> log_target;
  std::shared_ptr<lissom::rocksdb_c::LogRelay> log_relay;
  std::shared_ptr<lissom::RateLimiter> rate_limiter;
  std::shared_ptr<lissom::rocksdb_c::MemtableLimit> memtable_limit;
  std::shared_ptr<lissom::rocksdb_c::FileManager> file_manager;
  // See CheckOneFileSystem. wal_dir is in tuning_values.
  std::vector<std::string> db_paths;
  std::string log_directory;  // Empty: that of the database.
  std::shared_ptr<lissom::rocksdb_c::Statistics> statistics;
  std::vector<std::shared_ptr<const rocksdb_eventlistener_t>> listeners;

  // These two settings follow the CPUs unless the program has set them, even to
  // their defaults.
  bool has_max_background_jobs = false;
  bool has_max_subcompactions = false;
  // Blob files are automatic unless the program has set one of these.
  bool has_enable_blob_files = false;
  bool has_min_blob_size = false;

  std::set<std::string_view> ignored_calls;  // The names are literals.
  // What texts have given to options that only tune and have no setting. It is
  // saved only for a binding that has getters for them.
  std::map<std::string, std::string> tuning_values;
  bool saves_tuning_values = false;
  lissom::rocksdb_c::Mark mark;
};

namespace lissom::rocksdb_c {

// Returns whether the program has asked for no blob files at all.
inline bool TurnsBlobFilesOff(const rocksdb_options_t& options) {
  return options.enable_blob_files == 0 &&
         (options.has_enable_blob_files ||
          (options.has_min_blob_size && options.min_blob_size == 0));
}

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_OPTIONS_H_
