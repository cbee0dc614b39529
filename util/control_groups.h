// Finds and reads the files in which Linux's control groups of version 1 and 2
// have their limits. `machine_files` are the machine's files, or those of a
// test.
#ifndef LISSOM_UTIL_CONTROL_GROUPS_H_
#define LISSOM_UTIL_CONTROL_GROUPS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/file_system.h"

namespace lissom {

struct ControlGroup {
  std::string directory;
  bool version_2;
};

// Returns the groups of the process for a controller such as "memory", and all
// groups above them that are mounted.
std::vector<ControlGroup> ControlGroupsOf(FileSystem& machine_files,
                                          std::string_view controller);

// Returns the numbers in the first line of a file of the kernel. Empty: it
// cannot be read, or has anything else there, such as "max" or "-1". With a
// `name`, returns the numbers of the line that begins with that word.
std::vector<uint64_t> KernelNumbers(FileSystem& machine_files,
                                    const std::string& path,
                                    std::string_view name = {});

}  // namespace lissom

#endif  // LISSOM_UTIL_CONTROL_GROUPS_H_
