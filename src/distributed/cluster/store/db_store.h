// DbStore is the Store of a real server: a turn is one batch of a lissom::DB,
// which all workers of the server share.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_DB_STORE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_DB_STORE_H_

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/write_batch.h"
#include "src/distributed/cluster/store/large_keys.h"
#include "src/distributed/cluster/store/store.h"

namespace lissom::cluster {

class DbStore : public Store {
 public:
  // Without `sync`, a power cut may lose what was committed since the last
  // DB::SyncWal, which breaks the guarantees of the cluster.
  // `large_keys` is told the sizes of records, unless it is null.
  explicit DbStore(DB& db, bool sync = true, LargeKeys* large_keys = nullptr)
      : db_(db), sync_(sync), large_keys_(large_keys) {}

  // From now on the batches go through this function.
  using Writer = std::function<absl::Status(const WriteBatch&, bool sync)>;
  void set_writer(Writer writer) { writer_ = std::move(writer); }

 protected:
  absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) override;
  void ReadCached(std::span<const std::string> keys, Taker take) override;
  absl::Status Scan(std::string_view begin, std::string_view end,
                    SlotHashes::Visitor visitor) override;
  absl::Status Write(const Ranges& deleted, const Changes& changes) override;
  absl::Status Sync() override {
    return sync_ ? absl::OkStatus() : db_.SyncWal();
  }

 private:
  void NoteSize(std::string_view stored_key, size_t bytes);

  DB& db_;
  const bool sync_;
  LargeKeys* const large_keys_;
  Writer writer_;     // Null: DB::Write.
  WriteBatch batch_;  // It is kept for its memory.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_DB_STORE_H_
