// Reads a batch together with the database before it is written: the reads show
// what the database would have afterwards.
// Run: indexed_batch DIRECTORY
#include "lissom/indexed_batch.h"

#include <iostream>
#include <memory>
#include <string>

#include "lissom/db.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  auto opened = lissom::DB::Open(options, path);
  if (!opened.ok()) return opened.status();
  lissom::DB& db = **opened;
  for (const char* key : {"cart/apples", "cart/bread", "name"}) {
    if (absl::Status s = db.Put({}, key, "old"); !s.ok()) return s;
  }

  // Empty the cart, and put one thing into it.
  lissom::IndexedBatch batch;
  batch.DeleteRange("cart/", "cart0");
  batch.Put("cart/cheese", "new");

  std::string keys;
  const std::unique_ptr<lissom::Iterator> it = batch.NewIterator(db);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    keys.append(it->key()).append(" ");
  }
  if (!it->status().ok()) return it->status();
  std::cout << "with the batch: " << keys << "\n";

  // Only reads through the batch see its changes.
  std::string value;
  if (keys != "cart/cheese name " || !db.Get("cart/bread").ok() ||
      !absl::IsNotFound(batch.Get(db, {}, "cart/bread", &value))) {
    return absl::InternalError("a read has given a wrong answer");
  }
  return db.Write({}, batch);
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "indexed_batch.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
