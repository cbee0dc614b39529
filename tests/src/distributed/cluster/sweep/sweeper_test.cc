// Sweeper and SweepWatch in real workers. Each rule has a scenario in which a
// deleted key comes back if the rule is left out.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/record/context.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/sweep/remains.h"
#include "src/distributed/cluster/sweep/sweep_blockers.h"
#include "src/distributed/cluster/sweep/sweep_watch.h"
#include "src/distributed/cluster/worker/worker.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::sweeper_test {
namespace {

using Disk = std::map<std::string, std::string>;
using Kind = Call::Kind;

constexpr char kKey[] = "{a}";
constexpr ServerNumber kStranger = 4;  // The others own all partitions.

// What it writes is durable only after a Sync.
class LazyStore final : public Store {
 public:
  LazyStore(Disk& disk, Disk& durable) : disk_(disk), durable_(durable) {}

 protected:
  absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) override {
    const auto it = disk_.find(key);
    if (it == disk_.end()) return std::nullopt;
    return std::optional<std::string>(it->second);
  }
  absl::Status Scan(std::string_view begin, std::string_view end,
                    SlotHashes::Visitor visitor) override {
    auto it = disk_.lower_bound(std::string(begin));
    while (it != disk_.end() && it->first < end &&
           visitor(it->first, it->second))
      ++it;
    return absl::OkStatus();
  }
  absl::Status Write(const Ranges& deleted, const Changes& changes) override {
    for (const auto& [begin, end] : deleted) {
      disk_.erase(disk_.lower_bound(begin), disk_.lower_bound(end));
    }
    for (const auto& [key, value] : changes) {
      disk_.erase(key);
      if (value.has_value()) disk_[key] = *value;
    }
    return absl::OkStatus();
  }
  absl::Status Sync() override {
    durable_ = disk_;
    return absl::OkStatus();
  }

 private:
  Disk& disk_;
  Disk& durable_;
};

VersionedRecord RecordOf(const std::vector<EventId>& clock,
                         std::optional<std::string> value) {
  VersionedRecord record;
  for (const EventId& event : clock) record.clock.Join(VectorClock(event));
  record.versions.push_back({.event = clock.back(), .value = std::move(value)});
  return record;
}
constexpr EventId kWrite = {.actor = {1, 1}, .count = 1};
constexpr EventId kDelete = {.actor = {2, 1}, .count = 1};
VersionedRecord Value() { return RecordOf({kWrite}, "v"); }
VersionedRecord Tombstone() {
  return RecordOf({kWrite, kDelete}, std::nullopt);
}

// Four servers. Messages take a millisecond.
class Scene {
 public:
  struct Sent {
    ServerNumber from = 0;
    Outgoing out;
  };
  struct Machine {
    Disk disk;
    Disk durable;
    std::shared_ptr<SweepLedger> ledger = std::make_shared<SweepLedger>();
    std::unique_ptr<LazyStore> store;
    std::unique_ptr<Worker> worker;
    std::vector<Event> inbox;
    uint64_t wall_ms = 9000;
    size_t copies_received = 0;
  };

  explicit Scene(Rule left_out = Rule::kNone) : left_out_(left_out) {
    map = *FixedMap({.addresses = {"a", "b", "c", "d"}, .partitions = 64});
    for (PartitionMap& each : map.partitions) {
      each = PartitionMap::Of(1, {1, 2, 3});
    }
    partition = map.PartitionOf(HashSlotOf(kKey));
  }

