// The functions of object_calls.h for transactions and indexed batches.
#include "src/rocksdb/cpp/object_calls.h"
#include "src/rocksdb/replies.h"
#include "src/rocksdb/write/extended_transaction.h"

namespace binding = lissom::rocksdb_c;

namespace {

binding::ExtendedTransaction* Extended(rocksdb_transaction_t* transaction) {
  return static_cast<binding::ExtendedTransaction*>(transaction);
}

}  // namespace

rocksdb_transaction_t* rocksdb_cpp_begin(
    rocksdb_t* db, const rocksdb_writeoptions_t* write,
    const rocksdb_transaction_options_t* options) {
  return binding::Reporting(
      nullptr, [&] { return binding::BeginExtended(db, write, options); });
}

void rocksdb_cpp_end(rocksdb_transaction_t* transaction,
                     const rocksdb_writeoptions_t* write, bool commits,
                     char** error) {
  binding::Reporting(error, [&] {
    binding::EndTransaction(Extended(transaction), write, commits);
  });
}

void rocksdb_cpp_destroy_transaction(rocksdb_transaction_t* transaction) {
  delete Extended(transaction);
}

void rocksdb_cpp_change(rocksdb_transaction_t* transaction, int kind,
                        rocksdb_column_family_handle_t* family,
                        rocksdb_slice_t key, rocksdb_slice_t value,
                        bool validates, char** error) {
  binding::Reporting(error, [&] {
    binding::ChangeInTransaction(Extended(transaction), kind, family,
                                 binding::ViewOf(key), binding::ViewOf(value),
                                 validates);
  });
}

void rocksdb_cpp_add_batch(rocksdb_transaction_t* transaction,
                           rocksdb_writebatch_t* batch, char** error) {
  binding::Reporting(error, [&] {
    batch->mark.Check();
    binding::AddBatchToTransaction(Extended(transaction),
                                   batch->batch->bytes());
  });
}

rocksdb_pinnableslice_t* rocksdb_cpp_read_for_update(
    rocksdb_transaction_t* transaction, const rocksdb_readoptions_t* options,
    rocksdb_column_family_handle_t* family, rocksdb_slice_t key, bool validates,
    char** error) {
  return binding::Reporting(error, [&] {
    return binding::ReadForUpdate(Extended(transaction), options, family,
                                  binding::ViewOf(key), validates);
  });
}

void rocksdb_cpp_leave_save_point(rocksdb_transaction_t* transaction,
                                  bool reverts, char** error) {
  binding::Reporting(error, [&] {
    reverts ? binding::RevertTransaction(Extended(transaction))
            : binding::ForgetSavePoint(Extended(transaction));
  });
}

void rocksdb_cpp_set_save_point(rocksdb_transaction_t* transaction) try {
  binding::SaveTransaction(Extended(transaction));
} catch (...) {
  transaction->mark.SetToException();
}

void rocksdb_cpp_use_snapshot(rocksdb_transaction_t* transaction,
                              const rocksdb_snapshot_t* snapshot) {
  binding::UseSnapshot(Extended(transaction), snapshot);
}

void rocksdb_cpp_set_lock_timeout(rocksdb_transaction_t* transaction,
                                  int64_t milliseconds) try {
  if (transaction->registry == nullptr) return;  // It takes no locks.
  if (!binding::ChangeLockTimeout(Extended(transaction), milliseconds)) {
    binding::Refuse("SetLockTimeout after the first lock or save point");
  }
} catch (...) {
  transaction->mark.SetToException();
}

void rocksdb_cpp_add_log_data(rocksdb_transaction_t* transaction,
                              const char* data, size_t size) try {
  binding::LogInTransaction(Extended(transaction), {data, size});
} catch (...) {
  transaction->mark.SetToException();
}

uint64_t rocksdb_cpp_count_changes(rocksdb_transaction_t* transaction,
                                   int kind) {
  return binding::Reporting(nullptr, [&] {
    return binding::CountChanges(Extended(transaction), kind);
  });
}

uint64_t rocksdb_cpp_count_keys(rocksdb_transaction_t* transaction) {
  return binding::Reporting(nullptr, [&] {
    return binding::CountGuardedKeys(Extended(transaction));
  });
}

rocksdb_writebatch_wi_t* rocksdb_cpp_batch_of(
    rocksdb_transaction_t* transaction) {
  return &Extended(transaction)->view;
}

rocksdb_writebatch_t* rocksdb_cpp_as_batch(rocksdb_writebatch_wi_t* batch) {
  return batch;
}

void rocksdb_cpp_limit_batch(rocksdb_writebatch_t* batch, size_t max_bytes) {
  batch->batch->set_max_bytes(max_bytes);
}

void rocksdb_cpp_assign_batch(rocksdb_writebatch_t* batch,
                              const rocksdb_writebatch_t* other) try {
  batch->batch->Clear();
  other->batch->ForEach(
      [batch](const binding::Record& record) { batch->batch->Add(record); });
} catch (...) {
  batch->mark.SetToException();
}
