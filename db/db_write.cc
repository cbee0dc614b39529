// The way of a batch from the user to the queue of writes. It is the only part
// of DbImpl that is hot, so it is compiled for speed, and the rest for size.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "db/batch/batch_format.h"
#include "db/db_impl.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// A range delete copies a path of its memtable's tree. This is about the size
// of a path if there are 100,000 of them (table/range_delete_tree.h).
constexpr size_t kTreeBytesOfRangeDelete = 700;

// Tells the leader to name the merge operators of these families.
void NameOperatorsOf(std::span<const uint32_t> merged, WriteRequest& request) {
  request.merged = merged;
  request.features &= ~kNewMergeOperator;
  if (!merged.empty()) request.features |= kNewMergeOperator;
}

}  // namespace

[[gnu::always_inline]] inline absl::Status DbImpl::Submit(
    const WriteOptions& options, const WriteBatch& batch,
    WriteRequest& request) {
  if (options.sync && options.disable_wal) {
    return absl::InvalidArgumentError(
        "a write with sync needs the log: disable_wal must be off");
  }
  // If the batch changes several families, CheckFamilies checks their orders.
  if (!families_.default_keyspace().order().is_stock() &&
      (request.features & kColumnFamilies) == 0) [[unlikely]] {
    LISSOM_RETURN_IF_ERROR(checker_.CheckOrder(batch));
  }
  request.sync = options.sync;
  request.disable_wal = options.disable_wal;
  request.patience.no_slowdown = options.no_slowdown;
  if (options.timeout != absl::InfiniteDuration()) {
    request.patience.deadline =
        parts_.options.clock->Monotonic() + options.timeout;
  }
  if (parts_.options.max_space_bytes != 0 || controller_.level0_is_full() ||
      reserve_.held() < ReserveWith(request.bytes())) {
    LISSOM_RETURN_IF_ERROR(
        controller_.AdmitPut(batch, request.bytes(), request.patience));
  }
  MetricsRecorder::Local metrics = metrics_.local();
  const LatencyTimer timer(metrics_, Operation::kWrite);
  absl::Status status = (request.features & kColumnFamilies) == 0
                            ? writes_->Write(request)
                            : WriteToFamilies(batch, request);
  if (status.ok()) {
    metrics.Add(Counter::kBatchesWritten);
    metrics.Add(Counter::kKeysWritten, request.count);
    metrics.Add(Counter::kBytesWritten, request.bytes());
  }
  return status;
}

absl::Status DbImpl::Write(const WriteOptions& options,
                           const WriteBatch& batch) {
  if (closed()) return ClosedError();
  WriteRequest request{.batch = batch.data(),
                       .count = CountInBatch(batch.data()),
                       .features = BatchAccess::FeaturesOf(batch)};
  if (BatchAccess::IsPlain(batch)) [[likely]] {
    return Submit(options, batch, request);
  }
  LISSOM_RETURN_IF_ERROR(batch.Validate());
  return SubmitSpecial(options, batch, request);
}

[[gnu::noinline]] absl::Status DbImpl::SubmitSpecial(
    const WriteOptions& options, const WriteBatch& batch,
    WriteRequest& request) {
  const uint64_t database = BatchAccess::DatabaseOf(batch);
  if (database != 0 && database != number()) return ForeignFamilyError();
  std::vector<uint32_t> merged;
  // If the batch changes several families, CheckFamilies looks at its merges.
  if ((request.features & (kMergeOperators | kColumnFamilies)) ==
      kMergeOperators) {
    LISSOM_RETURN_IF_ERROR(
        BatchChecker::CheckMerge(*default_family(), &merged));
    NameOperatorsOf(merged, request);
  }
  const bool has_ranges = (request.features & kRangeDeletes) != 0;
  if (has_ranges) {
    LISSOM_ASSIGN_OR_RETURN(const size_t ranges, checker_.CheckRanges(batch));
    request.range_tree_bytes = ranges * kTreeBytesOfRangeDelete;
  }
  LISSOM_RETURN_IF_ERROR(Submit(options, batch, request));
  if (has_ranges) Quietly([&] { triggers_.FlushIfTablesAreHidden(batch); });
  return absl::OkStatus();
}

absl::Status DbImpl::PutLarge(const WriteOptions& options,
                              const ColumnFamily& family, std::string_view key,
                              std::string_view value) {
  if (closed()) return ClosedError();
  WriteBatch batch;  // For checks: without the value, unless that is too long.
  batch.Put(family, key,
            value.size() > WriteBatch::kMaxValueBytes ? value : "");
  LISSOM_RETURN_IF_ERROR(batch.Validate());
  const std::string before_value =
      BatchBeforeValue(family.id(), key, value.size());
  WriteRequest request{.batch = before_value,
                       .large_value = value,
                       .count = 1,
                       .features = BatchAccess::FeaturesOf(batch)};
  return SubmitSpecial(options, batch, request);
}

[[gnu::noinline]] absl::Status DbImpl::WriteToFamilies(const WriteBatch& batch,
                                                       WriteRequest& request) {
  std::vector<uint32_t> merged;
  while (true) {
    request.drops = writes_->drops();  // First: see WritePath::NoteDrop.
    merged.clear();
    LISSOM_RETURN_IF_ERROR(checker_.CheckFamilies(batch, &merged));
    NameOperatorsOf(merged, request);
    absl::Status status = writes_->Write(request);
    // A family was dropped meanwhile, perhaps one of the batch.
    if (!absl::IsAborted(status) || !status.message().empty()) return status;
  }
}

}  // namespace lissom
