// Sequence numbers are not used again after a crash, so a stored position never
// makes a feed skip writes.
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "db/bindings.h"
#include "db/version/manifest.h"
#include "db/version/version_edit.h"
#include "lissom/backup.h"
#include "lissom/repair.h"
#include "lissom/update_iterator.h"
#include "tests/db/read_only/writer_world.h"

namespace lissom::reserved_sequences_test {
namespace {

class ReservedSequences : public WriterWorld {
 protected:
  ReservedSequences() { Reopen(); }

  uint64_t Position() const { return writer_->LatestSequence() + 1; }
  // A "b" for each batch, a "!" for a gap, and the code of an error.
  std::string Since(uint64_t position) {
    const auto feed = writer_->GetUpdatesSince(position);
    if (!feed.ok()) return absl::StatusCodeToString(feed.status().code());
    std::string text;
    for (Update update;;) {
      const absl::StatusOr<bool> more = (*feed)->Next(&update);
      Ok(more.status());
      if (!more.value_or(false)) return text;
      if (update.kind == Update::Kind::kBatch) text += "b";
      if (update.may_have_writes) text += "!";
    }
  }
  void Stop(const CrashPolicy& policy) {
    options_.file_system = disk_ = disk_->CrashImageNow(policy);
    writer_.reset();
  }
  void LosePower() {
    Stop(CrashPolicy::SyncedOnly());
    Reopen();
  }
  void Kill() {
    Stop(CrashPolicy::Everything());
    Reopen();
  }
  void OpenAsRocksDb() {
    writer_.reset();
    writer_ = *bindings::Open(options_, "/db", {.reserves_sequences = false});
  }
  void ExpectGapAfterLostWrite() {
    Put("lost");
    const uint64_t position = Position();
    LosePower();
    Put("a");
    Put("b");
    EXPECT_EQ(Since(position), "!bb");
  }
  // Reopens the empty database as if it had used so many sequence numbers.
  void ContinueAt(uint64_t last) {
    writer_.reset();
    ManifestState state = *ReadManifest(*disk_, "/db");
    state.flushed_sequence = state.last_sequence = last;
    state.logs.clear();
    state.closed_logs.clear();
    const uint64_t number = state.min_log_number = state.NewFileNumber();
    Ok(ManifestWriter::Install(*disk_, "/db", number, {1, 2},
                               SnapshotOf(state).Encode())
           .status());
    Reopen();
  }

