// The native methods that open and close databases and column families.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "src/java/native/arguments.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/open/open.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

// As in Opening.java.
enum class OpenMode : uint8_t {
  kWriter,
  kReader,
  kReaderWithoutLog,
  kLocks,
  kOptimistic
};

constexpr const char* kWayFromRocksDb =
    " contains a RocksDB database, whose files lissom cannot open. Nothing was "
    "changed. Copy it with `lissom import NEW OLD`. Kafka Streams: "
    "alternatively, remove the state directory, which is then restored from "
    "the changelog. Flink: take a canonical savepoint with RocksDB's jar, and "
    "start from it. Spark: start a new query with a new checkpoint location. "
    "The cause: ";

// Returns no names if there is no database.
std::vector<Bytes> ListFamilies(const rocksdb_options_t* given,
                                const std::string& path) {
  Options options;
  options.file_system = given->files;
  const auto names = DB::ListColumnFamilies(options, path);
  if (names.ok()) return {names->begin(), names->end()};
  if (c::LacksDatabase(options, path)) return {};
  if (c::HasKind(names.status(), ErrorKind::kForeignFiles)) {
    c::Reject(path + kWayFromRocksDb + std::string(names.status().message()));
  }
  c::Throw(names.status());
}

rocksdb_t* OpenInMode(const c::OpenRequest& request, OpenMode mode,
                      const std::vector<int64_t>& lock_limits) try {
  if (mode == OpenMode::kWriter) return c::OpenWriter(request);
  if (mode == OpenMode::kOptimistic) return c::OpenOptimistic(request);
  if (mode != OpenMode::kLocks) {
    return c::OpenReader(request, mode == OpenMode::kReaderWithoutLog);
  }
  rocksdb_transactiondb_options_t locks;
  locks.default_lock_timeout = lock_limits.at(0);
  locks.transaction_lock_timeout = lock_limits.at(1);
  locks.max_num_locks = lock_limits.at(2);
  return c::OpenWithLocks(request, locks);
} catch (const c::Error&) {
  // For a database of RocksDB, this has the advice that Java's users need.
  if (request.options->files->GetFileInfo(request.path + "/CURRENT").ok()) {
    ListFamilies(request.options, request.path);
  }
  throw;
}

rocksdb_t* OpenForJava(const rocksdb_options_t* options,
                       const std::string& path, const std::vector<Bytes>& names,
                       const std::vector<int64_t>& family_options,
                       const std::vector<int64_t>& ttl_seconds, int mode,
                       const std::vector<int64_t>& lock_limits) {
  c::OpenRequest request = {.options = options,
                            .path = path,
                            .is_ttl_db = !ttl_seconds.empty(),
                            .counts_stalls = true};
  for (size_t i = 0; i < names.size(); ++i) {
    request.families.push_back(
        {names[i], Type<rocksdb_options_t*>::From(family_options.at(i)),
         request.is_ttl_db ? static_cast<int>(ttl_seconds.at(i)) : 0});
  }
  return OpenInMode(request, static_cast<OpenMode>(mode), lock_limits);
}

void AwaitListenersOf(rocksdb_t* db) { db->AwaitListeners(); }

// This also ends the calls that wait in other threads.
void CloseEngine(rocksdb_t* db) {
  db->SettleSavedOptions();
  c::Check(db->db->Close());
  db->CheckComparators();
}

rocksdb_column_family_handle_t* FindFamily(rocksdb_t* db, const Bytes& name) {
  auto family = db->families.Find(c::Check(db->db->GetColumnFamily(name)).id());
  if (family == nullptr) c::Reject("Column family not found: " + name);
  return new rocksdb_column_family_handle_t{std::move(family)};
}

void CreateNamedFamily(rocksdb_t* db, rocksdb_options_t* options,
                       const Bytes& name, int ttl_seconds) {
  c::CreateFamily(*db, {name, options, ttl_seconds});
  db->saved_options->SetFamily(name, *options);
}

const Natives kOpeningNatives("Opening", {Native<OpenForJava>("open"),
                                          Native<ListFamilies>("list"),
                                          Native<c::DestroyDb>("destroy"),
                                          Native<Delete<rocksdb_t>>("free")});
const Natives kRocksDbNatives("RocksDB",
                              {Native<AwaitListenersOf>("awaitListeners"),
                               Native<CloseEngine>("closeEngine"),
                               Native<CreateNamedFamily>("createFamily"),
                               Native<c::DropColumnFamily>("dropFamily")});
const Natives kFamilyHandleNatives(
    "ColumnFamilyHandle",
    {Native<FindFamily>("find"), Native<c::ColumnFamilyHandleGetId>("idOf"),
     Native<Delete<rocksdb_column_family_handle_t>>("free")});

}  // namespace
}  // namespace lissom::java
