// WriteOwner is the only route by which the write path calls the rest of the
// database.
//
// Threads: the leader of the write queue makes all calls except OnLatched. No
//   lock is held during any of them.
#ifndef LISSOM_DB_WRITE_WRITE_OWNER_H_
#define LISSOM_DB_WRITE_WRITE_OWNER_H_

#include <cstdint>
#include <span>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/write/write_request.h"

namespace lissom {

struct FamilyMemtable;

class WriteOwner {
 public:
  // Makes room for `request`, because a memtable or the WALs are full, the
  // batch is large, or NeedRoom was called. It may wait, and may give the write
  // path a new memtable and WAL. An error fails only the leader's own write. If
  // only the column families of `request` lack room, it returns
  // request.SendBack() instead of waiting.
  virtual absl::Status MakeRoom(const WaitLimit& wait_limit,
                                const WriteRequest& request) = 0;
  // The memtable of the default column family has grown by an eighth, or the
  // others by some KiB together. Call NeedRoom to have some of them sealed.
  virtual void OnGrowth() = 0;
  // Returns a new memtable, which reads already see, for a column family that
  // has no active one. The memtable is null if there is no such family.
  virtual FamilyMemtable BeginMemtable(uint32_t family) = 0;
  // Records these features in the manifest, and the merge operators of the
  // column families in `merged`.
  virtual absl::Status NameFeatures(Features features,
                                    std::span<const uint32_t> merged) = 0;
  // Waits until the manifest is free, and calls `use`.
  virtual absl::Status UseManifest(const WaitLimit& wait_limit,
                                   absl::FunctionRef<absl::Status()> use) = 0;
  // The write path has begun to reject writes because of `cause`.
  virtual void OnLatched(const absl::Status& cause) = 0;

 protected:
  ~WriteOwner() = default;
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_OWNER_H_
