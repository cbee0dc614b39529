// The functions that open, list, destroy or repair the database in a directory.
#include "src/rocksdb/open/open.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "db/bindings.h"
#include "lissom/repair.h"
#include "lissom/testing/memory_file_system.h"
#include "src/rocksdb/environment.h"
#include "src/rocksdb/files/family_export.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/open/missing_operator.h"
#include "src/rocksdb/open/order_guard.h"
#include "src/rocksdb/open/ttl.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

OpenRequest RequestOf(const rocksdb_options_t* options, const char* path) {
  return {options, path, {{"default", options}}};
}

OpenRequest RequestOf(const rocksdb_options_t* options, const char* path,
                      int count, const char* const* names,
                      const rocksdb_options_t* const* family_options,
                      rocksdb_column_family_handle_t** handles,
                      const int* ttl_seconds = nullptr) {
  OpenRequest request = {.options = options,
                         .path = path,
                         .handles = handles,
                         .is_ttl_db = ttl_seconds != nullptr};
  for (int i = 0; i < count; ++i) {
    request.families.push_back({names[i], family_options[i],
                                ttl_seconds == nullptr ? 0 : ttl_seconds[i]});
  }
  return request;
}

[[noreturn]] void ThrowNoDatabase(const std::string& path) {
  throw Error("IO error: No such file or directory: " + path +
              "/CURRENT: there is no database");
}

std::vector<std::string> StoredFamilies(const Options& options,
                                        const std::string& path) {
  auto names = DB::ListColumnFamilies(options, path);
  if (!names.ok() && LacksDatabase(options, path)) ThrowNoDatabase(path);
  Check(names.status());
  return *std::move(names);
}

void CheckMayCreate(const OpenRequest& request, const Options& options) {
  if (!request.read_only && options.create_if_missing) return;
  if (!LacksDatabase(options, request.path)) return;
  if (request.read_only) ThrowNoDatabase(request.path);
  Reject(request.path +
         "/CURRENT: does not exist (create_if_missing is false)");
}

// lissom opens all families. RocksDB demands that a writer names them, and so
// keeps it from using one with the options of another.
void CheckFamilies(const OpenRequest& request, bool exists, Options& options) {
  std::set<std::string> unnamed = {"default"};
  if (exists) {
    for (const std::string& name : StoredFamilies(options, request.path)) {
      unnamed.insert(name);
    }
  }
  const bool may_create = !request.read_only &&
                          request.options->create_missing_column_families != 0;
  std::set<std::string> named;
  for (const FamilyRequest& family : request.families) {
    if (!named.insert(family.name).second) continue;
    if (unnamed.erase(family.name) == 0 && !may_create) {
      Reject("Column family not found: " + family.name);
    }
  }
  if (unnamed.contains("default") || (!unnamed.empty() && !request.read_only)) {
    Reject("Column families not opened: " + absl::StrJoin(unnamed, ", "));
  }
  for (const std::string& name : unnamed) options.column_families[name] = {};
}

using FamilyHandles =
    std::vector<std::unique_ptr<rocksdb_column_family_handle_t>>;

FamilyHandles AddFamilies(const OpenRequest& request, const Options& options,
                          rocksdb_t& handle) {
  FamilyHandles handles;
  for (const FamilyRequest& family : request.families) {
    const auto found = handle.db->GetColumnFamily(family.name);
    const bool is_default = family.name == "default";
    const ColumnFamilyOptions& its =
        is_default ? options : options.column_families.at(family.name);
    handles.push_back(std::make_unique<rocksdb_column_family_handle_t>());
    std::shared_ptr<const Family>& added = handles.back()->family;
    if (!found.ok()) {
      if (request.read_only) Check(found.status());
      added = CreateFamily(handle, family);
    } else if (added = handle.families.Find(found->id()); added == nullptr) {
      added = AddFamily(handle, {*found, its.comparator, *family.options});
    }
    if (is_default) handle.default_family = added;
  }
  return handles;
}

