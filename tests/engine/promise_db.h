// PromiseDb is the ComparedDb of promises_test. It sets only the options that a
// program must set, and after each CompactRange it searches the files for what
// must have been erased. It does the same after the release of snapshots, and
// for the files of backups after a purge.
//
// Everything runs in one thread. A test acts as a second thread by setting a
// hook, which runs between background tasks and in the middle of compactions.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_PROMISE_DB_H_
#define LISSOM_TESTS_ENGINE_PROMISE_DB_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/executor.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/compared_db.h"
#include "tests/engine/erasure_ledger.h"
#include "tests/engine/model.h"
#include "tests/engine/secret_search.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "util/random.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom::model {

class IgnoringCase final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    for (size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
      if (a[i] == b[i]) continue;
      const int difference = Lower(a[i]) - Lower(b[i]);
      if (difference != 0) return difference;
    }
    return a.size() < b.size() ? -1 : a.size() > b.size() ? 1 : 0;
  }
  std::string_view Name() const override { return "test.IgnoringCase"; }

 private:
  static int Lower(char c) {
    return static_cast<uint8_t>(absl::ascii_tolower(static_cast<uint8_t>(c)));
  }
};

// Ignores trailing spaces, so equal keys may differ in length.
class IgnoringPadding final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return Trimmed(a).compare(Trimmed(b));
  }
  std::string_view Name() const override { return "test.IgnoringPadding"; }

 private:
  static std::string_view Trimmed(std::string_view key) {
    return key.substr(0, key.find_last_not_of(' ') + 1);
  }
};

enum class Ordering : uint8_t {
  kBytewise,
  kReverse,
  kOwnReverse,  // This one and the following ones are custom comparators.
  kIgnoringCase,
  kIgnoringPadding
};

// They are in the order of Ordering.
inline std::vector<std::shared_ptr<const Comparator>> AllComparators() {
  return {BytewiseComparator(), ReverseBytewiseComparator(),
          std::make_shared<OwnOrder>(/*is_reverse=*/true),
          std::make_shared<IgnoringCase>(),
          std::make_shared<IgnoringPadding>()};
}

// What a program has chosen for one column family.
struct FamilySetup {
  Ordering ordering = Ordering::kBytewise;
  Merging merging = Merging::kNone;
  absl::Duration expire_after = absl::ZeroDuration();
  size_t min_blob_size = Options::kAutoBlobSize;

  bool has_custom_order() const { return ordering >= Ordering::kOwnReverse; }
  std::shared_ptr<const Comparator> comparator() const {
    return AllComparators()[static_cast<size_t>(ordering)];
  }
};

struct DbSetup {
  std::array<FamilySetup, kFamilies.size()> families = {};
  std::optional<size_t> memory_budget = std::nullopt;
  // Changes the options of each open, to compare a run with another one.
  std::function<void(Options&)> adjust = nullptr;

  std::string ToString() const {
    std::string text =
        absl::StrCat("memory_budget ", memory_budget.value_or(0));
    for (size_t f = 0; f < families.size(); ++f) {
      const FamilySetup& family = families[f];
      absl::StrAppend(
          &text, "; ", kFamilies[f].name, ": ",
          ToAbsl(family.comparator()->Name()),
          family.merging == Merging::kNone ? "" : ", merges", ", expire_after ",
          absl::FormatDuration(family.expire_after), ", min_blob_size ",
          family.min_blob_size == Options::kAutoBlobSize
              ? "auto"
              : absl::StrCat(family.min_blob_size));
    }
    return text;
  }
};

// Passes the tasks on to a SimulatedExecutor, and calls a function after each
// task that has not run inside another one.
class ObservedExecutor final : public Executor {
 public:
  ObservedExecutor(std::shared_ptr<SimulatedExecutor> base,
                   std::function<void()> after_task)
      : base_(std::move(base)), after_task_(std::move(after_task)) {}

  void Schedule(Priority priority, std::function<void()> task) override {
    base_->Schedule(priority, Observed(std::move(task)));
  }
  bool ScheduleAfter(absl::Duration delay, Priority priority,
                     std::function<void()> task) override {
    return base_->ScheduleAfter(delay, priority, Observed(std::move(task)));
  }
  void Await(Wait& wait) override { base_->Await(wait); }

 private:
  std::function<void()> Observed(std::function<void()> task) {
    return [this, task = std::move(task)] {
      ++depth_;
      task();
      if (--depth_ == 0) after_task_();
    };
  }

  const std::shared_ptr<SimulatedExecutor> base_;
  const std::function<void()> after_task_;
  int depth_ = 0;
};

