#include "db/control/tuner.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "db/open/resources.h"
#include "db/options/family_options.h"
#include "db/options/option_field.h"
#include "db/options/option_values.h"
#include "db/options/saved_options.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

absl::Status ApplyChanges(const Tuner::Changes& changes,
                          const std::vector<OptionField>& fields,
                          const ColumnFamilyOptions& objects) {
  for (const auto& [name, value] : changes) {
    LISSOM_ASSIGN_OR_RETURN(const size_t index, FindOption(fields, name));
    if (fields[index].use != OptionField::Use::kTunable) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, " cannot change while the database is open"));
    }
    LISSOM_RETURN_IF_ERROR(
        fields[index].Set(value, {.family = objects, .database = objects}));
  }
  return absl::OkStatus();
}

std::string LineOfChanges(const Family& family, const Tuner::Changes& changes) {
  std::string line =
      absl::StrCat("options of column family ", Escape(family.name), " set");
  const char* separator = ": ";
  for (const auto& [name, value] : changes) {
    absl::StrAppend(&line, separator, name, " = ", Escape(value, 256));
    separator = "; ";
  }
  return line;
}

// Replaces the sizes of `options` that equal those of `sized` by those of
// `given`, which may be unset.
void UnsetSizes(const ColumnFamilyOptions& sized,
                const ColumnFamilyOptions& given,
                ColumnFamilyOptions& options) {
  options.block_cache_size = given.block_cache_size;
  if (options.write_buffer_size == sized.write_buffer_size) {
    options.write_buffer_size = given.write_buffer_size;
  }
  if (options.max_write_buffer_number == sized.max_write_buffer_number) {
    options.max_write_buffer_number = given.max_write_buffer_number;
  }
}

}  // namespace

Tuner::Tuner(const TunerDeps& deps, FamilyManager& family_manager,
             Options given)
    : deps_(deps),
      family_manager_(family_manager),
      given_(std::move(given)),
      file_(deps, [this] { return OptionsToSave(); }) {
  for (const auto& [name, its] : deps.options.column_families) {
    if (DependsOnSavedSettings(its)) has_saved_special_ = true;
  }
}

absl::StatusOr<ColumnFamily> Tuner::CreateFamily(
    const ColumnFamilyOptions& options, std::string_view name) {
  const auto create = [&](bool is_saved) {
    absl::StatusOr<ColumnFamily> family = family_manager_.Create(options, name);
    // After a failure, another attempt must not append a second section of this
    // name.
    if (family.ok() != is_saved) NoteFamilies();
    return family;
  };
  LISSOM_RETURN_IF_ERROR(CheckFamilyName(name));
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamilyOptions sized,
                          SizedFamilyOptions(deps_.options, options, name));
  const std::string key(name);
  LISSOM_ASSIGN_OR_RETURN(const bool must_save, Announce(key, sized));
  const absl::Cleanup end = [&] {
    MutexLock lock(deps_.mu);
    announced_.erase(key);
    deps_.state.SignalAll();
  };
  if (!must_save) return create(/*is_saved=*/false);
  const absl::Status saved = file_.SaveFamily([&] {
    Options alone = OptionsOfDatabase();
    alone.column_families.emplace(key, sized);
    return WithGivenSizes(std::move(alone));
  });
  // A program that keeps a file of its own under that name saves no settings.
  if (absl::IsAlreadyExists(saved) && !deps_.options.use_saved_options) {
    return create(/*is_saved=*/false);
  }
  LISSOM_RETURN_IF_ERROR(saved);
  return create(/*is_saved=*/true);
}

absl::StatusOr<bool> Tuner::Announce(const std::string& name,
                                     ColumnFamilyOptions sized) {
  const bool is_special = DependsOnSavedSettings(sized);
  MutexLock lock(deps_.mu);
  const auto is_free = [&]() LISSOM_DB_LOCKED {
    return !announced_.contains(name);
  };
  if (!is_free()) deps_.state.Await(is_free);
  if (name == kDefaultFamilyName ||
      deps_.families.FindByName(name) != nullptr) {
    return FamilyExistsError(name);
  }
  announced_.emplace(name, std::move(sized));
  has_saved_special_ = has_saved_special_ || is_special;
  return has_saved_special_;
}

