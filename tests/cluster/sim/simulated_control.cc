#include "tests/cluster/sim/simulated_control.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "src/cluster/map/map_bytes.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// How long a start waits for servers that do not greet, as in NodeOptions.
constexpr absl::Duration kHandshakeTime = absl::Seconds(5);
constexpr absl::Duration kHeartbeatInterval = absl::Seconds(1);

}  // namespace

// --- The start ---------------------------------------------------------------

absl::StatusOr<std::unique_ptr<SimulatedControl>> SimulatedControl::Start(
    Parts parts) {
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace place,
                          ReadPlace(parts.server.db()));
  LISSOM_RETURN_IF_ERROR(place.failure);
  std::unique_ptr<SimulatedControl> control(
      new SimulatedControl(std::move(parts), place));
  LISSOM_RETURN_IF_ERROR(control->Begin(place));
  return control;
}

// The directory of a server has the server's number, also in the map.
SimulatedControl::SimulatedControl(Parts parts, const StoredPlace& place)
    : parts_(std::move(parts)),
      self_(parts_.server.number()),
      standing_({.directory = self_, .map = place.map},
                [this] { RunAt(now()); }),
      updates_({.db = parts_.server.db(),
                .clock = *parts_.world.clock,
                .adopt = [this](const auto& map) { Adopt(map); },
                .wake = [this] { RunAt(now()); }}),
      handshake_time_(place.directory == 0 ? absl::ZeroDuration()
                                           : kHandshakeTime),
      next_heartbeat_(now()) {}

absl::Status SimulatedControl::Begin(const StoredPlace& place) {
  DB& db = parts_.server.db();
  if (place.directory == 0) {
    LISSOM_RETURN_IF_ERROR(StorePlace(db, {.directory = self_}));
  }
  LISSOM_RETURN_IF_ERROR(standing_.LoadHeartbeats(db, now()));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t start, parts_.server.numbers().Next());
  LISSOM_RETURN_IF_ERROR(updates_.Begin(
      {.self = self_,
       .start = start,
       .seed = parts_.world.random.Next(),
       .left_out = parts_.waits_for_catch_up ? Rule::kNone : Rule::kS4},
      place.map, place.vote, *this));
  RunAt(now());
  return BeginWorkersWhenMet();
}

absl::Status SimulatedControl::BeginWorkersWhenMet() {
  if (is_ready() || !standing_.MayBegin(now(), handshake_time_)) {
    return absl::OkStatus();
  }
  LISSOM_RETURN_IF_ERROR(parts_.server.BeginWorkers());
  standing_.Begin(now());
  return absl::OkStatus();
}

// --- The control thread ------------------------------------------------------

absl::Duration SimulatedControl::DrawTime() {
  return parts_.world.Delay(absl::Microseconds(100), absl::Microseconds(400));
}

void SimulatedControl::RunAt(Time when) {
  when = std::max(when, now() + DrawTime());
  if (when >= next_run_) return;
  next_run_ = when;
  parts_.server.After(when - now(), [this, when] {
    if (next_run_ == when) Run();
  });
}

void SimulatedControl::Run() {
  next_run_ = absl::InfiniteDuration();
  if (!standing_.failure().ok()) return GiveUp();
  updates_.EndOverdue();
  const std::shared_ptr<const Map> learned = standing_.TakeLearned();
  if (learned != nullptr) updates_.Learn(EncodeMap(*learned));
  absl::Status status = BeginWorkersWhenMet();
  if (status.ok()) status = UpdateMap();
  if (!status.ok()) return parts_.world.Fail(status.ToString());
  Heartbeat();
  RunAt(is_ready() ? std::min(next_heartbeat_, updates_.NextTimer())
                   : next_heartbeat_);
}

absl::Status SimulatedControl::UpdateMap() {
  if (!is_ready()) return updates_.Run(std::nullopt);
  return updates_.Run(standing_.Down(now()), standing_.Unreachable(now()));
}

bool SimulatedControl::Send(ServerNumber to, std::vector<Message> messages) {
  bool is_linked = true;
  for (Message& message : messages) {
    is_linked = parts_.send({.to = to, .message = std::move(message)});
  }
  return is_linked;
}

// A server that was replaced must not delete what may exist nowhere else.
void SimulatedControl::Adopt(const std::shared_ptr<const Map>& map) {
  standing_.Adopt(map, now());
  parts_.on_map(map);
  if (map->Find(self_) != nullptr) parts_.server.Adopt(map);
}

// Others may greet before the heartbeat is stored, and the process may end
// then.
void SimulatedControl::Heartbeat() {
  if (now() < next_heartbeat_) return;
  next_heartbeat_ = now() + kHeartbeatInterval;
  HeartbeatTable::Heartbeat heartbeat =
      standing_.NextHeartbeat(parts_.world.random);
  if (heartbeat.receivers.empty()) return;
  parts_.server.After(DrawTime(), [this, heartbeat = std::move(heartbeat)] {
    SendHeartbeat(heartbeat);
  });
}

void SimulatedControl::SendHeartbeat(
    const HeartbeatTable::Heartbeat& heartbeat) {
  const absl::Status status = parts_.server.db().Put(
      {.sync = true}, Standing::kHeartbeatsKey, heartbeat.stored);
  if (!status.ok()) return parts_.world.Fail(status.ToString());
  for (const ServerNumber receiver : heartbeat.receivers) {
    Message message;
    message.body = heartbeat.heartbeats;
    Send(receiver, {std::move(message)});
  }
}

void SimulatedControl::GiveUp() {
  const absl::Status status =
      StorePlace(parts_.server.db(), {.failure = standing_.failure()});
  if (!status.ok()) return parts_.world.Fail(status.ToString());
  parts_.on_failure(standing_.failure());
}

// --- What the others say -----------------------------------------------------

void SimulatedControl::Receive(ServerNumber from, const Message& message) {
  parts_.server.After({}, [this, from, body = message.body] {
    if (!is_ready()) return;
    const Heartbeats* const heartbeats = std::get_if<Heartbeats>(&body);
    if (heartbeats == nullptr) return updates_.Take(from, body);
    if (standing_.TakeHeartbeats(from, *heartbeats, now())) {
      updates_.Hear(from, heartbeats->map);
    }
  });
}

}  // namespace lissom::cluster
