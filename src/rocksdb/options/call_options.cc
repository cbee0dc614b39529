#include "src/rocksdb/options/call_options.h"

#include <algorithm>
#include <cstdint>
#include <new>
#include <string>

#include "src/rocksdb/open/database.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// The values of read_tier. Higher ones hide keys by where they are stored.
constexpr int kAllTiers = 0;
constexpr int kCacheTier = 1;

Bounds& BoundsOf(rocksdb_readoptions_t& options) {
  if (options.bounds == nullptr) options.bounds = std::make_shared<Bounds>();
  return *options.bounds;
}

}  // namespace

void AfterChange(rocksdb_readoptions_t& options) noexcept {
  ReadOptions& ready = options.ready;
  ready.verify_checksums = options.verify_checksums != 0;
  ready.fill_cache = options.fill_cache != 0;
  ready.read_tier =
      options.read_tier == kCacheTier ? ReadTier::kCacheOnly : ReadTier::kAll;
  ready.max_skipped_entries = options.max_skippable_internal_keys;
  ready.readahead_size = std::min(options.readahead_size, size_t{16} << 20);
  ready.ignore_range_deletes = options.ignore_range_deletions != 0;
  options.is_ready =
      options.deadline == 0 && options.timestamp().data() == nullptr &&
      options.start_timestamp().data() == nullptr &&
      (options.read_tier == kAllTiers || options.read_tier == kCacheTier);
}

void AfterChange(rocksdb_writeoptions_t& options) noexcept {
  options.ready = {.sync = options.sync != 0,
                   .disable_wal = options.disable_WAL != 0,
                   .no_slowdown = options.no_slowdown != 0,
                   .low_pri = options.low_pri != 0};
}

void ReadoptionsSetSnapshot(rocksdb_readoptions_t* options,
                            const rocksdb_snapshot_t* handle) {
  const std::shared_ptr<const Snapshot> snapshot =
      handle == nullptr || handle->snapshot == nullptr ? nullptr
                                                       : *handle->snapshot;
  options->snapshot = snapshot;
  options->ready.snapshot = snapshot.get();
}

// In both, null means that there is none.
void ReadoptionsSetTimestamp(rocksdb_readoptions_t* options,
                             std::string_view timestamp) {
  BoundsOf(*options).timestamp = timestamp;
  AfterChange(*options);
}
void ReadoptionsSetIterStartTs(rocksdb_readoptions_t* options,
                               std::string_view timestamp) {
  BoundsOf(*options).start_timestamp = timestamp;
  AfterChange(*options);
}

void ReadoptionsSetIterateLowerBound(rocksdb_readoptions_t* options,
                                     std::string_view key) {
  BoundsOf(*options).lower = key;
}

void ReadoptionsSetIterateUpperBound(rocksdb_readoptions_t* options,
                                     std::string_view key) {
  BoundsOf(*options).upper = key;
}

const rocksdb_snapshot_t* NewSnapshotHandle(
    const std::shared_ptr<const Snapshot>& snapshot) {
  auto* const handle =
      new (Allocate(sizeof(rocksdb_snapshot_t))) rocksdb_snapshot_t{};
  if (snapshot != nullptr) {
    *handle = {&snapshot, snapshot->sequence()};
  }
  return handle;
}

const rocksdb_snapshot_t* CreateSnapshot(rocksdb_t* handle) try {
  auto snapshot = std::make_unique<std::shared_ptr<const Snapshot>>(
      handle->db->GetSnapshot());
  if (*snapshot == nullptr) throw std::bad_alloc();
  const uint64_t sequence = (*snapshot)->sequence();
  // The allocation comes before the release.
  return new rocksdb_snapshot_t{snapshot.release(), sequence};
} catch (const std::bad_alloc&) {
  // Reads with a null snapshot would show the latest state without a word.
  handle->refusal->store("IO error: rocksdb_create_snapshot has failed",
                         std::memory_order_relaxed);
  return nullptr;
}

void ReleaseSnapshot(rocksdb_t* /*handle*/, const rocksdb_snapshot_t* made) {
  if (made != nullptr) delete made->snapshot;
  delete made;
}

uint64_t SnapshotGetSequenceNumber(const rocksdb_snapshot_t* handle) {
  return handle->sequence;
}

}  // namespace lissom::rocksdb_c

lissom::ReadOptions rocksdb_readoptions_t::Translate() const {
  namespace c = lissom::rocksdb_c;
  mark.Check();
  if (is_ready) return ready;
  if (timestamp().data() != nullptr || start_timestamp().data() != nullptr) {
    c::Reject(std::string("rocksdb_readoptions_set_") +
              (timestamp().data() != nullptr ? "timestamp" : "iter_start_ts") +
              " needs a column family with timestamps");
  }
  return TranslateWithoutTimestamps();
}

lissom::ReadOptions rocksdb_readoptions_t::TranslateWithoutTimestamps() const {
  namespace c = lissom::rocksdb_c;
  mark.Check();
  if (read_tier != c::kAllTiers && read_tier != c::kCacheTier) {
    c::Refuse("read_tier = " + std::to_string(read_tier));
  }
  if (deadline == 0) return ready;
  lissom::ReadOptions options = ready;
  const auto clock = lissom::Clock::System();
  const absl::Time end = absl::FromUnixMicros(
      static_cast<int64_t>(std::min<uint64_t>(deadline, INT64_MAX)));
  options.deadline = clock->Monotonic() + (end - clock->Now());
  return options;
}