BindingOptions BindingOptionsOf(const OpenRequest& request) {
  const rocksdb_options_t& given = *request.options;
  BindingOptions binding = {
      .log_notes = NotesOnOptions(given, request.families),
      .can_hold_files = true,
      .close_saves_unlogged = given.avoid_flush_during_shutdown == 0,
      .holds_events = !given.listeners.empty(),
      .checks_saved_settings = false,
      .reserves_sequences = false};
  if (!given.log_directory.empty()) {
    binding.log_path = LogPathIn(given.log_directory, request.path);
  }
  const std::string allows = ValueOfVariable(kRemovalVariable);
  if (allows == "1") {
    binding.spare_files = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
  } else if (!allows.empty() && allows != "0") {
    Reject(absl::StrCat(kRemovalVariable, " cannot be '", allows,
                        "': give 0 or 1"));
  }
  return binding;
}

// RocksDB opens all tables together with the database, so that is when programs
// expect to learn of damage.
void CheckTables(DB& db) {
  const absl::Status status = bindings::OpenAllTables(db);
  if (!absl::IsDataLoss(status)) return;
  throw Error(TextOf(status) +
              ". Without paranoid_checks the database opens, and only reads of "
              "this table fail");
}

std::unique_ptr<DB> OpenEngine(const OpenRequest& request, Options options) {
  const rocksdb_options_t& given = *request.options;
  const BindingOptions binding = BindingOptionsOf(request);
  options.flush_on_close = binding.close_saves_unlogged;
  if (!request.read_only) {
    if (given.file_manager != nullptr) {
      options.listeners.push_back(given.file_manager);
    }
  } else if (options.info_log != nullptr) {
    for (const std::string& line : binding.log_notes) {
      options.info_log->Log(LogLevel::kInfo, line);
    }
  }
  for (;;) {
    auto opened = request.read_only
                      ? DB::OpenReadOnly(options, request.path)
                      : bindings::Open(options, request.path, binding);
    if (AdaptToStoredValues(opened.status(), request, options)) continue;
    if (ReplaceMissingOperator(opened.status(), options)) continue;
    Check(opened.status());
    if (given.max_open_files < 0 && given.paranoid_checks != 0) {
      CheckTables(**opened);
    }
    return *std::move(opened);
  }
}

// Connects the database with the objects that watch it.
void AddToWatchers(const OpenRequest& request, rocksdb_t& handle) {
  const rocksdb_options_t& given = *request.options;
  handle.statistics = given.statistics;
  if (given.statistics != nullptr) given.statistics->Add(*handle.db);
  if (given.file_manager == nullptr || request.read_only) return;
  handle.file_manager = given.file_manager;
  handle.file_manager->Add(*handle.db);
  handle.has_write_rules = true;
}

// No family is changed unless the timestamp suits all of them.
void TrimHistories(const rocksdb_t& handle, const std::string& timestamp) {
  std::vector<std::shared_ptr<const Family>> families = handle.families.All();
  std::erase_if(families, [](const auto& its) { return !its->history; });
  for (const auto& its : families) its->history->CheckNotBelowCutoff(timestamp);
  for (const auto& its : families) its->history->Trim(timestamp);
  handle.CheckRefusal();
}

