// SlowCommands learns of the commands that took long, when they are complete.
//
// Threads: only the thread that serves the clients uses it.
#ifndef LISSOM_SRC_SERVER_SLOW_COMMANDS_H_
#define LISSOM_SRC_SERVER_SLOW_COMMANDS_H_

#include <string>
#include <vector>

#include "absl/time/time.h"

namespace lissom::server {

struct Session;

class SlowCommands {
 public:
  virtual ~SlowCommands() = default;

  // Add is called for commands that take at least this long.
  absl::Duration threshold() const { return threshold_; }
  void set_threshold(absl::Duration threshold) { threshold_ = threshold; }

  // `arguments` are shortened as in Redis's SLOWLOG, to 32 of 128 bytes. Of a
  // command that may contain a password, only the name is given.
  virtual void Add(const Session& session, std::vector<std::string> arguments,
                   absl::Duration time) = 0;

 private:
  absl::Duration threshold_ = absl::Milliseconds(10);
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_SLOW_COMMANDS_H_
