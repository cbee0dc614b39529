// WriteBatch is a group of changes that DB::Write applies atomically: all of
// them or none, in the order in which they were added. If several changes
// affect the same key, the last one wins. A batch may be written more than
// once.
//
// data() returns the serialised batch, in a versioned format (db/FORMAT.md)
// that you may store or send. FromData fully validates such bytes.
// Errors: if a key or value is too large, or if there is not enough memory for
// a change, the whole batch becomes invalid, and DB::Write rejects it. Only
// SetSavePoint and copying a batch can throw std::bad_alloc, as copying a
// std::string can.
// Threads: thread-compatible.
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
  // only during the call. Returning an error ends the iteration. The optional
  // functions, except LogData, return kUnimplemented by default, so that a
  // handler cannot silently skip a kind of change that it does not know.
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
    // Receives a range delete of [begin, end) in the default family.
    virtual absl::Status DeleteRange(std::string_view /*begin*/,
                                     std::string_view /*end*/) {
      return absl::UnimplementedError(
          "the batch contains a range delete, which this WriteBatch::Handler "
          "does not handle");
    }
    // Receives a merge operand in the default family.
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
    // Receives a range delete in another family.
    virtual absl::Status DeleteRangeCF(uint32_t family, std::string_view begin,
                                       std::string_view end);
    // Receives a merge operand in another family.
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

  // The maximum size of a key, 8 MiB. A batch that exceeds this or any of the
  // following limits is invalid, and DB::Write returns kInvalidArgument.
  static constexpr size_t kMaxKeyBytes = size_t{8} << 20;
  // The maximum size of a value or a merge operand, 1 GiB.
  static constexpr size_t kMaxValueBytes = size_t{1} << 30;
  // The maximum size of the whole batch, just under 4 GiB.
  static constexpr size_t kMaxBatchBytes =
      (size_t{1} << 32) - (size_t{1} << 20);
  // The maximum total size of the keys of all range deletes in a batch, 256
  // MiB.
  static constexpr size_t kMaxRangeKeyBytes = size_t{256} << 20;

  WriteBatch();  // Creates an empty batch.
  WriteBatch(const WriteBatch&) = default;
  WriteBatch& operator=(const WriteBatch&) = default;
  // Moves the changes from `other`, which is left empty and may be reused.
  WriteBatch(WriteBatch&& other) noexcept;
  WriteBatch& operator=(WriteBatch&& other) noexcept;

  // Sets the value of `key`. Like all changes, it copies its arguments.
  void Put(std::string_view key, std::string_view value);
  // Deletes `key`. It is not an error if the key does not exist.
  void Delete(std::string_view key);
  // Deletes all keys in the range [begin, end), in the database's key order. If
  // the two are equal, nothing is added. DB::Write rejects the batch with
  // kInvalidArgument if `end` comes before `begin`, or if the bounds of all its
  // range deletes total more than kMaxRangeKeyBytes. A range delete costs as
  // much as a single change, however many keys the range contains.
  void DeleteRange(std::string_view begin, std::string_view end);
  // Adds a merge operand for `key`; see DB::Merge.
  void Merge(std::string_view key, std::string_view operand);
  // Puts a value that expires; see DB::PutWithExpiry. The time is rounded down
  // to a microsecond. With absl::InfiniteFuture() the value never expires, even
  // if its column family has `expire_after`.
  void PutWithExpiry(std::string_view key, std::string_view value,
                     absl::Time expires_at);
  // Sets the value of a key in `family`. All column families in a batch must
  // belong to the same database. DB::Write returns kInvalidArgument if they
  // belong to another database, and kFailedPrecondition if one of them was
  // dropped.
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
  // Puts an expiring value in `family`.
  void PutWithExpiry(const ColumnFamily& family, std::string_view key,
                     std::string_view value, absl::Time expires_at);
  // Adds bytes that are written to the write-ahead log (WAL), but not to the
  // database. They are visible only through Iterate.
  void PutLogData(std::string_view blob);

  void Clear();  // Empties the batch. An invalid batch becomes valid again.
  void Append(const WriteBatch& other);  // Adds the changes of `other`.

  // Returns the number of changes, not counting PutLogData.
  size_t Count() const;
  size_t ByteSize() const;  // Returns the size of data().

  // Sets a save point for RollbackToSavePoint. Save points can be nested. Clear
  // removes all of them.
  void SetSavePoint();
  // Removes all changes since the last save point, and the save point itself.
  // kInvalidArgument: there is no save point.
  absl::Status RollbackToSavePoint();

  // Calls `handler` for each change, and returns its first error. For an
  // invalid batch, it returns the result of Validate.
  // kInternal: the handler threw an exception.
  absl::Status Iterate(Handler* handler) const;

  // Returns the serialised batch. The view is valid until the next change.
  std::string_view data() const { return rep_; }
  // Creates a batch from bytes that data() returned.
  // kInvalidArgument: the bytes are not a valid batch.
  // kUnimplemented: the bytes were written by a newer lissom release.
  static absl::StatusOr<WriteBatch> FromData(std::string_view data);

  // Returns OK, or the error with which DB::Write would reject the batch.
  // kInvalidArgument: an entry exceeds its size limit, or the column families
  // belong to different databases.
  // kResourceExhausted: there was not enough memory for an entry.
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

  // The kind and column family of a change. It is small, so that calls to
  // AddPair can pass their arguments in registers.
  struct Change {
    uint8_t kind;  // An EntryKind.
    uint32_t family = 0;
  };

  // How many bytes of rep_ are unchanged since an IndexedBatch indexed them. A
  // copy has no index.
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
  // The features that the changes need, as bits from db/version/feature.h.
  uint32_t features_ = 0;
  Flaw flaw_ = Flaw::kNone;
  // The database that the column family handles belong to, or 0 if none were
  // used.
  uint64_t database_ = 0;
  Indexed indexed_;
};

}  // namespace lissom

#endif  // LISSOM_WRITE_BATCH_H_
