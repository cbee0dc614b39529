#include "db/output/value_rules.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "db/history/expiry_clock.h"
#include "db/history/visibility.h"
#include "db/output/table_output.h"
#include "lissom/status.h"
#include "lissom/write_batch.h"
#include "util/coding.h"
#include "util/strings.h"

namespace lissom {
namespace {

absl::Status AddRemoval(const InternalKeyView& key, const EntryPlace& place,
                        TableOutput& output, OutputCounts& counts) {
  if (place.hides_nothing) {
    ++counts.obsolete_tombstones;
    return absl::OkStatus();
  }
  return output.Add(
      {key.user_key, PackTrailer(key.sequence(), EntryKind::kDelete)}, {},
      place.may_cut);
}

}  // namespace

absl::Status AddByRules(const ValueRules& rules, const InternalKeyView& key,
                        std::string_view value, const EntryPlace& place,
                        TableOutput& output, OutputCounts& counts) {
  const bool expires = Expires(key.kind());
  const ExpiryTime expiry = expires ? ExpiryOf(value) : kNeverExpires;
  if (expiry == 0) return MalformedExpiryError();
  if (expires && expiry <= rules.expired_by) {
    ++counts.expired;
    counts.last_expired = std::max(counts.last_expired, expiry);
    return AddRemoval(key, place, output, counts);
  }
  if (rules.filter == nullptr || !(expires || ShowsValue(key.kind())) ||
      !place.is_newest || key.sequence() <= rules.newest_snapshot) {
    return output.Add(key, value, place.may_cut);
  }
  std::string changed;
  switch (rules.filter->Filter(
      key.user_key, expires ? WithoutExpiry(value) : value, &changed)) {
    case CompactionFilter::Decision::kKeep:
      return output.Add(key, value, place.may_cut);
    case CompactionFilter::Decision::kRemove:
      ++counts.filter_removed;
      return AddRemoval(key, place, output, counts);
    case CompactionFilter::Decision::kChangeValue:
      if (changed.size() > WriteBatch::kMaxValueBytes) break;
      ++counts.filter_changed;
      if (expires) AppendFixed64(&changed, expiry);
      return output.Add(key, changed, place.may_cut);
  }
  return WithDetail(
      absl::InternalError(absl::StrCat(
          "the compaction filter has returned an unknown decision or a value "
          "over 1 GiB for key '",
          Escape(key.user_key), "'")),
      {.kind = ErrorKind::kCallback, .key = std::string(key.user_key)});
}

}  // namespace lissom
