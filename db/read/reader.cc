#include "db/read/reader.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/read/blob_reader.h"
#include "db/read/lost_time.h"
#include "db/read/merged_lookup.h"
#include "db/read/range_size.h"
#include "db/read/table_options.h"
#include "db/read/verify_tables.h"
#include "lissom/write_batch.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/os/unmapped_reads.h"
#include "util/status_macros.h"
#include "util/threads/overlapped_calls.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

absl::Status ForeignSnapshot(const Snapshot* snapshot) {
  if (snapshot == SnapshotList::Failed()) {
    return WithDetail(absl::ResourceExhaustedError(
                          "there was no memory to take this snapshot"),
                      {.kind = ErrorKind::kNoResources});
  }
  return absl::InvalidArgumentError("the snapshot belongs to another database");
}

// Gives the value to the caller: a small one is copied, a larger one is pinned.
// Requires: the caller is still in the epoch of the lookup.
void HandOut(const LookupResult& result, PinnedValue* value) {
  if (result.value.size() <= PinnedValue::kInlineBytes) {
    value->CopyInline(result.value);
    return;
  }
  result.owner->AddRef();
  value->Pin(result.value, const_cast<RefCounted*>(result.owner),
             &RefCounted::UnrefOwner);
}

// Returns true if the lookup is a sample for ChargeLookup.
[[gnu::always_inline]] inline bool Count(MetricsRecorder::Local& metrics,
                                         const absl::Status& status,
                                         const LookupResult& result) {
  if (status.ok()) {
    metrics.Add(Counter::kKeysFound);
  } else if (absl::IsNotFound(status)) {
    metrics.Add(Counter::kKeysNotFound);
  } else {
    FailedRead(status).IgnoreError();  // The caller returns it.
    return false;
  }
  if (result.found_in >= 0) {
    metrics.Add(LevelHits(result.found_in));
  } else if (result.found_in == LookupResult::kMemtables) {
    metrics.Add(Counter::kMemtableHits);
  }
  bool is_sample = false;
  if (const uint64_t n = result.ruled_out; n != 0) {
    is_sample = metrics.Add(Counter::kFilterUseful, n) % kRuledOutPerSample < n;
  }
  if (const uint64_t n = result.in_vain; n != 0) {
    is_sample |=
        metrics.Add(Counter::kFilterFalsePositives, n) % kInVainPerSample < n;
  }
  return is_sample;
}

}  // namespace

absl::Status DroppedFamilyError() {
  return FailedRead(
      WithDetail(absl::FailedPreconditionError("the column family was dropped"),
                 {.kind = ErrorKind::kDroppedFamily}));
}

Reader::Reader(ReaderDeps deps)
    : deps_(std::move(deps)),
      core_(std::make_shared<IteratorCore>(deps_.source->order, deps_.users)) {
  core_->log = deps_.log;
  core_->clock = deps_.clock;
  core_->metrics = &deps_.metrics;
  core_->table_counters = deps_.source->counters.get();
  core_->released = [this](bool ends) { OnViewReleased(ends); };
  core_->reads_are_slow = deps_.reads_are_slow;
  core_->merge_operator = deps_.merge_operator;
  if (deps_.merge_operator != nullptr && deps_.source->cache != nullptr &&
      !deps_.has_compaction_filter) {
    core_->folds = std::make_unique<FoldCache>(deps_.source->cache);
  }
}

[[gnu::always_inline]] inline absl::StatusOr<SequenceNumber>
Reader::ReadSequence(const ReadOptions& options, ReadView& view) const {
  if (options.snapshot == nullptr) {
    const SequenceNumber sequence = LatestSequence();
    if (&*view == plain_view_.load(std::memory_order_acquire)) [[likely]] {
      return sequence;
    }
  } else if (!deps_.snapshots->Owns(*options.snapshot)) {
    return ForeignSnapshot(options.snapshot);
  }
  const SequenceNumber sequence = Retake(options.snapshot, view, nullptr);
  if (only_in_snapshots() && IsCurrent(*view)) [[unlikely]] {
    return DroppedFamilyError();
  }
  return sequence;
}

