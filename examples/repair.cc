// Removes the manifest of a database, repairs it, and prints the report.
// Run: repair DIRECTORY
#include "lissom/repair.h"

#include <filesystem>
#include <iostream>
#include <string>

#include "lissom/db.h"

namespace {

absl::Status MakeDamagedDatabase(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();
  absl::Status s = (*db)->Put({}, "otter", "is in a table");
  if (s.ok()) s = (*db)->Flush();
  if (s.ok()) s = (*db)->Put({}, "seal", "is in the log");
  if (s.ok()) s = (*db)->Close();
  for (const auto& file : std::filesystem::directory_iterator(path)) {
    if (file.path().filename().string().starts_with("MANIFEST")) {
      std::filesystem::remove(file);
    }
  }
  return s;
}

absl::Status Run(const std::string& path) {
  if (absl::Status s = MakeDamagedDatabase(path); !s.ok()) return s;
  const lissom::Options options;
  std::cout << lissom::DB::Open(options, path).status().message() << "\n";

  auto report = lissom::DB::Repair(options, path);
  if (!report.ok()) return report.status();
  for (const lissom::HurtRange& range : report->hurt) {
    std::cout << "check the keys from " << range.first.value_or("the first")
              << " to " << range.last.value_or("the last") << "\n";
  }
  std::cout << "the old files are in " << report->lost_directory << "\n";

  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();
  absl::Status s = (*db)->Get("otter").status();
  return s.ok() ? (*db)->Get("seal").status() : s;
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "repair.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
