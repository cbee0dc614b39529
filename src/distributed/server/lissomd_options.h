// The command line of lissomd, and what it means for the server.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_OPTIONS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_OPTIONS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/member/member_options.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/distributed/server/context/users.h"

namespace lissom::server {

struct LissomdOptions {
  MemberOptions member;  // Without a log.
  NumericAddress clients;
  absl::Duration timeout = absl::Seconds(2);  // Of each call.
  bool debug = false;                         // DEBUG is allowed.
  std::shared_ptr<Users> users;               // Null: clients need no password.
  // With member.tls: clients may also connect without TLS.
  bool allow_plain_clients = false;
  std::optional<NumericAddress> http = std::nullopt;  // Unset: no HTTP.

  // These are as in ServerFacts.
  bool redirect = false;
  bool split_transactions = false;
  bool order_by_connection = true;
  size_t client_buffer = size_t{256} << 20;
};

struct CommandLine {
  using Task = std::function<absl::StatusOr<std::string>()>;

  // What --help or --version prints. If it is not empty, there is no server to
  // run.
  std::string text;
  // Not null: it runs in place of a server, and returns what is to be printed.
  Task task;
  LissomdOptions options;
};

// `arguments` do not include the name of the program.
// kInvalidArgument: they are wrong. The message names the option.
absl::StatusOr<CommandLine> ParseCommandLine(
    std::vector<std::string> arguments);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_OPTIONS_H_
