// Repairs of whole databases. Each one is checked in the same way: the database
// opens, every key that reads differently is in the report, and no file is
// gone.
#include "lissom/repair.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/open/beside_writer.h"
#include "db/wal/log_format.h"
#include "db/wal/log_reader.h"
#include "gtest/gtest.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/by_length.h"
#include "util/random.h"

namespace lissom::repair_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.
using absl::StatusCode;
using Kind = HurtRange::Kind;
using Disk = std::shared_ptr<MemoryFileSystem>;

size_t Count(const RepairReport& report, Kind kind) {
  return static_cast<size_t>(
      std::count_if(report.hurt.begin(), report.hurt.end(),
                    [kind](const HurtRange& its) { return its.kind == kind; }));
}

// kUnconfirmed does not count, because it covers all keys.
bool IsReported(const RepairReport& report, const Content::key_type& key) {
  return std::any_of(
      report.hurt.begin(), report.hurt.end(), [&key](const HurtRange& range) {
        return range.kind != Kind::kUnconfirmed &&
               (range.family.empty() || range.family == key.first) &&
               range.first.value_or(key.second) <= key.second &&
               key.second <= range.last.value_or(key.second);
      });
}

void RemoveAll(MemoryFileSystem& disk, const char* text) {
  for (const std::string& path : FilesWith(disk, text)) {
    Must(disk.RemoveFile(path, {}));
  }
  Must(disk.SyncDirectory("/db"));
}

class RepairTest : public testing::Test {
 protected:
  void Compact() { Must(db_->CompactRange({}, std::nullopt, std::nullopt)); }
  void Close() {
    content_ = ContentOf(*db_);
    Must(db_->Close());
  }
  void Ingest(const ColumnFamily& family, const std::string& key,
              const std::string& value) {
    const auto file = Must(SstFileWriter::Create(options_, "/file"));
    Must(file->Put(key, value));
    Must(file->Finish());
    const std::pair<ColumnFamily, std::string> files[] = {{family, "/file"}};
    Must(db_->IngestExternalFiles({.move_files = true}, files));
  }
  // Tables in two levels and a log, with all kinds of changes.
  void FillAndClose() {
    const ColumnFamily other = Must(db_->CreateColumnFamily(options_, "other"));
    PutKeys(*db_, 0, 200, "old");
    Must(db_->Merge({}, "list", "a"));
    Must(db_->Put({}, other, "first", "x"));
    Must(db_->Flush());
    Compact();
    PutKeys(*db_, 50, 150, "new");
    Must(db_->DeleteRange({}, Key(10), Key(20)));
    Must(db_->Delete({}, Key(30)));
    Must(db_->Merge({}, "list", "b"));
    Must(db_->Flush());
    Must(db_->Merge({}, "list", "c"));
    Must(db_->DeleteRange({}, Key(60), Key(70)));
    Must(db_->Put({}, other, "second", "x"));
    Close();
  }

  // The files of the open database, without the last edit of its manifest.
  Disk WithoutLastEdit() {
    content_ = ContentOf(*db_);
    Disk disk = disk_->Clone();
    const std::string path = FilesWith(*disk, "MANIFEST")[0];
    Must(disk->Truncate(path, Must(disk->GetBytes(path)).size() - 1));
    return disk;
  }

  // Repairs and checks. Sets changed_ to the number of keys that differ.
  RepairReport Repair(const Disk& disk) {
    const auto before = BytesOf(*disk);
    Options options = options_;
    options.file_system = disk;
    RepairReport report = Must(DB::Repair(options, "/db"));
    const auto after = BytesOf(*disk);
    for (const auto& [path, bytes] : before) {
      if (path.starts_with("/db/lost")) continue;
      const auto moved = after.find(report.lost_directory + path.substr(3));
      EXPECT_TRUE((moved != after.end() ? moved->second : after.at(path)) ==
                  bytes)
          << path;
    }
    Check(options, report);
    return report;
  }
  void Check(const Options& options, const RepairReport& report) {
    Content both = ContentAt(options, "/db");
    for (const auto& [key, value] : content_) {
      const auto [entry, is_missing] = both.emplace(key, value);
      if (!is_missing && entry->second == value) both.erase(entry);
    }
    changed_ = both.size();
    for (const auto& [key, value] : both) {
      ASSERT_TRUE(IsReported(report, key)) << key.first << " " << key.second;
    }
  }
  // Nothing may be lost, and the report must not say so either.
  void ExpectExactWithoutManifest(const Disk& disk) {
    RemoveAll(*disk, "MANIFEST");
    const RepairReport report = Repair(disk);
    EXPECT_EQ(changed_, 0u);
    EXPECT_EQ(Count(report, Kind::kUnconfirmed), 1u);
    EXPECT_EQ(report.hurt.size(), 1u) << report.hurt.front().reason;
  }