[[gnu::noinline]] SequenceNumber Reader::Retake(const Snapshot* snapshot,
                                                ReadView& view,
                                                ReadTime* time) const {
  const ShownState* state = nullptr;
  if (deps_.shown != nullptr) {
    state = snapshot != nullptr ? SnapshotList::StateOf(*snapshot)
                                : deps_.shown->current();
  }
  if (state != nullptr) {
    if (const View* its = state->ViewOf(*deps_.source)) view.Replace(*its);
  }
  if (snapshot != nullptr) {  // It was taken before the View.
    if (time != nullptr) *time = SnapshotList::TimeOf(*snapshot);
    return snapshot->sequence();
  }
  if (state != nullptr) {
    if (time != nullptr) *time = deps_.snapshots->eras().Now(state->sequence());
    return state->sequence();
  }
  while (true) {
    if (time != nullptr) *time = deps_.snapshots->eras().Now(LatestSequence());
    const SequenceNumber sequence = LatestSequence();
    if (time != nullptr && !deps_.snapshots->eras().Extend(*time, sequence))
      continue;
    if (IsCurrent(*view)) return sequence;
    view.Replace(*views_.current());
  }
}

absl::StatusOr<ReadPoint> Reader::PointOf(const Snapshot* snapshot) const {
  ReadView view(views_);
  ReadPoint point;
  point.sequence = Retake(snapshot, view, &point.time);
  // The View may be empty only because the family was dropped.
  if (dropped() || (only_in_snapshots() && IsCurrent(*view)))
    return DroppedFamilyError();
  point.view = (*view).ForThread();
  return point;
}

absl::StatusOr<ExpiryTime> Reader::TimeOfRead(
    const ReadOptions& options) const {
  if (options.snapshot == nullptr) {
    return std::min(deps_.snapshots->eras().clock().Wall(), kNeverExpires - 1);
  }
  if (!deps_.snapshots->Owns(*options.snapshot))
    return ForeignSnapshot(options.snapshot);
  const ReadTime then = SnapshotList::TimeOf(*options.snapshot);
  if (then.time > then.era->clock().expired_time()) return then.time;
  return std::min(then.time, then.era->clock().Wall());
}

void Reader::Publish(Ref<const View> view) {
  const View* const published = view.get();
  // Until the second store, reads take the slow path. It is right for any View.
  plain_view_.store(nullptr, std::memory_order_release);
  views_.Publish(std::move(view));
  if (deps_.shown == nullptr) {
    plain_view_.store(published, std::memory_order_release);
  }
}

void Reader::Settle(absl::Status& status) const {
  if (!status.ok() && !absl::IsNotFound(status)) status = core_->EndError();
}

[[gnu::noinline]] absl::Status Reader::FinishLookup(
    ReadView& view, const LookupKey& key, const TableReadOptions& options,
    const ReadOptions& read, LookupResult* result, Wanted wanted) const {
  ReadTime time;
  const auto finish = [&](ReadView& in,
                          const LookupKey& found) -> absl::Status {
    if (result->expires) {
      LISSOM_RETURN_IF_ERROR(TakeUnlessExpired(time, result));
    } else if (!result->apart) {
      return MergedLookup(
          in, found,
          {options, deps_.merge_operator.get(), (*in).folds(core_->folds.get()),
           &deps_.metrics, read.ignore_range_deletes},
          result);
    }
    if (!result->apart || wanted == Wanted::kExpiry) return absl::OkStatus();
    return BlobReader(*in, options, &deps_.metrics).Resolve(in, result);
  };
  if (!result->expires) return finish(view, key);
  time = read.snapshot != nullptr ? SnapshotList::TimeOf(*read.snapshot)
                                  : deps_.snapshots->eras().Now(key.sequence);
  if (read.snapshot != nullptr || deps_.shown != nullptr ||
      PendingExpiry(*result) > time.time ||
      (views_.current()->Equals(*view) && LatestSequence() == key.sequence)) {
    return finish(view, key);
  }
  // The value has expired, but a write may have replaced it in time.
  *result = {};
  return view.OutsideEpoch([&] {
    ReadView newer(views_);
    const LookupKey again(key.user_key, Retake(nullptr, newer, &time));
    absl::Status status =
        PointLookup(newer, again, options, result, read.ignore_range_deletes);
    if (result->operand_sequence != 0) status = finish(newer, again);
    if (status.ok() && !result->pin) {
      result->pin = Ref<const RefCounted>(result->owner);
    }
    return status;
  });
}

