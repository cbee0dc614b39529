// A version set whose power or whose disk fails at each of its operations.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/version/manifest.h"
#include "db/version/version_set.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/status.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/db/version/version_set_testing.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::version_set_crash_test {
namespace {

using ::testing::IsEmpty;

// --- Crashes ----------------------------------------------------------------

// What a state says, as far as edits decide it.
std::string Digest(const ManifestState& state) {
  std::string out =
      absl::StrCat("log ", state.min_log_number, " flushed ",
                   state.flushed_sequence, " last ", state.last_sequence);
  for (const auto& log : state.logs) absl::StrAppend(&out, " +", log.number);
  for (const auto& log : state.closed_logs) {
    absl::StrAppend(&out, " /", log.number);
  }
  for (const auto& t : state.tables) {
    absl::StrAppend(&out, " ", t.level, ":", testing::ToString(t.table));
  }
  return out;
}

// A life of several opens with many edits of all sorts, the manifest rolling
// now and then. Each step is one call that is acknowledged or fails; what it
// aims at is known before it is made.
class Life {
 public:
  Life(MemoryFileSystem& base, std::shared_ptr<FileSystem> file_system,
       uint64_t seed)
      : base_(base), file_system_(std::move(file_system)), random_(seed) {}

  struct Step {
    size_t begin;        // Operations before it.
    size_t end;          // Operations when it was acknowledged.
    std::string digest;  // Of what it leads to.
    uint64_t next_file_number = 0;
  };

  // Lives until the end or the first error, which it returns.
  absl::Status Run() {
    for (int open = 0; open < 3; ++open) {
      ManifestState state;
      VersionEdit edit = Birth();
      if (open > 0) {
        const auto read = ReadManifest(base_, kDirectory);
        EXPECT_OK(read);
        state = *read;
        edit = VersionEdit();
        edit.min_log_number = state.next_file_number;
      }
      absl::Status status = Try(edit, [&](const VersionEdit& e) {
        auto set = VersionSet::Create(DepsOn(file_system_, 300), state, e);
        if (!set.ok()) return set.status();
        set_ = *std::move(set);
        return absl::OkStatus();
      });
      if (!status.ok()) return status;
      for (int i = 0; i < 12; ++i) {
        status = Try(NextEdit(),
                     [&](const VersionEdit& e) { return set_->Apply(e); });
        if (!status.ok()) return status;
        RemoveObsolete();
      }
      if (open == 1) {
        closed_ = true;
        status = set_->Close();
        if (!status.ok()) return status;
      }
      set_.reset();
      closed_ = false;
    }
    return absl::OkStatus();
  }

  const std::vector<Step>& steps() const { return steps_; }
  VersionSet* set() { return set_.get(); }
  bool closed() const { return closed_; }
  int rolls() const { return rolls_; }

 private:
  template <typename Call>
  absl::Status Try(const VersionEdit& edit, Call call) {
    // The model: what the edits add up to, said in another way.
    for (const auto& t : edit.removed) {
      std::erase_if(model_.tables,
                    [&](auto& x) { return x.table.number == t.number; });
    }
    for (const auto& t : edit.added) model_.tables.push_back(t);
    std::sort(model_.tables.begin(), model_.tables.end(), [](auto& a, auto& b) {
      return std::pair(a.level, a.table.number) <
             std::pair(b.level, b.table.number);
    });
    for (const auto& t : edit.added) {
      model_.last_sequence =
          std::max(model_.last_sequence, t.table.largest_sequence);
    }
    model_.min_log_number = edit.min_log_number.value_or(model_.min_log_number);
    model_.flushed_sequence =
        edit.flushed_sequence.value_or(model_.flushed_sequence);
    for (const auto& log : edit.logs_created) model_.logs.push_back(log);
    for (const auto& log : edit.logs_closed) model_.closed_logs.push_back(log);
    const auto old = [&](auto& log) {
      return log.number < model_.min_log_number;
    };
    std::erase_if(model_.logs, old);
    std::erase_if(model_.closed_logs, old);

    steps_.push_back({.begin = base_.operation_count(),
                      .end = SIZE_MAX,
                      .digest = Digest(model_)});
    absl::Status status = call(edit);
    if (status.ok()) {
      steps_.back().end = base_.operation_count();
      const auto read = ReadManifest(base_, kDirectory);
      EXPECT_OK(read);
      if (read.ok()) {
        EXPECT_EQ(Digest(*read), steps_.back().digest);
        steps_.back().next_file_number = read->next_file_number;
      }
    }
    return status;
  }