  Disk disk_ = std::make_shared<MemoryFileSystem>();
  Options options_ = OptionsOn(disk_);
  std::unique_ptr<DB> db_ = Create(options_);
  Content content_;
  size_t changed_ = 0;
};

TEST_F(RepairTest, LeavesAloneWhatItCannotOrNeedNotRepair) {
  EXPECT_EQ(DB::Repair(options_, "/db").status().code(),
            StatusCode::kFailedPrecondition);
  FillAndClose();
  for (const char* name : {"/empty", "/rocks", "/foreign", "/unfinished"}) {
    Must(disk_->CreateDirectory(name));
  }
  Must(disk_->SetBytes("/rocks/CURRENT", "MANIFEST-000005\n"));
  Must(disk_->SetBytes("/foreign/000007.sst", std::string(100, 'x')));
  Must(
      disk_->SetBytes("/unfinished/CURRENT", "lissom unfinished checkpoint\n"));
  const auto before = BytesOf(*disk_);
  EXPECT_FALSE(Must(DB::Repair(options_, "/db")).repaired);
  for (const char* path : {"/absent", "/empty", "/rocks", "/foreign", ""}) {
    EXPECT_EQ(DB::Repair(options_, path).status().code(),
              StatusCode::kInvalidArgument)
        << path;
  }
  EXPECT_EQ(DB::Repair(options_, "/unfinished").status().code(),
            StatusCode::kFailedPrecondition);
  EXPECT_TRUE(BytesOf(*disk_) == before);
}

TEST_F(RepairTest, LosesNothingWithCurrentOrTheManifest) {
  FillAndClose();
  const Disk without_current = disk_->Clone();
  RemoveAll(*without_current, "CURRENT");
  EXPECT_TRUE(Repair(without_current).hurt.empty());
  const std::string manifest = FilesWith(*disk_, "MANIFEST")[0];
  const size_t size = Must(disk_->GetBytes(manifest)).size();
  for (size_t at = 0; at < size; at += 41) {
    for (const bool cut : {false, true}) {
      const Disk disk = disk_->Clone();
      Must(cut ? disk->Truncate(manifest, at)
               : disk->FlipBit(manifest, 8 * at));
      Repair(disk);
      ASSERT_EQ(changed_, 0u) << at << (cut ? " cut" : " flipped");
    }
  }
  ExpectExactWithoutManifest(disk_);
}

// No file shows that the table with the delete has existed.
TEST_F(RepairTest, WithoutAManifestTheReportNamesAllKeys) {
  Must(db_->Put({}, "deleted", "x"));
  Must(db_->Flush());
  Must(db_->Delete({}, "deleted"));
  Must(db_->Flush());
  Close();
  Must(disk_->RemoveFile(FilesWith(*disk_, ".sst").back(), {}));
  RemoveAll(*disk_, "MANIFEST");
  const RepairReport report = Must(DB::Repair(options_, "/db"));
  EXPECT_TRUE(std::ranges::any_of(report.hurt, [](const HurtRange& range) {
    return range.kind == Kind::kUnconfirmed && range.family.empty() &&
           !range.first.has_value() && !range.last.has_value();
  }));
}

TEST_F(RepairTest, ReportsAllThatAnyDamageChanges) {
  FillAndClose();
  Random random(TestSeed());
  std::vector<std::string> paths = FilesWith(*disk_, ".sst");
  paths.push_back(FilesWith(*disk_, ".log").back());
  for (const std::string& path : paths) {
    const size_t size = Must(disk_->GetBytes(path)).size();
    for (int how = 0; how < 9; ++how) {
      const Disk disk = disk_->Clone();
      const uint64_t at = random.Uniform(size);
      SCOPED_TRACE(path + " " + std::to_string(how) + " " + std::to_string(at));
      Must(how == 0  ? disk->RemoveFile(path, {})
           : how < 3 ? disk->Truncate(path, at)
                     : disk->FlipBit(path, 8 * at));
      if (how > 6 && path.ends_with(".sst")) RemoveAll(*disk, "MANIFEST");
      ASSERT_TRUE(Repair(disk).repaired);
    }
  }
}

