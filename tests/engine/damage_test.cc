// Damage: files of a database are flipped, zeroed, cut, swapped, replaced by
// older copies of themselves, or deleted, and the database is opened and read
// as a whole. The answer must be right, or kDataLoss (kUnimplemented where a
// version byte was hit) naming a file; never "not found", a shorter scan or an
// emptier database (P5), and never a crash (P8).
//
// With packed values the same must hold for a snapshot and a follower after a
// compaction has met the damage, also on a full disk. And after a repair each
// key must be right or reported.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "db/filename.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/merge_operator.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/history.h"
#include "tests/support/manual_clock.h"
#include "tests/support/operations/junk_filter.h"
#include "tests/support/operations/wall_clock.h"
#include "tests/support/packed_tables.h"
#include "tests/support/raising_small_jobs.h"
#include "tests/support/records.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::damage_test {
namespace {

constexpr int kKeys = 700;

std::string Key(uint64_t i) { return "key" + std::to_string(i); }

// A family has either a merge operator or expiry.
enum class Values { kPlain, kPackedWithMerges, kPackedWithExpiry };

Options DamageOptions(std::shared_ptr<FileSystem> files, uint64_t seed,
                      Values values) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::move(files);
  options.executor = std::make_shared<SimulatedExecutor>(1);
  options.info_log = std::make_shared<NullLogger>();
  options.random_seed = seed | 1;
  options.write_buffer_size = size_t{64} << 10;
  options.block_size = 1024;
  options.target_file_size_base = size_t{32} << 10;
  options.max_bytes_for_level_base = uint64_t{128} << 10;
  options.compression = {Compression::None(), Compression::Zstd(1),
                         Compression::Zstd(1, 1024)};
  options.level0_file_num_compaction_trigger = 3;
  options.min_blob_size = 250;
  if (values == Values::kPackedWithMerges)
    options.merge_operator = MergeOperator::StringAppend(',');
  if (values != Values::kPlain) {
    options.clock = std::make_shared<WallClock>();
    options.write_buffer_size = size_t{4} << 20;
    options.block_size = 8192;
    options.target_file_size_base = size_t{1} << 20;
    options.max_bytes_for_level_base = uint64_t{4} << 20;
    options.compression = {Compression::Auto()};
    options.min_blob_size = 2250;
  }
  return options;
}

