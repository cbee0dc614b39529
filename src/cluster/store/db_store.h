// DbStore is the Store of a real server: a turn is one batch of a lissom::DB,
// which all workers of the server share.
#ifndef LISSOM_SRC_CLUSTER_STORE_DB_STORE_H_
#define LISSOM_SRC_CLUSTER_STORE_DB_STORE_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/write_batch.h"
#include "src/cluster/store/store.h"

namespace lissom::cluster {

class DbStore : public Store {
 public:
  // Without `sync`, a power cut may lose what was committed since the last
  // DB::SyncWal, which breaks the guarantees of the cluster.
  explicit DbStore(DB& db, bool sync = true) : db_(db), sync_(sync) {}

 protected:
  absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) override;
  absl::Status Scan(std::string_view begin, std::string_view end,
                    SlotHashes::Visitor visitor) override;
  absl::Status Write(const Ranges& deleted, const Changes& changes) override;
  absl::Status Sync() override {
    return sync_ ? absl::OkStatus() : db_.SyncWal();
  }

 private:
  DB& db_;
  const bool sync_;
  WriteBatch batch_;  // It is kept for its memory.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_STORE_DB_STORE_H_
