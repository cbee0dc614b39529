#include "src/distributed/cluster/restore/restore_plan.h"

#include <algorithm>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/distributed/cluster/backup/backup_request.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/restore/source_damage.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/hash.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// "3 of 64 partitions (5, 17, 60)".
std::string PartitionsText(std::vector<PartitionNumber> partitions,
                           const Map& map) {
  constexpr size_t kMaxShown = 16;
  const size_t count = partitions.size();
  if (count == map.partitions.size()) return "all partitions";
  partitions.resize(std::min(count, kMaxShown));
  return absl::StrCat(count, " of ", map.partitions.size(), " partitions (",
                      absl::StrJoin(partitions, ", "),
                      count > kMaxShown ? ", ...)" : ")");
}

absl::Status CheckSourcesFit(const RestoreSource& a, const RestoreSource& b) {
  const std::string both = absl::StrCat(a.path, " and ", b.path);
  if (a.map->cluster != b.map->cluster ||
      a.map->partitions.size() != b.map->partitions.size()) {
    return absl::InvalidArgumentError(both + " belong to different clusters");
  }
  if (a.label.has_value() != b.label.has_value()) {
    return absl::InvalidArgumentError(
        both +
        " cannot be restored together: only one of them is a part of a backup");
  }
  if (a.label.has_value() && b.label.has_value() &&
      a.label->id != b.label->id) {
    return absl::InvalidArgumentError(
        both + " are parts of different backups: " + a.label->name + " and " +
        (a.label->name == b.label->name ? "another " : "") + b.label->name);
  }
  if (a.directory != b.directory) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      both, " both belong to server ", a.server, ": name each server once"));
}

bool IsOlderThanRemembered(const RestoreSource& source,
                           const std::vector<RestoreSource>& all) {
  if (!source.heartbeats.has_value()) return false;
  HeartbeatTable own = *source.heartbeats;
  return std::any_of(all.begin(), all.end(), [&](const RestoreSource& other) {
    return other.heartbeats.has_value() &&
           absl::IsDataLoss(
               own.Handshake(other.server, other.heartbeats->Known()));
  });
}

// Above the first level, such a server removes tombstones without a sweep.
bool WasAlone(const RestoreSource& source) {
  const std::vector<Server>& servers = source.map->servers;
  return source.map->level > kFirstLevel &&
         std::all_of(servers.begin(), servers.end(), [&](const Server& server) {
           return server.number == source.server ||
                  server.state == Server::State::kGone;
         });
}

}  // namespace

absl::StatusOr<RestorePlan> RestorePlan::Make(
    std::vector<RestoreSource> sources) {
  if (sources.empty()) {
    return absl::InvalidArgumentError("name the directories to restore");
  }
  for (size_t second = 1; second < sources.size(); ++second) {
    for (size_t first = 0; first < second; ++first) {
      LISSOM_RETURN_IF_ERROR(CheckSourcesFit(sources[first], sources[second]));
    }
  }
  return RestorePlan(std::move(sources));
}

RestorePlan::RestorePlan(std::vector<RestoreSource> sources)
    : sources_(std::move(sources)),
      map_(sources_.front().map),
      states_(sources_.size(), State::kCurrent) {
  for (const RestoreSource& source : sources_) {
    if (source.map->version > map_->version) map_ = source.map;
  }
  if (!IsBackup()) FindStaleSources();
  FindDoubtfulSources();
  FindMissingServers();
  FindNeededSweeps();
  FindCopiesBeforeSweeps();
  if (!risks_.empty() && map_->cluster != 0) FindWeakPartitions();
  FindSharedDamage();
}

RestorePlan::Use RestorePlan::UseOf(size_t source,
                                    PartitionNumber partition) const {
  const RestoreSource& of = sources_[source];
  if (states_[source] == State::kIgnored ||
      LastSweepOf(*of.map, partition) < needed_sweeps_[partition]) {
    return Use::kNothing;
  }
  for (size_t i = 0; WasAlone(of) && i < sources_.size(); ++i) {
    const RestoreSource& later = sources_[i];
    if (states_[i] != State::kIgnored && later.map->version > of.map->version &&
        later.map->partitions[partition].HasCopy(later.server)) {
      return Use::kNothing;
    }
  }
  // A server that is gone owns nothing, but may be the last resort.
  const bool has_moved_away = map_->Find(of.server) != nullptr &&
                              !map_->partitions[partition].IsOwner(of.server);
  return has_moved_away && !has_all_servers_ && !IsBackup()
             ? Use::kEventualRecords
             : Use::kAllRecords;
}

uint64_t RestorePlan::Fingerprint() const {
  uint64_t sum = 0;
  for (const RestoreSource& source : sources_) {
    std::string text =
        absl::StrCat(source.directory, " ", source.sequence, " ",
                     source.map->version, " ", source.label.has_value());
    if (!source.doubt.empty()) text += " in doubt";
    for (const RestoreSource::Range& range : source.hurt) {
      absl::StrAppend(&text, " ", Hash64(range.first), " ", Hash64(range.last));
    }
    sum += Hash64(text);
  }
  return sum;
}

