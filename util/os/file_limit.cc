#include "util/os/file_limit.h"

#include <sys/resource.h>

#include <algorithm>
#include <limits>

#include "util/os/system/process.h"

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

uint64_t ProcessFileLimit() {
  return std::min(SoftLimit(RLIMIT_NOFILE), sys::MaxDescriptors());
}
uint64_t ProcessFileSizeLimit() { return SoftLimit(RLIMIT_FSIZE); }

}  // namespace lissom
