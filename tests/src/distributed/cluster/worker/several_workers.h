// SeveralWorkers is the base of tests in which a few workers, usually three,
// own all partitions together. Messages between them take a millisecond, and
// disks are maps.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WORKER_SEVERAL_WORKERS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WORKER_SEVERAL_WORKERS_H_

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/frames.h"
#include "src/distributed/cluster/worker/worker.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster {

class SeveralWorkers : public testing::Test {
 protected:
  using Kind = Call::Kind;

  struct Server {
    MapStore::Disk disk;
    std::unique_ptr<MapStore> store;
    std::unique_ptr<Worker> worker;  // Null: it is down.
    std::vector<Event> inbox;
    LinkChanges links;

    // When it has something to do.
    Time Due(Time now) const {
      if (worker == nullptr) return absl::InfiniteDuration();
      return inbox.empty() && links.empty() ? worker->NextTimer() : now;
    }
  };

  explicit SeveralWorkers(int copies = 3) : map_(MapOf(copies)) {
    for (int i = 1; i <= copies; ++i) Start(static_cast<ServerNumber>(i));
  }
  static std::shared_ptr<const Map> MapOf(int copies) {
    FixedMapOptions options;
    options.partitions = 64;
    options.copies = copies;
    for (int i = 0; i < copies; ++i) {
      options.addresses.emplace_back(1, static_cast<char>('a' + i));
    }
    return std::make_shared<const Map>(*FixedMap(options));
  }

  void Start(ServerNumber number) {
    Server& server = servers_[number];
    server.store = std::make_unique<MapStore>(server.disk);
    server.worker = std::make_unique<Worker>(
        *server.store,
        WorkerOptions{.self = number,
                      .map = map_,
                      .start = ++start_,
                      .next_number = [this] { return ++start_; }},
        /*seed=*/start_);
    for (auto& [other, peer] : servers_) {
      if (other == number || peer.worker == nullptr) continue;
      peer.links.Gain(number);
      server.links.Gain(other);
    }
  }
  // All servers act under the map from now on.
  void Adopt(Map map) {
    ++map.version;
    map_ = std::make_shared<const Map>(std::move(map));
    for (auto& [number, server] : servers_) {
      if (server.worker == nullptr) continue;
      server.worker->Adopt(map_);
      server.links.Gain(number);  // It has something to do.
    }
  }
  void Stop(ServerNumber number) {
    Server& server = servers_[number];
    server.worker.reset();
    server.inbox.clear();
    server.links = {};
    for (auto& [other, peer] : servers_) {
      if (other != number) peer.links.Lose(number);
    }
  }

  void StopAll() {
    for (const auto& [number, server] : servers_) Stop(number);
  }
  void StartAll() {
    for (const auto& [number, server] : servers_) Start(number);
  }

