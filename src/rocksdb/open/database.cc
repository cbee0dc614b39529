#include "src/rocksdb/open/database.h"

#include <tuple>
#include <utility>

#include "db/bindings.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/open/ttl.h"
#include "src/rocksdb/written.h"

rocksdb_t::~rocksdb_t() {
  saved_options.reset();  // While the directory is locked.
  // Callbacks may read through this handle until the engine is closed.
  if (db != nullptr) db->Close().IgnoreError();  // LOG has the error.
  order_watcher.reset();
  if (statistics != nullptr) statistics->Remove(*db);
  if (file_manager != nullptr) file_manager->Remove(*db);
  memory.reset();
  // Unlike reset, this leaves `db` set for a logger that the destructor calls.
  delete db.get();
  std::ignore = db.release();
  if (events != nullptr) events->End();
}

void rocksdb_t::ThrowRefusal(const char* text) {
  throw lissom::rocksdb_c::Error(text);
}

void rocksdb_t::NoteNewTables() const {
  if (file_manager != nullptr) file_manager->NoteChange();
}

namespace lissom::rocksdb_c {

std::shared_ptr<const Family> FamilyList::Add(Family family) {
  auto added = std::make_shared<const Family>(std::move(family));
  MutexLock lock(mu_);
  if (added->history != nullptr) with_timestamps_.insert(added->handle.id());
  return by_id_[added->handle.id()] = added;
}

void FamilyList::Remove(uint32_t id) {
  MutexLock lock(mu_);
  by_id_.erase(id);
}

std::shared_ptr<const Family> FamilyList::Find(uint32_t id) const {
  MutexLock lock(mu_);
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

std::vector<std::shared_ptr<const Family>> FamilyList::All() const {
  MutexLock lock(mu_);
  std::vector<std::shared_ptr<const Family>> all;
  all.reserve(by_id_.size());
  for (const auto& [id, family] : by_id_) all.push_back(family);
  return all;
}

bool FamilyList::HasTimestamps(uint32_t id) const {
  MutexLock lock(mu_);
  return with_timestamps_.contains(id);
}

void DestroyedHandles::Add(Handle handle) {
  const bool is_default = handle->family->handle.id() == 0;
  MutexLock lock(mu_);
  (is_default ? of_default_ : of_others_).push_back(std::move(handle));
}

DestroyedHandles::Handle DestroyedHandles::TakeDefault() {
  MutexLock lock(mu_);
  if (of_default_.empty()) return nullptr;
  Handle handle = std::move(of_default_.back());
  of_default_.pop_back();
  return handle;
}

void ManualCompactions::Disable() {
  MutexLock lock(mu_);
  if (++disabled_ > 0) source_.request_stop();
}

void ManualCompactions::Enable() {
  MutexLock lock(mu_);
  if (--disabled_ == 0) source_ = std::stop_source();
}

std::stop_token ManualCompactions::Token() const {
  MutexLock lock(mu_);
  return source_.get_token();
}

std::atomic<int64_t>& TransactionRegistry::LockCountOf(uint32_t family) {
  const MutexLock lock(mu);
  return locks[family];
}

void TransactionRegistry::CheckLockLimit(uint32_t family, size_t keys) {
  if (max_locks > 0 &&
      std::cmp_greater(keys, max_locks - LockCountOf(family))) {
    throw Error(
        "Operation aborted: Failed to acquire lock due to max_num_locks limit");
  }
}

absl::Duration TimeoutOf(int64_t milliseconds) {
  // Not infinite, which would make a plain write give up after ten seconds.
  constexpr absl::Duration kYears = absl::Hours(24 * 365 * 10);
  return milliseconds < 0 ? kYears : absl::Milliseconds(milliseconds);
}

void CheckSuits(const rocksdb_t& handle, const FamilyRequest& request) {
  if (!request.options->order.has_timestamps) return;
  if (handle.has_transactions) {
    Refuse("timestamps in a database with transactions");
  }
  if (handle.is_ttl_db) Refuse("timestamps in a database with a TTL");
}

std::shared_ptr<const Family> AddFamily(rocksdb_t& handle, Family family) {
  if (family.options.order.may_throw) {
    const MutexLock lock(handle.options_mu);
    if (!handle.order_watcher.has_value()) {
      handle.order_watcher.emplace(*handle.db, *handle.refusal);
    }
  }
  if (family.options.merge_operator != nullptr &&
      Check(handle.db->GetOptions(family.handle)).expire_after !=
          absl::ZeroDuration()) {
    family.options.merge_operator = nullptr;  // It has write times instead.
  }
  bindings::SetCompressionSteps(*handle.db, family.handle,
                                CompressionStepsOf(family.options));
  if (family.options.order.has_timestamps) {
    family.history = History::Open(handle, family);
  }
  family.destroyed_handles = handle.destroyed_handles;
  return handle.families.Add(std::move(family));
}

std::shared_ptr<const Family> CreateFamily(rocksdb_t& handle,
                                           const FamilyRequest& request) {
  CheckSuits(handle, request);
  if (IsOfMachine(*request.options->files)) {
    CheckOneFileSystem(*request.options, handle.path);
  }
  Family family = {{}, nullptr, *request.options};
  if (family.options.filter.has_value())
    family.options.filter->mutex = handle.filter_mutex;
  const FamilyRequest own = {request.name, &family.options,
                             request.ttl_seconds};
  ColumnFamilyOptions options = TranslateFamily(own, handle.refusal);
  if (handle.is_ttl_db || own.ttl_seconds > 0) ApplyTtl(own, options);
  family.comparator = options.comparator;
  const bool is_new = handle.memory->AddFamily(request);
  auto created = handle.db->CreateColumnFamily(options, request.name);
  if (!created.ok() && is_new) handle.memory->RemoveFamily(request.name);
  family.handle = Check(std::move(created));
  return AddFamily(handle, std::move(family));
}

rocksdb_column_family_handle_t* CreateColumnFamilyWithTtl(
    rocksdb_t* handle, const rocksdb_options_t* options, const char* name,
    int ttl_seconds) {
  auto family = std::make_unique<rocksdb_column_family_handle_t>();
  family->family = CreateFamily(*handle, {name, options, ttl_seconds});
  handle->saved_options->SetFamily(name, *options);
  return family.release();
}

rocksdb_column_family_handle_t* CreateColumnFamily(
    rocksdb_t* handle, const rocksdb_options_t* options, const char* name) {
  return CreateColumnFamilyWithTtl(handle, options, name, 0);
}

rocksdb_column_family_handle_t** CreateColumnFamilies(
    rocksdb_t* handle, const rocksdb_options_t* options, int count,
    const char* const* names, size_t* created) {
  *created = 0;
  std::vector<std::unique_ptr<rocksdb_column_family_handle_t>> families(
      static_cast<size_t>(count));
  for (size_t i = 0; i < families.size(); ++i) {
    families[i].reset(CreateColumnFamily(handle, options, names[i]));
  }
  return ReleaseAll(families, created);
}

void DropColumnFamily(rocksdb_t* handle,
                      rocksdb_column_family_handle_t* family) {
  Check(handle->db->DropColumnFamily(handle->HandleOf(family)));
  family->is_dropped = true;
  handle->memory->RemoveFamily(std::string(handle->HandleOf(family).name()));
  handle->families.Remove(handle->HandleOf(family).id());
  handle->saved_options->RemoveFamily(handle->HandleOf(family).name());
}

rocksdb_column_family_handle_t* GetDefaultColumnFamilyHandle(
    rocksdb_t* handle) {
  if (auto reused = handle->destroyed_handles->TakeDefault()) {
    return reused.release();
  }
  return new rocksdb_column_family_handle_t{handle->default_family};
}

void ColumnFamilyHandleDestroy(rocksdb_column_family_handle_t* handle) {
  DestroyedHandles::Handle owner(handle);
  if (handle == nullptr || handle->is_dropped) return;
  if (const auto destroyed = handle->family->destroyed_handles.lock()) {
    destroyed->Add(std::move(owner));
  }
}

uint32_t ColumnFamilyHandleGetId(rocksdb_column_family_handle_t* handle) {
  return handle->family->handle.id();
}

char* ColumnFamilyHandleGetName(rocksdb_column_family_handle_t* handle,
                                size_t* size) {
  return Copy(handle->family->handle.name(), size);
}

char* GetDbIdentity(rocksdb_t* handle, size_t* size) {
  *size = 0;
  return Copy(Check(handle->db->GetProperty("lissom.database-id")), size);
}

void TryCatchUpWithPrimary(rocksdb_t* handle) { Check(handle->db->CatchUp()); }

void Close(rocksdb_t* handle) {
  const std::unique_ptr<rocksdb_t> owner(handle);
  if (handle == nullptr || handle->events == nullptr) return;
  // Listeners may use the handle until the engine is closed.
  handle->AwaitListeners();
  handle->SettleSavedOptions();
  handle->db->Close().IgnoreError();  // LOG has the error.
}

}  // namespace lissom::rocksdb_c
