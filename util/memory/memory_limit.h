// How many bytes of memory the process may use. This is the minimum of the
// machine's memory, the limits of the process's control group and of every
// group above it, and half of the limits on what it may map.
#ifndef LISSOM_UTIL_MEMORY_MEMORY_LIMIT_H_
#define LISSOM_UTIL_MEMORY_MEMORY_LIMIT_H_

#include <cstdint>

#include "lissom/file_system.h"

namespace lissom {

// The minimum of these three. `machine_files` are the machine's files, or those
// of a test.
uint64_t ProcessMemoryLimit(FileSystem& machine_files);

// The lower one of the process's limits on its address space (ulimit -v) and on
// its data (ulimit -d). UINT64_MAX: there is none. These limits also count
// memory that is never used, such as most of each thread's stack.
uint64_t MappingLimit();

// glibc's malloc reserves 64 MiB of addresses for each thread, until none are
// left for anything else. Under a limit on the address space, this makes later
// threads share arenas once these take 25% of it. It does nothing without such
// a limit, or if the environment sets the number of arenas.
void LimitMallocArenas();

// The limit that control groups of version 1 and 2 set. UINT64_MAX: they set
// none. /proc/self/cgroup names the groups of the process, and
// /proc/self/mountinfo says where their hierarchies are mounted. The result is
// the minimum of all memory.max and memory.high (version 2) or
// memory.limit_in_bytes (version 1), from the process's group up to the root of
// the mount. Version 1 also reports the limits of groups above the mount, as
// hierarchical_memory_limit in memory.stat. A file that cannot be read sets no
// limit.
uint64_t ControlGroupMemoryLimit(FileSystem& machine_files);

// The size of the system's transparent huge pages. 0: it is unknown.
uint64_t SystemHugePageBytes(FileSystem& machine_files);

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_MEMORY_LIMIT_H_