  // Before Start.
  void Give(ServerNumber number, const VersionedRecord& record) {
    machines[number].disk[VersionsKey(kKey)] =
        EncodeVersions({.record = record});
    machines[number].durable = machines[number].disk;
  }
  void Start() {
    for (ServerNumber number = 1; number <= kStranger; ++number)
      Restart(number);
  }
  void Restart(ServerNumber number) {
    Machine& machine = machines[number];
    machine.worker.reset();
    machine.inbox.clear();
    machine.store = std::make_unique<LazyStore>(machine.disk, machine.durable);
    machine.worker = std::make_unique<Worker>(
        *machine.store,
        WorkerOptions{.self = number,
                      .map = std::make_shared<const Map>(map),
                      .start = ++numbers_,
                      .next_number = [this] { return ++numbers_; },
                      .left_out = left_out_},
        numbers_, machine.ledger);
  }
  void Adopt() {
    for (auto& [number, machine] : machines) {
      machine.worker->Adopt(std::make_shared<const Map>(map));
    }
    Run(1);
  }
  MapChange Sweep() const {
    return {.kind = MapChange::Kind::kSweep,
            .partitions = {partition},
            .min_epoch = map.version + 1};
  }
  void BeginSweep() {
    map = Apply(map, Sweep()).value();
    Adopt();
  }

  void Run(int milliseconds) {
    for (; milliseconds > 0; --milliseconds) {
      now_ += absl::Milliseconds(1);
      std::vector<Sent> sent;
      for (auto& [number, machine] : machines) {
        Output output;
        machine.worker->SetWallClock(machine.wall_ms);
        machine.worker->Step(now_, std::exchange(machine.inbox, {}), {},
                             &output);
        ASSERT_OK(machine.store->Commit());
        machine.copies_received += output.caught_up.copies.size();
        for (Outgoing& out : output.requests) sent.push_back({number, out});
        for (Outgoing& out : output.answers) sent.push_back({number, out});
      }
      for (const Sent& each : sent) {
        if (each.out.to != 0 && is_late(each)) {
          late_.push_back(each);
        } else {
          Deliver(each);
        }
      }
    }
  }
  void DeliverLateMessages() {
    is_late = [](const Sent&) { return false; };
    for (const Sent& each : std::exchange(late_, {})) Deliver(each);
    Run(10);
  }
  void Send(ServerNumber from, ServerNumber to, Body body) {
    machines[to].inbox.push_back(
        {.from = from,
         .message = {.partition = partition,
                     .epoch = map.partitions[partition].epoch(),
                     .call = {0, ++numbers_},
                     .body = std::move(body)}});
  }
  void Merge(ServerNumber to, const VersionedRecord& record) {
    Send(to == 1 ? 2 : 1, to, MergeRequest{.key = kKey, .record = record});
    Run(1);
  }
  void Submit(ServerNumber to, const Call& call) {
    Send(0, to, ClientCall{.call = call, .timeout = absl::Seconds(10)});
  }
  // The server sends what it has to server 1, as a read repair does.
  void SendOwnRecordLate(ServerNumber from) {
    late_.push_back(
        {from,
         {.to = 1,
          .message = {.partition = partition,
                      .epoch = map.partitions[partition].epoch(),
                      .call = {},
                      .body = MergeRequest{.key = kKey, .record = Of(from)}}}});
  }

  VersionedRecord Of(ServerNumber number) {
    return machines[number].store->GetVersions(kKey).value().record;
  }
  // What anti-entropy would leave at all servers.
  bool HasValue() {
    VersionedRecord all;
    for (const auto& entry : machines) cluster::Merge(&all, Of(entry.first));
    return std::any_of(
        all.versions.begin(), all.versions.end(),
        [](const Version& each) { return each.value.has_value(); });
  }
  SweepReport ReportOf(ServerNumber number) {
    return machines[number].ledger->Report(
        map, number,
        {.epoch = map.swept[partition], .partitions = {partition}});
  }

  Map map;
  PartitionNumber partition = 0;
  std::map<ServerNumber, Machine> machines;
  std::function<bool(const Sent&)> is_late = [](const Sent&) { return false; };
  std::vector<absl::StatusOr<Reply>> replies;

 private:
  void Deliver(const Sent& sent) {
    if (sent.out.to == 0) {
      return replies.push_back(
          std::get<ClientAnswer>(sent.out.message.body).reply);
    }
    machines[sent.out.to].inbox.push_back(
        {.from = sent.from, .message = sent.out.message});
  }

