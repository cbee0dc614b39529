#include "db/read_only/state_follower.h"

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/backup.h"
#include "lissom/comparator.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/status.h"
#include "tests/db/read_only/writer_world.h"
#include "tests/support/by_length.h"
#include "tests/support/expect_ok.h"
#include "util/random.h"

namespace lissom::state_follower_test {
namespace {

// "key=value " for all keys; those of other families come after their name.
std::string Dump(DB& db, const Snapshot* snapshot = nullptr) {
  std::string text;
  for (const std::string& name : db.ColumnFamilyNames()) {
    if (name != "default") text += name + ": ";
    const auto it =
        db.NewIterator({.snapshot = snapshot}, *db.GetColumnFamily(name));
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      text.append(it->key()).append("=").append(it->value()).append(" ");
    }
    if (!it->status().ok()) text += it->status().ToString();
  }
  return text;
}

class FollowerTest : public WriterWorld {
 protected:
  FollowerTest() {
    Reopen();
    Follow();
  }
  void Follow() {
    Options options = options_;
    options.file_system = reads_;
    follower_ = *DB::OpenReadOnly(options, "/db");
  }
  std::string CaughtUp() {
    Ok(follower_->CatchUp());
    return Dump(*follower_);
  }
  ColumnFamily Create(const std::string& name) {
    return *writer_->CreateColumnFamily(options_, name);
  }

