// ScriptHost is all that a running script can reach outside of Lua.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_HOST_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_HOST_H_

#include <span>
#include <string_view>

#include "lissom/logger.h"
#include "src/distributed/net/resp/writer.h"

namespace lissom::scripts {

class ScriptHost {
 public:
  virtual ~ScriptHost() = default;

  // Runs a command, writes its reply, and returns "". Or it returns an error,
  // which is a constant, to stop the script. `args` is not empty.
  virtual std::string_view Call(std::span<const std::string_view> args,
                                resp::Writer& out) = 0;
  virtual void Log(LogLevel level, std::string_view text) = 0;
};

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_HOST_H_
