#include "src/server/lissomd_options.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <limits>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/member/cluster_status.h"
#include "src/member/restore_member.h"
#include "src/member/weight.h"
#include "src/server/lissomd_flags.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

constexpr uint16_t kMaxClientPort =
    std::numeric_limits<uint16_t>::max() - kServerPortOffset;

absl::StatusOr<int> ParseNumber(std::string_view option,
                                std::string_view text) {
  int number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error == std::errc() && stop == end && number > 0) return number;
  return UsageError(option, absl::StrCat("\"", Escape(text),
                                         "\" is not a whole number from 1 to ",
                                         std::numeric_limits<int>::max()));
}

absl::StatusOr<std::optional<int>> ParseOptional(std::string_view option,
                                                 std::string_view text) {
  if (text.empty()) return std::nullopt;
  return ParseNumber(option, text);
}

absl::StatusOr<NumericAddress> ParseClientAddress(std::string_view option,
                                                  std::string_view text,
                                                  bool trusted_network) {
  absl::StatusOr<NumericAddress> address = NumericAddress::Parse(text);
  if (!address.ok()) {
    return UsageError(option, ToStd(address.status().message()));
  }
  if (address->port > kMaxClientPort) {
    return UsageError(
        option,
        absl::StrCat("servers meet each other on the port for clients + ",
                     kServerPortOffset, ", so that port is at most ",
                     kMaxClientPort, ", not ", address->port));
  }
  if (!address->loopback && !trusted_network) {
    return UsageError(
        option, absl::StrCat("other machines can reach ", address->ToString(),
                             ", and could read and write everything. If that "
                             "is what you want, add --trusted-network"));
  }
  return address;
}

// Returns the address that other servers use for the server whose client
// address is `clients`. Port 0 stays 0, so that both ports are any free ones.
std::string ServerAddress(NumericAddress clients) {
  if (clients.port != 0) clients.port += kServerPortOffset;
  return clients.ToString();
}

// Parses the client address of a server of the cluster.
absl::StatusOr<NumericAddress> ParseServer(std::string_view option,
                                           std::string_view text,
                                           const Flags& flags) {
  LISSOM_ASSIGN_OR_RETURN(
      NumericAddress server,
      ParseClientAddress(option, text, flags.trusted_network));
  if (server.port != 0) return server;
  return UsageError(option, "others must know the port: it cannot be 0");
}

// Returns the client addresses in --servers. Each may appear only once.
absl::StatusOr<std::vector<NumericAddress>> ParseList(const Flags& flags) {
  constexpr char kOption[] = "--servers";
  std::vector<NumericAddress> servers;
  std::set<std::string> seen;
  for (const std::string& text :
       std::vector<std::string>(absl::StrSplit(flags.servers, ','))) {
    LISSOM_ASSIGN_OR_RETURN(servers.emplace_back(),
                            ParseServer(kOption, text, flags));
    const std::string address = servers.back().ToString();
    if (!seen.insert(address).second) {
      return UsageError(kOption, address + " is there twice");
    }
  }
  return servers;
}

// Returns the server-to-server addresses of the servers in --servers.
absl::StatusOr<std::vector<std::string>> ParseServers(
    const Flags& flags, const NumericAddress& self) {
  std::vector<std::string> servers;
  if (flags.servers.empty()) return servers;
  constexpr char kOption[] = "--servers";
  LISSOM_ASSIGN_OR_RETURN(const std::vector<NumericAddress> list,
                          ParseList(flags));
  std::set<std::string> for_clients;
  for (const NumericAddress& server : list) {
    for_clients.insert(server.ToString());
    servers.push_back(ServerAddress(server));
  }
  for (const std::string& server : servers) {
    if (!for_clients.contains(server)) continue;
    return UsageError(
        kOption, absl::StrCat("one server would meet the others at ", server,
                              ", where another one has its clients"));
  }
  if (for_clients.contains(self.ToString())) return servers;
  return UsageError(kOption, absl::StrCat("the list does not have this server, "
                                          "which listens on ",
                                          self.ToString()));
}

