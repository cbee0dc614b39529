#include "db/follower/update_feed.h"

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/db/follower/writer_world.h"

namespace lissom::update_feed_test {
namespace {

class FeedTest : public WriterWorld {
 protected:
  FeedTest() {
    options_.keep_wal_bytes = 1 << 20;
    Reopen();
  }

  // The first sequence of each update: a batch plain, an ingestion with "i",
  // others with "?". Then the code of the error, if there is one.
  static std::string Drain(UpdateIterator& feed) {
    std::string text;
    for (Update update;;) {
      const absl::StatusOr<bool> more = feed.Next(&update);
      if (!more.ok())
        return text + absl::StatusCodeToString(more.status().code());
      if (!*more) return text;
      const char* const marks[] = {" ", "i ", "? "};
      absl::StrAppend(&text, update.first_sequence,
                      marks[static_cast<int>(update.kind)]);
    }
  }
  std::string Since(uint64_t sequence) {
    const auto feed = writer_->GetUpdatesSince(sequence);
    return feed.ok() ? Drain(**feed)
                     : absl::StatusCodeToString(feed.status().code());
  }
  void PutAndFlush(size_t bytes) {
    Put("a", std::string(bytes, 'v'));
    Ok(writer_->Flush());
    Ok(writer_->WaitForIdle());
  }
};

TEST_F(FeedTest, AccountsForEverySequenceAlsoAfterARestart) {
  const auto feed = *writer_->GetUpdatesSince(0);
  EXPECT_EQ(Drain(*feed), "");
  WriteBatch batch;
  batch.Put("a", "1");
  batch.DeleteRange("b", "c");
  Ok(writer_->Write({}, batch));
  Ok(writer_->Put({.disable_wal = true}, "b", "1"));
  EXPECT_EQ(Drain(*feed), "1 3? ");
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
  EXPECT_EQ(Since(2), "1 3? 4 5i 6? 7 8? 9 ");
  EXPECT_EQ(Since(7), "7 8? 9 ");
  EXPECT_EQ(Since(10), "");
  EXPECT_EQ(Since(11), "INVALID_ARGUMENT");
  Update update;
  Ok((*writer_->GetUpdatesSince(1))->Next(&update).status());
  EXPECT_EQ(update.batch.data(), batch.data());
  EXPECT_EQ(update.next_sequence, 3u);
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

}  // namespace
}  // namespace lissom::update_feed_test
