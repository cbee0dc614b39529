#include "src/distributed/cluster/calls/waiting_puts.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/wire/body_size.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {

// The copy on this server may be old. That only lets the wrong call wait.
bool WaitingPuts::NeedsSpace(const Call& call) {
  if (call.only_reads() || call.kind == Call::Kind::kDelete ||
      !CheckForm(call, turn_.map->copies).ok())
    return false;
  if (call.kind != Call::Kind::kWrite) return true;
  const absl::StatusOr<StrongRecord> record =
      store_.Get(call.key, call.database);
  if (!record.ok()) return false;
  KeyState key(ViewOf(*record), turn_.KeyContext());
  return absl::IsUnavailable(
      ApplyWithoutSpace(call, key, turn_, turn_.options.self).status());
}

void WaitingPuts::Add(const Event& event) {
  constexpr size_t kMaxBytes = size_t{64} << 20;
  if (bytes_ > kMaxBytes) return Refuse(event);
  bytes_ += sizeof(Put) + BytesOf(event.message.body);
  const uint64_t number = ++last_number_;
  const Timers::Id expiry = turn_.timers.At(
      turn_.now + timeout_, [this, number] { Refuse(Remove(number).event); });
  puts_.emplace(number, Put{event, expiry});
}

// Perhaps only little space has become free.
void WaitingPuts::Release() {
  constexpr size_t kMaxTurnBytes = size_t{1} << 20;
  while (!lacks_space_ && !idle() && released_bytes_ < kMaxTurnBytes) {
    Put put = Remove(puts_.begin()->first);
    released_bytes_ += sizeof(Put) + BytesOf(put.event.message.body);
    const absl::Duration left = put.expiry.when - turn_.now;
    std::get<ClientCall>(put.event.message.body).timeout = left;
    left > absl::ZeroDuration() ? run_(put.event) : Refuse(put.event);
  }
}

WaitingPuts::Put WaitingPuts::Remove(uint64_t number) {
  Put put = std::move(puts_.extract(number).mapped());
  turn_.timers.Cancel(put.expiry);
  bytes_ -= sizeof(Put) + BytesOf(put.event.message.body);
  return put;
}

void WaitingPuts::Refuse(const Event& event) {
  turn_.Answer(event.from, event.message.partition, event.message.call,
               ClientAnswer{NotWritten(
                   absl::StrCat("server ", turn_.options.self,
                                " waits for compactions to free disk space"))});
}

}  // namespace lissom::cluster
