#include "tests/stress/upkeep.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/stress/accounts.h"
#include "tests/stress/picture.h"
#include "tests/stress/reads.h"
#include "tests/support/operations/copy_ways.h"
#include "tests/support/operations/feed_read.h"
#include "tests/support/operations/new_options.h"
#include "tests/support/operations/prefix_read.h"
#include "util/status_macros.h"

namespace lissom::stress {

Upkeep::Upkeep(Stage& stage, UpkeepShare& share, Random& random)
    : stage_(stage),
      share_(share),
      random_(random),
      temporary_(stage, random),
      floors_(stage.oracle.slots()) {}

bool Upkeep::Flush(const Lease& lease) {
  const bool wait = !random_.OneIn(4);
  stage_.tally.Add(Count::kFlushes);
  if (random_.OneIn(2)) {
    return Judge(stage_, lease,
                 lease.db->Flush({.wait = wait}, DrawFamily(lease)),
                 "Flush of a column family");
  }
  stage_.oracle.CopyFloors(floors_.data());
  const absl::Status status = lease.db->Flush({.wait = wait});
  if (status.ok() && wait) stage_.oracle.KeepUpTo(floors_.data());
  return Judge(stage_, lease, status, "Flush");
}

// One at a time, because all have the same name.
bool Upkeep::UseFamily(const Lease& lease) {
  if (share_.using_family.exchange(true)) return true;
  const bool goes_on = temporary_.Use(lease);
  share_.using_family.store(false);
  return goes_on;
}

bool Upkeep::SyncWal(const Lease& lease) {
  stage_.tally.Add(Count::kSyncs);
  return Judge(stage_, lease, lease.db->SyncWal(), "SyncWal");
}

bool Upkeep::CompactRange(const Lease& lease) {
  if (share_.compacting.exchange(true)) return true;
  std::stop_source stop;
  {
    MutexLock lock(share_.mu);
    share_.stop = stop;
  }
  if (random_.OneIn(8)) stop.request_stop();
  const CompactRangeOptions options{.stop = stop.get_token(),
                                    .rewrite_last_level = random_.OneIn(4)};
  const uint64_t slots = stage_.oracle.slots();
  const uint64_t first = random_.Uniform(slots);
  std::string begin = stage_.oracle.KeyOf({first, 0});
  std::string end = stage_.oracle.KeyOf(
      {std::min(slots - 1, first + random_.Uniform(slots / 10)), 0});
  if (end < begin) begin.swap(end);  // Sets sort before single keys.
  const bool all = random_.OneIn(16);
  const absl::Status status = lease.db->CompactRange(
      options, DrawFamily(lease),
      all ? std::nullopt : std::optional<std::string_view>(begin),
      all ? std::nullopt : std::optional<std::string_view>(end));
  share_.compacting.store(false);
  stage_.tally.Add(Count::kCompactRanges);
  if (absl::IsCancelled(status) && stop.stop_requested()) {
    stage_.tally.Add(Count::kCancelledRanges);
    return true;
  }
  return Judge(stage_, lease, status, "CompactRange");
}

bool Upkeep::CancelCompactRange(const Lease&) {
  if (!share_.compacting.load()) return true;
  MutexLock lock(share_.mu);
  share_.stop.request_stop();
  return true;
}

bool Upkeep::Verify(const Lease& lease) {
  if (share_.verifying.exchange(true)) return true;
  const absl::Status status = lease.db->VerifyChecksums();
  share_.verifying.store(false);
  stage_.tally.Add(Count::kVerifies);
  return Judge(stage_, lease, status, "VerifyChecksums");
}

// No exact numbers are known here; that they fit one another is.
bool Upkeep::LookAtNumbers(const Lease& lease) {
  stage_.tally.Add(Count::kMetrics);
  const Metrics metrics = lease.db->GetMetrics();
  uint64_t tables = 0;
  for (const LevelMetrics& level : metrics.levels) tables += level.tables;
  if (tables != metrics.tables || metrics.writes_refused) {
    Report({"GetMetrics", "", absl::StrCat(tables, " tables, no refusal"),
            absl::StrCat(metrics.tables, " tables, refusal ",
                         metrics.writes_refused)});
  }
  for (const char* name : {"lissom.stats", "lissom.levelstats"}) {
    const absl::StatusOr<std::string> text = lease.db->GetProperty(name);
    if (!text.ok()) ReportStatus("GetProperty", name, text.status());
  }
  const uint64_t sequence = lease.db->LatestSequence();
  if (sequence_round_ == lease.round && sequence < sequence_) {
    Report({"LatestSequence", "", absl::StrCat("at least ", sequence_),
            absl::StrCat(sequence)});
  }
  sequence_ = sequence;
  sequence_round_ = lease.round;
  const std::string begin = stage_.oracle.HeadOf({0, 0});
  const KeyRange range{begin, "~"};
  const auto sizes = lease.db->ApproximateSizes({&range, 1});
  return Judge(stage_, lease, sizes.status(), "ApproximateSizes");
}

bool Upkeep::OpenReadOnly(const Lease& lease) {
  stage_.tally.Add(Count::kReadOnlyOpens);
  return LookElsewhere(
      lease, Picture::Least::kKept, "a reader beside the writer",
      [this]() -> absl::StatusOr<std::shared_ptr<DB>> {
        return DB::OpenReadOnly(stage_.session.ReadOnlyOptions(),
                                stage_.session.flags().db);
      });
}

bool Upkeep::Follow(const Lease& lease) {
  return LookElsewhere(
      lease, Picture::Least::kKept, "a follower",
      [this]() -> absl::StatusOr<std::shared_ptr<DB>> {
        if (follower_ == nullptr) {
          LISSOM_ASSIGN_OR_RETURN(
              follower_, DB::OpenReadOnly(stage_.session.ReadOnlyOptions(),
                                          stage_.session.flags().db));
        }
        LISSOM_RETURN_IF_ERROR(follower_->CatchUp());
        stage_.tally.operations().Add(OperationKind::kCatchUp);
        return follower_;
      });
}

bool Upkeep::ReadFeed(const Lease& lease) {
  const uint64_t last = lease.db->LatestSequence();
  const uint64_t first = last - random_.Uniform(std::min<uint64_t>(last, 5000));
  const absl::Status status = CheckFeed(TargetOf(stage_, lease), first, last);
  return absl::IsUnavailable(status) || Judge(stage_, lease, status, "a feed");
}

bool Upkeep::ReadPrefix(const Lease& lease) {
  const uint64_t slot = random_.Uniform(stage_.oracle.slots());
  const auto part =
      static_cast<uint32_t>(random_.Uniform(stage_.oracle.parts(slot)));
  const std::string prefix =
      stage_.oracle.HeadOf({slot, part}).substr(0, 8 + random_.Uniform(2));
  return Judge(
      stage_, lease,
      CheckPrefixRead(TargetOf(stage_, lease), lease.families[part], prefix),
      "a prefix read");
}

bool Upkeep::SetOptions(const Lease& lease) {
  if (share_.setting_options.exchange(true)) return true;
  const ColumnFamily& family = DrawFamily(lease);
  const Target target = TargetOf(stage_, lease);
  // The pause is short, because level 0 has no limit meanwhile.
  absl::Status status =
      SetRandomOptions(target, family, random_, /*pause=*/true);
  if (status.ok()) status = lease.db->Flush({}, family);
  if (status.ok())
    status = SetRandomOptions(target, family, random_, /*pause=*/false);
  share_.setting_options.store(false);
  return Judge(stage_, lease, status, "SetOptions");
}

// One at a time, because all have the same paths.
bool Upkeep::Copy(const Lease& lease) {
  if (share_.copying.exchange(true)) return true;
  const uint64_t number = stage_.tally.Get(Count::kCopies) % kCopyWays;
  const auto way = static_cast<CopyWay>(number);
  const Target target = TargetOf(stage_, lease);
  const std::string path = absl::StrCat(target.scratch, "copy", number);
  const auto remove = [&] {
    const absl::Status status = RemoveCopy(way, target.options, path);
    if (!status.ok()) ReportStatus("the removal of a copy", path, status);
  };
  remove();  // A kill may have left one.
  stage_.tally.Add(Count::kCopies);
  const bool goes_on =
      LookElsewhere(lease, Picture::Least::kFloor, path,
                    [&]() -> absl::StatusOr<std::shared_ptr<DB>> {
                      LISSOM_RETURN_IF_ERROR(CopyBy(way, target, path));
                      return DB::Open(target.options, path);
                    });
  if (goes_on) stage_.tally.Add(Count::kCopiesCompared);
  remove();
  share_.copying.store(false);
  return goes_on;
}

bool Upkeep::LookElsewhere(
    const Lease& lease, Picture::Least least, std::string_view operation,
    absl::FunctionRef<absl::StatusOr<std::shared_ptr<DB>>()> open) {
  const uint64_t singles = stage_.oracle.singles();
  const uint64_t sets = stage_.oracle.slots() - singles;
  const uint64_t first = singles + random_.Uniform(sets);
  const uint64_t count = std::min<uint64_t>(100, stage_.oracle.slots() - first);
  std::vector<Picture> pictures;
  for (uint32_t part = 0; part < Oracle::kSetKeys; ++part) {
    pictures.emplace_back(
        stage_.oracle, stage_.tally,
        Stretch{.part = part, .first = first, .count = count});
    pictures.back().BeforeSnapshot(least);
  }
  const auto db = open();
  if (IsClose(stage_, lease, db.status())) return false;
  // Also while the writer closes: it takes no lock.
  if (absl::IsUnavailable(db.status())) return !stage_.session.Stale(lease);
  if (!db.ok()) ReportStatus(operation, "", db.status());
  const Families families = FamiliesOf(**db);
  for (Picture& picture : pictures) {
    picture.AfterSnapshot();
    ReadOptions options;
    options.iterate_lower_bound = picture.Lower();
    options.iterate_upper_bound = picture.Upper();
    const std::unique_ptr<Iterator> it =
        (*db)->NewIterator(options, families[picture.stretch().part]);
    const absl::Status status = picture.Scan(*it, random_.OneIn(2), operation);
    if (absl::IsUnavailable(status)) break;  // A table that is gone.
    if (!status.ok()) ReportStatus(operation, picture.Lower(), status);
    picture.CompareWith(pictures.front(), operation);
  }
  absl::Status others =
      CheckTemporaryFamily(stage_.oracle, **db, operation).status();
  if (others.ok()) others = CheckAccounts(**db, operation);
  if (!others.ok() && !absl::IsUnavailable(others)) {
    ReportStatus(operation, "", others);
  }
  if (*db == follower_) return true;
  if (const absl::Status status = (*db)->Close(); !status.ok()) {
    ReportStatus(operation, "", status);
  }
  return true;
}

}  // namespace lissom::stress
