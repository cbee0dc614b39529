// PackingSteps are the steps of a history that make tables with packed values,
// and compactions that copy these. CompactRange copies none, so the steps make
// an automatic compaction due.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_PACKING_H_
#define LISSOM_TESTS_ENGINE_MODEL_PACKING_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "db/data_files/table_check.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/status.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/model_draws.h"
#include "tests/engine/model_readers.h"
#include "tests/engine/modelled_db.h"
#include "tests/support/expect_ok.h"
#include "tests/support/operations/copy_ways.h"
#include "tests/support/operations/write_ways.h"
#include "util/random.h"

namespace lissom::model {

class PackingSteps {
 public:
  // All are borrowed.
  PackingSteps(ModelledDb& db, Draws& draws, ReaderSteps& readers,
               Random& random)
      : db_(db), draws_(draws), readers_(readers), random_(random) {}

  // The test calls this for each value that a compaction copies.
  void NoteCopy() {
    if (++copies_ == disk_full_at_) db_.disk().set_capacity(0);
  }
  uint64_t copies() const { return copies_; }

  // Gives the family a packed table. A flush rightly packs nothing if whole
  // blocks are much smaller, so this may need other records.
  void Pack(size_t f, int attempts = 3) {
    draws_.WriteRecords(f);
    ASSERT_OK(db_->Flush({}, db_.families()[f]));
    const auto tables = db_->GetLiveTablesOf(db_.families()[f]);
    ASSERT_OK(tables);
    bool is_packed = false;
    bool has_blobs = false;
    for (const LiveTable& table : *tables) {
      const auto file = ReadTableIdentity(db_.disk(), "/db/" + table.file_name);
      ASSERT_OK(file);
      if (file->properties.value_dictionaries.empty()) continue;
      is_packed = true;
      has_blobs = has_blobs || !table.blob_files.empty();
    }
    if (!is_packed && attempts > 1) return Pack(f, attempts - 1);
    ASSERT_TRUE(is_packed);
    db_.model().NotePacked(f, has_blobs);
  }

  // The cases take turns.
  void Step() {
    switch (steps_++ % 7) {
      case 0:
        return CopyBesideSnapshot(0, /*fills_disk=*/false);
      case 1:
        return CopyBesideSnapshot(kPlain, /*fills_disk=*/true);
      case 2:
        return CopyWithFilter(0);
      case 3:
        return RepairWithoutManifest();
      case 4:
        return CopyBesideSnapshot(1, /*fills_disk=*/true);
      case 5:
        return CopyWithFilter(kPlain);
      default:
        return CopyBesideSnapshot(kPlain, /*fills_disk=*/false);
    }
  }

 private:
  using Decision = CompactionFilter::Decision;

  // Leaves a packed table in level 0, until LetCompact.
  void PauseAndPack(size_t f) {
    ASSERT_OK(db_->WaitForIdle());
    db_.KeepPackingOn(db_.families()[f]);
    ASSERT_OK(db_->SetOptions(db_.families()[f],
                              {{"disable_auto_compactions", "true"}}));
    Pack(f);
  }

  // Adds tables with all kinds of changes, which overlap the packed one.
  //
  // A compaction copies values of a dictionary that the family has forgotten
  // only after it has met 64 KiB of them (ValuePacker::TakesCopy). So most
  // packed values must remain, and a range delete may be wide only if a
  // snapshot keeps them.
  void ChangeSomeKeys(size_t f, bool has_snapshot) {
    for (const WriteWay way : {WriteWay::kIngestion, WriteWay::kBatch}) {
      WriteBatch batch;
      for (int i = 0; i < 30; ++i) {
        const std::string key = draws_.LoggedKey();
        db_.Add(batch,
                i % 10 == 0
                    ? draws_.RangeDelete(f, key, /*may_be_wide=*/has_snapshot)
                    : draws_.Value(f, key, way == WriteWay::kBatch));
      }
      db_.Write({}, batch, way);
    }
    if (f == kPlain) {
      for (int i = 0; i < 3; ++i) db_.PassTime();
    }
    db_.Flush();
  }

  void LetCompact(size_t f) {
    ASSERT_OK(db_->SetOptions(db_.families()[f],
                              {{"level0_file_num_compaction_trigger", "2"},
                               {"disable_auto_compactions", "false"}}));
  }

  // The full disk has no reserve either. So if a table is then moved to free
  // space, the manifest cannot be written, and writes are refused until
  // RetryJobs.
  void WaitForFullDisk() {
    const absl::Status status = db_->WaitForIdle();
    if (absl::IsResourceExhausted(status)) return;
    ASSERT_TRUE(absl::IsFailedPrecondition(status)) << status;
    const ErrorDetail detail = DetailOf(status).value_or(ErrorDetail());
    ASSERT_EQ(detail.kind, ErrorKind::kNoSpace) << status;
    ASSERT_TRUE(detail.file.starts_with("/db/MANIFEST")) << status;
  }

