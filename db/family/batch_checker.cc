#include "db/family/batch_checker.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "lissom/status.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/epoch.h"

namespace lissom {

absl::Status ForEachRange(
    const WriteBatch& batch,
    absl::FunctionRef<absl::Status(uint32_t family, const KeyRange& keys)>
        visit) {
  return ForEachEntry(batch.data(), [visit](const BatchEntry& entry) {
    return entry.kind == EntryKind::kRangeDelete
               ? visit(entry.family, {entry.key, entry.value})
               : absl::OkStatus();
  });
}

absl::Status BatchChecker::CheckFamilies(const WriteBatch& batch,
                                         std::vector<uint32_t>* merged) {
  LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(batch.data()));
  const EpochGuard guard;
  const FamilySet& families = families_.current();
  BatchEntry entry;
  Family* family = nullptr;  // Of the entry.
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
    if (!more) return absl::OkStatus();
    if (family == nullptr || entry.family != family->id) {
      family = families.Find(entry.family);
      if (family == nullptr ||
          family->leaving.load(std::memory_order_acquire)) {
        return WithDetail(absl::FailedPreconditionError(absl::StrCat(
                              "the batch changes column family ", entry.family,
                              ", which does not exist or was dropped")),
                          {.kind = ErrorKind::kDroppedFamily});
      }
    }
    if (entry.kind == EntryKind::kMerge) {
      LISSOM_RETURN_IF_ERROR(CheckMerge(*family, merged));
    } else if (entry.kind == EntryKind::kPutWithExpiry) {
      LISSOM_RETURN_IF_ERROR(CheckExpiry(*family));
    }
  }
}

absl::Status BatchChecker::CheckExpiry(const Family& family) {
  if (family.keyspace().options().merge_operator == nullptr) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "column family ", Escape(family.name),
      " has a merge_operator, so its values cannot have an expiry"));
}

[[gnu::cold]] ExpiryTime BatchChecker::FirstEarlyExpiry(
    const WriteBatch& batch, ExpiryClock::Reading time) {
  absl::StatusOr<BatchReader> reader = BatchReader::Open(batch.data());
  ExpiryTime first = kNeverExpires;
  BatchEntry entry;
  while (reader.ok() && reader->Next(&entry).value_or(false)) {
    if (entry.kind != EntryKind::kPutWithExpiry) continue;
    const ExpiryTime expiry = ExpiryOf(entry.value);
    if (time.EndsAtOnce(expiry)) first = std::min(first, expiry);
  }
  return first;
}

absl::Status BatchChecker::CheckMerge(const Family& family,
                                      std::vector<uint32_t>* merged) {
  if (family.keyspace().options().merge_operator == nullptr) {
    return absl::InvalidArgumentError(
        family.id == 0
            ? "a merge needs Options::merge_operator, which is not set"
            : absl::StrCat("a merge needs a merge_operator, and the options of "
                           "column family ",
                           Escape(family.name), " have none"));
  }
  if (!family.operator_is_named.load(std::memory_order_acquire) &&
      std::find(merged->begin(), merged->end(), family.id) == merged->end()) {
    merged->push_back(family.id);
  }
  return absl::OkStatus();
}

absl::StatusOr<size_t> BatchChecker::CheckRanges(const WriteBatch& batch) {
  const EpochGuard guard;
  const FamilySet& families = families_.current();
  size_t key_bytes = 0;
  size_t ranges = 0;
  absl::Status status = ForEachRange(
      batch, [&](uint32_t id, const KeyRange& keys) -> absl::Status {
        ++ranges;
        // A memtable gets all of them, and a flush writes them to one table.
        key_bytes += keys.begin.size() + keys.end.size();
        if (key_bytes > WriteBatch::kMaxRangeKeyBytes) {
          return absl::InvalidArgumentError(
              "DeleteRange: the keys of all ranges in a batch exceed 256 MiB "
              "in total");
        }
        const Family* const family = families.Find(id);
        // CheckFamilies refuses changes of a family that does not exist.
        if (family == nullptr ||
            family->keyspace().order().CompareUser(keys.begin, keys.end) <= 0) {
          return absl::OkStatus();
        }
        return absl::InvalidArgumentError(
            absl::StrCat("DeleteRange: the range [", Escape(keys.begin), ", ",
                         Escape(keys.end), ") ends before it begins"));
      });
  if (!status.ok()) return status;
  return ranges;
}

}  // namespace lissom
