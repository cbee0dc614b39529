// The handles of options for reads and writes, and of snapshots. Each keeps its
// translation ready, so that a Get or a Put need not make one.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_CALL_OPTIONS_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_CALL_OPTIONS_H_

#include <rocksdb/c.h>

#include <memory>
#include <string>
#include <string_view>

#include "lissom/options.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/settings.h"

namespace lissom::rocksdb_c {

// The limits of a read. The bytes stay the program's, and iterators follow
// their changes. A view without data means that there is no such limit.
struct Bounds {
  std::string_view lower;
  std::string_view upper;
  std::string_view timestamp = {};
  std::string_view start_timestamp = {};
};

void AfterChange(rocksdb_readoptions_t& options) noexcept;
void AfterChange(rocksdb_writeoptions_t& options) noexcept;

// Returns a handle that the program releases with rocksdb_free. It does not own
// `snapshot`, which may be null.
const rocksdb_snapshot_t* NewSnapshotHandle(
    const std::shared_ptr<const Snapshot>& snapshot);

}  // namespace lissom::rocksdb_c

struct rocksdb_snapshot_t {
  // It belongs to this handle, or to a transaction. Iterators may share it.
  const std::shared_ptr<const lissom::Snapshot>* snapshot;
  uint64_t sequence;
};

struct rocksdb_readoptions_t : lissom::rocksdb_c::ReadoptionsSettings {
  // Iterators may live longer than this and than the bytes of its bounds.
  ~rocksdb_readoptions_t() {
    if (bounds != nullptr) *bounds = {};
  }

  // Returns read(options of lissom), which have no bounds.
  template <typename Read>
  auto With(Read read) const {
    if (is_ready && !mark.is_set()) [[likely]] {
      return read(ready);
    }
    return read(Translate());
  }
  // This is for families without timestamps, so it rejects a timestamp.
  lissom::ReadOptions Translate() const;
  lissom::ReadOptions TranslateWithoutTimestamps() const;
  // Both return a view without data if there is none.
  std::string_view timestamp() const {
    return bounds == nullptr ? std::string_view() : bounds->timestamp;
  }
  std::string_view start_timestamp() const {
    return bounds == nullptr ? std::string_view() : bounds->start_timestamp;
  }

  lissom::ReadOptions ready;
  // False if there is a deadline, which needs the clock, or a setting that may
  // be refused.
  bool is_ready = true;
  std::weak_ptr<const lissom::Snapshot> snapshot;     // That of `ready`.
  std::shared_ptr<lissom::rocksdb_c::Bounds> bounds;  // Null: none were set.
  lissom::rocksdb_c::Mark mark;
};

struct rocksdb_compactoptions_t : lissom::rocksdb_c::CompactoptionsSettings {
  std::string cutoff;  // The new full_history_ts_low. Empty: it stays.
};

struct rocksdb_writeoptions_t : lissom::rocksdb_c::WriteoptionsSettings {
  lissom::WriteOptions ready;
};

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_CALL_OPTIONS_H_
