#include "src/demo/demo_bank.h"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/transaction.h"
#include "src/demo/killed_child.h"
#include "src/tools/terminal.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Few accounts, so that the two threads have conflicts. They begin empty, and
// may be overdrawn.
constexpr uint64_t kAccounts = 50;
constexpr std::string_view kReceipts = "receipt/";

Options BankOptions() {
  Options options;
  options.create_if_missing = true;
  options.write_buffer_size = size_t{256} << 10;  // Kills meet flushes.
  return options;
}

// All of it follows from its number.
struct Transfer {
  explicit Transfer(uint64_t number) {
    Random random(number + 1);
    from = random.Uniform(kAccounts);
    to = (from + 1 + random.Uniform(kAccounts - 1)) % kAccounts;
    amount = static_cast<int64_t>(1 + random.Uniform(100));
  }
  uint64_t from;
  uint64_t to;
  int64_t amount;
};

std::string AccountKey(uint64_t account) {
  return absl::StrCat("account/", account);
}

absl::StatusOr<int64_t> BalanceOf(const absl::Status& read,
                                  const std::string& text) {
  if (IsNotFound(read)) return 0;
  LISSOM_RETURN_IF_ERROR(read);
  int64_t balance = 0;
  if (absl::SimpleAtoi(text, &balance)) return balance;
  return absl::DataLossError(absl::StrCat("a balance is ", Escape(text)));
}

absl::Status AddToAccount(Transaction& transaction, uint64_t account,
                          int64_t amount) {
  const std::string key = AccountKey(account);
  std::string text;
  const absl::Status read = transaction.GetForUpdate({}, key, &text);
  LISSOM_ASSIGN_OR_RETURN(const int64_t balance, BalanceOf(read, text));
  return transaction.Put(key, absl::StrCat(balance + amount));
}

absl::Status TryTransfer(DB& db, const TransactionOptions& options,
                         uint64_t number) {
  const Transfer transfer(number);
  const std::unique_ptr<Transaction> transaction = db.BeginTransaction(options);
  if (transaction == nullptr)
    return absl::ResourceExhaustedError("out of memory");
  LISSOM_RETURN_IF_ERROR(
      AddToAccount(*transaction, transfer.from, -transfer.amount));
  LISSOM_RETURN_IF_ERROR(
      AddToAccount(*transaction, transfer.to, transfer.amount));
  LISSOM_RETURN_IF_ERROR(
      transaction->Put(absl::StrCat(ToAbsl(kReceipts), number), ""));
  return transaction->Commit({});
}

// Returns the numbers of the receipts, in order, if the balances agree with
// them.
absl::StatusOr<std::vector<uint64_t>> Audit(DB& db) {
  std::vector<uint64_t> receipts;
  std::vector<int64_t> balances(kAccounts);
  const auto book = [&](std::string_view key, std::string_view /*value*/) {
    uint64_t number = 0;
    if (!absl::SimpleAtoi(ToAbsl(key.substr(kReceipts.size())), &number))
      return false;
    const Transfer transfer(number);
    balances[transfer.from] -= transfer.amount;
    balances[transfer.to] += transfer.amount;
    receipts.push_back(number);
    return true;
  };
  LISSOM_RETURN_IF_ERROR(ForEach(db, {.prefix = std::string(kReceipts)}, book));
  for (uint64_t account = 0; account < kAccounts; ++account) {
    std::string text;
    const absl::Status read = db.Get({}, AccountKey(account), &text);
    LISSOM_ASSIGN_OR_RETURN(const int64_t balance, BalanceOf(read, text));
    if (balance == balances[account]) continue;
    return absl::DataLossError(absl::StrCat("account ", account, " has ",
                                            balance, ", and its receipts say ",
                                            balances[account]));
  }
  std::sort(receipts.begin(), receipts.end());
  return receipts;
}

class Bank {
 public:
  explicit Bank(const KillOptions& options)
      : options_(options),
        directory_(options.directory + "/db"),
        random_(options.seed) {}

