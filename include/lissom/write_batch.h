// WriteBatch is a group of changes that DB::Write applies atomically: all of
// them or none, in the order in which they were added. If several change one
// key, the last one wins. A batch may be written several times.
//
// data() returns the batch as bytes, in a versioned format (db/FORMAT.md) that
// you may store or send. FromData checks such bytes completely.
// Errors: if a key or value is too large, or if there is no memory for a
// change, the whole batch becomes invalid, and DB::Write refuses it. Only
// SetSavePoint and copying a batch throw std::bad_alloc, as copying a
// std::string does.
// Thread-compatible.
#ifndef LISSOM_WRITE_BATCH_H_
#define LISSOM_WRITE_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/column_family.h"
#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT WriteBatch {
 public:
  // Receives the changes of a batch from Iterate, in order. The views are valid
  // during the call. Returning an error ends the iteration. The optional
  // functions, except LogData, return kUnimplemented by default, so that a
  // handler cannot overlook a kind of change that it does not know.
  class Handler {
   public:
    virtual ~Handler() = default;
    // Receives a put in the default column family.
    virtual absl::Status Put(std::string_view key, std::string_view value) = 0;
    // Receives a deletion in the default family.
    virtual absl::Status Delete(std::string_view key) = 0;
    // Receives the bytes of PutLogData. The default ignores them.
    virtual absl::Status LogData(std::string_view /*blob*/) {
      return absl::OkStatus();
    }
    // Receives the deletion of the keys in [begin, end) of the default family.
    virtual absl::Status DeleteRange(std::string_view /*begin*/,
                                     std::string_view /*end*/) {
      return absl::UnimplementedError(
          "the batch contains a range delete, which this WriteBatch::Handler "
          "does not handle");
    }
    // Receives a merge operand of the default family.
    virtual absl::Status Merge(std::string_view /*key*/,
                               std::string_view /*operand*/) {
      return absl::UnimplementedError(
          "the batch contains a merge, which this WriteBatch::Handler does not "
          "handle");
    }
    // Receives a put in another family. `family` is its ColumnFamily::id.
    virtual absl::Status PutCF(uint32_t family, std::string_view key,
                               std::string_view value);
    // Receives a deletion in another family.
    virtual absl::Status DeleteCF(uint32_t family, std::string_view key);
    // Receives the deletion of a range in another family.
    virtual absl::Status DeleteRangeCF(uint32_t family, std::string_view begin,
                                       std::string_view end);
    // Receives a merge operand of another family.
    virtual absl::Status MergeCF(uint32_t family, std::string_view key,
                                 std::string_view operand);
    // Receives an expiring put in the default family.
    virtual absl::Status PutWithExpiry(std::string_view key,
                                       std::string_view value,
                                       absl::Time expires_at);
    // Receives an expiring put in another family.
    virtual absl::Status PutWithExpiryCF(uint32_t family, std::string_view key,
                                         std::string_view value,
                                         absl::Time expires_at);
  };

  // The limit of a key, 8 MiB. A batch that exceeds one of these limits is
  // invalid, and DB::Write returns kInvalidArgument.
  static constexpr size_t kMaxKeyBytes = size_t{8} << 20;
  // The limit of a value or a merge operand, 1 GiB.
  static constexpr size_t kMaxValueBytes = size_t{1} << 30;
  // The limit of the whole batch, nearly 4 GiB.
  static constexpr size_t kMaxBatchBytes =
      (size_t{1} << 32) - (size_t{1} << 20);
  // The limit of the keys in all DeleteRange of a batch together, 256 MiB.
  static constexpr size_t kMaxRangeKeyBytes = size_t{256} << 20;

  WriteBatch();  // Makes an empty batch.
  WriteBatch(const WriteBatch&) = default;
  WriteBatch& operator=(const WriteBatch&) = default;
  // Takes the changes of `other`, which is then empty and may be used again.
  WriteBatch(WriteBatch&& other) noexcept;
  WriteBatch& operator=(WriteBatch&& other) noexcept;

  // Sets the value of `key`. Like all changes, it copies its arguments.
  void Put(std::string_view key, std::string_view value);
  // Deletes `key`. It is no error if there is no such key.
  void Delete(std::string_view key);
  // Deletes all keys from `begin` on and before `end`, in the order of the
  // database. If both are equal, nothing is added. If `end` comes before
  // `begin`, or if these keys have more than kMaxRangeKeyBytes in the whole
  // batch, DB::Write refuses it with kInvalidArgument. Cost: that of a single
  // change, however many keys there are.
  void DeleteRange(std::string_view begin, std::string_view end);
  // Adds a merge operand for `key`; see DB::Merge.
  void Merge(std::string_view key, std::string_view operand);
  // Puts a value that expires; see DB::PutWithExpiry. The time is rounded down
  // to a microsecond. With absl::InfiniteFuture() the value stays, even if its
  // family has `expire_after`.
  void PutWithExpiry(std::string_view key, std::string_view value,
                     absl::Time expires_at);
  // Sets the value of a key in `family`. All families of a batch must be of one
  // database. DB::Write returns kInvalidArgument if they are of another one,
  // and kFailedPrecondition if one of them was dropped.
  void Put(const ColumnFamily& family, std::string_view key,
           std::string_view value);
  // Deletes a key in `family`.
  void Delete(const ColumnFamily& family, std::string_view key);
  // Deletes a range of keys in `family`.
  void DeleteRange(const ColumnFamily& family, std::string_view begin,
                   std::string_view end);
  // Adds a merge operand for a key in `family`.
  void Merge(const ColumnFamily& family, std::string_view key,
             std::string_view operand);
  // Puts a value that expires in `family`.
  void PutWithExpiry(const ColumnFamily& family, std::string_view key,
                     std::string_view value, absl::Time expires_at);
  // Adds bytes that are written to the write-ahead log, but not to the
  // database. Only Iterate shows them.
  void PutLogData(std::string_view blob);

  void Clear();  // Makes the batch empty, and valid if it was not.
  void Append(const WriteBatch& other);  // Adds the changes of `other`.

  size_t Count() const;     // Returns the number of changes, without log data.
  size_t ByteSize() const;  // Returns the size of data().

  // Marks this point for RollbackToSavePoint. There may be several save points,
  // one inside the other. Clear removes all of them.
  void SetSavePoint();
  // Removes all changes since the last save point, and the save point itself.
  // kInvalidArgument: there is no save point.
  absl::Status RollbackToSavePoint();

  // Calls `handler` for each change, and returns its first error. kInternal:
  // the handler threw an exception. For an invalid batch it returns the status
  // of Validate.
  absl::Status Iterate(Handler* handler) const;

  // Returns the batch as bytes, which are valid until the next change.
  std::string_view data() const { return rep_; }
  // Makes a batch from the bytes of data(). kInvalidArgument: they are not a
  // batch.
  // kUnimplemented: a newer lissom has written them.
  static absl::StatusOr<WriteBatch> FromData(std::string_view data);

  // Returns OK, or the error with which DB::Write would refuse the batch.
  // kInvalidArgument: an entry is over its limit, or the column families are of
  // several databases. kResourceExhausted: there was no memory for an entry.
  absl::Status Validate() const;

 private:
  friend struct BatchAccess;  // For the engine.
  enum class Flaw : uint8_t { kNone, kOversized, kNoMemory, kMixedDatabases };
  struct SavePoint {
    size_t size;
    uint32_t count;
    uint32_t features;
    Flaw flaw;
    uint64_t database;
  };

  // What a change is. It is small, so that calls of AddPair need no memory for
  // their arguments.
  struct Change {
    uint8_t kind;  // An EntryKind.
    uint32_t family = 0;
  };

  // How many bytes of rep_ are still as an IndexedBatch has them in its index.
  // A copy has no index.
  struct Indexed {
    Indexed() = default;
    Indexed(const Indexed&) {}
    // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): 0 is always right.
    Indexed& operator=(const Indexed&) {
      bytes = 0;
      return *this;
    }
    size_t bytes = 0;
  };

  void AddPair(Change change, std::string_view key, std::string_view value);
  void AddExpiring(uint32_t family, std::string_view key,
                   std::string_view value, uint64_t expiry);
  void AddDelete(uint32_t family, std::string_view key);
  void AddRange(uint32_t family, std::string_view begin, std::string_view end);
  bool NoteDatabaseOf(const ColumnFamily& family);
  bool NoteDatabase(uint64_t database);

  std::string rep_;
  std::vector<SavePoint> save_points_;
  // What the changes need that older versions do not know: bits of
  // db/version/feature.h.
  uint32_t features_ = 0;
  Flaw flaw_ = Flaw::kNone;
  // The database of the handles that were used. 0: there were none.
  uint64_t database_ = 0;
  Indexed indexed_;
};

}  // namespace lissom

#endif  // LISSOM_WRITE_BATCH_H_
