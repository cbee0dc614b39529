#include "src/distributed/cluster/restore/merge_sources.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lissom/iterator.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/restore/source_damage.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// What the sources have of one key.
class MergedKey {
 public:
  explicit MergedKey(std::string_view stored_key)
      : is_eventual_(KeyOfVersions(stored_key).has_value()) {}

  bool is_eventual() const { return is_eventual_; }

  absl::Status Add(std::string_view bytes) {
    if (is_eventual_) {
      LISSOM_ASSIGN_OR_RETURN(const StoredVersions copy, DecodeVersions(bytes));
      Merge(&versions_, copy.record);
      return absl::OkStatus();
    }
    LISSOM_ASSIGN_OR_RETURN(StrongRecord record, DecodeStrongRecord(bytes));
    if (record.stamp > strong_.stamp) strong_ = std::move(record);
    return absl::OkStatus();
  }

  // Returns the new record; nullopt: the key has no value. Call it once.
  std::optional<std::string> Restamp(const Stamp& stamp) {
    if (!is_eventual_) {
      if (!strong_.value.has_value()) return std::nullopt;
      strong_.stamp = stamp;
      return EncodeStrongRecord(strong_);
    }
    // No server ever makes an actor with the number 0.
    EventId event = {.actor = {.server = stamp.ballot.server, .number = 0}};
    bool has_value = false;
    for (Version& version : versions_.versions) {
      ++event.count;
      version.event = event;
      has_value = has_value || version.value.has_value();
    }
    if (!has_value) return std::nullopt;
    versions_.clock = VectorClock(event);
    return EncodeVersions({.record = std::move(versions_)});
  }

 private:
  const bool is_eventual_;
  StrongRecord strong_;
  VersionedRecord versions_;
};

// Merges the hash slots that one old and one new partition have in common.
class SlotsMerger {
 public:
  SlotsMerger(const RestorePlan& plan, uint32_t first, uint32_t end)
      : plan_(plan),
        old_(plan.map().PartitionOf(static_cast<HashSlot>(first))) {
    ReadOptions options;
    options.fill_cache = false;
    options.iterate_upper_bound = SlotPrefix(end);
    for (size_t i = 0; i < plan.sources().size(); ++i) {
      const RestoreSource& source = plan.sources()[i];
      const SourceView view =
          ViewOfSource(source, SlotPrefix(first), SlotPrefix(end));
      if (view.has_damage) damaged_.push_back(i);
      cursors_.push_back({.source = i,
                          .use = plan.UseOf(i, old_),
                          .it = view.db.NewIterator(options)});
      cursors_.back().it->Seek(SlotPrefix(first));
    }
  }

  // Run returns only the first error, and other sources may have one, too.
  ~SlotsMerger() {
    for (const Cursor& each : cursors_) each.it->status().IgnoreError();
  }

  // `last` is the stamp of the partition's last record so far.
  absl::Status Run(Stamp* last, TakeRecord take, MergeCounts* counts) {
    while (true) {
      LISSOM_RETURN_IF_ERROR(RemoveEnded(counts));
      if (cursors_.empty()) return absl::OkStatus();
      std::string_view lowest = cursors_.front().it->key();
      for (const Cursor& each : cursors_) {
        lowest = std::min(lowest, each.it->key());
      }
      const std::string key(lowest);
      MergedKey merged(key);
      LISSOM_RETURN_IF_ERROR(Collect(key, &merged, counts));
      ++last->count;
      const std::optional<std::string> record = merged.Restamp(*last);
      if (!record.has_value()) continue;
      ++(merged.is_eventual() ? counts->eventual : counts->strong);
      LISSOM_RETURN_IF_ERROR(take(key, *record));
    }
  }

 private:
  struct Cursor {
    size_t source = 0;
    RestorePlan::Use use = RestorePlan::Use::kNothing;
    std::unique_ptr<Iterator> it = nullptr;
  };

