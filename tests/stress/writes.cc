#include "tests/stress/writes.h"

#include <algorithm>

#include "absl/time/time.h"
#include "tests/support/operations/junk_filter.h"

namespace lissom::stress {

bool Writes::Claim(uint64_t slot) {
  if (!stage_.oracle.TryClaim(slot)) return false;
  changes_.push_back({slot, stage_.oracle.Begin(slot)});
  return true;
}

void Writes::ClaimSome() {
  const uint64_t wanted = random_.OneIn(4) ? 2 + random_.Uniform(6) : 1;
  for (uint64_t i = 0; i < wanted; ++i) {
    // Half the writes go to a twentieth of the slots.
    const uint64_t slots = stage_.oracle.slots();
    uint64_t slot = random_.Uniform(slots);
    if (random_.OneIn(2)) slot = slot / 20 * 20;
    Claim(slot);
  }
}

void Writes::ClaimNeighbours() {
  const uint64_t first = random_.Uniform(stage_.oracle.singles());
  const uint64_t end =
      std::min(first + 1 + random_.Uniform(30), stage_.oracle.singles());
  for (uint64_t slot = first; slot < end && Claim(slot); ++slot) {
  }
}

void Writes::AddToBatch(const Families& families, const Step& step) {
  for (uint32_t part = 0; part < stage_.oracle.parts(step.slot); ++part) {
    const KeyPlace place{step.slot, part};
    const ColumnFamily& family = families[part];
    const std::string key = stage_.oracle.KeyOf(place);
    // What a later change of the batch covers must never be seen.
    if (!are_neighbours_ && random_.OneIn(64)) {
      batch_.Put(family, key, "covered");
    }
    if (random_.OneIn(64)) batch_.Delete(family, key);
    if (stage_.oracle.Deletes(step.slot, step.revision)) {
      if (random_.OneIn(64)) {
        batch_.DeleteRange(family, key, key + '\0');
        stage_.tally.Add(Count::kRangesInBatches);
      } else if (!are_neighbours_ || random_.OneIn(4)) {
        // If they are neighbours, the range delete of the batch is enough.
        AddDelete(family, part, key);
      }
    } else {
      stage_.oracle.MakeValue(place, step.revision, &value_);
      AddValue(family, part, key);
    }
  }
}

// The times are so far away that the machine's clock may be corrected.
void Writes::AddDelete(const ColumnFamily& family, uint32_t part,
                       const std::string& key) {
  if (part != kExpiringPart || way_ == WriteWay::kIngestion) {
    return batch_.Delete(family, key);
  }
  batch_.PutWithExpiry(family, key, "expired",
                       stage_.clock.Now() - absl::Hours(100));
  stage_.tally.operations().Add(OperationKind::kPutWithExpiry);
}

void Writes::AddValue(const ColumnFamily& family, uint32_t part,
                      const std::string& key) {
  if (way_ == WriteWay::kIngestion || !random_.OneIn(4)) {
    batch_.Put(family, key, value_);
  } else if (part == kExpiringPart) {
    batch_.PutWithExpiry(family, key, value_,
                         stage_.clock.Now() + absl::Hours(10'000));
    stage_.tally.operations().Add(OperationKind::kPutWithExpiry);
  } else {
    batch_.Merge(family, key, value_);
    batch_.Put(family, kJunk + key, "for the filter");
    stage_.tally.Add(Count::kMergesInBatches);
  }
}

WriteOptions Writes::DrawOptions() {
  WriteOptions options;
  if (way_ == WriteWay::kIngestion) return options;
  if (random_.OneIn(400)) {
    options.sync = true;
  } else if (random_.OneIn(40)) {
    options.disable_wal = true;
  }
  if (random_.OneIn(20)) options.no_slowdown = true;
  if (random_.OneIn(20)) {
    options.timeout = absl::Microseconds(random_.Uniform(5000));
  }
  return options;
}

absl::Status Writes::Write(const Lease& lease, const WriteOptions& options) {
  DB& db = *lease.db;
  const Step& first = changes_.front();
  const bool alone =
      changes_.size() == 1 && stage_.oracle.parts(first.slot) == 1;
  if (!alone || are_neighbours_ || way_ != WriteWay::kBatch ||
      random_.OneIn(8)) {
    batch_.Clear();
    if (are_neighbours_) {
      // In keys, only '_' follows a head.
      batch_.DeleteRange(stage_.oracle.HeadOf({first.slot, 0}),
                         stage_.oracle.HeadOf({changes_.back().slot, 0}) + "~");
      stage_.tally.Add(Count::kRangesInBatches);
    }
    for (const Step& step : changes_) AddToBatch(lease.families, step);
    stage_.tally.Add(Count::kBatches);
    stage_.tally.Add(Count::kBytesWritten, batch_.ByteSize());
    if (way_ != WriteWay::kIngestion) {
      return WriteBy(way_, TargetOf(stage_, lease), options, batch_);
    }
    // No other worker has this slot, so none uses this name.
    return WriteBy(way_, TargetOf(stage_, lease, std::to_string(first.slot)),
                   options, batch_);
  }
  const KeyPlace place{first.slot, 0};
  const std::string key = stage_.oracle.KeyOf(place);
  if (stage_.oracle.Deletes(first.slot, first.revision)) {
    if (random_.OneIn(8)) {
      stage_.tally.Add(Count::kRangeDeletes);
      return db.DeleteRange(options, key, key + '\0');
    }
    stage_.tally.Add(Count::kDeletes);
    return db.Delete(options, key);
  }
  stage_.oracle.MakeValue(place, first.revision, &value_);
  stage_.tally.Add(Count::kBytesWritten, key.size() + value_.size());
  if (random_.OneIn(4)) {
    stage_.tally.Add(Count::kMerges);
    return db.Merge(options, key, value_);
  }
  stage_.tally.Add(Count::kPuts);
  return db.Put(options, key, value_);
}

bool Writes::Settle(const Lease& lease, const WriteOptions& options,
                    const absl::Status& status) {
  // No two workers write one key. But an ingestion locks the whole spans of its
  // files, so it and a transaction may wait for each other.
  const bool may_wait = way_ >= WriteWay::kOptimistic;
  const bool refused =
      (absl::IsUnavailable(status) && options.no_slowdown) ||
      (absl::IsDeadlineExceeded(status) &&
       (may_wait || options.timeout != absl::InfiniteDuration())) ||
      (absl::IsAborted(status) && way_ >= WriteWay::kLocks);
  const bool closed = IsClose(stage_, lease, status);
  if (!status.ok() && !refused && !closed) {
    ReportStatus("a write", stage_.oracle.KeyOf({changes_.front().slot, 0}),
                 status);
  }
  for (const Step& step : changes_) {
    if (status.ok()) {
      stage_.oracle.Acknowledge(step.slot, step.revision, !options.disable_wal);
    } else if (refused) {
      stage_.oracle.TakeBack(step.slot, step.revision);
    }
    stage_.oracle.Release(step.slot);
  }
  if (options.disable_wal) stage_.tally.Add(Count::kUnlogged);
  if (refused) stage_.tally.Add(Count::kRefused);
  if (closed) stage_.tally.Add(Count::kInDoubt);
  return !closed;
}

bool Writes::Change(const Lease& lease) {
  changes_.clear();
  are_neighbours_ = random_.OneIn(30);
  are_neighbours_ ? ClaimNeighbours() : ClaimSome();
  if (changes_.empty()) return true;
  way_ = DrawWriteWay(random_, /*ingest_one_in=*/4000);
  const WriteOptions options = DrawOptions();
  return Settle(lease, options, Write(lease, options));
}

bool Writes::Fill(const Lease& lease, uint64_t slot) {
  if (stage_.oracle.Begun(slot) != 0) return true;
  changes_.clear();
  are_neighbours_ = false;
  way_ = WriteWay::kBatch;
  Claim(slot);
  if (changes_.empty()) return true;
  return Settle(lease, {}, Write(lease, {}));
}

}  // namespace lissom::stress
