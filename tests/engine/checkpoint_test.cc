// Checkpoints of open databases. What must hold:
//   a checkpoint has everything that was acknowledged before the call, and is a
//   state of the history (P3); a power cut or a failure at each of its
//   operations leaves nothing, an unfinished checkpoint or a whole one, and
//   never harms the source (P7, P9); and neither database changes the other.
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/counting_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/history.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::checkpoint_test {
namespace {

constexpr char kParent[] = "/backups";
constexpr char kCopy[] = "/backups/copy";

// What an attempt has left.
enum class Left { kNothing, kUnfinished, kWhole };

class CheckpointTest : public testing::Test {
 protected:
  CheckpointTest() {
    EXPECT_OK(memory_->CreateDirectory(kParent));
    EXPECT_OK(memory_->SyncDirectory("/"));
  }

  // With `threads` the database has its own; otherwise all runs in this one.
  static Options OptionsOn(std::shared_ptr<FileSystem> files,
                           bool threads = false) {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::move(files);
    if (!threads) options.executor = std::make_shared<SimulatedExecutor>(1);
    options.info_log = std::make_shared<NullLogger>();
    options.write_buffer_size = size_t{64} << 10;
    options.compression = {Compression::None()};
    return options;
  }
  static std::unique_ptr<DB> Open(const Options& options,
                                  const std::string& path = "/db") {
    auto db = DB::Open(options, path);
    EXPECT_OK(db) << path;
    return db.ok() ? *std::move(db) : nullptr;
  }

  // Keys in tables, in the log, and in memory only.
  static void Fill(DB& db, const std::string& value = "value") {
    for (int i = 0; i < 300; ++i) {
      const std::string key = "key" + std::to_string(i);
      ASSERT_OK(
          db.Put({}, key, value + std::string(500, 'v') + std::to_string(i)));
    }
    ASSERT_OK(db.Flush());
    ASSERT_OK(db.WaitForIdle());
    ASSERT_OK(db.Put({}, "logged", value));
    ASSERT_OK(db.Put({.disable_wal = true}, "unlogged", value));
  }
  static uint64_t HashOf(DB& db) {
    const absl::StatusOr<uint64_t> hash = History::HashOf(db);
    EXPECT_OK(hash);
    return hash.value_or(0);
  }

  static std::unique_ptr<DB> OpenReader(const Options& options) {
    auto db = DB::OpenReadOnly(options, "/db");
    EXPECT_OK(db);
    return db.ok() ? *std::move(db) : nullptr;
  }
  // Replaces all tables and logs of a database that was filled.
  static void Replace(DB& db) {
    ASSERT_NO_FATAL_FAILURE(Fill(db, "later"));
    ASSERT_OK(db.CompactRange({}, std::nullopt, std::nullopt));
    ASSERT_OK(db.WaitForIdle());
  }

  // Opens what an attempt has left. A whole checkpoint must have `hash`.
  static Left WhatIsLeft(const std::shared_ptr<FileSystem>& files,
                         uint64_t hash) {
    Options options = OptionsOn(files);
    options.create_if_missing = false;
    const auto copy = DB::Open(options, kCopy);
    if (copy.ok()) {
      EXPECT_EQ(HashOf(**copy), hash);
      return Left::kWhole;
    }
    const ErrorDetail detail = DetailOf(copy.status()).value_or(ErrorDetail{});
    if (detail.kind == ErrorKind::kNoDatabase) return Left::kNothing;
    EXPECT_TRUE(IsDataLoss(copy.status())) << copy.status();
    EXPECT_TRUE(SaysUnfinished(copy.status())) << copy.status();
    return Left::kUnfinished;
  }
  static bool SaysUnfinished(const absl::Status& status) {
    return absl::StrContains(status.message(), "unfinished checkpoint");
  }
  static FileInfo::Type TypeOf(FileSystem& files, const std::string& path) {
    return files.GetFileInfo(path)->type;
  }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
};

TEST_F(CheckpointTest, HasAllThatCameBeforeAndNothingThatCameLater) {
  const auto db = Open(OptionsOn(memory_));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  const uint64_t hash = HashOf(*db);
  const auto sequence = db->CreateCheckpoint({}, std::string(kCopy) + "/");
  ASSERT_OK(sequence);
  EXPECT_EQ(*sequence, db->LatestSequence());
  ASSERT_OK(db->Put({}, "logged", "later"));
  const auto copy = Open(OptionsOn(memory_), kCopy);
  EXPECT_EQ(copy->LatestSequence(), *sequence);
  EXPECT_EQ(HashOf(*copy), hash);
  EXPECT_EQ(copy->Get("unlogged").value_or("?"), "value");
  const auto again = db->CreateCheckpoint({}, kCopy);
  EXPECT_TRUE(absl::IsAlreadyExists(again.status())) << again.status();
}

TEST_F(CheckpointTest, HasNoEmptyFileAndCanBeFollowed) {
  const auto db = Open(OptionsOn(memory_));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  ASSERT_OK(db->CreateCheckpoint({}, kCopy));
  const auto follower = DB::OpenReadOnly(OptionsOn(memory_), kCopy);
  ASSERT_OK(follower);
  EXPECT_EQ(HashOf(**follower), HashOf(*db));
  for (const std::string& path : memory_->Files()) {
    if (!path.starts_with(kCopy)) continue;
    EXPECT_NE(*memory_->GetBytes(path), "") << path;
  }
  ASSERT_OK(Open(OptionsOn(memory_), kCopy)->Put({}, "later", ""));
  ASSERT_OK((*follower)->CatchUp());
  EXPECT_OK((*follower)->Get("later"));
}

TEST_F(CheckpointTest, TakesFiveSyncsAndOneForEachFileOfOptions) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(memory_);
  const auto db = Open(OptionsOn(files));
  ASSERT_OK(db->CreateColumnFamily({}, "other"));
  ASSERT_OK(memory_->SetBytes("/db/rocksdb-options", "settings\n"));
  const std::string options = *memory_->GetBytes("/db/OPTIONS");
  files->ResetCounters();
  ASSERT_OK(db->CreateCheckpoint({}, "/copy"));
  EXPECT_EQ(files->count(FileOp::kSync) + files->count(FileOp::kSyncDirectory),
            7u);
  ASSERT_OK(db->SetOptions({{"level0_stop_writes_trigger", "99"}}));
  ASSERT_NE(*memory_->GetBytes("/db/OPTIONS"), options);
  EXPECT_EQ(*memory_->GetBytes("/copy/OPTIONS"), options);
  const auto image = memory_->CrashImageNow(CrashPolicy::SyncedOnly());
  EXPECT_EQ(image->GetBytes("/copy/OPTIONS").value_or(""), options);
}

TEST_F(CheckpointTest, ChangingItsOptionsLeavesThoseOfTheSourceAlone) {
  const TemporaryDirectory directory("checkpoint_options");
  const std::string source = directory.path() + "/db";
  const auto db = Open(OptionsOn(FileSystem::Posix()), source);
  ASSERT_OK(db->Put({}, "key", "value"));
  ASSERT_OK(db->Flush());
  std::ofstream(source + "/rocksdb-options") << "settings\n";
  const auto reader = DB::OpenReadOnly(OptionsOn(FileSystem::Posix()), source);
  ASSERT_OK(reader);
  for (DB* const from : {db.get(), reader->get()}) {
    const std::string copy =
        source + (from == db.get() ? "-copy" : "-reader-copy");
    ASSERT_OK(from->CreateCheckpoint({}, copy));
    for (const char* const name : {"/OPTIONS", "/rocksdb-options"}) {
      const uintmax_t size = std::filesystem::file_size(source + name);
      EXPECT_GT(std::filesystem::file_size(copy + name), 0u);
      std::ofstream(copy + name, std::ios::app) << "# edited\n";
      EXPECT_EQ(std::filesystem::file_size(source + name), size)
          << copy << name;
    }
    for (const auto& file : std::filesystem::directory_iterator(copy)) {
      EXPECT_EQ(file.hard_link_count() > 1, file.path().extension() == ".sst")
          << file.path();
    }
  }
}

TEST_F(CheckpointTest, SharesNoOptionsThatMayStillGrow) {
  const auto db = Open(OptionsOn(memory_));
  const auto file = *memory_->Create("/db/rocksdb-options", {});
  const std::string_view line = "settings\n";
  ASSERT_OK(file->Allocate(100, {}));
  ASSERT_OK(file->Append({&line, 1}, {}));
  const std::string before = *memory_->GetBytes("/db/rocksdb-options");
  ASSERT_OK(db->CreateCheckpoint({}, "/copy"));
  ASSERT_OK(file->Append({&line, 1}, {}));
  EXPECT_EQ(*memory_->GetBytes("/copy/rocksdb-options"), before);
}

TEST_F(CheckpointTest, OfAnEmptyDatabaseIsOne) {
  const auto db = Open(OptionsOn(memory_));
  EXPECT_OK(db->CreateCheckpoint({}, kCopy));
  Options options = OptionsOn(memory_);
  options.create_if_missing = false;
  EXPECT_EQ(HashOf(*Open(options, kCopy)), 0u);
}

TEST_F(CheckpointTest, WithoutTheDefaultFamilyItNeedsNoMergeOperator) {
  Options options = OptionsOn(memory_);
  options.merge_operator = MergeOperator::StringAppend(',');
  const auto db = Open(options);
  ASSERT_OK(db->Merge({}, "a", "1"));
  const auto two = db->CreateColumnFamily({}, "two");
  ASSERT_OK(two);
  ASSERT_OK(db->Put({}, *two, "a", "2"));
  ASSERT_OK(db->CreateCheckpoint({.families = {*two}}, kCopy));
  const auto copy = Open(OptionsOn(memory_), kCopy);
  ASSERT_NE(copy, nullptr);
  EXPECT_TRUE(IsNotFound(copy->Get("a").status()));
  EXPECT_EQ(copy->Get(*copy->GetColumnFamily("two"), "a").value_or("?"), "2");
}

// The same numbers are given to new files of both, and a third database has the
// tables, too: its bytes would show any change.
TEST_F(CheckpointTest, NeitherDatabaseChangesTheOther) {
  const auto db = Open(OptionsOn(memory_));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  const uint64_t hash = HashOf(*db);
  const std::string kept = std::string(kParent) + "/kept";
  ASSERT_OK(db->CreateCheckpoint({}, kCopy));
  ASSERT_OK(db->CreateCheckpoint({}, kept));
  const auto bytes = [&] {
    std::map<std::string, std::string> files;
    for (const std::string& path : memory_->Files()) {
      if (path.starts_with(kept)) files[path] = *memory_->GetBytes(path);
    }
    return files;
  };
  const auto before = bytes();
  ASSERT_FALSE(before.empty());
  const auto copy = Open(OptionsOn(memory_), kCopy);
  ASSERT_NO_FATAL_FAILURE(Fill(*copy, "copy"));
  EXPECT_EQ(HashOf(*db), hash);
  ASSERT_NO_FATAL_FAILURE(Fill(*db, "source"));
  for (DB* each : {db.get(), copy.get()}) {
    ASSERT_OK(each->CompactRange({}, std::nullopt, std::nullopt));
    EXPECT_OK(each->VerifyChecksums());
  }
  EXPECT_EQ(copy->Get("logged").value_or("?"), "copy");
  EXPECT_EQ(db->Get("logged").value_or("?"), "source");
  EXPECT_EQ(bytes(), before);
  EXPECT_EQ(HashOf(*Open(OptionsOn(memory_), kept)), hash);
}

TEST_F(CheckpointTest, APowerCutAtEachOperationLeavesNothingHalfMade) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed);
  auto db = Open(OptionsOn(memory_));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  const uint64_t hash = HashOf(*db);
  const size_t begin = memory_->operation_count();
  ASSERT_OK(db->CreateCheckpoint({}, kCopy));
  const size_t end = memory_->operation_count();
  std::map<Left, int> images;
  CrashReplayer replayer(*memory_);
  for (size_t n = begin; n <= end && !HasFailure(); ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
          CrashPolicy::RandomSubset(seed + n), CrashPolicy::Torn(seed + n)}) {
      SCOPED_TRACE(testing::Message() << "after operation " << n - begin << ", "
                                      << ToString(policy));
      const std::shared_ptr<MemoryFileSystem> image = replayer.Image(policy);
      const Left left = WhatIsLeft(image, hash);
      ++images[left];
      if (n == end) {
        EXPECT_EQ(left, Left::kWhole);
      }
      // The next attempt succeeds, or says what is in its way.
      const auto source = Open(OptionsOn(image));
      const absl::Status next = source->CreateCheckpoint({}, kCopy).status();
      if (left == Left::kNothing) {
        EXPECT_OK(next);
      } else {
        EXPECT_TRUE(absl::IsAlreadyExists(next)) << next;
        EXPECT_EQ(SaysUnfinished(next), left == Left::kUnfinished) << next;
      }
      EXPECT_OK(DB::Destroy(OptionsOn(image), kCopy));
      EXPECT_EQ(TypeOf(*image, kCopy), FileInfo::Type::kAbsent);
    }
  }
  EXPECT_GT(images[Left::kNothing], 0);
  EXPECT_GT(images[Left::kUnfinished], 0);
  EXPECT_GT(images[Left::kWhole], 0);
}

