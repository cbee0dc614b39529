// MULTI, EXEC, DISCARD, WATCH and UNWATCH.
//
// MULTI never fails, for its client would then run the next commands one by
// one. What a transaction cannot do is refused when it is queued, or by EXEC.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/commands/keyspace_info.h"
#include "src/distributed/server/commands/script_call.h"
#include "src/distributed/server/commands/transaction_plan.h"
#include "src/distributed/server/commands/transaction_run.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/types/command.h"
#include "util/strings.h"

namespace lissom::server {

// The key that a client watches.
struct WatchedKey {
  cluster::Database database = cluster::Database::kStrong;
  std::string key = {};
  bool has_others = false;  // The client watches more keys, so EXEC is refused.
  // The late reply of WATCH sets it. nullopt: WATCH has failed, so EXEC must
  // assume that the key has changed.
  std::optional<std::string> token = std::nullopt;
};

namespace {

// With the overhead below. The commands of one key then fit into a request.
constexpr size_t kMaxTransactionBytes = size_t{32} << 20;
constexpr size_t kQueuedCommandBytes = 128;
constexpr size_t kQueuedArgumentBytes = 32;

constexpr std::string_view kDiscardedBecause =
    "EXECABORT Transaction discarded because ";

bool IsOneOf(std::string_view name, std::span<const std::string_view> names) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

// These answer at once and change nothing, so they may run even if the
// transaction then fails.
bool OnlyAnswers(const CommandInfo& command) {
  constexpr std::string_view kNames[] = {
      "client|getname", "client|id", "client|info",   "client|list",
      "config|get",     "echo",      "info",          "lissom|owners",
      "lissom|status",  "ping",      "script|exists", "slowlog|get",
      "slowlog|len",    "time",      "unwatch"};
  const std::string_view name = command.name;
  return IsOneOf(name, kNames) || name.starts_with("command") ||
         name.starts_with("cluster|") || name.ends_with("|help");
}

std::string RefusalOfKeysInMulti(const Invocation& call) {
  const commands::Command& command = *call.info.on_keys;
  const std::vector<std::string_view> args(call.arguments.begin(),
                                           call.arguments.end());
  const commands::Keys keys = commands::KeysOf(command, args);
  for (const std::string_view key : keys) {
    if (key.size() > cluster::kMaxKeyBytes)
      return "ERR a key may have at most 64 KiB";
    if (key != keys[0] && command.split == commands::Split::kNever &&
        command.read_keys == nullptr) {
      return absl::StrCat("ERR ", TypedName(call.info),
                          " cannot write several keys atomically: use commands "
                          "on one key each");
    }
  }
  return "";
}

// Why the command cannot be part of a transaction. Empty: it can.
std::string RefusalInMulti(const Invocation& call) {
  const Session& session = call.session;
  if (call.info.on_keys != nullptr || call.info.is_script) {
    if (!cluster::IsStrong(session.database)) {
      return WrongDatabaseError("MULTI", cluster::Database::kStrong);
    }
    return call.info.on_keys == nullptr ? "" : RefusalOfKeysInMulti(call);
  }
  if (call.info.name == "select") {
    if (resp::ParseInteger(call.arguments[1]) == session.selected) return "";
    return "ERR a transaction cannot change the database: send SELECT before "
           "MULTI";
  }
  if (OnlyAnswers(call.info)) return "";
  return absl::StrCat("ERR Command not allowed inside a transaction: send ",
                      TypedName(call.info), " outside of MULTI");
}

// The commands between MULTI and EXEC.
class Transaction final : public CommandQueue {
 public:
  bool Take(Invocation& call) override {
    constexpr std::string_view kNotQueued[] = {"multi", "quit", "reset",
                                               "discard"};
    if (IsOneOf(call.info.name, kNotQueued)) return false;
    if (call.info.name == "watch") {
      call.reply.Error("ERR WATCH inside MULTI is not allowed");
    } else if (call.info.name == "exec") {
      Execute(call);
    } else {
      Queue(call);
    }
    return true;
  }

