// A database with timestamps on a file system in memory, for tests.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_FIXTURE_H_
#define LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_FIXTURE_H_

#include <memory>
#include <optional>
#include <string>

#include "lissom/testing/memory_file_system.h"
#include "src/rocksdb/open/database.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/src/rocksdb/timestamp_store.h"

namespace lissom::c_helpers {

inline auto IsInvalid(const std::string& what) {
  return testing::AllOf(testing::StartsWith("Invalid argument: "),
                        testing::HasSubstr(what));
}

// A store in memory.
class MemoryStore : public TimestampStore {
 public:
  explicit MemoryStore(const std::shared_ptr<FileSystem>& files,
                       const std::string& its_path = "/db",
                       bool reversed = false)
      : TimestampStore(its_path, nullptr, reversed) {
    plain->files = files;
    options->files = files;
  }
};

inline std::shared_ptr<MemoryFileSystem> NewFiles() {
  return std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
}

class Timestamps : public testing::Test {
 protected:
  Timestamps() {
    rocksdb_options_set_disable_auto_compactions(store_.options, 1);
    EXPECT_EQ(store_.Open(), "");
  }

  void Write(const std::string& key, uint64_t time,
             const std::optional<std::string>& value) const {
    ASSERT_EQ(store_.Write(key, time, value), "");
  }
  std::string Write(rocksdb_writebatch_t* batch) const {
    return ErrorOf(rocksdb_write, store_.db, store_.write, batch);
  }
  Metrics metrics() const { return store_.db->db->GetMetrics(); }

  const std::shared_ptr<MemoryFileSystem> files_ = NewFiles();
  MemoryStore store_{files_};
};

}  // namespace lissom::c_helpers

#endif  // LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_FIXTURE_H_
