// BindingOptions are what only a binding can ask of a writable database, beside
// its Options (db/bindings.h). They are not saved.
#ifndef LISSOM_DB_OPTIONS_BINDING_OPTIONS_H_
#define LISSOM_DB_OPTIONS_BINDING_OPTIONS_H_

#include <memory>
#include <string>
#include <vector>

#include "lissom/file_system.h"

namespace lissom {

struct BindingOptions {
  // The first lines of each LOG, or of the user's logger.
  std::vector<std::string> log_notes = {};
  // The path of LOG. Its directory is created if its parent exists. If the path
  // is empty or cannot be used, LOG is in the directory of the database.
  std::string log_path = {};
  // The database gets a FileHold.
  bool can_hold_files = false;
  // Off: Close loses the changes that are in no log and no table, as a crash
  // does.
  bool close_saves_unlogged = true;
  // Gets the new files once the directory is removed (db/files/spare_files.h).
  // Null: the database refuses writes then.
  std::shared_ptr<FileSystem> spare_files = nullptr;
  // Listeners get no event before bindings::ReleaseEvents or Close.
  bool holds_events = false;
  // Off: Open never fails because of the saved settings. The binding lists all
  // column families, and their options alone decide, as in RocksDB.
  bool checks_saved_settings = true;
  // Off: after a crash, new writes get the sequence numbers of lost ones, as in
  // RocksDB, whose replicas expect consecutive numbers.
  bool reserves_sequences = true;
};

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_BINDING_OPTIONS_H_