TEST_F(RepairTest, SavesTheGoodBlocksWithOrWithoutAnIndex) {
  for (const Compression& codec : {Compression::None(), Compression::Zstd(1)}) {
    Must(db_->Close());
    Must(DB::Destroy(options_, "/db"));
    options_.compression = {codec};
    options_.filter_policy = FilterPolicy::Bloom(64);  // Several partitions.
    options_.write_buffer_size = 1 << 20;
    db_ = Create(options_);
    PutKeys(*db_, 0, 2500, "value");
    Must(db_->Flush());
    Close();
    const std::string table = FilesWith(*disk_, ".sst")[0];
    const size_t size = Must(disk_->GetBytes(table)).size();
    // A data block, a partition, the footer.
    for (const size_t at : {size_t{2000}, size - 12000, size - 1}) {
      const Disk disk = disk_->Clone();
      Must(disk->FlipBit(table, 8 * at));
      const RepairReport report = Repair(disk);
      EXPECT_EQ(report.hurt.size(), at == 2000 ? 1u : 0u) << at;
      EXPECT_LT(changed_, 100u);
      EXPECT_FALSE(IsReported(report, {"default", Key(2000)}));
    }
  }
}

TEST_F(RepairTest, NamesTheKeysOfLostRangeDeletes) {
  PutKeys(*db_, 0, 3000, "");
  Must(db_->Flush());
  WriteBatch ranges;  // So many that a table divides them.
  for (int i = 0; i < 3000; i += 2) ranges.DeleteRange(Key(i), Key(i + 1));
  Must(db_->Write({}, ranges));
  Must(db_->Flush());
  Close();
  Must(disk_->FlipBit(FilesWith(*disk_, ".sst").back(), uint64_t{8} * 5000));
  EXPECT_FALSE(IsReported(Repair(disk_), {"default", Key(2900)}));
  EXPECT_GT(changed_, 0u);
}

TEST_F(RepairTest, SavesTheRecordsAfterADamagedOne) {
  for (int i = 0; i < 10; ++i) Must(db_->Put({}, Key(i), "value"));
  Close();
  Must(disk_->FlipBit(FilesWith(*disk_, ".log").back(), uint64_t{8} * 110));
  EXPECT_EQ(Count(Repair(disk_), Kind::kLost), 1u);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, TakesTheInputsOrTheOutputsOfACompaction) {
  Must(db_->Close());
  options_.target_file_size_base = 16 << 10;
  db_ = Create(options_);
  for (const char* operand : {"a", "b", "c"}) {
    PutKeys(*db_, 0, *operand == 'a' ? 300 : 1, std::string(100, *operand));
    if (*operand == 'c') Must(db_->DeleteRange({}, Key(100), Key(150)));
    Must(db_->Merge({}, "list", operand));
    Must(db_->Flush());
  }
  const size_t begin = disk_->operation_count();
  Compact();
  content_ = ContentOf(*db_);
  ASSERT_GT(FilesWith(*disk_, ".sst").size(), 1u);
  CrashReplayer replayer(*disk_);
  for (size_t n = begin; n <= disk_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy :
         {CrashPolicy::Everything(), CrashPolicy::RandomSubset(n)}) {
      const Disk image = replayer.Image(policy);
      RemoveAll(*image, "MANIFEST");
      Repair(image);
      ASSERT_EQ(changed_, 0u) << n;
    }
  }
}

// Like tables of earlier releases, a copy does not say what it replaces.
TEST_F(RepairTest, CountsAnOperandOnceThatTwoTablesHave) {
  Must(db_->Merge({}, "list", "a"));
  Must(db_->Flush());
  Close();
  Must(disk_->SetBytes("/db/000099.sst",
                       Must(disk_->GetBytes(FilesWith(*disk_, ".sst")[0]))));
  RemoveAll(*disk_, "MANIFEST");
  EXPECT_EQ(Count(Repair(disk_), Kind::kOlderValues), 1u);
  EXPECT_EQ(changed_, 0u);
}

