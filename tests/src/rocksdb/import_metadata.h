// The metadata with which tests import an exported column family.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_IMPORT_METADATA_H_
#define LISSOM_TESTS_SRC_ROCKSDB_IMPORT_METADATA_H_

#include <rocksdb/c.h>

#include <memory>
#include <string>
#include <vector>

namespace lissom::c_helpers {

using Metadata =
    std::unique_ptr<rocksdb_export_import_files_metadata_t,
                    decltype(&rocksdb_export_import_files_metadata_destroy)>;

// Makes new metadata from nothing but the files' names and their directory.
inline Metadata Rebuilt(const std::string& comparator,
                        const std::string& directory,
                        const std::vector<std::string>& names) {
  Metadata metadata(rocksdb_export_import_files_metadata_create(),
                    rocksdb_export_import_files_metadata_destroy);
  rocksdb_export_import_files_metadata_set_db_comparator_name(
      metadata.get(), comparator.c_str());
  rocksdb_livefiles_t* const files = rocksdb_livefiles_create();
  for (const std::string& name : names) {
    rocksdb_livefile_t* const file = rocksdb_livefile_create();
    rocksdb_livefile_set_name(file, name.c_str());
    rocksdb_livefile_set_directory(file, directory.c_str());
    rocksdb_livefiles_add(files, file);
  }
  rocksdb_export_import_files_metadata_set_files(metadata.get(), files);
  return metadata;
}

}  // namespace lissom::c_helpers

#endif  // LISSOM_TESTS_SRC_ROCKSDB_IMPORT_METADATA_H_
