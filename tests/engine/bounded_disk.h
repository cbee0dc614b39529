// A database in a bounded space, and the phases of a history for it.
//
// The disk is simulated, and all sizes are a sixteenth of the default ones. If
// LISSOM_SMALL_DISK names an empty file system of about 1 GB (bounded_disk.sh),
// the tests use that, with default options and threads.
#ifndef LISSOM_TESTS_ENGINE_BOUNDED_DISK_H_
#define LISSOM_TESTS_ENGINE_BOUNDED_DISK_H_

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/sst_file.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom::bounded_disk {

inline constexpr uint64_t kMiB = uint64_t{1} << 20;
inline constexpr uint64_t kValueBytes = 4000;
inline constexpr uint64_t kStoredBytes = kValueBytes + 60;

// The test sets the wall clock, and waits take real time.
struct SetWallClock final : Clock {
  explicit SetWallClock(Clock& its_wall) : wall(its_wall) {}
  absl::Time Now() override { return wall.Now(); }
  absl::Duration Monotonic() override { return Clock::System()->Monotonic(); }
  Clock& wall;
};

// The parameters: blob files; max_space_bytes instead of the end of the disk.
class BoundedDisk : public ::testing::TestWithParam<std::tuple<bool, bool>> {
 protected:
  BoundedDisk() {
    const auto [has_blobs, has_limit] = GetParam();
    options_.create_if_missing = true;
    options_.min_blob_size = has_blobs ? 1000 : 0;
    if (real_disk_ != nullptr) {
      path_ = std::string(real_disk_) + "/db";
      options_.file_system = FileSystem::Posix();
      space_ = options_.file_system->FreeBytes(real_disk_).value_or(0);
    } else {
      options_.file_system = disk_ =
          std::make_shared<SmallDisk>(has_limit ? 4 * space_ : space_);
      options_.random_seed = seed_;
      options_.write_buffer_size = options_.target_file_size_base = 4 * kMiB;
      options_.max_bytes_for_level_base = 16 * kMiB;
      options_.compression = {Compression::None()};
      options_.info_log = std::make_shared<NullLogger>();
    }
    if (has_limit) options_.max_space_bytes = space_;
    noise_.resize(kMiB + kValueBytes);
    for (char& byte : noise_) byte = static_cast<char>(random_.Next());
    Open(/*has_threads=*/real_disk_ != nullptr);
  }
  ~BoundedDisk() override {
    db_.reset();
    EXPECT_OK(DB::Destroy(options_, path_));
  }

  void Open(bool has_threads) {
    db_.reset();
    options_.executor = has_threads ? nullptr : executor_;
    options_.clock = clock_;
    if (has_threads) options_.clock = std::make_shared<SetWallClock>(*clock_);
    db_ = DB::Open(options_, path_).value();
  }

  // How many values take so many percent of the space.
  uint64_t Count(uint64_t percent) const {
    return space_ / 100 * percent / kStoredBytes;
  }
  static std::string Key(uint64_t id) {
    return std::to_string(id * 0x9e3779b97f4a7c15u);
  }
  std::string_view Value(uint64_t offset) const {
    return std::string_view(noise_).substr(offset, kValueBytes);
  }
  std::string_view AnyValue() { return Value(random_.Uniform(kMiB)); }

  struct Row {
    uint64_t id = 0;
    uint64_t offset = 0;  // Of its value.
  };
  absl::Status Put(Row& row, const WriteOptions& options = {}) {
    if (random_.OneIn(200)) executor_->RunOne();
    const uint64_t offset = random_.Uniform(kMiB);
    absl::Status status = db_->Put(options, Key(row.id), Value(offset));
    if (status.ok()) row.offset = offset;
    return status;
  }
  Row& AnyRow() { return rows_[random_.Uniform(rows_.size())]; }

  // Adds or deletes rows until they take so many percent.
  absl::Status Resize(uint64_t percent) {
    while (rows_.size() < Count(percent)) {
      Row row = {.id = next_id_++};
      LISSOM_RETURN_IF_ERROR(Put(row));
      rows_.push_back(row);
    }
    for (; rows_.size() > Count(percent); rows_.pop_back()) {
      std::swap(AnyRow(), rows_.back());
      LISSOM_RETURN_IF_ERROR(db_->Delete({}, Key(rows_.back().id)));
    }
    return absl::OkStatus();
  }
  absl::Status Overwrite(uint64_t percent, const WriteOptions& options = {}) {
    for (uint64_t i = 0; i < Count(percent); ++i) {
      LISSOM_RETURN_IF_ERROR(Put(AnyRow(), options));
    }
    return absl::OkStatus();
  }
  // Gives the rows new values with one file.
  absl::Status Ingest(std::span<Row> rows, const IngestOptions& options) {
    const std::pair<ColumnFamily, std::string> files[] = {
        {db_->DefaultColumnFamily(), source_.value_or(path_ + ".sst")}};
    LISSOM_ASSIGN_OR_RETURN(const auto file,
                            SstFileWriter::Create(options_, files[0].second));
    std::sort(rows.begin(), rows.end(),
              [](const Row& a, const Row& b) { return Key(a.id) < Key(b.id); });
    const auto next = [](const Row& row) {
      return (row.offset + row.id * kValueBytes) % kMiB;
    };
    for (const Row& row : rows) {
      LISSOM_RETURN_IF_ERROR(file->Put(Key(row.id), Value(next(row))));
    }
    LISSOM_RETURN_IF_ERROR(file->Finish());
    const absl::Status status = db_->IngestExternalFiles(options, files);
    options_.file_system->RemoveFile(files[0].second, {}).IgnoreError();
    LISSOM_RETURN_IF_ERROR(status);
    for (Row& row : rows) row.offset = next(row);
    return absl::OkStatus();
  }
  // Too few of the values in a table expire to make it due.
  absl::Status Expire() {
    LISSOM_RETURN_IF_ERROR(Resize(50));
    for (uint64_t i = 0; i < Count(20); ++i) {
      LISSOM_RETURN_IF_ERROR(db_->PutWithExpiry(
          {}, Key(next_id_++), AnyValue(), clock_->Now() + absl::Hours(1)));
    }
    LISSOM_RETURN_IF_ERROR(db_->CompactRange({}, {}, {}));
    clock_->Advance(absl::Hours(2));
    return absl::OkStatus();
  }
  absl::Status FillAndDrop(uint64_t percent) {
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                            db_->CreateColumnFamily(options_, "passing"));
    for (uint64_t i = 0; i < Count(percent); ++i) {
      LISSOM_RETURN_IF_ERROR(db_->Put({}, family, Key(i), AnyValue()));
    }
    return db_->DropColumnFamily(family);
  }
  absl::Status OverwriteUnderASnapshot() {
    LISSOM_RETURN_IF_ERROR(Resize(50));
    const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    LISSOM_RETURN_IF_ERROR(Overwrite(20));
    return db_->CompactRange({}, {}, {});
  }
  absl::Status OverwriteUnderAnIteratorAndACheckpoint() {
    LISSOM_RETURN_IF_ERROR(Resize(30));
    Idle(90);  // They would hold the dead bytes, too.
    if (real_disk_ != nullptr) Open(/*has_threads=*/true);
    const std::unique_ptr<Iterator> iterator = db_->NewIterator();
    LISSOM_RETURN_IF_ERROR(db_->CreateCheckpoint({}, path_ + "2").status());
    LISSOM_RETURN_IF_ERROR(Overwrite(50));
    return DB::Destroy(options_, path_ + "2");
  }
  absl::Status DeleteRanges() {
    for (int i = 0; i < 30; ++i) {
      const std::string prefix = Key(AnyRow().id).substr(0, 3);
      LISSOM_RETURN_IF_ERROR(db_->DeleteRange({}, prefix, prefix + "z"));
      std::erase_if(rows_, [&](const Row& row) {
        return Key(row.id).starts_with(prefix);
      });
      LISSOM_RETURN_IF_ERROR(Resize(70));
    }
    return absl::OkStatus();
  }

  static constexpr uint64_t kPhases = 8;
  absl::Status Phase(uint64_t number) {
    LISSOM_RETURN_IF_ERROR(Resize(70));
    switch (number) {
      case 0:
        return Overwrite(70);
      case 1:
        return Overwrite(40, {.disable_wal = true});
      case 2:
        return Expire();
      case 3:
        LISSOM_RETURN_IF_ERROR(Resize(40));
        return FillAndDrop(30);
      case 4:
        return OverwriteUnderASnapshot();
      case 5:
        return OverwriteUnderAnIteratorAndACheckpoint();
      case 6:
        return DeleteRanges();
      default:
        Open(/*has_threads=*/real_disk_ != nullptr);
        return Resize(random_.Uniform(70));
    }
  }

  void Idle(int seconds) {
    if (options_.executor == nullptr) Open(/*has_threads=*/false);
    for (int i = 0; i < seconds; ++i) {
      clock_->Advance(absl::Seconds(1));
      while (executor_->RunOne()) {
      }
    }
  }
  uint64_t PercentUsed() const {
    FileSystem& files = *options_.file_system;
    const std::vector<std::string> names = files.ListDirectory(path_).value();
    uint64_t bytes = 0;
    for (const std::string& name : names) {
      bytes += files.GetFileInfo(path_ + "/" + name).value_or(FileInfo{}).size;
    }
    return bytes * 100 / space_;
  }
  void CheckRows() {
    for (const Row& row : rows_) {
      ASSERT_TRUE(db_->Get(Key(row.id)).value_or("") == Value(row.offset))
          << row.id;
    }
  }

  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet.
  const char* const real_disk_ = std::getenv("LISSOM_SMALL_DISK");
  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(seed_, clock_);
  std::string path_ = "/db";
  std::optional<std::string> source_;  // Of Ingest, if it is not beside path_.
  uint64_t space_ = 1'000'000'000 / 16;
  std::shared_ptr<SmallDisk> disk_;  // Null on a real one.
  Options options_;
  std::string noise_;
  std::vector<Row> rows_;
  uint64_t next_id_ = 1;
  std::unique_ptr<DB> db_;
};

inline std::string NameOf(
    const ::testing::TestParamInfo<BoundedDisk::ParamType>& each) {
  return std::string(std::get<0>(each.param) ? "Blobs" : "Tables") +
         (std::get<1>(each.param) ? "UnderALimit" : "OnTheDisk");
}

}  // namespace lissom::bounded_disk

#endif  // LISSOM_TESTS_ENGINE_BOUNDED_DISK_H_
