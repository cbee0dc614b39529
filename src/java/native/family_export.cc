// The native methods of ExportImportFilesMetaData.java and TableRanges.java.
#include "src/rocksdb/files/family_export.h"

#include <cstdint>
#include <string>
#include <vector>

#include "src/java/native/arguments.h"
#include "src/java/native/fields.h"
#include "src/rocksdb/files/backups.h"
#include "src/rocksdb/files/table_ranges.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

using ExportMetadata = rocksdb_export_import_files_metadata_t;

ExportMetadata* ExportFamily(rocksdb_t* db,
                             rocksdb_column_family_handle_t* family,
                             const char* path) {
  rocksdb_checkpoint_t checkpoint = {db};
  return c::CheckpointExportColumnFamily(&checkpoint, family, path);
}

void ImportExports(rocksdb_t* db, rocksdb_options_t* options, const Bytes& name,
                   const std::vector<int64_t>& addresses, bool moves_files) {
  std::vector<const ExportMetadata*> exports;
  exports.reserve(addresses.size());
  for (const int64_t address : addresses) {
    exports.push_back(Type<ExportMetadata*>::From(address));
  }
  c::ImportFamily(*db, name, *options, exports, moves_files);
}

const Natives kExportNatives("ExportImportFilesMetaData",
                             {Native<ExportFamily>("export"),
                              Native<ImportExports>("importAll"),
                              Native<Delete<ExportMetadata>>("free")});

Fields CompactNamedTables(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                          const std::vector<std::string>& names,
                          int output_level) {
  c::CompactionReport report;
  c::CompactTables(*db, family, names, output_level, report);
  Fields fields;
  AddField(fields, report);
  return fields;
}

const Natives kTableRangeNatives("TableRanges",
                                 {Native<CompactNamedTables>("compact"),
                                  Native<c::ClipFamily>("clip"),
                                  Native<c::DeleteTablesIn>("delete")});

}  // namespace
}  // namespace lissom::java