[[gnu::noinline]] void Reader::SampleLookup(ReadView& view,
                                            std::string_view key,
                                            uint32_t passed) const {
  view.OutsideEpoch([&] {
    // The lookup has its result even if there is no memory.
    Quietly([&] { ChargeLookup(*core_, (*view).version(), key, passed); });
    return 0;
  });
}

template <Reader::Wanted kWanted, typename Use>
[[gnu::always_inline]] inline absl::Status Reader::LookupIn(
    ReadView& view, const LookupKey& key, const TableReadOptions& options,
    const ReadOptions& read, MetricsRecorder::Local& metrics, Use use) const {
  LookupResult result;
  absl::Status status =
      PointLookup(view, key, options, &result, read.ignore_range_deletes);
  if (result.operand_sequence != 0) [[unlikely]] {
    status = FinishLookup(view, key, options, read, &result, kWanted);
  }
  if (Count(metrics, status, result)) [[unlikely]] {
    if (status.ok()) result.Pin();
    SampleLookup(view, key.user_key, result.ruled_out + result.in_vain);
  }
  if (!status.ok()) {
    if (closed()) Settle(status);
    return status;
  }
  use(result);
  return absl::OkStatus();
}

template <Reader::Wanted kWanted, typename Use>
[[gnu::always_inline]] inline absl::Status Reader::Lookup(
    const ReadOptions& options, std::string_view key, Use use) const {
  if (closed()) return ClosedError();
  if (key.size() > WriteBatch::kMaxKeyBytes) {
    return KeyTooLongError();
  }
  const LatencyTimer timer(deps_.metrics, Operation::kGet);
  MetricsRecorder::Local metrics = deps_.metrics.local();
  metrics.Add(Counter::kGets);
  ReadView view(views_);
  LISSOM_SYNC_POINT("Reader:GotView");
  LISSOM_ASSIGN_OR_RETURN(const SequenceNumber sequence,
                          ReadSequence(options, view));
  return LookupIn<kWanted>(view, LookupKey(key, sequence),
                           TableOptionsOf(options, deps_.clock.get()), options,
                           metrics, use);
}

absl::Status Reader::Get(const ReadOptions& options, std::string_view key,
                         std::string* value) const {
  return Lookup(options, key, [&](const LookupResult& result) {
    value->assign(result.value);
  });
}

absl::Status Reader::Get(const ReadOptions& options, std::string_view key,
                         PinnedValue* value) const {
  absl::Status status = Lookup(options, key, [&](const LookupResult& result) {
    HandOut(result, value);
  });
  // Do not reset the value before the lookup, because `key` may point into it.
  if (!status.ok()) value->Reset();
  return status;
}

[[gnu::cold]] absl::StatusOr<absl::Time> Reader::GetExpiry(
    const ReadOptions& options, std::string_view key) const {
  ExpiryTime expiry = kNeverExpires;
  LISSOM_RETURN_IF_ERROR(Lookup<Wanted::kExpiry>(
      options, key,
      [&](const LookupResult& result) { expiry = ExpiryOfResult(result); }));
  return FromExpiryTime(expiry);
}

absl::Status Reader::MultiGet(const ReadOptions& options,
                              std::span<const std::string_view> keys,
                              std::span<PinnedValue> values,
                              std::span<absl::Status> statuses) const {
  if (closed()) return ClosedError();
  if (values.size() != keys.size() || statuses.size() != keys.size()) {
    return absl::InvalidArgumentError(
        absl::StrCat("MultiGet of ", keys.size(), " keys with ", values.size(),
                     " values and ", statuses.size(), " statuses"));
  }
  const LatencyTimer timer(deps_.metrics, Operation::kMultiGet);
  MetricsRecorder::Local metrics = deps_.metrics.local();
  metrics.Add(Counter::kMultiGets);
  metrics.Add(Counter::kMultiGetKeys, keys.size());
  // Long chains of operands, range deletes and the tails of tables are read
  // singly.
  const UnmappedReads unmapped;
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(
        const bool done, LookupAll(options, keys, values, statuses, metrics));
    if (done) return absl::OkStatus();
  }
}

