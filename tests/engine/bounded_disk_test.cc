// Space always comes back: while the live data take at most 70 % of the space,
// no write is refused, and an idle database keeps little more than them.
#include "tests/engine/bounded_disk.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/merge_operator.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "util/error.h"
#include "util/threads/sync_point.h"

namespace lissom::bounded_disk {
namespace {

TEST_P(BoundedDisk, ARandomHistoryGoesOnAndEndsWithLittleMoreThanTheLiveData) {
  std::vector<uint64_t> phases;
  for (uint64_t i = 0; i < Scaled(kPhases); ++i) {
    phases.push_back(i % kPhases);
    std::swap(phases.back(), phases[random_.Uniform(phases.size())]);
  }
  for (const uint64_t phase : phases) {
    ASSERT_EQ(Phase(phase), absl::OkStatus()) << "phase " << phase;
  }
  ASSERT_EQ(Resize(70), absl::OkStatus());
  ASSERT_EQ(Resize(40), absl::OkStatus());
  const double written = db_->GetMetrics().WriteAmplification();
  Idle(90);
  std::printf("write amplification %.1f; %d %% used for 40 %% of live data\n",
              written, static_cast<int>(PercentUsed()));
  EXPECT_LE(PercentUsed(), 50u);
  CheckRows();
}

TEST_P(BoundedDisk, OverwritesGoOnBetweenMerges) {
  options_.merge_operator = MergeOperator::Max();
  Open(/*has_threads=*/real_disk_ != nullptr);
  ASSERT_EQ(Resize(70), absl::OkStatus());
  ASSERT_EQ(db_->CompactRange({}, {}, {}), absl::OkStatus());
  for (uint64_t i = 0; i < Count(100); ++i) {
    ASSERT_EQ(Put(AnyRow()), absl::OkStatus()) << i;
    ASSERT_EQ(db_->Merge({}, Key(AnyRow().id) + "m", "1"), absl::OkStatus())
        << i;
  }
  CheckRows();
}

TEST_P(BoundedDisk, OneHugeIngestedFileCanBeOverwritten) {
  while (rows_.size() < Count(45)) rows_.push_back({.id = next_id_++});
  ASSERT_EQ(Ingest(rows_, {.move_files = true}), absl::OkStatus());
  ASSERT_EQ(Resize(70), absl::OkStatus());
  ASSERT_EQ(Overwrite(40), absl::OkStatus());
  CheckRows();
}

TEST_P(BoundedDisk, AMovedFileOfMoreThanHalfTheSpaceIsTrimmed) {
  // With earlier keys the file goes to level 0.
  const bool overlaps = std::get<0>(GetParam());
  ASSERT_OK(Resize(overlaps ? 2 : 0));
  while (rows_.size() < Count(overlaps ? 55 : 69)) {
    rows_.push_back({.id = next_id_++});
  }
  ASSERT_OK(Ingest(rows_, {.move_files = true}));
  ASSERT_OK(Resize(70));
  ASSERT_OK(Overwrite(70));
  CheckRows();
}

// After the last file, the disk has no space for a second copy of the first.
TEST_P(BoundedDisk, AMovedFileIsSplitBeforeTheNextOneTakesTheSpace) {
  options_.disable_auto_compactions = std::get<0>(GetParam());
  Open(/*has_threads=*/real_disk_ != nullptr);
  for (const uint64_t percent : {uint64_t{44}, uint64_t{69}}) {
    const size_t first = rows_.size();
    while (rows_.size() < Count(percent)) rows_.push_back({.id = next_id_++});
    ASSERT_OK(Ingest(std::span(rows_).subspan(first), {.move_files = true}));
  }
  ASSERT_OK(db_->SetOptions({{"disable_auto_compactions", "false"}}));
  ASSERT_OK(Overwrite(70));
  CheckRows();
}

// The file "/outside" is on a second disk, which has space for everything.
class TwoDisks final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  static constexpr char kOutside[] = "/outside";

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    return DiskOf(path).Create(path, context);
  }
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    return DiskOf(path).OpenForRead(path, context);
  }
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    return DiskOf(path).GetFileInfo(path);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    return DiskOf(path).RemoveFile(path, context);
  }
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    return from == kOutside ? ErrnoError(EXDEV, "link", from)
                            : base().LinkFile(from, to, context);
  }

 private:
  FileSystem& DiskOf(const std::string& path) {
    return path == kOutside ? second_ : base();
  }

  MemoryFileSystem second_{{.record_operations = false}};
};

TEST_P(BoundedDisk, AFileOfMoreThanHalfTheSpaceIsSplitWhileItIsCopied) {
  options_.file_system = std::make_shared<TwoDisks>(options_.file_system);
  source_ = TwoDisks::kOutside;
  Open(/*has_threads=*/real_disk_ != nullptr);
  const bool moves = std::get<0>(GetParam());
  while (rows_.size() < Count(moves ? 55 : 69)) {
    rows_.push_back({.id = next_id_++});
  }
  ASSERT_OK(Ingest(rows_, {.move_files = moves}));
  ASSERT_OK(Resize(70));
  ASSERT_OK(Overwrite(70));
  CheckRows();
}

TEST_P(BoundedDisk, ASplitThatFindsTheDiskFullIsTriedAgain) {
  const auto faulty =
      std::make_shared<FaultInjectionFileSystem>(options_.file_system);
  options_.file_system = faulty;
  Open(/*has_threads=*/false);
  while (rows_.size() < Count(45)) rows_.push_back({.id = next_id_++});
  uint64_t fault = 0;
  SyncPoints::Set("Ingester:Staged", [&] {
    fault = faulty->Arm({.op = FileOp::kAppend,
                         .path_contains = ".sst",
                         .error_number = ENOSPC});
  });
  EXPECT_OK(Ingest(rows_, {.move_files = true}));
  SyncPoints::ClearAll();
  while (faulty->hits(fault) == 0) ASSERT_TRUE(executor_->RunOne());
  ASSERT_EQ(Resize(70), absl::OkStatus());
  ASSERT_EQ(Overwrite(40), absl::OkStatus());
  CheckRows();
}

