// Damage is never silent. Each file of a random history is damaged at each
// record. Then every read is right or an error, unless a crash could have left
// the same files; in that case Open warns. After a repair each wrong key is in
// a range of the report.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/wal/log_reader.h"
#include "gtest/gtest.h"
#include "lissom/repair.h"
#include "tests/db/repair/random_history.h"
#include "tests/support/raising_small_jobs.h"

namespace lissom::every_record_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.
using Disk = std::shared_ptr<MemoryFileSystem>;

struct Damage {
  enum How { kFlip, kZeroSector, kCut, kRemove };
  How how = kFlip;
  uint64_t at = 0;
};

struct WarningLog final : Logger {
  void Log(LogLevel level, std::string_view line) override {
    if (level == LogLevel::kWarning) text += line;
  }
  std::string text;
};

// Cuts and zeros spare the first bytes of a record of a WAL. Without these it
// was never written, for all that anybody can know.
void AddDamagesOfLog(LogReader& log, Random& random, std::vector<Damage>& all) {
  all.push_back({.at = random.Uniform(log.offset())});
  LogRecord record;
  for (uint64_t begin = log.offset(); Must(log.Next(&record));
       begin = log.offset()) {
    all.push_back({.at = begin + random.Uniform(log.offset() - begin)});
    all.push_back({.how = random.OneIn(2) ? Damage::kCut : Damage::kZeroSector,
                   .at = begin + kLogRecordHeaderBytes});
    if (log.header().kind == LogKind::kManifest) {
      all.push_back({.how = all.back().how, .at = begin});
    }
  }
}

std::vector<Damage> DamagesOf(MemoryFileSystem& disk, const std::string& path,
                              const ParsedFileName& name, Random& random) {
  std::vector<Damage> all = {{.how = Damage::kRemove}};
  if (name.type == FileType::kWal || name.type == FileType::kManifest) {
    const LogKind kind =
        name.type == FileType::kWal ? LogKind::kWal : LogKind::kManifest;
    AddDamagesOfLog(*Must(LogReader::Open(disk, path, kind, name.number)),
                    random, all);
  } else if (name.type == FileType::kTable || name.type == FileType::kBlob ||
             name.type == FileType::kCurrent) {
    // No block of a table and no record of these blob files is shorter.
    constexpr uint64_t kStride = 32;
    const uint64_t size = Must(disk.GetFileInfo(path)).size;
    for (uint64_t at = random.Uniform(kStride); at < size; at += kStride) {
      all.push_back({.at = at});
    }
    all.push_back({.at = size - 1});
    all.push_back({.how = Damage::kCut, .at = random.Uniform(size)});
  }
  return all;
}

class EveryRecordTest : public testing::TestWithParam<int> {
 protected:
  void CheckAllFiles(const Disk& image) {
    for (const std::string& path : FilesWith(*image, "/db/")) {
      const std::optional<ParsedFileName> name = ParseFileName(path.substr(4));
      if (!name.has_value()) continue;
      for (const Damage& damage : DamagesOf(*image, path, *name, random_)) {
        SCOPED_TRACE(absl::StrCat(path, ": damage ",
                                  static_cast<int>(damage.how), " at ",
                                  damage.at));
        const Disk disk = image->Clone();
        Must(Apply(damage, *disk, path));
        CheckOpen(disk->Clone(), path, damage);
        CheckRepair(disk);
        if (HasFailure()) return;
      }
    }
  }

  absl::Status Apply(const Damage& damage, MemoryFileSystem& disk,
                     const std::string& path) {
    if (damage.how == Damage::kRemove) return disk.RemoveFile(path, {});
    if (damage.how == Damage::kCut) return disk.Truncate(path, damage.at);
    if (damage.how == Damage::kFlip) {
      return disk.FlipBit(path, 8 * damage.at + random_.Uniform(8));
    }
    std::string bytes = Must(disk.GetBytes(path));
    const size_t zeros = std::min<size_t>(512, bytes.size() - damage.at);
    return disk.SetBytes(path, bytes.replace(damage.at, zeros, zeros, '\0'));
  }

  Options OptionsFor(const Disk& disk) const {
    Options options = history_->options();
    options.file_system = disk;
    options.executor = std::make_shared<SimulatedExecutor>(1);
    return options;
  }
  const Content& right() const { return history_->states().back(); }

