// Objects of options from strings, and the options that a database has saved.
#pragma once

#include <rocksdb/lissom/option_strings.h>
#include <rocksdb/lissom/write_batch.h>

namespace ROCKSDB_NAMESPACE {

namespace lissom_c {

// Sets `result` to the `field` of a struct in which `text` has set the option.
template <typename Struct, typename Object>
Status ObjectFromText(const std::string& option, Object Struct::* field,
                      const std::string& text, Object* result) {
  Struct options;
  Status status = FromText(options, option + "={" + text + "}", &options);
  if (status.ok()) *result = options.*field;
  return status;
}

}  // namespace lissom_c

inline Status Comparator::CreateFromString(const ConfigOptions&,
                                           const std::string& text,
                                           const Comparator** result) {
  return lissom_c::ObjectFromText(
      "comparator", &ColumnFamilyOptions::comparator, text, result);
}
inline Status MergeOperator::CreateFromString(
    const ConfigOptions&, const std::string& text,
    std::shared_ptr<MergeOperator>* result) {
  return lissom_c::ObjectFromText(
      "merge_operator", &ColumnFamilyOptions::merge_operator, text, result);
}
inline Status SliceTransform::CreateFromString(
    const ConfigOptions&, const std::string& text,
    std::shared_ptr<const SliceTransform>* result) {
  return lissom_c::ObjectFromText(
      "prefix_extractor", &ColumnFamilyOptions::prefix_extractor, text, result);
}
inline Status TableFactory::CreateFromString(
    const ConfigOptions&, const std::string& text,
    std::shared_ptr<TableFactory>* result) {
  return lissom_c::ObjectFromText(
      "table_factory", &ColumnFamilyOptions::table_factory, text, result);
}
inline Status FilterPolicy::CreateFromString(
    const ConfigOptions&, const std::string& text,
    std::shared_ptr<const FilterPolicy>* result) {
  return lissom_c::ObjectFromText(
      "filter_policy", &BlockBasedTableOptions::filter_policy, text, result);
}
inline Status Cache::CreateFromString(const ConfigOptions&,
                                      const std::string& text,
                                      std::shared_ptr<Cache>* result) {
  return lissom_c::ObjectFromText(
      "block_cache", &BlockBasedTableOptions::block_cache, text, result);
}

// Splits "a=1;b={c=2}" into names and values.
inline Status StringToMap(const std::string& text,
                          lissom_c::OptionMap* result) {
  lissom_c::Records records;
  Status status =
      lissom_c::Call(rocksdb_cpp_split_options, text.c_str(), records.sink());
  if (status.ok()) result->insert(records[0].begin(), records[0].end());
  return status;
}

inline void Options::Dump(Logger* logger) const {
  lissom_c::Texts values;
  lissom_c::AddTexts<lissom_c::DatabaseFields>("", *this, true, values);
  lissom_c::AddFamilyTexts(*this, true, values);
  for (const auto& [name, value] : values) {
    Header(logger, "Options.%s: %s", name.c_str(), value.c_str());
  }
}

// The library accepts all of these, and chooses its own codec for each.
inline std::vector<CompressionType> GetSupportedCompressions() {
  return {kNoCompression,
          kSnappyCompression,
          kZlibCompression,
          kBZip2Compression,
          kLZ4Compression,
          kLZ4HCCompression,
          kZSTD};
}

// As in RocksDB, the program must add its callbacks again. If `cache` is set,
// all families get that block cache.
inline Status LoadLatestOptions(const ConfigOptions& config,
                                const std::string& path, DBOptions* database,
                                std::vector<ColumnFamilyDescriptor>* families,
                                std::shared_ptr<Cache>* cache = nullptr) {
  rocksdb_options_t* of_database = nullptr;
  rocksdb_options_t** of_families = nullptr;
  char** names = nullptr;
  size_t count = 0;
  Status status =
      lissom_c::Call(rocksdb_load_latest_options, path.c_str(),
                     config.env->LissomHandle(), config.ignore_unknown_options,
                     nullptr, &of_database, &count, &names, &of_families);
  if (!status.ok()) return status;
  const auto destroy = [&](rocksdb_options_t* its) {
    rocksdb_load_latest_options_destroy(its, names, of_families, count);
  };
  const std::unique_ptr<rocksdb_options_t, decltype(destroy)> owner(of_database,
                                                                    destroy);
  const auto defaults =
      lissom_c::Own(rocksdb_options_create(), rocksdb_options_destroy);
  const auto read = [&](const rocksdb_options_t* saved) {
    Options options;
    options.env = config.env;
    options.lissom_may_lack_prefixes = rocksdb_cpp_may_lack_prefixes(saved);
    lissom_c::TakeChanges(
        lissom_c::ChangesBetween(defaults.get(), saved, status), options);
    if (cache != nullptr && *cache != nullptr) {
      options.table_factory->GetOptions<BlockBasedTableOptions>()->block_cache =
          *cache;
    }
    return options;
  };
  *database = read(of_database);
  families->clear();
  for (size_t i = 0; i < count; ++i)
    families->emplace_back(names[i], read(of_families[i]));
  return status;
}

// This is the form of RocksDB 7.
inline Status LoadLatestOptions(const std::string& path, Env* env,
                                DBOptions* database,
                                std::vector<ColumnFamilyDescriptor>* families,
                                bool ignore_unknown_options = false,
                                std::shared_ptr<Cache>* cache = nullptr) {
  ConfigOptions config;
  config.env = env;
  config.ignore_unknown_options = ignore_unknown_options;
  return LoadLatestOptions(config, path, database, families, cache);
}

}  // namespace ROCKSDB_NAMESPACE
