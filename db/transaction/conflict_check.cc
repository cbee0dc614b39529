#include "db/transaction/conflict_check.h"

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

[[gnu::cold]] absl::Status ConflictError(const Family& family,
                                         const KeyInterval& keys) {
  const auto text = [](std::optional<std::string_view> key, const char* none) {
    return key.has_value() ? Escape(*key) : std::string(none);
  };
  const std::string what =
      keys.begin.has_value() && keys.begin == keys.end
          ? absl::StrCat("the key ", Escape(*keys.begin))
          : absl::StrCat("a key from ", text(keys.begin, "the first"), " to ",
                         text(keys.end, "the last"));
  return absl::AbortedError(absl::StrCat(
      "conflict: ", what, " of column family ", Escape(family.name),
      " was written after the transaction's snapshot"));
}

}  // namespace

absl::Status ConflictCheck::TakeView(uint32_t family) {
  if (view_ && family_ == family) return absl::OkStatus();
  const Reader& reader = families_.Of(family).reader();
  view_ = reader.views().Acquire();
  family_ = family;
  return reader.dropped() ? DroppedFamilyError() : absl::OkStatus();
}

absl::Status ConflictCheck::OfKey(uint32_t family, std::string_view key) {
  LISSOM_RETURN_IF_ERROR(TakeView(family));
  LISSOM_ASSIGN_OR_RETURN(const bool changed,
                          ChangeFinder(*view_, after_).HasChanged(key));
  return changed ? ConflictError(families_.Of(family), {key, key})
                 : absl::OkStatus();
}

absl::Status ConflictCheck::OfRange(uint32_t family, const KeyInterval& keys) {
  LISSOM_RETURN_IF_ERROR(TakeView(family));
  LISSOM_ASSIGN_OR_RETURN(const bool changed,
                          ChangeFinder(*view_, after_).HasChanged(keys));
  return changed ? ConflictError(families_.Of(family), keys) : absl::OkStatus();
}

absl::Status ConflictCheck::OfKeys(const KeyList& keys) {
  for (size_t i = 0; i < keys.size(); ++i) {
    LISSOM_RETURN_IF_ERROR(OfKey(keys.family(i), keys.key(i)));
  }
  return absl::OkStatus();
}

absl::Status ConflictCheck::OfScans(const ScanLog& scans) {
  for (const ScanLog::Range& range : scans.ranges) {
    LISSOM_RETURN_IF_ERROR(OfRange(range.family, range.keys()));
  }
  return absl::OkStatus();
}

absl::Status ConflictCheck::OfChanges(const WriteBatch& batch,
                                      const KeyList& checked) {
  LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(batch.data()));
  BatchEntry entry;
  while (!reader.AtEnd()) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
    if (!more) break;
    if (entry.kind == EntryKind::kRangeDelete) {
      LISSOM_RETURN_IF_ERROR(OfRange(
          entry.family,
          {.begin = entry.key, .end = entry.value, .end_exclusive = true}));
    } else if (entry.kind != EntryKind::kLogData &&
               !checked.HasRecent(entry.family, entry.key)) {
      LISSOM_RETURN_IF_ERROR(OfKey(entry.family, entry.key));
    }
  }
  return absl::OkStatus();
}

}  // namespace lissom
