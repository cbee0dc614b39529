// Inbox holds what waits for the next turns of a worker: messages of other
// servers, calls of clients, and changes of links.
//
// The worker learns of a change of a link only when it has taken the events
// that came before it. While the disk is too slow, another thread can rescue
// the calls that wait here.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_INBOX_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_INBOX_H_

#include <cstddef>
#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/threads/bypass.h"
#include "src/distributed/cluster/threads/open_calls.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/cluster/worker/link_changes.h"

namespace lissom::cluster {

class Inbox {
 public:
  struct Item {
    Event event;
    OpenCalls::Done done;  // Null unless it is a client's call.
    size_t bytes = 0;
    Time arrived = absl::ZeroDuration();

    // Calls `done`, and ignores what that throws.
    void Answer(absl::StatusOr<Reply> reply) const;
  };

  static size_t SizeOf(const Event& event);

  // Takes `*item`, unless it throws or returns false: the inbox is full.
  bool Add(Item* item, Time now);
  void AddAnyway(Item* item, Time now);
  // Returns where the next change of a link is to be noted.
  LinkChanges& NewestLinks();

  bool has_events() const { return !items_.empty(); }
  bool has_links() const { return !links_.empty(); }
  bool HasCalls() const;  // Of clients.

  // Returns the events of one turn, and adds their clients to `clients`. The
  // timeouts of calls then count from `now`.
  std::vector<Event> TakeEvents(Time now, bool is_disk_slow,
                                OpenCalls& clients);
  // Returns the changes that are due after these events.
  LinkChanges TakeLinks();
  // Moves all items to `taken`, which must be empty. It needs no memory.
  void TakeAll(std::deque<Item>* taken);

  // Removes the calls that `bypass` wants and those whose time is over. If it
  // throws, it has removed nothing.
  std::vector<Item> TakeRescued(const Bypass& bypass, Time now);
  // Passes such calls to `bypass`. Those that have no time left, or for which
  // there is no memory, end with `wrote_nothing`. Hold no lock meanwhile.
  static void Rescue(std::vector<Item> calls, Bypass& bypass, Time now,
                     const absl::Status& wrote_nothing);

 private:
  std::deque<Item> items_;
  size_t bytes_ = 0;
  LinkChanges links_;
  size_t events_before_links_ = 0;
  // Changes that come while links_ waits. They must not delay it.
  LinkChanges later_links_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_INBOX_H_