absl::StatusOr<bool> Reader::LookupAll(const ReadOptions& options,
                                       std::span<const std::string_view> keys,
                                       std::span<PinnedValue> values,
                                       std::span<absl::Status> statuses,
                                       MetricsRecorder::Local& metrics) const {
  ReadView view(views_);
  ReadTime time;
  LISSOM_ASSIGN_OR_RETURN(SequenceNumber sequence, ReadSequence(options, view));
  if (meets_expiry_.load(std::memory_order_relaxed)) [[unlikely]] {
    sequence = Retake(options.snapshot, view, &time);
  }
  const TableReadOptions table_options =
      TableOptionsOf(options, deps_.clock.get());
  constexpr size_t kBatch = TableReader::kMaxRequests;
  std::array<LookupRequest, kBatch> requests;
  for (size_t begin = 0; begin < keys.size(); begin += kBatch) {
    // Even without I/O, many keys would keep the epoch open for a long time.
    constexpr size_t kKeysPerEpoch = 32 * kBatch;
    if (begin % kKeysPerEpoch == 0 && begin != 0)
      view.OutsideEpoch([] { return 0; });
    const size_t count = std::min(kBatch, keys.size() - begin);
    for (size_t i = 0; i < count; ++i) {
      // If a key is too long, look up its first part, which is too long for any
      // entry. It gets its error below.
      requests[i].key = LookupKey(
          keys[begin + i].substr(0, WriteBatch::kMaxKeyBytes + 1), sequence);
    }
    PointLookups(view, std::span(requests).first(count), table_options,
                 options.ignore_range_deletes);
    uint32_t left = 0;  // Bit i: key i has merge operands, or a blob.
    size_t sample = 0;
    uint32_t passed = 0;  // By the sample. 0: there is none.
    for (size_t i = 0; i < count; ++i) {
      PinnedValue& value = values[begin + i];
      absl::Status& status = statuses[begin + i];
      value.Reset();
      status = std::move(requests[i].status);
      if (closed()) Settle(status);
      if (keys[begin + i].size() > WriteBatch::kMaxKeyBytes) {
        status = KeyTooLongError();
      } else if (status.ok()) {
        HandOut(requests[i].result, &value);
      } else if (requests[i].result.expires) {
        if (time.era == nullptr) {
          meets_expiry_.store(true, std::memory_order_relaxed);
          return false;
        }
        status = TakeUnlessExpired(time, &requests[i].result);
        if (status.ok() && requests[i].result.apart) {
          left |= uint32_t{1} << i;
          continue;
        }
        if (status.ok()) HandOut(requests[i].result, &value);
      } else if (requests[i].result.operand_sequence != 0) {
        left |= uint32_t{1} << i;
        continue;
      }
      if (Count(metrics, status, requests[i].result)) [[unlikely]] {
        sample = begin + i;
        passed = requests[i].result.ruled_out + requests[i].result.in_vain;
      }
      requests[i].result = {};
    }
    // These come last, because they may end the epoch in which the other values
    // were found.
    if (left != 0) {
      FinishBatch(view,
                  {requests, values.subspan(begin), statuses.subspan(begin)},
                  left, table_options, options, metrics);
    }
    if (passed != 0) SampleLookup(view, keys[sample], passed);
  }
  return true;
}

[[gnu::noinline]] void Reader::FinishBatch(
    ReadView& view, const Batch& batch, uint32_t left,
    const TableReadOptions& options, const ReadOptions& read,
    MetricsRecorder::Local& metrics) const {
  uint32_t apart = 0;
  ForEachRequest(left, [&](size_t i) {
    batch.requests[i].result.Pin();
    if (batch.requests[i].result.apart) apart |= uint32_t{1} << i;
  });
  if (apart != 0) {
    view.OutsideEpoch([&] {
      BlobReader(*view, options, &deps_.metrics).Resolve(batch.requests, apart);
      return 0;
    });
  }
  if (apart != left) {
    MergedLookups(view, batch.requests, left & ~apart,
                  {.options = options,
                   .merge_operator = deps_.merge_operator.get(),
                   .cache = (*view).folds(core_->folds.get()),
                   .metrics = &deps_.metrics,
                   .ignore_range_deletes = read.ignore_range_deletes});
  }
  ForEachRequest(left, [&](size_t i) {
    LookupRequest& request = batch.requests[i];
    absl::Status& status = batch.statuses[i];
    status = std::move(request.status);
    if (closed()) Settle(status);
    if (status.ok()) HandOut(request.result, &batch.values[i]);
    Count(metrics, status, request.result);
    request.result = {};
  });
}