class PromiseDb final : public ComparedDb {
 public:
  // What the program holds while it calls CompactRange.
  struct Readers {
    std::optional<uint64_t> oldest_snapshot = std::nullopt;  // Its sequence.
    std::set<std::string> files_of_iterators = {};
  };

  // `seed` is for the order of background work and for the ways to reopen the
  // database. `met` and `counts` are borrowed.
  PromiseDb(DbSetup setup, uint64_t seed, std::function<Readers()> readers,
            CrossingCounts& met, OperationCounts& counts)
      : ComparedDb(met, counts),
        setup_(std::move(setup)),
        random_(seed),
        readers_(std::move(readers)) {
    SyncPoints::Set("CompactionManager:BeforeCompactionInstall",
                    [this] { RunHookInCompaction(); });
  }
  ~PromiseDb() override {
    db_.reset();
    SyncPoints::ClearAll();
  }

  const FamilySetup& setup(size_t f) const { return setup_.families[f]; }
  // The bytes of the keys and values of all changes.
  uint64_t bytes_put() const { return bytes_put_; }
  // How many occurrences of secrets the calls of CompactRange had to erase.
  const StorageCounts& erasures() const { return erasures_; }
  // The same for the releases of snapshots, and for the purges of backups.
  uint64_t late_erasures() const { return late_erasures_; }
  uint64_t purged_secrets() const { return purged_secrets_; }

  // Creates the database and its column families.
  void Create() {
    CreateInModel(0);
    Options options = NewOptions();
    options.column_families.clear();
    ASSERT_NO_FATAL_FAILURE(OpenWith(options));
    for (size_t f = 1; f < kFamilies.size(); ++f) {
      CreateInModel(f);
      const auto family =
          db_->CreateColumnFamily(OptionsOf(f), kFamilies[f].name);
      ASSERT_OK(family);
      families_[f] = *family;
    }
  }

  // Requires: there are no readers.
  void Reopen() {
    ASSERT_OK(db_->Close());
    db_.reset();
    OpenAgain();
  }

  // Syncs the WAL, loses power or is killed, and opens the database again. If
  // `is_flushing`, that happens when a flush has written or adopted its files,
  // but before the manifest lists them. Requires: there are no readers.
  void Crash(bool is_flushing) {
    ASSERT_NO_FATAL_FAILURE(SyncWal());
    const CrashPolicy policy = random_.OneIn(2)
                                   ? CrashPolicy::Everything()
                                   : CrashPolicy::RandomSubset(random_.Next());
    std::shared_ptr<MemoryFileSystem> image;
    const auto crash = [&] {
      if (image == nullptr) image = files_->CrashImageNow(policy);
    };
    if (is_flushing) {
      SyncPoints::Set("FlushManager:BeforeFlushInstall", crash);
      EXPECT_OK(db_->Flush());
      SyncPoints::Set("FlushManager:BeforeFlushInstall", [] {});
    }
    crash();
    db_.reset();
    files_ = std::move(image);
    disk_ = std::make_shared<SmallDisk>(kDiskBytes, files_);
    search_.emplace(files_, "/db", AllComparators());
    OpenAgain();
  }

  void Compact(size_t f, bool rewrite_last_level) override {
    CompactRange({.family = f, .rewrite_last_level = rewrite_last_level});
  }

  // Calls `hook` at the moments of the call at which another thread could act.
  void CompactRange(const RangeCall& call,
                    std::function<void()> hook = nullptr) {
    SCOPED_TRACE(call.ToString());
    const Readers readers = readers_();
    const uint64_t start = model_.now();
    const SecretSearch::Files& before = search_->SearchAll();
    hook_ = std::move(hook);
    const absl::Status status =
        db_->CompactRange({.rewrite_last_level = call.rewrite_last_level},
                          families_[call.family], call.begin, call.end);
    hook_ = nullptr;
    ASSERT_OK(status);
    ledger_.NoteCall(call, start, readers.oldest_snapshot.value_or(start));
    CountErasures(before);
    const SecretSearch::Files& files = search_->SearchAll();
    ExpectErased(files, readers);
    ExpectLiveSecretsFound(files, call.family);
  }

  // Expects that the calls of CompactRange are finished in the background, in
  // which their snapshots have ended. `before` are the files from before that.
  // Requires: there are no readers.
  void ExpectLateErasures(const SecretSearch::Files& before) {
    SCOPED_TRACE("after the release of all snapshots");
    ASSERT_OK(db_->WaitForIdle());
    ledger_.NoteRelease();
    for (const auto& [name, file] : before) {
      for (const Finding& finding : file.findings)
        if (!ledger_.Allows(finding)) ++late_erasures_;
    }
    ExpectErased(search_->SearchAll(), {});
  }
  const SecretSearch::Files& SearchFiles() { return search_->SearchAll(); }

