// The facade: it forwards the calls of lissom/db.h to a DbCore, and turns
// exceptions into statuses. In a forked child it refuses every call.
#include "lissom/db.h"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/backup/checkpoint.h"
#include "db/batch/batch_format.h"
#include "db/bindings.h"
#include "db/db_impl.h"
#include "db/open/destroy.h"
#include "db/open/options_io.h"
#include "db/read/keys_by_family.h"
#include "db/read_only/read_only_db.h"
#include "db/read_only/update_feed.h"
#include "db/repair/repair.h"
#include "db/transaction/transaction_impl.h"
#include "lissom/repair.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/fork.h"

namespace lissom {
namespace {

// The batch of a single change. Each thread reuses one batch, so that a write
// allocates no memory. If a large value has made the batch large, its memory is
// freed. While a write waits, its thread may run a task that writes, too: that
// write gets a batch of its own.
class SingleBatch {
 public:
  SingleBatch() : SingleBatch(Uncleared()) { batch_.Clear(); }
  // A batch with this put.
  SingleBatch(std::string_view key, std::string_view value)
      : SingleBatch(Uncleared()) {
    BatchAccess::AssignPut(batch_, key, value);
  }
  ~SingleBatch() {
    if (own_.has_value()) return;
    constexpr size_t kKeepBytes = size_t{1} << 20;
    if (batch_.data().size() > kKeepBytes) batch_ = WriteBatch();
    idle_ = &batch_;
  }
  SingleBatch(const SingleBatch&) = delete;
  SingleBatch& operator=(const SingleBatch&) = delete;

  WriteBatch& operator*() { return batch_; }
  WriteBatch* operator->() { return &batch_; }

 private:
  struct Uncleared {};
  explicit SingleBatch(Uncleared)
      : batch_(idle_ != nullptr ? *std::exchange(idle_, nullptr) : Create()) {}

  [[gnu::cold, gnu::noinline]] WriteBatch& Create() {
    struct OfThread {
      ~OfThread() { idle_ = nullptr; }
      WriteBatch batch;
    };
    static constinit thread_local bool created = false;
    if (created) return own_.emplace();
    thread_local OfThread of_thread;
    created = true;
    return of_thread.batch;
  }

