// The sections of INFO about memory, disk, calls and errors. Fields have the
// names that Redis gives them, or else begin with "lissom_".
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_USAGE_INFO_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_USAGE_INFO_H_

#include <string>

#include "src/distributed/server/context/command_info.h"

namespace lissom::server {

std::string MemorySection(const Invocation& call);
std::string PersistenceSection(const Invocation& call);
std::string StatsSection(const Invocation& call);
std::string CommandStatsSection(const Invocation& call);
std::string ErrorStatsSection(const Invocation& call);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_USAGE_INFO_H_
