#include "src/rocksdb/open/ttl.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "db/bindings.h"
#include "lissom/clock.h"
#include "lissom/status.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/open/write_times.h"
#include "util/binding_filter.h"

namespace lissom::rocksdb_c {
namespace {

// Removes the values that were written before `cutoff`, and leaves the others
// to the program's own filter, which may be null.
class TtlFilter final : public ExpiryAwareFilter {
 public:
  TtlFilter(int64_t cutoff, std::unique_ptr<CompactionFilter> own)
      : cutoff_(cutoff), own_(std::move(own)) {}

  void NoteExpiry(uint64_t expiry) override { written_ = WriteTimeOf(expiry); }
  Decision Filter(std::string_view key, std::string_view value,
                  std::string* new_value) override {
    if (written_ >= 0 && written_ < cutoff_) return Decision::kRemove;
    return own_ == nullptr ? Decision::kKeep
                           : own_->Filter(key, value, new_value);
  }

 private:
  const int64_t cutoff_;
  const std::unique_ptr<CompactionFilter> own_;
  int64_t written_ = -1;
};

class TtlFilterFactory final : public CompactionFilterFactory {
 public:
  TtlFilterFactory(int seconds, std::shared_ptr<CompactionFilterFactory> own)
      : seconds_(seconds), own_(std::move(own)) {}

  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& context) override {
    return std::make_unique<TtlFilter>(
        absl::ToUnixSeconds(Clock::System()->Now()) - seconds_,
        own_ == nullptr ? nullptr : own_->Create(context));
  }
  bool IgnoresSnapshots() const override { return true; }

 private:
  const int seconds_;
  const std::shared_ptr<CompactionFilterFactory> own_;  // May be null.
};

// Returns whether the family had a merge operator that it lacks in `options`.
bool LosesOperator(const lissom::SavedOptions& saved, const Options& options,
                   const std::string& family) {
  return std::ranges::any_of(
      saved.ChangesIn(options, family),
      [](const auto& change) { return change.name == "merge_operator"; });
}

// Returns false if that cannot be found out.
bool IsEmptyFamily(const Options& options, const std::string& path,
                   const std::string& name) {
  const auto db = DB::OpenReadOnly(options, path);
  if (!db.ok()) return false;
  const auto family = (*db)->GetColumnFamily(name);
  if (!family.ok()) return true;  // It was dropped.
  const Metrics metrics = Check((*db)->GetMetrics(*family));
  return metrics.memtable_entries == 0 && metrics.table_bytes == 0;
}

// Returns whether the engine's settings show that one of the families is of a
// database with a TTL. Releases up to 0.8.0 did not mark such databases.
bool HasSettingsOfTtl(const OpenRequest& request,
                      const SavedOptionsPlace& place) {
  const auto saved = bindings::ReadSavedOptions(place.files, request.path);
  Options options;
  if (!saved.ok() || !saved->ApplyTo(options).ok() ||
      !saved->AddUnlisted(options).ok()) {
    return false;
  }
  options.column_families["default"] =
      static_cast<ColumnFamilyOptions&>(options);
  bool expires = false;
  for (const FamilyRequest& family : request.families) {
    const absl::Duration after =
        options.column_families[family.name].expire_after;
    if (after == absl::Seconds(kWriteTimeShiftSeconds)) return true;
    if (after != absl::ZeroDuration()) expires = true;
  }
  // Releases up to 0.7.0 saved the TTL as an ordinary expiry. Only they left no
  // settings in the manifest.
  if (!expires || !Exists(place.files, place.path())) return false;
  const auto manifest = bindings::ReadManifest(place.files, request.path);
  return manifest.ok() &&
         std::ranges::none_of(manifest->families, [](const auto& family) {
           return family.settings.has_value();
         });
}

void StoreWriteTimes(ColumnFamilyOptions& options) {
  options.merge_operator = nullptr;
  options.expire_after = absl::Seconds(kWriteTimeShiftSeconds);
}

}  // namespace

void ApplyTtl(const FamilyRequest& family, ColumnFamilyOptions& options) {
  const int seconds = family.ttl_seconds;
  if (seconds > 0 || options.merge_operator == nullptr) {
    StoreWriteTimes(options);
  }
  if (seconds <= 0) return;
  options.compaction_filter_factory = std::make_shared<TtlFilterFactory>(
      seconds, std::move(options.compaction_filter_factory));
  if (family.options->periodic_compaction_seconds !=
      OptionsSettings().periodic_compaction_seconds) {
    return;
  }
  // An idle table is compacted once all of it has expired, or as in RocksDB
  // after 30 days. Values that never expire are rewritten at most once a day.
  const absl::Duration age = std::clamp(absl::Seconds(int64_t{seconds} + 1),
                                        absl::Hours(24), absl::Hours(30 * 24));
  if (options.ttl == absl::ZeroDuration() || options.ttl > age) {
    options.ttl = age;
  }
}

void CheckHasWriteTimes(const OpenRequest& request, const Options& options) {
  const auto saved =
      bindings::ReadSavedOptions(*options.file_system, request.path);
  if (!saved.ok()) return;  // The engine logs that, and replaces them.
  for (const FamilyRequest& family : request.families) {
    if (family.ttl_seconds > 0 && LosesOperator(*saved, options, family.name) &&
        !IsEmptyFamily(options, request.path, family.name)) {
      Refuse("a TTL for the column family " + family.name +
             ", whose values have no write times because it had a merge "
             "operator and no TTL. Copy them to a new column family");
    }
  }
}

void CheckIsNoTtlDatabase(const OpenRequest& request, const Options& options) {
  const SavedOptionsPlace place = {*options.file_system, request.path};
  if (IsMarkedWithTtl(place) || HasSettingsOfTtl(request, place)) {
    Refuse("an open without a TTL of " + request.path +
           ", which is a database with a TTL. Its values would lack the four "
           "bytes of write time that RocksDB leaves at their end. Open it with "
           "a TTL, which may be 0" +
           (request.read_only
                ? ". Only DBWithTTL in C++ and TtlDB in Java can do that "
                  "read-only; in C, open a checkpoint or a copy with a TTL of 0"
                : ""));
  }
}

bool AdaptToStoredValues(const absl::Status& status, const OpenRequest& request,
                         Options& options) {
  const ErrorDetail detail = DetailOf(status).value_or(ErrorDetail());
  if (!request.is_ttl_db || detail.kind != ErrorKind::kMergeOperator) {
    return false;
  }
  const std::string name = detail.family.empty() ? "default" : detail.family;
  const auto family =
      std::ranges::find(request.families, name, &FamilyRequest::name);
  if (family == request.families.end() || family->ttl_seconds > 0) return false;
  ColumnFamilyOptions& its =
      name == "default" ? options : options.column_families.at(name);
  const bool has_operands = !detail.stored_name.empty();
  if (has_operands && family->options->merge_operator == nullptr) {
    // ReplaceMissingOperator does the rest.
    return std::exchange(its.expire_after, {}) != absl::ZeroDuration();
  }
  if (has_operands || its.merge_operator == nullptr ||
      family->options->merge_operator == nullptr) {
    return false;
  }
  StoreWriteTimes(its);
  return true;
}

}  // namespace lissom::rocksdb_c
