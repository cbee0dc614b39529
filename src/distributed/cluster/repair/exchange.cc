#include "src/distributed/cluster/repair/exchange.h"

#include <algorithm>
#include <set>
#include <span>

#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {
namespace {

// The max number of hash slots whose buckets are compared at once.
constexpr size_t kMaxSlots = 16;
// The max bytes sent before the owners must answer another request, so that the
// owners set the pace. One read repair counts as kReadRepairBytes.
constexpr size_t kMaxRepairBytes = size_t{512} << 10;
constexpr size_t kReadRepairBytes = size_t{1} << 10;

// How long to wait for the next answer.
constexpr absl::Duration kTimeout = absl::Seconds(5);

// Adds to `parts` each part of `a` that is missing or has another hash in `b`.
void AddDifferent(const std::map<uint32_t, uint64_t>& a,
                  const std::map<uint32_t, uint64_t>& b,
                  std::set<uint32_t>* parts) {
  for (const auto& [part, hash] : a) {
    const auto it = b.find(part);
    if (it == b.end() || it->second != hash || hash == kDamagedHash) {
      parts->insert(part);
    }
  }
}

}  // namespace

Exchange::Exchange(PartitionNumber partition, Store& store, Turn& turn,
                   ClientCalls::FindLeader find_leader, ReadRepair read_repair,
                   OnEnd on_end)
    : partition_(partition),
      store_(store),
      turn_(turn),
      find_leader_(std::move(find_leader)),
      read_repair_(std::move(read_repair)),
      on_end_(std::move(on_end)) {}

// --- Begin and end -----------------------------------------------------------

bool Exchange::Begin() {
  if (!turn_.partition(partition_).HasCopy(turn_.options.self)) return false;
  again_ = false;
  merges_.clear();  // Their answers were lost.
  AddSides();
  if (sides_.size() == 1) {
    sides_.clear();
    return false;
  }
  heard_ = turn_.now;
  Watch();
  Ask({.level = List::Level::kSlots});
  return true;
}

void Exchange::AddSides() {
  const PartitionMap& partition = turn_.partition(partition_);
  const ServerNumber self = turn_.options.self;
  ServerSet servers;
  servers.Insert(self);
  sides_.push_back({.server = self});
  for (const Replica& replica : partition.replicas()) {
    const ServerNumber owner = replica.server;
    if (owner == 0 || owner == self || turn_.peers.IsLost(owner)) continue;
    if (turn_.peers.IsSilent(owner, turn_.now)) {
      // The owner may only seem silent because this worker has not asked it
      // anything lately. If it answers now, the next exchange includes it.
      turn_.Request(owner, partition_, turn_.NextCall(),
                    List{.highest = HighestBallot()});
      again_ = true;
      continue;
    }
    servers.Insert(owner);
    sides_.push_back({.server = owner});
  }
  has_majority_ = MajorityCounts(partition, servers);
}

// Ends the exchange if no answer arrives for kTimeout.
void Exchange::Watch() {
  turn_.timers.At(heard_ + kTimeout, [this, round = round_] {
    if (round != round_) return;
    if (turn_.now < heard_ + kTimeout) return Watch();
    again_ = true;
    End();
  });
}

void Exchange::Stop() {
  if (!running()) return;
  again_ = true;
  End();
}

void Exchange::End() {
  ++round_;
  sides_.clear();
  slots_.clear();
  on_end_(again_);
}

// Another server has become the leader, or this one has forgotten its last
// ballot.
void Exchange::Take(const CallId& call, const Refused&) {
  if (Find(call) == sides_.end()) return;
  again_ = true;
  End();
}

// --- Requests and answers ----------------------------------------------------

void Exchange::Ask(List question) {
  question_ = std::move(question);
  const Destination leader = find_leader_(partition_);
  question_.highest = leader.highest;
  question_.instead_of = leader.instead_of;
  for (Side& side : sides_) {
    side.hashes.clear();
    side.marks.clear();
    side.next.reset();
    // Equal hash slots have equal buckets.
    if (question_.level == List::Level::kBuckets && !side.differs) continue;
    side.asked = turn_.NextCall();
    Send(side);
  }
}

void Exchange::Send(const Side& side) {
  List list = question_;
  if (side.next.has_value()) list.from = side.next;
  turn_.Request(side.server, partition_, *side.asked, std::move(list));
}