  const std::shared_ptr<FaultInjectionFileSystem> reads_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  std::unique_ptr<DB> follower_;
};

TEST_F(FollowerTest, ShowsWhatTheWriterShowsAndSnapshotsKeepTheirState) {
  Random random(TestSeed());
  Create("f");
  CaughtUp();
  std::unique_ptr<const Snapshot> snapshot = follower_->GetSnapshot();
  std::string then = Dump(*follower_);
  for (int step = 0; step < 400 && !HasFailure(); ++step) {
    const ColumnFamily family =
        *writer_->GetColumnFamily(random.Uniform(2) == 0 ? "f" : "default");
    const std::string key = std::to_string(random.Uniform(8));
    const std::string value = std::to_string(step);
    const uint64_t choice = random.Uniform(40);
    if (choice < 14) Ok(writer_->Merge({}, family, key, value));
    if (choice / 4 == 4) Ok(writer_->Put({}, family, key, value));
    if (choice / 2 == 10) Ok(writer_->DeleteRange({}, family, key, "8"));
    if (choice / 3 == 8) Ok(writer_->Flush({}, family));
    if (choice == 27) Compact();
    if (choice == 28) Reopen();
    if (choice == 29) Ingest(key, value);
    if (choice < 30) continue;
    if (choice == 30) Follow();
    const uint64_t before = follower_->LatestSequence();
    EXPECT_EQ(CaughtUp(), Dump(*writer_)) << step;
    EXPECT_GE(follower_->LatestSequence(), before);
    if (choice <= 31) {
      snapshot = follower_->GetSnapshot();
      then = Dump(*follower_);
    }
    EXPECT_EQ(Dump(*follower_, snapshot.get()), then) << step;
  }
}

TEST_F(FollowerTest, FamiliesComeAndGo) {
  const auto before = follower_->GetSnapshot();
  const ColumnFamily first = Create("f");
  Ok(writer_->Put({}, first, "a", "1"));
  EXPECT_EQ(CaughtUp(), "f: a=1 ");
  EXPECT_EQ(Dump(*follower_, before.get()), "f: ");
  const ColumnFamily handle = *follower_->GetColumnFamily("f");
  const auto it = follower_->NewIterator({}, handle);
  Ok(writer_->DropColumnFamily(first));
  Create("f");
  EXPECT_EQ(CaughtUp(), "f: ");
  EXPECT_EQ(follower_->LatestSequence(), writer_->LatestSequence());
  EXPECT_TRUE(absl::IsFailedPrecondition(follower_->Get(handle, "a").status()));
  it->SeekToFirst();
  EXPECT_TRUE(it->Valid());
  follower_.reset();
  it->SeekToFirst();
  EXPECT_TRUE(absl::IsCancelled(it->status()));
}

TEST_F(FollowerTest, ASnapshotKeepsAFamilyThatIsDropped) {
  const ColumnFamily written = Create("f");
  Ok(writer_->Put({}, written, "a", "1"));
  Ok(writer_->Flush());
  Ok(writer_->Merge({}, written, "a", "2"));
  CaughtUp();
  const ColumnFamily family = *follower_->GetColumnFamily("f");
  const auto before = follower_->GetSnapshot();
  Ok(writer_->DropColumnFamily(written));
  Ok(writer_->WaitForIdle());
  EXPECT_EQ(CaughtUp(), "");
  const auto after = follower_->GetSnapshot();
  const Snapshot* const snapshots[] = {before.get(), after.get(), nullptr};
  for (const Snapshot* const snapshot : snapshots) {
    const ReadOptions options = {.snapshot = snapshot};
    const auto expect = [&](const absl::Status& status,
                            std::string_view value) {
      if (snapshot == before.get()) {
        EXPECT_OK(status);
        EXPECT_EQ(value, "1+2");
      } else {
        EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
      }
    };
    const std::string_view key = "a";
    PinnedValue value;
    absl::Status status = follower_->Get(options, family, key, &value);
    expect(status, value.view());
    follower_->MultiGet(options, family, {&key, 1}, {&value, 1}, {&status, 1});
    expect(status, value.view());
    const auto it = follower_->NewIterator(options, family);
    it->SeekToFirst();
    expect(it->status(), it->Valid() ? it->value() : "");
  }
}

TEST_F(FollowerTest, NeverShowsAWriteWithoutTheEditBeforeIt) {
  int round = 0;
  SyncPoints::Set("ReadOnly:TablesOpened", [&] {
    if (++round == 1) Create("f");
    if (round == 2) Ingest("b", "1");
    if (round <= 2) Put(round == 1 ? "a" : "c");
  });
  EXPECT_EQ(CaughtUp(), "a=1 f: ");
  EXPECT_EQ(CaughtUp(), "a=1 b=1 c=1 f: ");
  SyncPoints::Set("ReadOnly:TablesOpened", [&] {
    Ingest("d", "1");
    Put("e");
  });
  Follow();
  SyncPoints::ClearAll();
  EXPECT_EQ(Dump(*follower_), "a=1 b=1 c=1 f: ");
  EXPECT_EQ(CaughtUp(), Dump(*writer_));
}

TEST_F(FollowerTest, StaysWhereItWasIfTheWriterIsFaster) {
  Put("a");
  CaughtUp();
  SyncPoints::Set("ReadOnly:ManifestRead", [&] {
    Put("a", "2");
    Compact();
  });
  EXPECT_TRUE(absl::IsUnavailable(follower_->CatchUp()));
  EXPECT_EQ(Dump(*follower_), "a=1 ");
  SyncPoints::ClearAll();
  EXPECT_EQ(CaughtUp(), "a=2 ");
}

TEST_F(FollowerTest, AnErrorAtAnyStepChangesNothingNotEvenForACheckpoint) {
  const ColumnFamily family = Create("f");
  for (uint64_t skip = 0;; ++skip) {
    const std::string before = CaughtUp();
    for (int i = 0; i < 2; ++i) {
      Ok(writer_->Merge({}, "a", "x"));
      Ok(writer_->Merge({}, family, "b", "x"));
      if (i == 0) Ok(writer_->Flush({}, family));
    }
    const uint64_t fault = reads_->Arm({.skip = skip});
    const absl::Status status = follower_->CatchUp();
    const bool was_hit = reads_->hits(fault) > 0;
    reads_->DisarmAll();
    const std::string expected = status.ok() ? Dump(*writer_) : before;
    EXPECT_EQ(Dump(*follower_), expected) << skip;
    const std::string path = absl::StrCat("/copy", skip);
    Ok(follower_->CreateCheckpoint({}, path).status());
    EXPECT_EQ(Dump(**DB::OpenReadOnly(options_, path)), expected) << skip;
    if (!was_hit) break;
  }
}

TEST_F(FollowerTest, FollowsAResumeAndWritesWithoutTheLog) {
  Ok(writer_->Put({.disable_wal = true}, "a", "1"));
  Put("b");
  EXPECT_EQ(CaughtUp(), "b=1 ");
  FailAWrite();
  CaughtUp();
  Ok(writer_->Resume());
  Put("c");
  EXPECT_EQ(CaughtUp(), "a=1 b=1 c=1 ");
}

class CountingAppend final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    folded += input.operands.size();
    result->assign(input.existing.value_or(""));
    for (const std::string_view operand : input.operands) *result += operand;
    return true;
  }
  std::string_view Name() const override { return "test.CountingAppend"; }

  mutable size_t folded = 0;
};

