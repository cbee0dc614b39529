#include "tests/stress/load.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "tests/stress/accounts.h"
#include "tests/stress/curve.h"
#include "tests/stress/neighbours.h"
#include "tests/stress/reads.h"
#include "tests/stress/session.h"
#include "tests/stress/stage.h"
#include "tests/stress/temporary_family.h"
#include "tests/stress/tenants.h"
#include "tests/stress/upkeep.h"
#include "tests/stress/worker.h"
#include "tests/support/packed_tables.h"
#include "util/os/posix_descriptor.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom::stress {
namespace {

// Takes all file descriptors but `left`, as a server does with its connections.
std::vector<Descriptor> TakeDescriptors(size_t left) {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_cur, 1024);
  setrlimit(RLIMIT_NOFILE, &limit);
  std::vector<Descriptor> taken;
  while (taken.emplace_back(dup(STDERR_FILENO)).open()) {
  }
  for (size_t i = 0; i <= left && !taken.empty(); ++i) taken.pop_back();
  return taken;
}

// A thread that calls `sample` after each `interval` until this is destroyed.
class Sampler {
 public:
  Sampler(absl::Duration interval, std::function<void()> sample)
      : interval_(interval),
        sample_(std::move(sample)),
        thread_([this] { Run(); }) {}
  ~Sampler() {
    {
      MutexLock lock(mu_);
      done_ = true;
      ended_.SignalAll();
    }
    thread_.join();
  }

 private:
  void Run() {
    MutexLock lock(mu_);
    while (!done_) {
      {
        MutexUnlock unlock(mu_);
        sample_();
      }
      if (!done_) ended_.WaitFor(mu_, interval_);
    }
  }

  const absl::Duration interval_;
  const std::function<void()> sample_;
  Mutex mu_;
  CondVar ended_;
  bool done_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

class Load {
 public:
  explicit Load(const LoadPlan& plan)
      : plan_(plan),
        life_(plan.shared.lives.fetch_add(1)),
        session_(plan.flags, plan.oracle, plan.shared.tally),
        clock_(Clock::System()),
        stage_{plan.oracle, plan.shared.tally, session_, *clock_,
               plan.shared.temporary},
        random_(plan.flags.seed * 77 + life_) {
    for (uint64_t i = 0; i < plan.flags.threads; ++i) {
      workers_.push_back(
          std::make_unique<Worker>(stage_, share_, random_.Next()));
    }
    plan.oracle.Touch();
    // Last: all that was made before is taken off.
    curve_ = std::make_unique<Curve>(session_, plan.shared.tally);
  }

  void Run() {
    std::vector<Descriptor> taken;
    if (plan_.flags.memory_budget != 0) {
      // Only this kind of run has no read-only databases, whose tables must
      // keep their descriptors.
      taken = TakeDescriptors(7 * (1 + Tenants::kDatabases) +
                              2 * (workers_.size() + Tenants::kDatabases));
      std::printf(
          "memory before the database was opened: "
          "%.1f MiB; it is taken off below\n",
          static_cast<double>(curve_->baseline()) / 1048576.0);
    }
    session_.SkipRounds(life_ * 1000);
    session_.Open(workers_.size());
    {
      Sampler sampler(absl::Seconds(1), [this] { curve_->Sample(); });
      Sampler checker(absl::Milliseconds(20),
                      [this] { curve_->CheckMemory(); });
      if (life_ > 0) CheckAllAndRestart(stage_, *session_.Peek().db);
      CheckOtherFamilies();
      Fill();
      WorkUntil(plan_.seconds);
      CheckEverything();
    }
    std::printf("\n%s", curve_->Plot().c_str());
  }

 private:
  template <typename Call>
  void InAllWorkers(Call call, std::vector<std::thread>* threads) {
    for (size_t i = 0; i < workers_.size(); ++i) {
      threads->emplace_back([this, call, i] { call(*workers_[i], i); });
    }
  }