// Destroy finds what is left of a checkpoint even if the next attempt never
// comes.
TEST_F(CheckpointTest, WhatAPowerCutLeavesCanBeDestroyed) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed);
  auto db = Open(OptionsOn(memory_));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  const size_t begin = memory_->operation_count();
  ASSERT_OK(db->CreateCheckpoint({}, kCopy));
  CrashReplayer replayer(*memory_);
  for (size_t n = begin; n <= memory_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    for (uint64_t i = 0; i < 10; ++i) {
      const auto image = replayer.Image(CrashPolicy::Torn(seed + n * 10 + i));
      const absl::Status status = DB::Destroy(OptionsOn(image), kCopy);
      ASSERT_OK(status) << "after operation " << n;
      ASSERT_EQ(TypeOf(*image, kCopy), FileInfo::Type::kAbsent);
    }
  }
}

// How the calls for the checkpoint fail, one after the other.
struct Failure {
  std::optional<FileOp> op = std::nullopt;
  Fault::Effect effect = Fault::Effect::kNothing;
  int error_number = EIO;
  bool sticky = false;
  bool throws = false;
};

TEST_F(CheckpointTest, AFailureOfAnyOperationHarmsNothing) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(memory_);
  const auto db = Open(OptionsOn(files));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  const uint64_t hash = HashOf(*db);
  ASSERT_OK(db->Flush());  // So that each attempt does the same.
  ASSERT_OK(db->WaitForIdle());
  constexpr Fault::Effect kDone = Fault::Effect::kDone;
  const Failure failures[] = {
      {},
      {.error_number = ENOSPC},
      {.throws = true},
      {.sticky = true},
      {.op = FileOp::kCreate, .effect = kDone},
      {.op = FileOp::kLink, .effect = kDone},
      {.op = FileOp::kSync, .effect = kDone},
      {.op = FileOp::kRemove, .effect = kDone},
      {.op = FileOp::kSyncDirectory, .effect = kDone},
      {.op = FileOp::kClose, .effect = kDone},
  };
  for (const Failure& failure : failures) {
    for (uint64_t n = 0;; ++n) {
      SCOPED_TRACE(testing::Message()
                   << "failure " << &failure - failures << ", call " << n);
      const uint64_t fault = files->Arm(
          {.op = failure.op,
           .path_contains = kParent,
           .skip = n,
           .sticky = failure.sticky,
           .error_number = failure.error_number,
           .effect = failure.effect,
           .on_hit = failure.throws
                         ? [](const std::
                                  string&) { throw std::runtime_error("boom"); }
                         : std::function<void(const std::string&)>()});
      const absl::Status status = db->CreateCheckpoint({}, kCopy).status();
      const bool hit = files->hits(fault) > 0;
      files->DisarmAll();
      const Left left = WhatIsLeft(files, hash);
      if (status.ok()) {
        EXPECT_EQ(left, Left::kWhole);
      } else {
        EXPECT_TRUE(absl::IsInternal(status) ||
                    absl::IsResourceExhausted(status))
            << status;
        if (!failure.sticky) {  // Then it could clean up.
          EXPECT_EQ(TypeOf(*files, kCopy), FileInfo::Type::kAbsent);
        }
      }
      EXPECT_OK(DB::Destroy(OptionsOn(files), kCopy));
      // The source has not noticed anything.
      EXPECT_OK(db->SyncWal());
      EXPECT_EQ(HashOf(*db), hash);
      if (HasFailure()) return;
      if (hit) continue;
      EXPECT_OK(status);
      EXPECT_GT(n, 0u);
      break;
    }
  }
  EXPECT_EQ(files->uses_after_failed_sync(), 0u);
  EXPECT_OK(db->Put({.sync = true}, "more", ""));
}

