// Pauses compactions for a burst of writes, lists the tables, compacts them in
// one go, and reads the options that the database has saved.
// Run: set_options DIRECTORY
#include <fstream>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>

#include "lissom/db.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  auto opened = lissom::DB::Open(options, path);
  if (!opened.ok()) return opened.status();
  lissom::DB& db = **opened;

  absl::Status s = db.SetOptions(
      {{"disable_auto_compactions", "true"}, {"compression", "zstd:3"}});
  for (int day = 1; day <= 6 && s.ok(); ++day) {
    s = db.Put({}, "otters seen", std::to_string(day));
    if (s.ok()) s = db.Flush();
  }
  if (s.ok()) s = db.WaitForIdle();
  if (!s.ok()) return s;
  auto tables = db.GetLiveTables();
  if (!tables.ok()) return tables.status();
  for (const lissom::LiveTable& table : *tables) {
    std::cout << table.file_name << ": level " << table.level << ", "
              << table.bytes << " bytes, from " << table.smallest_key << "\n";
  }

  s = db.CompactRange({}, std::nullopt, std::nullopt);
  if (s.ok()) s = db.SetOptions({{"disable_auto_compactions", "false"}});
  if (!s.ok()) return s;

  // The next Open could use these, and so keep the new compression.
  std::ostringstream text;
  text << std::ifstream(path + "/OPTIONS").rdbuf();
  auto saved = lissom::Options::FromText(text.str(), options);
  if (!saved.ok()) return saved.status();
  return tables->size() >= 6 && db.GetMetrics().tables == 1 &&
                 saved->compression[0] == lissom::Compression::Zstd(3)
             ? absl::OkStatus()
             : absl::InternalError("the options had no effect");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "set_options.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
