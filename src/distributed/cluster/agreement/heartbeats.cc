#include "src/distributed/cluster/agreement/heartbeats.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/coding.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

absl::Status OldDirectoryError(ServerNumber self, ServerNumber peer,
                               uint64_t remembered, uint64_t stored) {
  return absl::DataLossError(absl::StrCat(
      "the directory of server ", self,
      " is an old copy, or has lost writes: server ", peer,
      " remembers heartbeat ", remembered, " of server ", self,
      ", and the directory only ", stored, ". So server ", self,
      " has forgotten writes that it acknowledged, and must not answer. Start "
      "it with the directory that it had. If that is lost, start it with "
      "--rejoin ",
      self,
      ": that puts the directory aside, and makes the server a new one of the "
      "cluster"));
}

// Returns the entry of `server` in a list of Heartbeats, or 0 if there is none.
// The sender may know fewer or more servers than this one.
uint64_t NumberOf(const std::vector<uint64_t>& numbers, ServerNumber server) {
  return server <= numbers.size() ? numbers[server - 1] : 0;
}

}  // namespace

HeartbeatTable::HeartbeatTable(ServerNumber self, const Map& map,
                               absl::Duration now)
    : self_(self) {
  SetServers(map, now);
}

void HeartbeatTable::SetServers(const Map& map, absl::Duration now) {
  rows_.resize(std::max(rows_.size(), map.servers.size()),
               Row{.risen = now, .parted = now});
  for (ServerNumber server = 1; server <= rows_.size(); ++server) {
    RowOf(server).gone = map.Find(server) == nullptr;
  }
}

std::vector<ServerNumber> HeartbeatTable::Others() const {
  std::vector<ServerNumber> others;
  for (ServerNumber server = 1; server <= rows_.size(); ++server) {
    if (server != self_ && !RowOf(server).gone) others.push_back(server);
  }
  return others;
}

// Writes three varints for each server.
std::string HeartbeatTable::Encode(size_t servers) const {
  std::string bytes;
  for (size_t i = 0; i < servers; ++i) {
    AppendVarint64(&bytes, rows_[i].newest);
    AppendVarint64(&bytes, rows_[i].heard);
    AppendVarint64(&bytes, rows_[i].told);
  }
  return bytes;
}

absl::Status HeartbeatTable::Load(std::string_view stored) {
  Decoder decoder(stored);
  size_t servers = 0;
  const auto read = [&](Row& row) {
    return decoder.ReadVarint64(&row.newest) &&
           decoder.ReadVarint64(&row.heard) && decoder.ReadVarint64(&row.told);
  };
  while (servers < rows_.size() && read(rows_[servers])) ++servers;
  const Heartbeats known = Known();
  // A valid table has at least the servers that existed when this one joined.
  if (servers >= self_ && IsPossible(known.newest) && IsPossible(known.heard) &&
      Encode(servers) == stored) {
    return absl::OkStatus();
  }
  return absl::DataLossError(
      absl::StrCat("not a table of heartbeats: ", Escape(stored)));
}

Heartbeats HeartbeatTable::Known() const {
  Heartbeats heartbeats;
  for (const Row& row : rows_) {
    heartbeats.newest.push_back(row.newest);
    heartbeats.heard.push_back(row.heard);
  }
  return heartbeats;
}

bool HeartbeatTable::IsPossible(const std::vector<uint64_t>& numbers) const {
  const size_t known = std::min(numbers.size(), rows_.size());
  return std::all_of(numbers.begin(),
                     numbers.begin() + static_cast<std::ptrdiff_t>(known),
                     [](uint64_t number) { return number <= kMaxHeartbeat; });
}