// Returns the server-to-server address of the server that --join names.
absl::StatusOr<std::string> ParseJoin(const Flags& flags,
                                      const NumericAddress& self) {
  if (flags.join.empty()) return "";
  constexpr char kOption[] = "--join";
  LISSOM_ASSIGN_OR_RETURN(const NumericAddress server,
                          ParseServer(kOption, flags.join, flags));
  if (server.ToString() != self.ToString()) return ServerAddress(server);
  return UsageError(
      kOption,
      "this server listens there itself: name another one that is "
      "in the cluster");
}

// Parses the options that describe this server in the map.
absl::Status ParseShare(const Flags& flags, MemberOptions* member) {
  member->rack = flags.rack;
  member->data_center = flags.data_center;
  if (flags.weight.empty()) return absl::OkStatus();
  const absl::StatusOr<uint32_t> weight = ParseWeight(flags.weight);
  if (!weight.ok()) {
    return UsageError("--weight", ToStd(weight.status().message()));
  }
  member->weight = *weight;
  return absl::OkStatus();
}

// "512MiB", "4 GB", "1.5G". A letter alone is a power of two.
absl::StatusOr<uint64_t> ParseSize(std::string_view option,
                                   std::string_view text) {
  const size_t digits =
      std::min(text.find_first_not_of("0123456789."), text.size());
  const std::string unit = absl::AsciiStrToLower(
      absl::StripAsciiWhitespace(ToAbsl(text.substr(digits))));
  double factor = unit.empty() || unit == "b" ? 1 : 0;
  double binary = 1;
  double decimal = 1;
  for (const std::string letter : {"k", "m", "g", "t"}) {
    binary *= 1024;
    decimal *= 1000;
    if (unit == letter || unit == letter + "i" || unit == letter + "ib")
      factor = binary;
    if (unit == letter + "b") factor = decimal;
  }
  double number = 0;
  if (absl::SimpleAtod(ToAbsl(text.substr(0, digits)), &number) &&
      number * factor >= (4 << 20) && number * factor < 0x1p62) {
    return static_cast<uint64_t>(number * factor);
  }
  return UsageError(
      option, absl::StrCat(
                  "\"", Escape(text),
                  "\" is not a size of at least 4MiB, such as 512MiB or 20GB"));
}

absl::Status ParseLimits(const Flags& flags, Options* db) {
  if (!flags.memory.empty()) {
    LISSOM_ASSIGN_OR_RETURN(db->memory_budget,
                            ParseSize("--memory", flags.memory));
  }
  if (!flags.max_disk.empty()) {
    LISSOM_ASSIGN_OR_RETURN(db->max_space_bytes,
                            ParseSize("--max-disk", flags.max_disk));
  }
  return absl::OkStatus();
}

// These two leave the value as it is if `text` is empty.
absl::Status ParsePercent(std::string_view option, const std::string& text,
                          int* percent) {
  if (text.empty() || absl::SimpleAtoi(absl::StripSuffix(text, "%"), percent)) {
    return absl::OkStatus();
  }
  return UsageError(
      option,
      absl::StrCat("\"", Escape(text), "\" is not a whole number of percent"));
}

absl::Status ParseTime(std::string_view option, const std::string& text,
                       absl::Duration* time) {
  if (text.empty() || absl::ParseDuration(text, time)) return absl::OkStatus();
  return UsageError(option,
                    absl::StrCat("\"", Escape(text),
                                 "\" is not a time such as 30s, 10m or 1h30m"));
}

absl::StatusOr<ScalingOptions> ParseScaling(const Flags& flags) {
  ScalingOptions scaling;
  for (const absl::Status& status :
       {ParsePercent("--scale-up-load", flags.scale_up_load, &scaling.up_load),
        ParsePercent("--scale-up-disk", flags.scale_up_disk, &scaling.up_disk),
        ParsePercent("--scale-down-load", flags.scale_down_load,
                     &scaling.down_load),
        ParseTime("--scale-up-after", flags.scale_up_after, &scaling.up_after),
        ParseTime("--scale-down-after", flags.scale_down_after,
                  &scaling.down_after),
        ParseTime("--replace-after", flags.replace_after,
                  &scaling.replace_after)}) {
    LISSOM_RETURN_IF_ERROR(status);
  }
  return scaling;
}

