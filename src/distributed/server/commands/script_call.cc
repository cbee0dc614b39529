#include "src/distributed/server/commands/script_call.h"

#include <cstddef>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/commands/access.h"
#include "src/distributed/server/commands/left_out_commands.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/types/replies.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

constexpr int kMaxLoggedLinesOfScript = 16;
constexpr size_t kShaDigits = 40;

constexpr std::string_view kNoSuchScript =
    "NOSCRIPT No matching script. Please use EVAL.";
constexpr std::string_view kScriptTouchesSecondKey =
    "ERR a script may touch only one key, so nothing was written: keep the "
    "data "
    "in one hash, or run one script for each key. Inside MULTI, that key must "
    "be "
    "the first of KEYS";

// Null: it has written an error. A new script is known from now on, because an
// EVALSHA may follow in the same transaction.
std::shared_ptr<const scripts::Script> ScriptOf(Invocation& call, bool is_sha) {
  scripts::ScriptCache& cache = call.server.scripts->cache;
  const std::string& text = call.arguments[1];
  if (is_sha) {
    std::shared_ptr<const scripts::Script> known =
        cache.Find(absl::AsciiStrToLower(text));
    if (known == nullptr) call.reply.Error(kNoSuchScript);
    return known;
  }
  absl::StatusOr<std::shared_ptr<const scripts::Script>> parsed =
      scripts::ParseScript(text);
  if (!parsed.ok()) {
    call.reply.Error(ToStd(parsed.status().message()));
    return nullptr;
  }
  cache.Add(*parsed, /*is_loaded=*/false);
  return *std::move(parsed);
}

// Why the arguments are wrong. Empty: they are not.
std::string_view ErrorOfEvalArguments(const std::vector<std::string>& arguments,
                                      bool is_sha) {
  if (is_sha && arguments[1].size() != kShaDigits) return kNoSuchScript;
  const std::optional<int64_t> count = resp::ParseInteger(arguments[2]);
  if (!count.has_value()) return commands::kNotAnInteger;
  if (*count < 0) return "ERR Number of keys can't be negative";
  if (static_cast<size_t>(*count) > arguments.size() - 3) {
    return "ERR Number of keys can't be greater than number of args";
  }
  return "";
}

}  // namespace

std::shared_ptr<Scripts> NewScripts() { return std::make_shared<Scripts>(); }

absl::Status GivenUp(std::string_view error) {
  return absl::OutOfRangeError(ToAbsl(error));  // No call has this code.
}

std::string GivenUpOrCallError(const absl::Status& status) {
  return absl::IsOutOfRange(status) ? std::string(status.message())
                                    : CallErrorText(status);
}

commands::UpdateCall::Parts UpdatePartsOf(const ServerFacts& server) {
  return {
      .call = server.call, .compute = server.compute, .clock = server.clock};
}

ScriptCall::ScriptCall(const Invocation& call)
    : scripts_(call.server.scripts),
      clock_(call.server.clock),
      log_(call.server.log),
      user_(call.session.user),
      protocol_(call.session.protocol),
      database_(call.session.selected),
      seed_(SystemSeed()) {}

std::unique_ptr<ScriptCall> ScriptCall::Parse(Invocation& call) {
  const bool is_sha = call.info.name.starts_with("evalsha");
  const bool is_read_only = call.info.name.ends_with("_ro");
  std::vector<std::string>& arguments = call.arguments;
  if (const std::string_view error = ErrorOfEvalArguments(arguments, is_sha);
      !error.empty()) {
    call.reply.Error(error);
    return nullptr;
  }
  std::shared_ptr<const scripts::Script> script = ScriptOf(call, is_sha);
  if (script == nullptr) return nullptr;
  if (is_read_only && script->has_shebang && !script->no_writes) {
    call.reply.Error(
        "ERR Can not execute a script with write flag using *_ro command.");
    return nullptr;
  }
  std::unique_ptr<ScriptCall> result(new ScriptCall(call));
  result->only_reads_ = is_read_only || script->no_writes;
  result->script_ = std::move(script);
  const auto keys = std::make_move_iterator(arguments.begin() + 3);
  const auto args = keys + resp::ParseInteger(arguments[2]).value_or(0);
  result->keys_.assign(keys, args);
  result->args_.assign(args, std::make_move_iterator(arguments.end()));
  return result;
}

