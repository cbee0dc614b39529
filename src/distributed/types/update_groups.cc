#include "src/distributed/types/update_groups.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "src/distributed/cluster/wire/call_errors.h"
#include "util/error.h"
#include "util/guarded.h"

namespace lissom::commands {
namespace {

// All members of a group run again after a conflict.
constexpr size_t kMaxUpdatesInGroup = 1024;

}  // namespace

void UpdateGroups::Start(const UpdateCall::Parts& parts, UpdateCall::Task task,
                         absl::Duration timeout) {
  Name name(task.database, task.key, timeout);
  Group added;
  added.push_back(
      {.task = std::move(task), .end = parts.clock->Monotonic() + timeout});
  std::pair<Waiting::iterator, bool> key;
  {
    MutexLock lock(mu_);
    key = waiting_.try_emplace(std::move(name));
    key.first->second.splice(key.first->second.end(), added);
  }
  if (key.second) RunNext(parts, key.first);
}

void UpdateGroups::RunNext(const UpdateCall::Parts& parts,
                           Waiting::iterator key) noexcept {
  const absl::Duration timeout = std::get<absl::Duration>(key->first);
  while (true) {
    Group group;
    {
      MutexLock lock(mu_);
      Group& waiting = key->second;
      if (waiting.empty()) {
        waiting_.erase(key);
        return;
      }
      const auto count = static_cast<std::ptrdiff_t>(
          waiting.front().runs_alone
              ? 1
              : std::min(waiting.size(), kMaxUpdatesInGroup));
      group.splice(group.end(), waiting, waiting.begin(),
                   std::next(waiting.begin(), count));
    }
    const absl::Status begun = Guarded([&] {
      // An update with little time left would make its whole group fail.
      const absl::Duration needed = parts.clock->Monotonic() + timeout / 4;
      const absl::Status too_late = cluster::NotWritten(
          "earlier updates of the key have taken all the time");
      while (!group.empty() && group.front().end < needed) {
        Group late;
        late.splice(late.end(), group, group.begin());
        End(late, too_late);
      }
      if (group.empty()) return absl::Status(too_late);
      Begin(parts, key, group);
      return absl::OkStatus();
    });
    if (begun.ok()) return;
    End(group, begun);
  }
}

void UpdateGroups::Begin(const UpdateCall::Parts& parts, Waiting::iterator key,
                         Group& group) {
  const auto members = std::make_shared<Group>();
  const Update& first = group.front();
  const absl::Duration timeout = first.end - parts.clock->Monotonic();
  UpdateCall::Task task = {
      .database = first.task.database,
      .key = first.task.key,
      .seed = first.task.seed,
      .function =
          [members](cluster::KeyState& state) {
            return RunFunctions(*members, state);
          },
      .done =
          [self = shared_from_this(), parts, key,
           members](const absl::Status& status) {
            if (members->size() > 1 && cluster::IsFinalSpaceRefusal(status)) {
              self->Separate(*members, key);
            }
            End(*members, status);
            self->RunNext(parts, key);
          }};
  members->swap(group);
  try {
    UpdateCall::Start(parts, std::move(task), timeout);
  } catch (...) {
    members->swap(group);
    throw;
  }
}

void UpdateGroups::Separate(Group& group, Waiting::iterator key) {
  Group others;
  for (auto it = group.begin(); it != group.end();) {
    const auto update = it++;
    update->runs_alone = true;
    if (!update->needs_space) others.splice(others.end(), group, update);
  }
  MutexLock lock(mu_);
  key->second.splice(key->second.begin(), others);
}

// The changes of a function that fails are undone.
absl::Status UpdateGroups::RunFunctions(Group& group, cluster::KeyState& key) {
  for (Update& update : group) {
    cluster::KeyState before = key;
    update.status = Guarded([&] { return update.task.function(key); });
    update.needs_space = update.status.ok() && key.exists() &&
                         key.size() >= before.size() &&
                         key.bytes() != before.bytes();
    if (!update.status.ok()) key = std::move(before);
  }
  return absl::OkStatus();
}

void UpdateGroups::End(Group& group, const absl::Status& status) noexcept {
  for (; !group.empty(); group.pop_front()) {
    Update& update = group.front();
    if (!status.ok()) {
      update.status = absl::Status(status.code(), "");  // It needs no memory.
      Quietly([&] { update.status = CopyForThread(status); });
    }
    update.task.done(std::move(update.status));
  }
}

}  // namespace lissom::commands
