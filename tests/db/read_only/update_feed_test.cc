#include "db/read_only/update_feed.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/bindings.h"
#include "db/filename.h"
#include "db/version/version_edit.h"
#include "db/wal/log_reader.h"
#include "db/wal/log_writer.h"
#include "lissom/repair.h"
#include "tests/db/read_only/writer_world.h"
#include "tests/support/small_disk.h"
#include "util/random.h"

namespace lissom::update_feed_test {
namespace {

class FeedTest : public WriterWorld {
 protected:
  FeedTest() {
    options_.keep_wal_bytes = 1 << 20;
    Reopen();
  }

  // The first sequence of each update: a batch plain, an ingestion with "i",
  // others with "!" if they may have writes, or else "?". Then the code of the
  // error, if there is one.
  static std::string Drain(UpdateIterator& feed) {
    std::string text;
    for (Update update;;) {
      const absl::StatusOr<bool> more = feed.Next(&update);
      if (!more.ok())
        return text + absl::StatusCodeToString(more.status().code());
      if (!*more) return text;
      const char* const marks[] = {" ", "i ", "? "};
      absl::StrAppend(
          &text, update.first_sequence,
          update.may_have_writes ? "! " : marks[static_cast<int>(update.kind)]);
    }
  }
  std::string Since(uint64_t sequence) {
    const auto feed = writer_->GetUpdatesSince(sequence);
    return feed.ok() ? Drain(**feed)
                     : absl::StatusCodeToString(feed.status().code());
  }
  void PutUnlogged() { Ok(writer_->Put({.disable_wal = true}, "u", "1")); }
  ColumnFamily Create(const std::string& name) {
    return *writer_->CreateColumnFamily({}, name);
  }
  // Opens what a crash of the process would leave now.
  void Crash() {
    disk_ = disk_->Clone();
    options_.file_system = disk_;
    Reopen();
  }
  void PutAndFlush(size_t bytes) {
    Put("a", std::string(bytes, 'v'));
    Ok(writer_->Flush());
    Ok(writer_->WaitForIdle());
  }

