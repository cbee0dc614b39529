#include "src/distributed/cluster/eventual/record_offers.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {
namespace {

Reply ReplyToOffer(OfferResult result) {
  return {.number = static_cast<int64_t>(result)};
}

bool CoversAllVersions(const VectorClock& clock,
                       const VersionedRecord& record) {
  return std::all_of(
      record.versions.begin(), record.versions.end(),
      [&](const Version& each) { return clock.Covers(each.event); });
}

bool HasAnyValue(const VersionedRecord& record) {
  return std::any_of(
      record.versions.begin(), record.versions.end(),
      [](const Version& each) { return each.value.has_value(); });
}

bool HasUnexpiredValue(const VersionedRecord& record, uint64_t now_ms) {
  return std::any_of(
      record.versions.begin(), record.versions.end(), [&](const Version& each) {
        return each.value.has_value() && !HasExpired(each.expiry_ms, now_ms);
      });
}

// The second case in the header. Requires: `known` lacks a version of
// `offered`.
bool ReplacesKnownValue(const VersionedRecord& offered,
                        const VersionedRecord& known) {
  return offered.versions.size() == 1 &&
         std::any_of(known.versions.begin(), known.versions.end(),
                     [&](const Version& each) {
                       return each.value.has_value() &&
                              offered.clock.Covers(each.event);
                     });
}

}  // namespace

// A field of its own for the epoch would make every Call larger.
Call OfferCall(std::string_view key, std::string_view record,
               std::optional<Epoch> last_epoch) {
  return {.kind = Call::Kind::kOffer,
          .key = std::string(key),
          .value = std::string(record),
          .expected = last_epoch.has_value() ? std::to_string(*last_epoch) : "",
          .database = Database::kEventual};
}

void RecordOffers::Begin(PartitionNumber partition, CallId id,
                         const ClientCall& request) {
  Offer& offer = offers_[id];
  offer.partition = partition;
  offer.key = request.call.key;
  if (Epoch epoch = 0; absl::SimpleAtoi(request.call.expected, &epoch)) {
    offer.last_epoch = epoch;
  }
  offer.expiry = turn_.timers.At(turn_.now + request.timeout, [this, id] {
    End(id, absl::UnknownError("too few of the key's servers answer"));
  });
  absl::StatusOr<StoredVersions> copy = DecodeVersions(request.call.value);
  if (!copy.ok() || offer.key.size() > kMaxKeyBytes) {
    return End(id, ReplyToOffer(OfferResult::kRefused));
  }
  offer.record = std::move(copy->record);
  Send(id, VersionedRecord());
}

void RecordOffers::Adopt(const Map& before) {
  for (const auto& [id, offer] : offers_) {
    if (!turn_.HasChanged(offer.partition, before)) continue;
    copies_.Cancel(offer.asked);
    Send(id, VersionedRecord());
  }
}

void RecordOffers::Send(CallId id, VersionedRecord record) {
  Offer& offer = offers_.at(id);
  const ServerNumber full = FindNeededFullOwner(turn_, offer.partition);
  if (full != 0 && HasAnyValue(record)) return End(id, FullDiskRefusal(full));
  const bool reads = record == VersionedRecord();
  offer.asked = copies_.Ask(
      offer.partition,
      MergeRequest{.key = offer.key, .record = std::move(record)},
      [this, id, reads,
       partition = offer.partition](const CopyAnswers& answers) {
        if (!MajorityCounts(turn_.partition(partition), answers.answered())) {
          return false;
        }
        if (reads) return Decide(id, answers);
        End(id, ReplyToOffer(OfferResult::kTaken));
        return true;
      });
}

bool RecordOffers::Decide(CallId id, const CopyAnswers& answers) {
  const Offer& offer = offers_.at(id);
  // An owner that still receives its copy gets the record with it.
  const auto lacks_it = [&](const CopyAnswers::Answer& answer) {
    return turn_.partition(offer.partition).HasCopy(answer.from) &&
           !CoversAllVersions(
               answer.other.has_value() ? answer.other->clock : VectorClock(),
               offer.record);
  };
  if (std::none_of(answers.all().begin(), answers.all().end(), lacks_it)) {
    End(id, ReplyToOffer(OfferResult::kNotNeeded));
    return true;
  }
  VersionedRecord known = answers.MergeAll();
  // This is a read repair: an earlier attempt may have reached only one owner.
  if (CoversAllVersions(known.clock, offer.record)) {
    Send(id, std::move(known));
    return true;
  }
  if (offer.last_epoch.has_value() &&
      (LastSweepOf(*turn_.map, offer.partition) <= *offer.last_epoch ||
       ReplacesKnownValue(offer.record, known))) {
    Send(id, offer.record);
    return true;
  }
  bool is_absent_everywhere = !HasUnexpiredValue(offer.record, turn_.wall_ms) &&
                              !HasUnexpiredValue(known, turn_.wall_ms);
  // A single owner may have the value that this record deletes.
  for (const ServerNumber owner : turn_.partition(offer.partition).owners()) {
    if (!is_absent_everywhere || answers.answered().Contains(owner)) continue;
    if (!turn_.IsSilent(owner, offer.partition)) return false;
    is_absent_everywhere = false;
  }
  End(id, ReplyToOffer(is_absent_everywhere ? OfferResult::kNotNeeded
                                            : OfferResult::kRefused));
  return true;
}

void RecordOffers::End(CallId id, absl::StatusOr<Reply> reply) {
  const auto it = offers_.find(id);
  turn_.timers.Cancel(it->second.expiry);
  copies_.Cancel(it->second.asked);
  turn_.Answer(0, it->second.partition, id, ClientAnswer{std::move(reply)});
  offers_.erase(it);
}

}  // namespace lissom::cluster
