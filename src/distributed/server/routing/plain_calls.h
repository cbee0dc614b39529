// Plain calls are those that need no request: kGet, kSet and kDelete. The
// eventual database has no others.
//
// A command that only reads runs at this server, on the value of a kGet. One
// that writes without looking at the value runs here, too, and its outcome
// becomes a kSet or a kDelete, as DEL does. No other command can run.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_PLAIN_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_PLAIN_CALLS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/context/command_info.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

// What calls need to know of a session.
struct CallTarget {
  cluster::Database database = cluster::Database::kStrong;
  cluster::Consistency level = {};
  resp::Protocol protocol = resp::Protocol::kResp2;
  bool any_replica = false;
};
inline CallTarget TargetOf(const Session& session) {
  return {.database = session.database,
          .level = session.level,
          .protocol = session.protocol,
          .any_replica = session.any_replica};
}

uint64_t WallMillis(const ServerFacts& server);  // Since 1970.

// Returns a call without a key, for the database that the client has selected.
cluster::Call NewCall(cluster::Call::Kind kind, const ServerFacts& server,
                      const Session& session);

// Returns the key that a kGet has found, even if it has expired by this clock.
// It points into `reply`.
commands::Key KeyOfReply(const cluster::Reply& reply, uint64_t now_ms);

struct PlainCall {
  enum class Form : uint8_t {
    kError,       // Its arguments are wrong.
    kImpossible,  // It needs a request.
    kRead,
    kOk,      // The reply is OK.
    kNumber,  // The reply is the call's number.
  };

  Form form = Form::kImpossible;
  cluster::Call call = {};     // Without its key.
  std::string error = {};      // kError: the reply.
  bool has_condition = false;  // kImpossible: it has NX or XX.
};

// `args` name one key.
PlainCall PlanPlainCall(const commands::Command& command,
                        commands::Arguments args, const CallTarget& target,
                        uint64_t now_ms);

// Returns the error for a call of the form kImpossible.
std::string RefusalOfPlainCall(const PlainCall& plain,
                               const CommandInfo& command);

void WritePlainReply(PlainCall::Form form, const cluster::Reply& reply,
                     const commands::Command& command, commands::Arguments args,
                     uint64_t now_ms, resp::Writer& out);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_PLAIN_CALLS_H_