void RestorePlan::FindStaleSources() {
  const auto is_stale = [this](const RestoreSource& source) {
    const Server* const server = map_->Find(source.server);
    return source.has_failed || server == nullptr ||
           server->directory != source.directory;
  };
  const bool has_others =
      !std::all_of(sources_.begin(), sources_.end(), is_stale);
  for (size_t i = 0; i < sources_.size(); ++i) {
    const RestoreSource& source = sources_[i];
    if (is_stale(source)) {
      states_[i] = has_others ? State::kIgnored : State::kOld;
      if (source.has_lost_map) continue;  // FindDoubtfulSources names it.
      risks_.push_back(absl::StrCat(
          source.path, has_others ? " is ignored" : " is stale", ": server ",
          source.server,
          " has left, was replaced or had to stop, so its records could bring "
          "deleted keys back."));
    } else if (IsOlderThanRemembered(source, sources_)) {
      states_[i] = State::kOld;
      risks_.push_back(absl::StrCat(
          source.path, " is an old copy: other servers have heard server ",
          source.server, " later."));
    }
  }
}

void RestorePlan::FindDoubtfulSources() {
  for (size_t i = 0; i < sources_.size(); ++i) {
    if (sources_[i].doubt.empty()) continue;
    if (states_[i] == State::kCurrent) states_[i] = State::kOld;
    risks_.push_back(absl::StrCat(sources_[i].path, " ", sources_[i].doubt,
                                  states_[i] == State::kIgnored
                                      ? ", and is ignored."
                                      : ", so it may lack writes."));
  }
}

void RestorePlan::FindMissingServers() {
  if (map_->cluster == 0) return;  // No source has a map.
  std::vector<ServerNumber> missing;
  const std::optional<PartLabel>& label = sources_.front().label;
  for (const RestoreSource& source : sources_) {
    // A damaged label names no parts.
    if (missing.empty() && source.label.has_value()) {
      missing = source.label->parts;
    }
  }
  bool may_lack_gone_server = false;
  if (missing.empty()) {
    for (const Server& server : map_->servers) {
      if (IsBackup() && server.never_had_data) continue;
      if (server.state != Server::State::kGone) {
        missing.push_back(server.number);
      } else if (IsBackup()) {
        may_lack_gone_server = true;
      }
    }
  }
  for (size_t i = 0; i < sources_.size(); ++i) {
    if (states_[i] != State::kIgnored) std::erase(missing, sources_[i].server);
  }
  has_all_servers_ = missing.empty() && !may_lack_gone_server;
  if (may_lack_gone_server) {
    risks_.emplace_back(
        "No part has an intact BACKUP file, so the part of a server that was "
        "removed during the backup may be missing.");
  }
  if (missing.empty()) return;
  const bool is_one = missing.size() == 1;
  risks_.push_back(absl::StrCat(
      label.has_value() ? "The part" : "The data",
      label.has_value() && !is_one ? "s" : "",
      is_one ? " of server " : " of the servers ", absl::StrJoin(missing, ", "),
      label.has_value() && is_one ? " is" : " are", " missing."));
}

// An owner may have died just before a sweep began. Its copy is better than
// none.
void RestorePlan::FindNeededSweeps() {
  std::vector<PartitionNumber> unswept;
  for (PartitionNumber p = 0; p < map_->partitions.size(); ++p) {
    Epoch newest = 0;
    bool has_copy = false;
    for (size_t i = 0; i < sources_.size(); ++i) {
      const RestoreSource& source = sources_[i];
      if (states_[i] == State::kIgnored ||
          !source.map->partitions[p].HasCopy(source.server)) {
        continue;
      }
      has_copy = true;
      newest = std::max(newest, LastSweepOf(*source.map, p));
    }
    needed_sweeps_.push_back(has_copy ? newest : LastSweepOf(*map_, p));
    if (needed_sweeps_.back() < LastSweepOf(*map_, p)) unswept.push_back(p);
  }
  if (unswept.empty()) return;
  risks_.push_back(absl::StrCat(
      "All copies of ", PartitionsText(unswept, *map_),
      " are older than their last sweep: deleted keys may come back."));
}

void RestorePlan::FindCopiesBeforeSweeps() {
  for (size_t i = 0; i < sources_.size(); ++i) {
    if (states_[i] == State::kIgnored) continue;
    std::vector<PartitionNumber> ignored;
    for (PartitionNumber p = 0; p < map_->partitions.size(); ++p) {
      if (UseOf(i, p) == Use::kNothing) ignored.push_back(p);
    }
    if (ignored.empty()) continue;
    risks_.push_back(absl::StrCat(
        sources_[i].path, " is ignored for ", PartitionsText(ignored, *map_),
        WasAlone(sources_[i]) ? ": it is from a time when its server was alone"
                              : ": it is older than their last sweep",
        ", and could bring deleted keys back."));
  }
}

