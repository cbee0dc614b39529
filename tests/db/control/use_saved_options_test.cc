// Settings are not lost: by an Open, a crash, a checkpoint or a backup.
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/bindings.h"
#include "db/open/options_io.h"
#include "db/options/saved_text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/compaction_filter.h"
#include "lissom/repair.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/db/control/tuned_db.h"

namespace lissom::use_saved_options_test {
namespace {

using db_on_disk::Must;
using ::testing::HasSubstr;

struct Lines final : Logger {
  void Log(LogLevel, std::string_view line) override {
    text.append(line).append("\n");
  }
  std::string text;
};

struct NoFilters final : CompactionFilterFactory {
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return nullptr;
  }
};

ColumnFamilyOptions Living(int hours) {
  ColumnFamilyOptions options;
  options.expire_after = absl::Hours(hours);
  return options;
}

// -1: there is no family "carts".
int64_t HoursOfCarts(DB& db) {
  const absl::StatusOr<ColumnFamily> carts = db.GetColumnFamily("carts");
  if (!carts.ok()) return -1;
  return absl::ToInt64Hours(Must(db.GetOptions(*carts)).expire_after);
}

class UseSavedOptions : public TunedDb {
 protected:
  UseSavedOptions() {
    options_.use_saved_options = true;
    options_.info_log = log_;
  }
  ColumnFamily OpenWithCarts() {
    Open();
    return Must(db_->CreateColumnFamily(Living(1), "carts"));
  }
  absl::Status TryOpen() {
    db_.reset();
    return DB::Open(options_, "/db").status();
  }