TEST_F(RepairTest, DoesNotReplayWhatATableHas) {
  const ColumnFamily idle = Must(db_->CreateColumnFamily(options_, "idle"));
  Must(db_->Put({}, idle, "first", "x"));
  Must(db_->Flush());
  Must(db_->Put({}, idle, "keeps the log", "x"));
  for (const char* operand : {"a", "b"}) {
    Must(db_->Merge({}, "list", operand));
    Must(db_->Flush({}, db_->DefaultColumnFamily()));
  }
  Compact();
  Must(db_->Merge({}, "list", "c"));
  Close();
  ExpectExactWithoutManifest(disk_);
}

TEST_F(RepairTest, FindsFamiliesByTheirTables) {
  const ColumnFamily dropped = Must(db_->CreateColumnFamily(options_, "twice"));
  Must(db_->Put({}, dropped, "dropped", "x"));
  Must(db_->Flush());
  const std::string table = FilesWith(*disk_, ".sst")[0];
  const std::string bytes = Must(disk_->GetBytes(table));
  Must(db_->DropColumnFamily(dropped));
  ColumnFamilyOptions reverse;
  reverse.comparator = ReverseBytewiseComparator();
  const ColumnFamily anew = Must(db_->CreateColumnFamily(reverse, "twice"));
  Must(db_->PutWithExpiry({}, anew, "expired", "x", absl::FromUnixSeconds(1)));
  Must(db_->PutWithExpiry({}, anew, "lives", "x",
                          absl::UnixEpoch() + absl::Hours(2000000)));
  Must(db_->Flush());
  Must(db_->Put({}, Must(db_->CreateColumnFamily({}, "unflushed")), "k", "x"));
  Close();
  Must(disk_->SetBytes(table, bytes));
  RemoveAll(*disk_, "MANIFEST");
  const RepairReport report = Must(DB::Repair(options_, "/db"));
  options_.column_families["twice"] = reverse;
  Check(options_, report);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, NeedsTheComparatorsAndMergeOperators) {
  ColumnFamilyOptions odd;
  odd.comparator = std::make_shared<ByLength>();
  Must(db_->Put({}, Must(db_->CreateColumnFamily(odd, "odd")), "k", "x"));
  Must(db_->Flush());
  Must(db_->Merge({}, "list", "a"));
  Close();
  RemoveAll(*disk_, "MANIFEST");
  const auto before = BytesOf(*disk_);
  const auto error = [](const Options& options) {
    return DetailOf(DB::Repair(options, "/db").status())
        .value_or(ErrorDetail{});
  };
  EXPECT_EQ(error(options_).kind, ErrorKind::kComparator);
  options_.column_families["odd"] = odd;
  Options without = options_;
  without.merge_operator = nullptr;
  EXPECT_EQ(error(without).kind, ErrorKind::kMergeOperator);
  EXPECT_TRUE(BytesOf(*disk_) == before);
  ExpectExactWithoutManifest(disk_);
}

TEST_F(RepairTest, PlacesIngestedTablesBelowAllOthers) {
  Must(db_->Put({}, "both", "older"));
  for (const char* value : {"first", "second"}) {
    Ingest(db_->DefaultColumnFamily(), "twice", value);
  }
  Ingest(db_->DefaultColumnFamily(), "both", "newer");
  Close();
  const Disk with_manifest = disk_->Clone();
  const std::string table = FilesWith(*disk_, ".sst").back();
  Must(with_manifest->Truncate(table, Must(disk_->GetBytes(table)).size() - 1));
  EXPECT_TRUE(Repair(with_manifest).hurt.empty());
  RemoveAll(*disk_, "MANIFEST");
  EXPECT_EQ(Count(Repair(disk_), Kind::kLost), 3u);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, DoesNotGuessTheFamilyOfAnIngestedTable) {
  const ColumnFamily other = Must(db_->CreateColumnFamily({}, "other"));
  Must(db_->Put({}, other, "a", "x"));
  Must(db_->Flush());
  Ingest(other, "b", "x");
  Close();
  RemoveAll(*disk_, "MANIFEST");
  Repair(disk_);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, ReportsAnIngestedTableOfAFamilyThatNoFileNames) {
  Ingest(Must(db_->CreateColumnFamily({}, "other")), "b", "x");
  Close();
  RemoveAll(*disk_, "MANIFEST");
  EXPECT_TRUE(IsReported(Repair(disk_), {"other", "b"}));
}