  // The batch of the thread. Null before its first write, during a write, and
  // when the thread ends. A write reads no other thread_local here, because
  // each costs more in position-independent code.
  static constinit thread_local WriteBatch* idle_;
  std::optional<WriteBatch> own_;
  WriteBatch& batch_;
};
constinit thread_local WriteBatch* SingleBatch::idle_ = nullptr;

// Calls `call`, unless this process is a forked child and has only inherited
// the database. Exceptions become statuses.
template <typename Call>
auto Forward(const DbCore& core, Call call) -> decltype(call()) {
  if (core.inherited()) [[unlikely]] {
    return InheritedError();
  }
  return Guarded(call);
}

// The same for a read of a column family: returns call(reader).
template <typename Call>
auto ReadFamily(const DbCore& core, const ColumnFamily& handle, Call call)
    -> decltype(call(core.reader())) {
  return Forward(core, [&]() -> decltype(call(core.reader())) {
    const Family* const family = core.FamilyOf(handle);
    if (family == nullptr) return ForeignFamilyError();
    auto result = call(family->reader());
    // A dropped family shows nothing, which is no answer.
    if (family->reader().dropped()) return DroppedFamilyError();
    return result;
  });
}

// The same for another call on a column family: returns call(family).
template <typename Call>
auto OnFamily(const DbCore& core, const ColumnFamily& handle, Call call)
    -> decltype(call(nullptr)) {
  return Forward(core, [&]() -> decltype(call(nullptr)) {
    LISSOM_ASSIGN_OR_RETURN(const auto family, core.UseFamily(handle));
    return call(family.get());
  });
}

// The same for a call that fails once the database is closed.
template <typename Call>
auto OnOpen(const DbCore& core, Call call) {
  return Forward(core, [&]() -> decltype(call()) {
    if (core.closed()) return ClosedError();
    return call();
  });
}

// The same for a call that needs a writable database: returns call(db).
template <typename Call>
auto OnWritable(DbCore& core, Call call) {
  return OnOpen(core, [&]() -> std::invoke_result_t<Call, DbImpl&> {
    if (core.submitter() == nullptr) return core.ReadOnlyError();
    if (static_cast<DbImpl&>(core).closing()) return ClosedError();
    return call(static_cast<DbImpl&>(core));
  });
}

// Writes the one change that fill(batch) adds.
template <typename Fill>
absl::Status WriteOne(DbCore& core, const WriteOptions& options, Fill fill) {
  return Forward(core, [&] {
    SingleBatch batch;
    fill(*batch);
    return core.Write(options, *batch);
  });
}

// A Get without a place for the value. Null: of the default family.
[[gnu::cold, gnu::noinline]] absl::Status Exists(DB& db,
                                                 const ReadOptions& options,
                                                 const ColumnFamily* family,
                                                 std::string_view key) {
  return (family == nullptr ? db.GetExpiry(options, key)
                            : db.GetExpiry(options, *family, key))
      .status();
}

}  // namespace

DB::DB(std::shared_ptr<DbCore> impl) : impl_(std::move(impl)) {}

absl::StatusOr<std::unique_ptr<DB>> DB::Open(const Options& options,
                                             const std::string& path) {
  return bindings::Open(options, path, {});
}

absl::StatusOr<std::unique_ptr<DB>> DB::OpenReadOnly(const Options& options,
                                                     const std::string& path) {
  return Guarded([&]() -> absl::StatusOr<std::unique_ptr<DB>> {
    LISSOM_ASSIGN_OR_RETURN(const Options all, WithSavedOptions(options, path));
    return OpenReadOnlyDb(all, path);
  });
}

absl::StatusOr<std::vector<std::string>> DB::ListColumnFamilies(
    const Options& options, const std::string& path) {
  return Guarded([&] { return ListFamilies(options, path); });
}

absl::Status DB::Destroy(const Options& options, const std::string& path) {
  return Guarded([&] { return DestroyDb(options, path); });
}

absl::StatusOr<RepairReport> DB::Repair(const Options& options,
                                        const std::string& path) {
  return Guarded([&] {
    // The saved options may be damaged, too.
    return RepairDb(WithSavedOptions(options, path).value_or(options), path);
  });
}

[[gnu::cold]] DB::~DB() {
  if (impl_->inherited()) return;
  const absl::Status status = Close();
  if (status.ok()) return;
  LogQuietly(impl_->log(), LogLevel::kError,
             "close failed in the destructor: ", status);
}

absl::Status DB::Close() {
  return Forward(*impl_, [&] { return impl_->Close(); });
}

absl::Status DB::Put(const WriteOptions& options, std::string_view key,
                     std::string_view value) {
  return Forward(*impl_, [&] {
    if (value.size() >= DbCore::kLargeValueBytes) {
      return impl_->PutLarge(options, impl_->DefaultFamily(), key, value);
    }
    SingleBatch batch(key, value);
    return impl_->Write(options, *batch);
  });
}

absl::Status DB::Put(const WriteOptions& options, const ColumnFamily& family,
                     std::string_view key, std::string_view value) {
  return Forward(*impl_, [&] {
    if (value.size() >= DbCore::kLargeValueBytes) {
      return impl_->PutLarge(options, family, key, value);
    }
    SingleBatch batch;
    batch->Put(family, key, value);
    return impl_->Write(options, *batch);
  });
}

absl::Status DB::Delete(const WriteOptions& options, const ColumnFamily& family,
                        std::string_view key) {
  return WriteOne(*impl_, options,
                  [&](WriteBatch& batch) { batch.Delete(family, key); });
}

absl::Status DB::Delete(const WriteOptions& options, std::string_view key) {
  return WriteOne(*impl_, options,
                  [&](WriteBatch& batch) { batch.Delete(key); });
}

absl::Status DB::DeleteRange(const WriteOptions& options,
                             std::string_view begin, std::string_view end) {
  return WriteOne(*impl_, options,
                  [&](WriteBatch& batch) { batch.DeleteRange(begin, end); });
}

absl::Status DB::DeleteRange(const WriteOptions& options,
                             const ColumnFamily& family, std::string_view begin,
                             std::string_view end) {
  return Forward(*impl_, [&]() -> absl::Status {
    // An empty range adds no change to the batch, so Write does not know its
    // family.
    if (begin == end) LISSOM_RETURN_IF_ERROR(impl_->UseFamily(family).status());
    SingleBatch batch;
    batch->DeleteRange(family, begin, end);
    return impl_->Write(options, *batch);
  });
}

absl::Status DB::Merge(const WriteOptions& options, std::string_view key,
                       std::string_view operand) {
  return WriteOne(*impl_, options,
                  [&](WriteBatch& batch) { batch.Merge(key, operand); });
}

absl::Status DB::Merge(const WriteOptions& options, const ColumnFamily& family,
                       std::string_view key, std::string_view operand) {
  return WriteOne(*impl_, options, [&](WriteBatch& batch) {
    batch.Merge(family, key, operand);
  });
}

absl::Status DB::Write(const WriteOptions& options, const WriteBatch& batch) {
  return Forward(*impl_, [&] { return impl_->Write(options, batch); });
}

absl::Status DB::WriteAndClear(const WriteOptions& options, WriteBatch& batch) {
  absl::Status status =
      batch.ByteSize() < kMinBytesToRelease
          ? Write(options, batch)
          : bindings::Write(*this, options, batch, /*may_release=*/true,
                            /*first=*/nullptr);
  batch.Clear();
  return status;
}

absl::Status DB::PutWithExpiry(const WriteOptions& options,
                               std::string_view key, std::string_view value,
                               absl::Time expires_at) {
  return WriteOne(*impl_, options, [&](WriteBatch& batch) {
    batch.PutWithExpiry(key, value, expires_at);
  });
}

absl::Status DB::PutWithExpiry(const WriteOptions& options,
                               const ColumnFamily& family, std::string_view key,
                               std::string_view value, absl::Time expires_at) {
  return WriteOne(*impl_, options, [&](WriteBatch& batch) {
    batch.PutWithExpiry(family, key, value, expires_at);
  });
}

std::unique_ptr<Transaction> DB::BeginTransaction(
    const TransactionOptions& options) {
  return NewTransaction(impl_, options);
}

[[gnu::cold]] absl::Status DB::IngestExternalFiles(
    const IngestOptions& options, std::span<const std::string> paths) {
  return OnWritable(*impl_, [&](DbImpl& db) {
    std::vector<std::pair<ColumnFamily, std::string>> files;
    files.reserve(paths.size());
    for (const std::string& path : paths) {
      files.emplace_back(db.DefaultFamily(), path);
    }
    return db.Ingest(options, files);
  });
}

absl::Status DB::IngestExternalFiles(
    const IngestOptions& options,
    std::span<const std::pair<ColumnFamily, std::string>> files) {
  return OnWritable(*impl_,
                    [&](DbImpl& db) { return db.Ingest(options, files); });
}

absl::StatusOr<absl::Time> DB::GetExpiry(const ReadOptions& options,
                                         std::string_view key) {
  return Forward(*impl_,
                 [&] { return impl_->reader().GetExpiry(options, key); });
}

absl::StatusOr<absl::Time> DB::GetExpiry(const ReadOptions& options,
                                         const ColumnFamily& family,
                                         std::string_view key) {
  return ReadFamily(*impl_, family, [&](Reader& reader) {
    return reader.GetExpiry(options, key);
  });
}

absl::Status DB::Get(const ReadOptions& options, std::string_view key,
                     std::string* value) {
  if (value == nullptr) return Exists(*this, options, nullptr, key);
  return Forward(*impl_,
                 [&] { return impl_->reader().Get(options, key, value); });
}

absl::Status DB::Get(const ReadOptions& options, std::string_view key,
                     PinnedValue* value) {
  if (value == nullptr) return Exists(*this, options, nullptr, key);
  return Forward(*impl_,
                 [&] { return impl_->reader().Get(options, key, value); });
}

absl::StatusOr<std::string> DB::Get(std::string_view key) {
  return Forward(*impl_, [&]() -> absl::StatusOr<std::string> {
    std::string value;
    LISSOM_RETURN_IF_ERROR(impl_->reader().Get(ReadOptions(), key, &value));
    return value;
  });
}

absl::Status DB::Get(const ReadOptions& options, const ColumnFamily& family,
                     std::string_view key, std::string* value) {
  if (value == nullptr) return Exists(*this, options, &family, key);
  return ReadFamily(*impl_, family, [&](Reader& reader) {
    return reader.Get(options, key, value);
  });
}

absl::Status DB::Get(const ReadOptions& options, const ColumnFamily& family,
                     std::string_view key, PinnedValue* value) {
  if (value == nullptr) return Exists(*this, options, &family, key);
  return ReadFamily(*impl_, family, [&](Reader& reader) {
    return reader.Get(options, key, value);
  });
}

absl::StatusOr<std::string> DB::Get(const ColumnFamily& family,
                                    std::string_view key) {
  std::string value;
  LISSOM_RETURN_IF_ERROR(Get(ReadOptions(), family, key, &value));
  return value;
}

namespace {

// This error concerns all keys. Without one each key has its own status.
void SetAll(const absl::Status& status, std::span<absl::Status> statuses) {
  if (status.ok()) return;
  for (absl::Status& each : statuses) each = status;
}

// For reads of several column families. Without a snapshot they could show
// different moments, and half a batch.
struct ReadAtSnapshot {
  ReadAtSnapshot(const ReadOptions& given, Reader& reader) : options(given) {
    if (options.snapshot != nullptr) return;
    snapshot = reader.GetSnapshot();
    options.snapshot = snapshot.get();  // Null: the database is closed.
  }
  ReadOptions options;
  std::unique_ptr<const Snapshot> snapshot;
};

}  // namespace

void DB::MultiGet(const ReadOptions& options,
                  std::span<const std::string_view> keys,
                  std::span<PinnedValue> values,
                  std::span<absl::Status> statuses) {
  SetAll(Forward(*impl_,
                 [&] {
                   return impl_->reader().MultiGet(options, keys, values,
                                                   statuses);
                 }),
         statuses);
}

void DB::MultiGet(const ReadOptions& options, const ColumnFamily& family,
                  std::span<const std::string_view> keys,
                  std::span<PinnedValue> values,
                  std::span<absl::Status> statuses) {
  SetAll(ReadFamily(*impl_, family,
                    [&](Reader& reader) {
                      return reader.MultiGet(options, keys, values, statuses);
                    }),
         statuses);
}

void DB::MultiGet(const ReadOptions& given,
                  std::span<const ColumnFamily> families,
                  std::span<const std::string_view> keys,
                  std::span<PinnedValue> values,
                  std::span<absl::Status> statuses) {
  const auto read = [&]() -> absl::Status {
    if (families.size() != keys.size() || values.size() != keys.size() ||
        statuses.size() != keys.size()) {
      return absl::InvalidArgumentError("MultiGet: the spans differ in length");
    }
    const ReadAtSnapshot at_snapshot(given, impl_->reader());
    if (at_snapshot.options.snapshot == nullptr) return ClosedError();
    ReadByFamily(families, {keys, values, statuses},
                 [&](const ColumnFamily& family, const KeysAndResults& some) {
                   MultiGet(at_snapshot.options, family, some.keys, some.values,
                            some.statuses);
                 });
    return absl::OkStatus();
  };
  SetAll(Forward(*impl_, read), statuses);
}

std::unique_ptr<Iterator> DB::NewIterator(const ReadOptions& options) {
  if (impl_->inherited()) return NewErrorIterator(InheritedError());
  try {
    return impl_->NewIterator(options);
  } catch (...) {
    return NewErrorIterator(StatusOfException());
  }
}

std::unique_ptr<Iterator> DB::NewIterator(const ReadOptions& options,
                                          const ColumnFamily& family) {
  if (impl_->inherited()) return NewErrorIterator(InheritedError());
  try {
    return impl_->NewIterator(options, family);
  } catch (...) {
    return NewErrorIterator(StatusOfException());
  }
}

absl::StatusOr<std::vector<std::unique_ptr<Iterator>>> DB::NewIterators(
    const ReadOptions& given, std::span<const ColumnFamily> families) {
  using Iterators = std::vector<std::unique_ptr<Iterator>>;
  return Forward(*impl_, [&]() -> absl::StatusOr<Iterators> {
    const ReadAtSnapshot at_snapshot(given, impl_->reader());
    if (at_snapshot.options.snapshot == nullptr) return ClosedError();
    Iterators iterators;
    for (const ColumnFamily& family : families) {
      iterators.push_back(impl_->NewIterator(at_snapshot.options, family));
      LISSOM_RETURN_IF_ERROR(iterators.back()->status());
    }
    return iterators;
  });
}

std::unique_ptr<const Snapshot> DB::GetSnapshot() {
  if (impl_->inherited()) return nullptr;
  try {
    return impl_->reader().GetSnapshot();
  } catch (...) {
    return std::unique_ptr<const Snapshot>(SnapshotList::Failed());
  }
}

absl::Status DB::Flush(const FlushOptions& options) {
  return OnWritable(*impl_,
                    [&](DbImpl& db) { return db.Flush(options, nullptr); });
}

absl::Status DB::Flush(const FlushOptions& options,
                       const ColumnFamily& family) {
  return OnWritable(*impl_,
                    [&](DbImpl& db) { return db.Flush(options, &family); });
}

absl::Status DB::SyncWal() {
  return OnWritable(*impl_, [&](DbImpl& db) { return db.SyncWal(); });
}

absl::Status DB::CompactRange(const CompactRangeOptions& options,
                              const OptionalKey& begin,
                              const OptionalKey& end) {
  return CompactRange(options, impl_->DefaultFamily(), begin, end);
}

absl::Status DB::CompactRange(const CompactRangeOptions& options,
                              const ColumnFamily& family,
                              const OptionalKey& begin,
                              const OptionalKey& end) {
  return OnWritable(*impl_, [&](DbImpl& db) {
    return db.CompactRange(options, family, begin, end);
  });
}

absl::Status DB::SetOptions(const std::map<std::string, std::string>& changes) {
  return SetOptions(impl_->DefaultFamily(), changes);
}

absl::Status DB::SetOptions(const ColumnFamily& family,
                            const std::map<std::string, std::string>& changes) {
  return OnWritable(*impl_,
                    [&](DbImpl& db) { return db.SetOptions(family, changes); });
}

absl::StatusOr<Options> DB::GetOptions() const {
  return OnOpen(*impl_, [&] { return impl_->GetOptions(); });
}

absl::StatusOr<ColumnFamilyOptions> DB::GetOptions(
    const ColumnFamily& family) const {
  return OnOpen(*impl_, [&] { return impl_->GetOptions(family); });
}

absl::StatusOr<std::vector<LiveTable>> DB::GetLiveTables() const {
  return Forward(*impl_, [&] { return impl_->GetLiveTables(nullptr); });
}

absl::StatusOr<std::vector<LiveTable>> DB::GetLiveTablesOf(
    const ColumnFamily& handle) const {
  return OnFamily(*impl_, handle, [&](const Family* family) {
    return impl_->GetLiveTables(family);
  });
}

absl::Status DB::CatchUp() {
  return OnOpen(*impl_, [&] { return impl_->CatchUp(); });
}

absl::StatusOr<std::unique_ptr<UpdateIterator>> DB::GetUpdatesSince(
    uint64_t sequence) {
  // Only the writer knows which records of the logs were acknowledged.
  return OnWritable(*impl_, [&](DbImpl& db) {
    return NewUpdateIterator(impl_, db.deps(), sequence);
  });
}

absl::Status DB::Resume() {
  return OnOpen(*impl_, [&] { return impl_->Resume(); });
}

absl::Status DB::WaitForIdle() {
  return OnOpen(*impl_, [&] { return impl_->WaitForIdle(); });
}

Metrics DB::GetMetrics() const {
  if (impl_->inherited()) return {};
  try {
    return impl_->Measure(nullptr, /*with_counters=*/true).metrics;
  } catch (...) {  // Out of memory.
    return {};
  }
}

absl::StatusOr<std::string> DB::GetProperty(std::string_view name) const {
  return Forward(*impl_, [&] { return impl_->GetProperty(nullptr, name); });
}

absl::StatusOr<uint64_t> DB::GetIntProperty(std::string_view name) const {
  return Forward(*impl_, [&] { return impl_->GetIntProperty(nullptr, name); });
}

absl::StatusOr<Metrics> DB::GetMetrics(const ColumnFamily& handle) const {
  return OnFamily(*impl_, handle, [&](const Family* family) {
    return absl::StatusOr<Metrics>(
        impl_->Measure(family, /*with_counters=*/true).metrics);
  });
}

absl::StatusOr<std::string> DB::GetProperty(const ColumnFamily& handle,
                                            std::string_view name) const {
  return OnFamily(*impl_, handle, [&](const Family* family) {
    return impl_->GetProperty(family, name);
  });
}

absl::StatusOr<uint64_t> DB::GetIntProperty(const ColumnFamily& handle,
                                            std::string_view name) const {
  return OnFamily(*impl_, handle, [&](const Family* family) {
    return impl_->GetIntProperty(family, name);
  });
}

absl::Status DB::VerifyChecksums() {
  return OnOpen(*impl_, [&] { return impl_->VerifyChecksums(); });
}

absl::StatusOr<uint64_t> DB::CreateCheckpoint(const CheckpointOptions& options,
                                              const std::string& path) {
  return OnOpen(*impl_,
                [&] { return CreateCheckpointOf(*impl_, options, path); });
}

absl::StatusOr<std::vector<uint64_t>> DB::ApproximateSizes(
    std::span<const KeyRange> ranges) {
  return Forward(*impl_,
                 [&] { return impl_->reader().ApproximateSizes(ranges); });
}

absl::StatusOr<std::vector<uint64_t>> DB::ApproximateSizes(
    const ColumnFamily& family, std::span<const KeyRange> ranges) {
  return ReadFamily(*impl_, family, [&](Reader& reader) {
    return reader.ApproximateSizes(ranges);
  });
}

absl::StatusOr<ColumnFamily> DB::CreateColumnFamily(
    const ColumnFamilyOptions& options, std::string_view name) {
  return OnWritable(
      *impl_, [&](DbImpl& db) { return db.CreateColumnFamily(options, name); });
}

absl::Status DB::DropColumnFamily(const ColumnFamily& family) {
  return OnWritable(*impl_,
                    [&](DbImpl& db) { return db.DropColumnFamily(family); });
}

[[gnu::cold]] absl::StatusOr<ColumnFamily> DB::GetColumnFamily(
    std::string_view name) const {
  return Forward(*impl_, [&]() -> absl::StatusOr<ColumnFamily> {
    if (name == kDefaultFamilyName) return impl_->DefaultFamily();
    const std::shared_ptr<Family> family = impl_->FindFamily(name);
    if (family != nullptr) return FamilyAccess::HandleOf(family);
    for (const auto& [its_name, reason] : impl_->UnreadableFamilies()) {
      if (its_name == name) return reason;
    }
    return absl::FailedPreconditionError(
        absl::StrCat("there is no column family ", Escape(name)));
  });
}

ColumnFamily DB::DefaultColumnFamily() const { return impl_->DefaultFamily(); }

[[gnu::cold]] std::vector<std::string> DB::ColumnFamilyNames() const {
  std::vector<std::string> names;
  if (impl_->inherited()) return names;
  Quietly([&] {  // Out of memory: the list is shorter.
    names.emplace_back(kDefaultFamilyName);
    for (const std::shared_ptr<Family>& family : impl_->OtherFamilies()) {
      names.push_back(family->name);
    }
    for (const auto& [name, reason] : impl_->UnreadableFamilies()) {
      // A CatchUp may have come in between.
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    }
  });
  return names;
}

uint64_t DB::LatestSequence() const { return impl_->reader().LatestSequence(); }

absl::Status ForEach(
    DB& db, const ReadOptions& options,
    absl::FunctionRef<bool(std::string_view key, std::string_view value)>
        visit) {
  return Guarded([&] {
    const std::unique_ptr<Iterator> it = db.NewIterator(options);
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      const std::string_view value = it->value();
      if (!visit(it->key(), value)) break;
    }
    return it->status();
  });
}

}  // namespace lissom
