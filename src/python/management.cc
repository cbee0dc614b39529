// The calls that concern a whole family, database or directory. They are thin:
// the package gives them their arguments and shapes their results.
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "lissom/backup.h"
#include "lissom/repair.h"
#include "src/python/view.h"

namespace lissom::python {
namespace {

Ref Done(const absl::Status& status) {
  Check(status);
  return None();
}

template <typename Elements, typename Convert>
Ref ListOf(const Elements& elements, Convert convert) {
  std::vector<Ref> converted;
  converted.reserve(elements.size());
  for (const auto& element : elements) converted.push_back(convert(element));
  return NewList(converted);
}

Ref NewSeconds(absl::Time time) {
  return Own(
      PyFloat_FromDouble(absl::ToDoubleSeconds(time - absl::UnixEpoch())));
}

absl::StatusOr<std::unique_ptr<BackupEngine>> OpenBackups(
    const std::string& path, bool may_create, const std::stop_token& stop,
    const DBOptions& options = {}) {
  return BackupEngine::Open(
      {.create_if_missing = may_create,
       .should_stop = [stop] { return stop.stop_requested(); },
       .file_mode = options.file_mode},
      path);
}

// --- Methods

// For the functions of DB that have no argument.
template <absl::Status (DB::*kFunction)()>
Ref CallDatabase(View& view, const Arguments&) {
  DB& db = view.db();
  return Done(view.store().Write([&] { return (db.*kFunction)(); }));
}

Ref CloseStore(View& view, const Arguments&) {
  return Done(view.store().Close());
}

Ref IsClosed(View& view, const Arguments&) {
  return Own(PyBool_FromLong(view.store().closed()));
}

Ref FamilyNames(View& view, const Arguments&) {
  DB& db = view.db();
  // The list itself cannot say that the database is closed or inherited.
  Check(view.store().Read([&] { return db.GetOptions(view.family); }));
  return ListOf(view.store().Read([&] { return db.ColumnFamilyNames(); }),
                NewText);
}

Ref HasFamily(View& view, const Arguments& arguments) {
  const std::string name = TextOf(arguments.Exactly<1>()[0]);
  DB& db = view.db();
  return Own(PyBool_FromLong(
      view.store().Read([&] { return db.GetColumnFamily(name).ok(); })));
}

// It is no error if another thread has just created the family.
Ref CreateFamily(View& view, const Arguments& arguments) {
  const auto [given_name, text] = arguments.Exactly<2>();
  const std::string name = TextOf(given_name);
  const ColumnFamilyOptions options = FamilyWithText({}, text);
  DB& db = view.db();
  const absl::Status status = view.store().Write(
      [&] { return db.CreateColumnFamily(options, name).status(); });
  return Done(absl::IsAlreadyExists(status) ? absl::OkStatus() : status);
}

Ref DropFamily(View& view, const Arguments&) {
  DB& db = view.db();
  return Done(
      view.store().Write([&] { return db.DropColumnFamily(view.family); }));
}

// Returns the text of the options that hold now, with the given lines applied.
// Only the default family has those of the whole database.
Ref OptionsText(View& view, const Arguments& arguments) {
  PyObject* const text = arguments.Exactly<1>()[0];
  DB& db = view.db();
  Options options;
  if (view.family.id() == 0) {
    options = Check(view.store().Read([&] { return db.GetOptions(); }));
    options.column_families.clear();
    options = WithText(options, text);
  } else {
    const ColumnFamilyOptions now =
        Check(view.store().Read([&] { return db.GetOptions(view.family); }));
    static_cast<ColumnFamilyOptions&>(options) = FamilyWithText(now, text);
  }
  return NewText(options.ToText());
}

// The tuple has a name and a value for each option.
Ref SetOptions(View& view, const Arguments& arguments) {
  const std::vector<PyObject*> texts = ElementsOf(arguments.Exactly<1>()[0]);
  std::map<std::string, std::string> changes;
  for (size_t i = 0; i + 1 < texts.size(); i += 2) {
    changes[TextOf(texts[i])] = TextOf(texts[i + 1]);
  }
  DB& db = view.db();
  return Done(
      view.store().Write([&] { return db.SetOptions(view.family, changes); }));
}

// The argument says whether the call is for all families.
Ref Flush(View& view, const Arguments& arguments) {
  const bool of_all = IsTrue(arguments.Exactly<1>()[0]);
  DB& db = view.db();
  return Done(view.store().Write(
      [&] { return of_all ? db.Flush() : db.Flush({}, view.family); }));
}

Ref Property(View& view, const Arguments& arguments) {
  const auto [given_name, all] = arguments.Exactly<2>();
  const std::string name = TextOf(given_name);
  const bool of_all = IsTrue(all);
  DB& db = view.db();
  return NewText(Check(view.store().Read([&] {
    return of_all ? db.GetProperty(name) : db.GetProperty(view.family, name);
  })));
}

// Returns None if there is no such key.
Ref Expiry(View& view, const Arguments& arguments) {
  const Bytes key = KeyOf(arguments.Exactly<1>()[0]);
  DB& db = view.db();
  view.store().cache_limit().Apply();
  const absl::StatusOr<absl::Time> time = view.store().Read(
      [&] { return db.GetExpiry({}, view.family, key.view()); });
  return IsNotFound(time.status()) ? None() : NewSeconds(Check(time));
}

Ref Compact(View& view, const Arguments& arguments) {
  const auto [start, stop, rewrite] = arguments.Exactly<3>();
  const bool rewrites = IsTrue(rewrite);
  const std::optional<std::string> begin = BoundOf(start);
  const std::optional<std::string> end = BoundOf(stop);
  DB& db = view.db();
  return Done(view.store().Long([&](const std::stop_token& token) {
    return db.CompactRange({.stop = token, .rewrite_last_level = rewrites},
                           view.family, begin, end);
  }));
}

// `replace` is empty, or has the start and the stop of a range.
Ref Ingest(View& view, const Arguments& arguments) {
  const auto [paths, move, expire, replace] = arguments.Exactly<4>();
  std::vector<std::pair<ColumnFamily, std::string>> files;
  for (PyObject* const path : ElementsOf(paths)) {
    files.emplace_back(view.family, TextOf(path));
  }
  IngestOptions options = {.move_files = IsTrue(move),
                           .apply_expire_after = IsTrue(expire)};
  std::vector<std::string> ends;
  for (PyObject* const key : ElementsOf(replace)) {
    ends.emplace_back(KeyOf(key).view());
  }
  if (ends.size() == 2) {
    options.replace.emplace_back(view.family, KeyRange{ends[0], ends[1]});
  }
  DB& db = view.db();
  return Done(view.store().Write(
      [&] { return db.IngestExternalFiles(options, files); }));
}

Ref Checkpoint(View& view, const Arguments& arguments) {
  const std::string path = TextOf(arguments.Exactly<1>()[0]);
  DB& db = view.db();
  return Done(view.store().Write(
      [&] { return db.CreateCheckpoint({}, path).status(); }));
}

// `keep` is 0 if all backups stay.
Ref Backup(View& view, const Arguments& arguments) {
  const auto [given_path, given_keep] = arguments.Exactly<2>();
  const std::string path = TextOf(given_path);
  const uint64_t keep = CountOf(given_keep);
  DB& db = view.db();
  uint64_t id = 0;
  Check(view.store().Long([&](const std::stop_token& stop) {
    const absl::StatusOr<Options> options = db.GetOptions();
    if (!options.ok()) return options.status();
    const auto backups = OpenBackups(path, true, stop, *options);
    if (!backups.ok()) return backups.status();
    const absl::StatusOr<BackupInfo> made = (*backups)->CreateBackup(db);
    if (!made.ok()) return made.status();
    id = made->id;
    return keep == 0 ? absl::OkStatus() : (*backups)->PurgeOldBackups(keep);
  }));
  return NewNumber(id);
}

// --- Functions

// Returns (id, time, bytes, is_damaged) for each.
Ref ListBackups(const Arguments& arguments) {
  const std::string path = TextOf(arguments.Exactly<1>()[0]);
  const std::vector<BackupInfo> all = Check(WithoutGil(
      Fork::kMayHappen, [&]() -> absl::StatusOr<std::vector<BackupInfo>> {
        const auto backups = OpenBackups(path, false, {});
        if (!backups.ok()) return backups.status();
        return (*backups)->ListBackups();
      }));
  return ListOf(all, [](const BackupInfo& backup) {
    return NewTuple(NewNumber(backup.id), NewSeconds(backup.time),
                    NewNumber(backup.bytes),
                    Own(PyBool_FromLong(!backup.status.ok())));
  });
}

Ref Restore(const Arguments& arguments) {
  const auto [given_from, given_id, given_to, text] = arguments.Exactly<4>();
  const Options options = WithText({}, text);
  const std::string from = TextOf(given_from);
  const std::optional<uint64_t> id =
      given_id == Py_None ? std::nullopt : std::optional(CountOf(given_id));
  const std::string to = TextOf(given_to);
  return Done(Interruptibly(Fork::kMayHappen, [&](const std::stop_token& stop) {
    const auto backups = OpenBackups(from, false, stop, options);
    if (!backups.ok()) return backups.status();
    const absl::StatusOr<uint64_t> chosen =
        id.has_value() ? *id : (*backups)->NewestBackup();
    return chosen.ok() ? (*backups)->RestoreBackup(*chosen, to)
                       : chosen.status();
  }));
}

Ref CheckOptions(const Arguments& arguments) {
  const auto [text, families] = arguments.Exactly<2>();
  return Done(OptionsOf(text, families).Validate());
}

Ref Destroy(const Arguments& arguments) {
  const std::string path = TextOf(arguments.Exactly<1>()[0]);
  return Done(WithoutGil(Fork::kMayHappen,
                         [&] { return DB::Destroy(Options(), path); }));
}

// Returns (repaired, [(family, first, last, reason)], lost_directory).
Ref Repair(const Arguments& arguments) {
  const auto [given_path, text, families] = arguments.Exactly<3>();
  const std::string path = TextOf(given_path);
  const Options options = OptionsOf(text, families);
  const RepairReport report = Check(
      WithoutGil(Fork::kMayHappen, [&] { return DB::Repair(options, path); }));
  const auto key_or_none = [](const std::optional<std::string>& key) {
    return key.has_value() ? NewBytes(*key) : None();
  };
  const Ref ranges = ListOf(report.hurt, [&](const HurtRange& range) {
    return NewTuple(NewText(range.family), key_or_none(range.first),
                    key_or_none(range.last), NewText(range.reason));
  });
  return NewTuple(Own(PyBool_FromLong(report.repaired)), ranges,
                  NewText(report.lost_directory));
}

}  // namespace

std::vector<PyMethodDef> ManagementMethods() {
  return {Method<CloseStore>("_close"),
          Method<IsClosed>("_is_closed"),
          Method<CallDatabase<&DB::SyncWal>>("_sync"),
          Method<CallDatabase<&DB::CatchUp>>("_catch_up"),
          Method<CallDatabase<&DB::Resume>>("_resume"),
          Method<CallDatabase<&DB::VerifyChecksums>>("_verify"),
          Method<FamilyNames>("_family_names"),
          Method<HasFamily>("_has_family"),
          Method<CreateFamily>("_create_family"),
          Method<DropFamily>("_drop_family"),
          Method<OptionsText>("_options_text"),
          Method<SetOptions>("_set_options"),
          Method<Flush>("_flush"),
          Method<Property>("_property"),
          Method<Expiry>("_expiry"),
          Method<Compact>("_compact"),
          Method<Ingest>("_ingest"),
          Method<Checkpoint>("_checkpoint"),
          Method<Backup>("_backup")};
}

std::vector<PyMethodDef> DirectoryFunctions() {
  return {Method<ListBackups>("list_backups"), Method<Restore>("restore"),
          Method<Destroy>("destroy"), Method<CheckOptions>("check_options"),
          Method<Repair>("repair")};
}

}  // namespace lissom::python