  const Rule left_out_;
  Time now_ = absl::Seconds(1);
  uint64_t numbers_ = 100;
  std::vector<Sent> late_;
};

template <typename... Bodies>
bool IsOneOf(const Scene::Sent& sent) {
  return (std::holds_alternative<Bodies>(sent.out.message.body) || ...);
}

TEST(Sweeper, RemovesAnExpiredRecordIfAllOwnersHaveThatOneOrNone) {
  VersionedRecord brief = Value();
  brief.versions[0].expiry_ms = 100;
  EXPECT_TRUE(IsGarbage(VersionsKey(kKey), EncodeVersions({.record = brief})));
  EXPECT_FALSE(
      IsGarbage(VersionsKey(kKey), EncodeVersions({.record = Value()})));
  const struct {
    VersionedRecord of_third;
    uint64_t clock_of_third;
    bool is_removed;
  } cases[] = {{brief, 200, true},
               {{}, 0, true},
               {brief, 50, false},
               {Tombstone(), 200, false}};
  for (const auto& each : cases) {
    Scene scene;
    scene.Give(1, brief);
    scene.Give(2, brief);
    if (!each.of_third.versions.empty()) scene.Give(3, each.of_third);
    scene.Start();
    for (auto& [number, machine] : scene.machines) {
      machine.wall_ms = number == 3 ? each.clock_of_third : 200;
    }
    scene.BeginSweep();
    scene.Run(50);
    for (const ServerNumber number : {1u, 2u, 3u}) {
      EXPECT_EQ(scene.Of(number).versions.empty(), each.is_removed)
          << &each - cases;
    }
  }
}

// --- The rules ---------------------------------------------------------------

void AnOwnerHasMissedTheDelete(Scene& scene) {
  scene.Give(3, Value());
  scene.Start();
  scene.BeginSweep();
}

void ARecordIsSentBeforeTheDeleteArrives(Scene& scene) {
  scene.Give(3, Value());
  scene.Start();
  scene.map = Apply(scene.map, scene.Sweep()).value();
  scene.SendOwnRecordLate(3);
  scene.Send(1, 3, MergeRequest{.key = kKey, .record = Tombstone()});
  scene.Adopt();
}

void AFallbackHasTheValue(Scene& scene) {
  scene.Give(kStranger, Value());
  scene.Start();
  scene.BeginSweep();
}

void AWriteIsStillBeingSent(Scene& scene) {
  scene.is_late = IsOneOf<MergeRequest>;
  scene.Start();
  scene.Submit(1,
               {.kind = Kind::kSet,
                .key = kKey,
                .value = "v",
                .database = Database::kEventual,
                .level = {.write = Consistency::kAll, .strict = true},
                .context = EncodeContext(
                    {}, ScopeOf({.key = kKey, .value = ""}, /*hash_seed=*/0))});
  scene.Run(2);
  ASSERT_TRUE(scene.HasValue());
  VersionedRecord deleted = Tombstone();
  deleted.clock.Join(scene.Of(1).clock);
  for (const ServerNumber owner : {1, 2, 3}) scene.Merge(owner, deleted);
  scene.BeginSweep();
}

void AFallbackHandsTheValueOffAndRestarts(Scene& scene) {
  scene.is_late = IsOneOf<SweepQuestion>;
  AFallbackHasTheValue(scene);
  scene.SendOwnRecordLate(kStranger);  // A duplicate.
  scene.Run(5);
  scene.machines[kStranger].disk.clear();
  scene.Restart(kStranger);
  scene.is_late = [](const Scene::Sent&) { return false; };
  scene.Run(600);  // The owners ask again.
}

void APowerCutUndoesTheDelete(Scene& scene) {
  scene.Give(3, Value());
  scene.Start();
  scene.Merge(3, Tombstone());
  scene.BeginSweep();
  scene.Run(20);
  scene.machines[3].disk = scene.machines[3].durable;
  scene.Restart(3);
}