  std::shared_ptr<MemoryFileSystem> disk_ = memory_;
};

TEST_F(ReservedSequences, AFeedReportsAGapOnlyAfterLostWrites) {
  for (const uint64_t keep : {0, 1 << 20}) {
    options_.keep_wal_bytes = keep;
    Reopen();
    Ok(writer_->Put({.sync = true}, "stays", ""));
    const uint64_t first = Position();
    for (int i = 0; i < 3; ++i) Put("lost");
    LosePower();
    const uint64_t after_open = Position();
    for (int i = 0; i < 5; ++i) Put("new");
    EXPECT_EQ(Since(first), "bbbbb");
    EXPECT_EQ(Since(first + 1), "!bbbbb");
    EXPECT_EQ(Since(first + 3), "!bbbbb");
    EXPECT_EQ(Since(after_open), "bbbbb");
  }
}

TEST_F(ReservedSequences, AfterAKillAFeedContinuesWithoutAGap) {
  for (const uint64_t keep : {0, 1 << 20}) {
    options_.keep_wal_bytes = keep;
    Reopen();
    for (const bool changes_families : {false, true}) {
      Put("a");
      if (changes_families) {
        Ok(writer_->DropColumnFamily(*writer_->CreateColumnFamily({}, "f")));
      }
      const uint64_t position = Position();
      Kill();
      Put("b");
      EXPECT_EQ(Since(position), "b");
      EXPECT_EQ(Since(position + 1), "!b");
    }
  }
}

TEST_F(ReservedSequences, KeptLogsRememberTheGapsOfSeveralCrashes) {
  options_.keep_wal_bytes = 1 << 20;
  Reopen();
  Put("lost");
  LosePower();
  const uint64_t between = Position();
  Kill();
  Put("a");
  Reopen();
  EXPECT_EQ(Since(1), "b");
  EXPECT_EQ(Since(2), "!b");
  EXPECT_EQ(Since(between), "b");
}

TEST_F(ReservedSequences, CleanClosesAndCopiesSkipNone) {
  Put("a");
  Reopen();
  Put("b");
  const auto backups = *BackupEngine::Open({.file_system = disk_}, "/backups");
  const auto reader = *DB::OpenReadOnly(options_, "/db");
  std::string path = "/copy";
  for (DB* const source : {reader.get(), writer_.get()}) {
    Ok(source->CreateCheckpoint({}, path += "1").status());
    EXPECT_EQ((*DB::Open(options_, path))->LatestSequence(), 2u);
    Ok(backups->RestoreBackup(backups->CreateBackup(*source)->id, path += "2"));
    EXPECT_EQ((*DB::Open(options_, path))->LatestSequence(), 2u);
  }
}

TEST_F(ReservedSequences, NoneAreSkippedIfRocksDbsInterfaceHasWrittenLast) {
  Put("a");
  OpenAsRocksDb();
  Put("b");
  Kill();
  EXPECT_EQ(Position(), 3u);
  Kill();  // That session has written nothing.
  EXPECT_EQ(Position(), 3u);
  ExpectGapAfterLostWrite();
}

TEST_F(ReservedSequences, TheFirstWriteReservesThemWithSequenceZero) {
  options_.begin_at_sequence_zero = true;
  Reopen();
  Kill();
  EXPECT_EQ(Position(), 1u);
  ExpectGapAfterLostWrite();
}

TEST_F(ReservedSequences, AWriteFailsIfItsReservationFails) {
  OpenAsRocksDb();
  Reopen();
  files_->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kManifest});
  EXPECT_EQ(writer_->Put({}, "a", "").code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Position(), 1u);
  Ok(writer_->Resume());
  ExpectGapAfterLostWrite();
}

TEST_F(ReservedSequences, AnIngestionReservesThemToo) {
  OpenAsRocksDb();
  Reopen();
  Ingest("k", "1");
  Kill();
  EXPECT_GT(Position(), kSequenceBlock);
  EXPECT_EQ(writer_->Get("k").value_or(""), "1");
}

TEST_F(ReservedSequences, AResumeKeepsTheReservation) {
  FailAWrite();
  Ok(writer_->Resume());
  ExpectGapAfterLostWrite();
}

TEST_F(ReservedSequences, ARepairKeepsTheReservation) {
  Put("lost");
  Stop(CrashPolicy::SyncedOnly());
  Ok(disk_->RemoveFile("/db/CURRENT", {}));
  Ok(DB::Repair(options_, "/db").status());
  Reopen();
  Put("a");
  EXPECT_EQ(Since(2), "!b");
}

TEST_F(ReservedSequences, AFollowerContinuesAfterTheSkip) {
  Put("a");
  const auto follower = *DB::OpenReadOnly(options_, "/db");
  FailAWrite();  // Close then fails, which is an unclean end, too.
  Reopen();
  Put("b");
  Ok(follower->CatchUp());
  EXPECT_GT(follower->LatestSequence(), kSequenceBlock);
  EXPECT_EQ(follower->LatestSequence(), writer_->LatestSequence());
  EXPECT_EQ(follower->Get("a").value_or("") + follower->Get("b").value_or(""),
            "11");
}

TEST_F(ReservedSequences, TheyCostAWriteNoSync) {
  for (int session = 0; session < 3; ++session) {
    files_->ResetCounters();
    Put("a");
    EXPECT_EQ(files_->count(FileOp::kSync), 0u) << session;
    if (session == 1) FailAWrite();
    Reopen();
  }
}

TEST_F(ReservedSequences, TheLastNumbersCanStillBeUsed) {
  ContinueAt(kMaxSequence - 2);
  Put("a");
  Put("b");
  EXPECT_EQ(writer_->Put({}, "c", "").code(), absl::StatusCode::kInternal);
  Kill();
  EXPECT_EQ(writer_->LatestSequence(), kMaxSequence);
  EXPECT_EQ(writer_->Get("b").value_or(""), "1");
}

}  // namespace
}  // namespace lissom::reserved_sequences_test