TEST_P(BoundedDisk, ACompactionLeavesSpaceForTheCopyOfAnIngestion) {
  options_.write_buffer_size = space_ / 64;
  Open(/*has_threads=*/false);
  ASSERT_EQ(Resize(28), absl::OkStatus());
  ASSERT_EQ(db_->CompactRange({}, {}, {}), absl::OkStatus());
  uint64_t min_free = UINT64_MAX;
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [&] {
    min_free =
        std::min(min_free, options_.file_system->FreeBytes(path_).value_or(0));
  });
  SyncPoints::Set("Ingester:BeforeStage", [&] {
    ASSERT_EQ(Overwrite(1), absl::OkStatus());
    ASSERT_EQ(db_->CompactRange({}, {}, {}), absl::OkStatus());
    EXPECT_GE(min_free, Count(28) * kValueBytes);
  });
  EXPECT_EQ(Ingest(rows_, {}), absl::OkStatus());
  SyncPoints::ClearAll();
  EXPECT_NE(min_free, UINT64_MAX);
}

TEST_P(BoundedDisk, PutsGoOnAtTheEndOfALargeCopy) {
  const auto faulty =
      std::make_shared<FaultInjectionFileSystem>(options_.file_system);
  options_.file_system = faulty;
  Open(/*has_threads=*/false);
  const uint64_t fault = faulty->Arm(
      {.op = FileOp::kSync,
       .path_contains = "/db/0",
       .skip = 10,  // The copy has about twelve pieces.
       .on_hit = [&](const std::string&) {
         EXPECT_EQ(Overwrite(3, {.no_slowdown = true}), absl::OkStatus());
       }});
  while (rows_.size() < Count(36)) rows_.push_back({.id = next_id_++});
  EXPECT_EQ(Ingest(rows_, {}).code(), absl::StatusCode::kInternal);
  EXPECT_EQ(faulty->hits(fault), 1u);
}

TEST_P(BoundedDisk, IngestionsWaitForSpaceLikePuts) {
  ASSERT_EQ(Resize(65), absl::OkStatus());
  ASSERT_EQ(db_->Flush(), absl::OkStatus());
  for (uint64_t i = 0; i < 8; ++i) {
    ASSERT_EQ(db_->WaitForIdle(), absl::OkStatus());
    ASSERT_EQ(Ingest(std::span(rows_).subspan(i * Count(7), Count(7)), {}),
              absl::OkStatus())
        << i;
  }
  ASSERT_EQ(Overwrite(10), absl::OkStatus());
  CheckRows();
}

TEST_P(BoundedDisk, DeletesFreeAFullDiskWithoutAFurtherCall) {
  const absl::Status refused = Resize(110);
  EXPECT_TRUE(absl::IsResourceExhausted(refused)) << refused;
  EXPECT_GT(rows_.size(), Count(80)) << refused;
  ASSERT_EQ(Resize(45), absl::OkStatus());
  Idle(15);
  EXPECT_LE(PercentUsed(), 55u);
  EXPECT_EQ(Resize(70), absl::OkStatus());
  CheckRows();
}

TEST_P(BoundedDisk, TheErrorNamesASnapshotAndItsSpaceComesBack) {
  ASSERT_EQ(Resize(70), absl::OkStatus());
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  EXPECT_THAT(Overwrite(100).ToString(), ::testing::HasSubstr("Snapshots"));
  snapshot.reset();
  EXPECT_EQ(Overwrite(10), absl::OkStatus());
}

TEST_P(BoundedDisk, TheErrorNamesAnIteratorAndItsSpaceComesBack) {
  ASSERT_EQ(Resize(70), absl::OkStatus());
  std::unique_ptr<Iterator> iterator = db_->NewIterator();
  EXPECT_THAT(Overwrite(100).ToString(), ::testing::HasSubstr("Iterators"));
  iterator.reset();
  EXPECT_EQ(Overwrite(10), absl::OkStatus());
}

TEST_P(BoundedDisk, FlushedDeletesOfAllValuesFreeThemAtOnce) {
  ASSERT_EQ(Resize(30), absl::OkStatus());
  ASSERT_EQ(db_->CompactRange({}, {}, {}), absl::OkStatus());
  ASSERT_EQ(Resize(0), absl::OkStatus());
  ASSERT_EQ(db_->Flush(), absl::OkStatus());
  ASSERT_EQ(db_->WaitForIdle(), absl::OkStatus());
  EXPECT_LE(PercentUsed(), 2u);
}

TEST_P(BoundedDisk, TheReserveShrinksAfterADrop) {
  for (const bool disable_wal : {false, true, true, true, true}) {
    const ColumnFamily family =
        db_->CreateColumnFamily(options_, "passing").value();
    ASSERT_EQ(db_->Put({.disable_wal = disable_wal}, family, "k",
                       std::string(space_ / 10, 'v')),
              absl::OkStatus());
    ASSERT_EQ(db_->Flush(), absl::OkStatus());
    ASSERT_EQ(db_->DropColumnFamily(family), absl::OkStatus());
    ASSERT_EQ(db_->WaitForIdle(), absl::OkStatus());
    EXPECT_EQ(PercentUsed(), 0u);
  }
}

INSTANTIATE_TEST_SUITE_P(, BoundedDisk,
                         ::testing::Combine(::testing::Bool(),
                                            ::testing::Bool()),
                         NameOf);

}  // namespace
}  // namespace lissom::bounded_disk