  const std::shared_ptr<Lines> log_ = std::make_shared<Lines>();
};

TEST_F(UseSavedOptions, TheSecondRunIsLikeTheFirst) {
  options_.merge_operator = MergeOperator::Max();
  const ColumnFamily carts = OpenWithCarts();
  Must(db_->Put({}, carts, "ada", "plush"));
  Set({{"max_space_bytes", "1G"}, {"compression", "zstd:3"}});
  const std::string first = Must(db_->GetOptions()).ToText();
  Open();
  EXPECT_EQ(Must(db_->GetOptions()).ToText(), first);
  EXPECT_EQ(
      Must(Must(DB::OpenReadOnly(options_, "/db"))->GetOptions()).ToText(),
      first);
  EXPECT_THAT(log_->text, ::testing::Not(HasSubstr("saved")));
}

TEST_F(UseSavedOptions, WhatIsSetWinsForItsFamilyAndMemoryIsNotTaken) {
  options_.write_buffer_size = 64 << 10;
  OpenWithCarts();
  options_.write_buffer_size.reset();
  options_.expire_after = absl::Hours(2);
  options_.column_families["carts"].block_size = 512;
  Open();
  const Options now = Must(db_->GetOptions());
  EXPECT_EQ(now.expire_after, absl::Hours(2));
  EXPECT_EQ(now.write_buffer_size, size_t{1} << 20);
  EXPECT_EQ(now.column_families.at("carts").block_size, 512u);
  EXPECT_EQ(HoursOfCarts(*db_), 1);
  options_.column_families["carts"] = Living(3);
  Open();
  EXPECT_EQ(HoursOfCarts(*db_), 3);
}

TEST_F(UseSavedOptions, AFilterMustBeGivenAgainAndReachesNoOtherFamily) {
  ColumnFamilyOptions own;
  own.compaction_filter_factory = std::make_shared<NoFilters>();
  options_.compaction_filter_factory = std::make_shared<NoFilters>();
  OpenWithCarts();
  Must(db_->CreateColumnFamily(options_, "same"));
  Must(db_->CreateColumnFamily(own, "own"));
  EXPECT_THAT(TryOpen().ToString(), HasSubstr("own was last used with"));
  options_.column_families["own"] = own;
  Open();
  const auto now = Must(db_->GetOptions()).column_families;
  EXPECT_EQ(now.at("carts").compaction_filter_factory, nullptr);
  EXPECT_EQ(now.at("same").compaction_filter_factory,
            options_.compaction_filter_factory);
  options_.compaction_filter_factory = nullptr;
  EXPECT_THAT(TryOpen().ToString(), HasSubstr("default was last used with"));
}

TEST_F(UseSavedOptions,
       InAnOldDatabaseCorruptionIsAnErrorAndAMissingFileIsLogged) {
  OpenWithCarts();
  RemoveSettingsFromManifest();
  const std::string good = Must(memory_->GetBytes("/db/OPTIONS"));
  for (size_t at = 0; at < good.size(); ++at) {
    std::string flipped = good;
    flipped[at] ^= 1;
    for (const std::string& bad : {flipped, good.substr(0, at)}) {
      Must(memory_->SetBytes("/db/OPTIONS", bad));
      ASSERT_TRUE(absl::IsDataLoss(TryOpen())) << at;
    }
  }
  Must(memory_->RemoveFile("/db/OPTIONS", {}));
  Open();
  EXPECT_THAT(log_->text, HasSubstr("carts has no saved options"));
}

TEST_F(UseSavedOptions, CommentsDoNoHarm) {
  OpenWithCarts();
  db_.reset();
  const std::string now = Must(memory_->GetBytes("/db/OPTIONS"));
  const size_t checksum = now.find("# The XXH3");
  std::string old = now;  // As release 0.3.0 wrote it.
  old.erase(checksum, now.find('\n', checksum) + 1 - checksum);
  for (const std::string& good : {old, now}) {
    for (const auto& [at, comment] :
         {std::pair(checksum, "# Ask Ada first.\n"),
          std::pair(good.find("wal_recovery"), "\n  # ttl = 1h\n\n"),
          std::pair(good.find("= 1h") + 4, "  # Carts are short-lived."),
          std::pair(good.size(), "# The end")}) {
      SCOPED_TRACE(comment);
      const std::string edited = std::string(good).insert(at, comment);
      RemoveSettingsFromManifest();
      Must(memory_->SetBytes("/db/OPTIONS", edited));
      ASSERT_OK(TryOpen());
      Open();
      EXPECT_EQ(HoursOfCarts(*db_), 1);
    }
  }
  // A comment does not switch the checksum off, and hides no option.
  RemoveSettingsFromManifest();
  for (const std::string& bad :
       {std::string(now).replace(now.find("= 1h"), 4, "= 2h"),
        std::string(now).insert(now.rfind("expire_after"), "# ")}) {
    Must(memory_->SetBytes("/db/OPTIONS",
                           std::string(bad).insert(checksum, "# Mine.\n")));
    EXPECT_TRUE(absl::IsDataLoss(TryOpen()));
  }
  Must(memory_->SetBytes("/db/OPTIONS", ""));
  EXPECT_THAT(TryOpen().ToString(), HasSubstr("OPTIONS: is empty; remove it"));
}

class EitherWay : public UseSavedOptions,
                  public ::testing::WithParamInterface<bool> {
 protected:
  EitherWay() { options_.use_saved_options = GetParam(); }
};
INSTANTIATE_TEST_SUITE_P(UseSavedOptions, EitherWay, ::testing::Bool());

TEST_P(EitherWay, NoPowerCutLeavesAFamilyWithoutItsOwnSettings) {
  const uint64_t seed = TestSeed();
  options_.expire_after = absl::Hours(5);
  Open();
  // With so many, a timer saves other changes.
  for (int i = 0; i < 17; ++i) {
    Must(db_->CreateColumnFamily({}, std::to_string(i)));
  }
  const size_t begin = memory_->operation_count();
  Must(
      db_->DropColumnFamily(Must(db_->CreateColumnFamily(Living(1), "carts"))));
  const size_t dropped = memory_->operation_count();
  Must(db_->CreateColumnFamily({}, "carts"));
  const size_t end = memory_->operation_count();
  db_.reset();
  CrashReplayer replayer(*memory_);
  for (size_t n = begin; n <= end; ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy : db_on_disk::PowerCuts(seed + n)) {
      options_.file_system = replayer.Image(policy);
      Open();
      ASSERT_THAT(HoursOfCarts(*db_), ::testing::AnyOf(-1, n < dropped ? 1 : 0))
          << n;
    }
  }
}

TEST_P(EitherWay, AFamilyIsNotCreatedIfItsSettingsCannotBeSaved) {
  Open();
  files_->Arm({.op = FileOp::kSync, .path_contains = "MANIFEST"});
  EXPECT_EQ(db_->CreateColumnFamily(Living(1), "carts").status().code(),
            absl::StatusCode::kInternal);
  Must(db_->Resume());
  Must(db_->CreateColumnFamily(Living(2), "carts"));
  EXPECT_TRUE(absl::IsAlreadyExists(
      db_->CreateColumnFamily(Living(3), "carts").status()));
  Open();
  EXPECT_EQ(HoursOfCarts(*db_), 2);
}

