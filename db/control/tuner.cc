#include "db/control/tuner.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/filename.h"
#include "db/open/options_io.h"
#include "db/open/resources.h"
#include "db/options/family_options.h"
#include "db/options/option_field.h"
#include "db/options/option_values.h"
#include "db/options/saved_options.h"
#include "db/write/queue_scope.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/whole_file.h"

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

bool FileHas(FileSystem& files, const std::string& path,
             const std::string& bytes) {
  const absl::StatusOr<FileInfo> info = files.GetFileInfo(path);
  return info.ok() && info->type == FileInfo::Type::kFile &&
         info->size == bytes.size() &&
         ReadWholeFile(files, path).value_or("") == bytes;
}

}  // namespace

Tuner::Tuner(const DbDeps& deps, FamilyManager& family_manager, Options given)
    : deps_(deps), family_manager_(family_manager), given_(std::move(given)) {}

absl::Status Tuner::SetOptions(const Family& family, const Changes& changes) {
  {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing()) return ClosedError();
    if (deps_.families.Find(family.id) == nullptr) return DroppedFamilyError();
    if (changes.empty()) return absl::OkStatus();
    LISSOM_ASSIGN_OR_RETURN(Options options, Changed(family, changes));
    const auto settings = [&](const Options& its) {
      return SettingsForManifest(family.id, its,
                                 family.id == 0 ? its : deps_.options);
    };
    VersionEdit::Family description = DescriptionOf(family);
    description.settings = settings(options);
    if (description.settings != settings(Current(family))) {
      unrecorded_.insert_or_assign(family.id, std::move(description));
    }
    Apply(family, std::move(options));
  }
  Quietly([&] {
    deps_.options.info_log->Log(LogLevel::kInfo,
                                LineOfChanges(family, changes));
  });
  // Logs that are kept for feeds may exceed a lower limit.
  if (changes.contains("max_space_bytes"))
    Quietly([this] { deps_.cleaner.DeleteObsoleteFiles(); });
  Save(When::kSoon);
  return absl::OkStatus();
}

void Tuner::ReadLimits(DBOptions& options) const {
  options.max_space_bytes = deps_.space.limit();
  options.max_total_wal_size = family_manager_.max_total_wal_size();
  options.max_subcompactions = deps_.compactions.max_parts();
}

Options Tuner::Current(const Family& family) const {
  Options options;
  ReadLimits(options);
  options.keep_wal_bytes = deps_.options.keep_wal_bytes;
  static_cast<ColumnFamilyOptions&>(options) =
      family.keyspace().current_options();
  return options;
}

absl::StatusOr<Options> Tuner::Changed(const Family& family,
                                       const Changes& changes) const {
  const ColumnFamilyOptions& first = family.keyspace().options();
  Options options = Current(family);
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
    // If there is a limit, NoteShape sets the pressure again.
    deps_.state.throttle().Set(StallCause::kSpaceLimit, 0);
  }
  family_manager_.set_max_total_wal_size(options.max_total_wal_size);
  deps_.compactions.set_max_parts(options.max_subcompactions);
  family.keyspace().SetOptions(
      std::move(static_cast<ColumnFamilyOptions&>(options)));
  deps_.writes.NeedRoom();
  deps_.compactions.LookAgainAt(family.id);
  deps_.compactions.NoteSpace();  // The limit of disk space may have changed.
  deps_.compactions.NoteShape();
  is_copy_stale_ = true;
  deps_.state.SignalAll();  // Writers may wait at a limit that is gone.
}

Options Tuner::GetOptions() {
  Options options = given_.WithSizesOf(deps_.options);
  MutexLock lock(deps_.mu);
  ReadLimits(options);
  static_cast<ColumnFamilyOptions&>(options) =
      deps_.families.default_keyspace().current_options();
  for (const std::shared_ptr<Family>& family : deps_.families.all()) {
    if (family->id == 0) continue;
    options.column_families.emplace(family->name,
                                    family->keyspace().current_options());
  }
  return options;
}

// Sizes that Open has derived stay unset, so that the text also suits another
// machine.
Options Tuner::OptionsToSave() {
  Options options = GetOptions();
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
    is_copy_stale_ = true;
  }
  Save(When::kSoon);
}

void Tuner::NoteRestart() {
  Quietly([this] {
    deps_.mu.AssertHeld();
    if (!unrecorded_.empty()) SetTimer();
  });
}

void Tuner::Save(When when) {
  constexpr size_t kFewFamilies = 16;
  // A listener that changes options must not run on this thread meanwhile.
  QueueScope scope;
  scope.Begin(this);
  bool copies = false;
  {
    MutexLock lock(deps_.mu);
    if (is_saving_) {
      // A task of the executor must not wait for a thread that may need one.
      if (when == When::kNow) return SetTimer();
      deps_.state.Await([this]() LISSOM_DB_LOCKED { return !is_saving_; });
    }
    if (deps_.state.closing() && when != When::kAtClose) return;
    if (when == When::kSoon && deps_.families.all().size() - 1 > kFewFamilies) {
      SetTimer();
    } else {
      copies = std::exchange(is_copy_stale_, false);
    }
    is_saving_ = true;
  }
  absl::Status status = Guarded([this] { return RecordSettings(); });
  const absl::Status copied =
      Guarded([&] { return copies ? WriteCopy() : absl::OkStatus(); });
  {
    MutexLock lock(deps_.mu);
    if (!copied.ok()) is_copy_stale_ = true;
    is_saving_ = false;
    deps_.state.SignalAll();
  }
  status.Update(copied);
  if (status.ok()) return;
  LogQuietly(*deps_.options.info_log, LogLevel::kWarning,
             "could not save the options: ", status);
}

void Tuner::SetTimer() {
  if (has_timer_) return;
  has_timer_ =
      deps_.state.CallLater(absl::Seconds(1), Executor::Priority::kLow, [this] {
        {
          MutexLock lock(deps_.mu);
          has_timer_ = false;
        }
        Save(When::kNow);
      });
}

absl::Status Tuner::RecordSettings() {
  VersionEdit edit;
  {
    MutexLock lock(deps_.mu);
    for (const auto& [id, family] : unrecorded_)
      edit.families.push_back(family);
  }
  if (edit.families.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  // After a failure, the manifest may have a part of the edit.
  LISSOM_RETURN_IF_ERROR(deps_.LatchIfFailed(deps_.output.Apply(edit)));
  MutexLock lock(deps_.mu);
  for (const VersionEdit::Family& family : edit.families) {
    if (unrecorded_.at(family.id) == family) unrecorded_.erase(family.id);
  }
  return absl::OkStatus();
}

absl::Status Tuner::WriteCopy() {
  FileSystem& files = *deps_.options.file_system;
  const std::string text = OptionsToSave().ToText();
  // Most opens have the same options as the one before, and need no sync.
  if (FileHas(files, OptionsFileName(deps_.path), OptionsFileBytes(text))) {
    return absl::OkStatus();
  }
  LISSOM_ASSIGN_OR_RETURN(const bool is_foreign,
                          HasForeignOptionsFile(files, deps_.path));
  if (!is_foreign) return WriteSavedText(files, deps_.path, text);
  return absl::AlreadyExistsError(
      "OPTIONS was not written by lissom, or is corrupt; remove or rename it");
}

}  // namespace lissom