TEST(Sweeper, EachRuleKeepsADeletedKeyFromComingBack) {
  using Scenario = void (*)(Scene&);
  const std::map<Rule, Scenario> scenarios = {
      {Rule::kT1, AnOwnerHasMissedTheDelete},
      {Rule::kT2, ARecordIsSentBeforeTheDeleteArrives},
      {Rule::kT3, AFallbackHasTheValue},
      {Rule::kT4, AWriteIsStillBeingSent},
      {Rule::kT5, AFallbackHandsTheValueOffAndRestarts},
      {Rule::kT6, APowerCutUndoesTheDelete}};
  for (const auto& [rule, scenario] : scenarios) {
    for (const Rule left_out : {Rule::kNone, rule}) {
      if (left_out != Rule::kNone && !LeftOutRule::kIsPossible) continue;
      SCOPED_TRACE(absl::StrCat(
          "T", 1 + static_cast<int>(rule) - static_cast<int>(Rule::kT1)));
      Scene scene(left_out);
      for (const ServerNumber owner : {1, 2, 3}) scene.Give(owner, Tombstone());
      scenario(scene);
      scene.Run(20);
      scene.DeliverLateMessages();
      EXPECT_EQ(scene.HasValue(), left_out != Rule::kNone);
    }
  }
}

// --- What is removed ---------------------------------------------------------

TEST(Sweeper, RemovesStrongTombstonesPieceByPiece) {
  Scene scene;
  for (uint64_t i = 1; i <= 1500; ++i) {
    StrongRecord record = {.stamp = {{1, 1, 1, 1}, i}};
    if (i % 100 == 0) record.value = "\1";  // It ends like a tombstone.
    for (const ServerNumber owner : {1, 2, 3}) {
      if (owner == 3 && i % 100 == 1) continue;  // An earlier sweep has ended.
      scene.machines[owner].disk[RecordKey(absl::StrCat(kKey, i))] =
          EncodeStrongRecord(record);
    }
  }
  size_t largest = 0;
  scene.is_late = [&largest](const Scene::Sent& sent) {
    if (const auto* asked =
            std::get_if<SweepQuestion>(&sent.out.message.body)) {
      largest = std::max(largest, asked->records.size());
    }
    return false;
  };
  scene.Start();
  scene.BeginSweep();
  EXPECT_TRUE(scene.ReportOf(1).is_busy);
  scene.Run(50);
  EXPECT_EQ(largest, 512u);
  for (auto& [number, machine] : scene.machines) {
    // The stranger has only the time of rule T8.
    EXPECT_EQ(machine.disk.size(), number == kStranger ? 1u : 15u);
  }
  EXPECT_TRUE(scene.ReportOf(1).is_busy);  // The compaction is still to come.
  EXPECT_EQ(scene.machines[1].ledger->TakeToCompact(scene.map),
            std::vector<PartitionNumber>{scene.partition});
  const SweepReport report = scene.ReportOf(1);
  EXPECT_FALSE(report.is_busy);
  EXPECT_TRUE(report.partitions.empty());
  EXPECT_EQ(report.removed, 1485u);
}

TEST(Sweeper, RemovesUnusedEntriesOfClocks) {
  Scene scene;
  for (const ServerNumber owner : {1, 2, 3}) {
    scene.Give(owner, RecordOf({kWrite, kDelete}, "w"));
  }
  scene.Start();
  scene.BeginSweep();
  scene.Run(20);
  for (const ServerNumber owner : {1, 2, 3}) {
    EXPECT_EQ(scene.Of(owner), RecordOf({kDelete}, "w"));
  }
}

TEST(Sweeper, AServerNeverReturnsToAnEarlierActor) {
  const EventId earlier = {.actor = {1, 5}, .count = 1};
  const EventId newest = {.actor = {1, 6}, .count = 1};
  const auto may_continue = [](const std::vector<EventId>& clock) {
    const std::string record =
        EncodeVersions({.record = RecordOf(clock, "v"), .may_continue = true});
    return DecodeVersions(RemainsOf(VersionsKey(kKey), record, 1).record)
        .value()
        .may_continue;
  };
  EXPECT_FALSE(may_continue({newest, earlier}));
  EXPECT_TRUE(may_continue({earlier, newest}));
}