// A put is flushed, but another family keeps its log. Then a delete that is in
// no log meets it in a compaction, so no table shows that it was flushed.
class KeptLogTest : public RepairTest {
 protected:
  KeptLogTest() {
    const ColumnFamily other = Must(db_->CreateColumnFamily({}, "other"));
    Must(db_->Put({}, other, "flushed", "x"));
    Must(db_->Flush());
    Must(db_->Put({}, other, "logged", "x"));
    Must(db_->Put({}, "a", "x"));
  }
  void CompactAndRepair() {
    Compact();
    content_ = ContentOf(*db_);
    const Disk disk = disk_->Clone();
    RemoveAll(*disk, "MANIFEST");
    EXPECT_FALSE(IsReported(Repair(disk), {"other", "flushed"}));
  }
};

TEST_F(KeptLogTest, AnIngestedDeleteIsNotUndoneSilently) {
  const auto file = Must(SstFileWriter::Create(options_, "/file"));
  Must(file->Delete("a"));
  Must(file->Finish());
  Must(db_->IngestExternalFiles({}, std::vector<std::string>{"/file"}));
  CompactAndRepair();
}

TEST_F(KeptLogTest, AnUnloggedDeleteIsNotUndoneSilently) {
  Must(db_->Delete({.disable_wal = true}, "a"));
  CompactAndRepair();
}

TEST_F(RepairTest, ReportsADroppedFamilyWhoseTablesAnIteratorHasKept) {
  const ColumnFamily family = Must(db_->CreateColumnFamily(options_, "gone"));
  Must(db_->Put({}, family, "k", "v"));
  Must(db_->Flush());
  const auto iterator = db_->NewIterator({}, family);
  Must(db_->DropColumnFamily(family));
  const Disk disk = disk_->Clone();
  RemoveAll(*disk, "MANIFEST");
  const RepairReport report = Must(DB::Repair(OptionsOn(disk), "/db"));
  EXPECT_TRUE(std::any_of(report.hurt.begin(), report.hurt.end(),
                          [](const HurtRange& range) {
                            return range.family == "gone" &&
                                   range.kind == HurtRange::Kind::kOlderValues;
                          }));
}

TEST_F(RepairTest, SavesAnIngestionWhoseEditIsCutOff) {
  Ingest(db_->DefaultColumnFamily(), "k", "x");
  EXPECT_FALSE(Must(DB::Repair(OptionsOn(disk_->Clone()), "/db")).repaired);
  EXPECT_TRUE(Repair(WithoutLastEdit()).repaired);
  EXPECT_EQ(changed_, 0u);
}

TEST_F(RepairTest, ALogThatEndsBeforeAnIngestionIsDamaged) {
  Must(db_->Put({}, "a", "x"));
  Ingest(db_->DefaultColumnFamily(), "k", "x");
  content_ = ContentOf(*db_);
  const Disk disk = disk_->Clone();
  Must(disk->Truncate(FilesWith(*disk, ".log").back(), kLogHeaderBytes));
  EXPECT_EQ(DB::Open(OptionsOn(disk), "/db").status().code(),
            StatusCode::kDataLoss);
  Repair(disk);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, AManifestWithOnlyItsFirstEditIsDamaged) {
  Must(db_->Put({}, "a", "x"));
  Must(db_->Flush());
  Close();
  const std::string path = FilesWith(*disk_, "MANIFEST")[0];
  const auto manifest =
      Must(LogReader::Open(*disk_, path, LogKind::kManifest, 1));
  LogRecord first;
  Must(manifest->Next(&first));
  Must(disk_->Truncate(path, manifest->offset()));
  EXPECT_EQ(DB::Open(options_, "/db").status().code(), StatusCode::kDataLoss);
  Repair(disk_);
  EXPECT_EQ(changed_, 0u);
}

TEST_F(RepairTest, DamageOfTheLogBeforeADropIsNoTornTail) {
  const ColumnFamily family = Must(db_->CreateColumnFamily({}, "old"));
  Must(db_->Put({}, "moved from old", "x"));
  Must(db_->DropColumnFamily(family));
  const Disk disk = disk_->Clone();
  const std::string log = FilesWith(*disk, ".log").back();
  Must(disk->FlipBit(log, 8 * Must(disk->GetBytes(log)).find("moved")));
  EXPECT_EQ(DB::Open(OptionsOn(disk), "/db").status().code(),
            StatusCode::kDataLoss);
}

