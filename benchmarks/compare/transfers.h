// The workload of the part `transactions`, in the process of an engine: threads
// move money between request.keys accounts. An account holds its balance and
// the number of transfers in which it took part.
#ifndef LISSOM_BENCHMARKS_COMPARE_TRANSFERS_H_
#define LISSOM_BENCHMARKS_COMPARE_TRANSFERS_H_

#include "absl/status/status.h"
#include "benchmarks/bench/engine.h"
#include "benchmarks/compare/protocol.h"

namespace lissom::bench {

// Creates the accounts, each with the same balance.
absl::Status OpenAccounts(Engine& engine, const Request& request);

// Each of request.threads threads makes transfers for request.seconds, or makes
// request.operations of them if that is 0. A transfer that has a conflict is
// repeated, and counts once. Requires: there are at least two accounts.
absl::Status MakeTransfers(Engine& engine, Transactions kind,
                           const Request& request, Reply* reply);

// kInternal: the sum of the balances has changed, or the accounts do not show
// exactly request.operations transfers.
absl::Status AuditAccounts(Engine& engine, const Request& request);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_TRANSFERS_H_
