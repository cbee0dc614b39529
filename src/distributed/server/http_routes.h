// HttpRoutes answers the HTTP requests of orchestrators, monitors and people.
//
//   /live      200 unless the server has failed
//   /ready     200 if clients should be sent to this server
//   /metrics   for Prometheus
//   /          the status page
//
// If there are users, the last two need the password of any of them. The probes
// need none, so they say no more than yes or no. The metrics name keys only for
// a user who may read.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_HTTP_ROUTES_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_HTTP_ROUTES_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/net/http/http_exchange.h"
#include "src/distributed/server/context/users.h"

namespace lissom::server {

class HttpRoutes {
 public:
  struct Deps {
    std::function<bool()> is_live = nullptr;
    std::function<bool()> is_ready = nullptr;
    std::function<std::string(bool names_keys)> metrics = nullptr;
    std::function<std::string()> page = nullptr;
    std::shared_ptr<Users> users = nullptr;  // Null: no password is needed.
    std::shared_ptr<Clock> clock = Clock::System();
  };

  explicit HttpRoutes(Deps deps) : deps_(std::move(deps)) {}

  HttpResponse Answer(const HttpRequest& request);

 private:
  // A text is used again for nine times as long as it took to make. So requests
  // cannot keep the thread busy with it, and the probes get their turn.
  struct Cached {
    std::string text = {};
    absl::Duration until = -absl::InfiniteDuration();
  };
  const std::string& Get(Cached& cached,
                         const std::function<std::string()>& make) const;

  const Deps deps_;
  Cached metrics_;
  Cached metrics_without_keys_;
  Cached page_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_HTTP_ROUTES_H_