TEST_F(RepairTest, ReportsTheNewestLogMissingAfterAnUnfinishedFlush) {
  Must(db_->Put({}, "a", "x"));
  const std::string log = FilesWith(*disk_, ".log").back();
  const std::string bytes = Must(disk_->GetBytes(log));
  Must(db_->Flush());
  Must(db_->Put({}, "b", "x"));
  const Disk disk = WithoutLastEdit();
  RemoveAll(*disk, ".log");
  Must(disk->SetBytes(log, bytes));
  EXPECT_EQ(Count(Repair(disk), Kind::kLost), 1u);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, ReportsTheOldestLogMissingIfOneFamilyNeedsIt) {
  Must(db_->Put({}, Must(db_->CreateColumnFamily({}, "idle")), "k", "x"));
  Must(db_->Put({}, "a", "x"));
  const std::string log = FilesWith(*disk_, ".log").back();
  Must(db_->Flush({}, db_->DefaultColumnFamily()));
  Must(db_->Put({}, "b", "x"));
  const Disk disk = WithoutLastEdit();
  Must(disk->RemoveFile(log, {}));
  EXPECT_EQ(Count(Repair(disk), Kind::kLost), 1u);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, ReportsAMissingInputOfAnUnfinishedCompaction) {
  for (const char* value : {"old", "new"}) {
    PutKeys(*db_, 0, 10, value);
    Must(db_->Flush());
  }
  const Disk disk = disk_->Clone();
  Must(disk->RemoveFile(FilesWith(*disk, ".sst")[0], {}));
  Compact();
  Close();
  const std::string output = FilesWith(*disk_, ".sst").back();
  Must(disk->SetBytes(output, Must(disk_->GetBytes(output))));
  EXPECT_EQ(Count(Repair(disk), Kind::kLost), 1u);
}

TEST_F(RepairTest, NamesAndSavesTheRecordsBehindDamageOfAnUnsyncedLog) {
  for (int i = 0; i < 10; ++i) Must(db_->Put({}, Key(i), "value"));
  content_ = ContentOf(*db_);
  EXPECT_TRUE(Must(VerifyLogs(disk_, "/db")).empty());
  const Disk disk = disk_->Clone();
  Must(disk->FlipBit(FilesWith(*disk, ".log").back(), uint64_t{8} * 110));
  const absl::Status verified = VerifyLogs(disk, "/db").status();
  EXPECT_EQ(verified.code(), StatusCode::kDataLoss);
  for (const std::string& text :
       {verified.ToString(), Repair(disk->Clone()).hurt.at(0).reason}) {
    EXPECT_NE(text.find("8 valid records"), text.npos) << text;
  }
  EXPECT_EQ(changed_, 1u);
  options_.wal_recovery_mode = WalRecoveryMode::kTornTailOnly;
  EXPECT_EQ(Count(Repair(disk), Kind::kLost), 1u);
  EXPECT_EQ(changed_, 1u);
}

TEST_F(RepairTest, SaysThatItTakesTheComparatorOfTheOptions) {
  Must(db_->Put({}, "only in the log", "x"));
  Close();
  RemoveAll(*disk_, "MANIFEST");
  EXPECT_NE(Repair(disk_).hurt.at(0).reason.find("comparator"),
            std::string::npos);
}