// This server answers itself in the same turn, so without a pause it would read
// a large hash slot in one go.
void Exchange::SendLater(Side* side) {
  side->asked = turn_.NextCall();
  turn_.timers.At(turn_.now + WaitAfterPiece(turn_.options),
                  [this, call = *side->asked] {
                    const auto again = Find(call);
                    if (again != sides_.end()) Send(*again);
                  });
}

Exchange::Sides::iterator Exchange::Find(const CallId& call) {
  return std::find_if(sides_.begin(), sides_.end(),
                      [&](const Side& side) { return side.asked == call; });
}

void Exchange::Take(const CallId& call, const Listed& listed) {
  const auto side = Find(call);
  if (side == sides_.end()) return;
  heard_ = turn_.now;
  side->asked.reset();
  const std::optional<std::string> from =
      side->next.has_value() ? side->next : question_.from;
  Add(listed, &*side);
  if (side->next.has_value() && from.has_value() && *side->next <= *from) {
    return End();  // The listing makes no progress.
  }
  // The hashes of the pieces add up to those of the buckets.
  if (question_.level == List::Level::kBuckets && side->next.has_value()) {
    return SendLater(&*side);
  }
  const bool all_answered =
      std::none_of(sides_.begin(), sides_.end(),
                   [](const Side& each) { return each.asked.has_value(); });
  if (all_answered) GoOn();
}

void Exchange::Add(const Listed& listed, Side* side) const {
  side->known = listed.known;
  for (const PartHash& each : listed.hashes) {
    side->hashes[each.part] ^= each.hash;
  }
  if (question_.level == List::Level::kKeys) {
    for (const Write& each : listed.stamps) {
      side->marks[RecordKey(each.key, each.database)].stamp = each.record.stamp;
    }
    for (const ListedVersions& each : listed.versions) {
      side->marks[VersionsKey(each.key)] = {.hash = each.hash,
                                            .size = each.size};
    }
  }
  side->next = listed.next;
}

void Exchange::GoOn() {
  if (question_.level == List::Level::kKeys) return RepairKeys();
  std::vector<uint32_t> parts = FindDifferentParts();
  if (question_.level == List::Level::kSlots) {
    slots_ = std::move(parts);
  } else if (!parts.empty()) {
    return Ask({.level = List::Level::kKeys, .parts = std::move(parts)});
  }
  AskForBuckets();
}

std::vector<uint32_t> Exchange::FindDifferentParts() {
  const Hashes& own = sides_.front().hashes;
  std::set<uint32_t> different;
  for (Side& side : std::span(sides_).subspan(1)) {
    if (!side.known) again_ = true;
    if (!side.known || !side.differs) continue;
    std::set<uint32_t> parts;
    AddDifferent(own, side.hashes, &parts);
    AddDifferent(side.hashes, own, &parts);
    if (question_.level == List::Level::kSlots) side.differs = !parts.empty();
    different.merge(parts);
  }
  return {different.begin(), different.end()};
}

void Exchange::AskForBuckets() {
  if (slots_.empty()) return End();
  const auto end = slots_.begin() + static_cast<std::ptrdiff_t>(
                                        std::min(slots_.size(), kMaxSlots));
  std::vector<uint32_t> next(slots_.begin(), end);
  slots_.erase(slots_.begin(), end);
  Ask({.level = List::Level::kBuckets, .parts = std::move(next)});
}

// --- Repairs -----------------------------------------------------------------

// Each owner's listing may end at a different key. The keys of all owners are
// known only up to the lowest of these ends.
void Exchange::RepairKeys() {
  std::optional<std::string> end;
  std::set<std::string_view> stored_keys;
  for (const Side& side : sides_) {
    if (side.next.has_value() && (!end.has_value() || side.next < end)) {
      end = side.next;
    }
    for (const auto& [stored_key, mark] : side.marks) {
      stored_keys.insert(stored_key);
    }
  }
  size_t bytes = 0;
  for (const std::string_view stored_key : stored_keys) {
    if (end.has_value() && stored_key >= *end) break;
    if (bytes >= kMaxRepairBytes) {
      end = std::string(stored_key);
      break;
    }
    bytes += KeyOfVersions(stored_key).has_value() ? RepairVersions(stored_key)
                                                   : RepairStrong(stored_key);
  }
  SendCopies();
  if (!end.has_value()) return AskForBuckets();
  List rest = question_;
  std::erase_if(rest.parts, [&](uint32_t bucket) {
    return SlotPrefix(bucket / kBucketsPerSlot + 1) <= *end;
  });
  rest.from = end;
  turn_.timers.At(turn_.now + WaitAfterPiece(turn_.options),
                  [this, round = round_, rest = std::move(rest)] {
                    if (round == round_) Ask(rest);
                  });
}

