// Interpreter runs Lua scripts in a sandbox, within LuaLimits. It keeps its Lua
// state and the compiled scripts for later runs, until they take too much
// memory. No run sees anything of an earlier one.
//
// Threads: thread-safe. Scripts run one at a time.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_INTERPRETER_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_INTERPRETER_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/scripts/lua_limits.h"
#include "src/distributed/server/scripts/lua_redis.h"
#include "src/distributed/server/scripts/script.h"
#include "src/distributed/server/scripts/script_host.h"
#include "util/threads/mutex.h"

namespace lissom::scripts {

class Interpreter {
 public:
  struct Input {
    const Script& script;
    Clock& clock;
    absl::Duration deadline;     // By the monotonic clock.
    ScriptHost* host = nullptr;  // Null: the script is only compiled.
    std::span<const std::string> keys = {};
    std::span<const std::string> args = {};
    uint64_t seed = 0;
  };
  struct Outcome {
    bool has_compiled = false;
    // Not empty: the script was stopped, and this is the error for the client.
    // No reply was written, and the caller must discard the script's changes.
    std::string_view stop = {};
  };

  Interpreter() = default;
  ~Interpreter();
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  // Writes the script's result, or its error. If it is only compiled, and has
  // no error, nothing is written.
  Outcome Run(const Input& input, resp::Writer& out);

  // Stops the script that is running. Returns false if there is none.
  bool Kill() { return limits_.Kill(); }

 private:
  bool Open() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FreeMemory() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Close() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Mutex mu_;
  LuaLimits limits_;  // Guarded by mu_, except for Kill.
  RedisLibraryState library_ ABSL_GUARDED_BY(mu_);
  lua_State* lua_ ABSL_GUARDED_BY(mu_) = nullptr;
};

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_INTERPRETER_H_
