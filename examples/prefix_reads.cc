// Lists the orders of one customer. Keys begin with a customer's number, and
// the filters of the tables contain these numbers. So the iterator reads
// nothing from tables without orders of this customer. Run: prefix_reads
// DIRECTORY
#include <iostream>
#include <string>

#include "lissom/db.h"

namespace {

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.prefix_extractor =
      lissom::PrefixExtractor::FixedLength(5);  // "0042/"
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();

  // Each day's orders become a table. The second one has none of customer 42.
  const char* const days[][3] = {{"0007/mon", "0042/mon", "0099/mon"},
                                 {"0007/tue", "0041/tue", "0099/tue"},
                                 {"0042/wed", "0043/wed", "0099/wed"}};
  for (const auto& day : days) {
    lissom::WriteBatch batch;
    for (const char* key : day) batch.Put(key, "an order");
    absl::Status status = (*db)->Write({}, batch);
    if (status.ok()) status = (*db)->Flush({});
    if (!status.ok()) return status;
  }

  std::string found;
  const auto it = (*db)->NewIterator({.prefix = "0042/"});
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    found.append(it->key()).append(" ");
  }
  if (!it->status().ok()) return it->status();
  std::cout << found
            << "\ntables skipped: " << (*db)->GetMetrics().prefix_filter_useful
            << "\n";
  return found == "0042/mon 0042/wed " ? absl::OkStatus()
                                       : absl::InternalError("wrong orders");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "orders.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
