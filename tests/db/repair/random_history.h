// RandomHistory runs random steps with all features on a database in memory,
// and remembers its content after each of them. Thread-compatible.
#ifndef LISSOM_TESTS_DB_REPAIR_RANDOM_HISTORY_H_
#define LISSOM_TESTS_DB_REPAIR_RANDOM_HISTORY_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/transaction.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/operations/wall_clock.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::db_on_disk {

using Keys = std::set<Content::key_type>;

inline Keys Differences(const Content& a, const Content& b) {
  Keys keys;
  for (const auto& [key, value] : a) {
    if (!b.contains(key) || b.at(key) != value) keys.insert(key);
  }
  for (const auto& [key, value] : b) {
    if (!a.contains(key)) keys.insert(key);
  }
  return keys;
}

class RandomHistory {
 public:
  enum Step {
    kWrite,
    kSyncedWrite,
    kTransaction,
    kUnloggedWrite,  // With its flush.
    kIngestion,
    kUnconfirmedIngestion,  // Its last log record fails.
    kFlush,
    kCompaction,
    kCreateOrDrop,
    kReopen,
    kSteps
  };
  static constexpr int kKeys = 6;

  explicit RandomHistory(uint64_t seed) : random_(seed) {
    options_.clock = clock_;
    options_.random_seed = seed | 1;
    options_.min_blob_size = 64;
    options_.keep_wal_bytes = random_.OneIn(3) ? 1 << 20 : 0;
    if (random_.OneIn(4)) options_.compression = {Compression::Zstd(1)};
    ColumnFamilyOptions expiring = static_cast<ColumnFamilyOptions&>(options_);
    expiring.merge_operator = nullptr;
    options_.column_families["expiring"] = expiring;
    text_ = absl::StrCat("keep_wal_bytes ", options_.keep_wal_bytes);
    db_ = Create(options_);
    if (!random_.OneIn(4)) Must(db_->CreateColumnFamily(expiring, "expiring"));
    if (!random_.OneIn(4)) Must(db_->CreateColumnFamily(options_, "passing"));
  }

  void Run(Step step) {
    if (std::exchange(has_failed_, false)) Must(db_->Resume());
    const ColumnFamily family = AnyFamily();
    absl::StrAppend(&text_, "\nstep ", static_cast<int>(step), " in ",
                    family.id(), ":");
    Do(step, family);
    if (!has_failed_) Must(db_->WaitForIdle());
    clock_->Move(absl::Minutes(1));
    Content content = ContentOf(*db_);
    // The record of a write has a sync mark.
    if (step <= kTransaction) marked_ = synced_;
    if (step == kSyncedWrite) synced_ = states_.size();
    if (step > kTransaction)
      unlogged_.merge(Differences(states_.back(), content));
    states_.push_back(std::move(content));
  }
  void RunAny() {
    Run(random_.OneIn(4) ? kWrite : static_cast<Step>(random_.Uniform(kSteps)));
  }
  // Returns the files after a Close or a kill.
  std::shared_ptr<MemoryFileSystem> Stop(bool closes) {
    if (closes) {
      EXPECT_EQ(db_->Close().ok(), !has_failed_);
      if (!has_failed_) marked_ = states_.size() - 1;
      text_ += "\nclosed";
    }
    return disk_->Clone();
  }

  const Options& options() const { return options_; }
  const std::string& text() const { return text_; }
  const std::vector<Content>& states() const { return states_; }
  // The files prove that the state with this index was durable.
  size_t marked() const { return marked_; }
  // The keys that were changed in a way that no log describes.
  const Keys& unlogged() const { return unlogged_; }

 private:
  ColumnFamily AnyFamily() {
    const std::vector<std::string> names = db_->ColumnFamilyNames();
    return Must(db_->GetColumnFamily(names[random_.Uniform(names.size())]));
  }
  std::string AnyKey() { return Key(static_cast<int>(random_.Uniform(kKeys))); }
  std::string NewValue() {
    return std::to_string(++values_) +
           std::string(random_.OneIn(3) ? 70 : 1, 'v');
  }

