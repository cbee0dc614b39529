// Under a steady load of short transactions, every other call ends.
//
// All runs in one thread, so a seed replays. Time is counted in rounds, in each
// of which every client makes a step. A round passes whenever the call waits,
// and in each flush and compaction. The load never lets go of all its locks by
// itself, and never leaves a memtable empty for long.
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/sst_file.h"
#include "tests/db/transaction/small_db.h"
#include "tests/support/expect_ok.h"

namespace lissom::steady_load_test {
namespace {

constexpr uint64_t kRows = 2000;
constexpr uint64_t kMaxLife = 6;                // Of a transaction, in rounds.
constexpr uint64_t kMaxRounds = 40 * kMaxLife;  // Of a call.

std::string Row(uint64_t i) { return std::to_string(10000 + i); }

// Runs a round of the load before each task.
struct BusyExecutor final : Executor {
  explicit BusyExecutor(uint64_t seed) : tasks(seed) {}
  void Schedule(Priority priority, std::function<void()> task) override {
    tasks.Schedule(priority, std::move(task));
  }
  void Await(Wait& wait) override {
    for (bool is_busy = round != nullptr; is_busy && !wait.Done();) {
      wait.Unlock();
      is_busy = round();
      if (is_busy) tasks.RunOne();
      wait.Lock();
    }
    tasks.Await(wait);
  }

  SimulatedExecutor tasks;
  std::function<bool()> round;  // False: the load does not run now.
};

class SteadyLoad : public testing::Test {
 protected:
  struct Client {
    std::unique_ptr<Transaction> transaction = nullptr;
    uint64_t steps_left = 0;
  };

  SteadyLoad() {
    // The first lock waits for the queue, which no client may do.
    EXPECT_OK(db_->BeginTransaction()->Put("first", ""));
    executor_->round = [this] { return Round(); };
    for (const char* point : {"FlushManager:BeforeFlushInstall",
                              "CompactionManager:BeforeCompactionInstall"}) {
      SyncPoints::Set(point, [this] { Round(); });
    }
  }
  ~SteadyLoad() override {
    SyncPoints::ClearAll();
    executor_->round = nullptr;
  }

  Options WithExecutor() const {
    Options options;
    options.executor = executor_;
    return options;
  }
  const ColumnFamily& AnyFamily() { return families_[random_.Uniform(2)]; }

  // A client never waits. It leaves out a change for which it would have to.
  void Step(Client& client) {
    if (client.steps_left == 0) {
      if (client.transaction != nullptr &&
          client.transaction->Commit({.no_slowdown = true}).ok()) {
        ++commits_;
      }
      TransactionOptions kind = random_.OneIn(4) ? kOptimistically : kWithLocks;
      kind.lock_timeout = absl::ZeroDuration();
      kind.read_latest = random_.OneIn(2);
      client = {db_->BeginTransaction(kind), 1 + random_.Uniform(kMaxLife)};
    }
    --client.steps_left;
    Transaction& t = *client.transaction;
    const ColumnFamily& family = AnyFamily();
    const uint64_t row = random_.Uniform(kRows);
    const absl::Status status =
        random_.OneIn(10) ? t.DeleteRange(family, Row(row), Row(row + 3))
                          : t.Put(family, Row(row), "");
    EXPECT_TRUE(status.ok() || absl::IsAborted(status) ||
                absl::IsDeadlineExceeded(status))
        << status;
  }

  bool Round() {
    if (std::exchange(is_in_round_, true)) return false;
    if (++rounds_ > kMaxRounds) clients_.clear();  // The starved call can end.
    for (Client& client : clients_) Step(client);
    is_in_round_ = false;
    return !clients_.empty();
  }

  absl::Status Ingest(const std::string& begin, const std::string& end,
                      const std::string& path) {
    const auto file = SstFileWriter::Create(db_.options, path).value();
    EXPECT_OK(file->Put(begin, ""));
    EXPECT_OK(file->Put(end, ""));
    EXPECT_OK(file->Finish());
    std::vector<std::pair<ColumnFamily, std::string>> files = {
        {AnyFamily(), path}};
    if (random_.OneIn(2)) files.emplace_back(AnyFamily(), path);
    IngestOptions how;
    if (random_.OneIn(3)) how.replace = {{AnyFamily(), {begin, end}}};
    return db_->IngestExternalFiles(how, files);
  }

  absl::Status Call(const std::string& name, const std::string& path) {
    const std::string begin = Row(random_.Uniform(kRows / 4));
    const std::string end = Row(kRows - random_.Uniform(kRows / 4));
    if (name == "ingestion") return Ingest(begin, end, path);
    if (name == "range delete") {
      return db_->DeleteRange({}, AnyFamily(), begin, end);
    }
    if (name == "compaction") {
      return db_->CompactRange({}, AnyFamily(), begin, end);
    }
    if (name == "checkpoint") return db_->CreateCheckpoint({}, path).status();
    if (name == "backup") {
      const auto backups =
          BackupEngine::Open({.file_system = db_.options.file_system}, path)
              .value();
      return backups->CreateBackup(*db_.db).status();
    }
    if (name == "range lock") {
      return db_->BeginTransaction({.read_latest = true})
          ->DeleteRange(AnyFamily(), begin, end);
    }
    WriteBatch batch;
    for (uint64_t i = 0; i < kRows; i += 2) batch.Put(AnyFamily(), Row(i), "");
    return db_->Write({}, batch);
  }

  Random random_{TestSeed()};
  const std::shared_ptr<BusyExecutor> executor_ =
      std::make_shared<BusyExecutor>(random_.Next());
  SmallDb db_{WithExecutor(), /*threads=*/true};  // It keeps our executor.
  const std::vector<ColumnFamily> families_ = {
      db_->DefaultColumnFamily(), db_->CreateColumnFamily({}, "f").value()};
  std::vector<Client> clients_ = std::vector<Client>(16);
  bool is_in_round_ = false;
  uint64_t rounds_ = 0;
  uint64_t commits_ = 0;
};

TEST_F(SteadyLoad, EveryCallEndsAndSoDoTheTransactions) {
  const std::vector<std::string> names = {
      "ingestion", "range delete", "compaction", "checkpoint",
      "backup",    "range lock",   "batch"};
  for (uint64_t i = 0; i < Scaled(100, names.size()); ++i) {
    rounds_ = commits_ = 0;
    while (rounds_ < kMaxLife || commits_ == 0) {
      ASSERT_TRUE(Round()) << "no transaction commits";
      if (random_.OneIn(4)) executor_->tasks.RunOne();
    }
    const std::string& name =
        names[i < names.size() ? i : random_.Uniform(names.size())];
    rounds_ = 0;
    const absl::Status status = Call(name, "/" + std::to_string(i));
    ASSERT_OK(status) << name;
    ASSERT_LE(rounds_, kMaxRounds) << "call " << i << " starves: " << name;
  }
}

}  // namespace
}  // namespace lissom::steady_load_test
