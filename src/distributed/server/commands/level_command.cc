// LISSOM LEVEL: how many copies must answer a connection's calls on the
// eventual database.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/commands/command_functions.h"
#include "util/status_macros.h"

namespace lissom::server {
namespace {

using cluster::Consistency;

// Parses `text` as the value of the option `name`, which is R or W.
absl::StatusOr<int> ParseCount(const std::string& name, const std::string& text,
                               int copies) {
  const std::string word = absl::AsciiStrToUpper(text);
  if (word == "ONE") return 1;
  if (word == "QUORUM") return Consistency::kQuorum;
  if (word == "ALL") return Consistency::kAll;
  if (word == "LOCAL_QUORUM") return Consistency::kLocalQuorum;
  if (word == "EACH_QUORUM") return Consistency::kEachQuorum;
  const std::optional<int64_t> number = resp::ParseInteger(text);
  if (number.has_value() && *number >= 1 && *number <= copies) {
    return static_cast<int>(*number);
  }
  return absl::InvalidArgumentError(
      absl::StrCat(name,
                   " must be ONE, QUORUM, LOCAL_QUORUM, EACH_QUORUM, ALL or a "
                   "number from 1 to ",
                   copies, ", the number of copies"));
}

// Options that are not given return to their defaults. Otherwise there would be
// no way to turn STRICT off.
absl::StatusOr<Consistency> ParseLevel(
    const std::vector<std::string>& arguments, int copies) {
  std::optional<int> read;
  std::optional<int> write;
  bool strict = false;
  for (size_t i = 2; i < arguments.size(); ++i) {
    const std::string name = absl::AsciiStrToUpper(arguments[i]);
    if (name == "STRICT" && !strict) {
      strict = true;
      continue;
    }
    std::optional<int>* const count = name == "R"   ? &read
                                      : name == "W" ? &write
                                                    : nullptr;
    if (count == nullptr || count->has_value() || ++i == arguments.size()) {
      return absl::InvalidArgumentError("syntax error");
    }
    LISSOM_ASSIGN_OR_RETURN(*count, ParseCount(name, arguments[i], copies));
  }
  return Consistency{.read = read.value_or(Consistency::kQuorum),
                     .write = write.value_or(Consistency::kQuorum),
                     .strict = strict};
}

std::string TextOf(int count) {
  if (count == Consistency::kQuorum) return "QUORUM";
  if (count == Consistency::kLocalQuorum) return "LOCAL_QUORUM";
  if (count == Consistency::kEachQuorum) return "EACH_QUORUM";
  return count == Consistency::kAll ? "ALL" : absl::StrCat(count);
}

// Writes the arguments that would set `level`.
void WriteLevel(const Consistency& level, resp::Writer& reply) {
  reply.Array(level.strict ? 5 : 4);
  reply.String("R");
  reply.String(TextOf(level.read));
  reply.String("W");
  reply.String(TextOf(level.write));
  if (level.strict) reply.String("STRICT");
}

void RunLissomLevel(Invocation& call) {
  if (call.arguments.size() == 2) {
    return WriteLevel(call.session.level, call.reply);
  }
  const absl::StatusOr<Consistency> level =
      ParseLevel(call.arguments, call.server.copies());
  if (!level.ok()) {
    return call.reply.Error(absl::StrCat("ERR ", level.status().message()));
  }
  call.session.level = *level;
  call.reply.Simple("OK");
}

constexpr CommandInfo kLevelCommands[] = {
    {.name = "lissom|level",
     .arity = -2,
     .run = RunLissomLevel,
     .group = "cluster",
     .syntax = "[R count] [W count] [STRICT]",
     .summary = "How many copies must answer this connection's reads (R) and "
                "writes (W) in the eventual database: a number, ONE, ALL, "
                "LOCAL_QUORUM, "
                "EACH_QUORUM or, if it is left out, "
                "QUORUM; STRICT allows no stand-ins",
     .answer = "OK; without arguments the present level, as arguments",
     .flags = "noscript loading stale fast",
     .only_in = cluster::Database::kEventual},
};

}  // namespace

std::span<const CommandInfo> LevelCommands() { return kLevelCommands; }

}  // namespace lissom::server