// Prints the line of a user, whose password is the first line of the input.
absl::StatusOr<std::string> MakeUser(const std::string& user) {
  if (isatty(STDIN_FILENO) != 0) {
    return UsageError(
        "--make-user",
        "the terminal would show the password. Pass it through a pipe: "
        "read -rs P; echo \"$P\" | lissomd --make-user ...");
  }
  std::string password;
  for (int c = 0; password.size() <= Users::kMaxPasswordBytes + 1 &&
                  (c = std::fgetc(stdin)) != EOF && c != '\n';) {
    password += static_cast<char>(c);
  }
  if (password.ends_with('\r')) password.pop_back();
  if (password.starts_with("\xEF\xBB\xBF")) password.erase(0, 3);
  return MakeUserLine(user, password);
}

// What the flags want in place of a server. Null: they want a server.
CommandLine::Task TaskOf(const Flags& flags) {
  if (!flags.make_user.empty()) {
    return [user = flags.make_user] { return MakeUser(user); };
  }
  return nullptr;
}

// Null: the flags want no restore.
absl::StatusOr<CommandLine::Task> RestoreTaskOf(const Flags& flags,
                                                const MemberOptions& member) {
  if (flags.restore.empty()) {
    if (!flags.accept_loss && flags.restore_id.empty())
      return CommandLine::Task();
    return UsageError(flags.accept_loss ? "--accept-loss" : "--restore-id",
                      "it needs --restore");
  }
  const RestoreOptions restore = {.sources = flags.restore,
                                  .id = flags.restore_id,
                                  .accept_loss = flags.accept_loss};
  return CommandLine::Task(
      [member, restore] { return RestoreMember(member, restore); });
}

absl::StatusOr<LissomdOptions> OptionsOf(const Flags& flags) {
  if (flags.directory.empty()) {
    return absl::InvalidArgumentError("--dir is required");
  }
  LissomdOptions options;
  if (!flags.users.empty()) {
    LISSOM_ASSIGN_OR_RETURN(options.users, Users::Load(flags.users));
  }
  LISSOM_ASSIGN_OR_RETURN(
      options.clients,
      ParseClientAddress("--listen", flags.listen, flags.trusted_network));
  LISSOM_ASSIGN_OR_RETURN(const int timeout,
                          ParseNumber("--timeout", flags.timeout));
  options.timeout = absl::Milliseconds(timeout);
  options.debug = flags.debug;

  MemberOptions& member = options.member;
  member.directory = flags.directory;
  member.backup_directory = flags.backup_directory;
  member.address = ServerAddress(options.clients);
  LISSOM_ASSIGN_OR_RETURN(member.servers, ParseServers(flags, options.clients));
  LISSOM_ASSIGN_OR_RETURN(member.copies,
                          ParseOptional("--copies", flags.copies));
  LISSOM_ASSIGN_OR_RETURN(member.partitions,
                          ParseOptional("--partitions", flags.partitions));
  LISSOM_ASSIGN_OR_RETURN(member.join, ParseJoin(flags, options.clients));
  LISSOM_ASSIGN_OR_RETURN(const std::optional<int> rejoin,
                          ParseOptional("--rejoin", flags.rejoin));
  member.rejoin = rejoin.value_or(0);
  LISSOM_RETURN_IF_ERROR(ParseShare(flags, &member));
  if (flags.sync != "always" && flags.sync != "second") {
    return UsageError("--sync",
                      absl::StrCat("\"", Escape(flags.sync),
                                   "\" is neither always nor second"));
  }
  member.sync_every_write = flags.sync == "always";
  member.trusted_network = flags.trusted_network;
  LISSOM_RETURN_IF_ERROR(ParseLimits(flags, &member.db));
  member.spare = flags.spare;
  LISSOM_ASSIGN_OR_RETURN(member.scaling, ParseScaling(flags));
  LISSOM_ASSIGN_OR_RETURN(member, CheckOptions(member));
  return options;
}

}  // namespace

absl::StatusOr<CommandLine> ParseCommandLine(
    std::vector<std::string> arguments) {
  Flags flags;
  CommandLine line;
  LISSOM_ASSIGN_OR_RETURN(line.text, ParseFlags(std::move(arguments), flags));
  if (!line.text.empty()) return line;
  line.task = TaskOf(flags);
  if (line.task != nullptr) return line;
  LISSOM_ASSIGN_OR_RETURN(line.options, OptionsOf(flags));
  LISSOM_ASSIGN_OR_RETURN(line.task, RestoreTaskOf(flags, line.options.member));
  return line;
}

}  // namespace lissom::server
