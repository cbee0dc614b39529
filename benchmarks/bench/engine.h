// An Engine is a store that the workloads run on: lissom, or another one behind
// an adapter. The workloads are written once, on these three classes, so that
// what is compared is the stores and not the harness.
//
// The interface is as thick as it must be to cost nothing that shows: a scan is
// one call for many steps, a batch is collected in the engine's own form, and
// what a thread reuses between calls (a pinned value, a read transaction) lives
// in its Session.
//
// Threads: an Engine is thread-safe; a Session and a Cursor are used by one
// thread, though a Session is made in another. Cursors go before their Session,
// Sessions before their Engine.
#ifndef LISSOM_BENCHMARKS_BENCH_ENGINE_H_
#define LISSOM_BENCHMARKS_BENCH_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::bench {

enum class Direction { kForward, kBackward };
enum class Transactions { kLocks, kOptimistic };

// What a read brought.
struct Found {
  uint64_t entries = 0;
  uint64_t bytes = 0;  // Of keys and values.
};

// A position in the ordered keys, over the state of the moment it was made.
// A move reports its own errors; past an end the cursor is not valid.
class Cursor {
 public:
  virtual ~Cursor() = default;
  // To the first key that is not below `key`. True if there is one.
  virtual absl::StatusOr<bool> Seek(std::string_view key) = 0;
  // To the last key that is not above `key`.
  virtual absl::Status SeekForPrev(std::string_view /*key*/) {
    return absl::UnimplementedError(
        "backward seeks are not measured on this engine");
  }
  // To the first key, or to the last if the direction is backwards.
  virtual absl::Status SeekToEnd(Direction direction) = 0;
  // A view of the key that the cursor is at, until it moves. Requires: the last
  // move was a Seek that returned true, or valid() is true.
  virtual std::string_view key() = 0;
  // Is the cursor at an entry, and what is its value? Only engines whose values
  // are checked must have these.
  virtual bool valid() { return false; }
  virtual std::string_view value() { return {}; }
  // Reads the entry it is at, value and all, and steps on, `steps` times or
  // until the end: fewer entries than steps say that it was reached.
  virtual absl::StatusOr<Found> Walk(Direction direction, uint64_t steps) = 0;
};

// Returns the new value for the key with this index. `old_value` is empty if
// the key is absent. The result must stay valid until the next call.
using ValueChange = absl::FunctionRef<std::string_view(
    size_t index, std::string_view old_value)>;

class Session {
 public:
  virtual ~Session() = default;

  // Sends all later changes and reads to this column family, whatever their
  // keys are. Requires: the engine was opened with more than `index` families.
  virtual absl::Status UseFamily(size_t /*index*/) {
    return absl::UnimplementedError("the engine has no column families");
  }

  // Changes are collected until Commit applies them, atomically.
  virtual void Put(std::string_view key, std::string_view value) = 0;
  virtual void Delete(std::string_view key) = 0;
  // Deletes the keys from `begin` on and before `end`. kUnimplemented: the
  // engine cannot do that with one change.
  virtual absl::Status DeleteRange(std::string_view /*begin*/,
                                   std::string_view /*end*/) {
    return absl::UnimplementedError("the engine has no range deletes");
  }
  // Merges the operand into the value, without reading the value. Unless the
  // engine has another merge operator, the larger of the two is kept.
  // kUnimplemented: there is no such merge here.
  virtual absl::Status Merge(std::string_view /*key*/,
                             std::string_view /*operand*/) {
    return absl::UnimplementedError("merges are not measured on this engine");
  }
  // `sync`: returns when they would survive a power cut.
  virtual absl::Status Commit(bool sync) = 0;

  // The value's bytes were made readable, not only found. No entries: no such
  // key.
  virtual absl::StatusOr<Found> Get(std::string_view key) = 0;
  // A view of what the last Get has found. Only engines whose values are
  // checked must have this.
  virtual std::string_view value() { return {}; }
  virtual absl::StatusOr<Found> MultiGet(
      std::span<const std::string_view> keys) = 0;