TEST_F(CheckpointTest, TakesNoSpaceForTablesAndLeavesNothingOnAFullDisk) {
  const auto disk = std::make_shared<SmallDisk>(uint64_t{64} << 20);
  const auto db = Open(OptionsOn(disk));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  ASSERT_OK(db->Flush());
  ASSERT_OK(db->WaitForIdle());
  constexpr uint64_t kLittle = uint64_t{16} << 10;
  ASSERT_GT(db->GetMetrics().table_bytes, 4 * kLittle);
  const uint64_t used = disk->used();
  disk->set_capacity(used);
  const absl::Status full = db->CreateCheckpoint({}, "/copy").status();
  EXPECT_TRUE(absl::IsResourceExhausted(full)) << full;
  EXPECT_EQ(TypeOf(*disk, "/copy"), FileInfo::Type::kAbsent);
  EXPECT_LE(disk->used(), used);
  disk->set_capacity(used + kLittle);
  const absl::Status status = db->CreateCheckpoint({}, "/copy").status();
  EXPECT_OK(status);
}

// Whenever CURRENT is opened, another table has been linked.
TEST_F(CheckpointTest, ReadersAreToldThatItIsNotFinished) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(memory_);
  const std::string directory = std::string(kCopy) + "/";
  ASSERT_OK(memory_->CreateDirectory(kCopy));
  ASSERT_OK(memory_->SetBytes(directory + "CURRENT",
                              "lissom unfinished checkpoint\n"));
  int table = 100000;
  files->Arm({.op = FileOp::kOpen,
              .path_contains = "CURRENT",
              .sticky = true,
              .effect = Fault::Effect::kShortRead,  // The call goes well.
              .on_hit = [&](const std::string&) {
                const std::string name = std::to_string(++table) + ".sst";
                EXPECT_OK(memory_->SetBytes(directory + name, "table"));
              }});
  const absl::Status status =
      DB::OpenReadOnly(OptionsOn(files), kCopy).status();
  EXPECT_TRUE(IsDataLoss(status)) << status;
  EXPECT_TRUE(SaysUnfinished(status)) << status;
}

