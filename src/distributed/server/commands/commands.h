// Commands runs the commands of clients: it finds the command, checks the
// number of arguments, and calls its function. Error texts match Redis 7.0.
//
// Threads: thread-compatible. The thread that serves the clients uses it.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_COMMANDS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_COMMANDS_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/distributed/server/context/command_info.h"
#include "src/distributed/server/context/server_facts.h"
#include "src/distributed/server/context/sessions.h"

namespace lissom::server {

class Commands {
 public:
  explicit Commands(ServerFacts facts)
      : facts_(std::move(facts)), sessions_(facts_.stats.get()) {}

  // `arguments` begin with the name of the command, in any case.
  Answer Run(std::vector<std::string> arguments, Session& session);

  // Finds the usual kind of command, which needs no Answer: it is allowed,
  // names one key of a strong database, and is neither queued nor redirected.
  // Sets `key` for that. Returns null for all others, which are for Run.
  const CommandInfo* FindOnOneKey(commands::Arguments args,
                                  const Session& session,
                                  std::string_view* key);

  // Returns the answer for a command that is not run. `command` may be null.
  static Answer Refuse(const CommandInfo* command, std::string_view error,
                       Session& session);

  Sessions& sessions() { return sessions_; }
  const ServerFacts& facts() const { return facts_; }

 private:
  const ServerFacts facts_;
  Sessions sessions_;
  const CommandInfo* last_found_ = nullptr;  // By FindOnOneKey.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_COMMANDS_H_
