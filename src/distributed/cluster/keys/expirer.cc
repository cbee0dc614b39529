#include "src/distributed/cluster/keys/expirer.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {
namespace {

// A unit of work took 1.25 microseconds in a release build.
constexpr absl::Duration kRestOfExpirer = absl::Milliseconds(25);
constexpr size_t kWorkOfPiece = 2048;
constexpr size_t kWorkOfSeek = 3;
constexpr size_t kWorkOfKey = 2;
constexpr size_t kWorkOfCall = 18;  // With the messages to two replicas.
constexpr size_t kBytesOfWork = 1024;

// How long a replica leaves expired keys to the leader before it looks at them.
// It is also the time until a failed attempt is repeated.
constexpr uint64_t kOverdueMs = 5000;
// The deleted entries of later times are passed only once in this time.
constexpr uint64_t kHorizonMs = 60'000;

ExpiryEntry EntryAt(std::string_view key) {
  return ParseExpiryKey(key).value_or(ExpiryEntry());
}

}  // namespace

Expirer::Expirer(Parts parts)
    : parts_(std::move(parts)), store_(parts_.store), turn_(parts_.turn) {
  unsearched_ = ExpiryBound(0);
}

// The limit is for a wall clock that jumps.
Time Expirer::NextTimer() const {
  if (!unsearched_.empty()) return rests_until_;
  const uint64_t next_ms = store_.expiries().next_ms();
  if (next_ms == ExpirySchedule::kNever) return absl::InfiniteDuration();
  if (turn_.AwaitsTime()) return turn_.now + absl::Seconds(1);
  const uint64_t wait_ms =
      std::min(next_ms - std::min(next_ms, turn_.wall_ms), kHorizonMs);
  return std::max(rests_until_, turn_.now + absl::Milliseconds(wait_ms));
}

// After a start, this server may not know yet that another one has taken its
// leads. It would take them back.
void Expirer::RunPiece() {
  constexpr absl::Duration kTimeToLearn = absl::Seconds(3);
  if (first_visit_ == absl::InfiniteDuration()) {
    first_visit_ = turn_.IsAlone(0) ? turn_.now : turn_.now + kTimeToLearn;
  }
  work_ = 0;
  rests_until_ = turn_.now + kRestOfExpirer;
  while (work_ < kWorkOfPiece && !unsearched_.empty()) {
    if (SearchNext().ok()) continue;
    rests_until_ = turn_.now + absl::Seconds(1);
    break;
  }
  if (turn_.now < first_visit_) {
    if (unsearched_.empty()) rests_until_ = first_visit_;
    return;
  }
  while (work_ < kWorkOfPiece && store_.expiries().next_ms() <= turn_.wall_ms) {
    VisitNext();
  }
}

bool Expirer::IsOwn(uint32_t slot) const {
  const WorkerOptions& options = turn_.options;
  return turn_.map->PartitionOf(static_cast<HashSlot>(slot)) %
             options.workers ==
         options.worker;
}

// Damage may be anywhere behind the key, so it skips only one hash slot. That
// one is visited again and again.
absl::Status Expirer::SearchNext() {
  work_ += kWorkOfSeek;
  std::string first;
  absl::Status status =
      store_.VisitRecords(unsearched_, ExpiryBound(kHashSlotCount),
                          [&first](std::string_view key, std::string_view) {
                            if (ParseExpiryKey(key).has_value()) first = key;
                            return first.empty();
                          });
  if (!status.ok() && !IsUnreadable(status)) return status;
  if (!status.ok()) first = unsearched_;
  unsearched_.clear();
  if (first.empty()) return absl::OkStatus();
  uint32_t slot = EntryAt(first).slot;
  if (IsOwn(slot)) store_.expiries().Note(first);
  do {
    ++slot;
  } while (slot < kHashSlotCount && !IsOwn(slot));
  if (slot < kHashSlotCount) unsearched_ = ExpiryBound(slot);
  return absl::OkStatus();
}