TEST(Sweeper, AContextFromBeforeTheSweepReplacesNoLaterValue) {
  Scene scene;
  scene.Start();
  const auto write = [&](Kind kind, std::optional<std::string> context) {
    scene.Submit(1, {.kind = kind,
                     .key = kKey,
                     .value = "v",
                     .database = Database::kEventual,
                     .context = std::move(context)});
    scene.Run(20);
    return scene.replies.back().value().context;
  };
  write(Kind::kSet, std::nullopt);
  const std::string old_context = write(Kind::kDelete, std::nullopt);
  scene.BeginSweep();
  scene.Run(20);
  EXPECT_EQ(scene.Of(1), VersionedRecord());
  write(Kind::kSet, std::nullopt);
  write(Kind::kDelete, old_context);
  EXPECT_TRUE(scene.HasValue());
}

// Server 3 gets no answers, so it keeps its tombstone in any case.
TEST(Sweeper, ATombstoneFromAFastClockHidesNoLaterValue) {
  for (const ServerNumber slow : {1u, 2u, kStranger}) {
    Scene scene;
    VersionedRecord tombstone = Tombstone();
    tombstone.versions[0].time_ms = 5000;
    for (const ServerNumber owner : {1, 2, 3}) scene.Give(owner, tombstone);
    scene.machines[slow].wall_ms = 4000;
    scene.is_late = [](const Scene::Sent& sent) {
      return sent.out.to == 3 && IsOneOf<SweepAnswer, MergeRequest>(sent);
    };
    scene.Start();
    scene.BeginSweep();
    scene.Run(20);
    Call call = {.kind = Kind::kSet,
                 .key = kKey,
                 .value = "new",
                 .database = Database::kEventual,
                 .time_ms = 4100};
    scene.Submit(slow, call);
    scene.Run(20);
    VersionedRecord all = scene.Of(3);
    Merge(&all, scene.Of(1));
    EXPECT_EQ(ReplyToGet(call, all, /*hash_seed=*/0).value, "new") << slow;
  }
}

// Servers 1 and 2 sweep a tombstone, and server 3 keeps it. Then all clocks are
// set back.
void SweepInPartAndSetClocksBack(Scene* scene) {
  VersionedRecord tombstone = Tombstone();
  tombstone.versions[0].time_ms = 5000;
  for (const ServerNumber owner : {1, 2, 3}) scene->Give(owner, tombstone);
  scene->is_late = [](const Scene::Sent& sent) {
    return sent.out.to == 3 && IsOneOf<SweepAnswer>(sent);
  };
  scene->Start();
  scene->BeginSweep();
  scene->Run(20);
  EXPECT_EQ(scene->Of(1), VersionedRecord());
  EXPECT_EQ(scene->Of(3), tombstone);
  for (auto& [number, machine] : scene->machines) machine.wall_ms = 4000;
}

// Writes a value, and returns the newest version of all copies.
Version NewestAfterWrite(Scene* scene, ServerNumber writer, bool has_context,
                         bool loses_third) {
  scene->is_late = [loses_third](const Scene::Sent& sent) {
    return IsOneOf<SweepAnswer, List>(sent) ||
           (loses_third && sent.out.to == 3);
  };
  Call call = {.kind = Kind::kSet,
               .key = kKey,
               .value = "new",
               .database = Database::kEventual,
               .time_ms = 4000};
  if (has_context) call.context = EncodeContext({}, ScopeOf(call, 0));
  scene->Submit(writer, call);
  scene->Run(6000);
  EXPECT_EQ(scene->replies.size(), 1u);
  EXPECT_OK(scene->replies.at(0));
  VersionedRecord all = scene->Of(3);
  Merge(&all, scene->Of(writer));
  return *NewestFirst(all, 4000).at(0);
}

