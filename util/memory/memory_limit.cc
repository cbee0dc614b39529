#include "util/memory/memory_limit.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "util/control_groups.h"
#include "util/memory/mapping.h"
#include "util/os/system/process.h"

namespace lissom {
namespace {

constexpr uint64_t kNoLimit = std::numeric_limits<uint64_t>::max();

uint64_t MachineMemory() {
  const long pages = sysconf(_SC_PHYS_PAGES);
  const long page_size = sysconf(_SC_PAGESIZE);
  if (pages <= 0 || page_size <= 0) return kNoLimit;
  return static_cast<uint64_t>(pages) * static_cast<uint64_t>(page_size);
}

// Returns the limit that the file contains. "max" means that there is no limit,
// and so does everything that is not a number.
uint64_t LimitIn(FileSystem& files, const std::string& path,
                 std::string_view name = {}) {
  const std::vector<uint64_t> numbers = KernelNumbers(files, path, name);
  return numbers.size() == 1 ? numbers[0] : kNoLimit;
}

}  // namespace

uint64_t ControlGroupMemoryLimit(FileSystem& machine_files) {
  uint64_t bytes = kNoLimit;
  for (const ControlGroup& group : ControlGroupsOf(machine_files, "memory")) {
    const auto limit = [&](const char* file, std::string_view name = {}) {
      return LimitIn(machine_files, group.directory + file, name);
    };
    bytes =
        group.version_2
            ? std::min({bytes, limit("/memory.max"), limit("/memory.high")})
            : std::min({bytes, limit("/memory.limit_in_bytes"),
                        limit("/memory.stat", "hierarchical_memory_limit")});
  }
  return bytes;
}

uint64_t MappingLimit() {
  return std::min(sys::SoftLimit(RLIMIT_AS), sys::SoftLimit(RLIMIT_DATA));
}

void LimitMallocArenas() {
  const uint64_t arenas =
      std::max<uint64_t>(1, sys::SoftLimit(RLIMIT_AS) / 4 / kMallocArenaBytes);
  // By default, glibc allows eight arenas for each CPU.
  if (std::cmp_greater_equal(arenas, 8 * sys::ProcessorCount())) return;
  // NOLINTBEGIN(concurrency-mt-unsafe): the library never changes the
  // environment.
  const char* const tunables = std::getenv("GLIBC_TUNABLES");
  if (std::getenv("MALLOC_ARENA_MAX") == nullptr &&
      (tunables == nullptr || std::strstr(tunables, "arena_max") == nullptr)) {
    sys::SetMaxMallocArenas(static_cast<int>(arenas));
  }
  // NOLINTEND(concurrency-mt-unsafe)
}

uint64_t ProcessMemoryLimit(FileSystem& machine_files) {
  return std::min({MachineMemory(), MappingLimit() / 2,
                   ControlGroupMemoryLimit(machine_files)});
}

uint64_t SystemHugePageBytes(FileSystem& machine_files) {
  const uint64_t bytes = LimitIn(
      machine_files, "/sys/kernel/mm/transparent_hugepage/hpage_pmd_size");
  return bytes == kNoLimit ? 0 : bytes;
}

}  // namespace lissom
