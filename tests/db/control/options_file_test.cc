#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "db/options/saved_text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/control/tuned_db.h"
#include "tests/support/expect_ok.h"
#include "util/hash.h"

namespace lissom::options_file_test {
namespace {

using ::testing::ElementsAre;

constexpr const char* kFile = "/db/OPTIONS";
constexpr const char* kTemp = "/db/OPTIONS.tmp";

class OptionsFileTest : public TunedDb {
 protected:
  Options Saved() {
    absl::StatusOr<Options> saved =
        Options::FromText(memory_->GetBytes(kFile).value_or("no file"));
    EXPECT_OK(saved);
    return saved.value_or(Options());
  }
  // How many bytes of OPTIONS were written since this operation.
  uint64_t BytesSince(size_t first) {
    uint64_t bytes = 0;
    for (size_t i = first; i < memory_->operation_count(); ++i) {
      const MemoryOperation operation = memory_->operation(i);
      if (operation.path.starts_with(kFile)) bytes += operation.bytes.size();
    }
    return bytes;
  }
};

TEST_F(OptionsFileTest, FollowsEveryChangeAndHasNoDerivedSizes) {
  Open();
  EXPECT_EQ(Saved().ToText(), options_.ToText());
  ColumnFamilyOptions& expected = options_.column_families["a\n"];
  expected.max_write_buffer_number = 3;
  const ColumnFamily family = *db_->CreateColumnFamily(expected, "a\n");
  EXPECT_EQ(Saved().ToText(), options_.ToText());
  ASSERT_OK(db_->SetOptions(family, {{"ttl", "1h"}}));
  Set({{"write_buffer_size", "64K"}, {"max_space_bytes", "1G"}});
  expected.ttl = absl::Hours(1);
  expected.write_buffer_size = size_t{1} << 20;  // It has kept the old one.
  options_.write_buffer_size = size_t{64} << 10;
  options_.max_space_bytes = uint64_t{1} << 30;
  EXPECT_EQ(Saved().ToText(), options_.ToText());

  const size_t before = memory_->operation_count();
  Open();
  EXPECT_EQ(BytesSince(before), 0u) << "the options are the same";
  ASSERT_OK(db_->DropColumnFamily(*db_->GetColumnFamily("a\n")));
  EXPECT_TRUE(Saved().column_families.empty());
}

TEST_F(OptionsFileTest, OpenReplacesADamagedOne) {
  Open();
  const std::string good = *memory_->GetBytes(kFile);
  for (const std::string& bad :
       {std::string(), std::string(good.size(), '\0'), good + "ttl = 1h"}) {
    db_.reset();
    ASSERT_OK(memory_->SetBytes(kFile, bad));
    ASSERT_OK(memory_->SetBytes(kTemp, bad));
    Open();
    EXPECT_EQ(db_->GetOptions()->ttl, absl::ZeroDuration());
    EXPECT_EQ(*memory_->GetBytes(kFile), good);
    EXPECT_EQ(memory_->GetBytes(kTemp).status().code(),
              absl::StatusCode::kDataLoss);
  }
}

TEST_F(OptionsFileTest, AFailureAtAnyStepFailsNoCallAndLeavesTheOldFile) {
  Open();
  for (const FileOp op : {FileOp::kCreate, FileOp::kAppend, FileOp::kSync,
                          FileOp::kClose, FileOp::kRename}) {
    SCOPED_TRACE(ToString(op));
    const size_t old_size = Saved().block_size;
    files_->Arm({.op = op,
                 .path_contains = "OPTIONS",
                 .sticky = true,
                 .error_number = ENOSPC,
                 .effect = Fault::Effect::kHalf});
    options_.block_size = 2 * old_size;
    Open();
    ASSERT_NE(db_, nullptr);
    Set({{"block_size", absl::StrCat(old_size + 1)}});
    EXPECT_OK(db_->Put({.sync = true}, "a", ""));
    EXPECT_EQ(Saved().block_size, old_size);
    EXPECT_EQ(memory_->GetBytes(kTemp).status().code(),
              absl::StatusCode::kDataLoss);
    files_->DisarmAll();
    EXPECT_OK(db_->Close());
    EXPECT_EQ(Saved().block_size, old_size + 1);
  }
}

TEST_F(OptionsFileTest, APowerCutLeavesACompleteOneOrNone) {
  std::vector<std::string> texts = {"none"};
  Open();
  texts.push_back(*memory_->GetBytes(kFile));
  Set({{"ttl", "1h"}});
  texts.push_back(*memory_->GetBytes(kFile));
  db_.reset();
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_TRUE(memory_->Files().empty());
  CrashReplayer replayer(*memory_);
  const uint64_t seed = TestSeed();
  for (size_t n = 0; n <= memory_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    const auto image = replayer.Image(CrashPolicy::Torn(seed + n));
    EXPECT_THAT(texts,
                testing::Contains(image->GetBytes(kFile).value_or("none")))
        << n;
    // Destroy refuses some early images, whose files could be foreign ones.
    if (!image->GetBytes(kFile).ok() && !image->GetBytes(kTemp).ok()) continue;
    options_.file_system = image;
    EXPECT_OK(DB::Destroy(options_, "/db")) << n;
    EXPECT_TRUE(image->Files().empty()) << n;
  }
}

// Destroy of version 0.2 does not know the file.
TEST_F(OptionsFileTest, ADirectoryWithOnlyThisFileIsNoDatabaseButMayGetOne) {
  ASSERT_OK(memory_->CreateDirectory("/db"));
  ASSERT_OK(memory_->SetBytes(kFile, "# The options with"));
  EXPECT_EQ(DB::Destroy(options_, "/db").code(),
            absl::StatusCode::kInvalidArgument);
  Open();
  EXPECT_EQ(Saved().ToText(), options_.ToText());

  // What Repair has put aside may be the only copy.
  db_.reset();
  ASSERT_OK(memory_->CreateDirectory("/db/lost"));
  ASSERT_OK(memory_->SetBytes("/db/lost/000007.sst", "data"));
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_THAT(memory_->Files(), ElementsAre("/db/lost/000007.sst"));
  Open();
}

TEST_F(OptionsFileTest, AFileOfTheUserIsLeftAlone) {
  Open();
  ASSERT_OK(memory_->SetBytes(kFile, "mine"));
  Open();
  Set({{"ttl", "1h"}});
  db_.reset();
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_EQ(memory_->GetBytes(kFile).value_or("gone"), "mine");
}

TEST_F(OptionsFileTest, ChangingManyFamiliesWritesLittleForEach) {
  Open();
  std::vector<ColumnFamily> families;
  const auto bytes_for_each = [&](size_t count) {
    const size_t first = memory_->operation_count();
    const size_t before = families.size();
    while (families.size() < count) {
      families.push_back(
          *db_->CreateColumnFamily({}, absl::StrCat(1000 + families.size())));
      EXPECT_OK(db_->SetOptions(families.back(), {{"ttl", "1h"}}));
    }
    return BytesSince(first) / (count - before);
  };
  const uint64_t few = bytes_for_each(40);
  EXPECT_LT(bytes_for_each(400), 2 * few);

  // A change that is not saved at once is saved a second later, or by Close.
  Set({{"ttl", "1h"}});
  clock_->Advance(absl::Seconds(1));
  RunTasks();
  EXPECT_EQ(Saved().ttl, absl::Hours(1));
  Set({{"ttl", "2h"}});
  EXPECT_EQ(Saved().ttl, absl::Hours(1));
  ASSERT_OK(db_->Close());
  EXPECT_EQ(Saved().ttl, absl::Hours(2));
}

// Family n is called n, and its values expire after n hours.
class ManyFamiliesTest : public OptionsFileTest {
 protected:
  ManyFamiliesTest() {
    options_.use_saved_options = true;
    Open();
  }
  void Create(int count) {
    for (int i = 0; i < count; ++i) {
      ColumnFamilyOptions its;
      its.expire_after = absl::Hours(++created_);
      ASSERT_OK(db_->CreateColumnFamily(its, std::to_string(created_)));
    }
  }
  // Returns the result of opening it, and checks the families that it has.
  absl::Status Check(const std::shared_ptr<MemoryFileSystem>& image) const {
    Options options = options_;
    options.file_system = image;
    const auto db = DB::Open(options, "/db");
    if (!db.ok()) return db.status();
    const Options found = (*db)->GetOptions().value();
    for (const auto& [name, its] : found.column_families) {
      EXPECT_EQ(its.expire_after, absl::Hours(std::stoi(name)));
    }
    return absl::OkStatus();
  }
  absl::Status CheckNow() const {
    return Check(memory_->CrashImageNow(CrashPolicy::Everything()));
  }
  // Leaves the database as a crash of release 0.7.0 would, with an addition for
  // each family.
  void UseAdditions() {
    RemoveSettingsFromManifest();
    const auto sum = [](const std::string& text) {
      return absl::StrCat(absl::Hex(Hash64(text), absl::kZeroPad16), "\n");
    };
    const std::string top =
        "min_blob_size = 0\n# New column families may follow.\n";
    std::string file = absl::StrCat(
        std::string(kOldOptionsHeading),
        "# But use_saved_options does apply it. Checksum: ", sum(top), top);
    for (int n = 1; n <= created_; ++n) {
      const std::string section =
          absl::StrCat("\n[family \"", n, "\"]\nexpire_after = ", n, "h\n");
      absl::StrAppend(&file, section,
                      "\n# Checksum of this family: ", sum(section));
    }
    ASSERT_OK(memory_->SetBytes(kFile, file));
  }