  void Refused(Session& session, Answer& answer) override {
    Abort();
    if (answer.command == nullptr || answer.command->name != "exec") return;
    const size_t cause = answer.reply.starts_with("-ERR ") ? 5 : 1;
    answer.reply.replace(0, cause,
                         absl::StrCat("-", ToAbsl(kDiscardedBecause), "of: "));
    session.watched = nullptr;
    session.queue = nullptr;
  }

 private:
  struct Queued {
    const CommandInfo* info = nullptr;
    std::vector<std::string> arguments = {};
  };

  void Abort() {
    is_aborted_ = true;
    std::vector<Queued>().swap(queued_);
  }

  void Queue(Invocation& call) {
    std::string error = RefusalInMulti(call);
    bytes_ += kQueuedCommandBytes;
    for (const std::string& argument : call.arguments) {
      bytes_ += kQueuedArgumentBytes + argument.size();
    }
    if (error.empty() && !is_aborted_ && bytes_ > kMaxTransactionBytes) {
      error = "ERR the commands of a transaction may take at most 32 MiB";
    }
    if (!error.empty()) {
      Abort();
      return call.reply.Error(error);
    }
    if (!is_aborted_) {
      queued_.push_back(
          {.info = &call.info, .arguments = std::move(call.arguments)});
    }
    if (call.info.name != "info" || call.server.keyspace == nullptr) {
      return call.reply.Simple("QUEUED");
    }
    // EXEC cannot wait for an estimate of the keys, so this reply does.
    call.answer.late_may_overtake = true;
    call.answer.late = [keyspace = call.server.keyspace](
                           absl::Duration, const TakeReply& take) {
      keyspace->Refresh([take](const KeyspaceInfo&) { take({"+QUEUED\r\n"}); });
    };
  }

  void Execute(Invocation& call) {
    call.session.queue = nullptr;
    const std::shared_ptr<WatchedKey> watched =
        std::exchange(call.session.watched, nullptr);
    const auto refuse = [&call](const char* why) {
      call.reply.Error(std::string(kDiscardedBecause) + why);
    };
    if (is_aborted_) return refuse("of previous errors.");
    auto plan = std::make_unique<TransactionPlan>(call.session.database,
                                                  call.session.protocol);
    if (watched != nullptr) {
      if (watched->has_others || watched->database != call.session.database) {
        return refuse(kOneWatchedKey);
      }
      if (!watched->token.has_value()) return call.reply.NullArray();
      plan->Watch(watched->key, *watched->token);
    }
    if (!AddAll(call, *plan)) return refuse("its reply would be too large");
    if (plan->size() > 1 && watched != nullptr) return refuse(kOneWatchedKey);
    if (plan->size() > 1 && !call.server.split_transactions) {
      return refuse(
          "it names several keys, and only commands on one key are atomic: "
          "use a pipeline without MULTI, or start lissomd with "
          "--split-transactions");
    }
    if (plan->size() == 0) {
      plan->Write(call.reply);
    } else if (plan->computes()) {
      call.answer.late =
          RunTransactionLate(std::move(plan), UpdatePartsOf(call.server));
    } else {
      call.answer.calls = std::move(plan);
    }
  }

  // Returns false if the commands without keys have too long replies.
  bool AddAll(const Invocation& exec, TransactionPlan& plan) {
    size_t reply_bytes = 0;
    for (Queued& queued : queued_) {
      if (queued.info->on_keys != nullptr) {
        plan.AddCommand(*queued.info->on_keys, std::move(queued.arguments));
        continue;
      }
      Answer answer;
      Invocation call = {
          .info = *queued.info,
          .arguments = queued.arguments,
          .session = exec.session,
          .sessions = exec.sessions,
          .server = exec.server,
          .reply = resp::Writer(&answer.reply, exec.session.protocol),
          .answer = answer};
      if (!call.info.is_script) {
        call.info.run(call);
      } else if (std::unique_ptr<ScriptCall> script = ScriptCall::Parse(call)) {
        plan.AddScript(std::move(script));
        continue;
      }
      if (answer.reply.empty())
        call.reply.Error("ERR Command not allowed inside a transaction");
      reply_bytes += answer.reply.size();
      if (reply_bytes > kMaxTransactionBytes) return false;
      plan.AddReply(std::move(answer.reply));
    }
    return true;
  }

