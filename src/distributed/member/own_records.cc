#include "src/distributed/member/own_records.h"

#include <memory>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "lissom/compaction_filter.h"
#include "lissom/write_batch.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

constexpr char kExpiringMarkKey[] = "sexpiring";

class KeepAllRecords final : public CompactionFilterFactory {
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& /*context*/) override {
    return nullptr;
  }
};

absl::Status VisitExpiring(DB& db, const Snapshot& snapshot, KeyRange range,
                           absl::FunctionRef<absl::Status(Iterator&)> visit) {
  const ReadOptions read = {.snapshot = &snapshot};
  const std::unique_ptr<Iterator> it = db.NewIterator(read);
  for (it->Seek(range.begin); it->Valid() && it->key() < range.end;
       it->Next()) {
    LISSOM_ASSIGN_OR_RETURN(const absl::Time expiry,
                            db.GetExpiry(read, it->key()));
    if (expiry != absl::InfiniteFuture()) LISSOM_RETURN_IF_ERROR(visit(*it));
  }
  return it->status();
}

// Each run of a server writes some of the few keys that begin with "s"
// (record/FORMAT.md), so they show whether there is work. They are rewritten
// first, with a mark that lets the next start go on after a failure or a crash.
absl::Status RewriteExpiring(DB& db, Logger& log) {
  // Nothing expires for a snapshot, however long this takes.
  const std::unique_ptr<const Snapshot> snapshot = db.GetSnapshot();
  if (snapshot == nullptr) return absl::ResourceExhaustedError("out of memory");
  LISSOM_ASSIGN_OR_RETURN(const cluster::StoredPlace place,
                          cluster::ReadPlace(db));
  if (place.directory == 0) return absl::OkStatus();
  const absl::Status mark = db.Get(kExpiringMarkKey).status();
  if (!absl::IsNotFound(mark)) LISSOM_RETURN_IF_ERROR(mark);
  WriteBatch first;
  bool has_expiry = mark.ok();
  LISSOM_RETURN_IF_ERROR(
      VisitExpiring(db, *snapshot, {"s", "t"}, [&](Iterator& it) {
        has_expiry = true;
        first.Put(it.key(), it.value());
        return absl::OkStatus();
      }));
  if (!has_expiry) return absl::OkStatus();
  first.Put(kExpiringMarkKey, "");
  LISSOM_RETURN_IF_ERROR(db.Write({.sync = true, .frees_space = true}, first));
  log.Log(LogLevel::kWarning,
          "the records were written with expire_after; writing them again "
          "without it");
  const auto put = [&db](Iterator& it) {
    return db.Put({}, it.key(), it.value());
  };
  LISSOM_RETURN_IF_ERROR(VisitExpiring(db, *snapshot, {"a", "s"}, put));
  LISSOM_RETURN_IF_ERROR(VisitExpiring(db, *snapshot, {"t", "z"}, put));
  return db.Delete({.sync = true}, kExpiringMarkKey);
}

}  // namespace

void ProtectRecords(Options& options) {
  options.expire_after = absl::InfiniteDuration();  // Overrides a saved one.
  // With use_saved_options, a database that had a filter needs one to open.
  std::shared_ptr<CompactionFilterFactory>& filter =
      options.compaction_filter_factory;
  filter = filter != nullptr && options.use_saved_options
               ? std::make_shared<KeepAllRecords>()
               : nullptr;
}

void RemoveExpiryOfRecords(DB& db, Logger& log) {
  const absl::Status status = RewriteExpiring(db, log);
  if (status.ok()) return;
  log.Log(LogLevel::kWarning,
          absl::StrCat("cannot make sure that no record expires: ",
                       status.ToString()));
}

}  // namespace lissom