TEST_F(CheckpointTest, IsRefusedWhileWritesAre) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(memory_);
  const auto db = Open(OptionsOn(files));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  files->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kWal});
  ASSERT_EQ(db->Put({.sync = true}, "lost", "").code(),
            absl::StatusCode::kInternal);
  const absl::Status status = db->CreateCheckpoint({}, kCopy).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_EQ(TypeOf(*memory_, kCopy), FileInfo::Type::kAbsent);
  ASSERT_OK(db->Resume());
  EXPECT_OK(db->CreateCheckpoint({}, kCopy));
  EXPECT_EQ(HashOf(*Open(OptionsOn(memory_), kCopy)), HashOf(*db));
}

// --- Of a read-only database

TEST_F(CheckpointTest, OfAReaderHasTheLogsAndTheChosenFamilies) {
  Options options = OptionsOn(memory_);
  options.merge_operator = MergeOperator::StringAppend(',');
  const auto db = Open(options);
  const auto two = db->CreateColumnFamily(options, "two");
  ASSERT_OK(db->CreateColumnFamily({}, "three"));
  ASSERT_OK(db->Merge({}, *two, "list", "1"));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  ASSERT_OK(db->Merge({}, *two, "list", "2"));
  ASSERT_OK(db->Flush({}, *two));  // The logs keep this operand.
  ASSERT_OK(db->Flush({}, db->DefaultColumnFamily()));
  ASSERT_OK(db->DeleteRange({}, "key1", "key2"));
  ASSERT_OK(db->Merge({}, *two, "list", "3"));
  ASSERT_OK(db->Merge({}, *two, "list", "4"));
  // The reader needs no merge operator for this.
  const auto reader = OpenReader(OptionsOn(memory_));
  const auto sequence = reader->CreateCheckpoint({}, kCopy);
  ASSERT_OK(sequence);
  EXPECT_EQ(*sequence, db->LatestSequence());
  const auto copy = Open(options, kCopy);
  EXPECT_EQ(copy->LatestSequence(), *sequence);
  EXPECT_EQ(HashOf(*copy), HashOf(*db));
  EXPECT_OK(copy->VerifyChecksums());
  EXPECT_TRUE(IsAlreadyExists(reader->CreateCheckpoint({}, kCopy).status()));

  EXPECT_TRUE(IsInvalidArgument(
      reader->CreateCheckpoint({.families = {*two}}, "/part").status()));
  const ColumnFamily own = *reader->GetColumnFamily("two");
  ASSERT_OK(reader->CreateCheckpoint({.families = {own, own}}, "/part"));
  const auto part = Open(options, "/part");
  EXPECT_EQ(part->ColumnFamilyNames(),
            (std::vector<std::string>{"default", "two"}));
  EXPECT_EQ(HashOf(*part), History::EntryHash("two/list", "1,2,3,4"));
}

