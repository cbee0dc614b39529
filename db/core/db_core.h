// DbCore is an open database, to which the class DB forwards all calls. It is
// writable (DbImpl) or read-only (ReadOnlyDb). Reads are the same for both, so
// DB passes them directly to the Reader. It passes the calls that need a
// writable database, such as Flush, to the DbImpl. All other calls are virtual.
//
// The DB and its iterators share a DbCore, so it may outlive Close and the DB.
// A forked child has a copy of it. The DB does not use that copy, and never
// destroys it: the destructor would wait for threads that exist only in the
// parent.
#ifndef LISSOM_DB_CORE_DB_CORE_H_
#define LISSOM_DB_CORE_DB_CORE_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/family/family.h"
#include "db/read/reader.h"
#include "lissom/column_family.h"
#include "lissom/db.h"
#include "lissom/metrics.h"
#include "lissom/options.h"
#include "lissom/write_batch.h"
#include "util/threads/fork.h"

namespace lissom {

class CommitClaims;
class Submitter;
struct FrozenDb;

// kInvalidArgument: the error for a handle of another database.
absl::Status ForeignFamilyError();

class DbCore : public std::enable_shared_from_this<DbCore> {
 public:
  explicit DbCore(OpenMark::Users users = OpenMark::Users::kProcess);
  virtual ~DbCore();
  DbCore(const DbCore&) = delete;
  DbCore& operator=(const DbCore&) = delete;

  // Takes ownership of `core`.
  template <typename Core>
  static std::shared_ptr<Core> Share(Core* core) {
    return std::shared_ptr<Core>(core, [](Core* last) {
      last->mark_.made_elsewhere() ? KeepForever(last) : delete last;
    });
  }

  // Is this the copy in a child that was forked from the process that opened
  // the database?
  bool inherited() const { return mark_.inherited(); }

  // --- Column families
  //
  // A number that no other DbCore of this process has.
  uint64_t number() const { return number_; }
  ColumnFamily DefaultFamily() const {
    return FamilyAccess::HandleOf(default_family_);
  }
  // Returns the family of a handle, even if it was dropped. Null: the handle is
  // of another database.
  Family* FamilyOf(const ColumnFamily& handle) const {
    FamilyAccess::Core* const core = FamilyAccess::CoreOf(handle).get();
    if (core == nullptr || core->database != number_) return nullptr;
    return static_cast<Family*>(core);
  }
  // The same. kFailedPrecondition: the family was dropped.
  absl::StatusOr<std::shared_ptr<Family>> UseFamily(
      const ColumnFamily& handle) const;
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                        const ColumnFamily& family);
  // All families but the default one, by id.
  virtual std::vector<std::shared_ptr<Family>> OtherFamilies() = 0;
  // The one of these that has this name, or null.
  virtual std::shared_ptr<Family> FindFamily(std::string_view name) = 0;
  // The names of the families that exist besides these, but cannot be read with
  // the options of a read-only database, and why.
  virtual std::map<std::string, absl::Status> UnreadableFamilies() {
    return {};
  }

  // Get, MultiGet, ... of lissom/db.h, for the default family.
  Reader& reader() const { return *reader_; }
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options);

  // As in lissom/db.h. DB rejects most calls after Close before they get here.
  virtual absl::Status Close() = 0;
  virtual absl::Status Write(const WriteOptions&, const WriteBatch&) {
    return ReadOnlyError();
  }
  // A value of this size or more is not copied into a batch. PutLarge writes
  // it.
  static constexpr size_t kLargeValueBytes = size_t{16} << 10;
  virtual absl::Status PutLarge(const WriteOptions&, const ColumnFamily&,
                                std::string_view /*key*/,
                                std::string_view /*value*/) {
    return ReadOnlyError();
  }
  virtual absl::Status Resume() { return absl::OkStatus(); }
  virtual absl::Status WaitForIdle() { return absl::OkStatus(); }
  virtual absl::Status VerifyChecksums() = 0;
  struct Measured {
    Metrics metrics;
    std::shared_ptr<const Version> version;  // Null: the family was dropped.
  };
  // Returns the metrics and the version of `family`. Null: the metrics of all
  // families, and the version of the default one. The counters are those of the
  // MetricsRecorder.
  virtual Measured Measure(const Family* family, bool with_counters) = 0;
  absl::StatusOr<std::string> GetProperty(const Family* family,
                                          std::string_view name);
  absl::StatusOr<uint64_t> GetIntProperty(const Family* family,
                                          std::string_view name);
  virtual std::string DatabaseId() = 0;  // As in BackupInfo.
  virtual absl::StatusOr<Options> GetOptions() = 0;
  virtual absl::StatusOr<ColumnFamilyOptions> GetOptions(
      const ColumnFamily& family) = 0;
  virtual absl::StatusOr<std::vector<LiveTable>> GetLiveTables(
      const Family* only) = 0;
  virtual absl::Status CatchUp() {
    return absl::FailedPreconditionError(
        "only a database that was opened read-only can catch up");
  }
  // Lends `use` the present state of the column families with these ids, or of
  // all if there are none, for a checkpoint or a backup. Returns its result.
  virtual absl::Status Freeze(
      const std::vector<uint32_t>& families,
      absl::FunctionRef<absl::Status(const FrozenDb&)> use) = 0;

  // It can write a checkpoint, even if the database is read-only.
  virtual const std::shared_ptr<FileSystem>& file_system() const = 0;
  Logger& log() const { return *reader_->deps().log; }
  // These two are null if the database is read-only.
  virtual Submitter* submitter() { return nullptr; }
  virtual CommitClaims* commit_claims() { return nullptr; }
  bool closed() const { return reader_->closed(); }
  // Returns the error with which a read-only database rejects a change.
  absl::Status ReadOnlyError() const;
  // The derived class sets its parts.
  const std::shared_ptr<Family>& default_family() const {
    return default_family_;
  }
  // The memory of indexed batches and transactions, which may outlive this
  // object.
  const std::shared_ptr<std::atomic<uint64_t>>& batch_bytes() const {
    return batch_bytes_;
  }

 protected:
  // A family of this database, whose parts are still missing.
  std::shared_ptr<Family> NewFamily(uint32_t id, std::string name) const;

  // Set by the constructor of the derived class, which owns the Reader. Every
  // read uses this pointer, so that it takes the shortest way.
  Reader* reader_ = nullptr;

 private:
  const OpenMark mark_;
  const OpenMark::Users users_;
  const uint64_t number_;
  const std::shared_ptr<Family> default_family_;
  const std::shared_ptr<std::atomic<uint64_t>> batch_bytes_ =
      std::make_shared<std::atomic<uint64_t>>(0);
};

// For the public classes that work on a DB. They must look at inherited().
struct DbAccess {
  static const std::shared_ptr<DbCore>& CoreOf(const DB& db) {
    return db.impl_;
  }
  static std::unique_ptr<DB> NewDb(std::shared_ptr<DbCore> core) {
    return std::unique_ptr<DB>(new DB(std::move(core)));
  }
};

}  // namespace lissom

#endif  // LISSOM_DB_CORE_DB_CORE_H_
