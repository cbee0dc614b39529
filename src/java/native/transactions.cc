// The natives of Transaction.
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "src/java/native/reads.h"
#include "src/rocksdb/handles.h"
#include "src/rocksdb/write/extended_transaction.h"

namespace lissom::java {
namespace {

using JavaTransaction = c::ExtendedTransaction;

JavaTransaction* NewJavaTransaction(rocksdb_t* database,
                                    const rocksdb_writeoptions_t* write,
                                    int64_t lock_timeout, int64_t expiration,
                                    int64_t max_batch_bytes) {
  rocksdb_transaction_options_t options;
  options.lock_timeout = lock_timeout;
  options.expiration = expiration;
  options.max_write_batch_size = static_cast<size_t>(max_batch_bytes);
  return c::BeginExtended(database, write, &options);
}

jbyteArray GetInTransaction(JavaTransaction* handle,
                            const rocksdb_readoptions_t* options,
                            rocksdb_column_family_handle_t* family,
                            std::string_view key, Room* room) {
  handle->database->OrderOf(family).TryKey(key);
  const std::unique_ptr<rocksdb_pinnableslice_t> found(
      c::TransactionGetPinnedCf(handle, options, family, key));
  return found ? room->Give(found->value.view()) : room->GiveNothing();
}

FoundValues GetAllInTransaction(JavaTransaction* handle,
                                const rocksdb_readoptions_t* options,
                                const std::vector<int64_t>& families,
                                const std::vector<Bytes>& keys) {
  return ReadAll(*handle->database, families, keys, [&](auto... spans) {
    const MutexLock lock(handle->read_mu);
    handle->Current().MultiGet(options->Translate(), spans...);
  });
}

jbyteArray GetForUpdate(JavaTransaction* handle,
                        const rocksdb_readoptions_t* options,
                        rocksdb_column_family_handle_t* family,
                        std::string_view key, bool validates, Room* room) {
  const std::unique_ptr<rocksdb_pinnableslice_t> found(
      c::ReadForUpdate(handle, options, family, key, validates));
  return found ? room->Give(found->value.view()) : room->GiveNothing();
}

rocksdb_writebatch_wi_t* BatchOfTransaction(JavaTransaction* handle) {
  return &handle->view;
}

const Natives kTransactionNatives(
    "Transaction",
    {Native<NewJavaTransaction>("create"),
     Native<Delete<JavaTransaction>>("free"),
     Native<c::UseSnapshot>("useSnapshot"),
     Native<c::ChangeInTransaction>("write"),
     Native<c::LogInTransaction>("log"),
     Native<c::AddBatchToTransaction>("addBatch"),
     Native<GetInTransaction>("lookUp"),
     Native<GetAllInTransaction>("lookUpAll"), Native<GetForUpdate>("lock"),
     Native<c::EndTransaction>("finish"), Native<c::SaveTransaction>("save"),
     Native<c::RevertTransaction>("revert"),
     Native<c::ChangeLockTimeout>("changeTimeout"),
     Native<c::CountChanges>("countChanges"),
     Native<c::CountGuardedKeys>("countKeys"),
     Native<BatchOfTransaction>("batch"),
     Native<c::TransactionCreateIteratorCf>("createIterator")});

}  // namespace
}  // namespace lissom::java