TEST_F(FollowerTest, CachesMergesUntilTheValueUnderThemMayHaveChanged) {
  const auto counting = std::make_shared<CountingAppend>();
  options_.merge_operator = counting;
  Reopen();
  Follow();
  Put("a", "logged");
  Ok(writer_->Put({.disable_wal = true}, "a", "unlogged"));
  // The flush of the two puts is still to come.
  Ok(writer_->Flush({.wait = false}));
  const std::string operands(100, 'x');
  for (size_t i = 0; i < operands.size(); ++i) Ok(writer_->Merge({}, "a", "x"));
  EXPECT_EQ(CaughtUp(), "a=logged" + operands + " ");
  Ok(writer_->Merge({}, "a", "y"));
  counting->folded = 0;
  EXPECT_EQ(CaughtUp(), "a=logged" + operands + "y ");
  EXPECT_EQ(*follower_->Get("a"), "logged" + operands + "y");
  EXPECT_EQ(counting->folded, 2u);  // Each read has folded only the new one.
  const auto snapshot = follower_->GetSnapshot();
  Ok(writer_->WaitForIdle());
  EXPECT_EQ(CaughtUp(), "a=unlogged" + operands + "y ");
  EXPECT_EQ(Dump(*follower_, snapshot.get()), "a=logged" + operands + "y ");
}

// The disk of another machine, whose power can fail while the follower runs.
class RemoteDisk final : public ForwardingFileSystem {
 public:
  explicit RemoteDisk(const std::shared_ptr<FileSystem>& first)
      : ForwardingFileSystem(first), now(first) {}
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    return now->OpenForRead(path, context);
  }
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    return now->GetFileInfo(path);
  }

  std::shared_ptr<FileSystem> now;
};

// The follower has seen writes that the power cut takes back, and the writer
// then gives their sequences and file numbers to others.
TEST_F(FollowerTest, ShowsTheWritersStateOrRefusesAfterAPowerCutAtAnyStep) {
  const uint64_t seed = TestSeed();
  options_.min_blob_size = 64;
  Reopen();
  const size_t begin = memory_->operation_count();
  for (const char c : {'x', 'y'}) {
    Put("apart", std::string(100, c));
    Ok(writer_->Merge({}, "list", std::string(1, c)));
    if (c == 'x') Ok(writer_->Flush());
  }
  writer_.reset();
  CrashReplayer replayer(*memory_);
  size_t followed = 0;
  for (size_t n = begin; n <= memory_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Torn(seed + n)}) {
      SCOPED_TRACE(ToString(policy) + " after " + std::to_string(n));
      const auto remote = std::make_shared<RemoteDisk>(
          replayer.Image(CrashPolicy::Everything()));
      options_.file_system = remote;
      const auto follower = *DB::OpenReadOnly(options_, "/db");
      std::string shown = Dump(*follower);
      const auto follow = [&](const std::string& expected) {
        const absl::Status status = follower->CatchUp();
        EXPECT_TRUE(status.ok() || absl::IsFailedPrecondition(status))
            << status;
        if (status.ok()) shown = expected;
        EXPECT_EQ(Dump(*follower), shown);
        return status.ok();
      };
      options_.file_system = remote->now = replayer.Image(policy);
      follow(shown);
      Reopen();
      for (int i = 0; i < 3; ++i) {
        Put("apart", std::string(100, 'z') + std::to_string(i));
        Ok(writer_->Merge({}, "list", "z"));
        if (i > 0) Ok(writer_->Flush());
        if (n % 2 == 0 || i == 2) followed += follow(Dump(*writer_)) ? 1 : 0;
      }
      writer_.reset();
    }
  }
  EXPECT_GT(followed, 0u);
}

TEST_F(FollowerTest, ValuesExpireByItsClockOrByTheManifest) {
  options_.merge_operator = nullptr;
  Reopen();
  const auto own_clock = std::make_shared<ManualClock>();
  options_.clock = own_clock;
  Follow();
  for (const int hours : {1, 2}) {
    Ok(writer_->PutWithExpiry({}, std::to_string(hours), "1",
                              clock_->Now() + absl::Hours(hours)));
  }
  EXPECT_EQ(CaughtUp(), "1=1 2=1 ");
  clock_->Advance(absl::Hours(1));
  EXPECT_EQ(Dump(*writer_), "2=1 ");
  Ok(writer_->Flush());
  EXPECT_EQ(CaughtUp(), "2=1 ");
  own_clock->Advance(absl::Hours(2));
  EXPECT_EQ(Dump(*follower_), "");
}

