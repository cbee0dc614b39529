// ScriptCall is one EVAL or EVALSHA: a script, its arguments, and what its
// client may do. The script runs on a KeyState at the client's server, and its
// caller writes the result (commands::UpdateCall).
//
// Threads: thread-compatible. It keeps nothing of the client's Session.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_SCRIPT_CALL_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_SCRIPT_CALL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "src/distributed/server/context/command_info.h"
#include "src/distributed/server/scripts/interpreter.h"
#include "src/distributed/server/scripts/script.h"
#include "src/distributed/server/scripts/script_cache.h"
#include "src/distributed/server/scripts/script_host.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/update_call.h"
#include "src/distributed/types/update_groups.h"

namespace lissom::server {

// What all clients of a server share. Thread-safe.
struct Scripts {
  scripts::ScriptCache cache;
  scripts::Interpreter interpreter;
  const std::shared_ptr<commands::UpdateGroups> updates =
      std::make_shared<commands::UpdateGroups>();
};

// Work that was given up without a write has this status. `error` is the whole
// error for the client.
absl::Status GivenUp(std::string_view error);
// The error for such a status, or for that of a call.
std::string GivenUpOrCallError(const absl::Status& status);

commands::UpdateCall::Parts UpdatePartsOf(const ServerFacts& server);

class ScriptCall final : private scripts::ScriptHost {
 public:
  // Takes the arguments of a command with `is_script`. Null: it has written an
  // error.
  static std::unique_ptr<ScriptCall> Parse(Invocation& call);

  // The key that the script will probably touch. nullopt: it declares none.
  std::optional<std::string> FirstKey() const;
  bool may_write() const { return !only_reads_; }

  // Runs the script on `key`, which has this name, or is null. Sets `reply` to
  // its result or its error. After an error of the script its changes stay.
  // GivenUp: discard them, for it has hit a limit or touched another key.
  absl::Status Run(std::string_view name, commands::Key* key,
                   absl::Duration deadline, std::string* reply);
  // If the first key that the last run has touched was another one, its name.
  const std::optional<std::string>& wanted_key() const { return wanted_key_; }

 private:
  explicit ScriptCall(const Invocation& call);

  std::string_view Call(commands::Arguments args, resp::Writer& out) override;
  void Log(LogLevel level, std::string_view text) override;
  // Returns false if it is not one of the few that scripts have.
  bool CallWithoutKeys(const CommandInfo& command, commands::Arguments args,
                       resp::Writer& out);
  std::string_view CallOnKeys(const commands::Command& command,
                              commands::Arguments args, resp::Writer& out);

  const std::shared_ptr<Scripts> scripts_;
  const std::shared_ptr<Clock> clock_;
  const std::shared_ptr<Logger> log_;       // May be null.
  const std::shared_ptr<const User> user_;  // Null: all is allowed.
  const resp::Protocol protocol_;
  const int database_;   // Its number for SELECT.
  const uint64_t seed_;  // Equal in all runs, so that they choose the same key.
  std::shared_ptr<const scripts::Script> script_;
  std::vector<std::string> keys_;
  std::vector<std::string> args_;
  bool only_reads_ = false;
  int logged_lines_ = 0;

  // Of the present run.
  std::string_view key_name_;
  commands::Key* key_ = nullptr;
  bool has_touched_key_ = false;
  std::optional<std::string> wanted_key_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_SCRIPT_CALL_H_
