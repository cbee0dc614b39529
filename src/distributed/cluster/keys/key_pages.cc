#include "src/distributed/cluster/keys/key_pages.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {

KeyPages::KeyPages(Store& store, Turn& turn)
    : store_(store), turn_(turn), requests_(turn) {}

void KeyPages::Begin(PartitionNumber partition, CallId id,
                     const ClientCall& request) {
  const Call& call = request.call;
  const PageRequest& page = call.page;
  PageCall& pending = calls_[id];
  pending = {.partition = partition, .has_all_values = call.all_versions};
  if (page.first_slot > page.last_slot || call.key.size() > kMaxKeyBytes ||
      turn_.map->PartitionOf(page.last_slot) != partition) {
    return Finish(id, absl::InvalidArgumentError(
                          "a page of keys must lie in one partition"));
  }
  pending.timeout = turn_.timers.At(turn_.now + request.timeout, [this, id] {
    const PageCall& late = calls_.at(id);
    Finish(id, WithDamage(TimeoutError(late), late.own, turn_.options.self,
                          turn_.partition(late.partition)));
  });
  pending.needs_every_copy =
      !IsStrong(call.database) && call.level == kEveryCopy;
  pending.list = {.level = List::Level::kNames,
                  .parts = {page.first_slot, page.last_slot},
                  .from = PlaceOfKey(page.first_slot, call.database, call.key),
                  .database = call.database,
                  .max_records = page.records};
  pending.needs_every_copy ? AskFallbacks(id) : AskOwners(id);
}

// Any server that is no owner may have been a fallback, or an owner earlier.
void KeyPages::AskFallbacks(CallId id) {
  PageCall& pending = calls_.at(id);
  const PartitionMap& partition = turn_.partition(pending.partition);
  std::vector<ServerNumber> others;
  for (const Server& server : turn_.map->servers) {
    if (server.state != Server::State::kGone &&
        !partition.IsOwner(server.number)) {
      others.push_back(server.number);
    }
  }
  if (others.empty()) return AskOwners(id);
  List list = pending.list;
  list.max_records = 1;
  const auto take = [this, id](const NameLists& lists) {
    constexpr absl::Duration kTimeForHandoff = absl::Milliseconds(100);
    if (lists.FindSilent() != 0) return false;
    PageCall& call = calls_.at(id);
    call.fallback = lists.FindWithRecords();
    if (call.fallback == 0) {
      AskOwners(id);
      return true;
    }
    turn_.timers.At(turn_.now + kTimeForHandoff,
                    [this, id, asked = call.asked] {
                      const auto it = calls_.find(id);
                      if (it != calls_.end() && it->second.asked == asked)
                        AskFallbacks(id);
                    });
    return true;
  };
  pending.asked = requests_.Ask(pending.partition, std::move(list),
                                NameLists(partition, std::move(others)), take);
}

void KeyPages::AskOwners(CallId id) {
  PageCall& pending = calls_.at(id);
  pending.asked = requests_.Ask(
      pending.partition, pending.list, [this, id](const NameLists& lists) {
        return TakeLists(id, lists, /*may_wait=*/true);
      });
}

absl::Status KeyPages::TimeoutError(const PageCall& late) const {
  if (late.fallback != 0) {
    return absl::UnavailableError(absl::StrCat(
        "server ", late.fallback,
        " still holds writes to the eventual database for other servers"));
  }
  const NameLists* const lists = requests_.Find(late.asked);
  if (late.needs_every_copy && lists != nullptr && lists->FindSilent() != 0) {
    return absl::UnavailableError(absl::StrCat(
        "server ", lists->FindSilent(),
        " does not answer, and may have writes to the eventual database"));
  }
  return absl::UnavailableError("too few of the servers of some keys answer");
}

// If the majority disagrees, the missing answers may decide, which costs less
// than a read of each key.
bool KeyPages::TakeLists(CallId id, const NameLists& lists, bool may_wait) {
  constexpr absl::Duration kWaitForAll = absl::Milliseconds(10);
  if (!lists.HasMajority() && turn_.options.left_out != Rule::kL1) return false;
  const PageCall& pending = calls_.at(id);
  if (pending.needs_every_copy && lists.FindSilent() != 0) return false;
  const auto look_again = [&] {
    turn_.timers.At(turn_.now + kWaitForAll, [this, id, asked = pending.asked] {
      const NameLists* const so_far = requests_.Find(asked);
      if (so_far != nullptr) TakeLists(id, *so_far, /*may_wait=*/false);
    });
    return false;
  };
  if (turn_.AwaitsTime() && !pending.has_all_values)
    return look_again();  // E4.
  KeyPage page = lists.MakePage(
      pending.has_all_values ? 0 : std::max(turn_.now_ms(), uint64_t{1}),
      turn_.unconfirmed());
  const auto may_answer = [&](ServerNumber owner) {
    return !lists.HasAnswerOf(owner) &&
           !turn_.IsSilent(owner, pending.partition);
  };
  if (may_wait &&
      std::any_of(page.keys.begin(), page.keys.end(),
                  [](const ListedKey& key) { return key.is_unsure; }) &&
      std::any_of(lists.servers().begin(), lists.servers().end(), may_answer)) {
    return look_again();
  }
  Reply reply;
  reply.page = std::make_shared<const KeyPage>(std::move(page));
  Finish(id, std::move(reply));
  return true;
}

void KeyPages::Finish(CallId id, absl::StatusOr<Reply> reply) {
  const PageCall pending = std::move(calls_.at(id));
  calls_.erase(id);
  requests_.Cancel(pending.asked);
  turn_.timers.Cancel(pending.timeout);
  turn_.Answer(0, pending.partition, id, ClientAnswer{std::move(reply)});
}

// A refusal shows that this server is not silent. The request comes again.
void KeyPages::Serve(const Event& event, const List& list) {
  const PartitionMap& partition = turn_.partition(event.message.partition);
  absl::StatusOr<Listed> listed = ListNames(store_, partition.epoch(), list);
  if (listed.ok()) return turn_.AnswerAtOnce(event, *std::move(listed));
  turn_.output->unreadable = listed.status();
  for (auto& [id, call] : calls_) {
    if (call.partition == event.message.partition) call.own = listed.status();
  }
  turn_.AnswerAtOnce(event, Refused());
}

void KeyPages::Take(ServerNumber from, CallId id, const Listed& listed) {
  requests_.Take(from, id, listed);
}

// A former owner may be left with records, so such a call begins again.
void KeyPages::Adopt(const Map& before) {
  std::vector<CallId> changed;
  for (const auto& [id, call] : calls_) {
    if (!call.needs_every_copy || !turn_.HasChanged(call.partition, before)) {
      continue;
    }
    requests_.Cancel(call.asked);
    changed.push_back(id);
  }
  requests_.Adopt(before);
  for (const CallId& id : changed) AskFallbacks(id);
}

void KeyPages::Linked(ServerNumber server) { requests_.Linked(server); }

}  // namespace lissom::cluster
