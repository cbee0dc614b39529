// How values reach a program, from a database, a batch or a transaction.
#ifndef LISSOM_SRC_ROCKSDB_READ_READS_H_
#define LISSOM_SRC_ROCKSDB_READ_READS_H_

#include <rocksdb/c.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "lissom/pinned_value.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/call_options.h"

struct rocksdb_pinnableslice_t {
  lissom::PinnedValue value;
};

struct rocksdb_pinnable_handle_t : rocksdb_pinnableslice_t {};

namespace lissom::rocksdb_c {

// Throws the error of a read, unless its key is too long to be stored.
void CheckFailedRead(const absl::Status& status);

// Returns whether a read has found a value. Throws if it has failed.
inline bool Found(const absl::Status& status) {
  if (status.ok()) return true;
  if (!absl::IsNotFound(status)) CheckFailedRead(status);
  return false;
}

// The same for the read of a single key, which also counts in the statistics.
inline bool FoundInGet(const rocksdb_t& handle, const absl::Status& status,
                       const PinnedValue& value) {
  if (!Found(status)) return false;
  if (handle.statistics != nullptr) [[unlikely]] {
    handle.statistics->reads().get_bytes += value.view().size();
  }
  return true;
}

// ReadKey for options that are not ready, and for families with timestamps.
// `timestamp` receives the timestamp of the value, and may be null.
bool ReadKeySlowly(const rocksdb_t& handle,
                   const rocksdb_readoptions_t& options,
                   const rocksdb_column_family_handle_t* family,
                   std::string_view key, PinnedValue& value,
                   std::string* timestamp = nullptr);

// Reads a key of the database. False: there is no such key.
inline bool ReadKey(const rocksdb_t& handle,
                    const rocksdb_readoptions_t& options,
                    const rocksdb_column_family_handle_t* family,
                    std::string_view key, PinnedValue& value) {
  if (!options.is_ready || options.mark.is_set() ||
      handle.OrderOf(family).has_timestamps) [[unlikely]] {
    return ReadKeySlowly(handle, options, family, key, value);
  }
  const ReadOptions& read = options.ready;
  const absl::Status status =
      family == nullptr
          ? handle.db->Get(read, key, &value)
          : handle.db->Get(read, family->family->handle, key, &value);
  handle.CheckRefusal();
  return FoundInGet(handle, status, value);
}

// In both, `read` takes a PinnedValue and returns whether it has found a value.
// If not, the result is null.
template <typename Read>
char* ReadCopy(size_t* size, Read read) {
  *size = 0;
  PinnedValue value;
  return read(value) ? Copy(value.view(), size) : nullptr;
}
template <typename Handle = rocksdb_pinnableslice_t, typename Read>
Handle* ReadPinned(Read read) {
  std::unique_ptr<Handle> handle(new Handle);
  return read(handle->value) ? handle.release() : nullptr;
}

// The arguments of a function that reads several keys. Each array has `count`
// elements.
struct ManyKeys {
  size_t count = 0;
  // The family of each key. Null: all are in `family`.
  const rocksdb_column_family_handle_t* const* families = nullptr;
  const char* const* keys = nullptr;
  const size_t* key_sizes = nullptr;
  char** values = nullptr;
  size_t* value_sizes = nullptr;
  char** errors = nullptr;

  // The batched functions have these instead.
  const rocksdb_column_family_handle_t* family = nullptr;
  const rocksdb_slice_t* slices = nullptr;     // For the keys.
  rocksdb_pinnableslice_t** pinned = nullptr;  // For the values.
};

// Has the arguments of DB::MultiGet.
using MultiGet = absl::FunctionRef<void(
    std::span<const ColumnFamily>, std::span<const std::string_view>,
    std::span<PinnedValue>, std::span<absl::Status>)>;

// Sets every value and every error, also if `read` throws.
void ReadMany(const rocksdb_t& handle, const ManyKeys& many, MultiGet read);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_READ_READS_H_