TEST_P(EitherWay, TheManifestHasThemWhateverHappensToTheFile) {
  OpenWithCarts();
  const std::string stale = Must(memory_->GetBytes("/db/OPTIONS"));
  Must(db_->DropColumnFamily(Must(db_->GetColumnFamily("carts"))));
  Must(db_->CreateColumnFamily(Living(2), "carts"));
  for (const std::string& bytes :
       {stale, stale.substr(0, 300), std::string(), std::string("mine")}) {
    db_.reset();
    Must(memory_->SetBytes("/db/OPTIONS", bytes));
    EXPECT_EQ(HoursOfCarts(*Must(DB::OpenReadOnly(options_, "/db"))), 2);
    Open();
    EXPECT_EQ(HoursOfCarts(*db_), 2);
  }
}

TEST_P(EitherWay, AChangeThatTheManifestRejectsIsSavedAfterResume) {
  const ColumnFamily carts = OpenWithCarts();
  files_->Arm({.op = FileOp::kSync, .path_contains = "MANIFEST"});
  Must(db_->SetOptions(carts, {{"ttl", "1h"}}));
  EXPECT_THAT(log_->text, HasSubstr("could not save the options"));
  EXPECT_FALSE(db_->Put({}, "ada", "").ok());
  Must(db_->SetOptions(carts, {{"block_size", "512"}}));
  Must(db_->Resume());
  const auto saved = Must(ReadSavedOptions(*memory_, "/db"));
  Options restored;
  Must(saved.AddUnlisted(restored));
  EXPECT_EQ(restored.column_families.at("carts").block_size, 512u);
  Open();
  const auto now = Must(db_->GetOptions()).column_families.at("carts");
  EXPECT_EQ(now.ttl, absl::Hours(1));
  EXPECT_EQ(now.block_size, 512u);
}

TEST_P(EitherWay, AFamilyMayBeDroppedBeforeItsChangeIsSaved) {
  const ColumnFamily carts = OpenWithCarts();
  files_->Arm({.op = FileOp::kSync, .path_contains = "MANIFEST"});
  Must(db_->SetOptions(carts, {{"ttl", "1h"}}));
  Must(db_->Resume());
  Must(db_->DropColumnFamily(carts));
  EXPECT_OK(db_->Close());
  Open();
  EXPECT_EQ(HoursOfCarts(*db_), -1);
}

TEST_P(EitherWay, ARepairTakesThemFromTheFileIfTheManifestLacksTheFamily) {
  for (const bool keeps_start : {true, false}) {
    Open();
    const std::string manifest =
        db_on_disk::FilesWith(*memory_, "MANIFEST").at(0);
    const std::string start = Must(memory_->GetBytes(manifest));
    Must(db_->Put({}, Must(db_->CreateColumnFamily(Living(1), "carts")), "a",
                  ""));
    Must(db_->Flush({}, Must(db_->GetColumnFamily("carts"))));
    db_.reset();
    Must(memory_->SetBytes(manifest, keeps_start ? start : ""));
    Must(DB::Repair(options_, "/db"));
    Open();
    EXPECT_EQ(HoursOfCarts(*db_), 1) << keeps_start;
    db_.reset();
    Must(DB::Destroy(options_, "/db"));
  }
}

TEST_P(EitherWay, ARepairKeepsAChangeThatTheManifestHasLost) {
  const ColumnFamily carts = OpenWithCarts();
  const std::string manifest =
      db_on_disk::FilesWith(*memory_, "MANIFEST").at(0);
  const std::string start = Must(memory_->GetBytes(manifest));
  Must(db_->SetOptions(carts, {{"block_size", "512"}}));
  Must(db_->Put({}, carts, "a", ""));
  Must(db_->Flush());
  db_.reset();
  Must(memory_->SetBytes(manifest, start));
  Must(DB::Repair(options_, "/db"));
  Open();
  EXPECT_EQ(Must(db_->GetOptions()).column_families.at("carts").block_size,
            512u);
}

