// BatchChecker finds the faults of a batch that only the column families of the
// database can tell: a family that does not exist, a merge without an operator,
// expiry with one, and a range that ends before it begins. It runs on the
// thread of the writer, before the batch joins the queue.
//
// Threads: thread-safe. It takes no lock.
#ifndef LISSOM_DB_FAMILY_BATCH_CHECKER_H_
#define LISSOM_DB_FAMILY_BATCH_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/family/family_registry.h"
#include "db/history/expiry_clock.h"
#include "lissom/write_batch.h"

namespace lissom {

// Calls visit(family, keys) for each range delete, until it returns an error.
absl::Status ForEachRange(
    const WriteBatch& batch,
    absl::FunctionRef<absl::Status(uint32_t family, const KeyRange& keys)>
        visit);

class BatchChecker {
 public:
  explicit BatchChecker(FamilyRegistry& families) : families_(families) {}

  // For a batch that changes other families than the default one. Checks their
  // merges, too. kFailedPrecondition: one does not exist, or is being dropped.
  absl::Status CheckFamilies(const WriteBatch& batch,
                             std::vector<uint32_t>* merged);
  // For each merge into `family`. Adds the family to *merged if the manifest
  // does not name its merge operator yet. kInvalidArgument: there is no merge
  // operator.
  static absl::Status CheckMerge(const Family& family,
                                 std::vector<uint32_t>* merged);
  // For a put with expiry into `family`. kInvalidArgument: it has a merge
  // operator. Operands have no time, so a result would depend on when they are
  // folded.
  static absl::Status CheckExpiry(const Family& family);
  // Returns the first expiry of a value of the valid batch that would count as
  // expired, although its time has not come; kNeverExpires if there is none.
  static ExpiryTime FirstEarlyExpiry(const WriteBatch& batch,
                                     ExpiryClock::Reading time);
  // Returns the number of range deletes in the batch. kInvalidArgument: one of
  // them ends before it begins, or the keys of all of them are too long.
  absl::StatusOr<size_t> CheckRanges(const WriteBatch& batch);

 private:
  FamilyRegistry& families_;
};

}  // namespace lissom

#endif  // LISSOM_DB_FAMILY_BATCH_CHECKER_H_