template <typename Handle = rocksdb_t>
Handle* OpenDatabase(
    const OpenRequest& request, bool needs_empty_log = false,
    std::unique_ptr<Handle> handle = std::make_unique<Handle>()) {
  const rocksdb_options_t& given = *request.options;
  Options options = TranslateDatabase(given, request.families, handle->refusal);
  if (!SetsThreads(given) && options.max_background_jobs > 2)
    handle->filter_mutex = std::make_shared<Mutex>();
  handle->flushes_at_shutdown = given.avoid_flush_during_shutdown == 0;
  handle->is_ttl_db = request.is_ttl_db;
  handle->is_read_only = request.read_only;
  handle->has_transactions = !std::is_same_v<Handle, rocksdb_t>;
  for (const FamilyRequest& each : request.families) {
    CheckSuits(*handle, each);
    if (request.is_ttl_db) {
      ApplyTtl(each, each.name == "default"
                         ? options
                         : options.column_families.at(each.name));
    }
  }
  if (!request.read_only && IsOfMachine(*given.files)) {
    CheckOneFileSystem(given, request.path);
    for (const FamilyRequest& each : request.families) {
      CheckOneFileSystem(*each.options, request.path);
    }
  }
  const bool exists = HasDatabase(options, request.path);
  if (!exists) CheckMayCreate(request, options);
  CheckFamilies(request, exists, options);
  handle->files = WithFileMode(given.files);
  options.file_system = WithOrderGuard(handle->files, handle->refusal);
  CreateParents(*options.file_system, request.path);
  if (exists && request.is_ttl_db && !request.read_only) {
    CheckHasWriteTimes(request, options);
  }
  if (exists && !request.is_ttl_db) CheckIsNoTtlDatabase(request, options);
  handle->memory =
      MemoryShare::Create(given, request.families, request.read_only, options);
  if (request.counts_stalls) {
    handle->stalls = std::make_shared<StallCounter>();
    options.listeners.push_back(handle->stalls);
  }
  if (!given.listeners.empty()) {
    handle->events = std::make_shared<EventRelay>(*handle, given.listeners);
    options.listeners.push_back(handle->events);
  }
  handle->db = OpenEngine(request, options);
  if (given.log_relay != nullptr) {
    given.log_relay->Connect(bindings::InfoLogOf(*handle->db));
  }
  handle->CheckComparators();
  if (needs_empty_log && handle->db->GetMetrics().memtable_entries != 0) {
    throw Error("Corruption: " + request.path +
                " has changes in its WAL, and error_if_wal_file_exists is set");
  }
  handle->path = request.path;
  ApplyWalTtl(given, request.path, *handle->db);
  AddToWatchers(request, *handle);
  FamilyHandles families = AddFamilies(request, options, *handle);
  if (!request.read_only && std::ranges::any_of(families, [](const auto& its) {
        return its->family->history != nullptr;
      })) {
    RemoveRepairMarker(*handle->files, request.path);  // All have seen it.
  }
  if (request.trim_timestamp.has_value()) {
    TrimHistories(*handle, *request.trim_timestamp);
  }
  if (!request.read_only) {
    handle->saved_options = std::make_unique<SavedOptions>(
        OpenedOrSame(options.file_system, request.path), handle->path, given,
        request.families, request.is_ttl_db);
  }
  for (size_t i = 0; i < families.size() && request.handles != nullptr; ++i) {
    request.handles[i] = families[i].release();
  }
  if (handle->events != nullptr) handle->events->Start();
  return handle.release();
}

Options OnlyFileSystem(const rocksdb_options_t& given) {
  Options options;
  options.file_system = given.files;
  return options;
}

}  // namespace

rocksdb_t* OpenWriter(const OpenRequest& request) {
  return OpenDatabase(request);
}

rocksdb_t* OpenReader(OpenRequest request, bool needs_empty_log) {
  request.read_only = true;
  return OpenDatabase(request, needs_empty_log);
}

rocksdb_transactiondb_t* OpenWithLocks(
    const OpenRequest& request, const rocksdb_transactiondb_options_t& locks) {
  auto handle = std::make_unique<rocksdb_transactiondb_t>();
  handle->has_write_rules = true;
  handle->lock_timeout = TimeoutOf(locks.default_lock_timeout);
  handle->transaction_lock_timeout = TimeoutOf(locks.transaction_lock_timeout);
  handle->registry = std::make_shared<TransactionRegistry>();
  handle->registry->max_locks = locks.max_num_locks;
  return OpenDatabase(request, /*needs_empty_log=*/false, std::move(handle));
}

rocksdb_optimistictransactiondb_t* OpenOptimistic(const OpenRequest& request) {
  return OpenDatabase<rocksdb_optimistictransactiondb_t>(request);
}

rocksdb_t* Open(const rocksdb_options_t* options, const char* path) {
  return OpenDatabase(RequestOf(options, path));
}

rocksdb_t* OpenWithTtl(const rocksdb_options_t* options, const char* path,
                       int ttl_seconds) {
  return OpenDatabase({.options = options,
                       .path = path,
                       .families = {{"default", options, ttl_seconds}},
                       .is_ttl_db = true});
}

rocksdb_t* OpenForReadOnly(const rocksdb_options_t* options, const char* path,
                           unsigned char needs_empty_log) {
  return OpenReader(RequestOf(options, path), needs_empty_log != 0);
}

rocksdb_t* OpenAsSecondary(const rocksdb_options_t* options, const char* path,
                           const char* /*own_path*/) {
  return OpenReader(RequestOf(options, path), false);
}

rocksdb_t* OpenColumnFamiliesWithTtl(
    const rocksdb_options_t* options, const char* path, int count,
    const char* const* names, const rocksdb_options_t* const* family_options,
    rocksdb_column_family_handle_t** handles, const int* ttl_seconds) {
  return OpenDatabase(RequestOf(options, path, count, names, family_options,
                                handles, ttl_seconds));
}