TEST_P(EitherWay, ARepairDoesNotTakeAnExpiryFromAnOutdatedFile) {
  OpenWithCarts();
  const std::string outdated = Must(memory_->GetBytes("/db/OPTIONS"));
  options_.column_families["carts"].expire_after = absl::InfiniteDuration();
  Open();
  db_.reset();
  options_.column_families.clear();
  Must(memory_->SetBytes("/db/OPTIONS", outdated));
  const std::string manifest =
      db_on_disk::FilesWith(*memory_, "MANIFEST").at(0);
  Must(memory_->Truncate(manifest,
                         Must(memory_->GetBytes(manifest)).size() - 1));
  ASSERT_TRUE(Must(DB::Repair(options_, "/db")).repaired);
  Open();
  EXPECT_EQ(HoursOfCarts(*db_), 0);
}

TEST_P(EitherWay, ARepairDoesNotTakeAnExpiryFromAnOutdatedManifest) {
  OpenWithCarts();
  db_.reset();
  const std::string old_name =
      db_on_disk::FilesWith(*memory_, "MANIFEST").at(0);
  const std::string outdated = Must(memory_->GetBytes(old_name));
  options_.column_families["carts"].expire_after = absl::InfiniteDuration();
  Open();
  db_.reset();
  options_.column_families.clear();
  const std::string name = db_on_disk::FilesWith(*memory_, "MANIFEST").at(0);
  ASSERT_NE(name, old_name);
  Must(memory_->Truncate(name, Must(memory_->GetBytes(name)).size() / 8));
  Must(memory_->SetBytes(old_name, outdated));
  ASSERT_TRUE(Must(DB::Repair(options_, "/db")).repaired);
  Open();
  EXPECT_EQ(HoursOfCarts(*db_), 0);
}

TEST_P(EitherWay, CheckpointsAndBackupsHaveThoseOfTheWriter) {
  OpenWithCarts();
  Must(db_->CreateColumnFamily({}, "secret"));
  Options plain;
  plain.file_system = memory_;
  const auto reader = Must(DB::OpenReadOnly(plain, "/db"));
  const auto backups =
      Must(BackupEngine::Open({.file_system = memory_}, "/backups"));
  for (DB* const db : {db_.get(), reader.get()}) {
    Must(db->CreateCheckpoint(
        {.families = {Must(db->GetColumnFamily("carts"))}}, "/copy"));
    EXPECT_THAT(Must(memory_->GetBytes("/copy/OPTIONS")),
                ::testing::Not(HasSubstr("secret")));
    Must(backups->RestoreBackup(Must(backups->CreateBackup(*db)).id, "/new"));
    options_.file_system = memory_->CrashImageNow(CrashPolicy::SyncedOnly());
    for (const char* const path : {"/copy", "/new"}) {
      EXPECT_EQ(HoursOfCarts(*Must(DB::Open(options_, path))), 1) << path;
      Must(DB::Destroy(plain, path));
    }
  }
}

TEST_F(UseSavedOptions, ThoseOfRelease050KeepFramesUntilTheyAreSetAnew) {
  Open();
  RemoveSettingsFromManifest();
  Must(memory_->SetBytes(
      "/db/OPTIONS",
      std::string(kOldOptionsHeading) +
          "compression = auto, auto, auto\nmin_blob_size = 0\n"));
  const std::vector frames(3, Compression::Frames());
  OpenWithCarts();
  Open();
  Must(db_->CreateCheckpoint({}, "/copy"));
  const auto backups =
      Must(BackupEngine::Open({.file_system = memory_}, "/backups"));
  Must(backups->RestoreBackup(Must(backups->CreateBackup(*db_)).id, "/new"));
  db_.reset();
  for (const std::string path : {"/db", "/copy", "/new"}) {
    const std::string file = Must(memory_->GetBytes(path + "/OPTIONS"));
    for (const Options& now :
         {Must(Options::FromText(file)),
          Must(Must(DB::Open(options_, path))->GetOptions())}) {
      EXPECT_EQ(now.compression, frames) << path;
      EXPECT_EQ(now.column_families.at("carts").compression,
                Options().compression)
          << path;
    }
  }

  Open();
  Set({{"compression", "auto"}});
  Open();
  EXPECT_EQ(Must(db_->GetOptions()).compression,
            std::vector{Compression::Auto()});
}

