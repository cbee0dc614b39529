#include "tests/src/distributed/cluster/sim/simulated_control.h"

#include <algorithm>
#include <utility>

#include "tests/support/test_env.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

NodeOptions SimulatedNodeOptions(const SimulatedControl::Parts& parts,
                                 const StoredPlace& place) {
  SimulatedServer& server = parts.server;
  NodeOptions options;
  options.backup_directory = "/backups";
  options.file_system = server.files();
  options.keep_level = parts.keep_level;
  if (server.is_spare()) options.spare_weight = Server::kUsualWeight;
  options.scaling = parts.scaling;
  options.measure_disk = [&server] { return server.disk_use(); };
  options.sweep_interval = server.sweep_interval();
  options.clock = server.clock();
  options.log = std::make_shared<NullLogger>();
  // A new directory is no old copy, so its server waits for no handshake.
  if (place.directory == 0) options.handshake_time = absl::ZeroDuration();
  return options;
}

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

SimulatedControl::SimulatedControl(Parts parts, const StoredPlace& place)
    : parts_(std::move(parts)),
      options_(SimulatedNodeOptions(parts_, place)),
      controller_({.options = options_,
                   .db = parts_.server.db(),
                   .workers = *this,
                   .heartbeat_clock = parts_.world.clock,
                   .seed = parts_.world.random.Next(),
                   .wake = [this] { RunAt(now()); },
                   .run_in_background =
                       [this](std::function<void()> task) {
                         // So the parts of a backup are from different moments.
                         parts_.server.After(
                             parts_.world.Delay({}, absl::Seconds(4)),
                             std::move(task));
                       },
                   .on_map = parts_.on_map,
                   .defer_heartbeat =
                       [this](std::function<absl::Status()> task) {
                         DeferHeartbeat(std::move(task));
                       },
                   .left_out = parts_.left_out,
                   .ledger = parts_.server.ledger(),
                   .wake_health = [this] { watchdog_->Wake(); }}) {}

// The directory of a server has the server's number, also in the map.
absl::Status SimulatedControl::Begin(const StoredPlace& place) {
  SimulatedServer& server = parts_.server;
  if (place.directory == 0) {
    LISSOM_RETURN_IF_ERROR(
        StorePlace(server.db(), {.directory = server.number()}));
  }
  LISSOM_RETURN_IF_ERROR(controller_.OpenAt({.directory = server.number(),
                                             .map = place.map,
                                             .keep_level = parts_.keep_level},
                                            place.vote));
  server.SetMeter(&controller_.meter());
  server.SetSpace(&controller_.space());
  server.SetHealth(controller_.health());
  RunAt(now());
  return controller_.Start(*this, server.numbers());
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
  if (now() < waits_for_disk_until_) return RunAt(waits_for_disk_until_);
  if (controller_.has_failed()) return GiveUp();
  const absl::Status status = controller_.Step();
  ExpectStored(status);
  RunAt(now() +
        (status.ok() ? controller_.NextWait() : options_.heartbeat_interval));
}

void SimulatedControl::ExpectStored(const absl::Status& status) {
  if (status.ok() || parts_.server.had_full_disk()) return;
  parts_.world.Fail(status.ToString());
}

// Before the heartbeat is stored, handshakes may happen, and the process may
// end.
void SimulatedControl::DeferHeartbeat(
    std::function<absl::Status()> store_and_send) {
  const absl::Duration slowdown = parts_.server.slow_disk().At(now());
  const absl::Duration time = slowdown + DrawTime();
  waits_for_disk_until_ = now() + time;
  heartbeat_watch_.Start();
  parts_.server.After(time, [this, time, task = std::move(store_and_send)] {
    ExpectStored(task());
    heartbeat_watch_.Stop();
    controller_.health().NoteHeartbeatWrite(time);
  });
}

void SimulatedControl::GiveUp() {
  ExpectStored(controller_.GiveUp());
  parts_.on_failure(controller_.failure());
}

// --- Messages ----------------------------------------------------------------

bool SimulatedControl::Send(ServerNumber to, std::vector<Message> messages) {
  bool is_linked = true;
  for (Message& message : messages) {
    is_linked = parts_.send({.to = to, .message = std::move(message)});
  }
  return is_linked;
}

void SimulatedControl::Receive(ServerNumber from, Message message) {
  parts_.server.After({}, [this, from, taken = std::move(message)]() mutable {
    if (!is_ready()) return;
    if (Bypass::IsAnswer(taken))
      return bypass().Receive(from, std::move(taken));
    controller_.Receive(from, std::move(taken.body));
  });
}

void SimulatedControl::SetLinked(ServerNumber server, bool linked) {
  controller_.SetLinked(server, linked);
  bypass().SetLinked(server, linked);
}

}  // namespace lissom::cluster
