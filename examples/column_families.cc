// Keeps people in one column family, and an index by city in another one. A
// batch changes both or none, and the index can be dropped as a whole.
// Run: column_families DIRECTORY
#include <iostream>
#include <memory>
#include <string>
#include <string_view>

#include "lissom/db.h"

namespace {

using lissom::ColumnFamily;

// Returns the column family, and creates it if it does not exist.
absl::StatusOr<ColumnFamily> OpenFamily(lissom::DB& db, std::string_view name) {
  absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
  return family.ok() ? family : db.CreateColumnFamily({}, name);
}

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  absl::StatusOr<std::unique_ptr<lissom::DB>> db =
      lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();
  absl::StatusOr<ColumnFamily> people = OpenFamily(**db, "people");
  if (!people.ok()) return people.status();
  absl::StatusOr<ColumnFamily> by_city = OpenFamily(**db, "by city");
  if (!by_city.ok()) return by_city.status();

  lissom::WriteBatch batch;
  for (const std::string name : {"Ada", "Alan"}) {
    batch.Put(*people, name, "London");
    batch.Put(*by_city, "London/" + name, "");
  }
  absl::Status s = (*db)->Write({}, batch);
  if (!s.ok()) return s;

  std::string found;
  const auto it = (*db)->NewIterator({}, *by_city);
  for (it->Seek("London/"); it->Valid() && it->key().starts_with("London/");
       it->Next()) {
    found += std::string(it->key()) + " ";
  }
  if (!it->status().ok()) return it->status();
  std::cout << found << "\n";

  // The index goes with all its keys. The people stay.
  s = (*db)->DropColumnFamily(*by_city);
  if (!s.ok()) return s;
  absl::StatusOr<std::string> city = (*db)->Get(*people, "Ada");
  if (!city.ok()) return city.status();
  return found == "London/Ada London/Alan " && *city == "London"
             ? absl::OkStatus()
             : absl::InternalError("the column families are not as expected");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "column_families.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
