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
  // Iterate calls these functions for each change of a batch, in order. The
  // views are valid during the call. Returning an error ends the iteration.
  class Handler {
   public:
    virtual ~Handler() = default;
    virtual absl::Status Put(std::string_view key, std::string_view value) = 0;
    virtual absl::Status Delete(std::string_view key) = 0;
    virtual absl::Status LogData(std::string_view /*blob*/) {
      return absl::OkStatus();
    }
    // The keys in [begin, end) were deleted. A handler that does not know this
    // change must not miss it, so by default it ends the iteration.
    virtual absl::Status DeleteRange(std::string_view /*begin*/,
                                     std::string_view /*end*/) {
      return absl::UnimplementedError(
          "the batch contains a range delete, which this WriteBatch::Handler "
          "does not handle");
    }
    // The default refuses, so that no merge is overlooked.
    virtual absl::Status Merge(std::string_view /*key*/,
                               std::string_view /*operand*/) {
      return absl::UnimplementedError(
          "the batch contains a merge, which this WriteBatch::Handler does not "
          "handle");
    }
    // Changes of other column families than the default one; `family` is
    // ColumnFamily::id. By default they return kUnimplemented, so that no
    // change is taken for one of the default family.
    virtual absl::Status PutCF(uint32_t family, std::string_view key,
                               std::string_view value);
    virtual absl::Status DeleteCF(uint32_t family, std::string_view key);
    virtual absl::Status DeleteRangeCF(uint32_t family, std::string_view begin,
                                       std::string_view end);
    virtual absl::Status MergeCF(uint32_t family, std::string_view key,
                                 std::string_view operand);
    // A put that expires. By default both return kUnimplemented, so that the
    // value is not taken for one that stays.
    virtual absl::Status PutWithExpiry(std::string_view key,
                                       std::string_view value,
                                       absl::Time expires_at);
    virtual absl::Status PutWithExpiryCF(uint32_t family, std::string_view key,
                                         std::string_view value,
                                         absl::Time expires_at);
  };

  // Limits of one entry. If a key or value is larger, the batch is invalid, and
  // DB::Write returns kInvalidArgument.
  static constexpr size_t kMaxKeyBytes = size_t{1} << 20;
  static constexpr size_t kMaxValueBytes = size_t{1} << 30;
  // Limit of the whole batch.
  static constexpr size_t kMaxBatchBytes =
      (size_t{1} << 32) - (size_t{1} << 20);
  // Limit of the keys in all DeleteRange of a batch together.
  static constexpr size_t kMaxRangeKeyBytes = size_t{256} << 20;

  WriteBatch();
  WriteBatch(const WriteBatch&) = default;
  WriteBatch& operator=(const WriteBatch&) = default;
  // After a move `other` is empty and may be used again.
  WriteBatch(WriteBatch&& other) noexcept;
  WriteBatch& operator=(WriteBatch&& other) noexcept;

  void Put(std::string_view key, std::string_view value);
  void Delete(std::string_view key);  // Deleting an absent key is no error.
  // Deletes all keys from `begin` on and before `end`, in the order of the
  // database. If both are equal, nothing is added. If `end` comes before
  // `begin`, or if these keys have more than kMaxRangeKeyBytes in the whole
  // batch, DB::Write refuses it with kInvalidArgument. Cost: that of a single
  // change, however many keys there are.
  void DeleteRange(std::string_view begin, std::string_view end);
  // See DB::Merge. Operands have the same limits as values.
  void Merge(std::string_view key, std::string_view operand);
  // See DB::PutWithExpiry. The time is rounded down to a microsecond. With
  // absl::InfiniteFuture() the value stays, even if its family has
  // `expire_after`.
  void PutWithExpiry(std::string_view key, std::string_view value,
                     absl::Time expires_at);
  // The same for keys of `family`. All families of a batch must be of one
  // database. DB::Write returns kInvalidArgument if they are of another one,
  // and kFailedPrecondition if one of them was dropped.
  void Put(const ColumnFamily& family, std::string_view key,
           std::string_view value);
  void Delete(const ColumnFamily& family, std::string_view key);
  void DeleteRange(const ColumnFamily& family, std::string_view begin,
                   std::string_view end);
  void Merge(const ColumnFamily& family, std::string_view key,
             std::string_view operand);
  void PutWithExpiry(const ColumnFamily& family, std::string_view key,
                     std::string_view value, absl::Time expires_at);
  // Adds bytes that are written to the write-ahead log, but not to the
  // database. Only Iterate shows them.
  void PutLogData(std::string_view blob);

  void Clear();
  void Append(const WriteBatch& other);  // Adds the changes of `other`.

  size_t Count() const;     // The number of changes, without log data.
  size_t ByteSize() const;  // Size of data().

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

  // The batch as bytes, valid until the next change.
  std::string_view data() const { return rep_; }
  // A batch from the bytes of data(). kInvalidArgument: not a batch.
  // kUnimplemented: written by a newer lissom.
  static absl::StatusOr<WriteBatch> FromData(std::string_view data);

  // OK, or the error with which Write would refuse the batch. kInvalidArgument:
  // an entry is over its limit, or the column families are of several
  // databases. kResourceExhausted: no memory for an entry.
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
