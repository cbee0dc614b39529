#include "util/os/file_limit.h"

#include <sys/resource.h>

#include <limits>

namespace lissom {

namespace {

template <typename Resource>
uint64_t SoftLimit(Resource resource) {
  rlimit limit{};
  if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
    return std::numeric_limits<uint64_t>::max();
  }
  return limit.rlim_cur;
}

}  // namespace

uint64_t ProcessFileLimit() { return SoftLimit(RLIMIT_NOFILE); }
uint64_t ProcessFileSizeLimit() { return SoftLimit(RLIMIT_FSIZE); }

}  // namespace lissom