TEST_F(FollowerTest, NeedsTheWritersMergeOperatorOnlyForMergedKeys) {
  options_.merge_operator = nullptr;
  Follow();
  const std::unique_ptr<DB> without = std::move(follower_);
  options_.merge_operator = MergeOperator::Max();
  Follow();
  Put("a");
  Ok(writer_->Merge({}, "b", "1"));
  EXPECT_TRUE(absl::IsInvalidArgument(follower_->CatchUp()));
  Ok(without->CatchUp());
  Ok(without->Get("a").status());
  EXPECT_TRUE(absl::IsInvalidArgument(without->Get("b").status()));
}

TEST_F(FollowerTest, GoesOnWithoutAFamilyWhoseComparatorItLacks) {
  ColumnFamilyOptions custom;
  custom.comparator = std::make_shared<ByLength>();
  const ColumnFamily unknown = *writer_->CreateColumnFamily(custom, "unknown");
  const ColumnFamily known = Create("known");
  const auto backups =
      BackupEngine::Open({.file_system = files_}, "/backups").value();
  for (const std::string value : {"1", "2", "3", "4"}) {
    WriteBatch batch;
    batch.Put(unknown, value, "");
    batch.Put(known, "k", value);
    Ok(writer_->Write({}, batch));
    if (value == "2") Ok(writer_->Flush());
    if (value == "3") Follow();
    if (value == "4") Ok(writer_->CompactRange({}, unknown, {}, {}));
    Ok(follower_->CatchUp());
    const ColumnFamily handle = follower_->GetColumnFamily("known").value();
    EXPECT_EQ(follower_->Get(handle, "k").value_or(""), value);
    EXPECT_EQ(follower_->ColumnFamilyNames(),
              (std::vector<std::string>{"default", "known", "unknown"}));
    for (const absl::Status& status :
         {follower_->GetColumnFamily("unknown").status(),
          follower_->VerifyChecksums(),
          follower_->CreateCheckpoint({}, "/all").status(),
          backups->CreateBackup(*follower_).status()}) {
      EXPECT_EQ(DetailOf(status).value_or(ErrorDetail()).kind,
                ErrorKind::kComparator)
          << status;
    }
    const std::string copy = "/copy" + value;
    Ok(follower_->CreateCheckpoint({.families = {handle}}, copy).status());
    EXPECT_EQ(Dump(*DB::Open(options_, copy).value()),
              "known: k=" + value + " ");
  }
  Ok(writer_->DropColumnFamily(unknown));
  Ok(writer_->Put({}, Create("unknown"), "a", "1"));
  EXPECT_EQ(CaughtUp(), "known: k=4 unknown: a=1 ");
  Ok(follower_->VerifyChecksums());
}

TEST_F(FollowerTest, AnotherMergeOperatorStopsItOnlyInAFamilyThatIsUsed) {
  struct KeepNothing final : MergeOperator {
    bool FullMerge(const Input&, std::string*) const override { return true; }
    std::string_view Name() const override { return "test.KeepNothing"; }
  };
  ColumnFamilyOptions custom;
  custom.merge_operator = std::make_shared<KeepNothing>();
  const ColumnFamily unused = *writer_->CreateColumnFamily(custom, "unused");
  const ColumnFamily used = *writer_->CreateColumnFamily(custom, "used");
  Ok(follower_->CatchUp());
  Ok(follower_->GetColumnFamily("used").status());
  for (const char* value : {"1", "2"}) {
    Ok(writer_->Merge({}, unused, "a", value));
    Put("k", value);
    Ok(writer_->Flush());
    Ok(follower_->CatchUp());
    EXPECT_EQ(follower_->Get("k").value_or(""), value);
    EXPECT_TRUE(
        absl::IsInvalidArgument(follower_->GetColumnFamily("unused").status()));
  }
  Ok(writer_->Merge({}, used, "a", "1"));
  EXPECT_TRUE(absl::IsInvalidArgument(follower_->CatchUp()));
}

