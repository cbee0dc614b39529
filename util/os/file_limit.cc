#include "util/os/file_limit.h"

#include <sys/resource.h>

#include <algorithm>

#include "util/os/system/process.h"

namespace lissom {

uint64_t ProcessFileLimit() {
  return std::min(sys::SoftLimit(RLIMIT_NOFILE), sys::MaxDescriptors());
}
uint64_t ProcessFileSizeLimit() { return sys::SoftLimit(RLIMIT_FSIZE); }

}  // namespace lissom
