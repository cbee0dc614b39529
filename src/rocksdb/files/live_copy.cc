#include "src/rocksdb/files/live_copy.h"

#include <utility>

#include "db/bindings.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"

namespace lissom::rocksdb_c {

FilesToCopy ListFilesToCopy(rocksdb_t* database, bool flushes) {
  // Only a database that can write has saved options.
  if (flushes && database->saved_options != nullptr) {
    for (const auto& family : database->families.All()) {
      Check(database->db->Flush({}, family->handle));
    }
  }
  database->SettleSavedOptions();
  const bindings::NamedFiles named =
      Check(bindings::NamedFilesOf(*database->db));
  std::vector<std::string> names = {"/CURRENT", named.manifest};
  // Without a hold the logs may grow. If a copy of the newest has any write,
  // the older ones were complete by then, so a copy in this order has no gap.
  names.insert(names.end(), named.logs.rbegin(), named.logs.rend());
  names.insert(names.end(), named.data_files.begin(), named.data_files.end());
  constexpr const char* kSavedOptions = "/rocksdb-options";
  if (Exists(*database->files, database->path + kSavedOptions)) {
    names.emplace_back(kSavedOptions);
  }
  return {named.manifest_bytes, std::move(names)};
}

void PauseCompactions(rocksdb_t* db, bool pauses) {
  if (db->saved_options == nullptr) return;  // It is read-only.
  for (const auto& family : db->families.All()) {
    const MutexLock lock(db->options_mu);
    const auto changed = db->changed_options.find(family->handle.id());
    const rocksdb_options_t& options = changed == db->changed_options.end()
                                           ? family->options
                                           : changed->second;
    if (!CompactsAutomatically(options)) continue;
    const absl::Status status = db->db->SetOptions(
        family->handle,
        {{"disable_auto_compactions", pauses ? "true" : "false"}});
    if (!HasKind(status, ErrorKind::kDroppedFamily)) Check(status);
  }
  if (pauses) Check(db->db->WaitForIdle());
}

}  // namespace lissom::rocksdb_c
