#include "src/distributed/cluster/threads/inbox.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "src/distributed/cluster/threads/copy_of.h"
#include "src/distributed/cluster/wire/body_size.h"
#include "util/guarded.h"

namespace lissom::cluster {

void Inbox::Item::Answer(absl::StatusOr<Reply> reply) const {
  Quietly([&] { done(std::move(reply)); });
}

size_t Inbox::SizeOf(const Event& event) {
  return sizeof(Event) + BytesOf(event.message.body);
}

bool Inbox::Add(Item* item, Time now) {
  // Beyond this, events arrive faster than the database writes.
  constexpr size_t kMaxBytes = size_t{64} << 20;
  if (has_events() && bytes_ + SizeOf(item->event) > kMaxBytes) return false;
  AddAnyway(item, now);
  return true;
}

void Inbox::AddAnyway(Item* item, Time now) {
  item->bytes = SizeOf(item->event);
  item->arrived = now;
  items_.push_back(std::move(*item));
  bytes_ += items_.back().bytes;
}

LinkChanges& Inbox::NewestLinks() {
  if (has_links()) return later_links_;
  events_before_links_ = items_.size();
  return links_;
}

bool Inbox::HasCalls() const {
  return std::any_of(items_.begin(), items_.end(),
                     [](const Item& item) { return item.done != nullptr; });
}

// The limits keep the first answer of a turn from waiting for too many others.
// But a slow disk keeps up with the other servers only in large turns.
std::vector<Event> Inbox::TakeEvents(Time now, bool is_disk_slow,
                                     OpenCalls& clients) {
  constexpr size_t kMaxTurnEvents = 256;
  constexpr size_t kMaxTurnBytes = size_t{8} << 20;
  std::vector<Event> events;
  size_t bytes = 0;
  while (has_events() && (events.size() < kMaxTurnEvents || is_disk_slow) &&
         bytes < kMaxTurnBytes) {
    Item& item = items_.front();
    bytes += item.bytes;
    if (auto* call = std::get_if<ClientCall>(&item.event.message.body)) {
      call->timeout -= now - item.arrived;
    }
    // If there is no memory for the entry, `done` is still in the inbox.
    if (item.done != nullptr) clients.Add(item.event.message, now, &item.done);
    events.push_back(std::move(item.event));
    items_.pop_front();
    if (events_before_links_ > 0) --events_before_links_;
  }
  bytes_ -= bytes;
  return events;
}

LinkChanges Inbox::TakeLinks() {
  if (events_before_links_ > 0) return {};
  events_before_links_ = items_.size();
  return std::exchange(links_, std::exchange(later_links_, {}));
}

void Inbox::TakeAll(std::deque<Item>* taken) {
  taken->swap(items_);
  bytes_ = 0;
  events_before_links_ = 0;
}

std::vector<Inbox::Item> Inbox::TakeRescued(const Bypass& bypass, Time now) {
  const auto is_rescued = [&](const Item& item) {
    const Message& message = item.event.message;
    if (item.done == nullptr) return false;
    const ClientCall& request = std::get<ClientCall>(message.body);
    return item.arrived + request.timeout <= now ||
           bypass.Wants(request.call, message.partition);
  };
  // All that needs memory comes before the inbox changes.
  std::vector<bool> chosen(items_.size());
  std::transform(items_.begin(), items_.end(), chosen.begin(), is_rescued);
  std::vector<Item> rescued;
  rescued.reserve(
      static_cast<size_t>(std::count(chosen.begin(), chosen.end(), true)));
  size_t kept = 0;
  for (size_t i = 0; i < chosen.size(); ++i) {
    Item& item = items_[i];
    if (!chosen[i]) {
      if (kept != i) items_[kept] = std::move(item);
      ++kept;
      continue;
    }
    if (kept < events_before_links_) --events_before_links_;
    bytes_ -= item.bytes;
    rescued.push_back(std::move(item));
  }
  items_.resize(kept);
  return rescued;
}

void Inbox::Rescue(std::vector<Item> calls, Bypass& bypass, Time now,
                   const absl::Status& wrote_nothing) {
  for (Item& item : calls) {
    ClientCall& request = std::get<ClientCall>(item.event.message.body);
    const absl::Duration left = item.arrived + request.timeout - now;
    Quietly([&] {
      if (left <= absl::ZeroDuration()) return;
      bypass.Submit(item.event.message.partition, std::move(request.call), left,
                    &item.done);
    });
    if (item.done != nullptr) item.Answer(CopyOf(wrote_nothing));
  }
}

}  // namespace lissom::cluster
