// Accounts is a column family in which transactions of all workers move money
// between a few keys, so that they conflict, wait and deadlock all the time. An
// absent account has 0, and in every state the sum of all is 0.
// Thread-safe.
#ifndef LISSOM_TESTS_STRESS_ACCOUNTS_H_
#define LISSOM_TESTS_STRESS_ACCOUNTS_H_

#include <string_view>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "tests/stress/stage.h"
#include "util/random.h"

namespace lissom::stress {

inline constexpr char kAccounts[] = "accounts";

// Returns false if the database was closed.
bool Transfer(Stage& stage, const Lease& lease, Random& random);

// Ends the run unless the sum is 0. An error of the read is returned.
absl::Status CheckAccounts(DB& db, std::string_view operation);

}  // namespace lissom::stress

#endif  // LISSOM_TESTS_STRESS_ACCOUNTS_H_
