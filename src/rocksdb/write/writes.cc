// The functions that write to a database without a transaction.
#include "src/rocksdb/write/writes.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "db/bindings.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/timestamps/version_writes.h"
#include "src/rocksdb/write/batch.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// lissom has one timeout for locks and for all other waits of a write, while
// RocksDB's is only for locks. So a write that has met another wait tries
// again.
template <typename Write>
absl::Status WriteBesideLocks(WriteOptions options, absl::Duration lock_timeout,
                              Write write) {
  options.timeout = lock_timeout;
  for (;;) {
    absl::Status status = write(options);
    if (!absl::IsDeadlineExceeded(status) ||
        HasKind(status, ErrorKind::kLockTimeout)) {
      return status;
    }
    options.timeout = std::max(lock_timeout, absl::Milliseconds(10));
  }
}

// Collects the keys that RocksDB locks for the write of a batch.
class KeyCollector final : public WriteBatch::Handler {
 public:
  using Bytes = std::string_view;

  const std::map<uint32_t, std::set<std::string>>& keys_by_family() const {
    return keys_;
  }

  absl::Status Put(Bytes key, Bytes) override { return Add(0, key); }
  absl::Status Merge(Bytes key, Bytes) override { return Add(0, key); }
  absl::Status Delete(Bytes key) override { return Add(0, key); }
  absl::Status DeleteRange(Bytes, Bytes) override { return absl::OkStatus(); }
  absl::Status PutCF(uint32_t family, Bytes key, Bytes) override {
    return Add(family, key);
  }
  absl::Status MergeCF(uint32_t family, Bytes key, Bytes) override {
    return Add(family, key);
  }
  absl::Status DeleteCF(uint32_t family, Bytes key) override {
    return Add(family, key);
  }
  absl::Status DeleteRangeCF(uint32_t, Bytes, Bytes) override {
    return absl::OkStatus();
  }

 private:
  absl::Status Add(uint32_t family, Bytes key) {
    keys_[family].emplace(key);
    return absl::OkStatus();
  }

  std::map<uint32_t, std::set<std::string>> keys_;
};

[[gnu::noinline]] void CheckLockLimit(TransactionRegistry& registry,
                                      const WriteBatch& batch) {
  if (registry.max_locks <= 0) return;
  KeyCollector collector;
  Check(batch.Iterate(&collector));
  for (const auto& [family, keys] : collector.keys_by_family()) {
    registry.CheckLockLimit(family, keys.size());
  }
}

template <typename Write>
[[gnu::noinline]] void WriteByRules(
    const rocksdb_t& handle, const rocksdb_writeoptions_t& options,
    const rocksdb_column_family_handle_t* family, bool needs_space,
    bool locks_key, Write write) {
  if (locks_key && handle.registry != nullptr) {
    handle.registry->CheckLockLimit(handle.HandleOf(family).id(), 1);
  }
  if (needs_space && handle.file_manager != nullptr) {
    handle.file_manager->CheckSpace(!options.ready.no_slowdown);
  }
  const absl::Status status =
      handle.lock_timeout.has_value()
          ? WriteBesideLocks(options.ready, *handle.lock_timeout, write)
          : write(options.ready);
  if (status.ok()) return;
  if (options.ignore_missing_column_families == 0 ||
      handle.families.Find(handle.HandleOf(family).id()) != nullptr) {
    Throw(status);
  }
  if (options.sync != 0) Check(handle.db->SyncWal());
}

// Only deletes are accepted without space below the limit of a FileManager.
// kLocksKey: the write has one key, which counts towards max_num_locks.
template <bool kNeedsSpace, bool kLocksKey = true, typename Write>
void WriteTo(rocksdb_t& handle, const rocksdb_writeoptions_t& options,
             const rocksdb_column_family_handle_t* family, Write write) {
  handle.CheckRefusal();
  if (handle.has_write_rules ||
      (family != nullptr && options.ignore_missing_column_families != 0)) {
    WriteByRules(handle, options, family, kNeedsSpace, kLocksKey, write);
  } else {
    Check(write(options.ready));
  }
  handle.CheckComparators();
}

// `in` is the handle of the family, or nothing for the default one.
template <typename... Handle>
void AddRecord(const Record& record, const Family& family, WriteBatch& batch,
               const Handle&... in) {
  const Order& order = family.options.order;
  if (order.may_reject_keys() && record.kind != Record::Kind::kLogData) {
    if (order.has_timestamps) return AddVersion(record, family, batch);
    order.TryKey(record.key);
  }
  switch (record.kind) {
    case Record::Kind::kPut:
      return batch.Put(in..., record.key, record.value);
    case Record::Kind::kMerge:
      return batch.Merge(in..., record.key, record.value);
    case Record::Kind::kDeleteRange:
      order.TryKey(record.value);
      return batch.DeleteRange(in..., record.key, record.value);
    case Record::Kind::kLogData:
      return batch.PutLogData(record.key);
    case Record::Kind::kDelete:
    case Record::Kind::kSingleDelete:
      return batch.Delete(in..., record.key);
  }
}

}  // namespace