TEST_F(CheckpointTest, OfAReaderCopiesTablesThatAreGoneOrAreOtherFiles) {
  const auto db = Open(OptionsOn(memory_));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  const auto reader = OpenReader(OptionsOn(memory_));
  const uint64_t hash = HashOf(*reader);
  const std::vector<std::string> before = memory_->Files();
  ASSERT_NO_FATAL_FAILURE(Replace(*db));
  ASSERT_OK(reader->CreateCheckpoint({}, kCopy));
  EXPECT_EQ(WhatIsLeft(memory_, hash), Left::kWhole);
  ASSERT_OK(DB::Destroy(OptionsOn(memory_), kCopy));
  for (const std::string& path : before) {
    if (!path.ends_with(".sst")) continue;
    ASSERT_EQ(TypeOf(*memory_, path), FileInfo::Type::kAbsent);
    ASSERT_OK(memory_->SetBytes(path, "of another database"));
  }
  ASSERT_OK(reader->CreateCheckpoint({}, kCopy));
  EXPECT_EQ(WhatIsLeft(memory_, hash), Left::kWhole);
}

TEST_F(CheckpointTest, OfAReaderLeavesNothingHalfMade) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed);
  const auto db = Open(OptionsOn(memory_));
  ASSERT_OK(db->Put({}, "flushed", "1"));
  ASSERT_OK(db->Flush());
  ASSERT_OK(db->Put({}, "logged", "2"));
  const auto files = std::make_shared<FaultInjectionFileSystem>(memory_);
  const auto reader = OpenReader(OptionsOn(files));
  const uint64_t hash = HashOf(*db);
  size_t begin = 0;
  for (uint64_t n = 0;; ++n) {
    begin = memory_->operation_count();
    const uint64_t fault = files->Arm({.skip = n});
    const absl::Status status = reader->CreateCheckpoint({}, kCopy).status();
    const bool hit = files->hits(fault) > 0;
    files->DisarmAll();
    ASSERT_TRUE(hit || status.ok()) << status;
    if (!hit) break;
    ASSERT_EQ(WhatIsLeft(memory_, hash),
              status.ok() ? Left::kWhole : Left::kNothing)
        << n;
    ASSERT_OK(DB::Destroy(OptionsOn(memory_), kCopy));
  }
  CrashReplayer replayer(*memory_);
  for (size_t n = begin; n <= memory_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    WhatIsLeft(replayer.Image(CrashPolicy::Torn(seed + n)), hash);
  }
  EXPECT_EQ(WhatIsLeft(replayer.Image(CrashPolicy::SyncedOnly()), hash),
            Left::kWhole);
}

