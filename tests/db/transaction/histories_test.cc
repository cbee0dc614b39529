// Histories of concurrent transactions are serialisable: the graph of their
// dependencies has no cycle.
//
// A value names the transaction that wrote it, and a transaction reads each key
// before it writes it. So a reader comes after the writer of its value, and
// before every other transaction that has replaced this value.
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "tests/db/transaction/small_db.h"
#include "tests/support/expect_ok.h"

namespace lissom::histories_test {
namespace {

constexpr int kKeys = 6;
constexpr int kClients = 3;

// The check that a history leaves out.
enum class Omitted { kNone, kReads, kScans, kWrites };

struct Record {
  std::map<int, int> read;  // The writer of each key; 0: the key was absent.
  std::set<int> written;
};
using History = std::map<int, Record>;  // The committed transactions, by id.

bool HasCycle(const History& history) {
  std::map<int, std::set<int>> before;
  for (const auto& [id, record] : history) {
    before[id];
    for (const auto& [key, writer] : record.read) {
      if (writer != 0) before[id].insert(writer);
      for (const auto& [other, theirs] : history) {
        if (other != id && theirs.written.contains(key) &&
            theirs.read.at(key) == writer) {
          before[other].insert(id);
        }
      }
    }
  }
  // Remove those that have none before them. A value of a transaction that did
  // not commit stays in the way, too.
  for (auto it = before.begin(); it != before.end();) {
    if (!it->second.empty()) {
      ++it;
      continue;
    }
    for (auto& rest : before) rest.second.erase(it->first);
    before.erase(it);
    it = before.begin();
  }
  return !before.empty();
}

// Runs random transactions of both kinds, one call at a time.
struct Client {
  std::string Key(int key) const { return prefix + std::to_string(key); }

  bool Read(int key) {
    std::string value = "0";
    const absl::Status status = t->Get({}, Key(key), &value);
    record.read.emplace(key, status.ok() ? std::stoi(value) : 0);
    return status.ok() || absl::IsNotFound(status);
  }
  void Scan(int first) {
    ReadOptions options = {.iterate_lower_bound = Key(first),
                           .iterate_upper_bound = Key(first + 2)};
    if (omitted == Omitted::kScans) options.snapshot = snapshot.get();
    const auto it =
        options.snapshot ? db.NewIterator(options) : t->NewIterator(options);
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      record.read.emplace(it->key().back() - '0',
                          std::stoi(std::string(it->value())));
    }
    for (const int absent : {first, first + 1}) record.read.emplace(absent, 0);
  }
  bool Write(int key) {
    record.written.insert(key);
    unchecked.Put(Key(key), std::to_string(id));
    return Read(key) && (omitted == Omitted::kWrites ||
                         t->Put(Key(key), std::to_string(id)).ok());
  }

  void Step() {
    if (t == nullptr) {
      TransactionOptions options =
          random.OneIn(2) ? kWithLocks : kOptimistically;
      options.track_reads = omitted != Omitted::kReads;
      options.lock_timeout = lock_timeout;
      t = db.BeginTransaction(options);
      snapshot = db.GetSnapshot();
      id += kClients;
      record = {};
      unchecked.Clear();
    }
    const int key = static_cast<int>(random.Uniform(kKeys));
    const uint64_t call = random.Uniform(7);
    if (call < 2) return Scan(key);
    if (call < 5 && (call == 2 ? Read(key) : Write(key))) return;
    if (call >= 5 && t->Commit({.sync = call == 6}).ok() &&
        (omitted != Omitted::kWrites || db.Write({}, unchecked).ok())) {
      committed[id] = record;
    }
    t.reset();
  }

  DB& db;
  const std::string prefix;
  const Omitted omitted;
  const absl::Duration lock_timeout;
  Random random;
  int id;
  std::unique_ptr<Transaction> t = nullptr;
  std::unique_ptr<const Snapshot> snapshot = nullptr;
  WriteBatch unchecked = {};
  Record record = {};
  History committed = {};
};

// Returns how many of the histories have a cycle. Each has new keys, so that
// scans miss some that are added later.
int CountCycles(int histories, Omitted omitted, bool threads, uint64_t seed) {
  Random random(seed);
  SmallDb db({}, threads);
  int cycles = 0;
  size_t commits = 0;
  for (int n = 0; n < histories; ++n) {
    std::vector<Client> clients;
    clients.reserve(kClients);
    for (int i = 1; i <= kClients; ++i) {
      clients.push_back({*db.db, std::to_string(n) + "/", omitted,
                         absl::Hours(threads ? 1 : 0), Random(random.Next()),
                         i});
    }
    std::vector<std::thread> running;
    for (size_t i = 0; threads && i < kClients; ++i) {
      running.emplace_back([&client = clients[i]] {
        for (int step = 0; step < 100; ++step) {
          client.Step();
          std::this_thread::yield();
        }
        client.t.reset();
      });
    }
    for (int step = 0; step < 60; ++step) {
      if (!threads) clients[random.Uniform(kClients)].Step();
      if (random.OneIn(100)) {
        EXPECT_OK(db->Flush());
      }
    }
    for (std::thread& thread : running) thread.join();
    History history;
    for (Client& client : clients) history.merge(client.committed);
    commits += history.size();
    cycles += HasCycle(history) ? 1 : 0;
  }
  EXPECT_GT(commits, static_cast<size_t>(histories));
  return cycles;
}

TEST(Histories, HaveNoCycle) {
  EXPECT_EQ(CountCycles(100, Omitted::kNone, false, TestSeed()), 0);
}

TEST(Histories, OfThreadsHaveNoCycle) {
  EXPECT_EQ(CountCycles(8, Omitted::kNone, true, TestSeed()), 0);
}

// The seed is fixed, because not every history has an anomaly.
TEST(Histories, HaveCyclesIfACheckIsLeftOut) {
  for (const Omitted omitted :
       {Omitted::kReads, Omitted::kScans, Omitted::kWrites}) {
    EXPECT_GT(CountCycles(60, omitted, false, 1), 0)
        << static_cast<int>(omitted);
  }
}

}  // namespace
}  // namespace lissom::histories_test
