// The handles that are made of a program's callbacks, and what connects them to
// the interfaces of lissom.
//
// Ownership is as in RocksDB. Options take over a merge operator, a prefix
// extractor and a filter factory, which then end with their last user. They
// only borrow the state of a comparator and of a single compaction filter.
// Threads: immutable. The callbacks also run on background threads.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_CALLBACKS_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_CALLBACKS_H_

#include <rocksdb/c.h>

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "lissom/compaction_filter.h"
#include "lissom/comparator.h"
#include "lissom/logger.h"
#include "lissom/merge_operator.h"
#include "src/rocksdb/options/log_relay.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

// The first argument of a handle's callbacks, with the program's destructor.
class State {
 public:
  State() = default;
  State(void* state, void (*destructor)(void*))
      : state_(state), destructor_(destructor) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() {
    if (destructor_ != nullptr) destructor_(state_);
  }

  void* get() const { return state_; }

 private:
  void* const state_ = nullptr;
  void (*const destructor_)(void*) = nullptr;
};

// The text of the error that all further reads and writes of a database return,
// or null. Relaxed: the text is a literal.
using Refusal = std::atomic<const char*>;

inline constexpr char kFailedComparator[] =
    "Operation aborted: the comparator has thrown an exception. Close the "
    "database, and open it again";

// What options keep of a comparator.
struct Order {
  // Throws what the callback throws for this key. Writes call it first, because
  // a log with such a key could not be recovered. It also throws if the key
  // would need a timestamp.
  void TryKey(std::string_view key) const {
    if (may_reject_keys()) [[unlikely]] {
      TryKeySlowly(key);
    }
  }
  bool may_reject_keys() const { return has_timestamps || may_throw; }
  void TryKeySlowly(std::string_view key) const;

  void* state = nullptr;
  // Null: the order of lissom that has this name.
  int (*compare)(void*, const char*, size_t, const char*, size_t) = nullptr;
  std::string name = "leveldb.BytewiseComparator";
  bool has_timestamps = false;
  bool may_throw = false;
  std::shared_ptr<void> owner = nullptr;  // Of `state`. Null: the program.

  // These are set only with has_timestamps.
  size_t timestamp_bytes = 0;
  decltype(compare) compare_timestamps = nullptr;
  // Each flag says whether the key before it ends with a timestamp.
  int (*compare_keys)(void*, const char*, size_t, unsigned char, const char*,
                      size_t, unsigned char) = nullptr;
};

// If the callback throws, the comparator sets `refusal`. `has_filter` says that
// the program has set a Bloom filter, which is then used as in RocksDB.
std::shared_ptr<const Comparator> NewComparator(
    const Order& order, const std::shared_ptr<Refusal>& refusal,
    bool has_filter = false);

// What options keep of a single compaction filter.
struct Filter {
  void* state = nullptr;
  unsigned char (*filter)(void*, int, const char*, size_t, const char*, size_t,
                          char**, size_t*, unsigned char*) = nullptr;
  bool ignores_snapshots = true;
  std::shared_ptr<Mutex> mutex = nullptr;  // If it is set, each call holds it.
  // It gets the merge operands. Only a C++ filter has it, as in RocksDB.
  decltype(filter) filter_operand = nullptr;
};

// RocksDB has no such filters either: its compactions fail.
inline constexpr char kFilterWithSnapshots[] =
    "a compaction filter with ignore_snapshots = 0";

std::shared_ptr<CompactionFilterFactory> NewFilterFactory(Filter filter);

// Says that the compaction filter, filter factory or prefix extractor that runs
// on this thread has failed. When it returns, its caller throws `message`.
void FailCallback(const char* message) noexcept;

// Where messages go, from a level on: 0 is debug, 1 info, 2 warning, 3 error.
struct LogTarget {
  int level = 0;
  void (*callback)(void*, unsigned, char*, size_t) = nullptr;  // Null: stderr.
  void* state = nullptr;
  std::string prefix = {};
  std::shared_ptr<void> owner = nullptr;  // Of `state`. Null: the program.
};

std::shared_ptr<Logger> NewLogger(LogTarget target);

// Returns a share of a handle that options take over. It may be null.
template <typename Handle>
std::shared_ptr<Handle> TakeOver(Handle* handle) {
  if (handle == nullptr) return nullptr;
  std::shared_ptr<Handle> shared = handle->weak_from_this().lock();
  return shared != nullptr ? shared : std::shared_ptr<Handle>(handle);
}

}  // namespace lissom::rocksdb_c

struct rocksdb_comparator_t {
  lissom::rocksdb_c::State state;
  lissom::rocksdb_c::Order order;
};

struct rocksdb_compactionfilter_t {
  lissom::rocksdb_c::State state;
  lissom::rocksdb_c::Filter filter;
};

struct rocksdb_compactionfiltercontext_t {
  bool is_manual = false;
  bool is_full = false;
};

struct rocksdb_compactionfilterfactory_t final
    : lissom::CompactionFilterFactory,
      std::enable_shared_from_this<rocksdb_compactionfilterfactory_t> {
  rocksdb_compactionfilterfactory_t(void* given, void (*destructor)(void*))
      : state(given, destructor) {}
  std::unique_ptr<lissom::CompactionFilter> Create(
      const lissom::CompactionFilter::Context& context) override;
  bool IgnoresSnapshots() const override { return true; }

  lissom::rocksdb_c::State state;
  rocksdb_compactionfilter_t* (*create)(
      void*, rocksdb_compactionfiltercontext_t*) = nullptr;
};

struct rocksdb_mergeoperator_t final
    : lissom::MergeOperator,
      std::enable_shared_from_this<rocksdb_mergeoperator_t> {
  rocksdb_mergeoperator_t(void* given, void (*destructor)(void*))
      : state(given, destructor) {}
  bool FullMerge(const Input& input, std::string* result) const override;
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override;
  std::string_view Name() const override { return name; }

  lissom::rocksdb_c::State state;
  char* (*full_merge)(void*, const char*, size_t, const char*, size_t,
                      const char* const*, const size_t*, int, unsigned char*,
                      size_t*) = nullptr;
  char* (*partial_merge)(void*, const char*, size_t, const char* const*,
                         const size_t*, int, unsigned char*, size_t*) = nullptr;
  void (*delete_value)(void*, const char*, size_t) = nullptr;  // Null: free.
  std::string name;
};

struct rocksdb_slicetransform_t final
    : std::enable_shared_from_this<rocksdb_slicetransform_t> {
  rocksdb_slicetransform_t(void* given, void (*destructor)(void*))
      : state(given, destructor) {}
  // Returns nullopt if the key has no prefix.
  std::optional<std::string_view> PrefixOf(std::string_view key) const;

  lissom::rocksdb_c::State state;
  // Null: the prefix has `length` bytes.
  char* (*transform)(void*, const char*, size_t, size_t*) = nullptr;
  unsigned char (*in_domain)(void*, const char*, size_t) = nullptr;
  std::optional<size_t> length;  // nullopt: it is the whole key.
  bool is_capped = false;        // A shorter key is its own prefix.
};

struct rocksdb_logger_t {
  std::optional<lissom::rocksdb_c::LogTarget> target;  // nullopt: the file LOG.
  // For the program's own lines in that file. May be null.
  std::shared_ptr<lissom::rocksdb_c::LogRelay> relay = nullptr;
};

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_CALLBACKS_H_
