// The column families, as far as writable and read-only databases have them in
// common.
#include "db/family/db_core.h"

#include <atomic>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/strings.h"

namespace lissom {
namespace {

uint64_t NextNumber() {
  static constinit std::atomic<uint64_t> last{0};
  return last.fetch_add(1, std::memory_order_relaxed) + 1;
}

}  // namespace

absl::Status ForeignFamilyError() {
  return absl::InvalidArgumentError(
      "the column family is of another database, or of an earlier open of this "
      "one");
}

DbCore::DbCore(OpenMark::Users users)
    : mark_(users),
      users_(users),
      number_(NextNumber()),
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
    return absl::FailedPreconditionError(absl::StrCat(
        "the column family ", Escape(family->name), " was dropped"));
  }
  return std::static_pointer_cast<Family>(FamilyAccess::CoreOf(handle));
}

std::unique_ptr<Iterator> DbCore::NewIterator(const ReadOptions& options,
                                              const ColumnFamily& handle) {
  absl::StatusOr<std::shared_ptr<Family>> family = UseFamily(handle);
  if (absl::IsFailedPrecondition(family.status()) &&
      options.snapshot != nullptr) {
    // It was dropped. The Reader knows whether the snapshot still has it.
    family = std::static_pointer_cast<Family>(FamilyAccess::CoreOf(handle));
  }
  if (!family.ok()) return NewErrorIterator(family.status());
  if ((*family)->id == 0) return NewIterator(options);
  // The iterator keeps both alive. The family is destroyed first.
  struct Owners {
    std::shared_ptr<DbCore> core;
    std::shared_ptr<Family> family;
  };
  Reader& reader = (*family)->reader();
  auto owners =
      std::make_shared<Owners>(Owners{shared_from_this(), *std::move(family)});
  return reader.NewIterator(
      options, std::shared_ptr<Reader>(std::move(owners), &reader));
}

}  // namespace lissom
