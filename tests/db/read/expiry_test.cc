// What reads show of puts with expiry. How their space comes back:
// tests/db/compaction/expired_tables_test.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/version/manifest.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/indexed_batch.h"
#include "lissom/repair.h"
#include "tests/db/read/expiry_world.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::expiry_test {
namespace {

using ExpiringReads = ExpiryWorld;

TEST_F(ExpiringReads, AValueIsGoneAtItsTimeAndShowsNoOlderOne) {
  // The large value gets a block of its own.
  for (const size_t size : {0u, 5u, 300'000u}) {
    time_->SetNow(At(0));
    Open();
    const std::string value(size, 'v');
    Put("k", "old");
    Compact();
    Put("k", value, 10);
    Compact();
    time_->SetNow(At(10) - absl::Microseconds(1));
    EXPECT_TRUE(Get("k") == value);
    EXPECT_EQ(db_->GetExpiry({}, "k").value_or(At(0)), At(10));
    time_->SetNow(At(10));
    EXPECT_EQ(Get("k") + Scan(), "-");
    EXPECT_TRUE(absl::IsNotFound(db_->GetExpiry({}, "k").status()));
    Compact();
    EXPECT_EQ(db_->GetMetrics().tables, 0u);
  }
}

TEST_F(ExpiringReads, TheFamilysTimeIsOnlyForPlainPutsAndIsStored) {
  Open();
  Put("before", "0");
  options_.expire_after = absl::Seconds(10);
  Open(disk_);
  Put("plain", "1");
  Put("later", "2", 20);
  Ok(db_->PutWithExpiry({}, "never", "3", absl::InfiniteFuture()));
  Ok(db_->PutWithExpiry({}, "past", "4", absl::InfinitePast()));
  time_->SetNow(At(9));
  options_.expire_after = absl::InfiniteDuration();
  Open(disk_->Clone());  // Replays the log.
  EXPECT_EQ(Scan(), "before=0 later=2 never=3 plain=1 ");
  time_->SetNow(At(10));
  EXPECT_EQ(Scan(), "before=0 later=2 never=3 ");
  for (const char* key : {"before", "never"}) {
    EXPECT_EQ(db_->GetExpiry({}, key).value_or(At(0)), absl::InfiniteFuture());
  }
}

TEST_F(ExpiringReads, AnIteratorKeepsItsTimeUntilItIsRefreshed) {
  Open();
  Put("k", "v", 10);
  const std::unique_ptr<Iterator> it = db_->NewIterator({});
  IdleUntil(10);
  Compact();
  EXPECT_EQ(Scan(*it), "k=v ");
  Ok(it->Refresh());
  EXPECT_EQ(Scan(*it), "");
}

TEST_F(ExpiringReads, AClockThatGoesBackBringsNoValueBack) {
  for (const bool clean_close : {true, false}) {
    time_->SetNow(At(0));
    Open();
    Put("a", "1", 10);
    Put("b", "2", 1000);
    Put("c", std::string(100, 'c'));  // No compaction becomes due.
    Ok(db_->Delete({}, "d"));
    time_->SetNow(At(500));
    EXPECT_EQ(Get("a"), "-");
    time_->SetNow(At(0));
    EXPECT_EQ(Get("a") + Get("a", db_->GetSnapshot().get()) + Get("b"), "--2");
    if (!clean_close) Flush();
    Open(clean_close ? disk_ : disk_->CrashImageNow(CrashPolicy::SyncedOnly()));
    EXPECT_EQ(Get("a") + Get("b"), "-2");
    // The time between the last expired value and the clock is not lost.
    Put("e", "3", 11);
    EXPECT_EQ(Get("e"), "3");
  }
}

TEST_F(ExpiringReads, ACompactionWhileTheClockIsFarAheadEndsNoLaterValue) {
  Open();
  Put("a", "1", 10);
  Put("b", "2");
  Flush();
  time_->SetNow(At(1'000'000'000));
  Compact();
  time_->SetNow(At(0));
  Put("c", "3", 20);
  EXPECT_EQ(Scan(), "b=2 c=3 ");
  EXPECT_EQ(db_->GetMetrics().entries_expired, 1U);
}

TEST_F(ExpiringReads, AfterAClockWasAheadAResetBringsValuesBack) {
  options_.expire_after = absl::Seconds(100);
  Open();
  Put("a", "1", 5000);
  Put("c", std::string(1000, 'c'), 2'000'000);  // No compaction becomes due.
  time_->SetNow(At(1'000'000));
  EXPECT_EQ(Get("a"), "-");
  time_->SetNow(At(0));
  for (const bool restarts : {false, true}) {
    if (restarts) Open(disk_);
    Put("past", "3", 0);
    Put("b", "2", 5000);
    Put("late", "4", 5001);
    EXPECT_EQ(Get("a") + Get("b") + Get("past") + Get("late"), "-2-4");
  }
  for (const bool resets : {true, false}) {
    options_.reset_expiry_time = resets;
    Open(disk_);
    Put("b", "2");
    EXPECT_EQ(db_->GetExpiry({}, "b").value_or(At(0)), At(100));
    EXPECT_EQ(Get("a") + Get("past") + Get("late"), "1-4");
  }
}

// "a" has expired at 200, and then the clock was set back.
class ClockWentBack : public ExpiryWorld {
 protected:
  void Begin(int64_t now = 80) {
    options_.expire_after = absl::Seconds(60);
    time_->SetNow(At(140));
    Open();
    Put("a", "1");
    Put("late", "0", 230);
    time_->SetNow(At(200));
    EXPECT_EQ(Get("a"), "-");
    time_->SetNow(At(now));
  }
  // As Scan, which all other kinds of reads must agree with.
  std::string State() {
    const std::vector<std::string_view> keys = {"a", "b", "c", "late"};
    std::vector<PinnedValue> values(keys.size());
    std::vector<absl::Status> statuses(keys.size());
    db_->MultiGet({}, keys, values, statuses);
    const auto snapshot = db_->GetSnapshot();
    std::string state;
    for (size_t i = 0; i < keys.size(); ++i) {
      const std::string value = Get(keys[i]);
      EXPECT_EQ(statuses[i].ok(), value != "-") << keys[i];
      EXPECT_EQ(Get(keys[i], snapshot.get()), value) << keys[i];
      if (value != "-") state += std::string(keys[i]) + "=" + value + " ";
    }
    EXPECT_EQ(Scan(), state);
    return state;
  }
  bool ManifestHasJumps() {
    return !ReadManifest(*disk_, "/db").value().expiry_jumps.empty();
  }
};

TEST_F(ClockWentBack, ANewValueLivesItsTimeAndAnExpiredOneStaysAway) {
  const std::function<void()> events[] = {
      [] {}, [&] { Flush(); }, [&] { Compact(); }, [&] { Open(disk_); },
      [&] { Open(disk_->Clone()); }};
  for (const int64_t now : {-1'000'000, 80, 140, 150}) {
    for (const std::function<void()>& event : events) {
      Begin(now);
      Put("b", "2");
      EXPECT_EQ(db_->GetExpiry({}, "b").value_or(At(0)), At(now + 60));
      if (now > 140) Flush();  // Nothing else has saved the time.
      event();
      IdleUntil(now + 59);
      EXPECT_EQ(State(), "b=2 late=0 ");
      IdleUntil(now + 60);
      EXPECT_EQ(State(), "late=0 ");
      event();
      IdleUntil(229);
      EXPECT_EQ(State(), "late=0 ");
    }
  }
}

TEST_F(ClockWentBack, ValuesInBlobFilesAreJudgedAlike) {
  options_.min_blob_size = 16;
  const std::string value(16, 'v');
  Open();
  Put("a", value, 200);
  Put("late", "0", 230);
  Flush();
  time_->SetNow(At(200));
  EXPECT_EQ(Get("a"), "-");
  time_->SetNow(At(80));
  Put("b", value, 140);
  Flush();
  EXPECT_EQ(State(), "b=" + value + " late=0 ");
}

TEST_F(ClockWentBack, TheTimeWhileTheDatabaseIsClosedCounts) {
  Begin();
  Put("b", "2");
  db_.reset();
  time_->SetNow(At(140));
  Open(disk_);
  EXPECT_EQ(State(), "late=0 ");
}

TEST_F(ClockWentBack, ItMayGoBackAgain) {
  Begin();
  Put("b", "2");
  Put("c", "3", 150);
  time_->SetNow(At(140));
  EXPECT_EQ(Get("b"), "-");
  time_->SetNow(At(0));
  EXPECT_EQ(State(), "c=3 late=0 ");
  Put("late", "4");
  for (const bool restarts : {false, true}) {
    if (restarts) Open(disk_);
    EXPECT_EQ(State(), "c=3 late=4 ");
  }
}

TEST_F(ClockWentBack, OlderReadersKeepWhatTheySawAndEndNoNewValue) {
  options_.expire_after = absl::Seconds(60);
  Open();
  Put("a", "1", 200);
  Put("c", "3", 210);
  const auto early = db_->GetSnapshot();
  time_->SetNow(At(200));
  EXPECT_EQ(Get("a"), "-");
  time_->SetNow(At(210));
  const auto late = db_->NewIterator({});
  time_->SetNow(At(80));
  Put("b", "2");
  EXPECT_EQ(Scan(*late), "");
  Compact();
  EXPECT_EQ(Scan(early.get()), "a=1 c=3 ");
  EXPECT_EQ(State(), "b=2 ");
}

TEST_F(ClockWentBack, AnOlderReaderThatFindsAValueExpiredEndsNoNewOne) {
  options_.expire_after = absl::Seconds(60);
  const std::function<void()> events[] = {
      [] {}, [&] { Compact(); }, [&] { Open(disk_); },
      [&] { Flush(), Open(disk_->CrashImageNow(CrashPolicy::SyncedOnly())); }};
  for (const bool scans : {false, true}) {
    for (const std::function<void()>& event : events) {
      time_->SetNow(At(140));
      Open();
      Put("a", "1");
      Put("late", "0", 230);
      time_->SetNow(At(200));
      auto snapshot = db_->GetSnapshot();
      auto it = db_->NewIterator({});
      time_->SetNow(At(80));
      Put("b", "2");
      EXPECT_EQ(scans ? Scan(*it) : Get("a", snapshot.get()),
                scans ? "late=0 " : "-");
      snapshot.reset();
      it.reset();
      event();
      Put("c", "3");
      IdleUntil(139);
      EXPECT_EQ(State(), "b=2 c=3 late=0 ");
      IdleUntil(140);
      EXPECT_EQ(State(), "late=0 ");
    }
  }
}

TEST_F(ClockWentBack, NoNewValueGetsASequenceThatAnOlderReaderHasSeen) {
  Open();
  const ColumnFamily other = db_->CreateColumnFamily(options_, "other").value();
  Ok(db_->Put({}, other, "flushed", ""));
  Flush();
  Ok(db_->CompactRange({}, other, {}, {}));
  for (int i = 0; i < 5; ++i) Put("a", "1", 200);
  time_->SetNow(At(200));
  auto it = db_->NewIterator({});
  time_->SetNow(At(80));
  EXPECT_EQ(Scan(*it), "");
  it.reset();
  // This saves the time, but does not sync the log.
  Ok(db_->CompactRange({.rewrite_last_level = true}, other, {}, {}));
  Open(disk_->CrashImageNow(CrashPolicy::SyncedOnly()));
  EXPECT_TRUE(ManifestHasJumps());
  Put("b", "2", 140);
  EXPECT_EQ(State(), "b=2 ");
}

TEST_F(ClockWentBack, ItMayDoSoAfterAnyReadingOfIt) {
  options_.expire_after = absl::Seconds(60);
  const std::function<void()> reads[] = {
      [&] { Get("a"); }, [&] { Scan(); },
      [&] { Scan(db_->GetSnapshot().get()); }};
  for (const std::function<void()>& read : reads) {
    for (const int reading : {1, 2}) {
      time_->SetNow(At(140));
      Open();
      Put("a", "1");
      time_->SetNow(At(200));
      int left = reading;
      const std::function<void()> jump = [&] {
        if (--left > 0) {
          clock_->after_now = jump;
          return;
        }
        time_->SetNow(At(80));
        Put("b", "2");
      };
      clock_->after_now = jump;
      read();
      ASSERT_EQ(left, 0);
      EXPECT_EQ(Get("b"), "2") << reading;
    }
  }
}

TEST_F(ClockWentBack, AFollowersOwnTimeEndsNoNewValue) {
  options_.expire_after = absl::Seconds(60);
  for (const bool reads_late : {false, true}) {
    time_->SetNow(At(140));
    Open();
    Put("a", "1");
    const auto follower = DB::OpenReadOnly(options_, "/db").value();
    time_->SetNow(At(200));
    const auto it = follower->NewIterator({});
    if (!reads_late) Scan(*it);
    time_->SetNow(At(80));
    Put("b", "2");  // The writer has seen no value expire.
    Ok(follower->CatchUp());
    EXPECT_EQ(Scan(*it), "");
    EXPECT_EQ(Scan(*follower->NewIterator({})), "b=2 ");
    time_->SetNow(At(140));
    EXPECT_EQ(Scan(*follower->NewIterator({})), "");
  }
}

TEST_F(ClockWentBack, NoReadOnlyDatabaseGetsAValueWithoutItsJump) {
  for (const int written_in_round : {1, 2}) {  // Of the open, or of CatchUp.
    Begin();
    Flush();
    int round = 0;
    SyncPoints::Set("ReadOnly:ManifestRead", [&] {
      if (++round == written_in_round) Put("b", "2");
    });
    const auto follower = DB::OpenReadOnly(options_, "/db").value();
    if (written_in_round == 2) Ok(follower->CatchUp());
    SyncPoints::ClearAll();
    EXPECT_EQ(Scan(*follower->NewIterator({})), "b=2 late=0 ")
        << written_in_round;
  }
}

TEST_F(ClockWentBack, ACompactionRemovesOnlyTheOldValues) {
  Begin();
  Put("b", "2");
  Compact();
  EXPECT_EQ(db_->GetMetrics().entries_expired, 1u);
  EXPECT_EQ(State(), "b=2 late=0 ");
}

TEST_F(ClockWentBack, NoPowerCutBringsAValueBackOrEndsOne) {
  Begin();
  Flush();
  Put("unsynced", "", 0);
  Ok(db_->Delete({.disable_wal = true}, "unlogged"));
  const size_t begin = disk_->operation_count();
  Ok(db_->Put({.sync = true}, "b", "2"));
  const std::shared_ptr<MemoryFileSystem> disk = disk_;
  const size_t end = disk->operation_count();
  for (size_t cut = begin; cut <= end; ++cut) {
    Open(disk->CrashImage(cut, CrashPolicy::SyncedOnly()));
    Put("c", "3");
    // The last operation appends the sync mark, after the write is durable.
    EXPECT_EQ(State(), cut + 1 >= end ? "b=2 c=3 late=0 " : "c=3 late=0 ")
        << cut;
  }
}

TEST_F(ClockWentBack, AFailedEditRefusesWritesUntilAManifestHasIt) {
  Begin();
  files_->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kManifest});
  EXPECT_EQ(db_->Put({}, "b", "2").code(), absl::StatusCode::kInternal);
  EXPECT_EQ(db_->Put({}, "b", "2").code(),
            absl::StatusCode::kFailedPrecondition);
  Ok(db_->Resume());
  Put("c", "3");
  Open(disk_->Clone());
  EXPECT_EQ(State(), "c=3 late=0 ");
}

TEST_F(ClockWentBack, FollowersAndCheckpointsAgree) {
  Begin();
  Flush();
  const auto follower = DB::OpenReadOnly(options_, "/db").value();
  Put("b", "2");
  Ok(follower->CatchUp());
  EXPECT_EQ(Scan(*follower->NewIterator({})), "b=2 late=0 ");
  Ok(db_->CreateCheckpoint({}, "/copy").status());
  Ok(follower->CreateCheckpoint({}, "/its_copy").status());
  for (const char* path : {"/copy", "/its_copy"}) {
    const auto copy = DB::Open(options_, path).value();
    Ok(copy->Put({}, "c", "3"));
    EXPECT_EQ(Scan(*copy->NewIterator({})), "b=2 c=3 late=0 ") << path;
  }
}

TEST_F(ClockWentBack, AFollowerMayLearnOfTwoJumpsAtOnce) {
  Begin();
  Flush();
  const auto follower = DB::OpenReadOnly(options_, "/db").value();
  Put("b", "2");
  Put("c", "3", 150);
  time_->SetNow(At(140));
  EXPECT_EQ(Get("b"), "-");
  time_->SetNow(At(0));
  Put("late", "4");
  Ok(follower->CatchUp());
  EXPECT_EQ(Scan(*follower->NewIterator({})), "c=3 late=4 ");
}

TEST_F(ClockWentBack, WhatHasExpiredOnlyForAFollowerStaysAwayThere) {
  Begin();
  Flush();
  const auto follower = DB::OpenReadOnly(options_, "/db").value();
  time_->SetNow(At(230));
  EXPECT_EQ(Scan(*follower->NewIterator({})), "");
  for (const int64_t now : {80, 0}) {
    time_->SetNow(At(now));
    Put("b", "2");
    Ok(follower->CatchUp());
    EXPECT_EQ(Scan(*follower->NewIterator({})), "b=2 ");
    time_->SetNow(At(now + 60));
    EXPECT_EQ(Get("b"), "-");
  }
}

TEST_F(ClockWentBack, ABackupAndARepairKeepTheJump) {
  Begin();
  Put("b", "2");
  const auto backups =
      BackupEngine::Open({.file_system = files_, .clock = clock_}, "/backups")
          .value();
  Ok(backups->RestoreBackup(backups->CreateBackup(*db_).value().id, "/copy"));
  EXPECT_EQ(Scan(*DB::Open(options_, "/copy").value()->NewIterator({})),
            "b=2 late=0 ");
  Put("c", "3");
  db_.reset();
  // So the repair must write a manifest.
  Ok(disk_->RemoveFile("/db/CURRENT", {}));
  Ok(DB::Repair(options_, "/db").status());
  Open(disk_);
  EXPECT_EQ(State(), "b=2 c=3 late=0 ");
}

TEST_F(ClockWentBack, TheManifestHasTheJumpOnlyUntilTheClockHasCaughtUp) {
  Begin();
  Put("c", "3", 201);
  Flush();
  EXPECT_FALSE(ManifestHasJumps());
  Put("b", "2");
  Open(disk_);
  EXPECT_TRUE(ManifestHasJumps());
  time_->SetNow(At(200));
  Open(disk_);
  EXPECT_FALSE(ManifestHasJumps());
  EXPECT_EQ(State(), "c=3 late=0 ");
}

TEST_F(ClockWentBack, ABatchShowsItsOwnNewValues) {
  Begin();
  IndexedBatch batch;
  batch.PutWithExpiry("b", "2", At(140));
  const auto snapshot = db_->GetSnapshot();
  std::string value;
  Ok(batch.Get(*db_, {}, "b", &value));
  Ok(batch.Get(*db_, {.snapshot = snapshot.get()}, "b", &value));
  const auto it = batch.NewIterator(*db_, {});
  EXPECT_EQ(Scan(*it), "b=2 late=0 ");
  Ok(it->Refresh());
  EXPECT_EQ(Scan(*it), "b=2 late=0 ");
  time_->SetNow(At(140));
  EXPECT_TRUE(absl::IsNotFound(batch.Get(*db_, {}, "b", &value)));
}

TEST_F(ClockWentBack, ARunningCompactionEndsNoNewValue) {
  options_.expire_after = absl::Seconds(60);
  Open();
  Put("a", "1", 200);
  Put("late", "0", 230);
  Flush();
  time_->SetNow(At(200));
  files_->Arm({.op = FileOp::kSync,
               .kind = IoContext::Kind::kTable,
               .effect = Fault::Effect::kShortRead,  // The call goes well.
               .on_hit = [&](const std::string&) {
                 time_->SetNow(At(80));
                 Put("b", "2");
               }});
  Compact();
  EXPECT_EQ(State(), "b=2 late=0 ");
}

TEST_F(ExpiringReads, AValueThatIsRenewedInTimeIsNeverMissing) {
  Open();
  int64_t until = 10;
  Put("lease", "v", until);
  const auto renew_during_the_read = [&] {
    clock_->before_now = [&] {
      Put("lease", "v", until + 10);
      time_->SetNow(At(std::exchange(until, until + 10)));
    };
  };
  renew_during_the_read();
  EXPECT_EQ(Get("lease"), "v");
  renew_during_the_read();
  EXPECT_EQ(Scan(), "lease=v ");
  renew_during_the_read();
  EXPECT_EQ(Get("lease", db_->GetSnapshot().get()), "v");
  EXPECT_EQ(until, 40);
}

// The state of the database at one time.
struct Expected {
  std::map<std::string, std::pair<std::string, int64_t>> values;
  int64_t now = 0;
  std::shared_ptr<const Snapshot> snapshot;
};

TEST_F(ExpiringReads, AllReadsAgreeWithAMap) {
  constexpr int kKeys = 40;
  Random random(TestSeed());
  Open();
  std::vector<std::string> keys;
  keys.reserve(kKeys);
  for (int n = 0; n < kKeys; ++n) keys.push_back(Key(n));
  const std::vector<std::string_view> views(keys.begin(), keys.end());
  const auto check = [&](const Expected& state) {
    std::vector<PinnedValue> values(kKeys);
    std::vector<absl::Status> statuses(kKeys);
    db_->MultiGet({.snapshot = state.snapshot.get()}, views, values, statuses);
    std::string wanted;
    std::string got;
    std::string got_together;
    for (size_t i = 0; i < keys.size(); ++i) {
      const auto at = state.values.find(keys[i]);
      if (at != state.values.end() && at->second.second > state.now) {
        wanted += keys[i] + "=" + at->second.first + " ";
      }
      const std::string value = Get(keys[i], state.snapshot.get());
      if (value != "-") got += keys[i] + "=" + value + " ";
      if (absl::IsNotFound(statuses[i])) continue;
      got_together += keys[i] + "=" + std::string(values[i].view()) + " ";
    }
    for (const std::string& each :
         {got, got_together, Scan(state.snapshot.get())}) {
      EXPECT_EQ(each, wanted);
    }
  };
  Expected present;
  std::vector<Expected> snapshots(3);
  for (uint64_t step = 0; step < Scaled(1500) && !HasFailure(); ++step) {
    const auto n = static_cast<int>(random.Uniform(kKeys));
    const std::string value =
        std::to_string(step) + std::string(random.Uniform(2) * 100, 'v');
    const uint64_t dice = random.Uniform(100);
    if (dice < 55) {
      const auto until = present.now + static_cast<int64_t>(random.Uniform(40));
      Put(Key(n), value, until);
      present.values[Key(n)] = {value, until};
    } else if (dice < 63) {
      Put(Key(n), value);
      present.values[Key(n)] = {value, INT64_MAX};
    } else if (dice < 68) {
      Ok(dice < 66 ? db_->Delete({}, Key(n))
                   : db_->DeleteRange({}, Key(n), Key(n + 5)));
      for (int i = 0; i < (dice < 66 ? 1 : 5); ++i) {
        present.values.erase(Key(n + i));
      }
    } else if (dice < 80) {
      present.now += static_cast<int64_t>(random.Uniform(8));
      IdleUntil(present.now);
    } else if (dice < 88) {
      dice < 87 ? Flush() : Compact();
    } else if (dice < 94) {
      Expected& slot = snapshots[random.Uniform(snapshots.size())];
      slot = present;
      if (dice < 90) slot.snapshot = db_->GetSnapshot();
    } else {
      check(present);
      for (const Expected& old : snapshots) {
        if (old.snapshot != nullptr) check(old);
      }
    }
    // A wait may have let the simulated time pass.
    time_->SetNow(At(present.now));
  }
}

}  // namespace
}  // namespace lissom::expiry_test