rocksdb_t* OpenColumnFamilies(const rocksdb_options_t* options,
                              const char* path, int count,
                              const char* const* names,
                              const rocksdb_options_t* const* family_options,
                              rocksdb_column_family_handle_t** handles) {
  return OpenDatabase(
      RequestOf(options, path, count, names, family_options, handles));
}

rocksdb_t* OpenAndTrimHistory(const rocksdb_options_t* options,
                              const char* path, int count,
                              const char* const* names,
                              const rocksdb_options_t* const* family_options,
                              rocksdb_column_family_handle_t** handles,
                              char* timestamp, size_t size) {
  OpenRequest request =
      RequestOf(options, path, count, names, family_options, handles);
  if (size != 0) request.trim_timestamp.emplace(timestamp, size);
  return OpenDatabase(request);
}

rocksdb_t* OpenForReadOnlyColumnFamilies(
    const rocksdb_options_t* options, const char* path, int count,
    const char* const* names, const rocksdb_options_t* const* family_options,
    rocksdb_column_family_handle_t** handles, unsigned char needs_empty_log) {
  return OpenReader(
      RequestOf(options, path, count, names, family_options, handles),
      needs_empty_log != 0);
}

rocksdb_t* OpenAsSecondaryColumnFamilies(
    const rocksdb_options_t* options, const char* path,
    const char* /*own_path*/, int count, const char* const* names,
    const rocksdb_options_t* const* family_options,
    rocksdb_column_family_handle_t** handles) {
  return OpenReader(
      RequestOf(options, path, count, names, family_options, handles), false);
}

rocksdb_transactiondb_t* TransactiondbOpen(
    const rocksdb_options_t* options,
    const rocksdb_transactiondb_options_t* locks, const char* path) {
  return OpenWithLocks(RequestOf(options, path), *locks);
}

rocksdb_transactiondb_t* TransactiondbOpenColumnFamilies(
    const rocksdb_options_t* options,
    const rocksdb_transactiondb_options_t* locks, const char* path, int count,
    const char* const* names, const rocksdb_options_t* const* family_options,
    rocksdb_column_family_handle_t** handles) {
  return OpenWithLocks(
      RequestOf(options, path, count, names, family_options, handles), *locks);
}

rocksdb_optimistictransactiondb_t* OptimistictransactiondbOpen(
    const rocksdb_options_t* options, const char* path) {
  return OpenOptimistic(RequestOf(options, path));
}

rocksdb_optimistictransactiondb_t* OptimistictransactiondbOpenColumnFamilies(
    const rocksdb_options_t* options, const char* path, int count,
    const char* const* names, const rocksdb_options_t* const* family_options,
    rocksdb_column_family_handle_t** handles) {
  return OpenOptimistic(
      RequestOf(options, path, count, names, family_options, handles));
}

char** ListColumnFamilies(const rocksdb_options_t* given, const char* path,
                          size_t* count) {
  *count = 0;
  return CopyTexts(StoredFamilies(OnlyFileSystem(*given), path), count);
}

void ListColumnFamiliesDestroy(char** names, size_t count) {
  std::for_each_n(names, count, Free);
  Free(names);
}

void DestroyDb(const rocksdb_options_t* given, const char* path) {
  const Options options = OnlyFileSystem(*given);
  const bool has_database = HasDatabase(options, path);
  const absl::Status status = DB::Destroy(options, path);
  // In RocksDB it is no error if there are only other files.
  if (has_database || !absl::IsInvalidArgument(status)) Check(status);
  if (has_database) {
    RemoveImportMarkers(*given->files, path);
    RemoveRepairMarker(*given->files, path);
  }
  // The directory stays if it has other files.
  if (RemoveSavedOptions(*given->files, path)) {
    given->files->RemoveDirectory(path).IgnoreError();
  }
}

void RepairDb(const rocksdb_options_t* given, const char* path) {
  const FamilyRequest families[] = {{"default", given}};
  Options options =
      TranslateDatabase(*given, families, std::make_shared<Refusal>());
  options.file_system = WithFileMode(given->files, /*must_be_valid=*/false);
  HasDatabase(options, path);  // It throws for a database of RocksDB.
  // Without their comparator, the engine refuses families with timestamps.
  if (given->order.has_timestamps) return RepairWithHistories(options, path);
  Check(DB::Repair(options, path));
}

}  // namespace lissom::rocksdb_c