std::unique_ptr<Iterator> Reader::NewIterator(const ReadOptions& options,
                                              std::shared_ptr<Reader> self) {
  // This pointer also keeps `self` alive, because an iterator still calls the
  // Reader and its metrics when it is destroyed.
  std::shared_ptr<IteratorCore> core(std::move(self), core_.get());
  if (closed()) return NewErrorIterator(ClosedError(), core);
  if (options.snapshot != nullptr &&
      !deps_.snapshots->Owns(*options.snapshot)) {
    return NewErrorIterator(ForeignSnapshot(options.snapshot), core);
  }
  // An iterator that was made with a snapshot keeps its sequence when it is
  // refreshed. It keeps its View, too, because the snapshot may be released
  // before the iterator. Compactions may then drop entries that only this View
  // still has.
  std::function<absl::StatusOr<ReadPoint>()> refresh = [this] {
    return PointOf(nullptr);
  };
  if (options.snapshot != nullptr) {
    absl::StatusOr<ReadPoint> fixed = PointOf(options.snapshot);
    if (!fixed.ok()) return NewErrorIterator(fixed.status(), core);
    refresh = [fixed = *std::move(fixed)] { return fixed; };
  }
  auto iterator = NewDbIterator(std::move(core), std::move(refresh), options);
  iterators_.NoteBegin();
  if (deps_.iterator_count != nullptr) deps_.iterator_count->NoteBegin();
  deps_.metrics.Add(Counter::kIteratorsCreated);
  return iterator;
}

std::unique_ptr<const Snapshot> Reader::GetSnapshot() {
  if (closed()) return nullptr;
  if (deps_.shown != nullptr)
    return deps_.snapshots->Take(deps_.shown->Acquire());
  return deps_.snapshots->Take();
}

absl::StatusOr<std::vector<uint64_t>> Reader::ApproximateSizes(
    std::span<const KeyRange> ranges) const {
  if (closed()) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(const ReadPoint point, PointOf(nullptr));
  std::vector<uint64_t> sizes;
  sizes.reserve(ranges.size());
  for (const KeyRange& range : ranges) {
    const absl::StatusOr<uint64_t> bytes =
        RangeSize(*point.view, point.sequence, range, {});
    if (!bytes.ok()) return closed() ? core_->EndError() : bytes.status();
    sizes.push_back(*bytes);
  }
  return sizes;
}

absl::Status Reader::VerifyTables(std::set<uint64_t>* gone) const {
  if (closed()) return ClosedError();
  const absl::StatusOr<ReadPoint> point = PointOf(nullptr);
  if (!point.ok()) return absl::OkStatus();  // The family has no tables now.
  absl::Status status = lissom::VerifyTables(
      *deps_.source, point->view->version(),
      [this] { return closed() ? ClosedError() : absl::OkStatus(); }, gone);
  if (closed()) Settle(status);
  return status;
}

[[gnu::cold]] absl::Status Reader::OpenAllTables(
    std::span<const Reader* const> readers) {
  std::vector<ReadPoint> points(readers.size());
  std::vector<std::pair<const ReadPoint*, const TableFile*>> tables;
  for (size_t i = 0; i < readers.size(); ++i) {
    LISSOM_ASSIGN_OR_RETURN(points[i], readers[i]->PointOf(nullptr));
    for (int level = 0; level < Version::kLevels; ++level) {
      for (const auto& table : points[i].view->version().level(level)) {
        tables.emplace_back(&points[i], table.get());
      }
    }
  }
  return CallOverlapped(tables.size(), kMaxOverlappedCalls, [&](size_t i) {
    const auto [point, table] = tables[i];
    const absl::Status status = table->Pin().status();
    const bool fails =
        absl::IsDataLoss(status) &&
        !RangeDeletesCover(*point->view, point->sequence, table->meta())
             .value_or(false);
    return fails ? status : absl::OkStatus();
  });
}

void Reader::DeleteAfterIterators() {
  if (iterators_.Get() > 0) purge_wanted_.store(true);
}

void Reader::OnViewReleased(bool iterator_ends) {
  if (iterator_ends) iterators_.NoteEnd();
  if (iterator_ends && deps_.iterator_count != nullptr) {
    deps_.iterator_count->NoteEnd();
  }
  if (deps_.source->view_ages->TakeRelease()) core_->NoteSlowReads();
  if (!purge_wanted_.load() || !purge_wanted_.exchange(false)) return;
  if (deps_.delete_obsolete_files) deps_.delete_obsolete_files();
}

}  // namespace lissom
