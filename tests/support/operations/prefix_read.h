// CheckPrefixRead compares a prefix read with a plain scan of the same moment.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_PREFIX_READ_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_PREFIX_READ_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "tests/support/operations/target.h"
#include "util/status_macros.h"

namespace lissom {

// Requires: the family is in the order of bytes, and no filter removes keys
// with this prefix.
inline absl::Status CheckPrefixRead(const Target& target,
                                    const ColumnFamily& family,
                                    const std::string& prefix) {
  const std::unique_ptr<const Snapshot> snapshot = target.db.GetSnapshot();
  ReadOptions options{.snapshot = snapshot.get()};
  const auto all = target.db.NewIterator(options, family);
  options.prefix = prefix;
  const auto some = target.db.NewIterator(options, family);
  all->Seek(prefix);
  some->SeekToFirst();
  while (all->Valid() && some->Valid() && all->key() == some->key() &&
         all->key().starts_with(prefix) && all->value() == some->value()) {
    all->Next();
    some->Next();
  }
  const absl::Status of_some = some->status();
  LISSOM_RETURN_IF_ERROR(all->status());
  LISSOM_RETURN_IF_ERROR(of_some);
  if (some->Valid() || (all->Valid() && all->key().starts_with(prefix))) {
    return WrongAnswer("a scan differs from the read of the prefix " + prefix);
  }
  target.counts.Add(OperationKind::kPrefixRead);
  return absl::OkStatus();
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_PREFIX_READ_H_