  virtual absl::StatusOr<std::unique_ptr<Cursor>> NewCursor() = 0;
  // A cursor that may use prefix filters. It is only for seeks to keys that
  // begin with `prefix`, and may or may not end after the last of them.
  virtual absl::StatusOr<std::unique_ptr<Cursor>> NewPrefixCursor(
      std::string_view /*prefix*/) {
    return NewCursor();
  }

  // One transaction with snapshot isolation: it gets each key for an update and
  // puts `value`. False: it had a conflict, and changed nothing.
  virtual absl::StatusOr<bool> Transact(Transactions /*kind*/,
                                        std::span<const std::string> /*keys*/,
                                        std::string_view /*value*/,
                                        bool /*sync*/) {
    return absl::UnimplementedError(
        "transactions are not measured on this engine");
  }
  // Like Transact, but it puts the values that `change` returns, and does not
  // sync. It has no snapshot: it reads the latest value of each key.
  virtual absl::StatusOr<bool> Update(Transactions /*kind*/,
                                      std::span<const std::string> /*keys*/,
                                      ValueChange /*change*/) {
    return absl::UnimplementedError(
        "transactions are not measured on this engine");
  }
};

// Writes a file for Engine::Ingest. The keys ascend.
class TableWriter {
 public:
  virtual ~TableWriter() = default;
  virtual absl::Status Put(std::string_view key, std::string_view value) = 0;
  virtual absl::Status Finish() = 0;
};

// Names and numbers of what an engine has counted, in its own words.
using Counters = std::vector<std::pair<std::string, uint64_t>>;

class Engine {
 public:
  virtual ~Engine() = default;
  virtual std::string_view name() const = 0;  // "lissom", "rocksdb".
  virtual std::unique_ptr<Session> NewSession() = 0;

  virtual absl::Status Flush() = 0;
  // Until no flush or compaction is pending or running.
  virtual absl::Status Settle() = 0;
  // The number of flushes and compactions that are running now. It is cheap
  // enough to be polled.
  virtual absl::StatusOr<uint64_t> RunningJobs() {
    return absl::UnimplementedError("jobs are not counted on this engine");
  }
  virtual absl::Status CompactAll() = 0;
  // Compacts the tables of level 0, and waits until that is done.
  virtual absl::Status CompactLevel0() {
    return absl::UnimplementedError("the engine cannot compact only level 0");
  }
  // "stats" and "levelstats", in the engine's own words; others without the
  // prefix that the engine gives them. kInvalidArgument: there is none.
  virtual absl::StatusOr<std::string> Property(std::string_view name) = 0;
  virtual Counters GetCounters() { return {}; }
  // The bytes of logs and data that it has written since it was opened. Only an
  // engine that can write through a mapping must count them.
  virtual uint64_t BytesWritten() { return 0; }
  // The time for which it has delayed or stopped writes since it was opened.
  virtual absl::StatusOr<uint64_t> StallMicros() {
    return absl::UnimplementedError("stalls are not measured on this engine");
  }

  virtual absl::StatusOr<std::unique_ptr<TableWriter>> NewTableWriter(
      const std::string& /*path*/) {
    return absl::UnimplementedError("ingestion is not measured on this engine");
  }
  // Verifies the checksums of the files, and copies or moves them in.
  virtual absl::Status Ingest(const std::vector<std::string>& /*paths*/,
                              bool /*move*/) {
    return absl::UnimplementedError("ingestion is not measured on this engine");
  }
  // Adds a durable backup to those in `directory`.
  virtual absl::Status Backup(const std::string& /*directory*/) {
    return absl::UnimplementedError("backups are not measured on this engine");
  }
  // Creates a durable checkpoint in the new directory `path`.
  virtual absl::Status Checkpoint(const std::string& /*path*/) {
    return absl::UnimplementedError(
        "checkpoints are not measured on this engine");
  }

  // Ends Flush, Settle and CompactAll soon that run in other threads, with
  // kCancelled if they are not done. After it the engine is only to be asked
  // what it has counted, and closed. Idempotent. The default does nothing.
  virtual void Interrupt() {}
  // Idempotent; the destructor does not report.
  virtual absl::Status Close() = 0;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_BENCH_ENGINE_H_