  std::shared_ptr<MemoryFileSystem> disk_ = memory_;
};

TEST_F(FeedTest, AccountsForEverySequenceAlsoAfterARestart) {
  const auto feed = *writer_->GetUpdatesSince(0);
  EXPECT_EQ(Drain(*feed), "");
  WriteBatch batch;
  batch.Put("a", "1");
  batch.DeleteRange("b", "c");
  Ok(writer_->Write({}, batch));
  Ok(writer_->Put({.disable_wal = true}, "b", "1"));
  EXPECT_EQ(Drain(*feed), "1 3! ");
  PutAndFlush(1);
  Ingest("z", "1");
  const ColumnFamily family = *writer_->CreateColumnFamily({}, "f");
  Ok(writer_->Put({}, family, "a", "1"));
  Ok(writer_->DropColumnFamily(family));
  EXPECT_EQ(Drain(*feed), "4 5i 6? 7 8? ");
  Reopen();
  EXPECT_EQ(Drain(*feed), "CANCELLED");
  Put("c");
  Reopen();
  EXPECT_EQ(Since(2), "1 3! 4 5i 6? 7 8? 9 ");
  EXPECT_EQ(Since(7), "7 8? 9 ");
  EXPECT_EQ(Since(10), "");
  EXPECT_EQ(Since(11), "INVALID_ARGUMENT");
  Update update;
  Ok((*writer_->GetUpdatesSince(1))->Next(&update).status());
  EXPECT_EQ(update.batch.data(), batch.data());
  EXPECT_EQ(update.next_sequence, 3u);
}

TEST_F(FeedTest, TellsWritesWithoutTheLogFromOtherGaps) {
  Create("f");
  WriteBatch only_log_data;
  only_log_data.PutLogData("no key");
  Ok(writer_->Write({.disable_wal = true}, only_log_data));
  EXPECT_EQ(Since(1), "1? ");
  PutUnlogged();
  Create("g");
  Create("h");
  EXPECT_EQ(Since(1) + Since(2) + Since(3) + Since(4), "1! 2! 3? 4? ");
  Put("a");
  Create("i");
  PutUnlogged();
  for (int session = 0; session < 3; ++session) {
    const std::string skipped = session == 2 ? "8? " : "";
    EXPECT_EQ(Since(2), "2! 5 6! " + skipped) << session;
    EXPECT_EQ(Since(3), "3? 5 6! " + skipped) << session;
    EXPECT_EQ(Since(7), "7! " + skipped) << session;
    session == 0 ? Reopen() : Crash();
  }
}

TEST_F(FeedTest, AfterACrashOnlyWritesThatMayRemainCount) {
  PutUnlogged();
  Ok(writer_->Flush());
  Put("a");
  PutUnlogged();
  Create("f");  // The manifest has its sequence, but no record has.
  Crash();
  Put("b");
  EXPECT_EQ(Since(1), absl::StrCat("1! 2 3? ", kSequenceBlock + 3, " "));
}

TEST_F(FeedTest, AnyGapInALogOfAnEarlierReleaseMayHaveWrites) {
  Create("f");
  Put("a");
  EXPECT_EQ(Since(1), "1? 2 ");
  // A copy of the records has only the fields of release 0.3.0.
  const std::string path = Files(".log").front();
  const uint64_t number =
      ParseFileName(path.substr(4)).value_or(ParsedFileName{}).number;
  const auto log = *LogReader::Open(*memory_, path, LogKind::kWal, number);
  disk_ = memory_->Clone();
  Ok(disk_->RemoveFile(path, {}));
  const auto copy = *LogWriter::Create(*disk_, path, log->header(), 0);
  for (LogRecord record; log->Next(&record).value_or(false);) {
    copy->Add(record, {});
  }
  Ok(copy->Write());
  Crash();
  EXPECT_EQ(Since(1), "1! 2 3? ");
}

TEST_F(FeedTest, AResumeHidesNoWriteWithoutTheLog) {
  PutUnlogged();
  FailAWrite();
  Ok(writer_->Resume());
  Create("f");
  FailAWrite();
  Ok(writer_->Resume());
  PutUnlogged();  // No record will name it.
  files_->Arm({.op = FileOp::kAppend, .kind = IoContext::Kind::kWal});
  EXPECT_EQ(writer_->Put({}, "failed", "1").code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(Since(1), "1! 2? 3? 4? 5! ");
  Ok(writer_->Resume());
  for (int session = 0; session < 2; ++session) {
    EXPECT_EQ(Since(1), "1! 2? 3? 4? UNAVAILABLE") << session;
    EXPECT_EQ(Since(6), "6? ") << session;
    Reopen();
  }
}

TEST_F(FeedTest, ARepairHidesNoWriteWithoutTheLog) {
  PutUnlogged();
  Ok(writer_->Flush());
  Put("a");
  writer_.reset();
  Ok(memory_->RemoveFile("/db/CURRENT", {}));
  Ok(DB::Repair(options_, "/db").status());
  Reopen();
  EXPECT_EQ(writer_->Get("u").value_or(""), "1");
  EXPECT_EQ(Since(1), "1! 2 ");
}

TEST_F(FeedTest, WithoutDisableWalNoGapMayHaveWrites) {
  Random random(TestSeed());
  for (int step = 0; step < 60; ++step) {
    const ColumnFamily family = Create(absl::StrCat(step));
    if (random.OneIn(2)) Put("a");
    if (random.OneIn(2)) Ok(writer_->Put({}, family, "a", "1"));
    // The second seal takes a sequence.
    if (random.OneIn(2)) Ok(writer_->Flush({}, family));
    if (random.OneIn(2)) Ok(writer_->Flush());
    if (!random.OneIn(4)) Ok(writer_->DropColumnFamily(family));
    if (random.OneIn(3)) random.OneIn(2) ? Reopen() : Crash();
    const std::string updates = Since(1);
    ASSERT_EQ(updates.find_first_not_of("0123456789? "), std::string::npos)
        << updates;
  }
}

TEST_F(FeedTest, NeverShowsAWriteThatFailed) {
  for (const uint64_t keep : {0, 1 << 20}) {
    writer_.reset();
    Ok(DB::Destroy(options_, "/db"));
    options_.keep_wal_bytes = keep;
    Reopen();
    Put("a");
    const auto feed = *writer_->GetUpdatesSince(1);
    FailAWrite();
    EXPECT_EQ(Drain(*feed), "1 ");
    Ok(writer_->Resume());
    Put("b");
    EXPECT_EQ(Drain(*feed), "2? 3 ");
    Reopen();
    EXPECT_EQ(Since(1), keep == 0 ? "UNAVAILABLE" : "1 2? 3 ");
  }
}

TEST_F(FeedTest, APositionKeepsItsMeaningAfterPowerLoss) {
  for (const uint64_t keep : {0, 1 << 20}) {
    options_.keep_wal_bytes = keep;
    for (const bool is_logged : {true, false}) {
      for (const bool reads : {false, true}) {
        const auto feed =
            *writer_->GetUpdatesSince(writer_->LatestSequence() + 1);
        for (int i = 0; i < 3; ++i) is_logged ? Put("a") : PutUnlogged();
        const uint64_t position = writer_->LatestSequence() + 1;
        // A feed either returns the position or accepts it.
        EXPECT_EQ((reads ? Drain(*feed) : Since(position)).empty(), !reads);
        disk_ = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
        Crash();
        std::string later = absl::StrCat(position, is_logged ? "? " : "! ");
        for (int i = 0; i < 5; ++i) {
          Put("b");
          absl::StrAppend(&later, writer_->LatestSequence(), " ");
        }
        EXPECT_EQ(Since(position), later);
      }
    }
  }
}

TEST_F(FeedTest, SyncsOnceForAllWritesThatItFinds) {
  const auto syncs_of_reading = [this] {
    files_->ResetCounters();
    Since(1);
    return files_->count(FileOp::kSync);
  };
  for (int i = 0; i < 20; ++i) Put("a");
  EXPECT_EQ(syncs_of_reading(), 1u);
  EXPECT_EQ(syncs_of_reading(), 0u);
  Ok(writer_->Put({.sync = true}, "a", "1"));
  EXPECT_EQ(syncs_of_reading(), 0u);
  for (int i = 0; i < 20; ++i) PutUnlogged();
  EXPECT_EQ(syncs_of_reading(), 1u);
  EXPECT_EQ(syncs_of_reading(), 0u);
}

TEST_F(FeedTest, AfterAFailedSyncShowsOnlyWhatIsDurable) {
  Ok(writer_->Put({.sync = true}, "a", "1"));
  Put("b");
  FailAWrite();
  const auto feed = *writer_->GetUpdatesSince(1);
  EXPECT_EQ(Drain(*feed), "1 INTERNAL");
  Ok(writer_->Resume());
  EXPECT_EQ(Drain(*feed), "2 3? ");
}

TEST_F(FeedTest, ALostEndOfTheWalIsNotTakenForAGap) {
  Put("a");
  Ok(writer_->SyncWal());
  const std::string path = Files(".log").back();
  Ok(memory_->Truncate(path, kLogHeaderBytes));
  EXPECT_EQ(Since(1), "DATA_LOSS");
}

TEST_F(FeedTest, IsUnavailableWhenALogIsGone) {
  PutAndFlush(600 << 10);
  const auto feed = *writer_->GetUpdatesSince(1);
  for (int i = 0; i < 4; ++i) PutAndFlush(600 << 10);
  EXPECT_EQ(Drain(*feed), "1 UNAVAILABLE");
  EXPECT_EQ(Since(3), "UNAVAILABLE");
  EXPECT_EQ(Since(5), "5 ");
  options_.keep_wal_bytes = 0;
  Reopen();
  EXPECT_EQ(Since(5), "UNAVAILABLE");
  EXPECT_EQ(Files(".log").size(), 1u);
}

TEST_F(FeedTest, DamageIsNotTakenForWritesWithoutTheLog) {
  for (const char* key : {"a", "damaged", "b"}) Put(key);
  Damage("damaged");
  EXPECT_EQ(Since(1), "1 DATA_LOSS");
}

TEST_F(FeedTest, ContinuesAfterAnErrorAtAnyStep) {
  for (int i = 0; i < 3; ++i) PutAndFlush(5000);
  for (uint64_t skip = 0, hits = 1; hits > 0; ++skip) {
    const auto feed = *writer_->GetUpdatesSince(1);
    const uint64_t fault = files_->Arm({.skip = skip});
    std::string text = Drain(*feed);
    hits = files_->hits(fault);
    files_->DisarmAll();
    text = text.substr(0, text.find("INTERNAL")) + Drain(*feed);
    EXPECT_EQ(text, "1 2 3 ") << skip;
  }
}

TEST_F(FeedTest, KeptLogsGiveWayToWrites) {
  options_.keep_wal_bytes = 1 << 30;
  options_.max_space_bytes = 2 << 20;
  options_.write_buffer_size = 256 << 10;
  Reopen();
  for (int i = 0; i < 20; ++i) PutAndFlush(200 << 10);
  uint64_t bytes = 0;
  for (const std::string& log : Files(".log")) {
    bytes += memory_->GetFileInfo(log)->size;
  }
  EXPECT_LT(bytes, options_.max_space_bytes);
  EXPECT_EQ(Since(19), "19 20 ");
  Put("large", std::string(1500 << 10, 'v'));
  EXPECT_EQ(Since(20), "UNAVAILABLE");
}

TEST_F(FeedTest, HeldLogsGiveWayOnlyAfterTheHold) {
  options_.keep_wal_bytes = 1 << 30;
  options_.max_space_bytes = 2 << 20;
  options_.write_buffer_size = 256 << 10;
  writer_.reset();
  writer_ = *bindings::Open(options_, "/db", {.can_hold_files = true});
  for (int i = 0; i < 20; ++i) PutAndFlush(200 << 10);
  ASSERT_TRUE(bindings::HoldFiles(*writer_));
  const std::string large(1500 << 10, 'v');
  EXPECT_TRUE(absl::IsResourceExhausted(writer_->Put({}, "large", large)));
  EXPECT_EQ(Since(19), "19 20 ");
  bindings::ReleaseFiles(*writer_, /*ends_all=*/true);
  Put("large", large);
}

TEST_F(FeedTest, TailsALogOfAnyLengthAtTheSameCost) {
  const auto feed = *writer_->GetUpdatesSince(1);
  for (const int writes : {50, 500}) {
    for (int i = 0; i < writes; ++i) Put("a", std::string(1000, 'v'));
    Drain(*feed);
    Put("b");
    Drain(*feed);
    files_->ResetCounters();
    EXPECT_EQ(Drain(*feed), "");
    EXPECT_EQ(files_->count(FileOp::kRead), 0u);
    Put("c");
    EXPECT_EQ(Drain(*feed), absl::StrCat(writer_->LatestSequence(), " "));
    EXPECT_LE(files_->bytes_read(IoContext::Kind::kWal), 8u << 10);
    EXPECT_EQ(files_->count(FileOp::kOpen), 0u);
  }
}

TEST_F(FeedTest, ANewFeedForEachPollReadsALogOfAnyLengthAtTheSameCost) {
  const auto bytes_for = [this](int polls) {
    files_->ResetCounters();
    for (int i = 0; i < polls; ++i) {
      const uint64_t next = writer_->LatestSequence() + 1;
      Put("a", std::string(1000, 'v'));
      for (int reader = 0; reader < 2; ++reader) {
        EXPECT_EQ(Since(next), absl::StrCat(next, " "));
      }
      Update update;  // Of a reader that falls behind.
      Ok((*writer_->GetUpdatesSince(next / 2 + 1))->Next(&update).status());
      EXPECT_EQ(update.first_sequence, next / 2 + 1);
    }
    return files_->bytes_read(IoContext::Kind::kWal);
  };
  const uint64_t few = bytes_for(60);
  EXPECT_LE(bytes_for(600), 13 * few);
}

// The key of each write is its sequence. So the database itself says what a
// feed must show.
class KeptLogsFeed : public FeedTest {
 protected:
  WriteBatch BatchOf(uint64_t sequence, const std::string& value) const {
    WriteBatch batch;
    batch.Put(absl::StrCat(sequence), value);
    batch.PutLogData(padding_);
    return batch;
  }
  absl::Status Append(const std::string& value, bool sync = false) {
    WriteBatch batch = BatchOf(writer_->LatestSequence() + 1, value);
    return writer_->Write({.sync = sync}, batch);
  }
  void Flush() {
    Ok(writer_->Flush());
    Ok(writer_->WaitForIdle());
  }

  // Those that a write may have, and the next one. Recovery skips billions of
  // sequences after lost records.
  std::vector<uint64_t> Sequences() const {
    std::vector<uint64_t> all;
    const uint64_t latest = writer_->LatestSequence();
    for (uint64_t n = 1; n <= latest + 1; ++n) {
      if (n > last_before_cut_) n = std::max(n, latest);
      all.push_back(n);
    }
    return all;
  }
  // Is this a position that only writes which the power cut has undone lead to?
  bool IsAfterLostWrites(uint64_t position) const {
    return position > recovered_ && position <= skipped_to_ &&
           (position - recovered_ - 1) % kSequenceBlock != 0;
  }
  // Is the update the write that the database has, or a gap where it has none?
  bool Agrees(const Update& update) {
    for (const uint64_t n : Sequences()) {
      if (n < update.first_sequence || n >= update.next_sequence) continue;
      std::string value;
      const absl::Status status = writer_->Get({}, absl::StrCat(n), &value);
      const bool agrees =
          update.kind == Update::Kind::kBatch
              ? status.ok() && update.batch.data() == BatchOf(n, value).data()
              : absl::IsNotFound(status) &&
                    update.may_have_writes ==
                        IsAfterLostWrites(update.first_sequence);
      if (!agrees) return false;
    }
    return true;
  }
  // Checks a feed that must have no gap, and must end with the latest write or
  // with kUnavailable. Returns true in the first case.
  bool Reaches(uint64_t next) {
    const auto feed = writer_->GetUpdatesSince(next);
    absl::StatusOr<bool> more = true;
    if (!feed.ok()) more = feed.status();
    for (Update update; more.ok(); next = update.next_sequence) {
      more = (*feed)->Next(&update);
      if (!more.value_or(false)) break;
      EXPECT_EQ(update.first_sequence, next)
          << "at " << next << ": kind " << static_cast<int>(update.kind);
      EXPECT_TRUE(Agrees(update))
          << "at " << next << ": kind " << static_cast<int>(update.kind);
    }
    EXPECT_TRUE(more.ok() ? next == writer_->LatestSequence() + 1
                          : absl::IsUnavailable(more.status()))
        << "at " << next << ": " << more.status();
    return more.ok();
  }
  // Checks the feeds from all sequences. Returns the first one that is whole.
  uint64_t CheckFeeds() {
    uint64_t first = 0;
    for (const uint64_t n : Sequences()) {
      if (Reaches(n) && first == 0) first = n;
    }
    return first;
  }

  // Flushes, a restart, and a failed write that a Resume abandons.
  void WriteHistory(bool sync) {
    for (int round = 0; round < 4; ++round) {
      for (int i = 0; i < 2; ++i) Ok(Append("before", sync));
      if (round == 1) {
        Reopen();
      } else if (round == 2) {
        files_->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kWal});
        EXPECT_EQ(Append("failed", true).code(), absl::StatusCode::kInternal);
        Ok(writer_->Resume());
      } else {
        Flush();
      }
    }
  }
  // Cuts the power at each step of that history. `whole`: no feed may fail.
  void CutAtEachStep(uint64_t keep, bool sync, bool whole) {
    const uint64_t seed = TestSeed();
    options_.keep_wal_bytes = keep;
    Reopen();
    const size_t first = memory_->operation_count();
    WriteHistory(sync);
    ASSERT_EQ(CheckFeeds() == 1, keep > 9 * padding_.size());
    last_before_cut_ = writer_->LatestSequence();
    writer_.reset();
    CrashReplayer replayer(*memory_);
    for (size_t cut = first + seed % ScaledStride();
         cut <= memory_->operation_count(); cut += ScaledStride()) {
      replayer.AdvanceTo(cut);
      for (const CrashPolicy& policy :
           {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
            CrashPolicy::Torn(seed + cut)}) {
        SCOPED_TRACE(absl::StrCat("cut ", cut, " after ",
                                  ToString(memory_->operation(cut - 1)), ", ",
                                  ToString(policy)));
        options_.file_system = replayer.Image(policy);
        recovered_ = (*DB::OpenReadOnly(options_, "/db"))->LatestSequence();
        CheckAfterCut(whole);
      }
    }
  }
  void CheckAfterCut(bool whole) {
    Reopen();
    ASSERT_NE(writer_, nullptr);
    skipped_to_ = writer_->LatestSequence();
    CheckFeeds();
    Ok(Append("after"));
    EXPECT_LE(CheckFeeds(), whole ? 1 : writer_->LatestSequence());
  }

