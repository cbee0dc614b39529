#include "db/read/merged_lookup.h"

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
    TableReadOptions options, const MergeOperator* merge_operator,
    FoldCache* cache, const BlobReader& blobs, bool ignore_range_deletes) {
  options.auto_readahead = true;
  std::vector<TablePin> pins;
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<InternalIterator> it,
      NewVersionIterator(view, key.user_key, options, &pins));
  SequenceNumber removed_by = 0;
  if (!ignore_range_deletes) {
    LISSOM_ASSIGN_OR_RETURN(removed_by, NewestRangeDelete(view, key, options));
  } else if (ViewRangeDeletes::Exist(view)) {
    cache = nullptr;  // Other reads may have another value.
  }
  return FoldLongChain({.versions = *it,
                        .blobs = blobs,
                        .key = key.user_key,
                        .newest = newest,
                        .removed_by = removed_by,
                        .merge_operator = merge_operator,
                        .cache = cache},
                       options);
}

}  // namespace

absl::Status MergedLookup(ReadView& view, const LookupKey& key,
                          const TableReadOptions& options,
                          const MergeOperator* merge_operator,
                          LookupResult* result, FoldCache* cache,
                          MetricsRecorder* metrics, bool ignore_range_deletes) {
  const SequenceNumber newest = result->operand_sequence;
  LISSOM_DCHECK(newest != 0);
  const BlobReader blobs(*view, options, metrics);
  OperandRun run(merge_operator);
  LookupKey older = key;
  absl::Status status;
  do {
    run.Add(result->operand_sequence, result->value);
    older.sequence = std::exchange(result->operand_sequence, 0) - 1;
    status = PointLookup(view, older, options, result, ignore_range_deletes);
    // For operands, a put with expiry is a tombstone (visibility.h).
    if (std::exchange(result->expires, false)) {
      result->operand_sequence = 0;
      result->apart = false;
    }
    if (result->apart) status = blobs.Resolve(view, result);
  } while (result->operand_sequence != 0 && HasRoom(run));
  if (std::exchange(result->operand_sequence, 0) != 0) {
    run.Clear();
    LISSOM_ASSIGN_OR_RETURN(
        const Ref<const FoldedValue> folded, view.OutsideEpoch([&] {
          return LookupLongChain(*view, key, newest, options, merge_operator,
                                 cache, blobs, ignore_range_deletes);
        }));
    SetValue(folded->value(), *folded, result);
    return absl::OkStatus();
  }
  if (!status.ok() && !absl::IsNotFound(status)) return status;
  std::optional<std::string_view> base;
  if (status.ok()) {
    base = result->value;
    if (!result->pin) result->pin = Ref<const RefCounted>(result->owner);
  }
  LISSOM_ASSIGN_OR_RETURN(std::string value, view.OutsideEpoch([&] {
    return run.FoldOnto(key.user_key, base);
  }));
  const auto merged = MakeRef<const MergedValue>(std::move(value));
  SetValue(merged->view(), *merged, result);
  return absl::OkStatus();
}

}  // namespace lissom
