#include "tests/src/distributed/cluster/sim/version_clients.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/cluster/map/hash_slot.h"

namespace lissom::cluster {

// Two partitions, as in Simulation. Of two keys one gets only writes with
// contexts: what a plain write may have replaced is hard to say.
VersionClients::VersionClients(SimulatedCluster& cluster)
    : cluster_(cluster),
      random_(cluster.world().random),
      names_({"{a}1", "{a}2", "{k}1", "{k}2"}) {}

// Clocks are wrong, so the times of versions say nothing.
Call VersionClients::CallOf(Call::Kind kind, const std::string& name) {
  Call call;
  call.kind = kind;
  call.key = name;
  call.database = Database::kEventual;
  call.level = DrawLevel(OwnersOf(name));
  call.all_versions = kind == Call::Kind::kGet;
  call.time_ms = random_.Uniform(1000);
  return call;
}

size_t VersionClients::OwnersOf(const std::string& name) const {
  const Map& map = cluster_.map();
  return map.partitions[map.PartitionOf(HashSlotOf(name))].replicas().size();
}

Consistency VersionClients::DrawLevel(size_t owners) {
  Consistency level;
  level.strict = random_.OneIn(2);
  if (random_.OneIn(2)) return level;
  level.read = static_cast<int>(1 + random_.Uniform(owners));
  level.write = static_cast<int>(1 + random_.Uniform(owners));
  return level;
}

size_t VersionClients::Copies(const std::string& name, int level) const {
  const size_t owners = OwnersOf(name);
  return keys_.at(name).history.CountOf(CopiesOf(level, owners), owners);
}

std::string VersionClients::DrawKey() {
  constexpr size_t kMaxCalls = 60;
  std::string& name = names_[random_.Uniform(names_.size())];
  const auto it = keys_.find(name);
  if (it != keys_.end() && it->second.calls >= kMaxCalls) name += "'";
  Key& key =
      keys_.try_emplace(name, Key{.history = VersionHistory(OwnersOf(name))})
          .first->second;
  ++key.calls;
  return name;
}

void VersionClients::Submit(ServerNumber number, Done done) {
  const std::string name = DrawKey();
  if (random_.OneIn(2)) {
    Read(number, name, std::move(done));
  } else {
    Put(number, name, std::move(done));
  }
}

void VersionClients::Read(ServerNumber number, const std::string& name,
                          Done done) {
  const Call call = CallOf(Call::Kind::kGet, name);
  cluster_.Submit(number, call,
                  [this, name, begin = NextTimestamp(), level = call.level.read,
                   done = std::move(done)](const absl::StatusOr<Reply>& reply) {
                    if (reply.ok()) {
                      TakeRead(name,
                               {.begin = begin, .copies = Copies(name, level)},
                               *reply);
                    }
                    done(reply.status());
                  });
}

void VersionClients::TakeRead(const std::string& name, VersionRead read,
                              const Reply& reply) {
  Key& key = keys_.at(name);
  read.end = NextTimestamp();
  if (reply.has_fallback) read.copies = 0;
  for (const std::string& value : reply.values) {
    read.values.insert(std::stoll(value));
  }
  read.context = reply.context;
  key.contexts.push_back({.context = reply.context,
                          .values = read.values,
                          .read_at = read.begin,
                          .copies = read.copies,
                          .own = std::nullopt});
  key.history.Add(std::move(read));
}

void VersionClients::Put(ServerNumber number, const std::string& name,
                         Done done) {
  const std::vector<Seen>& contexts = keys_.at(name).contexts;
  const bool may_be_plain = name[3] == '2';
  if (contexts.empty() && !may_be_plain) {
    return Read(number, name, std::move(done));
  }
  VersionPut put;
  put.deletes = random_.OneIn(4);
  Call call =
      CallOf(put.deletes ? Call::Kind::kDelete : Call::Kind::kSet, name);
  put.is_plain = may_be_plain && (contexts.empty() || random_.OneIn(2));
  if (!put.is_plain) {
    const Seen& seen = random_.OneIn(2)
                           ? contexts.back()
                           : contexts[random_.Uniform(contexts.size())];
    call.context = seen.context;
    put.seen = seen.values;
    put.seen_at = seen.read_at;
    put.seen_copies = seen.copies;
    put.own = seen.own;
  }
  put.begin = NextTimestamp();
  put.number = static_cast<int64_t>(put.begin);
  if (!put.deletes) call.value = std::to_string(put.number);
  cluster_.Submit(
      number, call,
      [this, name, put, done = std::move(done),
       level = call.level.write](const absl::StatusOr<Reply>& reply) {
        TakePut(name, put, reply, level);
        done(reply.status());
      });
}

void VersionClients::TakePut(const std::string& name, VersionPut put,
                             const absl::StatusOr<Reply>& reply,
                             int write_level) {
  if (absl::IsUnavailable(reply.status())) return;  // Nothing was written.
  Key& key = keys_.at(name);
  if (reply.ok()) {
    put.end = NextTimestamp();
    put.copies = reply->has_fallback ? 0 : Copies(name, write_level);
    key.contexts.push_back({.context = reply->context,
                            .values = put.seen,
                            .read_at = put.seen_at,
                            .copies = put.seen_copies,
                            .own = put.number});
  }
  key.history.Add(std::move(put));
}

std::string VersionClients::ReadAll() {
  World& world = cluster_.world();
  const Time end = world.now() + absl::Minutes(2);
  std::string foreign = cluster_.FindForeignRecord();
  while (!foreign.empty() && world.error.empty() && world.now() < end) {
    cluster_.RunUntil(world.now() + absl::Seconds(1));
    foreign = cluster_.FindForeignRecord();
  }
  if (!foreign.empty()) return foreign;
  ServerNumber number = 0;
  for (const auto& [name, key] : keys_) {
    number = cluster_.NextUp(number);
    Call call = CallOf(Call::Kind::kGet, name);
    call.level = {.read = Consistency::kAll, .strict = true};
    const VersionRead read = {.begin = NextTimestamp(),
                              .copies = key.history.owners() + 1};
    const absl::StatusOr<Reply> reply = cluster_.CallAndWait(number, call);
    if (!reply.ok()) {
      return absl::StrCat("after all faults have ended, server ", number,
                          " does not answer for ", name);
    }
    TakeRead(name, read, *reply);
  }
  return "";
}

std::string VersionClients::FindError() const {
  for (const auto& [name, key] : keys_) {
    const std::string error = key.history.FindError();
    if (error.empty()) continue;
    return absl::StrCat("of ", name, " ", error, ":\n", key.history.ToString());
  }
  return "";
}

}  // namespace lissom::cluster
