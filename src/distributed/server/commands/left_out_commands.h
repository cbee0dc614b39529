// The commands of Redis 7.0 that lissomd lacks on purpose.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_LEFT_OUT_COMMANDS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_LEFT_OUT_COMMANDS_H_

#include <string>
#include <string_view>

namespace lissom::server {

// Returns the error for the command `name`, in any case. Empty: it is not one
// of them.
std::string LeftOutError(std::string_view name);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_LEFT_OUT_COMMANDS_H_