TEST(Sweeper, ClocksThatAreSetBackHideNoValue) {
  for (const bool has_context : {false, true}) {
    for (const bool loses_third : {false, true}) {
      Scene scene;
      SweepInPartAndSetClocksBack(&scene);
      scene.Restart(1);
      const Version newest =
          NewestAfterWrite(&scene, 1, has_context, loses_third);
      EXPECT_EQ(newest.value, "new") << has_context << loses_third;
      EXPECT_EQ(newest.time_ms == 4000, !has_context && !loses_third);
    }
  }
}

TEST(Sweeper, WithoutRuleT8ClocksThatAreSetBackHideAValue) {
  Scene scene;
  SweepInPartAndSetClocksBack(&scene);
  EXPECT_EQ(std::erase_if(scene.machines[1].disk,
                          [](const auto& each) {
                            return each.first.starts_with("sswept");
                          }),
            1u);
  const Version newest = NewestAfterWrite(&scene, 1, /*has_context=*/false,
                                          /*loses_third=*/true);
  EXPECT_EQ(newest.value, std::nullopt);
}

TEST(Sweeper, AFallbackKnowsTheTimeOfSweptTombstones) {
  Scene scene;
  SweepInPartAndSetClocksBack(&scene);
  EXPECT_GT(scene.machines[kStranger].store->SweptBefore(scene.partition),
            5000u);
}

TEST(Sweeper, ANewOwnerLearnsTheTimeOfSweptTombstones) {
  Scene scene;
  SweepInPartAndSetClocksBack(&scene);
  scene.machines[kStranger].disk.clear();  // As if it had joined since.
  PartitionMap& place = scene.map.partitions[scene.partition];
  place = PartitionMap(++scene.map.version,
                       {{.server = 1, .next = kStranger},
                        {.server = 2, .next = 0},
                        {.server = 3, .next = 0}},
                       {});
  scene.is_late = IsOneOf<SweepAnswer>;  // The first answer is lost.
  scene.Adopt();
  scene.Run(20);
  EXPECT_EQ(scene.machines[kStranger].copies_received, 0u);
  scene.is_late = [](const Scene::Sent& sent) { return sent.out.to == 3; };
  scene.Run(600);
  EXPECT_EQ(scene.machines[kStranger].copies_received, 1u);
  place = PartitionMap::Of(++scene.map.version, {kStranger, 2, 3});
  scene.Adopt();
  const Version newest = NewestAfterWrite(
      &scene, kStranger, /*has_context=*/false, /*loses_third=*/true);
  EXPECT_EQ(newest.value, "new");
}

TEST(Sweeper, RemovesATombstoneWhenAllClocksHavePassedIt) {
  Scene scene;
  VersionedRecord tombstone = Tombstone();
  tombstone.versions[0].time_ms = 5000;
  for (const ServerNumber owner : {1, 2, 3}) scene.Give(owner, tombstone);
  scene.Start();
  for (const uint64_t time_ms : {5000, 5001}) {
    EXPECT_EQ(scene.Of(1), tombstone);
    scene.machines[kStranger].wall_ms = time_ms;
    scene.BeginSweep();
    scene.Run(20);
  }
  EXPECT_EQ(scene.Of(1), VersionedRecord());
}

TEST(Sweeper, ADeleteFindsOutWhetherItsOwnWriteWasSwept) {
  for (const bool is_at_a_fallback : {false, true}) {
    Scene scene;
    if (is_at_a_fallback) scene.Give(kStranger, Value());
    scene.Start();
    scene.BeginSweep();
    Call call = {.kind = Kind::kDelete,
                 .key = kKey,
                 .value = "",
                 .database = Database::kEventual};
    call.context =
        EncodeContext({.own = kWrite}, ScopeOf(call, /*hash_seed=*/0));
    scene.Submit(1, call);
    scene.Run(30);
    ASSERT_EQ(scene.replies.size(), 1u);
    EXPECT_EQ(scene.replies[0].status(), absl::OkStatus());
    EXPECT_FALSE(scene.HasValue());
  }
}

