#include "src/distributed/server/http_routes.h"

#include <algorithm>

namespace lissom::server {

HttpResponse HttpRoutes::Answer(const HttpRequest& request) {
  const std::string& path = request.path;
  if (path == "/live") {
    if (deps_.is_live()) return {200, "live\n"};
    return {503, "failed\n"};
  }
  if (path == "/ready") {
    if (deps_.is_ready()) return {200, "ready\n"};
    return {503, "not ready\n"};
  }
  if (path != "/" && path != "/metrics") {
    return {404, "there are /, /metrics, /live and /ready\n"};
  }
  bool may_read = true;
  if (deps_.users != nullptr) {
    const std::shared_ptr<const User> user =
        deps_.users->Authenticate(request.user, request.password);
    if (user == nullptr) {
      return {401, "this needs the name and the password of a user\n"};
    }
    may_read = user->Has(Right::kRead);
  }
  if (path == "/") {
    return {200, Get(page_, deps_.page), "text/html; charset=utf-8"};
  }
  return {200,
          Get(may_read ? metrics_ : metrics_without_keys_,
              [&] { return deps_.metrics(may_read); }),
          "text/plain; version=0.0.4; charset=utf-8"};
}

const std::string& HttpRoutes::Get(
    Cached& cached, const std::function<std::string()>& make) const {
  const absl::Duration begin = deps_.clock->Monotonic();
  if (begin < cached.until) return cached.text;
  cached.text = make();
  const absl::Duration end = deps_.clock->Monotonic();
  // The process may have been paused meanwhile.
  cached.until = end + std::min(9 * (end - begin), absl::Seconds(5));
  return cached.text;
}

}  // namespace lissom::server