  // Creates a backup, and purges all but `keep`. The remaining files must lack
  // what had been erased before each of the remaining backups.
  void BackUp(size_t keep) {
    SCOPED_TRACE(absl::StrCat("a backup, and a purge that keeps ", keep));
    const std::unique_ptr<BackupEngine> backups = OpenBackups();
    ASSERT_OK(backups->CreateBackup(*db_));
    erased_in_backups_.push_back(ledger_.Erased());
    while (erased_in_backups_.size() > keep) erased_in_backups_.pop_front();
    purged_secrets_ += ErasedSecretsInBackups().size();
    ASSERT_OK(backups->PurgeOldBackups(keep));
    for (const Secret secret : ErasedSecretsInBackups())
      FAIL() << "a backup still has " << ledger_.Describe(secret);
    EXPECT_EQ(backups->ListBackups()->size(), erased_in_backups_.size());
  }

  // Replaces the database by its newest backup. Requires: there are no readers,
  // and nothing was written since that backup.
  void Restore() {
    ASSERT_OK(db_->Close());
    db_.reset();
    ASSERT_OK(DB::Destroy(options_, "/db"));
    const std::unique_ptr<BackupEngine> backups = OpenBackups();
    ASSERT_OK(backups->RestoreBackup(backups->NewestBackup().value(), "/db"));
    search_.emplace(files_, "/db", AllComparators());
    OpenAgain();
  }

  // Flushes a family while no compaction runs, as if their threads were busy.
  // It does nothing if writes would soon have to wait for a compaction.
  void FlushAheadOfCompactions(size_t f) {
    if (Level0Tables(f) + 2 >= options_.level0_slowdown_writes_trigger) return;
    ASSERT_OK(db_->Flush({.wait = false}, families_[f]));
    while (executor_->RunOne(Executor::Priority::kHigh)) {
    }
  }

  // Returns the names of the tables and blob files that reads use now.
  std::set<std::string> LiveFiles() {
    std::set<std::string> names;
    const std::vector<LiveTable> tables = db_->GetLiveTables().value();
    for (const LiveTable& table : tables) {
      names.insert(table.file_name);
      names.insert(table.blob_files.begin(), table.blob_files.end());
    }
    return names;
  }

 private:
  void OnChange(const BatchChange& change) override {
    ledger_.NoteChange(change);
    bytes_put_ += change.key.size() + change.value.size();
  }

  // Usually names only the column families that need a comparator of their own.
  void OpenAgain() {
    Options options = NewOptions();
    for (size_t f = 1; f < kFamilies.size(); ++f) {
      const bool needs_name =
          setup(f).has_custom_order() && setup(f).ordering != setup(0).ordering;
      if (!needs_name && !random_.OneIn(4)) {
        options.column_families.erase(kFamilies[f].name);
      }
    }
    if (random_.OneIn(4)) {
      options.use_saved_options = true;
      options.expire_after = absl::ZeroDuration();
    }
    OpenWith(options);
  }

  std::unique_ptr<BackupEngine> OpenBackups() {
    return BackupEngine::Open({.file_system = disk_, .clock = wall_},
                              "/backups")
        .value();
  }

  // Returns those that were erased before each backup of erased_in_backups_.
  std::vector<Secret> ErasedSecretsInBackups() {
    std::vector<Secret> found;
    for (const char* const path : {"/backups", "/backups/backup-tables"}) {
      SecretSearch search(files_, path, AllComparators());
      for (const auto& [name, file] : search.SearchAll()) {
        for (const Finding& finding : file.findings) {
          const auto lacks = [&](const auto& erased) {
            return erased.contains(finding.secret);
          };
          if (std::ranges::all_of(erased_in_backups_, lacks))
            found.push_back(finding.secret);
        }
      }
    }
    return found;
  }

  void CreateInModel(size_t f) {
    KeyOrder order{.is_reverse = setup(f).ordering == Ordering::kReverse};
    if (setup(f).has_custom_order()) order.custom = setup(f).comparator();
    model_.Create(f, order, setup(f).merging);
    expire_after_[f] = setup(f).expire_after;
  }

  ColumnFamilyOptions OptionsOf(size_t f) const {
    ColumnFamilyOptions options;
    options.comparator = setup(f).comparator();
    options.merge_operator = OperatorOf(setup(f).merging);
    options.expire_after = setup(f).expire_after;
    options.min_blob_size = setup(f).min_blob_size;
    return options;
  }