TEST_P(EitherWay, AnInfiniteExpiryTurnsTheSavedOneOff) {
  options_.expire_after = absl::Hours(2);
  OpenWithCarts();
  options_.expire_after = absl::InfiniteDuration();
  options_.column_families["carts"].expire_after = absl::InfiniteDuration();
  options_.column_families["carts"].merge_operator = MergeOperator::Max();
  Open();
  Must(db_->Put({}, "ada", ""));
  EXPECT_EQ(Must(db_->GetExpiry({}, "ada")), absl::InfiniteFuture());
  EXPECT_THAT(log_->text,
              HasSubstr("carts changes its saved expire_after = 1h to 0\n"));
  options_.expire_after = absl::ZeroDuration();
  options_.column_families.clear();
  Open();
  EXPECT_EQ(Must(db_->GetOptions()).expire_after, absl::ZeroDuration());
  EXPECT_EQ(HoursOfCarts(*db_), 0);
}

TEST_P(EitherWay, AnExpiryThatWasTurnedOffNeverComesBack) {
  OpenWithCarts();
  options_.column_families["carts"].expire_after = absl::InfiniteDuration();
  files_->Arm(
      {.op = FileOp::kSync, .path_contains = "OPTIONS", .sticky = true});
  Open();
  options_.column_families.clear();
  options_.file_system = memory_->CrashImageNow(CrashPolicy::SyncedOnly());
  Open();
  EXPECT_EQ(HoursOfCarts(*db_), 0);
}

// Without use_saved_options.
class PlainOpen : public UseSavedOptions {
 protected:
  PlainOpen() { options_.use_saved_options = false; }
  static ColumnFamilyOptions OptionsOf(DB& db, const std::string& name) {
    return Must(db.GetOptions(Must(db.GetColumnFamily(name))));
  }
  std::map<std::string, std::string> Contents() const {
    std::map<std::string, std::string> contents;
    for (const std::string& path : memory_->Files()) {
      contents[path] = Must(memory_->GetBytes(path));
    }
    return contents;
  }
};

TEST_F(PlainOpen, AFamilyThatIsNotListedKeepsItsOwnSettings) {
  options_.expire_after = absl::Minutes(1);
  options_.compaction_filter_factory = std::make_shared<NoFilters>();
  OpenWithCarts();
  ColumnFamilyOptions accounts;
  accounts.comparator = ReverseBytewiseComparator();
  accounts.block_size = 512;
  Must(db_->CreateColumnFamily(accounts, "accounts"));
  Must(db_->CreateColumnFamily(options_, "same"));
  const std::string first = Must(db_->GetOptions()).ToText();
  for (int run = 0; run < 2; ++run) {
    Open();
    const ColumnFamily family = Must(db_->GetColumnFamily("accounts"));
    Must(db_->Put({}, family, "ada", "100 EUR"));
    clock_->Advance(absl::Hours(2));
    EXPECT_EQ(db_->Get(family, "ada").value_or("gone"), "100 EUR");
    EXPECT_EQ(Must(db_->GetOptions()).ToText(), first);
    EXPECT_EQ(
        Must(Must(DB::OpenReadOnly(options_, "/db"))->GetOptions()).ToText(),
        first);
  }
}

TEST_F(PlainOpen, ForgettingAnExpiryFailsAndChangesNothing) {
  options_.expire_after = absl::Hours(2);
  const ColumnFamily carts = OpenWithCarts();
  Must(db_->Put({}, carts, "ada", "only in the WAL"));
  db_.reset();
  const auto before = Contents();
  options_.column_families["carts"].block_size = 512;
  EXPECT_THAT(TryOpen().ToString(),
              HasSubstr("carts was last used with expire_after = 1h"));
  options_.column_families.clear();
  options_.expire_after = absl::ZeroDuration();
  const absl::Status status = TryOpen();
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  for (const char* const part :
       {"default was last used with expire_after = 2h", "pass expire_after",
        "set use_saved_options", "infinite expire_after"}) {
    EXPECT_THAT(status.ToString(), HasSubstr(part));
  }
  EXPECT_EQ(Contents(), before);
  EXPECT_OK(DB::OpenReadOnly(options_, "/db").status());
}

TEST_F(PlainOpen, ABindingMayChangeOrDropAnExpiry) {
  options_.expire_after = absl::Hours(2);
  OpenWithCarts();
  db_.reset();
  options_.expire_after = absl::ZeroDuration();
  options_.column_families["carts"] = {};
  db_ = Must(bindings::Open(options_, "/db", {.checks_saved_settings = false}));
  EXPECT_EQ(HoursOfCarts(*db_), 0);
}

