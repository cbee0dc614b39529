#include "src/distributed/server/routing/plain_calls.h"

#include <algorithm>
#include <utility>

#include "absl/time/time.h"
#include "src/distributed/types/replies.h"

namespace lissom::server {
namespace {

cluster::Call NewPlainCall(cluster::Call::Kind kind, const CallTarget& target,
                           uint64_t now_ms) {
  cluster::Call call;
  call.kind = kind;
  call.database = target.database;
  if (cluster::IsStrong(call.database)) return call;
  call.level = target.level;
  call.time_ms = now_ms;
  return call;
}

bool IsSetCondition(std::string_view word) {
  return commands::IsWord(word, "nx") || commands::IsWord(word, "xx");
}

}  // namespace

uint64_t WallMillis(const ServerFacts& server) {
  return static_cast<uint64_t>(absl::ToUnixMillis(server.clock->Now()));
}

cluster::Call NewCall(cluster::Call::Kind kind, const ServerFacts& server,
                      const Session& session) {
  cluster::Call call =
      NewPlainCall(kind, TargetOf(session), WallMillis(server));
  call.any_replica =
      session.any_replica && cluster::IsStrong(session.database) &&
      (kind == cluster::Call::Kind::kGet || kind == cluster::Call::Kind::kRead);
  return call;
}

// Only the call decides whether the key has expired. Otherwise it could return.
commands::Key KeyOfReply(const cluster::Reply& reply, uint64_t now_ms) {
  cluster::StrongRecordView record = {.expiry_ms = reply.expiry_ms,
                                      .type = reply.type};
  if (reply.value.has_value()) record.value = *reply.value;
  return commands::Key(
      record, {.now_ms = std::min(now_ms, reply.expiry_ms.value_or(now_ms)),
               .seed = now_ms});
}

PlainCall PlanPlainCall(const commands::Command& command,
                        commands::Arguments args, const CallTarget& target,
                        uint64_t now_ms) {
  using Kind = cluster::Call::Kind;
  if (command.only_reads()) {
    return {.form = PlainCall::Form::kRead,
            .call = NewPlainCall(Kind::kGet, target, now_ms)};
  }
  PlainCall plain = {.call = NewPlainCall(Kind::kSet, target, now_ms)};
  commands::Key key = commands::Key::Unknown({.now_ms = now_ms});
  std::string reply;
  resp::Writer out(&reply, target.protocol);
  commands::Run(command, key, args, out);
  if (key.needs_value()) {
    if (command.name == "del" || command.name == "unlink") {
      plain.form = PlainCall::Form::kNumber;
      plain.call.kind = Kind::kDelete;
    } else if (command.name == "set") {
      plain.has_condition =
          std::ranges::any_of(args.subspan(3), IsSetCondition);
    }
  } else if (!key.changed()) {
    plain.form = PlainCall::Form::kError;
    plain.error = std::move(reply);
  } else if (reply == "+OK\r\n" && key.type() == cluster::ValueType::kString) {
    plain.form = PlainCall::Form::kOk;
    cluster::StrongRecord record = std::move(key).ToRecord();
    if (!record.value.has_value()) {
      // The expiry has passed by a clock that may be wrong. Readers judge it.
      commands::Key timeless = commands::Key::Unknown({.now_ms = 0});
      commands::Run(command, timeless, args, out);
      record = std::move(timeless).ToRecord();
    }
    if (!record.value.has_value()) plain.call.kind = Kind::kDelete;
    plain.call.value = std::move(record.value).value_or("");
    plain.call.expiry_ms = record.expiry_ms;
  }
  return plain;
}

std::string RefusalOfPlainCall(const PlainCall& plain,
                               const CommandInfo& command) {
  return WrongDatabaseError(command.name != "set" ? TypedName(command)
                            : plain.has_condition ? "SET with NX or XX"
                                                  : "SET with GET or KEEPTTL",
                            cluster::Database::kStrong);
}

void WritePlainReply(PlainCall::Form form, const cluster::Reply& reply,
                     const commands::Command& command, commands::Arguments args,
                     uint64_t now_ms, resp::Writer& out) {
  if (form == PlainCall::Form::kRead) {
    commands::Key key = KeyOfReply(reply, now_ms);
    commands::Run(command, key, args, out);
  } else if (form == PlainCall::Form::kNumber) {
    out.Integer(reply.number);
  } else {
    out.Ok();
  }
}

}  // namespace lissom::server