  void Fill() {
    if (plan_.shared.filled.load()) return;
    std::vector<std::thread> threads;
    InAllWorkers(
        [this](Worker& worker, size_t i) { worker.Fill(i, workers_.size()); },
        &threads);
    for (std::thread& thread : threads) thread.join();
    if (plan_.flags.packed != 0 || plan_.flags.automatic != 0) {
      const absl::Status flushed = session_.Peek().db->Flush();
      if (!flushed.ok()) ReportStatus("Flush", "", flushed);
    }
    NoteKindsOfFiles();
    plan_.shared.filled.store(true);
  }

  void NoteKindsOfFiles() {
    plan_.shared.tally.Add(
        Count::kAutomaticFiles,
        session_.Peek().db->GetMetrics().automatic_blob_files);
    plan_.shared.tally.Add(
        Count::kPackedTables,
        CountPackedTables(*session_.Peek().db, *FileSystem::Posix(),
                          plan_.flags.db));
  }

  // Closes now and then, in the midst of everything or at rest.
  void WorkUntil(double seconds) {
    std::optional<Neighbours> neighbours;
    std::thread tenants;
    if (plan_.flags.memory_budget == 0) {
      neighbours.emplace(plan_.flags.scratch() + "/neighbours", random_.Next(),
                         plan_.shared.tally);
    } else {
      tenants = std::thread(&Load::RunTenants, this, seconds, random_.Next());
    }
    std::vector<std::thread> threads;
    InAllWorkers([](Worker& worker, size_t) { worker.Run(); }, &threads);
    const double every = plan_.flags.reopen_every == 0
                             ? seconds
                             : static_cast<double>(plan_.flags.reopen_every);
    for (double next = every; curve_->seconds() < seconds; next += every) {
      SleepUntil(std::min(next, seconds));
      if (curve_->seconds() >= seconds) break;
      Reopen(random_.OneIn(2));
    }
    session_.Stop();
    CancelCompactions();
    for (std::thread& thread : threads) thread.join();
    if (tenants.joinable()) tenants.join();
  }

  // During the first half of the time, one database has the budget to itself.
  void RunTenants(double seconds, uint64_t seed) {
    SleepUntil(seconds / 2);
    const Tenants tenants({.directory = plan_.flags.scratch() + "/tenants",
                           .resources = session_.resources(),
                           .seed = seed,
                           .duration = absl::Seconds(seconds / 2)},
                          plan_.shared.tally);
    SleepUntil(seconds);
  }

  void SleepUntil(double seconds) const {
    const double left = seconds - curve_->seconds();
    if (left > 0) {
      std::this_thread::sleep_for(std::chrono::duration<double>(left));
    }
  }

  void CancelCompactions() {
    MutexLock lock(share_.mu);
    share_.stop.request_stop();
  }

  void Reopen(bool in_the_midst) {
    CancelCompactions();
    NoteKindsOfFiles();
    curve_->NoteEngine(session_.Peek());
    session_.Close(in_the_midst);
    session_.Open(workers_.size());
  }

  // The database has exactly what was acknowledged, before and after it is
  // opened again. Requires: no worker runs.
  void CheckEverything() {
    const Picture::Least least = Picture::Least::kFloor;
    CheckAll(stage_, *session_.Peek().db, least, "a scan at the end");
    const absl::Status verified = session_.Peek().db->VerifyChecksums();
    if (!verified.ok()) ReportStatus("VerifyChecksums", "", verified);
    session_.Close(/*in_the_midst=*/false);
    session_.Open(0);
    CheckAll(stage_, *session_.Peek().db, least, "a scan after the last open");
    CheckOtherFamilies();
    session_.Close(/*in_the_midst=*/false);
  }

  void CheckOtherFamilies() {
    TemporaryFamily(stage_, random_).Check(session_.Peek());
    Judge(stage_, session_.Peek(),
          CheckAccounts(*session_.Peek().db, "after an open"), "after an open");
  }

  const LoadPlan plan_;
  const uint64_t life_;
  Session session_;
  const std::shared_ptr<Clock> clock_;
  Stage stage_;
  Random random_;
  UpkeepShare share_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::unique_ptr<Curve> curve_;
};

}  // namespace

void RunLoad(const LoadPlan& plan) { Load(plan).Run(); }

}  // namespace lissom::stress
