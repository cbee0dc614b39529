#include "src/server/redirect.h"

namespace lissom::server {

std::string RedirectFor(const ServerFacts& /*server*/,
                        std::string_view /*key*/) {
  return "";
}

}  // namespace lissom::server