std::optional<std::string> ScriptCall::FirstKey() const {
  if (keys_.empty() || keys_[0].size() > cluster::kMaxKeyBytes)
    return std::nullopt;
  return keys_[0];
}

absl::Status ScriptCall::Run(std::string_view name, commands::Key* key,
                             absl::Duration deadline, std::string* reply) {
  key_name_ = name;
  key_ = key;
  has_touched_key_ = false;
  wanted_key_.reset();
  reply->clear();
  resp::Writer out(reply, protocol_);
  const scripts::Interpreter::Outcome outcome =
      scripts_->interpreter.Run({.script = *script_,
                                 .clock = *clock_,
                                 .deadline = deadline,
                                 .host = this,
                                 .keys = keys_,
                                 .args = args_,
                                 .seed = seed_},
                                out);
  if (!outcome.stop.empty()) return GivenUp(outcome.stop);
  if (!outcome.has_compiled) scripts_->cache.Remove(script_->sha);
  return absl::OkStatus();
}

std::string_view ScriptCall::Call(commands::Arguments args, resp::Writer& out) {
  std::string error;
  const CommandInfo* const command = FindCommand(args, &error);
  if (command == nullptr) {
    // Other errors say why a command of Redis is left out.
    const bool is_unknown = LeftOutError(args[0]).empty();
    out.Error(is_unknown ? "ERR Unknown Redis command called from script"
                         : error);
  } else if (!commands::FitsArity(command->arity, args.size())) {
    out.Error("ERR Wrong number of args calling Redis command from script");
  } else if (command->on_keys == nullptr) {
    if (!CallWithoutKeys(*command, args, out)) {
      out.Error("ERR This Redis command is not allowed from script");
    }
  } else if (const std::string denial =
                 user_ == nullptr ? "" : CheckRights(*command, args, *user_);
             !denial.empty()) {
    out.Error(denial);
  } else if (only_reads_ && !command->on_keys->only_reads()) {
    out.Error("ERR Write commands are not allowed from read-only scripts.");
  } else {
    return CallOnKeys(*command->on_keys, args, out);
  }
  return "";
}

bool ScriptCall::CallWithoutKeys(const CommandInfo& command,
                                 commands::Arguments args, resp::Writer& out) {
  const std::string_view name = command.name;
  if (name == "time") {
    // With a key it is the time by which that key expires.
    const int64_t micros = key_ != nullptr
                               ? static_cast<int64_t>(key_->now_ms()) * 1000
                               : absl::ToUnixMicros(clock_->Now());
    out.Array(2);
    out.String(std::to_string(micros / 1'000'000));
    out.String(std::to_string(micros % 1'000'000));
  } else if (name == "ping" && args.size() == 1) {
    out.Simple("PONG");
  } else if ((name == "ping" || name == "echo") && args.size() == 2) {
    out.String(args[1]);
  } else if (name == "select" && resp::ParseInteger(args[1]) == database_) {
    out.Ok();
  } else {
    return false;
  }
  return true;
}

std::string_view ScriptCall::CallOnKeys(const commands::Command& command,
                                        commands::Arguments args,
                                        resp::Writer& out) {
  const commands::Keys names = commands::KeysOf(command, args);
  if (names.empty()) {
    commands::Key absent({}, {});
    commands::Run(command, absent, args, out);  // It writes the error.
    return "";
  }
  for (const std::string_view name : names) {
    if (name.size() > cluster::kMaxKeyBytes) {
      out.Error("ERR a key may have at most 64 KiB");
      return "";
    }
    if (key_ == nullptr || name != key_name_) {
      if (!has_touched_key_) wanted_key_.emplace(name);
      return kScriptTouchesSecondKey;
    }
    has_touched_key_ = true;
  }
  commands::Run(command, *key_, args, out);
  return "";
}

void ScriptCall::Log(LogLevel level, std::string_view text) {
  if (log_ == nullptr || logged_lines_ == kMaxLoggedLinesOfScript) return;
  ++logged_lines_;
  log_->Log(level,
            absl::StrCat("script ", script_->sha, ": ", PrintableText(text)));
}

}  // namespace lissom::server