TEST_F(RepairTest, GivesTheSameResultAfterAPowerCutOrAnErrorAtAnyStep) {
  const uint64_t seed = TestSeed();
  Must(db_->SetOptions({{"min_blob_size", "64"}}));
  PutKeys(*db_, 0, 80, "value");
  PutKeys(*db_, 77, 80, std::string(100, 'b'));
  Must(db_->Flush());
  Must(db_->Merge({}, "list", "a"));
  Close();
  Must(disk_->FlipBit(FilesWith(*disk_, ".sst")[0], 800));
  Must(disk_->FlipBit(FilesWith(*disk_, ".blob")[0], 800));
  for (const int round : {0, 1, 2}) {
    if (round == 1) RemoveAll(*disk_, "MANIFEST");
    const auto faulty_on = [round](const Disk& disk) {
      auto faulty = std::make_shared<FaultInjectionFileSystem>(disk);
      if (round == 2) {  // This file system has no hard links.
        faulty->Arm(
            {.op = FileOp::kLink, .sticky = true, .error_number = EPERM});
      }
      return faulty;
    };
    const Disk whole = disk_->Clone();
    const auto counted = faulty_on(whole);
    const RepairReport report = Must(DB::Repair(OptionsOn(counted), "/db"));
    uint64_t calls = 0;
    for (size_t op = 0; op < kFileOpCount; ++op) {
      calls += counted->count(static_cast<FileOp>(op));
    }
    const size_t steps = whole->operation_count();
    const Content repaired = ContentAt(OptionsOn(whole), "/db");
    const auto finish = [&](const Disk& disk) {
      const RepairReport again =
          Must(DB::Repair(OptionsOn(faulty_on(disk)), "/db"));
      EXPECT_TRUE(!again.repaired || again.hurt == report.hurt);
      for (const std::string& name : report.moved_files) {
        EXPECT_EQ(Must(disk->GetBytes("/db/lost/000001/" + name)),
                  Must(disk_->GetBytes("/db/" + name)));
      }
      return ContentAt(OptionsOn(disk), "/db") == repaired;
    };
    CrashReplayer replayer(*whole);
    for (size_t n = 0; n <= steps; ++n) {
      replayer.AdvanceTo(n);
      for (const CrashPolicy& policy : PowerCuts(seed + n)) {
        ASSERT_TRUE(finish(replayer.Image(policy))) << n << ToString(policy);
      }
    }
    for (uint64_t step = 0; step < calls; ++step) {
      const Disk disk = disk_->Clone();
      const auto faulty = faulty_on(disk);
      faulty->Arm({.skip = step, .error_number = step % 2 ? EIO : ENOSPC});
      const auto result = DB::Repair(OptionsOn(faulty), "/db");
      ASSERT_TRUE(!result.ok() || result->hurt == report.hurt) << step;
      ASSERT_TRUE(finish(disk)) << step << result.status();
    }
  }
}

TEST_F(RepairTest, WithoutHardLinksAFailedCopyLeavesTheFileInPlace) {
  Must(db_->Put({}, "k", "v"));
  Must(db_->Flush());
  Close();
  RemoveAll(*disk_, "MANIFEST");
  const auto faulty = std::make_shared<FaultInjectionFileSystem>(disk_);
  faulty->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EPERM});
  const uint64_t fault = faulty->Arm({.op = FileOp::kSync,
                                      .path_contains = "lost/000001/CURRENT.",
                                      .skip = 2});
  EXPECT_EQ(DB::Repair(OptionsOn(faulty), "/db").status().code(),
            StatusCode::kInternal);
  EXPECT_EQ(faulty->hits(fault), 1u);
  EXPECT_TRUE(Must(DB::Repair(OptionsOn(faulty), "/db")).repaired);
}

class BlobRepairTest : public RepairTest {
 protected:
  BlobRepairTest() {
    Must(db_->Close());
    options_.min_blob_size = 64;
    options_.compression = {Compression::Zstd(1)};
    db_ = Create(options_);
    PutKeys(*db_, 0, 20, std::string(100, 'o'));
    Compact();
    PutKeys(*db_, 5, 15, std::string(100, 'n'));
    Must(db_->Put({}, Key(10), "in the table"));
    Must(db_->Merge({}, Key(1), "operand"));
    Must(db_->Flush());
  }
};

TEST_F(BlobRepairTest, KeepsWholeBlobFilesWithoutAManifest) {
  PutKeys(*db_, 18, 22, std::string(100, 'l'));
  Close();
  EXPECT_FALSE(Repair(disk_->Clone()).repaired);
  const std::vector<std::string> blobs = FilesWith(*disk_, "/db/0", ".blob");
  Must(disk_->SetBytes("/db/000099.blob", "lissombl, but of no table"));
  ExpectExactWithoutManifest(disk_);
  EXPECT_EQ(FilesWith(*disk_, "/db/0", ".blob"), blobs);
}

TEST_F(BlobRepairTest, LosesOnlyTheValuesThatAreHitAndShowsNoOlderOnes) {
  Close();
  const std::string blob = FilesWith(*disk_, ".blob").back();
  const size_t size = Must(disk_->GetBytes(blob)).size();
  struct Row {
    char how;  // Flip, cut or remove.
    size_t at;
    size_t lost_keys;
    size_t ranges;
  };
  for (const Row& row : {Row{'f', 10, 0, 0}, Row{'f', 50, 1, 1},
                         Row{'c', size - 1, 1, 1}, Row{'r', 0, 9, 2}}) {
    for (const bool has_manifest : {true, false}) {
      SCOPED_TRACE(row.how + std::to_string(row.at));
      const Disk disk = disk_->Clone();
      Must(row.how == 'f'   ? disk->FlipBit(blob, 8 * row.at)
           : row.how == 'c' ? disk->Truncate(blob, row.at)
                            : disk->RemoveFile(blob, {}));
      if (!has_manifest) RemoveAll(*disk, "MANIFEST");
      EXPECT_EQ(Count(Repair(disk), Kind::kLost), row.ranges);
      EXPECT_EQ(changed_, row.lost_keys);
      EXPECT_EQ(ContentAt(OptionsOn(disk), "/db").size(), 20 - row.lost_keys);
    }
  }
}

