#include "tests/stress/accounts.h"

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "lissom/transaction.h"
#include "tests/stress/violation.h"
#include "util/status_macros.h"

namespace lissom::stress {
namespace {

int64_t BalanceIn(std::string_view value) {
  return std::strtoll(std::string(value).c_str(), nullptr, 10);
}

absl::Status AddToAccount(Transaction& transaction, const ColumnFamily& family,
                          Random& random, int64_t amount) {
  const std::string key = absl::StrCat("account", random.Uniform(6));
  std::string value;
  absl::Status read = random.OneIn(2)
                          ? transaction.GetForUpdate({}, family, key, &value)
                          : transaction.Get({}, family, key, &value);
  if (!read.ok() && !IsNotFound(read)) return read;
  const int64_t balance = amount + (read.ok() ? BalanceIn(value) : 0);
  if (balance == 0) return transaction.DeleteRange(family, key, key + "~");
  return transaction.Put(family, key, absl::StrCat(balance));
}

absl::Status MoveMoney(DB& db, Random& random) {
  using Concurrency = TransactionOptions::Concurrency;
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                          db.GetColumnFamily(kAccounts));
  const std::unique_ptr<Transaction> transaction = db.BeginTransaction(
      {.concurrency =
           random.OneIn(2) ? Concurrency::kLocks : Concurrency::kOptimistic,
       .track_reads = random.OneIn(2),
       .lock_timeout = absl::Milliseconds(random.Uniform(20)),
       .move_snapshot = random.OneIn(2)});
  const auto amount = static_cast<int64_t>(1 + random.Uniform(3));
  LISSOM_RETURN_IF_ERROR(AddToAccount(*transaction, family, random, -amount));
  LISSOM_RETURN_IF_ERROR(AddToAccount(*transaction, family, random, amount));
  return transaction->Commit();
}

}  // namespace

bool Transfer(Stage& stage, const Lease& lease, Random& random) {
  constexpr std::string_view kOperation = "a transfer between accounts";
  absl::Status status;
  // Several, so that the workers often meet.
  for (int i = 0; i < 20 && status.ok(); ++i) {
    status = MoveMoney(*lease.db, random);
    stage.tally.Add(Count::kTransfers);
    if (absl::IsAborted(status) || absl::IsDeadlineExceeded(status)) {
      stage.tally.Add(Count::kAbortedTransfers);
      status = absl::OkStatus();
    }
  }
  if (status.ok()) status = CheckAccounts(*lease.db, kOperation);
  return Judge(stage, lease, status, kOperation);
}

absl::Status CheckAccounts(DB& db, std::string_view operation) {
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                          db.GetColumnFamily(kAccounts));
  const std::unique_ptr<Iterator> it = db.NewIterator({}, family);
  int64_t sum = 0;
  for (it->SeekToFirst(); it->Valid(); it->Next())
    sum += BalanceIn(it->value());
  LISSOM_RETURN_IF_ERROR(it->status());
  if (sum != 0) Report({operation, kAccounts, "the sum 0", absl::StrCat(sum)});
  return absl::OkStatus();
}

}  // namespace lissom::stress
