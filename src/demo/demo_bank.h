// This part of the demo moves money between accounts. Two threads do so in
// transactions, one with locks and one without, while their process is killed
// with -9. Each transfer also writes a receipt. Afterwards every acknowledged
// transfer must have its receipt, and every balance must be what the receipts
// say.
//
// A backup is made after each kill. In the end the database is destroyed, and
// the backups are restored and checked in the same way.
#ifndef LISSOM_SRC_DEMO_DEMO_BANK_H_
#define LISSOM_SRC_DEMO_DEMO_BANK_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/demo/demo_kill.h"

namespace lissom::tools {

struct BankResult {
  uint64_t accounts = 0;
  uint64_t transfers = 0;  // That were acknowledged.
  uint64_t restored = 0;   // Backups.
};

// kDataLoss: a transfer is missing, or there in part.
absl::StatusOr<BankResult> RunBank(const KillOptions& options);

// Runs in the child. The numbers of its transfers begin at `first`. Returns
// only on an error.
absl::Status TransferUntilKilled(const std::string& directory, uint64_t first,
                                 int ack_descriptor);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_DEMO_BANK_H_