TEST_F(BlobRepairTest, DropsTheOperandsThatNeedALostValue) {
  Must(db_->Delete({}, Key(3)));
  Must(db_->DeleteRange({}, Key(4), Key(5)));
  for (const int i : {2, 3, 4, 10}) Must(db_->Merge({}, Key(i), "logged"));
  Close();
  Must(disk_->RemoveFile(FilesWith(*disk_, ".blob").front(), {}));
  for (const bool has_manifest : {true, false}) {
    const Disk disk = disk_->Clone();
    if (!has_manifest) RemoveAll(*disk, "MANIFEST");
    Repair(disk);
    const Content content = ContentAt(OptionsOn(disk), "/db");
    EXPECT_EQ(content.size(), 12u);  // The keys from 3 to 14.
    for (const auto& [key, value] : content) EXPECT_EQ(value, content_[key]);
  }
}

TEST_F(BlobRepairTest, KeepsTheValuesAndTheExpiryThatItSaves) {
  ColumnFamilyOptions apart;
  apart.min_blob_size = 64;
  options_.column_families["expiring"] = apart;
  const ColumnFamily family = Must(db_->CreateColumnFamily(apart, "expiring"));
  const absl::Time time = absl::UnixEpoch() + absl::Hours(2000000);
  Must(db_->PutWithExpiry({}, family, "k", std::string(100, 'e'), time));
  Must(db_->Flush());
  Close();
  for (const std::string& blob : FilesWith(*disk_, ".blob")) {
    Must(disk_->FlipBit(blob, 0));
  }
  EXPECT_TRUE(Repair(disk_).hurt.empty());
  db_ = Create(options_);
  EXPECT_EQ(
      Must(db_->GetExpiry({}, Must(db_->GetColumnFamily("expiring")), "k")),
      time);
}

// A crash may leave the inputs of a compaction without their blob files.
TEST_F(BlobRepairTest, TakesTheInputsOrTheOutputsOfACompaction) {
  // No file is left partly dead, so one compaction is enough.
  PutKeys(*db_, 0, 20, std::string(100, 'x'));
  Must(db_->Flush());
  content_ = ContentOf(*db_);
  const Disk inputs = disk_->Clone();
  Compact();
  const Disk disk = disk_->Clone();
  ASSERT_EQ(disk->GetBytes(FilesWith(*inputs, ".blob")[0]).status().code(),
            StatusCode::kDataLoss);
  for (const std::string& path : FilesWith(*inputs, ".sst")) {
    Must(disk->SetBytes(path, Must(inputs->GetBytes(path))));
  }
  const Disk outdated = disk->Clone();
  ExpectExactWithoutManifest(disk);
  // The same if the manifest has lost the edit of the compaction.
  const std::string manifest = FilesWith(*inputs, "MANIFEST")[0];
  Must(outdated->SetBytes(manifest, Must(inputs->GetBytes(manifest))));
  Repair(outdated);
  EXPECT_EQ(changed_, 0u);
}

TEST_F(RepairTest, ReadsEachTableAFixedNumberOfTimes) {
  int tables = 0;
  const auto reads_with = [&](int count) {
    for (; tables < count; ++tables) {
      PutKeys(*db_, 2 * tables, 2 * tables + 3, "");
      Must(db_->Flush());
    }
    const Disk disk = disk_->Clone();
    RemoveAll(*disk, "MANIFEST");
    const auto counted = std::make_shared<FaultInjectionFileSystem>(disk);
    Must(DB::Repair(OptionsOn(counted), "/db"));
    return counted->count(FileOp::kRead);
  };
  const uint64_t few = reads_with(5);
  EXPECT_LE(reads_with(50), 10 * few);
}

}  // namespace
}  // namespace lissom::repair_test
