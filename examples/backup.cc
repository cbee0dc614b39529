// Makes two backups of an open database, which share a table. Then it restores
// the first one, and keeps only the second.
// Run: backup DIRECTORY
#include "lissom/backup.h"

#include <iostream>
#include <string>

#include "lissom/db.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();
  auto backups = lissom::BackupEngine::Open({}, path + ".backups");
  if (!backups.ok()) return backups.status();

  absl::Status s = (*db)->Put({}, "otter", "eats urchins");
  if (!s.ok()) return s;
  auto first = (*backups)->CreateBackup(**db);
  if (!first.ok()) return first.status();
  s = (*db)->Put({}, "otter", "sleeps");
  if (!s.ok()) return s;
  auto second = (*backups)->CreateBackup(**db);
  if (!second.ok()) return second.status();
  std::cout << "backup " << second->id << " has " << second->bytes
            << " bytes, of which " << second->copied_bytes << " were copied\n";

  // A restore replaces nothing. Remove the database of the last run.
  const std::string restored_path = path + ".restored";
  s = lissom::DB::Destroy(options, restored_path);
  if (s.ok()) s = (*backups)->RestoreBackup(first->id, restored_path);
  if (s.ok()) s = (*backups)->PurgeOldBackups(1);
  if (s.ok()) s = (*backups)->VerifyBackup(second->id);
  if (!s.ok()) return s;

  auto restored = lissom::DB::Open(options, restored_path);
  if (!restored.ok()) return restored.status();
  absl::StatusOr<std::string> then = (*restored)->Get("otter");
  if (!then.ok()) return then.status();
  std::cout << "at the first backup the otter " << *then << "\n";
  return *then == "eats urchins" ? absl::OkStatus()
                                 : absl::InternalError("the wrong state");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "backup.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
