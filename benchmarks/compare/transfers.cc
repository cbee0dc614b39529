#include "benchmarks/compare/transfers.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/bench/runner.h"
#include "benchmarks/bench/worker.h"
#include "benchmarks/bench/workload.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

constexpr uint64_t kOpeningBalance = 1'000'000'000;

struct Account {
  uint64_t balance = 0;
  uint64_t transfers = 0;
};

// A missing or malformed value gives an empty account, which fails the audit.
Account DecodeAccount(std::string_view value) {
  if (value.size() != 16) return {};
  return {.balance = DecodeFixed64(value.data()),
          .transfers = DecodeFixed64(value.data() + 8)};
}

void EncodeAccount(const Account& account, std::string& value) {
  value.clear();
  AppendFixed64(&value, account.balance);
  AppendFixed64(&value, account.transfers);
}

// The keys sort in the order of the numbers.
void SetAccountKey(uint64_t number, std::string& key) {
  key.clear();
  absl::StrAppend(&key, "account", absl::Dec(number, absl::kZeroPad9));
}

// The keys are in order, so that locks cannot deadlock.
template <Transactions kKind>
absl::Status TransferRandomly(Worker& worker) {
  const uint64_t accounts = worker.settings.num;
  std::array<std::string, 2> keys;
  std::string value;
  Budget budget(worker, worker.settings.Writes());
  while (budget.Next() > 0) {
    const uint64_t from = worker.random.Uniform(accounts);
    const uint64_t to =
        (from + 1 + worker.random.Uniform(accounts - 1)) % accounts;
    const uint64_t amount = 1 + worker.random.Uniform(100);
    SetAccountKey(std::min(from, to), keys[0]);
    SetAccountKey(std::max(from, to), keys[1]);
    const auto change = [&](size_t index, std::string_view old_value) {
      Account account = DecodeAccount(old_value);
      const bool pays = (index == 0) == (from < to);
      account.balance =
          pays ? account.balance - amount : account.balance + amount;
      ++account.transfers;
      EncodeAccount(account, value);
      return std::string_view(value);
    };
    for (bool committed = false; !committed;) {
      LISSOM_ASSIGN_OR_RETURN(committed,
                              worker.session.Update(kKind, keys, change));
    }
    worker.Done(Op::kUpdate, 1, 0);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status OpenAccounts(Engine& engine, const Request& request) {
  const std::unique_ptr<Session> session = engine.NewSession();
  std::string key;
  std::string value;
  EncodeAccount({.balance = kOpeningBalance}, value);
  for (uint64_t i = 0; i < request.keys; ++i) {
    SetAccountKey(i, key);
    session->Put(key, value);
    if (i % 100 == 99 || i + 1 == request.keys) {
      LISSOM_RETURN_IF_ERROR(session->Commit(/*sync=*/false));
    }
  }
  return absl::OkStatus();
}

absl::Status MakeTransfers(Engine& engine, Transactions kind,
                           const Request& request, Reply* reply) {
  Settings settings;
  settings.num = request.keys;
  settings.writes = request.operations;
  settings.duration = static_cast<uint64_t>(std::ceil(request.seconds));
  // Under contention, a thread can need seconds for the default of 1,000.
  settings.ops_between_duration_checks = 10;
  const Workload workload{
      .name = "transfers",
      .help = "",
      .reads_only = true,  // It makes its own values.
      .run = kind == Transactions::kLocks
                 ? TransferRandomly<Transactions::kLocks>
                 : TransferRandomly<Transactions::kOptimistic>};
  LISSOM_ASSIGN_OR_RETURN(const RunResult result,
                          RunWorkload({.engine = engine,
                                       .workload = workload,
                                       .settings = settings,
                                       .threads = request.threads,
                                       .seed = request.seed}));
  reply->operations = result.operations;
  reply->seconds = result.seconds;
  return absl::OkStatus();
}

absl::Status AuditAccounts(Engine& engine, const Request& request) {
  const std::unique_ptr<Session> session = engine.NewSession();
  std::string key;
  Account sum;
  for (uint64_t i = 0; i < request.keys; ++i) {
    SetAccountKey(i, key);
    LISSOM_ASSIGN_OR_RETURN(const Found found, session->Get(key));
    if (found.entries == 0) return absl::InternalError(key + " is missing");
    const Account account = DecodeAccount(session->value());
    sum.balance += account.balance;
    sum.transfers += account.transfers;
  }
  if (sum.balance != request.keys * kOpeningBalance) {
    return absl::InternalError(absl::StrCat("the sum of the accounts is ",
                                            sum.balance, " instead of ",
                                            request.keys * kOpeningBalance));
  }
  // A lost or repeated transfer leaves the sum of the balances unchanged.
  if (sum.transfers == 2 * request.operations) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("the accounts were updated ",
                                          sum.transfers, " times by ",
                                          request.operations, " transfers"));
}

}  // namespace lissom::bench
