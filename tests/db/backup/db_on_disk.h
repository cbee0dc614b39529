// What the tests of backups and of repairs share: databases in memory that
// compact only on request, and their whole content as a value.
#ifndef LISSOM_TESTS_DB_BACKUP_DB_ON_DISK_H_
#define LISSOM_TESTS_DB_BACKUP_DB_ON_DISK_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/merge_operator.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::db_on_disk {

// The values by family and key.
using Content = std::map<std::pair<std::string, std::string>, std::string>;

inline void Must(const absl::Status& status, int line = __builtin_LINE()) {
  EXPECT_OK(status) << status << " in line " << line;
}
template <typename T>
T Must(absl::StatusOr<T> result, int line = __builtin_LINE()) {
  Must(result.status(), line);
  return std::move(result).value();
}

inline Options OptionsOn(std::shared_ptr<FileSystem> files) {
  Options options;
  options.file_system = std::move(files);
  options.executor = std::make_shared<SimulatedExecutor>(1);
  options.info_log = std::make_shared<NullLogger>();
  options.merge_operator = MergeOperator::StringAppend(',');
  options.disable_auto_compactions = true;
  options.write_buffer_size = 64 << 10;
  options.block_size = 1024;
  options.compression = {Compression::None()};
  return options;
}

inline std::unique_ptr<DB> Create(Options options) {
  options.create_if_missing = true;
  return Must(DB::Open(options, "/db"));
}

inline std::string Key(int i) { return std::to_string(100000 + i); }

inline void PutKeys(DB& db, int begin, int end, const std::string& value) {
  WriteBatch batch;
  for (int i = begin; i < end; ++i) batch.Put(Key(i), value + Key(i));
  Must(db.Write({}, batch));
}

inline Content ContentOf(DB& db) {
  Content content;
  for (const std::string& name : db.ColumnFamilyNames()) {
    const auto it = db.NewIterator({}, Must(db.GetColumnFamily(name)));
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      content[{name, std::string(it->key())}] = it->value();
    }
    Must(it->status());
  }
  return content;
}

inline Content ContentAt(const Options& options, const std::string& path) {
  const std::unique_ptr<DB> db = Must(DB::Open(options, path));
  Must(db->VerifyChecksums());
  return ContentOf(*db);
}

// The files whose paths contain both texts.
inline std::vector<std::string> FilesWith(const MemoryFileSystem& files,
                                          std::string_view text,
                                          std::string_view other = "") {
  std::vector<std::string> paths = files.Files();
  std::erase_if(paths, [&](const std::string& path) {
    return path.find(text) == path.npos || path.find(other) == path.npos;
  });
  return paths;
}

// The bytes of all files but the locks.
inline std::map<std::string, std::string> BytesOf(
    const MemoryFileSystem& files) {
  std::map<std::string, std::string> all;
  for (const std::string& path : files.Files()) {
    if (!path.ends_with("LOCK")) all[path] = Must(files.GetBytes(path));
  }
  return all;
}

inline std::vector<CrashPolicy> PowerCuts(uint64_t seed) {
  return {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
          CrashPolicy::Torn(seed)};
}

}  // namespace lissom::db_on_disk

#endif  // LISSOM_TESTS_DB_BACKUP_DB_ON_DISK_H_
