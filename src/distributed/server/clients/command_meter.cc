#include "src/distributed/server/clients/command_meter.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

namespace lissom::server {
namespace {

// An excerpt has the number of arguments, and then for each of the first ones
// its size and its first bytes. The numbers are uint32_t.
constexpr size_t kExcerptArguments = 32;
constexpr size_t kExcerptArgumentBytes = 128;

char* PutExcerptNumber(size_t number, char* to) {
  const auto narrow = static_cast<uint32_t>(number);
  std::memcpy(to, &narrow, sizeof narrow);
  return to + sizeof narrow;
}

size_t TakeExcerptNumber(std::string_view* excerpt) {
  uint32_t number = 0;
  std::memcpy(&number, excerpt->data(), sizeof number);
  excerpt->remove_prefix(sizeof number);
  return number;
}

std::vector<std::string> ArgumentsOfExcerpt(std::string_view excerpt) {
  const size_t count = TakeExcerptNumber(&excerpt);
  std::vector<std::string> arguments;
  while (!excerpt.empty()) {
    const size_t size = TakeExcerptNumber(&excerpt);
    const size_t kept = std::min(size, kExcerptArgumentBytes);
    std::string& argument = arguments.emplace_back(excerpt.substr(0, kept));
    excerpt.remove_prefix(kept);
    if (kept < size) {
      absl::StrAppend(&argument, "... (", size - kept, " more bytes)");
    }
  }
  if (count > arguments.size()) {
    arguments.back() =
        absl::StrCat("... (", count - arguments.size() + 1, " more arguments)");
  }
  return arguments;
}

// Removes the arguments that may contain a password. Commands that are unknown
// or left out, such as ACL and MIGRATE, never get into the slow log.
void HideSecrets(const CommandInfo& command,
                 std::vector<std::string>* arguments) {
  if (!command.needs_user) return arguments->resize(1);  // AUTH and HELLO.
  // The third word names a setting or another command. A password in the rest
  // may have become several words.
  constexpr size_t kShown = 3;
  if (arguments->size() <= kShown || !command.may_have_password) return;
  if (arguments->size() == kShown + 1 &&
      absl::EqualsIgnoreCase((*arguments)[2], "slowlog-log-slower-than")) {
    return;
  }
  arguments->resize(kShown);
  arguments->emplace_back("(redacted)");
}

}  // namespace

int64_t CommandMeter::now_micros() {
  if (!now_micros_.has_value()) {
    now_micros_ = absl::ToInt64Microseconds(server_.clock->Monotonic());
  }
  return *now_micros_;
}

uint64_t CommandMeter::wall_ms() {
  const int64_t now = now_micros();
  if (!wall_offset_micros_.has_value()) {
    wall_offset_micros_ = absl::ToUnixMicros(server_.clock->Now()) - now;
  }
  return static_cast<uint64_t>((now + *wall_offset_micros_) / 1000);
}

void CommandMeter::Remember(commands::Arguments args,
                            std::string* excerpt) const {
  const commands::Arguments kept =
      args.first(std::min(args.size(), kExcerptArguments));
  size_t bytes = (kept.size() + 1) * sizeof(uint32_t);
  for (const std::string_view argument : kept) {
    bytes += std::min(argument.size(), kExcerptArgumentBytes);
  }
  excerpt->resize(bytes);
  char* to = PutExcerptNumber(args.size(), excerpt->data());
  for (const std::string_view argument : kept) {
    to = PutExcerptNumber(argument.size(), to);
    to += argument.copy(to, kExcerptArgumentBytes);
  }
}

void CommandMeter::Count(const CommandInfo& command, std::string_view reply,
                         int64_t began_micros, std::string_view excerpt) {
  if (CountTime(command, reply, began_micros)) {
    ReportSlow(command, began_micros, excerpt);
  }
}

void CommandMeter::Count(const CommandInfo& command, std::string_view reply,
                         int64_t began_micros, commands::Arguments args) {
  if (!CountTime(command, reply, began_micros)) return;
  std::string excerpt;
  Remember(args, &excerpt);
  ReportSlow(command, began_micros, excerpt);
}

bool CommandMeter::CountTime(const CommandInfo& command, std::string_view reply,
                             int64_t began_micros) {
  const absl::Duration time = absl::Microseconds(now_micros() - began_micros);
  server_.stats->CountCall(command, reply, time);
  return time >= server_.slow_log->threshold();
}

void CommandMeter::ReportSlow(const CommandInfo& command, int64_t began_micros,
                              std::string_view excerpt) {
  std::vector<std::string> arguments = ArgumentsOfExcerpt(excerpt);
  HideSecrets(command, &arguments);
  server_.slow_log->Add(
      {.when = server_.clock->Now(),
       .time = absl::Microseconds(now_micros() - began_micros),
       .arguments = std::move(arguments),
       .client_address = session_.address,
       .client_name = session_.name});
}

}  // namespace lissom::server
