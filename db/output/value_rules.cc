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
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/thread_pool.h"

namespace lissom {
namespace {

absl::Status AddUnchanged(const InternalKeyView& key, std::string_view value,
                          const EntryPlace& place, TableOutput& output) {
  InternalIterator* const input = place.compressed_in;
  return input == nullptr
             ? output.Add(key, value, place.may_cut)
             : output.AddCompressed(key, *input->compressed_value(), *input,
                                    place.may_cut);
}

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

// Asks the filter about an entry, whose value is `bare` for the user. `expiry`
// is 0 if it has none.
absl::Status AddFiltered(CompactionFilter& filter, const InternalKeyView& key,
                         std::string_view value, std::string_view bare,
                         ExpiryTime expiry, const EntryPlace& place,
                         TableOutput& output, OutputCounts& counts) {
  std::string changed;
  const auto ask_filter = [&] {
    const ThreadPool::Callback callback;
    return filter.Filter(key.user_key, bare, &changed);
  };
  switch (ask_filter()) {
    case CompactionFilter::Decision::kKeep:
      return AddUnchanged(key, value, place, output);
    case CompactionFilter::Decision::kRemove:
      ++counts.filter_removed;
      return AddRemoval(key, place, output, counts);
    case CompactionFilter::Decision::kChangeValue: {
      if (changed.size() > WriteBatch::kMaxValueBytes) break;
      ++counts.filter_changed;
      if (expiry != 0) AppendFixed64(&changed, expiry);
      const EntryKind kind =
          expiry != 0 ? EntryKind::kPutWithExpiry : EntryKind::kPut;
      return output.Add({key.user_key, PackTrailer(key.sequence(), kind)},
                        changed, place.may_cut);
    }
  }
  return WithDetail(
      absl::InternalError(absl::StrCat(
          "the compaction filter has returned an unknown decision or a value "
          "over 1 GiB for key '",
          Escape(key.user_key), "'")),
      {.kind = ErrorKind::kCallback, .key = std::string(key.user_key)});
}

}  // namespace

absl::Status AddByRules(const ValueRules& rules, const InternalKeyView& key,
                        std::string_view value, const EntryPlace& place,
                        TableOutput& output, OutputCounts& counts) {
  const bool is_apart = IsApart(key.kind());
  BlobReference reference;
  if (is_apart && !reference.Decode(value))
    return MalformedBlobReferenceError();
  const bool expires = Expires(key.kind());
  InternalIterator* const input = place.compressed_in;
  const ExpiryTime expiry = !expires ? reference.expiry
                            : input != nullptr
                                ? input->compressed_value()->expiry
                                : ExpiryOf(value);
  if (expires && expiry == 0) return MalformedExpiryError();
  if (expiry != 0 && expiry <= rules.expired_by) {
    ++counts.expired;
    counts.last_expired = std::max(counts.last_expired, expiry);
    return AddRemoval(key, place, output, counts);
  }
  if (expiry != 0 && rules.expired_earlier != nullptr &&
      expiry <= rules.expired_earlier->For(key.sequence())) {
    ++counts.expired;
    return AddRemoval(key, place, output, counts);
  }
  if (rules.filter == nullptr ||
      !(expires || is_apart || ShowsValue(key.kind())) || !place.is_newest) {
    return AddUnchanged(key, value, place, output);
  }
  if (key.sequence() <= rules.newest_snapshot) {
    LISSOM_RETURN_IF_ERROR(AddUnchanged(key, value, place, output));
    ++counts.not_filtered;
    output.NoteUnfiltered(key.sequence());
    return absl::OkStatus();
  }
  if (input != nullptr) LISSOM_RETURN_IF_ERROR(input->LoadValue(&value));
  std::string_view bare = expires ? WithoutExpiry(value) : value;
  Ref<const BlobValue> loaded;
  if (is_apart) {
    LISSOM_ASSIGN_OR_RETURN(loaded, output.blobs().Load(reference));
    if (!loaded) return AddUnchanged(key, value, place, output);
    bare = loaded->value();
  }
  if (rules.expiry_aware != nullptr) rules.expiry_aware->NoteExpiry(expiry);
  return AddFiltered(*rules.filter, key, value, bare, expiry, place, output,
                     counts);
}

}  // namespace lissom
