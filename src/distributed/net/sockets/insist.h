// Insist retries small steps whose failure would cost a server its links
// permanently, such as waiting for the next connection or the next attempt.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_INSIST_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_INSIST_H_

#include <thread>

#include "absl/status/status.h"
#include "util/guarded.h"

namespace lissom::net {

// Repeats `body` until it does not throw. `body` must need only a few bytes of
// memory, which other threads are likely to free soon.
template <typename Body>
// NOLINTNEXTLINE(bugprone-exception-escape): Guarded catches them.
void Insist(const Body& body) noexcept {
  const auto try_once = [&] {
    body();
    return absl::OkStatus();
  };
  while (!Guarded(try_once).ok()) std::this_thread::yield();
}

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_INSIST_H_