  absl::Status RemoveEnded(MergeCounts* counts) {
    for (const Cursor& each : cursors_) {
      if (each.it->Valid() || each.it->status().ok()) continue;
      if (absl::IsDataLoss(each.it->status())) {
        counts->damaged_source = each.source;
      }
      return SourceError(plan_.sources()[each.source].path, each.it->status());
    }
    std::erase_if(cursors_,
                  [](const Cursor& each) { return !each.it->Valid(); });
    return absl::OkStatus();
  }

  // Adds the records of `key` to `merged`, and moves on to the next keys.
  absl::Status Collect(const std::string& key, MergedKey* merged,
                       MergeCounts* counts) {
    const RestorePlan::Use needed = merged->is_eventual()
                                        ? RestorePlan::Use::kEventualRecords
                                        : RestorePlan::Use::kAllRecords;
    std::vector<size_t> hurt = FindHurt(key);
    std::vector<const Cursor*> doubtful;
    bool has_malformed = false;
    for (const Cursor& each : cursors_) {
      if (each.it->key() != key) continue;
      if (each.use < needed) {
        ++counts->ignored;
      } else if (!plan_.sources()[each.source].doubt.empty() ||
                 std::find(hurt.begin(), hurt.end(), each.source) !=
                     hurt.end()) {
        doubtful.push_back(&each);
      } else {
        LISSOM_ASSIGN_OR_RETURN(const bool is_added, Add(each, merged, counts));
        if (!is_added) hurt.push_back(each.source);
        has_malformed = has_malformed || !is_added;
      }
    }
    if ((has_malformed || !doubtful.empty()) &&
        (merged->is_eventual() || !plan_.HasEnoughCopies(old_, hurt))) {
      counts->has_lost_malformed |= has_malformed;
      for (const Cursor* each : doubtful) {
        LISSOM_ASSIGN_OR_RETURN(const bool is_added,
                                Add(*each, merged, counts));
        counts->has_lost_malformed |= !is_added;
      }
    }
    for (const Cursor& each : cursors_) {
      if (each.it->key() == key) each.it->Next();
    }
    return absl::OkStatus();
  }

  // Returns the sources that may lack changes of `key` because of damage.
  std::vector<size_t> FindHurt(const std::string& key) const {
    std::vector<size_t> hurt;
    for (const size_t source : damaged_) {
      if (IsHurt(plan_.sources()[source], key, key)) hurt.push_back(source);
    }
    return hurt;
  }

  // Returns false if the record is malformed.
  absl::StatusOr<bool> Add(const Cursor& cursor, MergedKey* merged,
                           MergeCounts* counts) const {
    const std::string& path = plan_.sources()[cursor.source].path;
    const std::string_view key = cursor.it->key();
    const bool is_record = SlotOfRecord(key).has_value();
    if (is_record) {
      const absl::Status status = merged->Add(cursor.it->value());
      if (status.ok()) return true;
      if (!absl::IsDataLoss(status)) return SourceError(path, status);
    }
    MergeCounts::Malformed& malformed = counts->malformed[path];
    if (malformed.count++ == 0) {
      malformed.first_key = is_record ? KeyOfRecord(key) : key;
    }
    return false;
  }

  const RestorePlan& plan_;
  const PartitionNumber old_;
  std::vector<size_t> damaged_;  // The sources with damage in these hash slots.
  std::vector<Cursor> cursors_;
};

}  // namespace

Ballot RestoredBallot(const PartitionMap& partition) {
  return {.epoch = partition.epoch(),
          .round = 1,
          .server = partition.owners().front(),
          .start = 1};
}

absl::Status MergeSources(const RestorePlan& plan, const Map& map,
                          PartitionNumber partition, TakeRecord take,
                          MergeCounts* counts) {
  // Both numbers of partitions are powers of two.
  const uint32_t slots =
      std::min(map.FirstSlotOf(1), plan.map().FirstSlotOf(1));
  Stamp last = {.ballot = RestoredBallot(map.partitions[partition])};
  for (uint32_t first = map.FirstSlotOf(partition);
       first < map.FirstSlotOf(partition + 1); first += slots) {
    SlotsMerger merger(plan, first, first + slots);
    LISSOM_RETURN_IF_ERROR(merger.Run(&last, take, counts));
  }
  return absl::OkStatus();
}

}  // namespace lissom::cluster
