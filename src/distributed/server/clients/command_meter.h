// CommandMeter times the commands of one connection, and reports each complete
// one to the statistics and, if it was slow, to the SlowLog.
//
// Commands that are read together share a reading of the clock, and so do
// results that arrive together. The end of a command is the start of the next.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_COMMAND_METER_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_COMMAND_METER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/server/context/command_info.h"
#include "src/distributed/server/context/server_facts.h"
#include "src/distributed/server/context/sessions.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

class CommandMeter {
 public:
  // Both outlive the calls of its functions.
  CommandMeter(const ServerFacts& server, const Session& session)
      : server_(server), session_(session) {}

  // By the monotonic clock, which is read once after each TimeHasPassed.
  int64_t now_micros();
  uint64_t wall_ms();  // The same moment, since 1970.
  void TimeHasPassed() { now_micros_.reset(); }
  // Call this after a wait, in which the wall clock may have been set.
  void Reset() {
    now_micros_.reset();
    wall_offset_micros_.reset();
  }

  // Sets `excerpt` to what Count needs of arguments that will be gone by then.
  void Remember(commands::Arguments args, std::string* excerpt) const;
  // The command has ended now.
  void Count(const CommandInfo& command, std::string_view reply,
             int64_t began_micros, std::string_view excerpt);
  void Count(const CommandInfo& command, std::string_view reply,
             int64_t began_micros, commands::Arguments args);

 private:
  // Returns whether the command was slow.
  bool CountTime(const CommandInfo& command, std::string_view reply,
                 int64_t began_micros);
  void ReportSlow(const CommandInfo& command, int64_t began_micros,
                  std::string_view excerpt);

  const ServerFacts& server_;
  const Session& session_;
  std::optional<int64_t> now_micros_;
  std::optional<int64_t> wall_offset_micros_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_COMMAND_METER_H_
