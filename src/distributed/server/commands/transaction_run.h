// Runs a TransactionPlan in which some batch computes, as a late reply.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_TRANSACTION_RUN_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_TRANSACTION_RUN_H_

#include <memory>

#include "src/distributed/server/commands/transaction_plan.h"
#include "src/distributed/server/context/command_info.h"
#include "src/distributed/types/update_call.h"

namespace lissom::server {

// A few batches run at a time, each with the whole timeout. Once that has
// passed and a batch has failed, no further one begins.
LateReply RunTransactionLate(std::unique_ptr<TransactionPlan> plan,
                             commands::UpdateCall::Parts parts);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_TRANSACTION_RUN_H_