  // Returns options that name all column families, with a new executor.
  Options NewOptions() {
    const auto executor =
        std::make_shared<SimulatedExecutor>(random_.Next(), clock_);
    executor_ = executor.get();
    options_ = Options();
    static_cast<ColumnFamilyOptions&>(options_) = OptionsOf(0);
    for (size_t f = 1; f < kFamilies.size(); ++f) {
      options_.column_families[kFamilies[f].name] = OptionsOf(f);
    }
    options_.create_if_missing = true;
    options_.file_system = disk_;
    options_.clock = wall_;
    options_.executor =
        std::make_shared<ObservedExecutor>(executor, [this] { RunHook(); });
    options_.memory_budget = setup_.memory_budget;
    // These two make a seed replay on every machine. The number of jobs is the
    // default for up to 11 CPUs.
    options_.random_seed = random_.Next() | 1;
    options_.max_background_jobs = 2;
    if (setup_.adjust != nullptr) setup_.adjust(options_);
    return options_;
  }

  ptrdiff_t Level0Tables(size_t f) {
    const std::vector<LiveTable> tables = db_->GetLiveTables().value();
    return std::ranges::count_if(tables, [f](const LiveTable& table) {
      return table.level == 0 && table.family == kFamilies[f].name;
    });
  }

  // An ingestion can fill level 0. A write would then wait for the compaction
  // that this thread is running.
  void RunHookInCompaction() {
    if (hook_ == nullptr) return;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      if (Level0Tables(f) >= options_.level0_slowdown_writes_trigger) return;
    }
    RunHook();
  }

  void RunHook() {
    // The hook may run tasks, which must not call it again.
    std::function<void()> hook = std::exchange(hook_, nullptr);
    if (hook != nullptr) hook();
    hook_ = std::move(hook);
  }

  void CountErasures(const SecretSearch::Files& before) {
    for (const auto& [name, file] : before) {
      for (const Finding& finding : file.findings) {
        if (!ledger_.Allows(finding))
          ++erasures_[static_cast<size_t>(finding.storage)];
      }
    }
  }

  void ExpectErased(const SecretSearch::Files& files, const Readers& readers) {
    const std::set<std::string> live = LiveFiles();
    for (const auto& [name, file] : files) {
      const bool is_live = live.contains(name);
      if (!is_live && readers.files_of_iterators.contains(name)) continue;
      for (const Finding& finding : file.findings) {
        ASSERT_TRUE(ledger_.Allows(finding))
            << NameOf(finding.storage) << " (" << name << ") still has "
            << ledger_.Describe(finding.secret) << "\n"
            << DescribeTables();
      }
    }
  }

  // If the search could miss a live secret, it could miss an erased one too.
  void ExpectLiveSecretsFound(const SecretSearch::Files& files, size_t f) {
    std::unordered_set<Secret> found;
    for (const auto& [name, file] : files) {
      for (const Finding& finding : file.findings) found.insert(finding.secret);
    }
    for (const auto& [key, versions] : model_.family(f)->keys) {
      const auto sources = model_.SourcesOf(f, key, model_.now());
      if (sources.size() != 1) continue;  // A merge may drop an operand.
      for (const std::string* bytes : {&key, &sources[0].value}) {
        for (const Secret secret : SecretsIn(*bytes)) {
          ASSERT_TRUE(found.contains(secret))
              << "no file has " << ledger_.Describe(secret);
        }
      }
    }
  }

  std::string DescribeTables() {
    std::string text;
    const std::vector<LiveTable> tables = db_->GetLiveTables().value();
    for (const LiveTable& table : tables) {
      absl::StrAppend(
          &text, table.file_name, " ", table.family, " L", table.level, ": ",
          table.entries, " entries, ", table.deletions, " deletions, ",
          Escape(table.smallest_key), " to ", Escape(table.largest_key), "\n");
    }
    return text;
  }

  static constexpr uint64_t kDiskBytes = uint64_t{1} << 40;

  const DbSetup setup_;
  Random random_;
  const std::function<Readers()> readers_;
  std::shared_ptr<MemoryFileSystem> files_ = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(kDiskBytes, files_);
  ErasureLedger ledger_{model_};
  std::optional<SecretSearch> search_{std::in_place, files_, "/db",
                                      AllComparators()};
  std::function<void()> hook_;
  uint64_t bytes_put_ = 0;
  StorageCounts erasures_ = {};
  uint64_t late_erasures_ = 0;
  uint64_t purged_secrets_ = 0;
  // ErasureLedger::Erased at each backup that must exist, oldest first.
  std::deque<std::unordered_set<Secret>> erased_in_backups_;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_PROMISE_DB_H_