TEST_F(PlainOpen, AFamilyWithItsOwnFilterMustBeListed) {
  ColumnFamilyOptions own;
  own.compaction_filter_factory = std::make_shared<NoFilters>();
  options_.compaction_filter_factory = std::make_shared<NoFilters>();
  Open();
  Must(db_->CreateColumnFamily(own, "own"));
  EXPECT_THAT(TryOpen().ToString(), HasSubstr("own was last used with"));
  options_.column_families["own"] = {};
  Open();
  options_.column_families.clear();
  Open();
  EXPECT_EQ(OptionsOf(*db_, "own").compaction_filter_factory, nullptr);
}

TEST_F(PlainOpen, WithoutSavedSettingsAFamilyTakesOnlyWhatTheManifestNames) {
  options_.expire_after = absl::Minutes(1);
  options_.compaction_filter_factory = std::make_shared<NoFilters>();
  options_.block_size = 512;
  Open();
  ColumnFamilyOptions counters;
  counters.comparator = ReverseBytewiseComparator();
  counters.merge_operator = MergeOperator::Max();
  Must(db_->Merge({}, Must(db_->CreateColumnFamily(counters, "counters")), "a",
                  "1"));
  Must(db_->CreateColumnFamily({}, "accounts"));
  RemoveSettingsFromManifest();
  Must(memory_->RemoveFile("/db/OPTIONS", {}));
  Open();
  const ColumnFamilyOptions accounts = OptionsOf(*db_, "accounts");
  EXPECT_EQ(accounts.expire_after, absl::ZeroDuration());
  EXPECT_EQ(accounts.compaction_filter_factory, nullptr);
  EXPECT_EQ(accounts.block_size, 512u);
  EXPECT_EQ(Must(db_->Get(Must(db_->GetColumnFamily("counters")), "a")), "1");
}

TEST_F(PlainOpen, ACorruptFileDoesNotEndAnExpirySilently) {
  const ColumnFamily carts = OpenWithCarts();
  Must(db_->Put({}, carts, "ada", "plush"));
  RemoveSettingsFromManifest();
  const std::string good = Must(memory_->GetBytes("/db/OPTIONS"));
  files_->Arm({.op = FileOp::kRead, .path_contains = "OPTIONS"});
  EXPECT_EQ(TryOpen().code(), absl::StatusCode::kInternal);
  Must(memory_->SetBytes("/db/OPTIONS", good.substr(0, good.size() / 2)));
  EXPECT_THAT(TryOpen().ToString(), HasSubstr("OPTIONS: is corrupt"));
  options_.column_families["carts"] = Living(1);
  Open();
  EXPECT_EQ(Must(memory_->GetBytes("/db/OPTIONS")), good);
}

TEST_F(PlainOpen, AFollowerFindsTheSettingsOfALaterFamily) {
  options_.expire_after = absl::Hours(2);
  Open();
  const auto follower = Must(DB::OpenReadOnly(options_, "/db"));
  ColumnFamilyOptions counters;
  counters.comparator = ReverseBytewiseComparator();
  counters.merge_operator = MergeOperator::Max();
  const ColumnFamily family =
      Must(db_->CreateColumnFamily(counters, "counters"));
  Must(db_->CreateColumnFamily(Living(1), "carts"));
  Must(follower->CatchUp());
  EXPECT_EQ(HoursOfCarts(*follower), 1);
  Must(db_->Merge({}, family, "a", "1"));
  Must(follower->CatchUp());
  EXPECT_EQ(
      Must(follower->Get(Must(follower->GetColumnFamily("counters")), "a")),
      "1");
}

TEST_F(PlainOpen, ARepairDoesNotGiveAFamilyTheOperatorOfTheDefaultOne) {
  options_.merge_operator = MergeOperator::StringAppend(',');
  Open();
  ColumnFamilyOptions counters;
  counters.merge_operator = MergeOperator::Max();
  const ColumnFamily family =
      Must(db_->CreateColumnFamily(counters, "counters"));
  for (const char* const operand : {"2", "1"}) {
    Must(db_->Merge({}, family, "a", operand));
    Must(db_->Flush());
  }
  db_.reset();
  for (const std::string& path : memory_->Files()) {
    if (path.starts_with("/db/MANIFEST")) Must(memory_->RemoveFile(path, {}));
  }
  Must(DB::Repair(options_, "/db"));
  Open();
  EXPECT_EQ(Must(db_->Get(Must(db_->GetColumnFamily("counters")), "a")), "2");
}

}  // namespace
}  // namespace lissom::use_saved_options_test