  void Do(Step step, const ColumnFamily& family) {
    WriteBatch batch;
    switch (step) {
      case kWrite:
      case kSyncedWrite:
        for (int i = 0; i < 3; ++i) AddChange(AnyFamily(), batch);
        return Must(db_->Write({.sync = step == kSyncedWrite}, batch));
      case kTransaction: {
        const std::unique_ptr<Transaction> transaction =
            db_->BeginTransaction();
        const std::string key = AnyKey();
        Must(transaction->Put(family, key, NewValue()));
        return Must(transaction->Commit());
      }
      case kUnloggedWrite:
        AddChange(family, batch);
        Must(db_->Write({.disable_wal = true}, batch));
        return Must(db_->Flush({}, family));
      case kIngestion:
      case kUnconfirmedIngestion:
        return Ingest(family, step == kUnconfirmedIngestion);
      case kFlush:
        return Must(random_.OneIn(2) ? db_->Flush() : db_->Flush({}, family));
      case kCompaction:
        return Must(db_->CompactRange({}, family, std::nullopt, std::nullopt));
      case kCreateOrDrop: {
        const auto passing = db_->GetColumnFamily("passing");
        for (int i = 0; i < kKeys; ++i) unlogged_.emplace("passing", Key(i));
        return Must(
            passing.ok()
                ? db_->DropColumnFamily(*passing)
                : db_->CreateColumnFamily(options_, "passing").status());
      }
      default:
        db_.reset();
        db_ = Create(options_);
    }
  }

  void AddChange(const ColumnFamily& family, WriteBatch& batch) {
    const std::string key = AnyKey();
    const std::string value = NewValue();
    const uint64_t kind = random_.Uniform(7);
    absl::StrAppend(&text_, " ", family.id(), "/", key, "/", kind);
    if (kind == 0) {
      batch.Delete(family, key);
    } else if (kind == 1) {
      batch.DeleteRange(family, key, Key(kKeys));
    } else if (kind > 3) {
      batch.Put(family, key, value);
    } else if (family.name() != "expiring") {
      batch.Merge(family, key, value);
    } else {
      // It expires before the step ends, or after the test.
      batch.PutWithExpiry(
          family, key, value,
          clock_->Now() + (kind == 2 ? absl::Seconds(1) : absl::Hours(100)));
    }
  }

  void Ingest(const ColumnFamily& family, bool fails) {
    const std::string path = absl::StrCat("/file", states_.size());
    const auto file = Must(SstFileWriter::Create(options_, path));
    const std::string key = AnyKey();
    const uint64_t kind = random_.Uniform(4);
    absl::StrAppend(&text_, " ", key, "/", kind);
    Must(kind == 0   ? file->Delete(key)
         : kind == 1 ? file->DeleteRange(Key(0), Key(kKeys))
                     : file->Put(key, NewValue()));
    Must(file->Finish());
    has_failed_ = fails;
    SyncPoints::Set("Ingester:BeforeVisible", [this] {
      if (!has_failed_) return;
      faulty_->Arm({.op = FileOp::kAppend, .kind = IoContext::Kind::kWal});
    });
    const std::pair<ColumnFamily, std::string> files[] = {{family, path}};
    Must(db_->IngestExternalFiles({.move_files = true}, files));
    SyncPoints::ClearAll();
    // Without the record the database must not have the only copy.
    EXPECT_EQ(disk_->GetBytes(path).ok(), fails);
  }

  Random random_;
  const std::shared_ptr<WallClock> clock_ = std::make_shared<WallClock>();
  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> faulty_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  Options options_ = OptionsOn(faulty_);
  std::unique_ptr<DB> db_;
  std::string text_;
  std::vector<Content> states_ = {Content()};
  Keys unlogged_;
  size_t synced_ = 0;
  size_t marked_ = 0;
  int values_ = 0;
  bool has_failed_ = false;
};

}  // namespace lissom::db_on_disk

#endif  // LISSOM_TESTS_DB_REPAIR_RANDOM_HISTORY_H_
