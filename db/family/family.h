// Family is what the handles of a column family refer to (ColumnFamily). An
// open database has one for each family.
//
// A handle may outlive the database. So that it does not keep the memory of the
// database, the database calls Release when it is destroyed.
//
// Threads: some members are atomic. Everything else does not change while the
// database exists.
#ifndef LISSOM_DB_FAMILY_FAMILY_H_
#define LISSOM_DB_FAMILY_FAMILY_H_

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "db/batch/batch_format.h"
#include "db/family/keyspace.h"
#include "db/read/reader.h"
#include "lissom/column_family.h"
#include "lissom/options.h"
#include "util/threads/fork.h"

namespace lissom {

// What a Family is made of.
struct FamilyParts {
  std::string name;
  ColumnFamilyOptions options;  // With all sizes set.
  std::shared_ptr<const TableSource> source;
  bool has_operands = false;  // The manifest names its merge operator.
};

class Family final : public FamilyAccess::Core,
                     public std::enable_shared_from_this<Family> {
 public:
  explicit Family(OpenMark::Users users) : mark_(users) {}

  Reader& reader() const { return *reader_; }
  // Requires: the database is writable.
  Keyspace& keyspace() const { return *keyspace_; }

  // Sets what belongs to the family. The first function is for a read-only
  // database, and the second for a writable one.
  void Own(std::unique_ptr<Reader> reader) {
    own_reader_ = std::move(reader);
    reader_ = own_reader_.get();
  }
  void Own(std::unique_ptr<Keyspace> keyspace) {
    keyspace_ = std::move(keyspace);
    reader_ = &keyspace_->reader();
  }
  void Release() {
    reader_ = nullptr;
    own_reader_.reset();
    keyspace_.reset();
  }

  // Of the Keyspace, unless this is the default family.
  ColumnFamilyOptions options;
  // The family is being dropped, or was dropped: new batches for it are
  // refused.
  std::atomic<bool> leaving{false};
  // The manifest names the merge operator of the family. A leader sets this
  // before it writes the first merge.
  std::atomic<bool> operator_is_named{false};
  // A read-only database has handed out a handle. Sequentially consistent.
  std::atomic<bool> is_handed_out{false};

 private:
  friend class DbCore;

  const OpenMark mark_;  // For DbCore::Share.
  Reader* reader_ = nullptr;
  std::unique_ptr<Reader> own_reader_;
  std::unique_ptr<Keyspace> keyspace_;
};

}  // namespace lissom

#endif  // LISSOM_DB_FAMILY_FAMILY_H_