  absl::StatusOr<BankResult> Run() {
    const std::string backups = options_.directory + "/backups";
    std::error_code ignored;  // The next call reports it.
    std::filesystem::create_directory(options_.directory, ignored);
    LISSOM_RETURN_IF_ERROR(DB::Destroy(BankOptions(), directory_));
    LISSOM_ASSIGN_OR_RETURN(backups_, BackupEngine::Open({}, backups));
    LISSOM_RETURN_IF_ERROR(backups_->PurgeOldBackups(0));
    Progress kills("kill -9 in transactions", options_.kills);
    for (uint64_t round = 0; round < options_.kills; ++round) {
      LISSOM_RETURN_IF_ERROR(KillAndBackUp());
      kills.Add();
    }
    kills.Finish("kills, audits and backups");
    Progress restores("destroy, restore, audit", saved_.size());
    for (const Saved& saved : saved_) {
      LISSOM_RETURN_IF_ERROR(Restore(saved));
      restores.Add();
    }
    restores.Finish("backups");
    return BankResult{.accounts = kAccounts,
                      .transfers = transfers_,
                      .restored = saved_.size()};
  }

 private:
  struct Saved {
    uint64_t backup = 0;
    std::vector<uint64_t> receipts;
  };

  absl::Status KillAndBackUp() {
    std::vector<uint64_t> expected;
    if (!saved_.empty()) expected = saved_.back().receipts;
    const uint64_t first = expected.empty() ? 0 : expected.back() + 1;
    LISSOM_ASSIGN_OR_RETURN(const std::vector<uint64_t> acknowledged,
                            RunAndKill({options_.program, "--child-transfer",
                                        absl::StrCat("--first=", first),
                                        absl::StrCat("--dir=", directory_)},
                                       5'000 + random_.Uniform(10'000)));
    transfers_ += acknowledged.size();
    expected.insert(expected.end(), acknowledged.begin(), acknowledged.end());
    std::sort(expected.begin(), expected.end());
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                            DB::Open(BankOptions(), directory_));
    LISSOM_ASSIGN_OR_RETURN(std::vector<uint64_t> receipts, Audit(*db));
    if (!std::includes(receipts.begin(), receipts.end(), expected.begin(),
                       expected.end())) {
      return absl::DataLossError("kill -9 has lost an acknowledged transfer");
    }
    LISSOM_ASSIGN_OR_RETURN(const BackupInfo backup,
                            backups_->CreateBackup(*db));
    saved_.push_back({.backup = backup.id, .receipts = std::move(receipts)});
    return db->Close();
  }

  absl::Status Restore(const Saved& saved) {
    LISSOM_RETURN_IF_ERROR(DB::Destroy(BankOptions(), directory_));
    LISSOM_RETURN_IF_ERROR(backups_->RestoreBackup(saved.backup, directory_));
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                            DB::Open(BankOptions(), directory_));
    LISSOM_ASSIGN_OR_RETURN(const std::vector<uint64_t> receipts, Audit(*db));
    if (receipts == saved.receipts) return db->Close();
    return absl::DataLossError(
        absl::StrCat("backup ", saved.backup,
                     " has different transfers than the database had"));
  }

  const KillOptions& options_;
  const std::string directory_;
  Random random_;
  std::unique_ptr<BackupEngine> backups_;
  std::vector<Saved> saved_;
  uint64_t transfers_ = 0;
};

}  // namespace

absl::StatusOr<BankResult> RunBank(const KillOptions& options) {
  return Bank(options).Run();
}

absl::Status TransferUntilKilled(const std::string& directory, uint64_t first,
                                 int ack_descriptor) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          DB::Open(BankOptions(), directory));
  std::atomic<uint64_t> next = first;
  const auto transfer = [&](TransactionOptions::Concurrency concurrency) {
    absl::Status status;
    while (status.ok()) {
      const uint64_t number = next.fetch_add(1);
      do {
        status = TryTransfer(*db, {.concurrency = concurrency}, number);
      } while (absl::IsAborted(status) || absl::IsDeadlineExceeded(status));
      if (status.ok()) status = Acknowledge(ack_descriptor, number);
    }
    db->Close().IgnoreError();  // This ends the other thread.
    return status;
  };
  absl::Status optimistic;
  std::thread other([&] {
    optimistic = transfer(TransactionOptions::Concurrency::kOptimistic);
  });
  const absl::Status locking =
      transfer(TransactionOptions::Concurrency::kLocks);
  other.join();
  return absl::IsCancelled(locking) ? optimistic : locking;
}

}  // namespace lissom::tools