// The cursor stays at the first key that is due, because its tombstone may
// fail. The next visit finds out.
void Expirer::VisitNext() {
  constexpr int kMaxInquiries = 8;
  ExpirySchedule::Cursor cursor = store_.expiries().Next();
  const PartitionNumber partition = turn_.map->PartitionOf(cursor.slot);
  const uint64_t now_ms = turn_.wall_ms;
  const uint64_t delay_ms = HasLead(partition) ? 0 : kOverdueMs;
  const uint64_t before_ms = now_ms - std::min(now_ms, delay_ms);
  const auto visit_for = [&](const std::string& key) {
    if (key.empty()) return ExpirySchedule::kNever;
    const uint64_t expiry_ms =
        std::min(EntryAt(key).expiry_ms, ExpirySchedule::kNever / 2);
    return std::max(expiry_ms + delay_ms, now_ms) + 1;
  };
  ++work_;
  Found found = {.rest = cursor.from};
  if (EntryAt(cursor.from).expiry_ms < before_ms &&
      !FindDue(before_ms, &cursor, &found).ok()) {
    cursor.visit_ms = now_ms + kOverdueMs;
    return store_.expiries().Update(cursor);
  }
  std::string first_due;
  Role role = Role::kFollows;
  for (size_t i = 0; i < found.due.size(); ++i) {
    const std::string& key = found.due[i];
    if (i > 0 && work_ >= kWorkOfPiece) {
      found.rest = key;
      break;
    }
    if (!Verify(key)) continue;
    if (first_due.empty()) {
      first_due = key;
      role = FindRole(partition);
    }
    if (role != Role::kLeads) break;
    Expire(partition, key);
  }
  // The answers are valid only for a moment, so this hash slot stays the next.
  if (role == Role::kInquires && ++inquiries_ < kMaxInquiries) {
    work_ = kWorkOfPiece;
    return;
  }
  inquiries_ = 0;
  cursor.from = first_due.empty() ? found.rest : first_due;
  cursor.visit_ms = visit_for(found.rest);
  if (!first_due.empty() &&
      (role != Role::kLeads || cursor.visit_ms > now_ms + kOverdueMs)) {
    cursor.visit_ms = now_ms + kOverdueMs;
  }
  store_.expiries().Update(cursor);
}

absl::Status Expirer::FindDue(uint64_t before_ms,
                              ExpirySchedule::Cursor* cursor, Found* found) {
  constexpr size_t kMaxDue = 256;
  work_ += kWorkOfSeek;
  const bool reads_all = turn_.wall_ms >= cursor->horizon_ms;
  if (reads_all) cursor->horizon_ms = turn_.wall_ms + kHorizonMs;
  const std::string end = reads_all
                              ? ExpiryBound(uint32_t{cursor->slot} + 1)
                              : ExpiryBound(cursor->slot, cursor->horizon_ms);
  found->rest = reads_all ? "" : end;
  return store_.VisitRecords(
      cursor->from, end, [&](std::string_view key, std::string_view) {
        const std::optional<ExpiryEntry> entry = ParseExpiryKey(key);
        if (!entry.has_value()) return true;
        if (entry->expiry_ms >= before_ms || found->due.size() == kMaxDue ||
            (!found->due.empty() && work_ >= kWorkOfPiece)) {
          found->rest = key;
          return false;
        }
        work_ += key.size() / kBytesOfWork;
        found->due.emplace_back(key);
        return true;
      });
}

// An unreadable record may still have this expiry.
bool Expirer::Verify(const std::string& entry) {
  const ExpiryEntry parsed = EntryAt(entry);
  Store::Loaded loaded;
  work_ += kWorkOfKey;
  if (!store_.Load(parsed.key, parsed.database, &loaded).ok()) return true;
  const StrongRecordView& record = loaded.record();
  work_ += (entry.size() + record.value.value_or("").size()) / kBytesOfWork;
  if (record.expiry_ms == parsed.expiry_ms) return true;
  store_.DeleteExpiryEntry(entry);
  return false;
}

// A read deletes an expired key. A server that is alone needs no messages.
void Expirer::Expire(PartitionNumber partition, const std::string& entry) {
  const ExpiryEntry parsed = EntryAt(entry);
  Call read;
  read.key = parsed.key;
  read.database = parsed.database;
  Leader& leader = parts_.leader_of(partition);
  if (turn_.IsAlone(partition) && leader.RunAlone(read).has_value()) return;
  work_ += kWorkOfCall;
  leader.ExpireKey(read.key, read.database);
}

bool Expirer::HasLead(PartitionNumber partition) const {
  return parts_.succession.MayLead(partition) &&
         parts_.succession.LeaderOf(partition) == turn_.options.self;
}

// A leader is found silent only if it was asked something.
Expirer::Role Expirer::FindRole(PartitionNumber partition) {
  if (!parts_.succession.MayLead(partition)) return Role::kFollows;
  const ServerNumber self = turn_.options.self;
  if (!turn_.MajorityAnswers(partition)) {
    for (const ServerNumber owner : turn_.partition(partition).owners()) {
      if (owner != self && turn_.ShouldTry(owner, partition)) {
        turn_.Ping(owner, partition);
      }
    }
    return Role::kFollows;
  }
  const Destination to = parts_.route(partition);
  if (to.server == self) return Role::kLeads;
  if (turn_.IsSilent(to.server, partition)) return Role::kInquires;
  if (!turn_.peers.IsAsked(to.server, partition)) {
    // After a restart, a server without a copy does not know that it has led.
    turn_.Request(to.server, partition, CallId(), Refused{to.highest});
    turn_.Ping(to.server, partition);
  }
  return Role::kFollows;
}

}  // namespace lissom::cluster