std::string BaseName(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

// A database with everything in it: tables in several levels, blob files, a
// log, a manifest with several edits; closed cleanly or as kill -9 leaves it.
// Packed tables also have versions for a snapshot, values for JunkFilter, and
// operands or values that expire. An ingested table lies above them.
class Victim {
 public:
  Victim(uint64_t seed, bool clean, Values values)
      : random_(seed), clean_(clean), values_(values) {
    const bool packed = values != Values::kPlain;
    auto files = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    Options options = DamageOptions(files, seed, values);
    if (packed) {  // What expires is over for those who open it later.
      const auto earlier = std::make_shared<WallClock>();
      later_ = earlier->Now();
      earlier->Move(-absl::Hours(2));
      options.clock = earlier;
    }
    std::unique_ptr<DB> db = *DB::Open(options, "/db");
    std::unique_ptr<const Snapshot> snapshot;
    for (int i = 0; i < (packed ? 4000 : 1500); ++i) {
      Write(*db, false);
      if (i == 600) old_ = files->Clone();
      if (packed && i == 2800) snapshot = db->GetSnapshot();
      if (packed && i % 1000 == 999) {
        EXPECT_OK(db->Flush());
      }
      if (i % 400 == 399) {
        EXPECT_OK(db->WaitForIdle());
      }
    }
    EXPECT_OK(db->Flush());
    EXPECT_OK(db->WaitForIdle());
    EXPECT_EQ(CountPackedTables(*db, *files) > 0, packed);
    EXPECT_GT(db->GetMetrics().blob_files, 0u);
    if (packed) Ingest(*db, options);
    Write(*db, true);
    flushed_ = history_.batches() - 1;
    for (int i = 0; i < 20; ++i) Write(*db, true);
    marked_ = history_.batches();
    for (int i = 0; i < 20; ++i) Write(*db, false);
    snapshot.reset();
    if (clean) {
      EXPECT_OK(db->Close());
    }
    image_ = clean ? files->Clone()
                   : files->CrashImageNow(CrashPolicy::Everything());
  }

  std::shared_ptr<MemoryFileSystem> Copy() const { return image_->Clone(); }
  const MemoryFileSystem& old() const { return *old_; }
  const History& history() const { return history_; }
  bool clean() const { return clean_; }
  // What must be found at least: after a clean stop all of it; else what the
  // sync marks prove, or, if the log lost the records with the marks, what is
  // in tables.
  size_t least(bool marks_lost) const {
    return clean_ ? history_.batches() : marks_lost ? flushed_ : marked_;
  }

 private:
  void Write(DB& db, bool sync) {
    const bool packed = values_ != Values::kPlain;
    const std::string key = Key(random_.Uniform(kKeys));
    const auto kind = static_cast<int>(history_.batches() / 1000);
    const std::string value =
        packed ? RandomRecord(random_, kind, 1300 + random_.Uniform(1000))
               : std::to_string(history_.batches()) +
                     std::string(random_.Uniform(300), 'v');
    if (random_.OneIn(6)) {
      EXPECT_OK(db.Delete({.sync = sync}, key));
      history_.Delete(key);
    } else if (packed && random_.OneIn(100)) {
      EXPECT_OK(db.Put({.sync = sync}, kJunk + key, value));
    } else if (values_ == Values::kPackedWithMerges && random_.OneIn(10)) {
      EXPECT_OK(db.Merge({.sync = sync}, key, "operand"));
      history_.Merge(key, "operand");
    } else if (values_ == Values::kPackedWithExpiry && random_.OneIn(5)) {
      const bool expires = random_.OneIn(3);
      EXPECT_OK(db.PutWithExpiry({.sync = sync}, key, value,
                                 later_ + absl::Hours(expires ? -1 : 1)));
      expires ? history_.Delete(key) : history_.Put(key, value);
    } else {
      EXPECT_OK(db.Put({.sync = sync}, key, value));
      history_.Put(key, value);
    }
    history_.EndBatch();
  }

  void Ingest(DB& db, const Options& options) {
    const std::string paths[] = {"/file"};
    const auto file = SstFileWriter::Create(options, paths[0]);
    ASSERT_OK(file);
    for (uint64_t i = 500; i < 510; ++i) {
      const std::string value = RandomRecord(random_);
      ASSERT_OK((*file)->Put(Key(i), value));
      history_.Put(Key(i), value);
    }
    ASSERT_OK((*file)->Finish());
    ASSERT_OK(db.IngestExternalFiles({.move_files = true}, paths));
    history_.EndBatch();
  }

  Random random_;
  const bool clean_;
  const Values values_;
  absl::Time later_;
  History history_;
  size_t flushed_ = 0;
  size_t marked_ = 0;
  std::shared_ptr<MemoryFileSystem> image_;
  std::shared_ptr<MemoryFileSystem> old_;
};

// Was the stop clean, and are the values packed? Then only tables and blob
// files are damaged.
class DamageTest : public testing::TestWithParam<std::tuple<bool, bool>> {
 protected:
  // Files whose content matters. LOCK and LOG do not.
  static std::vector<std::string> Targets(const MemoryFileSystem& files) {
    std::vector<std::string> targets;
    for (const std::string& path : files.Files()) {
      const std::optional<ParsedFileName> name = ParseFileName(BaseName(path));
      if (name.has_value() && name->type != FileType::kLock &&
          name->type != FileType::kInfoLog) {
        targets.push_back(path);
      }
    }
    return targets;
  }

  // Does one thing to one file; says what. Empty: nothing changed.
  std::string Damage(MemoryFileSystem& files) {
    const std::vector<std::string> targets = Targets(files);
    // Kinds of files in turn, so that the one CURRENT gets its share.
    FileType kind = std::vector<FileType>{
        FileType::kTable, FileType::kWal, FileType::kManifest,
        FileType::kCurrent, FileType::kBlob}[random_.Uniform(5)];
    if (packed_) kind = random_.OneIn(8) ? FileType::kBlob : FileType::kTable;
    std::vector<std::string> of_kind;
    for (const std::string& path : targets) {
      if (ParseFileName(BaseName(path))->type == kind) of_kind.push_back(path);
    }
    if (of_kind.empty()) return "";
    const std::string path = of_kind[random_.Uniform(of_kind.size())];
    std::string bytes = *files.GetBytes(path);
    const std::string before = bytes;
    marks_lost_ = false;
    std::string what = Change(files, path, of_kind, &bytes);
    if (what == "deleted") return what + " " + path;
    if (bytes == before) return "";
    EXPECT_OK(files.SetBytes(path, bytes));
    return what + " " + path;
  }

  // Dictionaries are small, so they get more than their share.
  size_t DrawPlace(MemoryFileSystem& files, const std::string& path,
                   size_t size) {
    if (!packed_ || !random_.OneIn(3)) return random_.Uniform(size);
    const absl::StatusOr<TableIdentity> table = ReadTableIdentity(files, path);
    if (!table.ok() || table->properties.value_dictionaries.empty())
      return random_.Uniform(size);
    const auto& all = table->properties.value_dictionaries;
    const DictionaryCopies& copies = all[random_.Uniform(all.size())];
    const BlockHandle copy = random_.OneIn(2) ? copies.spare : copies.in_tail;
    return copy.offset + random_.Uniform(copy.stored_size);
  }

  std::string Change(MemoryFileSystem& files, const std::string& path,
                     const std::vector<std::string>& of_kind,
                     std::string* bytes) {
    const size_t size = bytes->size();
    const size_t at = size == 0 ? 0 : DrawPlace(files, path, size);
    switch (random_.Uniform(8)) {
      case 0:
        EXPECT_OK(files.RemoveFile(path, {}));
        return "deleted";
      case 1:
        bytes->resize(at);
        marks_lost_ = true;
        return "cut at " + std::to_string(at);
      case 2: {
        const size_t length =
            std::min(size - at, size_t{1} << random_.Uniform(13));
        bytes->replace(at, length, length, '\0');
        marks_lost_ = true;
        return "zeroed " + std::to_string(length) + " at " + std::to_string(at);
      }
      case 3: {  // A sector of another file of the kind, or of this one.
        const std::string other =
            *files.GetBytes(of_kind[random_.Uniform(of_kind.size())]);
        const size_t sector = at / 512 * 512;
        const size_t from =
            other.size() < 512 ? 0 : random_.Uniform(other.size() / 512) * 512;
        const std::string piece =
            other.substr(from, std::min<size_t>(512, size - sector));
        bytes->replace(sector, piece.size(), piece);
        marks_lost_ = true;
        return "misdirected a sector to " + std::to_string(sector) + " of";
      }
      case 4: {  // The whole of another file of the kind.
        *bytes = *files.GetBytes(of_kind[random_.Uniform(of_kind.size())]);
        return "swapped in another file for";
      }
      case 5: {
        const absl::StatusOr<std::string> old = victim_->old().GetBytes(path);
        if (old.ok()) *bytes = *old;
        marks_lost_ = true;
        return "brought back an older";
      }
      default:
        if (size > 0)
          (*bytes)[at] =
              static_cast<char>((*bytes)[at] ^ (1 << random_.Uniform(8)));
        return "flipped a bit at " + std::to_string(at) + " of";
    }
  }

  static void ExpectDataLoss(const absl::Status& status) {
    EXPECT_TRUE(absl::IsDataLoss(status) || absl::IsUnimplemented(status))
        << status;
    if (!absl::IsDataLoss(status)) return;
    const std::optional<ErrorDetail> detail = DetailOf(status);
    ASSERT_TRUE(detail.has_value()) << status;
    EXPECT_FALSE(detail->file.empty()) << status;
    EXPECT_NE(detail->offset, ErrorDetail::kNoOffset) << status;
  }

  void CheckAnswers(const std::shared_ptr<MemoryFileSystem>& files,
                    uint64_t seed) {
    absl::StatusOr<std::unique_ptr<DB>> db =
        DB::Open(DamageOptions(files, seed, values_), "/db");
    if (!db.ok()) {
      ExpectDataLoss(db.status());
      ++refused_;
      return;
    }
    const absl::StatusOr<uint64_t> hash = History::HashOf(**db);
    const History& history = victim_->history();
    if (!hash.ok()) {
      ExpectDataLoss(hash.status());
      ++found_by_reads_;
    } else {
      EXPECT_TRUE(
          history.Find(*hash, victim_->least(marks_lost_), history.batches()))
          << "a wrong state, without an error";
      ++harmless_;
    }
    if (hash.ok() && *hash != *History::HashOf(**db))
      ADD_FAILURE() << "it changed";
    CheckGets(**db, hash.ok());
    (*db)->Close().IgnoreError();
  }

  // Each key alone: right, or the damage is named. (After a legal torn tail the
  // state is an older one; then the scan above has said so.)
  void CheckGets(DB& db, bool scan_ok) {
    if (scan_ok) return;
    for (uint64_t i = 0; i < kKeys; i += 7) {
      const std::string key = Key(i);
      const absl::StatusOr<std::string> value = db.Get(key);
      if (!value.ok() && !IsNotFound(value.status())) {
        ExpectDataLoss(value.status());
        continue;
      }
      if (!victim_->clean()) continue;
      const auto it = victim_->history().map().find(key);
      EXPECT_EQ(value.ok(), it != victim_->history().map().end()) << key;
      if (value.ok() && it != victim_->history().map().end()) {
        EXPECT_EQ(*value, it->second) << key;
      }
    }
  }

  // False: the read has named damage instead.
  bool CheckKey(DB& db, const ReadOptions& options, const std::string& key) {
    std::string value;
    const absl::Status status = db.Get(options, key, &value);
    if (!status.ok() && !IsNotFound(status)) {
      ExpectDataLoss(status);
      return false;
    }
    const auto& map = victim_->history().map();
    const auto it = map.find(key);
    EXPECT_TRUE(it == map.end() ? !status.ok()
                                : status.ok() && value == it->second)
        << key;
    return true;
  }

  // A compaction that copies values must not make damage look intact. `fills`:
  // the disk becomes full during its first attempt.
  void CheckCompaction(const std::shared_ptr<MemoryFileSystem>& files,
                       bool fills) {
    constexpr uint64_t kRoom = uint64_t{1} << 40;
    const auto disk = std::make_shared<SmallDisk>(kRoom, files);
    OperationCounts counts;
    Options options = DamageOptions(disk, seed_, values_);
    const auto clock = std::make_shared<ManualClock>();
    const auto executor = std::make_shared<SimulatedExecutor>(1, clock);
    options.clock = std::make_shared<WallClock>(clock);
    options.executor = executor;
    options.compaction_filter_factory = std::make_shared<JunkFilter>(counts);
    options.disable_auto_compactions = true;
    options.level0_file_num_compaction_trigger = 1;
    const auto opened = DB::Open(options, "/db");
    if (!opened.ok()) return ExpectDataLoss(opened.status());
    DB& db = **opened;
    const auto follower = DB::OpenReadOnly(options, "/db");
    // A snapshot keeps values from the filter, so only some attempts have one.
    std::unique_ptr<const Snapshot> snapshot;
    if (fills) snapshot = db.GetSnapshot();
    // The new table overlaps all others.
    ASSERT_OK(db.Put({}, "a", "first"));
    ASSERT_OK(db.Put({}, "z", "last"));
    if (fills) {
      ASSERT_OK(db.DeleteRange({}, Key(2), Key(3)));
    }
    ASSERT_OK(db.Flush());
    ASSERT_OK(db.SetOptions({{"disable_auto_compactions", "false"}}));
    const uint64_t full_at = fills ? copies_ + 20 : 0;
    SyncPoints::Set("TableOutput:CopiesValue", [&] {
      if (++copies_ == full_at) disk->set_capacity(0);
    });
    absl::Status status = db.WaitForIdle();
    disk->set_capacity(kRoom);
    if (absl::IsResourceExhausted(status)) {
      ++full_disks_;
      clock->Advance(absl::Minutes(5));  // The next attempt waits for a timer.
      while (executor->RunOne()) {
      }
      status = db.WaitForIdle();
    }
    SyncPoints::ClearAll();
    if (!status.ok()) ExpectDataLoss(status);
    filtered_ += db.GetMetrics().entries_filtered;
    status = follower.ok() ? (*follower)->CatchUp() : follower.status();
    if (!status.ok()) ExpectDataLoss(status);
    for (uint64_t i = 0; i < kKeys; ++i) {
      const std::string key = Key(i);
      CheckKey(db, {.snapshot = snapshot.get()}, key);
      if (status.ok() && i % 7 == 0 && !(fills && key.starts_with(Key(2))))
        followed_ += CheckKey(**follower, {}, key) ? 1 : 0;
    }
  }

  void CheckRepair(const std::shared_ptr<MemoryFileSystem>& files,
                   bool has_manifest) {
    for (const std::string& path : Targets(*files)) {
      if (has_manifest || !BaseName(path).starts_with("MANIFEST")) continue;
      ASSERT_OK(files->RemoveFile(path, {}));
    }
    const Options options = DamageOptions(files, seed_, values_);
    const absl::StatusOr<RepairReport> report = DB::Repair(options, "/db");
    if (absl::IsUnimplemented(report.status())) return;  // A version was hit.
    ASSERT_OK(report);
    const auto db = DB::Open(options, "/db");
    ASSERT_OK(db);
    EXPECT_OK((*db)->VerifyChecksums());
    for (uint64_t i = 0; i < kKeys; ++i) {
      const std::string key = Key(i);
      const auto names_key = [&](const HurtRange& range) {
        return range.kind != HurtRange::Kind::kUnconfirmed &&
               range.first.value_or(key) <= key &&
               key <= range.last.value_or(key);
      };
      if (std::ranges::any_of(report->hurt, names_key)) continue;
      EXPECT_TRUE(CheckKey(**db, {}, key)) << key;
      ++repaired_;
    }
  }

  // These take longer, so they take turns. `is_gone`: the file has left no
  // trace, and only the manifest can tell of it.
  void CheckUpkeep(const std::shared_ptr<MemoryFileSystem>& files,
                   uint64_t turn, bool is_gone) {
    if (turn % 2 == 0) return CheckCompaction(files, /*fills=*/turn % 4 == 0);
    CheckRepair(files, /*has_manifest=*/turn % 4 == 1 || is_gone);
  }

  const bool packed_ = std::get<1>(GetParam());
  const Values values_ = !packed_                  ? Values::kPlain
                         : std::get<0>(GetParam()) ? Values::kPackedWithMerges
                                                   : Values::kPackedWithExpiry;
  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  std::unique_ptr<Victim> victim_;
  bool marks_lost_ = false;
  uint64_t refused_ = 0;
  uint64_t found_by_reads_ = 0;
  uint64_t harmless_ = 0;
  // What CheckUpkeep has reached.
  uint64_t copies_ = 0;
  uint64_t full_disks_ = 0;
  uint64_t filtered_ = 0;
  uint64_t followed_ = 0;  // Keys that were compared.
  uint64_t repaired_ = 0;  // The same.
};

TEST_P(DamageTest, IsSeenOrHarmless) {
  const RaisingSmallJobs raising;
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed_);
  victim_ = std::make_unique<Victim>(seed_, std::get<0>(GetParam()), values_);
  ASSERT_FALSE(HasFailure());
  if (packed_) {
    // Without damage each kind of upkeep surely reaches what it is for.
    for (uint64_t turn = 0; turn < 4; ++turn)
      CheckUpkeep(victim_->Copy(), turn, /*is_gone=*/false);
    EXPECT_GT(copies_, 300u);
    EXPECT_EQ(full_disks_, 1u);
    EXPECT_GT(filtered_, 0u);
    EXPECT_GT(followed_, 150u);
    EXPECT_GT(repaired_, uint64_t{kKeys});
  }
  const uint64_t damages = Scaled(packed_ ? 150 : 3125, 60);
  for (uint64_t i = 0; i < damages && !HasFailure(); ++i) {
    const std::shared_ptr<MemoryFileSystem> files = victim_->Copy();
    const std::string what = Damage(*files);
    if (what.empty()) continue;
    SCOPED_TRACE(testing::Message() << "damage " << i << ": " << what);
    if (packed_ && i % 5 == 0) {
      CheckUpkeep(files->Clone(), i / 5,
                  what.starts_with("deleted") || what.starts_with("swapped"));
    }
    CheckAnswers(files, i);
  }
  std::printf("refused at open %llu, found by a read %llu, harmless %llu\n",
              static_cast<unsigned long long>(refused_),
              static_cast<unsigned long long>(found_by_reads_),
              static_cast<unsigned long long>(harmless_));
}

INSTANTIATE_TEST_SUITE_P(Stops, DamageTest,
                         testing::Combine(testing::Bool(), testing::Bool()),
                         [](const auto& info) {
                           return std::string(std::get<0>(info.param)
                                                  ? "Clean"
                                                  : "Killed") +
                                  (std::get<1>(info.param) ? "Packed" : "");
                         });

}  // namespace
}  // namespace lissom::damage_test