  std::string padding_ = std::string(3000, 'p');  // Only logs have it.
  uint64_t last_before_cut_ = UINT64_MAX;
  uint64_t recovered_ = 0;  // The last write that has survived the cut.
  uint64_t skipped_to_ = 0;
};

TEST_F(KeptLogsFeed, APowerCutTakesNoSyncedWriteFromIt) {
  CutAtEachStep(1 << 20, /*sync=*/true, /*whole=*/true);
}

TEST_F(KeptLogsFeed, APowerCutThatTearsLogsLeavesNoSilentGap) {
  CutAtEachStep(1 << 20, /*sync=*/false, /*whole=*/false);
}

TEST_F(KeptLogsFeed, APowerCutWhileLogsAreRemovedLeavesNoSilentGap) {
  CutAtEachStep(10'000, /*sync=*/false, /*whole=*/false);
}

TEST_F(KeptLogsFeed, ASecondPowerCutBringsNoLostWriteBack) {
  for (const char* value : {"stays", "torn"}) Ok(Append(value));
  Ok(writer_->Flush({.wait = false}));
  for (int i = 0; i < 2; ++i) Ok(Append("in the next log"));
  last_before_cut_ = writer_->LatestSequence();
  const std::shared_ptr<MemoryFileSystem> image = memory_->Clone();
  const std::string log = Files(".log").front();
  Ok(image->Truncate(log, image->GetBytes(log)->find("torn")));
  const size_t first = image->operation_count();
  options_.file_system = image;
  Reopen();
  ASSERT_TRUE(absl::IsNotFound(writer_->Get("3").status()));
  writer_.reset();
  recovered_ = 1;
  for (size_t cut = first; cut <= image->operation_count(); ++cut) {
    SCOPED_TRACE(cut);
    options_.file_system = image->CrashImage(cut, CrashPolicy::SyncedOnly());
    CheckAfterCut(/*whole=*/false);
  }
}

TEST_F(KeptLogsFeed, LogsGiveWayOnAFullDisk) {
  options_.keep_wal_bytes = 1 << 30;
  options_.write_buffer_size = 64 << 10;
  padding_.assign(50 << 10, 'p');
  for (const bool tells : {true, false}) {
    SCOPED_TRACE(tells ? "free bytes are known" : "free bytes are unknown");
    const auto disk = std::make_shared<SmallDisk>(1 << 20);
    disk->set_tells_free_bytes(tells);
    options_.file_system = disk;
    Reopen();
    // More than fits.
    for (int i = 0; i < 30 && !HasFailure(); ++i) {
      SCOPED_TRACE(i);
      Ok(Append("fits"));
      Flush();
      EXPECT_TRUE(i != 2 || Reaches(1));
    }
    EXPECT_GT(CheckFeeds(), 1u);
    // Other programs take the rest.
    disk->set_capacity(disk->used());
    Reopen();
    ASSERT_NE(writer_, nullptr);
    Ok(Append("in the place of kept logs"));
    CheckFeeds();
    absl::Status status;
    for (int i = 0; i < 30 && status.ok(); ++i) {
      disk->set_capacity(disk->used());
      status = Append("until nothing is left");
    }
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    const uint64_t refused = writer_->LatestSequence() + 1;
    EXPECT_GE(CheckFeeds(), refused - 1);
    disk->set_capacity(4 << 20);
    Ok(writer_->Resume());
    Ok(Append("with space again"));
    Flush();
    EXPECT_LE(CheckFeeds(), refused);
  }
}

}  // namespace
}  // namespace lissom::update_feed_test
