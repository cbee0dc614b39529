#include "db/read/merged_lookup.h"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "db/history/operand_run.h"
#include "db/read/blob_reader.h"
#include "db/read/long_chain.h"
#include "db/read/view_range_deletes.h"
#include "db/read/view_sources.h"
#include "table/internal_iterator.h"
#include "table/merging_iterator.h"
#include "util/check.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Owns a value that is in no memtable and in no block.
class MergedValue final : public RefCounted {
 public:
  explicit MergedValue(std::string bytes) : bytes_(std::move(bytes)) {}
  std::string_view view() const { return bytes_; }

 private:
  const std::string bytes_;
};

void SetValue(std::string_view value, const RefCounted& owner,
              LookupResult* result) {
  result->value = value;
  result->owner = &owner;
  result->pin = Ref<const RefCounted>(&owner);
}

// Returns an iterator over everything in `view` that may contain versions of
// the key. It uses the tables in *pins.
absl::StatusOr<std::unique_ptr<InternalIterator>> NewVersionIterator(
    const View& view, std::string_view user_key,
    const TableReadOptions& options, std::vector<TablePin>* pins) {
  std::vector<std::unique_ptr<InternalIterator>> sources;
  for (const Ref<const Memtable>& memtable : view.memtables()) {
    sources.push_back(memtable->NewIterator());
  }
  const Version& version = view.version();
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : version.Overlapping(level, user_key, user_key)) {
      LISSOM_ASSIGN_OR_RETURN(TablePin pin, table->Pin(options));
      pins->push_back(std::move(pin));
      sources.push_back(pins->back()->NewIterator(options));
    }
  }
  return NewMergingIterator(version.order(), std::move(sources));
}

// Returns the sequence of the newest range delete over the key that the reader
// sees; 0: there is none.
absl::StatusOr<SequenceNumber> NewestRangeDelete(
    const View& view, const LookupKey& key, const TableReadOptions& options) {
  if (!ViewRangeDeletes::Exist(view)) return 0;
  const ViewRangeDeletes range_deletes(
      view.version().order(), SourcesOf(view, {}), key.sequence, options);
  LISSOM_ASSIGN_OR_RETURN(const ViewRangeDeletes::Stretch stretch,
                          range_deletes.Find(key.user_key));
  return stretch.newest;
}

// Folds the operands of `key` from the one with the sequence `newest` on.
absl::StatusOr<Ref<const FoldedValue>> LookupLongChain(
    const View& view, const LookupKey& key, SequenceNumber newest,
    const MergeContext& context) {
  const BlobReader blobs(view, context.options, context.metrics);
  FoldCache* cache = context.cache;
  TableReadOptions options = context.options;
  options.auto_readahead = true;
  std::vector<TablePin> pins;
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<InternalIterator> it,
      NewVersionIterator(view, key.user_key, options, &pins));
  SequenceNumber removed_by = 0;
  if (!context.ignore_range_deletes) {
    LISSOM_ASSIGN_OR_RETURN(removed_by, NewestRangeDelete(view, key, options));
  } else if (ViewRangeDeletes::Exist(view)) {
    cache = nullptr;  // Other reads may have another value.
  }
  return FoldLongChain({.versions = *it,
                        .order = view.version().order(),
                        .blobs = blobs,
                        .key = key.user_key,
                        .newest = newest,
                        .removed_by = removed_by,
                        .merge_operator = context.merge_operator,
                        .cache = cache},
                       options);
}

// Collects the operands of one key from a series of lookups, newest first.
class OperandSearch {
 public:
  // `newest` is the result of the lookup of `key`.
  OperandSearch(const LookupKey& key, const LookupResult& newest,
                const MergeContext& context)
      : context_(context),
        key_(key),
        newest_(newest.operand_sequence),
        run_(context.merge_operator) {
    LISSOM_DCHECK(newest_ != 0);
  }

  // Takes the operand out of the result of the last lookup, and sets *older to
  // the key for the next one. Returns false if there is no operand, or if the
  // chain is long.
  bool TakeOperand(LookupResult* result, LookupKey* older) {
    // For operands, a put with expiry is a tombstone (visibility.h).
    if (std::exchange(result->expires, false)) {
      result->operand_sequence = 0;
      result->apart = false;
    }
    if (result->operand_sequence == 0 || result->apart || !HasRoom(run_))
      return false;
    run_.Add(result->operand_sequence, result->value);
    older->sequence = std::exchange(result->operand_sequence, 0) - 1;
    result->owner = nullptr;
    return true;
  }

  // Sets *result to the value of the key. `last` is the status of the last
  // lookup. Requires: the caller is in no epoch, and a value that this lookup
  // has found is pinned, and is not a reference to a blob.
  absl::Status Fold(const View& view, const absl::Status& last,
                    LookupResult* result) {
    if (std::exchange(result->operand_sequence, 0) != 0) {
      run_.Clear();
      LISSOM_ASSIGN_OR_RETURN(const Ref<const FoldedValue> folded,
                              LookupLongChain(view, key_, newest_, context_));
      SetValue(folded->value(), *folded, result);
      return absl::OkStatus();
    }
    if (!last.ok() && !absl::IsNotFound(last)) return last;
    std::optional<std::string_view> base;
    if (last.ok()) base = result->value;
    LISSOM_ASSIGN_OR_RETURN(std::string value,
                            run_.FoldOnto(key_.user_key, base));
    const auto merged = MakeRef<const MergedValue>(std::move(value));
    SetValue(merged->view(), *merged, result);
    return absl::OkStatus();
  }

 private:
  const MergeContext& context_;
  const LookupKey key_;
  const SequenceNumber newest_;
  OperandRun run_;
};

}  // namespace

absl::Status MergedLookup(ReadView& view, const LookupKey& key,
                          const MergeContext& context, LookupResult* result) {
  const TableReadOptions& options = context.options;
  OperandSearch search(key, *result, context);
  LookupKey older = key;
  absl::Status status;
  while (search.TakeOperand(result, &older)) {
    status =
        LookupOlder(view, older, options, result, context.ignore_range_deletes);
  }
  if (result->apart)
    status = BlobReader(*view, options, context.metrics).Resolve(view, result);
  if (status.ok()) result->Pin();
  return view.OutsideEpoch([&] { return search.Fold(*view, status, result); });
}

void MergedLookups(ReadView& view, std::span<LookupRequest> requests,
                   TableReader::Requests which, const MergeContext& context) {
  std::array<std::optional<OperandSearch>, TableReader::kMaxRequests> searches;
  ForEachRequest(which, [&](size_t i) {
    searches[i].emplace(requests[i].key, requests[i].result, context);
  });
  for (TableReader::Requests open = which; open != 0;) {
    ForEachRequest(open, [&](size_t i) {
      if (!searches[i]->TakeOperand(&requests[i].result, &requests[i].key)) {
        open &= ~(TableReader::Requests{1} << i);
      }
    });
    if (open == 0) break;
    PointLookups(view, requests, context.options, context.ignore_range_deletes,
                 open);
  }
  for (LookupRequest& request : requests) request.result.Pin();
  view.OutsideEpoch([&] {
    BlobReader(*view, context.options, context.metrics)
        .Resolve(requests, which);
    ForEachRequest(which, [&](size_t i) {
      LookupRequest& request = requests[i];
      request.status =
          searches[i]->Fold(*view, request.status, &request.result);
    });
    return 0;
  });
}

}  // namespace lissom
