#include "src/demo/cluster/stored_copies.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "lissom/db.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// One iterator for each server, over its records in key order.
using Records = std::vector<std::unique_ptr<Iterator>>;

Records ReadRecords(std::span<const std::unique_ptr<DB>> databases) {
  Records all;
  for (const std::unique_ptr<DB>& database : databases) {
    all.push_back(database->NewIterator(
        {.fill_cache = false,
         .iterate_lower_bound = cluster::SlotPrefix(0),
         .iterate_upper_bound = cluster::SlotPrefix(cluster::kHashSlotCount)}));
    all.back()->SeekToFirst();
  }
  return all;
}

// Returns nullopt if all iterators are at their end.
std::optional<std::string> FirstKey(const Records& all) {
  const Iterator* first = nullptr;
  for (const std::unique_ptr<Iterator>& records : all) {
    if (!records->Valid()) continue;
    if (first == nullptr || records->key() < first->key()) {
      first = records.get();
    }
  }
  if (first == nullptr) return std::nullopt;
  return std::string(first->key());
}

// Returns the part of a record that is equal in all its copies: all but the
// first byte (src/distributed/cluster/record/FORMAT.md).
std::string_view SharedBytes(std::string_view record) {
  return record.substr(std::min<size_t>(1, record.size()));
}

// Counts the copies of `key`, and advances the iterators that are at `key`.
void TakeKey(const std::string& key, size_t copies, Records& all,
             StoredCopies* result) {
  std::optional<std::string> record;
  size_t found = 0;
  bool equal = true;
  for (size_t i = 0; i < all.size(); ++i) {
    Iterator& records = *all[i];
    if (!records.Valid() || records.key() != key) continue;
    if (!records.PrepareValue().ok()) continue;  // status() keeps the error.
    const std::string_view shared = SharedBytes(records.value());
    if (!record.has_value()) record = std::string(shared);
    equal = equal && shared == *record;
    ++found;
    ++result->records[i];
    records.Next();
  }
  ++result->keys;
  if (!equal || found != copies) ++result->unequal;
}

}  // namespace

absl::StatusOr<StoredCopies> CompareCopies(
    std::span<const std::string> directories, size_t copies) {
  std::vector<std::unique_ptr<DB>> databases;
  for (const std::string& directory : directories) {
    LISSOM_ASSIGN_OR_RETURN(databases.emplace_back(),
                            DB::OpenReadOnly(Options(), directory));
  }
  Records all = ReadRecords(databases);
  StoredCopies result;
  result.records.resize(all.size());
  while (const std::optional<std::string> key = FirstKey(all)) {
    TakeKey(*key, copies, all, &result);
  }
  absl::Status status;
  for (const std::unique_ptr<Iterator>& records : all) {
    status.Update(records->status());
  }
  if (!status.ok()) return status;
  return result;
}

}  // namespace lissom::tools
