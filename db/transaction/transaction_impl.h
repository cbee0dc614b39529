// The implementation of lissom/transaction.h. README.md has the design.
//
//   open --Commit, Rollback---------------------------> ended
//     \--conflict, deadlock--> failed --Commit, Rollback--/
//
// Only an open transaction has a snapshot, changes and locks. With read_latest
// it stays open after a conflict, a deadlock or a Commit that fails.
#ifndef LISSOM_DB_TRANSACTION_TRANSACTION_IMPL_H_
#define LISSOM_DB_TRANSACTION_TRANSACTION_IMPL_H_

#include <memory>

#include "db/core/db_core.h"
#include "lissom/options.h"
#include "lissom/transaction.h"

namespace lissom {

// As DB::BeginTransaction.
std::unique_ptr<Transaction> NewTransaction(
    std::shared_ptr<DbCore> core, const TransactionOptions& options) noexcept;

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_TRANSACTION_IMPL_H_
