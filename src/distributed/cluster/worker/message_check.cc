#include "src/distributed/cluster/worker/message_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/store/slot_hashes.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {
namespace {

class Checker {
 public:
  Checker(const Message& message, const Map& map, uint64_t known_round)
      : number_(message.partition),
        map_(map),
        partition_(map.partitions[message.partition]),
        max_round_(known_round + kMaxNewRounds) {}

  bool operator()(const Promise& promise) const {
    return IsOfThisEpoch(promise.ballot);
  }
  bool operator()(const Write& write) const {
    return IsHere(write.key) && FitsLevel(write.database) &&
           IsOfThisEpoch(write.record.stamp.ballot);
  }
  bool operator()(const Read& read) const {
    return IsHere(read.key) && FitsLevel(read.database) &&
           (read.ballot == Ballot() || IsOfThisEpoch(read.ballot));
  }
  bool operator()(const MergeRequest& request) const {
    return IsHere(request.key) && IsByMembers(request.record);
  }
  bool operator()(const Copy& copy) const {
    // Later writes under the ballot must not have lower stamps than these
    // records.
    const auto is_older = [&](const Write& each) {
      return each.record.stamp.ballot <= copy.ballot;
    };
    return IsDrawn(copy.ballot) && AreHere(copy.records) &&
           std::all_of(copy.records.begin(), copy.records.end(), is_older);
  }
  bool operator()(const List& list) const {
    const uint32_t per_slot =
        list.level == List::Level::kKeys ? kBucketsPerSlot : 1;
    const auto is_here = [&](uint32_t part) { return IsPart(part, per_slot); };
    if (list.level == List::Level::kNames && list.parts.size() != 2) {
      return false;
    }
    return IsNoneOrDrawn(list.highest) && IsNoneOrStoredHere(list.from) &&
           std::is_sorted(list.parts.begin(), list.parts.end()) &&
           std::all_of(list.parts.begin(), list.parts.end(), is_here);
  }
  bool operator()(const ClientCall& request) const {
    return IsHere(request.call.key) && IsNoneOrDrawn(request.highest) &&
           CheckForm(request.call, map_.copies).ok();
  }
  bool operator()(const Found& found) const {
    return IsNoneOrDrawn(found.record.stamp.ballot) &&
           IsNoneOrDrawn(found.promised);
  }
  bool operator()(const Merged& merged) const {
    return !merged.other.has_value() || IsByMembers(*merged.other);
  }
  bool operator()(const Listed& listed) const {
    const auto is_here = [&](const PartHash& each) {
      return IsPart(each.part, 1) || IsPart(each.part, kBucketsPerSlot);
    };
    return std::all_of(listed.hashes.begin(), listed.hashes.end(), is_here) &&
           AreHere(listed.stamps) &&
           std::all_of(listed.versions.begin(), listed.versions.end(),
                       [this](const ListedVersions& each) {
                         return IsHere(each.key);
                       }) &&
           std::all_of(listed.records.begin(), listed.records.end(), *this) &&
           IsNoneOrStoredHere(listed.next);
  }
  bool operator()(const Refused& refused) const {
    return IsNoneOrDrawn(refused.promised);
  }
  bool operator()(const Finished& finished) const {
    return IsDrawn(finished.ballot);
  }
  bool operator()(const Probe&) const { return true; }
  bool operator()(const Probed& probed) const {
    return IsNoneOrDrawn(probed.highest);
  }
  bool operator()(const Done&) const { return true; }
  bool operator()(const ClientAnswer&) const { return true; }
  bool operator()(const SweepQuestion& question) const {
    return std::all_of(question.records.begin(), question.records.end(),
                       [this](const SweepQuestion::Record& each) {
                         return IsNoneOrStoredHere(each.stored_key);
                       });
  }
  bool operator()(const SweepAnswer&) const { return true; }
  // Workers never get these.
  bool operator()(const SweepPoll&) const { return false; }
  bool operator()(const SweepReport&) const { return false; }
  bool operator()(const Heartbeats&) const { return false; }
  bool operator()(const HealthCheck&) const { return false; }
  bool operator()(const BackupMessage&) const { return false; }
  bool operator()(const MapMessage&) const { return false; }
  bool operator()(const CaughtUp&) const { return false; }

 private:
  bool IsHere(std::string_view key) const {
    return map_.PartitionOf(HashSlotOf(key)) == number_;
  }
  bool FitsLevel(Database database) const {
    return static_cast<int>(database) != kNoEventualDb ||
           map_.level >= kSixthLevel;
  }
  // Whether all writes in the record's clock are by servers of the map.
  bool IsByMembers(const VersionedRecord& record) const {
    const std::vector<EventId>& events = record.clock.last_events();
    return std::all_of(
        events.begin(), events.end(), [this](const EventId& event) {
          return event.actor.server != 0 &&
                 event.actor.server <= map_.servers.back().number;
        });
  }
  bool IsNoneOrStoredHere(const std::optional<std::string>& stored_key) const {
    if (!stored_key.has_value()) return true;
    const std::optional<HashSlot> slot = SlotOfRecord(*stored_key);
    return slot.has_value() && IsPart(*slot, 1);
  }
  bool AreHere(const std::vector<Write>& records) const {
    return std::all_of(records.begin(), records.end(),
                       [this](const Write& each) {
                         return IsHere(each.key) && FitsLevel(each.database) &&
                                IsDrawn(each.record.stamp.ballot);
                       });
  }
  // Whether `part` is in one of the partition's hash slots, each of which has
  // `per_slot` parts.
  bool IsPart(uint32_t part, uint32_t per_slot) const {
    return part >= map_.FirstSlotOf(number_) * per_slot &&
           part < map_.FirstSlotOf(number_ + 1) * per_slot;
  }
  // Whether a server can have made the ballot in this epoch or an earlier one.
  // That server may no longer be an owner.
  bool IsDrawn(const Ballot& ballot) const {
    return ballot.epoch != 0 && ballot.epoch <= partition_.epoch() &&
           ballot.round <= max_round_ && ballot.server != 0 &&
           ballot.server <= map_.servers.size();
  }
  bool IsOfThisEpoch(const Ballot& ballot) const {
    return ballot.epoch == partition_.epoch() && IsDrawn(ballot);
  }
  bool IsNoneOrDrawn(const Ballot& ballot) const {
    return ballot == Ballot() || IsDrawn(ballot);
  }

  const PartitionNumber number_;
  const Map& map_;
  const PartitionMap& partition_;
  const uint64_t max_round_;
};

}  // namespace

bool IsPossible(const Message& message, const Map& map, uint64_t known_round) {
  return std::visit(Checker(message, map, known_round), message.body);
}

}  // namespace lissom::cluster