  VersionEdit NextEdit() {
    VersionEdit edit;
    const uint64_t sequence = ++sequence_ * 10;
    const uint64_t number = set_->NewFileNumber();
    switch (random_.Uniform(5)) {
      case 0:  // A flush.
      case 1:
        edit.added.push_back(
            {.level = 0,
             .table = testing::ParseTable(
                 absl::StrCat(number, "[a-z]@", sequence, "-", sequence + 9))});
        edit.flushed_sequence = sequence + 9;
        edit.min_log_number = number;
        break;
      case 2: {  // A compaction.
        const auto& tables = model_.tables;
        if (tables.empty()) break;
        const auto& t = tables[random_.Uniform(tables.size())];
        edit.removed.push_back({.level = t.level, .number = t.table.number});
        break;
      }
      case 3: {  // A move.
        for (const auto& t : model_.tables) {
          if (t.level != 0) continue;
          const int level = FreeLevel();
          if (level == 0) break;
          edit.removed.push_back({.level = 0, .number = t.table.number});
          edit.added.push_back({.level = level, .table = t.table});
          break;
        }
        break;
      }
      default:
        edit.logs_created.push_back({.number = number, .id = {}});
        if (random_.OneIn(2)) {
          edit.logs_closed.push_back(
              {.number = number, .length = 5, .chain_hash = 6});
        }
    }
    return edit;
  }

  int FreeLevel() const {
    for (int n = Version::kLevels - 1; n > 0; --n) {
      if (set_->current()->level(n).empty()) return n;
    }
    return 0;
  }

  void RemoveObsolete() {
    for (const uint64_t old : set_->TakeObsoleteManifests()) {
      ++rolls_;
      // Its failure is no error of an edit.
      file_system_->RemoveFile(ManifestFileName(kDirectory, old), {})
          .IgnoreError();
    }
  }

  MemoryFileSystem& base_;
  const std::shared_ptr<FileSystem> file_system_;
  Random random_;
  std::unique_ptr<VersionSet> set_;
  std::vector<Step> steps_;
  ManifestState model_;
  uint64_t sequence_ = 0;
  bool closed_ = false;
  int rolls_ = 0;
};

// Reads what a crash left after `operations`: acknowledged or in flight, never
// older, never an error; and life can go on from there.
void CheckImage(const std::shared_ptr<MemoryFileSystem>& image,
                const std::vector<Life::Step>& steps, size_t operations) {
  const Life::Step* acknowledged = nullptr;
  const Life::Step* in_flight = nullptr;
  for (const Life::Step& step : steps) {
    if (step.end <= operations) {
      acknowledged = &step;
    } else if (step.begin < operations) {
      in_flight = &step;
    }
  }
  const auto state = ReadManifest(*image, kDirectory);
  if (!state.ok() && acknowledged == nullptr) {
    // Not born yet.
    ASSERT_TRUE(IsDataLoss(state.status()));
    ASSERT_EQ(DetailOf(state.status())->kind, ErrorKind::kMissingFile);
    ASSERT_EQ(DetailOf(state.status())->file, "/db/CURRENT");
    return;
  }
  ASSERT_OK(state);
  const std::string digest = Digest(*state);
  const bool legal =
      (acknowledged != nullptr && digest == acknowledged->digest) ||
      (in_flight != nullptr && digest == in_flight->digest);
  ASSERT_TRUE(legal) << "found:        " << digest << "\nacknowledged: "
                     << (acknowledged ? acknowledged->digest : "none")
                     << "\nin flight:    "
                     << (in_flight ? in_flight->digest : "none");
  if (acknowledged != nullptr) {
    ASSERT_GE(state->next_file_number, acknowledged->next_file_number);
  }
  // As recovery does: numbers pass every file that is there.
  ManifestState next = *state;
  for (const std::string& path : image->Files()) {
    const auto name = ParseFileName(path.substr(path.rfind('/') + 1));
    ASSERT_TRUE(name.has_value()) << path;
    next.next_file_number = std::max(next.next_file_number, name->number + 1);
  }
  const auto set = VersionSet::Create(DepsOn(image), next, VersionEdit());
  ASSERT_OK(set);
  const auto again = ReadManifest(*image, kDirectory);
  ASSERT_OK(again);
  ASSERT_EQ(Digest(*again), digest);
}

TEST(VersionSetCrash, AfterEveryOperationTheStateIsWhatWasAcknowledgedOrNext) {
  const uint64_t seed = TestSeed();
  uint64_t images = 0;
  int rolls = 0;
  for (uint64_t round = 0; round < Scaled(20); ++round) {
    const auto base = NewFileSystem();
    const size_t first = base->operation_count();
    Life life(*base, base, seed + round);
    ASSERT_OK(life.Run());
    rolls += life.rolls();
    CrashReplayer replayer(*base);
    for (size_t n = first; n <= base->operation_count(); ++n) {
      replayer.AdvanceTo(n);
      for (const CrashPolicy& policy : Policies(seed + n)) {
        SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed, " round ", round,
                                  " after ", n, " operations, ",
                                  ToString(policy)));
        CheckImage(replayer.Image(policy), life.steps(), n);
        if (::testing::Test::HasFatalFailure()) return;
        ++images;
      }
    }
  }
  std::printf("%llu images, %d rolls\n",
              static_cast<unsigned long long>(images), rolls);
  EXPECT_GT(rolls, 0);
}

