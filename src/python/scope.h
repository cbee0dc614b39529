// A Scope is what a Python object reads and changes: a database, a snapshot, a
// batch or a transaction. The objects for its column families share it.
//
// Threads: its functions and its destructor need the GIL, and may release it.
// Only one thread at a time may be in a batch or a transaction; another one
// gets an exception.
#ifndef LISSOM_SRC_PYTHON_SCOPE_H_
#define LISSOM_SRC_PYTHON_SCOPE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "lissom/db.h"
#include "src/python/store.h"

namespace lissom::python {

// The longest wait for a lock. Ctrl-C does not end the engine's wait.
inline constexpr absl::Duration kMaxLockWait = absl::Seconds(60);

struct Change {
  enum class Kind : uint8_t { kPut, kMerge, kDelete, kDeleteRange };

  Kind kind = Kind::kPut;
  std::string_view key = {};
  std::string_view value = {};  // Or the end of the range.
  std::optional<absl::Time> expires_at = std::nullopt;
  bool sync = false;
};

[[noreturn]] void RaiseBusy();

// Sets a flag while it lives, and calls RaiseBusy if it was set already.
class Exclusive {
 public:
  explicit Exclusive(bool* is_busy);  // Null: it does nothing.
  Exclusive(const Exclusive&) = delete;
  Exclusive& operator=(const Exclusive&) = delete;
  ~Exclusive();

 private:
  bool* const is_busy_;
};

class Scope {
 public:
  virtual ~Scope() = default;

  const std::shared_ptr<Store>& store() const { return store_; }
  bool has_ended() const { return has_ended_; }

  // A scope that cannot do one of these returns kInvalidArgument.
  virtual absl::Status Get(const ColumnFamily& family, std::string_view key,
                           PinnedValue& value);
  // Like Get, but it need not read the value.
  virtual absl::Status Find(const ColumnFamily& family, std::string_view key);
  virtual absl::Status GetForUpdate(const ColumnFamily& family,
                                    std::string_view key, PinnedValue& value);
  // An error of a single key is in `statuses`.
  virtual absl::Status MultiGet(const ColumnFamily& family,
                                std::span<const std::string_view> keys,
                                std::span<PinnedValue> values,
                                std::span<absl::Status> statuses);
  virtual absl::StatusOr<std::unique_ptr<Iterator>> NewIterator(
      const ColumnFamily& family, const ReadOptions& options);
  virtual absl::Status Apply(const ColumnFamily& family, const Change& change);
  // `del`: kNotFound if the scope can tell that there is no such key.
  virtual absl::Status DeleteExisting(const ColumnFamily& family,
                                      std::string_view key);
  // Returns how many changes wait for Commit.
  virtual absl::StatusOr<size_t> CountChanges();
  // Both end the scope. A batch that could not be written stays.
  virtual absl::Status Commit();
  virtual absl::Status Drop();

  // An iterator of a transaction notes in it what it reads. So it moves only
  // under this flag, and ends through Retire. Null: iterators are independent.
  virtual bool* flag_for_iterators() { return nullptr; }
  virtual void Retire(std::unique_ptr<Iterator> iterator) noexcept;

 protected:
  explicit Scope(std::shared_ptr<Store> store) : store_(std::move(store)) {}

  const std::shared_ptr<Store> store_;
  bool has_ended_ = false;
};

std::shared_ptr<Scope> NewDatabaseScope(std::shared_ptr<Store> store);
std::shared_ptr<Scope> NewSnapshotScope(std::shared_ptr<Store> store);
// `sync` is for the commit.
std::shared_ptr<Scope> NewBatchScope(std::shared_ptr<Store> store,
                                     const WriteOptions& options);
// If it `extends_lock_timeout`, it waits longer than lock_timeout while a key's
// lock passes from one transaction to the next.
struct TransactionTerms {
  TransactionOptions options;
  bool sync = false;
  bool extends_lock_timeout = false;
};
std::shared_ptr<Scope> NewTransactionScope(std::shared_ptr<Store> store,
                                           const TransactionTerms& terms);

}  // namespace lissom::python

#endif  // LISSOM_SRC_PYTHON_SCOPE_H_
