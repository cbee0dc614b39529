// A repair tells the files of its database from those of others, even if the
// manifest or the header of a WAL is corrupt.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "db/wal/log_format.h"
#include "gtest/gtest.h"
#include "lissom/repair.h"
#include "lissom/status.h"
#include "tests/db/backup/db_on_disk.h"

namespace lissom::file_identity_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.
using Disk = std::shared_ptr<MemoryFileSystem>;

class FileIdentityTest : public testing::Test {
 protected:
  FileIdentityTest() {
    options_.min_blob_size = 100;
    db_ = Create(options_);
    PutKeys(*db_, 0, 5, std::string(100, 'v'));
    Must(db_->Flush());
    // It has a similar history, and so the same file numbers.
    Options options = OptionsOn(other_);
    options.min_blob_size = 100;
    const auto other = Create(options);
    PutKeys(*other, 1000, 1005, std::string(100, 'f'));
    Must(other->Flush());
    PutKeys(*other, 2000, 2010, "foreign");
  }

  // Merges show whether each record is applied exactly once.
  void Merge(const ColumnFamily& family, int count) {
    for (int i = 0; i < count; ++i) {
      Must(db_->Merge({.sync = true}, family, "list", Key(i)));
    }
  }
  void Merge(int count) { Merge(db_->DefaultColumnFamily(), count); }
  static void Remove(const Disk& disk, const char* text) {
    for (const std::string& path : FilesWith(*disk, "/db/", text)) {
      Must(disk->RemoveFile(path, {}));
    }
  }
  void CopyForeign(const char* type, const Disk& disk, const std::string& to) {
    const std::string from = FilesWith(*other_, type).front();
    Must(disk->SetBytes(to, Must(other_->GetBytes(from))));
  }
  static std::string LogWithRecords(const Disk& disk) {
    for (const std::string& path : FilesWith(*disk, ".log")) {
      if (Must(disk->GetBytes(path)).find("list") != std::string::npos) {
        return path;
      }
    }
    return "";
  }
  static Content Repaired(const Disk& disk) {
    Must(DB::Repair(OptionsOn(disk), "/db"));
    return ContentAt(OptionsOn(disk), "/db");
  }
  void ExpectEachFlipIsRepaired(bool has_manifest) {
    const Content content = ContentOf(*db_);
    // Each byte, and all positions within a byte.
    for (size_t bit = 0; bit < 8 * (kLogHeaderBytes + 8); bit += 7) {
      const Disk disk = disk_->Clone();
      const std::string log = LogWithRecords(disk);
      if (bit / 8 >= static_cast<uint8_t>(Must(disk->GetBytes(log))[12])) break;
      if (!has_manifest) Remove(disk, "MANIFEST");
      Must(disk->FlipBit(log, bit));
      ASSERT_EQ(Repaired(disk), content) << bit;
    }
  }
  Disk WithZerosInLog(size_t count) {
    Disk disk = disk_->Clone();
    const std::string log = LogWithRecords(disk);
    Must(disk->SetBytes(
        log, Must(disk->GetBytes(log)).replace(0, count, count, '\0')));
    return disk;
  }

  Disk disk_ = std::make_shared<MemoryFileSystem>();
  Disk other_ = std::make_shared<MemoryFileSystem>();
  Options options_ = OptionsOn(disk_);
  std::unique_ptr<DB> db_;
};

TEST_F(FileIdentityTest, LeavesOutAForeignTableIfAWalOrManifestHeaderIsLeft) {
  for (const char* const name : {"/db/000002.sst", "/db/000090.sst"}) {
    for (const char* const gone : {"MANIFEST", ".log"}) {
      const Disk disk = disk_->Clone();
      CopyForeign(".sst", disk, name);
      const std::string bytes = Must(disk->GetBytes(name));
      Must(disk->Truncate(FilesWith(*disk, "MANIFEST")[0], kLogHeaderBytes));
      Remove(disk, gone);
      const RepairReport report = Must(DB::Repair(OptionsOn(disk), "/db"));
      EXPECT_THAT(report.hurt.front().reason, testing::HasSubstr(name + 4));
      EXPECT_EQ(ContentAt(OptionsOn(disk), "/db"), ContentOf(*db_));
      EXPECT_EQ(Must(disk->GetBytes(name)), bytes);
    }
  }
}

TEST_F(FileIdentityTest, ChangesNothingIfTheOriginIsAmbiguous) {
  for (const std::string type : {".sst", ".log"}) {
    const Disk disk = disk_->Clone();
    Remove(disk, "MANIFEST");
    if (type == ".sst") Remove(disk, ".log");
    CopyForeign(type.c_str(), disk, "/db/000090" + type);
    const auto before = BytesOf(*disk);
    const absl::Status status = DB::Repair(OptionsOn(disk), "/db").status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    EXPECT_THAT(status.ToString(), testing::HasSubstr("000090" + type));
    EXPECT_EQ(BytesOf(*disk), before);
    Remove(disk, "000090");
    EXPECT_EQ(Repaired(disk), ContentOf(*db_));
  }
}

TEST_F(FileIdentityTest, AForeignWalDoesNotOutvoteAllTables) {
  const Disk disk = disk_->Clone();
  Remove(disk, "MANIFEST");
  Remove(disk, ".log");
  CopyForeign(".log", disk, "/db/000090.log");
  const auto before = BytesOf(*disk);
  const absl::Status status = DB::Repair(OptionsOn(disk), "/db").status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_EQ(BytesOf(*disk), before);
}

TEST_F(FileIdentityTest, LeavesOutAForeignWalWithTheNameOfItsOwn) {
  const Content flushed = ContentOf(*db_);
  Merge(1);
  const Disk disk = disk_->Clone();
  const std::string log = LogWithRecords(disk);
  Must(disk->SetBytes(log, Must(other_->GetBytes(log))));
  EXPECT_EQ(Repaired(disk), flushed);
}

TEST_F(FileIdentityTest, AFlippedBitInTheHeaderOfAWalLosesNothing) {
  Merge(30);
  ExpectEachFlipIsRepaired(/*has_manifest=*/true);
  ExpectEachFlipIsRepaired(/*has_manifest=*/false);
}

TEST_F(FileIdentityTest, TheLongerHeaderAfterACrashIsRepairedToo) {
  options_.file_system = disk_ = disk_->Clone();
  db_ = Create(options_);
  const ColumnFamily ahead = Must(db_->CreateColumnFamily(options_, "ahead"));
  Merge(10);
  Merge(ahead, 10);
  Must(db_->Flush({}, ahead));
  Merge(ahead, 10);
  ExpectEachFlipIsRepaired(/*has_manifest=*/true);
}

TEST_F(FileIdentityTest, TheManifestStandsInForAWipedHeader) {
  Merge(10);
  const ColumnFamily ahead = Must(db_->CreateColumnFamily(options_, "ahead"));
  Merge(ahead, 10);
  Must(db_->Flush({}, ahead));
  Merge(ahead, 10);
  Content content = ContentOf(*db_);
  EXPECT_EQ(Repaired(WithZerosInLog(kLogHeaderBytes)), content);
  // Without the first record, only its operand is missing.
  content[{"default", "list"}].erase(0, Key(0).size() + 1);
  EXPECT_EQ(Repaired(WithZerosInLog(kLogHeaderBytes + 12)), content);
}

}  // namespace
}  // namespace lissom::file_identity_test