TEST_F(CheckpointTest, CostsALinkForEachTableHoweverManyWereMadeBefore) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(memory_);
  Options options = OptionsOn(files);
  options.level0_file_num_compaction_trigger = 200;
  options.level0_slowdown_writes_trigger = 300;
  options.level0_stop_writes_trigger = 400;
  const auto db = Open(options);
  std::optional<uint64_t> first_syncs;
  for (uint64_t tables = 1; tables <= 100; ++tables) {
    ASSERT_OK(db->Put({}, "key", "flushed"));
    ASSERT_OK(db->Flush());
    ASSERT_OK(db->WaitForIdle());
    if (tables % 10 != 0) continue;
    files->ResetCounters();
    ASSERT_OK(db->CreateCheckpoint({}, kCopy + std::to_string(tables)));
    EXPECT_EQ(files->count(FileOp::kLink), tables);
    EXPECT_EQ(files->count(FileOp::kRead, IoContext::Kind::kTable), 0u);
    EXPECT_EQ(files->count(FileOp::kCreate, IoContext::Kind::kTable), 0u);
    if (!first_syncs.has_value()) first_syncs = files->count(FileOp::kSync);
    EXPECT_EQ(files->count(FileOp::kSync), *first_syncs);
  }
}

// With 100 tables the reader cannot keep all of them open.
TEST_F(CheckpointTest, OfAReaderCostsALinkForEachTable) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(memory_);
  const auto counted = std::make_shared<CountingFileSystem>(files);
  Options options = OptionsOn(memory_);
  options.level0_file_num_compaction_trigger = 200;
  options.level0_slowdown_writes_trigger = 300;
  options.level0_stop_writes_trigger = 400;
  const auto db = Open(options);
  options.file_system = counted;
  options.max_open_files = 64;
  std::unique_ptr<DB> reader;
  for (const uint64_t tables : {10u, 100u}) {
    while (db->GetMetrics().tables < tables) {
      ASSERT_OK(db->Put({}, "key", "flushed"));
      ASSERT_OK(db->Flush());
    }
    ASSERT_OK(db->Put({}, "logged", ""));
    reader = OpenReader(options);
    files->ResetCounters();
    counted->ResetMost();
    ASSERT_OK(reader->CreateCheckpoint({}, kCopy));
    EXPECT_EQ(files->count(FileOp::kLink), tables);
    EXPECT_EQ(files->count(FileOp::kOpen), tables + 1);  // And OPTIONS.
    EXPECT_EQ(files->count(FileOp::kCreate, IoContext::Kind::kTable), 1u);
    EXPECT_EQ(counted->most_open(), counted->open() + 1);
    EXPECT_EQ(WhatIsLeft(memory_, HashOf(*db)), Left::kWhole);
    ASSERT_OK(DB::Destroy(OptionsOn(memory_), kCopy));
  }
  files->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EXDEV});
  ASSERT_OK(reader->CreateCheckpoint({}, kCopy));
  EXPECT_EQ(WhatIsLeft(memory_, HashOf(*db)), Left::kWhole);
  ASSERT_OK(DB::Destroy(OptionsOn(memory_), kCopy));
  files->DisarmAll();
  ASSERT_OK(db->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_OK(db->WaitForIdle());
  const absl::Status status = reader->CreateCheckpoint({}, kCopy).status();
  EXPECT_TRUE(IsUnavailable(status)) << status;
  EXPECT_EQ(TypeOf(*memory_, kCopy), FileInfo::Type::kAbsent);
}

