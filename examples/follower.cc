// Follows a database in two ways: a read-only handle catches up with the
// writer, as one in another process would, and a feed lists what was written.
// Run: follower DIRECTORY
#include <cstdint>
#include <iostream>
#include <memory>
#include <string>

#include "lissom/db.h"
#include "lissom/update_iterator.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.keep_wal_bytes = 64 << 20;  // A feed may be this far behind.
  auto writer = lissom::DB::Open(options, path);
  if (!writer.ok()) return writer.status();
  auto follower = lissom::DB::OpenReadOnly(options, path);
  if (!follower.ok()) return follower.status();
  const uint64_t first = (*writer)->LatestSequence() + 1;

  absl::Status s = (*writer)->Put({}, "tide", "high");
  if (s.ok()) s = (*writer)->Flush();
  if (s.ok()) s = (*writer)->Put({}, "tide", "low");
  if (s.ok()) s = (*follower)->CatchUp();
  if (!s.ok()) return s;
  absl::StatusOr<std::string> tide = (*follower)->Get("tide");
  if (!tide.ok()) return tide.status();

  auto feed = (*writer)->GetUpdatesSince(first);
  if (!feed.ok()) return feed.status();
  size_t changes = 0;
  for (lissom::Update update;;) {
    const absl::StatusOr<bool> more = (*feed)->Next(&update);
    if (!more.ok()) return more.status();
    if (!*more) break;  // A later call would find later writes.
    if (update.kind != lissom::Update::Kind::kBatch) {
      return absl::InternalError("some changes are not in the WAL");
    }
    changes += update.batch.Count();
  }
  std::cout << "the tide is " << *tide << " after " << changes << " changes\n";
  return *tide == "low" && changes == 2
             ? absl::OkStatus()
             : absl::InternalError("a write is missing");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "follower.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
