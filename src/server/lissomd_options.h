// The command line of lissomd, and what it means for the server.
#ifndef LISSOM_SRC_SERVER_LISSOMD_OPTIONS_H_
#define LISSOM_SRC_SERVER_LISSOMD_OPTIONS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/member/member_options.h"
#include "src/member/numeric_address.h"

namespace lissom::server {

struct LissomdOptions {
  MemberOptions member;  // Without a log.
  NumericAddress clients;
  absl::Duration timeout = absl::Seconds(2);  // Of each call.
  bool debug = false;                         // DEBUG is allowed.
};

struct CommandLine {
  // What --help or --version prints. If it is not empty, there is no server to
  // run.
  std::string text;
  LissomdOptions options;
};

// `arguments` do not include the name of the program.
// kInvalidArgument: they are wrong. The message names the option.
absl::StatusOr<CommandLine> ParseCommandLine(
    std::vector<std::string> arguments);

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_LISSOMD_OPTIONS_H_
