#include "src/distributed/cluster/keys/key_pages.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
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
    Finish(id, WithDamage(absl::UnavailableError(
                              "too few of the servers of some keys answer"),
                          late.own, turn_.options.self,
                          turn_.partition(late.partition)));
  });
  pending.asked = requests_.Ask(
      partition,
      List{.level = List::Level::kNames,
           .parts = {page.first_slot, page.last_slot},
           .from = PlaceOfKey(page.first_slot, call.database, call.key),
           .database = call.database,
           .max_records = page.records},
      [this, id](const NameLists& lists) {
        return TakeLists(id, lists, /*may_wait=*/true);
      });
}

// If the majority disagrees, the missing answers may decide, which costs less
// than a read of each key.
bool KeyPages::TakeLists(CallId id, const NameLists& lists, bool may_wait) {
  constexpr absl::Duration kWaitForAll = absl::Milliseconds(10);
  if (!lists.HasMajority() && turn_.options.left_out != Rule::kL1) return false;
  const PageCall& pending = calls_.at(id);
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
  const PageCall pending = calls_.at(id);
  calls_.erase(id);
  requests_.Cancel(pending.asked);
  turn_.timers.Cancel(pending.timeout);
  turn_.Answer(0, pending.partition, id, ClientAnswer{std::move(reply)});
}

// A refusal shows that this server is not silent. The request comes again.
void KeyPages::Serve(const Event& event, const List& list) {
  const PartitionMap& partition = turn_.partition(event.message.partition);
  if (!partition.IsOwner(turn_.options.self)) return;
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

void KeyPages::Adopt(const Map& before) { requests_.Adopt(before); }

void KeyPages::Linked(ServerNumber server) { requests_.Linked(server); }

}  // namespace lissom::cluster
