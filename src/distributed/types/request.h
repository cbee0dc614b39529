// A request carries commands on one key to the server that runs them. The
// protocol of the cluster does not interpret it (cluster::RunRequest).
//
//   request = form | commands
//   command = number of arguments | each argument with its length
//
// Numbers are varints. The form is one byte: 2 or 3 for the version of RESP,
// plus 4 for a transaction. The reply is the replies of the commands, in RESP.
//
// A transaction runs completely, and its reply is one array; or it changes
// nothing, and its reply is one error. Other requests may stop early if they
// have become costly: the reply then has fewer replies, but at least one, and
// the caller sends the other commands again.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_REQUEST_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_REQUEST_H_

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "src/distributed/net/resp/writer.h"
#include "src/distributed/types/command.h"

namespace lissom::commands {

// Returns a request without commands.
std::string NewRequest(resp::Protocol protocol, bool is_transaction = false);
void AppendCommand(Arguments args, std::string* request);
// Returns the number of its commands, or 0 if it is a transaction.
size_t CountPipelined(std::string_view request);

// This is the cluster::RunRequest of all servers. Commands that follow each
// other and name single entries of a large collection read and change it
// together (excerpt.h).
size_t RunRequest(std::span<const std::string_view> requests, Key& key,
                  std::span<std::string> replies);
// The same for one request.
void RunRequest(std::string_view request, Key& key, std::string* reply);

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_REQUEST_H_
