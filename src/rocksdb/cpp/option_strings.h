// Options from and to strings such as "write_buffer_size=4M;ttl=60".
#pragma once

#include <rocksdb/lissom/option_handles.h>

namespace ROCKSDB_NAMESPACE {
namespace lissom_c {

using OptionMap = std::unordered_map<std::string, std::string>;

template <typename Struct>
Status FromText(const Struct& base, const std::string& text, Struct* result) {
  Texts others;  // The options that `Struct` lacks.
  if (!std::is_base_of_v<DBOptions, Struct>)
    AddTexts<DatabaseFields>("", {}, true, others);
  if (std::is_same_v<DBOptions, Struct>) {
    AddFamilyTexts({}, true, others);
    others.insert({{"enable_blob_files", ""},
                   {"min_blob_size", ""},
                   {"lissom_blob_files_off", ""}});
  }
  const auto parse = [&](rocksdb_options_t* handle) {
    return Call(rocksdb_get_options_from_string, handle, text.c_str(), handle);
  };
  return Changed(base, result, parse, others);
}

inline Status FromText(const BlockBasedTableOptions& base,
                       const std::string& text,
                       BlockBasedTableOptions* result) {
  ColumnFamilyOptions family;
  family.table_factory.reset(NewBlockBasedTableFactory(base));
  Status status =
      FromText(family, "block_based_table_factory={" + text + "}", &family);
  if (!status.ok()) return status;
  *result = *family.table_factory->GetOptions<BlockBasedTableOptions>();
  return status;
}

template <typename Map>
std::string Joined(const Map& values, const std::string& delimiter) {
  std::string text;
  for (const auto& [name, value] : values) {
    const bool needs_braces =
        value.find(';') != std::string::npos && value[0] != '{';
    text.append(name).append(needs_braces ? "={" : "=").append(value);
    text.append(needs_braces ? "}" : "").append(delimiter);
  }
  return text;
}

}  // namespace lissom_c

// GetOptionsFromString, GetDBOptionsFromMap and the like. After an error their
// result is unchanged.
#include <rocksdb/lissom/from_text.inc>

// In both, enums are written as numbers.
inline Status GetStringFromDBOptions(std::string* text,
                                     const DBOptions& options,
                                     const std::string& delimiter = ";  ") {
  lissom_c::Texts values;
  lissom_c::AddTexts<lissom_c::DatabaseFields>("", options, true, values);
  *text = lissom_c::Joined(values, delimiter);
  return Status::OK();
}
inline Status GetStringFromColumnFamilyOptions(
    std::string* text, const ColumnFamilyOptions& options,
    const std::string& delimiter = ";  ") {
  lissom_c::Texts values;
  lissom_c::AddFamilyTexts(options, true, values);
  *text = lissom_c::Joined(values, delimiter);
  return Status::OK();
}
inline Status GetStringFromDBOptions(const ConfigOptions& config,
                                     const DBOptions& options,
                                     std::string* text) {
  return GetStringFromDBOptions(text, options, config.delimiter);
}
inline Status GetStringFromColumnFamilyOptions(
    const ConfigOptions& config, const ColumnFamilyOptions& options,
    std::string* text) {
  return GetStringFromColumnFamilyOptions(text, options, config.delimiter);
}

// lissom cannot read RocksDB's OPTIONS files.
template <typename... Arguments>
Status LoadOptionsFromFile(const Arguments&...) {
  return Status::NotSupported("LoadOptionsFromFile");
}

}  // namespace ROCKSDB_NAMESPACE
