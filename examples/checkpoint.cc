// Copies a database while it is open: a checkpoint shares the files of the
// tables, so it takes little time and space. Then each goes its own way.
// Run: checkpoint DIRECTORY
#include <iostream>
#include <memory>
#include <string>

#include "lissom/db.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  absl::StatusOr<std::unique_ptr<lissom::DB>> db =
      lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();
  absl::Status s = (*db)->Put({}, "otter", "eats urchins");
  if (!s.ok()) return s;

  // A checkpoint needs a directory of its own. Remove the one of the last run.
  const std::string copy_path = path + ".checkpoint";
  s = lissom::DB::Destroy(options, copy_path);
  if (!s.ok()) return s;
  absl::StatusOr<uint64_t> sequence = (*db)->CreateCheckpoint({}, copy_path);
  if (!sequence.ok()) return sequence.status();

  s = (*db)->Put({}, "otter", "sleeps");
  if (!s.ok()) return s;

  // It is a database like any other, and has the state of that moment.
  auto copy = lissom::DB::Open(options, copy_path);
  if (!copy.ok()) return copy.status();
  absl::StatusOr<std::string> then = (*copy)->Get("otter");
  if (!then.ok()) return then.status();
  absl::StatusOr<std::string> now = (*db)->Get("otter");
  if (!now.ok()) return now.status();
  std::cout << "then the otter " << *then << ", now it " << *now << "\n";
  return *then == "eats urchins" && *now == "sleeps"
             ? absl::OkStatus()
             : absl::InternalError("the databases are not independent");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "checkpoint.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
