#include "db/read/long_chain.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "db/history/operand_chain.h"
#include "db/history/visibility.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Adds the operands to `operands`, down to the first other version, or to the
// one whose value *known has. Resets *known if the walk does not come to it.
// Returns the value before the operands, which may point into the iterator
// or *blob.
absl::StatusOr<std::optional<std::string_view>> WalkChain(
    const LongChain& chain, const TableReadOptions& options,
    OperandChain& operands, Ref<const FoldedValue>* known,
    Ref<const BlobValue>* blob) {
  constexpr uint64_t kOperandsPerLook = 256;  // At the clock.
  InternalIterator& it = chain.versions;
  std::optional<std::string_view> base;
  for (it.Seek({chain.key, SeekTrailer(chain.newest)}); it.Valid(); it.Next()) {
    const InternalKeyView version = it.key();
    if (!chain.order.IsSameKey(version.user_key, chain.key) ||
        Removes(chain.removed_by, version)) {
      break;
    }
    if (ShowsValue(version.kind())) base = it.value();
    if (IsApart(version.kind())) {
      LISSOM_ASSIGN_OR_RETURN(*blob, chain.blobs.ReadBase(it.value()));
      if (*blob) base = (*blob)->value();
    }
    if (!NeedsOlder(version.kind())) break;
    if (*known && (*known)->sequence() == version.sequence()) {
      return (*known)->value();
    }
    operands.Add(version.sequence(), it.value());
    if (operands.count() % kOperandsPerLook == 0) {
      LISSOM_RETURN_IF_ERROR(CheckDeadline(options));
    }
  }
  LISSOM_RETURN_IF_ERROR(it.status());
  known->reset();
  return base;
}

}  // namespace

absl::StatusOr<Ref<const FoldedValue>> FoldLongChain(
    const LongChain& chain, const TableReadOptions& options) {
  Ref<const FoldedValue> known;
  if (chain.cache != nullptr) {
    known = chain.cache->Find(chain.key, chain.newest);
  }
  if (known && known->sequence() == chain.newest) return known;
  OperandChain operands(chain.merge_operator, kReadStepBytes);
  Ref<const BlobValue> blob;
  LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string_view> base,
                          WalkChain(chain, options, operands, &known, &blob));
  if (operands.count() == 0 || operands.newest() != chain.newest) {
    return absl::DataLossError("the keys of a table are out of order");
  }
  absl::StatusOr<std::string> value;
  const auto in_time = [&] { return CheckDeadline(options); };
  LISSOM_RETURN_IF_ERROR(operands.FoldOnto({.versions = chain.versions,
                                            .order = chain.order,
                                            .key = chain.key,
                                            .may_go_on = in_time},
                                           base, &value));
  if (!value.ok()) return std::move(value).status();
  Ref<const FoldedValue> folded = MakeRef<const FoldedValue>(
      chain.key, chain.newest, known ? known->sequence() : 0,
      *std::move(value));
  // As with blocks, what was not verified is not cached.
  if (chain.cache != nullptr && options.fill_cache &&
      options.verify_checksums && operands.count() >= kMaxShortChain) {
    chain.cache->Add(folded, known.get());
  }
  return folded;
}

}  // namespace lissom
