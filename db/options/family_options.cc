#include "db/options/family_options.h"

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "util/error.h"
#include "util/strings.h"

namespace lissom {

absl::Status CheckFamilyName(std::string_view name) {
  constexpr size_t kMaxNameBytes = 1024;
  if (!name.empty() && name.size() <= kMaxNameBytes) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the name of a column family must have 1 to 1024 bytes");
}

absl::Status FamilyExistsError(std::string_view name) {
  return WithDetail(
      absl::AlreadyExistsError(
          absl::StrCat("the column family ", Escape(name), " already exists")),
      {.kind = ErrorKind::kFamilyExists, .family = std::string(name)});
}

absl::Status MismatchError(ErrorDetail detail, std::string_view what) {
  if (detail.family.empty()) detail.family = "default";
  return WithDetail(PathError(detail.kind, detail.file, what), detail);
}

const ColumnFamilyOptions& FamilyOptionsOf(const Options& database,
                                           const std::string& name) {
  if (name.empty() || name == "default") return database;
  const auto found = database.column_families.find(name);
  if (found != database.column_families.end()) return found->second;
  static const auto* const plain = new ColumnFamilyOptions;
  return *plain;
}

void NormalizeExpiry(ColumnFamilyOptions& options) {
  if (options.expire_after == absl::InfiniteDuration()) {
    options.expire_after = absl::ZeroDuration();
  }
}

absl::StatusOr<ColumnFamilyOptions> SizedFamilyOptions(
    const Options& database, const ColumnFamilyOptions& family,
    std::string_view name) {
  // Checks the fields of the family alone. They need not fit the memory budget,
  // because the memtables of all families share it.
  Options alone;
  static_cast<ColumnFamilyOptions&>(alone) = family;
  absl::Status status = alone.Validate();
  NormalizeExpiry(alone);
  if (!alone.write_buffer_size.has_value()) {
    alone.write_buffer_size = database.write_buffer_size;
  }
  if (!alone.max_write_buffer_number.has_value()) {
    alone.max_write_buffer_number = database.max_write_buffer_number;
  }
  if (!alone.block_cache_size.has_value()) {
    alone.block_cache_size = database.block_cache_size;
  }
  if (status.ok() && alone.block_cache_size != database.block_cache_size) {
    status = absl::InvalidArgumentError(
        "options: block_cache_size must equal the database's, because the "
        "database has one cache for all column families");
  }
  if (status.ok()) return static_cast<ColumnFamilyOptions&>(alone);
  return absl::InvalidArgumentError(
      absl::StrCat("column family ", Escape(name), ": ", status.message()));
}

std::shared_ptr<const Comparator> FindComparator(const Options& database,
                                                 std::string_view name) {
  for (const std::shared_ptr<const Comparator>& known :
       {database.comparator, BytewiseComparator(),
        ReverseBytewiseComparator()}) {
    if (known->Name() == name) return known;
  }
  return nullptr;
}

absl::StatusOr<KeyOrder> OrderOfSavedFamily(const Options& database,
                                            const std::string& directory,
                                            const VersionEdit::Family& family) {
  const auto listed = database.column_families.find(family.name);
  std::shared_ptr<const Comparator> comparator =
      listed == database.column_families.end()
          ? FindComparator(database, family.comparator)
          : listed->second.comparator;
  if (comparator == nullptr) comparator = database.comparator;
  const std::string_view name = comparator->Name();
  if (family.comparator == name) return KeyOrder(comparator);
  return MismatchError(
      {.kind = ErrorKind::kComparator,
       .file = directory,
       .family = family.name,
       .stored_name = family.comparator},
      absl::StrCat("column family ", Escape(family.name),
                   " was created with comparator ", Escape(family.comparator),
                   ", but is opened with ", ToAbsl(name)));
}

}  // namespace lissom