// Compares the last heartbeat that `from` received directly from this server
// with the last one that this server sent to it. That check is exact. Checking
// `newest` alone is not: an old copy may have counted past that number by
// sending heartbeats to servers that did not remember a newer one.
absl::Status HeartbeatTable::Check(ServerNumber from,
                                   const Heartbeats& heartbeats) const {
  if (!IsOther(from) || !IsPossible(heartbeats.newest) ||
      !IsPossible(heartbeats.heard)) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", from, " sent heartbeats that cannot be true"));
  }
  const uint64_t heard = NumberOf(heartbeats.heard, self_);
  const uint64_t newest = NumberOf(heartbeats.newest, self_);
  if (heard > RowOf(from).told) {
    return OldDirectoryError(self_, from, heard, RowOf(from).told);
  }
  if (newest > RowOf(self_).newest) {
    return OldDirectoryError(self_, from, newest, RowOf(self_).newest);
  }
  return absl::OkStatus();
}

// Checks the heartbeats but does not record them, because the sender may not
// have stored them yet.
absl::Status HeartbeatTable::Handshake(ServerNumber from,
                                       const Heartbeats& heartbeats) {
  LISSOM_RETURN_IF_ERROR(Check(from, heartbeats));
  RowOf(from).met = true;
  return absl::OkStatus();
}

bool HeartbeatTable::HasMetAll() const {
  const std::vector<ServerNumber> others = Others();
  return std::all_of(others.begin(), others.end(),
                     [this](ServerNumber server) { return RowOf(server).met; });
}

void HeartbeatTable::SetLinked(ServerNumber server, bool linked,
                               absl::Duration now) {
  if (!IsOther(server)) return;
  Row& row = RowOf(server);
  if (row.linked) row.parted = now;
  row.linked = linked;
}

HeartbeatTable::Heartbeat HeartbeatTable::Next(Random& random) {
  Heartbeat heartbeat = {
      .receivers = ChooseReceivers(random), .stored = {}, .heartbeats = {}};
  if (heartbeat.receivers.empty()) return heartbeat;
  const uint64_t number = ++RowOf(self_).newest;
  for (const ServerNumber receiver : heartbeat.receivers) {
    RowOf(receiver).told = number;
  }
  heartbeat.stored = Encode(rows_.size());
  heartbeat.heartbeats = Known();
  return heartbeat;
}

std::vector<ServerNumber> HeartbeatTable::ChooseReceivers(
    Random& random) const {
  std::vector<ServerNumber> linked = Others();
  std::erase_if(linked,
                [this](ServerNumber server) { return !RowOf(server).linked; });
  const size_t count = std::min(linked.size(), kReceivers);
  for (size_t i = 0; i < count; ++i) {
    std::swap(linked[i], linked[i + random.Uniform(linked.size() - i)]);
  }
  linked.resize(count);
  return linked;
}

absl::Status HeartbeatTable::Take(ServerNumber from,
                                  const Heartbeats& heartbeats,
                                  absl::Duration now) {
  LISSOM_RETURN_IF_ERROR(Check(from, heartbeats));
  for (ServerNumber server = 1; server <= rows_.size(); ++server) {
    const uint64_t newest = NumberOf(heartbeats.newest, server);
    if (newest <= RowOf(server).newest) continue;
    RowOf(server).newest = newest;
    RowOf(server).risen = now;
  }
  RowOf(from).heard =
      std::max(RowOf(from).heard, NumberOf(heartbeats.newest, from));
  return absl::OkStatus();
}

void HeartbeatTable::BeginToListen(absl::Duration now) {
  for (Row& row : rows_) row.risen = row.parted = now;
}

std::vector<ServerNumber> HeartbeatTable::Down(absl::Duration now) const {
  std::vector<ServerNumber> down = Others();
  std::erase_if(down, [&](ServerNumber server) {
    return now - RowOf(server).risen <= kSilence;
  });
  return down;
}

std::vector<ServerNumber> HeartbeatTable::Unreachable(
    absl::Duration now) const {
  const std::vector<ServerNumber> down = Down(now);
  std::vector<ServerNumber> unreachable = Others();
  std::erase_if(unreachable, [&](ServerNumber server) {
    const Row& row = RowOf(server);
    return !Contains(down, server) &&
           (row.linked || now - row.parted <= kSilence);
  });
  return unreachable;
}

}  // namespace lissom::cluster
