// EVAL, its relatives, and SCRIPT.
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/commands/script_call.h"
#include "src/distributed/server/scripts/lua_limits.h"
#include "src/distributed/types/replies.h"
#include "src/distributed/types/update_call.h"
#include "src/distributed/types/update_groups.h"
#include "util/guarded.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

constexpr std::string_view kScriptHasWaited =
    "the script timed out while it waited for other scripts";

// Runs a script outside of MULTI. It fetches the first declared key. If the
// script turns to another one first, it begins again with that.
class Evaluation : public std::enable_shared_from_this<Evaluation> {
 public:
  Evaluation(std::unique_ptr<ScriptCall> script, const Invocation& call)
      : parts_(UpdatePartsOf(call.server)),
        updates_(call.server.scripts->updates),
        database_(call.session.database),
        script_(std::move(script)),
        key_(script_->FirstKey()) {}

  void Start(absl::Duration timeout, TakeReply take) {
    timeout_ = timeout;
    end_ = parts_.clock->Monotonic() + timeout;
    take_ = std::move(take);
    Begin();
  }

 private:
  void Begin() {
    const std::shared_ptr<Evaluation> self = shared_from_this();
    if (!key_.has_value()) {
      return parts_.compute([self] {
        self->Finish(Guarded([&] { return self->Run(nullptr); }));
      });
    }
    updates_->Start(
        parts_,
        {.database = database_,
         .key = *key_,
         .seed = SystemSeed(),
         .function = [self](commands::Key& key) { return self->Run(&key); },
         .done = [self](const absl::Status& status) { self->Finish(status); }},
        timeout_);
  }

  absl::Status Run(commands::Key* key) {
    const absl::Duration now = parts_.clock->Monotonic();
    if (now >= end_) {
      return absl::DeadlineExceededError(ToAbsl(kScriptHasWaited));
    }
    const std::string name = key_.value_or("");
    return script_->Run(name, key, now + scripts::kMaxScriptTime, &reply_);
  }

  void Finish(absl::Status status) {
    if (!status.ok() && script_->wanted_key().has_value() &&
        !std::exchange(has_changed_key_, true)) {
      status = Guarded([this] {
        key_ = script_->wanted_key();
        Begin();
        return absl::OkStatus();
      });
      if (status.ok()) return;
    }
    Quietly([&] {
      if (!status.ok()) {
        reply_.clear();
        resp::Writer(&reply_).Error(GivenUpOrCallError(status));
      }
      take_({std::move(reply_), status});
    });
  }

  const commands::UpdateCall::Parts parts_;
  const std::shared_ptr<commands::UpdateGroups> updates_;
  const cluster::Database database_;
  const std::unique_ptr<ScriptCall> script_;
  std::optional<std::string> key_;
  bool has_changed_key_ = false;
  absl::Duration timeout_;
  absl::Duration end_;
  TakeReply take_;
  std::string reply_;
};

void RunEval(Invocation& call) {
  std::unique_ptr<ScriptCall> script = ScriptCall::Parse(call);
  if (script == nullptr) return;
  call.answer.late =
      [evaluation = std::make_shared<Evaluation>(std::move(script), call)](
          absl::Duration timeout, const TakeReply& take) {
        evaluation->Start(timeout, take);
      };
}

// Returns the reply of SCRIPT LOAD, which must begin before `end`.
LateResult LoadScript(Scripts& all,
                      const std::shared_ptr<const scripts::Script>& script,
                      Clock& clock, absl::Duration end) {
  std::string reply;
  resp::Writer out(&reply);
  const absl::Duration now = clock.Monotonic();
  if (now >= end) {
    const absl::Status late =
        absl::DeadlineExceededError(ToAbsl(kScriptHasWaited));
    out.Error(CallErrorText(late));
    return {std::move(reply), late};
  }
  const scripts::Interpreter::Outcome outcome =
      all.interpreter.Run({.script = *script,
                           .clock = clock,
                           .deadline = now + scripts::kMaxScriptTime},
                          out);
  if (!outcome.stop.empty()) {
    out.Error(outcome.stop);
  } else if (outcome.has_compiled) {
    all.cache.Add(script, /*is_loaded=*/true);
    out.String(script->sha);
  }
  return {std::move(reply)};
}

