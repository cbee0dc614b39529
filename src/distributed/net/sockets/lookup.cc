#include "src/distributed/net/sockets/lookup.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "src/distributed/net/sockets/insist.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"
#include "util/threads/mutex.h"

namespace lissom::net {

// What the thread of a question shares with the loop.
struct Lookup::Shared : std::enable_shared_from_this<Shared> {
  Shared(Loop& a_loop, Resolver a_resolver, std::string an_address,
         std::function<void()> on_answer)
      : resolver(std::move(a_resolver)),
        address(std::move(an_address)),
        answered(std::move(on_answer)),
        loop(&a_loop) {}

  void Ask() {
    Resolved found = Guarded([this] { return resolver(address); });
    MutexLock lock(mu);
    answer = std::move(found);
    asking = false;
    Loop* const to = loop;
    if (to == nullptr) return;
    Insist([&] { to->Post([self = shared_from_this()] { self->Tell(); }); });
  }

  void Tell() {
    {
      MutexLock lock(mu);
      if (loop == nullptr || !answer.has_value()) return;
    }
    answered();
  }

  const Resolver resolver;
  const std::string address;
  const std::function<void()> answered;
  Mutex mu;
  Loop* loop ABSL_GUARDED_BY(mu);  // Null: the Lookup is gone.
  bool asking ABSL_GUARDED_BY(mu) = false;
  std::optional<Resolved> answer ABSL_GUARDED_BY(mu);
};

Lookup::Lookup(Loop& loop, Resolver resolver, std::string address,
               std::function<void()> answered)
    : shared_(std::make_shared<Shared>(
          loop, std::move(resolver), std::move(address), std::move(answered))) {
}

Lookup::~Lookup() {
  Shared& shared = *shared_;
  MutexLock lock(shared.mu);
  shared.loop = nullptr;
  shared.answer.reset();
}

std::optional<Resolved> Lookup::Take() {
  Shared& shared = *shared_;
  std::optional<Resolved> found = ResolveAtOnce(shared.address);
  if (found.has_value()) return found;
  MutexLock lock(shared.mu);
  found.swap(shared.answer);
  if (!found.has_value() && !shared.asking) {
    StartBackgroundThread("lissom-lookup", [owner = shared_] {
      owner->Ask();
    }).detach();
    shared.asking = true;
  }
  if (found.has_value() && found->ok()) {
    std::vector<SocketAddress>& all = **found;
    const auto first = static_cast<std::ptrdiff_t>(answers_++ % all.size());
    std::rotate(all.begin(), all.begin() + first, all.end());
  }
  return found;
}

}  // namespace lissom::net