// The cluster may have had later maps. But it could not acknowledge a strong
// write or move the partition without a majority of these replicas. A moving
// replica needs both of its servers (rule S3), and two learners could have
// outvoted the replicas that are here.
bool RestorePlan::HasEnoughCopies(PartitionNumber partition,
                                  const std::vector<size_t>& without) const {
  ServerSet present;
  ServerSet with_copy;
  for (size_t i = 0; i < sources_.size(); ++i) {
    const RestoreSource& source = sources_[i];
    if (states_[i] != State::kCurrent ||
        std::find(without.begin(), without.end(), i) != without.end() ||
        LastSweepOf(*source.map, partition) < LastSweepOf(*map_, partition)) {
      continue;
    }
    // It may have been written before it had the copy that this map gives it.
    if (source.has_borrowed_map && !has_all_servers_) continue;
    present.Insert(source.server);
    if (source.map->partitions[partition].HasCopy(source.server)) {
      with_copy.Insert(source.server);
    }
  }
  // Replicas move during a backup, and a later map may name a server that wrote
  // its part before it had the copy. The first map is enough (rule P3).
  if (IsBackup()) {
    const auto first = std::ranges::min_element(
        sources_, {}, [](const auto& source) { return source.map->version; });
    return PartsHaveMajority(first->map->partitions[partition], present);
  }
  const PartitionMap& newest = map_->partitions[partition];
  std::vector<Replica> replicas = newest.replicas();
  for (size_t i = 0; i < replicas.size(); ++i) {
    if (!Counts(newest, present, i) ||
        !with_copy.Contains(replicas[i].server)) {
      replicas[i].server = 0;
    }
  }
  const std::vector<ServerNumber>& learners = newest.learners();
  return std::count_if(learners.begin(), learners.end(),
                       [&](ServerNumber learner) {
                         return !present.Contains(learner);
                       }) < 2 &&
         HasMajority(PartitionMap(newest.epoch(), std::move(replicas)));
}

void RestorePlan::FindWeakPartitions() {
  std::vector<PartitionNumber> weak;
  std::vector<PartitionNumber> lost;
  for (PartitionNumber p = 0; p < map_->partitions.size(); ++p) {
    if (HasEnoughCopies(p)) continue;
    bool has_copy = false;
    for (size_t i = 0; i < sources_.size(); ++i) {
      const RestoreSource& source = sources_[i];
      has_copy = has_copy || (UseOf(i, p) == Use::kAllRecords &&
                              source.map->partitions[p].HasCopy(source.server));
    }
    (has_copy ? weak : lost).push_back(p);
  }
  if (!lost.empty()) {
    risks_.push_back(absl::StrCat("There is no complete copy of ",
                                  PartitionsText(lost, *map_),
                                  ": their keys are lost."));
  }
  if (!weak.empty()) {
    risks_.push_back(absl::StrCat(
        "There are too few copies of ", PartitionsText(weak, *map_),
        ": their keys may have older values, and deleted ones may come back."));
  }
  if (lost.empty() && weak.empty()) {
    risks_.emplace_back(
        "Every partition has a majority of its copies. Only writes to the "
        "eventual database may be missing, if fewer owners had them.");
  }
}

// The number of damaged sources rises only where a range begins. So it is
// enough to look at these keys, and at the beginnings of partitions.
void RestorePlan::FindSharedDamage() {
  std::vector<PartitionNumber> weak;
  for (PartitionNumber p = 0; p < map_->partitions.size(); ++p) {
    const std::string begin = SlotPrefix(map_->FirstSlotOf(p));
    const std::string end = SlotPrefix(map_->FirstSlotOf(p + 1));
    const auto is_weak = [&](const RestoreSource::Range& range) {
      if (range.last < begin || range.first >= end) return false;
      const std::string& key = std::max(range.first, begin);
      std::vector<size_t> hurt;
      for (size_t i = 0; i < sources_.size(); ++i) {
        if (IsHurt(sources_[i], key, key)) hurt.push_back(i);
      }
      return !HasEnoughCopies(p, hurt);
    };
    const auto has_weak = [&](const RestoreSource& source) {
      return std::any_of(source.hurt.begin(), source.hurt.end(), is_weak);
    };
    if (std::any_of(sources_.begin(), sources_.end(), has_weak)) {
      weak.push_back(p);
    }
  }
  if (weak.empty()) return;
  risks_.push_back(absl::StrCat(
      "In ", PartitionsText(weak, *map_),
      " too few copies of the corrupt keys are intact: they may be missing or "
      "have older values, and deleted ones may come back."));
}

}  // namespace lissom::cluster
