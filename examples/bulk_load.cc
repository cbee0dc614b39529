// Loads many sorted keys without a log or a compaction: they are written to a
// table file, which then takes the place of the old keys in one step.
// Run: bulk_load DIRECTORY
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "lissom/db.h"
#include "lissom/sst_file.h"

namespace {

absl::Status WriteFile(const lissom::Options& options,
                       const std::string& path) {
  auto writer = lissom::SstFileWriter::Create(options, path);
  if (!writer.ok()) return writer.status();
  for (int number = 10000; number < 20000; ++number) {
    absl::Status s = (*writer)->Put("price/" + std::to_string(number), "7");
    if (!s.ok()) return s;
  }
  return (*writer)->Finish();
}

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();
  absl::Status s = (*db)->Put({}, "price/old", "5");
  if (!s.ok()) return s;

  const std::vector<std::string> files = {path + ".prices"};
  s = WriteFile(options, files[0]);
  if (!s.ok()) return s;
  // Readers see the old prices or the new ones, never a mixture.
  s = (*db)->IngestExternalFiles(
      {.move_files = true,
       .replace = {{(*db)->DefaultColumnFamily(), {"price/", "price0"}}}},
      files);
  if (!s.ok()) return s;

  absl::StatusOr<std::string> price = (*db)->Get("price/12345");
  if (!price.ok()) return price.status();
  std::cout << "article 12345 costs " << *price << "\n";
  return *price == "7" && lissom::IsNotFound((*db)->Get("price/old").status())
             ? absl::OkStatus()
             : absl::InternalError("the prices were not replaced");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "bulk_load.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
