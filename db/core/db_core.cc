// The column families, as far as writable and read-only databases have them in
// common.
#include "db/core/db_core.h"

#include <atomic>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/metrics/properties.h"
#include "lissom/status.h"
#include "util/error.h"
#include "util/strings.h"

namespace lissom {
namespace {

constinit std::atomic<uint64_t> last_database_number{0};

PropertySource SourceOfProperties(const DbCore::Measured& measured,
                                  const Reader& reader) {
  return {.metrics = measured.metrics,
          .version = *measured.version,
          .earliest_snapshot = [&reader] {
            return reader.deps().snapshots->ExpiredForAll();
          }};
}

absl::Status WasDroppedError(const Family& family) {
  return FailedRead(WithDetail(
      absl::FailedPreconditionError(absl::StrCat(
          "the column family ", Escape(family.name), " was dropped")),
      {.kind = ErrorKind::kDroppedFamily, .family = family.name}));
}

std::unique_ptr<Iterator> NewIteratorOf(
    DbCore& core, Reader& reader,
    const std::shared_ptr<FamilyAccess::Core>& family,
    const ReadOptions& options) {
  // The iterator keeps both alive. The family is destroyed first.
  struct Owners {
    std::shared_ptr<DbCore> core;
    std::shared_ptr<FamilyAccess::Core> family;  // Null: the default one.
  };
  const auto make = [&] {
    return std::shared_ptr<Reader>(
        std::make_shared<Owners>(Owners{core.shared_from_this(), family}),
        &reader);
  };
  return reader.NewIterator(options, reader.selves().Get(make));
}

}  // namespace

absl::Status ForeignFamilyError() {
  return absl::InvalidArgumentError(
      "the column family handle belongs to another database, or to an earlier "
      "open of this one");
}

DbCore::DbCore(OpenMark::Users users)
    : mark_(users),
      users_(users),
      number_(++last_database_number),
      default_family_(NewFamily(0, std::string(kDefaultFamilyName))) {}

DbCore::~DbCore() { default_family_->Release(); }

std::shared_ptr<Family> DbCore::NewFamily(uint32_t id, std::string name) const {
  std::shared_ptr<Family> family = Share(new Family(users_));
  family->name = std::move(name);
  family->id = id;
  family->database = number_;
  return family;
}

absl::StatusOr<std::shared_ptr<Family>> DbCore::UseFamily(
    const ColumnFamily& handle) const {
  Family* const family = FamilyOf(handle);
  if (family == nullptr) return ForeignFamilyError();
  if (family->leaving.load(std::memory_order_acquire)) {
    return WasDroppedError(*family);
  }
  return std::static_pointer_cast<Family>(FamilyAccess::CoreOf(handle));
}

absl::StatusOr<std::string> DbCore::GetProperty(const Family* family,
                                                std::string_view name) {
  if (name == "lissom.database-id") {  // It is no function of the metrics.
    if (closed()) return ClosedError();
    return DatabaseId();
  }
  const Measured measured = Measure(family, /*with_counters=*/true);
  if (measured.version == nullptr) return DroppedFamilyError();
  return PropertyText(name, SourceOfProperties(measured, *reader_));
}

absl::StatusOr<uint64_t> DbCore::GetIntProperty(const Family* family,
                                                std::string_view name) {
  const Measured measured = Measure(family, IsCounterProperty(name));
  if (measured.version == nullptr) return DroppedFamilyError();
  return PropertyInt(name, SourceOfProperties(measured, *reader_));
}

absl::Status DbCore::ReadOnlyError() const {
  if (closed()) return ClosedError();
  return WithDetail(
      absl::FailedPreconditionError("the database was opened read-only"),
      {.kind = ErrorKind::kReadOnly});
}

std::unique_ptr<Iterator> DbCore::NewIterator(const ReadOptions& options) {
  return NewIteratorOf(*this, *reader_, nullptr, options);
}

std::unique_ptr<Iterator> DbCore::NewIterator(const ReadOptions& options,
                                              const ColumnFamily& handle) {
  Family* const family = FamilyOf(handle);
  if (family == nullptr) return NewErrorIterator(ForeignFamilyError());
  if (family->id == 0) return NewIterator(options);
  // The Reader knows whether a snapshot still has a family that was dropped.
  if (options.snapshot == nullptr &&
      family->leaving.load(std::memory_order_acquire)) {
    return NewErrorIterator(WasDroppedError(*family));
  }
  return NewIteratorOf(*this, family->reader(), FamilyAccess::CoreOf(handle),
                       options);
}

}  // namespace lissom