// On real threads. Each batch makes two changes, in two column families, and
// each writer counts up. So the last sequence says how many batches there must
// be, if none is missing.
TEST_F(CheckpointTest, BesideWritersItIsAPrefixOfTheHistory) {
  constexpr size_t kWriters = 3;
  const auto files = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  const auto db = Open(OptionsOn(files, /*threads=*/true));
  const auto other = db->CreateColumnFamily({}, "other");
  ASSERT_OK(other);
  const uint64_t first = db->LatestSequence();
  std::atomic<uint64_t> acknowledged[kWriters] = {};
  std::atomic<bool> done{false};
  std::vector<std::thread> writers;
  writers.reserve(kWriters);
  for (size_t w = 0; w < kWriters; ++w) {
    writers.emplace_back([&, w] {
      const std::string key = "writer" + std::to_string(w);
      for (uint64_t n = 1; !done.load(); ++n) {
        const std::string value = std::to_string(n) + std::string(200, '.');
        WriteBatch batch;
        batch.Put(key, value);
        batch.Put(*other, key, value);
        // One of them writes without the log.
        if (!db->Write({.disable_wal = w == 0}, batch).ok()) {
          ADD_FAILURE() << "a write failed";
          return;
        }
        acknowledged[w].store(n);
      }
    });
  }
  for (uint64_t i = 0; i < Scaled(20, 3) && !HasFailure(); ++i) {
    uint64_t least[kWriters];
    for (size_t w = 0; w < kWriters; ++w) least[w] = acknowledged[w].load();
    const auto sequence = db->CreateCheckpoint({}, "/copy");
    EXPECT_OK(sequence);
    const auto copy = Open(OptionsOn(files, /*threads=*/true), "/copy");
    if (copy == nullptr) break;
    const auto others = copy->GetColumnFamily("other");
    if (!others.ok()) {
      ADD_FAILURE() << others.status();
      break;
    }
    uint64_t batches = 0;
    for (size_t w = 0; w < kWriters; ++w) {
      const std::string key = "writer" + std::to_string(w);
      const std::string value = copy->Get(key).value_or("0");
      EXPECT_EQ(copy->Get(*others, key).value_or("0"), value);
      const uint64_t n = std::stoull(value);
      EXPECT_GE(n, least[w]) << "an acknowledged write is missing";
      batches += n;
    }
    EXPECT_EQ(first + 2 * batches, sequence.value_or(0));
    EXPECT_OK(copy->Close());
    EXPECT_OK(DB::Destroy(OptionsOn(files), "/copy"));
  }
  done.store(true);
  for (std::thread& writer : writers) writer.join();
}

