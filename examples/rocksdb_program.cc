// A program for RocksDB's C++ API. It has nothing specific to lissom, so only
// the build decides which of the two it uses (docs/cpp-rocksdb.md).
// Run: rocksdb_program DIRECTORY
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <iostream>
#include <memory>
#include <string>

rocksdb::Status Run(const std::string& path) {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.IncreaseParallelism();
  rocksdb::DB* opened = nullptr;
  rocksdb::Status status = rocksdb::DB::Open(options, path, &opened);
  if (!status.ok()) return status;
  const std::unique_ptr<rocksdb::DB> db(opened);

  rocksdb::WriteBatch batch;
  batch.Put("otter", "eats urchins");
  batch.Put("urchin", "eats kelp");
  rocksdb::WriteOptions durable;
  durable.sync = true;
  status = db->Write(durable, &batch);
  if (!status.ok()) return status;

  std::string diet;
  status = db->Get(rocksdb::ReadOptions(), "otter", &diet);
  if (!status.ok()) return status;
  std::cout << "The otter " << diet << ".\n";

  const std::unique_ptr<rocksdb::Iterator> it(
      db->NewIterator(rocksdb::ReadOptions()));
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    std::cout << it->key().ToString() << ": " << it->value().ToString() << "\n";
  }
  return it->status();
}

int main(int argc, char** argv) {
  const rocksdb::Status status = Run(argc > 1 ? argv[1] : "rocksdb_program.db");
  if (!status.ok()) std::cerr << status.ToString() << "\n";
  return status.ok() ? 0 : 1;
}
