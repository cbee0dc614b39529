// Messages and handshakes of every kind, for the tests of frames and as the
// seeds of their fuzzer.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_SAMPLES_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_SAMPLES_H_

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "src/distributed/cluster/wire/hello.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster::samples {

inline constexpr Ballot kBallot = {
    .epoch = 1, .round = 7, .server = 2, .start = 300};

inline VersionedRecord Siblings() {
  const EventId one = {{1, 300}, 3};
  const EventId two = {{2, 400}, 1};
  VersionedRecord record = {
      .clock = VectorClock(one),
      .versions = {{.event = one, .time_ms = 5, .value = "x"},
                   {.event = two, .time_ms = 6}}};
  record.clock.Join(VectorClock(two));
  return record;
}

inline Message Of(Body body) {
  return {.partition = 65535,
          .epoch = 1,
          .call = {.start = 1'766'000'000'000'000, .number = 42},
          .sent = absl::Nanoseconds(123'456'789),
          .body = std::move(body)};
}

// One of each kind, and of each form that a kind has.
inline std::vector<Message> AllMessages() {
  const std::string binary("\0\xff\n", 3);
  const StrongRecord record = {.stamp = {kBallot, 3}, .value = binary};
  constexpr auto kLastDatabase = static_cast<Database>(kDatabaseCount - 1);
  const Write typed = {.key = "otter",
                       .record = {.stamp = {kBallot, 3},
                                  .value = binary,
                                  .expiry_ms = 1000,
                                  .type = ValueType::kHash},
                       .database = kLastDatabase};
  VersionedRecord expiring = Siblings();
  expiring.versions[0].expiry_ms = 9;
  const ClientCall client_call = {
      .call = {.kind = Call::Kind::kSet,
               .condition = Call::Condition::kIfAbsent,
               .key = "otter",
               .value = binary},
      .timeout = absl::Milliseconds(-1),
      .highest = kBallot,
      .take_over = true};
  ClientCall set_present = client_call;
  set_present.call.condition = Call::Condition::kIfPresent;
  ClientCall set_equal = client_call;
  set_equal.call.condition = Call::Condition::kIfEqual;
  set_equal.call.expected = binary;
  ClientCall eventual = client_call;
  eventual.call.database = Database::kEventual;
  ClientCall with_context = eventual;
  with_context.call.level = {
      .read = 1, .write = Consistency::kAll, .strict = true};
  with_context.call.all_versions = true;
  with_context.call.context = "seen";
  with_context.call.time_ms = 1'766'000'000'000;
  ClientCall with_token = client_call;
  with_token.call.condition = Call::Condition::kIfSame;
  with_token.call.expected = binary;
  with_token.call.database = kLastDatabase;
  with_token.call.type = ValueType::kList;
  with_token.call.expiry_ms = 0;
  ClientCall request = client_call;
  request.call.kind = Call::Kind::kWrite;
  request.call.condition = Call::Condition::kIfUntouched;
  ClientCall fetch = client_call;
  fetch.call.kind = Call::Kind::kFetch;
  fetch.call.any_replica = fetch.call.watches = fetch.call.reserves = true;
  const auto about_map = [&](MapMessage::Kind kind) {
    return Of(MapMessage{.kind = kind,
                         .version = ~uint64_t{0},
                         .ballot = kBallot,
                         .accepted = {.epoch = 1},
                         .map = binary});
  };
  const auto simple = [](Call::Kind kind) {
    return Of(ClientCall{.call = {.kind = kind, .key = "", .value = ""},
                         .timeout = absl::Seconds(2)});
  };
  return {
      Of(Promise{kBallot}),
      Of(Write{.key = binary, .record = record}),
      Of(Write{.key = "", .record = {.stamp = {kBallot, 4}}}),
      Of(Read{.key = "otter", .ballot = kBallot}),
      Of(Read{.key = "otter", .ballot = {}}),
      Of(Copy{.ballot = kBallot, .records = {{binary, record}, {"", record}}}),
      Of(List{}),
      Of(List{.level = List::Level::kBuckets, .parts = {0, 16383}}),
      Of(List{.level = List::Level::kKeys,
              .parts = {5, 4'194'303},
              .from = "",
              .highest = kBallot}),
      Of(List{.level = List::Level::kRecords, .parts = {7}}),
      Of(Listed{.known = false}),
      Of(Listed{.hashes = {{5, 1}, {4'194'303, ~uint64_t{0}}}}),
      Of(Listed{.stamps = {{"otter", {.stamp = {kBallot, 3}}}},
                .versions = {{"otter", ~uint64_t{0}, 1}, {binary, 1, 99}},
                .next = ""}),
      Of(Listed{.stamps = {{"otter", record}},
                .records = {{binary, Siblings()}, {.key = "otter"}}}),
      Of(client_call),
      Of(set_present),
      Of(set_equal),
      Of(eventual),
      Of(with_context),
      Of(MergeRequest{.key = binary, .record = Siblings()}),
      Of(MergeRequest{.key = "otter"}),
      Of(Merged{.other = Siblings()}),
      Of(Merged()),
      Of(ClientAnswer{Reply{
          .values = {binary, ""}, .context = "seen", .has_fallback = true}}),
      simple(Call::Kind::kGet),
      simple(Call::Kind::kDelete),
      simple(Call::Kind::kIncrement),
      simple(Call::Kind::kRead),
      Of(with_token),
      Of(request),
      Of(fetch),
      Of(typed),
      Of(Copy{.ballot = kBallot, .records = {typed}}),
      Of(Read{.key = "otter", .ballot = {}, .database = kLastDatabase}),
      Of(Merged{.other = expiring}),
      Of(ClientAnswer{Reply{.value = binary,
                            .context = "token",
                            .type = ValueType::kSet,
                            .expiry_ms = 7,
                            .time_ms = 5}}),
      Of(Done()),
      Of(Found{.record = record, .promised = kBallot}),
      Of(Found{.record = {}, .promised = {}}),
      Of(Refused{kBallot}),
      Of(Finished{kBallot}),
      Of(Probe{.about = 3, .retires = true}),
      Of(Probed{.about = 3,
                .contact = Probed::Contact::kSilent,
                .highest = kBallot,
                .retires = true}),
      Of(ClientCall{.call = {.key = "k", .value = ""},
                    .timeout = absl::Seconds(1),
                    .relay_to = 2}),
      Of(ClientAnswer{Reply{.value = binary, .number = 0}}),
      Of(ClientAnswer{Reply{.value = "", .number = 0}}),
      Of(ClientAnswer{Reply{.number = std::numeric_limits<int64_t>::min()}}),
      Of(ClientAnswer{absl::UnknownError("it may have been written")}),
      Of(ClientAnswer{absl::UnavailableError(binary)}),
      Of(Heartbeats{.newest = {0, 7, ~uint64_t{0}}, .heard = {1}, .map = 9}),
      Of(MapMessage()),
      about_map(MapMessage::Kind::kAsk),
      about_map(MapMessage::Kind::kMap),
      about_map(MapMessage::Kind::kPrepare),
      about_map(MapMessage::Kind::kPrepared),
      about_map(MapMessage::Kind::kAccept),
      about_map(MapMessage::Kind::kAccepted),
      about_map(MapMessage::Kind::kRefused),
      Of(HealthCheck()),
      Of(HealthCheck{
          .kind = HealthCheck::Kind::kAnswer,
          .health = {Slowness::kDiskHangs, -7, true},
          .asked = absl::Seconds(1),
          .clock_asked = absl::Seconds(2),
          .delays = {absl::Seconds(3), absl::Seconds(4), absl::Seconds(5)},
          .wall_ms = -6,
          .agreed_ms = 0}),
      Of(BackupMessage()),
      Of(BackupMessage{.id = ~uint64_t{0},
                       .step = BackupMessage::Step::kWrite,
                       .kind = BackupMessage::Kind::kFailed,
                       .parts = {1, 300},
                       .error = "no space"}),
      Of(SweepQuestion{.records = {{"key", 7}, {"", 0}}}),
      Of(SweepAnswer{.obstacle = SweepObstacle::kMapChanged,
                     .agreed = {true, false},
                     .time_ms = ~uint64_t{0}}),
      Of(SweepPoll{.epoch = 3, .partitions = {0, 16383}}),
      Of(SweepReport{.epoch = 3,
                     .is_busy = true,
                     .progress = 4,
                     .partitions = {5},
                     .obstacle = SweepObstacle::kSilent,
                     .server = 6,
                     .removed = 7}),
      Of(CaughtUp()),
      Of(CaughtUp{.copies = {{65535, 1}, {0, ~uint64_t{0}}},
                  .is_empty = true})};
}

inline Hello HelloOf(ServerNumber server) {
  Hello hello;
  hello.server = server;
  return hello;
}

// Of a server that joins.
inline Hello FullHello() {
  return {
      .directory = std::numeric_limits<uint64_t>::max(),
      .map = std::string("\0\xff\n", 3),
      .heartbeats = {.newest = {3, 4}, .heard = {0, ~uint64_t{0}}, .map = 5},
      .joins = Server{.number = 3,
                      .address = "[::1]:7000",
                      .directory = 1,
                      .weight = 0,
                      .rack = std::string(255, '\xff'),
                      .data_center = "north"},
      .eventual_db = 15,
      .address = "db:7000",
      .is_waiting = true,
      .wanted = 0};
}

}  // namespace lissom::cluster::samples

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_SAMPLES_H_