#ifdef LISSOM_CHECKS
TEST_F(CheckpointTest, TablesStayUntilItHasThemAndThenGo) {
  const auto db = Open(OptionsOn(memory_));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  const uint64_t hash = HashOf(*db);
  SyncPoints::Set("Checkpoint:BeforeTables", [&] {
    ASSERT_NO_FATAL_FAILURE(Fill(*db, "new"));
    ASSERT_OK(db->CompactRange({}, std::nullopt, std::nullopt));
    ASSERT_OK(db->WaitForIdle());
  });
  const absl::Status status = db->CreateCheckpoint({}, kCopy).status();
  SyncPoints::ClearAll();
  ASSERT_OK(status);
  size_t tables = 0;
  for (const std::string& path : memory_->Files()) {
    if (path.starts_with("/db/") && path.ends_with(".sst")) ++tables;
  }
  EXPECT_EQ(tables, db->GetMetrics().tables);
  EXPECT_EQ(HashOf(*Open(OptionsOn(memory_), kCopy)), hash);
}

// The flush job has flushed what the first one needs. Before it gives it the
// tables, the second one begins.
TEST_F(CheckpointTest, TwoAtTheSameTimeHaveWhatCameBeforeEach) {
  static thread_local bool is_second = false;
  const std::string other = std::string(kParent) + "/other";
  const auto db = Open(OptionsOn(memory_, /*threads=*/true));
  ASSERT_OK(db->Put({}, "first", "1"));
  std::thread second;
  std::atomic<int> waiting{0};  // Checkpoints that wait for a flush.
  SyncPoints::Set("Checkpointer:AwaitsPin", [&] { ++waiting; });
  SyncPoints::Set("FlushManager:BeforeFlushInstall", [&] {
    while (waiting < 1) std::this_thread::yield();
  });
  SyncPoints::Set("FlushManager:BeforePinTables", [&] {
    if (second.joinable()) return;
    second = std::thread([&] {
      is_second = true;
      EXPECT_OK(db->Put({}, "second", "2"));
      EXPECT_OK(db->CreateCheckpoint({}, other));
    });
    while (waiting < 2) std::this_thread::yield();
  });
  // The tables that the second one would find here are not yet its own.
  SyncPoints::Set("Checkpointer:StatePinned", [] { EXPECT_FALSE(is_second); });
  EXPECT_OK(db->CreateCheckpoint({}, kCopy));
  if (second.joinable()) second.join();
  SyncPoints::ClearAll();
  const auto copy = Open(OptionsOn(memory_), kCopy);
  EXPECT_EQ(copy->Get("first").value_or("?"), "1");
  EXPECT_TRUE(IsNotFound(copy->Get("second").status()));
  const auto other_copy = Open(OptionsOn(memory_), other);
  EXPECT_EQ(other_copy->Get("first").value_or("?"), "1");
  EXPECT_EQ(other_copy->Get("second").value_or("?"), "2");
}

TEST_F(CheckpointTest, CloseEndsItAndWaitsUntilItHasCleanedUp) {
  const auto db = Open(OptionsOn(memory_, /*threads=*/true));
  ASSERT_NO_FATAL_FAILURE(Fill(*db));
  absl::Status closed = absl::UnknownError("Close was not called");
  std::thread closer;
  SyncPoints::Set("Checkpoint:BeforeTables", [&] {
    closer = std::thread([&] { closed = db->Close(); });
    while (db->SetOptions({}).ok()) std::this_thread::yield();
  });
  const absl::Status status = db->CreateCheckpoint({}, kCopy).status();
  SyncPoints::ClearAll();
  ASSERT_TRUE(closer.joinable());
  closer.join();
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
  EXPECT_OK(closed);
  EXPECT_EQ(TypeOf(*memory_, kCopy), FileInfo::Type::kAbsent);
}
#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::checkpoint_test
