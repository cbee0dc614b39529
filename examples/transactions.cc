// Two threads move money between two accounts in transactions. No transfer is
// lost, and none is made in part.
// Run: transactions DIRECTORY
#include <iostream>
#include <string>
#include <thread>

#include "lissom/db.h"
#include "lissom/transaction.h"

namespace {

absl::Status Add(lissom::Transaction& t, const char* account, int amount) {
  std::string balance;
  absl::Status s = t.GetForUpdate({}, account, &balance);
  if (!s.ok()) return s;
  return t.Put(account, std::to_string(std::stoi(balance) + amount));
}

absl::Status Transfer(lissom::DB& db, const char* from, const char* to, int n) {
  absl::Status s;
  do {
    const auto t = db.BeginTransaction();
    if (t == nullptr) return absl::ResourceExhaustedError("no memory");
    s = Add(*t, from, -n);
    if (s.ok()) s = Add(*t, to, n);
    if (s.ok()) s = t->Commit();
    // After a conflict, a deadlock or a long wait for a lock, begin again.
  } while (absl::IsAborted(s) || absl::IsDeadlineExceeded(s));
  return s;
}

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  auto opened = lissom::DB::Open(options, path);
  if (!opened.ok()) return opened.status();
  lissom::DB& db = **opened;
  absl::Status s = db.Put({}, "ada", "500");
  absl::Status other = db.Put({}, "bob", "500");
  std::thread thread([&] {
    for (int i = 0; i < 100; ++i) other.Update(Transfer(db, "bob", "ada", 1));
  });
  for (int i = 0; i < 100; ++i) s.Update(Transfer(db, "ada", "bob", 3));
  thread.join();
  if (!s.ok() || !other.ok()) return s.ok() ? other : s;
  const std::string balances =
      db.Get("ada").value_or("?") + " and " + db.Get("bob").value_or("?");
  std::cout << "ada and bob have " << balances << "\n";
  return balances == "300 and 700" ? s : absl::InternalError("money is lost");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "transactions.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