// --- What prevents a sweep ---------------------------------------------------

TEST(Sweeper, RemovesNothingDuringABackup) {
  Scene scene;
  for (const ServerNumber owner : {1, 2, 3}) scene.Give(owner, Tombstone());
  scene.Start();
  scene.BeginSweep();
  scene.Run(1);  // The questions are on their way.
  scene.map.backup = "monday";
  ++scene.map.version;
  scene.Adopt();
  scene.Run(20);
  EXPECT_EQ(scene.Of(1), Tombstone());
  EXPECT_TRUE(absl::IsUnavailable(Apply(scene.map, scene.Sweep()).status()));
}

TEST(Sweeper, NamesTheServerThatPreventsIt) {
  for (const SweepObstacle obstacle :
       {SweepObstacle::kSilent, SweepObstacle::kForeignRecords}) {
    Scene scene;
    scene.Give(1, Tombstone());
    if (obstacle == SweepObstacle::kSilent) {
      scene.is_late = [](const Scene::Sent& sent) {
        return sent.from == kStranger;
      };
    } else {
      scene.Give(kStranger, Value());
    }
    scene.Start();
    scene.BeginSweep();
    scene.Run(obstacle == SweepObstacle::kSilent ? 5100 : 20);
    EXPECT_EQ(scene.ReportOf(1).obstacle, obstacle);
    EXPECT_EQ(scene.machines[1].ledger->Blockers(scene.map, 1).all(),
              std::vector<ServerNumber>{kStranger});
  }
}

TEST(SweepWatch, GivesPartitionsUpWhenTooManyKeysChange) {
  Scene scene;
  const Map before = scene.map;
  MapChange change = scene.Sweep();
  change.partitions = {0, 1, 2};
  Turn turn({.self = 1,
             .map = std::make_shared<const Map>(Apply(before, change).value())},
            /*seed=*/1);
  LazyStore store(scene.machines[1].disk, scene.machines[1].durable);
  SweepWatch watch(store, turn);
  EXPECT_EQ(watch.Adopt(before), change.partitions);
  watch.NoteChange(0, "finished");
  watch.NoteFinished(0);
  watch.NoteChange(2, "last");
  size_t changes = 0;
  for (const PartitionNumber next : {0, 2, 1}) {
    EXPECT_EQ(watch.ObstacleOf(next), SweepObstacle::kNone);
    while (watch.ObstacleOf(next) == SweepObstacle::kNone) {
      watch.NoteChange(1, std::to_string(++changes));
      ASSERT_LT(changes, SweepWatch::kMaxChanges + 1000);
    }
    EXPECT_EQ(watch.Answer(next, {}).obstacle, SweepObstacle::kOverloaded);
  }
  EXPECT_GT(changes, SweepWatch::kMaxChanges);
}

TEST(Sweeper, TheMapRecordsEachSweepOnce) {
  Scene scene;
  const MapChange change = scene.Sweep();
  const Map swept = Apply(scene.map, change).value();
  EXPECT_EQ(swept.swept[scene.partition], swept.version);
  EXPECT_EQ(Apply(swept, change).value(), swept);
  Map forgotten = swept;
  ++forgotten.version;
  forgotten.swept.clear();
  EXPECT_EQ(CheckStep(swept, forgotten).code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(SweepBlockers, NamesAServerAfterADayWithoutABreak) {
  SweepBlockers blockers;
  ServerSet one;
  one.Insert(1);
  ServerSet both = one;
  both.Insert(2);
  EXPECT_TRUE(blockers.Update(both, absl::Hours(0)).empty());
  EXPECT_TRUE(blockers.Update(one, absl::Hours(23)).empty());
  EXPECT_EQ(blockers.Update(both, absl::Hours(24)), one.all());
}

}  // namespace
}  // namespace lissom::cluster::sweeper_test
