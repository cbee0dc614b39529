// A program such as cp or tar copies the whole directory during a hold, piece
// by piece and in any order, while the database is written.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "db/bindings.h"
#include "db/filename.h"
#include "db/wal/log_reader.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::held_copy_test {
namespace {

constexpr size_t kValueBytes = 1000;

std::string Key(size_t n) { return std::to_string(1'000'000 + n); }

Options OptionsOn(std::shared_ptr<FileSystem> files) {
  Options options;
  options.file_system = std::move(files);
  options.executor = std::make_shared<SimulatedExecutor>(1);
  options.info_log = std::make_shared<NullLogger>();
  options.write_buffer_size = size_t{1} << 20;
  return options;
}

// A database with numbered keys, and a copy of its directory.
class CopiedDb {
 public:
  explicit CopiedDb(uint64_t seed) : random_(seed) {
    Options options = OptionsOn(files_);
    options.create_if_missing = true;
    options.executor = executor_;
    db_ = *bindings::Open(options, "/db", {.can_hold_files = true});
    EXPECT_OK(copy_->CreateDirectory("/db"));
  }

  DB& db() { return *db_; }
  Random& random() { return random_; }
  size_t written() const { return written_; }

  void Write(uint64_t count) {
    for (; count > 0; --count) {
      EXPECT_OK(db_->Put({.sync = random_.OneIn(5)}, Key(written_++),
                         std::string(kValueBytes, 'v')));
    }
  }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }
  std::vector<std::string> List() { return *files_->ListDirectory("/db"); }

  uint64_t ManifestBytes() {
    for (const std::string& name : List()) {
      if (name.starts_with("MANIFEST"))
        return files_->GetFileInfo("/db/" + name)->size;
    }
    return 0;
  }

  // Copies a file up to its end, and writes `writes` keys after each piece.
  void Copy(const std::string& name, uint64_t writes = 0) {
    constexpr size_t kPieceBytes = size_t{32} << 10;
    if (name.ends_with(".tmp")) return;  // The reserve is large and may shrink.
    std::string copied;
    for (size_t size = kPieceBytes; size == kPieceBytes;) {
      const std::string piece = files_->GetBytes("/db/" + name)
                                    .value_or(copied)
                                    .substr(copied.size(), kPieceBytes);
      size = piece.size();
      copied += piece;
      Write(writes);
    }
    EXPECT_OK(copy_->SetBytes("/db/" + name, copied));
  }

  // Returns how many keys the copy has. They must be the first ones.
  absl::StatusOr<size_t> OpenCopy() {
    const auto db = DB::Open(OptionsOn(copy_), "/db");
    if (!db.ok()) return db.status();
    const std::unique_ptr<Iterator> it = (*db)->NewIterator();
    size_t count = 0;
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      EXPECT_EQ(it->key(), Key(count++));
    }
    EXPECT_OK(it->status());
    return count;
  }

  // Returns, for each WAL, whether zeros follow its records.
  std::vector<bool> Preallocated() {
    std::map<uint64_t, bool> logs;
    for (const std::string& name : List()) {
      const auto parsed = ParseFileName(name);
      if (!parsed.has_value() || parsed->type != FileType::kWal) continue;
      const auto reader = *LogReader::Open(*files_, "/db/" + name,
                                           LogKind::kWal, parsed->number);
      for (LogRecord record; *reader->Next(&record);) {
      }
      logs[parsed->number] = reader->end().kind != LogReader::End::Kind::kClean;
    }
    std::vector<bool> result;
    result.reserve(logs.size());
    for (const auto& [number, has_zeros] : logs) result.push_back(has_zeros);
    return result;
  }

 private:
  Random random_;
  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<MemoryFileSystem> copy_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(1);
  std::unique_ptr<DB> db_;
  size_t written_ = 0;
};

TEST(HeldCopy, NoLogIsLongerThanItsRecordsDuringAHold) {
  CopiedDb source(1);
  source.Write(700);  // The next WAL is prepared.
  source.RunTasks();
  ASSERT_EQ(source.Preallocated(), std::vector<bool>({true, true}));
  ASSERT_TRUE(bindings::HoldFiles(source.db()));
  EXPECT_EQ(source.Preallocated(), std::vector<bool>({false, false}));
  source.Write(2000);
  source.RunTasks();
  const std::vector<bool> during = source.Preallocated();
  EXPECT_GE(during.size(), 3u);
  EXPECT_EQ(std::ranges::count(during, true), 0);

  bindings::ReleaseFiles(source.db(), /*ends_all=*/true);
  source.Write(1);
  EXPECT_TRUE(source.Preallocated().front());
}

TEST(HeldCopy, AHoldAlsoTrimsALogThatWaitsForItsFlush) {
  CopiedDb source(1);
  source.Write(100);
  ASSERT_OK(source.db().Flush({.wait = false}));
  ASSERT_TRUE(source.Preallocated().front());
  ASSERT_TRUE(bindings::HoldFiles(source.db()));
  EXPECT_EQ(std::ranges::count(source.Preallocated(), true), 0);
}

TEST(HeldCopy, OpensIfALogWasCopiedBeforeItEndedAndTheNextOneAfterwards) {
  CopiedDb source(1);
  source.Write(700);
  source.RunTasks();
  ASSERT_TRUE(bindings::HoldFiles(source.db()));
  std::vector<std::string> names = source.List();
  std::erase_if(names, [&](const std::string& name) {
    source.Copy(name);
    return !name.ends_with(".log");
  });
  ASSERT_EQ(names.size(), 2u);
  source.Write(600);
  source.Copy(std::ranges::max(names));
  EXPECT_EQ(source.OpenCopy(), absl::StatusOr<size_t>(700));
}

// A copy may fail only if its manifest is newer than the listing of the
// directory, because it may then name files that the copy lacks.
TEST(HeldCopy, HasAllWritesBeforeTheHoldUnlessItsManifestIsTooNew) {
  Random seeds(TestSeed());
  for (uint64_t round = 0; round < Scaled(100); ++round) {
    CopiedDb source(seeds.Next());
    Random& random = source.random();
    source.Write(random.Uniform(1500));
    source.RunTasks();
    ASSERT_TRUE(bindings::HoldFiles(source.db()));
    const size_t before = source.written();
    std::vector<std::string> names = source.List();
    const uint64_t listed_bytes = source.ManifestBytes();
    bool may_fail = false;
    while (!names.empty()) {
      std::swap(names[random.Uniform(names.size())], names.back());
      source.Copy(names.back(), random.Uniform(20));
      if (names.back().starts_with("MANIFEST")) {
        may_fail = source.ManifestBytes() != listed_bytes;
      }
      names.pop_back();
      source.Write(random.Uniform(60));
      if (random.OneIn(3)) source.RunTasks();
    }
    const absl::StatusOr<size_t> found = source.OpenCopy();
    if (may_fail && absl::IsDataLoss(found.status())) continue;
    ASSERT_OK(found) << "round " << round;
    ASSERT_GE(*found, before) << "round " << round;
  }
}

}  // namespace
}  // namespace lissom::held_copy_test