  // Breaks the links between two servers, or mends them.
  void Cut(ServerNumber a, ServerNumber b, bool cut) {
    cut_ = cut ? std::set<ServerNumber>{a, b} : std::set<ServerNumber>();
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
      LinkChanges& links = servers_[from].links;
      cut ? links.Lose(to) : links.Gain(to);
    }
  }

  void Run(absl::Duration time) {
    const Time end = now_ + time;
    while (true) {
      Time next = absl::InfiniteDuration();
      for (const auto& [number, server] : servers_) {
        if (number != paused_) next = std::min(next, server.Due(now_));
      }
      if (next > end) break;
      now_ = std::max(now_, next);
      StepAll();
      now_ += delay_;
    }
    now_ = std::max(now_, end);
  }
  void StepAll() {
    const size_t sent_before = sent_bytes_;
    std::vector<std::pair<ServerNumber, Outgoing>> sent;
    for (auto& [number, server] : servers_) {
      if (number == paused_ || server.Due(now_) > now_) continue;
      Output output;
      const std::vector<Event> events = std::exchange(server.inbox, {});
      server.worker->SetWallClock(
          static_cast<uint64_t>(absl::ToInt64Milliseconds(now_)));
      server.worker->Step(now_, events, std::exchange(server.links, {}),
                          &output);
      ASSERT_OK(server.store->Commit());
      for (Outgoing& out : output.requests) sent.emplace_back(number, out);
      for (Outgoing& out : output.answers) sent.emplace_back(number, out);
      for (const CaughtUp::Copy& copy : output.caught_up.copies) {
        caught_up_.emplace(number, copy.partition);
      }
      if (output.caught_up.is_empty) empty_.insert(number);
      if (output.newer_map.has_value()) newer_map_ = output.newer_map->version;
    }
    for (const auto& [from, out] : sent) Deliver(from, out);
    max_sent_at_once_ = std::max(max_sent_at_once_, sent_bytes_ - sent_before);
  }
  void Deliver(ServerNumber from, const Outgoing& out) {
    if (out.to == 0) {
      const auto& reply = std::get<ClientAnswer>(out.message.body).reply;
      if (!reply.ok()) return;
      ++answered_;
      last_number_ = reply->number;
      return;
    }
    std::vector<Message> copy = {out.message};
    std::span<Message> rest(copy);
    const size_t bytes = EncodeMessages(&rest).size();
    sent_bytes_ += bytes;
    sent_to_[out.to] += bytes;
    Server& to = servers_[out.to];
    if (to.worker == nullptr || out.to == deaf_) return;
    if (cut_.contains(from) && cut_.contains(out.to)) return;
    to.inbox.push_back({.from = from, .message = out.message});
  }

  void Submit(Kind kind, const std::string& key, std::string value = "") {
    const PartitionNumber partition = map_->PartitionOf(HashSlotOf(key));
    servers_[called_].inbox.push_back(
        {.from = 0,
         .message = {.partition = partition,
                     .epoch = 1,
                     .call = {0, ++calls_},
                     .body = ClientCall{.call = {.kind = kind,
                                                 .key = key,
                                                 .value = std::move(value),
                                                 .database = database_,
                                                 .context = context_},
                                        .timeout = absl::Seconds(10)}}});
    if (calls_ % 100 == 0) Run(absl::Milliseconds(10));
  }
  void SetAll(const std::string& prefix, int count, const std::string& value) {
    for (int i = 0; i < count; ++i) {
      Submit(Kind::kSet, absl::StrCat(prefix, i), value);
    }
    Run(absl::Seconds(1));
    ASSERT_EQ(answered_, calls_);
  }

  // Of the disk of a server: promises, or records without their local bytes.
  MapStore::Disk Stored(ServerNumber number, char kind) {
    MapStore::Disk found;
    for (const auto& [key, value] : servers_[number].disk) {
      if (key[0] == kind) found[key] = kind == 'd' ? value.substr(1) : value;
    }
    return found;
  }
  bool AllEqual() {
    return Stored(1, 'd') == Stored(2, 'd') && Stored(1, 'd') == Stored(3, 'd');
  }
  // Returns how long it took, at most `longest`.
  absl::Duration AwaitEqual(absl::Duration longest = absl::Seconds(10)) {
    const Time begin = now_;
    while (!AllEqual() && now_ < begin + longest) Run(longest / 100);
    return now_ - begin;
  }
  // Bytes of the records that server 1 has and server 3 has not.
  size_t BytesMissing() {
    const MapStore::Disk third = Stored(3, 'd');
    size_t bytes = 0;
    for (const auto& [key, record] : Stored(1, 'd')) {
      const auto it = third.find(key);
      if (it == third.end() || it->second != record) {
        bytes += key.size() + record.size();
      }
    }
    return bytes;
  }
  // Changes a disk while its server is down.
  void ChangeDisk(ServerNumber number,
                  absl::FunctionRef<absl::Status(Store&)> change) {
    MapStore store(servers_[number].disk);
    ASSERT_OK(change(store));
    ASSERT_OK(store.Commit());
  }
  ServerNumber FirstOwnerOf(const std::string& key) const {
    return map_->partitions[map_->PartitionOf(HashSlotOf(key))].owners()[0];
  }
  StrongRecord RecordOf(ServerNumber number, const std::string& key) {
    return MapStore(servers_[number].disk).Get(key).value();
  }

  std::shared_ptr<const Map> map_;
  int64_t last_number_ = 0;                // Of the last reply to a client.
  Database database_ = Database::kStrong;  // That clients use.
  std::optional<std::string> context_;     // Of their writes.
  std::map<ServerNumber, Server> servers_;
  std::set<std::pair<ServerNumber, PartitionNumber>> caught_up_;
  std::set<ServerNumber> empty_;  // Those that leave, and have said so.
  uint64_t newer_map_ = 0;        // That somebody has heard of last.
  ServerNumber called_ = 1;       // By the clients.
  ServerNumber deaf_ = 0;         // Gets no messages.
  ServerNumber paused_ = 0;       // Gets them later.
  std::set<ServerNumber> cut_;
  absl::Duration delay_ = absl::Milliseconds(1);  // Of each message.
  Time now_ = absl::Seconds(1);
  uint64_t start_ = 100;
  uint64_t calls_ = 0;
  uint64_t answered_ = 0;
  size_t sent_bytes_ = 0;
  std::map<ServerNumber, size_t> sent_to_;  // Bytes.
  size_t max_sent_at_once_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WORKER_SEVERAL_WORKERS_H_