// --- Failures ---------------------------------------------------------------

std::string Contents(const MemoryFileSystem& file_system) {
  std::string out;
  for (const std::string& path : file_system.Files()) {
    absl::StrAppend(&out, path, "=", *file_system.GetBytes(path), ";");
  }
  return out;
}

// Lives until the `skip`-th call fails; false if none did.
bool LiveUntilFault(uint64_t skip, Fault::Effect effect, bool sticky,
                    uint64_t seed) {
  const auto base = NewFileSystem();
  const auto faulty = std::make_shared<FaultInjectionFileSystem>(base);
  Fault fault{.skip = skip, .sticky = sticky, .effect = effect};
  // What a failed fsync does to the bytes.
  fault.on_hit = [base](const std::string& path) {
    base->DropUnsynced(path).IgnoreError();
  };
  if (effect != Fault::Effect::kNothing) fault.on_hit = nullptr;
  const uint64_t id = faulty->Arm(fault);
  Life life(*base, faulty, seed);
  const absl::Status status = life.Run();
  const bool hit = faulty->hits(id) > 0;
  EXPECT_TRUE(status.ok() || hit) << status;
  EXPECT_EQ(faulty->uses_after_failed_sync(), 0u);
  if (!status.ok() && life.set() != nullptr) {
    VersionSet& set = *life.set();
    const std::string shape = Text(set);
    faulty->DisarmAll();
    const std::string files = Contents(*base);
    const absl::Status latched = set.Apply(VersionEdit());
    if (life.closed()) {
      EXPECT_TRUE(absl::IsCancelled(latched)) << latched;
    } else {
      EXPECT_TRUE(absl::IsFailedPrecondition(latched)) << latched;
      EXPECT_EQ(DetailOf(latched)->severity, Severity::kWrites);
    }
    EXPECT_THAT(set.TakeObsoleteTables(), IsEmpty());
    EXPECT_THAT(set.TakeObsoleteManifests(), IsEmpty());
    EXPECT_EQ(set.Close().code(), absl::StatusCode::kInternal);
    EXPECT_EQ(Text(set), shape);
    EXPECT_EQ(Contents(*base), files);
  }
  if (!status.ok() && !sticky) {
    for (const std::string& path : base->Files()) {
      const auto name = ParseFileName(path.substr(path.rfind('/') + 1));
      EXPECT_NE(name->type, FileType::kCurrentTemp) << status;
    }
  }
  CheckImage(base->Clone(), life.steps(), base->operation_count());
  for (const CrashPolicy& policy : Policies(seed + skip)) {
    SCOPED_TRACE(ToString(policy));
    CheckImage(base->CrashImageNow(policy), life.steps(),
               base->operation_count());
  }
  return hit;
}

TEST(VersionSetFault, EveryFailureLatchesAndLeavesALegalState) {
  const uint64_t seed = TestSeed();
  uint64_t faults = 0;
  for (const auto effect :
       {Fault::Effect::kNothing, Fault::Effect::kHalf, Fault::Effect::kDone}) {
    for (const bool sticky : {false, true}) {
      for (uint64_t skip = 0;; ++skip) {
        SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed, " skip ", skip,
                                  " effect ", static_cast<int>(effect),
                                  " sticky ", sticky));
        if (!LiveUntilFault(skip, effect, sticky, seed)) break;
        if (::testing::Test::HasFailure()) return;
        ++faults;
      }
    }
  }
  std::printf("%llu faults\n", static_cast<unsigned long long>(faults));
  EXPECT_GT(faults, 500u);
}

// The edit reached the disk although its sync said no: memory and disk now
// disagree, so nothing that either needs may be deleted.
TEST(VersionSetFault, NothingIsObsoleteAfterAnEditThatMayHaveLanded) {
  const auto base = NewFileSystem();
  const auto faulty = std::make_shared<FaultInjectionFileSystem>(base);
  const auto set = CreateNew(faulty);
  ASSERT_OK(set->Apply(Adding(1, "7[a-c]")));
  faulty->Arm({.op = FileOp::kSync, .effect = Fault::Effect::kDone});
  VersionEdit edit = Adding(2, "8[a-c]");
  edit.removed.push_back({.level = 1, .number = 7});
  EXPECT_EQ(set->Apply(edit).code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Text(*set), "L1: 7[a-c]");
  EXPECT_THAT(set->TakeObsoleteTables(), IsEmpty());
  const auto found =
      ReadManifest(*base->CrashImageNow(CrashPolicy::SyncedOnly()), kDirectory);
  ASSERT_OK(found);
  ASSERT_EQ(found->tables.size(), 1u);
  EXPECT_EQ(found->tables[0].table.number, 8u);
}

}  // namespace
}  // namespace lissom::version_set_crash_test