absl::Status Tuner::SetOptions(const Family& family, const Changes& changes) {
  {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing()) return ClosedError();
    if (deps_.families.Find(family.id) == nullptr) return DroppedFamilyError();
    if (changes.empty()) return absl::OkStatus();
    LISSOM_ASSIGN_OR_RETURN(Options options, Changed(family, changes));
    Apply(family, std::move(options));
  }
  Quietly([&] {
    deps_.options.info_log->Log(LogLevel::kInfo,
                                LineOfChanges(family, changes));
  });
  // Logs that are kept for feeds may exceed a lower limit.
  if (changes.contains("max_space_bytes"))
    Quietly([this] { deps_.cleaner.DeleteObsoleteFiles(); });
  file_.SaveSoon();
  return absl::OkStatus();
}

void Tuner::ReadLimits(DBOptions& options) const {
  options.max_space_bytes = deps_.space.limit();
  options.max_total_wal_size = family_manager_.max_total_wal_size();
  options.max_subcompactions = deps_.compactions.max_parts();
}

absl::StatusOr<Options> Tuner::Changed(const Family& family,
                                       const Changes& changes) const {
  const Keyspace& keyspace = family.keyspace();
  const ColumnFamilyOptions& first = keyspace.options();
  Options options;
  ReadLimits(options);
  static_cast<ColumnFamilyOptions&>(options) = keyspace.current_options();
  LISSOM_RETURN_IF_ERROR(ApplyChanges(
      changes,
      family.id == 0 ? FieldsOfDatabase(options) : FieldsOfFamily(options),
      first));
  if (!options.write_buffer_size.has_value()) {
    options.write_buffer_size = first.write_buffer_size;
  }
  if (!options.max_write_buffer_number.has_value()) {
    options.max_write_buffer_number = first.max_write_buffer_number;
  }
  LISSOM_RETURN_IF_ERROR(options.Validate());
  // The block cache has the rest of the budget. Other families share the memory
  // of the default one, whatever their sizes are.
  const size_t share = MemtableShare(deps_.options);
  if (family.id == 0 && MemtableShare(options) > share &&
      SharedResources::Of(deps_.options).families() == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        "options: write_buffer_size times max_write_buffer_number must not "
        "exceed the ",
        SizeValueText(share), " that Open has set aside for memtables"));
  }
  return options;
}

void Tuner::Apply(const Family& family, Options options) {
  if (options.max_space_bytes != deps_.space.limit()) {
    deps_.space.set_limit(options.max_space_bytes);
    // If there is a limit, NoteOptions sets the pressure again.
    deps_.state.throttle().Set(StallCause::kSpaceLimit, 0);
  }
  family_manager_.set_max_total_wal_size(options.max_total_wal_size);
  deps_.compactions.set_max_parts(options.max_subcompactions);
  family.keyspace().SetOptions(
      std::move(static_cast<ColumnFamilyOptions&>(options)));
  deps_.writes.NeedRoom();
  deps_.compactions.NoteOptions(family.id);
  file_.NoteChange();
  deps_.state.SignalAll();  // Writers may wait at a limit that is gone.
}

Options Tuner::OptionsOfDatabase() {
  Options options = given_.WithSizesOf(deps_.options);
  MutexLock lock(deps_.mu);
  ReadLimits(options);
  static_cast<ColumnFamilyOptions&>(options) =
      deps_.families.default_keyspace().current_options();
  return options;
}

Options Tuner::GetOptions() {
  Options options = OptionsOfDatabase();
  MutexLock lock(deps_.mu);
  for (const std::shared_ptr<Family>& family : deps_.families.others()) {
    options.column_families.emplace(family->name,
                                    family->keyspace().current_options());
  }
  return options;
}

Options Tuner::OptionsToSave() {
  std::map<std::string, ColumnFamilyOptions> announced;
  {
    MutexLock lock(deps_.mu);
    announced = announced_;  // First, or a family could be missed by both.
  }
  Options options = GetOptions();
  options.column_families.merge(announced);
  return WithGivenSizes(std::move(options));
}

// Sizes that Open has derived stay unset, so that the text also suits another
// machine.
Options Tuner::WithGivenSizes(Options options) const {
  const Options given = given_.Get();
  const ColumnFamilyOptions sized = static_cast<ColumnFamilyOptions&>(options);
  options.memory_budget = given.memory_budget;
  options.max_open_files = given.max_open_files;
  UnsetSizes(deps_.options, given, options);
  for (auto& [name, family] : options.column_families) {
    UnsetSizes(sized, options, family);
  }
  return options;
}

void Tuner::NoteFamilies() {
  {
    MutexLock lock(deps_.mu);
    file_.NoteChange();
  }
  file_.SaveSoon();
}

}  // namespace lissom
