// Keeps photos in blob files, apart from their keys, and lists the keys without
// reading the photos. Run: large_values DIRECTORY
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>

#include "lissom/db.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.min_blob_size = 4096;
  options.compression = {lissom::Compression::None()};  // Photos do not shrink.
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();

  // Values reach their blob file in a flush. Smaller ones stay in the table.
  const std::string photo(100'000, 'p');
  lissom::WriteBatch batch;
  batch.Put("caption/ada", "at her desk");
  batch.Put("photo/ada", photo);
  batch.Put("photo/bob", photo);
  absl::Status status = (*db)->Write({}, batch);
  if (status.ok()) status = (*db)->Flush();
  if (!status.ok()) return status;

  // This iterator reads only the values that PrepareValue asks for.
  bool found = false;
  auto it = (*db)->NewIterator({.allow_unprepared_value = true});
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    std::cout << it->key() << "\n";
    if (it->key() != "photo/bob") continue;
    if (!it->PrepareValue().ok()) break;
    found = it->value() == photo;
  }
  if (!it->status().ok()) return it->status();
  it.reset();  // An iterator keeps its blob files on the disk.

  // The space of a deleted value comes back in later compactions. CompactRange
  // frees it at once.
  const uint64_t before = (*db)->GetMetrics().blob_file_bytes;
  status = (*db)->Delete({}, "photo/ada");
  if (status.ok()) status = (*db)->CompactRange({}, std::nullopt, std::nullopt);
  if (!status.ok()) return status;
  const uint64_t after = (*db)->GetMetrics().blob_file_bytes;
  std::cout << "bytes in blob files: " << before << ", then " << after << "\n";
  return found && after < before ? (*db)->Close()
                                 : absl::InternalError("wrong photos");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "photos.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
