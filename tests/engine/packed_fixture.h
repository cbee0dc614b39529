// What the tests of packed values share: a database with the default
// compression and tables that are large enough for dictionaries.
#ifndef LISSOM_TESTS_ENGINE_PACKED_FIXTURE_H_
#define LISSOM_TESTS_ENGINE_PACKED_FIXTURE_H_

#include <memory>
#include <string>

#include "db/data_files/table_check.h"
#include "gtest/gtest.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/manual_clock.h"
#include "tests/support/packed_tables.h"
#include "tests/support/records.h"
#include "util/threads/sync_point.h"

namespace lissom::db_on_disk {

class PackedFixture : public testing::Test {
 protected:
  static constexpr int kKeys = 3000;  // Half of them are enough for a table.

  PackedFixture() {
    options_.executor = executor_;
    options_.clock = clock_;
    options_.merge_operator = nullptr;
    options_.compression = ColumnFamilyOptions().compression;
    options_.block_size = 4096;
    options_.write_buffer_size = 16 << 20;
    options_.target_file_size_base = 8 << 20;
    options_.level0_file_num_compaction_trigger = 2;
    SyncPoints::Set("TableOutput:CopiesValue", [this] { ++copies_; });
    SyncPoints::Set("DictionaryChooser:TakesNew", [this] { ++trained_; });
  }
  ~PackedFixture() override {
    db_.reset();
    SyncPoints::ClearAll();
  }

  void Open() {
    db_.reset();
    db_ = Create(options_);
  }
  void Put(int i, const std::string& value) {
    Must(db_->Put({.disable_wal = true}, Key(i), value));
    model_[{"default", Key(i)}] = value;
  }
  void Forget(int begin, int end) {
    for (int i = begin; i < end; ++i) model_.erase({"default", Key(i)});
  }
  // It has every other key.
  void MakeTable(int first, int kind = 0) {
    for (int i = first; i < first + kKeys; i += 2)
      Put(i, RandomRecord(random_, kind));
    Must(db_->Flush());
  }
  // Unlike CompactRange, these compactions copy.
  absl::Status Compact() {
    Must(db_->SetOptions({{"disable_auto_compactions", "false"}}));
    return db_->WaitForIdle();
  }
  void PassHours(int hours) {
    for (int i = 0; i < hours; ++i) {
      clock_->Advance(absl::Hours(1));
      while (executor_->RunOne()) {
      }
      Must(db_->WaitForIdle());
    }
  }
  void ExpectContent(DB& db) const {
    EXPECT_TRUE(ContentOf(db) == model_);
    Must(db.VerifyChecksums());
  }
  size_t PackedTables() const { return CountPackedTables(*db_, *disk_); }
  std::string FirstTable() const { return FilesWith(*disk_, ".sst").at(0); }
  TableProperties FirstProperties() const {
    return Must(ReadTableIdentity(*disk_, FirstTable())).properties;
  }

  std::shared_ptr<MemoryFileSystem> disk_ = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  const std::shared_ptr<ManualClock> clock_ =
      std::make_shared<ManualClock>(absl::FromUnixSeconds(1'700'000'000));
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(1, clock_);
  Options options_ = OptionsOn(disk_);
  std::unique_ptr<DB> db_;
  Random random_{4};
  Content model_;
  int copies_ = 0;
  int trained_ = 0;  // Dictionaries that were taken.
};

}  // namespace lissom::db_on_disk

#endif  // LISSOM_TESTS_ENGINE_PACKED_FIXTURE_H_