Exchange::Mark Exchange::Side::MarkOf(std::string_view stored_key) const {
  const auto it = marks.find(stored_key);
  return it == marks.end() ? Mark() : it->second;
}

size_t Exchange::RepairStrong(std::string_view stored_key) {
  const auto stamp_of = [&](const Side& side) {
    return side.MarkOf(stored_key).stamp;
  };
  Stamp highest;
  for (const Side& side : sides_) highest = std::max(highest, stamp_of(side));
  ServerSet have;
  for (const Side& side : sides_) {
    if (stamp_of(side) == highest) have.Insert(side.server);
  }
  if (have.size() == sides_.size()) return 0;
  const std::string key(KeyOfRecord(stored_key));
  const Database database = DatabaseOfRecord(stored_key);
  const absl::StatusOr<StrongRecord> own = store_.Get(key, database);
  // The key was written after the request, and that write goes to all owners.
  if (own.ok() && own->stamp != stamp_of(sides_.front())) return 0;
  // A server with a full disk wants only what may free space.
  const bool has_value = own.ok() && own->value.has_value();
  const auto wants_it = [&](const Side& side) {
    return !have.Contains(side.server) &&
           (!turn_.full.Contains(side.server) ||
            has_value == (side.server == turn_.options.self));
  };
  if (std::none_of(sides_.begin(), sides_.end(), wants_it)) return 0;
  if (!turn_.IsDiskFull()) again_ = true;
  if (!has_majority_) return 0;
  const bool finished = MajorityCounts(turn_.partition(partition_), have) ||
                        turn_.options.left_out == Rule::kB5;
  if (!own.ok() || own->stamp != highest || !finished) {
    read_repair_(database, key);
    return kReadRepairBytes;
  }
  for (const Side& side : sides_) {
    if (!wants_it(side)) continue;
    copies_[side.server].records.push_back(
        {.key = key, .record = *own, .database = database});
  }
  return key.size() + (own->value.has_value() ? own->value->size() : 0);
}

// If several owners have the same differing record, only one of them is asked.
// Usually this server is the one that has missed a write, and one merge makes
// it equal to all. Otherwise the next exchange finds the other owners.
size_t Exchange::RepairVersions(std::string_view stored_key) {
  const std::string key(KeyOfRecord(stored_key));
  const uint64_t own = sides_.front().MarkOf(stored_key).hash;
  if (own == 0 && turn_.IsDiskFull()) return 0;
  std::set<uint64_t> seen = {own};
  size_t bytes = 0;
  for (const Side& side : std::span(sides_).subspan(1)) {
    const Mark mark = side.MarkOf(stored_key);
    const bool has_none = mark.hash == 0 && own != 0;
    if (has_none && turn_.full.Contains(side.server)) continue;
    if (!seen.insert(mark.hash).second && !has_none) continue;
    bytes += SendVersions(side.server, key) + mark.size;  // Plus the answer.
  }
  return bytes;
}

size_t Exchange::SendVersions(ServerNumber to, const std::string& key) {
  if (!turn_.IsDiskFull() && !turn_.full.Contains(to)) again_ = true;
  absl::StatusOr<StoredVersions> own = store_.GetVersions(key);
  if (!own.ok()) return 0;
  const MergeRequest request = {.key = key, .record = std::move(own->record)};
  const CallId call = turn_.NextCall();
  merges_[call] = key;
  turn_.Request(to, partition_, call, request);
  return BodySize()(request);
}

// This server sends the record to itself as a normal MergeRequest, so that rule
// V1 holds.
void Exchange::Take(const CallId& call, const Merged& merged) {
  const auto it = merges_.find(call);
  if (it == merges_.end()) return;
  heard_ = turn_.now;
  if (merged.other.has_value()) {
    turn_.Request(turn_.options.self, partition_, turn_.NextCall(),
                  MergeRequest{.key = it->second, .record = *merged.other});
  }
  merges_.erase(it);
}

void Exchange::SendCopies() {
  for (auto& [server, copy] : std::exchange(copies_, {})) {
    // If all copies have moved, it is possible that no owner knows a ballot.
    copy.ballot = HighestBallot();
    for (const Write& each : copy.records) {
      copy.ballot = std::max(copy.ballot, each.record.stamp.ballot);
    }
    turn_.Request(server, partition_, turn_.NextCall(), std::move(copy));
  }
}

}  // namespace lissom::cluster