  // Reads each key with Get, and each family with a scan that must agree. A key
  // that returns kDataLoss counts as right.
  Content Read(DB& db) const {
    Content content;
    for (const std::string& name : db.ColumnFamilyNames()) {
      const ColumnFamily family = Must(db.GetColumnFamily(name));
      const auto it = db.NewIterator({}, family);
      it->SeekToFirst();
      for (int i = 0; i < RandomHistory::kKeys; ++i) {
        const Content::key_type key = {name, Key(i)};
        absl::StatusOr<std::string> value = db.Get(family, key.second);
        if (absl::IsDataLoss(value.status())) {
          if (!right().contains(key)) continue;
          value = right().at(key);
        }
        if (absl::IsNotFound(value.status())) continue;
        content[key] = Must(value);
        if (absl::IsDataLoss(it->status())) continue;
        EXPECT_TRUE(it->Valid());
        if (!it->Valid()) continue;
        EXPECT_EQ(it->key(), key.second);
        EXPECT_EQ(it->value(), *value);
        it->Next();
      }
      EXPECT_FALSE(it->Valid());
      EXPECT_TRUE(it->status().ok() || absl::IsDataLoss(it->status()));
    }
    return content;
  }

  void CheckOpen(const Disk& disk, const std::string& path,
                 const Damage& damage) {
    const auto log = std::make_shared<WarningLog>();
    Options options = OptionsFor(disk);
    options.info_log = log;
    const std::vector<std::string> files = disk->Files();
    const auto db = DB::Open(options, "/db");
    if (!db.ok()) {
      EXPECT_TRUE(absl::IsDataLoss(db.status())) << db.status();
      EXPECT_EQ(disk->Files(), files);
      return;
    }
    const Content content = Read(**db);
    if (content == right()) return;
    SCOPED_TRACE("Open has changed " +
                 testing::PrintToString(Differences(content, right())));
    EXPECT_NE(log->text.find(path), std::string::npos) << "without a warning";
    EXPECT_TRUE(path.ends_with(".log"));
    EXPECT_TRUE(IsLikeACrash(content, damage));
  }

  // One damaged record may only cost the writes that nothing proves durable. If
  // the whole end of a log is gone, the proofs are gone, too. Then the changes
  // that only the manifest has need not fit those of the logs.
  bool IsLikeACrash(const Content& content, const Damage& damage) const {
    const std::vector<Content>& states = history_->states();
    const bool is_one_record = damage.how == Damage::kFlip;
    const size_t first = is_one_record ? history_->marked() : 0;
    for (size_t i = first; i < states.size(); ++i) {
      Keys wrong = Differences(content, states[i]);
      std::erase_if(wrong, [&](const Content::key_type& key) {
        return !is_one_record && history_->unlogged().contains(key);
      });
      if (wrong.empty()) return true;
    }
    return false;
  }

  void CheckRepair(const Disk& disk) {
    const Options options = OptionsFor(disk);
    const absl::StatusOr<RepairReport> report = DB::Repair(options, "/db");
    ASSERT_EQ(report.status(), absl::OkStatus());
    Keys wrong = Differences(ContentAt(options, "/db"), right());
    std::string reasons;
    for (const HurtRange& range : report->hurt) {
      absl::StrAppend(&reasons, "\n", range.family, ": ", range.reason);
      if (range.kind == HurtRange::Kind::kUnconfirmed) continue;
      std::erase_if(wrong, [&range](const Content::key_type& key) {
        return (range.family.empty() || range.family == key.first) &&
               range.first.value_or(key.second) <= key.second &&
               key.second <= range.last.value_or(key.second);
      });
    }
    EXPECT_EQ(wrong, Keys()) << "the repair has reported only:" << reasons;
  }

  Random random_{TestSeed() + static_cast<uint64_t>(GetParam())};
  std::unique_ptr<RandomHistory> history_;
};

// The last records are the hardest, so each kind of step comes last in turn.
TEST_P(EveryRecordTest, DamageIsHarmlessOrReported) {
  const RaisingSmallJobs raising;
  for (uint64_t round = 0; round < Scaled(3) && !HasFailure(); ++round) {
    history_ = std::make_unique<RandomHistory>(random_.Next());
    for (uint64_t n = 2 + random_.Uniform(12); n > 0; --n) history_->RunAny();
    history_->Run(static_cast<RandomHistory::Step>(GetParam()));
    if (round % 3 == 1 && random_.OneIn(2))
      history_->Run(RandomHistory::kSyncedWrite);
    const Disk image = history_->Stop(/*closes=*/round % 3 == 2);
    SCOPED_TRACE(history_->text());
    CheckAllFiles(image);
  }
}

INSTANTIATE_TEST_SUITE_P(LastSteps, EveryRecordTest,
                         testing::Range<int>(0, RandomHistory::kSteps));

}  // namespace
}  // namespace lissom::every_record_test