TEST_F(FollowerTest, RefusesAnotherDatabaseAndAnOlderState) {
  Put("a");
  writer_.reset();
  std::vector<std::string> old = Files("");
  for (const std::string& path : old) {
    Ok(memory_->LinkFile(path, "/" + path.substr(4), {}));
  }
  Reopen();
  Put("b");
  CaughtUp();
  for (const int state : {0, 1, 2}) {  // None, another one, an older one.
    writer_.reset();
    for (const std::string& path : Files("")) Ok(memory_->RemoveFile(path, {}));
    for (const std::string& path : old) {
      if (state == 2) Ok(memory_->LinkFile("/" + path.substr(4), path, {}));
    }
    if (state > 0) Reopen();
    EXPECT_TRUE(absl::IsFailedPrecondition(follower_->CatchUp())) << state;
    EXPECT_EQ(Dump(*follower_), "a=1 b=1 ");
  }
}

TEST_F(FollowerTest, ReportsADamagedLogAndAMissingTable) {
  Ok(writer_->Put({.sync = true}, "damaged", "1"));
  Put("b");
  Damage("damaged");
  EXPECT_TRUE(absl::IsDataLoss(follower_->CatchUp()));
  Ok(writer_->Flush());
  Ok(memory_->RemoveFile(Files(".sst")[0], {}));
  EXPECT_TRUE(absl::IsDataLoss(follower_->CatchUp()));
  EXPECT_EQ(Dump(*follower_), "");
}

TEST_F(FollowerTest, ReportsACorruptRecordThatWasNeverSynced) {
  Put("damaged");
  Damage("damaged");
  EXPECT_TRUE(absl::IsDataLoss(follower_->CatchUp()));
}

TEST_F(FollowerTest, ReportsCorruptionAlthoughTheWriterKeepsChangingFiles) {
  Ok(writer_->Put({.sync = true}, "damaged", "1"));
  Put("b");
  Damage("damaged");
  int families = 0;
  SyncPoints::Set("ReadOnly:ManifestRead",
                  [&] { Create(std::to_string(++families)); });
  EXPECT_TRUE(absl::IsDataLoss(follower_->CatchUp()));
}

TEST_F(FollowerTest, CatchesUpWhileTheWriterKeepsChangingSettings) {
  Follow();
  int changes = 0;
  SyncPoints::Set("ReadOnly:ManifestRead", [&] {
    const std::string size = std::to_string(1000 + ++changes);
    Ok(writer_->SetOptions({{"block_size", size}}));
    Put("b");
  });
  EXPECT_OK(follower_->CatchUp());
  EXPECT_EQ(changes, 1);
}

TEST_F(FollowerTest, CostsTheSameWithTenTimesTheTablesAndLogs) {
  std::vector<uint64_t> calls;
  for (const int tables : {3, 27}) {
    for (int i = 0; i < tables; ++i) {
      Ok(writer_->Put({}, Create(absl::StrCat(tables, "-", i)), "a", "1"));
    }
    Ok(writer_->Flush());
    for (int i = 0; i < 30 * tables; ++i) Put("a", std::string(1000, 'v'));
    Follow();
    Put("b");
    reads_->ResetCounters();
    Ok(follower_->CatchUp());
    Ok(follower_->Get("b").status());
    calls.push_back(reads_->count(FileOp::kOpen));
    EXPECT_LE(reads_->bytes_read(IoContext::Kind::kWal) +
                  reads_->bytes_read(IoContext::Kind::kManifest),
              48u << 10);
    EXPECT_EQ(reads_->count(FileOp::kOpen, IoContext::Kind::kTable), 0u);
  }
  EXPECT_EQ(calls[0], calls[1]);
}

TEST_F(FollowerTest, ReadsInAnotherThreadNeverGoBack) {
  const ColumnFamily family = Create("f");
  CaughtUp();
  std::atomic<bool> done{false};
  std::thread reader([&, handle = *follower_->GetColumnFamily("f")] {
    for (size_t last = 0; !done; std::this_thread::yield()) {
      for (const ColumnFamily& it :
           {handle, follower_->DefaultColumnFamily()}) {
        const size_t size = follower_->Get(it, "a").value_or("").size();
        EXPECT_GE(size, last);
        last = size;
      }
    }
  });
  for (int i = 0; i < 60; ++i) {
    WriteBatch batch;
    batch.Merge("a", "x");
    batch.Merge(family, "a", "x");
    Ok(writer_->Write({}, batch));
    if (i % 7 == 0) Compact();
    Ok(follower_->CatchUp());
  }
  done = true;
  reader.join();
  EXPECT_EQ(Dump(*follower_), Dump(*writer_));
}

}  // namespace
}  // namespace lissom::state_follower_test
