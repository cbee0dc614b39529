// Options::map_tables on the machine's files.
#include <algorithm>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/transaction.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/expect_ok.h"
#include "tests/support/this_system.h"
#include "tests/util/os/posix_world.h"

namespace lissom::mapped_tables_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

// How many calls of read and its kin this thread has made.
uint64_t ReadCalls() {
  std::ifstream io("/proc/thread-self/io");
  uint64_t count = 0;
  for (std::string name; io >> name >> count && name != "syscr:";) continue;
  return count;
}

class MappedTablesTest : public PosixWorld {
 protected:
  void SetUp() override {
    PosixWorld::SetUp();
    if (!kIsLinux) GTEST_SKIP() << "needs /proc";
  }
  void Fill(bool map_tables) {
    options_.create_if_missing = true;
    options_.map_tables = map_tables;
    options_.block_cache_size = 0;
    db_ = Must(DB::Open(options_, Path("db")));
    PutKeys(*db_, 0, 1000, "value");
    Must(db_->Flush());
  }
  void TearDown() override {
    db_.reset();
    EXPECT_EQ(MappedFile(), "");
    PosixWorld::TearDown();
  }
  std::string MappedFile() const {
    const std::string name = directory_.substr(directory_.rfind('/'));
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
      if (line.find(name) != line.npos) return line.substr(line.find('/'));
    }
    return "";
  }
  static uint64_t CallsOfGets(DB& db) {
    const uint64_t before = ReadCalls();
    for (int i = 0; i < 1000; ++i) {
      EXPECT_EQ(Must(db.Get(Key(i))), "value" + Key(i));
    }
    return ReadCalls() - before;
  }

  Options options_ = OptionsOn(fs_);
  std::unique_ptr<DB> db_;
};

TEST_F(MappedTablesTest, AreOffByDefault) {
  Fill(Options().map_tables);
  EXPECT_GE(CallsOfGets(*db_), ReadCalls() == 0 ? 0u : 1000u);
  EXPECT_EQ(MappedFile(), "");
}

TEST_F(MappedTablesTest, ServeGetsWithoutSystemCallsUntilTheyAreRemoved) {
  Fill(true);
  EXPECT_LT(CallsOfGets(*db_), 10u);
  const std::string first = MappedFile();
  EXPECT_TRUE(first.ends_with(".sst")) << first;
  EXPECT_LT(CallsOfGets(*Must(DB::OpenReadOnly(options_, Path("db")))), 10u);
  PutKeys(*db_, 0, 1000, "value");
  Must(db_->CompactRange({}, {}, {}));
  Must(db_->WaitForIdle());
  EXPECT_LT(CallsOfGets(*db_), 10u);
  EXPECT_TRUE(MappedFile().ends_with(".sst")) << MappedFile();
  EXPECT_NE(MappedFile(), first);
}

TEST_F(MappedTablesTest, AreVerified) {
  Fill(true);
  Must(db_->Get(Key(0)));
  std::fstream(MappedFile()).seekp(30).put('!');
  EXPECT_TRUE(absl::IsDataLoss(db_->Get(Key(0)).status()));
}

TEST_F(MappedTablesTest, AreNotUsedByChecks) {
  Fill(true);
  Must(db_->Get(Key(0)));
  std::filesystem::resize_file(MappedFile(), 0);
  EXPECT_TRUE(absl::IsDataLoss(db_->VerifyChecksums()));
}

// Keys with merge operands and those under many range deletes need more reads,
// which are not made in batches.
TEST_F(MappedTablesTest, AreNotUsedByMultiGet) {
  Fill(true);
  Must(db_->Get(Key(0)));
  const std::string oldest = MappedFile();
  for (int i = 1000; i < 5000; i += 2) {
    Must(db_->DeleteRange({}, Key(i), Key(i + 1)));
  }
  Must(db_->Merge({}, Key(500), "operand"));
  Must(db_->Flush());
  const auto status_of = [this](const std::string& key) {
    const std::string_view keys[] = {key};
    PinnedValue values[1];
    absl::Status statuses[1];
    db_->MultiGet({}, keys, values, statuses);
    return statuses[0];
  };
  EXPECT_OK(status_of(Key(500)));
  // Later Gets use the mappings again.
  const uint64_t before = ReadCalls();
  for (int i = 0; i < 100; ++i) Must(db_->Get(Key(500)));
  EXPECT_LT(ReadCalls() - before, 10u);

  std::filesystem::resize_file(oldest, 0);
  EXPECT_TRUE(absl::IsDataLoss(status_of(Key(0))));
  EXPECT_TRUE(absl::IsDataLoss(status_of(Key(500))));
  for (const auto& file : std::filesystem::directory_iterator(Path("db"))) {
    if (file.path().extension() != ".sst") continue;
    std::filesystem::resize_file(file, 0);
  }
  EXPECT_TRUE(absl::IsDataLoss(status_of(Key(3000))));
}

TEST_F(MappedTablesTest, AreNotUsedByTheMultiGetOfATransaction) {
  Fill(true);
  Must(db_->Get(Key(0)));
  const std::unique_ptr<Transaction> transaction = db_->BeginTransaction();
  const std::string key = Key(500);
  const std::string_view keys[] = {key};
  PinnedValue values[1];
  absl::Status statuses[1];
  transaction->MultiGet({}, keys, values, statuses);
  ASSERT_OK(statuses[0]);
  EXPECT_EQ(values[0].view(), "value" + key);
  std::filesystem::resize_file(MappedFile(), 0);
  transaction->MultiGet({}, keys, values, statuses);
  EXPECT_TRUE(absl::IsDataLoss(statuses[0])) << statuses[0];
}

TEST_F(MappedTablesTest, AreNotUsedByABatchOfReads) {
  Write("f", "0123456789");
  const auto file = Must(fs_->OpenForRead(Path("f"), kContext));
  file->AllowMapping();
  char scratch[4];
  for (int i = 0; i < 2; ++i) Must(file->Read(0, 4, scratch, kContext));
  ASSERT_NE(MappedFile(), "");
  std::filesystem::resize_file(Path("f"), 0);
  ReadRequest request;
  request.size = sizeof scratch;
  request.scratch = scratch;
  file->ReadBatch({&request, 1}, kContext);
  EXPECT_OK(request.status);
  EXPECT_EQ(request.result, "");
}

TEST_F(MappedTablesTest, EndWhereTheFileEnds) {
  for (const std::string bytes : {"", "0123456789"}) {
    Write("f" + bytes, bytes);
    const auto file = Must(fs_->OpenForRead(Path("f" + bytes), kContext));
    file->AllowMapping();
    char scratch[4];
    for (size_t at = 0; at < 12; ++at) {
      // A single read maps nothing.
      EXPECT_EQ(MappedFile().empty(), at < 2 || bytes.empty());
      EXPECT_EQ(Must(file->Read(at, sizeof scratch, scratch, kContext)),
                bytes.substr(std::min(at, bytes.size()), sizeof scratch));
    }
  }
}

}  // namespace
}  // namespace lissom::mapped_tables_test
