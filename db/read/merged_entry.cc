#include "db/read/merged_entry.h"

#include <optional>

#include "db/history/operand_run.h"
#include "db/history/visibility.h"
#include "db/read/blob_reader.h"
#include "db/read/long_chain.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// For many operands. `newest` is the first of them.
absl::Status FoldLongEntry(const MergedEntry& entry, const BlobReader& blobs,
                           SequenceNumber newest, std::string* value) {
  FoldCache* const folds =
      entry.shows_removed ? nullptr : entry.view.folds(entry.core.folds.get());
  LISSOM_ASSIGN_OR_RETURN(
      const Ref<const FoldedValue> folded,
      FoldLongChain({.versions = entry.versions.iterator(),
                     .order = entry.core.order,
                     .blobs = blobs,
                     .key = entry.key,
                     .newest = newest,
                     .merge_operator = entry.core.merge_operator.get(),
                     .cache = folds},
                    entry.options));
  value->assign(folded->value());
  if (!entry.reverse) entry.versions.Seek({entry.key, kAfterAllVersions});
  return absl::OkStatus();
}

}  // namespace

absl::Status FoldMergedEntry(const MergedEntry& entry,
                             absl::FunctionRef<absl::Status()> step,
                             std::string* value) {
  EntryCursor& it = entry.versions;
  const BlobReader blobs(entry.view, entry.options, entry.core.metrics);
  OperandRun run(entry.core.merge_operator.get());
  const auto is_at_key = [&] {
    return entry.core.order.IsSameKey(it.key().user_key, entry.key);
  };
  do {
    if (!HasRoom(run)) {
      return FoldLongEntry(entry, blobs, run.operands().front().sequence,
                           value);
    }
    run.Add(it.key().sequence(), it.value());
    if (entry.options.clock != nullptr) LISSOM_RETURN_IF_ERROR(step());
    it.Next();
  } while (it.Valid() && is_at_key() && NeedsOlder(it.key().kind()));
  std::optional<std::string_view> base;
  Ref<const BlobValue> blob;
  if (!it.Valid()) {
    LISSOM_RETURN_IF_ERROR(it.status());
  } else if (is_at_key()) {
    if (ShowsValue(it.key().kind())) base = it.value();
    if (IsApart(it.key().kind())) {
      LISSOM_ASSIGN_OR_RETURN(blob, blobs.ReadBase(it.value()));
      if (blob) base = blob->value();
    }
  }
  LISSOM_ASSIGN_OR_RETURN(*value, run.FoldOnto(entry.key, base));
  return absl::OkStatus();
}

}  // namespace lissom
