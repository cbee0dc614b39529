// ColumnFamily is a handle to a column family: a set of keys with its own key
// order and options. All families of a database share one write-ahead log
// (WAL), so a WriteBatch can change several of them atomically. A snapshot
// covers all families.
//
//   absl::StatusOr<lissom::ColumnFamily> users =
//       db->CreateColumnFamily({}, "users");
//   db->Put({}, *users, "ada", "1815");
//
// Every database has the family "default". Calls that name no family use it.
//
// Copies are cheap, and refer to the same family. A handle belongs to the DB
// object that returned it. Using it with another DB object returns
// kInvalidArgument, even if that object has reopened the same directory. After
// the family has been dropped, calls return kFailedPrecondition. A handle may
// outlive its DB.
// Threads: thread-compatible.
#ifndef LISSOM_COLUMN_FAMILY_H_
#define LISSOM_COLUMN_FAMILY_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT ColumnFamily {
 public:
  // Creates a handle that refers to no family. Calls that use it return
  // kInvalidArgument.
  ColumnFamily() = default;

  // Returns the name of the family; it is empty if the handle refers to none.
  std::string_view name() const {
    return core_ == nullptr ? std::string_view() : core_->name;
  }
  // Returns the family's id in the database, as it is passed to
  // WriteBatch::Handler. The default family has the id 0. The id of a dropped
  // family is never reused.
  uint32_t id() const { return core_ == nullptr ? 0 : core_->id; }

  // Returns whether both refer to the same family.
  friend bool operator==(const ColumnFamily& a, const ColumnFamily& b) {
    return a.core_ == b.core_;
  }

 private:
  friend struct FamilyAccess;  // For the engine.
  friend class WriteBatch;

  // All copies of a handle share it. The engine's own class derives from it.
  struct Core {
    std::string name;
    uint32_t id = 0;
    uint64_t database = 0;  // The number of the DB object; never 0.
  };
  explicit ColumnFamily(std::shared_ptr<Core> core) : core_(std::move(core)) {}

  std::shared_ptr<Core> core_;
};

}  // namespace lissom

#endif  // LISSOM_COLUMN_FAMILY_H_