  void WaitForCopies(size_t f, bool has_failed = false) {
    const uint64_t before = copies_;
    if (has_failed) db_.RetryJobs();
    ASSERT_OK(db_->WaitForIdle());
    ASSERT_GT(copies_, before);
    db_.model().NoteCopied(f);
  }

  void Compare(size_t f, const Snapshot* snapshot, uint64_t sequence,
               Facts facts) {
    db_.CompareAll(*db_->NewIterator({.snapshot = snapshot}, db_.families()[f]),
                   Cursor(db_.model(), f, sequence), random_.OneIn(2), facts);
  }

  // `fills_disk`: the first attempt fails after it has copied some values.
  void CopyBesideSnapshot(size_t f, bool fills_disk) {
    ASSERT_NO_FATAL_FAILURE(PauseAndPack(f));
    readers_.CatchUp();
    const uint64_t sequence = db_.model().now();
    const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    ChangeSomeKeys(f, /*has_snapshot=*/true);
    LetCompact(f);
    if (fills_disk) {
      disk_full_at_ = copies_ + 1 + random_.Uniform(100);
      ASSERT_NO_FATAL_FAILURE(WaitForFullDisk());
      Compare(f, nullptr, db_.model().now(), kDiskFull);
      db_.disk().set_capacity(ModelledDb::kDiskBytes);
    }
    ASSERT_NO_FATAL_FAILURE(WaitForCopies(f, /*has_failed=*/fills_disk));
    Compare(f, snapshot.get(), sequence, 0);
    Compare(f, nullptr, db_.model().now(), 0);
    readers_.CompareFollower(/*must_flush=*/!fills_disk);
    if (!fills_disk) readers_.CompareReadOnly(/*must_flush=*/true);
  }

  // The model learns afterwards which values the filter was asked about.
  void CopyWithFilter(size_t f) {
    ASSERT_NO_FATAL_FAILURE(PauseAndPack(f));
    ChangeSomeKeys(f, /*has_snapshot=*/false);
    Model& model = db_.model();
    std::map<std::string, Kind> results;
    db_.filter().is_automatic = true;
    db_.filter().rule = [&](std::string_view key, std::string_view value,
                            std::string* new_value) {
      const std::string name(key);
      const Answer answer = model.Get(f, name, model.now());
      if ((answer.why & kPacked) == 0 || answer.value != value ||
          value.size() % 8 > 1)
        return Decision::kKeep;
      db_.Note(answer.why | kByFilter | kCopied);
      const bool removes = value.size() % 8 == 0;
      results[name] = removes ? Kind::kDelete : Kind::kPut;
      *new_value = "changed";
      return removes ? Decision::kRemove : Decision::kChangeValue;
    };
    LetCompact(f);
    WaitForCopies(f);
    db_.filter().rule = nullptr;
    db_.filter().is_automatic = false;
    for (const auto& [key, kind] : results) {
      model.Add(f, key, kind, "changed",
                model.Get(f, key, model.now()).expires_at);
    }
    model.EndWrite(kFiltered);
    db_.NoteFlushed();
    Compare(f, nullptr, model.now(), 0);
  }

  // Each family is compacted first, because without the manifest the place of
  // ingested tables is not known. Its packed table then tells its name.
  void RepairWithoutManifest() {
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      db_.Compact(f, /*rewrite_last_level=*/true);
      ASSERT_NO_FATAL_FAILURE(Pack(f));
    }
    ASSERT_OK(db_->CreateCheckpoint({}, "/copy"));
    db_.NoteFlushed();
    const auto names = db_.disk().ListDirectory("/copy");
    ASSERT_OK(names);
    for (const std::string& name : *names) {
      if (!name.starts_with("MANIFEST")) continue;
      ASSERT_OK(db_.disk().RemoveFile("/copy/" + name, {}));
    }
    const Options options = db_.MakeOptions();
    const auto report = DB::Repair(options, "/copy");
    ASSERT_OK(report);
    for (const HurtRange& range : report->hurt)
      EXPECT_EQ(range.kind, HurtRange::Kind::kUnconfirmed) << range.reason;
    const auto copy = DB::Open(options, "/copy");
    ASSERT_OK(copy);
    db_.CompareAll(**copy, db_.model().now(), random_.OneIn(2),
                   kWithoutManifest);
    ASSERT_OK((*copy)->Close());
    ASSERT_OK(RemoveCopy(CopyWay::kRepairFromTables, options, "/copy"));
  }

  ModelledDb& db_;
  Draws& draws_;
  ReaderSteps& readers_;
  Random& random_;
  size_t steps_ = 0;
  uint64_t copies_ = 0;
  uint64_t disk_full_at_ = 0;  // A value of copies_.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_PACKING_H_