  int created_ = 0;
};

TEST_F(ManyFamiliesTest, EachCostsItsOwnBytesAndTheCopyFollowsLater) {
  Create(20);
  const size_t before = memory_->operation_count();
  Create(200);
  uint64_t bytes = 0;
  for (size_t i = before; i < memory_->operation_count(); ++i) {
    bytes += memory_->operation(i).bytes.size();
  }
  EXPECT_LT(bytes, 200u * 300);
  EXPECT_OK(CheckNow());
  clock_->Advance(absl::Seconds(1));
  RunTasks();
  EXPECT_EQ(Saved().column_families.size(), 220u);
  Create(3);
  db_.reset();
  EXPECT_EQ(Saved().column_families.size(), 223u);
}

TEST_F(ManyFamiliesTest, NoPowerCutOrFailureLeavesAFamilyWithoutItsOptions) {
  Create(14);
  const size_t first = memory_->operation_count();
  Create(1);
  const uint64_t fault = files_->Arm(
      {.op = FileOp::kSync, .path_contains = "OPTIONS", .error_number = EIO});
  Create(5);
  EXPECT_EQ(files_->hits(fault), 1u);
  for (size_t i = first; i <= memory_->operation_count(); ++i) {
    for (const CrashPolicy& cut :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Torn(i)}) {
      ASSERT_OK(Check(memory_->CrashImage(i, cut))) << i;
    }
  }
}

TEST_F(ManyFamiliesTest, ASettingIsDurableWhenSetOptionsReturns) {
  Create(20);
  ASSERT_OK(db_->SetOptions(*db_->GetColumnFamily("7"), {{"ttl", "1h"}}));
  Set({{"max_space_bytes", "1G"}});
  const size_t before = memory_->operation_count();
  Set({{"max_space_bytes", "1G"}, {"disable_auto_compactions", "true"}});
  EXPECT_EQ(memory_->operation_count(), before) << "no setting has changed";
  options_.file_system = memory_->CrashImageNow(CrashPolicy::SyncedOnly());
  Open();
  const Options now = db_->GetOptions().value();
  EXPECT_EQ(now.column_families.at("7").ttl, absl::Hours(1));
  EXPECT_EQ(now.max_space_bytes, uint64_t{1} << 30);
}

TEST_F(ManyFamiliesTest, CorruptionInOldAdditionsIsNotTakenForATornEnd) {
  Create(20);
  UseAdditions();
  ASSERT_OK(CheckNow());
  const size_t size = memory_->GetBytes(kFile)->size();
  for (size_t at = size - 700; at < size; at += 7) {
    const auto image = memory_->CrashImageNow(CrashPolicy::Everything());
    ASSERT_OK(at % 2 == 0 ? image->Truncate(kFile, at)
                          : image->FlipBit(kFile, 8 * at));
    EXPECT_TRUE(absl::IsDataLoss(Check(image))) << at;
  }
}

TEST_F(ManyFamiliesTest, OldAdditionsMayHaveCommentsAndATornEnd) {
  Create(3);
  UseAdditions();
  const std::string file = *memory_->GetBytes(kFile);
  for (const char* edit : {"]\n\n# mine\n", "] # mine\n", "]\n"}) {
    ASSERT_OK(memory_->SetBytes(
        kFile, absl::StrReplaceAll(file, {{"]\n", edit}}) + "\n[family \"4"));
    EXPECT_OK(CheckNow()) << edit;
  }
}

}  // namespace
}  // namespace lissom::options_file_test
