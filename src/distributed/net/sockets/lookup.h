// Lookup resolves one address again and again, without blocking the loop. Each
// question to a name server runs in a thread of its own, for which nothing
// waits. At most one question is open at a time. An answer that comes too late
// for one attempt to connect serves the next one.
//
// Threads: in the loop. Destroy it before the loop.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_LOOKUP_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_LOOKUP_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "src/distributed/net/sockets/address.h"
#include "src/distributed/net/sockets/loop.h"

namespace lissom::net {

class Lookup {
 public:
  // `resolver` may still run when this object is gone. `answered` is called in
  // the loop when an answer has come.
  Lookup(Loop& loop, Resolver resolver, std::string address,
         std::function<void()> answered);
  ~Lookup();
  Lookup(const Lookup&) = delete;
  Lookup& operator=(const Lookup&) = delete;

  // Returns the answer that has come, once. If there is none, asks for one and
  // returns nullopt. The addresses of a name take turns at being the first, so
  // that one which is silent does not use up the time of every attempt.
  std::optional<Resolved> Take();

 private:
  struct Shared;

  const std::shared_ptr<Shared> shared_;
  size_t answers_ = 0;
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_LOOKUP_H_