  static constexpr const char* kOneWatchedKey =
      "with WATCH it may name only the one watched key: keep the data in one "
      "hash, or "
      "use one transaction for each key";

  std::vector<Queued> queued_;
  size_t bytes_ = 0;
  bool is_aborted_ = false;
};

void RunMulti(Invocation& call) {
  if (call.session.queue != nullptr) {
    return call.reply.Error("ERR MULTI calls can not be nested");
  }
  call.session.queue = std::make_shared<Transaction>();
  call.reply.Ok();
}

// Inside MULTI the Transaction takes it.
void RunExec(Invocation& call) { call.reply.Error("ERR EXEC without MULTI"); }

void RunUnwatch(Invocation& call) {
  call.session.watched = nullptr;
  call.reply.Ok();
}

void RunDiscard(Invocation& call) {
  if (call.session.queue == nullptr)
    return call.reply.Error("ERR DISCARD without MULTI");
  call.session.queue = nullptr;
  RunUnwatch(call);
}

// Whatever goes wrong here, the next EXEC writes nothing: a client may have
// sent it without waiting for this reply.
void RunWatch(Invocation& call) {
  std::shared_ptr<WatchedKey>& watched = call.session.watched;
  cluster::Call fetch;
  fetch.kind = cluster::Call::Kind::kFetch;
  fetch.database = call.session.database;
  fetch.key = call.arguments[1];
  fetch.watches = true;
  const bool is_first = watched == nullptr;
  if (is_first) {
    watched = std::make_shared<WatchedKey>(
        WatchedKey{.database = fetch.database, .key = fetch.key});
  }
  for (size_t i = 1; i < call.arguments.size(); ++i) {
    if (call.arguments[i] != watched->key ||
        fetch.database != watched->database) {
      watched->has_others = true;
    }
  }
  if (!cluster::IsStrong(fetch.database)) {
    return call.reply.Error(
        WrongDatabaseError("WATCH", cluster::Database::kStrong));
  }
  if (const absl::Status fits = cluster::CheckSize(fetch); !fits.ok()) {
    return call.reply.Error(CallErrorText(fits));
  }
  if (!is_first || watched->has_others) return call.reply.Ok();
  call.answer.late = [watched, fetch, begin = call.server.call](
                         absl::Duration timeout, const TakeReply& take) {
    begin(fetch, timeout, [watched, take](CallResult result) {
      if (result.ok()) watched->token = std::move(result->context);
      std::string reply;
      resp::Writer out(&reply);
      result.ok() ? out.Ok() : out.Error(CallErrorText(result.status()));
      take({std::move(reply), result.status()});
    });
  };
}

constexpr std::string_view kTransactionFlags =
    "noscript loading stale fast allow_busy";

constexpr CommandInfo kTransactionCommands[] = {
    {.name = "discard",
     .arity = 1,
     .run = RunDiscard,
     .group = "transactions",
     .summary = "Drops the commands since MULTI",
     .flags = kTransactionFlags},
    {.name = "exec",
     .arity = 1,
     .run = RunExec,
     .group = "transactions",
     .summary = "Runs the commands since MULTI, atomically for one key",
     .flags = "noscript loading stale skip_slowlog"},
    {.name = "multi",
     .arity = 1,
     .run = RunMulti,
     .group = "transactions",
     .summary = "Collects the next commands for EXEC",
     .flags = kTransactionFlags},
    {.name = "unwatch",
     .arity = 1,
     .run = RunUnwatch,
     .group = "transactions",
     .summary = "Ends WATCH",
     .flags = kTransactionFlags},
    {.name = "watch",
     .arity = -2,
     .run = RunWatch,
     .group = "transactions",
     .syntax = "key",
     .summary =
         "Makes the next EXEC do nothing if the key is written before it",
     .flags = kTransactionFlags,
     .first_key = 1,
     .last_key = -1,
     .right = Right::kRead},
};

}  // namespace

std::span<const CommandInfo> TransactionCommands() {
  return kTransactionCommands;
}

}  // namespace lissom::server
