// Keeps sessions that end by themselves: every put expires after half an hour,
// unless it has a time of its own. Run: expiry DIRECTORY
#include <iostream>
#include <string>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "lissom/db.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.expire_after = absl::Minutes(30);
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();

  const absl::Time now = absl::Now();
  lissom::WriteBatch batch;
  batch.Put("session/ada", "logged in");
  batch.PutWithExpiry("session/bob", "remember me", now + absl::Hours(24));
  batch.PutWithExpiry("session/eve", "too late", now - absl::Hours(1));
  absl::Status written = (*db)->Write({}, batch);
  if (!written.ok()) return written;

  // No read shows an expired value, although it is still on the disk.
  int sessions = 0;
  auto it = (*db)->NewIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next(), ++sessions) {
    auto expiry = (*db)->GetExpiry({}, it->key());
    if (!expiry.ok()) return expiry.status();
    std::cout << it->key() << " ends in " << absl::ToInt64Minutes(*expiry - now)
              << " minutes\n";
  }
  if (!it->status().ok()) return it->status();
  const bool right =
      sessions == 2 && absl::IsNotFound((*db)->Get("session/eve").status());
  return right ? (*db)->Close() : absl::InternalError("wrong sessions");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "sessions.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