void Translate(const Batch& given, const rocksdb_t& handle,
               const rocksdb_writeoptions_t& options, WriteBatch& batch) {
  std::shared_ptr<const Family> family;  // Of the last record that had one.
  const Family& first = *handle.default_family;
  if (given.lacks_timestamps()) {
    Reject("the batch changes a column family with timestamps without one");
  }
  given.ForEach([&](const Record& record) {
    if (record.family == 0) return AddRecord(record, first, batch);
    if (family == nullptr || family->handle.id() != record.family) {
      family = handle.families.Find(record.family);
    }
    if (family != nullptr) {
      return AddRecord(record, *family, batch, family->handle);
    }
    if (options.ignore_missing_column_families == 0) {
      Reject("Invalid column family specified in write batch");
    }
  });
  CheckSpaceFor(given, handle, !options.ready.no_slowdown);
}

void CheckSpaceFor(const Batch& batch, const rocksdb_t& handle, bool may_wait) {
  if (handle.file_manager == nullptr) return;
  bool needs_space = false;
  batch.ForEach([&](const Record& record) {
    needs_space = needs_space || record.kind <= Record::Kind::kMerge;
  });
  if (needs_space) handle.file_manager->CheckSpace(may_wait);
}

void PutCf(rocksdb_t* handle, const rocksdb_writeoptions_t* options,
           rocksdb_column_family_handle_t* family, std::string_view key,
           std::string_view value) {
  handle->OrderOf(family).TryKey(key);
  WriteTo<true>(*handle, *options, family, [=](const WriteOptions& write) {
    return family == nullptr
               ? handle->db->Put(write, key, value)
               : handle->db->Put(write, family->family->handle, key, value);
  });
}

void PutStored(rocksdb_t& handle, const rocksdb_writeoptions_t& options,
               const rocksdb_column_family_handle_t* family,
               std::string_view key, std::string_view value, bool is_deletion) {
  const auto put = [&](const WriteOptions& write) {
    return handle.db->Put(write, handle.HandleOf(family), key, value);
  };
  is_deletion ? WriteTo<false>(handle, options, family, put)
              : WriteTo<true>(handle, options, family, put);
}

void DeleteCf(rocksdb_t* handle, const rocksdb_writeoptions_t* options,
              rocksdb_column_family_handle_t* family, std::string_view key) {
  handle->OrderOf(family).TryKey(key);
  WriteTo<false>(*handle, *options, family, [=](const WriteOptions& write) {
    return handle->db->Delete(write, handle->HandleOf(family), key);
  });
}

void DeleteRangeCf(rocksdb_t* handle, const rocksdb_writeoptions_t* options,
                   rocksdb_column_family_handle_t* family,
                   std::string_view begin, std::string_view end) {
  if (handle->OrderOf(family).has_timestamps) {
    RefuseWithTimestamps("a range delete");
  }
  handle->OrderOf(family).TryKey(begin);
  handle->OrderOf(family).TryKey(end);
  WriteTo<false, false>(*handle, *options, family,
                        [=](const WriteOptions& write) {
                          return handle->db->DeleteRange(
                              write, handle->HandleOf(family), begin, end);
                        });
}

void MergeCf(rocksdb_t* handle, const rocksdb_writeoptions_t* options,
             rocksdb_column_family_handle_t* family, std::string_view key,
             std::string_view operand) {
  if (handle->OrderOf(family).has_timestamps) RefuseWithTimestamps("a merge");
  if (handle->FamilyOf(family)->options.merge_operator == nullptr) {
    Refuse("Provide a merge_operator when opening DB, and no TTL");
  }
  handle->OrderOf(family).TryKey(key);
  WriteTo<true>(*handle, *options, family, [=](const WriteOptions& write) {
    return handle->db->Merge(write, handle->HandleOf(family), key, operand);
  });
}

uint64_t WriteTranslated(rocksdb_t& handle,
                         const rocksdb_writeoptions_t& options,
                         WriteBatch& batch) {
  if (handle.registry != nullptr) CheckLockLimit(*handle.registry, batch);
  uint64_t sequence = 0;
  WriteTo<false, false>(
      handle, options, nullptr, [&](const WriteOptions& write) {
        // Beside locks, the write may be tried again.
        const bool may_release = !handle.lock_timeout.has_value();
        return bindings::Write(*handle.db, write, batch, may_release,
                               &sequence);
      });
  return sequence;
}

void Write(rocksdb_t* handle, const rocksdb_writeoptions_t* options,
           rocksdb_writebatch_t* given) {
  WriteBatch batch;
  Translate(*given->batch, *handle, *options, batch);
  given->batch->set_sequence(WriteTranslated(*handle, *options, batch));
}

}  // namespace lissom::rocksdb_c