void RunScriptLoad(Invocation& call) {
  absl::StatusOr<std::shared_ptr<const scripts::Script>> parsed =
      scripts::ParseScript(call.arguments[2]);
  if (!parsed.ok()) return call.reply.Error(ToStd(parsed.status().message()));
  call.answer.late = [script = *std::move(parsed), all = call.server.scripts,
                      compute = call.server.compute, clock = call.server.clock](
                         absl::Duration timeout, const TakeReply& take) {
    compute([script, all, clock, take, end = clock->Monotonic() + timeout] {
      take(LoadScript(*all, script, *clock, end));
    });
  };
}

void RunScriptExists(Invocation& call) {
  call.reply.Array(call.arguments.size() - 2);
  for (size_t i = 2; i < call.arguments.size(); ++i) {
    const std::string sha = absl::AsciiStrToLower(call.arguments[i]);
    call.reply.Integer(call.server.scripts->cache.Find(sha) != nullptr ? 1 : 0);
  }
}

void RunScriptFlush(Invocation& call) {
  const std::string& last = call.arguments.back();
  const bool has_option =
      commands::IsWord(last, "sync") || commands::IsWord(last, "async");
  if (call.arguments.size() != (has_option ? size_t{3} : size_t{2})) {
    return call.reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  }
  call.server.scripts->cache.Clear();
  call.reply.Ok();
}

void RunScriptKill(Invocation& call) {
  if (call.server.scripts->interpreter.Kill()) return call.reply.Ok();
  call.reply.Error("NOTBUSY No scripts in execution right now.");
}

constexpr CommandInfo EvalRow(std::string_view name, std::string_view summary) {
  return {.name = name,
          .arity = -3,
          .run = RunEval,
          .group = "scripting",
          .syntax = name.starts_with("evalsha")
                        ? "sha1 numkeys [key ...] [arg ...]"
                        : "script numkeys [key ...] [arg ...]",
          .summary = summary,
          .flags =
              name.ends_with("_ro")
                  ? "readonly noscript stale skip_monitor no_mandatory_keys "
                    "movablekeys"
                  : "noscript stale skip_monitor no_mandatory_keys movablekeys",
          .only_in = cluster::Database::kStrong,
          .right = Right::kScript,
          .is_script = true};
}

constexpr CommandInfo kScriptCommands[] = {
    EvalRow("eval", "Runs a Lua script on one key"),
    EvalRow("eval_ro", "Runs a Lua script that only reads one key"),
    EvalRow("evalsha", "Runs a script that this server knows, on one key"),
    EvalRow("evalsha_ro", "Runs a known script that only reads one key"),
    {.name = "script",
     .arity = -2,
     .group = "scripting",
     .summary = "Manages the Lua scripts of this server",
     .has_subcommands = true},
    {.name = "script|exists",
     .arity = -3,
     .run = RunScriptExists,
     .group = "scripting",
     .syntax = "sha1 [sha1 ...]",
     .summary = "Whether this server knows the scripts",
     .flags = "noscript",
     .right = Right::kScript},
    {.name = "script|flush",
     .arity = -2,
     .run = RunScriptFlush,
     .group = "scripting",
     .syntax = "[ASYNC|SYNC]",
     .summary = "Makes this server forget all scripts",
     .flags = "noscript",
     .right = Right::kScript},
    {.name = "script|help",
     .arity = 2,
     .run = RunHelp,
     .group = "scripting",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "script|kill",
     .arity = 2,
     .run = RunScriptKill,
     .group = "scripting",
     .summary =
         "Stops the script that this server is running; it writes nothing",
     .flags = "noscript allow_busy",
     .right = Right::kScript},
    {.name = "script|load",
     .arity = 3,
     .run = RunScriptLoad,
     .group = "scripting",
     .syntax = "script",
     .summary =
         "Compiles a script for EVALSHA at this server, and returns its name",
     .flags = "noscript stale",
     .right = Right::kScript},
};

}  // namespace

std::span<const CommandInfo> ScriptCommands() { return kScriptCommands; }

}  // namespace lissom::server
